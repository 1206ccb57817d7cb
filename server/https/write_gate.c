/*
 * The write gate's queue, and its rounds of confirmation.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "write_gate.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <uv.h>

#include "base/alloc.h"
#include "catalogue/cluster.h"
#include "catalogue/refusals.h"
#include "consensus/consensus.h"
#include "store/store.h"

struct write_gate {
    struct store *store;
    struct consensus *consensus;
    uv_async_t asked;
    struct read_barrier barrier;
    bool is_confirming;

    /* Guards the rest, of which other threads change only the queue. */
    pthread_mutex_t lock;
    bool is_open;
    /* The last round that has begun. It says nothing about a later request, which waits for the next. */
    uint64_t round;
    /* The oldest first. */
    struct write_request *queue;
};

static struct status not_leader(void)
{
    return fail_as(STATUS_UNREACHABLE, CODED_LEADER_STEPPED_DOWN());
}

static struct status check_pause(const struct write_gate *gate)
{
    return store_is_paused(gate->store) ? fail_as(STATUS_UNREACHABLE, CODED_REFUSAL_PAUSED()) : OK;
}

/* ---- The queue ---- */

/* With the lock held. NULL finds the end. */
static struct write_request **find_link(struct write_gate *gate,
                                        const struct write_request *request)
{
    struct write_request **link = &gate->queue;
    while (*link != request) {
        link = &(*link)->next;
    }
    return link;
}

static struct write_request *take_request(struct write_gate *gate, uint64_t round)
{
    (void)pthread_mutex_lock(&gate->lock);
    struct write_request *request = gate->queue;
    if (request != NULL && request->round <= round) {
        gate->queue = request->next;
    } else {
        request = NULL;
    }
    (void)pthread_mutex_unlock(&gate->lock);
    return request;
}

/* One at a time, because an answer may lead to another request being cancelled. */
static void answer_through(struct write_gate *gate, uint64_t round, struct status status)
{
    struct write_request *request;
    while ((request = take_request(gate, round)) != NULL) {
        request->done(request->context, status);
    }
}

struct status write_gate_ask(struct write_gate *gate, struct write_request *request)
{
    (void)pthread_mutex_lock(&gate->lock);
    const bool is_open = gate->is_open;
    if (is_open) {
        request->round = gate->round + 1;
        request->next = NULL;
        *find_link(gate, NULL) = request;
        (void)uv_async_send(&gate->asked);
    }
    (void)pthread_mutex_unlock(&gate->lock);
    return is_open ? OK : not_leader();
}

void write_gate_cancel(struct write_gate *gate, struct write_request *request)
{
    (void)pthread_mutex_lock(&gate->lock);
    *find_link(gate, request) = request->next;
    (void)pthread_mutex_unlock(&gate->lock);
}

/* ---- Rounds ---- */

static void on_confirmed(struct read_barrier *barrier, struct status status)
{
    struct write_gate *gate = barrier->context;
    gate->is_confirming = false;
    if (!gate->is_open) {
        return;
    }
    /* The next round is for those who came during this one, and for all if the majority was slow. */
    (void)uv_async_send(&gate->asked);
    if (!failed(status)) {
        answer_through(gate, gate->round, check_pause(gate));
    }
}

static void on_asked(uv_async_t *asked)
{
    struct write_gate *gate = asked->data;
    if (gate->is_confirming) {
        return;
    }
    (void)pthread_mutex_lock(&gate->lock);
    gate->is_confirming = gate->queue != NULL;
    gate->round++;
    (void)pthread_mutex_unlock(&gate->lock);
    if (gate->is_confirming &&
        failed(consensus_read(gate->consensus, &gate->barrier, on_confirmed))) {
        gate->is_confirming = false;
        answer_through(gate, gate->round, not_leader());
    }
}

/* ---- Other threads ---- */

struct waiter {
    uv_sem_t answered;
    struct status status;
};

static void wake(void *context, struct status status)
{
    struct waiter *waiter = context;
    waiter->status = status;
    uv_sem_post(&waiter->answered);
}

struct status write_gate_wait(struct write_gate *gate)
{
    struct waiter waiter = {0};
    struct write_request request = {.done = wake, .context = &waiter};
    const int error = uv_sem_init(&waiter.answered, 0);
    assert(error == 0); /* A semaphore of one process needs no resource. */
    struct status status = write_gate_ask(gate, &request);
    if (!failed(status)) {
        uv_sem_wait(&waiter.answered);
        status = waiter.status;
    }
    uv_sem_destroy(&waiter.answered);
    return status;
}

/* ---- Opening and closing ---- */

static void set_open(struct write_gate *gate, bool is_open)
{
    (void)pthread_mutex_lock(&gate->lock);
    gate->is_open = is_open;
    (void)pthread_mutex_unlock(&gate->lock);
}

struct write_gate *write_gate_create(void)
{
    struct write_gate *gate = alloc_zeroed(1, sizeof *gate);
    (void)pthread_mutex_init(&gate->lock, NULL);
    return gate;
}

void write_gate_open(struct write_gate *gate, struct uv_loop_s *loop, struct store *store,
                     struct consensus *consensus)
{
    const int error = uv_async_init(loop, &gate->asked, on_asked);
    assert(error == 0); /* It needs only what the loop has had since its start. */
    gate->asked.data = gate;
    gate->barrier.context = gate;
    gate->store = store;
    gate->consensus = consensus;
    set_open(gate, true);
}

void write_gate_close(struct write_gate *gate)
{
    if (gate->is_open) {
        set_open(gate, false);
        uv_close((uv_handle_t *)&gate->asked, NULL);
        answer_through(gate, UINT64_MAX, not_leader());
    }
}

void write_gate_destroy(struct write_gate *gate)
{
    (void)pthread_mutex_destroy(&gate->lock);
    free(gate);
}
