/*
 * Comparing the fields on the two sides of each "or".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_alternatives.h"

#include "catalogue/search_text.h"
#include "text_span.h"

/* A longer search would be cut off in the refusal. */
#define SUGGESTION_SIZE_MAX 120

struct side {
    const struct search_term *terms;
    size_t count;
};

/* "from" for any field of a sender, "to" for any field of a recipient, and otherwise the field itself. */
static struct slice role_of(const struct rpc_search_key *value)
{
    if (is_listed(value->key, " sender header_from sender_domain from_domain ")) {
        return slice_of("from");
    }
    return slice_is(value->key, "recipient_domain") ? slice_of("to") : value->key;
}

static bool is_party(const struct rpc_search_key *value)
{
    return is_listed(role_of(value), " from to ");
}

/* The value that a side requires in this role, or NULL. */
static const struct rpc_search_key *find_role(struct side side, struct slice role)
{
    for (size_t i = 0; i < side.count; i++) {
        const struct search_term *term = &side.terms[i];
        if (!term->excludes && term->value_count == 1 && slice_equal(role_of(term->values), role)) {
            return term->values;
        }
    }
    return NULL;
}

/* `first` and `second` are the criteria of the search before the "or". `again` follows it, in the role of `first`. */
static struct status refuse(const struct rpc_search_key *first, const struct rpc_search_key *second,
                            const struct rpc_search_key *again)
{
    struct buffer search = {0};
    search_value_print(&search, slice_of(SEARCH_KEY_ADDRESS), first->value);
    buffer_append(&search, " ", 1);
    search_value_print(&search, slice_of(SEARCH_KEY_ADDRESS), second->value);
    const bool is_reversed = is_party(first) && is_party(second) &&
                             slice_equal_caseless(second->value, again->value) &&
                             search.size <= SUGGESTION_SIZE_MAX;
    const struct status status =
        is_reversed ? fail_as(STATUS_INVALID, CODED_SEARCH_BOTH_DIRECTIONS(buffer_slice(&search)))
                    : fail_as(STATUS_INVALID, CODED_SEARCH_ALTERNATIVES());
    buffer_release(&search);
    return status;
}

/* from:ann to:bob or to:ann from:bob */
static struct status check_same_fields(struct side before, const struct rpc_search_key *left,
                                       struct side after)
{
    const struct slice other = slice_of(slice_is(role_of(left), "from") ? "to" : "from");
    const struct rpc_search_key *first = find_role(before, other);
    const struct rpc_search_key *again = find_role(after, other);
    return first != NULL && again != NULL && slice_equal(first->key, again->key)
               ? refuse(first, left, again)
               : OK;
}

/* from:ann to:bob or from:bob to:ann. A second sender is enough, because mail has only one. */
static struct status check_other_fields(struct side before, const struct search_term *term,
                                        size_t index, struct side after)
{
    const struct rpc_search_key *left = &term->values[index - 1];
    const struct rpc_search_key *right = &term->values[index];
    const struct rpc_search_key *first = find_role(before, role_of(right));
    const struct rpc_search_key *last = find_role(after, role_of(left));
    if (first == NULL) {
        return OK;
    }
    /* The help desk writes one word as from:"bob" or to:"bob", so there only a whole mirror shows two searches. */
    const bool is_one_word =
        slice_equal(left->value, right->value) && slice_begins(term->spans[index], "\"");
    const bool is_meant = is_one_word ? last != NULL && slice_equal(first->value, last->value)
                                      : last != NULL || slice_is(role_of(right), "from");
    return is_meant ? refuse(first, left, right) : OK;
}

struct status search_alternatives_check(const struct search_term *terms, size_t count)
{
    struct status status = OK;
    for (size_t i = 0; i < count; i++) {
        const struct side before = {terms, i};
        const struct side after = {&terms[i + 1], count - i - 1};
        for (size_t k = 1; !terms[i].excludes && k < terms[i].value_count && !failed(status); k++) {
            const struct rpc_search_key *left = &terms[i].values[k - 1];
            const struct rpc_search_key *right = &terms[i].values[k];
            status = slice_equal(role_of(left), role_of(right))
                         ? check_same_fields(before, left, after)
                         : check_other_fields(before, &terms[i], k, after);
        }
    }
    return status;
}
