/*
 * Summing up held and waiting mail by its place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "held_mail.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "catalogue/message_actions.h"
#include "protocol/note_list.h"
#include "protocol/record_action.h"
#include "protocol/record_result.h"
#include "search/message_finder.h"

/* So that an answer with the most places and reasons fits into a message. */
#define REASON_SIZE_MAX 120

struct holding {
    struct report *report;
    struct rpc_held *out;
    /* That this walk counts. */
    struct slice disposition;
    /* For each place, the last message that was counted there. */
    uint64_t counted[RPC_HELD_PLACES_MAX];
    /* Messages that have probably expired. */
    uint64_t aged_count;
};

static struct slice keep(struct holding *holding, struct slice text)
{
    return arena_copy(&holding->report->arena, text);
}

/* NULL if there are too many. */
static struct rpc_held_place *find_place(struct holding *holding, struct slice name)
{
    struct codec_list *list = &holding->out->places;
    struct rpc_held_place *places = list->items;
    name = slice_cut(name, MESSAGE_TEXT_SIZE_MAX);
    for (size_t i = 0; i < list->count; i++) {
        if (slice_equal(places[i].disposition, holding->disposition) &&
            slice_equal_caseless(places[i].place, name)) {
            /* Lower case sorts last: the name is shown as the mail log has it. */
            places[i].place =
                slice_compare(name, places[i].place) > 0 ? keep(holding, name) : places[i].place;
            return &places[i];
        }
    }
    if (list->count == RPC_HELD_PLACES_MAX) {
        holding->out->complete = false;
        return NULL;
    }
    struct rpc_held_reason *reasons =
        arena_alloc(&holding->report->arena, RPC_HELD_REASONS_MAX, sizeof *reasons);
    places[list->count] = (struct rpc_held_place){.disposition = holding->disposition,
                                                  .place = keep(holding, name),
                                                  .oldest_ms = UINT64_MAX,
                                                  .reasons.items = reasons};
    return &places[list->count++];
}

/* A reason that muster has no word for is given in the log's words. */
static void add_reason(struct holding *holding, struct rpc_held_place *place,
                       const struct record_result *result)
{
    struct rpc_held_reason *reasons = place->reasons.items;
    const bool is_filter = slice_equal(result->cause, slice_of("filter"));
    const struct slice name =
        slice_cut(is_filter ? result->name : result->response, REASON_SIZE_MAX);
    size_t at = 0;
    while (at < place->reasons.count && !(slice_equal(reasons[at].cause, result->cause) &&
                                          slice_equal(reasons[at].name, name))) {
        at++;
    }
    if (at == RPC_HELD_REASONS_MAX) {
        return;
    }
    if (at == place->reasons.count) {
        reasons[place->reasons.count++] = (struct rpc_held_reason){
            .cause = keep(holding, result->cause), .name = keep(holding, name)};
    }
    reasons[at].messages++;
}

static bool is_held(struct slice disposition)
{
    return slice_equal(disposition, slice_of(message_disposition_name(MESSAGE_QUARANTINED)));
}

static struct slice domain_of(struct slice address, char buffer[RECORD_KEY_SIZE_MAX + 1])
{
    const char *at = address.size == 0 ? NULL : memrchr(address.data, '@', address.size);
    struct slice domain = {0};
    if (at != NULL) {
        const size_t size = address.size - (size_t)(at + 1 - (const char *)address.data);
        (void)record_key_normalise(RECORD_KEY_DOMAIN, (struct slice){at + 1, size}, buffer,
                                   &domain);
    }
    return domain;
}

static void add_recipient(struct holding *holding, const struct message_story *story,
                          const struct record_result *result, struct slice recipient)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    const bool is_quarantine = is_held(holding->disposition);
    struct rpc_held_place *place =
        find_place(holding, is_quarantine ? result->quarantine : domain_of(recipient, buffer));
    if (place == NULL) {
        return;
    }
    const uint64_t start_ms = story->whole.start_ms;
    uint64_t *counted =
        &holding->counted[place - (struct rpc_held_place *)holding->out->places.items];
    place->recipients += recipient.size > 0;
    place->oldest_ms = start_ms < place->oldest_ms ? start_ms : place->oldest_ms;
    place->newest_ms = start_ms > place->newest_ms ? start_ms : place->newest_ms;
    if (!is_quarantine && result->response.size > 0 && result->at_ms > place->answered_ms) {
        place->answer = keep(holding, slice_cut(result->response, MESSAGE_TEXT_SIZE_MAX));
        place->answered_ms = result->at_ms;
    }
    if (*counted != story->newest.sequence && is_quarantine) {
        add_reason(holding, place, result);
    }
    place->messages += *counted != story->newest.sequence;
    *counted = story->newest.sequence;
}

