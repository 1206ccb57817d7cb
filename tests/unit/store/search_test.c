/*
 * The search index against a plain model: what is found and counted is what a look at every record finds, while
 * records come in with several revisions, are exported, refused, retried, discarded and trimmed, and while
 * a store without runs is converted, and while records get new keys.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "search_index.h"
#include "store/command.h"
#include "store_fixture.h"
#include "store_state.h"

#define MODEL_MAX 200000
#define REVISIONS 4
#define PAGE 700
#define MAP_SIZE ((size_t)1 << 30U)

/* Kinds of keys: how many values there are of each. */
static const uint64_t values_of[] = {0, 3, 50, 5000};
#define KINDS 4

struct entry {
    uint32_t message;
    uint32_t revision;
    uint32_t values[KINDS];
    uint64_t time_ms;
    bool there;
    bool dead;
};

static struct {
    struct entry entries[MODEL_MAX]; /* By sequence. */
    uint64_t sequence_of[MODEL_MAX][REVISIONS];
    uint64_t last;
    uint64_t mark;
    uint64_t trimmed;
    uint64_t messages;
    uint64_t random;
    /* At level 3 the last kind of key changes its form from "v7" to "w7". */
    bool rekeys;
    bool rekey_begun;
    bool rekey_done;
    uint64_t outdated_last;
    struct arena arena;
} model;

static uint64_t draw(uint64_t below)
{
    model.random = model.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (model.random >> 33U) % below;
}

/* ---- Doing it to the model and the store ---- */

static bool append(const struct entry *entry)
{
    uint64_t *place = &model.sequence_of[entry->message][entry->revision];
    if (*place != 0) {
        return false;
    }
    *place = ++model.last;
    model.entries[model.last] = *entry;
    model.entries[model.last].there = true;
    return true;
}

static struct entry make_entry(void)
{
    struct entry entry = {0};
    if (model.messages > 100 && draw(10) == 0) { /* More of a message that is known. */
        entry.message = (uint32_t)(model.messages - 1 - draw(100));
        entry.revision = (uint32_t)draw(REVISIONS);
    } else {
        entry.message = (uint32_t)model.messages++;
        entry.revision = (uint32_t)draw(2);
    }
    entry.time_ms = UINT64_C(100) * entry.message + entry.message * UINT64_C(7919) % 10000;
    for (size_t kind = 1; kind < KINDS; kind++) {
        uint64_t drawn = draw(values_of[kind]);
        entry.values[kind] = (uint32_t)(draw(3) == 0 ? drawn : drawn / 7);
    }
    return entry;
}

/* The last key stands in the body, so it becomes a reference; the others are spelled out. */
static void pack_keys(struct record_put *put, struct arena *arena)
{
    const struct index_key *keys = put->keys.items;
    struct buffer packed = {0};
    put->body = keys[put->keys.count - 1].value;
    for (size_t i = 0; i < put->keys.count; i++) {
        CHECK(record_put_pack_key(put, &keys[i], &packed));
    }
    put->keys.count = 0;
    put->packed_keys = arena_copy(arena, buffer_slice(&packed));
    buffer_release(&packed);
}

static void put_some(struct fixture *fixture, size_t count)
{
    static struct record_put records[STORE_RECORDS_MAX];
    static struct index_key keys[STORE_RECORDS_MAX][KINDS];
    static char texts[STORE_RECORDS_MAX][KINDS][16];
    uint64_t fresh = 0;
    for (size_t i = 0; i < count; i++) {
        struct entry entry = make_entry();
        (void)snprintf(texts[i][0], sizeof texts[i][0], "%u", entry.message);
        for (size_t kind = 1; kind < KINDS; kind++) {
            (void)snprintf(texts[i][kind], sizeof texts[i][kind], "%c%u",
                           model.rekey_begun && kind == KINDS - 1 ? 'w' : 'v', entry.values[kind]);
            keys[i][kind] = (struct index_key){.kind = kind, .value = slice_of(texts[i][kind])};
        }
        records[i] = (struct record_put){
            .kind = 1,
            .serial = slice_of(entry.message % 2 == 0 ? "even" : "odd"),
            .id = slice_of(texts[i][0]),
            .revision = entry.revision,
            .observed_at_ms = entry.time_ms,
            .keys = {.items = keys[i] + 1, .count = KINDS - 1},
        };
        if (i % 3 == 0) {
            pack_keys(&records[i], &fixture->arena);
        }
        fresh += append(&entry);
    }
    const struct command command = {
        .type = COMMAND_RECORDS_PUT,
        .body.records_put.records = {.items = records, .count = count},
    };
    CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
    CHECK_U64(fixture->outcome.value, fresh);
}

static void advance_some(struct fixture *fixture)
{
    static struct export_reject rejects[8];
    uint64_t to = model.mark + draw(3000);
    to = to > model.last ? model.last : to;
    if (to == model.mark) {
        return;
    }
    struct command command = advance_command(model.mark, to);
    size_t count = 0;
    for (uint64_t at = model.mark + 1 + draw(1000); at <= to && count < 8; at += 1 + draw(1000)) {
        rejects[count++] = (struct export_reject){.sequence = at, .reason = slice_of("bad")};
        model.entries[at].dead = true;
    }
    command.body.export_advance.rejects =
        (union list_of_export_reject){.items = rejects, .count = count};
    CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
    model.mark = to;
}

