/*
 * Reading the rules of message filters.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "filters.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/array.h"
#include "catalogue/appliance_calls.h"
#include "https/reason.h"

#define SPACES " \t\r\n"
/* So that all words fit a message. */
#define NAME_SIZE_MAX 64
#define REASON_SIZE_MAX 100

/* What follows `call` if `text` begins with it, whatever the case, the spaces and the kind of quotes. */
static const char *skip_call(const char *text, const char *call)
{
    for (; *call != '\0'; call++, text++) {
        text += strspn(text, SPACES);
        if ((*text == '"' ? '\'' : tolower((unsigned char)*text)) != *call) {
            return NULL;
        }
    }
    return text;
}

/* What follows the first `call` that is not the end of a longer name; NULL if there is none. */
static const char *find_call(const char *rules, const char *call)
{
    for (const char *at = rules; *at != '\0'; at++) {
        const bool may_begin =
            tolower((unsigned char)*at) == *call && (at == rules || at[-1] != '-');
        const char *end = may_begin ? skip_call(at, call) : NULL;
        if (end != NULL) {
            return end;
        }
    }
    return NULL;
}

/* What follows the condition's last name; NULL if the filter does not use the dictionary. */
static const char *find_condition(const struct filter *filter,
                                  const struct term_dictionary *dictionary)
{
    const char *const *conditions = dictionary->conditions;
    const char *end = find_call(filter->rules, conditions[0]);
    return end == NULL && conditions[1] != NULL ? find_call(filter->rules, conditions[1]) : end;
}

/* The weight that the terms in a message must reach. muster's terms weigh 1. */
static unsigned long read_threshold(const char *condition_end)
{
    const char *number = skip_call(condition_end, ",");
    return number == NULL ? 1 : strtoul(number, NULL, 10);
}

static size_t token_size(const char *text)
{
    size_t size = 1;
    if (*text == '"' || *text == '\'') {
        while (text[size] != '\0' && text[size] != *text) {
            size += text[size] == '\\' && text[size + 1] != '\0' ? 2 : 1;
        }
        return size + (text[size] != '\0');
    }
    while (isalnum((unsigned char)*text) &&
           (isalnum((unsigned char)text[size]) || text[size] == '-' || text[size] == '_')) {
        size++;
    }
    return size;
}

/* How often a word of the filters' language stands outside of quotes. */
static size_t count_word(const char *rules, const char *word)
{
    size_t count = 0;
    for (size_t size = 0; *rules != '\0'; rules += size) {
        size = token_size(rules);
        count += size == strlen(word) && strncasecmp(rules, word, size) == 0;
    }
    return count;
}

/* Whether the filter has more logic than alternatives of its condition. */
static bool has_logic(const char *rules)
{
    return count_word(rules, "and") + count_word(rules, "else") + count_word(rules, "not") > 0 ||
           count_word(rules, "if") > 1;
}

/* Whether "not" can apply to nothing but the condition. */
static bool is_negated(const char *rules)
{
    return count_word(rules, "not") == 1 && count_word(rules, "if") == 1 &&
           count_word(rules, "and") + count_word(rules, "or") + count_word(rules, "else") == 0;
}

static bool stops_mail(const char *rules)
{
    return count_word(rules, "quarantine") + count_word(rules, "drop") +
               count_word(rules, "bounce") >
           0;
}

static void read_quarantine(const struct filter *filter, char out[STORE_NAME_SIZE_MAX + 1])
{
    const char *name = find_call(filter->rules, "quarantine('");
    size_t size = 0;
    while (name != NULL && (unsigned char)name[size] >= ' ' && name[size] != name[-1]) {
        size++;
    }
    if (size == 0 || !slice_to_text((struct slice){name, size}, out, STORE_NAME_SIZE_MAX + 1)) {
        out[0] = '\0';
    }
}

/* The other final actions deliver nothing, so they let no listed mail through. NULL if it has none. */
static const char *find_delivery(const struct filter *filter)
{
    static const char *const actions[] = {"skip-filters(", "smime-gateway("};
    for (size_t i = 0; i < COUNT(actions); i++) {
        if (find_call(filter->rules, actions[i]) != NULL) {
            return actions[i];
        }
    }
    return NULL;
}

static const struct filter *find_skipping(const struct filters *filters, const struct filter *own)
{
    for (size_t i = 0; i < filters->count; i++) {
        const struct filter *other = &filters->all[i];
        if (other->order < own->order && other->is_active && other->is_valid &&
            find_delivery(other) != NULL) {
            return other;
        }
    }
    return NULL;
}

static struct filter_verdict judge(const struct filters *filters, const struct filter *filter,
                                   unsigned long threshold)
{
    const struct slice name = slice_cut(filter->name, NAME_SIZE_MAX);
    const struct slice reason = slice_cut(filter->invalid_reason, REASON_SIZE_MAX);
    const struct filter *skipping = find_skipping(filters, filter);
    struct filter_verdict out = {.state = FILTER_OFF};
    read_quarantine(filter, out.quarantine);
    if (!filter->is_valid) {
        out.words =
            reason_of(CODED_FILTER_INVALID(name, reason.size > 0 ? CODED_SAID(reason) : NULL));
    } else if (!filter->is_active) {
        out.words = reason_of(CODED_FILTER_INACTIVE(name));
    } else if (threshold > 1) {
        out.words = reason_of(CODED_FILTER_THRESHOLD(name, threshold));
    } else if (is_negated(filter->rules)) {
        out.words = reason_of(CODED_FILTER_NEGATED(name));
    } else if (has_logic(filter->rules) || !stops_mail(filter->rules)) {
        out.state = FILTER_UNCLEAR;
        out.words = reason_of(stops_mail(filter->rules) ? CODED_FILTER_CONDITIONAL(name)
                                                        : CODED_FILTER_HARMLESS(name));
    } else if (skipping != NULL) {
        out.state = FILTER_PRECEDED;
        out.words = reason_of(CODED_FILTER_PRECEDED(name, slice_cut(skipping->name, NAME_SIZE_MAX),
                                                    find_delivery(skipping)));
    } else {
        out.state = FILTER_WORKS;
        out.words = reason_of(CODED_FILTER_WORKS(name));
    }
    return out;
}

struct filter_verdict filters_judge(const struct filters *filters,
                                    const struct term_dictionary *dictionary)
{
    struct filter_verdict best = {.state = FILTER_MISSING};
    best.words = reason_of(CODED_FILTER_MISSING(dictionary->conditions[0]));
    for (size_t i = 0; i < filters->count && best.state != FILTER_WORKS; i++) {
        const char *end = find_condition(&filters->all[i], dictionary);
        if (end != NULL) {
            const struct filter_verdict verdict =
                judge(filters, &filters->all[i], read_threshold(end));
            best = verdict.state > best.state ? verdict : best;
        }
    }
    return best;
}
