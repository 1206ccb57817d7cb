/*
 * Keeps the store's search filters up to date on a worker thread: after a start, and as records come in.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_FILTER_MAKER_H
#define SERVER_FILTER_MAKER_H

#include <uv.h>

#include "store/store.h"

struct daemon;

/* Zero-initialised is ready. */
struct filter_maker {
    uv_work_t work;
    struct daemon *daemon;
    struct store *store;
    uint64_t index; /* That was flushed when the last turn began. */
    bool working;
    bool more;            /* The last turn did not finish. */
    struct status status; /* Of the last turn. */
};

/* At every tick. */
void filter_maker_step(struct filter_maker *maker, struct daemon *daemon);

#endif