static void drop(uint64_t sequence)
{
    struct entry *entry = &model.entries[sequence];
    entry->there = false;
    model.sequence_of[entry->message][entry->revision] = 0;
}

static void trim_some(struct fixture *fixture)
{
    uint64_t last = model.trimmed + draw(4000);
    last = last > model.mark ? model.mark : last;
    const struct command command = {.type = COMMAND_RECORDS_TRIM,
                                    .body.records_trim.sequence = last + 1};
    CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
    for (; model.trimmed < last; model.trimmed++) {
        if (model.entries[model.trimmed + 1].there && !model.entries[model.trimmed + 1].dead) {
            drop(model.trimmed + 1);
        }
    }
}

static void handle_letter(struct fixture *fixture)
{
    uint64_t sequence = model.mark;
    while (sequence > 0 && (!model.entries[sequence].dead || draw(4) == 0)) {
        sequence--;
    }
    if (sequence == 0) {
        return;
    }
    struct entry *letter = &model.entries[sequence];
    bool retry = draw(2) == 0;
    struct command command = {.type =
                                  retry ? COMMAND_DEAD_LETTER_RETRY : COMMAND_DEAD_LETTER_DISCARD};
    command.body.dead_letter_retry.sequence = sequence;
    if (retry && model.rekey_begun && !model.rekey_done) {
        CHECK_U64(fixture_apply(fixture, command), REFUSAL_REINDEXING);
        return;
    }
    CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
    letter->dead = false;
    if (retry) {
        drop(sequence);
        (void)append(letter);
    } else if (sequence <= model.trimmed) {
        drop(sequence);
    }
}

/* ---- Comparing ---- */

struct wanted {
    struct record_query query;
    char texts[KINDS][16];
    char new_form[16];
    uint32_t values[KINDS]; /* Of the keys asked for; UINT32_MAX: of any. */
};

static void make_query(struct wanted *wanted)
{
    *wanted = (struct wanted){.query.newest_only = draw(2) == 0};
    struct record_query *query = &wanted->query;
    for (size_t kind = 1; kind < KINDS; kind++) {
        wanted->values[kind] = UINT32_MAX;
        if (draw(2) == 0) {
            wanted->values[kind] = (uint32_t)draw(values_of[kind]) / (draw(2) == 0 ? 1 : 9);
            (void)snprintf(wanted->texts[kind], sizeof wanted->texts[kind], "v%u",
                           wanted->values[kind]);
            query->keys[query->key_count++] =
                (struct index_key){.kind = kind, .value = slice_of(wanted->texts[kind])};
        }
    }
    if (model.rekeys && wanted->values[KINDS - 1] != UINT32_MAX) {
        (void)snprintf(wanted->new_form, sizeof wanted->new_form, "w%u", wanted->values[KINDS - 1]);
        query->older[query->key_count - 1] = query->keys[query->key_count - 1].value;
        query->keys[query->key_count - 1].value = slice_of(wanted->new_form);
    }
    if (draw(2) == 0) {
        query->since_ms = draw(100 * model.last + 1);
    }
    if (draw(2) == 0) {
        query->until_ms = 1 + draw(100 * model.last + 1);
    }
    if (draw(4) == 0) {
        query->before_sequence = draw(model.last + 10);
    }
    if (draw(4) == 0) {
        query->serial = slice_of("odd");
    }
}

static bool fits(const struct wanted *wanted, const struct entry *entry)
{
    const struct record_query *query = &wanted->query;
    bool fit = entry->there && entry->time_ms >= query->since_ms &&
               (query->until_ms == 0 || entry->time_ms <= query->until_ms) &&
               (query->serial.size == 0 || entry->message % 2 == 1);
    for (size_t kind = 1; kind < KINDS; kind++) {
        fit = fit &&
              (wanted->values[kind] == UINT32_MAX || wanted->values[kind] == entry->values[kind]);
    }
    return fit;
}

static bool is_newest(const struct entry *entry)
{
    for (size_t revision = entry->revision + 1; revision < REVISIONS; revision++) {
        if (model.sequence_of[entry->message][revision] != 0) {
            return false;
        }
    }
    return true;
}

static uint64_t next_of_model(const struct wanted *wanted, uint64_t below, bool newest_only)
{
    for (uint64_t sequence = below; sequence-- > 1;) {
        const struct entry *entry = &model.entries[sequence];
        if (fits(wanted, entry) && (!newest_only || is_newest(entry))) {
            return sequence;
        }
    }
    return 0;
}

