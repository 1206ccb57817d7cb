/*
 * The one form of values, and the keys of level 3.
 *
 * Stored keys depend on these results. If a row or a checksum fails with another version of utf8proc
 * or libidn2, nodes would miss each other's records: mend the code, never the expected value.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/array.h"
#include "protocol/record.h"
#include "protocol/sighting.h"
#include "scratch.h"
#include "unicode_fold.h"

static const struct {
    const char *name;
    enum record_key_kind kind;
    const char *text;
    const char *normal;
} forms[] = {
    {"default port", RECORD_KEY_URL, "HTTPS://Login.example:443/sso?u=1",
     "https://login.example/sso?u=1"},
    {"of http", RECORD_KEY_URL, "http://a.example:80/x", "http://a.example/x"},
    {"of ftp", RECORD_KEY_URL, "ftp://a.example:21/x", "ftp://a.example/x"},
    {"of another scheme", RECORD_KEY_URL, "http://a.example:443/x", "http://a.example:443/x"},
    {"a longer port", RECORD_KEY_URL, "https://a.example:4430/x", "https://a.example:4430/x"},
    {"an empty port", RECORD_KEY_URL, "http://a.example:/", "http://a.example/"},
    {"only a colon", RECORD_KEY_URL, "http://[2001:db8::1]:", "http://[2001:db8::1]/"},
    {"zeros before 443", RECORD_KEY_URL, "https://a.example:0443/", "https://a.example/"},
    {"zeros before another", RECORD_KEY_URL, "http://a.example:008080", "http://a.example:8080/"},
    {"only zeros", RECORD_KEY_URL, "http://a.example:00/", "http://a.example:0/"},
    {"a port in the path", RECORD_KEY_URL, "https://a.example/b:443/", "https://a.example/b:443/"},
    {"no path", RECORD_KEY_URL, "https://a.example:443", "https://a.example/"},
    {"only a query", RECORD_KEY_URL, "https://a.example?x", "https://a.example/?x"},
    {"as HTML has it", RECORD_KEY_URL, "https://a.example:443/a&#43;b?u=1&amp;v=2;w",
     "https://a.example/a+b?u=1&v=2;w"},
    {"escaped twice", RECORD_KEY_URL, "http://a.example?&amp;amp;&amp&#59;",
     "http://a.example/?&&"},
    {"no character of a link", RECORD_KEY_URL, "http://a.example/&#32;&#60;&#300;&#;&;&amp",
     "http://a.example/&#32;&#60;&#300;&#;&;&amp"},
    {"login and port", RECORD_KEY_URL, "https://me:secret@a.example:443/", "https://a.example/"},
    {"international host", RECORD_KEY_URL, "https://B\u00DCcher.example:443/\u00DC",
     "https://xn--bcher-kva.example/\u00DC"},
    {"international", RECORD_KEY_DOMAIN, "b\u00FCcher.example", "xn--bcher-kva.example"},
    {"decomposed", RECORD_KEY_DOMAIN, "BU\u0308CHER.example.", "xn--bcher-kva.example"},
    {"sharp s is a letter", RECORD_KEY_DOMAIN, "fa\u00DF.de", "xn--fa-hia.de"},
    {"so is the final sigma", RECORD_KEY_DOMAIN, "\u03B2\u03CC\u03BB\u03BF\u03C2.com",
     "xn--nxasmm1c.com"},
    {"Japanese with its dot", RECORD_KEY_DOMAIN, "\u65E5\u672C\u8A9E\u3002\uFF2A\uFF30",
     "xn--wgv71a119e.jp"},
    {"a symbol", RECORD_KEY_DOMAIN, "\u2603.net", "xn--n3h.net"},
    {"full width", RECORD_KEY_DOMAIN, "\uFF45xample.com", "example.com"},
    {"a soft hyphen", RECORD_KEY_DOMAIN, "exam\u00ADple.com", "example.com"},
    {"an underscore", RECORD_KEY_DOMAIN, "_dmarc.b\u00FCcher.example",
     "_dmarc.xn--bcher-kva.example"},
    {"refused by IDNA", RECORD_KEY_DOMAIN, "-\u00DC.example", "-\u00FC.example"},
    {"a letter of Unicode 16", RECORD_KEY_DOMAIN, "\uA7CB.example", "\uA7CB.example"},
    {"a blank", RECORD_KEY_DOMAIN, "b\u00FC cher.example", NULL},
    {"a slash", RECORD_KEY_DOMAIN, "b\u00FC/cher.example", NULL},
    {"address", RECORD_KEY_SENDER, "<JO\u0308RG@B\u00FCcher.example>",
     "j\u00F6rg@xn--bcher-kva.example"},
    {"another mailbox than ss", RECORD_KEY_RECIPIENT, "Stra\u00DFe@a.example",
     "stra\u00DFe@a.example"},
    {"Message-ID", RECORD_KEY_MESSAGE_ID, "<A.1@a.example>", "A.1@a.example"},
    {"Romanian", RECORD_KEY_WORD, "\u0218\u021A", "\u0219\u021B"},
    {"Vietnamese", RECORD_KEY_WORD, "\u01A0\u01AFE\u0302\u0323", "\u01A1\u01B0\u1EC7"},
    {"Ukrainian", RECORD_KEY_WORD, "\u0490\u0410", "\u0491\u0430"},
    {"Greek", RECORD_KEY_WORD, "\u03BF\u03B4\u03BF\u03C2", "\u03BF\u03B4\u03BF\u03C3"},
    {"Turkish", RECORD_KEY_WORD, "\u0130stanbul", "istanbul"},
    {"German", RECORD_KEY_WORD, "Stra\u00DFe", "strasse"},
    {"half-width kana", RECORD_KEY_WORD, "\uFF76\uFF9E\uFF7D", "\u30AC\u30B9"},
    {"Korean, decomposed", RECORD_KEY_WORD, "\u1112\u1161\u11AB", "\uD55C"},
    {"a vowel that is no end", RECORD_KEY_WORD, "\uAC00\u11A7", "\uAC00\u11A7"},
    {"bold letters", RECORD_KEY_WORD, "\U0001D40F\U0001D41A\U0001D432", "pay"},
    {"an invisible blank", RECORD_KEY_WORD, "Pay\u200Bment", "payment"},
    {"a capital of Unicode 16", RECORD_KEY_WORD, "A\uA7CB", "a\uA7CB"},
    {"a modifier of Unicode 15", RECORD_KEY_WORD, "A\U0001E030", "a\U0001E030"},
    {"file", RECORD_KEY_FILE, "Re\u0301sume\u0301 2.PDF", "r\u00E9sum\u00E9 2.pdf"},
};

static void test_forms(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(forms); i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        char other_buffer[RECORD_KEY_SIZE_MAX + 1];
        struct slice out;
        struct slice again;
        check_row(forms[i].name);
        CHECK(record_key_normalise(forms[i].kind, slice_of(forms[i].text), buffer, &out) ==
              (forms[i].normal != NULL));
        CHECK_SLICE(out, slice_of(forms[i].normal));
        (void)record_key_normalise(forms[i].kind, out, other_buffer, &again);
        CHECK_SLICE(again, out);
        /* Members of the earlier releases accept it, too. */
        (void)record_key_as_logged(forms[i].kind, out, other_buffer, &again);
        CHECK_SLICE(again, out);
    }
}

