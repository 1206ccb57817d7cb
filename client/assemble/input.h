/*
 * One log, whatever its kind: lines in, records out. The program that feeds them knows no more.
 *
 *     status = input_create(&start, &options, &context, on_record, &input);
 *     status = input_read(input, chunk);     repeated; chunks may end anywhere
 *     status = input_finish(input);          at the end, unless the log is followed
 *     input_destroy(input);
 *
 * What holds for records, positions and restarts is said in mail_logs.h. A message that two kinds of
 * logs tell of has one identity, and their records fold into one story.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef INPUT_H
#define INPUT_H

#include "mail_logs.h"
#include "parse/log_kind.h"

/* clang-format off */
enum input_format {
#define INPUT_CONSTANT(kind, format, ...) format,
    LOG_FORMAT_TABLE(INPUT_CONSTANT)
#undef INPUT_CONSTANT
    INPUT_FORMAT_COUNT,
};
/* clang-format on */

/* As in log_format_table.h. Never NULL. */
const char *input_format_name(enum input_format format);

/* The reverse; false for any other text. */
bool input_format_parse(const char *name, enum input_format *out);

/* Which format reads files of a kind; false if none does. */
bool input_format_of(enum log_kind kind, enum input_format *out);

/* The kind of file that a format reads. */
enum log_kind input_format_kind(enum input_format format);

struct input;

/* Where to begin: with zeros, at the beginning. */
struct input_start {
    enum input_format format;
    uint64_t position;
    struct slice saved; /* What input_checkpoint() gave, or empty. */
};

/* Fails with STATUS_NO_MEMORY, STATUS_CORRUPT if
 * `saved` is of no use, or STATUS_INVALID for an option that is not sound. */
MUST_USE struct status input_create(const struct input_start *start,
                                    const struct mail_logs_options *options, void *context,
                                    mail_record_fn on_record, struct input **out);
void input_destroy(struct input *input); /* Takes NULL. */

MUST_USE struct status input_read(struct input *input, struct slice chunk);
MUST_USE struct status input_finish(struct input *input);

/* As input_finish(), but a last line that has no end stays unread. */
MUST_USE struct status input_flush(struct input *input);

/* Where to read on from after a restart; what else that needs is appended to `saved`. */
MUST_USE struct status input_checkpoint(struct input *input, uint64_t unsafe_position,
                                        uint64_t *position, struct buffer *saved);

/* The next chunk is the first of a file. */
void input_begin_file(struct input *input);

/* See mail_logs_stop_awaiting(). */
void input_stop_awaiting(struct input *input);

const struct mail_logs_counts *input_counts(struct input *input);

#endif
