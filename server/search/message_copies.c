/*
 * Finding the copies of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_copies.h"

#include "base/clock.h"
#include "merge/message_inherit.h"
#include "merge/message_successors.h"
#include "protocol/record_email.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"

/* Records of all appliances that have one MID. */
#define NAMESAKES_MAX 64

static bool is_archived(struct archive_reach *reach, const struct message_story *story)
{
    return message_arrival_ms(&story->whole) < archive_reach_cut_ms(reach, ARCHIVE_MAIL);
}

/* `*out` is NULL if the copy is not stored. */
static struct status find_copy(struct store *store, struct archive_reach *reach,
                               const struct message_story *original,
                               const struct message_relation *relation, struct arena *arena,
                               const struct message_story **out)
{
    char id[RECORD_ID_SIZE];
    const struct story_query query = {
        .kind = original->newest.kind,
        .serial = relation->serial.size > 0 ? relation->serial : original->newest.serial,
        .id = slice_of(message_record_id(&(struct message_record){.mid = relation->mid}, id))};
    struct codec_list list;
    struct status status = is_archived(reach, original)
                               ? archive_reach_stories(reach, store, arena, &query, &list)
                               : message_stories(store, arena, &query, &list);
    const struct message_story *stories = list.items;
    *out = NULL;
    for (size_t i = 0; !failed(status) && i < list.count && *out == NULL; i++) {
        *out = message_leads_to(&original->whole, relation, &stories[i].whole) ? &stories[i] : NULL;
    }
    return status;
}

/* The next gateway's message, where the leader has not joined the two: they were stored before RECORD_HAND_OVER_LEVEL.
 * Recipients who went there together share one look-up. */
struct takeover {
    uint64_t mid;
    const struct message_story *story;
};

static struct status find_takeover(struct store *store, const struct delivery *delivery,
                                   struct arena *arena, struct takeover *last)
{
    const struct message_record next = {.mid = delivery_next_mid(delivery)};
    if (next.mid == last->mid) {
        return OK;
    }
    *last = (struct takeover){.mid = next.mid};
    char id[RECORD_ID_SIZE];
    struct record_query query = {
        .keys = {{.kind = RECORD_KEY_MID, .value = slice_of(message_record_id(&next, id))}},
        .key_count = 1};
    struct codec_list found = {0};
    struct status status = OK;
    for (bool has_more = next.mid != 0; has_more;) {
        status = store_find(store, arena, &query, NAMESAKES_MAX, &found, &query.before_sequence);
        has_more = !failed(status) && found.count == 0 && query.before_sequence != 0;
    }
    for (size_t i = 0; i < found.count && !failed(status) && last->story == NULL; i++) {
        const struct record_view *view = (const struct record_view *)found.items + i;
        const struct story_query uses = {
            .kind = view->kind, .serial = view->serial, .id = view->id};
        struct codec_list list = {0};
        status = message_stories(store, arena, &uses, &list);
        const struct message_story *stories = list.items;
        for (size_t k = 0; !failed(status) && k < list.count && last->story == NULL; k++) {
            last->story = delivery_is_taken_over(delivery, &stories[k].whole) ? &stories[k] : NULL;
        }
    }
    return status;
}

struct status message_copies_deliveries(struct store *store, const struct message_record *record,
                                        struct arena *arena, union delivery_list *out)
{
    struct takeover next = {0};
    struct status status = OK;
    *out = record_deliveries(record, clock_now_ms(), arena);
    for (size_t i = 0; i < out->count && !failed(status); i++) {
        status = find_takeover(store, &out->items[i], arena, &next);
        if (next.story != NULL && out->items[i].state == DELIVERY_DELIVERED) {
            out->items[i].state = DELIVERY_HANDED_ON;
        }
    }
    return status;
}

