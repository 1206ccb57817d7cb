/*
 * Lines of hosts that have no serial number. The host is named on standard error. Received syslog exists
 * nowhere else, so its lines are also kept in a file of the spool, which is read again at every start. Lines that are not
 * admitted yet (feed_admission.h) wait in the same file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_UNNAMED_H
#define FEED_UNNAMED_H

#include "assemble/number_map.h"
#include "feed_link.h"
#include "feed_options.h"

/* Zero-initialised keeps nothing. */
struct feed_unnamed {
    char path[PATH_MAX];
    bool keeps; /* `file` is open. */
    int file;
    uint64_t size;
    uint64_t synced_size;
    bool is_starting;
    bool has_lines;                   /* In this run, kept or not. */
    char host[RPC_NAME_SIZE_MAX + 1]; /* The last host that was named. */
    struct status loss;               /* Why a line could not be kept. */
    struct number_map
        earlier;            /* Hashes of the lines kept by earlier runs: the spool repeats some. */
    struct number_map told; /* Hashes of the hosts named since `told_ms`. */
    uint64_t told_ms;
};

/* Make the readers of a followed log report to `unnamed`, and submit the kept lines that have a serial number
 * now. `saved` is the context of the checkpoint, whose lock must be held. After a failure all are still kept. */
MUST_USE struct status feed_unnamed_open(struct feed_unnamed *unnamed, struct feed_options *options,
                                         struct slice saved, struct feed_link *link);

/* Read the kept lines again, with the same promises. */
MUST_USE struct status feed_unnamed_submit(struct feed_unnamed *unnamed,
                                           const struct feed_options *options, struct slice saved,
                                           struct feed_link *link);

/* Keep a line for another reason. Now and then, standard error gets `advice`, with `subject` and `end` behind it. */
void feed_unnamed_keep(struct feed_unnamed *unnamed, struct slice line, struct slice subject,
                       const char *advice, const char *end);

/* Kept lines must be on disk before the spool files that they came from are removed. */
MUST_USE struct status feed_unnamed_sync(struct feed_unnamed *unnamed);
void feed_unnamed_close(struct feed_unnamed *unnamed);

/* Warns of the guess, with its remedy. */
void feed_unnamed_on_guess(enum mail_guess guess, const struct mail_logs_context *sender);

#endif
