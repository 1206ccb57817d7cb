/*
 * Scrubbing, step by step.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "scrubber.h"

#include "node/daemon.h"

#define STEP_EVERY_MS 1000U
#define MIB ((size_t)1 << 20U)

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    (void)now_ms;
    return chore->daemon->config.scrub_mib_per_s == 0 ? OK : chore_work(chore);
}

static struct status scrub(struct chore *chore)
{
    struct scrubber *scrubber = chore->owner;
    const struct daemon *daemon = chore->daemon;
    const struct status status =
        store_scrub(daemon->store, &scrubber->scrub, daemon->config.scrub_mib_per_s * MIB);
    return failed(status) ? wrap(status, "scrub") : OK;
}

static const struct chore_row row = {
    .name = "scrub",
    .interval_ms = STEP_EVERY_MS,
    .begin = begin,
    .work = scrub,
};

void scrubber_init(struct scrubber *scrubber, struct chore_runner *runner)
{
    *scrubber = (struct scrubber){0};
    chore_init(&scrubber->chore, &row, scrubber, runner);
}
