/*
 * The filter for what leaves the cluster. Each omission has a function that finds its values in a text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/withheld.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/hex.h"
#include "base/text.h"
#include "protocol/link.h"
#include "protocol/record_route.h"
#include "protocol/sender_tag.h"

#define UTF8_SIZE_MAX 4
#define ENCODED_SIZE_MIN 8     /* "a@b.cd" in base64. */
#define LOCAL_PART_SIZE_MAX 64 /* RFC 5321. */
#define MASK "..."
#define BASE64_HTTP "aHR0c" /* How "http:" and "https:" begin. */
/* A shorter subject, such as "spam", stands in texts by chance, and masking it there would reveal it. */
#define QUOTED_SUBJECT_SIZE_MIN 8

static const struct {
    const char *word;
    uint64_t omission;
} omissions[] = {
    {"subjects", SIGHTING_OMIT_SUBJECTS},
    {"recipients", SIGHTING_OMIT_RECIPIENTS},
    {"internal", SIGHTING_OMIT_INTERNAL},
    {"web-urls", SIGHTING_OMIT_WEB_URLS},
};

const char *sighting_omitted_words(uint64_t omitted, char out[SIGHTING_OMITTED_SIZE])
{
    size_t size = 0;

    (void)snprintf(out, SIGHTING_OMITTED_SIZE, "nothing");
    for (size_t i = 0; i < COUNT(omissions); i++) {
        if ((omitted & omissions[i].omission) != 0) {
            size += (size_t)snprintf(out + size, SIGHTING_OMITTED_SIZE - size, "%s%s",
                                     size > 0 ? "," : "", omissions[i].word);
        }
    }
    return out;
}

static uint64_t omission_of(struct slice word)
{
    for (size_t i = 0; i < COUNT(omissions); i++) {
        if (slice_equal(word, slice_of(omissions[i].word))) {
            return omissions[i].omission;
        }
    }
    return 0;
}

bool sighting_omitted_parse(struct slice words, uint64_t *out)
{
    const char *at = words.data;
    uint64_t omitted = 0;
    bool known = words.size > 0;

    if (slice_equal(words, slice_of("nothing"))) {
        *out = 0;
        return true;
    }
    for (size_t size = words.size; size > 0 && known;) {
        const char *comma = memchr(at, ',', size);
        size_t word_size = comma != NULL ? (size_t)(comma - at) : size;
        uint64_t omission = omission_of((struct slice){at, word_size});
        known = omission != 0 && (comma == NULL || word_size + 1 < size);
        omitted |= omission;
        at += comma != NULL ? word_size + 1 : word_size;
        size -= comma != NULL ? word_size + 1 : word_size;
    }
    *out = omitted;
    return known;
}

/* ---- Finding values in a text: each function gives the size of the one that begins at `at`, or 0 ---- */

static bool has_at(struct slice text, size_t at, struct slice wanted)
{
    return wanted.size > 0 && wanted.size <= text.size - at &&
           strncasecmp((const char *)text.data + at, wanted.data, wanted.size) == 0;
}

static bool is_name_byte(char byte)
{
    return isalnum((unsigned char)byte) || byte == '-' || byte == '_' || byte == '.' ||
           (unsigned char)byte >= 0x80;
}

/* A word also begins after an escape of a URL, such as "%2F". */
static bool begins_word(struct slice text, size_t at)
{
    const char *bytes = text.data;
    return at == 0 || !isalnum((unsigned char)bytes[at - 1]) || (at >= 3 && bytes[at - 3] == '%');
}

/* An address or a name that means nothing outside: RFC 6762 and 8375, and ICANN's ".internal". */
static bool is_internal_name(struct slice host)
{
    static const char *const endings[] = {".local", ".internal", ".home.arpa"};
    for (size_t i = 0; i < COUNT(endings); i++) {
        struct slice ending = slice_of(endings[i]);
        if (host.size > ending.size && has_at(host, host.size - ending.size, ending)) {
            return true;
        }
    }
    return record_ip_is_internal(host);
}

/* Where a host is expected, a single word is a local name too. */
static bool is_internal_host(struct slice host)
{
    host = slice_strip(host, "", ".");
    return host.size > 0 &&
           (is_internal_name(host) || slice_before_any(host, ".:").size == host.size);
}