/* Everything, page by page. */
static void check_find(struct fixture *fixture, const struct wanted *wanted)
{
    struct record_query query = wanted->query;
    uint64_t before = query.before_sequence == 0 ? model.last + 1 : query.before_sequence;
    uint64_t expected = before > model.last ? model.last + 1 : before;
    uint64_t next = 0;
    do {
        struct arena arena = {0};
        struct codec_list list;
        CHECK_OK(store_find(fixture->store, &arena, &query, PAGE, &list, &next));
        const struct record_view *view = list.items;
        for (size_t i = 0; i < list.count; i++) {
            expected = next_of_model(wanted, expected, query.newest_only);
            CHECK_U64(view[i].sequence, expected);
        }
        CHECK(next == 0 || query.before_sequence == 0 || next < query.before_sequence);
        query.before_sequence = next;
        arena_release(&arena);
    } while (next != 0);
    CHECK_U64(next_of_model(wanted, expected, query.newest_only), 0);
}

static int compare_newer(const void *left, const void *right)
{
    const uint64_t l = *(const uint64_t *)left;
    const uint64_t r = *(const uint64_t *)right;
    const uint64_t l_ms = model.entries[l].time_ms;
    const uint64_t r_ms = model.entries[r].time_ms;
    return l_ms != r_ms ? (l_ms < r_ms) - (l_ms > r_ms) : (l < r) - (l > r);
}

/* The first pages in the order of time, in pages of any size. */
static void check_newest(struct fixture *fixture, const struct wanted *wanted)
{
    static uint64_t expected[MODEL_MAX];
    struct record_position position = {0};
    size_t count = 0;
    size_t seen = 0;
    for (uint64_t at = model.last + 1;
         (at = next_of_model(wanted, at, wanted->query.newest_only)) != 0;) {
        expected[count++] = at;
    }
    qsort(expected, count, sizeof *expected, compare_newer);
    for (size_t page = 0; page < 4 && (page == 0 || position.sequence != 0); page++) {
        struct arena arena = {0};
        struct codec_list list;
        CHECK_OK(store_find_newest(fixture->store, &arena, &wanted->query, page * page * 70 + 1,
                                   &list, &position));
        const struct record_view *view = list.items;
        for (size_t i = 0; i < list.count; i++) {
            CHECK(seen < count);
            CHECK_U64(view[i].sequence, expected[seen++]);
        }
        arena_release(&arena);
    }
    CHECK(position.sequence != 0 || seen == count);
}

static uint64_t count_all(struct fixture *fixture, struct record_query query)
{
    uint64_t count;
    CHECK_OK(count_messages(fixture->store, &query, &count));
    return count;
}

/* A count knows neither appliances nor older forms of keys. */
static void check_count(struct fixture *fixture, struct wanted wanted)
{
    uint64_t expected = 0;
    wanted.query.serial = (struct slice){0};
    if (model.rekeys && !model.rekey_done && wanted.values[KINDS - 1] != UINT32_MAX) {
        return;
    }
    for (uint64_t at = model.last + 1; (at = next_of_model(&wanted, at, true)) != 0;) {
        expected++;
    }
    CHECK_U64(count_all(fixture, wanted.query), expected);
}

/* At most so many steps. Returns how many there were. */
static uint64_t make_filters(struct fixture *fixture, uint64_t steps_max)
{
    uint64_t steps = 0;
    for (bool more = true; more && steps < steps_max; steps += more) {
        CHECK_OK(store_filter_step(fixture->store, &more));
    }
    return steps;
}

/* First with the filters of an earlier state, then with more and more of the present one. */
static void check_all(struct fixture *fixture, int count)
{
    CHECK_OK(store_flush(fixture->store));
    for (int i = 0; i < count; i++) {
        struct wanted wanted;
        make_query(&wanted);
        check_find(fixture, &wanted);
        check_newest(fixture, &wanted);
        check_count(fixture, wanted);
        (void)make_filters(fixture, 6);
    }
}

static void open_at_level(struct fixture *fixture, uint64_t level)
{
    fixture_open(fixture);
    fixture->options.map_size_max = MAP_SIZE;
    fixture->options.outbox_max = MODEL_MAX;
    fixture_reopen(fixture);
    struct command init = cluster_init_command();
    init.body.cluster_init.member.level = level;
    CHECK_U64(fixture_apply(fixture, init), REFUSAL_NONE);
    arena_release(&model.arena);
    memset(&model, 0, sizeof model);
}

static void open_store(struct fixture *fixture)
{
    open_at_level(fixture, 2);
}

/* The open transaction, as the first command after a flush opens it. */
static struct txn *writer(struct fixture *fixture)
{
    struct store *store = fixture->store;
    struct txn *txn = &store->writer;
    if (txn->mdb == NULL) {
        CHECK_OK(store_apply(store, store_applied_index(store) + 1, NULL, 0, NULL));
        txn->tables = store->tables;
        txn->head = &store->head;
        txn->arena = &store->arena;
        txn->status = OK;
        CHECK(mdb_txn_begin(store->env, NULL, 0, &txn->mdb) == MDB_SUCCESS);
    }
    return txn;
}

static uint64_t convert(struct fixture *fixture)
{
    const struct command command = {.type = COMMAND_INDEX_CONVERT,
                                    .body.index_convert = {.seed = 77, .steps = 32}};
    CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
    return fixture->outcome.value;
}

/* What must not show in the state. */
enum disturbance {
    DISTURB_NOTHING,
    DISTURB_FLUSH,
    DISTURB_RESTART,
    DISTURB_RESTORE, /* From an image of itself. */
    DISTURB_COUNT,
};

