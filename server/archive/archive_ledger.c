/*
 * Counting the documents of each index, and comparing them with the ledger.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_ledger.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "catalogue/opensearch.h"
#include "https/json_read.h"
#include "merge/file_withdrawal.h"
#include "store/command.h"

/* Lines in one query. OpenSearch takes 1,024 clauses. */
#define RECOUNT_MAX 100U

static int compare_months(const void *left, const void *right)
{
    const struct archive_month *one = left;
    const struct archive_month *other = right;
    if (one->month != other->month) {
        return one->month < other->month ? -1 : 1;
    }
    return one->is_web - other->is_web;
}

static struct archive_month *find_month(const union list_of_archive_month *list,
                                        const struct archive_month *wanted)
{
    struct archive_month *months = list->items;
    for (size_t i = 0; i < list->count; i++) {
        if (compare_months(&months[i], wanted) == 0) {
            return &months[i];
        }
    }
    return NULL;
}

static const json_t *buckets_of(const json_t *answer)
{
    const json_t *indices = json_object_get(json_object_get(answer, "aggregations"), "indices");
    return json_object_get(indices, "buckets");
}

static double highest_of(const json_t *bucket, const char *name)
{
    return json_number_value(json_object_get(json_object_get(bucket, name), "value"));
}

static struct status add_bucket(const char *prefix, const json_t *bucket,
                                union list_of_archive_month *list)
{
    struct archive_month month = {.count = json_number(bucket, "doc_count", 0)};
    const double last = highest_of(bucket, "last");
    const double stored_ms = highest_of(bucket, "stored");
    if (!archive_month_parse(prefix, json_text(bucket, "key"), &month) || month.count == 0 ||
        month.count > UINT32_MAX || last < 1 ||
        last > (double)(UINT64_C(1) << ARCHIVE_SEQUENCE_BITS) || stored_ms < 0 ||
        stored_ms > (double)RECORD_TIME_MAX_MS) {
        return OK;
    }
    if (find_month(list, &month) != NULL) {
        char index[ARCHIVE_INDEX_SIZE];
        return fail_as(STATUS_IO,
                       CODED_OPENSEARCH_TWO_INDICES(archive_month_index(prefix, &month, index)));
    }
    month.sequence = (uint64_t)last;
    month.stored_ms = (uint64_t)stored_ms;
    list->items[list->count++] = month;
    return OK;
}

struct status archive_ledger_read(const char *prefix, const json_t *answer, struct arena *arena,
                                  union list_of_archive_month *out)
{
    const json_t *buckets = buckets_of(answer);
    const size_t count = json_array_size(buckets);
    *out = (union list_of_archive_month){0};
    /* Without an index, an answer has no aggregations. */
    if (count > STORE_ARCHIVE_MONTHS_MAX ||
        (!json_is_array(buckets) &&
         json_number(json_object_get(answer, "_shards"), "total", 1) != 0)) {
        return fail_as(STATUS_IO, CODED_OPENSEARCH_OTHER_PROGRAM());
    }
    out->items = arena_alloc(arena, count, sizeof(struct archive_month));
    struct status status = OK;
    for (size_t i = 0; i < count && !failed(status); i++) {
        status = add_bucket(prefix, json_array_get(buckets, i), out);
    }
    qsort(out->items, out->count, sizeof(struct archive_month), compare_months);
    return status;
}

static struct status ask_indices(struct archive_link *link, json_t *query, json_t **out)
{
    /* The documents of 0.3.0 lack the time: see date_indices(). */
    json_t *highest = json_pack("{s:{s:{s:s}},s:{s:{s:s,s:I}}}", "last", "max", "field",
                                "muster.sequence", "stored", "max", "field", ARCHIVE_FIELD_STORED,
                                "missing", (json_int_t)RECORD_TIME_MAX_MS);
    json_t *body =
        json_pack("{s:i,s:o,s:{s:{s:{s:s,s:i},s:o}}}", "size", 0, "query", query, "aggs", "indices",
                  "terms", "field", "_index", "size", STORE_ARCHIVE_MONTHS_MAX, "aggs", highest);
    return archive_query_send(link, body, out);
}

static struct status count_indices(struct archive_link *link, json_t *query, struct arena *arena,
                                   union list_of_archive_month *out)
{
    json_t *answer = NULL;
    struct status status = ask_indices(link, query, &answer);
    if (!failed(status)) {
        status = archive_ledger_read(archive_link_prefix(link), answer, arena, out);
    }
    json_decref(answer);
    return status;
}

static json_t *up_to(json_int_t sequence)
{
    return json_pack("{s:{s:{s:I}}}", "range", "muster.sequence", "lte", sequence);
}

