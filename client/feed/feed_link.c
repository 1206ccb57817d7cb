/*
 * The link to the cluster.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_link.h"

#include <assert.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/back_off.h"
#include "base/clock.h"
#include "catalogue/cluster.h"
#include "protocol/import_messages.h"

#define REFUSALS_REPORTED_MAX 100 /* The summary counts all. */
#define RETRY_SOON_MS 5000
#define RETRY_LATER_MS 30000 /* If the node is of an older version, or does not answer. */

/* ---- The connection, and the answers that it owes ---- */

static void end_flight(struct feed_flight *flight, struct status status)
{
    if (!flight->has_ended) {
        flight->has_ended = true;
        flight->status = status;
    }
}

/* Close the connection. `status` says why the batches under way will get no answer. */
static void disconnect(struct feed_link *link, struct status status)
{
    for (size_t i = 0; i < link->flight_count; i++) {
        end_flight(&link->flights[i], status);
    }
    connection_close(link->connection);
    link->connection = NULL;
}

void feed_link_close(struct feed_link *link)
{
    disconnect(link, fail(STATUS_UNKNOWN, "the connection was closed before the answer came"));
}

static struct feed_flight *find_flight(struct feed_link *link, uint32_t id)
{
    for (size_t i = 0; i < link->flight_count; i++) {
        if (!link->flights[i].has_ended && link->flights[i].id == id) {
            return &link->flights[i];
        }
    }
    return NULL;
}

/* `flight` is one of the link's, or the only request on the connection. */
static void await_flight(struct feed_link *link, struct feed_flight *flight)
{
    while (!flight->has_ended) {
        struct connection_reply reply;
        const uint64_t now_ms = clock_monotonic_ms();
        const uint64_t left_ms = flight->due_ms > now_ms ? flight->due_ms - now_ms : 0;
        struct status status = connection_receive(link->connection, left_ms, &reply);
        if (failed(status)) {
            status = connection_explain_lost_answer(RPC_RECORDS_SUBMIT, status);
            end_flight(flight, status);
            disconnect(link, status);
            return;
        }
        struct feed_flight *owner = reply.id == flight->id ? flight : find_flight(link, reply.id);
        assert(owner != NULL);
        end_flight(owner, connection_decode(&reply, &owner->arena, &owner->answer));
    }
}

static void await_flights(struct feed_link *link)
{
    for (size_t i = 0; i < link->flight_count; i++) {
        await_flight(link, &link->flights[i]);
    }
}

static const char *node_name(const struct feed_link *link)
{
    const struct connection_options *node = &link->nodes[link->node];
    if (node->address != NULL) {
        return node->address;
    }
    return node->socket_path != NULL ? node->socket_path : CONNECTION_SOCKET_DEFAULT;
}

static struct status connect_again(struct feed_link *link)
{
    if (link->connection != NULL && !connection_is_broken(link->connection)) {
        return OK;
    }
    feed_link_close(link);
    struct status status = connection_open(&link->nodes[link->node], &link->connection);
    /* An unreadable certificate must not be taken for an invalid record, which would be left out. */
    status.code = status.code == STATUS_INVALID ? STATUS_UNREACHABLE : status.code;
    return status;
}

/* The texts of `result` are not kept. */
static struct status call(struct feed_link *link, enum rpc_method method, const void *params,
                          void *result)
{
    struct arena arena = {0};
    const struct connection_request request = {.method = method, .params = params};
    await_flights(link);
    struct status status = connect_again(link);
    if (!failed(status)) {
        status = connection_call(link->connection, &request, &arena, result, NULL);
    }
    arena_release(&arena);
    return status;
}

struct status feed_link_call(struct feed_link *link, enum rpc_method method, const void *params)
{
    struct rpc_done done;
    return call(link, method, params, &done);
}

struct status feed_link_undo(struct feed_link *link)
{
    struct rpc_undo undo = {.id = link->run, .trial = true};
    struct rpc_undone step = {0};
    struct status status = call(link, RPC_RECORDS_UNDO, &undo, &step);
    undo = (struct rpc_undo){.id = link->run, .through = step.through};
    for (bool is_done = false; !failed(status) && !is_done; is_done = undo.after == 0) {
        status = call(link, RPC_RECORDS_UNDO, &undo, &step);
        undo.after = step.next;
    }
    return status;
}

