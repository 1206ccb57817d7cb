/*
 * The checks of a search share one budget of time, and the answer says when that ran out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/units.h"
#include "merge/record_puts.h"
#include "protocol/note_list.h"
#include "reports/search_notes.h"
#include "search/search_match.h"
#include "store/command.h"
#include "store_fixture.h"

#define START_MS UINT64_C(1700000000000)

static struct fixture fixture;
static struct arena arena;

static void apply(struct command command)
{
    CHECK_U64(fixture_apply(&fixture, command), REFUSAL_NONE);
}

/* An empty cluster whose index has the keys of this level. */
static void found_cluster(uint64_t level)
{
    struct command init = cluster_init_command();
    init.body.cluster_init.member.level = level;
    apply(init);
    apply((struct command){.type = COMMAND_INDEX_CONVERT,
                           .body.index_convert = {7, STORE_CONVERT_MAX}});
    apply((struct command){.type = COMMAND_INDEX_REKEY,
                           .body.index_rekey = {.steps = 1, .level = level}});
}

static void store_subject(const char *subject, uint64_t level)
{
    struct command put = {.type = COMMAND_RECORDS_PUT};
    struct message_record record = {.serial = slice_of("A"),
                                    .mid = 1,
                                    .revision = START_MS,
                                    .start_ms = START_MS,
                                    .last_ms = START_MS,
                                    .disposition = slice_of("delivered"),
                                    .subject = slice_of(subject)};
    struct buffer bodies = {0};
    struct record_batch batch = {0};
    const struct record_puts_options options = {.store = fixture.store,
                                                .level = level,
                                                .arena = &arena,
                                                .bodies = &bodies,
                                                .size_max = UINT32_MAX};
    found_cluster(level);
    CHECK_OK(record_puts_make(&options, &(struct codec_list){&record, 1}, &batch,
                              &put.body.records_put.records));
    apply(put);
    CHECK_OK(store_flush(fixture.store));
    buffer_release(&bodies);
}

static union list_of_rpc_note notes_of(const char *text, uint64_t budget_ms)
{
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY), .value = slice_of(text)};
    struct search_plan plan;
    struct rpc_freshness freshness = {0};
    const struct search_answer answer = {
        .plan = &plan, .store = fixture.store, .freshness = &freshness, .arena = &arena};
    CHECK_OK(search_plan_of(&search, &arena, &plan));
    CHECK_OK(search_notes_add_within(&answer, budget_ms));
    return freshness.notes;
}

static struct slice only_note(const char *text, uint64_t budget_ms)
{
    const union list_of_rpc_note notes = notes_of(text, budget_ms);
    CHECK_U64(notes.count, 1);
    return notes.items->code;
}

static bool has_note(const char *text, const char *code)
{
    const union list_of_rpc_note notes = notes_of(text, HOUR_MS);
    bool found = false;
    for (size_t i = 0; i < notes.count; i++) {
        found |= slice_equal(notes.items[i].code, slice_of(code));
    }
    return found;
}

static void test_no_warning_is_dropped_in_silence(void **state)
{
    (void)state;
    fixture_open(&fixture);
    store_subject("July invoice", STORE_LEVEL);
    CHECK_SLICE(only_note("subject:\"invoice july\"", HOUR_MS), slice_of("words_in_any_order"));
    CHECK_SLICE(only_note("subject:\"invoice july\"", 0), slice_of("checks_skipped"));
    fixture_close(&fixture);
    arena_release(&arena);
}

static void test_mail_of_an_earlier_release(void **state)
{
    (void)state;
    fixture_open(&fixture);
    store_subject("July invoice", RECORD_DETAILS_LEVEL - 1);
    CHECK(has_note("tls_failure:any", "field_not_stored"));
    apply((struct command){.type = COMMAND_MEMBER_SET,
                           .body.member_set = {.node_id = NODE_A, .level = STORE_LEVEL}});
    apply((struct command){.type = COMMAND_LEVEL_RAISE, .body.level_raise.level = STORE_LEVEL});
    CHECK_OK(store_flush(fixture.store));
    CHECK(has_note("tls_failure:any", "field_not_stored"));
    CHECK(!has_note("tls_failure:any since:1h", "field_not_stored"));
    fixture_close(&fixture);
    arena_release(&arena);
}

/* Release 0.7.0 gave dropped mail the class clean. */
static void test_stopped_mail_with_older_keys(void **state)
{
    const struct message_record record = {.serial = slice_of("A"),
                                          .mid = 1,
                                          .revision = START_MS,
                                          .start_ms = START_MS,
                                          .last_ms = START_MS,
                                          .disposition = slice_of("dropped")};
    struct index_key keys[] = {{RECORD_KEY_CLASS, slice_of("mail")},
                               {RECORD_KEY_CLASS, slice_of("clean")},
                               {RECORD_KEY_DISPOSITION, slice_of("dropped")},
                               {RECORD_KEY_MID, slice_of("1")}};
    struct buffer body = {0};
    (void)state;
    fixture_open(&fixture);
    found_cluster(RECORD_STOPPED_LEVEL - 1);
    CHECK_OK(codec_encode(&message_record_codec, CODEC_TAGS, &record, &body));
    struct record_put one = {.kind = RECORD_MESSAGE,
                             .serial = record.serial,
                             .id = slice_of("1"),
                             .revision = START_MS,
                             .observed_at_ms = START_MS,
                             .body = buffer_slice(&body),
                             .keys = {.items = keys, .count = sizeof keys / sizeof keys[0]}};
    apply((struct command){.type = COMMAND_RECORDS_PUT,
                           .body.records_put.records = {.items = &one, .count = 1}});
    CHECK_OK(store_flush(fixture.store));
    CHECK(has_note("class:clean", "stopped_counts_as_clean"));
    CHECK(!has_note("class:clean mid:2", "stopped_counts_as_clean"));
    CHECK(!has_note("mid:1", "stopped_counts_as_clean"));
    buffer_release(&body);
    fixture_close(&fixture);
    arena_release(&arena);
}

static bool awaits_keys(const char *text)
{
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY), .value = slice_of(text)};
    struct search_plan plan;
    struct rpc_freshness freshness = {0};
    CHECK_OK(search_plan_of(&search, &arena, &plan));
    CHECK_OK(search_match_note_gaps(&plan, NULL, fixture.store, &freshness));
    return freshness.reindexing;
}

/* Release 0.4.0 did not know every wrapper of a link. */
static void test_only_links_await_their_keys(void **state)
{
    (void)state;
    fixture_open(&fixture);
    store_subject("July invoice", RECORD_LINKS_LEVEL);
    CHECK(awaits_keys("https://login.pay.test/sso"));
    CHECK(!awaits_keys("subject:invoice"));
    fixture_close(&fixture);
    arena_release(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_no_warning_is_dropped_in_silence),
                                       cmocka_unit_test(test_mail_of_an_earlier_release),
                                       cmocka_unit_test(test_stopped_mail_with_older_keys),
                                       cmocka_unit_test(test_only_links_await_their_keys)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
