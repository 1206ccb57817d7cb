/*
 * Compressed records. One store gets random commands and compresses; its twin gets the same commands
 * but those, and must answer every query alike. The log is also replayed under faults. Blocks that
 * differ from the records are left out, and nothing that was deleted stays in one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/fault.h"
#include "block_table.h"
#include "record_store.h"
#include "store/alerts.h"
#include "store/command.h"
#include "store/find_applied.h"
#include "store/retention_class.h"
#include "store_fixture.h"
#include "store_script.h"
#include "store_state.h"

#define LOG_MAX 2000
#define SEED 77
#define HASH_BASE UINT64_C(4000000000000000)

static const char *const serials[] = {"S1", "S2", "a longer serial"};

static struct world {
    struct fixture store;
    struct fixture twin;
    struct script script;
    /* What was applied to `store`. */
    struct arena arena;
    struct slice log[LOG_MAX];
    size_t log_count;
    struct compress_position position;
    /* Records 0 to `made` - 1 were submitted. */
    uint64_t made;
} world;

static uint64_t draw(uint64_t below)
{
    return script_random(&world.script, below);
}

/* ---- Records ---- */

static struct slice print(struct arena *arena, const char *prefix, uint64_t number)
{
    char text[64];
    (void)snprintf(text, sizeof text, "%s%llu", prefix, (unsigned long long)number);
    return arena_copy(arena, slice_of(text));
}

/* `of` is the number of the message's first record. */
static struct slice make_id(struct arena *arena, uint64_t of)
{
    const uint64_t round = of / 16;
    switch (of % 16) {
    case 9:
    case 10:
    case 11: return print(arena, "", of);
    case 13: return slice_of("7");
    case 14: return slice_of("no number");
    case 15: return print(arena, round % 2 == 0 ? "icid 0" : "icid ", round / 2);
    default: return print(arena, "request ", HASH_BASE + of * 2654435761U % 4294967291U);
    }
}

/* Records with the same number have the same identity, and no others. Of each 16:
 *
 *     0-7      web requests; 7 is blocked
 *     8        request 0 again, raised
 *     9-11     new messages
 *     12       a further revision of any earlier message, which may be late
 *     13       one more revision of always the same message
 *     14, 15   ids that end with no number, and with leading zeros
 */
static struct record_put make_record(struct arena *arena, uint64_t number)
{
    const uint64_t round = number / 16;
    const uint64_t place = number % 16;
    const uint64_t of = place == 8    ? number - 8
                        : place == 12 ? round * 7919 % 997 * 16 + 9
                                      : number;
    struct index_key *keys = arena_alloc(arena, 4, sizeof *keys);
    struct record_put put = {
        .kind = place <= 8 ? RETENTION_KIND_WEB : 1,
        .serial = slice_of(serials[place == 13 ? 0 : of % 5 % 3]),
        .id = make_id(arena, of),
        .revision = place == 12 ? 500000 - number : 1000 + number / 3,
        .observed_at_ms = place == 13 ? 1000 : 1000 + of / 3,
        .body = print(arena, "the body of record ", number),
        .keys = {.items = keys, .count = 3},
    };
    keys[0] = (struct index_key){2, print(arena, "d", of % 11)};
    keys[1] = (struct index_key){RETENTION_KEY_CLASS, slice_of("web clean")};
    keys[2] = (struct index_key){RETENTION_KEY_DISPOSITION,
                                 slice_of(place == 7 ? "dropped" : "delivered")};
    if (place == 12 && round % 3 == 0) {
        keys[put.keys.count++] = STORE_KEY_LATE;
    }
    return put;
}

/* ---- Commands ---- */

static void apply_logged(struct command command)
{
    CHECK(world.log_count < LOG_MAX);
    const struct slice bytes = fixture_encode(&world.store, command);
    world.log[world.log_count++] = arena_copy(&world.arena, bytes);
    CHECK_OK(store_apply(world.store.store, world.log_count, &bytes, 1, &world.store.outcome));
    check_balance(&world.store);
}

/* Returns the outcome's value. */
static uint32_t apply_both(struct command command)
{
    world.twin.at_ms = world.store.at_ms;
    apply_logged(command);
    CHECK_U64(fixture_apply(&world.twin, command), world.store.outcome.refusal);
    CHECK_U64(world.twin.outcome.value, world.store.outcome.value);
    return world.store.outcome.value;
}

