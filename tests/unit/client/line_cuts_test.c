/*
 * Lines that were cut or lost on their way: they invent nothing, and a whole copy mends their message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "input.h"
#include "mail_logs_harness.h"
#include "merge_harness.h"
#include "text_scan.h"

#define MS_AT_TEN UINT64_C(1583143200000)

/* What the feed is told. */
struct told {
    size_t count;
    size_t size;
    uint64_t since_ms; /* The time of the first cut line. */
};

static struct told told;

static void on_line(void *context, const struct mail_line *line)
{
    (void)context;
    if (line->cut_size > 0) {
        CHECK_SLICE(line->serial, slice_of("S1"));
        told.since_ms = told.count++ == 0 ? line->cut_since_ms : told.since_ms;
        told.size = line->cut_size;
    }
}

/* Empties the text. */
static struct harness *read_log(enum input_format format, struct buffer *text)
{
    static const struct mail_logs_options options = {
        .serial = "S1", .year = 2020, .on_line = on_line};
    struct harness *harness = harness_create();
    struct input *input = NULL;
    told = (struct told){0};
    CHECK_OK(input_create(&(struct input_start){.format = format}, &options, harness,
                          harness_on_record, &input));
    CHECK_OK(input_read(input, buffer_slice(text)));
    CHECK_OK(input_finish(input));
    input_destroy(input);
    buffer_release(text);
    return harness;
}

/* Cut the line that began at `start`, if it is longer, and end it. */
static void end_line(struct buffer *text, size_t start, size_t size_max)
{
    text->size = text->size - start > size_max ? start + size_max : text->size;
    buffer_append(text, "\n", 1);
}

static bool is_marked(const struct message_record *record)
{
    bool found = false;
    for (size_t i = 0; i < record->verdicts.count; i++) {
        found |= slice_begins(record->verdicts.items[i], "The log's line was cut");
    }
    return found && record->cut;
}

static bool has_observable(const struct message_record *record, struct slice value)
{
    bool found = false;
    for (size_t i = 0; i < record->observables.count; i++) {
        found |= slice_equal(record->observables.items[i].value, value);
    }
    return found;
}

static void check_whole_or_empty(struct slice text, struct slice whole)
{
    CHECK_SLICE(text, text.size == 0 ? text : whole);
}

static void check_nothing_invented(const struct message_record *part,
                                   const struct message_record *whole)
{
    check_whole_or_empty(part->sender, whole->sender);
    check_whole_or_empty(part->sender_ip, whole->sender_ip);
    check_whole_or_empty(part->sender_host, whole->sender_host);
    check_whole_or_empty(part->message_id, whole->message_id);
    check_whole_or_empty(part->request.user, whole->request.user);
    for (size_t i = 0; i < part->recipients.count; i++) {
        CHECK_SLICE(part->recipients.items[i], whole->recipients.items[i]);
    }
    for (size_t i = 0; i < part->attachments.count; i++) {
        CHECK_SLICE(part->attachments.items[i].name, whole->attachments.items[0].name);
    }
    for (size_t i = 0; i < part->observables.count; i++) {
        CHECK(has_observable(whole, part->observables.items[i].value));
    }
}

/* In either order. */
static void check_mended(const struct message_record *part, const struct message_record *whole)
{
    struct arena arena = {0};
    struct message_record merged;
    for (int first = 0; first < 2; first++) {
        message_merge(first ? part : whole, first ? whole : part, &arena, &merged);
        CHECK(!is_marked(&merged) && merged.cut == whole->cut);
        CHECK_U64(merged.recipient_count, whole->recipient_count);
        CHECK_U64(merged.observables.count, whole->observables.count);
        CHECK_U64(merged.verdicts.count, whole->verdicts.count);
        CHECK_SLICE(merged.subject, whole->subject);
        CHECK_SLICE(merged.disposition, whole->disposition);
    }
    arena_release(&arena);
}

/* ---- CEF ---- */

#define CEF_HEAD                                                                                   \
    "CEF:0|Cisco|C100V|15.0|ESA_CONSOLIDATED_LOG_EVENT|Consolidated Log Event|5|"                  \
    "deviceExternalId=S1 ESAMID=%zu end=2020-03-02T10:00:%02zuZ ESAHeloDomain=%0*d "