static void disturb(struct fixture *fixture, enum disturbance how)
{
    char path[SCRATCH_PATH_SIZE + 16];
    if (how == DISTURB_NOTHING) {
        return;
    }
    CHECK_OK(store_flush(fixture->store));
    if (how == DISTURB_RESTART) {
        fixture_reopen(fixture);
    } else if (how == DISTURB_RESTORE) {
        (void)snprintf(path, sizeof path, "%s/image", fixture->directory);
        int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
        CHECK(fd >= 0);
        CHECK_OK(store_image_write(fixture->store, fd));
        CHECK(close(fd) == 0);
        CHECK_OK(store_image_install(fixture->store, path, 0));
    }
}

static void do_something(struct fixture *fixture, bool converting, enum disturbance how)
{
    switch (draw(12)) {
    case 0:
    case 1: advance_some(fixture); return;
    case 2: trim_some(fixture); return;
    case 3: handle_letter(fixture); return;
    case 4: disturb(fixture, how); return;
    case 5:
        if (converting) {
            (void)convert(fixture);
        }
        return;
    default: put_some(fixture, 1 + (size_t)draw(STORE_RECORDS_MAX)); return;
    }
}

static void run_model(uint64_t seed)
{
    struct fixture fixture;
    open_store(&fixture);
    model.random = seed;
    for (int i = 0; model.last < 80000; i++) {
        do_something(&fixture, model.last > 30000 * (seed - 1), DISTURB_FLUSH);
        if (i % 50 == 0) {
            check_all(&fixture, 10);
        }
    }
    while (convert(&fixture) > 0) {
    }
    check_all(&fixture, 50);
    fixture_close(&fixture);
}

static void test_model(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 2; seed++) {
        run_model(seed);
    }
}

static struct slice new_keys(struct arena *arena, const struct outdated_record *record)
{
    const struct index_key *keys = record->keys.items;
    const struct record_put put = {
        .serial = record->view.serial, .id = record->view.id, .body = record->view.body};
    struct buffer packed = {0};
    char text[16];
    CHECK_U64(record->keys.count, KINDS - 1);
    (void)snprintf(text, sizeof text, "w%u",
                   model.entries[record->view.sequence].values[KINDS - 1]);
    CHECK(record_put_pack_key(&put, &keys[0], &packed));
    CHECK(record_put_pack_key(&put, &keys[1], &packed));
    CHECK(record_put_pack_key(&put, &(struct index_key){KINDS - 1, slice_of(text)}, &packed));
    struct slice kept = arena_copy(arena, buffer_slice(&packed));
    buffer_release(&packed);
    return kept;
}

/* Each command is applied twice, as after a change of leaders. */
static void rekey_some(struct fixture *fixture)
{
    static struct record_rekey rekeys[STORE_REKEY_MAX];
    struct arena arena = {0};
    struct rekey_work work;
    CHECK_OK(store_rekey_work(fixture->store, &arena, 1 + (size_t)draw(STORE_REKEY_MAX), SIZE_MAX,
                              &work));
    const struct outdated_record *records = work.records.items;
    for (size_t i = 0; i < work.records.count; i++) {
        const struct entry *entry = &model.entries[records[i].view.sequence];
        CHECK(entry->there && records[i].is_replaced == !is_newest(entry));
        rekeys[i] = (struct record_rekey){records[i].view.sequence, new_keys(&arena, &records[i])};
    }
    const struct command command = {
        .type = COMMAND_INDEX_REKEY,
        .body.index_rekey = {.after = work.after,
                             .through = work.through,
                             .records = {.items = rekeys, .count = work.records.count},
                             .steps = 1 + draw(8)},
    };
    for (int i = 0; i < 2; i++) {
        CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
        model.rekey_done = model.rekey_done || fixture->outcome.value == 1;
    }
    model.rekey_begun = true;
    arena_release(&arena);
}

/* With "*" as the older value, exactly the records that lack their new keys come up unsure. */
static void check_outdated(struct fixture *fixture)
{
    struct record_query query = {.keys = {{KINDS, slice_of("nobody has it")}},
                                 .older = {slice_of(STORE_KEY_OVERFLOW)},
                                 .key_count = 1};
    struct arena arena = {0};
    struct rekey_work work = {0};
    uint64_t expected = 0;
    uint64_t found = 0;
    CHECK(store_keys_outdated(fixture->store) == !model.rekey_done);
    CHECK(failed(store_rekey_work(fixture->store, &arena, 1, 0, &work)) == model.rekey_done);
    for (uint64_t at = work.after + 1; !model.rekey_done && at <= model.outdated_last; at++) {
        expected += model.entries[at].there;
    }
    do {
        struct codec_list list;
        CHECK_OK(store_find(fixture->store, &arena, &query, PAGE, &list, &query.before_sequence));
        CHECK(list.count == 0 || !((const struct record_view *)list.items)->fits);
        found += list.count;
        arena_release(&arena);
    } while (query.before_sequence != 0);
    CHECK_U64(found, expected);
}

