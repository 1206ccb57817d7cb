/*
 * Finding the copies of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_copies.h"

#include <search.h>
#include <string.h>

#include "archive/archive_query.h"
#include "base/clock.h"
#include "base/number.h"
#include "merge/message_inherit.h"
#include "merge/message_successors.h"
#include "protocol/record_email.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"

/* Records of all appliances that have one MID. */
#define NAMESAKES_MAX 64

#define ARCHIVE_PAGE_COUNT 250U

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

/* The search for the members of one family. */
struct gathering {
    struct store *store;
    struct archive_reach *reach;
    uint64_t end_at_ms;
    size_t count_max;
    struct message_family *family;
    size_t capacity;
    /* The members, as a tree of tsearch(). */
    void *known;
};

static int compare_names(const void *left, const void *right)
{
    const struct message_record *l = &((const struct message_story *)left)->whole;
    const struct message_record *r = &((const struct message_story *)right)->whole;
    return l->mid != r->mid ? number_compare(l->mid, r->mid) : slice_compare(l->serial, r->serial);
}

/* The tree does not own the members. */
static void keep_member(void *story)
{
    (void)story;
}

static void *enlarge(const struct gathering *gathering, const void *items, size_t size)
{
    struct message_family *family = gathering->family;
    void *larger = arena_alloc(&family->arena, gathering->capacity, size);
    return family->count == 0 ? larger : memcpy(larger, items, family->count * size);
}

/* Takes NULL. */
static void add_member(struct gathering *gathering, size_t origin,
                       const struct message_story *story)
{
    struct message_family *family = gathering->family;
    const bool is_new = story != NULL && tfind(story, &gathering->known, compare_names) == NULL;
    /* The first member is needed even if the tree gets no memory. */
    if (!is_new || family->count == gathering->count_max ||
        (tsearch(story, &gathering->known, compare_names) == NULL && family->count > 0)) {
        family->lacks_copies[origin] |= is_new;
        return;
    }
    if (family->count == gathering->capacity) {
        gathering->capacity = 4 * (family->count + 1);
        family->members = enlarge(gathering, family->members, sizeof(const struct message_story *));
        family->origins = enlarge(gathering, family->origins, sizeof *family->origins);
        family->lacks_copies = enlarge(gathering, family->lacks_copies, sizeof(bool));
    }
    family->origins[family->count] = origin;
    family->members[family->count++] = story;
}

static bool is_in_time(const struct gathering *gathering, size_t index)
{
    struct message_family *family = gathering->family;
    const bool is =
        family->count <= MESSAGE_RELATIONS_MAX || clock_monotonic_ms() < gathering->end_at_ms;
    family->lacks_copies[index] |= !is;
    return is;
}

static struct status add_documents(struct gathering *gathering, size_t index,
                                   struct codec_list page)
{
    struct arena *arena = &gathering->family->arena;
    const struct message_record *original = &gathering->family->members[index]->whole;
    struct status status = OK;
    for (size_t i = 0; !failed(status) && i < page.count; i++) {
        struct message_story *copy = arena_alloc(arena, 1, sizeof *copy);
        status = archive_hit_story((const struct archive_hit *)page.items + i, arena, copy);
        if (!failed(status) &&
            ((slice_equal(copy->whole.serial, original->serial) &&
              message_is_made_from(&copy->whole, original)) ||
             message_find_route(&copy->whole, MESSAGE_HANDED_BY, original) != NULL)) {
            add_member(gathering, index, copy);
        }
    }
    return status;
}

/* The documents that message_successors_find() would look at. */
static json_t *query_successors(const struct message_record *original)
{
    char id[RECORD_ID_SIZE];
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice message_id;
    json_t *keys = json_pack(
        "[o]", archive_query_key(RECORD_KEY_ORIGIN, slice_of(message_record_id(original, id))));
    if (message_count_relations(original, MESSAGE_HANDED_TO) > 0 &&
        record_key_normalise(RECORD_KEY_MESSAGE_ID, original->message_id, room, &message_id)) {
        keys = archive_query_add(keys, archive_query_key(RECORD_KEY_MESSAGE_ID, message_id));
    }
    return archive_query_all(json_pack("[o,o]", archive_query_any(keys),
                                       archive_query_period(message_arrival_ms(original), 0)));
}

