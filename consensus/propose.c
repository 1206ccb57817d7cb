/*
 * Proposals: what is proposed in one turn of the loop becomes one entry.
 *
 *     consensus_propose -> collected -> (end of the turn) -> entry -> raft_apply
 *     committed -> propose_apply -> machine -> outcomes -> entry finished -> (next turn) -> done
 *
 * At most NODE_PIPELINE_MAX entries of ours are on the way; while they are, proposals collect, and
 * the next entry is larger. An idle node sends the first proposal at the end of its turn.
 *
 * A command that is larger than a full batch is compressed on a worker thread. Later proposals collect
 * meanwhile, so the order stays. If the node ceases to lead, that command fails at once, and so do the
 * later ones: none of them is appended in another term.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/fault.h"
#include "node.h"

/* Plain bytes of an entry that takes clearly longer to apply than a heartbeat takes to send and answer.
 * So few can stand for hundreds of records, in a command that has compressed them itself. */
#define ANNOUNCED_SIZE_MIN ((size_t)4 << 10U)

struct entry {
    struct raft_apply request;
    struct consensus *node;
    struct proposal *proposals; /* In order. */
    size_t count;
    struct outcome *outcomes; /* `count`; valid if status is OK. */
    struct status status;
    struct entry *next;
};

struct status propose_check_log(const struct consensus *node, size_t size)
{
    const struct status status = wal_can_append(node->wal, size, 1);
    return failed(status) && failed(wal_failure(node->wal))
               ? fail(STATUS_NOT_LEADER, "this node is stopping: %s", status.message)
               : status;
}

static struct status may_propose(struct consensus *node, size_t size)
{
    const struct proposals *proposals = &node->proposals;
    if (!node_is_leader(node)) {
        return fail(STATUS_NOT_LEADER, "this node is not the leader");
    }
    if (size == 0 || size > CONSENSUS_COMMAND_SIZE_MAX ||
        batch_size(1, size) > wal_entry_size_max(node->wal)) {
        return fail(STATUS_INVALID, "a command of %zu bytes", size);
    }
    if (node->raft.transfer != NULL) {
        return fail(STATUS_BUSY, "leadership is being handed over");
    }
    if (!node_has_quorum(node)) {
        return fail(STATUS_NO_QUORUM, "too few voters answer this leader");
    }
    if (proposals->pending_size + size > node->options.pending_size_max) {
        return fail(STATUS_BUSY, "%zu bytes of proposals wait for an answer",
                    proposals->pending_size);
    }
    struct status status = node_room(node, false);
    return failed(status) ? status : propose_check_log(node, batch_size(1, size));
}

struct status consensus_propose(struct consensus *consensus, struct proposal *proposal,
                                struct slice command, proposal_done done)
{
    struct proposals *proposals = &consensus->proposals;
    if (batch_is_frame(command)) {
        return fail(STATUS_INVALID, "a command that begins like a compressed batch");
    }
    struct status status = may_propose(consensus, command.size);
    if (failed(status)) {
        return status;
    }
    size_t offset = proposals->bytes_start + proposals->bytes.size;
    if (fault_fires(FAULT_NODE_PROPOSE) ||
        !buffer_try_append(&proposals->bytes, command.data, command.size)) {
        return fail(STATUS_NO_MEMORY, "proposal of %zu bytes", command.size);
    }
    proposal->done = done;
    proposal->next = NULL;
    proposal->offset = offset;
    proposal->size = command.size;
    *proposals->last = proposal;
    proposals->last = &proposal->next;
    proposals->pending_size += command.size;
    consensus->proposal_count++;
    return OK;
}

static void finish(struct entry *entry, struct status status)
{
    struct proposals *proposals = &entry->node->proposals;
    entry->status = status;
    entry->next = NULL;
    *proposals->finished_last = entry;
    proposals->finished_last = &entry->next;
}

static void entry_on_applied(struct raft_apply *request, int code, void *result)
{
    struct entry *entry = request->data;
    struct proposals *proposals = &entry->node->proposals;
    (void)result;
    proposals->entry_count--;
    if (code != 0) {
        finish(entry, fail(STATUS_UNKNOWN, "leadership was lost before the answer"));
        return;
    }
    memcpy(entry->outcomes, proposals->outcomes, entry->count * sizeof *entry->outcomes);
    finish(entry, OK);
}

/* Take the first proposals that fit into one entry off the list; their commands are in the
 * scratch array. */
