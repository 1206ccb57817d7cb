/*
 * Rare shapes of lines, and lines that a syslog relay has changed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/units.h"
#include "input.h"
#include "mail_logs_harness.h"
#include "time_zone.h"

#define AT "Tue Jun  3 10:00:00 2025 Info: "
#define AT_MS UINT64_C(1748944800000)
#define NEW                                                                                        \
    AT "New SMTP ICID 7 interface D (192.0.2.1) address 203.0.113.4 reverse dns host a.example\n"
#define START NEW AT "Start MID 5 ICID 7\n" AT "MID 5 ICID 7 From: <ann@example.org>\n"
#define HARVEST                                                                                    \
    AT "Dropping connection due to potential Directory Harvest Attack from host=('203.0.113.4', "  \
       "None), dhap_limit=25"
#define ABORTED AT "Message aborted MID 5 Receiving aborted\n" AT "Message finished MID 5 aborted\n"
#define EVENT "0|Cisco|C1|15|ESA_CONSOLIDATED_LOG_EVENT|Event|5|ESAMID=5 suser=ann@example.org"
#define APACHE "192.0.2.6 \"ann\" - [03/Jun/2025:12:00:00 +0200] "
#define APACHE_END                                                                                 \
    " 200 812 TCP_MISS:DIRECT 31 DEFAULT_CASE_12-Staff-Office-NONE-NONE-NONE <IW_comp,4.1> -"

/* What the first record has. NULL or 0: not compared. */
static const struct row {
    const char *name;
    const char *log;
    enum input_format format;
    bool forces_zone;
    size_t more_count; /* Records besides the first. */
    const char *disposition;
    const char *response;
    const char *sender;
    const char *sender_host;
    const char *subject;
    const char *verdict;
    const char *url;
    uint64_t start_ms;
} rows[] = {
    {"a scanning error",
     START AT "MID 5: scanning error (name='a.pdf', type=document/pdf): failed\n",
     .verdict = "not scanned: scanning error (name='a.pdf', type=document/pdf): failed"},
    {"a bounce log",
     AT "Bounced: DCID 7 MID 5 From:<ann@example.org> To:<b@example.net> RID 0 - 5.1.0 - why\n",
     .disposition = "bounced", .sender = "ann@example.org", .response = "5.1.0 - why"},
    {"a short bounce",
     AT "Bounced: 5:0 From:<ann@example.org> To:<b@example.net> Reason: 5.1.0 - why\n",
     .disposition = "bounced", .sender = "ann@example.org", .response = "5.1.0 - why"},
    {"a short delay",
     AT "Delayed: 5:1 From:<ann@example.org> To:<b@example.net> Reason: 4.1.0 - busy\n",
     .disposition = "pending", .sender = "ann@example.org"},
    {"too many connections",
     NEW AT
     "System limit reached: connection limit for IP 203.0.113.4 on listener L ICID 7: max: 9\n",
     .disposition = "rejected",
     .response = "connection limit for IP 203.0.113.4 on listener L ICID 7: max: 9"},
    {"a harvest", START HARVEST ", ICID 7\n" ABORTED, .disposition = "rejected",
     .response = "potential Directory Harvest Attack", .sender = "ann@example.org"},
    {"a harvest without ICID", START HARVEST "\n" ABORTED, .disposition = "rejected",
     .response = "potential Directory Harvest Attack", .sender = "ann@example.org"},
    {"encryption",
     START AT "MID 5 ICID 7 RID 0 To: <b@example.net>\n" AT "MID 5 enqueued for PXE encryption\n" AT
              "Start MID 6 ICID 0\n" AT
              "MID 6 was generated based on MID 5 by PXE encryption filter 'f'\n" AT
              "Message finished MID 5 done\n",
     .more_count = 1, .disposition = "split"},
    {"two senders",
     NEW AT "ICID 7 Address: <a@x.invalid> sender rejected, no domain\n" AT
            "ICID 7 Address: <b@x.invalid> sender rejected, no domain\n",
     .more_count = 1, .disposition = "rejected", .sender = "a@x.invalid"},
    {"one sender twice",
     NEW AT "ICID 7 Address: <a@x.invalid> sender rejected, no domain\n" AT
            "ICID 7 Address: <a@x.invalid> sender rejected, no domain\n",
     .sender = "a@x.invalid"},
    {"DNS in capitals",
     AT
     "New SMTP ICID 7 interface D (192.0.2.1) address 203.0.113.4 reverse DNS host a.example\n" AT
     "Start MID 5 ICID 7\n",
     .sender_host = "a.example"},
    {"a quote without partner", START AT "MID 5 Subject 'Tis the season\n",
     .subject = "'Tis the season"},
    {"a quoted beginning", START AT "MID 5 Subject \"Tosca\" tonight\n",
     .subject = "\"Tosca\" tonight"},
    {"a request without quotes", APACHE "GET http://a.example/" APACHE_END, INPUT_ACCESS,
     .url = "http://a.example/", .start_ms = AT_MS},
    {"the same with a version",
     "Jun  3 10:00:00 wsa log[7]: " APACHE "GET http://a.example/ HTTP/1.1" APACHE_END,
     INPUT_ACCESS, .url = "http://a.example/"},
    {"CEF as a tag", "2025-06-03T10:00:00+00:00 esa1 CEF: " EVENT, INPUT_CEF,
     .sender = "ann@example.org", .start_ms = AT_MS},
    {"CEF as an application", "<14>1 2025-06-03T10:00:00Z esa1 CEF - - - " EVENT, INPUT_CEF,
     .sender = "ann@example.org", .start_ms = AT_MS},
    {"CEF without its tag", "2025-06-03T10:00:00Z esa1 -: " EVENT, INPUT_CEF,
     .sender = "ann@example.org"},
    {"a relay's zone", "2025-06-03T12:00:00+00:00 esa1 log: Info: Start MID 5 ICID 7",
     .start_ms = AT_MS + 2 * HOUR_MS},
    {"a forced zone", "2025-06-03T12:00:00-04:00 esa1 log: Info: Start MID 5 ICID 7",
     .forces_zone = true, .start_ms = AT_MS},
    {"a forced zone, and two times",
     "2025-06-03T10:00:09Z esa1 log: Tue Jun  3 12:00:00 2025 Info: Start MID 5 ICID 7",
     .forces_zone = true, .start_ms = AT_MS},
    {"a forced zone for CEF", "2025-06-03T12:00:00+00:00 esa1 CEF: " EVENT, INPUT_CEF,
     .forces_zone = true, .start_ms = AT_MS},
};
#define ROW_COUNT (sizeof rows / sizeof rows[0])