static bool is_ipv4_byte(char byte)
{
    return isdigit((unsigned char)byte) || byte == '.';
}

static bool is_ipv6_byte(char byte)
{
    return isxdigit((unsigned char)byte) || byte == ':';
}

static struct slice word_at(struct slice text, size_t at, bool (*belongs)(char byte))
{
    const char *bytes = text.data;
    size_t end = at;
    while (end < text.size && belongs(bytes[end])) {
        end++;
    }
    while (end > at && bytes[end - 1] == '.') {
        end--;
    }
    return (struct slice){bytes + at, end - at};
}

/* The whole run of such bytes that begins here; empty within one, so that no byte is read twice. */
static struct slice run_at(struct slice text, size_t at, bool (*belongs)(char byte))
{
    const char *bytes = text.data;
    bool begins = at == 0 || !belongs(bytes[at - 1]) || (at >= 3 && bytes[at - 3] == '%');
    return begins ? word_at(text, at, belongs) : (struct slice){bytes + at, 0};
}

static size_t internal_at(const struct withheld *withheld, struct slice text, size_t at)
{
    (void)withheld;
    struct slice name = run_at(text, at, is_name_byte);
    if (name.size > 0 && is_internal_name(name)) {
        return name.size;
    }
    if (!begins_word(text, at)) {
        return 0;
    }
    /* These also stand within names: "ip-10.1.2.3". */
    const struct slice addresses[] = {run_at(text, at, is_ipv4_byte),
                                      run_at(text, at, is_ipv6_byte)};
    for (size_t i = 0; i < COUNT(addresses); i++) {
        if (addresses[i].size > strlen("::") && record_ip_is_internal(addresses[i])) {
            return addresses[i].size;
        }
    }
    return 0;
}

/* The size of this byte, in either case: as it is, or as a link escapes it once or twice. */
static size_t byte_at(struct slice text, size_t at, char wanted)
{
    const char *bytes = text.data;
    uint8_t byte = 0;
    if (at < text.size && bytes[at] == '%') {
        const size_t size = wanted != '%' && has_at(text, at, slice_of("%25")) ? 5 : 3;
        if (size <= text.size - at &&
            hex_decode((struct slice){bytes + at + size - 2, 2}, &byte, 1) &&
            tolower(byte) == tolower((unsigned char)wanted)) {
            return size;
        }
    }
    return at < text.size && tolower((unsigned char)bytes[at]) == tolower((unsigned char)wanted);
}

static bool is_any_at(struct slice text, size_t at, const char *set)
{
    while (*set != '\0' && byte_at(text, at, *set) == 0) {
        set++;
    }
    return *set != '\0';
}

/* Return addresses of lists, and their links, write "@" as "=". */
static size_t address_at(struct slice text, size_t at, struct slice address)
{
    const char *wanted = address.data;
    size_t end = at;
    bool has_sign = false;
    for (size_t i = 0; i < address.size; i++) {
        size_t size = byte_at(text, end, wanted[i]);
        size = size == 0 && wanted[i] == '@' ? byte_at(text, end, '=') : size;
        if (size == 0) {
            return 0;
        }
        has_sign = has_sign || wanted[i] == '@';
        end += size;
    }
    return has_sign ? end - at : 0;
}

/* Whether it ends in a dot and at least two letters, and has something before them. */
static bool looks_like_domain(struct slice name)
{
    const char *bytes = name.data;
    size_t from = name.size;
    while (from > 0 && isalpha((unsigned char)bytes[from - 1])) {
        from--;
    }
    return name.size - from >= 2 && from > 2 && bytes[from - 1] == '.';
}

/* Whether a link has a value here, and not the name of a parameter. */
static bool begins_value(struct slice text, size_t at)
{
    static const size_t sizes[] = {1, 3};
    bool found = false;
    for (size_t i = 0; i < COUNT(sizes) && at >= sizes[i]; i++) {
        for (const char *mark = "=/#"; *mark != '\0'; mark++) {
            found = found || byte_at(text, at - sizes[i], *mark) == sizes[i];
        }
    }
    return found;
}

static bool is_local_part_byte(char byte)
{
    return is_name_byte(byte) || byte == '+' || byte == '=';
}