/* The copies and hand-overs that a full list lacks, and that only the archive has. */
static struct status add_archived(struct gathering *gathering, size_t index)
{
    struct message_family *family = gathering->family;
    const struct message_record *original = &family->members[index]->whole;
    struct archive_link *link = archive_reach_link(gathering->reach);
    struct record_position after = {0};
    bool has_more = true;
    while (link != NULL && has_more && !family->lacks_copies[index] &&
           is_in_time(gathering, index)) {
        struct codec_list page = {0};
        struct status status = archive_query_find(link, query_successors(original), after,
                                                  ARCHIVE_PAGE_COUNT, &family->arena, &page);
        status = failed(status) ? status : add_documents(gathering, index, page);
        if (!archive_reach_note(gathering->reach, status)) {
            break;
        }
        has_more = page.count == ARCHIVE_PAGE_COUNT;
        if (has_more) {
            after = ((const struct archive_hit *)page.items)[page.count - 1].position;
        }
    }
    family->lacks_copies[index] |= has_more;
    return archive_reach_check(gathering->reach);
}

static struct status add_successors(struct gathering *gathering, size_t index)
{
    struct message_family *family = gathering->family;
    const struct message_story *story = family->members[index];
    struct successor_search search = {gathering->store,
                                      gathering->count_max == SIZE_MAX ? gathering->end_at_ms : 0,
                                      .is_cut = false};
    union list_of_message_relation relations;
    const union delivery_list deliveries = record_deliveries(&story->whole, 0, &family->arena);
    struct takeover next = {0};
    struct status status =
        message_successors_find(&search, &story->whole, &family->arena, &relations);
    family->lacks_copies[index] |= search.is_cut || relations.count > gathering->count_max;
    for (size_t i = 0; i < relations.count && i < gathering->count_max && !failed(status) &&
                       is_in_time(gathering, index);
         i++) {
        const struct message_story *copy = NULL;
        if (message_relation_leads_on(&relations.items[i])) {
            status = find_copy(gathering->store, gathering->reach, story, &relations.items[i],
                               &family->arena, &copy);
        }
        add_member(gathering, index, copy);
    }
    if (!failed(status) && relations.count >= MESSAGE_RELATIONS_MAX &&
        is_archived(gathering->reach, story)) {
        status = add_archived(gathering, index);
    }
    for (size_t i = 0; i < deliveries.count && !failed(status) && is_in_time(gathering, index);
         i++) {
        status = find_takeover(gathering->store, &deliveries.items[i], &family->arena, &next);
        add_member(gathering, index, next.story);
    }
    return status;
}

static struct status gather(struct gathering gathering, const struct message_story *story)
{
    struct message_family *family = gathering.family;
    struct status status = OK;
    *family = (struct message_family){0};
    add_member(&gathering, 0, story);
    for (size_t i = 0; !failed(status) && i < family->count; i++) {
        status = is_in_time(&gathering, i) ? add_successors(&gathering, i) : OK;
        family->is_cut |= family->lacks_copies[i];
    }
    tdestroy(gathering.known, keep_member);
    return status;
}

struct status message_copies_gather(struct store *store, struct archive_reach *reach,
                                    const struct message_story *story, uint64_t end_at_ms,
                                    struct message_family *out)
{
    return gather((struct gathering){store, reach, end_at_ms, SIZE_MAX, out, 0, NULL}, story);
}

struct status message_copies_follow(struct store *store, struct archive_reach *reach,
                                    const struct message_story *story, uint64_t end_at_ms,
                                    struct message_family *out)
{
    const struct message_record *records[MESSAGE_FAMILY_MAX];
    const struct status status = gather(
        (struct gathering){store, reach, end_at_ms, MESSAGE_FAMILY_MAX, out, 0, NULL}, story);
    if (failed(status)) {
        return status;
    }
    for (size_t i = 0; i < out->count; i++) {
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
