/*
 * The registration and the export in a line on stdout, for their own commands and for `muster status`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLOUD_LINES_H
#define CLOUD_LINES_H

#include "cli/cli.h"

void cloud_lines_registration(struct cli *cli, const struct rpc_registration *registration);

/* On one line, or on two that fit the page of `muster status`. */
void cloud_lines_export(struct cli *cli, const struct rpc_export *export, bool page);

/* "1,234 produced = 1,200 exported + 34 pending", without an end of line. */
void cloud_lines_balance(const struct rpc_export *export);

/* All that goes to Cisco XDR, in words. Empty if the node is too old to say. */
struct slice cloud_lines_sent(struct cli *cli, const struct rpc_export *export);

#endif
