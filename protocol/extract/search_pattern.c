/*
 * What a star in a value means.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_pattern.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "search_value.h"

static size_t count_of(struct slice text, char byte)
{
    size_t count = 0;
    for (size_t i = 0; i < text.size; i++) {
        count += ((const char *)text.data)[i] == byte;
    }
    return count;
}

static bool take_suffix(struct slice *text, const char *suffix)
{
    const size_t size = strlen(suffix);
    if (text->size < size ||
        memcmp((const char *)text->data + text->size - size, suffix, size) != 0) {
        return false;
    }
    text->size -= size;
    return true;
}

struct slice search_pattern_extension(struct slice value)
{
    const bool is_ending = slice_skip(&value, "*.") || slice_skip(&value, ".");
    return is_ending && count_of(value, '*') == 0 && search_is_question(RECORD_KEY_EXTENSION, value)
               ? value
               : (struct slice){0};
}

/* "inv*" and "*invoice*" are patterns. "***SPAM***", "2 * 3" and "Pay *now* please" are subjects. */
static bool is_pattern_of_words(struct slice words)
{
    const unsigned char *first = words.data;
    const unsigned char *star = memchr(first, '*', words.size);
    if (count_of(words, ' ') == 0) {
        return memmem(first, words.size, "**", 2) == NULL &&
               search_is_question(RECORD_KEY_WORD, words);
    }
    return count_of(words, '*') == 1 && ((star > first && isalpha(star[-1])) ||
                                         (star + 1 < first + words.size && isalpha(star[1])));
}

bool search_pattern_is_meant(const char *key, struct slice value)
{
    if (count_of(value, '*') == 0) {
        return false;
    }
    if (strcmp(key, "subject") == 0) {
        return is_pattern_of_words(value);
    }
    if (strcmp(key, "url") == 0 || strcmp(key, "message_id") == 0) {
        return count_of(record_url_host(value), '*') > 0 || slice_skip(&value, "*") ||
               take_suffix(&value, "*");
    }
    return true;
}

static struct slice rewrite_address(struct slice value, struct arena *arena)
{
    char text[RECORD_KEY_SIZE_MAX + 2];
    if (slice_skip(&value, "*@*.") || slice_skip(&value, "@*.") || slice_skip(&value, "*@") ||
        slice_skip(&value, "*.")) {
        (void)snprintf(text, sizeof text, "@%.*s", SLICE_ARG(value));
        return search_is_question(RECORD_KEY_DOMAIN, value) ? arena_copy(arena, slice_of(text))
                                                            : (struct slice){0};
    }
    /* Only the part before the "@" is found by its beginning. */
    return take_suffix(&value, "*") && record_address_domain(value).size == 0 ? value
                                                                              : (struct slice){0};
}

static struct slice rewrite_network(struct slice value, struct arena *arena)
{
    char text[RECORD_KEY_SIZE_MAX + sizeof ".0.0/16"];
    while (take_suffix(&value, ".*")) {
    }
    (void)snprintf(text, sizeof text, "%.*s%s", SLICE_ARG(value),
                   count_of(value, '.') == 2 ? ".0/24" : ".0.0/16");
    return search_is_question(RECORD_KEY_NETWORK, slice_of(text))
               ? arena_copy(arena, slice_of(text))
               : (struct slice){0};
}

struct slice search_pattern_rewrite(const char *key, struct slice value, struct arena *arena)
{
    const struct key_row *row = search_key_row(key);
    const bool is_header = row->kind == RECORD_KEY_FROM || row->kind == RECORD_KEY_REPLY_TO;
    struct slice plain = {0};
    if (row->form == FORM_ADDRESS || row->kind == RECORD_KEY_MAILBOX) {
        plain = rewrite_address(value, arena);
    } else if (is_header && !take_suffix(&value, "*")) {
        return rewrite_address(value, arena);
    } else if (row->kind == RECORD_KEY_NETWORK) {
        plain = rewrite_network(value, arena);
    } else if (row->kind == RECORD_KEY_PARENT_DOMAIN &&
               (slice_skip(&value, "*.") || slice_skip(&value, "*@"))) {
        plain = value;
    }
    return plain.size > 0 && count_of(plain, '*') == 0 && search_is_question(row->kind, plain)
               ? plain
               : (struct slice){0};
}
