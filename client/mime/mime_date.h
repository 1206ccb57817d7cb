/*
 * The time that a mail program writes above a forwarded text:
 *
 *     Friday, January 30, 2026 9:05 AM      Fr., 30. Jan. 2026 um 09:05 Uhr      2026年1月30日 9:05
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_DATE_H
#define MIME_DATE_H

#include "base/slice.h"

/* In ms since 1970. `offset_s` is that of the writer's zone, unless the text has one. 0 if the text
 * is no date, if its month does not begin as in English, French or German, or if day and month
 * cannot be told apart, as in 3/4/2026. */
uint64_t mime_date_parse(struct slice text, int offset_s);

/* Where a date with a year and a time of day ends, in any language; NULL if the text has none near its start. */
const char *mime_date_find_end(struct slice text);

#endif
