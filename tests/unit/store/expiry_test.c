/*
 * Retention against a model. Mail and web requests arrive mixed, with revisions, reused ids and wrong dates, while
 * the export, dead letters, trimming and the purge go on. Counts, searches, top lists, the outbox and the
 * inventory must agree with the model at every point.
 *
 * The model is played twice: with records_delete, and with records_expire as a leader of 0.3.0 proposes it.
 *
 * EXPIRY_ROUNDS=1300 reaches the runs of the highest level.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/units.h"
#include "block_table.h"
#include "equal_bodies.h"
#include "packed_keys.h"
#include "store/command.h"
#include "store/deletion_view.h"
#include "store/retention_view.h"
#include "store_fixture.h"
#include "store_state.h"

#define START_MS UINT64_C(1790000000000)

#define BATCH 1000U
#define VALUES 12U
#define KIND_VALUE 1
#define KIND_RARE 2

struct entry {
    /* Also the first sequence of the message. */
    uint32_t message;
    uint32_t id;
    uint32_t value;
    enum retention_class retention_class;
    uint64_t revision;
    uint64_t time_ms;
    /* From which its age counts. */
    uint64_t age_ms;
    bool is_stored;
    bool is_dead;
};

static struct {
    struct fixture fixture;
    /* By sequence. */
    struct entry *entries;
    /* By message. */
    uint64_t *last_revision;
    bool *is_reused;
    uint64_t last;
    uint64_t mark;
    bool is_exported;
    /* The model deletes by records_delete. */
    bool lists_records;
    uint64_t days[RETENTION_CLASS_COUNT];
    uint64_t complete_from_ms[RETENTION_CLASS_COUNT];
    uint64_t random;
} world;

static uint32_t draw(uint64_t below)
{
    world.random = world.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)((world.random >> 33U) % below);
}

static struct slice text_of(uint32_t number, char text[16])
{
    (void)snprintf(text, 16, "%07u", number);
    return slice_of(text);
}

static void apply(struct command command)
{
    CHECK_U64(fixture_apply(&world.fixture, command), REFUSAL_NONE);
    arena_release(&world.fixture.arena);
}

#define APPLY(type_, ...) apply((struct command){.type = COMMAND_##type_, .body = {__VA_ARGS__}})

static struct retention_view view_now(void)
{
    struct retention_view view;
    CHECK_OK(store_retention(world.fixture.store, world.fixture.at_ms, &view));
    return view;
}

static struct export_view export_now(void)
{
    struct export_view view;
    CHECK_OK(store_export(world.fixture.store, &world.fixture.arena, &view));
    return view;
}

/* ---- Changes ---- */

static void begin(size_t records_max, bool is_keyed)
{
    struct command init = cluster_init_command();
    memset(&world, 0, sizeof world);
    world.entries = calloc(records_max, sizeof *world.entries);
    world.last_revision = calloc(records_max, sizeof *world.last_revision);
    world.is_reused = calloc(records_max, sizeof *world.is_reused);
    CHECK(world.entries != NULL && world.last_revision != NULL && world.is_reused != NULL);
    fixture_open(&world.fixture);
    world.fixture.options.map_size_max = (size_t)2 << 30U;
    fixture_reopen(&world.fixture);
    world.fixture.at_ms = START_MS;
    init.body.cluster_init.member.level = STORE_LEVEL;
    apply(init);
    APPLY(OUTBOX_LIMIT, .outbox_limit = {OUTBOX_UNLIMITED});
    APPLY(INDEX_CONVERT, .index_convert = {.seed = 7, .steps = 1});
    if (is_keyed) {
        APPLY(INDEX_REKEY, .index_rekey = {.steps = 1});
    }
}

/* Returns the bytes of all keys and values. */
static uint64_t end(void)
{
    struct store_report report;
    CHECK_OK(store_sync(world.fixture.store));
    store_close(world.fixture.store);
    CHECK_OK(store_verify(&world.fixture.options, &report));
    CHECK_OK(store_open(&world.fixture.options, &world.fixture.store));
    fixture_close(&world.fixture);
    free(world.entries);
    free(world.last_revision);
    free(world.is_reused);
    return report.bytes;
}

static void set_days(enum retention_class retention_class, uint64_t days)
{
    if (days != 0) {
        APPLY(RETENTION_SET, .retention_set = {retention_class, days});
    }
    world.days[retention_class] = days;
}

static void set_exported(bool is_exported)
{
    APPLY(EXPORT_CONSENT,
          .export_consent = {.consent = is_exported ? CONSENT_GIVEN : CONSENT_REFUSED});
    world.is_exported = is_exported;
}

