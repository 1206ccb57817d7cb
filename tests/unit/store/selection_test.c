/*
 * Top lists, counts and the order of time against a plain count of every message. The mail is
 * skewed, has short campaigns, is stored out of order, revised long afterwards, and trimmed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "equal_bodies.h"
#include "search/summary_file.h"
#include "search/value_column.h"
#include "selection_private.h"
#include "store/command.h"
#include "store_fixture.h"
#include "store_state.h"

#define MESSAGES 140000U
#define RECORDS_MAX (2 * MESSAGES)
#define STEP_MS 1000U
#define VALUES (2 * MESSAGES)

/* Logs are fed in pieces of so many messages. */
#define PIECE 10000U

#define STEPS_MAX 200U
#define KEY_TEXT_SIZE 48

enum kind {
    /* A long tail, and campaigns. */
    KIND_SKEWED = 1,
    /* No value stands out. */
    KIND_FLAT = 2,
    /* 0 for most messages, 1 for a tenth. */
    KIND_CLASS = 3,
    /* Long, and nearly all different. A few records have it twice. */
    KIND_UNIQUE = 4,
    /* Ascending, as MIDs are. Thousands occur twice, and a few once more in a distant segment. */
    KIND_NUMBER = 5,
    /* Hundreds of values, of which threats have only the rare ones. */
    KIND_GROUP = 6,
    KIND_END,
};

struct entry {
    uint32_t id;
    /* Messages that share an id differ in it. */
    uint32_t message;
    uint32_t values[KIND_END];
    uint64_t time_ms;
};

static struct {
    struct fixture fixture;
    /* By sequence. */
    struct entry entries[RECORDS_MAX];
    /* By message: the sequence of its last revision. */
    uint64_t current[2 * MESSAGES];
    uint64_t last;
    uint64_t stored;
    uint64_t trimmed;
    uint64_t random;
} world;

static uint32_t draw(uint32_t below)
{
    world.random = world.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)((world.random >> 33U) % below);
}

static struct slice value_text(uint32_t value, char text[16])
{
    (void)snprintf(text, 16, "%06u", value);
    return slice_of(text);
}

/* Two values of KIND_UNIQUE, in different segments. With the world's seed they have the same hash in a listing. */
enum { LOW_TWIN = 2, HIGH_TWIN = 99999 };
#define LOW_TWIN_TEXT "000002-570464"
#define HIGH_TWIN_TEXT "099999-467412"

static struct slice key_text(size_t kind, uint32_t value, char text[KEY_TEXT_SIZE])
{
    const unsigned long long noise = (value + 1) * 0x9E3779B97F4A7C15ULL;
    if (kind != KIND_UNIQUE) {
        return value_text(value, text);
    }
    if (value == LOW_TWIN || value == HIGH_TWIN) {
        return slice_of(value == LOW_TWIN ? LOW_TWIN_TEXT : HIGH_TWIN_TEXT);
    }
    (void)snprintf(text, KEY_TEXT_SIZE, "%06u%llx%llx", value, noise, noise * noise);
    return slice_of(text);
}

/* ---- Storing ---- */

static void store_batch(uint64_t last)
{
    static struct record_put records[STORE_RECORDS_MAX];
    static struct index_key keys[STORE_RECORDS_MAX][KIND_END];
    static char texts[STORE_RECORDS_MAX][KIND_END + 1][KEY_TEXT_SIZE];
    size_t count = 0;
    for (; world.stored < last; count++) {
        const struct entry *entry = &world.entries[++world.stored];
        for (size_t kind = 1; kind < KIND_END; kind++) {
            keys[count][kind] = (struct index_key){
                .kind = kind, .value = key_text(kind, entry->values[kind], texts[count][kind])};
        }
        const bool repeats = entry->id % 2000 == 5;
        keys[count][0] = keys[count][KIND_UNIQUE];
        records[count] = (struct record_put){
            .kind = 1,
            .serial = slice_of(entry->id % 5000 == 7 ? "rare" : "usual"),
            .id = value_text(entry->id, texts[count][0]),
            .revision = world.stored,
            .observed_at_ms = entry->time_ms,
            .body = value_text(entry->message, texts[count][KIND_END]),
            .keys = {.items = keys[count] + !repeats, .count = KIND_END - 1U + repeats},
        };
    }
    const struct command command = {.type = COMMAND_RECORDS_PUT,
                                    .body.records_put.records = {.items = records, .count = count}};
    CHECK_U64(fixture_apply(&world.fixture, command), REFUSAL_NONE);
}

static void store_added(void)
{
    while (world.stored < world.last) {
        uint64_t last = world.stored + STORE_RECORDS_MAX;
        store_batch(last < world.last ? last : world.last);
    }
    CHECK_OK(store_flush(world.fixture.store));
}

static void add(struct entry entry)
{
    entry.values[KIND_GROUP] = entry.values[KIND_CLASS] * 300 + entry.id % 300;
    world.entries[++world.last] = entry;
    world.current[entry.message] = world.last;
}

static uint32_t number_of(uint32_t message)
{
    return message % 7000 == 2 ? (message - 2 + MESSAGES / 2) % MESSAGES
                               : message - (message % 20 == 1);
}

static struct entry make_message(uint32_t message)
{
    const bool in_campaign = message % 9000 < 400 && draw(2) == 0;
    return (struct entry){
        .id = message,
        .message = message,
        .time_ms = (uint64_t)(message + 1 + draw(3)) * STEP_MS,
        .values = {[KIND_SKEWED] = in_campaign ? MESSAGES + message / 9000 : draw(2U << draw(17)),
                   [KIND_FLAT] = draw(20000),
                   [KIND_CLASS] = draw(10) == 0,
                   [KIND_NUMBER] = number_of(message),
                   [KIND_UNIQUE] =
                       message % 9001 == 0 ? VALUES - 1 - message % 4 : message * 7919 % MESSAGES},
    };
}

/* Some stored messages become threats, and some ids are used again by other messages. */
static void add_revisions(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t sequence = 1 + draw((uint32_t)world.last);
        struct entry entry = world.entries[sequence];
        if (world.current[entry.message] != sequence || world.current[MESSAGES + entry.id] != 0) {
            continue;
        }
        entry.values[KIND_CLASS] = 1;
        if (draw(4) == 0) {
            entry.message += MESSAGES;
            entry.time_ms += STEP_MS * (1 + (uint64_t)draw(5000));
        }
        add(entry);
    }
}