static void test_decoded_domain(void **state)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice out;
    (void)state;
    CHECK(record_domain_decode(slice_of("XN--bcher-kva.example"), buffer, &out));
    CHECK_SLICE(out, slice_of("b\u00FCcher.example"));
    CHECK(!record_domain_decode(slice_of("no domain"), buffer, &out));
}

/* FNV-1a over the form of each code point, with a zero byte after each. */
static uint64_t checksum(struct slice (*convert)(struct slice, char *, size_t))
{
    static const unsigned leads[] = {0, 0, 0xC0, 0xE0, 0xF0};
    uint64_t sum = UINT64_C(0xcbf29ce484222325);
    for (uint32_t letter = 1; letter < 0x110000; letter += letter == 0xD7FF ? 0x801 : 1) {
        size_t size = 1U + (letter >= 0x80) + (letter >= 0x800) + (letter >= 0x10000);
        uint8_t text[4] = {(uint8_t)(leads[size] | letter >> 6 * (size - 1))};
        char out[64] = {0};
        for (size_t i = 1; i < size; i++) {
            text[i] = (uint8_t)(0x80U | (letter >> 6 * (size - 1 - i) & 0x3FU));
        }
        size_t out_size = convert((struct slice){text, size}, out, sizeof out - 1).size;
        for (size_t i = 0; i <= out_size; i++) {
            sum = (sum ^ (uint8_t)out[i]) * UINT64_C(0x100000001b3);
        }
    }
    return sum;
}

