/*
 * The last step of `muster quarantine release` and `delete`, for commands that find the message in another way.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_QUARANTINE_H
#define CMD_QUARANTINE_H

#include "cli/cli.h"
#include "protocol/methods.h"
#include "protocol/remedy.h"

/* Ask the user about the message, as its appliance has just shown it, and then act. The exit code. */
int cmd_quarantine_act(struct cli *cli, enum rpc_method method, struct rpc_quarantine_act *act,
                       const struct rpc_quarantine_message *message);

#define CMD_OPTION_FALSE_POSITIVE                                                                  \
    CLI_FLAG("--false-positive", "Release it although muster calls it dangerous; this is audited")

/* Refuses an argument such as "mx1:109" if several messages in the search's period have that name. The exit code. */
int cmd_quarantine_refuse_reused(struct cli *cli, const struct rpc_search *search);

#endif
