/*
 * The archive without OpenSearch: what a bulk answer confirms, documents there and back, places, and
 * when a missing archive becomes a problem. tests/archive has the real thing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "archive_bulk.h"
#include "archive_query.h"
#include "archiver.h"
#include "base/clock.h"
#include "base/units.h"
#include "json_read.h"
#include "problem_list.h"
#include "store/command.h"
#include "store_fixture.h"

#define MARCH_MS UINT64_C(1740787200000)

#define CREATED "{\"index\":{\"status\":201}}"
#define FAILED(action, code, type)                                                                 \
    "{\"" action "\":{\"status\":" #code ",\"error\":{\"type\":\"" type "\",\"reason\":\"r\"}}}"
#define CONFLICT(action) FAILED(action, 409, "version_conflict_engine_exception")
#define ITEMS(one, two, three) "{\"items\":[" one "," two "," three "]}"

static struct record_view revision_of(struct arena *arena, uint64_t sequence, const char *subject)
{
    const struct message_record record = {.serial = slice_of("S\"1"),
                                          .mid = 7,
                                          .revision = MARCH_MS + sequence,
                                          .start_ms = MARCH_MS,
                                          .last_ms = MARCH_MS + sequence,
                                          .disposition = slice_of("pending"),
                                          .subject = slice_of(subject)};
    struct buffer body = {0};
    CHECK_OK(codec_encode(&message_record_codec, CODEC_SHORT, &record, &body));
    const struct record_view view = {.sequence = sequence,
                                     .kind = RECORD_MESSAGE,
                                     .serial = record.serial,
                                     .id = slice_of("7"),
                                     .revision = record.revision,
                                     .observed_at_ms = MARCH_MS,
                                     .body = arena_copy(arena, buffer_slice(&body)),
                                     .fits = true};
    buffer_release(&body);
    return view;
}

/* The actions are of the sequences 11, 15 and 15, in a batch up to 20. */
static void test_bulk_answers(void **state)
{
    static const struct {
        const char *name;
        const char *answer;
        enum status_code code;
        uint64_t through;
    } rows[] = {
        {"all done", ITEMS(CREATED, "{\"index\":{\"status\":200}}", CREATED), STATUS_OK, 20},
        {"known already", ITEMS(CONFLICT("index"), CREATED, CONFLICT("index")), STATUS_OK, 20},
        {"a full queue", ITEMS(CREATED, FAILED("index", 429, "rejected"), CREATED), STATUS_BUSY,
         14},
        {"the last of a message", ITEMS(CREATED, CREATED, FAILED("index", 503, "unavailable")),
         STATUS_REFUSED, 14},
        {"a mapping", ITEMS(FAILED("index", 400, "mapper_parsing_exception"), CREATED, CREATED),
         STATUS_REFUSED, 10},
        {"no right", ITEMS(CREATED, FAILED("index", 403, "security_exception"), CREATED),
         STATUS_UNAUTHORIZED, 14},
        {"another conflict", ITEMS(FAILED("index", 409, "other"), CREATED, CREATED), STATUS_REFUSED,
         10},
        {"no index", ITEMS(CREATED, CREATED, FAILED("index", 404, "index_not_found_exception")),
         STATUS_NOT_FOUND, 14},
        {"a document is not found", ITEMS("{\"index\":{\"status\":404}}", CREATED, CREATED),
         STATUS_NOT_FOUND, 10},
        {"an item without a code", ITEMS(CREATED, "{}", CREATED), STATUS_REFUSED, 14},
        {"too few items", "{\"errors\":false,\"items\":[" CREATED "," CREATED "]}", STATUS_IO, 10},
        {"no items", "{\"errors\":false}", STATUS_IO, 10},
    };
    struct arena arena = {0};
    struct archive_bulk bulk = {.prefix = "muster"};
    const struct record_view record = revision_of(&arena, 1, "");
    (void)state;
    for (int i = 0; i < 3; i++) {
        archive_bulk_vacate(&bulk, (struct archive_action){i == 0 ? 11 : 15, 9}, &record);
    }
    const char *line = "{\"index\":{\"_index\":\"muster-mail-2025.03\",\"_id\":\"1740787200000/"
                       "S\\\"1/7\",\"version\":9,\"version_type\":\"external\"}}\n";
    CHECK_SLICE(((struct slice){bulk.body.data, strlen(line)}), slice_of(line));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *answer = json_read(slice_of(rows[i].answer));
        uint64_t through = 20;
        check_row(rows[i].name);
        CHECK(answer != NULL);
        CHECK_CODE(archive_bulk_read(&bulk, answer, &through), rows[i].code);
        CHECK_U64(through, rows[i].through);
        json_decref(answer);
    }
    archive_bulk_release(&bulk);
    arena_release(&arena);
}