static const char cef_fields[] =
    "start=2020-03-02T10:00:00Z suser=eve@mail.sender.example act=DELIVERED cs4Label=ExternalMsgID "
    "cs4='<1@sender.example>' duser=ann@corp.example.com;bob@corp.example.com "
    "shost=out.sender.example src=203.0.113.104 msg='=?UTF-8?Q?Caf=C3=A9?=' "
    "ESASPFVerdict={'mailfrom': {'result': 'Pass', 'sender': 'eve@sender.example'}} "
    "ESAAttachmentDetails={'pay slip.pdf.exe': {'BodyScanner': {}}} "
    "ESAURLDetails={'https://login.bank.example.net/a/b': {'WbrsScore': -9.25}}";

static void add_cef(struct buffer *text, size_t mid, size_t padding, const char *fields,
                    size_t size_max)
{
    const size_t start = text->size;
    buffer_print(text, CEF_HEAD "%s", mid, mid % 10, (int)padding, 0, fields);
    end_line(text, start, size_max);
}

/* The first line shows the limit, the second is cut at each place in turn, and the third is its whole copy. */
static void test_cef_cut_anywhere(void **state)
{
    (void)state;
    struct buffer text = {0};
    add_cef(&text, 2, 500, cef_fields, SIZE_MAX);
    const size_t size = text.size - 1;
    struct harness *whole = read_log(INPUT_CEF, &text);
    CHECK_U64(told.count, 0);
    for (size_t lost = 1; lost < sizeof cef_fields; lost++) {
        buffer_print(&text, CEF_HEAD "msg='%01000d'", (size_t)1, (size_t)1, 1, 0, 0);
        end_line(&text, 0, size - lost);
        add_cef(&text, 2, 500, cef_fields, size - lost);
        check_row(cef_fields + sizeof cef_fields - 1 - lost);
        struct harness *cut = read_log(INPUT_CEF, &text);
        CHECK_U64(told.count, 2);
        CHECK_U64(told.size, size - lost);
        CHECK(is_marked(harness_get(cut, 2)));
        check_nothing_invented(harness_get(cut, 2), harness_get(whole, 2));
        check_mended(harness_get(cut, 2), harness_get(whole, 2));
        harness_destroy(cut);
    }
    harness_destroy(whole);
}

static void test_cef_signs(void **state)
{
    (void)state;
    static const struct {
        const char *fields;
        bool is_cut;
    } rows[] = {
        {"msg='Your pay", true},
        {"msg='", true},
        {"msg='Your pay' ESAMsgSi", true},
        {"ESAURLDetails={'https://a.example/': {}", true},
        {"duser=bob@corp.test;ann@exa", true},
        {"duser=bob@corp.test", false},
        {"suser=", false},
        {"msg=''", false},
        {"msg='it's'", false},
        {"msg='Your pay' relay=one", false},
        {"ESAURLDetails={}", false},
        {"ESAAttachmentDetails={'it's.pdf': {}}", false},
        {"ESAURLDetails={'https://a.example/ act=DELIVERED", false},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct buffer text = {0};
        check_row(rows[i].fields);
        add_cef(&text, 1, 800, rows[i].fields, SIZE_MAX);
        struct harness *harness = read_log(INPUT_CEF, &text);
        CHECK(is_marked(harness_get(harness, 1)) == rows[i].is_cut);
        CHECK_U64(told.count, rows[i].is_cut);
        harness_destroy(harness);
    }
}

static void test_cef_ends_in_recipients(void **state)
{
    (void)state;
    static const struct {
        const char *whole_fields;
        bool is_cut;
    } rows[] = {
        {"duser=ann@corp.test shost=a.example msg='Pay'", true},
        {"shost=a.example duser=ann@corp.test msg='Pay'", false},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct buffer text = {0};
        check_row(rows[i].whole_fields);
        add_cef(&text, 1, 10, rows[i].whole_fields, SIZE_MAX);
        add_cef(&text, 2, 740, "duser=ann@corp.test;cid@corp.test;dan@corp.test;bob@corp.te",
                SIZE_MAX);
        struct harness *harness = read_log(INPUT_CEF, &text);
        CHECK(is_marked(harness_get(harness, 2)) == rows[i].is_cut);
        harness_destroy(harness);
    }
}

