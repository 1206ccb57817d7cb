/*
 * Logs in which one line makes one record.
 *
 * A kind of such a log is a struct line_format in a file of its own, and a row in parse/log_format_table.h.
 * Cutting lines, header lines, telling appliances apart, counting and checkpoints are the same for all, and are done here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LINE_LOG_H
#define LINE_LOG_H

#include "mail_logs.h"
#include "parse/line_cuts.h"
#include "parse/line_reader.h"
#include "parse/log_format_table.h"

struct line_log;

struct line_format {
    size_t state_size; /* Bytes of the format's own memory; zeroed at first. */

    /* Take a line that is not empty: end with line_log_give(), or with line_log_other() if it is of no known shape. */
    struct status (*read)(struct line_log *log, void *state, struct slice line);
    void (*release)(void *state); /* What the state owns, not the state itself. */
};

struct line_log {
    const struct line_format *format;
    void *state;
    struct line_reader reader;
    uint64_t position; /* Of the line being read. */
    struct slice line;
    struct slice host;         /* Set by line_log_from(). */
    struct mail_time written;  /* A format whose times are local sets it before line_log_from(). */
    bool has_implausible_date; /* Set by line_log_time(): the format marks the record. */
    struct line_cuts cuts;
    bool is_cut; /* The format sets it for the line being read, by line_cuts_check(). */
    struct mail_logs_options options;
    struct mail_appliances appliances;
    struct mail_appliance *appliance; /* Set by line_log_from(). */
    struct mail_zone_choice zone;     /* Set by line_log_choose_zone(). */
    struct mail_logs_counts counts;
    mail_record_fn on_record;
    void *record_context;
    /* Of the last record, and the host of its line: CEF names the appliance in each record. */
    char last_serial[RECORD_SERIAL_SIZE_MAX + 1];
    char last_host[MAIL_HOST_SIZE_MAX + 1];
    uint64_t last_ms;
};

/* As the functions of mail_logs.h. Bytes go to `reader`. */
MUST_USE struct status line_log_create(const struct line_format *format,
                                       const struct mail_logs_options *options, uint64_t position,
                                       void *context, mail_record_fn on_record,
                                       struct line_log **out);
void line_log_destroy(struct line_log *log);
uint64_t line_log_checkpoint(struct line_log *log, uint64_t unsafe_position,
                             struct mail_logs_contexts *out);
const struct mail_logs_counts *line_log_counts(struct line_log *log);

/* The line is from this host, which may be empty. Fails as mail_appliances_find() and mail_logs_admit_appliance(). */
MUST_USE struct status line_log_from(struct line_log *log, struct slice host);

/* The same for a header line, which may give a new host its serial. */
MUST_USE struct status line_log_header_from(struct line_log *log, struct slice host);

/* For a format whose lines name their appliance themselves, after line_log_from() without a host. `*serial` is the
 * line's own, or empty, and becomes that of its record. STATUS_BUSY if a syslog receiver keeps the line for later. */
MUST_USE struct status line_log_admit(struct line_log *log, struct slice *serial);

/* The bytes of the line being read, without those that a syslog receiver has added as its stamp. */
struct slice line_log_sent(const struct line_log *log);

/* A time of that appliance, in UTC. False if it cannot be told. */
bool line_log_time(struct line_log *log, const struct mail_time *time, uint64_t *out_ms);

/* For a format that shows local times, after line_log_from(). `serial` is the line's own, or empty. */
void line_log_choose_zone(struct line_log *log, struct slice host, struct slice serial);

/* As line_log_time(), in that zone. See mail_zone_time(). */
bool line_log_shown_time(struct line_log *log, struct mail_time best, struct mail_time own,
                         uint64_t *out_ms);

/* Give a record out. Without a serial of its own it gets the appliance's. */
MUST_USE struct status line_log_give(struct line_log *log, struct message_record *record);

/* The line is used, but its part `text` is not understood. */
void line_log_misread(struct line_log *log, struct slice serial, struct slice text);

/* A header line of the appliance is obeyed; any other line is counted as not understood. */
MUST_USE struct status line_log_other(struct line_log *log, struct slice line);

#define LINE_FORMAT_DECLARATION(kind, format, name, text)                                          \
    extern const struct line_format name##_format;
LINE_FORMAT_TABLE(LINE_FORMAT_DECLARATION)

#endif