static void trim(uint64_t last)
{
    CHECK_U64(fixture_apply(&world.fixture, advance_command(world.trimmed, last)), REFUSAL_NONE);
    const struct command command = {.type = COMMAND_RECORDS_TRIM,
                                    .body.records_trim.sequence = last + 1};
    do {
        CHECK_U64(fixture_apply(&world.fixture, command), REFUSAL_NONE);
    } while (world.fixture.outcome.value > 0);
    world.trimmed = last;
    CHECK_OK(store_flush(world.fixture.store));
}

static int open_world(void **state)
{
    static const uint32_t pieces[MESSAGES / PIECE] = {12, 13, 10, 11, 7, 8, 9, 6, 5, 3, 4, 0, 2, 1};
    struct fixture *fixture = &world.fixture;
    struct command init = cluster_init_command();
    const struct command convert = {.type = COMMAND_INDEX_CONVERT,
                                    .body.index_convert = {.seed = 77, .steps = 1}};
    const struct command rekey = {.type = COMMAND_INDEX_REKEY, .body.index_rekey.steps = 1};
    (void)state;
    fixture_open(fixture);
    fixture->options.map_size_max = (size_t)1 << 30U;
    fixture->options.outbox_max = (uint64_t)RECORDS_MAX;
    fixture_reopen(fixture);
    init.body.cluster_init.member.level = STORE_LEVEL_REKEY;
    CHECK_U64(fixture_apply(fixture, init), REFUSAL_NONE);
    CHECK_U64(fixture_apply(fixture, convert), REFUSAL_NONE);
    CHECK_U64(fixture_apply(fixture, rekey), REFUSAL_NONE);
    for (uint32_t i = 0; i < MESSAGES; i++) {
        add(make_message(pieces[i / PIECE] * PIECE + i % PIECE));
    }
    add_revisions(3000);
    store_added();
    CHECK(fixture_compress(fixture) > MESSAGES - MESSAGES / 10);
    CHECK_OK(store_flush(fixture->store));
    CHECK(!store_keys_outdated(fixture->store));
    return 0;
}

static int close_world(void **state)
{
    (void)state;
    fixture_close(&world.fixture);
    return 0;
}

/* ---- The plain count ---- */

static bool is_even(void *context, struct slice value)
{
    (void)context;
    return ((const char *)value.data)[value.size - 1] % 2 == 0;
}

struct question {
    enum kind kind;
    bool threats_only;
    uint64_t since_ms;
    uint64_t until_ms;
    size_t limit;
    struct value_filter filter;
};

/* Of the window's steps: a fraction of it, or longer than an hour. */
static uint64_t step_ms_of(const struct question *question)
{
    return question->until_ms != 0 ? (question->until_ms - question->since_ms) / 7 + 1 : 5432100;
}

struct truth {
    uint64_t messages;
    uint64_t threats;
    uint64_t steps[STEPS_MAX];
    struct record_position newest;
    uint32_t counts[VALUES];
};

static struct truth *count_plainly(const struct question *question)
{
    static struct truth truth;
    memset(&truth, 0, sizeof truth);
    for (uint64_t sequence = world.trimmed + 1; sequence <= world.last; sequence++) {
        const struct entry *entry = &world.entries[sequence];
        if (world.current[entry->message] != sequence || entry->time_ms < question->since_ms ||
            (question->until_ms != 0 && entry->time_ms > question->until_ms) ||
            (question->threats_only && entry->values[KIND_CLASS] == 0)) {
            continue;
        }
        truth.messages++;
        truth.threats += entry->values[KIND_CLASS];
        truth.steps[(entry->time_ms - question->since_ms) / step_ms_of(question)]++;
        const uint32_t value = entry->values[question->kind];
        truth.counts[value] += question->filter.admits != is_even || value % 2 == 0;
        if (entry->time_ms >= truth.newest.time_ms) {
            truth.newest = (struct record_position){entry->time_ms, sequence};
        }
    }
    return &truth;
}

/* The most frequent value that is left, the lowest of them; its count is in `*count`. */
static uint32_t take_first(struct truth *truth, uint32_t *count)
{
    uint32_t best = 0;
    for (uint32_t value = 1; value < VALUES; value++) {
        best = truth->counts[value] > truth->counts[best] ? value : best;
    }
    *count = truth->counts[best];
    truth->counts[best] = 0;
    return best;
}

/* ---- Asking the store ---- */

static uint64_t *select_messages(const struct question *question, struct arena *arena,
                                 struct selection *selection)
{
    const struct index_key threat = {.kind = KIND_CLASS, .value = slice_of("000001")};
    *selection = (struct selection){.store = world.fixture.store,
                                    .arena = arena,
                                    .since_ms = question->since_ms,
                                    .until_ms = question->until_ms,
                                    .find_beginnings = begin_at_other_body};
    selection_begin(selection);
    return selection_messages(selection, &threat, question->threats_only);
}

static void add_to_step(void *context, size_t word, uint64_t bits, uint64_t step)
{
    uint64_t *steps = context;
    (void)word;
    CHECK(step < STEPS_MAX);
    steps[step] += (uint64_t)__builtin_popcountll(bits);
}

static void check_flow(struct selection *selection, const uint64_t *set,
                       const struct question *question, const struct truth *truth)
{
    const struct index_key others = {.kind = KIND_CLASS, .value = slice_of("000000")};
    uint64_t steps[STEPS_MAX] = {0};
    CHECK_U64(selection_narrow(selection, set, &others, selection_new_set(selection)),
              truth->messages - truth->threats);
    selection_steps(selection, set,
                    (struct selection_ruler){selection->since_ms, step_ms_of(question)}, steps,
                    add_to_step);
    CHECK_OK(selection->status);
    for (size_t i = 0; i < STEPS_MAX; i++) {
        CHECK_U64(steps[i], truth->steps[i]);
    }
}

static void check_top(struct question question)
{
    struct arena arena = {0};
    struct selection selection;
    struct truth *truth = count_plainly(&question);
    const uint64_t *set = select_messages(&question, &arena, &selection);
    const struct top_values top = selection_top(
        &selection,
        (struct top_question){
            .set = set, .kind = question.kind, .limit = question.limit, .filter = question.filter});
    CHECK_OK(selection.status);
    CHECK_U64(selection_count(&selection, set), truth->messages);
    CHECK_U64(selection_newest(&selection, set).sequence, truth->newest.sequence);
    check_flow(&selection, set, &question, truth);
    CHECK(top.is_exact);
    for (size_t i = 0; i < question.limit; i++) {
        char text[KEY_TEXT_SIZE];
        uint32_t count;
        uint32_t value = take_first(truth, &count);
        CHECK_U64(i < top.count ? top.items[i].count : 0, count);
        CHECK(count == 0 || slice_equal(top.items[i].value, key_text(question.kind, value, text)));
    }
    arena_release(&arena);
}

