/*
 * What the commands share that take a search.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_SEARCH_H
#define CLI_SEARCH_H

#include "cli.h"
#include "protocol/answer_gaps.h"

/* The options that record_search_read() reads. */
#define CLI_SEARCH_OPTIONS                                                                         \
    CLI_OPTION_SINCE, CLI_OPTION_UNTIL,                                                            \
        CLI_OPTION("--serial", "SERIAL",                                                           \
                   "Only what the appliance with this name or serial handled")

/* The search of the arguments, --serial, --since and --until. False after saying what is wrong. */
bool record_search_read(struct cli *cli, struct rpc_search *search);

/* The same for a search that is stored or acted on. It refuses words that look like a mistyped KEY VALUE. */
bool record_search_read_strictly(struct cli *cli, struct rpc_search *search);

#endif