static void check_no_old_runs(struct fixture *fixture)
{
    struct scan scan;
    uint64_t words[2];
    size_t pages = 0;
    scan_open(&scan, writer(fixture), TABLE_SEARCH);
    for (bool more = scan_first(&scan); more; more = scan_next(&scan)) {
        if (search_row_words(scan.key, words) && run_level(words[0]) < RUN_LEVELS) {
            CHECK((words[0] & RUN_REKEYED) != 0);
            pages++;
        }
    }
    scan_close(&scan);
    CHECK(pages > 0);
}

static void test_rekey(void **state)
{
    struct fixture fixture;
    (void)state;
    open_at_level(&fixture, STORE_LEVEL_REKEY);
    model.random = 5;
    model.rekeys = true;
    while (model.last < 70000) {
        put_some(&fixture, STORE_RECORDS_MAX);
    }
    for (int i = 0; i < 30; i++) {
        do_something(&fixture, false, DISTURB_NOTHING);
    }
    while (convert(&fixture) > 0) {
    }
    model.outdated_last = model.last;
    check_all(&fixture, 5);
    check_outdated(&fixture);
    for (int i = 0; !model.rekey_done; i++) {
        rekey_some(&fixture);
        if (draw(3) == 0) {
            do_something(&fixture, false, DISTURB_RESTART);
        }
        if (i % 30 == 0) {
            check_all(&fixture, 6);
            check_outdated(&fixture);
        }
    }
    CHECK(fixture_compress(&fixture) > 10000);
    for (int i = 0; i < 20; i++) {
        do_something(&fixture, false, DISTURB_FLUSH);
    }
    check_all(&fixture, 25);
    check_outdated(&fixture);
    check_no_old_runs(&fixture);
    fixture_close(&fixture);
}

static void test_same_rows(void **state)
{
    struct store_digest digests[DISTURB_COUNT];
    (void)state;
    for (int how = 0; how < DISTURB_COUNT; how++) {
        struct fixture fixture;
        open_store(&fixture);
        model.random = 9;
        while (model.last < 30000) {
            do_something(&fixture, model.last > 10000, (enum disturbance)how);
        }
        CHECK_OK(store_digest_deep(fixture.store, &digests[how]));
        CHECK_U64(digests[how].index, digests[0].index);
        assert_memory_equal(digests[how].bytes, digests[0].bytes, sizeof digests[0].bytes);
        fixture_close(&fixture);
    }
}

/* A search misses nothing for the flush that it did not ask for. */
static void test_model_unflushed(void **state)
{
    struct fixture fixture;
    size_t spared = 0;
    (void)state;
    open_store(&fixture);
    (void)convert(&fixture);
    for (int i = 0; i < 400; i++) {
        struct wanted wanted;
        if (draw(40) == 0) {
            do_something(&fixture, false, DISTURB_RESTORE);
        }
        put_some(&fixture, 1 + (size_t)draw(5));
        make_query(&wanted);
        CHECK_OK(store_flush_for(fixture.store, &wanted.query));
        spared += store_flushed_index(fixture.store) < store_applied_index(fixture.store);
        check_find(&fixture, &wanted);
    }
    CHECK(spared > 100);
    fixture_close(&fixture);
}

/* ---- Beside others ---- */

struct reader {
    struct store *store;
    atomic_uint last; /* Records that were flushed. */
    atomic_uint queries;
    atomic_bool stop;
    bool failed;
};

/* What was flushed when the search began is in its answer, in the right order, and nothing stands in it twice. */
static void *read_on(void *argument)
{
    struct reader *reader = argument;
    const struct record_query query = {
        .keys = {{.kind = 1, .value = slice_of("v0")}}, .key_count = 1, .newest_only = true};
    while (!atomic_load(&reader->stop) && !reader->failed) {
        struct arena arena = {0};
        struct codec_list list;
        uint64_t next;
        uint64_t count = 0;
        unsigned there = atomic_load(&reader->last);
        reader->failed = failed(store_find(reader->store, &arena, &query, 50, &list, &next)) ||
                         failed(count_messages(reader->store, &query, &count)) ||
                         count < list.count || (there > 5000 && list.count < 50);
        const struct record_view *view = list.items;
        for (size_t i = 1; i < list.count; i++) {
            reader->failed = reader->failed || view[i].sequence >= view[i - 1].sequence;
        }
        arena_release(&arena);
        atomic_fetch_add(&reader->queries, 1);
    }
    return NULL;
}

/* Others read while records come in, and while an image takes the place of the store. */
static void test_readers(void **state)
{
    struct fixture fixture;
    static struct reader readers[2];
    pthread_t threads[2];
    (void)state;
    open_store(&fixture);
    model.random = 4;
    (void)convert(&fixture);
    disturb(&fixture, DISTURB_FLUSH);
    for (size_t i = 0; i < 2; i++) {
        readers[i].store = fixture.store;
        CHECK(pthread_create(&threads[i], NULL, read_on, &readers[i]) == 0);
    }
    for (int round = 0; model.last < 20000 || atomic_load(&readers[1].queries) < 100; round++) {
        if (model.last < MODEL_MAX / 2) { /* However long the readers wait for a processor. */
            put_some(&fixture, 500);
        }
        disturb(&fixture, round % 8 == 7 ? DISTURB_RESTORE : DISTURB_FLUSH);
        (void)make_filters(&fixture, 5);
        for (size_t i = 0; i < 2; i++) {
            atomic_store(&readers[i].last, (unsigned)model.last);
        }
    }
    for (size_t i = 0; i < 2; i++) {
        atomic_store(&readers[i].stop, true);
        CHECK(pthread_join(threads[i], NULL) == 0);
        CHECK(!readers[i].failed);
    }
    fixture_close(&fixture);
}

