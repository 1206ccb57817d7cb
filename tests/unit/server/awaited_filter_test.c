/*
 * Finding a message's other half, over a real store: what that costs in commits and searches, and that no half is
 * missed when another node has led in between.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "awaited_filter.h"

#include <string.h>

#include "ingest.h"
#include "message_story.h"
#include "rekeyer.h"
#include "store/command.h"
#include "store_fixture.h"

#define AT_MS UINT64_C(1700000000000)
#define RECIPIENT "ann@corp.test"
#define MANAGER_IP "192.0.2.99"
#define BATCH_COUNT ((size_t)300)

/* The nodes have the same store, and each has its own memory. */
static struct {
    struct fixture fixture;
    struct arena arena;
    struct ingest_list nodes[2];
    struct ingest_list *leader;
    uint64_t last_mid;
    size_t search_count;
    /* How often the message with MID 1 was read whole. */
    size_t first_read_count;
} site;

/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's names. */
__typeof__(store_find_applied) __real_store_find_applied;
__typeof__(store_find_applied) __wrap_store_find_applied;
__typeof__(store_visit_applied) __real_store_visit_applied;
__typeof__(store_visit_applied) __wrap_store_visit_applied;
__typeof__(message_stories_applied) __real_message_stories_applied;
__typeof__(message_stories_applied) __wrap_message_stories_applied;

struct status __wrap_store_find_applied(struct store *store, struct arena *arena,
                                        const struct record_query *query, size_t count_max,
                                        struct codec_list *out, uint64_t *next)
{
    site.search_count++;
    return __real_store_find_applied(store, arena, query, count_max, out, next);
}

struct status __wrap_store_visit_applied(struct store *store, struct arena *arena,
                                         const struct key_visit *visit, uint64_t *next)
{
    site.search_count += visit->key.value.size > 0;
    return __real_store_visit_applied(store, arena, visit, next);
}

struct status __wrap_message_stories_applied(struct store *store, struct arena *arena,
                                             const struct story_query *query, size_t *read_size,
                                             struct codec_list *out)
{
    site.first_read_count += slice_equal(query->id, slice_of("1"));
    return __real_message_stories_applied(store, arena, query, read_size, out);
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static int open_site(void **state)
{
    struct command init = cluster_init_command();
    const struct command convert = {.type = COMMAND_INDEX_CONVERT,
                                    .body.index_convert = {.seed = 1, .steps = 1}};
    (void)state;
    memset(&site, 0, sizeof site);
    site.leader = &site.nodes[0];
    init.body.cluster_init.member.level = STORE_LEVEL;
    fixture_open(&site.fixture);
    CHECK_U64(fixture_apply(&site.fixture, init), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&site.fixture, convert), REFUSAL_NONE);
    return 0;
}

static int close_site(void **state)
{
    (void)state;
    fixture_close(&site.fixture);
    arena_release(&site.arena);
    return 0;
}

/* ---- Mail ---- */

static struct slice message_id_of(uint64_t number)
{
    char text[64];
    (void)snprintf(text, sizeof text, "<%llu@example.org>", (unsigned long long)number);
    return arena_copy(&site.arena, slice_of(text));
}

static struct message_record ending_with(const char *serial, uint64_t mid, uint64_t at_ms,
                                         struct message_outcome end)
{
    struct message_outcome *outcome = arena_alloc(&site.arena, 1, sizeof *outcome);
    struct message_delivery *delivery = arena_alloc(&site.arena, 1, sizeof *delivery);
    *outcome = end;
    outcome->recipient = slice_of(RECIPIENT);
    outcome->at_ms = at_ms;
    *delivery = (struct message_delivery){.dcid = mid, .response = end.response};
    return (struct message_record){.serial = slice_of(serial),
                                   .mid = mid,
                                   .revision = at_ms,
                                   .start_ms = at_ms,
                                   .last_ms = at_ms,
                                   .started = true,
                                   .finished = true,
                                   .complete = true,
                                   .message_id = message_id_of(mid),
                                   .sender = slice_of("mia@example.org"),
                                   .sender_ip = slice_of("203.0.113.7"),
                                   .disposition = end.disposition,
                                   .recipients = {.items = &outcome->recipient, .count = 1},
                                   .recipient_count = 1,
                                   .deliveries = {.items = delivery, .count = 1},
                                   .outcomes = {.items = outcome, .count = 1}};
}

/* Both halves of an email have the same MID here. */
static struct message_record handed_on(uint64_t mid)
{
    char text[64];
    (void)snprintf(text, sizeof text, "ok:  Message %llu accepted", (unsigned long long)mid);
    return ending_with(
        "OUT", mid, AT_MS,
        (struct message_outcome){.disposition = slice_of("delivered"),
                                 .response = arena_copy(&site.arena, slice_of(text))});
}