static struct mail_logs_counts read_log(const struct row *row, struct harness *harness)
{
    const struct input_start start = {.format = row->format};
    const struct mail_logs_options options = {
        .serial = "S",
        .zones.others.rank = row->forces_zone ? MAIL_ZONE_FORCED : MAIL_ZONE_OVER_HEADER};
    struct input *input = NULL;
    CHECK_OK(time_zone_set("+02:00"));
    CHECK_OK(input_create(&start, &options, harness, harness_on_record, &input));
    CHECK_OK(input_read(input, slice_of(row->log)));
    CHECK_OK(input_finish(input));
    const struct mail_logs_counts counts = *input_counts(input);
    input_destroy(input);
    return counts;
}

static void check_text(struct slice found, const char *expected)
{
    if (expected != NULL) {
        CHECK_SLICE(found, slice_of(expected));
    }
}

static void test_shapes(void **state)
{
    (void)state;
    for (const struct row *row = rows; row < rows + ROW_COUNT; row++) {
        struct harness *harness = harness_create();
        const struct message_record *record = &harness->records[0].record;
        check_row(row->name);
        const struct mail_logs_counts counts = read_log(row, harness);
        CHECK_U64(counts.lines_bad + counts.lines_unknown, 0);
        CHECK_U64(harness->count, 1 + row->more_count);
        CHECK(row->format == INPUT_ACCESS ||
              log_kind_of(slice_of(row->log)) == input_format_kind(row->format));
        check_text(record->disposition, row->disposition);
        check_text(record->response, row->response);
        check_text(record->sender, row->sender);
        check_text(record->sender_host, row->sender_host);
        check_text(record->subject, row->subject);
        check_text(record->request.url, row->url);
        check_text(record->verdicts.count > 0 ? *record->verdicts.items : slice_of(""),
                   row->verdict);
        CHECK_U64(row->start_ms == 0 ? 0 : record->start_ms, row->start_ms);
        harness_destroy(harness);
    }
}

/* Read as Squid style, it would lose its threat. */
static void test_unnamed_fields(void **state)
{
    (void)state;
    const struct row row = {.format = INPUT_ACCESS,
                            .log = "1748944800.250 9 - 192.0.2.6 TCP_MISS/200 87 GET "
                                   "http://a.example/ 198.51.100.8 a.exe \"ann\" a/b "
                                   "MONITOR_AMP_RESP_12-Staff-Office-NONE-NONE-NONE IW_comp -6.9 1 "
                                   "- - - - 37 \"W32.Example\" 33 0"};
    struct harness *harness = harness_create();
    CHECK_U64(read_log(&row, harness).lines_no_fields, 1);
    CHECK_U64(harness->count, 0);
    harness_destroy(harness);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_shapes),
                                       cmocka_unit_test(test_unnamed_fields)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