static void check_some(int count)
{
    check_top((struct question){.kind = KIND_SKEWED, .limit = 60});
    for (int i = 0; i < count; i++) {
        struct question question = {
            .kind = KIND_SKEWED, .threats_only = draw(2) == 0, .limit = 1 + draw(30)};
        question.since_ms = (uint64_t)draw(MESSAGES) * STEP_MS;
        question.until_ms = question.since_ms + (uint64_t)draw(16U << draw(14)) * STEP_MS;
        check_top(question);
    }
}

static void test_any_window(void **state)
{
    (void)state;
    check_some(12);
    CHECK(world.fixture.store->summaries.of_records.size > 0);
    CHECK(world.fixture.store->summaries.excerpts.size > 0);
}

static void test_flat_values(void **state)
{
    (void)state;
    check_top((struct question){.kind = KIND_FLAT, .limit = 20});
    check_top((struct question){.kind = KIND_UNIQUE, .limit = 20});
}

/* The low twin belongs in the list with its own count, and the high one does not. */
static void test_equal_hashes(void **state)
{
    struct arena arena = {0};
    struct selection selection = {.store = world.fixture.store, .arena = &arena};
    (void)state;
    selection_begin(&selection);
    CHECK_U64(value_listing_hash(selection.seed, slice_of(LOW_TWIN_TEXT)),
              value_listing_hash(selection.seed, slice_of(HIGH_TWIN_TEXT)));
    arena_release(&arena);
    check_top((struct question){.kind = KIND_UNIQUE, .limit = 1000});
}

static bool count_call(void *calls, struct slice value)
{
    (void)value;
    ++*(size_t *)calls;
    return true;
}

/* Each value that is counted passes the filter first. */
static void test_ties(void **state)
{
    size_t calls = 0;
    (void)state;
    struct question ties = {.kind = KIND_NUMBER, .limit = 30, .filter = {count_call, &calls}};
    check_row("thousands of candidates tie, and only a few are counted before the hashes");
    check_top(ties);
    CHECK(calls < 1000);
    for (size_t limit = 1; limit < 100; limit *= 3) {
        check_top((struct question){.kind = KIND_NUMBER, .limit = limit});
        check_top((struct question){.kind = KIND_NUMBER, .threats_only = true, .limit = limit});
    }
}

static bool has_no_time(void *context)
{
    (void)context;
    return false;
}

/* The summaries that are cached give candidates, but no proof; and their counts are right. */
static void test_without_time(void **state)
{
    const struct question part = {
        .kind = KIND_SKEWED, .since_ms = UINT64_C(90000) * STEP_MS, .limit = 5};
    const struct question all = {.kind = KIND_SKEWED, .limit = 5};
    struct arena arena = {0};
    struct selection selection;
    (void)state;
    summary_cache_forget(&world.fixture.store->summaries);
    check_top(part);
    const struct truth *truth = count_plainly(&all);
    const uint64_t *set = select_messages(&all, &arena, &selection);
    selection.has_time = has_no_time;
    const struct top_values top = selection_top(
        &selection, (struct top_question){.set = set, .kind = all.kind, .limit = all.limit});
    CHECK_OK(selection.status);
    CHECK(!top.is_exact && top.count == all.limit);
    for (size_t i = 0; i < top.count; i++) {
        CHECK_U64(top.items[i].count, truth->counts[strtoul(top.items[i].value.data, NULL, 10)]);
    }
    summary_cache_forget(&world.fixture.store->summaries);
    CHECK(selection_messages(&selection, NULL, 0) == NULL);
    CHECK_CODE(selection.status, STATUS_BUSY);
    arena_release(&arena);
}

/* A second try needs no time to read records. */
static void test_summaries_are_cached(void **state)
{
    const struct question all = {.kind = KIND_SKEWED, .limit = 1};
    struct arena arena = {0};
    struct selection selection;
    uint32_t count;
    (void)state;
    summary_cache_forget(&world.fixture.store->summaries);
    check_top(all);
    const uint64_t *set = select_messages(&all, &arena, &selection);
    selection.has_time = has_no_time;
    const struct top_values top = selection_top(
        &selection, (struct top_question){.set = set, .kind = all.kind, .limit = all.limit});
    CHECK_OK(selection.status);
    (void)take_first(count_plainly(&all), &count);
    CHECK(top.is_exact && top.count == 1);
    CHECK_U64(top.items[0].count, count);
    arena_release(&arena);
}

static bool has_some_time(void *checks_left)
{
    size_t *left = checks_left;
    if (*left == 0) {
        return false;
    }
    --*left;
    return true;
}

/* Returns whether the list is called exact, which it then must be. Its counts are right in any case. */
static bool check_hurried_top(struct question question, size_t checks)
{
    struct arena arena = {0};
    struct selection selection;
    struct truth *truth = count_plainly(&question);
    const uint64_t *set = select_messages(&question, &arena, &selection);
    selection.has_time = has_some_time;
    selection.context = &checks;
    const struct top_values top = selection_top(
        &selection,
        (struct top_question){.set = set, .kind = question.kind, .limit = question.limit});
    CHECK_OK(selection.status);
    for (size_t i = 0; i < top.count; i++) {
        CHECK_U64(top.items[i].count, truth->counts[strtoul(top.items[i].value.data, NULL, 10)]);
    }
    for (size_t i = 0; top.is_exact && i < question.limit; i++) {
        char text[KEY_TEXT_SIZE];
        uint32_t count;
        const uint32_t value = take_first(truth, &count);
        CHECK(i < top.count &&
              slice_equal(top.items[i].value, key_text(question.kind, value, text)));
    }
    arena_release(&arena);
    return top.is_exact;
}

/* The time runs out in stage 1, and then at points throughout stage 2. */
static void test_time_runs_out_anywhere(void **state)
{
    const struct question flat = {.kind = KIND_FLAT, .limit = 5};
    size_t checks = 0;
    (void)state;
    summary_cache_forget(&world.fixture.store->summaries);
    while (!check_hurried_top(flat, checks)) {
        checks += checks < 100 ? 25 : 4;
        CHECK(checks < 1000);
    }
    CHECK(checks > 100);
}

