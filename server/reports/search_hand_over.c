/*
 * Looking among an answer's newest messages for one that went on under another MID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_hand_over.h"

#include "affected_links.h"
#include "catalogue/search_notes.h"
#include "protocol/delivery.h"
#include "protocol/note_list.h"

/* Most sites have mail to their partners' gateways, and every answer waits for this look. */
#define READ_COUNT_MAX 32U

struct looking {
    struct message_finder finder;
    struct report *report;
    const struct delivery *delivery;
};

static struct status visit_next(void *context, const struct message_story *story)
{
    struct looking *looking = context;
    looking->finder.is_full |= delivery_is_taken_over(looking->delivery, &story->whole);
    return OK;
}

/* Whether `visit` has stopped at one of the plan's newest messages with this key. */
static bool finds(struct looking looking, struct search_plan plan, struct search_choice key,
                  message_finder_visit visit)
{
    looking.finder = (struct message_finder){
        .revision_max = READ_COUNT_MAX, .context = &looking, .visit = visit};
    search_plan_add(&plan, (struct search_term){.choices = &key, .count = 1});
    /* The key is rare, and the first term decides which segments are skipped. */
    const struct search_term first = plan.terms.items[0];
    plan.terms.items[0] = plan.terms.items[plan.terms.count - 1];
    plan.terms.items[plan.terms.count - 1] = first;
    (void)affected_walk(looking.report, &plan, &looking.finder);
    return looking.finder.is_full;
}

static struct status visit_first(void *context, const struct message_story *story)
{
    struct looking *looking = context;
    struct arena arena = {0};
    const union delivery_list list = record_deliveries(&story->whole, 0, &arena);
    for (size_t i = 0; i < list.count && !looking->finder.is_full; i++) {
        char mid[RECORD_ID_SIZE];
        const uint64_t number = delivery_next_mid(&list.items[i]);
        if (number == 0 || (i > 0 && number == delivery_next_mid(&list.items[i - 1]))) {
            continue;
        }
        (void)decimal_write(number, mid);
        looking->finder.is_full =
            finds((struct looking){.report = looking->report, .delivery = &list.items[i]},
                  search_plan_all((struct period){0}, ""),
                  (struct search_choice){RECORD_KEY_MID, slice_of(mid)}, visit_next);
    }
    arena_release(&arena);
    return looking->report->status;
}

void search_hand_over_note(struct report *report, const struct search_answer *answer)
{
    const struct search_choice key = {RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_TO_GATEWAY)};
    if (!answer->is_empty && search_archive_scope(answer->plan) != ARCHIVE_WEB &&
        store_key_level(report->store) >= RECORD_DELIVERY_LEVEL &&
        finds((struct looking){.report = report}, *answer->plan, key, visit_first)) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_PASSED_TWO_GATEWAYS());
    }
}

static struct status visit_any(void *context, const struct message_story *story)
{
    (void)story;
    ((struct looking *)context)->finder.is_full = true;
    return OK;
}

/* Such a key finds either the original or a copy, or ranks each in its own row. */
static bool tells_copies_apart(enum record_key_kind kind)
{
    return search_key_is_recipient(kind) || search_key_is_result(kind) || kind == RECORD_KEY_MID ||
           kind == RECORD_KEY_DELIVERY;
}

static bool counts_original_and_copies(const struct search_answer *answer)
{
    const struct search_terms *terms = &answer->plan->terms;
    for (size_t i = 0; i < terms->count; i++) {
        if (search_term_asks_for(&terms->items[i], tells_copies_apart)) {
            return false;
        }
    }
    return answer->plan->counted.size > 0 && !search_plan_is_web(answer->plan) &&
           (answer->ranked == NULL || !tells_copies_apart(answer->ranked->kind));
}

void search_hand_over_note_released(struct report *report, const struct search_answer *answer)
{
    const struct search_choice key = {RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_PARTLY_RELEASED)};
    if (!answer->is_empty && search_answer_is_typed(answer) && counts_original_and_copies(answer) &&
        store_key_level(report->store) >= RECORD_DELIVERY_LEVEL &&
        finds((struct looking){.report = report}, *answer->plan, key, visit_any)) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_RELEASED_SPAM_COUNTS_AGAIN());
    }
}