/* The sums are of Python 3.11, whose unicodedata has Unicode 14.0: of casefold() and lower() on the
 * decomposed letter, composed again, with the exceptions that unicode_fold.h names. */
static void test_every_code_point(void **state)
{
    (void)state;
    CHECK_U64(checksum(unicode_fold), UINT64_C(0x037d481945feac26));
    CHECK_U64(checksum(unicode_lower), UINT64_C(0x74942687f1767139));
}

/* One ligature is 18 letters. */
static void test_long_expansion(void **state)
{
    static const char ligature[] = "\uFDFA";
    char text[RECORD_KEY_SIZE_MAX / 3 * 3];
    char out[101];
    (void)state;
    for (size_t i = 0; i < sizeof text; i++) {
        text[i] = ligature[i % 3];
    }
    struct slice folded = unicode_fold((struct slice){text, sizeof text}, out, sizeof out);
    CHECK(folded.size >= sizeof out - 1 && slice_is_text(folded));
}

static struct message_record sample(void)
{
    static struct record_observable observables[2];
    static struct message_attachment attachments[1];
    static struct slice verdicts[1];
    observables[0] = (struct record_observable){
        slice_of("url"), slice_of("https://b\u00FCcher.example:443/a"), false};
    observables[1] =
        (struct record_observable){slice_of("domain"), slice_of("b\u00FCcher.example"), false};
    attachments[0].name = slice_of("Invoice 7.PDF");
    verdicts[0] = slice_of("antivirus positive 'Troj/Agent-A'");
    return (struct message_record){
        .serial = slice_of("S"),
        .mid = 7,
        .disposition = slice_of("dropped"),
        .sender = slice_of("bounce@mx.bulk.example"),
        .from = slice_of("\"Doe, John\" <J.Billing@Mail.Shop.example>"),
        .subject = slice_of("Stra\u00DFe"),
        .policy = slice_of("Finance"),
        .request.user = slice_of("CORP\\User1@AD"),
        .observables = {{observables, 2}},
        .attachments = {{attachments, 1}},
        .verdicts = {{verdicts, 1}},
    };
}

static const struct {
    const char *key;
    const char *text;
    bool is_found;
    /* See record_key.older. */
    const char *older;
} questions[] = {
    {"from", "j.billing@mail.shop.example", true, "*"},
    {"from", "Somebody <J.Billing@mail.shop.example>", true, "*"},
    {"from", "@shop.example", true, "*"},
    {"from", "john DOE", true, "*"},
    {"from", "j.billing", true, "*"},
    {"from", "john smith", false, "*"},
    {"from", "shop", false, "*"},
    {"from", "bounce@mx.bulk.example", false, "*"},
    {"from", "@bulk.example", false, "*"},
    {"file", "invoice 7.pdf", true, "*"},
    {"file", "invoice", false, "*"},
    {"policy", "FINANCE", true, "*"},
    {"quarantine", "Finance", false, "*"},
    {"threat", "troj/agent-a", true, "*"},
    {"sender_domain", "MX.bulk.example", true, "*"},
    {"sender_domain", "b\u00FCcher.example", false, "*"},
    {"user", "user1", true, "*"},
    {"user", "corp\\user1", true, "*"},
    {"user", "CORP\\user1@ad", true, ""},
    {"user", "other\\user1", false, "*"},
    {"user", "corp", false, "*"},
    {"url", "https://xn--bcher-kva.example/a", true, "*"},
    {"url", "https://a.example/a", false, "https://a.example:443/a"},
    {"url", "http://a.example:80/a", false, "http://a.example:80/a"},
    {"url", "http://a.example:8080/a", false, ""},
    {"url", "http://a.example/", false, "*"},
    {"url", "http://a.example/a?b&c", false, "*"},
    {"domain", "xn--bcher-kva.example", true, "*"},
    {"parent_domain", "B\u00DCCHER.example", true, "*"},
    {"domain", "a.example", false, ""},
    {"sender", "bounce@mx.bulk.example", true, ""},
    {"subject", "STRASSE", true, "*"},
    {"subject", "invoice", false, ""},
};

