/*
 * What the terminal calls an appliance.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef APPLIANCE_LABEL_H
#define APPLIANCE_LABEL_H

#include "cli/cli.h"
#include "protocol/appliances.h"

/* "mx1 (564D0A1B2C3D-MX1)", as --serial needs the number. Only the number if the node knows no name,
 * or does not answer. It asks the node, and the text lies in the arena. */
struct slice appliance_label(struct cli *cli, struct slice serial);

/* Empty if the node does not answer, or the role may not ask. */
struct rpc_appliances appliance_list(struct cli *cli);

/* Empty if the appliance has only its serial number. */
struct slice appliance_find_name(const struct rpc_appliances *known, struct slice serial);

/* "mx1:109" for the id "109". The serial number stands in place of a name that two appliances share. */
struct slice appliance_message_name(struct cli *cli, const struct rpc_appliances *known,
                                    struct slice serial, struct slice id);

#endif
