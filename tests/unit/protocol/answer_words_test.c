/*
 * The codes that answers carry, in both languages. Each is made as for the answer of an older node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "base/text.h"
#include "protocol/answer_words.h"
#include "protocol/methods.h"
#include "protocol/record_result.h"
#include "scratch.h"

static struct arena arena;

static struct slice japanese(const struct coded *coded)
{
    return coded_word(&arena, coded, &(struct coded_style){.language = LANGUAGE_JAPANESE}).what;
}

static struct rpc_audit_line read_line(const char *command, const char *target, const char *outcome,
                                       const char *comment)
{
    struct rpc_audit_line line = {.command = slice_of(command),
                                  .target = slice_of(target),
                                  .outcome = slice_of(outcome),
                                  .comment = slice_of(comment)};
    check_row(target);
    audit_line_word(&line, &arena);
    return line;
}

static void test_audit_in_english(void **state)
{
    static const char *const rows[][4] = {
        {"export_consent", "enable", "done", "enabled the export"},
        {"export_consent", "disable", "done", "disabled the export"},
        {"export_pause", "resume", "done", "resumed the export"},
        {"export_omit", "omitted 9", "done", "set the export to omit subjects,web-urls"},
        {"export_omit", "omitted 0", "done", "set the export to omit nothing"},
        {"action_settle", "action 1: done", "done", "Response action 1 completed"},
        {"action_settle", "action 2: failed", "done", "Response action 2 failed"},
        {"action_settle", "action 3: outcome unknown", "done",
         "Response action 3 has an unknown outcome"},
        {"case_add", "casebook 7", "done", "added observables to case 7"},
        {"case_new", "wave {target} 2", "done", "created the case \"wave {target} 2\""},
        {"case_new", "", "done", "created the case \"\""},
        {"pending_discard", "up to 40", "done", "discarded the pending records up to 40"},
        {"member_quarantine", "a (back) (back)", "done", "returned the member a (back) to service"},
        {"registration_forget", "epoch 2", "done",
         "removed the registration without contacting Cisco XDR"},
        {"credential_verified", "x", "failed", "tested the API client x"},
        {"credential_remove", "x", "in_use", "tried to delete the API client x"},
        {"operator_put", "x", "voters", "tried to add or update the user x"},
        /* These are of a later release. */
        {"export_consent", "enabled", "done", ""},
        {"case_merge_two", "casebook 7", "done", ""},
        {"case", "casebook 7", "done", ""},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        CHECK_SLICE(read_line(rows[i][0], rows[i][1], rows[i][2], "").deed.text,
                    slice_of(rows[i][3]));
    }
}

