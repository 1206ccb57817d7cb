/*
 * The scrubber: reads the whole store again and again on a worker thread, a little each second, so
 * that damage is found though nobody asks for the row it sits in.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SCRUBBER_H
#define SERVER_SCRUBBER_H

#include "node/chore.h"

struct scrubber {
    struct chore chore;
    struct store_scrub scrub;
};

void scrubber_init(struct scrubber *scrubber, struct chore_runner *runner);

#endif
