/*
 * The messages of a plan in the cluster, as a set (store/selection.h). Every count, flow and top list
 * begins here.
 *
 * Only the messages that search/search_match.h leaves doubtful are read.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_SELECT_H
#define SERVER_SEARCH_SELECT_H

#include "report.h"
#include "search/search_match.h"

struct search_set {
    /* Of the plan's period. Further sets may be made in it. */
    struct selection selection;
    uint64_t *messages;
    /* If false, the time ran out, and `messages` has only some of them. */
    bool is_exact;
    /* Of a plan with `tallied`: the doubtful ones, which `messages` includes unread. May be NULL. */
    const uint64_t *unread;
    /* If the plan lacks `counted`, these messages fail search_results_count(). */
    uint64_t *uncounted;

    /* Private. */
    struct arena arena;
};

/* After the first few, messages are read until the monotonic `end_at_ms`. A failure becomes the report's with
 * report_selection_end(), which the caller must call. `*out` must not move until then. */
void search_select_until(struct report *report, const struct search_plan *plan, uint64_t end_at_ms,
                         struct search_set *out);

/* The same with all of the report's time. A set that is not exact is a failure. */
void search_select(struct report *report, const struct search_plan *plan, struct search_set *out);

/* False if the index shows at a glance that the cluster has nothing for the plan. That takes a twentieth of the time of
 * a search that finds nothing. */
bool search_select_may_find(struct store *store, const struct search_plan *plan);

/* A member's message. NULL after a failure, for a record that was deleted meanwhile, and for one of another appliance. */
const struct message_story *search_select_read(struct selection *selection,
                                               const struct search_plan *plan, uint64_t sequence,
                                               struct arena *arena);

/* Decides about messages that keys cannot. Zero keeps all without reading them. */
struct message_filter {
    bool (*keeps)(void *context, const struct search_plan *plan,
                  const struct message_record *message);
    void *context;
};

/* Read the members of `set` that are among `candidates`, and remove those that the filter does not keep. */
void search_select_filter(struct selection *selection, const struct search_plan *plan,
                          uint64_t *set, const uint64_t *candidates, struct message_filter filter);

/* Keeps the messages that were delivered to the recipients whom the plan names. */
struct message_filter search_select_delivery_filter(const struct search_plan *plan);

/* A new set of those in `set` that were delivered. The filter decides those that reached only some recipients. */
uint64_t *search_select_delivered(struct selection *selection, const struct search_plan *plan,
                                  const uint64_t *set, struct message_filter filter);

/* STATUS_BUSY: the search of a report has more doubtful messages than can be read. */
MUST_USE struct status search_select_refuse(void);

#endif
