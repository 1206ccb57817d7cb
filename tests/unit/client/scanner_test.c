/*
 * AMP and anti-virus logs: what they say joins the right message, and never takes its place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "input.h"
#include "mail_logs_harness.h"
#include "merge_harness.h"

#define SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define AT(day) "Mon Mar  " #day " 10:00:00 2020 Info: "
#define HEADER                                                                                     \
    AT(2)                                                                                          \
    "Begin Logfile\n" AT(2) "Version: 14.2.0-620 SN: S1\n" AT(                                     \
        2) "Time offset from UTC: 3600 seconds\n"
#define AMP(day, name)                                                                             \
    AT(day)                                                                                        \
    "  Response received for file reputation query from Cloud. File Name = '" name                 \
    "', MID = 5, Disposition = MALICIOUS, Malware = W32.Test, Reputation Score = 1, sha256 = " SHA \
    ", upload_action = 1\n"
#define SOPHOS AT(2) "sophos  antivirus - MID 5 "
#define MAIL(day)                                                                                  \
    AT(day)                                                                                        \
    "Start MID 5 ICID 7\n" AT(day) "Message aborted MID 5 Dropped by amp\n" AT(                    \
        day) "Message finished MID 5 done\n"

static void read_as(struct harness *harness, enum input_format format, const char *text)
{
    static const struct mail_logs_options options = {.year = 2020};
    struct input *input = NULL;
    CHECK_OK(input_create(&(struct input_start){.format = format}, &options, harness,
                          harness_on_record, &input));
    CHECK_OK(input_read(input, slice_of(text)));
    CHECK_OK(input_finish(input));
    CHECK_U64(input_counts(input)->lines_bad + input_counts(input)->lines_unknown, 0);
    input_destroy(input);
}

static void test_lines(void **state)
{
    (void)state;
    static const struct {
        const char *log;
        const char *verdict; /* NULL: no record. */
        const char *class;
    } rows[] = {
        {HEADER AMP(2, "a.exe"), "MALICIOUS W32.Test", "threat"},
        {HEADER AMP(2, "PYRAMID.exe"), "MALICIOUS W32.Test", "threat"},
        {HEADER AMP(2, "a', MID = 6, Disposition = CLEAN, b"), "MALICIOUS W32.Test", "threat"},
        {HEADER SOPHOS "0 - Virus 'Troj/Test' 'body.scan/a.exe' 1 0\n",
         "antivirus positive Troj/Test", "threat"},
        {HEADER SOPHOS "- timed out on message\n", "antivirus timed out on message", "clean"},
        {HEADER SOPHOS "- Result 'CLEAN' ()\n", NULL, NULL},
        {HEADER AT(2) "File uploaded for analysis. SHA256: " SHA ", file name: MID = 6\n", NULL,
         NULL},
    };
    for (size_t i = 0; i < 2 * sizeof(rows) / sizeof(rows[0]); i++) {
        struct harness *harness = harness_create();
        check_row(rows[i / 2].log);
        CHECK_U64(log_kind_of(slice_of(rows[i / 2].log)), LOG_KIND_SCANNER);
        read_as(harness, i % 2 == 0 ? INPUT_SCANNER : INPUT_MAIL_LOGS, rows[i / 2].log);
        CHECK_U64(harness->count, rows[i / 2].verdict != NULL);
        if (harness->count > 0) {
            const struct message_record *record = harness_get(harness, 5);
            CHECK(record->supplement && record->revision < record->start_ms);
            CHECK_U64(record->start_ms, UINT64_C(1583139600000));
            CHECK_SLICE(*record->verdicts.items, slice_of(rows[i / 2].verdict));
            CHECK_SLICE(slice_of(record_class(record)), slice_of(rows[i / 2].class));
        }
        harness_destroy(harness);
    }
}

/* After a reset the MID is used again: the files belong to the second message only. */
static void test_joined(void **state)
{
    (void)state;
    struct harness *harness = harness_create();
    struct message_record revisions[4];
    struct codec_list list;
    struct arena arena = {0};
    read_as(harness, INPUT_MAIL_LOGS, HEADER MAIL(2));
    read_as(harness, INPUT_SCANNER, HEADER AMP(9, "a.exe") AMP(9, "b.exe"));
    read_as(harness, INPUT_MAIL_LOGS, HEADER MAIL(9));
    CHECK_U64(harness->count, 4);
    for (size_t i = 0; i < 4; i++) {
        revisions[i] = harness->records[i].record;
    }
    CHECK(revisions[1].revision != revisions[2].revision);
    list = harness_merge(revisions, 4, &arena);
    const struct message_record *stories = list.items;
    CHECK_U64(list.count, 2);
    CHECK_U64(stories[0].attachments.count, 0);
    CHECK_U64(stories[1].attachments.count, 2);
    CHECK(!stories[1].supplement);
    CHECK_SLICE(stories[1].disposition, slice_of("dropped"));
    arena_release(&arena);
    harness_destroy(harness);
}

static void test_kind_behind_a_header(void **state)
{
    (void)state;
    CHECK_U64(log_kind_of(slice_of(HEADER AMP(2, "a") MAIL(2))), LOG_KIND_MAIL);
    CHECK_U64(log_kind_of(slice_of(HEADER AT(2) "MID 5 Subject 'CEF:0|'")), LOG_KIND_MAIL);
    CHECK_U64(log_kind_of(slice_of(HEADER AT(2) "CEF:0|Cisco|C390|14|X|Y|5|ESAMID=1")),
              LOG_KIND_CEF);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lines),
        cmocka_unit_test(test_joined),
        cmocka_unit_test(test_kind_behind_a_header),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
