/*
 * Indicators in JSON: STIX 2 and MISP.
 *
 * In STIX, a revoked or benign indicator also excludes the observable objects with the same values, and the recipients
 * of a message are skipped. In MISP, both halves of a type that pairs a domain with an IP address count. A case takes
 * no value whose to_ids is off. A value that expires after its watch was added stays watched.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef INDICATOR_JSON_H
#define INDICATOR_JSON_H

#include "base/slice.h"

/* Append the table of a whole document. STATUS_INVALID if it is damaged, or other JSON. STATUS_NO_MEMORY. */
MUST_USE struct status indicator_json_to_table(struct slice text, uint64_t now_ms,
                                               struct buffer *out);

#endif