/* A return address that has another address before its "@" (VERP): "b-ann=example.org-7@list.example". */
static size_t return_address_at(struct slice text, size_t at)
{
    const size_t sign = at + run_at(text, at, is_name_byte).size;
    const size_t size = sign > at ? byte_at(text, sign, '=') + byte_at(text, sign, '@') : 0;
    if (size == 0) {
        return 0;
    }
    const struct slice domain = word_at(text, sign + size, is_name_byte);
    if (memchr(domain.data, '.', domain.size) == NULL) {
        return 0;
    }
    const size_t tag = sign + size + domain.size;
    const struct slice rest = {(const char *)text.data + tag, text.size - tag};
    const size_t end =
        tag + word_at(slice_cut(rest, LOCAL_PART_SIZE_MAX), 0, is_local_part_byte).size;
    return has_at(text, end, slice_of("@"))
               ? end + 1 + word_at(text, end + 1, is_name_byte).size - at
               : 0;
}

/* "=" stands in every query, so it counts only in a value: "?u=ann=example.org". */
static size_t any_address_at(struct slice text, size_t at)
{
    const size_t sign = at + run_at(text, at, is_name_byte).size;
    const size_t at_size = sign > at ? byte_at(text, sign, '@') : 0;
    const size_t size = sign > at && at_size == 0 ? byte_at(text, sign, '=') : at_size;
    if (size == 0 || (at_size == 0 && !begins_value(text, at))) {
        return 0;
    }
    const struct slice domain = word_at(text, sign + size, is_name_byte);
    return at_size > 0 || looks_like_domain(domain) ? sign + size + domain.size - at : 0;
}

static bool has_original(const struct message_record *record)
{
    bool found = false;
    for (size_t i = 0; i < record->relations.count; i++) {
        found = found || !message_relation_leads_on(&record->relations.items[i]);
    }
    return found;
}

/* A web request names nobody, a later part of a message may not, and a long list is cut. A copy has
 * the content of its original, but perhaps not all of its recipients. */
static bool lists_all_recipients(const struct message_record *record)
{
    return record != NULL && record->recipients.count > 0 &&
           record->recipients.count >= record->recipient_count && !has_original(record);
}

/* A bounce or an automatic reply goes to a tagged address, and its content has the plain one. */
static size_t either_form_at(struct slice text, size_t at, struct slice address)
{
    const size_t size = address_at(text, at, address);
    return size == 0 && sender_is_tagged(address) ? address_at(text, at, sender_strip_batv(address))
                                                  : size;
}

static size_t listed_recipient_at(const struct message_record *record, struct slice text, size_t at)
{
    const struct message_outcome *outcomes = record->outcomes.items; /* Also of rejected ones. */
    size_t size = 0;
    for (size_t i = 0; i < record->recipients.count && size == 0; i++) {
        size = either_form_at(text, at, record->recipients.items[i]);
    }
    for (size_t i = 0; i < record->outcomes.count && size == 0; i++) {
        size = either_form_at(text, at, outcomes[i].recipient);
    }
    return size;
}

/* ---- Addresses in base64 and in hexadecimal, as phishing links and newsletters have them ---- */

/* Of the standard alphabet, and of that for URLs (RFC 4648). -1: it is no digit. */
static int base64_value(char byte)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    const char *found = memchr(digits, byte, sizeof digits - 1);
    const int for_urls = byte == '-' ? 62 : byte == '_' ? 63 : -1;
    return found != NULL ? (int)(found - digits) : for_urls;
}

static int hex_value(char byte)
{
    static const char digits[] = "0123456789abcdef";
    const char *found = memchr(digits, tolower((unsigned char)byte), sizeof digits - 1);
    return found != NULL ? (int)(found - digits) : -1;
}

static bool is_base64_byte(char byte)
{
    return base64_value(byte) >= 0;
}

static const struct encoding {
    int (*value)(char byte);
    unsigned bit_count; /* Of a digit. */
    size_t group_size;  /* Digits that make whole bytes. */
} encodings[] = {{base64_value, 6, 4}, {hex_value, 4, 2}};