static void store_from(uint64_t first)
{
    static struct record_put records[BATCH];
    static struct index_key keys[BATCH][4];
    static char texts[BATCH][3][16];
    size_t count = 0;
    for (uint64_t sequence = first; sequence <= world.last; sequence++, count++) {
        const struct entry *entry = &world.entries[sequence];
        const bool is_web = entry->retention_class != RETENTION_MAIL;
        const bool is_blocked = entry->retention_class == RETENTION_BLOCKED;
        const bool is_threat = is_blocked && sequence % 2 == 0;
        keys[count][0] = (struct index_key){KIND_VALUE, text_of(entry->value, texts[count][0])};
        keys[count][1] = (struct index_key){KIND_RARE, text_of(entry->message, texts[count][1])};
        keys[count][2] = (struct index_key){RETENTION_KEY_CLASS,
                                            slice_of(is_threat ? "web threat" : "web clean")};
        keys[count][3] =
            (struct index_key){RETENTION_KEY_DISPOSITION,
                               slice_of(is_blocked && !is_threat ? "dropped" : "delivered")};
        records[count] = (struct record_put){
            .kind = is_web ? RETENTION_KIND_WEB : 1,
            .serial = slice_of("serial"),
            .id = text_of(entry->id, texts[count][2]),
            .revision = entry->revision,
            .observed_at_ms = entry->time_ms,
            .body = keys[count][1].value,
            .keys = {.items = keys[count], .count = is_web ? 4 : 2},
        };
    }
    APPLY(RECORDS_PUT, .records_put.records = {.items = records, .count = count});
    CHECK_U64(world.fixture.outcome.value, count);
}

static struct entry *add(enum retention_class retention_class, uint64_t time_ms)
{
    const uint64_t sequence = ++world.last;
    world.entries[sequence] = (struct entry){.message = (uint32_t)sequence,
                                             .id = (uint32_t)sequence,
                                             .value = draw(1 + draw(VALUES)),
                                             .retention_class = retention_class,
                                             .revision = sequence,
                                             .time_ms = time_ms,
                                             .age_ms = time_ms,
                                             .is_stored = true};
    world.last_revision[sequence] = sequence;
    return &world.entries[sequence];
}

/* Another revision of a stored message, or another message with its id. */
static void add_successor(struct entry earlier)
{
    const uint64_t now_ms = world.fixture.at_ms;
    if (!earlier.is_stored || earlier.retention_class != RETENTION_MAIL ||
        earlier.age_ms != earlier.time_ms || world.is_reused[earlier.message]) {
        return;
    }
    struct entry *entry = add(RETENTION_MAIL, now_ms);
    entry->id = earlier.id;
    if (draw(4) == 0 && now_ms > earlier.time_ms + DAY_MS) {
        world.is_reused[earlier.message] = true;
        return;
    }
    entry->message = earlier.message;
    entry->time_ms = entry->age_ms = earlier.time_ms;
    world.last_revision[entry->message] = entry->revision;
}

/* Most come within the hour, some days late, and a few from an appliance whose clock is wrong. */
static void add_new(enum retention_class retention_class)
{
    const uint64_t now_ms = world.fixture.at_ms;
    const uint64_t late_ms = draw(50) == 0 ? draw(9 * DAY_MS) : draw(HOUR_MS);
    struct entry *entry = add(retention_class, now_ms - late_ms);
    if (draw(300) == 0) {
        entry->time_ms = draw(2) == 0 ? 1 + draw(DAY_MS) : now_ms + 400 * DAY_MS;
        entry->age_ms = now_ms;
    }
}

static void add_mixed(size_t count)
{
    const uint64_t first = world.last + 1;
    const uint64_t recent = world.last < 30000 ? world.last : 30000;
    while (world.last + 1 - first < count) {
        const uint32_t percent = draw(100);
        if (percent < 6 && recent > 0) {
            add_successor(world.entries[first - 1 - draw(recent)]);
        } else if (percent < 22) {
            add_new(RETENTION_MAIL);
        } else {
            add_new(percent < 27 ? RETENTION_BLOCKED : RETENTION_WEB);
        }
    }
    store_from(first);
}

static void note_deleted(struct entry *entry)
{
    uint64_t *from_ms = &world.complete_from_ms[entry->retention_class];
    *from_ms = entry->age_ms >= *from_ms ? entry->age_ms + 1 : *from_ms;
    entry->is_stored = false;
}

static uint64_t cutoff_ms(enum retention_class retention_class)
{
    const uint64_t days = world.days[retention_class];
    return days == 0 ? 0 : (world.fixture.at_ms - days * DAY_MS) / HOUR_MS * HOUR_MS;
}

