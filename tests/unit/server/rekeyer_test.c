/*
 * Records with the keys of earlier releases, over a real store: they answer the new questions before,
 * while and after they get their new keys, under a new leader for each step. Then they are compressed,
 * and get the keys of the next level in the same way.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rekeyer.h"

#include <string.h>

#include "node/daemon.h"
#include "node/level_gate.h"
#include "reports/search_count.h"
#include "reports/search_select.h"
#include "search/message_finder.h"
#include "store/command.h"
#include "store_fixture.h"
#include "upkeep.h"

/* Every third has the link with its port, every tenth a file that only a scanner's log tells of. */
#define MESSAGES 2400U
/* These are of release 0.1.0. */
#define BARE_MESSAGES 600U
#define WRAPPED_MID 1001U
/* Its current record has the key of an earlier result. */
#define STALE_MID 2000U
/* It has the key of a field that its body lacks. */
#define UNSTORED_MID 2001U
#define START_MS UINT64_C(1700000000000)

static struct fixture fixture;
static unsigned proposed;
/* The feature level of the release that the leader pretends to be. */
static uint64_t release_level;

/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's name. */
__typeof__(daemon_propose) __wrap_daemon_propose;
__typeof__(level_gate_is_closed) __wrap_level_gate_is_closed;
__typeof__(record_keys_at_level) __real_record_keys_at_level, __wrap_record_keys_at_level;

/* The earlier releases had no gate. */
bool __wrap_level_gate_is_closed(const struct daemon *daemon)
{
    (void)daemon;
    return false;
}

/* They lacked later kinds and the targets of links. Before level 3 a link stayed as it was logged. */
void __wrap_record_keys_at_level(const struct message_record *record, uint64_t level,
                                 struct arena *arena, struct record_key_list *out)
{
    __real_record_keys_at_level(record, level, arena, out);
    if (release_level >= STORE_LEVEL_MIN) {
        return;
    }
    size_t count = 0;
    for (size_t i = 0; i < out->count; i++) {
        const struct record_key key = out->items[i];
        if (key_row_level(key_row_get(key.kind), key.value) <= release_level &&
            key.kind != RECORD_KEY_URL && key.kind != RECORD_KEY_DOMAIN) {
            out->items[count++] = key;
        }
    }
    for (size_t i = 0; i < record->observables.count; i++) {
        const struct record_observable *one = &record->observables.items[i];
        const enum record_key_kind kind =
            slice_equal(one->type, slice_of("url")) ? RECORD_KEY_URL : RECORD_KEY_DOMAIN;
        char *room = arena_alloc(arena, RECORD_KEY_SIZE_MAX + 1, 1);
        struct slice value = one->value;
        CHECK(release_level < STORE_LEVEL_REKEY ||
              record_key_normalise(kind, one->value, room, &value));
        out->items[count++] = (struct record_key){.kind = kind, .value = value};
    }
    out->count = count;
}

