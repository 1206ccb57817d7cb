/*
 * An error's code decides; its English counts only if it has no code.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/rpc_failure.h"

#include "scratch.h"

static void test_codes(void **state)
{
    static const struct {
        const char *sent;
        const char *message;
        const char *code;
        const char *value;
        bool is_transient;
    } rows[] = {
        {"no_leader", "any words", "no_leader", "", true},
        {"watch_unknown", "a user's text\nAsk again.", "watch_unknown", "", false},
        {"of_next_year", "[level] new", "of_next_year", "", false},
        {"", "too many actions\nAsk again later.", "", "", false},
        {"", "[level] Some members are older.", "refusal.level", "", false},
        {"", "[disk-full] suspended", "", "", false},
        {"", "[", "", "", false},
        {"", "", "", "", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct coded_failure sent = {.name = slice_of(rows[i].sent)};
        const struct coded_failure failure = rpc_failure_complete(&sent, slice_of(rows[i].message));
        const struct catalogue_row *row = catalogue_find(failure.name);
        CHECK_SLICE(failure.name, slice_of(rows[i].code));
        CHECK_SLICE(failure.values[0], slice_of(rows[i].value));
        CHECK((row != NULL && row->is_transient) == rows[i].is_transient);
    }
}

static void test_every_error_has_a_name(void **state)
{
    static const struct {
        uint64_t error;
        const char *message;
        const char *code;
    } rows[] = {
        {1, "", "error.1"},
        {12, "[disk-full] suspended", "error.12"},
        {999, "of next year", "error.11"},
        {1999, "[of_next_year] no", "error.1000"},
        {4, "[session] the API token ci has expired", "refusal.session"},
        {1000, "[other_organisation] The API client", "refusal.other_organisation"},
    };
    const struct coded_failure none = {0};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct coded_failure failure =
            rpc_failure_named(rows[i].error, &none, slice_of(rows[i].message));
        CHECK_SLICE(failure.name, slice_of(rows[i].code));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_codes),
                                       cmocka_unit_test(test_every_error_has_a_name)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
