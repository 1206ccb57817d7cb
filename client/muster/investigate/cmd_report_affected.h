/*
 * The lists of affected people in the terminal, for `muster report affected` and `muster triage`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_REPORT_AFFECTED_H
#define CMD_REPORT_AFFECTED_H

#include "cli/cli.h"
#include "protocol/affected.h"

/* Ask for the rows of `list` after its `next`. The exit code. */
typedef int (*affected_pager)(struct cli *cli, void *query, const struct rpc_affected_list *list,
                              struct rpc_affected *out);

/* As tables, or as CSV with all rows; then what they lack. The exit code. */
int cmd_affected_print(struct cli *cli, const struct rpc_affected *first, void *query,
                       affected_pager ask);

#define CMD_IN_MAILBOXES_OPTION                                                                    \
    CLI_FLAG("--in-mailboxes",                                                                     \
             "Write a CSV of who still has the mail: recipient, Message-ID, sender and time")

/* The list that CMD_IN_MAILBOXES_OPTION asks for, or empty. With that option, CSV takes the place of tables. */
struct slice cmd_affected_read_list(struct cli *cli);

#endif