static uint32_t submit(uint64_t first, size_t count)
{
    struct arena arena = {0};
    struct record_put *puts = arena_alloc(&arena, count, sizeof *puts);
    for (size_t i = 0; i < count; i++) {
        puts[i] = make_record(&arena, first + i);
    }
    const uint32_t new_count = apply_both((struct command){
        .type = COMMAND_RECORDS_PUT, .body.records_put.records = {.items = puts, .count = count}});
    arena_release(&arena);
    return new_count;
}

static void submit_new(size_t count)
{
    CHECK_U64(submit(world.made, count), count);
    world.made += count;
}

static struct command next_compress(struct arena *arena)
{
    struct command command = {.type = COMMAND_RECORDS_COMPRESS};
    CHECK_OK(store_compress_work(world.store.store, arena, &world.position,
                                 &command.body.records_compress));
    return command;
}

static void compress_all(void)
{
    struct arena arena = {0};
    for (struct command command = next_compress(&arena);
         command.body.records_compress.blocks.count > 0; command = next_compress(&arena)) {
        apply_logged(command);
        CHECK(world.store.outcome.value > 0);
    }
    arena_release(&arena);
}

static const struct export_counters *counters(void)
{
    return &world.store.store->head.export;
}

static uint64_t compressed_count(void)
{
    uint64_t count;
    struct txn txn;
    reader_begin(&txn, world.store.store, NULL);
    (void)block_table_count(&txn, &count);
    CHECK_OK(reader_end(&txn, world.store.store, true, "count"));
    return count;
}

/* The first becomes a dead letter. */
static void export_some(uint64_t count)
{
    const uint64_t mark = counters()->mark;
    struct export_reject reject = {.sequence = mark + 1, .reason = slice_of("bad")};
    struct command command = advance_command(mark, mark + count);
    command.body.export_advance.rejects =
        (union list_of_export_reject){.items = &reject, .count = 1};
    (void)apply_both(command);
}

static void settle_letter(bool retry)
{
    struct arena arena = {0};
    struct codec_list list;
    CHECK_OK(store_dead_letters(world.twin.store, &arena, 0, 100, &list));
    if (list.count > 0) {
        const struct dead_letter_view *letters = list.items;
        struct command command = {.type = retry ? COMMAND_DEAD_LETTER_RETRY
                                                : COMMAND_DEAD_LETTER_DISCARD};
        command.body.dead_letter_retry.sequence = letters[draw(list.count)].record.sequence;
        (void)apply_both(command);
    }
    arena_release(&arena);
}

static void trim_below(uint64_t sequence)
{
    (void)apply_both(
        (struct command){.type = COMMAND_RECORDS_TRIM, .body.records_trim = {sequence}});
}

static int open_world(void **state)
{
    struct command init = cluster_init_command();
    (void)state;
    world = (struct world){.script.state = 4711};
    fixture_open(&world.store);
    fixture_open(&world.twin);
    world.store.options.outbox_max = world.twin.options.outbox_max = 1000000;
    fixture_reopen(&world.store);
    fixture_reopen(&world.twin);
    init.body.cluster_init.member.level = STORE_LEVEL;
    (void)apply_both(init);
    (void)apply_both(
        (struct command){.type = COMMAND_INDEX_CONVERT, .body.index_convert = {SEED, 1}});
    (void)apply_both((struct command){.type = COMMAND_INDEX_REKEY, .body.index_rekey.steps = 1});
    return 0;
}

static int close_world(void **state)
{
    (void)state;
    fixture_close(&world.store);
    fixture_close(&world.twin);
    arena_release(&world.arena);
    return 0;
}

/* ---- Comparing the twins ---- */

static void check_same_views(const struct codec_list lists[2])
{
    CHECK_U64(lists[0].count, lists[1].count);
    for (size_t i = 0; i < lists[0].count; i++) {
        const struct record_view *one = (const struct record_view *)lists[0].items + i;
        const struct record_view *other = (const struct record_view *)lists[1].items + i;
        CHECK_U64(one->sequence, other->sequence);
        CHECK_U64(one->revision, other->revision);
        CHECK_U64(one->stored_at_ms, other->stored_at_ms);
        CHECK_U64(one->fate, other->fate);
        CHECK(slice_equal(one->id, other->id) && slice_equal(one->body, other->body));
    }
}