static void test_questions(void **state)
{
    const struct message_record record = sample();
    (void)state;
    CHECK_OK(message_record_check(&record));
    for (size_t i = 0; i < COUNT(questions); i++) {
        struct arena arena = {0};
        struct record_key_list keys;
        enum record_key_kind kind;
        check_row(questions[i].text);
        CHECK(record_key_kind_parse(slice_of(questions[i].key), &kind));
        CHECK(record_answers(&record, kind, slice_of(questions[i].text)) == questions[i].is_found);
        record_question(kind, slice_of(questions[i].text), &arena, &keys);
        CHECK(keys.count > 0);
        CHECK_SLICE(keys.items[0].older, slice_of(questions[i].older));
        arena_release(&arena);
    }
}

static void test_forged_name(void **state)
{
    struct message_record record = sample();
    (void)state;
    record.from = slice_of("\"ceo@corp.test\" <x9@evil.example>");
    CHECK(record_answers(&record, RECORD_KEY_FROM, slice_of("ceo@corp.test")));
    CHECK(record_answers(&record, RECORD_KEY_FROM, slice_of("x9@evil.example")));
}

static size_t count_in(struct slice text, const char *part)
{
    const char *end = (const char *)text.data + text.size;
    size_t count = 0;
    for (const char *at = text.data;
         (at = memmem(at, (size_t)(end - at), part, strlen(part))) != NULL; at++) {
        count++;
    }
    return count;
}

static void test_export(void **state)
{
    const struct sighting_key key = {.cluster_id = slice_of("c"),
                                     .kind = RECORD_MESSAGE,
                                     .serial = slice_of("S"),
                                     .id = slice_of("7")};
    struct record_observable links[] = {
        {slice_of("url"), slice_of("https://a.example:443/x"), false},
        {slice_of("url"), slice_of("https://a.example/x"), false},
        {slice_of("domain"), slice_of("b\u00FCcher.example"), false}};
    struct message_record record = sample();
    struct buffer out = {0};
    (void)state;
    record.sender = slice_of("J\u00D6RG@b\u00FCcher.example");
    record.message_id = slice_of("<1@a.example>");
    record.observables = (union list_of_record_observable){{links, COUNT(links)}};
    CHECK_OK(sighting_write_message(&key, NULL, &record, &out));
    const struct slice text = buffer_slice(&out);
    CHECK_U64(count_in(text, ":443"), 0);
    CHECK_U64(count_in(text, "\u00FCcher"), 0);
    /* As an observable, and in a relation. */
    CHECK_U64(count_in(text, "\"https://a.example/x\""), 2);
    CHECK_U64(count_in(text, "\"j\u00F6rg@xn--bcher-kva.example\""), 2);
    CHECK_U64(count_in(text, "\"<1@a.example>\""), 2);
    CHECK_U64(count_in(text, "\"1@a.example\""), 1);
    CHECK_U64(count_in(text, "\"xn--bcher-kva.example\""), 1);
    buffer_release(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms),
        cmocka_unit_test(test_decoded_domain),
        cmocka_unit_test(test_every_code_point),
        cmocka_unit_test(test_long_expansion),
        cmocka_unit_test(test_questions),
        cmocka_unit_test(test_forged_name),
        cmocka_unit_test(test_export),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