/* A step that deletes nothing may still have passed over lots whose records must stay. */
static void run_expire(struct records_expire expire)
{
    for (unsigned idle = 0; idle < 8; idle = world.fixture.outcome.value == 0 ? idle + 1 : 0) {
        APPLY(RECORDS_EXPIRE, .records_expire = expire);
    }
}

/* Level 3 counted a date in the future from the storing; the gate does not. */
static bool is_ahead(const struct entry *entry)
{
    return entry->time_ms > entry->age_ms;
}

/* What the store finds too old, against the model. */
static void compare_due(enum retention_class retention_class)
{
    const struct due_query query = {.retention_class = retention_class,
                                    .before_ms = cutoff_ms(retention_class),
                                    .sequence_max = UINT64_MAX,
                                    .now_ms = world.fixture.at_ms};
    struct due_tally expected = {.oldest_ms = UINT64_MAX};
    struct due_tally tally;
    struct codec_list oldest;
    CHECK_OK(store_due_count(world.fixture.store, &query, &tally));
    CHECK_OK(
        store_due_oldest(world.fixture.store, &world.fixture.arena, &query, NULL, 20, &oldest));
    const struct due_record *listed = oldest.items;
    const uint64_t last_listed_ms = oldest.count == 0 ? 0 : listed[oldest.count - 1].time_ms;
    size_t earlier_count = 0;
    size_t ahead_count = 0;
    for (uint64_t sequence = 1; sequence <= world.last; sequence++) {
        const struct entry *entry = &world.entries[sequence];
        const bool is_old = entry->is_stored && entry->retention_class == retention_class &&
                            entry->age_ms < query.before_ms;
        ahead_count += is_old && is_ahead(entry);
        if (is_old && !is_ahead(entry)) {
            expected.count++;
            expected.oldest_ms =
                entry->age_ms < expected.oldest_ms ? entry->age_ms : expected.oldest_ms;
            earlier_count += entry->age_ms < last_listed_ms;
        }
    }
    CHECK_U64(tally.count, expected.count);
    CHECK_U64(oldest.count, expected.count < 20 ? expected.count : 20);
    CHECK(expected.count == 0 || (tally.oldest_ms == expected.oldest_ms &&
                                  listed[0].time_ms == expected.oldest_ms && earlier_count < 20));
    struct due_query ahead = query;
    ahead.from_ms = query.now_ms + DAY_MS;
    ahead.stored_before_ms = query.before_ms + (query.before_ms == 0);
    ahead.before_ms = UINT64_MAX;
    CHECK_OK(store_due_count(world.fixture.store, &ahead, &tally));
    CHECK_U64(tally.count, ahead_count);
}

static uint64_t plain_count(void)
{
    uint64_t in_blocks;
    struct txn txn;
    reader_begin(&txn, world.fixture.store, NULL);
    (void)block_table_count(&txn, &in_blocks);
    reader_close(&txn, world.fixture.store);
    return export_now().retained - in_blocks;
}

static void delete_class(enum retention_class retention_class, const bool *stays)
{
    static struct deleted_record records[DELETION_RECORDS_MAX_COUNT];
    struct records_delete command = {
        .retention_class = retention_class, .records.items = records, .seen = world.last};
    CHECK_OK(store_flush(world.fixture.store));
    compare_due(retention_class);
    for (uint64_t sequence = 1; sequence <= world.last; sequence++) {
        struct entry *entry = &world.entries[sequence];
        if (entry->is_stored && entry->retention_class == retention_class &&
            !stays[entry->message]) {
            CHECK(command.records.count < DELETION_RECORDS_MAX_COUNT);
            records[command.records.count++].sequence = sequence;
            command.newest_ms =
                entry->age_ms > command.newest_ms ? entry->age_ms : command.newest_ms;
            note_deleted(entry);
        }
    }
    const uint64_t plain_before = plain_count();
    const struct status status =
        store_delete_blocks(world.fixture.store, &world.fixture.arena, &command);
    APPLY(RECORDS_DELETE, .records_delete = command);
    CHECK(status.code == STATUS_FULL || (!failed(status) && plain_count() <= plain_before));
}

static void expire_as_level_3(const bool *stays)
{
    for (uint64_t sequence = 1; sequence <= world.last; sequence++) {
        if (world.entries[sequence].is_stored && !stays[world.entries[sequence].message]) {
            note_deleted(&world.entries[sequence]);
        }
    }
    run_expire((struct records_expire){0});
}