static struct status visit(void *context, const struct message_story *story)
{
    struct holding *holding = context;
    struct arena arena = {0};
    const union delivery_list list = record_deliveries(&story->whole, clock_now_ms(), &arena);
    bool is_central = false;
    bool has_aged = false;
    for (size_t i = 0; i < list.count; i++) {
        const struct delivery *delivery = &list.items[i];
        /* A place counts what its search finds. */
        if (slice_equal(delivery->outcome.disposition, holding->disposition)) {
            const struct record_result result = delivery_result(delivery);
            add_recipient(holding, story, &result, delivery->outcome.recipient);
            is_central |= delivery->is_central;
            has_aged |= delivery->state == DELIVERY_MAYBE_EXPIRED;
        }
    }
    holding->aged_count += has_aged;
    holding->out->central += is_central;
    arena_release(&arena);
    return OK;
}

/* Count the messages after a position. Returns where the time ran out, or zero. */
static struct record_position walk(struct holding *holding, struct search_plan plan,
                                   struct record_position after, uint64_t span_ms)
{
    struct report *report = holding->report;
    struct message_finder finder = {.store = report->store,
                                    .reach = report->reach,
                                    .plan = &plan,
                                    .position = after,
                                    .end_at_ms = clock_monotonic_ms() + span_ms,
                                    .context = holding,
                                    .visit = visit};
    const struct search_choice result = {RECORD_KEY_DISPOSITION, holding->disposition};
    bool is_complete = false;
    struct status status = report->status;
    status = failed(status) ? status : search_terms_add(&plan.terms, result, &report->arena);
    report->status = failed(status) ? status : message_finder_run(&finder, &is_complete);
    holding->out->complete = holding->out->complete && is_complete;
    return finder.position;
}

/* Spam must not use up the time, or older mail that waits for a decision would go unseen. */
static void walk_quarantines(struct holding *holding, struct search_plan plan)
{
    const struct record_position reached =
        walk(holding, plan, (struct record_position){0}, REPORT_MS_MAX * 2 / 3);
    if (reached.sequence != 0) {
        struct search_choice spam = {RECORD_KEY_QUARANTINE, slice_of(MESSAGE_SPAM_QUARANTINE)};
        search_plan_add(&plan,
                        (struct search_term){.choices = &spam, .count = 1, .excludes = true});
        walk(holding, plan, reached, REPORT_MS_MAX / 3);
    }
}

static int compare_places(const void *left, const void *right)
{
    const struct rpc_held_place *l = left;
    const struct rpc_held_place *r = right;
    if (is_held(l->disposition) != is_held(r->disposition)) {
        return is_held(l->disposition) ? -1 : 1;
    }
    return l->messages != r->messages ? (l->messages < r->messages) - (l->messages > r->messages)
                                      : slice_compare(l->place, r->place);
}

static int compare_reasons(const void *left, const void *right)
{
    const struct rpc_held_reason *l = left;
    const struct rpc_held_reason *r = right;
    return l->messages != r->messages ? (l->messages < r->messages) - (l->messages > r->messages)
                                      : slice_compare(l->name, r->name);
}

static void finish_place(struct holding *holding, struct rpc_held_place *place)
{
    struct buffer text = {0};
    const bool is_quarantine = is_held(place->disposition);
    buffer_print(&text, "result:%.*s", SLICE_ARG(place->disposition));
    if (place->place.size > 0 && is_quarantine) {
        buffer_append(&text, " ", 1);
        search_value_print(&text, slice_of("quarantine"), place->place);
    } else if (place->place.size > 0) {
        buffer_print(&text, " to:@%.*s", SLICE_ARG(place->place));
    }
    place->query = report_keep_text(holding->report, &text);
    qsort(place->reasons.items, place->reasons.count, sizeof(struct rpc_held_reason),
          compare_reasons);
}

void held_mail(struct report *report, const struct search_plan *plan, struct rpc_held *out)
{
    struct holding holding = {.report = report, .out = out};
    struct rpc_held_place *places =
        arena_alloc(&report->arena, RPC_HELD_PLACES_MAX, sizeof *places);
    *out = (struct rpc_held){.places.items = places, .complete = true};
    holding.disposition = slice_of(message_disposition_name(MESSAGE_QUARANTINED));
    walk_quarantines(&holding, *plan);
    holding.disposition = slice_of(message_disposition_name(MESSAGE_PENDING));
    walk(&holding, *plan, (struct record_position){0}, REPORT_MS_MAX / 3);
    if (holding.aged_count > 0) {
        note_list_add(&out->freshness.notes, &report->arena,
                      CODED_HELD_MAYBE_EXPIRED(holding.aged_count, DELIVERY_HOLD_DAYS));
    }
    qsort(places, out->places.count, sizeof *places, compare_places);
    for (size_t i = 0; i < out->places.count; i++) {
        finish_place(&holding, &places[i]);
    }
}
