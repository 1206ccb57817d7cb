/*
 * Finding the field or the value that was probably meant.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_refusal.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "catalogue/search_text.h"
#include "search_pattern.h"
#include "search_value.h"

#define GUESS_SIZE 64

/* One wrong letter makes any shorter word another word. */
#define SLIP_SIZE_MIN 5

/* Bytes that a word shares with another to be taken for it, as "phish" for "phishing". */
#define PART_SIZE_MIN 3

static struct slice to_lower(struct slice text, char out[SEARCH_QUOTED_SIZE_MAX])
{
    text = slice_cut(text, SEARCH_QUOTED_SIZE_MAX);
    for (size_t i = 0; i < text.size; i++) {
        const char byte = ((const char *)text.data)[i];
        out[i] = isascii(byte) ? (char)tolower(byte) : byte;
    }
    return (struct slice){out, text.size};
}

static bool contains(struct slice text, struct slice part)
{
    return part.size >= PART_SIZE_MIN && memmem(text.data, text.size, part.data, part.size) != NULL;
}

static bool overlaps(struct slice typed, struct slice known)
{
    return contains(typed, known) || contains(known, typed);
}

/* Up to two words of a list that fit. */
static size_t find_words(const char *list, struct slice typed, struct slice out[2],
                         bool (*fits)(struct slice typed, struct slice known))
{
    size_t count = 0;
    list += strspn(list, " ");
    while (count < 2 && key_terms_next(&list, &out[count])) {
        count += fits(typed, out[count]);
    }
    return count;
}

/* ---- Fields ---- */

/* What other products and the logs call a field. */
static const char *const synonyms[][2] = {
    {"result", "status action state"},
    {"extension", "ext type filetype has"},
    {"size", "larger bigger bytes"},
    {"sha256", "hash md5 sha1"},
    {"serial", "host hostname gateway device esa"},
    {"verdict", "spf dkim dmarc spam virus"},
    {"class", "direction"},
    {"since", "after date time"},
    {"until", "before"},
    {"to", "rcpt cc bcc"},
};

static bool is_first_word(struct slice typed, struct slice key)
{
    return key.size > typed.size && ((const char *)key.data)[typed.size] == '_' &&
           memcmp(key.data, typed.data, typed.size) == 0;
}

bool search_key_is_near(struct slice name)
{
    char buffer[SEARCH_QUOTED_SIZE_MAX];
    struct slice keys[2];
    name = to_lower(name, buffer);
    return search_key_find(name) == NULL &&
           (find_words(SEARCH_TEXT_KEYS, name, keys, is_first_word) > 0 ||
            (name.size >= SLIP_SIZE_MIN &&
             find_words(SEARCH_TEXT_KEYS, name, keys, search_is_slip) > 0));
}

static size_t guess_keys(struct slice name, const char *names, struct slice out[2])
{
    for (size_t i = 0; i < COUNT(synonyms); i++) {
        if (find_words(synonyms[i][1], name, out, slice_equal) > 0) {
            return find_words(names, slice_of(synonyms[i][0]), out, slice_equal);
        }
    }
    const size_t count = find_words(names, name, out, search_is_slip);
    return count > 0 ? count : find_words(names, name, out, overlaps);
}

struct status search_key_refuse(struct slice name, const char *names, const char *advice)
{
    char buffer[SEARCH_QUOTED_SIZE_MAX];
    char guesses[2][GUESS_SIZE];
    struct slice keys[2];
    const struct slice lower = to_lower(name, buffer);
    const size_t count = guess_keys(lower, names, keys);
    const char *colon = strstr(names, KEY_PAIR_NAMES) != NULL ? "" : ":";
    for (size_t i = 0; i < count; i++) {
        /* "dmarc:fail" has the value in the place of the field. */
        const bool is_value = *colon != '\0' && slice_equal(keys[i], slice_of("verdict")) &&
                              search_is_question(RECORD_KEY_VERDICT, lower);
        (void)snprintf(guesses[i], GUESS_SIZE, "%.*s%s%.*s", SLICE_ARG(keys[i]), colon,
                       is_value ? (int)lower.size : 0, buffer);
    }
    name = slice_cut(name, SEARCH_QUOTED_SIZE_MAX);
    if (count == 0) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_KEY(name, "", advice));
    }
    const struct coded_draft *guess = count == 1
                                          ? CODED_SEARCH_MEANT(guesses[0])
                                          : CODED_SEARCH_MEANT_EITHER(guesses[0], guesses[1]);
    return fail_as(STATUS_INVALID, CODED_SEARCH_KEY(name, guess, ""));
}

