/*
 * Wrapped links give their targets, and records are found by those.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/link.h"

#include <stdio.h>
#include <string.h>

#include "protocol/link_visit.h"
#include "scratch.h"

#define CISCO "https://secure-web.cisco.com/1aB-c_D/"
#define SAFE_LINKS "https://eur01.safelinks.protection.outlook.com/"
#define V3 "https://urldefense.com/v3/__"

static const struct row {
    const char *name;
    const char *link;
    /* NULL: it is not wrapped. */
    const char *target;
} rows[] = {
    {"Cisco", CISCO "https%3A%2F%2Fpay.example%2Fa%3Fb%3D1%26c", "https://pay.example/a?b=1&c"},
    {"decoded once", CISCO "http%3A%2F%2Fpay.example%2Fa%2520b", "http://pay.example/a%20b"},
    {"a blank", CISCO "http%3A%2F%2Fpay.example%2Fa%20b", "http://pay.example/a%20b"},
    {"one form", CISCO "HTTPS%3a%2f%2fPay.Example%3a443", "https://pay.example/"},
    {"as a proxy logs it", "https://Secure-Web.cisco.com:443/1a/http%3A%2F%2F192.0.2.7%2F",
     "http://192.0.2.7/"},
    {"cut in an escape", CISCO "http%3A%2F%2Fpay.example%2Fa%2", "http://pay.example/a%2"},
    {"Cisco without a target", CISCO, NULL},
    {"a line end", CISCO "http%3A%2F%2Fpay.example%2F%0Aa", NULL},
    {"a NUL", CISCO "http%3A%2F%2Fpay.example%00.test%2F", NULL},
    {"a script", CISCO "javascript%3Aalert(1)", NULL},
    {"Safe Links", SAFE_LINKS "?url=https%3A%2F%2Fpay.example%2Fa+b&data=05%7C01&reserved=0",
     "https://pay.example/a+b"},
    {"as HTML has it", SAFE_LINKS "ap/w-1/?data=1&amp;url=http%3A%2F%2Fpay.example%2F&amp;s=1",
     "http://pay.example/"},
    {"any parameter", SAFE_LINKS "?myurl=http%3A%2F%2Fpay.example%2F", "http://pay.example/"},
    {"beside a referrer", SAFE_LINKS "?from=http://news.example/&url=http://pay.example/",
     "http://pay.example/"},
    {"encoded twice", CISCO "http%253A%252F%252Fpay.example%252Fa", "http://pay.example/a"},
    {"an added query", CISCO "http%3A%2F%2Fpay.example%2F%3Fa?url=http://news.example/",
     "http://pay.example/?a"},
    {"with its slashes", CISCO "http%3A//pay.example/a/b", "http://pay.example/a/b"},
    {"base64", "https://us.protection.sophos.com?d=pay.example&u=aHR0cDovL3BheS5leGFtcGxlLw%3D%3D",
     "http://pay.example/"},
    {"three underscores", "https://protect.checkpoint.com/v2/___https://pay.example/a?b___.YzJ1",
     "https://pay.example/a?b"},
    {"three underscores and one slash",
     "https://protect.checkpoint.com/v2/r02/___https:/pay.example/a?b___.YzJ1",
     "https://pay.example/a?b"},
    {"one slash in a path", CISCO "http:/pay.example/a", "http://pay.example/a"},
    {"AMP", "https://www.google.co.jp/amp/s/pay.example/a%3Fb", "https://pay.example/a?b"},
    {"AMP without a target", "https://www.google.com/amp/s/", NULL},
    {"another's AMP", "https://a.test/amp/s/pay.example/a", NULL},
    {"only a host", "https://protect-us.mimecast.com/s/x1?domain=pay.example", NULL},
    {"in the fragment", SAFE_LINKS "#?url=http%3A%2F%2Fpay.example%2F", NULL},
    {"Google", "https://www.google.com/url?q=https://pay.example/a%3Fb&sa=D",
     "https://pay.example/a?b"},
    {"Google's result", "https://www.google.co.jp/url?q=pay&url=http%3A%2F%2Fpay.example%2F",
     "http://pay.example/"},
    {"Google's search", "https://www.google.com/search?q=https://pay.example/", NULL},
    {"Google's other path", "https://www.google.com/urls?q=https://pay.example/", NULL},
    {"Proofpoint 2",
     "https://urldefense.proofpoint.com/v2/url?u=https-3A__pay-2Droll.example_a-5Fb-3Fc-3D1&d=Dw",
     "https://pay-roll.example/a_b?c=1"},
    {"Proofpoint 3", V3 "https://pay.example/a__;!!Ab-c!dE$", "https://pay.example/a"},
    /* "KyM" is "+#". */
    {"single characters", V3 "https://pay.example/a*b*c__;KyM!!A$", "https://pay.example/a+b#c"},
    /* "W10rIw" is "[]+#". */
    {"a run", V3 "https://pay.example/**Bb*c__;W10rIw!!A$", "https://pay.example/[]+b#c"},
    /* "5pel5pys" is two characters of three bytes. */
    {"a run of bytes", V3 "https://pay.example/**E__;5pel5pys!!A$", "https://pay.example/日本"},
    {"a run of letters", V3 "https://pay.example/**A__;5pel5pys!!A$", "https://pay.example/日本"},
    {"one slash", V3 "https:/pay.example/a__;!!A$", "https://pay.example/a"},
    {"characters are missing", V3 "https://pay.example/a*b*c__;Kw!!A$", NULL},
    {"no end", V3 "https://pay.example/a", NULL},
    {"nested",
     SAFE_LINKS "?url=https%3A%2F%2Fsecure-web.cisco.com%2F1a%2Fhttps%253A%252F%252Fpay.example"
                "%252Fa&data=1",
     "https://pay.example/a"},
    {"nested in itself", V3 V3 "https://pay.example/a__;!!A$__;!!B$", "https://pay.example/a"},
    {"a broken one inside", V3 CISCO "x__;!!A$", CISCO "x"},
    {"a host that ends alike", "https://mygoogle.com/url?q=https://pay.example/", NULL},
    {"a host that begins alike", "https://google.com.bad.test/url?q=https://pay.example/", NULL},
    {"a user", "https://secure-web.cisco.com@bad.test/1/http%3A%2F%2Fpay.example", NULL},
    {"plain", "https://pay.example/?url=https://other.example/", NULL},
    {"empty", "", NULL},
};