/* Bytes that are not printable ASCII become blanks, and so do those with a foreign digit. */
static struct slice decode(const struct encoding *encoding, struct slice digits, char *out)
{
    uint32_t bits = 0;
    unsigned bit_count = 0;
    size_t size = 0;
    for (size_t i = 0; i < digits.size; i++) {
        const int value = encoding->value(((const char *)digits.data)[i]);
        bits = value < 0 ? UINT32_MAX : bits << encoding->bit_count | (unsigned)value;
        bit_count += encoding->bit_count;
        if (bit_count >= CHAR_BIT) {
            bit_count -= CHAR_BIT;
            const unsigned byte = bits >> bit_count & UCHAR_MAX;
            out[size++] = (char)(value >= 0 && byte > ' ' && byte <= '~' ? byte : ' ');
        }
    }
    return (struct slice){out, size};
}

/* Strict, because random tokens are decoded, too. */
static bool has_any_address(struct slice text)
{
    for (size_t at = 1; at < text.size; at++) {
        const size_t size = byte_at(text, at, '@');
        if (size > 0 && is_name_byte(((const char *)text.data)[at - 1]) &&
            looks_like_domain(word_at(text, at + size, is_name_byte))) {
            return true;
        }
    }
    return false;
}

/* A decoded text has noise around its words, so a recipient may begin anywhere. */
static bool has_decoded_recipient(const struct message_record *record, bool takes_any,
                                  struct slice text)
{
    bool found = takes_any && has_any_address(text);
    const bool may_have = record != NULL && (memchr(text.data, '@', text.size) != NULL ||
                                             memmem(text.data, text.size, "%40", 3) != NULL);
    for (size_t at = 0; may_have && at < text.size && !found; at++) {
        found = ((const char *)text.data)[at] != ' ' && listed_recipient_at(record, text, at) > 0;
    }
    return found;
}

/* The whole run of digits. A path or a prefix may stand before the address, so each offset is tried. */
static size_t encoded_recipient_at(const struct message_record *record, bool takes_any,
                                   struct slice text, size_t at)
{
    char decoded[RECORD_KEY_SIZE_MAX];
    const struct slice run = run_at(text, at, is_base64_byte);
    bool found = run.size > sizeof decoded;
    for (size_t i = 0; i < COUNT(encodings); i++) {
        for (size_t offset = 0;
             offset < encodings[i].group_size && offset + ENCODED_SIZE_MIN <= run.size && !found;
             offset++) {
            const struct slice digits = {(const char *)run.data + offset, run.size - offset};
            found =
                has_decoded_recipient(record, takes_any, decode(&encodings[i], digits, decoded));
        }
    }
    return found ? run.size : 0;
}

/* ---- The finders ---- */

/* With `takes_any`, every address counts as a recipient. */
static size_t some_recipient_at(const struct message_record *record, bool takes_any,
                                struct slice text, size_t at)
{
    if (!begins_word(text, at)) {
        return 0;
    }
    size_t size = record != NULL ? listed_recipient_at(record, text, at) : 0;
    if (size == 0 && takes_any) {
        size = return_address_at(text, at);
        size = size > 0 ? size : any_address_at(text, at);
    }
    return size > 0 ? size : encoded_recipient_at(record, takes_any, text, at);
}

static size_t recipient_at(const struct withheld *withheld, struct slice text, size_t at)
{
    return some_recipient_at(withheld->record, !lists_all_recipients(withheld->record), text, at);
}

/* Whether an address or a Message-ID is that of a listed recipient, or may embed any recipient. */
static bool names_recipient(const struct message_record *record, struct slice value)
{
    const size_t any_from =
        lists_all_recipients(record) ? value.size : value.size - sender_strip_batv(value).size;
    for (size_t at = 0; at < value.size; at++) {
        if (record != NULL && some_recipient_at(record, false, value, at) > 0) {
            return true;
        }
        if (at >= any_from &&
            (return_address_at(value, at) > 0 || encoded_recipient_at(NULL, true, value, at) > 0)) {
            return true;
        }
    }
    return false;
}

static size_t subject_at(const struct withheld *withheld, struct slice text, size_t at)
{
    if (withheld->record == NULL) {
        return 0;
    }
    const struct slice forms[] = {withheld->record->subject, withheld->record->subject_raw};
    for (size_t i = 0; i < COUNT(forms); i++) {
        if (forms[i].size >= QUOTED_SUBJECT_SIZE_MIN && has_at(text, at, forms[i])) {
            return forms[i].size;
        }
    }
    return 0;
}

