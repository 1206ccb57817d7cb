/*
 * The site's own domains, for commands that must not take them for a threat.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_DOMAIN_H
#define CMD_DOMAIN_H

#include "cli/cli.h"
#include "protocol/own_domains.h"

/* Empty, after a warning, if the node cannot tell. */
struct rpc_own_domains cmd_own_domains(struct cli *cli);

#endif