/* A message goes if all its records are too old, and none waits for anything. */
static void expire(void)
{
    bool *stays = calloc(world.last + 1, sizeof *stays);
    CHECK(stays != NULL);
    for (uint64_t sequence = 1; sequence <= world.last; sequence++) {
        const struct entry *entry = &world.entries[sequence];
        if (entry->is_stored && (entry->age_ms >= cutoff_ms(entry->retention_class) ||
                                 entry->is_dead || (world.is_exported && sequence > world.mark))) {
            stays[entry->message] = true;
        }
    }
    if (world.lists_records) {
        for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
            delete_class((enum retention_class)i, stays);
        }
    } else {
        expire_as_level_3(stays);
    }
    free(stays);
}

static uint64_t next_stored(uint64_t sequence)
{
    do {
        sequence++;
    } while (!world.entries[sequence].is_stored);
    return sequence;
}

/* Export all but the newest records, in bundles; now and then one is refused. */
static void export_some(void)
{
    struct codec_list bundle;
    while (export_now().pending > 700) {
        uint64_t expected = world.mark;
        CHECK_OK(
            store_outbox(world.fixture.store, &world.fixture.arena, 0, 600, SIZE_MAX, &bundle));
        const struct record_view *records = bundle.items;
        for (size_t i = 0; i < bundle.count; i++) {
            expected = next_stored(expected);
            CHECK_U64(records[i].sequence, expected);
        }
        struct export_reject reject = {.sequence = records[draw(bundle.count)].sequence};
        struct command advance = advance_command(export_now().mark, expected);
        world.entries[reject.sequence].is_dead = draw(2) == 0;
        advance.body.export_advance.rejects = (union list_of_export_reject){
            .items = &reject, .count = world.entries[reject.sequence].is_dead};
        apply(advance);
        world.mark = expected;
    }
}

static void settle_letters(void)
{
    for (uint64_t sequence = 1; sequence <= world.mark; sequence++) {
        struct entry *entry = &world.entries[sequence];
        if (!entry->is_dead || draw(8) != 0) {
            continue;
        }
        entry->is_dead = false;
        if (draw(2) == 0) {
            APPLY(DEAD_LETTER_DISCARD, .dead_letter_discard = {sequence});
        } else {
            APPLY(DEAD_LETTER_RETRY, .dead_letter_retry = {sequence});
            world.entries[++world.last] = *entry;
            entry->is_stored = false;
        }
    }
}

static void purge_all(void)
{
    for (unsigned steps = 0; store_purge_due(world.fixture.store, world.fixture.at_ms); steps++) {
        CHECK(steps < 10000);
        APPLY(INDEX_PURGE, .index_purge = {100000});
    }
}

/* ---- Comparing ---- */

static bool is_current(const struct entry *entry)
{
    return entry->is_stored && world.last_revision[entry->message] == entry->revision;
}

/* Of one value, or with VALUES of any. */
static void compare_search(uint32_t value, uint64_t since_ms)
{
    char text[16];
    struct record_search search = {.since_ms = since_ms, .count_max = 300};
    struct codec_list found;
    bool more;
    search.before_sequence = 1 + draw(world.last + 1);
    if (value < VALUES) {
        search.key = (struct index_key){KIND_VALUE, text_of(value, text)};
    }
    CHECK_OK(flush_and_find(world.fixture.store, &world.fixture.arena, &search, &found, &more));
    const struct record_view *records = found.items;
    size_t count = 0;
    for (uint64_t sequence = search.before_sequence - 1; sequence > 0 && count < 300; sequence--) {
        const struct entry *entry = &world.entries[sequence];
        if (entry->is_stored && entry->time_ms >= since_ms &&
            (value == VALUES || entry->value == value)) {
            CHECK(count < found.count);
            CHECK_U64(records[count++].sequence, sequence);
        }
    }
    CHECK_U64(found.count, count);
}