static const struct {
    uint64_t omission;
    size_t (*size_at)(const struct withheld *withheld, struct slice text, size_t at);
} finders[] = {
    {SIGHTING_OMIT_SUBJECTS, subject_at},
    {SIGHTING_OMIT_RECIPIENTS, recipient_at},
    {SIGHTING_OMIT_INTERNAL, internal_at},
};

/* The size of the withheld value at this place; its omission is added to `*found`. */
static size_t withheld_at(const struct withheld *withheld, struct slice text, size_t at,
                          uint64_t *found)
{
    for (size_t i = 0; i < COUNT(finders); i++) {
        bool applies = (withheld->omitted & finders[i].omission) != 0;
        size_t size = applies ? finders[i].size_at(withheld, text, at) : 0;
        if (size > 0) {
            *found |= finders[i].omission;
            return size;
        }
    }
    return 0;
}

/* ---- Values ---- */

/* Of an address, or of a Message-ID with or without its brackets. */
static struct slice host_after_sign(struct slice value)
{
    const char *sign = memrchr(value.data, '@', value.size);
    return sign != NULL
               ? word_at(value, (size_t)(sign + 1 - (const char *)value.data), is_name_byte)
               : (struct slice){0};
}

/* A scan, for one, has neither subject nor recipients to compare the name with. */
static uint64_t omissions_of_attachment(const struct message_record *record, struct slice name)
{
    const bool may_have_address = name.size > 0 && memchr(name.data, '=', name.size) != NULL;
    return (record->subject.size == 0 ? SIGHTING_OMIT_SUBJECTS : 0) |
           (may_have_address && !lists_all_recipients(record) ? SIGHTING_OMIT_RECIPIENTS : 0);
}

/* Of the host after each "://", also an escaped one. */
static uint64_t omissions_of_hosts(struct slice text)
{
    bool found = false;
    for (size_t at = 0; at < text.size && !found; at++) {
        const char *mark = "://";
        size_t from = at;
        for (; *mark != '\0' && byte_at(text, from, *mark) > 0; mark++) {
            from += byte_at(text, from, *mark);
        }
        if (*mark == '\0') {
            const struct slice host = word_at(text, from, is_name_byte);
            size_t end = from + host.size;
            const size_t colon = byte_at(text, end, ':');
            end += colon + word_at(text, end + colon, is_ipv4_byte).size; /* The port. */
            /* Otherwise it is a user's name, or goes on after an escape. */
            const bool is_whole = end == text.size || is_any_at(text, end, "/&?#");
            found = is_whole && is_internal_host(host);
        }
    }
    return found ? SIGHTING_OMIT_INTERNAL : 0;
}

/* The omissions that concern a value as a whole. */
static uint64_t omissions_of_type(const struct message_record *record, struct slice type,
                                  struct slice value)
{
    uint64_t found = 0;
    struct slice host = {0};
    if (slice_is(type, "url")) {
        bool may_be_request = record == NULL || record_form_of(record)->kind == RECORD_WEB;
        found = may_be_request ? SIGHTING_OMIT_WEB_URLS : 0;
        found |= omissions_of_hosts(value);
        host = record_url_host(value);
    } else if (slice_is(type, "email") || slice_is(type, "email_messageid")) {
        found = record == NULL && slice_is(type, "email") ? SIGHTING_OMIT_RECIPIENTS : 0;
        host = host_after_sign(value);
    } else if (slice_is(type, "file_name") && record != NULL &&
               record_form_of(record)->kind != RECORD_WEB) {
        found = omissions_of_attachment(record, value);
    } else if (slice_is(type, "email_subject")) {
        found = SIGHTING_OMIT_SUBJECTS;
    } else if (slice_is(type, "domain") || slice_is(type, "hostname")) {
        host = value;
    }
    return found | (is_internal_host(host) ? SIGHTING_OMIT_INTERNAL : 0);
}

