/*
 * Making and reading terms.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "term.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/text.h"
#include "catalogue/appliance_calls.h"
#include "protocol/pivot.h"

enum { OF_SENDERS, OF_URLS, OF_FROM };

const struct term_dictionary term_dictionaries[TERM_DICTIONARY_COUNT] = {
    [OF_SENDERS] = {"muster_senders",
                    {"mail-from-dictionary-match('muster_senders'"},
                    false,
                    false},
    /* Paths that differ in case are different URLs: think of a link shortener. */
    [OF_URLS] = {"muster_urls",
                 {"dictionary-match('muster_urls'", "body-dictionary-match('muster_urls'"},
                 true,
                 false},
    [OF_FROM] = {"muster_from", {"header-dictionary-match('muster_from','from'"}, false, true},
};

#define OLDER_EDGE "[\\s\"<>]"
#define URL_START "(^|[^A-Za-z0-9/])"
/* A sentence's punctuation, then a fragment or what no link goes on with. The first class is all but
 * visible ASCII, and means the same in bytes as in characters. */
#define URL_END                                                                                    \
    "([.,;:!?)]+)?($|[^!-~]|[]\"'<>#]|&(gt|lt|quot|apos|nbsp|[#]0?3[49]|[#]x2[27]|[#]160);)"
#define URL_LITERAL "://(?<="
#define URL_LOGIN "(@|[^\\s\"<>/?#]+@)?"
#define URL_PLAIN "@-_=:/%~!;"
#define URL_SPECIAL ".?#$(),"

enum form_name { TERM_EMAIL, TERM_DOMAIN, TERM_FROM, TERM_URL, TERM_OLDER_URL, TERM_COUNT };

static const struct term_form {
    const char *type;
    size_t dictionary;
    const char *prefix;
    const char *suffix;
    /* Besides letters and digits: what stands for itself, and what does so only in brackets. */
    const char *plain;
    const char *special;
    /* Of a URL: what `prefix` means, as a look-behind. */
    const char *behind;
} forms[TERM_COUNT] = {
    [TERM_EMAIL] = {"email", OF_SENDERS, "^", "$", "@-_=", ".+", NULL},
    [TERM_DOMAIN] = {"domain", OF_SENDERS, "@", "$", "-_", ".", NULL},
    [TERM_FROM] = {"from", OF_FROM, "(^|[\\s<,:)])", "($|[\\s>,;(])", "@-_=", ".+", NULL},
    [TERM_URL] = {"url", OF_URLS, URL_START, URL_END, URL_PLAIN, URL_SPECIAL, "(?<![A-Za-z0-9/])"},
    [TERM_OLDER_URL] = {"url", OF_URLS, "(^|" OLDER_EDGE ")", "($|" OLDER_EDGE ")", URL_PLAIN,
                        URL_SPECIAL, "(?<![^\\s\"<>])"},
};

/* After the host of a URL. Its one form has these characters decoded, and the HTML of a mail need not. */
static const struct reference {
    char character;
    /* Besides its numbers; NULL if terms know none. */
    const char *name;
    /* In the older form; NULL: as any other character. */
    const char *older;
} references[] = {
    {'&', "&amp;", "&(amp;)?"},
    {'+', NULL, "([+]|&[#]43;)"},
    {'=', NULL, NULL},
    {'@', NULL, NULL},
};

struct record_observable term_site(const struct term *term)
{
    return slice_is(term->observable.type, "email") || slice_is(term->observable.type, "from")
               ? (struct record_observable){.type = slice_of("domain"),
                                            .value = slice_after_first(term->observable.value, '@')}
               : term->observable;
}

static bool has_ascii_mailbox(struct slice address)
{
    const unsigned char *bytes = address.data;
    for (size_t i = 0; i < address.size && bytes[i] != '@'; i++) {
        if (bytes[i] > '~') {
            return false;
        }
    }
    return true;
}

static struct status refuse_character(char c)
{
    return c > ' ' && c <= '~'
               ? fail_as(STATUS_INVALID, CODED_TERM_CHARACTER(((struct slice){&c, 1})))
               : fail_as(STATUS_INVALID, CODED_TERM_NOT_ASCII());
}

static struct status normalise_sender(struct slice value, struct arena *arena,
                                      struct record_observable *out)
{
    char address[RECORD_KEY_SIZE_MAX + 1];
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice domain;
    /* The lower case of the Kelvin sign is "k", which would list another mailbox. */
    if (!has_ascii_mailbox(value)) {
        return refuse_character('\x80');
    }
    if (!record_key_normalise(RECORD_KEY_SENDER, value, address, &value) ||
        !record_key_normalise(RECORD_KEY_DOMAIN, slice_after_first(value, '@'), buffer, &domain) ||
        !slice_equal(domain, slice_after_first(value, '@'))) {
        return fail_as(STATUS_INVALID, CODED_TERM_NOT_ADDRESS());
    }
    *out = (struct record_observable){.value = arena_copy(arena, value)};
    return OK;
}

