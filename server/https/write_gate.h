/*
 * The write gate: the one place that decides whether this node may change something outside the cluster. It may if the
 * cluster is not paused (repair/restore_pause.h), and a majority confirms, after the question, that this node leads.
 *
 * A leader that is cut off believes for up to an election timeout that it still leads, while another may have been
 * elected. So each request asks anew, just before it is sent: the cloud's in http_client.c, a gateway's in
 * appliance/rest.c, and the archive's in archive/archive_link.c. The requests that wait share one round of
 * heartbeats. A request that has passed can still arrive late; each worker's protocol allows for that.
 *
 * A connector program is driven by the member beside it, which follows the committed state (cloud/cloud_connector.c).
 *
 * A refusal is STATUS_UNREACHABLE, which for all three means that nothing was sent.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WRITE_GATE_H
#define SERVER_WRITE_GATE_H

#include "base/status.h"

struct consensus;
struct store;
struct uv_loop_s;
struct write_gate;

/* Kept by the caller until `done` or write_gate_cancel(). */
struct write_request {
    /* On the loop, once, and never from within write_gate_ask(). */
    void (*done)(void *context, struct status status);
    void *context;

    /* Private to the gate. */
    struct write_request *next;
    uint64_t round;
};

/* It refuses everything until it is opened. */
struct write_gate *write_gate_create(void);
void write_gate_open(struct write_gate *gate, struct uv_loop_s *loop, struct store *store,
                     struct consensus *consensus);

/* Refuses what waits and all that comes later. Before consensus_close(). */
void write_gate_close(struct write_gate *gate);

/* Once the loop has ended. */
void write_gate_destroy(struct write_gate *gate);

/* From any thread. After a failure `done` does not come. */
MUST_USE struct status write_gate_ask(struct write_gate *gate, struct write_request *request);

/* On the loop, for a request that waits. */
void write_gate_cancel(struct write_gate *gate, struct write_request *request);

/* Asks, and blocks until this node is confirmed or steps down. Not on the loop. */
MUST_USE struct status write_gate_wait(struct write_gate *gate);

#endif