static void compare_counts(uint64_t since_ms)
{
    uint64_t counts[VALUES + 1] = {0};
    struct selection selection = {.store = world.fixture.store,
                                  .arena = &world.fixture.arena,
                                  .since_ms = since_ms,
                                  .find_beginnings = begin_at_other_body};
    for (uint64_t sequence = 1; sequence <= world.last; sequence++) {
        const struct entry *entry = &world.entries[sequence];
        counts[entry->value] += is_current(entry) && entry->time_ms >= since_ms;
        counts[VALUES] += is_current(entry) && entry->time_ms >= since_ms;
    }
    selection_begin(&selection);
    const uint64_t *all = selection_messages(&selection, NULL, 0);
    CHECK_U64(selection_count(&selection, all), counts[VALUES]);
    const struct top_values top = selection_top(
        &selection, (struct top_question){.set = all, .kind = KIND_VALUE, .limit = VALUES});
    uint64_t sum = 0;
    for (size_t i = 0; i < top.count; i++) {
        char text[16];
        CHECK(slice_to_text(top.items[i].value, text, sizeof text));
        const struct index_key key = {KIND_VALUE, top.items[i].value};
        const uint64_t expected = counts[strtoul(text, NULL, 10)];
        CHECK_U64(top.items[i].count, expected);
        CHECK_U64(selection_count(&selection, selection_messages(&selection, &key, 1)), expected);
        sum += expected;
    }
    CHECK_OK(selection.status);
    CHECK(top.is_exact);
    CHECK_U64(sum, counts[VALUES]);
}

static void compare_totals(void)
{
    const struct retention_view view = view_now();
    const struct export_view export = export_now();
    uint64_t counts[RETENTION_CLASS_COUNT] = {0};
    uint64_t pending = 0;
    for (uint64_t sequence = 1; sequence <= world.last; sequence++) {
        counts[world.entries[sequence].retention_class] += world.entries[sequence].is_stored;
        pending += world.entries[sequence].is_stored && sequence > world.mark;
    }
    CHECK(view.is_counted);
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        CHECK_U64(view.classes[i].count, counts[i]);
        CHECK_U64(view.classes[i].complete_from_ms, world.complete_from_ms[i]);
    }
    CHECK_U64(export.retained, counts[0] + counts[1] + counts[2]);
    CHECK_U64(export.pending, pending);
}

static void compare(void)
{
    const uint64_t since_ms = world.fixture.at_ms - draw(12 * DAY_MS);
    CHECK_OK(store_flush(world.fixture.store));
    compare_totals();
    compare_counts(draw(2) == 0 ? 0 : since_ms);
    compare_search(VALUES, 0);
    compare_search(VALUES, since_ms);
    compare_search(draw(VALUES), 0);
    compare_search(draw(VALUES), since_ms);
    arena_release(&world.fixture.arena);
}

/* Each round begins soon after a full hour, so that the cutoff stands still within it. */
static void pass_hours(uint64_t hours)
{
    world.fixture.at_ms = (world.fixture.at_ms / HOUR_MS + hours) * HOUR_MS + 1;
}

/* The same keys, of which every third record gets a new copy. False if the pass is not due. */
static bool rekey_some(void)
{
    static struct record_rekey rekeys[STORE_REKEY_MAX];
    struct arena arena = {0};
    struct rekey_work work;
    const bool is_due =
        !failed(store_rekey_work(world.fixture.store, &arena, STORE_REKEY_MAX, SIZE_MAX, &work));
    const struct outdated_record *records = work.records.items;
    for (size_t i = 0; is_due && i < work.records.count; i++) {
        const struct index_key *keys = records[i].keys.items;
        struct buffer packed = {0};
        for (size_t k = 0; i % 3 == 0 && k < records[i].keys.count; k++) {
            CHECK(packed_keys_spell(&packed, &keys[k]));
        }
        rekeys[i] = (struct record_rekey){records[i].view.sequence,
                                          arena_copy(&arena, buffer_slice(&packed))};
        buffer_release(&packed);
    }
    if (is_due) {
        APPLY(INDEX_REKEY, .index_rekey = {work.after,
                                           work.through,
                                           {.items = rekeys, .count = work.records.count},
                                           16,
                                           work.level});
    }
    arena_release(&arena);
    return is_due;
}

/* Deleting goes on during a later pass of index_rekey. */
static void play_rekeying(void)
{
    purge_all();
    for (unsigned round = 0; rekey_some(); round++) {
        if (round % 4 == 0) {
            pass_hours(6);
            add_mixed(BATCH / 4);
            (void)fixture_compress(&world.fixture);
            expire();
            purge_all();
            compare();
        }
    }
    CHECK_OK(store_flush(world.fixture.store));
    CHECK_U64(store_key_level(world.fixture.store), STORE_KEY_LEVEL_MAX);
}

static void play_round(unsigned long round, uint64_t purged_max)
{
    pass_hours(6);
    add_mixed(BATCH - draw(100));
    (void)fixture_compress(&world.fixture);
    if (round % 20 == 12 || round % 20 == 19) {
        set_exported(!world.is_exported);
    }
    if (world.is_exported && round % 20 != 12) {
        export_some();
    }
    settle_letters();
    expire();
    /* So small that merges overtake the pass. */
    for (unsigned i = 0; i < 3; i++) {
        APPLY(INDEX_PURGE, .index_purge = {1 + draw(purged_max)});
    }
}