static struct entry *take(struct consensus *node, size_t *size)
{
    struct proposals *proposals = &node->proposals;
    struct entry *entry = alloc_try_zeroed(1, sizeof *entry);
    if (entry == NULL) {
        return NULL;
    }
    struct proposal **end = &proposals->first;
    entry->node = node;
    entry->proposals = proposals->first;
    for (*size = 0; *end != NULL && entry->count < BATCH_COUNT_MAX; end = &(*end)->next) {
        const struct proposal *proposal = *end;
        size_t grown = *size + proposal->size;
        if (entry->count > 0 &&
            (batch_size(entry->count + 1, grown) > BATCH_SIZE_MAX ||
             batch_size(entry->count + 1, grown) > wal_entry_size_max(node->wal))) {
            break;
        }
        proposals->commands[entry->count++] = (struct slice){
            .data = proposals->bytes.data + (proposal->offset - proposals->bytes_start),
            .size = proposal->size};
        *size = grown;
    }
    entry->outcomes = alloc_try_zeroed(entry->count, sizeof *entry->outcomes);
    if (entry->outcomes == NULL) {
        free(entry);
        return NULL;
    }
    struct proposal *rest = *end;
    *end = NULL;
    proposals->first = rest;
    proposals->last = rest == NULL ? &proposals->first : proposals->last;
    return entry;
}

/* Forget the bytes of proposals that became entries. */
static void forget_bytes(struct proposals *proposals)
{
    if (proposals->first == NULL) {
        proposals->bytes_start += proposals->bytes.size;
        buffer_clear(&proposals->bytes);
        return;
    }
    size_t gone = proposals->first->offset - proposals->bytes_start;
    if (gone > proposals->bytes.size / 2) { /* Each byte moves at most once on average. */
        buffer_consume(&proposals->bytes, gone);
        proposals->bytes_start += gone;
    }
}

size_t node_plain_size(const struct raft_entry *entry)
{
    const struct slice bytes = {.data = entry->buf.base, .size = entry->buf.len};
    return entry->type == RAFT_COMMAND ? batch_plain_size(bytes) : bytes.size;
}

/* A node that is alone has nothing to encrypt and send. */
static bool should_compress(const struct consensus *node)
{
    const struct machine *machine = &node->options.machine;
    return node->raft.configuration.n > 1 && machine->allows_compression != NULL &&
           machine->allows_compression(machine->context);
}

/* Hand the batch to libraft, or else free it. `compressed` takes its place unless that is empty. */
static void append(struct consensus *node, struct entry *entry, struct raft_buffer batch,
                   struct slice compressed)
{
    void *copy = compressed.size == 0 ? NULL : raft_malloc(compressed.size);
    if (copy != NULL) {
        raft_free(batch.base);
        batch = (struct raft_buffer){.base = memcpy(copy, compressed.data, compressed.size),
                                     .len = compressed.size};
    }
    entry->request.data = entry;
    int code = raft_apply(&node->raft, &entry->request, &batch, 1, entry_on_applied);
    if (code != 0) {
        raft_free(batch.base);
        finish(entry, node_status_of(code, "propose"));
    } else {
        node->proposals.entry_count++;
        node->entry_count++;
    }
    guard_poll(node->guard);
}

/* On a worker thread. */
static void job_run(uv_work_t *work)
{
    struct compression_job *job = &((struct consensus *)work->data)->proposals.job;
    job->compressed =
        batch_compress(&job->compression, (struct slice){job->batch.base, job->batch.len});
}

/* The node's next turn follows at once, and appends the entry. */
static void job_on_done(uv_work_t *work, int code)
{
    struct consensus *node = work->data;
    struct compression_job *job = &node->proposals.job;
    assert(code == 0);
    job->is_running = false;
    if (job->entry == NULL) {
        raft_free(job->batch.base);
    }
    node_drop_handle(node);
}

static void start_job(struct consensus *node, struct entry *entry, struct raft_buffer batch)
{
    struct compression_job *job = &node->proposals.job;
    job->work.data = node;
    job->entry = entry;
    job->is_running = true;
    job->batch = batch;
    node->open_handles++;
    /* libuv refuses only a request without a function. */
    const int error = uv_queue_work(node->options.loop, &job->work, job_run, job_on_done);
    assert(error == 0);
}

static void continue_job(struct consensus *node)
{
    struct compression_job *job = &node->proposals.job;
    struct entry *entry = job->entry;
    if (entry == NULL || (job->is_running && node_is_leader(node))) {
        return;
    }
    job->entry = NULL;
    const struct status status = node_is_leader(node)
                                     ? propose_check_log(node, job->batch.len)
                                     : fail(STATUS_NOT_LEADER, "this node is not the leader");
    if (!failed(status)) {
        append(node, entry, job->batch, job->compressed);
        return;
    }
    if (!job->is_running) {
        raft_free(job->batch.base);
    }
    finish(entry, wrap(status, "propose"));
}

static void submit(struct consensus *node, struct entry *entry, size_t size)
{
    struct proposals *proposals = &node->proposals;
    struct raft_buffer batch = {.len = batch_size(entry->count, size)};
    struct status status = propose_check_log(node, batch.len);
    if (failed(status)) {
        finish(entry, wrap(status, "propose"));
        return;
    }
    batch.base = raft_malloc(batch.len);
    if (batch.base == NULL) {
        finish(entry, fail(STATUS_NO_MEMORY, "propose %zu bytes", batch.len));
        return;
    }
    batch_encode(proposals->commands, entry->count, batch.base);
    if (!should_compress(node)) {
        append(node, entry, batch, (struct slice){0});
    } else if (batch.len > BATCH_SIZE_MAX && !proposals->job.is_running && node_is_leader(node)) {
        start_job(node, entry, batch);
    } else {
        append(node, entry, batch,
               batch_compress(&proposals->compression, (struct slice){batch.base, batch.len}));
    }
}

