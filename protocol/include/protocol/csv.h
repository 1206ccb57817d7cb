/*
 * Cells of a CSV file for a spreadsheet, as RFC 4180 has it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CSV_H
#define PROTOCOL_CSV_H

#include <stdbool.h>

#include "base/slice.h"
#include "protocol/record_result.h"

#define CSV_MARK "\xEF\xBB\xBF" /* In front of a file: tells Excel that it is UTF-8. */

/* The last row of a file that a failure has cut short. */
#define CSV_INCOMPLETE "ERROR: this file is incomplete"

/* Append a text in quotes, then `end`: "," or "\r\n". A spreadsheet would compute a text that begins as a formula
 * does, and texts come from strangers' mail: it gets an apostrophe in front. So does
 * such a part after a semicolon, a tab or a line break. Any other control character, and any that turns the
 * direction of writing, becomes "?". False when memory runs out. */
bool csv_text(struct buffer *out, struct slice text, const char *end);

/* Append the text of a cell that lists every recipient, rejected ones too: "a@x.test, b@x.test". It ends
 * with " +N" if the message had N more than its record names. False when memory runs out. */
bool csv_recipients(struct buffer *out, const struct message_record *record);

/* The zone of a file's times. Zero is UTC. */
struct csv_zone {
    bool is_local; /* The process's own, with its summer time. */
    int64_t offset_s;
};

#define CSV_ZONE_SIZE 32

/* "UTC+01:00": the zone at this time, into `out`, which it returns. */
const char *csv_zone_text(struct csv_zone zone, uint64_t at_ms, char out[CSV_ZONE_SIZE]);

/* A table is a codec whose fields are its columns. The field `delivered_at_ms` is a time with the title DELIVERED AT. A
 * last column, TIME ZONE, names the zone of the row's times, which is that of its first. False when memory runs out. */
bool csv_titles(struct buffer *out, const struct codec *table);
bool csv_row(struct buffer *out, const struct codec *table, const void *row, struct csv_zone zone);

#endif