static void test_rows(void **state)
{
    (void)state;
    for (const struct row *row = rows; row < rows + sizeof rows / sizeof rows[0]; row++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        struct slice target;
        check_row(row->name);
        CHECK(link_unwrap(slice_of(row->link), buffer, &target) == (row->target != NULL));
        CHECK(slice_equal(target, slice_of(row->target)));
    }
}

static void test_limits(void **state)
{
    static const char google[] = "https://google.com/url?q=";
    static char link[2 * LINK_SIZE_MAX];
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice target;
    char *end = link;
    (void)state;
    for (size_t i = 0; i < LINK_WRAPPERS_MAX + 1; i++) {
        end = stpcpy(end, google);
    }
    (void)stpcpy(end, "http://pay.example/");
    CHECK(link_unwrap(slice_of(link), buffer, &target));
    CHECK(slice_equal(target, slice_of(end - strlen(google))));

    end = stpcpy(stpcpy(link, google), "http://pay.example/");
    memset(end, 'a', (size_t)(link + sizeof link - end));
    CHECK(link_unwrap((struct slice){link, strlen(google) + RECORD_KEY_SIZE_MAX}, buffer, &target));
    CHECK(!link_unwrap((struct slice){link, strlen(google) + RECORD_KEY_SIZE_MAX + 1}, buffer,
                       &target));
    CHECK(!link_unwrap((struct slice){link, sizeof link}, buffer, &target));
}

static size_t count_keys(const struct message_record *record)
{
    struct arena arena = {0};
    struct record_key_list keys;
    size_t count = 0;
    record_keys(record, &arena, &keys);
    for (size_t i = 0; i < keys.count; i++) {
        count += memmem(keys.items[i].value.data, keys.items[i].value.size, "pay.example", 11) &&
                 !memchr(keys.items[i].value.data, '%', keys.items[i].value.size);
    }
    arena_release(&arena);
    return count;
}

