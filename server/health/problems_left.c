/*
 * The problem of a node that has left its cluster while gateways still send to it.
 *
 * The node stores their logs all the same, because a gateway does not send syslog twice.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/text.h"
#include "catalogue/setup.h"
#include "problem_list.h"
#include "protocol/appliances.h"

#define NAMES_SIZE_MAX 120

void problems_left(const struct daemon *daemon, struct problem_list *list,
                   const struct rpc_cluster_status *view, struct codec_list appliances)
{
    /* A node that has registered is meant to work on its own. */
    if (daemon->identity.left[0] == '\0' || !slice_is(view->standing, "standalone") ||
        slice_is(view->registration.state, "registered")) {
        return;
    }
    const struct rpc_appliance *items = appliances.items;
    struct problem_values values = {.name = slice_of("")};
    for (size_t i = 0; i < appliances.count; i++) {
        /* An appliance that leaves takes its own logs along. */
        if (items[i].member || items[i].feeds.count == 0) {
            continue;
        }
        if (values.name.size < NAMES_SIZE_MAX) {
            values.name =
                view_text(list->arena, "%.*s%s%.*s", SLICE_ARG(values.name),
                          values.count > 0 ? ", " : "", SLICE_ARG(rpc_appliance_name(&items[i])));
        }
        if (items[i].last_arrival_ms > values.at) {
            values.at = items[i].last_arrival_ms;
        }
        values.count++;
    }
    if (values.count > 0) {
        topic(list, "left");
        add(list, CODE_PROBLEM_LOGS_AFTER_LEAVING, &values);
        severe(list);
    }
}
