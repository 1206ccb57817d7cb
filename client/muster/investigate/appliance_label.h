/*
 * What the terminal calls an appliance.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef APPLIANCE_LABEL_H
#define APPLIANCE_LABEL_H

#include "cli/cli.h"

/* "mx1 (564D0A1B2C3D-MX1)", as --serial needs the number. Only the number if the node knows no name,
 * or does not answer. It asks the node, and the text lies in the arena. */
struct slice appliance_label(struct cli *cli, struct slice serial);

#endif
