/*
 * Reading logs into the node that the tool is connected to, by one run of muster-feed for each source.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TRY_READ_H
#define TRY_READ_H

#include "cli/cli.h"
#include "try_sources.h"

#define TRY_READ_OPTIONS                                                                           \
    (CLI_TAKES(CLI_LOG_SERIAL) | CLI_TAKES(CLI_TIMEZONE) | CLI_TAKES(CLI_FORCE_TIMEZONE) |         \
     CLI_TAKES(CLI_YEAR))

/* The sources that the arguments name. */
MUST_USE struct status try_read_arguments(struct cli *cli, struct try_sources *out);

/* `*exit_code` is that of the first run that failed, which has said why; the others are still made. */
MUST_USE struct status try_read(const struct cli *cli, const struct try_sources *sources,
                                bool makes_up_serials, int *exit_code);

#endif
