/*
 * Messages of the admin RPC for `muster setup` (docs/start/install.md). The methods stand in method_table.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_SETUP_MESSAGES_H
#define PROTOCOL_SETUP_MESSAGES_H

#include "protocol/protocol.h"

#define RPC_SETUP_TEXT_SIZE_MAX 4096
/* Below this level, a tool could take a gateway's addresses for its serial number. */
#define RPC_SETUP_SENDERS_LEVEL 9

/* Begins the serial number that musterd derives for a host that is no appliance. */
#define RPC_SERVER_SERIAL_PREFIX "server-"

/* The values of the options with these names. An empty one was never given. A node only keeps them: the tool checks
 * each before it writes it into a file. */
struct rpc_setup {
    struct slice syslog;
    struct slice gateways;
    struct slice timezone;
    struct slice page;
    struct slice notify;
    /* Older tools do not send these, so an empty one keeps its value. */
    struct slice smtp;
    struct slice copy_to;
    struct slice page_name;
};
extern const struct codec rpc_setup_codec;

/* The feature level that a cluster needs to keep these answers; 0 if any level will do. */
uint64_t rpc_setup_level(const struct rpc_setup *answers);

struct rpc_setup_view {
    struct rpc_setup setup;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_setup_view_codec;

#endif