static void test_equal_lengths(void **state)
{
    (void)state;
    static const char fields[] = "act=DELIVERED shost=a.long.name.of.some.host.example";
    struct buffer text = {0};
    check_row("a mailing");
    for (size_t mid = 1; mid <= 9; mid++) {
        add_cef(&text, mid, 850, fields, SIZE_MAX);
    }
    harness_destroy(read_log(INPUT_CEF, &text));
    CHECK_U64(told.count, 0);

    check_row("six lines are cut, and then the limit is raised");
    for (size_t mid = 1; mid <= 8; mid++) {
        add_cef(&text, mid, 850 + mid, fields, mid == 7 ? SIZE_MAX : 1024);
    }
    struct harness *harness = read_log(INPUT_CEF, &text);
    CHECK_U64(told.count, 3);
    CHECK_U64(told.size, 1024);
    CHECK_U64(told.since_ms, MS_AT_TEN + 1000);
    CHECK_U64(harness_get(harness, 4)->sender_host.size, 0);
    harness_destroy(harness);
}

/* ---- Mail logs ---- */

#define FRAME "2020-03-02T10:00:00Z esa1 mail_logs: Info: "

/* A tilde stands for so many bytes. Later lines are longer, so none ends by chance where an earlier one was cut. */
#define TILDE_SIZE(at) (100 * (at))

static const char *const story[] = {
    "New SMTP ICID 7 interface In (192.0.2.1) address 203.0.113.9 reverse dns host a.example",
    "ICID 7 TLS success protocol TLSv1.2 cipher AES128-SHA",
    "Start MID 5 ICID 7",
    "MID 5 ICID 7 From: <eve@sender.example>",
    "MID 5 ICID 7 RID 0 To: <ann@corp.test>",
    "MID 5 ICID 7 RID 1 To: <bob@corp.test>",
    "MID 5 Message-ID '<~@sender.example>'",
    "MID 5 Subject 'It\\'s ~ for you'",
    "MID 5 attachment '~ pay.pdf.exe'",
    "MID 5 URL https://login.bank.example.net/~ has reputation -9.2 matched Condition: Rule",
    "MID 5 URL https://~@pay.bank.example.net/ has reputation -9.2 matched Condition: Rule",
    "MID 5 rewritten URL u'https://other.example.net/~'",
    "New SMTP DCID 9 interface 192.0.2.1 address 192.0.2.25 port 25",
    "DCID 9 TLS success protocol TLSv1.2 cipher AES128-SHA",
    "Delivery start DCID 9 MID 5 to RID [0, 1]",
    "Message done DCID 9 MID 5 to RID [0, 1] [('x', '~'), ('from', 'eve@header.example.net')]",
    "MID 5 RID [0, 1] Response '~ ok'",
    "Message finished MID 5 done",
};

static void add_story_line(struct buffer *text, size_t at, size_t size_max)
{
    const size_t start = text->size;
    struct slice rest = slice_of(story[at]);
    const struct slice front = slice_take_until(&rest, "~");
    buffer_print(text, FRAME "%.*s", SLICE_ARG(front));
    if (rest.size > 0) {
        buffer_print(text, "%0*d%.*s", (int)TILDE_SIZE(at), 0, SLICE_ARG(rest));
    }
    end_line(text, start, size_max);
}

/* The story with one line cut to `size`; 0 loses that line. */
static struct harness *read_story(size_t damaged, size_t size)
{
    struct buffer text = {0};
    for (size_t i = 0; i < COUNT(story); i++) {
        add_story_line(&text, i, i == damaged ? size : SIZE_MAX);
    }
    return read_log(INPUT_MAIL_LOGS, &text);
}

/* Each long line is cut at each place near its end that lies before a link's rating. */
static void test_mail_log_cut(void **state)
{
    (void)state;
    struct harness *whole = read_story(SIZE_MAX, 0);
    CHECK_U64(told.count, 0);
    for (size_t i = 0; i < COUNT(story); i++) {
        const char *rating = strstr(story[i], "9.2 matched");
        const size_t size =
            strlen(FRAME) + strlen(story[i]) + TILDE_SIZE(i) - 1 - (rating ? strlen(rating) : 0);
        for (size_t kept = TILDE_SIZE(i) + 40; strchr(story[i], '~') != NULL && kept < size;
             kept++) {
            check_row(story[i]);
            struct harness *cut = read_story(i, kept);
            CHECK_U64(told.count, 1);
            CHECK_U64(told.size, kept);
            CHECK_U64(told.since_ms, MS_AT_TEN);
            CHECK(is_marked(harness_get(cut, 5)));
            check_nothing_invented(harness_get(cut, 5), harness_get(whole, 5));
            check_mended(harness_get(cut, 5), harness_get(whole, 5));
            harness_destroy(cut);
        }
    }
    harness_destroy(whole);
}

