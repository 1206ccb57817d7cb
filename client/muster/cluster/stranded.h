/*
 * A member that is down learns of new members only from one that it knows. If the last of those goes, it is
 * stranded: it has to be removed, and to join again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STRANDED_H
#define STRANDED_H

#include "cli/cli.h"

/* Warn of each member that may be stranded once `leaving` (empty: this node) has gone, if the
 * cluster's level will rise then, and if no member is left. Says nothing if the leader cannot be asked. */
void stranded_warn(struct cli *cli, struct slice leaving);

#endif