static void test_audit_in_japanese(void **state)
{
    static const char *const rows[][3] = {
        {"entry_see", "mx1: not_registered", "mx1 (未登録)"},
        {"member_remove", "b (forced)", "b (強制)"},
        {"registration_choose", "relay (EUROPE)", "リレー (ヨーロッパ)"},
        {"retention_set", "blocked 30d", "ブロックされた Web リクエストは 30 日"},
        {"deletion_confirm", "12 records: records_max 5000", "上限を超過した 12 件"},
        {"key_rotate", "key epoch 3: c is no longer a member", "3 (c が離脱"},
        {"archive_expire", "9 documents of 2020-01 to 2020-03, older than 90d",
         "2020-01 から 2020-03 の 9 件"},
        {"remedy_ask", "List this URL: https://a.example/x", "a.example/x をブロックリストに追加"},
        {"remedy_ask", "Delete message 8 (MID 7 of mx1) in the quarantine 保留: e@a.example",
         "mx1 の MID 7、e@a.example) を削除"},
        {"case_contain", "Email campaign, 2020-03-15 11:00 UTC",
         "「2020-03-15 11:00 UTC のキャンペーン」"},
        {"case_contain", "Wave of mail, 2020-03-15 10:00 UTC",
         "「2020-03-15 10:00 UTC のキャンペーン」"},
        {"case_new", "b (forced)", "「b (forced)」"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct rpc_audit_line line = read_line(rows[i][0], rows[i][1], "done", "");
        const struct rpc_audit_line refused = read_line(rows[i][0], rows[i][1], "paused", "");
        CHECK(slice_has(japanese(&line.deed), rows[i][2]));
        CHECK(!slice_has(japanese(&line.deed), "未実行"));
        CHECK(slice_ends(japanese(&refused.deed), " (未実行)"));
    }
}

static void test_only_the_comment_of_a_join_is_read(void **state)
{
    static const char comment[] = "not registered, on the administrator's word; knows of a "
                                  "registration that may still be in the cloud";
    (void)state;
    const struct rpc_audit_line join = read_line("member_admit", "b", "done", comment);
    CHECK_SLICE(join.comment_coded.text, slice_of(comment));
    CHECK_SLICE(
        japanese(&join.comment_coded),
        slice_of("管理者の申告では未登録; Cisco XDR に残っている可能性のある登録を引き継ぎ"));
    CHECK_U64(read_line("case_new", "b", "done", comment).comment_coded.code.size, 0);
}

static struct rpc_record word_row(struct rpc_record row)
{
    result_words_add(&row, &arena);
    return row;
}

static void test_results(void **state)
{
    /* Disposition, state, cause, name, quarantine, response; then what and why. */
    static const char *const rows[][8] = {
        {"delivered", "delivered", "", "", "", "", "Delivered to a@x", ""},
        {"delivered", "removed", "removed", "", "", "",
         "Delivered to a@x, then removed from the mailbox", ""},
        {"delivered", "handed_on", "released", "", "Policy", "",
         "Passed to your next gateway for a@x", ""},
        {"delivered", "delivered", "released", "", "Policy", "", "Delivered to a@x",
         "it was released from a quarantine (Policy)"},
        {"quarantined", "held", "filter", "Exe", "Policy", "",
         "Held for a@x in the quarantine Policy", "the filter Exe matched"},
        {"quarantined", "maybe_expired", "spam", "", "Spam", "",
         "Was held for a@x, and has probably expired", ""},
        {"dropped", "stopped", "virus", "Troj/A", "", "", "Dropped for a@x",
         "a virus was found (Troj/A)"},
        {"dropped", "expired", "expired", "", "", "", "Held for a@x in a quarantine, then expired",
         ""},
        {"bounced", "stopped", "", "", "", "No", "Bounced for a@x", "\"No\""},
        {"split", "unknown", "", "", "", "", "The log names no outcome for a@x", ""},
    };
    struct slice recipient = slice_of("a@x");
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct record_result result = {.disposition = slice_of(rows[i][0]),
                                       .state = slice_of(rows[i][1]),
                                       .cause = slice_of(rows[i][2]),
                                       .name = slice_of(rows[i][3]),
                                       .quarantine = slice_of(rows[i][4]),
                                       .response = slice_of(rows[i][5]),
                                       .recipients = {.items = &recipient, .count = 1}};
        check_row(rows[i][6]);
        (void)word_row((struct rpc_record){.results = {.items = &result, .count = 1}});
        CHECK_SLICE(result.what.text, slice_of(rows[i][6]));
        CHECK_SLICE(result.why.text, slice_of(rows[i][7]));
    }
}

static void test_long_addresses_keep_their_count(void **state)
{
    char address[MESSAGE_ADDRESS_SIZE_MAX + 1] = {0};
    (void)state;
    memset(address, 'a', MESSAGE_ADDRESS_SIZE_MAX);
    struct slice all[] = {slice_of(address), slice_of(address), slice_of(address)};
    struct record_result result = {.disposition = slice_of("delivered"),
                                   .recipients = {.items = all, .count = 3},
                                   .unlisted = 10};
    (void)word_row((struct rpc_record){.results = {.items = &result, .count = 1}});
    CHECK(slice_ends(result.what.text, "aaa and 12 more"));
}

