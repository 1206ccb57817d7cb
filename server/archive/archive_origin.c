/*
 * Looking at the newest documents of a place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_origin.h"

#include "catalogue/opensearch.h"
#include "https/json_read.h"

/* OpenSearch cannot find the highest version, so the newest documents stand for all. Others may be
 * of some later recoveries. */
#define SAMPLE_COUNT 20U
#define VERSION_MARGIN 64U

/* The version has 63 bits, and the lineage needs room. */
#define VERSION_BASE_MAX (UINT64_C(1) << (62U - ARCHIVE_SEQUENCE_BITS))

static struct status find_stored(struct store *store, const struct archive_hit *hit,
                                 struct arena *arena, bool *out)
{
    const struct record_view *archived = hit->revisions.items;
    const struct record_query query = {.before_sequence = archived->sequence + 1};
    struct codec_list found = {0};
    uint64_t next = 0;
    const struct status status = store_find(store, arena, &query, 1, &found, &next);
    const struct record_view *stored = found.items;
    *out = !failed(status) && found.count > 0 && stored->sequence == archived->sequence &&
           stored->stored_at_ms == archived->stored_at_ms &&
           slice_equal(stored->body, archived->body);
    return status;
}

static struct status read_origin(const json_t *answer, struct store *store,
                                 struct archive_origin *out)
{
    const json_t *found = json_object_get(answer, "hits");
    const json_t *first = json_object_get(json_object_get(answer, "aggregations"), "first");
    const double oldest_ms = json_number_value(json_object_get(first, "value"));
    struct arena arena = {0};
    struct codec_list hits = {0};
    struct status status = archive_query_read_hits(answer, &arena, &hits);
    for (size_t i = 0; i < hits.count; i++) {
        const json_t *hit = json_array_get(json_object_get(found, "hits"), i);
        const uint64_t base =
            (json_number(hit, "_version", 0) >> ARCHIVE_SEQUENCE_BITS) + VERSION_MARGIN;
        out->version_base = base > out->version_base ? base : out->version_base;
    }
    if (out->version_base > VERSION_BASE_MAX) {
        status = fail_as(STATUS_IO, CODED_OPENSEARCH_FOREIGN_VERSIONS());
    } else if (hits.count > 0) {
        const struct archive_hit *newest = hits.items;
        out->count = json_number(json_object_get(found, "total"), "value", hits.count);
        out->newest_ms = newest->position.time_ms;
        out->oldest_ms =
            oldest_ms > 0 && oldest_ms <= (double)RECORD_TIME_MAX_MS ? (uint64_t)oldest_ms : 0;
        status = find_stored(store, newest, &arena, &out->is_own);
    }
    arena_release(&arena);
    return status;
}

struct status archive_origin_find(struct archive_link *link, struct store *store, uint64_t claim,
                                  struct archive_origin *out)
{
    json_t *answer = NULL;
    json_t *body = archive_query_newest(SAMPLE_COUNT);
    json_t *more =
        json_pack("{s:o,s:b,s:b,s:{s:{s:{s:s}}}}", "query", archive_query_period(0, 0), "version",
                  1, "track_total_hits", 1, "aggs", "first", "min", "field", "@timestamp");
    *out = (struct archive_origin){.version_base = claim + VERSION_MARGIN};
    if (json_object_update_new(body, more) != 0) {
        json_decref(body);
        body = NULL;
    }
    struct status status = archive_query_send(link, body, &answer);
    if (!failed(status)) {
        status = read_origin(answer, store, out);
    }
    json_decref(answer);
    return status;
}
