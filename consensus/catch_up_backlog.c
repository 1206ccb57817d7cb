/*
 * How much of the log every member keeps in its backlog (backlog.h), so that any leader can send a returning member the
 * entries that it has missed. That costs what has changed, whereas a state transfer reads the whole store at both ends.
 *
 * A member copies the entries that it has applied only while another member is away or far behind, so a healthy cluster
 * writes nothing twice. An absence is noticed some seconds late, and the copying therefore begins with the oldest entry
 * that the log still has. It ends when all are back, and the files go with the next cut of the log. The oldest file goes
 * earlier when
 *
 *   - the files whose entries were cut from the log are larger than the machine allows. While a member catches up, they
 *     may be as large as the state, beyond which a new transfer is cheaper;
 *   - it is older than the machine allows; or
 *   - the disk has less free space than the machine wants.
 *
 * All files go with a command that removes something for good, and when this member's own log has a gap.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <sys/statvfs.h>

#include "base/clock.h"
#include "base/number.h"
#include "guard/raft_view.h"
#include "node.h"

/* A broken connection costs the member one file at most, and a start reads one. */
#define FILE_SIZE_MAX ((uint64_t)4 << 20U)
/* A file takes entries for this part of the age limit, so little goes before its time. */
#define FILE_AGE_SHARE 16U
/* The bytes that are copied in one turn of the loop, unless the log is about to be cut. */
#define COPY_STEP_SIZE ((uint64_t)2 << 20U)
#define TRIM_EVERY_MS 1000U
/* However small the state is, a member that catches up is kept so many times the log in memory. */
#define NEEDED_LOGS_MIN 16U

/* ---- Trimming ---- */

static struct machine_backlog_limits ask_limits(struct consensus *node)
{
    const struct machine *machine = &node->options.machine;
    struct kept_log *kept = &node->kept;
    if (machine->backlog_limits != NULL) {
        kept->limits = machine->backlog_limits(machine->context);
    }
    struct machine_backlog_limits limits = kept->limits;
    if (kept->is_needed) {
        uint64_t state_size = machine->size != NULL ? machine->size(machine->context) : 0;
        limits.size_max =
            number_max(state_size, (uint64_t)NEEDED_LOGS_MIN * node->options.catch_up_log_max);
    }
    return limits;
}

/* How large the backlog may be, for all that the disk cares. */
static uint64_t find_room(const struct consensus *node, uint64_t free_size_min)
{
    struct statvfs disk;
    if (statvfs(node->directory, &disk) != 0) {
        return 0;
    }
    return number_minus((uint64_t)disk.f_bavail * disk.f_frsize + node->kept.backlog.size,
                        free_size_min);
}

/* After the clock was set back, a file seems to be of the future, and its age is not known. */
static uint64_t age_ms(struct backlog_file file)
{
    uint64_t now_ms = clock_now_ms();
    return number_max(now_ms, file.begun_at_ms) - number_min(now_ms, file.begun_at_ms);
}

/* Bytes of the files whose entries all precede the snapshot. */
static uint64_t count_closed_size(const struct consensus *node)
{
    const struct backlog *backlog = &node->kept.backlog;
    uint64_t size = 0;
    for (size_t i = 0; i < backlog_file_count(backlog) &&
                       backlog_file_end(backlog, i) <= node->raft.log.snapshot.last_index;
         i++) {
        size += backlog_file_at(backlog, i).size;
    }
    return size;
}

static void trim(struct consensus *node)
{
    struct backlog *backlog = &node->kept.backlog;
    const struct machine_backlog_limits limits = ask_limits(node);
    const uint64_t room = find_room(node, limits.free_size_min);
    uint64_t closed_size = count_closed_size(node);
    while (backlog_file_count(backlog) > 0) {
        const struct backlog_file oldest = backlog_file_at(backlog, 0);
        if (closed_size <= limits.size_max && backlog->size <= room &&
            age_ms(oldest) < limits.age_max_ms) {
            break;
        }
        closed_size = number_minus(closed_size, oldest.size);
        backlog_remove_oldest(backlog);
    }
    node->kept.has_room = room > 0;
}

/* ---- Copying ---- */