/* Of more revisions than a document takes, the first and the newest come back. */
static void test_document(void **state)
{
    struct arena arena = {0};
    struct record_view revisions[STORY_REVISIONS_MAX + 20];
    const size_t count = sizeof revisions / sizeof revisions[0];
    struct codec_list stories;
    struct codec_list read;
    struct buffer text = {0};
    struct json_writer json = {.out = &text};
    (void)state;
    for (size_t i = 0; i < count; i++) {
        revisions[i] = revision_of(&arena, i + 1, i == 0 ? "\"}\n{\"a\":" : "");
    }
    CHECK_OK(message_stories_group(&(struct codec_list){revisions, count}, &arena, &stories));
    archive_document_write(&json, stories.items, revisions);
    CHECK(!json.failed && memchr(text.data, '\n', text.size) == NULL);
    json_t *source = json_read(buffer_slice(&text));
    json_t *hit = json_pack("{s:o}", "_source", source);
    CHECK_SLICE(json_text(json_object_get(source, "email"), "subject"), slice_of("\"}\n{\"a\":"));
    CHECK_OK(archive_document_read(hit, &arena, &read));
    const struct record_view *back = read.items;
    CHECK_U64(read.count, STORY_REVISIONS_MAX);
    CHECK_SLICE(back[0].body, revisions[0].body);
    CHECK_U64(back[1].sequence, 22);
    CHECK_U64(back[read.count - 1].sequence, count);
    archive_revisions_add(&read, &(struct codec_list){revisions, count}, &arena);
    CHECK_U64(read.count, count);
    CHECK(json_object_set_new(json_object_get(source, "muster"), "stored", json_string("AA")) == 0);
    CHECK_CODE(archive_document_read(hit, &arena, &read), STATUS_IO);
    json_decref(hit);
    buffer_release(&text);
    arena_release(&arena);
}