/* ---- Revisions and trimming ---- */

#define REVISED ((uint64_t)2100) /* Messages: both revisions of all fill more than one block. */

/* The second revision of each is observed much later. Keys are of a kind that leaves the records bare. */
static void put_revised(struct fixture *fixture)
{
    struct index_key key = {.kind = 1, .value = slice_of("all")};
    for (uint64_t i = 0; i < 2 * REVISED; i++) {
        char id[24];
        (void)snprintf(id, sizeof id, "%llu", (unsigned long long)(i % REVISED));
        struct record_put put = {.kind = 1,
                                 .serial = slice_of("S"),
                                 .id = slice_of(id),
                                 .revision = i,
                                 .observed_at_ms = 1000 * i,
                                 .keys = {.items = &key, .count = 1}};
        const struct command command = {.type = COMMAND_RECORDS_PUT,
                                        .body.records_put.records = {.items = &put, .count = 1}};
        CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
    }
}

/* How many records a loose key finds that none of them has. */
static uint64_t find_bare(struct fixture *fixture)
{
    struct record_query query = {
        .keys = {{.kind = STORE_KEY_KIND_BARE_MAX + 1, .value = slice_of("x")}},
        .key_count = 1,
        .loose = {true}};
    uint64_t count = 0;
    CHECK_OK(store_flush(fixture->store));
    do {
        struct codec_list list;
        CHECK_OK(store_find(fixture->store, &fixture->arena, &query, PAGE, &list,
                            &query.before_sequence));
        count += list.count;
    } while (query.before_sequence != 0);
    return count;
}

static void test_revised(void **state)
{
    struct fixture fixture;
    struct record_query query = {.keys = {{.kind = 1, .value = slice_of("all")}}, .key_count = 1};
    (void)state;
    open_store(&fixture);
    put_revised(&fixture);
    CHECK_U64(find_bare(&fixture), 2 * REVISED);
    CHECK_U64(convert(&fixture), 0);
    CHECK_U64(fixture_apply(&fixture, advance_command(0, REVISED)), REFUSAL_NONE);
    for (uint64_t trimmed = 0; trimmed <= REVISED; trimmed += REVISED / 3) {
        const struct command trim = {.type = COMMAND_RECORDS_TRIM,
                                     .body.records_trim.sequence = trimmed + 1};
        CHECK_U64(fixture_apply(&fixture, trim), REFUSAL_NONE);
        CHECK_U64(find_bare(&fixture), 2 * REVISED - trimmed);
        for (uint64_t first = 0; first < 2 * REVISED; first += REVISED / 2) {
            query.since_ms = 1000 * first;
            CHECK_U64(count_all(&fixture, query), first < REVISED ? REVISED : 2 * REVISED - first);
        }
    }
    fixture_close(&fixture);
}

/* The first messages have two keys, and 30 of them lose one at the end.
 * Those in between have one or the other. */
static void test_count_of_two_keys(void **state)
{
    enum { BOTH = 100, REVISED_AT = 90000, COUNT = REVISED_AT + 30 };
    struct record_query query = {.keys = {{1, {"a", 1}}, {2, {"b", 1}}}, .key_count = 2};
    static struct record_put records[10];
    static char ids[10][24];
    struct fixture fixture;
    (void)state;
    open_store(&fixture);
    (void)convert(&fixture);
    for (uint64_t i = 0; i < COUNT; i++) {
        (void)decimal_write(i % REVISED_AT, ids[i % 10]);
        records[i % 10] = (struct record_put){
            .kind = 1,
            .serial = slice_of("S"),
            .id = slice_of(ids[i % 10]),
            .revision = i,
            .keys = {.items = query.keys + (i < BOTH ? 0 : i % 2), .count = i < BOTH ? 2 : 1}};
        const struct command command = {
            .type = COMMAND_RECORDS_PUT,
            .body.records_put.records = {.items = records, .count = 10}};
        CHECK(i % 10 < 9 || fixture_apply(&fixture, command) == REFUSAL_NONE);
    }
    CHECK_OK(store_flush(fixture.store));
    /* The second count finds the revisions in the cache. */
    CHECK_U64(count_all(&fixture, query), BOTH - 30);
    CHECK_U64(count_all(&fixture, query), BOTH - 30);
    fixture_close(&fixture);
}

/* ---- Damage ---- */

static bool page_may_have(struct scan *scan, uint64_t run, uint64_t hash)
{
    struct run_sifting sifting = {.hash = hash, .runs = {run}, .possible = 1};
    run_sift(scan, &sifting);
    return sifting.possible != 0;
}