static void play_model(bool lists_records)
{
    const char *asked = getenv("EXPIRY_ROUNDS");
    const unsigned long rounds = asked != NULL ? strtoul(asked, NULL, 10) : 76;
    begin((2 * rounds + 1) * (BATCH + 50), true);
    world.lists_records = lists_records;
    set_days(RETENTION_MAIL, rounds < 100 ? 14 : 300);
    set_days(RETENTION_BLOCKED, 6);
    set_days(RETENTION_WEB, 2);
    for (unsigned long round = 0; round < rounds; round++) {
        play_round(round, rounds < 100 ? 12000 : 40000);
        if (round == rounds / 2) {
            play_rekeying();
        }
        if (round % (rounds / 15) == 0 || round + 3 >= rounds) {
            compare();
        }
        if (round % 25 == 24) {
            CHECK_OK(store_flush(world.fixture.store));
            fixture_reopen(&world.fixture);
        }
    }
    purge_all();
    compare();
    (void)end();
}

static void test_deleting_against_model(void **state)
{
    (void)state;
    play_model(true);
}

static void test_expiring_against_model(void **state)
{
    (void)state;
    play_model(false);
}

/* ---- Single rules ---- */

static void add_many(enum retention_class retention_class, size_t count, uint64_t time_ms)
{
    const uint64_t first = world.last + 1;
    for (size_t i = 0; i < count; i++) {
        (void)add(retention_class, time_ms);
    }
    store_from(first);
}

static uint64_t count_of(enum retention_class retention_class)
{
    return view_now().classes[retention_class].count;
}

/* The same mail, alone or among 19 times as many requests that have expired. */
static uint64_t size_of_mail(size_t requests)
{
    begin(50000, true);
    set_days(RETENTION_WEB, 1);
    for (unsigned round = 0; round < 40; round++) {
        const uint64_t first = world.last + 1;
        for (size_t i = 0; i < 50 + requests; i++) {
            (void)add(i % (1 + requests / 50) == 0 ? RETENTION_MAIL : RETENTION_WEB, START_MS + i);
        }
        store_from(first);
    }
    CHECK_OK(store_flush(world.fixture.store));
    compare_counts(0);
    CHECK(world.fixture.store->summaries.of_records.size > 0);
    CHECK(requests == 0 || world.fixture.store->summaries.excerpts.size > 0);
    pass_hours(48);
    expire();
    CHECK(requests == 0 || world.fixture.store->summaries.of_records.size == 0);
    CHECK_U64(world.fixture.store->summaries.excerpts.size, 0);
    purge_all();
    CHECK_U64(count_of(RETENTION_MAIL), 2000);
    compare();
    return end();
}

/* Each request had four entries in the index, of several bytes each, and two bytes of time. */
static void test_dead_requests_leave_little(void **state)
{
    (void)state;
    const uint64_t alone = size_of_mail(0);
    CHECK(size_of_mail(950) < alone + (uint64_t)40 * 950 * 3 / 2);
}

static void test_settings(void **state)
{
    static const struct {
        const char *name;
        uint64_t set[RETENTION_CLASS_COUNT];
        uint64_t blocked;
    } rows[] = {
        {"nothing set", {0, 0, 0}, RETENTION_FOREVER},
        {"blocked requests are kept like mail", {90, 0, 3}, 90},
        {"or like allowed ones, if that is longer", {30, 0, 60}, 60},
        {"mail without a setting", {0, 0, 3}, RETENTION_FOREVER},
        {"a setting of their own", {90, 30, 3}, 30},
        {"never shorter than allowed ones", {90, 1, 3}, 3},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].name);
        begin(10, true);
        add_many(RETENTION_BLOCKED, 1, START_MS - 45 * DAY_MS);
        for (unsigned k = 0; k < RETENTION_CLASS_COUNT; k++) {
            set_days((enum retention_class)k, rows[i].set[k]);
        }
        run_expire((struct records_expire){0});
        CHECK_U64(view_now().classes[RETENTION_BLOCKED].days, rows[i].blocked);
        CHECK_U64(count_of(RETENTION_BLOCKED), rows[i].blocked > 45);
        (void)end();
    }
}

/* The head of a message arrives after its end, so its revisions have different times. */
static void test_revisions_go_together(void **state)
{
    (void)state;
    begin(10, true);
    set_days(RETENTION_MAIL, 10);
    (void)add(RETENTION_MAIL, START_MS - 8 * DAY_MS);
    add(RETENTION_MAIL, START_MS - 13 * DAY_MS)->id = 1;
    store_from(1);
    run_expire((struct records_expire){0});
    CHECK_U64(count_of(RETENTION_MAIL), 2);
    pass_hours(50);
    run_expire((struct records_expire){0});
    CHECK_U64(count_of(RETENTION_MAIL), 0);
    (void)end();
}

