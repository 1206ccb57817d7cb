/*
 * Codes with values: their sentences in both languages, and their way through a status.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/coded.h"

#include "catalogue/cloud.h"
#include "catalogue/cluster.h"
#include "catalogue/problems.h"
#include "scratch.h"

#define AT_MS UINT64_C(1767571200000)

static const struct coded_style japanese = {.language = LANGUAGE_JAPANESE};

static void check_values(const struct status *status, const char *expected)
{
    const struct coded_failure failure = coded_failure_of_status(status);
    struct buffer text = {0};
    buffer_print(&text, "%.*s", SLICE_ARG(failure.name));
    for (size_t i = 0; i < failure.value_count; i++) {
        buffer_print(&text, "|%.*s", SLICE_ARG(failure.values[i]));
    }
    CHECK_SLICE(buffer_slice(&text), slice_of(expected));
    buffer_release(&text);
}

static void test_wrap_keeps_code_and_values(void **state)
{
    (void)state;
    struct status status = fail_as(STATUS_NO_QUORUM, CODED_NO_QUORUM(0, 3, "{total} %s"));
    status = wrap(wrap(status, "ask"), "step %d", 2);
    assert_string_equal(
        status.message,
        "step 2: ask: no quorum: 0 of 3 voters reachable (no answer from {total} %s)");
    CHECK(failed_as(status, CODE_NO_QUORUM) && !failed_as(status, CODE_NO_LEADER));
    check_values(&status, "no_quorum|0|3|{total} %s");

    status = wrap(status, "%300s", "");
    check_values(&status, "no_quorum|||");
}

static void test_a_time_passes_through_a_status(void **state)
{
    struct arena arena = {0};
    (void)state;
    const struct status status = fail_as(STATUS_IO, CODED_PROBLEM_BACKUP_OVERDUE(AT_MS, "mx1"));
    const struct coded coded = coded_of_status(&arena, &status);
    CHECK_U64(coded_value_get(&coded, "at").at_ms, AT_MS);
    CHECK_SLICE(coded_value_get(&coded, "node").text, slice_of("mx1"));
    arena_release(&arena);
}

static void test_a_cause_keeps_its_code(void **state)
{
    struct arena arena = {0};
    (void)state;
    const struct status inner = fail_as(STATUS_REFUSED, CODED_CREDENTIAL_SCOPE("casebook"));
    struct status outer = fail_as(STATUS_REFUSED, CODED_CREDENTIAL_REFUSED(&inner));
    check_values(
        &outer,
        "credential_refused|the API client lacks the scope casebook|credential_scope|casebook");
    struct coded coded = coded_of_status(&arena, &outer);
    CHECK_SLICE(coded_word(&arena, &coded, &japanese).what,
                slice_of("Cisco XDR が API クライアントを拒否しています。"
                         "API クライアントにスコープ「ケースブック (Casebook)」がありません。"));

    outer = fail_as(STATUS_REFUSED, CODED_CREDENTIAL_REFUSED("go away"));
    check_values(&outer, "credential_refused|go away");
    coded = coded_of_status(&arena, &outer);
    CHECK_SLICE(coded_word(&arena, &coded, &japanese).what,
                slice_of("Cisco XDR が API クライアントを拒否しています。 (go away)"));
    arena_release(&arena);
}

static void test_values_stay_text(void **state)
{
    char name[900];
    (void)state;
    for (size_t i = 0; i < sizeof name; i++) {
        name[i] = "点"[i % 3];
    }
    const struct slice long_name = {name, sizeof name};
    struct status status = fail_as(STATUS_REFUSED, CODED_NO_VOTE(long_name));
    CHECK_SLICE(coded_failure_of_status(&status).values[0], ((struct slice){name, 237}));
    status = wrap(status, "abc");
    CHECK(slice_is_text(coded_failure_of_status(&status).values[0]));

    status = fail_as(STATUS_REFUSED, CODED_NO_VOTE("m\xff点\xe3"));
    check_values(&status, "no_vote|m?点?");
}

static void append_noon(const void *context, uint64_t at_ms, struct buffer *out)
{
    CHECK_U64(at_ms, AT_MS);
    buffer_print(out, "noon in %s", (const char *)context);
}

static void test_style(void **state)
{
    const struct coded_style style = {
        .groups_digits = true, .context = "Oman", .append_time = append_noon};
    const struct {
        const struct coded_draft *draft;
        const char *what;
    } rows[] = {
        {CODED_PROBLEM_MORE_WARNINGS(1), "there are warnings about 1 more appliance"},
        {CODED_PROBLEM_MORE_WARNINGS(123456), "there are warnings about 123,456 more appliances"},
        {CODED_PROBLEM_BACKUP_OVERDUE(AT_MS, ""),
         "the backup is overdue: the last one was saved at noon in Oman"},
    };
    struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct coded coded = coded_make(&arena, rows[i].draft);
        CHECK_SLICE(coded_word(&arena, &coded, &style).what, slice_of(rows[i].what));
    }
    arena_release(&arena);
}

static void test_an_unknown_code_leaves_the_english(void **state)
{
    const struct coded coded = {.code = slice_of("of_next_year"),
                                .text = slice_of("it rains\nWait.")};
    struct arena arena = {0};
    (void)state;
    const struct coded_words words = coded_word(&arena, &coded, &japanese);
    CHECK_SLICE(words.what, slice_of("it rains"));
    CHECK_SLICE(words.help, slice_of("Wait."));
    CHECK(fail_coded(STATUS_IO, &coded).name == NULL);
    arena_release(&arena);
}

static void test_every_row_is_found_and_worded(void **state)
{
    struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < catalogue_row_count; i++) {
        const struct coded coded =
            coded_make(&arena, &(struct coded_draft){.code = catalogue_rows[i].code});
        CHECK(catalogue_find(coded.code) == &catalogue_rows[i]);
        CHECK(strchr(coded.text.data, '{') == NULL);
        CHECK(strchr(coded_word(&arena, &coded, &japanese).what.data, '{') == NULL);
    }
    arena_release(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_wrap_keeps_code_and_values),
        cmocka_unit_test(test_a_time_passes_through_a_status),
        cmocka_unit_test(test_a_cause_keeps_its_code),
        cmocka_unit_test(test_values_stay_text),
        cmocka_unit_test(test_style),
        cmocka_unit_test(test_an_unknown_code_leaves_the_english),
        cmocka_unit_test(test_every_row_is_found_and_worded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
