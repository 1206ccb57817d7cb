/*
 * What the leader does and advises for each registration method (store/registration_method.h).
 *
 * An operation only proposes a command. Where that needs a call to Cisco XDR or to a connector program, the registrar
 * makes it afterwards (server/cloud/registrar.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REGISTRATION_OPS_H
#define SERVER_REGISTRATION_OPS_H

#include "node/call.h"
#include "store/command.h"
#include "store/store.h"

#define REGISTRATION_IF_LOST                                                                       \
    "If the machine is lost, delete the device in the Cisco portal, and run `muster registration " \
    "deregister --forget`."

/* The state of a call that registers or deregisters. It outlasts the check of the appliances. */
struct registration_request {
    /* The registration as it was when the call came. */
    struct registration_view before;
    /* Answers the call once the command is applied. */
    struct status (*reply)(struct call *call);
    struct command command;
    /* Only for registering: the checked params, and the node that the caller is connected to. */
    struct rpc_register params;
    struct member machine;
};

struct registration_ops {
    /* Both return as a handler does. `end` finds its command in the request, and gets only a finished registration. */
    struct status (*begin)(struct call *call, struct registration_request *request);
    struct status (*end)(struct call *call, struct registration_request *request);
    /* Advice: what follows `enable`, and what helps if muster cannot reach the machine or the module. */
    const char *next_step;
    const char *if_stuck;
};

const struct registration_ops *registration_ops(struct slice through);

/* Fails during the pause after a restore, when a copy must change nothing in Cisco XDR or at a connector program. */
MUST_USE struct status registration_check_resumed(const struct call *call);

#endif