struct status __wrap_daemon_propose(struct daemon *daemon, const struct command *command,
                                    cloud_proposed done, void *argument)
{
    (void)daemon;
    (void)done;
    (void)argument;
    CHECK_U64(fixture_apply(&fixture, *command), REFUSAL_NONE);
    proposed++;
    return OK;
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static void put(const struct message_record *record)
{
    struct arena arena = {0};
    struct buffer body = {0};
    struct record_key_list keys;
    struct index_key stored[RECORD_KEYS_MAX];
    size_t count = 0;
    char id[RECORD_ID_SIZE];
    CHECK_OK(codec_encode(&message_record_codec, CODEC_TAGS, record, &body));
    record_keys_at_level(record, STORE_LEVEL_MIN, &arena, &keys);
    for (size_t i = 0; i < keys.count; i++) {
        if (record->mid > BARE_MESSAGES || keys.items[i].kind <= STORE_KEY_KIND_BARE_MAX) {
            stored[count++] = (struct index_key){keys.items[i].kind, keys.items[i].value};
        }
    }
    if (record->mid == UNSTORED_MID) {
        stored[count++] = (struct index_key){RECORD_KEY_RECIPIENT, slice_of("eve@corp.test")};
    }
    struct record_put one = {.kind = RECORD_MESSAGE,
                             .serial = record->serial,
                             .id = slice_of(message_record_id(record, id)),
                             .revision = record->revision,
                             .observed_at_ms = record->start_ms,
                             .body = buffer_slice(&body),
                             .keys = {.items = stored, .count = count}};
    const struct command command = {.type = COMMAND_RECORDS_PUT,
                                    .body.records_put.records = {.items = &one, .count = 1}};
    CHECK_U64(fixture_apply(&fixture, command), REFUSAL_NONE);
    buffer_release(&body);
    arena_release(&arena);
}

static struct message_record message_of(uint64_t mid)
{
    return (struct message_record){.serial = slice_of("S"),
                                   .mid = mid,
                                   .revision = START_MS + mid,
                                   .start_ms = START_MS + mid,
                                   .last_ms = START_MS + mid,
                                   .disposition = slice_of("delivered")};
}

static void fill_store(void)
{
    struct record_observable links[] = {
        {slice_of("url"), slice_of("https://a.example:443/x"), false},
        {slice_of("url"), slice_of("https://a.example/x"), false},
        {slice_of("domain"), slice_of("b\u00FCcher.example"), false}};
    struct record_observable wrapped[] = {
        links[WRAPPED_MID % 3],
        {slice_of("url"), slice_of("https://google.com/url?q=http://b.example/"), false}};
    struct message_attachment file = {.name = slice_of("A.pdf")};
    struct message_outcome delivery = {.disposition = slice_of("delivered"),
                                       .at_ms = START_MS + STALE_MID};
    for (uint64_t mid = 1; mid <= MESSAGES; mid++) {
        struct message_record record = message_of(mid);
        record.started = true;
        record.tls = slice_of(mid % 4 == 0 ? "TLSv1.2 AES128-SHA" : "");
        record.from = slice_of(mid % 2 == 0 ? "Ann <ann@shop.example>" : "");
        record.observables = (union list_of_record_observable){{&links[mid % 3], 1}};
        record.outcomes = (union list_of_message_outcome){{&delivery, mid == STALE_MID}};
        if (mid == WRAPPED_MID) {
            record.observables = (union list_of_record_observable){{wrapped, 2}};
        }
        put(&record);
    }
    for (uint64_t mid = 10; mid <= MESSAGES; mid += 10) {
        struct message_record scan = message_of(mid);
        scan.revision++;
        scan.supplement = true;
        scan.attachments = (union list_of_message_attachment){{&file, 1}};
        scan.disposition = slice_of(mid == STALE_MID ? "pending" : "delivered");
        put(&scan);
    }
}

static const struct {
    enum record_key_kind kind;
    const char *text;
    uint64_t count;
} questions[] = {
    {RECORD_KEY_URL, "https://a.example/x", MESSAGES - MESSAGES / 3},
    {RECORD_KEY_DOMAIN, "xn--bcher-kva.example", MESSAGES / 3},
    {RECORD_KEY_FROM, "ann@shop.example", MESSAGES / 2},
    {RECORD_KEY_FILE, "a.pdf", MESSAGES / 10},
    {RECORD_KEY_EXTENSION, "pdf", MESSAGES / 10},
    {RECORD_KEY_CLASS, "clean", MESSAGES},
    {RECORD_KEY_MID, "10", 1},
    {RECORD_KEY_RECIPIENT, "eve@corp.test", 1},
    {RECORD_KEY_TLS_IN, "1.2", MESSAGES / 4},
};

static struct status count_message(void *context, const struct message_story *story)
{
    (void)story;
    (*(uint64_t *)context)++;
    return OK;
}

/* The current records that have the key itself. */
static uint64_t count_by_key(const struct index_key *key)
{
    struct record_query query = {.keys = {*key}, .key_count = 1, .newest_only = true};
    uint64_t count = 0;
    do {
        struct arena arena = {0};
        struct codec_list found;
        CHECK_OK(store_find(fixture.store, &arena, &query, 1000, &found, &query.before_sequence));
        count += found.count;
        arena_release(&arena);
    } while (query.before_sequence != 0);
    return count;
}

static void check_questions(bool is_done)
{
    CHECK_OK(store_flush(fixture.store));
    CHECK(store_keys_outdated(fixture.store) == !is_done);
    for (size_t i = 0; i < sizeof questions / sizeof questions[0]; i++) {
        const struct search_choice choice = {questions[i].kind, slice_of(questions[i].text)};
        struct report report = {.store = fixture.store, .end_at_ms = UINT64_MAX};
        struct arena arena = {0};
        struct search_plan plan = {0};
        uint64_t count = 0;
        bool is_complete = false;
        struct message_finder finder = {.store = fixture.store,
                                        .plan = &plan,
                                        .end_at_ms = UINT64_MAX,
                                        .context = &count,
                                        .visit = count_message};
        check_row(questions[i].text);
        CHECK_OK(search_terms_add(&plan.terms, choice, &arena));
        CHECK_OK(message_finder_run(&finder, &is_complete));
        CHECK_U64(count, questions[i].count);
        CHECK_U64(search_count(&report, &plan, UINT32_MAX).count, questions[i].count);
        if (is_done && key_row_get(choice.kind)->level <= store_key_level(fixture.store)) {
            const struct record_query query = search_choice_query(&choice, &arena);
            CHECK_U64(count_by_key(&query.keys[0]), questions[i].count);
        }
        arena_release(&arena);
    }
}

/* Beside records of 0.1.0, the index proves no class, so each message has to be read. */
static void check_reading_after_stall(void)
{
    const struct search_choice clean = {RECORD_KEY_CLASS, slice_of("clean")};
    struct report report = {.store = fixture.store, .end_at_ms = UINT64_MAX};
    struct search_plan plan = {0};
    struct search_set set;
    CHECK_OK(search_terms_add(&plan.terms, clean, &fixture.arena));
    search_select_until(&report, &plan, 0, &set);
    CHECK(selection_count(&set.selection, set.messages) > 0 && !set.is_exact);
    report_selection_end(&report, &set.selection);
    CHECK_OK(report.status);
}

/* False if a new leader had nothing to propose. */
static bool step_chore(enum upkeep_kind kind)
{
    uv_loop_t loop;
    CHECK(uv_loop_init(&loop) == 0);
    struct daemon daemon = {.loop = &loop,
                            .store = fixture.store,
                            .phase = DAEMON_RUNNING,
                            .event = {.role = CONSENSUS_LEADER, .ready = true}};
    struct upkeep upkeep;
    proposed = 0;
    upkeep_init(&upkeep, &(struct chore_runner){.daemon = &daemon});
    chore_step(&upkeep.chores[kind], 1);
    (void)uv_run(&loop, UV_RUN_DEFAULT); /* The compressor works on a thread. */
    CHECK(uv_loop_close(&loop) == 0);
    return proposed > 0;
}

static bool step(void)
{
    return step_chore(UPKEEP_REKEY);
}

/* How many records a new leader compresses with its first command. */
static uint64_t compress(void)
{
    return step_chore(UPKEEP_COMPRESS) ? fixture.outcome.value : 0;
}

static void raise_level(uint64_t level)
{
    const struct command commands[] = {
        {.type = COMMAND_MEMBER_SET, .body.member_set = {.node_id = NODE_A, .level = level}},
        {.type = COMMAND_LEVEL_RAISE, .body.level_raise.level = level},
    };
    CHECK_U64(fixture_apply(&fixture, commands[0]), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, commands[1]), REFUSAL_NONE);
    release_level = level;
}