static void compare_story(struct store *const stores[2], struct arena *arena)
{
    const struct record_put put = make_record(arena, draw(world.made));
    const uint64_t how = draw(4);
    const size_t count_max = 1 + (size_t)draw(draw(2) == 0 ? 3 : 1100);
    const struct story_query query = {.kind = put.kind,
                                      .serial = put.serial,
                                      .id = put.id,
                                      .from_revision = how == 1 ? put.revision + draw(2) : 0,
                                      .below = how == 2   ? put.revision + draw(2)
                                               : how == 3 ? UINT64_MAX
                                                          : 0,
                                      .time_ms = draw(2) == 0 ? put.observed_at_ms : 0};
    struct codec_list lists[2];
    for (size_t i = 0; i < 2; i++) {
        CHECK_OK(store_story(stores[i], arena, &query, count_max, &lists[i]));
    }
    check_same_views(lists);
}

static void compare_search(struct store *const stores[2], struct arena *arena)
{
    const struct record_query query = {.keys = {{2, print(arena, "d", draw(11))}},
                                       .key_count = draw(2),
                                       .newest_only = draw(2) == 0,
                                       .before_sequence = draw(world.made)};
    struct codec_list lists[2];
    uint64_t numbers[2];
    for (size_t i = 0; i < 2; i++) {
        CHECK_OK(store_find(stores[i], arena, &query, 60, &lists[i], &numbers[i]));
    }
    check_same_views(lists);
    CHECK_U64(numbers[0], numbers[1]);
    for (size_t i = 0; i < 2; i++) {
        CHECK_OK(store_outbox(stores[i], arena, query.before_sequence, 100, 9999, &lists[i]));
    }
    check_same_views(lists);
}

static void compare_walks(struct store *const stores[2], struct arena *arena)
{
    struct txn txns[2];
    reader_begin(&txns[0], stores[0], arena);
    reader_begin(&txns[1], stores[1], arena);
    for (int i = 0; i < 200; i++) {
        const uint64_t from = i == 0 ? UINT64_MAX : i == 1 ? 0 : draw(world.made + 300);
        CHECK_U64(record_next(&txns[0], from), record_next(&txns[1], from));
        CHECK_U64(record_previous(&txns[0], from), record_previous(&txns[1], from));
    }
    for (size_t i = 0; i < 2; i++) {
        CHECK_OK(reader_end(&txns[i], stores[i], true, "record"));
    }
}

static void check_serials(struct store *store, struct arena *arena)
{
    struct txn txn;
    struct slice found[4];
    reader_begin(&txn, store, arena);
    CHECK_U64(record_serials(&txn, arena, 4, found), 3);
    CHECK_OK(reader_end(&txn, store, true, "record"));
}

static void compare_twins(void)
{
    struct store *const stores[2] = {world.store.store, world.twin.store};
    struct arena arena = {0};
    CHECK_OK(store_flush(stores[0]));
    CHECK_OK(store_flush(stores[1]));
    CHECK_U64(counters()->retained, stores[1]->head.export.retained);
    for (int i = 0; i < 60; i++) {
        compare_story(stores, &arena);
    }
    for (int i = 0; i < 4; i++) {
        compare_search(stores, &arena);
    }
    check_serials(stores[0], &arena);
    check_serials(stores[1], &arena);
    compare_walks(stores, &arena);
    arena_release(&arena);
}

static void compare_counts(void)
{
    const struct record_query query = {.keys = {{2, slice_of("d3")}}, .key_count = 1};
    uint64_t counts[2];
    CHECK_OK(count_messages(world.store.store, &query, &counts[0]));
    CHECK_OK(count_messages(world.twin.store, &query, &counts[1]));
    CHECK(counts[1] > 0);
    CHECK_U64(counts[0], counts[1]);
}

static void check_verifies(void)
{
    struct store_report report;
    CHECK_OK(store_sync(world.store.store));
    CHECK_OK(store_verify(&world.store.options, &report));
}

