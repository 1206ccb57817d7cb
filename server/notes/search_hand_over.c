/*
 * Looking among an answer's newest messages for one that went on under another MID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_hand_over.h"

#include "base/number.h"
#include "base/text.h"
#include "catalogue/search_notes.h"
#include "protocol/delivery.h"
#include "protocol/note_list.h"
#include "protocol/record_route.h"
#include "reports/affected_links.h"
#include "store/appliance.h"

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
    looking.finder.revision_max = READ_COUNT_MAX;
    looking.finder.context = &looking;
    looking.finder.visit = visit;
    search_plan_add(&plan, (struct search_term){.choices = &key, .count = 1});
    /* The key is usually rare, and the first term decides which segments are skipped. */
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

/* A message is only taken over by another appliance. */
static bool may_have_two_gateways(struct report *report)
{
    bool has_several = false;
    return archive_reach_cut_ms(report->reach, ARCHIVE_ALL) != 0 ||
           failed(store_has_several_serials(report->store, &report->arena, &has_several)) ||
           has_several;
}

void search_hand_over_note(struct report *report, const struct search_answer *answer)
{
    const struct search_choice key = {RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_TO_GATEWAY)};
    if (!answer->is_empty && search_archive_scope(answer->plan) != ARCHIVE_WEB &&
        may_have_two_gateways(report) && store_key_level(report->store) >= RECORD_DELIVERY_LEVEL &&
        finds((struct looking){.report = report}, *answer->plan, key, visit_first)) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_PASSED_TWO_GATEWAYS());
    }
}