/* ---- Values ---- */

static bool guess_term(const struct key_row *row, struct slice value, char out[GUESS_SIZE],
                       bool (*fits)(struct slice typed, struct slice known))
{
    struct slice terms[2];
    if (row->form != FORM_TERM || find_words(row->example, value, terms, fits) == 0 ||
        !search_is_question(row->kind, terms[0])) {
        return false;
    }
    (void)snprintf(out, GUESS_SIZE, "%s:%.*s", row->text_name, SLICE_ARG(terms[0]));
    return true;
}

/* "1.4" is no slip of "1.0", and "undelivered" does not mean "delivered". */
static bool is_near_term(struct slice typed, struct slice term)
{
    if (isdigit(*(const unsigned char *)term.data)) {
        return contains(typed, term);
    }
    return search_is_slip(typed, term) || contains(slice_cut(term, typed.size), typed) ||
           contains(slice_cut(typed, term.size), term);
}

/* A similar value of the same key, or the same value of another: "result:spam" means "verdict:spam". */
static bool guess_value(const struct key_row *row, struct slice value, char out[GUESS_SIZE])
{
    char buffer[SEARCH_QUOTED_SIZE_MAX];
    value = to_lower(value, buffer);
    bool found = guess_term(row, value, out, is_near_term);
    for (size_t i = 0; row->form == FORM_TERM && !found && i < KEY_ROW_COUNT; i++) {
        found = !key_rows[i].lists_terms && guess_term(&key_rows[i], value, out, slice_equal);
    }
    return found;
}

struct status search_value_refuse(const struct key_row *row, struct slice name, struct slice value)
{
    char guess[GUESS_SIZE];
    return guess_value(row, value, guess)
               ? fail_as(STATUS_INVALID,
                         CODED_SEARCH_VALUE(name, row->example, CODED_SEARCH_MEANT(guess)))
               : fail_as(STATUS_INVALID, CODED_SEARCH_VALUE(name, row->example, ""));
}

/* ---- Patterns ---- */

/* A search that finds what the pattern would, and perhaps more. Without one, its value is empty. */
static struct rpc_search_key widen(const char *key, struct slice value, struct arena *arena)
{
    const struct key_row *row = search_key_row(key);
    const struct slice plain = search_pattern_rewrite(key, value, arena);
    const char *star = memrchr(value.data, '*', value.size);
    const struct slice end = {star, value.size - (size_t)(star - (const char *)value.data)};
    if (plain.size > 0) {
        return (struct rpc_search_key){slice_of(key), plain};
    }
    if (row->kind == RECORD_KEY_URL) {
        const struct slice host = record_url_host(value);
        return (struct rpc_search_key){slice_of("domain"),
                                       search_is_question(RECORD_KEY_DOMAIN, host)
                                           ? host
                                           : search_pattern_rewrite("domain", host, arena)};
    }
    if (row->form == FORM_DOMAIN) {
        return (struct rpc_search_key){slice_of("domain"),
                                       search_pattern_rewrite("domain", end, arena)};
    }
    if ((row->kind == RECORD_KEY_FILE || row->kind == RECORD_KEY_WORD) &&
        search_pattern_extension(end).size > 0) {
        return (struct rpc_search_key){slice_of("file"), end};
    }
    return (struct rpc_search_key){slice_of(key), search_pattern_rewrite(key, end, arena)};
}

struct status search_pattern_refuse(const char *key, struct slice value, struct arena *arena)
{
    const struct key_row *row = search_key_row(key);
    if (row->form == FORM_TERM) {
        return search_value_refuse(row, slice_of(key), slice_cut(value, value.size - 1));
    }
    const struct rpc_search_key wider = widen(key, value, arena);
    char guess[GUESS_SIZE];
    if (wider.value.size == 0 || snprintf(guess, sizeof guess, "%.*s:%.*s", SLICE_ARG(wider.key),
                                          SLICE_ARG(wider.value)) >= GUESS_SIZE) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_WILDCARD(key, row->example));
    }
    return fail_as(STATUS_INVALID, CODED_SEARCH_PATTERN(key, CODED_SEARCH_MEANT(guess)));
}