/* ---- Replaying the log ---- */

static struct status replay(struct store *store, size_t count)
{
    struct status status = OK;
    for (uint64_t i = store_applied_index(store); i < count && !failed(status); i++) {
        struct apply_outcome outcome;
        status = store_apply(store, i + 1, &world.log[i], 1, &outcome);
    }
    return status;
}

static void check_agrees(struct store *replica)
{
    struct store_digest digests[2];
    CHECK_OK(store_digest_deep(world.store.store, &digests[0]));
    CHECK_OK(store_digest_deep(replica, &digests[1]));
    assert_memory_equal(digests[0].bytes, digests[1].bytes, sizeof digests[0].bytes);
}

static void open_replica(struct fixture *replica)
{
    fixture_open(replica);
    replica->options.outbox_max = world.store.options.outbox_max;
    fixture_reopen(replica);
}

/* ---- Tests ---- */

static void random_step(void)
{
    const uint64_t pending = counters()->last_sequence - counters()->mark;
    struct arena arena = {0};
    /* It is made before the next command and applied after it, as on a leader. */
    const struct command compress = next_compress(&arena);
    switch (draw(8)) {
    case 0: export_some(1 + draw(pending < 500 ? pending : 500)); break;
    case 1: settle_letter(draw(2) == 0); break;
    case 2: trim_below(counters()->trimmed + draw(400)); break;
    case 3:
        (void)apply_both((struct command){.type = COMMAND_PENDING_DISCARD,
                                          .body.pending_discard = {counters()->mark + draw(90)}});
        break;
    case 4: (void)submit(draw(world.made - 50), 50); break;
    case 5: world.position = (struct compress_position){0}; break;
    default: submit_new(1 + (size_t)draw(500));
    }
    if (compress.body.records_compress.blocks.count > 0) {
        apply_logged(compress);
    }
    arena_release(&arena);
}

static void test_twins(void **state)
{
    struct fixture replica;
    (void)state;
    world.store.store->blocks.size_max =
        0; /* A row that outlives its block is then freed memory. */
    submit_new(1000);
    for (int step = 1; step <= 150; step++) {
        random_step();
        if (step % 25 == 0) {
            compare_twins();
        }
    }
    compare_counts();
    check_verifies();
    CHECK(world.made > 2 * BLOCK_SPAN && counters()->trimmed > 0);
    CHECK(compressed_count() > counters()->retained / 10 * 9);

    check_row("a replica that is killed now and then");
    open_replica(&replica);
    for (size_t count = 0; count < world.log_count; count += 40) {
        CHECK_OK(replay(replica.store, count));
        CHECK_OK(store_flush(replica.store));
        CHECK_OK(replay(replica.store, count + 5 < world.log_count ? count + 5 : count));
        fixture_reopen(&replica);
    }
    CHECK_OK(replay(replica.store, world.log_count));
    check_agrees(replica.store);
    fixture_close(&replica);
}

/* Of a recent record, within the write transaction. */
static void compare_earlier(struct store *const stores[2], struct arena *arena)
{
    const struct record_put put = make_record(arena, world.made - 1 - draw(600));
    const uint64_t revision = put.revision + draw(2);
    const bool is_down = draw(2) == 0;
    const size_t count_max = 1 + (size_t)draw(RECORD_REVISIONS_MAX);
    const struct story_query query = {.kind = put.kind,
                                      .serial = put.serial,
                                      .id = put.id,
                                      .from_revision = is_down ? 0 : revision,
                                      .below = is_down ? revision : 0,
                                      .time_ms = put.observed_at_ms};
    uint64_t sequences[2][RECORD_REVISIONS_MAX] = {0};
    bool is_known[2];
    for (size_t i = 0; i < 2; i++) {
        struct txn txn;
        reader_begin(&txn, stores[i], arena);
        (void)record_story(&txn, &query, count_max, sequences[i]);
        is_known[i] = record_is_known(&txn, &put);
        CHECK_OK(reader_end(&txn, stores[i], true, "record"));
    }
    assert_memory_equal(sequences[0], sequences[1], sizeof sequences[0]);
    CHECK(is_known[0] == is_known[1]);
}