bool feed_link_is_outage(struct status status)
{
    return status.code == STATUS_UNREACHABLE || status.code == STATUS_UNKNOWN ||
           status.code == STATUS_NOT_LEADER || status.code == STATUS_NO_QUORUM;
}

uint64_t feed_link_retry_ms(struct status status)
{
    return feed_link_is_outage(status) ? RETRY_SOON_MS : RETRY_LATER_MS;
}

/* ---- Submitting ---- */

static void report_recovery(struct feed_link *link)
{
    if (link->node != link->accepting_node) {
        (void)fprintf(stderr, "muster-feed: now submitting to %s; last error: %s\n",
                      node_name(link), link->last_problem.message);
    } else if (link->stalled) {
        (void)fprintf(stderr, "muster-feed: the cluster accepts records again\n");
    }
    link->accepting_node = link->node;
    link->stalled = false;
}

static struct feed_flight send_records(struct feed_link *link, const struct feed_batch *batch,
                                       size_t from, size_t to)
{
    struct feed_flight flight = {.records = batch->records + from, .count = to - from};
    struct rpc_submit submit = {.feed = link->feed,
                                .records = {.items = batch->records + from, .count = to - from},
                                .inexact_times = link->inexact_times,
                                .run = link->run,
                                .is_import = link->is_import,
                                .skips_too_old = true};
    struct connection_request request = {.method = RPC_RECORDS_SUBMIT, .params = &submit};
    struct status status = connect_again(link);
    if (!failed(status)) {
        status = connection_send(link->connection, &request, &flight.id);
    }
    if (status.code == STATUS_BUSY && link->flight_count > 0) {
        await_flights(link);
        status = connect_again(link);
        if (!failed(status)) {
            status = connection_send(link->connection, &request, &flight.id);
        }
    }
    flight.due_ms = clock_monotonic_ms() + RPC_DEADLINE_DEFAULT_MS + CONNECTION_GRACE_MS;
    if (failed(status)) {
        end_flight(&flight, status);
    }
    return flight;
}

static bool has_failed(const struct feed_flight *flight)
{
    return flight->has_ended && failed(flight->status);
}

bool feed_link_may_begin(const struct feed_link *link, size_t begun_count)
{
    return begun_count == 0 ||
           (begun_count == link->flight_count && begun_count < FEED_FLIGHTS_MAX &&
            link->may_overlap && !has_failed(&link->flights[0]));
}

void feed_link_begin(struct feed_link *link, const struct feed_batch *batch)
{
    assert(link->flight_count < FEED_FLIGHTS_MAX && batch->count > 0);
    const struct feed_flight flight = send_records(link, batch, 0, batch->count);
    link->flights[link->flight_count++] = flight;
}

/* Take the oldest flight off the link, once it has ended. */
static struct feed_flight take_flight(struct feed_link *link)
{
    await_flight(link, &link->flights[0]);
    const struct feed_flight flight = link->flights[0];
    link->flight_count--;
    memmove(link->flights, link->flights + 1, link->flight_count * sizeof flight);
    return flight;
}

static void note_shifted(struct feed_link *link, uint64_t count)
{
    if (count > 0 && link->shifted == 0) {
        (void)fputs("muster-feed: warning: messages of this log are already stored in another time "
                    "zone. They count once, and keep their stored times. Check --timezone for "
                    "each log of this appliance. If the stored times are wrong, see `muster "
                    "records imports` and `muster records undo`\n",
                    stderr);
    }
    link->shifted += count;
}

static void note_other_year(struct feed_link *link, uint64_t count)
{
    if (count > 0 && link->in_other_year == 0) {
        (void)fputs("muster-feed: warning: messages of this log are already stored in another "
                    "year. They now count in both years. Check --year; to remove the wrong ones, "
                    "see `muster records imports` and `muster records undo`\n",
                    stderr);
    }
    link->in_other_year += count;
}

