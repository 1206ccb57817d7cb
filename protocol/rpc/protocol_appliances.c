/*
 * The name by which an appliance is shown.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/appliances.h"

struct slice rpc_appliance_name(const struct rpc_appliance *appliance)
{
    return appliance->entry.size > 0 ? appliance->entry : appliance->name;
}
