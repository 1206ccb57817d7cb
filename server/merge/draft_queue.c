/*
 * The order in which submissions are drafted, and begin.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "draft_queue.h"

#include <assert.h>

bool draft_queue_is_needed(const struct draft_queue *queue, size_t record_count)
{
    return queue->first != NULL || record_count >= DRAFT_COUNT_MIN;
}

struct status draft_queue_add(struct draft_queue *queue, struct draft_ticket *ticket)
{
    assert(draft_queue_is_needed(queue, ticket->record_count));
    if (queue->record_count + ticket->record_count > DRAFT_WAITING_MAX) {
        return fail(STATUS_BUSY, "%zu submitted records wait for their turn", queue->record_count);
    }
    queue->record_count += ticket->record_count;
    ticket->next = NULL;
    if (queue->first != NULL) {
        queue->last->next = ticket;
        queue->last = ticket;
        return OK;
    }
    queue->first = ticket;
    queue->last = ticket;
    ticket->ops->work(ticket->context);
    return OK;
}

void draft_queue_on_made(struct draft_queue *queue)
{
    struct draft_ticket *ready = queue->first;
    struct draft_ticket *last_ready = ready;
    while (last_ready->next != NULL && last_ready->next->record_count < DRAFT_COUNT_MIN) {
        last_ready = last_ready->next;
    }
    queue->first = last_ready->next;
    last_ready->next = NULL;
    if (queue->first != NULL) {
        queue->first->ops->work(queue->first->context);
    }
    while (ready != NULL) {
        const struct draft_ticket ticket = *ready;
        queue->record_count -= ticket.record_count;
        ticket.ops->begin(ticket.context);
        ready = ticket.next;
    }
}
