/*
 * The filter for what leaves, strangers' text in Markdown, and what a sighting says of its cuts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/withheld.h"

#include "protocol/markdown.h"
#include "protocol/sighting.h"
#include "scratch.h"

#define SUBJECTS SIGHTING_OMIT_SUBJECTS
#define RECIPIENTS SIGHTING_OMIT_RECIPIENTS
#define INTERNAL SIGHTING_OMIT_INTERNAL
#define WEB_URLS SIGHTING_OMIT_WEB_URLS
#define ALL (SUBJECTS | RECIPIENTS | INTERNAL | WEB_URLS)

static struct message_record mail(void)
{
    static struct slice recipient = {"bob@corp.test", 13};
    static struct message_outcome rejected = {.recipient = {"eve@corp.test", 13}};
    return (struct message_record){.serial = slice_of("S"),
                                   .mid = 1,
                                   .disposition = slice_of("delivered"),
                                   .subject = slice_of("Salary 2027"),
                                   .recipients = {{&recipient, 1}},
                                   .recipient_count = 1,
                                   .outcomes = {{&rejected, 1}}};
}

static void test_values(void **state)
{
    static const struct {
        const char *type;
        const char *value;
        uint64_t of_mail;
        uint64_t of_unknown_origin;
    } rows[] = {
        {"email", "ann@example.org", 0, RECIPIENTS},
        {"email", "Bob@Corp.test", RECIPIENTS, RECIPIENTS},
        {"email", "bounce-bob=corp.test@list.example", RECIPIENTS, RECIPIENTS},
        {"email", "jimbob@corp.test", 0, RECIPIENTS},
        {"email", "root@db1", INTERNAL, INTERNAL | RECIPIENTS},
        {"email_messageid", "<1@db1.corp.internal>", INTERNAL, INTERNAL},
        {"email_messageid", "<1@example.org>", 0, 0},
        {"email_subject", "a", SUBJECTS, SUBJECTS},
        {"file_name", "salary 2027.xlsx", SUBJECTS, 0},
        {"url", "http://a.example/", 0, WEB_URLS},
        {"url", "http://a.example/?u=eve%40corp.test", RECIPIENTS, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/?r=%3Fu%3Dann%2540b.test", 0, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/@ann?to=b.test", 0, WEB_URLS},
        {"url", "http://a.example/?to=http%3A%2F%2F10.1.2.3", INTERNAL, INTERNAL | WEB_URLS},
        {"url", "http://a.example/?bob=corp.test", RECIPIENTS, WEB_URLS},
        {"url", "http://a.example/?u=bob%3dcorp%2Etest", RECIPIENTS, WEB_URLS},
        {"url", "http://a.example/?u=%62%6F%62%40corp.test", RECIPIENTS, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/?u=ann=b2.test", 0, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/leave/ann%3Db2.test/", 0, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/?site=b2.test&r=%3Fsite%3Db2.test&v=w=1.20", 0, WEB_URLS},
        /* bob@corp.test: alone, after a path, after 1 and 2 other bytes, and in hexadecimal. */
        {"url", "http://a.example/#Ym9iQGNvcnAudGVzdA==", RECIPIENTS, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/x/Ym9iQGNvcnAudGVzdA", RECIPIENTS, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/?e=eGJvYkBjb3JwLnRlc3Q%3D", RECIPIENTS, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/%2F-_9CT0JAY29ycC50ZXN0", RECIPIENTS, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/x626F6240636f72702e74657374", RECIPIENTS, RECIPIENTS | WEB_URLS},
        {"email", "r-Ym9iQGNvcnAudGVzdA@list.example", RECIPIENTS, RECIPIENTS},
        /* "?u=ann%40b2.test", and a text without an address. */
        {"url", "http://a.example/P3U9YW5uJTQwYjIudGVzdA", 0, RECIPIENTS | WEB_URLS},
        {"url", "http://a.example/bWVldCBAIDUuMzAgYXQgYjIudGVzdA", 0, WEB_URLS},
        {"url", "http://wiki/", INTERNAL, INTERNAL | WEB_URLS},
        {"domain", "printer.LOCAL", INTERNAL, INTERNAL},
        {"domain", "my.local.example", 0, 0},
        {"ip", "10.1.2.3", INTERNAL, INTERNAL},
        {"ip", "110.1.2.3", 0, 0},
        {"ipv6", "fd00::1", INTERNAL, INTERNAL},
        {"ipv6", "2001:db8:fd00::1", 0, 0},
        {"ipv6", "2001:db8::1", 0, 0},
    };
    const struct message_record record = mail();
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct slice type = slice_of(rows[i].type);
        struct slice value = slice_of(rows[i].value);
        check_row(rows[i].value);
        CHECK_U64(withheld_by(&(struct withheld){ALL, &record}, type, value), rows[i].of_mail);
        CHECK_U64(withheld_by(&(struct withheld){ALL, NULL}, type, value),
                  rows[i].of_unknown_origin);
        CHECK_U64(withheld_by(&(struct withheld){ALL & ~rows[i].of_mail, &record}, type, value), 0);
    }
}