void propose_turn(struct consensus *node)
{
    struct proposals *proposals = &node->proposals;
    continue_job(node);
    while (proposals->first != NULL && proposals->job.entry == NULL &&
           proposals->entry_count < NODE_PIPELINE_MAX) {
        size_t size = 0;
        struct entry *entry = take(node, &size);
        if (entry == NULL) {
            return; /* Memory may be back at the next turn. */
        }
        submit(node, entry, size);
        forget_bytes(proposals);
    }
}

void propose_deliver(struct consensus *node)
{
    struct proposals *proposals = &node->proposals;
    while (proposals->finished != NULL) {
        struct entry *entry = proposals->finished;
        proposals->finished = entry->next;
        if (entry->next == NULL) {
            proposals->finished_last = &proposals->finished;
        }
        size_t i = 0;
        struct proposal *next = NULL;
        for (struct proposal *proposal = entry->proposals; proposal != NULL; proposal = next) {
            next = proposal->next; /* Its owner may free it in the call. */
            proposals->pending_size -= proposal->size;
            proposal->done(proposal, entry->status, entry->outcomes[i++]);
        }
        free(entry->outcomes);
        free(entry);
    }
}

void propose_abandon(struct consensus *node)
{
    struct proposals *proposals = &node->proposals;
    continue_job(node);
    while (proposals->first != NULL) {
        struct proposal *proposal = proposals->first;
        proposals->first = proposal->next;
        proposals->pending_size -= proposal->size;
        proposal->done(proposal, fail(STATUS_UNKNOWN, "this node stopped"), (struct outcome){0});
    }
    proposals->last = &proposals->first;
}

/* ---- The way back ---- */

struct status propose_apply_entry(struct consensus *node, uint64_t index, struct slice bytes)
{
    struct proposals *proposals = &node->proposals;
    const struct machine *machine = &node->options.machine;
    size_t count = 0;
    struct status status = batch_decompress(&proposals->compression, &bytes);
    if (!failed(status)) {
        status = batch_decode(bytes, proposals->commands, &count);
    }
    if (failed(status)) {
        return status;
    }
    for (size_t i = 0; i < count && machine->ends_backlog != NULL; i++) {
        if (machine->ends_backlog(proposals->commands[i])) {
            catch_up_backlog_end(node, index);
        }
    }
    return machine->apply(machine->context, index, proposals->commands, count, proposals->outcomes);
}

/*
 * libraft tells followers of a commit only with the next entry or heartbeat, and a follower applies before it
 * acknowledges. So each write would wait while the followers apply the one before it. Told now, they
 * apply beside the leader. The message is the heartbeat that libraft would send if one were due.
 */
static void announce_commit(struct consensus *node, raft_index index)
{
    const struct raft *raft = &node->raft;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        if (server->id != raft->id && server->role == RAFT_VOTER &&
            raft->leader_state.progress[i].next_index == index + 1) {
            node_io_send_heartbeat(node, server, node->reads.round, index);
        }
    }
}

int propose_apply(struct raft_fsm *fsm, const struct raft_buffer *buffer, void **result)
{
    struct consensus *node = fsm->data;
    const struct machine *machine = &node->options.machine;
    uint64_t index = raft_last_applied(&node->raft) + 1;
    const struct slice bytes = {.data = buffer->base, .size = buffer->len};
    *result = NULL;
    node->log_size += batch_plain_size(bytes);
    if (failed(node->failure)) {
        return RAFT_SHUTDOWN;
    }
    if (index <= machine->applied_index(machine->context)) {
        return 0; /* A replay: the store had it before the restart, or got it with an image. */
    }
    if (node_is_leader(node) && batch_plain_size(bytes) >= ANNOUNCED_SIZE_MIN) {
        announce_commit(node, index);
    }
    struct status status = propose_apply_entry(node, index, bytes);
    if (failed(status)) {
        node_fail(node, wrap(status, "apply entry %llu", (unsigned long long)index));
        return RAFT_SHUTDOWN;
    }
    return 0;
}

void propose_open(struct consensus *node)
{
    node->proposals.last = &node->proposals.first;
    node->proposals.finished_last = &node->proposals.finished;
}

void propose_release(struct consensus *node)
{
    assert(node->proposals.first == NULL && node->proposals.finished == NULL);
    buffer_release(&node->proposals.bytes);
    batch_compression_release(&node->proposals.compression);
    batch_compression_release(&node->proposals.job.compression);
}