/* Whichever byte of a page is wrong, it never passes for one that lacks a key it has. */
static void test_damaged_page(void **state)
{
    struct fixture fixture;
    uint64_t key[2];
    uint8_t row[4096] = {0};
    uint64_t entries[200];
    const uint64_t run = run_word(0, 0);
    (void)state;
    open_store(&fixture);
    struct txn *txn = writer(&fixture);
    for (uint64_t i = 0; i < 200; i++) {
        entries[i] = run_entry(1000 + 2 * i, 1 + i);
    }
    run_append(txn, run, 0, entries, 200);
    MDB_val place = {.mv_size = search_row_pair(run, entries[199], key).size, .mv_data = key};
    MDB_val stored;
    CHECK(mdb_get(txn->mdb, txn->tables[TABLE_SEARCH], &place, &stored) == MDB_SUCCESS);
    size_t size = stored.mv_size;
    memcpy(row, stored.mv_data, size);
    for (size_t at = 0; at <= size; at++) { /* The last time none is. */
        struct scan scan;
        row[at] ^= 0x10U;
        stored = (MDB_val){.mv_size = size, .mv_data = row};
        CHECK(mdb_put(txn->mdb, txn->tables[TABLE_SEARCH], &place, &stored, 0) == MDB_SUCCESS);
        row[at] ^= 0x10U;
        scan_open(&scan, txn, TABLE_SEARCH);
        for (uint64_t i = 0; i < 199; i++) {
            CHECK(page_may_have(&scan, run, 1000 + 2 * i));
            CHECK(at < size || !page_may_have(&scan, run, 1001 + 2 * i));
        }
        scan_close(&scan);
    }
    fixture_close(&fixture);
}

/* ---- Filters ---- */

static bool filter_may_have(struct fixture *fixture, uint64_t run, uint64_t hash)
{
    struct run_sifting sifting = {.hash = hash, .runs = {run}, .possible = 1};
    run_filters_sift(&fixture->store->filters, &sifting);
    return sifting.possible != 0;
}

/* Of 1,000 keys that the run does not have. */
static unsigned count_passing(struct fixture *fixture, uint64_t run)
{
    unsigned count = 0;
    for (uint64_t i = 0; i < 1000; i++) {
        count += filter_may_have(fixture, run, mix_hash(i, slice_of("")) >> (64 - RUN_HASH_BITS));
    }
    return count;
}

static size_t count_denied(struct fixture *fixture, struct scan *scan, uint64_t run)
{
    struct run_page page;
    size_t denied = 0;
    for (uint64_t entry = 0; run_seek(scan, run, entry, &page); entry++) {
        for (size_t at = 0; at < page.entries.count; at++) {
            entry = numbers_get(&page.entries, at);
            denied += !filter_may_have(fixture, run, entry >> RUN_ENTRY_BITS);
        }
    }
    return denied;
}

/* No filter denies an entry that the transaction sees. */
static void check_filters(struct fixture *fixture, struct txn *txn)
{
    struct search_state index;
    struct scan scan;
    CHECK(search_state_get(txn, &index));
    const struct stretches stretches = stretches_find(txn, &index);
    size_t denied = 0;
    scan_open(&scan, txn, TABLE_SEARCH);
    for (size_t i = 0; i < stretches.count; i++) {
        uint64_t run = stretches.items[i].run;
        denied += count_denied(fixture, &scan, run);
    }
    scan_close(&scan);
    CHECK_U64(denied, 0);
}

static void put_up_to(struct fixture *fixture, uint64_t last)
{
    while (model.last < last) {
        put_some(fixture, 200);
    }
    CHECK_OK(store_flush(fixture->store));
}

/* They are made in the middle of a merge, and hold for a search that began before it, and for a later one. */
static void test_filters_and_merges(void **state)
{
    struct fixture fixture;
    struct txn txn;
    struct head head;
    struct arena arena = {0};
    (void)state;
    open_store(&fixture);
    (void)convert(&fixture);
    put_up_to(&fixture, 65536);
    for (uint64_t last = 76000; last <= 84000; last += 8000) {
        flushed_begin(&txn, fixture.store, &arena, &head);
        put_up_to(&fixture, last);
        CHECK(make_filters(&fixture, UINT64_MAX) > 0);
        check_filters(&fixture, &txn);
        CHECK_OK(flushed_end(&txn, fixture.store));
        check_filters(&fixture, writer(&fixture));
    }
    CHECK(count_passing(&fixture, run_word(2, 0)) < 1000);
    arena_release(&arena);
    fixture_close(&fixture);
}

static void test_filters_come_and_go(void **state)
{
    struct fixture fixture;
    (void)state;
    open_store(&fixture);
    (void)convert(&fixture);
    put_up_to(&fixture, 256);
    CHECK_U64(count_passing(&fixture, run_word(0, 0)), 1000);
    CHECK_U64(make_filters(&fixture, UINT64_MAX), 1);
    CHECK(count_passing(&fixture, run_word(0, 0)) < 70);

    put_up_to(&fixture, 8192); /* It is merged away. */
    CHECK_U64(make_filters(&fixture, UINT64_MAX), 2);
    CHECK_U64(count_passing(&fixture, run_word(0, 0)), 1000);
    CHECK(count_passing(&fixture, run_word(1, 0)) < 70);

    CHECK(!run_filters_step(&fixture.store->filters, writer(&fixture),
                            1)); /* The oldest gives way. */
    CHECK_U64(count_passing(&fixture, run_word(1, 0)), 1000);
    CHECK(count_passing(&fixture, run_word(1, 1)) < 70);

    disturb(&fixture, DISTURB_RESTORE);
    CHECK_U64(count_passing(&fixture, run_word(1, 1)), 1000);
    fixture_close(&fixture);
}