static json_t *dated(void)
{
    return json_pack("{s:{s:s}}", "exists", "field", ARCHIVE_FIELD_STORED);
}

/* A time that no document of the index was first stored after. `dated_ms` is the last that one has. */
static uint64_t stored_until(const struct archive_month *line, const struct archive_month *found,
                             uint64_t dated_ms)
{
    const uint64_t now_ms = clock_now_ms();
    if (line == NULL || line->stored_ms == RECORD_TIME_MAX_MS) {
        return dated_ms > now_ms ? dated_ms : now_ms;
    }
    if (dated_ms > line->stored_ms) {
        return dated_ms;
    }
    const bool has_more =
        found->count + line->absent_count > line->count || found->sequence > line->sequence;
    return has_more && now_ms > line->stored_ms ? now_ms : line->stored_ms;
}

/* A document without a time gets its true one when it is sent again. So that it stays within its line
 * then, and later mail does not, it counts as stored when a census first saw it. */
static struct status date_indices(struct archive_link *link,
                                  const union list_of_archive_month *ledger, struct arena *arena,
                                  union list_of_archive_month *present)
{
    struct archive_month *found = present->items;
    union list_of_archive_month times = {0};
    struct status status = OK;
    for (size_t i = 0; i < present->count && !failed(status); i++) {
        if (found[i].stored_ms != RECORD_TIME_MAX_MS) {
            continue;
        }
        status = times.items == NULL ? count_indices(link, dated(), arena, &times) : OK;
        const struct archive_month *timed = find_month(&times, &found[i]);
        found[i].stored_ms = stored_until(find_month(ledger, &found[i]), &found[i],
                                          timed == NULL ? 0 : timed->stored_ms);
    }
    return status;
}

struct status archive_ledger_undated(struct archive_link *link, struct arena *arena,
                                     union list_of_archive_month *out)
{
    return count_indices(link, json_pack("{s:{s:o}}", "bool", "must_not", dated()), arena, out);
}

struct status archive_ledger_map(struct archive_link *link, const struct archive_month *month)
{
    char index[ARCHIVE_INDEX_SIZE];
    char path[ARCHIVE_INDEX_SIZE + sizeof "/*/_mapping"];
    json_t *answer = NULL;
    (void)snprintf(path, sizeof path, "/%s*/_mapping",
                   archive_month_index(archive_link_prefix(link), month, index));
    const struct archive_request request = {
        .method = "PUT",
        .path = path,
        .body = slice_of("{\"properties\":{\"" ARCHIVE_FIELD_STORED "\":{\"type\":\"long\"}}}")};
    const struct status status = archive_link_call(link, &request, &answer);
    json_decref(answer);
    return failed(status) ? fail_as(status.code, CODED_OPENSEARCH_MAPPING(index, &status)) : OK;
}

static json_t *stored_by(uint64_t time_ms, json_t *filter)
{
    json_t *later =
        json_pack("{s:{s:{s:I}}}", "range", ARCHIVE_FIELD_STORED, "gt", (json_int_t)time_ms);
    return json_pack("{s:{s:o,s:o}}", "bool", "filter", filter, "must_not", later);
}

/* The documents that a line of the ledger counts. */
static json_t *query_of(const char *prefix, const struct archive_month *line)
{
    char index[ARCHIVE_INDEX_SIZE];
    json_t *counted = stored_by(line->stored_ms, up_to((json_int_t)line->sequence));
    if (line->restored_ms != 0 && !line->is_web) {
        json_t *convicted =
            json_pack("[o,o]", archive_query_key(RECORD_KEY_VERDICT, slice_of(FILE_FINDING)),
                      archive_query_period(0, line->stored_ms));
        counted =
            archive_query_any(json_pack("[o,o]", counted, stored_by(line->restored_ms, convicted)));
    }
    return archive_query_all(json_pack("[{s:{s:s}},o]", "prefix", "_index",
                                       archive_month_index(prefix, line, index), counted));
}

static bool has_grown(const struct archive_month *line, const struct archive_month *found)
{
    return found != NULL &&
           (found->sequence > line->sequence || found->stored_ms > line->stored_ms);
}

/* The index has `old_count` of the line's documents, and `now` in all. False if the line ends. */
static bool update_line(struct archive_month *line, uint64_t old_count,
                        const struct archive_month *now)
{
    if (!line->is_expired && old_count < line->count) {
        /* Only the same count before and after `now` was taken tells how many of those are new. */
        if (line->absent_count == line->count - old_count && has_grown(line, now) &&
            now->count >= old_count) {
            line->count += now->count - old_count;
            line->sequence = now->sequence > line->sequence ? now->sequence : line->sequence;
            line->stored_ms = now->stored_ms > line->stored_ms ? now->stored_ms : line->stored_ms;
        } else {
            line->absent_count = line->count - old_count;
        }
        return true;
    }
    if (now != NULL) {
        *line = *now;
    }
    return now != NULL;
}