static void compare_unflushed(void)
{
    struct store *const stores[2] = {world.store.store, world.twin.store};
    struct arena arena = {0};
    for (int i = 0; i < 40; i++) {
        compare_earlier(stores, &arena);
    }
    compare_walks(stores, &arena);
    arena_release(&arena);
}

static void check_replica_with_buffer(size_t size_max)
{
    struct fixture replica;
    open_replica(&replica);
    replica.store->write_buffer.size_max = size_max;
    CHECK_OK(replay(replica.store, world.log_count));
    check_agrees(replica.store);
    fixture_close(&replica);
}

/* The twin puts each record into LMDB at once, as earlier releases do. */
static void test_write_buffer(void **state)
{
    unsigned buffered_steps = 0;
    (void)state;
    world.twin.store->write_buffer.size_max = 0;
    submit_new(1000);
    for (int step = 0; step < 80; step++) {
        submit_new(1 + (size_t)draw(100));
        CHECK_U64(submit(world.made - 20, 20), 0);
        random_step();
        buffered_steps += world.store.store->write_buffer.size > 0;
        compare_unflushed();
    }
    CHECK(buffered_steps > 40);
    check_replica_with_buffer(0);
    check_replica_with_buffer(2000);
    check_replica_with_buffer(WRITE_BUFFER_SIZE_MAX);
    compare_twins();
    check_verifies();
}

/* In a child, because the assertion ends the process. */
static bool does_reading_abort(enum table table, bool scans)
{
    int status;
    const pid_t child = fork();
    CHECK(child >= 0);
    if (child == 0) {
        struct txn *txn = &world.store.store->writer;
        struct scan scan;
        struct slice value;
        (void)signal(SIGABRT, SIG_DFL);
        (void)prctl(PR_SET_DUMPABLE, 0);
        (void)close(STDERR_FILENO);
        if (scans) {
            scan_open(&scan, txn, table);
        } else {
            (void)txn_get(txn, table, slice_of("absent"), &value);
        }
        _exit(0);
    }
    CHECK(waitpid(child, &status, 0) == child);
    return WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT;
}

static void test_buffered_rows_are_not_missed(void **state)
{
    (void)state;
    submit_new(3);
    CHECK(world.store.store->write_buffer.size > 0);
    CHECK(does_reading_abort(TABLE_RECORD, false));
    CHECK(does_reading_abort(TABLE_IDENTITY, true));
    CHECK(!does_reading_abort(TABLE_META, true));
    txn_drain(&world.store.store->writer);
    CHECK(!does_reading_abort(TABLE_RECORD, true));
}

static void test_duplicates(void **state)
{
    (void)state;
    for (int i = 0; i < 5; i++) {
        submit_new(1000);
    }
    compress_all();
    CHECK(compressed_count() >= BLOCK_SPAN);
    for (uint64_t first = 0; first < world.made; first += 1000) {
        CHECK_U64(submit(first, 1000), 0);
    }
    check_row("what was deleted is new again");
    (void)apply_both(advance_command(0, 100));
    trim_below(101);
    CHECK_U64(submit(0, 200), 100);
}

/* The frame of the first two records of the store, with one bit of the second changed if asked. */
static struct slice make_frame(struct arena *arena, uint64_t second, size_t changed)
{
    struct block_records records = {.count = 2, .sequences = {1, second}};
    struct slice frame;
    struct txn txn;
    reader_begin(&txn, world.twin.store, arena);
    for (size_t i = 0; i < records.count; i++) {
        struct record_row row;
        CHECK(record_row_get(&txn, i == 0 || second > world.made ? i + 1 : second, &row));
        uint8_t *copy = arena_alloc(arena, row.stored.size, 1);
        memcpy(copy, row.stored.data, row.stored.size);
        copy[changed % row.stored.size] ^= i == 1 && changed != 0;
        records.stored[i] = (struct slice){.data = copy, .size = row.stored.size};
    }
    CHECK_OK(record_block_encode(&records, arena, &frame));
    CHECK_OK(reader_end(&txn, world.twin.store, true, "record"));
    return frame;
}

