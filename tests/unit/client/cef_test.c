/*
 * Consolidated event logs: one line, one message, in the words of several releases.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cef_line.h"
#include "input.h"
#include "mail_logs_harness.h"
#include "merge_harness.h"
#include "time_zone.h"

#define DIGEST "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define HEAD(release)                                                                              \
    "CEF:0|Cisco|C100V Secure Email Gateway Virtual|" release                                      \
    "|ESA_CONSOLIDATED_LOG_EVENT|Consolidated Log Event|5|deviceExternalId=0A1B ESAMID=5 "         \
    "ESAICID=7 "

/* The options give the zone of the process, which use_utc() sets. */
static void read_cef(struct harness *harness, const char *text, size_t chunk_size)
{
    static const struct mail_logs_options options = {.zones.others.rank = MAIL_ZONE_OVER_HEADER,
                                                     .year = 2025};
    struct slice bytes = slice_of(text);
    struct input *input = NULL;
    static const struct input_start start = {.format = INPUT_CEF};
    CHECK_OK(input_create(&start, &options, harness, harness_on_record, &input));
    for (size_t at = 0; at < bytes.size; at += chunk_size) {
        size_t size = bytes.size - at < chunk_size ? bytes.size - at : chunk_size;
        CHECK_OK(input_read(input, (struct slice){.data = text + at, .size = size}));
    }
    CHECK_OK(input_finish(input));
    harness->counts = *input_counts(input);
    input_destroy(input);
}

static const char whole_line[] =
    HEAD("15.0.0-104") "ESADCID=9 ESAASVerdict=POSITIVE ESAAVVerdict=NOT_EVALUATED end=Mon Mar  2 "
                       "10:00:05 2020 "
                       "ESAAttachmentDetails={'a, b.pdf': {'AMP': {'Verdict': ['FILE UNKNOWN'], "
                       "'fileHash': ['" DIGEST "']}}, \"it's.txt\": {'BodyScanner': {}}} "
                       "ESAFriendlyFrom=Ann Lee <ann@brand.example> "
                       "start=Mon Mar 2 10:00:01 2020 deviceDirection=0 ESAMailFlowPolicy=ACCEPT "
                       "suser=bounce@mailer.example cs1Label=MailPolicy cs1=For all act=DELIVERED "
                       "cs4Label=ExternalMsgID cs4='<1\\\\=2@mailer.example>' ESAMsgSize=2069 "
                       "duser=bob@corp.test;eve@corp.test cfp1Label=SBRSScore cfp1=not enabled "
                       "shost=unknown "
                       "ESASenderGroup=UNKNOWNLIST src=203.0.113.7 msg='x=1 and "
                       "\\=?UTF-8?Q?caf\\=C3\\=A9?\\=' "
                       "ESAURLDetails={'https://short.example/x': {'ExpandedUrl': "
                       "'https://long.example/y'}, "
                       "'www.bare.example': {}}\n";

static bool has_observable(const struct message_record *record, const char *value)
{
    for (size_t i = 0; i < record->observables.count; i++) {
        if (slice_equal(record->observables.items[i].value, slice_of(value))) {
            return true;
        }
    }
    return false;
}

static void test_whole_line(void **state)
{
    (void)state;
    static const char *const observables[] = {
        "203.0.113.7",  "mailer.example", "brand.example",    DIGEST, "https://short.example/x",
        "long.example", "short.example",  "www.bare.example",
    };
    for (size_t chunk_size = 1; chunk_size < sizeof(whole_line); chunk_size += 97) {
        struct harness *harness = harness_create();
        read_cef(harness, whole_line, chunk_size);
        const struct message_record *record = harness_get(harness, 5);
        const struct message_outcome *outcomes = record->outcomes.items;
        const struct message_attachment *files = record->attachments.items;
        CHECK(record->complete);
        CHECK_SLICE(record->serial, slice_of("0A1B"));
        CHECK_SLICE(record->disposition, slice_of("delivered"));
        CHECK_SLICE(record->sender, slice_of("bounce@mailer.example"));
        CHECK_SLICE(record->from, slice_of("Ann Lee <ann@brand.example>"));
        CHECK_SLICE(record->subject, slice_of("x=1 and caf\xC3\xA9"));
        CHECK_SLICE(record->message_id, slice_of("<1=2@mailer.example>"));
        CHECK_SLICE(record->policy, slice_of("For all"));
        CHECK_SLICE(record->direction, slice_of("incoming"));
        CHECK_SLICE(record->sbrs, slice_of("not enabled"));
        CHECK_SLICE(record->sender_host, slice_of(NULL));
        CHECK_U64(record->start_ms, UINT64_C(1583143201000));
        CHECK_U64(record->last_ms, UINT64_C(1583143205000));
        CHECK_U64(record->size, 2069);
        CHECK_U64(record->outcomes.count, 2);
        CHECK_SLICE(outcomes[1].recipient, slice_of("eve@corp.test"));
        CHECK_SLICE(outcomes[1].disposition, slice_of("delivered"));
        CHECK_U64(record->attachments.count, 2);
        CHECK_SLICE(files[0].name, slice_of("a, b.pdf"));
        CHECK_SLICE(files[0].sha256, slice_of(DIGEST));
        CHECK_SLICE(files[1].name, slice_of("it's.txt"));
        for (size_t i = 0; i < sizeof(observables) / sizeof(observables[0]); i++) {
            check_row(observables[i]);
            CHECK(has_observable(record, observables[i]));
        }
        harness_destroy(harness);
    }
}

