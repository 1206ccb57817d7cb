/*
 * Making the relations that a full list lacks, from the records at their other ends.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_successors.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "message_inherit.h"
#include "protocol/record_route.h"
#include "store/find_applied.h"

/* Records of one look at the index, and the looks for one key. */
#define PAGE_COUNT 64U
#define PAGES_MAX 64U

/* A look at the index counts as so many bytes. */
#define LOOK_SIZE 256U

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
static struct message_relation relation_to_hit(const struct message_record *message,
                                               const struct record_view *hit, struct arena *arena)
{
    struct arena scratch = {0};
    struct message_record next;
    struct message_relation relation = {0};
    if (!failed(codec_decode(&message_record_codec, CODEC_SHORT, hit->body, &scratch, &next))) {
        relation = relation_to(message, &next, arena);
    }
    arena_release(&scratch);
    return relation;
}

static struct record_query query_copies(const struct message_record *message,
                                        char id[RECORD_ID_SIZE])
{
    return (struct record_query){
        .keys = {{RECORD_KEY_ORIGIN, slice_of(message_record_id(message, id))}},
        .key_count = 1,
        .serial = message->serial};
}

static struct status collect(struct successor_search *search, struct record_query query,
                             const struct message_record *message, struct arena *arena,
                             struct buffer *found)
{
    for (size_t page_count = 0; page_count < PAGES_MAX || clock_monotonic_ms() < search->end_at_ms;
         page_count++) {
        struct arena scratch = {0};
        struct codec_list page = {0};
        const struct status status =
            store_find(search->store, &scratch, &query, PAGE_COUNT, &page, &query.before_sequence);
        for (size_t i = 0; !failed(status) && i < page.count; i++) {
            const struct message_relation relation =
                relation_to_hit(message, (const struct record_view *)page.items + i, arena);
            buffer_append(found, &relation, relation.mid != 0 ? sizeof relation : 0);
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
    struct record_query same_id = {.keys = {{.kind = RECORD_KEY_MESSAGE_ID}}, .key_count = 1};
    struct status status = collect(search, query_copies(message, id), message, arena, &found);
    if (!failed(status) && message_count_relations(message, MESSAGE_HANDED_TO) > 0 &&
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

struct status message_successors_next(struct revision_reader *reader,
                                      const struct message_record *message,
                                      struct successor_cursor *cursor, struct message_relation *out)
{
    *out = (struct message_relation){0};
    if (cursor->listed_count < message->relations.count) {
        *out = message->relations.items[cursor->listed_count++];
        return OK;
    }
    if (cursor->ends_with_list || message->relations.count < MESSAGE_RELATIONS_MAX) {
        cursor->has_ended = true;
        return OK;
    }
    char id[RECORD_ID_SIZE];
    struct arena scratch = {0};
    struct codec_list found = {0};
    struct record_query query = query_copies(message, id);
    query.before_sequence = cursor->before_sequence;
    const struct status status =
        store_find_applied(reader->store, &scratch, &query, 1, &found, &cursor->before_sequence);
    reader->read_size += LOOK_SIZE;
    if (!failed(status) && found.count > 0) {
        const struct record_view *hit = found.items;
        reader->read_size += hit->body.size;
        *out = relation_to_hit(message, hit, reader->arena);
    }
    cursor->has_ended = cursor->before_sequence == 0;
    arena_release(&scratch);
    return status;
}