static struct status copy_entry(struct consensus *node, const struct raft_entry *entry)
{
    struct backlog *backlog = &node->kept.backlog;
    if (backlog->is_writing) {
        const struct backlog_file newest =
            backlog_file_at(backlog, backlog_file_count(backlog) - 1);
        if (newest.size >= number_min(FILE_SIZE_MAX, node->options.snapshot_after_size) ||
            age_ms(newest) >= node->kept.limits.age_max_ms / FILE_AGE_SHARE) {
            backlog_end_file(backlog);
            trim(node); /* A burst of writes can fill a disk within a second. */
        }
    }
    size_t size = entry->type == RAFT_COMMAND ? entry->buf.len : 0;
    return backlog_append(backlog, (struct slice){.data = entry->buf.base, .size = size},
                          clock_now_ms());
}

static bool is_wanted(const struct consensus *node)
{
    const struct raft *raft = &node->raft;
    for (unsigned i = 0; node_is_leader(node) && i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        if (server->id != raft->id && server->role != RAFT_SPARE &&
            !node_peer_answers(node, server->id)) {
            return true;
        }
    }
    return node->kept.is_needed || node->kept.misses_member;
}

static void copy_some(struct consensus *node, uint64_t size_max)
{
    const struct raft *raft = &node->raft;
    struct backlog *backlog = &node->kept.backlog;
    if (backlog->next_index <= raft->log.offset) {
        backlog_clear(backlog, raft->log.offset + 1);
    }
    if (!is_wanted(node)) {
        return;
    }
    for (uint64_t size = 0;
         node->kept.has_room && size < size_max && backlog->next_index <= raft->last_applied;) {
        const struct raft_entry *entry = raft_view_entry(raft, backlog->next_index);
        if (entry == NULL) {
            return;
        }
        struct status status = copy_entry(node, entry);
        if (failed(status)) {
            node->kept.has_room = false;
            backlog_clear(backlog, raft->last_applied + 1);
            catch_up_say(node, 0, wrap(status, "the backlog is given up").message);
        }
        size += BACKLOG_HEADER_SIZE + entry->buf.len;
    }
}

void catch_up_backlog_copy(struct consensus *node)
{
    copy_some(node, UINT64_MAX);
}

void catch_up_backlog_end(struct consensus *node, uint64_t index)
{
    backlog_clear(&node->kept.backlog, number_max(node->kept.backlog.next_index, index + 1));
}

void catch_up_backlog_turn(struct consensus *node)
{
    const struct machine *machine = &node->options.machine;
    /* The pieces need room for a second store, and will leave a gap in this node's log anyway. */
    if (node->images.fetching && node->images.request.kind == PEER_PIECES) {
        catch_up_backlog_end(node, 0);
    }
    if (node_now_ms(node) >= node->kept.trim_at_ms) {
        node->kept.trim_at_ms = node_now_ms(node) + TRIM_EVERY_MS;
        trim(node);
        node->kept.misses_member =
            machine->misses_member != NULL && machine->misses_member(machine->context);
        if (node->kept.has_room) {
            backlog_keep_place(&node->kept.backlog, clock_now_ms());
        }
    }
    copy_some(node, COPY_STEP_SIZE);
}

/* ---- For the peer network ---- */

/* What follows the snapshot is left to libraft, which would send it again. */
int catch_up_backlog_open_part(void *context, uint64_t node_id, uint64_t applied_index,
                               uint64_t *size)
{
    struct consensus *node = context;
    uint64_t last_index = number_max(node->raft.log.snapshot.last_index, applied_index + 1);
    int fd = -1;
    struct status status =
        backlog_open_part(&node->kept.backlog, applied_index, last_index, &fd, size);
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        catch_up_say(node, node_id, wrap(status, "the backlog is given up").message);
        catch_up_backlog_end(node, 0);
    }
    if (node_is_leader(node)) {
        node_peer_of(node, node_id)->backlog_index = failed(status) ? 0 : applied_index;
    }
    return fd;
}

/* ---- Opening and closing ---- */

void catch_up_backlog_open(struct consensus *node)
{
    const struct machine *machine = &node->options.machine;
    struct backlog *backlog = &node->kept.backlog;
    node->kept.limits.age_max_ms = UINT64_MAX;
    backlog_open(backlog, node->directory);
    if (backlog->next_index == 0) { /* The log may still have entries that have ended a backlog. */
        backlog->next_index = machine->applied_index(machine->context) + 1;
    }
    trim(node);
    backlog->loop = node->options.loop;
}

void catch_up_backlog_close(struct consensus *node)
{
    struct backlog *backlog = &node->kept.backlog;
    /* A node that has stopped for want of room must not wait for the room that its own backlog takes. */
    if (node->failure.code == STATUS_FULL) {
        backlog->loop = NULL;
        backlog_clear(backlog, 0);
    }
    backlog_close(backlog);
}
