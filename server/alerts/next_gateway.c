/*
 * Giving a record the outcomes of the site's next gateway.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "next_gateway.h"

#include "protocol/record_outcome.h"
#include "reports/malware.h"
#include "search/message_copies.h"

/* A hold counts only where the threat is known too, because otherwise its release would raise no alert. */
static bool is_withheld(const struct delivery *first, const struct delivery *last)
{
    if (!delivery_may_be_held(last)) {
        return last->state == DELIVERY_STOPPED || delivery_is_deleted(last);
    }
    return malware_finding_of(first->record) != NULL
               ? malware_finding_of(last->record) != NULL
               : !record_is_harmful(first->record) || record_is_harmful(last->record);
}

static bool began_as(const struct delivery *last, const struct delivery *first)
{
    while (last->previous != NULL) {
        last = last->previous;
    }
    return slice_equal(last->outcome.recipient, first->outcome.recipient);
}

/* If the next gateway has expanded an alias, one member who may have the mail is enough to keep `first`. */
static const struct delivery *find_end(const struct message_family *family,
                                       const struct delivery *first, bool *is_open)
{
    const struct delivery *end = first;
    for (size_t i = 0; i < family->all.count; i++) {
        const struct delivery *last = &family->all.items[i];
        if (!began_as(last, first)) {
            continue;
        }
        if (!is_withheld(first, last)) {
            *is_open |= last->state == DELIVERY_WAITING || last->state == DELIVERY_CONTINUED ||
                        delivery_next_mid(last) != 0;
            return first;
        }
        end = last;
    }
    return end;
}

struct status next_gateway_apply(struct store *store, const struct record_view *view,
                                 struct arena *arena, const struct message_record **message,
                                 bool *is_open)
{
    if (*message == NULL || view->kind != RECORD_MESSAGE || (*message)->message_id.size == 0) {
        return OK;
    }
    const union delivery_list own = record_deliveries(*message, 0, arena);
    bool went_to_gateway = false;
    for (size_t i = 0; i < own.count; i++) {
        went_to_gateway |= delivery_next_mid(&own.items[i]) != 0;
    }
    if (!went_to_gateway) {
        return OK;
    }
    const struct message_story story = {.whole = **message, .newest = *view};
    struct message_family family;
    const struct status status = message_copies_follow(store, NULL, &story, &family);
    struct message_outcome *outcomes = arena_alloc(arena, own.count, sizeof *outcomes);
    bool has_changed = false;
    for (size_t i = 0; i < own.count && !failed(status); i++) {
        const struct delivery *first = &own.items[i];
        const struct delivery *end =
            delivery_next_mid(first) != 0 ? find_end(&family, first, is_open) : first;
        outcomes[i] = first->outcome;
        outcomes[i].disposition = arena_copy(arena, end->outcome.disposition);
        outcomes[i].response = arena_copy(arena, end->outcome.response);
        has_changed |= end != first;
    }
    arena_release(&family.arena);
    if (has_changed) {
        struct message_record *copy = arena_alloc(arena, 1, sizeof *copy);
        *copy = **message;
        copy->outcomes = (union message_outcome_list){{outcomes, own.count}};
        copy->overall = (struct message_outcome){0};
        copy->actions = (union message_action_list){0};
        message_record_settle(copy);
        *message = copy;
    }
    return status;
}
