/*
 * Looking up the archive's newest documents in the store.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_gap.h"

#include "archiver.h"
#include "base/clock.h"
#include "https/json_read.h"
#include "node/daemon.h"
#include "store/command.h"

#define PAGE_COUNT 200U
#define TURN_MS 2000U
#define TURN_MS_MAX 30000U

/* The rest at a message that the cluster lacks, while no record arrives. The retention may pass that message. */
#define IDLE_MS 60000U

static json_t *range_of(const char *field, const char *relation, uint64_t at_ms)
{
    return json_pack("{s:{s:{s:I}}}", "range", field, relation, (json_int_t)at_ms);
}

static json_t *dataset_from(const char *dataset, uint64_t from_ms)
{
    return archive_query_all(json_pack("[o,o]",
                                       archive_query_term("event.dataset", slice_of(dataset)),
                                       archive_query_period(from_ms, 0)));
}

json_t *archive_gap_scope(const uint64_t complete_from_ms[ARCHIVE_SCOPE_COUNT])
{
    return archive_query_any(json_pack("[o,o]",
                                       dataset_from("muster.mail", complete_from_ms[ARCHIVE_MAIL]),
                                       dataset_from("muster.web", complete_from_ms[ARCHIVE_WEB])));
}

static json_t *query_of(const struct archive_gap_walk *walk, uint64_t until_ms)
{
    json_t *newer = json_pack("[o,o]", range_of(ARCHIVE_FIELD_STORED, "gt", walk->known.from_ms),
                              range_of("event.end", "gt", walk->known.from_ms));
    return archive_query_all(json_pack("[o,o,o,o]", archive_query_any(newer),
                                       archive_gap_scope(walk->complete_from_ms),
                                       range_of(ARCHIVE_FIELD_STORED, "lte", walk->restored_at_ms),
                                       archive_query_period(0, until_ms)));
}

static struct status find_in_store(struct store *store, const struct archive_hit *hit,
                                   struct arena *arena, bool *out)
{
    const struct record_view *newest =
        (const struct record_view *)hit->revisions.items + hit->revisions.count - 1;
    const struct story_query query = {.kind = newest->kind,
                                      .serial = newest->serial,
                                      .id = newest->id,
                                      .below = UINT64_MAX,
                                      .time_ms = newest->observed_at_ms};
    struct codec_list stored = {0};
    const struct status status = store_story(store, arena, &query, 1, &stored);
    *out = stored.count > 0 &&
           ((const struct record_view *)stored.items)->revision >= newest->revision;
    return status;
}

/* `rest.newest_ms` becomes the time of the last document that was looked up, or 0 if none was left. */
static struct status walk_page(struct archive_gap_walk *walk)
{
    struct arena arena = {0};
    struct codec_list found = {0};
    struct status status = archive_query_find(walk->link, query_of(walk, 0), walk->position,
                                              PAGE_COUNT, &arena, &found);
    const struct archive_hit *hits = found.items;
    walk->rest = (struct archive_difference){0};
    for (size_t i = 0; i < found.count && !failed(status) && !walk->has_met_gap; i++) {
        bool is_stored = false;
        status = find_in_store(walk->store, &hits[i], &arena, &is_stored);
        walk->rest.newest_ms = hits[i].position.time_ms;
        walk->has_met_gap = !is_stored;
        if (is_stored) {
            walk->position = hits[i].position;
        }
    }
    arena_release(&arena);
    return status;
}

static struct status count_rest(struct archive_gap_walk *walk)
{
    json_t *answer = NULL;
    json_t *body = json_pack("{s:i,s:o,s:b,s:{s:{s:{s:s}}}}", "size", 0, "query",
                             query_of(walk, walk->rest.newest_ms), "track_total_hits", 1, "aggs",
                             "first", "min", "field", "@timestamp");
    const struct status status = archive_query_send(walk->link, body, &answer);
    const json_t *first = json_object_get(json_object_get(answer, "aggregations"), "first");
    const double oldest_ms = json_number_value(json_object_get(first, "value"));
    walk->rest.count =
        json_number(json_object_get(json_object_get(answer, "hits"), "total"), "value", 1);
    walk->rest.oldest_ms =
        oldest_ms > 0 && oldest_ms <= (double)RECORD_TIME_MAX_MS ? (uint64_t)oldest_ms : 0;
    json_decref(answer);
    return status;
}

