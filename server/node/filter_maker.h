/*
 * Keeps the store's search filters up to date on a worker thread: after a start, and as records come in.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_FILTER_MAKER_H
#define SERVER_FILTER_MAKER_H

#include "chore.h"

struct filter_maker {
    struct chore chore;
    uint64_t index; /* That was flushed when the last turn began. */
    bool more;      /* The last turn did not finish. */
};

void filter_maker_init(struct filter_maker *maker, struct chore_runner *runner);

#endif