static void test_inner_links(void **state)
{
    static const struct {
        const char *link;
        uint64_t omissions;
    } rows[] = {
        /* Links in links. In base64: db.internal, 10.1.2.3, wiki within another link, b.example. */
        {"https://urldefense.com/v2/url?u=http-3A__b.example_-3Fm-3Dbob-40corp.test", RECIPIENTS},
        {"https://urldefense.com/v2/url?u=http-3A__b.example_-23bob-40corp.test", RECIPIENTS},
        {"https://urldefense.com/v3/__http://b.example/?m=bob*40corp.test__;JQ!!x$", RECIPIENTS},
        {"https://urldefense.com/v2/url?u=http-3A__wiki_x", INTERNAL},
        {"https://urldefense.com/v2/url?u=http-3A__b.example_a-2Db&d=Dw-x_y", 0},
        {"http://a.example/?u=aHR0cDovL2RiLmludGVybmFsL3g=", INTERNAL},
        {"http://a.example/?u=http://b.example/&r=aHR0cDovLzEwLjEuMi4zLw==", INTERNAL},
        {"http://a.example/?u=aHR0cDovL2EuZXhhbXBsZS8_dT1hSFIwY0RvdkwzZHBhMmt2", INTERNAL},
        {"http://a.example/?u=aHR0cDovL2IuZXhhbXBsZS8=", 0},
        {"https://urldefense.com/v2/url?u=http-3A__my-2Dshop.example_", 0},
    };
    const struct message_record record = mail();
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].link);
        CHECK_U64(
            withheld_by(&(struct withheld){ALL, &record}, slice_of("url"), slice_of(rows[i].link)),
            rows[i].omissions);
    }
}

static void check_return_addresses(const struct withheld *withheld)
{
    static const struct {
        const char *value;
        uint64_t omissions;
    } rows[] = {
        {"bounce-joe=corp.test@list.example", RECIPIENTS},
        {"b+7-joe=corp.test-42@list.example", RECIPIENTS},
        {"joe%40corp.test@list.example", RECIPIENTS},
        {"r-am9lQGNvcnAudGVzdA@list.example", RECIPIENTS},
        {"prvs=0123abcdef=b-joe=corp.test@list.example", RECIPIENTS},
        {"prvs=0123abcdef=ann.lee@example.org", 0},
        {"MSPRVS1=0123abc=ann.lee@example.org", 0},
        {"btv1==0123abc==b-joe=corp.test@list.example", RECIPIENTS},
        {"prvs=b+joe=corp.test@list.example", RECIPIENTS},
        {"SRS0=aB3x=Q7=corp.test=joe@list.example", RECIPIENTS},
        {"CA+x=Yz@mail.example.org", 0},
    };
    struct buffer out = {0};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct slice value = slice_of(rows[i].value);
        check_row(rows[i].value);
        CHECK_U64(withheld_by(withheld, slice_of("email"), value), rows[i].omissions);
        CHECK_U64(withheld_by(withheld, slice_of("email_messageid"), value), rows[i].omissions);
    }
    withheld_append(withheld, slice_of("SPF: b-joe=corp.test@list.example Pass"), &out);
    CHECK_SLICE(buffer_slice(&out), slice_of("SPF: ... Pass"));
    buffer_release(&out);
}

