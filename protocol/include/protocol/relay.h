/*
 * The messages of relay.*, by which muster-web passes on what the cloud asks the relay.
 *
 * The gateway vouches for nobody: each question carries what the caller presented, and the node judges it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RELAY_H
#define PROTOCOL_RELAY_H

#include "protocol/protocol.h"

#define RELAY_URL_SIZE_MAX 256
#define RELAY_AUTHORIZATION_SIZE 71 /* "Bearer " and 64 hexadecimal digits. */
#define RELAY_SIGHTINGS_MAX 100     /* Of one observable; the default of the vendor's relays. */
#define RELAY_ANSWER_SIZE_MAX RPC_FORWARD_SIZE_MAX

struct rpc_relay_question {
    struct slice authorization; /* The value of the caller's header. */
    struct slice type; /* Of an observable, in the cloud's words. Empty: only check the caller. */
    struct slice value;
};
extern const struct codec rpc_relay_question_codec;

struct rpc_relay_answer {
    struct slice sightings; /* A JSON array of them, as the export writes them; the newest first. */
    bool more;              /* There may be older ones. */
    struct rpc_missing missing;
    struct rpc_deleted deleted;
    /* As in struct rpc_freshness. */
    bool reindexing;
    bool recipients_cut;
};
extern const struct codec rpc_relay_answer_codec;

struct rpc_relay_tile {
    struct slice authorization;
    struct slice tile;   /* Empty: the definitions of all. */
    struct slice period; /* In the cloud's words. Empty: the default. */
    bool content;        /* Otherwise the tile's definition. */
};
extern const struct codec rpc_relay_tile_codec;

struct rpc_relay_data {
    struct slice data; /* JSON, in the cloud's shape: a tile, or a list of tiles or links. */
    struct rpc_missing missing; /* From the numbers of a tile. */
};
extern const struct codec rpc_relay_data_codec;

#endif
