/*
 * From a log line to its class and its sighting: strangers do not decide the one, and secrets stay out of the other.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "input.h"
#include "mail_logs_harness.h"
#include "merge_harness.h"
#include "protocol/sighting.h"
#include "text_scan.h"
#include "time_zone.h"

#define SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define AT "Mon Mar  2 10:00:00 2020 Info: "
#define MID AT "MID 5 "
#define CEF                                                                                        \
    "CEF:0|Cisco|C1|15|ESA_CONSOLIDATED_LOG_EVENT|Event|5|ESAMID=5 end=Mon Mar  2 10:00:05 2020 "
#define WEB(result, url) "1583143200.123 9 192.0.2.7 " result " 5 GET " url " - DIRECT/a.example "
#define GET WEB("TCP_MISS/200", "http://a.example/path")
#define TAG "-Staff-Office-NONE-NONE-NONE-Group "
#define TEN "-,-,-,-,-,-,-,-,-,-,"
#define AMP(name)                                                                                  \
    "BLOCK_AMP_RESP_12" TAG "<\"IW_x\",ns," TEN TEN TEN "37,\"W32.Test\",33,0,\"" name "\",\"" SHA \
    "\",-> -"
#define RFC_5424 "<166>1 2020-03-02T10:00:00Z Zeus log - - [meta a=\"b c\" d=\"e\"] \xEF\xBB\xBF"

static const struct row {
    const char *name;
    const char *log;
    const char *class; /* NULL: no record. */
    const char *sent;
    const char *not_sent;
    uint64_t omitted;
    enum input_format format;
    bool skip_allowed;
} rows[] = {
    {"password in a request", WEB("TCP_MISS/200", "ftp://ann:hunter2@a.example/b@c"), "clean",
     "\"ftp://a.example/b@c\"", "hunter2", .format = INPUT_ACCESS},
    {"password in a link", MID "URL http://ann:x@hunter2@a.example/b has reputation 0.0", "clean",
     "URL http://a.example/b has", "hunter2", .format = INPUT_MAIL_LOGS},
    {"password in a cut verdict",
     MID "URL http://ann.lee:hunter2" SHA SHA SHA SHA "@a.example/ has", "clean",
     "http://a.example/", "hunter2", .format = INPUT_MAIL_LOGS},
    {"password in a feed's verdict",
     MID "Threat feeds source 'a b' detected malicious URL: 'http://ann:hunter2@a.example/'",
     "threat", "http://a.example/", "hunter2", .format = INPUT_MAIL_LOGS},
    {"internal link in a verdict", MID "URL http://wiki.internal/a has reputation 0.0", "clean",
     "has reputation", "wiki", SIGHTING_OMIT_INTERNAL, .format = INPUT_MAIL_LOGS},
    {"recipient in a remediation",
     MID "was processed with 'Delete' remedial action for 'bob@a.example'", "clean", NULL, "bob@",
     SIGHTING_OMIT_RECIPIENTS, .format = INPUT_MAIL_LOGS},
    {"omit web-urls", GET, "clean", "\"a.example\"", "path", SIGHTING_OMIT_WEB_URLS,
     .format = INPUT_ACCESS},
    {"web-urls spares mail", MID "URL http://a.example/b has", "clean", "\"http://a.example/b\"",
     NULL, SIGHTING_OMIT_WEB_URLS, .format = INPUT_MAIL_LOGS},
    {"login", WEB("TCP_DENIED/407", "http://a.example/"), "refused", "login required", "resolution",
     .format = INPUT_ACCESS},
    {"transparent login", WEB("TCP_DENIED/401", "http://a.example/"), "refused", "login required",
     "resolution", .format = INPUT_ACCESS},
    {"denied", WEB("TCP_DENIED/403", "http://a.example/"), "refused", "blocked",
     .format = INPUT_ACCESS},
    {"malware let through", GET "- MONITOR_AMW_RESP_11" TAG "<IW_infr,ns,24,\"Trojan-X\",0>",
     "threat", "Trojan-X", "AMP", .format = INPUT_ACCESS, .skip_allowed = true},
    {"malware without a name", GET "- MONITOR_AMW_RESP_11" TAG, "threat", "allowed",
     .format = INPUT_ACCESS, .skip_allowed = true},
    {"content type as a decision", GET "BLOCK_AMW" TAG "DEFAULT_CASE_11" TAG "<IW_infr,ns>",
     "clean", "allowed", .format = INPUT_ACCESS},
    {"quote in a content type", GET "\"text/html " AMP("a"), "threat", SHA, .format = INPUT_ACCESS},
    {"bracket in a file name", GET "- " AMP("a\"> .exe"), "threat", SHA, .format = INPUT_ACCESS},
    {"comma in a file name", GET "- " AMP("a\",b.exe"), "threat", SHA, .format = INPUT_ACCESS},
    {"verdict in a file name", GET "- " AMP("a\",\"-\",0,0,\"b"), "threat", "W32.Test",
     .format = INPUT_ACCESS},
    {"file named like a digest",
     GET "- DEFAULT_CASE_11" TAG "<IW_x,ns,0,\"-\",0,0,0,0,\"" SHA "\",->", "clean", NULL, SHA,
     .format = INPUT_ACCESS},
    {"file name", AT "sophos  antivirus - MID 5 0 - Error - 'bad' 'body.scan/Phishing course.rar'",
     "clean", "Error", "course", .format = INPUT_MAIL_LOGS},
    {"link", MID "URL marketing://a.example/MALICIOUS has reputation 0.0", "clean",
     .format = INPUT_MAIL_LOGS},
    {"link's category", MID "URL http://a.example/marketing has category Phishing matched",
     "threat", .format = INPUT_MAIL_LOGS},
    {"sender", MID "SPF: mailfrom identity marketing@a.example Pass", "clean",
     .format = INPUT_MAIL_LOGS},
    {"logged subject", MID "Custom Log Entry: antivirus positive", "clean",
     .format = INPUT_MAIL_LOGS},
    {"domain hides a threat",
     MID "SDR: Consolidated Sender Threat Level: Untrusted, Threat Category: Phishing, Suspected "
         "Domain(s) : marketing.example",
     "threat", .format = INPUT_MAIL_LOGS},
    {"field in a subject", CEF "msg='a\\' ESAAVVerdict=POSITIVE ESAXX=' ESAAVVerdict=NEGATIVE",
     "clean", "anti-virus: NEGATIVE", .format = INPUT_CEF},
    {"field in a file name",
     CEF "ESAAttachmentDetails={'a} act=DROPPED ESAXX=': {}} act=DELIVERED duser=b@c.example",
     "clean", "allowed", .format = INPUT_CEF},
    {"open quote hides nothing", CEF "ESAFriendlyFrom='a ESAAVVerdict=POSITIVE cs1=b' msg='c",
     "threat", .format = INPUT_CEF},
    {"escaped equals signs",
     CEF "suser=SRS0\\=a@a.example duser=b\\=c@a.example ESAURLDetails={'http://a.example/?a\\=b': "
         "{}} ESAAttachmentDetails={'a\\=b': {}}",
     "clean", "http://a.example/?a=b", "\\", .format = INPUT_CEF},
    {"event in a subject", MID "Subject '" CEF "act=DROPPED'", .format = INPUT_CEF},
    {"request in a subject", MID "Subject 'a Zeus " GET "'", .format = INPUT_ACCESS},
    {"RFC 5424 in a mail log", RFC_5424 "Info: MID 5 antivirus positive", "threat", "appliance: S2",
     .format = INPUT_MAIL_LOGS},
    {"RFC 5424 in an access log", RFC_5424 GET, "clean", "appliance: S2", .format = INPUT_ACCESS},
    {"host that begins like a zone", "2020-03-02T10:00:00 Zeus log: Info: MID 5 antivirus positive",
     "threat", "2020-03-02T10", .format = INPUT_MAIL_LOGS},
};
#define ROW_COUNT (sizeof rows / sizeof rows[0])

