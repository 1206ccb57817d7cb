/*
 * A turn that is under way when the daemon closes ends first: the loop waits for it, and the store is closed
 * after the loop.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "filter_maker.h"

#include "base/clock.h"
#include "daemon.h"

#define TURN_MS (DAEMON_TICK_MS / 10)

static void run(uv_work_t *work)
{
    struct filter_maker *maker = work->data;
    uint64_t end_ms = clock_monotonic_ms() + TURN_MS;
    do {
        maker->status = store_filter_step(maker->store, &maker->more);
    } while (!failed(maker->status) && maker->more && clock_monotonic_ms() < end_ms);
}

static void on_done(uv_work_t *work, int status)
{
    struct filter_maker *maker = work->data;
    (void)status;
    maker->working = false;
    if (maker->daemon->phase == DAEMON_RUNNING && maker->status.code == STATUS_CORRUPT) {
        daemon_fail(maker->daemon, wrap(maker->status, "read the search index"));
    }
}

void filter_maker_step(struct filter_maker *maker, struct daemon *daemon)
{
    uint64_t index = store_flushed_index(daemon->store);
    if (maker->working || (index == maker->index && !maker->more) ||
        !store_needs_filters(daemon->store)) {
        return;
    }
    *maker = (struct filter_maker){
        .work.data = maker, .daemon = daemon, .store = daemon->store, .index = index};
    maker->working = uv_queue_work(daemon->loop, &maker->work, run, on_done) == 0;
}
