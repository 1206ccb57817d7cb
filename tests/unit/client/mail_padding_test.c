/*
 * A sender who fills the lists and texts of a record hides neither a finding nor a delivery, however the log is read.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/array.h"
#include "mail_logs_harness.h"
#include "merge_harness.h"

#define DIGEST "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"

/* `count` lines, in which "#" is the line's number and "~" is `width` zeros. */
struct lines {
    const char *text;
    unsigned count;
    int width;
};

/* clang-format off */
#define LINE(text) {text, 1, 0}
#define START LINE("Start MID 5 ICID 1")
#define TO(count, width) {"MID 5 ICID 1 RID # To: <u#~@corp.test>", count, width}
#define REJECTED(count, width) {"MID 5 ICID 1 To: <x#~@corp.test> Rejected by RAT", count, width}
#define LINKS(count, width) {"MID 5 URL http://a#.example/~ has reputation 0", count, width}
#define DONE(count) {"Message done DCID 1 MID 5 to RID [#]", count, 0}
#define VIRUS LINE("MID 5 antivirus positive 'EICAR'")
#define PHISHING {"MID 5 URL http://z.example/~ has category Phishing", 1, 900}
#define MALWARE                                                                                    \
    LINE("Response received for file reputation query from Cloud. File Name = 'z.exe', MID = 5, "  \
         "Disposition = MALICIOUS, Malware = W32.X, Reputation Score = 73, sha256 = " DIGEST       \
         ", upload_action = 2")
#define FINISHED LINE("Message finished MID 5 done")
/* clang-format on */

static void write_line(struct buffer *log, const struct lines *lines, unsigned number)
{
    CHECK(buffer_try_print(log, "Mon Mar  2 10:00:01 2020 Info: "));
    for (const char *at = lines->text; *at != '\0'; at++) {
        CHECK(*at == '#'   ? buffer_try_print(log, "%u", number)
              : *at == '~' ? buffer_try_print(log, "%0*d", lines->width, 0)
                           : buffer_try_append(log, at, 1));
    }
    CHECK(buffer_try_print(log, "\n"));
}

static struct harness *read_lines(const struct lines *lines, size_t count)
{
    static const struct mail_logs_options options = {.serial = "S"};
    struct harness *harness = harness_create();
    struct buffer log = {0};
    for (size_t i = 0; i < count; i++) {
        for (unsigned number = 0; number < lines[i].count; number++) {
            write_line(&log, &lines[i], number);
        }
    }
    harness_read(harness, &options, buffer_slice(&log), log.size);
    buffer_release(&log);
    return harness;
}

static bool has(const struct message_record *record, enum record_key_kind kind, const char *value)
{
    return record_answers(record, kind, slice_of(value));
}

static void check_same(const struct message_record *one, const struct message_record *other)
{
    struct buffer bytes[2] = {{0}};
    CHECK_OK(codec_encode(&message_record_codec, CODEC_NAMES, one, &bytes[0]));
    CHECK_OK(codec_encode(&message_record_codec, CODEC_NAMES, other, &bytes[1]));
    CHECK(slice_equal(buffer_slice(&bytes[0]), buffer_slice(&bytes[1])));
    CHECK(bytes[0].size <= RECORD_BODY_SIZE_MAX);
    buffer_release(&bytes[0]);
    buffer_release(&bytes[1]);
}

