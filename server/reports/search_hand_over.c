/*
 * Looking among an answer's newest messages for one that went on under another MID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_hand_over.h"

#include "affected_links.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/search_notes.h"
#include "protocol/delivery.h"
#include "protocol/note_list.h"
#include "protocol/record_route.h"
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

void search_hand_over_note(struct report *report, const struct search_answer *answer)
{
    const struct search_choice key = {RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_TO_GATEWAY)};
    if (!answer->is_empty && search_archive_scope(answer->plan) != ARCHIVE_WEB &&
        store_key_level(report->store) >= RECORD_DELIVERY_LEVEL &&
        finds((struct looking){.report = report}, *answer->plan, key, visit_first)) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_PASSED_TWO_GATEWAYS());
    }
}

/* ---- Gateways whose logs lack the next host's answer, as CEF does ---- */

/* How long after the first gateway's last line the next one begins, at most. */
#define PASSAGE_MS_MAX HOUR_MS

/* No rare key marks such mail, so the look repeats the search. A slow search must not take twice its time. */
#define REPEATING_MS_MAX 250U

static bool is_unanswered(const struct delivery *delivery)
{
    return delivery_has_arrived(delivery) && delivery->outcome.response.size == 0 &&
           delivery->record->roster.size == 0;
}

/* Gateways side by side may share an email, but not its recipients. A list that sends it again has another envelope,
 * and a sender who repeats it has the same address. Within a clock's error, the later message has one more header. */
static bool may_follow(const struct message_record *first, const struct message_record *next)
{
    return !slice_equal(first->serial, next->serial) &&
           slice_equal_caseless(first->sender, next->sender) &&
           (first->sender_ip.size == 0 ||
            !slice_equal(message_peer_ip(first), message_peer_ip(next))) &&
           (next->start_ms > first->start_ms || next->size > first->size);
}

static struct status visit_same_id(void *context, const struct message_story *story)
{
    struct looking *looking = context;
    struct arena arena = {0};
    const struct message_record *first = looking->delivery->record;
    const union delivery_list taken = may_follow(first, &story->whole)
                                          ? record_deliveries(&story->whole, 0, &arena)
                                          : (union delivery_list){0};
    for (size_t i = 0; i < taken.count; i++) {
        looking->finder.is_full |=
            delivery_is_for(&taken.items[i], looking->delivery->outcome.recipient);
    }
    arena_release(&arena);
    return OK;
}

static struct status visit_delivered(void *context, const struct message_story *story)
{
    struct looking *looking = context;
    const struct message_record *first = &story->whole;
    struct arena arena = {0};
    const union delivery_list list = record_deliveries(first, 0, &arena);
    const struct period period = {.from_ms = first->start_ms -
                                             number_min(first->start_ms, MESSAGE_SKEW_MAX_MS),
                                  .until_ms = first->last_ms + PASSAGE_MS_MAX};
    size_t at = 0;
    while (at < list.count && !is_unanswered(&list.items[at])) {
        at++;
    }
    if (at < list.count && first->message_id.size > 0) {
        looking->finder.is_full =
            finds((struct looking){.report = looking->report, .delivery = &list.items[at]},
                  search_plan_all(period, ""),
                  (struct search_choice){RECORD_KEY_MESSAGE_ID, first->message_id}, visit_same_id);
    }
    arena_release(&arena);
    return looking->report->status;
}

void search_hand_over_note_unlinked(struct report *report, const struct search_answer *answer)
{
    const struct search_choice key = {RECORD_KEY_DISPOSITION,
                                      slice_of(message_disposition_name(MESSAGE_DELIVERED))};
    const struct looking looking = {
        .report = report,
        .finder.end_at_ms = number_min(report->end_at_ms, clock_monotonic_ms() + REPEATING_MS_MAX)};
    bool has_several = false;
    if (answer->is_empty || search_archive_scope(answer->plan) == ARCHIVE_WEB) {
        return;
    }
    report->status = store_has_several_serials(report->store, &report->arena, &has_several);
    if (!failed(report->status) && has_several &&
        finds(looking, *answer->plan, key, visit_delivered)) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_GATEWAYS_NOT_JOINED());
    }
}

/* ---- Released spam ---- */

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