/* Only the records that get other keys leave their blocks, with their neighbours. */
static void upgrade_again(void)
{
    const struct index_key target = {RECORD_KEY_URL, slice_of("http://b.example/")};
    CHECK(!store_is_reindexing(fixture.store));
    CHECK_U64(count_by_key(&target), 0);
    raise_level(STORE_KEY_LEVEL_MAX);
    for (unsigned left = (MESSAGES + MESSAGES / 10) / STORE_REKEY_MAX + 1; left > 0; left--) {
        check_questions(true);
        CHECK(store_is_reindexing(fixture.store) && !store_records_outdated(fixture.store));
        CHECK_U64(store_key_level(fixture.store), STORE_LEVEL_REKEY);
        CHECK(step());
        check_questions(true);
        CHECK(compress() > 0);
        check_questions(true);
        fixture_reopen(&fixture);
    }
    CHECK(!step() && !store_is_reindexing(fixture.store));
    CHECK_U64(store_key_level(fixture.store), STORE_KEY_LEVEL_MAX);
    CHECK_U64(compress(), 0);
    check_questions(true);
    CHECK_U64(count_by_key(&target), 1);
    CHECK_U64(count_by_key(&(struct index_key){RECORD_KEY_DISPOSITION, slice_of("pending")}), 0);
}

