/*
 * Looking up the name of an appliance.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "appliance_label.h"

#include "base/text.h"
#include "cmd_records_search.h"
#include "protocol/methods.h"

struct rpc_appliances appliance_list(struct cli *cli)
{
    struct rpc_appliances known = {0};
    struct connection_error error;
    return failed(cli_try(cli, RPC_APPLIANCE_LIST, &(struct rpc_empty){0}, &known, &error))
               ? (struct rpc_appliances){0}
               : known;
}

struct slice appliance_find_name(const struct rpc_appliances *known, struct slice serial)
{
    const struct rpc_appliance *all = known->appliances.items;
    for (size_t i = 0; i < known->appliances.count; i++) {
        const struct slice name = rpc_appliance_name(&all[i]);
        if (slice_equal(all[i].serial, serial) && !slice_equal(name, serial)) {
            return name;
        }
    }
    return (struct slice){0};
}

struct slice appliance_label(struct cli *cli, struct slice serial)
{
    const struct rpc_appliances known = appliance_list(cli);
    const struct slice name = appliance_find_name(&known, serial);
    return name.size == 0 ? serial
                          : record_text(cli, "%.*s (%.*s)", SLICE_ARG(name), SLICE_ARG(serial));
}

struct slice appliance_message_name(struct cli *cli, const struct rpc_appliances *known,
                                    struct slice serial, struct slice id)
{
    const struct slice name = slice_before_any(appliance_find_name(known, serial), ".");
    size_t bearers = 0;
    for (size_t i = 0; name.size > 0 && i < known->appliances.count; i++) {
        const struct rpc_appliance *one = &known->appliances.items[i];
        bearers += slice_equal_caseless(slice_before_any(rpc_appliance_name(one), "."), name) ||
                   slice_equal_caseless(one->serial, name);
    }
    return record_text(cli, "%.*s:%.*s", SLICE_ARG(bearers == 1 ? name : serial), SLICE_ARG(id));
}