static void test_unlisted_recipients(void **state)
{
    struct message_record records[] = {mail(), mail(), mail(), mail(), mail()};
    struct message_relation origins[] = {{.relation = slice_of("split_from"), .mid = 1},
                                         {.relation = slice_of("rewritten_from"), .mid = 1},
                                         {.relation = slice_of("handed_by"), .mid = 1}};
    const struct slice link = slice_of("http://a.example/?u=joe%40corp.test");
    (void)state;
    records[0].recipient_count = 300;
    records[1].recipients.count = records[1].recipient_count = 0;
    records[2].relations = (union list_of_message_relation){.items = &origins[0], .count = 1};
    records[3].relations = (union list_of_message_relation){.items = &origins[1], .count = 1};
    records[4].relations = (union list_of_message_relation){.items = &origins[2], .count = 1};
    for (size_t i = 0; i < sizeof records / sizeof records[0]; i++) {
        const struct withheld withheld = {RECIPIENTS, &records[i]};
        CHECK_U64(withheld_by(&withheld, slice_of("url"), link), RECIPIENTS);
        CHECK_U64(withheld_by(&withheld, slice_of("email"), slice_of("ann@example.org")), 0);
        CHECK_U64(withheld_by(&withheld, slice_of("email_messageid"), slice_of("<1@a.test>")), 0);
        check_return_addresses(&withheld);
    }
}

static void test_tagged_recipient(void **state)
{
    struct slice tagged = slice_of("prvs=0123abcdef=joe@corp.test");
    struct message_record record = mail();
    const struct withheld withheld = {RECIPIENTS, &record};
    (void)state;
    record.recipients.items = &tagged;
    CHECK_U64(withheld_by(&withheld, slice_of("email"), tagged), RECIPIENTS);
    CHECK_U64(withheld_by(&withheld, slice_of("email"), slice_of("joe@corp.test")), RECIPIENTS);
    CHECK_U64(
        withheld_by(&withheld, slice_of("url"), slice_of("http://a.example/?u=joe%40corp.test")),
        RECIPIENTS);
    CHECK_U64(withheld_by(&withheld, slice_of("email"), slice_of("ann@example.org")), 0);
}

static void test_texts(void **state)
{
    static const char *const rows[][2] = {
        {"to <BOB@corp.test>: salary 2027.", "to <...>: ...."},
        {"from mx.corp.internal [10.0.0.1], [fe80::1]", "from ... [...], [...]"},
        {"URL http://a.example/?u=bob@corp.test has", "URL ... has"},
        {"URL hrportal/pay/2026 has reputation -7.5 matched Condition: URL Reputation Rule",
         "URL ... has reputation -7.5 matched Condition: URL Reputation Rule"},
        {"URL http://hrportal./pay has 0", "URL ... has 0"},
        {"URL: hrportal:8080 , URL reputation: -6.8", "URL: ... , URL reputation: -6.8"},
        {"malicious URL: 'wiki.corp.local/u/kato'. Action", "malicious URL: '...'. Action"},
        {"URL hrportal/?to=http://a.example/ has 0", "URL ... has 0"},
        {"URL \\\\files\\pay has 0", "URL \\\\... has 0"},
        {"URL a.example/?to=http%3A%2F%2Fhrportal%3A81%3Fa has 0", "URL ... has 0"},
        {"URL ann:secret@a.example/b has 0", "URL a.example/b has 0"},
        {"URL http://ann:123@a.example/b has 0", "URL http://a.example/b has 0"},
        {"URL www.a.example/b has 0", "URL www.a.example/b has 0"},
        {"URL mailto:ann@a.example has 0", "URL mailto:ann@a.example has 0"},
        {"URL filter for Troj/Agent-A, URL: '.", "URL filter for Troj/Agent-A, URL: '."},
        {"attachment 'Ym9iQGNvcnAudGVzdA.html'", "attachment '....html'"},
        {"by ip-10.1.2.3 and 1.10.1.2.3", "by ip-... and 1.10.1.2.3"},
        {"ann@example.org at 192.0.2.1", "ann@example.org at 192.0.2.1"},
    };
    const struct message_record record = mail();
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer out = {0};
        check_row(rows[i][0]);
        withheld_append(&(struct withheld){ALL, &record}, slice_of(rows[i][0]), &out);
        CHECK_SLICE(buffer_slice(&out), slice_of(rows[i][1]));
        buffer_release(&out);
    }
}

