/*
 * Looking up the name of an appliance.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "appliance_label.h"

#include "cmd_records_search.h"
#include "protocol/appliances.h"
#include "protocol/methods.h"

struct slice appliance_label(struct cli *cli, struct slice serial)
{
    struct rpc_appliances known = {0};
    struct connection_error error;
    if (failed(cli_try(cli, RPC_APPLIANCE_LIST, &(struct rpc_empty){0}, &known, &error))) {
        return serial;
    }
    const struct rpc_appliance *rows = known.appliances.items;
    for (size_t i = 0; i < known.appliances.count; i++) {
        const struct slice name = rpc_appliance_name(&rows[i]);
        if (slice_equal(rows[i].serial, serial) && !slice_equal(name, serial)) {
            return record_text(cli, "%.*s (%.*s)", SLICE_ARG(name), SLICE_ARG(serial));
        }
    }
    return serial;
}
