/*
 * A sliding sum over a histogram of minutes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_peak.h"

#include "https/json_read.h"

static uint64_t field_of(const json_t *minutes, size_t index, const char *name)
{
    return json_number(json_array_get(minutes, index), name, 0);
}

struct status archive_peak(struct archive_link *link, json_t *query, uint64_t span_ms,
                           uint64_t *out)
{
    json_t *body = json_pack("{s:i,s:o,s:{s:{s:{s:s,s:s,s:i}}}}", "size", 0, "query", query, "aggs",
                             "minutes", "date_histogram", "field", "@timestamp", "fixed_interval",
                             "1m", "min_doc_count", 1);
    json_t *answer = NULL;
    const struct status status = archive_query_send(link, body, &answer);
    const json_t *histogram = json_object_get(json_object_get(answer, "aggregations"), "minutes");
    const json_t *minutes = json_object_get(histogram, "buckets");
    uint64_t sum = 0;
    *out = 0;
    for (size_t begin = 0, end = 0; end < json_array_size(minutes); end++) {
        const uint64_t end_ms = field_of(minutes, end, "key");
        for (; begin < end && end_ms - field_of(minutes, begin, "key") >= span_ms; begin++) {
            sum -= field_of(minutes, begin, "doc_count");
        }
        sum += field_of(minutes, end, "doc_count");
        *out = sum > *out ? sum : *out;
    }
    json_decref(answer);
    return status;
}
