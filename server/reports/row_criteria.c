/*
 * Which fields are about the values of which top list, and how each is compared with a row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "row_criteria.h"

#include "base/array.h"
#include "base/text.h"
#include "protocol/value_question.h"

enum comparison {
    /* No row alone can answer the choice. */
    COMPARE_NOTHING,
    COMPARE_EQUAL,
    COMPARE_IN_DOMAIN,
    COMPARE_ADDRESS_AT,
    COMPARE_EXTENSION,
    COMPARE_VALUE_QUESTION,
};

struct row_criterion {
    enum comparison comparison;
    struct slice value;
    struct value_question question;
};

/* A message has one sender, From header, subject and class, whatever keys they give. Their rows need no limit. */
static const struct {
    enum record_key_kind ranked;
    enum record_key_kind asked;
    enum comparison comparison;
} pairs[] = {
    {RECORD_KEY_RECIPIENT, RECORD_KEY_RECIPIENT, COMPARE_VALUE_QUESTION},
    {RECORD_KEY_RECIPIENT, RECORD_KEY_RECIPIENT_DOMAIN, COMPARE_ADDRESS_AT},
    {RECORD_KEY_RECIPIENT_DOMAIN, RECORD_KEY_RECIPIENT_DOMAIN, COMPARE_EQUAL},
    {RECORD_KEY_FILE, RECORD_KEY_FILE, COMPARE_EQUAL},
    {RECORD_KEY_FILE, RECORD_KEY_EXTENSION, COMPARE_EXTENSION},
    {RECORD_KEY_EXTENSION, RECORD_KEY_EXTENSION, COMPARE_EQUAL},
    {RECORD_KEY_SHA256, RECORD_KEY_SHA256, COMPARE_EQUAL},
    {RECORD_KEY_PARENT_DOMAIN, RECORD_KEY_PARENT_DOMAIN, COMPARE_IN_DOMAIN},
    {RECORD_KEY_PARENT_DOMAIN, RECORD_KEY_DOMAIN, COMPARE_EQUAL},
    {RECORD_KEY_DOMAIN, RECORD_KEY_PARENT_DOMAIN, COMPARE_IN_DOMAIN},
    {RECORD_KEY_DOMAIN, RECORD_KEY_DOMAIN, COMPARE_EQUAL},
    {RECORD_KEY_URL, RECORD_KEY_URL, COMPARE_EQUAL},
    {RECORD_KEY_IP, RECORD_KEY_IP, COMPARE_EQUAL},
    {RECORD_KEY_IP, RECORD_KEY_NETWORK, COMPARE_VALUE_QUESTION},
    {RECORD_KEY_NETWORK, RECORD_KEY_NETWORK, COMPARE_VALUE_QUESTION},
    {RECORD_KEY_DISPOSITION, RECORD_KEY_DISPOSITION, COMPARE_EQUAL},
    {RECORD_KEY_DELIVERY, RECORD_KEY_DELIVERY, COMPARE_EQUAL},
    {RECORD_KEY_DELIVERY, RECORD_KEY_DISPOSITION, COMPARE_EQUAL},
    {RECORD_KEY_REASON, RECORD_KEY_REASON, COMPARE_EQUAL},
    {RECORD_KEY_TLS_OUT, RECORD_KEY_TLS_OUT, COMPARE_EQUAL},
    {RECORD_KEY_NOT_STORED, RECORD_KEY_NOT_STORED, COMPARE_EQUAL},
    {RECORD_KEY_VERDICT, RECORD_KEY_VERDICT, COMPARE_EQUAL},
    {RECORD_KEY_THREAT, RECORD_KEY_THREAT, COMPARE_EQUAL},
    {RECORD_KEY_FILTER, RECORD_KEY_FILTER, COMPARE_EQUAL},
    {RECORD_KEY_QUARANTINE, RECORD_KEY_QUARANTINE, COMPARE_EQUAL},
};

static enum comparison find_comparison(enum record_key_kind ranked, enum record_key_kind asked)
{
    for (size_t i = 0; i < COUNT(pairs); i++) {
        if (pairs[i].ranked == ranked && pairs[i].asked == asked) {
            return pairs[i].comparison;
        }
    }
    return ranked == asked && key_row_get(ranked)->is_detail ? COMPARE_EQUAL : COMPARE_NOTHING;
}