static void test_leader_clock_was_behind(void **state)
{
    (void)state;
    begin(1000, true);
    set_days(RETENTION_MAIL, 30);
    add_many(RETENTION_MAIL, 300, START_MS + 400 * DAY_MS);
    add_many(RETENTION_MAIL, 200, START_MS + 4000 * DAY_MS);
    world.fixture.at_ms = START_MS + 400 * DAY_MS;
    for (unsigned day = 0; day <= 32; day += 2) {
        run_expire((struct records_expire){0});
        CHECK_U64(count_of(RETENTION_MAIL), day == 0 ? 500 : day <= 30 ? 300 : 0);
        pass_hours(48);
    }
    (void)end();
}

static void test_clock_jumps(void **state)
{
    (void)state;
    begin(1000, true);
    set_days(RETENTION_MAIL, 30);
    add_many(RETENTION_MAIL, 300, START_MS);
    world.fixture.at_ms = START_MS + 3000 * DAY_MS;
    run_expire((struct records_expire){0});
    pass_hours(23);
    run_expire((struct records_expire){0});
    CHECK_U64(count_of(RETENTION_MAIL), 300);

    check_row("it is corrected");
    world.fixture.at_ms = START_MS + DAY_MS;
    run_expire((struct records_expire){0});
    CHECK_U64(count_of(RETENTION_MAIL), 300);

    check_row("the cluster was off for two months");
    pass_hours((uint64_t)60 * 24);
    run_expire((struct records_expire){0});
    CHECK_U64(count_of(RETENTION_MAIL), 300);
    pass_hours(25);
    run_expire((struct records_expire){0});
    CHECK_U64(count_of(RETENTION_MAIL), 0);
    (void)end();
}

static void enable_archive(void)
{
    APPLY(ARCHIVE_ENABLE, .archive_enable = {{.urls = slice_of("https://archive.example"),
                                              .prefix = slice_of("muster"),
                                              .instance = slice_of("instance")},
                                             .key_epoch = 1});
}

static void test_archive_comes_first(void **state)
{
    (void)state;
    begin(1000, true);
    set_days(RETENTION_WEB, 1);
    enable_archive();
    add_many(RETENTION_WEB, 600, START_MS - 5 * DAY_MS);
    APPLY(ARCHIVE_ADVANCE, .archive_advance = {.generation = 1, .to = 100});
    run_expire((struct records_expire){0});
    run_expire((struct records_expire){500, RETENTION_WEB, true, true});
    APPLY(PENDING_TRIM, .pending_trim = {601, true});
    CHECK_U64(count_of(RETENTION_WEB), 500);
    APPLY(ARCHIVE_ADVANCE, .archive_advance = {.generation = 1, .from = 100, .to = 600});
    run_expire((struct records_expire){0});
    CHECK_U64(export_now().retained, 0);
    CHECK_U64(export_now().trimmed, 600);
    (void)end();
}

/* Requests are deleted for space while their bundle is in flight; the rest is discarded and trimmed. */
static void test_gaps_among_pending(void **state)
{
    struct export_reject rejects[] = {{.sequence = 5}, {.sequence = 15}};
    struct command advance = advance_command(0, 150);
    (void)state;
    begin(2000, true);
    set_exported(true);
    add_many(RETENTION_MAIL, 10, START_MS - DAY_MS);
    add_many(RETENTION_WEB, 990, START_MS);
    add_many(RETENTION_MAIL, 100, START_MS);
    APPLY(RECORDS_EXPIRE, .records_expire = {400, RETENTION_WEB, true, false});
    CHECK_U64(world.fixture.outcome.value, 0);
    APPLY(RECORDS_EXPIRE, .records_expire = {400, RETENTION_WEB, true, true});
    CHECK_U64(world.fixture.outcome.value, 400);
    advance.body.export_advance.rejects =
        (union list_of_export_reject){.items = rejects, .count = 2};
    apply(advance);
    CHECK_U64(export_now().dead_lettered, 1);
    CHECK_U64(export_now().delivered, 9);
    APPLY(PENDING_DISCARD, .pending_discard = {500});
    CHECK_U64(world.fixture.outcome.value, 90);
    APPLY(PENDING_TRIM, .pending_trim = {1051, true});
    CHECK_U64(export_now().pending, 50);
    CHECK_U64(count_of(RETENTION_WEB), 0);
    CHECK_U64(count_of(RETENTION_MAIL), 50);
    CHECK_U64(view_now().classes[RETENTION_MAIL].oldest_ms, START_MS);
    CHECK_U64(view_now().classes[RETENTION_MAIL].complete_from_ms, START_MS + 1);
    (void)end();
}

