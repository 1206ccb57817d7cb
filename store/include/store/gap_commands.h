/*
 * The commands about gaps in logs. gaps.h has the overview.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_GAP_COMMANDS_H
#define STORE_GAP_COMMANDS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/codec.h"
#include "store/schema/gaps.h"

#endif
