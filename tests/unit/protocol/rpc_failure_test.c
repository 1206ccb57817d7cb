/*
 * An error's code decides; its English counts only if an earlier release sent no code.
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
        {"", "this node has just started\nAsk again.", "not_now", "this node has just started",
         true},
        {"", "too many actions\nAsk again later.", "", "", false},
        {"", "it does not fit: too old", "record_too_old", "too old", false},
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_codes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