/* For each line of `part`, put what the census makes of it at the end of `out`. */
static struct status check_lines(struct archive_link *link, union list_of_archive_month part,
                                 const union list_of_archive_month *present, struct arena *arena,
                                 union list_of_archive_month *out)
{
    const struct archive_month *lines = part.items;
    union list_of_archive_month recounted = {0};
    struct status status = OK;
    json_t *clauses = json_array();
    for (size_t i = 0; i < part.count; i++) {
        if (has_grown(&lines[i], find_month(present, &lines[i]))) {
            clauses = archive_query_add(clauses, query_of(archive_link_prefix(link), &lines[i]));
        }
    }
    if (clauses == NULL || json_array_size(clauses) > 0) {
        status = count_indices(link, archive_query_any(json_incref(clauses)), arena, &recounted);
    }
    json_decref(clauses);
    for (size_t i = 0; i < part.count && !failed(status); i++) {
        const struct archive_month *now = find_month(present, &lines[i]);
        const struct archive_month *old =
            has_grown(&lines[i], now) ? find_month(&recounted, &lines[i]) : now;
        struct archive_month *line = out->items + out->count;
        *line = lines[i];
        out->count += update_line(line, old == NULL ? 0 : old->count, now);
    }
    return status;
}

struct status archive_ledger_count(struct archive_link *link,
                                   const union list_of_archive_month *ledger, struct arena *arena,
                                   union list_of_archive_month *out)
{
    union list_of_archive_month present = {0};
    /* This request never varies, so OpenSearch has it cached for the indices that have not changed. */
    struct status status = count_indices(link, up_to(INT64_MAX), arena, &present);
    status = failed(status) ? status : date_indices(link, ledger, arena, &present);
    struct archive_month *months =
        arena_alloc(arena, ledger->count + present.count, sizeof *months);
    *out = (union list_of_archive_month){.items = months};
    for (size_t i = 0; i < ledger->count && !failed(status); i += RECOUNT_MAX) {
        const union list_of_archive_month part = {
            .items = ledger->items + i,
            .count = ledger->count - i < RECOUNT_MAX ? ledger->count - i : RECOUNT_MAX};
        status = check_lines(link, part, &present, arena, out);
    }
    const struct archive_month *found = present.items;
    for (size_t i = 0; i < present.count; i++) {
        if (find_month(ledger, &found[i]) == NULL) {
            months[out->count++] = found[i];
        }
    }
    qsort(months, out->count, sizeof *months, compare_months);
    return status;
}

static struct status delete_index(struct archive_link *link, struct slice index)
{
    struct buffer path = {0};
    json_t *answer = NULL;
    buffer_append(&path, "/", 1);
    for (size_t i = 0; i < index.size; i++) {
        const unsigned char byte = ((const unsigned char *)index.data)[i];
        if (isalnum(byte) || byte == '-' || byte == '.' || byte == '_') {
            buffer_append(&path, &byte, 1);
        } else {
            buffer_print(&path, "%%%02X", byte);
        }
    }
    buffer_append(&path, "", 1);
    const struct archive_request request = {.method = "DELETE", .path = (const char *)path.data};
    const struct status status = archive_link_call(link, &request, &answer);
    json_decref(answer);
    buffer_release(&path);
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

struct status archive_ledger_purge(struct archive_link *link,
                                   const union list_of_archive_month *ledger)
{
    const char *prefix = archive_link_prefix(link);
    json_t *answer = NULL;
    bool is_due = false;
    for (size_t i = 0; i < ledger->count; i++) {
        is_due = is_due || ledger->items[i].is_expired;
    }
    struct status status = is_due ? ask_indices(link, up_to(INT64_MAX), &answer) : OK;
    const json_t *buckets = buckets_of(answer);
    for (size_t i = 0; i < json_array_size(buckets) && !failed(status); i++) {
        const struct slice index = json_text(json_array_get(buckets, i), "key");
        struct archive_month named = {0};
        const struct archive_month *line =
            archive_month_parse(prefix, index, &named) ? find_month(ledger, &named) : NULL;
        status = line != NULL && line->is_expired ? delete_index(link, index) : OK;
        if (failed(status)) {
            char name[ARCHIVE_INDEX_SIZE];
            status = fail_as(status.code, CODED_OPENSEARCH_NOT_DELETED(
                                              archive_month_index(prefix, &named, name), &status));
        }
    }
    json_decref(answer);
    return status;
}
