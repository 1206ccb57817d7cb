/*
 * The terms of a request, and whether a message matches them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/search_terms.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "catalogue/requests.h"
#include "catalogue/search_text.h"
#include "record/unicode_fold.h"
#include "search_pattern.h"
#include "search_refusal.h"
#include "search_value.h"

static struct status begin_term(struct search_terms *terms, struct arena *arena)
{
    if (terms->count == SEARCH_TERMS_MAX) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_TOO_LONG(SEARCH_TERMS_MAX));
    }
    struct search_choice *choices = arena_alloc(arena, SEARCH_VALUE_CHOICES_MAX, sizeof *choices);
    terms->items[terms->count++] = (struct search_term){.choices = choices};
    return OK;
}

struct status search_terms_add(struct search_terms *terms, struct search_choice choice,
                               struct arena *arena)
{
    struct status status = begin_term(terms, arena);
    if (!failed(status)) {
        struct search_term *term = &terms->items[terms->count - 1];
        term->choices[term->count++] = choice;
    }
    return status;
}

/* A pair has no quotes, and its value is often a logged one. So only a star at its edge is a wildcard, and it is
 * not rewritten: the sender "*@example.com" must not widen a search to a whole domain. */
static struct status check_literal(const char *key, struct slice value, struct arena *arena)
{
    const char *bytes = value.data;
    if (!search_pattern_is_meant(key, value) || memchr(bytes, ' ', value.size) != NULL ||
        (bytes[0] != '*' && bytes[value.size - 1] != '*')) {
        return OK;
    }
    return search_pattern_refuse(key, value, arena);
}

static struct status add_key(struct search_terms *terms, struct slice key, struct slice value,
                             struct arena *arena)
{
    struct search_choice choice = {.text = arena_copy(arena, value)};
    if (slice_equal(key, slice_of(SEARCH_KEY_QUERY))) {
        return search_terms_parse(value, arena, terms);
    }
    if (value.size > RECORD_KEY_SIZE_MAX) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_VALUE_SIZE(RECORD_KEY_SIZE_MAX));
    }
    if (slice_equal(key, slice_of(SEARCH_KEY_ADDRESS))) {
        struct status status = check_literal(SEARCH_KEY_ADDRESS, value, arena);
        if (!failed(status)) {
            status = begin_term(terms, arena);
        }
        return failed(status) ? status
                              : search_value_add(&terms->items[terms->count - 1],
                                                 SEARCH_KEY_ADDRESS, value, arena);
    }
    if (!record_key_kind_parse(key, &choice.kind)) {
        return search_key_refuse(key, KEY_PAIR_NAMES,
                                 "docs/reference/search-fields.md lists the fields of pairs.");
    }
    if ((choice.kind == RECORD_KEY_FILE || choice.kind == RECORD_KEY_EXTENSION) &&
        search_pattern_extension(choice.text).size > 0) {
        choice =
            (struct search_choice){RECORD_KEY_EXTENSION, search_pattern_extension(choice.text)};
    }
    struct status status = check_literal(key_row_get(choice.kind)->text_name, choice.text, arena);
    if (!failed(status)) {
        status = search_choice_check(choice, key);
    }
    return failed(status) ? status : search_terms_add(terms, choice, arena);
}

struct status search_terms_of(const struct rpc_search *search, struct arena *arena,
                              struct search_terms *terms)
{
    const struct rpc_search_key *also = search->also.items;
    if (search->key.size == 0 && search->value.size > 0) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_VALUE_WITHOUT_KEY());
    }
    struct status status =
        search->key.size > 0 ? add_key(terms, search->key, search->value, arena) : OK;
    for (size_t i = 0; i < search->also.count && !failed(status); i++) {
        status = add_key(terms, also[i].key, also[i].value, arena);
    }
    return status;
}

