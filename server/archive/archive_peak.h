/*
 * The most documents of a query that the archive has within a span of time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_PEAK_H
#define SERVER_ARCHIVE_PEAK_H

#include "archive_query.h"

/* Spans begin at whole minutes. The query's period may be up to 45 days long: OpenSearch makes 65,535
 * buckets at most. Takes over `query`. */
MUST_USE struct status archive_peak(struct archive_link *link, json_t *query, uint64_t span_ms,
                                    uint64_t *out);

#endif