/* A tenth of the mail is proven by the summaries of all mail, as far as its counts stand out there. */
static void test_wider_summaries(void **state)
{
    const struct summary_list *cached = &world.fixture.store->summaries.of_records;
    struct question threats = {.kind = KIND_SKEWED, .threats_only = true, .limit = 5};
    struct arena arena = {0};
    struct selection selection;
    (void)state;
    summary_cache_forget(&world.fixture.store->summaries);
    check_top((struct question){.kind = KIND_SKEWED, .limit = 1});
    CHECK(select_messages(&threats, &arena, &selection) != NULL);
    const size_t size = cached->size;
    check_top(threats);
    CHECK_U64(cached->size, size);

    check_row("more than the trial's counts are spent on a proof that is sure to come");
    size_t calls = 0;
    threats.limit = 40;
    threats.filter = (struct value_filter){count_call, &calls};
    check_top(threats);
    CHECK(calls > threats.limit + 201);
    CHECK_U64(cached->size, size);

    check_row("a long list needs the hashes, whose listings are cached");
    threats.limit = 300;
    check_top(threats);
    CHECK(cached->size > size);
    arena_release(&arena);
}

static void test_small_cache(void **state)
{
    struct summary_cache *cache = &world.fixture.store->summaries;
    (void)state;
    summary_cache_forget(cache);
    cache->of_records.size_max = cache->excerpts.size_max = 40000;
    check_top((struct question){.kind = KIND_SKEWED, .threats_only = true, .limit = 20});
    CHECK(cache->of_records.size > 0 && cache->of_records.size <= cache->of_records.size_max);
    CHECK(cache->excerpts.size > 0 && cache->excerpts.size <= cache->excerpts.size_max);
    cache->of_records.size_max = SUMMARY_CACHE_SIZE_MAX;
    cache->excerpts.size_max = SUMMARY_EXCERPTS_SIZE_MAX;
}

static void test_serials_and_oldest(void **state)
{
    const struct index_key threat = {.kind = KIND_CLASS, .value = slice_of("000001")};
    struct arena arena = {0};
    struct selection selection = {.store = world.fixture.store, .arena = &arena};
    uint64_t oldest_ms = UINT64_MAX;
    (void)state;
    for (const struct entry *entry = &world.entries[1]; entry <= &world.entries[world.last];
         entry++) {
        if (entry->values[KIND_CLASS] == 1 && entry->time_ms < oldest_ms) {
            oldest_ms = entry->time_ms;
        }
    }
    selection_begin(&selection);
    CHECK_U64(selection_oldest_ms(&selection, &threat), oldest_ms);
    const struct codec_list list = selection_serials(&selection, 10);
    const struct slice *serials = list.items;
    CHECK_U64(list.count, 2);
    CHECK(slice_equal(serials[0], slice_of("rare")) && slice_equal(serials[1], slice_of("usual")));
    arena_release(&arena);
}

/* ---- The order of time ---- */

/* Every record that fits comes once, and each is older than the one before. Returns how many pages
 * ended for their effort. */
static size_t check_pages(const struct record_query *query, size_t limit, uint64_t expected)
{
    struct record_position before = {UINT64_MAX, UINT64_MAX};
    struct record_position position = {0};
    uint64_t found = 0;
    size_t short_pages = 0;
    do {
        struct arena arena = {0};
        struct codec_list list;
        CHECK_OK(store_find_newest(world.fixture.store, &arena, query, limit, &list, &position));
        const struct record_view *views = list.items;
        for (size_t i = 0; i < list.count; i++) {
            const struct record_position at = {world.entries[views[i].sequence].time_ms,
                                               views[i].sequence};
            CHECK(at.time_ms < before.time_ms ||
                  (at.time_ms == before.time_ms && at.sequence < before.sequence));
            before = at;
        }
        found += list.count;
        short_pages += list.count < limit && position.sequence != 0;
        arena_release(&arena);
    } while (position.sequence != 0);
    CHECK_U64(found, expected);
    return short_pages;
}

static void test_pages_by_time(void **state)
{
    const struct record_query threats = {.keys = {{KIND_CLASS, {"000001", 6}}}, .key_count = 1};
    const struct record_query rare = {.serial = slice_of("rare")};
    uint64_t threat_count = 0;
    uint64_t rare_count = 0;
    (void)state;
    for (uint64_t sequence = 1; sequence <= world.last; sequence++) {
        threat_count += world.entries[sequence].values[KIND_CLASS];
        rare_count += world.entries[sequence].id % 5000 == 7;
    }
    CHECK_U64(check_pages(&threats, 777, threat_count), 0);
    CHECK(check_pages(&rare, 100, rare_count) > 0);
}

/* ---- What is cached, and a state that changes ---- */

/* A later selection caches revisions that the earlier one must not know. */
static void test_earlier_selection(void **state)
{
    const struct question all = {.kind = KIND_SKEWED, .limit = 1};
    const uint64_t messages = count_plainly(&all)->messages;
    struct arena arena = {0};
    struct selection earlier;
    (void)state;
    (void)select_messages(&all, &arena, &earlier);
    add_revisions(600);
    store_added();
    check_top(all);
    CHECK_U64(selection_count(&earlier, selection_messages(&earlier, NULL, 0)), messages);
    arena_release(&arena);
}

static bool has_revisions_cached(uint64_t first)
{
    struct summary summary = {.first = first, .kind = SUMMARY_KIND_REVISIONS};
    const bool found = summary_cache_get(&world.fixture.store->summaries, &summary);
    buffer_release(&summary.content);
    return found;
}

static void test_trimmed_segment_is_not_kept(void **state)
{
    struct summary_cache *cache = &world.fixture.store->summaries;
    const uint64_t first = (world.trimmed / SEGMENT_SIZE + 1) * SEGMENT_SIZE + 1;
    const struct summary late = {.first = first, .kind = SUMMARY_KIND_REVISIONS};
    (void)state;
    summary_cache_forget(cache);
    summary_cache_put(cache, &late, 1);
    CHECK(has_revisions_cached(first));
    trim(first + SEGMENT_SIZE - 1);
    CHECK(!has_revisions_cached(first));
    summary_cache_put(cache, &late, 1);
    CHECK(!has_revisions_cached(first));
}