struct period search_terms_period(const struct search_terms *terms, uint64_t now_ms)
{
    struct period since = {0};
    struct period until = {0};
    (void)search_time_parse(terms->since, now_ms, &since);
    (void)search_time_parse(terms->until, now_ms, &until);
    return (struct period){since.from_ms, until.until_ms};
}

uint64_t search_terms_key_level(const struct search_terms *terms)
{
    uint64_t highest = 0;
    for (size_t i = 0; i < terms->count; i++) {
        for (size_t k = 0; k < terms->items[i].count; k++) {
            const struct search_choice *choice = &terms->items[i].choices[k];
            const uint64_t level = key_row_level(key_row_get(choice->kind), choice->text);
            highest =
                level > highest && !search_choice_is_implied(&terms->items[i], k) ? level : highest;
        }
    }
    return highest;
}

bool search_term_asks_for(const struct search_term *term,
                          bool (*is_meant)(enum record_key_kind kind))
{
    bool found = false;
    for (size_t i = 0; i < term->count; i++) {
        found = found || is_meant(term->choices[i].kind);
    }
    return found;
}

bool search_term_matches(const struct search_term *term, const struct message_record *message)
{
    bool found = false;
    for (size_t i = 0; i < term->count && !found; i++) {
        const struct search_choice choice = term->choices[i];
        const bool is_phrase = term->excludes && choice.kind == RECORD_KEY_WORD;
        found = record_answers(message, choice.kind, choice.text) &&
                (!is_phrase || search_phrase_matches(message, choice.text));
    }
    return found != term->excludes;
}

static struct slice keep_letters(struct slice text, char buffer[RECORD_KEY_SIZE_MAX])
{
    size_t size = 0;
    for (struct slice rest = unicode_fold(text, buffer, RECORD_KEY_SIZE_MAX); rest.size > 0;) {
        enum unicode_class class = UNICODE_BREAK;
        const struct slice run = unicode_next_run(&rest, &class);
        if (class != UNICODE_BREAK) {
            memmove(buffer + size, run.data, run.size);
            size += run.size;
        }
    }
    return (struct slice){buffer, size};
}

bool search_phrase_matches(const struct message_record *message, struct slice phrase)
{
    const struct slice texts[] = {message->subject, message->from, message->request.user,
                                  message->request.url};
    char buffers[2][RECORD_KEY_SIZE_MAX];
    const struct slice letters = keep_letters(phrase, buffers[0]);
    bool found = false;
    for (size_t i = 0; !found && i < COUNT(texts); i++) {
        found = slice_contains(keep_letters(texts[i], buffers[1]), letters);
    }
    return found;
}

/* Empty if there is none. */
static struct slice find_word_with(struct slice text, struct slice part)
{
    while (text.size > 0) {
        enum unicode_class class = UNICODE_BREAK;
        const struct slice word = unicode_next_run(&text, &class);
        if (slice_contains(word, part)) {
            return word;
        }
    }
    return (struct slice){0};
}

bool search_words_complete(struct slice subject, struct slice parts, struct buffer *out)
{
    char buffers[2][RECORD_KEY_SIZE_MAX];
    const struct slice text = unicode_fold(subject, buffers[0], RECORD_KEY_SIZE_MAX);
    for (struct slice rest = unicode_fold(parts, buffers[1], RECORD_KEY_SIZE_MAX); rest.size > 0;) {
        enum unicode_class class = UNICODE_BREAK;
        const struct slice part = unicode_next_run(&rest, &class);
        if (class == UNICODE_BREAK) {
            continue;
        }
        const struct slice word = find_word_with(text, part);
        if (word.size == 0) {
            return false;
        }
        buffer_print(out, "%s%.*s", out->size > 0 ? " " : "", SLICE_ARG(word));
    }
    return true;
}

bool search_terms_exclude(const struct search_terms *terms, const struct message_record *message)
{
    bool found = false;
    for (size_t i = 0; i < terms->count && !found; i++) {
        found = terms->items[i].excludes && !search_term_matches(&terms->items[i], message);
    }
    return found;
}
