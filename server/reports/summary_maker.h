/*
 * Makes the summaries that the usual reports of the last month need, before anybody asks: after a start, and as
 * records come in. Without them the first report reads every record (docs/adr/0011-search-index.md).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SUMMARY_MAKER_H
#define SERVER_SUMMARY_MAKER_H

#include <uv.h>

#include "store/store.h"

struct daemon;

/* Zero-initialised is ready. */
struct summary_maker {
    uv_work_t work;
    struct daemon *daemon;
    struct store *store;
    bool is_working;
    uint64_t next_at_ms;  /* Monotonic. */
    unsigned turns;       /* In a row that did not finish. */
    uint64_t sequence;    /* The last one when the last turn began. */
    struct status status; /* Of the last turn; STATUS_BUSY: it did not finish. */
};

/* At every tick. `now_ms` is monotonic. */
void summary_maker_step(struct summary_maker *maker, struct daemon *daemon, uint64_t now_ms);

#endif
