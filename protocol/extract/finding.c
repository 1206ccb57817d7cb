/*
 * Telling an observable by its looks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "finding.h"

#include <sys/param.h>

#include "base/array.h"
#include "plain_text.h"
#include "protocol/pivot.h"
#include "record/unicode_fold.h"
#include "text_span.h"

/* No domain ends so. */
static const char file_endings[] =
    " apk asp aspx bak bat bin cfg chm cmd conf csv dat db dll dmg doc docm docx elf eml exe gif gz"
    " hta htm html ics img ini iso jar jpeg jpg js json jsp lnk log lzh msg msi odt pdf php png ppt"
    " pptm pptx rar rtf scr svg sys tar tmp txt vbe vbs wsf xll xls xlsb xlsm xlsx xml yaml yml ";

/* Files end so more often than domains do. */
static const char shared_endings[] = " zip mov sh py ";

/* With the two letters of a country, these leave no doubt. Any other ending is found too, but may as well be that of
 * a user's name, as in "taro.yamada". So the list need not be complete. */
static const char usual_endings[] =
    " com net org edu gov mil int info biz name pro mobi asia app dev xyz top site online shop "
    "store"
    " club live life link click cloud icu vip work tech space website fun buzz cyou cfd sbs bond "
    "lol"
    " rest monster quest world today email support help digital services network agency news blog"
    " page host win bid loan download tokyo onion example test invalid ";

static bool is_of(enum record_key_kind kind, struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    return text.size > 0 && record_key_normalise(kind, text, buffer, &text);
}

static struct finding found_if(bool is_found, enum finding_kind kind, struct slice value)
{
    return is_found ? (struct finding){.kind = kind, .value = value} : (struct finding){0};
}

static struct slice ending_of(struct slice name)
{
    const char *dot = name.size > 0 ? memrchr(name.data, '.', name.size) : NULL;
    return slice_after(name, dot == NULL ? name.size : (size_t)(dot + 1 - (const char *)name.data));
}

/* "1.5", "e.g" and "invoice.pdf" are no domains. */
static bool is_domain(struct slice name)
{
    const struct slice ending = ending_of(name);
    return ending.size >= 2 && !is_listed(ending, file_endings) &&
           (slice_begins_caseless(ending, "xn--") ||
            slice_before_any(ending, TEXT_DIGITS "_").size == ending.size) &&
           is_of(RECORD_KEY_DOMAIN, name);
}

static const char *doubt_of_domain(struct slice name)
{
    const struct slice ending = ending_of(name);
    if (plain_text_dense_end(name) > 0 || !unicode_is_ascii(ending)) {
        return PIVOT_DOUBT_WORDS;
    }
    if (slice_begins_caseless(name, "www.") || slice_begins_caseless(ending, "xn--")) {
        return NULL;
    }
    if (is_listed(ending, shared_endings)) {
        return PIVOT_DOUBT_FILE;
    }
    return ending.size == 2 || is_listed(ending, usual_endings) ? NULL : PIVOT_DOUBT_ENDING;
}

/* Without the port of "evil.example:8080", "192.0.2.7|443" or "[2001:db8::1]:443". */
static struct slice without_port(struct slice text)
{
    const struct slice host = slice_strip(text, "", TEXT_DIGITS);
    if (host.size < text.size && slice_ends_among(host, ":|")) {
        text.size = host.size - 1;
    }
    return slice_strip(text, "[", "]");
}

static struct finding find_host(struct slice text)
{
    const struct slice whole = slice_strip(text, "[", "]");
    const struct slice host =
        is_of(RECORD_KEY_IP, whole) ? whole : slice_strip(without_port(text), "*.@", ".:");
    if (!is_domain(host)) {
        return found_if(is_of(RECORD_KEY_IP, host), FINDING_IP, host);
    }
    const struct slice tail = slice_after(host, plain_text_dense_end(host));
    return (struct finding){FINDING_DOMAIN, host, doubt_of_domain(host),
                            tail.size < host.size && is_domain(tail) ? tail : (struct slice){0}};
}

/* A range of addresses, or a link without its scheme. */
static struct finding find_path(struct slice text)
{
    const struct slice start = slice_before_any(text, "/");
    const struct slice path = slice_after(text, start.size);
    const struct finding host = find_host(start);
    const bool is_range =
        is_of(RECORD_KEY_IP, start) && slice_strip(path, "/" TEXT_DIGITS, "").size == 0;
    if (path.size == 1 || host.kind == FINDING_NONE ||
        (is_range && slice_equal(path, slice_of(slice_has(start, ":") ? "/128" : "/32")))) {
        return host;
    }
    return (struct finding){.kind = is_range ? FINDING_NETWORK : FINDING_BARE_LINK, .value = text};
}

/* The scheme shows where the host begins, but nothing shows where dense letters after it end. */
static struct finding find_url(struct slice text)
{
    struct finding found = found_if(is_of(RECORD_KEY_URL, text), FINDING_URL, text);
    if (found.kind == FINDING_URL) {
        const struct slice host = record_url_host(text);
        if ((const char *)text.data + plain_text_dense_end(text) >
            (const char *)host.data + host.size) {
            found.doubt = PIVOT_DOUBT_WORDS;
        }
    }
    return found;
}