static bool is_letter_or_digit(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/* ---- The parts of a URL ---- */

struct url {
    /* With "://". */
    struct slice scheme;
    /* With "@"; or empty. */
    struct slice login;
    struct slice host;
    /* With ":"; or empty. */
    struct slice port;
    struct slice rest;
};

/* Of a valid URL. */
static struct url split_url(struct slice text)
{
    const struct slice host = record_url_host(text);
    const char *login = (const char *)memmem(text.data, text.size, "://", 3) + 3;
    const char *port = (const char *)host.data + host.size;
    const char *end = (const char *)text.data + text.size;
    const char *rest = port;
    while (rest < end && byte_is_among(*rest, ":0123456789")) {
        rest++;
    }
    return (struct url){slice_between(text.data, login), slice_between(login, host.data), host,
                        slice_between(port, rest), slice_between(rest, end)};
}

/* Does it begin with the slash that the one form adds to "http://a.test" or "http://a.test?b"? */
static bool has_root_slash(struct slice rest)
{
    const char *bytes = rest.data;
    return rest.size > 0 && bytes[0] == '/' && (rest.size == 1 || byte_is_among(bytes[1], "?#"));
}

/* Does it choose what a shared page shows, as in "/#/doc/7", "/#7" or "/view#id=7"? */
static bool is_route(struct slice before, struct slice fragment)
{
    const char *bytes = fragment.data;
    for (size_t i = 0; i < fragment.size; i++) {
        const bool is_padding = i + 1 == fragment.size || bytes[i + 1] == '=';
        if (byte_is_among(bytes[i], "/!?&:") || (bytes[i] == '=' && !is_padding)) {
            return true;
        }
    }
    return before.size <= 1 && memchr(bytes, '@', fragment.size) == NULL;
}

/* Other fragments often name the recipient. "&#" begins a character reference. */
static struct slice without_fragment(struct slice rest)
{
    const char *bytes = rest.data;
    for (size_t i = 1; i < rest.size; i++) {
        if (bytes[i] == '#' && bytes[i - 1] != '&') {
            const struct slice before = {bytes, i};
            return is_route(before, slice_between(bytes + i, bytes + rest.size)) ? rest : before;
        }
    }
    return rest;
}

/* What may follow the host if the one form has no port. */
static const char *default_port(struct slice scheme)
{
    if (slice_equal(scheme, slice_of("https://"))) {
        return "(:443)?";
    }
    return slice_equal(scheme, slice_of("http://")) ? "(:80)?" : "(:21)?";
}

/* NULL if HTML writes `c` as it is. */
static const struct reference *find_reference(char c)
{
    for (size_t i = 0; i < COUNT(references); i++) {
        if (references[i].character == c) {
            return &references[i];
        }
    }
    return NULL;
}

/* ---- Writing ---- */

/* Remembers its first failure. */
struct writer {
    const struct term_form *form;
    char *text;
    size_t size;
    struct status status;
};

static void put(struct writer *writer, const char *piece)
{
    const size_t size = strlen(piece);
    if (!failed(writer->status) && size > TERM_SIZE_MAX - writer->size) {
        writer->status = fail_as(STATUS_INVALID, CODED_TERM_TOO_LONG());
    }
    if (!failed(writer->status)) {
        memcpy(writer->text + writer->size, piece, size + 1);
        writer->size += size;
    }
}

static void put_character(struct writer *writer, char c)
{
    if (is_letter_or_digit(c) || byte_is_among(c, writer->form->plain)) {
        put(writer, (char[]){c, '\0'});
    } else if (byte_is_among(c, writer->form->special)) {
        put(writer, (char[]){'[', c, ']', '\0'});
    } else if (!failed(writer->status)) {
        writer->status = refuse_character(c);
    }
}

/* `text` is in lower case. */
static void put_either_case(struct writer *writer, struct slice text)
{
    const char *bytes = text.data;
    for (size_t i = 0; i < text.size; i++) {
        if (bytes[i] >= 'a' && bytes[i] <= 'z') {
            put(writer, (char[]){'[', bytes[i], (char)(bytes[i] - 'a' + 'A'), ']', '\0'});
        } else {
            put_character(writer, bytes[i]);
        }
    }
}

/* (=|&[#]0?61;|&[#]x3[dD];) */
static void put_reference(struct writer *writer, const struct reference *reference)
{
    const char c = reference->character;
    char text[sizeof "|&[#]0?255;|&[#]x"];
    put(writer, "(");
    put(writer, c == '+' ? "[+]" : (char[]){c, '\0'});
    if (reference->name != NULL) {
        put(writer, "|");
        put(writer, reference->name);
    }
    (void)snprintf(text, sizeof text, "|&[#]0?%u;|&[#]x", (unsigned char)c);
    put(writer, text);
    (void)snprintf(text, sizeof text, "%x;", (unsigned char)c);
    put_either_case(writer, slice_of(text));
    put(writer, ")");
}

static void put_text(struct writer *writer, struct slice text)
{
    const char *bytes = text.data;
    for (size_t i = 0; i < text.size; i++) {
        const struct reference *reference = find_reference(bytes[i]);
        if (reference != NULL && writer->form == &forms[TERM_URL]) {
            put_reference(writer, reference);
        } else if (reference != NULL && writer->form == &forms[TERM_OLDER_URL] &&
                   reference->older != NULL) {
            put(writer, reference->older);
        } else {
            put_character(writer, bytes[i]);
        }
    }
}

static void put_url(struct writer *writer, struct slice value)
{
    struct url url = split_url(value);
    if (writer->form == &forms[TERM_OLDER_URL]) {
        put_text(writer, slice_between(value.data, url.rest.data));
    } else {
        put_either_case(writer, url.scheme);
        put(writer, URL_LOGIN);
        put_either_case(writer, url.host);
        put(writer, url.port.size == 0 ? default_port(url.scheme) : "");
        put_text(writer, url.port);
        url.rest = without_fragment(url.rest);
    }
    if (has_root_slash(url.rest)) {
        put(writer, "/?");
        url.rest = (struct slice){(const char *)url.rest.data + 1, url.rest.size - 1};
    }
    put_text(writer, url.rest);
}

static struct status write_text(const struct term_form *form, struct slice value,
                                char out[TERM_SIZE_MAX + 1])
{
    struct writer writer = {.form = form, .text = out};
    out[0] = '\0';
    put(&writer, form->prefix);
    if (form->dictionary == OF_URLS) {
        put_url(&writer, value);
    } else {
        put_text(&writer, value);
    }
    put(&writer, form->suffix);
    return writer.status;
}

/* From `previous`, which has this form. That is kept if the few more bytes do not fit. */
static void write_present(const struct term_form *form, struct term *term)
{
    if (form->behind != NULL) {
        const char *scheme = term->previous + strlen(form->prefix);
        const char *rest = strstr(scheme, "://") + strlen("://");
        struct buffer text = {0};
        buffer_print(&text, URL_LITERAL "%s%.*s)%s", form->behind, (int)(rest - scheme), scheme,
                     rest);
        const bool fits = slice_to_text(buffer_slice(&text), term->text, sizeof term->text);
        buffer_release(&text);
        if (fits) {
            return;
        }
    }
    memcpy(term->text, term->previous, sizeof term->text);
}

struct status term_make(struct slice type, struct slice value, struct arena *arena,
                        struct term *out)
{
    const struct term_form *form = forms;
    while (form < forms + TERM_COUNT && !slice_is(type, form->type)) {
        form++;
    }
    if (form == forms + TERM_COUNT) {
        return fail_as(STATUS_INVALID, CODED_TERM_TYPE());
    }
    const bool is_address = form == &forms[TERM_EMAIL] || form == &forms[TERM_FROM];
    struct status status = is_address ? normalise_sender(value, arena, &out->observable)
                                      : pivot_normalise(type, value, arena, &out->observable);
    if (failed(status)) {
        return status;
    }
    out->observable.type = slice_of(form->type);
    out->dictionary = &term_dictionaries[form->dictionary];
    status = write_text(form == &forms[TERM_URL] ? &forms[TERM_OLDER_URL] : form,
                        out->observable.value, out->older);
    if (failed(status)) {
        return status;
    }
    if (failed(write_text(form, out->observable.value, out->previous))) {
        form = &forms[TERM_OLDER_URL];
        memcpy(out->previous, out->older, sizeof out->previous);
    }
    write_present(form, out);
    return OK;
}

void term_twin(const struct term *term, struct term *out)
{
    const bool is_email = slice_is(term->observable.type, "email");
    const struct term_form *form = &forms[is_email ? TERM_FROM : TERM_EMAIL];
    *out = (struct term){0};
    if ((is_email || slice_is(term->observable.type, "from")) &&
        !failed(write_text(form, term->observable.value, out->text))) {
        memcpy(out->previous, out->text, sizeof out->previous);
        memcpy(out->older, out->text, sizeof out->older);
        out->dictionary = &term_dictionaries[form->dictionary];
    }
}

/* ---- Matching ---- */

/* Takes `start` from the front of `*text`, if it is there. */
static bool take(struct slice *text, struct slice start)
{
    if (text->size < start.size || memcmp(text->data, start.data, start.size) != 0) {
        return false;
    }
    *text = (struct slice){(const char *)text->data + start.size, text->size - start.size};
    return true;
}

/* Those that put_reference() writes. */
static bool take_reference(struct slice *text, const struct reference *reference)
{
    const unsigned char c = (unsigned char)reference->character;
    char numbers[4][sizeof "&#0255;"];
    (void)snprintf(numbers[0], sizeof numbers[0], "&#%u;", c);
    (void)snprintf(numbers[1], sizeof numbers[1], "&#0%u;", c);
    (void)snprintf(numbers[2], sizeof numbers[2], "&#x%x;", c);
    (void)snprintf(numbers[3], sizeof numbers[3], "&#x%X;", c);
    for (size_t i = 0; i < COUNT(numbers); i++) {
        if (take(text, slice_of(numbers[i]))) {
            return true;
        }
    }
    return reference->name != NULL && take(text, slice_of(reference->name));
}

static bool take_spelling(struct slice *text, const char *character)
{
    const struct reference *reference = find_reference(*character);
    return (reference != NULL && take_reference(text, reference)) ||
           take(text, (struct slice){character, 1});
}

/* Is `given` the rest of a URL, `own`, with only the references that terms know? */
static bool is_spelling(struct slice given, struct slice own)
{
    struct slice literal = given;
    if (has_root_slash(own)) {
        (void)take(&own, slice_of("/"));
        (void)take(&given, slice_of("/"));
        literal = given;
    }
    bool is_same = true;
    for (size_t i = 0; is_same && i < own.size; i++) {
        is_same = take_spelling(&given, (const char *)own.data + i);
    }
    return (is_same && given.size == 0) || slice_equal(literal, own);
}

/* Does URL_LOGIN match it? A valid URL has none of the other characters there. */
static bool is_whole_login(struct slice login)
{
    const char *bytes = login.data;
    for (size_t i = 0; i < login.size; i++) {
        if (byte_is_among(bytes[i], " \"<>")) {
            return false;
        }
    }
    return true;
}

bool term_matches(const struct term *term, struct slice given)
{
    if (term->dictionary != &term_dictionaries[OF_URLS] ||
        slice_equal(given, term->observable.value)) {
        return true;
    }
    const struct url own = split_url(term->observable.value);
    const struct url url = split_url(given);
    const char *port = url.port.data;
    /* The hosts and the ports mean the same, so each can differ only in its spelling. */
    return strcmp(term->previous, term->older) != 0 && is_whole_login(url.login) &&
           url.host.size == own.host.size &&
           strncasecmp(url.host.data, own.host.data, own.host.size) == 0 &&
           (url.port.size == 0 || (url.port.size > 1 && port[1] != '0')) &&
           is_spelling(url.rest, own.rest);
}

/* ---- Reading ---- */

/* The first character that the piece at `at` matches: a character, a class, or a group of alternatives.
 * '\0' if the piece is an optional group. Returns the next piece, or NULL. */
static const char *read_piece(const char *at, char *out)
{
    const bool is_group = *at == '(';
    const char *first = is_group ? at + 1 : at;
    *out = first[*first == '['];
    if (!is_group && *at != '[') {
        return at[1] == '?' ? at + 2 : at + 1; /* The root's slash is optional. */
    }
    const char *end = strchr(at, is_group ? ')' : ']');
    if (end != NULL && is_group && end[1] == '?') {
        *out = '\0';
        end++;
    }
    return end == NULL ? NULL : end + 1;
}

/* Takes the text for one of this form, and is proven right or wrong by writing it again. */
static bool read_form(const struct term_form *form, struct slice text, struct arena *arena,
                      struct term *out)
{
    char pieces[TERM_SIZE_MAX + 1];
    char value[TERM_SIZE_MAX];
    size_t size = 0;
    struct slice middle = text;
    const bool is_literal = form->behind != NULL && take(&middle, slice_of(URL_LITERAL));
    if (!take(&middle, slice_of(is_literal ? form->behind : form->prefix)) ||
        middle.size <= strlen(form->suffix) ||
        !slice_to_text((struct slice){middle.data, middle.size - strlen(form->suffix)}, pieces,
                       sizeof pieces)) {
        return false;
    }
    for (const char *at = pieces; at != NULL && *at != '\0';) {
        if (*at == ')') {
            at++; /* The look-behind ends. */
            continue;
        }
        at = read_piece(at, &value[size]);
        size += value[size] != '\0';
    }
    return size > 0 &&
           !failed(term_make(slice_of(form->type), (struct slice){value, size}, arena, out)) &&
           (slice_equal(slice_of(out->text), text) || slice_equal(slice_of(out->previous), text) ||
            slice_equal(slice_of(out->older), text));
}

bool term_read(struct slice text, struct arena *arena, struct term *out)
{
    for (size_t i = 0; text.size <= TERM_SIZE_MAX && i < TERM_COUNT; i++) {
        if (read_form(&forms[i], text, arena, out)) {
            return true;
        }
    }
    return false;
}