static void read_log(struct harness *harness, const struct row *row, struct slice log)
{
    const struct mail_serial zeus = {slice_of("Zeus"), slice_of("S2")};
    const struct mail_logs_options options = {.serial = "S1",
                                              .serials = &zeus,
                                              .serial_count = 1,
                                              .zones.others.rank = MAIL_ZONE_OVER_HEADER,
                                              .skip_allowed = row->skip_allowed};
    struct input *input = NULL;
    CHECK_OK(input_create(&(struct input_start){.format = row->format}, &options, harness,
                          harness_on_record, &input));
    CHECK_OK(input_read(input, log));
    CHECK_OK(input_read(input, slice_of("\n")));
    CHECK_OK(input_finish(input));
    input_destroy(input);
}

static void check_sighting(const struct row *row, const struct message_record *record)
{
    const struct sighting_key key = {
        .cluster_id = slice_of("c"), .serial = record->serial, .id = slice_of("1")};
    struct buffer json = {0};
    CHECK_OK(sighting_write_message(&key, &(struct sighting_options){.omitted = row->omitted},
                                    record, &json));
    CHECK(row->sent == NULL || slice_has(buffer_slice(&json), row->sent));
    CHECK(row->not_sent == NULL || !slice_has(buffer_slice(&json), row->not_sent));
    buffer_release(&json);
}

