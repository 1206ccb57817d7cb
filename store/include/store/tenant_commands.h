/*
 * The commands on the connection to Microsoft 365, from level 8 on. The overview is in tenant.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_TENANT_COMMANDS_H
#define STORE_TENANT_COMMANDS_H

#include "base/slice.h"
#include "store/schema/tenant.h"

#endif
