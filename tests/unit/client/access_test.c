/*
 * Access logs: what a person reads from a line is in the record, in the forms of all releases.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "input.h"
#include "protocol/sighting.h"
#include "scratch.h"

#define SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define TAG "-Staff-Office-NONE-NONE-NONE-DefaultGroup"
#define BASE "1583143200.123 9 192.0.2.7 TCP_MISS/200 512 GET http://www.example.com/a "

static const struct {
    const char *name;
    const char *line;
    const char *record; /* Empty: none. */
} rows[] = {
    {"an old release",
     BASE "- DIRECT/www.example.com text/html ALLOW_WBRS_11" TAG " <IW_comp,6.5,\"-\",-> -",
     "delivered 192.0.2.7 |GET http://www.example.com/a||TCP_MISS/200 512 6.5 "
     "Staff/Office|decision ALLOW_WBRS_11;category "
     "IW_comp;||"},
    {"blocked, with a file; a comma in quotes; fields of the administrator",
     "Info: " BASE "\"CORP\\ann@realm\" DIRECT/www.example.com - X:1 Y:2 BLOCK_AMW_RESP_12" TAG
     "-NONE <\"IW_x\",-2.0,\"a,b\",37,\"W32.Test\",33,0,\"in,voice.pdf\",\"" SHA "\",-> - 1",
     "dropped 192.0.2.7 CORP\\ann@realm|GET http://www.example.com/a||TCP_MISS/200 512 -2.0 "
     "Staff/Office|decision "
     "BLOCK_AMW_RESP_12;category IW_x;AMP: MALICIOUS W32.Test;|in,voice.pdf|" SHA},
    {"syslog, a login, a tunnel",
     "<38>Mar  2 10:00:00 wsa1 accesslogs: Info: 1583143200.123 0 2001:db8::7 TCP_DENIED/407 0 "
     "CONNECT "
     "tunnel://example.com:443/ - NONE/- - OTHER" TAG " <\"-\",ns,-> -",
     "rejected 2001:db8::7 |CONNECT tunnel://example.com:443/||TCP_DENIED/407 0  "
     "Staff/Office|decision OTHER;||"},
    {"W3C form without a header: the host behind the URL is no user",
     "1583143200.123 9 - 192.0.2.7 TCP_MISS/200 873 CONNECT tunnel://example.com:443/ example.com "
     "- - - DEFAULT_CASE_12" TAG "-NONE \"192.0.2.1\" 52698",
     "delivered 192.0.2.7 |CONNECT tunnel://example.com:443/||TCP_MISS/200 873  "
     "Staff/Office|decision "
     "DEFAULT_CASE_12;||"},
    {"cut in the middle",
     BASE "- DIRECT/www.example.com text/html DEFAULT_CASE_11" TAG " <\"IW_comp",
     "delivered 192.0.2.7 |GET http://www.example.com/a||TCP_MISS/200 512  Staff/Office|decision "
     "DEFAULT_CASE_11;The log's line was cut: the link and verdicts may be missing;||"},
    {"W3C fields in another order",
     "#Fields: cs-url x-acltag cs(User-Agent) sc-http-status c-ip x-amp-sha cs-username timestamp "
     "x-amp-filename sc-result-code x-wbrs-score cs-method\n"
     "http://example.com/ BLOCK_WBRS_12 \"A B/1 (c)\" 403 192.0.2.7 " SHA
     " \"ann lee\" 1583143200.123 a.exe TCP_DENIED -7.1 PUT",
     "dropped 192.0.2.7 ann lee|PUT http://example.com/||TCP_DENIED/403 0 -7.1 /|decision "
     "BLOCK_WBRS_12;|a.exe|" SHA},
    {"W3C with date and time, tabs, and brackets in the middle",
     "#Fields: date time c-ip x-result-code cs-method cs-url x-resultcode-httpstatus\n"
     "2020-03-02\t10:00:00.123\t192.0.2.7\t<IW_x,1.0,\"a > "
     "b\",->\tGET\thttp://example.com/\tTCP_HIT/200",
     "delivered 192.0.2.7 |GET http://example.com/||TCP_HIT/200 0 1.0 /|category IW_x;||"},
    {"W3C with more fields than were named", "#Fields: timestamp cs-url\n1583143200.123 a b", ""},
    {"cut early", "1583143200.123 9 192.0.2.7 TCP_MISS/200", ""},
    {"the firewall monitor",
     "Mon Mar  2 10:00:00 2020 Info: Firewall noted TCP data from 192.0.2.7.", ""},
    {"a header", "#Fields: timestamp x-elapsed-time c-ip", ""},
};