static uint32_t offer(struct slice frame)
{
    struct compressed_block block = {frame};
    apply_logged((struct command){.type = COMMAND_RECORDS_COMPRESS,
                                  .body.records_compress.blocks = {.items = &block, .count = 1}});
    return world.store.outcome.value;
}

static void test_wrong_blocks(void **state)
{
    struct arena arena = {0};
    (void)state;
    submit_new(300);
    const struct slice frame = make_frame(&arena, 2, 0);
    for (size_t changed = 1; changed < 100; changed++) {
        CHECK_U64(offer(make_frame(&arena, 2, changed)), 0);
    }
    check_row("not indexed yet, not there, in another span, twice");
    CHECK_U64(offer(make_frame(&arena, 257, 0)), 0);
    CHECK_U64(offer(make_frame(&arena, 301, 0)), 0);
    CHECK_U64(offer(make_frame(&arena, BLOCK_SPAN + 1, 0)), 0);
    CHECK_U64(offer(make_frame(&arena, 1, 0)), 0);
    check_row("cut short, or with a byte behind it");
    CHECK_U64(offer((struct slice){.data = frame.data, .size = frame.size - 1}), 0);
    CHECK_U64(offer((struct slice){arena_copy(&arena, frame).data, frame.size + 1}), 0);
    CHECK_U64(compressed_count(), 0);
    check_row("the right one, once");
    CHECK_U64(offer(frame), 2);
    CHECK_U64(offer(frame), 0);
    CHECK_U64(compressed_count(), 2);
    arena_release(&arena);
}

static size_t count_rows(enum table table)
{
    struct txn txn;
    struct scan scan;
    size_t count = 0;
    txn_drain(&world.store.store->writer);
    reader_begin(&txn, world.store.store, NULL);
    scan_open(&scan, &txn, table);
    for (bool more = scan_first(&scan); more; more = scan_next(&scan)) {
        count++;
    }
    scan_close(&scan);
    CHECK_OK(reader_end(&txn, world.store.store, true, "row"));
    return count;
}

static void test_deleted_leave_nothing(void **state)
{
    (void)state;
    submit_new(1000);
    submit_new(24);
    compress_all();
    /* Each class fills its blocks: 512 allowed requests, 64 blocked ones, 448 records of mail. */
    CHECK_U64(compressed_count(), 1024);
    CHECK_U64(count_rows(TABLE_RECORD) + count_rows(TABLE_IDENTITY), 0);
    (void)apply_both(advance_command(0, 1024));
    trim_below(2);
    CHECK_U64(compressed_count(), 1024 - BLOCK_RECORDS_MAX);
    CHECK_U64(count_rows(TABLE_RECORD), BLOCK_RECORDS_MAX - 1);
    trim_below(1025);
    check_row("only the count is left");
    CHECK_U64(count_rows(TABLE_BLOCK), 1);
    CHECK_U64(count_rows(TABLE_RECORD) + count_rows(TABLE_IDENTITY), 0);
    CHECK_U64(world.store.store->blocks.size, 0);
    check_verifies();
}

static uint64_t stored_format(void)
{
    struct txn txn;
    struct slice stored;
    CHECK_OK(store_flush(world.store.store));
    reader_begin(&txn, world.store.store, NULL);
    CHECK(txn_get(&txn, TABLE_META, slice_of("format"), &stored));
    const uint64_t format = u64_of_key(&txn, stored);
    CHECK_OK(reader_end(&txn, world.store.store, true, "format"));
    return format;
}

static void test_format(void **state)
{
    (void)state;
    submit_new(300);
    CHECK_U64(stored_format(), 2);
    compress_all();
    CHECK_U64(stored_format(), 3);
    fixture_reopen(&world.store);
    compare_twins();
}

#define BYTES(text) ((struct slice){.data = (text), .size = sizeof(text) - 1})

static void check_row_begins(struct txn *txn, struct slice key, struct slice beginning)
{
    struct slice value;
    CHECK(txn_get(txn, TABLE_BLOCK, key, &value) && value.size >= beginning.size);
    assert_memory_equal(value.data, beginning.data, beginning.size);
}