static const struct row {
    const char *name;
    const char *disposition;
    enum record_key_kind kind;
    const char *value;
    struct lines lines[8];
} rows[] = {
    /* clang-format off */
    {"long link", "delivered", RECORD_KEY_VERDICT, "phishing", {START, TO(1, 1), PHISHING, DONE(1), FINISHED}},
    {"long link, details", "delivered", RECORD_KEY_VERDICT, "phishing",
     {START, {"MID 5 URL: http://z.example/~ , URL category: Phishing", 1, 3000}, DONE(1), FINISHED}},
    {"long sender", "delivered", RECORD_KEY_VERDICT, "spf",
     {START, {"MID 5 SPF: mailfrom identity \"a b~\"@z.example Fail (v=spf1)", 1, 250}, DONE(1), FINISHED}},
    {"many links", "delivered", RECORD_KEY_DOMAIN, "z.example", {START, LINKS(300, 1), PHISHING, DONE(1), FINISHED}},
    {"long links", "delivered", RECORD_KEY_VERDICT, "phishing", {START, LINKS(40, 900), PHISHING, DONE(1), FINISHED}},
    {"lesser findings", "delivered", RECORD_KEY_VERDICT, "virus",
     {START, {"MID 5 DKIM: permfail #", 600, 0}, VIRUS, DONE(1), FINISHED}},
    {"many files", "delivered", RECORD_KEY_SHA256, DIGEST,
     {START, {"MID 5 attachment 'a#'", 700, 0}, MALWARE, DONE(1), FINISHED}},
    {"many digests", "delivered", RECORD_KEY_SHA256, DIGEST,
     {START, {"MID 5 SHA ~# filename a# queued for upload", 60, 62}, MALWARE, DONE(1), FINISHED}},
    {"many rejections", "partial", RECORD_KEY_RECIPIENT, "u10@corp.test",
     {START, REJECTED(400, 1), TO(2, 1), DONE(2), FINISHED}},
    {"long rejections", "partial", RECORD_KEY_DISPOSITION, "delivered",
     {START, REJECTED(100, 240), TO(1, 1), DONE(1), FINISHED}},
    {"late rejection", "partial", RECORD_KEY_DISPOSITION, "rejected",
     {START, TO(100, 1), REJECTED(1, 1), DONE(100), FINISHED}},
    {"many bounces", "partial", RECORD_KEY_DISPOSITION, "delivered",
     {START, TO(130, 1), {"Bounced: DCID 1 MID 5 to RID # - 5.1.0 - ~", 129, 1},
      LINE("Message done DCID 1 MID 5 to RID [129]"), FINISHED}},
    {"long addresses", "partial", RECORD_KEY_DISPOSITION, "delivered",
     {START, TO(60, 240), LINE("Message done DCID 1 MID 5 to RID [59]"), FINISHED}},
    {"the last one bounces", "partial", RECORD_KEY_DISPOSITION, "bounced",
     {START, TO(101, 1), DONE(100), LINE("Bounced: DCID 1 MID 5 to RID 100 - 5.1.0 - no"), FINISHED}},
    {"all get it", "delivered", RECORD_KEY_DISPOSITION, "delivered",
     {START, TO(130, 1), DONE(130), {"MID 5 RID [#] Response 'ok'", 130, 0}, FINISHED}},
    {"one address twice", "partial", RECORD_KEY_DISPOSITION, "bounced",
     {START, {"MID 5 ICID 1 RID # To: <bob@corp.test>", 2, 0}, DONE(1),
      LINE("Bounced: DCID 1 MID 5 to RID 1 - 5.1.0 - no"), FINISHED}},
    /* clang-format on */
};

static void check_record(const struct row *row, const struct message_record *record)
{
    CHECK_OK(message_record_check(record));
    CHECK_SLICE(record->disposition, slice_of(row->disposition));
    CHECK(has(record, row->kind, row->value));
}

/* Neither the order nor folding a part in again changes anything. */
static void check_fold(const struct row *row, const struct harness *first,
                       const struct harness *second)
{
    const struct message_record *one = harness_get(first, 5);
    const struct message_record *other = harness_get(second, 5);
    struct arena arena = {0};
    struct message_record both;
    struct message_record again;
    const struct message_record *pairs[][2] = {
        {other, one}, {&both, one}, {&both, other}, {&both, &both}};
    message_merge(one, other, &arena, &both);
    check_record(row, &both);
    for (size_t i = 0; i < COUNT(pairs); i++) {
        message_merge(pairs[i][0], pairs[i][1], &arena, &again);
        check_same(&again, &both);
    }
    arena_release(&arena);
}