/* ---- All levels ---- */

#define SPARSE_STEP 40U
#define SPARSE_LAST ((uint64_t)2400000)

/* Records far apart, so that the runs of the highest level are merged within a test. Below `last` there is one
 * at each multiple of the step, whose key is the number of multiples modulo 1,000. */
static void put_sparse(struct txn *txn, uint64_t sequence)
{
    char text[24];
    uint8_t identity[RECORD_IDENTITY_SIZE_MAX];
    uint64_t key;
    (void)snprintf(text, sizeof text, "%llu", (unsigned long long)(sequence / SPARSE_STEP % 1000));
    struct index_key keys[] = {{.kind = 1, .value = slice_of(text)},
                               {.kind = 2, .value = slice_of("all")}};
    const struct record_put put = {
        .kind = 1,
        .serial = slice_of("S"),
        .id = u64_key(sequence, &key),
        .observed_at_ms = sequence,
        .keys = {.items = keys, .count = 2},
    };
    CHECK(record_row_pack(&txn->scratch, &put, 1));
    txn_append(txn, TABLE_RECORD, u64_key(sequence, &key), buffer_slice(&txn->scratch));
    txn_put(txn, TABLE_IDENTITY, record_identity(1, put.serial, put.id, 0, identity),
            u64_key(sequence, &key));
}

static void check_sparse(struct fixture *fixture, uint64_t last)
{
    struct arena arena = {0};
    struct codec_list list;
    uint64_t next;
    char text[24];
    uint64_t value = draw(1000);
    (void)snprintf(text, sizeof text, "%llu", (unsigned long long)value);
    struct record_query query = {
        .keys = {{.kind = 1, .value = slice_of(text)}, {.kind = 2, .value = slice_of("all")}},
        .key_count = 2,
    };
    CHECK_OK(store_flush(fixture->store));
    (void)make_filters(fixture, 100);
    CHECK_OK(store_find(fixture->store, &arena, &query, 1000, &list, &next));
    uint64_t multiples = last / SPARSE_STEP;
    CHECK_U64(next, 0);
    CHECK_U64(list.count, (multiples + 1000 - value) / 1000 - (value == 0));
    const struct record_view *view = list.items;
    for (size_t i = 0; i < list.count; i++) {
        CHECK_U64(view[i].sequence / SPARSE_STEP % 1000, value);
        CHECK(i == 0 || view[i].sequence == view[i - 1].sequence - UINT64_C(1000) * SPARSE_STEP);
    }
    CHECK_U64(count_all(fixture, query), list.count);
    query.keys[0] = query.keys[1];
    query.key_count = 1;
    CHECK_U64(count_all(fixture, query), multiples);
    query.since_ms = draw(last);
    query.until_ms = query.since_ms + draw(last);
    uint64_t end = query.until_ms < last ? query.until_ms : last;
    CHECK_U64(count_all(fixture, query),
              end / SPARSE_STEP - (query.since_ms == 0 ? 0 : (query.since_ms - 1) / SPARSE_STEP));
    arena_release(&arena);
}

static void test_all_levels(void **state)
{
    struct fixture fixture;
    (void)state;
    open_store(&fixture);
    (void)convert(&fixture);
    for (uint64_t sequence = SPARSE_STEP; sequence <= SPARSE_LAST; sequence += SPARSE_STEP) {
        struct txn *txn = writer(&fixture);
        uint64_t before = txn->head->export.last_sequence;
        put_sparse(txn, sequence);
        txn->head->export.retained++;
        for (uint64_t passed = before + 1; passed <= sequence; passed++) {
            txn->head->export.last_sequence = passed;
            search_index_add(txn, passed);
        }
        CHECK_OK(txn->status);
        if (draw(2000) == 0) {
            check_sparse(&fixture, sequence);
        }
    }
    check_sparse(&fixture, SPARSE_LAST);
    (void)make_filters(&fixture, UINT64_MAX);
    check_filters(&fixture, writer(&fixture));
    CHECK(count_passing(&fixture, run_word(3, 0)) < 70);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_model),
        cmocka_unit_test(test_rekey),
        cmocka_unit_test(test_same_rows),
        cmocka_unit_test(test_readers),
        cmocka_unit_test(test_revised),
        cmocka_unit_test(test_all_levels),
        cmocka_unit_test(test_damaged_page),
        cmocka_unit_test(test_model_unflushed),
        cmocka_unit_test(test_count_of_two_keys),
        cmocka_unit_test(test_filters_and_merges),
        cmocka_unit_test(test_filters_come_and_go),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
