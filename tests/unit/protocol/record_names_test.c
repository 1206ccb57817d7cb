/*
 * Names of threats, filters and quarantines are read out of the appliance's own sentences only.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_names.h"

#include "scratch.h"

static const struct row {
    const char *name;
    const char *verdict;
    const char *disposition;
    const char *response;
    const char *reason;
    /* Each name is followed by a bar. */
    const char *threats;
    const char *filters;
    const char *quarantines;
} rows[] = {
    {"virus", "antivirus positive 'Troj/A b' ", .threats = "Troj/A b|"},
    {"two viruses", "antivirus repaired 'A', \"B\", 'A'", .threats = "A|B|"},
    {"anti-virus log", "antivirus positive Troj/A", .threats = "Troj/A|"},
    {"anti-virus result", "antivirus positive Result 'VIRAL' ('A',)", .threats = "A|"},
    {"anti-virus result without a name", "antivirus positive Result 'VIRAL' ()", .threats = ""},
    {"late verdict", "MALICIOUS W32.A (file analysis)", .threats = "W32.A|"},
    {"late verdict without a name", "MALICIOUS (file analysis)", .threats = ""},
    {"name in a link", "URL http://a.example/ MALICIOUS x", .threats = ""},
    {"policy quarantine", NULL, "quarantined", "quarantined to \"A b\" (content filter:Big files)",
     .filters = "Big files|", .quarantines = "A b|"},
    {"central quarantine", NULL, "quarantined",
     "enqueued for transfer to centralized quarantine \"Virus\" (a/v verdict VIRAL)",
     .quarantines = "Virus|"},
    {"deleted", NULL, "dropped", "deleted from quarantine \"Policy\" (expired)",
     .quarantines = "Policy|"},
    {"spam quarantine", NULL, "quarantined", "spam quarantine", .quarantines = "Spam|"},
    {"external quarantine", NULL, "quarantined", "ok:  Message 7 accepted", .quarantines = "Spam|"},
    {"CEF", NULL, "quarantined", "To POLICY", .quarantines = "POLICY|"},
    {"dropped", NULL, "dropped", "Dropped by content filter 'exe' in the inbound table",
     .filters = "exe|"},
    {"dropped by an engine", NULL, "dropped", "Dropped by CASE", .filters = ""},
    {"rewritten", .reason = "by add-footer filter 'note'", .filters = "note|"},
    {"a host's answer", NULL, "delivered", "quarantined to \"A\" (content filter:b)",
     .filters = ""},
};

static void check_names(const struct message_record *record, enum record_name_kind kind,
                        const char *expected)
{
    struct slice names[RECORD_NAMES_MAX];
    struct buffer joined = {0};
    size_t count = record_names(record, kind, names);
    for (size_t i = 0; i < count; i++) {
        CHECK(buffer_try_print(&joined, "%.*s|", SLICE_ARG(names[i])));
    }
    CHECK_SLICE(buffer_slice(&joined), slice_of(expected));
    buffer_release(&joined);
}

static void test_names(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct row *row = &rows[i];
        struct slice verdict = slice_of(row->verdict);
        struct message_outcome outcome = {.disposition = slice_of(row->disposition),
                                          .response = slice_of(row->response)};
        struct message_relation relation = {.reason = slice_of(row->reason)};
        const struct message_record record = {.policy = slice_of("Staff"),
                                              .verdicts = {{&verdict, 1}},
                                              .outcomes = {{&outcome, 1}},
                                              .relations = {{&relation, 1}}};
        check_row(row->name);
        check_names(&record, RECORD_NAME_THREAT, row->threats);
        check_names(&record, RECORD_NAME_POLICY, "Staff|");
        check_names(&record, RECORD_NAME_FILTER, row->filters);
        check_names(&record, RECORD_NAME_QUARANTINE, row->quarantines);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_names)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