static void test_row(void **state)
{
    const struct row *row = *state;
    struct harness *harness = harness_create();
    read_log(harness, row, slice_of(row->log));
    CHECK_U64(harness->count, row->class != NULL);
    if (row->class != NULL) {
        CHECK_SLICE(slice_of(record_class(&harness->records[0].record)), slice_of(row->class));
        check_sighting(row, &harness->records[0].record);
    }
    harness_destroy(harness);
}

static void test_stored_password(void **state)
{
    (void)state;
    struct record_observable url = {.type = slice_of("url"),
                                    .value = slice_of("http://ann:hunter2@a.example/")};
    struct harness *harness = harness_create();
    read_log(harness, &(struct row){.format = INPUT_MAIL_LOGS}, slice_of(MID "Subject 'a'"));
    struct message_record record = *harness_get(harness, 5);
    record.observables = (union list_of_record_observable){{&url, 1}};
    CHECK_OK(message_record_check(&record)); /* As 0.1.0 submits it. */
    check_sighting(&(struct row){.sent = "http://a.example/", .not_sent = "hunter2"}, &record);
    harness_destroy(harness);
}

/* Not in the message, not in one that is made of it, and not when revisions are folded. */
static void test_links_crowd_out_no_threat(void **state)
{
    (void)state;
    struct harness *harness = harness_create();
    struct buffer log = {0};
    struct arena arena = {0};
    struct message_record whole;
    for (unsigned i = 0; i < 2000; i++) {
        CHECK(buffer_try_print(&log, MID "URL http://a.example/%u has reputation 0.0\n", i));
    }
    CHECK(buffer_try_print(&log, MID "antivirus positive '" SHA SHA "'\n" MID
                                     "rewritten to MID 6 by antivirus"));
    read_log(harness, &(struct row){.format = INPUT_MAIL_LOGS}, buffer_slice(&log));
    struct message_record later = *harness_get(harness, 5);
    CHECK_SLICE(slice_of(record_class(&later)), slice_of("threat"));
    CHECK_SLICE(slice_of(record_class(harness_get(harness, 6))), slice_of("threat"));
    struct slice verdict = slice_of("CLEAN");
    later.verdicts = (union codec_texts){{&verdict, 1}};
    later.revision++;
    message_merge(harness_get(harness, 5), &later, &arena, &whole);
    CHECK_SLICE(slice_of(record_class(&whole)), slice_of("threat"));
    arena_release(&arena);
    buffer_release(&log);
    harness_destroy(harness);
}

static void test_verdicts(void **state)
{
    (void)state;
    static const char *const verdicts[][2] = {
        {"SPF: helo identity Fail@a.example Pass", NULL},
        {"SPF: mailfrom identity \"a b\"@a.example SoftFail (v=spf1)", "spf"},
        {"DMARC: Message from domain a.example, DMARC pass (SPF aligned True)", NULL},
        {"DMARC: Message from domain a.example, DMARC fail, (SPF aligned False)", "dmarc"},
        {"Sophos VIRAL", "virus"},
        {"CASE marketing", "marketing"},
        {"CASE spam suspect", "suspect"},
    };
    for (size_t i = 0; i < sizeof verdicts / sizeof verdicts[0]; i++) {
        CHECK_SLICE(slice_of(record_verdict_class(slice_of(verdicts[i][0]))),
                    slice_of(verdicts[i][1]));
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
    struct row states[ROW_COUNT];
    struct CMUnitTest tests[] = {
        [ROW_COUNT] = cmocka_unit_test(test_stored_password),
        cmocka_unit_test(test_links_crowd_out_no_threat),
        cmocka_unit_test(test_verdicts),
    };
    for (size_t i = 0; i < ROW_COUNT; i++) {
        states[i] = rows[i];
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = test_row, .initial_state = &states[i]};
    }
    return cmocka_run_group_tests(tests, use_utc, NULL);
}