/* One segment of records with one key, which index_rekey has not seen. */
static void open_segment(struct fixture *fixture, const struct index_key *key, uint64_t time_ms)
{
    static struct record_put records[SEGMENT_SIZE / 64];
    static char ids[SEGMENT_SIZE / 64][16];
    const size_t count = sizeof records / sizeof records[0];
    struct index_key keys[] = {*key};
    struct command init = cluster_init_command();
    const struct command convert = {.type = COMMAND_INDEX_CONVERT,
                                    .body.index_convert = {.seed = 77, .steps = 1}};
    const struct command put = {.type = COMMAND_RECORDS_PUT,
                                .body.records_put.records = {.items = records, .count = count}};
    fixture_open(fixture);
    init.body.cluster_init.member.level = STORE_LEVEL_REKEY;
    CHECK_U64(fixture_apply(fixture, init), REFUSAL_NONE);
    CHECK_U64(fixture_apply(fixture, convert), REFUSAL_NONE);
    for (uint32_t number = 0; number < SEGMENT_SIZE;) {
        for (size_t i = 0; i < count; i++, number++) {
            records[i] = (struct record_put){.kind = 1,
                                             .serial = slice_of("usual"),
                                             .id = value_text(number, ids[i]),
                                             .observed_at_ms = time_ms + number,
                                             .body = slice_of("body"),
                                             .keys = {.items = keys, .count = 1}};
        }
        CHECK_U64(fixture_apply(fixture, put), REFUSAL_NONE);
    }
    CHECK_OK(store_flush(fixture->store));
}

/* The first record loses its key. */
static void rekey_segment(struct fixture *fixture)
{
    struct record_rekey first = {.sequence = 1};
    struct command rekey = {.type = COMMAND_INDEX_REKEY,
                            .body.index_rekey = {.through = SEGMENT_SIZE,
                                                 .records = {.items = &first, .count = 1},
                                                 .steps = STORE_CONVERT_MAX}};
    do {
        CHECK_U64(fixture_apply(fixture, rekey), REFUSAL_NONE);
        rekey.body.index_rekey.after = SEGMENT_SIZE;
        rekey.body.index_rekey.records.count = 0;
    } while (fixture->outcome.value == 0);
    CHECK_OK(store_flush(fixture->store));
}

static uint64_t count_since(struct fixture *fixture, const struct index_key *key, uint64_t since_ms)
{
    const struct record_query query = {.keys = {*key}, .key_count = 1, .since_ms = since_ms};
    uint64_t count = 0;
    CHECK_OK(count_messages(fixture->store, &query, &count));
    return count;
}

static void test_new_keys_and_images(void **state)
{
    const struct index_key ours = {.kind = KIND_CLASS, .value = slice_of("ours")};
    const struct index_key theirs = {.kind = KIND_CLASS, .value = slice_of("theirs")};
    struct fixture fixture;
    struct fixture other;
    char path[SCRATCH_PATH_SIZE + 16];
    (void)state;
    open_segment(&fixture, &ours, 1000);
    CHECK_U64(count_since(&fixture, &ours, 0), SEGMENT_SIZE);
    rekey_segment(&fixture);
    CHECK_U64(count_since(&fixture, &ours, 0), SEGMENT_SIZE - 1);
    CHECK_U64(count_since(&fixture, &ours, 9000), SEGMENT_SIZE - 8000);
    CHECK(fixture.store->summaries.excerpts.size > 0);

    open_segment(&other, &theirs, 5000);
    rekey_segment(&other);
    (void)snprintf(path, sizeof path, "%s/image", fixture.directory);
    fixture_write_image(&other, path);
    CHECK_OK(store_image_install(fixture.store, path, 0));
    CHECK_U64(count_since(&fixture, &ours, 0), 0);
    CHECK_U64(count_since(&fixture, &theirs, 9000), SEGMENT_SIZE - 4000);
    fixture_close(&other);
    fixture_close(&fixture);
}

/* ---- Summaries on disk ---- */

static struct sequence_range sweep(struct store *store)
{
    struct arena arena = {0};
    struct selection selection = {.store = store, .arena = &arena};
    selection_begin(&selection);
    const struct sequence_range due = selection_sweep(&selection, 3);
    CHECK_OK(selection.status);
    arena_release(&arena);
    return due;
}

static void save_all(struct store *store, uint64_t record_size_max)
{
    for (struct sequence_range due = sweep(store); due.last != 0; due = sweep(store)) {
        struct arena arena = {0};
        struct selection selection = {.store = store,
                                      .arena = &arena,
                                      .segments_within = due,
                                      .find_beginnings = begin_at_other_body};
        selection_begin(&selection);
        const uint64_t *all = selection_messages(&selection, NULL, 0);
        block_cache_forget(&store->blocks);
        selection_save(&selection, (struct saved_lists){
                                       .sets = {all},
                                       .set_count = 1,
                                       .kinds = (1U << KIND_END) - 2,
                                       .overlapping_kinds = 1U << KIND_SKEWED | 1U << KIND_CLASS,
                                       .filters[KIND_NUMBER] = {.admits = is_even},
                                       .thousand_size_max = 1000 * record_size_max});
        CHECK_U64(store->blocks.size, 0);
        CHECK_OK(selection.status);
        arena_release(&arena);
    }
}

static const char *file_of(uint64_t first)
{
    static char path[2 * SCRATCH_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/" SUMMARY_FILE_FOLDER "/%llu",
                   world.fixture.store->directory, (unsigned long long)first);
    return path;
}

/* 0 if there is none. */
static uint64_t file_size_of(uint64_t first)
{
    struct stat info;
    return stat(file_of(first), &info) == 0 ? (uint64_t)info.st_size : 0;
}

static uint64_t first_whole_segment(void)
{
    return (world.trimmed + SEGMENT_SIZE - 1) / SEGMENT_SIZE * SEGMENT_SIZE + 1;
}

/* Without time no record is read, so this holds only with what was saved. */
static void check_saved_list(void)
{
    const struct question all = {.kind = KIND_CLASS, .limit = 2};
    struct arena arena = {0};
    struct selection selection = {.store = world.fixture.store,
                                  .arena = &arena,
                                  .segments_within = {first_whole_segment(), 7 * SEGMENT_SIZE},
                                  .find_beginnings = begin_at_other_body};
    selection_begin(&selection);
    const uint64_t *set = selection_messages(&selection, NULL, 0);
    selection.has_time = has_no_time;
    const struct top_values top = selection_top(
        &selection, (struct top_question){.set = set, .kind = all.kind, .limit = all.limit});
    CHECK_OK(selection.status);
    CHECK(top.is_exact && top.count == 2);
    arena_release(&arena);
}

