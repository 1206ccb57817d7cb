/*
 * Where the params of a method hold a search, or name an appliance.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_SEARCH_PARAMS_H
#define PROTOCOL_SEARCH_PARAMS_H

#include "protocol/protocol.h"

/* The others point into `whole`, and each is NULL if the params have no such part. */
struct search_params {
    void *whole;
    struct rpc_search *search;
    /* A search text by itself. */
    struct slice *text;
    /* Beside that of `search`. */
    struct slice *serial;
};

/* A shallow copy of the decoded params; zero if they have none of these parts. */
struct search_params search_params_copy(const struct codec *codec, const void *params,
                                        struct arena *arena);

#endif