static void test_places(void **state)
{
    static const struct {
        const char *urls;
        const char *prefix;
        bool is_good;
    } rows[] = {
        {"https://a.example:9200/,https://[2001:db8::1]/search", "site_2", true},
        {"http://a.example", "muster", false},
        {"https://", "muster", false},
        {"https://a.example,", "muster", false},
        {"https://me:secret@a.example", "muster", false},
        {"https://a.example/?q=", "muster", false},
        {"https://a.example\r\nX: y", "muster", false},
        {"https://a,https://a,https://a,https://a,https://a,https://a,https://a,https://a,https://"
         "a",
         "muster", false},
        {"https://a.example", "", false},
        {"https://a.example", "*", false},
        {"https://a.example", "_all", false},
        {"https://a.example", "a/../b", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct archive_place place = {.urls = slice_of(rows[i].urls),
                                            .prefix = slice_of(rows[i].prefix)};
        check_row(rows[i].urls);
        CHECK_CODE(archive_place_check(&place), rows[i].is_good ? STATUS_OK : STATUS_INVALID);
    }
}

/* ---- The state ---- */

static enum refusal apply_at(struct fixture *fixture, uint64_t at_ms, struct command command)
{
    fixture->at_ms = at_ms;
    return fixture_apply(fixture, command);
}

static struct command enabling(const char *instance)
{
    const struct archive_place place = {
        slice_of("https://a.example"), slice_of("muster"), slice_of(instance), {0}, {0}, {0}};
    return (struct command){.type = COMMAND_ARCHIVE_ENABLE,
                            .body.archive_enable = {.place = place, .key_epoch = 1}};
}

static struct command advancing(uint64_t generation, uint64_t from, uint64_t to, const char *error)
{
    return (struct command){
        .type = COMMAND_ARCHIVE_ADVANCE,
        .body.archive_advance = {generation, from, to, .error = slice_of(error)}};
}

static void open_with_records(struct fixture *fixture, struct arena *arena, size_t count)
{
    static const char body[2000];
    struct command init = cluster_init_command();
    struct record_put *records = arena_alloc(arena, count, sizeof *records);
    init.body.cluster_init.member.level = STORE_LEVEL;
    fixture_open(fixture);
    CHECK_U64(fixture_apply(fixture, init), REFUSAL_NONE);
    (void)fixture_apply(
        fixture, (struct command){.type = COMMAND_LEVEL_RAISE, .body.level_raise = {STORE_LEVEL}});
    for (size_t i = 0; i < count; i++) {
        records[i] = (struct record_put){.kind = 1,
                                         .serial = slice_of("S"),
                                         .id = slice_of("1"),
                                         .revision = i,
                                         .body = {body, sizeof body}};
    }
    CHECK_U64(fixture_apply(
                  fixture,
                  (struct command){.type = COMMAND_RECORDS_PUT,
                                   .body.records_put.records = {.items = records, .count = count}}),
              REFUSAL_NONE);
}

static uint64_t mark_of(struct fixture *fixture, struct arena *arena)
{
    struct archive_view view;
    CHECK_OK(store_archive(fixture->store, arena, &view));
    return view.mark;
}

static void test_mark(void **state)
{
    struct fixture fixture;
    struct arena arena = {0};
    (void)state;
    open_with_records(&fixture, &arena, 10);
    CHECK_U64(fixture_apply(&fixture, advancing(0, 0, 5, "")), REFUSAL_OVERTAKEN);
    CHECK_U64(fixture_apply(&fixture, enabling("one")), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, advancing(1, 0, 11, "")), REFUSAL_FIELD);
    CHECK_U64(fixture_apply(&fixture, advancing(1, 0, 5, "")), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, advancing(1, 0, 7, "")), REFUSAL_OVERTAKEN);
    check_row("the same instance keeps its mark");
    CHECK_U64(fixture_apply(&fixture, enabling("one")), REFUSAL_NONE);
    CHECK_U64(mark_of(&fixture, &arena), 5);
    check_row("another has nothing, whatever was sent to the first");
    CHECK_U64(fixture_apply(&fixture, enabling("two")), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, advancing(2, 0, 7, "")), REFUSAL_OVERTAKEN);
    CHECK_U64(mark_of(&fixture, &arena), 0);
    fixture_close(&fixture);
    arena_release(&arena);
}

static void test_months(void **state)
{
    static const struct {
        const char *index;
        uint64_t month;
    } rows[] = {
        {"m-mail-2025.03", 24302}, {"m-web-2099.12-shrunk", 25199}, {"m-mail-2025.13", 0},
        {"m-mail-1999.12", 0},     {"m-wail-2025.03", 0},           {"m-mail-", 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct archive_month found = {0};
        check_row(rows[i].index);
        CHECK_U64(archive_month_parse("m", slice_of(rows[i].index), &found) ? found.month : 0,
                  rows[i].month);
    }
    CHECK_U64(archive_month_start_ms(24302), MARCH_MS);
    CHECK_U64(archive_month_of(MARCH_MS), 24302);
    CHECK_U64(archive_month_of(MARCH_MS - 1), 24301);
    CHECK_U64(archive_month_of(0), 24000);
    CHECK_U64(archive_month_of(UINT64_MAX), ARCHIVE_MONTH_LAST);
}

/* January and February are kept for ten days. */
static void test_expiry(void **state)
{
    static const struct {
        const char *name;
        uint64_t now_ms;
        uint64_t count;
        bool waits;
    } rows[] = {
        {"not yet", MARCH_MS - 24 * HOUR_MS * 18 - 1, 0, false},
        {"January", MARCH_MS - 24 * HOUR_MS * 18, 5, false},
        {"still January alone", MARCH_MS + 24 * HOUR_MS * 10 - 1, 5, false},
        {"two months wait", MARCH_MS + 24 * HOUR_MS * 10, 12, true},
    };
    struct archive_month months[] = {{.month = 24300, .count = 5},
                                     {.month = 24301, .is_web = true, .count = 7}};
    const struct archive_view view = {.months = {.items = months, .count = 2}};
    struct fixture fixture;
    (void)state;
    struct command commands[] = {
        cluster_init_command(),
        {.type = COMMAND_INDEX_CONVERT, .body.index_convert = {.seed = 7, .steps = 1}},
        {.type = COMMAND_INDEX_REKEY, .body.index_rekey.steps = 1}};
    commands[0].body.cluster_init.member.level = STORE_LEVEL;
    fixture_open(&fixture);
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        check_row("until the records are counted, nobody knows how old they are");
        CHECK_U64(archive_expiry_plan(fixture.store, &view, 10, MARCH_MS).command.count, 0);
        CHECK_U64(fixture_apply(&fixture, commands[i]), REFUSAL_NONE);
    }
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct archive_expiry expiry =
            archive_expiry_plan(fixture.store, &view, 10, rows[i].now_ms);
        check_row(rows[i].name);
        CHECK_U64(expiry.command.count, rows[i].count);
        CHECK(expiry.waits == rows[i].waits);
    }
    CHECK_U64(archive_expiry_plan(fixture.store, &view, 0, UINT64_MAX).command.count, 0);
    fixture_close(&fixture);
}