/* The last question finds the listings of the one before it. */
static void check_unique(void)
{
    check_top((struct question){.kind = KIND_UNIQUE, .limit = 20});
    check_top(
        (struct question){.kind = KIND_UNIQUE, .until_ms = UINT64_C(43210) * STEP_MS, .limit = 3});
    check_top((struct question){.kind = KIND_UNIQUE, .threats_only = true, .limit = 1});
    check_top((struct question){.kind = KIND_UNIQUE, .threats_only = true, .limit = 50});
}

/* Count every other record from the saved column. False if there is none. */
static bool check_column(uint64_t first, enum kind kind)
{
    struct store *store = world.fixture.store;
    struct summary column = {.first = first, .kind = kind | SUMMARY_KIND_COLUMN};
    struct value_table table = {0};
    uint64_t wanted[SEGMENT_WORDS] = {0};
    char text[KEY_TEXT_SIZE];
    struct txn txn;
    struct head head;
    flushed_begin(&txn, store, NULL, &head);
    const bool is_saved = summary_file_read(store->directory, &txn, &column);
    CHECK_OK(flushed_end(&txn, store));
    for (uint64_t place = 1; is_saved && place < SEGMENT_SIZE; place += 2) {
        const struct entry *entry = &world.entries[first + place];
        if (world.current[entry->message] == first + place) {
            bit_set(wanted, place);
            /* Minus one, which the column has to make up for. */
            const struct slice value = key_text(kind, entry->values[kind], text);
            (void)value_table_add(&table, value,
                                  kind != KIND_NUMBER || is_even(NULL, value) ? UINT64_MAX : 0);
        }
    }
    CHECK(!is_saved || value_column_tally(&column, wanted, &table));
    for (size_t i = 0; i < table.count; i++) {
        CHECK_U64(table.entries[i].count, 0);
    }
    value_table_release(&table);
    buffer_release(&column.content);
    return is_saved;
}

static uint64_t total_file_size(void)
{
    uint64_t total = 0;
    for (uint64_t first = 1; first <= world.last; first += SEGMENT_SIZE) {
        total += file_size_of(first);
    }
    return total;
}

/* The oldest segment whose file has more than `share` bytes; 0 if there is none. */
static uint64_t find_borrower(uint64_t share)
{
    for (uint64_t first = 1; first <= world.last; first += SEGMENT_SIZE) {
        if (file_size_of(first) > share) {
            return first;
        }
    }
    return 0;
}

/* With a share that is too small for any whole file, some borrow what the others leave. */
static void check_shared_room(uint64_t record_size_max)
{
    const uint64_t share = record_size_max * SEGMENT_SIZE;
    summary_files_keep(world.fixture.store->directory, 0, 0);
    save_all(world.fixture.store, record_size_max);
    const uint64_t total = total_file_size();
    CHECK(total <= (world.last + 1 - first_whole_segment()) / SEGMENT_SIZE * share);

    check_row("the spare room is still known after a restart");
    CHECK(unlink(file_of(find_borrower(share))) == 0);
    fixture_reopen(&world.fixture);
    save_all(world.fixture.store, record_size_max);
    CHECK_U64(total_file_size(), total);
}

static void shrink_files(uint64_t record_size_max)
{
    struct arena arena = {0};
    struct selection selection = {.store = world.fixture.store, .arena = &arena};
    CHECK_U64(sweep(world.fixture.store).last, 0);
    selection_begin(&selection);
    selection_shrink_files(&selection, 1000 * record_size_max);
    CHECK_OK(selection.status);
    arena_release(&arena);
}

/* The oldest files are empty, and so leave room to the others, until their records are deleted. */
static void test_borrowed_room_is_returned(void **state)
{
    const uint64_t borrower = first_whole_segment() + 2 * SEGMENT_SIZE;
    (void)state;
    summary_files_keep(world.fixture.store->directory, 0, 0);
    save_all(world.fixture.store, 0);
    summary_files_keep(world.fixture.store->directory, 1, borrower - 1);
    save_all(world.fixture.store, 100);
    const uint64_t total = total_file_size();
    const uint64_t size = file_size_of(borrower);
    const uint64_t record_size_max = total / (world.last - world.trimmed) + 1;
    shrink_files(record_size_max);
    CHECK_U64(total_file_size(), total);

    trim(borrower - 1);
    shrink_files(record_size_max);
    CHECK(total_file_size() <= record_size_max * (world.last - world.trimmed));
    CHECK(file_size_of(borrower) < size);
    CHECK(check_column(borrower, KIND_SKEWED) && check_column(borrower, KIND_CLASS));
    fixture_reopen(&world.fixture);
    check_unique();

    check_row("empty files stay, so nothing is made again and again");
    shrink_files(0);
    CHECK_U64(file_size_of(borrower), offsetof(struct summary_file_head, entries));
    fixture_reopen(&world.fixture);
    CHECK_U64(sweep(world.fixture.store).last, 0);
    check_some(1);
}

/* Returns how many values passed the filter. The summaries of all mail point to 300 that no threat has. */
static size_t check_groups_of_threats(void)
{
    size_t calls = 0;
    check_top((struct question){.kind = KIND_GROUP, .limit = 1});
    check_top((struct question){
        .kind = KIND_GROUP, .threats_only = true, .limit = 5, .filter = {count_call, &calls}});
    return calls;
}

static void test_absent_values(void **state)
{
    (void)state;
    check_row("without columns");
    CHECK(check_groups_of_threats() < 300);

    check_row("with columns");
    save_all(world.fixture.store, 100);
    fixture_reopen(&world.fixture);
    CHECK(check_groups_of_threats() < 300);
    summary_files_keep(world.fixture.store->directory, 0, 0);
}

/* Take one entry after the other out of the file. */
static void check_last_entry(uint64_t first)
{
    struct store *store = world.fixture.store;
    struct txn txn;
    struct head head;
    flushed_begin(&txn, store, NULL, &head);
    do {
        CHECK(summary_file_has(store->directory, &txn, first, SUMMARY_KIND_REVISIONS));
        summary_file_shrink(store->directory, &txn, first, file_size_of(first) - 1);
    } while (file_size_of(first) > offsetof(struct summary_file_head, entries));
    CHECK_OK(flushed_end(&txn, store));
}

