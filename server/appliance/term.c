/*
 * Making and reading terms.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "term.h"

#include <stdio.h>
#include <string.h>

#include "protocol/pivot.h"

#define URL_EDGE "[\\s\"<>]"

static const struct term_form {
    const char *type;
    const char *dictionary;
    const char *prefix;
    const char *suffix;
    /* Besides letters and digits: what stands for itself, and what does so only in brackets. */
    const char *plain;
    const char *special;
} forms[] = {
    {"email", TERM_SENDERS, "^", "$", "@-_=", ".+"},
    {"domain", TERM_SENDERS, "@", "$", "-_", "."},
    {"url", TERM_URLS, "(^|" URL_EDGE ")", "($|" URL_EDGE ")", "@-_=:/%~!;", ".?#$(),"},
};
#define FORM_COUNT (sizeof forms / sizeof forms[0])

/* Of URLs. Their one form has these characters decoded, and the HTML of a mail need not. */
static const struct spelling {
    char character;
    const char *text;
} spellings[] = {{'&', "&(amp;)?"}, {'+', "([+]|&[#]43;)"}};
#define SPELLING_COUNT (sizeof spellings / sizeof spellings[0])
#define PIECE_SIZE 16

static bool is_type(struct slice type, const char *name)
{
    return slice_equal(type, slice_of(name));
}

static struct slice domain_of(struct slice address)
{
    const char *at = memchr(address.data, '@', address.size);
    return (struct slice){at + 1, address.size - (size_t)(at + 1 - (const char *)address.data)};
}

struct record_observable term_site(const struct term *term)
{
    return is_type(term->observable.type, "email")
               ? (struct record_observable){.type = slice_of("domain"),
                                            .value = domain_of(term->observable.value)}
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
               ? fail(STATUS_INVALID, "a value with the character %c cannot be listed safely", c)
               : fail(STATUS_INVALID, "a value with letters outside ASCII cannot be listed safely");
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
        !record_key_normalise(RECORD_KEY_DOMAIN, domain_of(value), buffer, &domain) ||
        !slice_equal(domain, domain_of(value))) {
        return fail(STATUS_INVALID, "the value is not a valid address");
    }
    *out = (struct record_observable){.type = slice_of("email"), .value = arena_copy(arena, value)};
    return out->value.data != NULL ? OK : fail(STATUS_NO_MEMORY, "read an address");
}

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static bool is_letter_or_digit(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/* The slash that the one form adds to "http://evil.example" or "http://evil.example?a"; or NULL. */
static const char *find_root_slash(struct slice url)
{
    const struct slice host = record_url_host(url);
    const char *end = (const char *)url.data + url.size;
    const char *slash =
        host.size == 0 ? NULL : memchr(host.data, '/', (size_t)(end - (const char *)host.data));
    return slash != NULL && (slash + 1 == end || is_one_of(slash[1], "?#")) ? slash : NULL;
}

/* What stands for `c` in a term. False if nothing may. */
static bool spell(const struct term_form *form, char c, char out[PIECE_SIZE])
{
    for (size_t i = 0; i < SPELLING_COUNT; i++) {
        if (spellings[i].character == c && strcmp(form->dictionary, TERM_URLS) == 0) {
            (void)snprintf(out, PIECE_SIZE, "%s", spellings[i].text);
            return true;
        }
    }
    const bool is_plain = is_letter_or_digit(c) || is_one_of(c, form->plain);
    (void)snprintf(out, PIECE_SIZE, is_plain ? "%c" : "[%c]", c);
    return is_plain || is_one_of(c, form->special);
}

static struct status write_text(const struct term_form *form, struct term *term)
{
    const struct slice value = term->observable.value;
    const char *bytes = value.data;
    const char *root_slash = find_root_slash(value);
    const char *end = term->text + TERM_SIZE_MAX - strlen(form->suffix);
    char *at = stpcpy(term->text, form->prefix);
    for (size_t i = 0; i < value.size; i++) {
        char piece[PIECE_SIZE] = "/?";
        if (&bytes[i] != root_slash && !spell(form, bytes[i], piece)) {
            return refuse_character(bytes[i]);
        }
        if (strlen(piece) > (size_t)(end - at)) {
            return fail(STATUS_INVALID, "the value is too long to be listed");
        }
        at = stpcpy(at, piece);
    }
    (void)stpcpy(at, form->suffix);
    return OK;
}

struct status term_make(struct slice type, struct slice value, struct arena *arena,
                        struct term *out)
{
    const struct term_form *form = forms;
    while (form < forms + FORM_COUNT && !is_type(type, form->type)) {
        form++;
    }
    if (form == forms + FORM_COUNT) {
        return fail(STATUS_INVALID, "only a sender (email), a domain or a url can be listed");
    }
    const struct status status = is_type(type, "email")
                                     ? normalise_sender(value, arena, &out->observable)
                                     : pivot_normalise(type, value, arena, &out->observable);
    out->dictionary = form->dictionary;
    return failed(status) ? status : write_text(form, out);
}

/* NULL if `text` begins with none. */
static const struct spelling *find_spelling(struct slice text)
{
    for (size_t i = 0; i < SPELLING_COUNT; i++) {
        const struct slice own = slice_of(spellings[i].text);
        if (text.size >= own.size && memcmp(text.data, own.data, own.size) == 0) {
            return &spellings[i];
        }
    }
    return NULL;
}

static bool read_form(const struct term_form *form, struct slice text, struct arena *arena,
                      struct term *out)
{
    const char *bytes = text.data;
    char value[TERM_SIZE_MAX];
    size_t size = 0;
    if (text.size > TERM_SIZE_MAX) {
        return false;
    }
    for (size_t i = strlen(form->prefix); i + strlen(form->suffix) < text.size; i++) {
        const bool is_root_mark = bytes[i] == '?' && bytes[i - 1] != '[';
        const struct spelling *spelling = find_spelling((struct slice){bytes + i, text.size - i});
        if (spelling != NULL) {
            value[size++] = spelling->character;
            i += strlen(spelling->text) - 1;
        } else if (bytes[i] != '[' && bytes[i] != ']' && !is_root_mark) {
            value[size++] = bytes[i];
        }
    }
    return size > 0 &&
           !failed(term_make(slice_of(form->type), (struct slice){value, size}, arena, out)) &&
           slice_equal(slice_of(out->text), text);
}

bool term_read(struct slice text, struct arena *arena, struct term *out)
{
    for (size_t i = 0; i < FORM_COUNT; i++) {
        if (read_form(&forms[i], text, arena, out)) {
            return true;
        }
    }
    return false;
}
