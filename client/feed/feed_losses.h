/*
 * What a feed has read but could not store: lines that were not understood or have no serial
 * number, records that the cluster refused, damaged files.
 *
 * The files that hold them are kept from removal and named on standard error, and a single run
 * ends with a failure. Lines of unknown shape in a log are no failure: every release of an
 * appliance has some.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_LOSSES_H
#define FEED_LOSSES_H

#include "feed_options.h"
#include "tail/log_follow.h"

#define FEED_WRAPPED_ADVICE "; export it as JSON, or as CSV with a header"

/* Zero-initialised but for `options`. */
struct feed_losses {
    /* That of struct log_follow_counts. A file is reported before the next one is read. */
    const struct status *last_cut;
    const struct feed_options *options;
    const char *folder; /* The folder of the log's files. */
    /* The reader's counts at the last call of feed_losses_note(). */
    uint64_t lines_unknown;
    uint64_t lines_no_serial;
    uint64_t lines_unusable;
    uint64_t steps_back;
    uint64_t steps_forward;
    /* Files of the folder that were found to be no log. */
    uint64_t no_logs;
    /* Files that were skipped as LOG_KEEP_AMBIGUOUS. */
    uint64_t ambiguous;
    /* Likewise as LOG_KEEP_UNREADABLE. */
    uint64_t unreadable;
    /* Of archives and exports. */
    uint64_t unreadable_parts;
    bool is_staged; /* The log is a single one of those. */
    /* As last reported. */
    uint64_t holes;
    bool has_told_zones;
};

/* For log_folder_options.on_kept; `context` is a struct feed_losses. */
void feed_losses_report(void *context, const char *name, enum log_keep reason);

/* For log_folder_options.on_skip, likewise. */
void feed_losses_report_skip(void *context, const char *path, enum log_skip skip, const char *why);

/* Whether the log has got a hole since the last call, which is then reported. */
bool feed_losses_report_holes(struct feed_losses *losses, const struct log_follow_counts *files);

/* If zones are given for single appliances, name the first that has none, once: its name may be misspelt. */
void feed_losses_report_zones(struct feed_losses *losses, const struct mail_logs_counts *counts);

/* At the end: name the appliances whose zone was never used, unless each line had a zone by name. */
void feed_losses_report_unused_zones(const struct feed_losses *losses,
                                     const struct mail_logs_counts *counts);

/* Keep the file that holds `position`, if the reader has lost lines since the last call. */
MUST_USE struct status feed_losses_note(struct feed_losses *losses,
                                        const struct mail_logs_counts *counts,
                                        struct log_follow *follow, uint64_t position);

/*
 * At the end of the input: STATUS_INVALID, with the cause, if it is no log or a part of it could not
 * be read. `files` is NULL for standard input. `is_doubtful`: its first lines were of no known log.
 */
MUST_USE struct status feed_losses_check(const struct feed_losses *losses,
                                         const struct mail_logs_counts *counts,
                                         const struct log_follow_counts *files, bool is_doubtful);

#endif