static struct message_record held(uint64_t mid)
{
    return ending_with("OUT", mid, AT_MS,
                       (struct message_outcome){.disposition = slice_of("quarantined"),
                                                .response = slice_of("ok:  Message 5 accepted"),
                                                .host = slice_of(MANAGER_IP)});
}

static struct message_record delivered(uint64_t mid)
{
    struct message_record record = ending_with(
        "IN", mid, AT_MS + 1000,
        (struct message_outcome){.disposition = slice_of("delivered"), .response = slice_of("ok")});
    record.sender_ip = slice_of(MANAGER_IP);
    return record;
}

/* A copy of message 1, which goes to the next gateway. */
static struct message_record copied(uint64_t mid)
{
    struct message_record record = handed_on(mid);
    struct message_relation *relation = arena_alloc(&site.arena, 1, sizeof *relation);
    *relation = (struct message_relation){.relation = slice_of("split_from"), .mid = 1};
    record.message_id = message_id_of(1);
    record.relations = (union list_of_message_relation){.items = relation, .count = 1};
    return record;
}

/* A later part of message 1. */
static struct message_record continued(uint64_t number)
{
    struct message_record record = handed_on(1);
    record.revision = record.last_ms = AT_MS + number * 1000;
    return record;
}

/* ---- Submitting ---- */

struct submission {
    struct slice command;
    bool is_done;
};

static struct status propose(void *context, struct command *command)
{
    struct submission *submission = context;
    submission->command = arena_copy(&site.arena, fixture_encode(&site.fixture, *command));
    return OK;
}

static struct status yield(void *context)
{
    (void)context;
    return OK;
}

static void on_done(void *context, struct status status, size_t accepted)
{
    (void)accepted;
    CHECK_OK(status);
    ((struct submission *)context)->is_done = true;
}

static void submit_all(struct message_record *records, size_t count)
{
    static const struct ingest_ops ops = {.propose = propose, .yield = yield, .done = on_done};
    struct ingest ingest;
    struct submission submission = {0};
    const struct ingest_request request = {.store = site.fixture.store,
                                           .list = site.leader,
                                           .feed = slice_of("test"),
                                           .records = {.items = records, .count = count},
                                           .ops = &ops,
                                           .context = &submission};
    CHECK_OK(ingest_start(&ingest, &request));
    while (!submission.is_done) {
        struct command command;
        if (submission.command.size == 0) {
            ingest_on_resumed(&ingest);
            continue;
        }
        CHECK_OK(command_decode(submission.command, &site.arena, &command));
        CHECK_U64(fixture_apply(&site.fixture, command), REFUSAL_NONE);
        submission.command = (struct slice){0};
        ingest_on_applied(&ingest, site.fixture.outcome.value);
    }
}

static void submit(struct message_record record)
{
    submit_all(&record, 1);
}

/* Submit new messages in one batch. Returns how many searches that took. */
static size_t submit_new(struct message_record (*make)(uint64_t mid), size_t count)
{
    struct message_record *records = arena_alloc(&site.arena, count, sizeof *records);
    for (size_t i = 0; i < count; i++) {
        records[i] = make(++site.last_mid);
    }
    site.search_count = 0;
    submit_all(records, count);
    return site.search_count;
}

static void check_joined(uint64_t mid)
{
    const char *const sides[][2] = {{"OUT", MESSAGE_HANDED_TO}, {"IN", MESSAGE_HANDED_BY}};
    for (size_t i = 0; i < 2; i++) {
        char id[RECORD_ID_SIZE];
        const struct story_query query = {
            .kind = RECORD_MESSAGE,
            .serial = slice_of(sides[i][0]),
            .id = slice_of(message_record_id(&(struct message_record){.mid = mid}, id))};
        struct codec_list list;
        size_t size = 0;
        CHECK_OK(message_stories_applied(site.fixture.store, &site.arena, &query, &size, &list));
        CHECK_U64(list.count, 1);
        const struct message_story *story = list.items;
        CHECK_U64(message_count_relations(&story->whole, sides[i][1]), 1);
    }
}

/* ---- Records that have only keys ---- */