static struct status walk_on(struct chore *chore)
{
    struct archive_gap_walk *walk = chore->owner;
    const uint64_t began_ms = clock_monotonic_ms();
    struct status status = archive_link_reach(walk->link, began_ms + TURN_MS_MAX);
    while (!failed(status)) {
        status = walk_page(walk);
        if (failed(status) || walk->rest.newest_ms == 0) {
            break;
        }
        if (walk->has_met_gap || clock_monotonic_ms() > began_ms + TURN_MS) {
            return count_rest(walk);
        }
    }
    return status;
}

static struct status propose(struct chore *chore, struct archive_gap gap)
{
    return chore_propose(chore,
                         &(struct command){.type = COMMAND_ARCHIVE_GAP, .body.archive_gap = gap});
}

static struct status on_walked(struct chore *chore, struct status status)
{
    struct archive_gap_walk *walk = chore->owner;
    struct archive_gap gap = {.lineage = walk->known.lineage, .lacking = walk->rest};
    if (failed(status)) {
        walk->has_met_gap = false;
        if (walk->known.lacking.newest_ms != 0) {
            /* Damage in the archive is none of this node. */
            return fail(STATUS_IO, "%s", status.message);
        }
        gap.from_ms = walk->known.from_ms;
        gap.lacking = (struct archive_difference){0, gap.from_ms, walk->restored_at_ms};
        return propose(chore, gap);
    }
    if (walk->rest.count == 0) {
        return propose(chore, gap);
    }
    gap.from_ms = walk->known.from_ms;
    if (walk->rest.count != walk->known.lacking.count) {
        return propose(chore, gap);
    }
    if (walk->has_met_gap) {
        chore->next_at_ms = clock_monotonic_ms() + IDLE_MS;
    }
    return OK;
}

static void release_link(struct chore *chore)
{
    struct archive_gap_walk *walk = chore->owner;
    archive_link_destroy(walk->link);
    walk->link = NULL;
}

static uint64_t last_sequence_of(struct store *store)
{
    struct arena arena = {0};
    struct export_view export;
    const bool is_read = !failed(store_export(store, &arena, &export));
    arena_release(&arena);
    return is_read ? export.last_sequence : 0;
}

static struct status begin_turn(struct chore *chore, uint64_t now_ms)
{
    struct archive_gap_walk *walk = chore->owner;
    struct daemon *daemon = chore->daemon;
    struct archive_view view;
    struct cluster_view cluster;
    (void)now_ms;
    walk->has_met_gap = false;
    if (failed(store_archive(daemon->store, &chore->arena, &view)) ||
        failed(store_cluster(daemon->store, &chore->arena, &cluster))) {
        return OK;
    }
    if (cluster.is_paused && view.gap.lineage != cluster.lineage) {
        /* The backup was of a feature level without gaps. The mark has stood still since. */
        return propose(chore, (struct archive_gap){.lineage = cluster.lineage});
    }
    if (view.gap.from_ms == 0) {
        return OK;
    }
    walk->store = daemon->store;
    walk->known = view.gap;
    walk->restored_at_ms = cluster.recovered_at_ms;
    walk->last_sequence = last_sequence_of(daemon->store);
    archive_complete_from(daemon->store, view.adopted_before_ms, walk->complete_from_ms);
    /* The archiver reports a password that cannot be decrypted. */
    const struct status status = archive_link_unseal(&daemon->archiver->shared, &view.place,
                                                     &daemon->identity.keys, &walk->link);
    return failed(status) ? OK : chore_work(chore);
}

static void refresh(struct chore *chore, uint64_t now_ms)
{
    struct archive_gap_walk *walk = chore->owner;
    if (!daemon_leads(chore->daemon)) {
        *walk = (struct archive_gap_walk){.chore = *chore};
        chore->next_at_ms = 0;
    } else if (walk->has_met_gap && chore->next_at_ms > now_ms + TURN_MS &&
               last_sequence_of(chore->daemon->store) != walk->last_sequence) {
        chore->next_at_ms = now_ms + TURN_MS;
    }
}

static const struct chore_row row = {
    .name = "compare the archive with a restored backup",
    .needs_leader = true,
    .needs_flush = true,
    .retry_ms = 10000,
    .refresh = refresh,
    .begin = begin_turn,
    .work = walk_on,
    .on_worked = on_walked,
    .release = release_link,
};

void archive_gap_init(struct archive_gap_walk *walk, struct chore_runner *runner)
{
    *walk = (struct archive_gap_walk){0};
    chore_init(&walk->chore, &row, walk, runner);
}
