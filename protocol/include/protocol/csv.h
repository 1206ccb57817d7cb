/*
 * Cells of a CSV file for a spreadsheet, as RFC 4180 has it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CSV_H
#define PROTOCOL_CSV_H

#include <stdbool.h>

#include "base/slice.h"
#include "protocol/record.h"

#define CSV_MARK "\xEF\xBB\xBF" /* In front of a file: tells Excel that it is UTF-8. */

/* Append a text in quotes, then `end`: "," or "\r\n". A spreadsheet would compute a text that begins as a formula
 * does, and texts come from strangers' mail: it gets an apostrophe in front. False when memory runs out. */
bool csv_text(struct buffer *out, struct slice text, const char *end);

/* Append the text of a cell that lists every recipient, rejected ones too: "a@x.test, b@x.test". It ends
 * with " +N" if the message had N more than its record names. False when memory runs out. */
bool csv_recipients(struct buffer *out, const struct message_record *record);

#endif