/* The bytes are spelled out from the headers of the formats. If this fails, stores can no longer be read. */
static void test_stored_bytes(void **state)
{
    struct arena arena = {0};
    struct record_block *block = NULL;
    struct txn txn;
    (void)state;
    submit_new(300);
    const struct slice frame = make_frame(&arena, 3, 0);
    CHECK_U64(offer(frame), 2);
    CHECK_OK(record_block_decode(frame, &block));
    /* 34 bytes of head, 2 of serial, 24 of id, 20 of body, 29 of keys; the other serial has 15. */
    const struct slice content = BYTES("\0\0\0\0\0\0\0\1\2"
                                       "\0\0\0\0\0\x6D"
                                       "\0\2\0\0\0\x7A");
    assert_memory_equal(block->bytes, content.data, content.size);
    free(block);
    reader_begin(&txn, world.store.store, NULL);
    check_row_begins(&txn, BYTES("\0"), BYTES("\0\0\0\0\0\0\0\2"));
    check_row_begins(&txn, BYTES("\2\0\0\0\0\0\0\0\0\0\0"), BYTES("\0\1\4\0\0\0\0\1\4"));
    check_row_begins(&txn,
                     BYTES("\1\2\2S1\1\x08request "
                           "\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF"),
                     BYTES("\1\0\0\0\0\0\0\x03\xE8"
                           "\1\0\x0E\x35\xFA\x93\x1A\0\0"
                           "\1\0\0\0\0\0\0\0\1"
                           "\0\0\0"));
    CHECK_OK(reader_end(&txn, world.store.store, true, "row"));
    arena_release(&arena);
}

/* Every record is read, and submitted again, without the cache. */
static struct status read_everything(struct store *store)
{
    struct arena arena = {0};
    struct codec_list list;
    struct txn txn;
    block_cache_forget(&store->blocks);
    struct status status = store_outbox(store, &arena, 0, STORE_PAGE_MAX, SIZE_MAX, &list);
    CHECK(failed(status) || list.count == world.made);
    reader_begin(&txn, store, &arena);
    for (uint64_t i = 0; i < world.made; i++) {
        const struct record_put put = make_record(&arena, i);
        CHECK(record_is_known(&txn, &put) || failed(txn.status));
    }
    const struct status known = reader_end(&txn, store, true, "record");
    arena_release(&arena);
    return failed(status) ? status : known;
}

/* Flip a bit of the row with this number in the data file, which is mapped. False if there is none. */
static bool flip_row(struct store *store, size_t number, struct slice *row)
{
    struct txn txn;
    struct scan scan;
    size_t page;
    int fd;
    reader_begin(&txn, store, NULL);
    scan_open(&scan, &txn, TABLE_BLOCK);
    bool found = row->data != NULL || scan_first(&scan);
    for (; row->data == NULL && found && number > 0; number--) {
        found = scan_next(&scan);
    }
    *row = row->data == NULL && found ? scan.value : *row;
    scan_close(&scan);
    CHECK_OK(reader_end(&txn, store, true, "row"));
    if (found) {
        const uint8_t *at = (const uint8_t *)row->data + row->size / 2;
        const uint8_t flipped = *at ^ 1U;
        const size_t page_size = (size_t)sysconf(_SC_PAGESIZE);
        const size_t offset = (uintptr_t)at % page_size;
        memcpy(&page, at - offset, sizeof page); /* A page begins with its number. */
        CHECK(mdb_env_get_fd(store->env, &fd) == 0);
        CHECK(pwrite(fd, &flipped, 1, (off_t)(page * page_size + offset)) == 1);
    }
    return found;
}

static void test_damage(void **state)
{
    struct store *store = world.store.store;
    size_t number = 1; /* Only verification and changes read the count. */
    (void)state;
    submit_new(300);
    compress_all();
    CHECK_OK(store_sync(store));
    for (struct slice row = {0}; flip_row(store, number, &row); number++, row.data = NULL) {
        struct store_scrub scrub = {0};
        CHECK_CODE(read_everything(store), STATUS_CORRUPT);
        CHECK_CODE(store_scrub(store, &scrub, SIZE_MAX), STATUS_CORRUPT);
        if (number % 8 == 0) {
            struct store_report report;
            CHECK_CODE(store_verify(&world.store.options, &report), STATUS_CORRUPT);
        }
        (void)flip_row(store, number, &row);
    }
    CHECK(number > 10);
    CHECK_OK(read_everything(store));
}

