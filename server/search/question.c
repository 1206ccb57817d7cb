/*
 * Queries for questions, and reading their messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "question.h"

#include "base/clock.h"

/* Records between two looks at the clock. */
#define PAGE_COUNT 200

void question_add_key(struct record_query *query, const struct record_key *key)
{
    if (query->key_count < STORE_QUERY_KEYS_MAX) {
        query->loose[query->key_count] = record_key_may_be_missing(key->kind);
        query->older[query->key_count] = key->older;
        query->keys[query->key_count++] =
            (struct index_key){.kind = key->kind, .value = key->value};
    }
}

bool question_outruns_index(struct store *store, const struct record_query *query)
{
    bool has_older = false;
    for (size_t i = 0; i < query->key_count; i++) {
        has_older = has_older || query->older[i].size > 0;
    }
    return has_older && store_keys_outdated(store);
}

static bool answers(const struct question *question, const struct message_record *message)
{
    bool found = message->start_ms >= question->query.since_ms;
    for (size_t i = 0; found && i < question->query.key_count; i++) {
        found = record_answers(message, question->parts[i].kind, question->parts[i].text);
    }
    return found;
}

/* A message is visited at its oldest record that fits. */
static struct status read_record(struct store *store, const struct question *question,
                                 const struct record_view *found, void *context,
                                 question_visit visit)
{
    struct arena arena = {0};
    struct codec_list list;
    const struct story_query query = {.kind = found->kind,
                                      .serial = found->serial,
                                      .id = found->id,
                                      .fits = &question->query,
                                      .time_ms = found->observed_at_ms};
    struct status status = message_stories(store, &arena, &query, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        if (stories[i].place == found->sequence && answers(question, &stories[i].whole)) {
            visit(context, &stories[i].whole);
        }
    }
    arena_release(&arena);
    return status;
}

struct status question_read(struct store *store, const struct question *question,
                            uint64_t end_at_ms, void *context, question_visit visit)
{
    struct record_query rest = question->query;
    struct status status = OK;
    do {
        struct arena arena = {0};
        struct codec_list found = {0};
        if (clock_monotonic_ms() > end_at_ms) {
            return fail(STATUS_BUSY, "older records are still being indexed");
        }
        status = store_find(store, &arena, &rest, PAGE_COUNT, &found, &rest.before_sequence);
        const struct record_view *records = found.items;
        for (size_t i = 0; i < found.count && !failed(status); i++) {
            status = read_record(store, question, &records[i], context, visit);
        }
        arena_release(&arena);
    } while (!failed(status) && rest.before_sequence != 0);
    return status;
}