static void test_verdicts_that_name_the_sending_host(void **state)
{
    const struct withheld internal = {INTERNAL, NULL};
    const struct slice spf = slice_of("SPF: helo identity postmaster@EXCH01 None");
    (void)state;
    CHECK(withheld_verdict(&internal, spf));
    CHECK(withheld_verdict(&internal, slice_of("DKIM: pass signature verified (d=exch01 s=a)")));
    CHECK(withheld_verdict(&internal, slice_of("DMARC: Message from domain exch01, DMARC fail")));
    CHECK(
        withheld_verdict(&internal, slice_of("SDR: Sender Maturity: unknown for domain: exch01")));
    CHECK(
        !withheld_verdict(&internal, slice_of("DMARC: Message from domain a.example, DMARC fail")));
    CHECK(!withheld_verdict(&internal, slice_of("DMARC: Verification passed")));
    CHECK(!withheld_verdict(&internal, slice_of("SPF: mailfrom identity ann@a.example Fail")));
    CHECK(!withheld_verdict(&(struct withheld){SUBJECTS, NULL}, spf));
}

static void test_markdown(void **state)
{
    static const char *const rows[][2] = {
        {"250 2.0.0 Ok: queued (BLOCK_AMW_12)", "250 2.0.0 Ok: queued (BLOCK_AMW_12)"},
        {"![a](http://a.example/)", "`![a](http://a.example/)`"},
        {"www.a.example", "`www.a.example`"},
        {"<b> _a_ &amp;", "`<b> _a_ &amp;`"},
        {"a`` [b](c) `", "``` a`` [b](c) ` ```"},
        {"a\n\n# b", "`a  # b`"},
        {"a|b", "`a\\|b`"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer out = {0};
        check_row(rows[i][0]);
        markdown_append_cell(&out, slice_of(rows[i][0]));
        CHECK_SLICE(buffer_slice(&out), slice_of(rows[i][1]));
        buffer_release(&out);
    }
}

static bool says(const struct message_record *record, const char *text)
{
    const struct sighting_key key = {
        .cluster_id = slice_of("c"), .serial = record->serial, .id = slice_of("1")};
    struct buffer json = {0};
    CHECK_OK(sighting_write_message(&key, NULL, record, &json));
    bool found = memmem(json.data, json.size, text, strlen(text)) != NULL;
    buffer_release(&json);
    return found;
}

static void test_description(void **state)
{
    char url[RECORD_KEY_SIZE_MAX + 1] = "http://a.example/";
    struct slice verdicts[MESSAGE_VERDICTS_MAX];
    struct message_record record = mail();
    (void)state;
    record.response = slice_of("[Release](x)");
    CHECK(says(&record, "response: `[Release](x)`") && !says(&record, "cut:"));
    CHECK(!says(&record, "source_uri"));
    record.recipient_count = 300;
    CHECK(says(&record, "only 1 of 300 recipients"));

    memset(url + strlen(url), 'a', RECORD_KEY_SIZE_MAX - strlen(url));
    struct record_observable link = {.type = slice_of("url"), .value = slice_of(url)};
    record.observables = (union list_of_record_observable){{&link, 1}};
    CHECK(says(&record, "first 2048 bytes of a URL"));

    for (size_t i = 0; i < MESSAGE_VERDICTS_MAX; i++) {
        verdicts[i] = (struct slice){url, 200};
    }
    verdicts[MESSAGE_VERDICTS_MAX - 1] = slice_of("antivirus positive 'EICAR'");
    record.verdicts = (union codec_texts){{verdicts, MESSAGE_VERDICTS_MAX}};
    CHECK(says(&record, "more details do not fit") && says(&record, "EICAR"));
}

static void test_removal(void **state)
{
    struct message_record record = mail();
    struct slice verdict =
        slice_of("Mailbox remediation: 'Delete' remedial action for recipient "
                 "'bob@corp.test' in batch 'b'. Remediation status: Remediated.");
    (void)state;
    record.outcomes.count = 0;
    CHECK(!says(&record, "removed from"));
    record.verdicts = (union codec_texts){{&verdict, 1}};
    CHECK(says(&record, "removed from mailboxes: 1;"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_values),
                                       cmocka_unit_test(test_inner_links),
                                       cmocka_unit_test(test_tagged_recipient),
                                       cmocka_unit_test(test_texts),
                                       cmocka_unit_test(test_verdicts_that_name_the_sending_host),
                                       cmocka_unit_test(test_unlisted_recipients),
                                       cmocka_unit_test(test_markdown),
                                       cmocka_unit_test(test_removal),
                                       cmocka_unit_test(test_description)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