/* Buffered records have no checksum yet, but the stored one just before them is verified. */
static void test_damage_before_new_records(void **state)
{
    struct store *store = world.store.store;
    struct record_row row;
    struct txn txn;
    (void)state;
    submit_new(3);
    CHECK_OK(store_sync(store));
    reader_begin(&txn, store, NULL);
    CHECK(record_row_get_plain(&txn, 3, &row));
    CHECK_OK(reader_end(&txn, store, true, "record"));
    CHECK(flip_row(store, 0, &row.stored));
    submit_new(1);
    reader_begin(&txn, store, NULL);
    CHECK(txn.mdb == store->writer.mdb);
    CHECK(record_row_get_plain(&txn, 4, &row));
    CHECK(!record_row_get_plain(&txn, 3, &row));
    CHECK_CODE(reader_end(&txn, store, true, "record"), STATUS_CORRUPT);
}

/* The entries from `first` on fail at each visit of the point in turn, every `stride`th. */
static void torture(size_t first, enum fault_point point, enum status_code code, int stride)
{
    struct fixture replica;
    open_replica(&replica);
    CHECK_OK(replay(replica.store, first));
    CHECK_OK(store_flush(replica.store));
    for (int after = 0;; after += stride) {
        fault_arm(point, after, 1);
        const struct status status = replay(replica.store, world.log_count);
        if (fault_reset() == 0) {
            CHECK_OK(status);
            CHECK(after > 10);
            break;
        }
        CHECK_CODE(status, code);
        fixture_reopen(&replica);
    }
    check_agrees(replica.store);
    fixture_close(&replica);
}

static void torture_work(void)
{
    for (int after = 0;; after++) {
        struct arena arena = {0};
        struct compress_position position = {0};
        struct records_compress work;
        fault_arm(FAULT_ALLOC, after, 1);
        const struct status status =
            store_compress_work(world.store.store, &arena, &position, &work);
        arena_release(&arena);
        if (fault_reset() == 0) {
            CHECK_OK(status);
            break;
        }
        CHECK_CODE(status, STATUS_NO_MEMORY);
    }
}

static void test_faults(void **state)
{
    (void)state;
    submit_new(256);
    export_some(100);
    torture_work();
    const size_t first = world.log_count;
    compress_all();
    settle_letter(true);
    trim_below(30);
    torture(first, FAULT_ALLOC, STATUS_NO_MEMORY, 1);
    torture(first, FAULT_STORE_PUT, STATUS_FULL, 7);
}

static void test_alert_scan_is_not_cached(void **state)
{
    struct store *store = world.store.store;
    struct codec_list list;
    uint64_t sequence = 0;
    (void)state;
    submit_new(256);
    compress_all();
    CHECK_OK(store_flush(store));
    block_cache_forget(&store->blocks);
    CHECK_OK(store_records_after(store, &world.arena, &sequence, 256, &list));
    CHECK_U64(list.count, 256);
    CHECK_U64(store->blocks.size, 0);
    CHECK_OK(read_everything(store));
    CHECK(store->blocks.size > 0);
}

static bool has_applied(uint64_t sequence)
{
    bool has = false;
    CHECK_OK(store_has_applied(world.store.store, sequence, &has));
    return has;
}

static void test_existence_needs_no_block(void **state)
{
    (void)state;
    submit_new(1000);
    submit_new(24);
    compress_all();
    submit_new(1);
    block_cache_forget(&world.store.store->blocks);
    CHECK(!has_applied(0) && has_applied(1) && has_applied(1025) && !has_applied(1026));
    CHECK_U64(world.store.store->blocks.size, 0);
    (void)apply_both(advance_command(0, 1024));
    trim_below(2);
    CHECK(!has_applied(1) && has_applied(2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_twins, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_write_buffer, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_buffered_rows_are_not_missed, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_duplicates, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_wrong_blocks, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_deleted_leave_nothing, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_format, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_stored_bytes, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_damage, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_damage_before_new_records, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_faults, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_alert_scan_is_not_cached, open_world, close_world),
        cmocka_unit_test_setup_teardown(test_existence_needs_no_block, open_world, close_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