static void test_holds(void **state)
{
    static const char *const rows[][3] = {
        {"Spam", "quarantined to \"Spam\" (content filter:A)", "policy:Spam"},
        {"Spam", "", "spam"},
        {"POLICY", "", "Policy"},
        {"Own", "quarantined to \"Own\"", "Own"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct quarantine_event event = {.action = slice_of("quarantined"),
                                         .text = slice_of(rows[i][1])};
        struct record_result result = {.disposition = slice_of("quarantined"),
                                       .quarantine = slice_of(rows[i][0])};
        check_row(rows[i][2]);
        (void)word_row((struct rpc_record){.record.quarantine_events = {{&event, 1}},
                                           .results = {.items = &result, .count = 1}});
        CHECK(result.held);
        CHECK_SLICE(result.held_in, slice_of(rows[i][2]));
    }
}

static void test_scan(void **state)
{
    /* Two verdicts; then the first sentence, and the main finding. */
    static const char *const rows[][4] = {
        {"CASE spam negative", "antivirus negative ", "No spam or virus found.", ""},
        {"anti-spam: NEGATIVE", "DKIM: fail", "No spam found.", "dkim"},
        {"CASE spam negative", "antivirus unscannable", "Flagged: unscanned.", "unscanned"},
        {"CASE spam positive", "AMP: MALICIOUS", "Flagged: spam, malware.", "malware"},
        {"AMP file reputation verdict : UNKNOWN(File analysis pending)", "",
         "An attachment is unknown to the malware scanner.", ""},
        /* A sender chooses the words of a link. */
        {"URL a/ spam negative", "URL a/ antivirus negative", "", ""},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct slice verdicts[] = {slice_of(rows[i][0]), slice_of(rows[i][1])};
        struct rpc_record row = {.record.verdicts = {{verdicts, 2}}};
        check_row(rows[i][0]);
        record_findings(&row.record, &arena, &row.findings);
        row = word_row(row);
        const struct coded *scan = row.scan.items;
        CHECK_SLICE(row.scan.count > 0 ? scan[0].text : slice_of(""), slice_of(rows[i][2]));
        CHECK_SLICE(row.main_finding, slice_of(rows[i][3]));
    }
}

/* "WHAT WHO: WHY;", for each step that concerns a recipient. */
static void check_steps(struct message_record record, const char *expected)
{
    struct buffer text = {0};
    record.mid = 1;
    record.start_ms = 1000;
    record.last_ms = 9000;
    const union list_of_rpc_step steps =
        message_steps(&(struct rpc_record){.record = record}, &arena);
    for (const struct rpc_step *step = steps.items; step < steps.items + steps.count; step++) {
        if (step->who.size > 0) {
            buffer_print(&text, "%.*s %.*s: %.*s;", SLICE_ARG(step->what), SLICE_ARG(step->who),
                         SLICE_ARG(step->note.text.size > 0 ? step->note.text : step->response));
        }
    }
    CHECK_SLICE(buffer_slice(&text), slice_of(expected));
    buffer_release(&text);
}

static void test_steps(void **state)
{
    struct message_outcome outcomes[] = {
        {.recipient = slice_of("bob@x.test"),
         .disposition = slice_of("finished"),
         .response = slice_of("till noon"),
         .at_ms = 3000},
        {.recipient = slice_of("Eve@x.test"),
         .disposition = slice_of("bounced"),
         .response = slice_of("5.1.1"),
         .at_ms = 2000},
    };
    struct slice recipients[] = {slice_of("bob@x.test"), slice_of("eve@x.test")};
    struct message_record record = {
        .recipients = {{recipients, 2}}, .recipient_count = 2, .outcomes = {{outcomes, 2}}};
    (void)state;
    check_steps(record, "bounced Eve@x.test: 5.1.1;pending bob@x.test: till noon;finished "
                        "bob@x.test: the log names no outcome;");
    /* Version 0.1.0 recorded recipients, but only one outcome for the whole message. */
    record.outcomes = (union list_of_message_outcome){{&outcomes[1], 1}};
    check_steps(record,
                "addressed bob@x.test: individual outcome not recorded;bounced Eve@x.test: 5.1.1;");
    record.outcomes.count = 0;
    check_steps(record, "addressed bob@x.test: individual outcome not recorded;"
                        "addressed eve@x.test: individual outcome not recorded;");
    record.recipient_count = 5;
    check_steps(record, "addressed bob@x.test: individual outcome not recorded;"
                        "addressed eve@x.test: individual outcome not recorded;"
                        "addressed 3 more: individual outcome not recorded;");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_audit_in_english),
        cmocka_unit_test(test_audit_in_japanese),
        cmocka_unit_test(test_only_the_comment_of_a_join_is_read),
        cmocka_unit_test(test_results),
        cmocka_unit_test(test_long_addresses_keep_their_count),
        cmocka_unit_test(test_holds),
        cmocka_unit_test(test_scan),
        cmocka_unit_test(test_steps),
    };
    const int failed_count = cmocka_run_group_tests(tests, NULL, NULL);
    arena_release(&arena);
    return failed_count;
}