static struct archiver idle;

/* 1,000 waiting records take a few per cent of the store. */
static void test_problems(void **state)
{
    static const struct {
        const char *name;
        uint64_t failing_ms;
        size_t count;
    } rows[] = {
        {"a restart", 0, 0},
        {"so slowly that years are left", 10000 * HOUR_MS, 1},
        {"full within days", HOUR_MS / 30, 2},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fixture fixture;
        struct arena arena = {0};
        struct rpc_problem problems[RPC_PROBLEMS_MAX];
        struct problem_list list = {.arena = &arena, .items = problems};
        const uint64_t at_ms = clock_now_ms() - rows[i].failing_ms;
        check_row(rows[i].name);
        open_with_records(&fixture, &arena, 1000);
        CHECK_U64(apply_at(&fixture, at_ms, enabling("one")), REFUSAL_NONE);
        CHECK_U64(apply_at(&fixture, at_ms, advancing(1, 0, 1, "not reachable")), REFUSAL_NONE);
        problems_archive(&(struct daemon){.store = fixture.store, .archiver = &idle}, &list);
        CHECK_U64(list.count, rows[i].count);
        CHECK(list.count == 0 || problems[list.count - 1].severe == (list.count == 2));
        fixture_close(&fixture);
        arena_release(&arena);
    }
}

/* New records are refused from 90 % on, so that is when the store is full. */
static void test_hours_until_full(void **state)
{
    struct fixture fixture;
    struct arena arena = {0};
    struct rpc_problem problems[RPC_PROBLEMS_MAX];
    struct problem_list list = {.arena = &arena, .items = problems};
    struct store_size size;
    (void)state;
    open_with_records(&fixture, &arena, 1000);
    store_size(fixture.store, &size);
    /* The archive has failed for so long that 50.5 hours are left. */
    const double percent = 100.0 * (double)size.used_by_records / (double)size.max;
    const double hours = percent * 50.5 / (90 - percent);
    const uint64_t at_ms = clock_now_ms() - (uint64_t)(hours * (double)HOUR_MS);
    CHECK_U64(apply_at(&fixture, at_ms, enabling("one")), REFUSAL_NONE);
    CHECK_U64(apply_at(&fixture, at_ms, advancing(1, 0, 1, "not reachable")), REFUSAL_NONE);
    problems_archive(&(struct daemon){.store = fixture.store, .archiver = &idle}, &list);
    CHECK_U64(list.count, 2);
    CHECK(memmem(problems[1].what.data, problems[1].what.size, "about 50 h", 10) != NULL);
    fixture_close(&fixture);
    arena_release(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bulk_answers), cmocka_unit_test(test_document),
        cmocka_unit_test(test_places),       cmocka_unit_test(test_mark),
        cmocka_unit_test(test_problems),     cmocka_unit_test(test_hours_until_full),
        cmocka_unit_test(test_months),       cmocka_unit_test(test_expiry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