static const struct command convert = {.type = COMMAND_INDEX_CONVERT,
                                       .body.index_convert = {7, STORE_CONVERT_MAX}};

static void open_at_level_2(void)
{
    struct command init = cluster_init_command();
    fixture_open(&fixture);
    fixture.options.outbox_max = UINT64_MAX;
    fixture_reopen(&fixture);
    init.body.cluster_init.member.level = release_level = 2;
    CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
    fill_store();
}

/* Release 0.3.0 is stopped after the first step of its pass, and this one goes on. */
static void test_interrupted_pass(void **state)
{
    const struct index_key extension = {RECORD_KEY_EXTENSION, slice_of("pdf")};
    (void)state;
    open_at_level_2();
    CHECK_U64(fixture_apply(&fixture, convert), REFUSAL_NONE);
    raise_level(STORE_LEVEL_REKEY);
    CHECK(step());
    raise_level(STORE_LEVEL);
    while (store_keys_outdated(fixture.store)) {
        check_questions(false);
        CHECK(step());
        CHECK_OK(store_flush(fixture.store));
    }
    CHECK_U64(store_key_level(fixture.store), STORE_LEVEL_REKEY);
    /* The scans were stored last, so they have got the present keys. */
    CHECK_U64(count_by_key(&extension), MESSAGES / 10);
    do {
        check_questions(true);
    } while (step());
    CHECK_U64(store_key_level(fixture.store), STORE_KEY_LEVEL_MAX);
    CHECK_U64(count_by_key(&(struct index_key){RECORD_KEY_URL, slice_of("http://b.example/")}), 1);
    fixture_close(&fixture);
}

static void test_upgrade(void **state)
{
    struct export_view before;
    struct export_view after;
    (void)state;
    open_at_level_2();
    CHECK_U64(fixture_apply(&fixture, advance_command(0, MESSAGES / 2)), REFUSAL_NONE);
    CHECK_OK(store_export(fixture.store, &fixture.arena, &before));
    check_questions(false);
    check_reading_after_stall();
    CHECK_U64(fixture_apply(&fixture, convert), REFUSAL_NONE);

    raise_level(STORE_LEVEL_REKEY);
    for (unsigned left = (MESSAGES + MESSAGES / 10) / STORE_REKEY_MAX + 1; left > 0; left--) {
        check_questions(false);
        fixture_reopen(&fixture);
        CHECK_U64(compress(), 0);
        CHECK(step());
    }
    CHECK(!step());
    check_questions(true);
    /* The index has 2,560 of them, and a command takes 32 blocks of 64. */
    CHECK_U64(compress(), 2048);
    check_questions(true);
    fixture_reopen(&fixture);
    CHECK_U64(compress(), 512);
    CHECK_U64(compress(), 0);
    check_questions(true);
    CHECK_U64(
        count_by_key(&(struct index_key){RECORD_KEY_URL, slice_of("https://a.example:443/x")}), 0);
    upgrade_again();
    CHECK_OK(store_export(fixture.store, &fixture.arena, &after));
    CHECK_U64(after.produced, before.produced);
    CHECK_U64(after.pending, before.pending);
    CHECK_U64(after.retained, before.retained);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_upgrade),
                                       cmocka_unit_test(test_interrupted_pass)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