static uint64_t omissions_of_value(const struct withheld *withheld, struct slice type,
                                   struct slice value)
{
    uint64_t found = omissions_of_type(withheld->record, type, value) & withheld->omitted;
    struct withheld within = *withheld;
    if (!slice_is(type, "file_name")) { /* A subject that names the sender does not withhold it. */
        within.omitted &= ~(uint64_t)SIGHTING_OMIT_SUBJECTS;
    }
    /* An "@" alone does not make a sender or a Message-ID a recipient. */
    if ((slice_is(type, "email") || slice_is(type, "email_messageid")) &&
        (within.omitted & SIGHTING_OMIT_RECIPIENTS) != 0) {
        within.omitted &= ~(uint64_t)SIGHTING_OMIT_RECIPIENTS;
        found |= names_recipient(withheld->record, value) ? SIGHTING_OMIT_RECIPIENTS : 0;
    }
    for (size_t at = 0; at < value.size && (within.omitted & ~found) != 0; at++) {
        (void)withheld_at(&within, value, at, &found);
    }
    return found;
}

/* Proofpoint writes "-" or "*" for "%", and "_" for "/". */
static uint64_t omissions_of_respelt(const struct withheld *withheld, struct slice link)
{
    char bytes[LINK_SIZE_MAX];
    link = slice_cut(link, sizeof bytes);
    const bool has_dashes = memmem(link.data, link.size, "-3A__", strlen("-3A__")) != NULL;
    if (!has_dashes && memmem(link.data, link.size, "__;", strlen("__;")) == NULL) {
        return 0;
    }
    memcpy(bytes, link.data, link.size);
    const struct slice host = record_url_host(link);
    const size_t path =
        host.size > 0 ? (size_t)((const char *)host.data - (const char *)link.data) + host.size : 0;
    for (size_t i = path; i < link.size; i++) {
        if (bytes[i] == (has_dashes ? '-' : '*')) {
            bytes[i] = '%';
        } else if (has_dashes && bytes[i] == '_') {
            bytes[i] = '/';
        }
    }
    return omissions_of_value(withheld, slice_of("url"), (struct slice){bytes, link.size});
}

static uint64_t omissions_of_base64_links(const struct withheld *withheld, struct slice link)
{
    char decoded[LINK_SIZE_MAX];
    uint64_t found = 0;
    for (size_t at = 0; at < link.size; at++) {
        if (has_at(link, at, slice_of(BASE64_HTTP))) {
            const struct slice digits =
                slice_cut(word_at(link, at, is_base64_byte), sizeof decoded);
            found |= omissions_of_value(withheld, slice_of("url"),
                                        decode(&encodings[0], digits, decoded));
            at += digits.size;
        }
    }
    return found;
}

/* link_find_carried() gives one link of several, and without its fragment. All of them would leave
 * whole, so each carrier is also decoded as a text. */
static uint64_t omissions_of_link(const struct withheld *withheld, struct slice link)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    uint64_t found = 0;
    size_t depth = 0;
    do {
        found |= omissions_of_value(withheld, slice_of("url"), link) |
                 omissions_of_respelt(withheld, link) | omissions_of_base64_links(withheld, link);
    } while (depth++ <= LINK_CARRIED_MAX && link_find_carried(link, buffer, &link));
    return found;
}

uint64_t withheld_by(const struct withheld *withheld, struct slice type, struct slice value)
{
    if (withheld->omitted == 0 || value.size == 0) {
        return 0;
    }
    return slice_is(type, "url") ? omissions_of_link(withheld, value)
                                 : omissions_of_value(withheld, type, value);
}

/* ---- Texts ---- */

static void append_masked(const struct withheld *withheld, struct slice text, struct buffer *out)
{
    for (size_t at = 0; at < text.size;) {
        uint64_t found = 0;
        size_t size = withheld_at(withheld, text, at, &found);
        if (size > 0) {
            buffer_append(out, MASK, strlen(MASK));
        } else {
            buffer_append(out, (const char *)text.data + at, 1);
        }
        at += size > 0 ? size : 1;
    }
}

/* Where the first link with a scheme begins; NULL if there is none. */
static const char *find_scheme(struct slice text)
{
    const char *at = memmem(text.data, text.size, "://", 3);
    while (at != NULL && at != text.data && isalpha((unsigned char)at[-1])) {
        at--;
    }
    return at;
}

/* A verdict also names links without a scheme: "URL wiki/a has reputation", "malicious URL: 'wiki/a'". */
static const char *find_link(struct slice text)
{
    const char *scheme = find_scheme(text);
    struct slice rest = text;
    if (!(slice_skip(&rest, "URL ") &&
          (slice_has(rest, " has ") || slice_has(rest, " matched ")))) {
        (void)slice_take_until(&rest, "URL: ");
    }
    (void)slice_skip(&rest, "u'");
    rest = slice_strip(rest, " '\".,)/\\", "");
    return rest.size > 0 && (scheme == NULL || (const char *)rest.data < scheme) ? rest.data
                                                                                 : scheme;
}