static void test_saved_summaries(void **state)
{
    const struct question flat = {.kind = KIND_FLAT, .threats_only = true, .limit = 20};
    const uint64_t first = first_whole_segment();
    (void)state;
    save_all(world.fixture.store, 100);
    fixture_reopen(&world.fixture);
    check_saved_list();
    check_top(flat);
    check_some(3);

    CHECK(check_column(first, KIND_SKEWED) && check_column(first, KIND_FLAT) &&
          check_column(first, KIND_CLASS));

    check_row("only admitted values are saved");
    CHECK(check_column(first, KIND_NUMBER));
    check_top((struct question){.kind = KIND_NUMBER, .limit = 30, .filter = {.admits = is_even}});

    check_row("abridged columns");
    /* The unique values alone have 16 bytes of noise. */
    CHECK(file_size_of(first) < 18 * SEGMENT_SIZE);
    check_unique();
    test_equal_hashes(state);

    check_row("a column is left out whole, although it shares sections");
    const uint64_t size = file_size_of(first);
    for (uint64_t room = 3; room > 0; room--) {
        CHECK(unlink(file_of(first)) == 0);
        save_all(world.fixture.store, room);
        check_column(first, KIND_SKEWED);
        check_column(first, KIND_CLASS);
    }

    check_row("a column that nearly fits stays in some files");
    check_shared_room(size / SEGMENT_SIZE - 1);

    check_row("with room for no column, and not for all summaries");
    CHECK(unlink(file_of(first)) == 0);
    save_all(world.fixture.store, 1);
    CHECK(file_size_of(first) > 0 && file_size_of(first) <= SEGMENT_SIZE &&
          !check_column(first, KIND_CLASS));
    fixture_reopen(&world.fixture);
    check_saved_list();
    check_top(flat);

    check_row("the summary of revisions goes last");
    check_last_entry((world.last / SEGMENT_SIZE - 1) * SEGMENT_SIZE + 1);

    check_row("later revisions");
    add_revisions(2000);
    store_added();
    fixture_reopen(&world.fixture);
    check_some(2);
    check_unique();

    check_row("a deleted record takes its file along");
    trim(first);
    (void)sweep(world.fixture.store);
    CHECK_U64(file_size_of(first), 0);
    CHECK(file_size_of(first + SEGMENT_SIZE) > 0);
}

static void test_damaged_summaries(void **state)
{
    const uint64_t first = first_whole_segment();
    (void)state;
    for (unsigned eighth = 0; eighth < 8; eighth++) {
        save_all(world.fixture.store, 100);
        const off_t at = (off_t)(file_size_of(first) * eighth / 8 + 3);
        FILE *file = fopen(file_of(first), "r+e");
        CHECK(file != NULL && pwrite(fileno(file), "damage", 6, at) == 6 && fclose(file) == 0);
        CHECK(eighth % 4 != 3 || truncate(file_of(first), at) == 0);
        fixture_reopen(&world.fixture);
        check_top((struct question){
            .kind = eighth < 4 ? KIND_SKEWED : KIND_FLAT, .threats_only = eighth % 2, .limit = 5});
    }
}

static void test_summaries_of_another_history(void **state)
{
    const struct index_key ours = {.kind = KIND_CLASS, .value = slice_of("ours")};
    struct fixture fixture;
    struct fixture other;
    char path[SCRATCH_PATH_SIZE + 16];
    (void)state;
    open_segment(&fixture, &ours, 1000);
    CHECK_U64(sweep(fixture.store).last, 0);
    rekey_segment(&fixture);
    save_all(fixture.store, 100);
    open_segment(&other, &ours, 5000);
    rekey_segment(&other);
    (void)snprintf(path, sizeof path, "%s/image", fixture.directory);
    fixture_write_image(&other, path);
    CHECK_OK(store_image_install(fixture.store, path, 0));
    CHECK_U64(sweep(fixture.store).last, SEGMENT_SIZE);
    fixture_close(&other);
    fixture_close(&fixture);
}

/* What is cached from before stays in use. The second round fills a segment. */
static void test_revisions_and_trims(void **state)
{
    const uint64_t before = world.last;
    (void)state;
    check_some(0);
    for (int round = 0; round < 3; round++) {
        add_revisions(round == 1 ? 4000 : 100);
        store_added();
        trim(world.trimmed + (round == 0 ? 300 : 12345));
        check_some(3);
    }
    CHECK(world.last / SEGMENT_SIZE > before / SEGMENT_SIZE);
}

/* ---- Retried dead letters ---- */

/* A message's number says which of its parts are late, and which one or two are retried. */
#define PARTS 5U
#define LATE_PATTERNS (1U << (PARTS - 1))
#define RETRY_CASES (LATE_PATTERNS * PARTS * PARTS)

static struct index_key key_of_part(uint32_t part)
{
    return (struct index_key){.kind = KIND_CLASS, .value = {&"01234"[part], 1}};
}

/* Store the message, and make dead letters of the parts that are to be retried. */
static void store_parts_at(struct fixture *fixture, uint32_t message, uint64_t at_ms,
                           uint64_t letters[2])
{
    const struct export_counters *export = &fixture->store->head.export;
    struct record_put records[PARTS];
    struct index_key keys[PARTS][2];
    struct export_reject rejects[2];
    size_t count = 0;
    char id[16];
    letters[0] = export->last_sequence + 1 + message / LATE_PATTERNS % PARTS;
    letters[1] = export->last_sequence + 1 + message / LATE_PATTERNS / PARTS % PARTS;
    for (uint32_t part = 0; part < PARTS; part++) {
        const bool is_late = (message << 1U >> part & 1U) != 0;
        const uint64_t sequence = export->last_sequence + 1 + part;
        keys[part][0] = key_of_part(part);
        keys[part][1] = STORE_KEY_LATE;
        records[part] = (struct record_put){.kind = 1,
                                            .serial = slice_of("usual"),
                                            .id = value_text(message, id),
                                            .revision = at_ms + (is_late ? 100 - part : 100 + part),
                                            .observed_at_ms = at_ms + 1000 + message,
                                            .body = slice_of(at_ms == 0 ? "body" : "other"),
                                            .keys = {.items = keys[part], .count = 1U + is_late}};
        if (sequence == letters[0] || sequence == letters[1]) {
            rejects[count++] =
                (struct export_reject){.sequence = sequence, .reason = slice_of("bad")};
        }
    }
    const struct command put = {.type = COMMAND_RECORDS_PUT,
                                .body.records_put.records = {.items = records, .count = PARTS}};
    CHECK_U64(fixture_apply(fixture, put), REFUSAL_NONE);
    struct command advance = advance_command(export->mark, export->last_sequence);
    advance.body.export_advance.rejects =
        (union list_of_export_reject){.items = rejects, .count = count};
    CHECK_U64(fixture_apply(fixture, advance), REFUSAL_NONE);
}

