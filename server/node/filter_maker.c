/*
 * Making filters, for a tenth of each tick.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "filter_maker.h"

#include "base/clock.h"
#include "daemon.h"

#define TURN_MS (DAEMON_TICK_MS / 10)

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    struct filter_maker *maker = chore->owner;
    struct store *store = chore->daemon->store;
    const uint64_t index = store_flushed_index(store);
    (void)now_ms;
    if ((index == maker->index && !maker->more) || !store_needs_filters(store)) {
        return OK;
    }
    maker->index = index;
    maker->more = false;
    return chore_work(chore);
}

static struct status make_filters(struct chore *chore)
{
    struct filter_maker *maker = chore->owner;
    const uint64_t end_ms = clock_monotonic_ms() + TURN_MS;
    struct status status;
    do {
        status = store_filter_step(chore->daemon->store, &maker->more);
    } while (!failed(status) && maker->more && clock_monotonic_ms() < end_ms);
    return failed(status) ? wrap(status, "read the search index") : OK;
}

static const struct chore_row row = {.name = "filters", .begin = begin, .work = make_filters};

void filter_maker_init(struct filter_maker *maker, struct chore_runner *runner)
{
    *maker = (struct filter_maker){0};
    chore_init(&maker->chore, &row, maker, runner);
}