/* Without its password. Empty if it is withheld. */
static struct slice filter_link(const struct withheld *withheld, struct slice link,
                                char room[RECORD_KEY_SIZE_MAX + 1])
{
    char whole[LINK_SIZE_MAX];
    const char *scheme = find_scheme(link) == link.data ? "" : "http://";
    (void)snprintf(whole, sizeof whole, "%s%.*s", scheme, SLICE_ARG(link));
    struct slice url = slice_of(whole);
    if (url.size < strlen(scheme) + link.size || withheld_by(withheld, slice_of("url"), url) != 0) {
        return (struct slice){0};
    }
    if (!slice_has(link, "@") || slice_begins_caseless(link, "mailto:")) {
        return link;
    }
    return record_key_normalise(RECORD_KEY_URL, url, room, &url) ? slice_after(url, strlen(scheme))
                                                                 : (struct slice){0};
}

static void append_with_links_filtered(const struct withheld *withheld, struct slice text,
                                       struct buffer *out)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    /* Within a password, too. */
    bool may_be_cut = text.size + UTF8_SIZE_MAX > MESSAGE_TEXT_SIZE_MAX;
    while (text.size > 0) {
        const char *at = text.data;
        const char *end = at + text.size;
        const char *from = find_link(text);
        if (from == NULL) {
            buffer_append(out, at, text.size);
            return;
        }
        const char *to = memchr(from, ' ', (size_t)(end - from));
        to = to != NULL ? to : end;
        bool is_cut = may_be_cut && to == end;
        const char *word_end = to;
        while (strchr("'\".,)", to[-1]) != NULL) {
            to--;
        }
        struct slice url = filter_link(withheld, (struct slice){from, (size_t)(to - from)}, room);
        url = is_cut || url.size == 0 ? slice_of(MASK) : url;
        if (memmem(to, (size_t)(word_end - to), "...", 3) != NULL) {
            url.size = 0; /* Cut by record_verdict_shorten(); only its dots are sent. */
        }
        buffer_print(out, "%.*s%.*s", (int)(from - at), at, SLICE_ARG(url));
        text = (struct slice){to, (size_t)(end - to)};
    }
}

void withheld_append(const struct withheld *withheld, struct slice text, struct buffer *out)
{
    if (withheld->omitted == 0) {
        append_with_links_filtered(withheld, text, out);
        return;
    }
    struct buffer linked = {0};
    append_with_links_filtered(withheld, text, &linked);
    append_masked(withheld, buffer_slice(&linked), out);
    buffer_release(&linked);
}

/* These checks quote the name that the sender gave itself, which may be a single word. */
static bool names_internal_sender(struct slice verdict)
{
    static const char *const rows[][2] = {
        {"SPF:", "@"}, {"DKIM:", "(d="}, {"DMARC:", "from domain "}, {"SDR:", "for domain: "}};
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (slice_skip(&verdict, rows[i][0])) {
            (void)slice_take_until(&verdict, rows[i][1]);
            return is_internal_host(word_at(verdict, 0, is_name_byte));
        }
    }
    return false;
}

bool withheld_verdict(const struct withheld *withheld, struct slice verdict)
{
    const uint64_t of_mail =
        SIGHTING_OMIT_SUBJECTS | SIGHTING_OMIT_RECIPIENTS | SIGHTING_OMIT_INTERNAL;
    /* A filter writes what its author likes, in any form. */
    if ((withheld->omitted & of_mail) != 0 && has_at(verdict, 0, slice_of("Custom Log Entry:"))) {
        return true;
    }
    if ((withheld->omitted & SIGHTING_OMIT_INTERNAL) != 0 && names_internal_sender(verdict)) {
        return true;
    }
    /* A remediation names a mailbox, and a forged sender the employee who was imitated. */
    return (withheld->omitted & SIGHTING_OMIT_RECIPIENTS) != 0 &&
           (has_at(verdict, 0, slice_of("Mailbox remediation:")) ||
            slice_equal(slice_of(record_verdict_class(verdict)), slice_of("forged")));
}