/* Half a link names its host. A copy without that line does not pass for the whole one. */
static void test_half_link(void **state)
{
    (void)state;
    struct arena arena = {0};
    struct message_record merged;
    struct harness *cut = read_story(9, 500);
    struct harness *lacking = read_story(9, 0);
    CHECK(has_observable(harness_get(cut, 5), slice_of("login.bank.example.net")));
    message_merge(harness_get(cut, 5), harness_get(lacking, 5), &arena, &merged);
    CHECK(is_marked(&merged));
    arena_release(&arena);
    harness_destroy(cut);
    harness_destroy(lacking);
}

static void test_lost_line_takes_nothing_away(void **state)
{
    (void)state;
    struct harness *whole = read_story(SIZE_MAX, 0);
    for (size_t i = 0; i < COUNT(story); i++) {
        struct arena arena = {0};
        struct message_record expected;
        struct message_record merged;
        struct harness *poor = read_story(i, 0);
        struct message_record late = *harness_get(poor, 5);
        message_merge(harness_get(whole, 5), harness_get(whole, 5), &arena, &expected);
        message_merge(harness_get(whole, 5), &late, &arena, &merged);
        check_same_story(&merged, &expected);
        late.outcomes.items[0].at_ms += 1000;
        message_merge(harness_get(whole, 5), &late, &arena, &merged);
        CHECK_SLICE(merged.outcomes.items[0].host, slice_of("192.0.2.25"));
        arena_release(&arena);
        harness_destroy(poor);
    }
    harness_destroy(whole);
}

/* ---- Access logs ---- */

static struct harness *read_request(const char *url, size_t size_max)
{
    struct buffer text = {0};
    buffer_print(&text, "1583143200.123 9 192.0.2.7 TCP_MISS/200 512 GET ");
    buffer_print(&text, "http://%s%0500d%s", url[0] == '@' ? "" : url, 0, url[0] == '@' ? url : "");
    buffer_print(&text, " \"ann lee\" DIRECT/www.bank.example.net text/html "
                        "ALLOW_WBRS_11-Staff-Office-NONE-NONE-NONE <IW_fnnc,-6.5,\"-\"> -");
    end_line(&text, 0, size_max);
    return read_log(INPUT_ACCESS, &text);
}

static void check_request_cut(const char *url, bool names_host_first)
{
    struct harness *whole = read_request(url, SIZE_MAX);
    CHECK_U64(told.count, 0);
    for (size_t size = 540; size < 690; size++) {
        struct harness *cut = read_request(url, size);
        const struct message_record *record = harness_get(cut, 0);
        /* Between the server and the brackets, a whole line of Squid's own style may end too. */
        if (size <= 612 || (size >= 669 && size <= 684)) {
            CHECK(is_marked(record));
            CHECK_U64(told.size, size);
        }
        CHECK(!names_host_first || has_observable(record, slice_of("www.bank.example.net")));
        check_nothing_invented(record, harness_get(whole, 0));
        check_whole_or_empty(record->request.reputation, slice_of("-6.5"));
        harness_destroy(cut);
    }
    harness_destroy(whole);
}

static void test_request_cut(void **state)
{
    (void)state;
    check_request_cut("www.bank.example.net/", true);
    check_request_cut("@www.bank.example.net/", false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cef_cut_anywhere),
        cmocka_unit_test(test_cef_signs),
        cmocka_unit_test(test_cef_ends_in_recipients),
        cmocka_unit_test(test_equal_lengths),
        cmocka_unit_test(test_mail_log_cut),
        cmocka_unit_test(test_half_link),
        cmocka_unit_test(test_lost_line_takes_nothing_away),
        cmocka_unit_test(test_request_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