/* Store `count` records with these keys. */
static void put_keys(struct index_key *keys, size_t key_count, size_t count)
{
    while (count > 0) {
        const size_t part = count < STORE_RECORDS_MAX ? count : STORE_RECORDS_MAX;
        struct record_put *puts = arena_alloc(&site.arena, part, sizeof *puts);
        for (size_t i = 0; i < part; i++) {
            char id[RECORD_ID_SIZE];
            (void)message_record_id(&(struct message_record){.mid = ++site.last_mid}, id);
            puts[i] = (struct record_put){.kind = RECORD_MESSAGE,
                                          .serial = slice_of("KEYS"),
                                          .id = arena_copy(&site.arena, slice_of(id)),
                                          .revision = AT_MS,
                                          .observed_at_ms = AT_MS,
                                          .body = slice_of("body"),
                                          .keys = {.items = keys, .count = key_count}};
        }
        const struct command command = {
            .type = COMMAND_RECORDS_PUT,
            .body.records_put = {.feed = slice_of("test"),
                                 .records = {.items = puts, .count = part}}};
        CHECK_U64(fixture_apply(&site.fixture, command), REFUSAL_NONE);
        count -= part;
    }
}

static void update(void)
{
    CHECK_OK(awaited_filter_update(&site.leader->awaited, site.fixture.store, &site.arena));
}

/* ---- What it costs ---- */

static void test_no_search_where_nothing_waits(void **state)
{
    (void)state;
    const uint64_t flushed = store_flushed_index(site.fixture.store);
    for (size_t node = 0; node < 2; node++) {
        site.leader = &site.nodes[node];
        /* A new leader asks once for each way of waiting. */
        CHECK_U64(submit_new(delivered, BATCH_COUNT), 2);
        CHECK_U64(submit_new(delivered, BATCH_COUNT), 0);
        CHECK_U64(submit_new(delivered, 1), 0);
    }
    CHECK_U64(store_flushed_index(site.fixture.store), flushed);
}

static void test_the_parts_of_a_message_share_one_search(void **state)
{
    (void)state;
    (void)submit_new(handed_on, 1);
    const size_t for_one = submit_new(continued, 1);
    CHECK(for_one > 0);
    CHECK_U64(submit_new(continued, BATCH_COUNT), for_one);
}

static void test_an_original_is_read_once_for_all_its_copies(void **state)
{
    (void)state;
    (void)submit_new(handed_on, 1);
    site.first_read_count = 0;
    (void)submit_new(copied, 20);
    CHECK_U64(site.first_read_count, 1);
}

static void test_held_mail_costs_others_nothing(void **state)
{
    enum { HELD_COUNT = 100 };
    (void)state;
    const uint64_t flushed = store_flushed_index(site.fixture.store);
    (void)submit_new(delivered, 1);
    (void)submit_new(held, HELD_COUNT);
    CHECK_U64(submit_new(delivered, BATCH_COUNT), 0);

    check_row("a new leader has not loaded the oldest yet");
    site.leader = &site.nodes[1];
    submit(delivered(2));
    CHECK(awaited_filter_floor(&site.leader->awaited) > 2);
    check_joined(2);

    check_row("it has loaded all");
    for (size_t i = 0; submit_new(delivered, 1) > 0; i++) {
        CHECK(i < HELD_COUNT);
    }
    CHECK_U64(submit_new(delivered, BATCH_COUNT), 0);
    for (uint64_t mid = 3; mid <= HELD_COUNT + 1; mid++) {
        submit(delivered(mid));
        check_joined(mid);
    }
    CHECK_U64(store_flushed_index(site.fixture.store), flushed);
}

/* ---- Changes of leader ---- */

/* On a new site, node 1 stores one half and `between` other records. Node 0 stores the other half. */
static void check_change(struct message_record (*first)(uint64_t mid), bool is_in_order,
                         bool has_led, size_t between)
{
    (void)close_site(NULL);
    (void)open_site(NULL);
    if (has_led) {
        (void)submit_new(delivered, 1);
    }
    const uint64_t mid = ++site.last_mid;
    site.leader = &site.nodes[1];
    submit(is_in_order ? first(mid) : delivered(mid));
    put_keys(NULL, 0, between);
    site.leader = &site.nodes[0];
    submit(is_in_order ? delivered(mid) : first(mid));
    check_joined(mid);
}

static void test_halves_under_two_leaders(void **state)
{
    static const struct {
        const char *name;
        struct message_record (*first)(uint64_t mid);
        bool has_led;
        size_t between;
    } rows[] = {
        {"held, a new leader", held, false, 0},
        {"held, the leader returns", held, true, BATCH_COUNT},
        {"held, the leader returns late", held, true, AWAITED_NEW_MAX},
        {"handed on, a new leader", handed_on, false, 0},
        {"handed on, the leader returns", handed_on, true, BATCH_COUNT},
        {"handed on, the leader returns late", handed_on, true, AWAITED_NEW_MAX},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        check_row(rows[i].name);
        check_change(rows[i].first, true, rows[i].has_led, rows[i].between);
        check_change(rows[i].first, false, rows[i].has_led, rows[i].between);
    }
}

