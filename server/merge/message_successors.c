/*
 * Making the relations that a full list lacks, from the records at their other ends.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_successors.h"

#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"
#include "message_inherit.h"
#include "protocol/record_route.h"

/* Records of one look at the index, and the looks for one key. */
#define PAGE_COUNT 64U
#define PAGES_MAX 64U

/* The relation from `message` to `next`, without texts that `next` holds. Its MID is 0 if there is none. */
static struct message_relation relation_to(const struct message_record *message,
                                           const struct message_record *next, struct arena *arena)
{
    const struct message_relation *back = message_find_original(next);
    if (back != NULL && back->mid == message->mid && slice_equal(next->serial, message->serial)) {
        const bool is_split = slice_is(back->relation, RELATION_KIND_SPLIT_FROM);
        return (struct message_relation){
            .relation = slice_of(is_split ? RELATION_KIND_SPLIT_INTO : RELATION_KIND_REWRITTEN_AS),
            .mid = next->mid};
    }
    if (message_find_route(next, MESSAGE_HANDED_BY, message) == NULL) {
        return (struct message_relation){0};
    }
    return (struct message_relation){.relation = slice_of(MESSAGE_HANDED_TO),
                                     .mid = next->mid,
                                     .serial = arena_copy(arena, next->serial)};
}

/* A body that does not decode fails where its own message is read. */
static void add_hit(const struct record_view *hit, const struct message_record *message,
                    struct arena *arena, struct buffer *found)
{
    struct arena scratch = {0};
    struct message_record next;
    if (!failed(codec_decode(&message_record_codec, CODEC_SHORT, hit->body, &scratch, &next))) {
        const struct message_relation relation = relation_to(message, &next, arena);
        buffer_append(found, &relation, relation.mid != 0 ? sizeof relation : 0);
    }
    arena_release(&scratch);
}

static struct status collect(struct successor_search *search, struct record_query query,
                             const struct message_record *message, struct arena *arena,
                             struct buffer *found)
{
    for (size_t page_count = 0; page_count < PAGES_MAX; page_count++) {
        struct arena scratch = {0};
        struct codec_list page = {0};
        const struct status status = search->find(search->store, &scratch, &query, PAGE_COUNT,
                                                  &page, &query.before_sequence);
        for (size_t i = 0; !failed(status) && i < page.count; i++) {
            add_hit((const struct record_view *)page.items + i, message, arena, found);
        }
        arena_release(&scratch);
        if (failed(status) || query.before_sequence == 0) {
            return status;
        }
    }
    search->is_cut = true;
    return OK;
}

static int compare_ends(const void *left, const void *right)
{
    const struct message_relation *l = left;
    const struct message_relation *r = right;
    return l->mid != r->mid ? number_compare(l->mid, r->mid) : slice_compare(l->serial, r->serial);
}

static union list_of_message_relation append_new(union list_of_message_relation listed,
                                                 const struct buffer *found, struct arena *arena)
{
    struct message_relation *more = (void *)found->data;
    const size_t count = found->size / sizeof *more;
    union list_of_message_relation all = {
        {arena_alloc(arena, listed.count + count, sizeof *more), listed.count}};
    memcpy(all.items, listed.items, listed.count * sizeof *more);
    qsort(more, count, sizeof *more, compare_ends);
    for (size_t i = 0; i < count; i++) {
        bool is_new = i == 0 || compare_ends(&more[i - 1], &more[i]) != 0;
        for (size_t k = 0; is_new && k < listed.count; k++) {
            is_new = compare_ends(&listed.items[k], &more[i]) != 0;
        }
        if (is_new) {
            all.items[all.count++] = more[i];
        }
    }
    return all;
}

struct status message_successors_find(struct successor_search *search,
                                      const struct message_record *message, struct arena *arena,
                                      union list_of_message_relation *out)
{
    *out = message->relations;
    if (out->count < MESSAGE_RELATIONS_MAX) {
        return OK;
    }
    char id[RECORD_ID_SIZE];
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct buffer found = {0};
    const struct record_query copies = {
        .keys = {{RECORD_KEY_ORIGIN, slice_of(message_record_id(message, id))}},
        .key_count = 1,
        .serial = message->serial};
    struct record_query same_id = {.keys = {{.kind = RECORD_KEY_MESSAGE_ID}}, .key_count = 1};
    struct status status = collect(search, copies, message, arena, &found);
    if (!failed(status) && !search->wants_only_copies &&
        message_count_relations(message, MESSAGE_HANDED_TO) > 0 &&
        record_key_normalise(RECORD_KEY_MESSAGE_ID, message->message_id, buffer,
                             &same_id.keys[0].value)) {
        status = collect(search, same_id, message, arena, &found);
    }
    if (found.size > 0) {
        *out = append_new(message->relations, &found, arena);
    }
    buffer_release(&found);
    return status;
}