static void test_keys(void **state)
{
    static const char wrapped[] = CISCO "https%3A%2F%2Flogin.pay.example%2Fa";
    struct record_observable link = {.type = slice_of("url"), .value = slice_of(wrapped)};
    const struct message_record record = {.mid = 1, .observables = {{&link, 1}}};
    (void)state;
    CHECK(record_answers(&record, RECORD_KEY_URL, slice_of(wrapped)));
    CHECK(record_answers(&record, RECORD_KEY_URL, slice_of("https://login.pay.example/a")));
    CHECK(record_answers(&record, RECORD_KEY_DOMAIN, slice_of("login.pay.example")));
    CHECK(record_answers(&record, RECORD_KEY_PARENT_DOMAIN, slice_of("pay.example")));
    CHECK(!record_answers(&record, RECORD_KEY_DOMAIN, slice_of("pay.example")));
    CHECK(!record_answers(&record, RECORD_KEY_URL, slice_of("https://login.pay.example/b")));
    /* The link, its host, and the host again with its parent. */
    CHECK_U64(count_keys(&record), 4);
}

static void test_carried_links(void **state)
{
    static const struct row carriers[] = {
        {"a query value", "https://a.test/in?id=1&next=https://pay.example/a",
         "https://pay.example/a"},
        {"a whole query", "https://a.test/?https://pay.example/a", "https://pay.example/a"},
        {"a segment", "https://a.test/L0/https:%2F%2Fpay.example%2Fa/1/x", "https://pay.example/a"},
        {"base64 in a segment", "https://a.test/c/aHR0cDovL3BheS5leGFtcGxlLw/x",
         "http://pay.example/"},
        {"base64 after a version", "https://a.test/?u=a1aHR0cDovL3BheS5leGFtcGxlLw",
         "http://pay.example/"},
        {"a wrapper's host", "https://protect-us.mimecast.com/s/x1?domain=pay.example",
         "https://pay.example/"},
        {"INKY's host", "https://shared.outlook.inky.com/link?domain=pay.example&t=h.x",
         "https://pay.example/"},
        {"another's host", "https://a.test/whois?domain=pay.example", NULL},
        {"a wrapper without one", "https://protect-us.mimecast.com/s/x1", NULL},
        {"words", "https://a.test/https-everywhere?q=http+status", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof carriers / sizeof carriers[0]; i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        struct slice target;
        check_row(carriers[i].name);
        CHECK(link_find_carried(slice_of(carriers[i].link), buffer, &target) ==
              (carriers[i].target != NULL));
        CHECK(slice_equal(target, slice_of(carriers[i].target)));
    }
}

static void test_keys_of_targets(void **state)
{
    static const struct {
        const char *link;
        size_t request_count;
    } links[] = {
        {"https://google.com/url?q=https%3A%2F%2Flogin.pay.example%2Fa", 4},
        {CISCO "https%253A%252F%252Flogin.pay.example%252Fa", 4},
        {"https://linkprotect.cudasvc.com/url?a=https%3A%2F%2Flogin.pay.example%2Fa", 4},
        {"https://google.com/amp/s/login.pay.example/%61", 4},
        {"https://a.test/search?q=https%3A%2F%2Flogin.pay.example%2Fa", 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof links / sizeof links[0]; i++) {
        struct record_observable link = {.type = slice_of("url"), .value = slice_of(links[i].link)};
        const struct message_record mail = {.mid = 1, .observables = {{&link, 1}}};
        const struct message_record request = {
            .icid = 1, .direction = slice_of(RECORD_DIRECTION_WEB), .observables = {{&link, 1}}};
        check_row(links[i].link);
        CHECK(record_answers(&mail, RECORD_KEY_URL, link.value));
        CHECK_U64(count_keys(&mail), 4);
        CHECK_U64(count_keys(&request), links[i].request_count);
    }
}

static void test_tagged_senders(void **state)
{
    static const char *const senders[] = {"prvs=0123abcdef=ann@pay.example",
                                          "MSPRVS1=20_a-B=Ann@pay.example",
                                          "btv1==8a7b==ann@pay.example"};
    (void)state;
    for (size_t i = 0; i < sizeof senders / sizeof senders[0]; i++) {
        const struct message_record record = {.mid = 1, .sender = slice_of(senders[i])};
        const struct message_record untagged = {.mid = 1, .sender = slice_of("ann@pay.example")};
        CHECK(record_answers(&record, RECORD_KEY_SENDER, record.sender));
        CHECK(record_answers(&record, RECORD_KEY_SENDER, slice_of("ann@pay.example")));
        CHECK(record_answers(&record, RECORD_KEY_SENDER, slice_of("ann")));
        CHECK(!record_answers(&record, RECORD_KEY_SENDER, slice_of("prvs=9=ann@pay.example")));
        CHECK(!record_answers(&record, RECORD_KEY_RECIPIENT, slice_of("ann")));
        CHECK(!record_answers(&record, RECORD_KEY_FROM, slice_of("ann@pay.example")));
        CHECK_U64(count_keys(&record), count_keys(&untagged) + 1);
    }
}

static void test_visits(void **state)
{
    static const struct {
        const char *link;
        /* A URL, or the host of a tunnel. */
        const char *requested;
        enum link_visit visit;
    } visits[] = {
        {"http://A.test/pay#top", "https://a.test:443/pay/", LINK_VISIT_PAGE},
        {"http://a.test/pay?a=1&amp;b=2", "http://a.test/pay?b=2&c=3&a=1", LINK_VISIT_PAGE},
        {"http://a.test/pay", CISCO "https%3A%2F%2Fa.test%2Fpay%3Fb", LINK_VISIT_PAGE},
        {"https://a.test", "https://a.test/any?b", LINK_VISIT_PAGE},
        {"http://[2001:db8::1]:81/", "http://[2001:db8::1]:81/a", LINK_VISIT_PAGE},
        {"http://a.test/~請?e=ann@b.test", "http://a.test/%7E%e8%AB%8B?e=ann%40b.test",
         LINK_VISIT_PAGE},
        {"http://a.test/100%", "http://a.test/200%", LINK_VISIT_NONE},
        {"https://a.test/pay", "a.test", LINK_VISIT_CONNECTION},
        {"http://a.test/pay?a=1", "http://a.test/pay?a=12", LINK_VISIT_NONE},
        {"http://a.test/pay?a=1", "http://a.test/pay", LINK_VISIT_NONE},
        {"http://a.test/pay", "http://a.test/pay/other", LINK_VISIT_NONE},
        {"http://a.test/pay", "http://a.test:8080/pay", LINK_VISIT_NONE},
        {"https://a.test/#/login", "https://a.test/other", LINK_VISIT_NONE},
        {"https://a.test/", "https://www.a.test/", LINK_VISIT_NONE},
        {"https://a.test/", "www.a.test", LINK_VISIT_NONE},
    };
    struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < sizeof visits / sizeof visits[0]; i++) {
        const char *type = strchr(visits[i].requested, '/') != NULL ? "url" : "domain";
        struct record_observable seen = {.type = slice_of(type),
                                         .value = slice_of(visits[i].requested)};
        const struct message_record record = {
            .icid = 1, .direction = slice_of(RECORD_DIRECTION_WEB), .observables = {{&seen, 1}}};
        const struct link_parts link = link_parts_of(slice_of(visits[i].link), &arena);
        const struct link_request request = link_request_of(&record, &arena);
        check_row(visits[i].requested);
        CHECK_U64(link_visit_of(&link, &request), visits[i].visit);
    }
    arena_release(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rows),
                                       cmocka_unit_test(test_limits),
                                       cmocka_unit_test(test_keys),
                                       cmocka_unit_test(test_carried_links),
                                       cmocka_unit_test(test_keys_of_targets),
                                       cmocka_unit_test(test_tagged_senders),
                                       cmocka_unit_test(test_visits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
