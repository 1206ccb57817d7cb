/*
 * The one summary of `muster try`, from the files that it found, the JSON of each run of muster-feed, and the node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TRY_SUMMARY_H
#define TRY_SUMMARY_H

#include <stdio.h>

#include "protocol/mail_report.h"
#include "try_sources.h"

/* Zero-initialised is before the first run. */
struct try_summary {
    uint64_t line_count;
    uint64_t unknown_count; /* Of those lines. */
    uint64_t cut_count;
    uint64_t misdated_count;
    char guessed_zone[80]; /* Empty: none was guessed. */
    bool is_added;         /* The node had records before. */
    struct rpc_count stored;
    /* If the caller sets it, the runs store nothing, and add their masked unknown lines here. */
    struct buffer *samples;
};

/* Add what `muster-feed --output json` has written to `output`. A run that could not begin has written nothing. */
void try_summary_add(struct try_summary *summary, FILE *output);

/* To standard error. */
void try_summary_print(const struct try_summary *summary, const struct try_sources *sources,
                       bool has_failed);

#endif