static void test_outcomes(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"act=QUARANTINED ESAFinalActionDetails=To POLICY", "quarantined"},
        {"act=DQ", "quarantined"},
        {"act=BOUNCED", "bounced"},
        {"act=DROPPED ESAFinalActionDetails=By content filter", "dropped"},
        {"act=ABORTED", "aborted"},
        {"ESAStatus=QUEUED", "pending"},
        {"act=SOMETHING NEW", "finished"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct buffer text = {0};
        struct harness *harness = harness_create();
        check_row(rows[i][0]);
        CHECK(buffer_try_print(
                  &text,
                  HEAD("14.0.0-657") "endTime=Mon Mar  2 10:00:05 2020 duser=b@corp.test "
                                     "%s\n",
                  rows[i][0]) &&
              buffer_try_append(&text, "", 1));
        read_cef(harness, text.data, 64);
        CHECK_SLICE(harness_get(harness, 5)->disposition, slice_of(rows[i][1]));
        buffer_release(&text);
        harness_destroy(harness);
    }
}

/* Both logs tell of one message: one story, with what only one of them knows. */
static void test_with_mail_logs(void **state)
{
    (void)state;
    static const struct mail_logs_options options = {.serial = "0A1B",
                                                     .zones.others.rank = MAIL_ZONE_OVER_HEADER};
    struct harness *harness = harness_create();
    struct message_record whole;
    struct arena arena = {0};
    read_cef(harness, whole_line, 100);
    harness_read(harness, &options,
                 slice_of("Mon Mar  2 10:00:01 2020 Info: Start MID 5 ICID 7\n"
                          "Mon Mar  2 10:00:01 2020 Info: MID 5 ICID 7 RID 0 To: <bob@corp.test>\n"
                          "Mon Mar  2 10:00:01 2020 Info: MID 5 ICID 7 RID 1 To: <eve@corp.test>\n"
                          "Mon Mar  2 10:00:05 2020 Info: Message done DCID 9 MID 5 to RID [0]\n"
                          "Mon Mar  2 10:00:05 2020 Info: MID 5 RID [0] Response 'ok'\n"
                          "Mon Mar  2 10:00:05 2020 Info: Message finished MID 5 done\n"),
                 50);
    CHECK_U64(harness->count, 2);
    const struct message_record *cef = &harness->records[0].record;
    const struct message_record *log = &harness->records[1].record;
    CHECK(cef->revision != log->revision);
    CHECK(message_continues(log, cef) && message_continues(cef, log));
    message_merge(cef, log, &arena, &whole);
    const struct message_outcome *outcomes = whole.outcomes.items;
    CHECK_U64(whole.outcomes.count, 2);
    CHECK_SLICE(outcomes[0].response, slice_of("ok"));
    CHECK_SLICE(whole.from, slice_of("Ann Lee <ann@brand.example>"));
    arena_release(&arena);
    harness_destroy(harness);
}

static void test_a_bounce_outlives_delivered(void **state)
{
    (void)state;
    static const struct mail_logs_options options = {.serial = "0A1B",
                                                     .zones.others.rank = MAIL_ZONE_OVER_HEADER};
    struct harness *harness = harness_create();
    struct arena arena = {0};
    read_cef(harness,
             HEAD("15.0.0-104") "end=Mon Mar  2 10:00:05 2020 act=DELIVERED "
                                "duser=bob@corp.test;eve@corp.test\n",
             100);
    harness_read(harness, &options,
                 slice_of("Mon Mar  2 10:00:01 2020 Info: MID 5 ICID 7 RID 1 To: <eve@corp.test>\n"
                          "Mon Mar  2 10:00:04 2020 Info: Bounced: DCID 9 MID 5 to RID 1 - gone\n"),
                 50);
    for (size_t first = 0; first < 2; first++) {
        struct message_record whole;
        message_merge(&harness->records[first].record, &harness->records[1 - first].record, &arena,
                      &whole);
        CHECK_SLICE(whole.disposition, slice_of("partial"));
        CHECK_SLICE(whole.response, slice_of("gone"));
    }
    arena_release(&arena);
    harness_destroy(harness);
}

static size_t count_attachments(struct slice text)
{
    static struct cef_line line;
    struct cef_entry entry;
    size_t files = 0;
    if (cef_line_parse(text, &line)) {
        struct slice rest = cef_value(&line, "ESAAttachmentDetails", NULL);
        while (cef_entry_next(&rest, &entry)) {
            files++;
        }
    }
    return files;
}

/* Every beginning of a line is read without harm, and none is more than the whole. */
static void test_cut_lines(void **state)
{
    (void)state;
    for (size_t size = 0; size < sizeof(whole_line) - 1; size++) {
        struct slice text = {.data = whole_line, .size = size};
        CHECK(count_attachments(text) <= 2);
    }
}

static int use_utc(void **state)
{
    (void)state;
    CHECK_OK(time_zone_set("UTC"));
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_whole_line),     cmocka_unit_test(test_outcomes),
        cmocka_unit_test(test_with_mail_logs), cmocka_unit_test(test_a_bounce_outlives_delivered),
        cmocka_unit_test(test_cut_lines),
    };
    return cmocka_run_group_tests(tests, use_utc, NULL);
}