/* ---- Limits ---- */

#define ROUTES 16U

/* Store a record that waits for so many MIDs. */
static void put_routes(void)
{
    char texts[ROUTES][MESSAGE_ROUTE_KEY_SIZE];
    struct index_key keys[1 + ROUTES] = {{RECORD_KEY_MESSAGE_ID, slice_of("bulk")}};
    for (size_t i = 0; i < ROUTES; i++) {
        keys[1 + i] = (struct index_key){RECORD_KEY_MAILBOX,
                                         message_route_key(site.last_mid * ROUTES + i, texts[i])};
    }
    put_keys(keys, 1 + ROUTES, 1);
}

static void test_a_full_filter_begins_anew(void **state)
{
    enum { RECORDS = 1024, PROBES = 10000 };
    const struct awaited_filter *filter = &site.leader->awaited;
    (void)state;
    (void)submit_new(delivered, 1);
    const uint64_t mid = ++site.last_mid;
    submit(handed_on(mid));
    for (size_t pairs = 0; pairs < AWAITED_PAIRS_MAX; pairs += (size_t)ROUTES * RECORDS) {
        CHECK_U64(awaited_filter_floor(filter), 0);
        for (size_t record = 0; record < RECORDS; record++) {
            put_routes();
        }
        update();
    }
    size_t passed = 0;
    for (uint64_t i = 0; i < PROBES; i++) {
        passed += awaited_filter_passes(filter, message_id_of(i), 0);
    }
    CHECK(passed > 0 && passed < PROBES / 50);

    /* From now on, a message costs one search below the floor. */
    update();
    CHECK_U64(submit_new(delivered, BATCH_COUNT), BATCH_COUNT);
    submit(delivered(mid));
    check_joined(mid);
}

static void test_loading_ends(void **state)
{
    char text[MESSAGE_ROUTE_KEY_SIZE];
    struct index_key keys[] = {{RECORD_KEY_MESSAGE_ID, slice_of("bulk")},
                               {RECORD_KEY_MAILBOX, message_route_key(0, text)}};
    (void)state;
    (void)submit_new(held, 1);
    put_keys(keys, 2, AWAITED_LOADED_MAX);
    site.leader = &site.nodes[1];
    do {
        site.search_count = 0;
        update();
    } while (site.search_count > 0);
    CHECK_U64(awaited_filter_floor(&site.leader->awaited), 2);
    submit(delivered(1));
    check_joined(1);
}

/* A record of an earlier release gets its route key while the leader already has a filter. */
static void test_records_get_other_keys(void **state)
{
    const struct message_record old = held(++site.last_mid);
    struct buffer body = {0};
    (void)state;
    CHECK_OK(codec_encode(&message_record_codec, CODEC_TAGS, &old, &body));
    struct record_put put = {.kind = RECORD_MESSAGE,
                             .serial = old.serial,
                             .id = slice_of("1"),
                             .revision = AT_MS,
                             .observed_at_ms = AT_MS,
                             .body = buffer_slice(&body)};
    struct command command = {
        .type = COMMAND_RECORDS_PUT,
        .body.records_put = {.feed = slice_of("old"), .records = {.items = &put, .count = 1}}};
    CHECK_U64(fixture_apply(&site.fixture, command), REFUSAL_NONE);
    buffer_release(&body);
    (void)submit_new(delivered, 1);
    CHECK(awaited_filter_is_empty(&site.leader->awaited));

    struct rekeyer rekeyer = {0};
    command = (struct command){.type = COMMAND_INDEX_REKEY};
    while (!failed(
        rekeyer_next(&rekeyer, site.fixture.store, &site.arena, &command.body.index_rekey))) {
        CHECK_U64(fixture_apply(&site.fixture, command), REFUSAL_NONE);
    }
    submit(delivered(old.mid));
    check_joined(old.mid);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_site, close_site)
    const struct CMUnitTest tests[] = {
        TEST(test_no_search_where_nothing_waits),
        TEST(test_the_parts_of_a_message_share_one_search),
        TEST(test_an_original_is_read_once_for_all_its_copies),
        TEST(test_held_mail_costs_others_nothing),
        TEST(test_halves_under_two_leaders),
        TEST(test_a_full_filter_begins_anew),
        TEST(test_loading_ends),
        TEST(test_records_get_other_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