/* What a choice says about the field that a list ranks: an address tells its domain, and a file its extension. */
static struct search_choice translate(struct search_choice choice, enum record_key_kind ranked,
                                      struct arena *arena)
{
    const struct slice domain = record_address_domain(choice.text);
    if (ranked == RECORD_KEY_RECIPIENT_DOMAIN && choice.kind == RECORD_KEY_RECIPIENT &&
        domain.size > 0) {
        return (struct search_choice){RECORD_KEY_RECIPIENT_DOMAIN, domain};
    }
    if (ranked == RECORD_KEY_EXTENSION && choice.kind == RECORD_KEY_FILE &&
        slice_has(choice.text, ".")) {
        return (struct search_choice){RECORD_KEY_EXTENSION, choice.text};
    }
    if (ranked == RECORD_KEY_NETWORK && choice.kind == RECORD_KEY_IP) {
        struct buffer text = {0};
        buffer_print(&text, "%.*s/%d", SLICE_ARG(choice.text),
                     slice_has(choice.text, ":") ? 128 : 32);
        choice = (struct search_choice){RECORD_KEY_NETWORK, arena_copy(arena, buffer_slice(&text))};
        buffer_release(&text);
    }
    return choice;
}

static struct row_criterion criterion_of(struct search_choice typed, enum record_key_kind ranked,
                                         struct arena *arena)
{
    const struct search_choice choice = translate(typed, ranked, arena);
    struct row_criterion criterion = {.comparison = find_comparison(ranked, choice.kind),
                                      .question = value_question_of(choice.kind, choice.text)};
    struct record_key_list keys;
    record_question(choice.kind, choice.text, arena, &keys);
    if (keys.count == 0 || criterion.comparison == COMPARE_NOTHING) {
        return (struct row_criterion){0};
    }
    const struct record_key key = keys.items[0];
    criterion.value = key.value;
    /* A whole address is one row, and so is a network that is smaller than the ranked ones. */
    if (criterion.comparison == COMPARE_VALUE_QUESTION && ranked != RECORD_KEY_IP &&
        criterion.question.kinds != UINT64_C(1) << ranked) {
        criterion.comparison = COMPARE_EQUAL;
    }
    /* The key of "tar.gz" is "gz". */
    if (criterion.comparison == COMPARE_EXTENSION) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        (void)record_key_normalise(RECORD_KEY_FILE, choice.text, buffer, &criterion.value);
        criterion.value = arena_copy(arena, slice_strip(criterion.value, "", ". "));
    }
    if (ranked == RECORD_KEY_RECIPIENT_DOMAIN && slice_begins(typed.text, "@")) {
        criterion.comparison = COMPARE_IN_DOMAIN;
    }
    /* `result:` looks up one of two keys, and a wrapped link is ranked as its target. */
    if ((choice.kind == RECORD_KEY_DISPOSITION && key.kind != ranked) ||
        record_key_is_carrier(key.kind, key.value)) {
        criterion.comparison = COMPARE_NOTHING;
    }
    return criterion;
}

struct row_criteria row_criteria_of(const struct search_terms *terms, enum record_key_kind ranked,
                                    struct arena *arena)
{
    size_t count_max = 1;
    for (size_t i = 0; i < terms->count; i++) {
        count_max += terms->items[i].count;
    }
    struct row_criteria criteria = {.items = arena_alloc(arena, count_max, sizeof *criteria.items)};
    for (size_t i = 0; i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        struct row_criterion *added = &criteria.items[criteria.count];
        bool limits = !term->excludes;
        for (size_t k = 0; limits && k < term->count; k++) {
            added[k] = criterion_of(term->choices[k], ranked, arena);
            limits = added[k].comparison != COMPARE_NOTHING;
        }
        criteria.count += limits ? term->count : 0;
    }
    return criteria;
}

/* Windows ignores dots and blanks at the end of a name. */
static bool has_extension(struct slice name, struct slice extension)
{
    name = slice_strip(name, "", ". ");
    if (name.size <= extension.size) {
        return false;
    }
    struct slice ending = slice_part(name, name.size - extension.size - 1, name.size);
    return slice_skip(&ending, ".") && slice_equal(ending, extension);
}

static bool admits(const struct row_criterion *criterion, struct slice value)
{
    switch (criterion->comparison) {
    case COMPARE_EQUAL: return slice_equal(value, criterion->value);
    case COMPARE_IN_DOMAIN: return record_is_in_domain(value, criterion->value);
    case COMPARE_ADDRESS_AT: return slice_equal(record_address_domain(value), criterion->value);
    case COMPARE_EXTENSION: return has_extension(value, criterion->value);
    case COMPARE_VALUE_QUESTION: return value_question_admits(&criterion->question, value);
    case COMPARE_NOTHING: break;
    }
    return false;
}

bool row_criteria_admit(struct row_criteria criteria, struct slice value)
{
    bool found = criteria.count == 0;
    for (size_t i = 0; !found && i < criteria.count; i++) {
        found = admits(&criteria.items[i], value);
    }
    return found;
}