static void store_parts(struct fixture *fixture, uint32_t message, uint64_t letters[2])
{
    store_parts_at(fixture, message, 0, letters);
}

static void retry_letters(struct fixture *fixture, const uint64_t letters[2])
{
    for (size_t i = 0; i < 1U + (letters[0] != letters[1]); i++) {
        const struct command retry = {.type = COMMAND_DEAD_LETTER_RETRY,
                                      .body.dead_letter_retry.sequence = letters[i]};
        CHECK_U64(fixture_apply(fixture, retry), REFUSAL_NONE);
    }
}

static void check_last_parts_count(struct fixture *fixture, uint32_t messages)
{
    uint64_t count = 0;
    CHECK_OK(store_flush(fixture->store));
    summary_cache_forget(&fixture->store->summaries);
    for (uint32_t i = 0; i < 2 * PARTS; i++) {
        const struct index_key key = key_of_part(i % PARTS);
        CHECK_U64(count_since(fixture, &key, 0), i % PARTS == PARTS - 1 ? messages : 0);
    }
    CHECK_OK(count_messages(fixture->store, &(struct record_query){0}, &count));
    CHECK_U64(count, messages);
}

static void open_indexed(struct fixture *fixture)
{
    struct command init = cluster_init_command();
    const struct command convert = {.type = COMMAND_INDEX_CONVERT,
                                    .body.index_convert = {.seed = 77, .steps = 1}};
    struct command rekey = {.type = COMMAND_INDEX_REKEY, .body.index_rekey.steps = 1};
    fixture_open(fixture);
    init.body.cluster_init.member.level = STORE_LEVEL;
    CHECK_U64(fixture_apply(fixture, init), REFUSAL_NONE);
    CHECK_U64(fixture_apply(fixture, convert), REFUSAL_NONE);
    CHECK_U64(fixture_apply(fixture, rekey), REFUSAL_NONE);
    rekey.body.index_rekey.level = STORE_KEY_LEVEL_MAX;
    CHECK_U64(fixture_apply(fixture, rekey), REFUSAL_NONE);
}

static void check_both_uses_count(struct fixture *fixture)
{
    CHECK_OK(store_flush(fixture->store));
    for (uint32_t part = 0; part < PARTS; part++) {
        struct arena arena = {0};
        struct selection selection = {
            .store = fixture->store, .arena = &arena, .find_beginnings = begin_at_other_body};
        const struct index_key key = key_of_part(part);
        selection_begin(&selection);
        CHECK_U64(selection_count(&selection, selection_messages(&selection, &key, 1)),
                  part == PARTS - 1 ? 2 * RETRY_CASES : 0);
        CHECK_OK(selection.status);
        arena_release(&arena);
    }
}

static void test_retry_with_reused_id(void **state)
{
    const uint64_t day_ms = 86400000;
    struct fixture fixture;
    uint64_t letters[2 * RETRY_CASES][2];
    (void)state;
    open_indexed(&fixture);
    for (uint32_t i = 0; i < 2 * RETRY_CASES; i++) {
        store_parts_at(&fixture, i % RETRY_CASES, i / RETRY_CASES * day_ms, letters[i]);
    }
    check_both_uses_count(&fixture);
    for (uint32_t i = 0; i < 2 * RETRY_CASES; i++) {
        retry_letters(&fixture, letters[i]);
    }
    check_row("with what was cached before");
    check_both_uses_count(&fixture);
    check_row("without it");
    summary_cache_forget(&fixture.store->summaries);
    check_both_uses_count(&fixture);
    fixture_close(&fixture);
}

static void test_retry_keeps_current_record(void **state)
{
    struct fixture fixture;
    uint64_t letters[RETRY_CASES][2];
    (void)state;
    open_indexed(&fixture);

    check_row("retried when indexed and compressed");
    for (uint32_t i = 0; i < RETRY_CASES; i++) {
        store_parts(&fixture, i, letters[i]);
    }
    CHECK(fixture_compress(&fixture) > 0);
    for (uint32_t i = 0; i < RETRY_CASES; i++) {
        retry_letters(&fixture, letters[i]);
    }
    check_last_parts_count(&fixture, RETRY_CASES);

    check_row("retried at once");
    for (uint32_t i = 0; i < RETRY_CASES; i++) {
        store_parts(&fixture, RETRY_CASES + i, letters[i]);
        retry_letters(&fixture, letters[i]);
    }
    check_last_parts_count(&fixture, 2 * RETRY_CASES);

    check_row("only the first part was indexed; all are compressed afterwards");
    uint32_t next = 2 * RETRY_CASES;
    while ((fixture.store->head.export.last_sequence + 1) % 256 != 0) {
        store_parts(&fixture, next++, letters[0]);
    }
    /* The three in the middle are late. The first is retried, then the last. */
    store_parts(&fixture, 3 * RETRY_CASES + (PARTS - 1) * PARTS * LATE_PATTERNS + 7, letters[0]);
    retry_letters(&fixture, letters[0]);
    for (uint32_t i = 0; i < 100; i++) {
        store_parts(&fixture, next++, letters[i]);
    }
    CHECK(fixture_compress(&fixture) > 0);
    check_last_parts_count(&fixture, next + 1);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_window),
        cmocka_unit_test(test_flat_values),
        cmocka_unit_test(test_equal_hashes),
        cmocka_unit_test(test_ties),
        cmocka_unit_test(test_without_time),
        cmocka_unit_test(test_summaries_are_cached),
        cmocka_unit_test(test_time_runs_out_anywhere),
        cmocka_unit_test(test_wider_summaries),
        cmocka_unit_test(test_absent_values),
        cmocka_unit_test(test_small_cache),
        cmocka_unit_test(test_serials_and_oldest),
        cmocka_unit_test(test_pages_by_time),
        cmocka_unit_test(test_earlier_selection),
        cmocka_unit_test(test_revisions_and_trims),
        cmocka_unit_test(test_trimmed_segment_is_not_kept),
        cmocka_unit_test(test_new_keys_and_images),
        cmocka_unit_test(test_saved_summaries),
        cmocka_unit_test(test_damaged_summaries),
        cmocka_unit_test(test_borrowed_room_is_returned),
        cmocka_unit_test(test_summaries_of_another_history),
        cmocka_unit_test(test_retry_with_reused_id),
        cmocka_unit_test(test_retry_keeps_current_record),
    };
    return cmocka_run_group_tests(tests, open_world, close_world);
}