/* Takes NULL. */
static void add_member(struct message_family *family, size_t origin,
                       const struct message_story *story)
{
    bool is_new = story != NULL;
    for (size_t i = 0; is_new && i < family->count; i++) {
        is_new = family->members[i]->whole.mid != story->whole.mid ||
                 !slice_equal(family->members[i]->whole.serial, story->whole.serial);
    }
    if (is_new && family->count == MESSAGE_FAMILY_MAX) {
        family->lacks_copies[origin] = true;
    } else if (is_new) {
        family->origins[family->count] = origin;
        family->members[family->count++] = story;
    }
}

static bool is_in_time(struct message_family *family, size_t index, uint64_t end_at_ms)
{
    const bool is = family->count <= MESSAGE_RELATIONS_MAX || clock_monotonic_ms() < end_at_ms;
    family->lacks_copies[index] |= !is;
    return is;
}

static struct status add_successors(struct store *store, struct archive_reach *reach,
                                    uint64_t end_at_ms, struct message_family *family, size_t index)
{
    const struct message_story *story = family->members[index];
    struct successor_search search = {.store = store};
    union list_of_message_relation relations;
    const union delivery_list deliveries = record_deliveries(&story->whole, 0, &family->arena);
    struct takeover next = {0};
    struct status status =
        message_successors_find(&search, &story->whole, &family->arena, &relations);
    /* The archive is asked only for the copies that a record lists. */
    family->lacks_copies[index] |=
        search.is_cut || relations.count > MESSAGE_FAMILY_MAX ||
        (relations.count >= MESSAGE_RELATIONS_MAX && is_archived(reach, story));
    for (size_t i = 0; i < relations.count && i < MESSAGE_FAMILY_MAX && !failed(status) &&
                       is_in_time(family, index, end_at_ms);
         i++) {
        const struct message_story *copy = NULL;
        if (message_relation_leads_on(&relations.items[i])) {
            status = find_copy(store, reach, story, &relations.items[i], &family->arena, &copy);
        }
        add_member(family, index, copy);
    }
    for (size_t i = 0;
         i < deliveries.count && !failed(status) && is_in_time(family, index, end_at_ms); i++) {
        status = find_takeover(store, &deliveries.items[i], &family->arena, &next);
        add_member(family, index, next.story);
    }
    return status;
}

struct status message_copies_follow(struct store *store, struct archive_reach *reach,
                                    const struct message_story *story, uint64_t end_at_ms,
                                    struct message_family *out)
{
    const struct message_record *records[MESSAGE_FAMILY_MAX];
    *out = (struct message_family){.members = {story}, .count = 1};
    for (size_t i = 0; i < out->count; i++) {
        const struct status status =
            is_in_time(out, i, end_at_ms) ? add_successors(store, reach, end_at_ms, out, i) : OK;
        if (failed(status)) {
            return status;
        }
        out->is_cut |= out->lacks_copies[i];
        records[i] = &out->members[i]->whole;
    }
    /* They come in the order of their records. */
    const union delivery_list all =
        mail_deliveries(records, out->count, clock_now_ms(), &out->arena);
    out->all = all;
    for (size_t i = 0, at = 0; i < out->count; i++) {
        out->deliveries[i].items = &all.items[at];
        for (; at < all.count && all.items[at].record == &out->members[i]->whole; at++) {
            out->deliveries[i].count++;
        }
    }
    return OK;
}

struct status message_copies_repeat(struct store *store, struct archive_reach *reach,
                                    const struct search_plan *plan,
                                    const struct message_story *story, bool *out)
{
    const struct message_relation *last = message_find_last_successor(&story->whole);
    *out = false;
    if (last == NULL || !message_has_disposition(&story->whole, MESSAGE_REJECTED) ||
        !message_is_uncounted_original(&story->whole) ||
        !search_plan_rules(plan).may_repeat_rejection) {
        return OK;
    }
    struct arena arena = {0};
    const struct message_story *copy = NULL;
    const struct status status = find_copy(store, reach, story, last, &arena, &copy);
    *out = copy != NULL && message_has_disposition(&copy->whole, MESSAGE_REJECTED) &&
           search_terms_match(&plan->terms, &copy->whole);
    arena_release(&arena);
    return status;
}