static void note_mixed(struct feed_link *link, uint64_t count)
{
    if (count > 0 && link->mixed == 0) {
        (void)fputs("muster-feed: warning: the appliance has used MIDs again, and a later file was "
                    "read before this one. Some messages are now mixed with an older message of "
                    "the same MID. Read the remaining files oldest first\n",
                    stderr);
    }
    link->mixed += count;
}

static void count_answer(struct feed_link *link, const struct rpc_submitted *answer, size_t count)
{
    link->accepted += answer->accepted;
    link->duplicates += answer->duplicates;
    note_shifted(link, answer->shifted);
    note_other_year(link, answer->in_other_year);
    note_mixed(link, answer->mixed);
    feed_old_note_answer(&link->old, answer, count);
    if (answer->at_limit && answer->accepted > 0 && !link->has_told_limit) {
        link->has_told_limit = true;
        (void)fprintf(stderr,
                      "muster-feed: note: the cluster is at a limit, and deletes its oldest "
                      "records to make room, even if they are of this input: see `muster "
                      "retention log`\n");
    }
}

void feed_link_abandon(struct feed_link *link)
{
    while (link->flight_count > 0) {
        struct feed_flight flight = take_flight(link);
        if (!failed(flight.status)) {
            count_answer(link, &flight.answer, flight.count);
        }
        arena_release(&flight.arena);
    }
}

/* The ended flight of these records: the one that was begun, or a new one. */
static struct feed_flight fly(struct feed_link *link, const struct feed_batch *batch, size_t from,
                              size_t to)
{
    if (link->flight_count > 0 && link->flights[0].records == batch->records) {
        return take_flight(link);
    }
    await_flights(link);
    struct feed_flight flight = send_records(link, batch, from, to);
    await_flight(link, &flight);
    return flight;
}

/* A try has failed. If the next batch has failed as well, that says nothing about the node which is in use when its
 * turn comes. So it is sent anew then. */
static void forget_failed_flight(struct feed_link *link)
{
    await_flights(link);
    if (link->flight_count > 0 && has_failed(&link->flights[link->flight_count - 1])) {
        arena_release(&link->flights[--link->flight_count].arena);
    }
}

static struct status try_once(struct feed_link *link, const struct feed_batch *batch, size_t from,
                              size_t to)
{
    struct feed_flight flight = fly(link, batch, from, to);
    if (failed(flight.status)) {
        forget_failed_flight(link);
    } else {
        report_recovery(link);
        count_answer(link, &flight.answer, flight.count);
    }
    link->may_overlap = !failed(flight.status) && !flight.answer.at_limit;
    link->mail_from_ms = flight.answer.mail_from_ms;
    link->is_deleting = flight.answer.is_deleting;
    arena_release(&flight.arena);
    return flight.status;
}

/* A node that was removed refuses, until its operator has it join again: who waits for ever waits for
 * that, too. */
static bool may_pass(const struct feed_link *link, enum status_code code)
{
    switch (code) {
    case STATUS_REFUSED: return link->give_up_after_ms == 0;
    case STATUS_UNAUTHORIZED:
        return link->give_up_after_ms == 0 && link->accepted + link->duplicates > 0;
    case STATUS_NOT_LEADER:
    case STATUS_NO_QUORUM:
    case STATUS_UNREACHABLE:
    case STATUS_UNKNOWN:
    case STATUS_BUSY:
    case STATUS_TIMEOUT:
    case STATUS_FULL:
    case STATUS_IO:
    case STATUS_CORRUPT: return true; /* An answer cut short: the connection is made anew. */
    case STATUS_OK:
    case STATUS_INVALID:
    case STATUS_NOT_FOUND:
    case STATUS_NO_MEMORY:
    case STATUS_CODE_COUNT: break;
    }
    return false;
}

/* Try each node once, beginning with the one in use. Of several failures, one that may pass is
 * returned. */
static struct status try_each_node(struct feed_link *link, const struct feed_batch *batch,
                                   size_t from, size_t to)
{
    struct status outcome = OK;
    for (size_t i = 0; i < link->node_count && (i == 0 || *link->stop == 0); i++) {
        struct status status = try_once(link, batch, from, to);
        if (!failed(status) || status.code == STATUS_INVALID) {
            return status;
        }
        link->last_problem = status;
        if (!failed(outcome) || !may_pass(link, outcome.code)) {
            outcome = status;
        }
        if (link->node_count > 1) {
            feed_link_close(link);
            link->node = (link->node + 1) % link->node_count;
        }
    }
    return outcome;
}