static struct slice text_at(const union codec_texts *list, size_t i)
{
    return i < list->count ? list->items[i] : (struct slice){0};
}

/* The cloud hears of a proxy and of where the request went, not which of our people asked. */
static void check_sighting(const struct message_record *record)
{
    const struct sighting_key key = {
        .kind = RECORD_WEB, .serial = record->serial, .id = slice_of("1")};
    struct buffer json = {0};
    CHECK_OK(sighting_write_message(&key, NULL, record, &json));
    CHECK(memmem(json.data, json.size, "\"network.proxy\"", 15) != NULL);
    CHECK(memmem(json.data, json.size, "example.com\"", 12) != NULL);
    CHECK(memmem(json.data, json.size, record->sender_ip.data, record->sender_ip.size) == NULL);
    buffer_release(&json);
}

static struct status on_record(void *context, const struct message_record *stored,
                               uint64_t position)
{
    struct message_record shown = *stored;
    const struct message_record *record = &shown;
    struct arena arena = {0};
    struct buffer *out = context;
    (void)position;
    CHECK_OK(message_record_check(record));
    if (record->verdicts.count > 0 && record->request.status > 0) { /* The line is whole. */
        check_sighting(record);
    }
    CHECK_U64(record->start_ms, UINT64_C(1583143200123));
    CHECK_U64(record->mid, 0);
    CHECK(record->icid > 0 && record->icid <= RECORD_NUMBER_MAX);
    CHECK_U64(record_form_of(record)->kind, RECORD_WEB);
    CHECK_U64(stored->subject.size + stored->from.size, 0);
    CHECK(record->request.threat.size == 0 || strcmp(record_class(record), "threat") == 0);
    record_add_caption(&shown, &arena);
    const struct message_attachment *file = record->attachments.items;
    CHECK(buffer_try_print(
        out, "%.*s %.*s %.*s|%.*s||%.*s %llu %.*s %.*s/%.*s|", SLICE_ARG(record->disposition),
        SLICE_ARG(record->sender_ip), SLICE_ARG(record->from), SLICE_ARG(record->subject),
        SLICE_ARG(record->response), (unsigned long long)record->size, SLICE_ARG(record->sbrs),
        SLICE_ARG(record->policy), SLICE_ARG(record->sender_group)));
    for (size_t i = 0; i < record->verdicts.count; i++) {
        CHECK(buffer_try_print(out, "%.*s;", SLICE_ARG(text_at(&record->verdicts, i))));
    }
    struct slice name = file == NULL ? (struct slice){0} : file->name;
    struct slice digest = file == NULL ? (struct slice){0} : file->sha256;
    CHECK(buffer_try_print(out, "|%.*s|%.*s", SLICE_ARG(name), SLICE_ARG(digest)));
    arena_release(&arena);
    return OK;
}

static void read_line(const char *line, const struct mail_logs_options *options, struct buffer *out)
{
    struct input *input = NULL;
    CHECK_OK(input_create(&(struct input_start){.format = INPUT_ACCESS}, options, out, on_record,
                          &input));
    CHECK_OK(input_read(input, slice_of(line)));
    CHECK_OK(input_finish(input));
    input_destroy(input);
}

static struct status on_serial(void *context, const struct message_record *record,
                               uint64_t position)
{
    (void)position;
    CHECK(buffer_try_print(context, "%.*s %.*s;", SLICE_ARG(record->serial),
                           SLICE_ARG(record->request.url)));
    return OK;
}