static void test_padding(void **state)
{
    (void)state;
    for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
        check_row(row->name);
        struct harness *whole = read_lines(row->lines, COUNT(row->lines));
        check_record(row, harness_get(whole, 5));
        for (size_t cut = 1; row->lines[cut].count > 0; cut++) {
            struct harness *head = read_lines(row->lines, cut);
            struct harness *tail = read_lines(row->lines + cut, COUNT(row->lines) - cut);
            check_fold(row, head, whole);
            check_fold(row, whole, tail);
            check_fold(row, head, tail);
            harness_destroy(head);
            harness_destroy(tail);
        }
        harness_destroy(whole);
    }
}

static void test_copy_inherits_all(void **state)
{
    (void)state;
    for (unsigned count = 10; count < 30; count++) {
        const struct lines lines[] = {START,
                                      TO(2, 1),
                                      LINKS(count, 900),
                                      VIRUS,
                                      PHISHING,
                                      LINE("MID 5 rewritten to MID 6 by antivirus"),
                                      {"MID 6 ICID 0 RID # To: <u#@corp.test>", 2, 0},
                                      LINE("Message done DCID 1 MID 6 to RID [0, 1]"),
                                      FINISHED};
        struct harness *harness = read_lines(lines, COUNT(lines));
        const struct message_record *copy = harness_get(harness, 6);
        CHECK(record_is_replaced(harness_get(harness, 5)));
        CHECK_U64(copy->observables.count, harness_get(harness, 5)->observables.count);
        CHECK_U64(copy->recipients.count, 2);
        CHECK(has(copy, RECORD_KEY_VERDICT, "virus") && has(copy, RECORD_KEY_DOMAIN, "z.example"));
        CHECK_SLICE(copy->disposition, slice_of("delivered"));
        harness_destroy(harness);
    }
}

static void test_kept_recipient_counts(void **state)
{
    (void)state;
    const struct lines lines[] = {START,
                                  REJECTED(99, 1),
                                  TO(2, 1),
                                  LINE("MID 5 was split creating MID 6 due to a policy for "
                                       "following recipients: u00@corp.test"),
                                  LINE("MID 5 quarantined to \"Virus\" (x)"),
                                  FINISHED};
    struct harness *harness = read_lines(lines, COUNT(lines));
    CHECK(!record_is_replaced(harness_get(harness, 5)));
    CHECK_SLICE(harness_get(harness, 5)->disposition, slice_of("quarantined"));
    harness_destroy(harness);
}

/* What is kept beyond the limits still fits a body. */
static void test_all_at_once(void **state)
{
    (void)state;
    const struct lines lines[] = {START,
                                  {"MID 5 attachment '=?utf-8?Q?#~?='", 32, 240},
                                  TO(100, 300),
                                  {"Bounced: DCID # MID 5 to RID # - ~", 100, 300},
                                  {"MID 5 Subject '=?utf-8?Q?~?='", 1, 1000},
                                  {"MID 5 Message-ID '<~>'", 1, 990},
                                  LINKS(9, 2000),
                                  PHISHING,
                                  VIRUS,
                                  MALWARE,
                                  DONE(1),
                                  FINISHED};
    struct harness *harness = read_lines(lines, COUNT(lines));
    const struct message_record *record = harness_get(harness, 5);
    struct buffer bytes = {0};
    CHECK_OK(codec_encode(&message_record_codec, CODEC_NAMES, record, &bytes));
    CHECK(bytes.size <= RECORD_BODY_SIZE_MAX);
    CHECK(record->cut && record->complete && record->subject.size > 0);
    CHECK(has(record, RECORD_KEY_VERDICT, "virus") && has(record, RECORD_KEY_SHA256, DIGEST));
    CHECK_SLICE(record->disposition, slice_of("partial"));
    buffer_release(&bytes);
    harness_destroy(harness);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_padding),
        cmocka_unit_test(test_copy_inherits_all),
        cmocka_unit_test(test_kept_recipient_counts),
        cmocka_unit_test(test_all_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
