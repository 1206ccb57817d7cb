/*
 * State transfers between the stores of simulated nodes, by the product's sender and receiver.
 *
 * A transfer moves on whenever the leader's offer arrives. So between two steps the sender's state changes, either end
 * may crash, and another node may lead. The file that a transfer leaves is there for the next one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>

#include "sim.h"
#include "store/store.h"
#include "store/transfer.h"

/* One transfer in so many never pauses. Of the others, one in PAUSE_ONE_IN does. */
#define STRAIGHT_ONE_IN 8U
#define PAUSE_ONE_IN 3U
#define PAUSED_SIZE_MAX 4096U

/* The simulation cannot go on: the seed counts as crashed. */
static void must(struct status status, const char *action)
{
    if (failed(status)) {
        (void)fprintf(stderr, "%s: %s\n", action, status.message);
        abort();
    }
}

static void end(struct sim_node *to)
{
    transfer_receiver_close(to->receiver);
    transfer_sender_close(to->sender);
    to->receiver = NULL;
    to->sender = NULL;
    to->transfer_from = NULL;
}

void transfer_break(struct sim_node *node)
{
    for (size_t i = 0; i < SIM_NODES_MAX; i++) {
        struct sim_node *to = &node->world->nodes[i];
        if (to == node || to->transfer_from == node) {
            end(to);
        }
    }
}

static void begin(struct sim_node *to, struct sim_node *from, const char *path)
{
    struct buffer held = {0};
    struct status status = transfer_receiver_open(to->store, path, &to->receiver);
    while (!failed(status)) {
        status = transfer_receiver_survey(to->receiver, &held);
    }
    must(status.code == STATUS_NOT_FOUND ? OK : status, "survey the pieces");
    must(transfer_sender_open(from->store, &held, &to->sender), "begin a transfer");
    to->transfer_from = from;
}

/* False after the last bytes. */
static bool carry(struct sim_node *to, size_t size)
{
    const atomic_bool cancelled = false;
    struct buffer bytes = {0};
    const struct status status = transfer_sender_next(to->sender, size, &cancelled, &bytes);
    if (status.code != STATUS_NOT_FOUND) {
        must(status, "send pieces");
        must(transfer_receiver_take(to->receiver, buffer_slice(&bytes)), "receive pieces");
    }
    buffer_release(&bytes);
    return !failed(status);
}

bool transfer_step(struct sim_node *to, struct sim_node *from, uint64_t index_min, unsigned chance)
{
    char path[SIM_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%u.part", to->world->options.scratch, to->number);
    if (to->transfer_from != from) {
        end(to);
    }
    const bool pauses =
        to->sender == NULL && chance % STRAIGHT_ONE_IN != 0 && chance % PAUSE_ONE_IN == 0;
    if (to->sender == NULL) {
        begin(to, from, path);
    }
    if (pauses && carry(to, chance % PAUSED_SIZE_MAX + 1)) {
        return false;
    }
    while (carry(to, PAUSED_SIZE_MAX)) {
    }
    must(transfer_receiver_finish(to->receiver), "finish a transfer");
    transfer_break(to);
    /* A transfer that had settled before its pause can be older than the offer that has come since. */
    const struct status status = store_image_install(to->store, path, index_min);
    must(status.code == STATUS_INVALID ? OK : status, "install the state");
    return !failed(status);
}