/* Each proxy has its own order of fields, which a restart after every line does not forget. */
static void test_headers_are_kept(void **state)
{
    (void)state;
    static const char *const lines[] = {
        "#System: 192.0.2.1 - wsa1.example.com\n",
        "#Fields: cs-url timestamp\n",
        "a.test 1583143200.123\n",
        "Mar  2 10:00:00 wsa3 -: w3c: Info: #Fields: c-ip cs-url timestamp\n",
        "#System: 192.0.2.2 - wsa2\n",
        "#Fields: timestamp cs-url\n",
        "1583143200.123 b.test\n",
        "Mar  2 10:00:00 wsa3 -: w3c: Info: 2001:db8:: c.test 1583143200.123\n",
    };
    const struct mail_serial serials[] = {{slice_of("wsa1"), slice_of("S1")},
                                          {slice_of("wsa3"), slice_of("S3")}};
    const struct mail_logs_options options = {.serials = serials, .serial_count = 2};
    struct input_start start = {.format = INPUT_ACCESS};
    struct buffer saved = {0};
    struct buffer out = {0};
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        struct input *input = NULL;
        start.saved = buffer_slice(&saved);
        CHECK_OK(input_create(&start, &options, &out, on_serial, &input));
        CHECK_OK(input_read(input, slice_of(lines[i])));
        buffer_clear(&saved);
        CHECK_OK(input_checkpoint(input, UINT64_MAX, &start.position, &saved));
        input_destroy(input);
    }
    CHECK_SLICE(buffer_slice(&out), slice_of("S1 a.test;wsa2 b.test;S3 c.test;"));
    buffer_release(&saved);
    buffer_release(&out);
}

static void test_prefixes_of_relays(void **state)
{
    (void)state;
    static const char *const prefixes[] = {
        "2020-03-02T10:00:00.000Z 192.0.2.1 <38>Mar  2 10:00:00 wsa1 accesslogs: Info: ",
        "2020-03-02T10:00:00.000Z wsa1 <38>Mar  2 10:00:00 accesslogs: Info: ",
        "<13>Mar  2 10:00:00 %{host} LOGSTASH[-]: <38>Mar  2 10:00:00 wsa1 accesslogs: Info: ",
        "<13>Mar  2 10:00:00 relay fluentd: message:<38>Mar  2 10:00:00 wsa1 accesslogs: Info: ",
        "<38>Original Address=wsa1 Mar  2 10:00:00 accesslogs: Info: ",
        "Mar  2 10:00:00 wsa1 accesslogs: \xEF\xBB\xBFInfo: ",
    };
    const struct mail_serial serial = {slice_of("wsa1"), slice_of("S1")};
    const struct mail_logs_options options = {.serials = &serial, .serial_count = 1};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        struct input *input = NULL;
        struct buffer out = {0};
        check_row(prefixes[i]);
        CHECK_OK(input_create(&(struct input_start){.format = INPUT_ACCESS}, &options, &out,
                              on_serial, &input));
        CHECK_OK(input_read(input, slice_of(prefixes[i])));
        CHECK_OK(input_read(input, slice_of(BASE "- DIRECT/www.example.com text/html\n")));
        CHECK_SLICE(buffer_slice(&out), slice_of("S1 http://www.example.com/a;"));
        input_destroy(input);
        buffer_release(&out);
    }
}

static void test_lines(void **state)
{
    (void)state;
    const struct mail_logs_options options = {.serial = "S1"};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct buffer out = {0};
        check_row(rows[i].name);
        read_line(rows[i].line, &options, &out);
        CHECK_SLICE(buffer_slice(&out), slice_of(rows[i].record));
        bool is_request = rows[i].record[0] != '\0';
        CHECK(!is_request || log_kind_of(slice_of(rows[i].line)) == LOG_KIND_ACCESS);
        buffer_release(&out);
    }
}

/* Any beginning of a line is read without harm. */
static void test_cut_anywhere(void **state)
{
    (void)state;
    const struct mail_logs_options options = {.serial = "S1"};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        for (size_t size = 0; size < strlen(rows[i].line); size++) {
            struct buffer out = {0};
            char line[1024];
            (void)snprintf(line, sizeof(line), "%.*s", (int)size, rows[i].line);
            read_line(line, &options, &out);
            buffer_release(&out);
        }
    }
}

static void test_skipped(void **state)
{
    (void)state;
    struct buffer out = {0};
    read_line(rows[0].line, &(struct mail_logs_options){.serial = "S1", .skip_allowed = true},
              &out);
    read_line(rows[2].line, &(struct mail_logs_options){.serial = "S1", .skip_refused = true},
              &out);
    CHECK_U64(out.size, 0);
    read_line(rows[1].line, &(struct mail_logs_options){.serial = "S1", .skip_allowed = true},
              &out);
    CHECK(out.size > 0);
    buffer_release(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lines),
        cmocka_unit_test(test_prefixes_of_relays),
        cmocka_unit_test(test_cut_anywhere),
        cmocka_unit_test(test_skipped),
        cmocka_unit_test(test_headers_are_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