static struct finding find_value(struct slice word)
{
    /* The replacement character stands for a letter that was lost with the text's encoding. */
    if (word.size > RECORD_KEY_SIZE_MAX || slice_has(word, "\uFFFD")) {
        return (struct finding){0};
    }
    if (slice_has(word, "://")) {
        return find_url(word);
    }
    if (slice_has(word, "/")) {
        return find_path(word);
    }
    if (slice_has(slice_strip(word, "*@", ""), "@")) {
        const struct slice address =
            slice_after(word, slice_has(word, ":") ? slice_before_any(word, ":").size + 1 : 0);
        return found_if(is_of(RECORD_KEY_SENDER, address), FINDING_EMAIL, address);
    }
    return is_of(RECORD_KEY_SHA256, word) ? found_if(true, FINDING_SHA256, word) : find_host(word);
}

/* A text without blanks has none after a label either: "送信元IP192.0.2.7". Other letters in that place, as in
 * "v1.2.3.4", show that the word is no value. */
struct finding finding_of(struct slice word)
{
    static const struct {
        const char *text;
        enum finding_kind kind;
    } labels[] = {{"IP", FINDING_IP},   {"IPv4", FINDING_IP},       {"IPv6", FINDING_IP},
                  {"URL", FINDING_URL}, {"SHA256", FINDING_SHA256}, {"SHA-256", FINDING_SHA256}};
    for (size_t i = 0; i < COUNT(labels); i++) {
        struct slice rest = word;
        if (slice_skip_caseless(&rest, labels[i].text) &&
            slice_begins_among(rest, TEXT_LETTERS TEXT_DIGITS) &&
            find_value(rest).kind == labels[i].kind) {
            return find_value(rest);
        }
    }
    return find_value(word);
}

#define EMPHASIS_MARKS "*+_~"
/* Each round takes off one pair of marks, and reads the whole word. */
#define TRIM_ROUNDS_MAX 8

/* A closing bracket that the word itself has opened stays, and so do the colons that end "2001:db8::". */
static struct slice trim_punctuation(struct slice word)
{
    while (slice_skip(&word, "–") || slice_skip(&word, "—")) {
    }
    if (slice_ends(word, "」") && slice_skip(&word, "「")) {
        word.size -= strlen("」");
    }
    word = slice_strip(word, "\"'<([{`=-", "");
    const bool has_round = slice_has(word, "(");
    const bool has_square = slice_has(word, "[");
    while (slice_ends_among(word, "\"'>}`.,;!?") ||
           (slice_ends_caseless(word, ":") && !slice_ends_caseless(word, "::")) ||
           (slice_ends_caseless(word, ")") && !has_round) ||
           (slice_ends_caseless(word, "]") && !has_square)) {
        word.size--;
    }
    return word;
}

/* Marks come off in pairs, because a value may have one of its own: "_dmarc.example", "+1@a.example", "a.example/c++".
 * A bullet has no partner, and nor has the star that ends a bold sentence. */
static struct slice trim_emphasis(struct slice word)
{
    const char *bytes = word.data;
    struct slice inner = word;
    if (slice_skip(&inner, FINDING_GATEWAY_MARK) && slice_has(inner, FINDING_GATEWAY_MARK)) {
        return slice_take_until(&inner, FINDING_GATEWAY_MARK);
    }
    if (word.size > 2 && slice_begins_among(word, EMPHASIS_MARKS) &&
        bytes[word.size - 1] == bytes[0]) {
        return slice_part(word, 1, word.size - 1);
    }
    return slice_strip(word, slice_has(word, "@") ? "*" : "*+", slice_has(word, "/") ? "*" : "");
}

struct slice finding_trim(struct slice word)
{
    for (size_t size = SIZE_MAX, round = 0; word.size < size && round < TRIM_ROUNDS_MAX; round++) {
        size = word.size;
        word = trim_emphasis(trim_punctuation(word));
    }
    return word;
}

struct slice finding_trim_in(struct slice text, struct slice part)
{
    struct slice before = slice_between(text.data, part.data);
    if (slice_ends(before, FINDING_GATEWAY_MARK)) {
        before.size -= strlen(FINDING_GATEWAY_MARK);
    }
    before = slice_strip(before, "", EMPHASIS_MARKS);
    const struct slice word = finding_trim(
        slice_between((const char *)text.data + before.size, (const char *)part.data + part.size));
    const char *first = MAX((const char *)word.data, (const char *)part.data);
    return slice_between(first, MAX(first, (const char *)word.data + word.size));
}

static bool ends_link(struct slice rest)
{
    const struct slice next = slice_after(rest, 1);
    return slice_begins_among(rest, TEXT_BLANKS "\"<>") || slice_begins_caseless(rest, "](http") ||
           (slice_begins_among(rest, ",;") &&
            (slice_begins_caseless(next, "http://") || slice_begins_caseless(next, "https://")));
}

struct slice finding_link_at(struct slice text, size_t from)
{
    const char *bytes = text.data;
    const bool is_enclosed = slice_ends_among((struct slice){bytes, from}, "([");
    const char *pair = is_enclosed && bytes[from - 1] == '(' ? "()" : "[]";
    size_t depth = 1;
    size_t end = from;
    for (; end < text.size && !ends_link(slice_after(text, end)); end++) {
        depth += bytes[end] == pair[0];
        if (is_enclosed && bytes[end] == pair[1] && --depth == 0) {
            break;
        }
    }
    return (struct slice){bytes + from, end - from};
}
