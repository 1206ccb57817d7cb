/*
 * Which reader a log has.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "input.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "line_log.h"
#include "mail_context.h"

/* One of the two is set. */
struct input {
    struct mail_logs *mail_logs;
    struct line_log *lines;
};

#define FORMAT_ROW(kind, format, name, text) [format] = {#name, kind, &name##_format},
static const struct {
    const char *name;
    enum log_kind kind;
    const struct line_format *lines; /* NULL: a record takes many lines. */
} formats[INPUT_FORMAT_COUNT] = {[INPUT_MAIL_LOGS] = {"mail_logs", LOG_KIND_MAIL, NULL},
                                 LINE_FORMAT_TABLE(FORMAT_ROW)};

const char *input_format_name(enum input_format format)
{
    return formats[format].name;
}

bool input_format_parse(const char *name, enum input_format *out)
{
    for (unsigned i = 0; i < INPUT_FORMAT_COUNT; i++) {
        *out = (enum input_format)i;
        if (strcmp(name, input_format_name(*out)) == 0) {
            return true;
        }
    }
    return false;
}

bool input_format_of(enum log_kind kind, enum input_format *out)
{
    for (unsigned i = 0; i < INPUT_FORMAT_COUNT; i++) {
        *out = (enum input_format)i;
        if (formats[i].kind == kind) {
            return true;
        }
    }
    return false;
}

enum log_kind input_format_kind(enum input_format format)
{
    return formats[format].kind;
}

/* Makes the reader of the format, which goes on where saved contexts end. */
static struct status create_reader(const struct input_start *start,
                                   struct mail_logs_options *options, void *context,
                                   mail_record_fn on_record, struct input *out)
{
    struct status status = OK;
    if (start->saved.size > 0) {
        status = mail_context_decode(start->saved, &options->contexts);
    }
    if (failed(status)) {
        return status;
    }
    const struct line_format *lines = formats[start->format].lines;
    if (lines != NULL) {
        return line_log_create(lines, options, start->position, context, on_record, &out->lines);
    }
    return mail_logs_create(options, start->position, context, on_record, &out->mail_logs);
}

struct status input_create(const struct input_start *start, const struct mail_logs_options *options,
                           void *context, mail_record_fn on_record, struct input **out)
{
    struct input *input = alloc_zeroed(1, sizeof(*input));
    struct mail_logs_options *resumed = alloc_zeroed(1, sizeof(*resumed)); /* Large for a stack. */
    *resumed = *options;
    struct status status = create_reader(start, resumed, context, on_record, input);
    free(resumed);
    if (failed(status)) {
        free(input);
        return status;
    }
    *out = input;
    return OK;
}

void input_destroy(struct input *input)
{
    if (input != NULL) {
        line_log_destroy(input->lines);
        mail_logs_destroy(input->mail_logs);
        free(input);
    }
}

struct status input_read(struct input *input, struct slice chunk)
{
    return input->lines != NULL ? line_reader_read(&input->lines->reader, chunk)
                                : mail_logs_read(input->mail_logs, chunk);
}

struct status input_finish(struct input *input)
{
    return input->lines != NULL ? line_reader_finish(&input->lines->reader)
                                : mail_logs_finish(input->mail_logs);
}

struct status input_flush(struct input *input)
{
    return input->lines != NULL ? OK : mail_logs_flush(input->mail_logs);
}

struct status input_checkpoint(struct input *input, uint64_t unsafe_position, uint64_t *position,
                               struct buffer *saved)
{
    struct mail_logs_contexts *contexts = alloc_zeroed(1, sizeof(*contexts));
    *position = input->lines != NULL
                    ? line_log_checkpoint(input->lines, unsafe_position, contexts)
                    : mail_logs_checkpoint(input->mail_logs, unsafe_position, contexts);
    struct status status = mail_context_encode(contexts, saved);
    free(contexts);
    return status;
}

void input_begin_file(struct input *input)
{
    if (input->lines != NULL) {
        mail_appliances_end_header(&input->lines->appliances, input->lines->reader.line_start);
    } else {
        mail_logs_begin_file(input->mail_logs);
    }
}

void input_stop_awaiting(struct input *input)
{
    if (input->mail_logs != NULL) {
        mail_logs_stop_awaiting(input->mail_logs);
    }
}

const struct mail_logs_counts *input_counts(struct input *input)
{
    return input->lines != NULL ? line_log_counts(input->lines)
                                : mail_logs_counts(input->mail_logs);
}