/* Ends early when a signal comes. */
static void pause_ms(unsigned ms)
{
    (void)poll(NULL, 0, (int)ms);
}

/* Once for each stall, and not for one as short as an election. */
static void tell_stall(struct feed_link *link, unsigned wait_ms)
{
    if (!link->stalled && wait_ms >= FEED_PAUSE_TOLD_MS) {
        link->stalled = true;
        (void)fprintf(stderr, "muster-feed: waiting: %s\n", link->last_problem.message);
    }
}

static struct status try_until_safe(struct feed_link *link, const struct feed_batch *batch,
                                    size_t from, size_t to)
{
    uint64_t since_ms = clock_monotonic_ms();
    unsigned wait_ms = FEED_PAUSE_MIN_MS;
    for (;;) {
        struct status status = try_each_node(link, batch, from, to);
        if (link->on_left != NULL && (!failed(status) || failed_as(status, CODE_NODE_LEFT))) {
            link->on_left(link->context, failed(status));
        }
        if (!failed(status) || !may_pass(link, status.code)) {
            return status;
        }
        link->retries++;
        link->last_problem = status;
        if (*link->stop != 0) {
            return fail(STATUS_TIMEOUT, "stopped while submitting: %s", status.message);
        }
        if (link->give_up_after_ms > 0 &&
            clock_monotonic_ms() - since_ms > link->give_up_after_ms) {
            return wrap(status, "gave up after %llu s",
                        (unsigned long long)(link->give_up_after_ms / 1000));
        }
        tell_stall(link, wait_ms);
        pause_ms(wait_ms);
        wait_ms = back_off_next(wait_ms, FEED_PAUSE_MIN_MS, FEED_PAUSE_MAX_MS);
    }
}

struct status feed_link_ask_deleted(struct feed_link *link)
{
    struct message_record none;
    assert(link->flight_count == 0);
    const struct status status = try_until_safe(link, &(struct feed_batch){.records = &none}, 0, 0);
    return status.code == STATUS_INVALID ? OK : status;
}

static void count_refusal(struct feed_link *link, const struct message_record *record,
                          struct status status)
{
    char id[RECORD_ID_SIZE];
    char time[CLOCK_TEXT_SIZE];
    link->last_problem = status;
    if (feed_old_note_refusal(&link->old, record, status)) {
        return;
    }
    link->rejected++;
    if (link->rejected <= REFUSALS_REPORTED_MAX) {
        (void)fprintf(stderr, "muster-feed: the cluster refused a record (%s%s of %.*s, %s): %s\n",
                      record->mid != 0 ? "MID " : "", message_record_id(record, id),
                      SLICE_ARG(record->serial), clock_format(record->start_ms, time),
                      status.message);
    }
}

/* Records that a later one includes share its fate, and the answer tells only that of the batch. */
static void count_included(struct feed_link *link, const struct feed_batch *batch,
                           uint64_t accepted_before)
{
    if (link->accepted > accepted_before) {
        link->accepted += batch->included;
    } else {
        link->duplicates += batch->included;
    }
}

struct status feed_link_submit(struct feed_link *link, const struct feed_batch *batch)
{
    if (batch->count == 0) {
        return OK;
    }
    const uint64_t accepted_before = link->accepted;
    struct status status = try_until_safe(link, batch, 0, batch->count);
    if (!failed(status)) {
        count_included(link, batch, accepted_before);
    }
    if (status.code != STATUS_INVALID) {
        return status;
    }
    /* One of them is; the others must not suffer for it. */
    for (size_t i = 0; i < batch->count; i++) {
        if (batch->count > 1) {
            status = try_until_safe(link, batch, i, i + 1);
        }
        if (status.code == STATUS_INVALID) {
            count_refusal(link, &batch->records[i], status);
        } else if (failed(status)) {
            return status;
        }
    }
    count_included(link, batch, accepted_before);
    return OK;
}