/* Records of an earlier level, some of them trimmed, are taken in once they have their keys. */
static void test_older_records(void **state)
{
    (void)state;
    begin(12000, false);
    set_days(RETENTION_WEB, 1);
    for (unsigned i = 0; i < 10; i++) {
        add_many(i % 2 == 0 ? RETENTION_WEB : RETENTION_MAIL, BATCH, START_MS - 3 * DAY_MS);
    }
    APPLY(PENDING_TRIM, .pending_trim = {.sequence = 501});
    run_expire((struct records_expire){0});
    CHECK(!view_now().is_counted);
    CHECK_U64(export_now().retained, 9500);
    CHECK(view_now().classes[RETENTION_MAIL].complete_from_ms >= START_MS);
    APPLY(INDEX_REKEY, .index_rekey = {.through = world.last, .steps = STORE_CONVERT_MAX});
    run_expire((struct records_expire){0});
    CHECK_U64(count_of(RETENTION_MAIL), 5000);
    CHECK_U64(export_now().retained, 5000);
    (void)end();
}

static void enable_full_archive(void)
{
    enable_archive();
    APPLY(ARCHIVE_ADVANCE, .archive_advance = {.generation = 1, .to = world.last});
}

static void enable_export(void)
{
    set_exported(true);
}

static void refuse_in_cloud(void)
{
    struct export_reject reject = {.sequence = 2};
    struct command advance = advance_command(0, world.last);
    advance.body.export_advance.rejects =
        (union list_of_export_reject){.items = &reject, .count = 1};
    apply(advance);
}

static void keep_longer(void)
{
    set_days(RETENTION_MAIL, 30);
}

static void add_revision(void)
{
    add(RETENTION_MAIL, START_MS - 20 * DAY_MS)->id = 2;
    store_from(world.last);
}

static void add_other_message(void)
{
    add_many(RETENTION_MAIL, 1, START_MS);
}

/* Something happens between the leader's choice of the first two messages and its command. */
static void test_overtaken_choice(void **state)
{
    static const struct {
        const char *name;
        void (*happen)(void);
        enum refusal refusal;
    } rows[] = {
        {"another message arrives", add_other_message, REFUSAL_NONE},
        {"one of them gets a revision", add_revision, REFUSAL_OVERTAKEN},
        {"the retention is raised", keep_longer, REFUSAL_OVERTAKEN},
        {"the export is enabled", enable_export, REFUSAL_OVERTAKEN},
        {"one of them becomes a dead letter", refuse_in_cloud, REFUSAL_OVERTAKEN},
        {"an archive is enabled", enable_archive, REFUSAL_OVERTAKEN},
        {"even if it has them, nobody has looked", enable_full_archive, REFUSAL_OVERTAKEN},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct deleted_record records[] = {{1}, {2}};
        const struct command command = {
            .type = COMMAND_RECORDS_DELETE,
            .body.records_delete = {.records = {.items = records, .count = 2},
                                    .message_count = 2,
                                    .oldest_ms = START_MS - 20 * DAY_MS,
                                    .newest_ms = START_MS - 20 * DAY_MS,
                                    .seen = 3}};
        check_row(rows[i].name);
        begin(10, true);
        set_days(RETENTION_MAIL, 10);
        add_many(RETENTION_MAIL, 3, START_MS - 20 * DAY_MS);
        rows[i].happen();
        CHECK_U64(fixture_apply(&world.fixture, command), rows[i].refusal);
        CHECK_U64(export_now().retained, world.last - (rows[i].refusal == REFUSAL_NONE ? 2 : 0));
        CHECK_U64(fixture_apply(&world.fixture, command), REFUSAL_OVERTAKEN);
        (void)end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_settings),
        cmocka_unit_test(test_revisions_go_together),
        cmocka_unit_test(test_leader_clock_was_behind),
        cmocka_unit_test(test_clock_jumps),
        cmocka_unit_test(test_archive_comes_first),
        cmocka_unit_test(test_gaps_among_pending),
        cmocka_unit_test(test_older_records),
        cmocka_unit_test(test_overtaken_choice),
        cmocka_unit_test(test_deleting_against_model),
        cmocka_unit_test(test_expiring_against_model),
        cmocka_unit_test(test_dead_requests_leave_little),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
