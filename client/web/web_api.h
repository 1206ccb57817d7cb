/*
 * The routes of the gateway, and who may use them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_API_H
#define WEB_API_H

#include <stdatomic.h>

#include "protocol/methods.h"
#include "web_events.h"
#include "web_metrics.h"
#include "web_node.h"
#include "web_relay.h"
#include "web_server.h"
#include "web_triage.h"

#define WEB_SIGNING_IN_MAX                                                                         \
    4 /* At once: a password takes a while, and others' calls shall not wait for it. */

struct web_api {
    struct web_node *node;
    struct web_events *events;
    atomic_uint signing_in;
    struct web_ready ready;
    struct web_relay relay;
    struct web_triage triage;
    struct rpc_web_report certificates; /* Set before a port opens. */
};

/* A web_handler; the context is a struct web_api. */
void web_api_handle(void *context, const struct web_request *request, struct web_answer *answer);

/* The same for the relay's port, which has nothing of the page. */
void web_api_handle_relay(void *context, const struct web_request *request,
                          struct web_answer *answer);

/* Can this method be called from the page? Deny by default. */
bool web_api_offers(enum rpc_method method);

#endif
