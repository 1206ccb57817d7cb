/*
 * What a leader keeps for members that catch up (catch_up.c has the follower's end).
 *
 * It keeps the log that they will need after their state transfer: otherwise a transfer whose end takes
 * longer than the log between two snapshots would end in need of the next one, for ever. Members that
 * are too old for pieces all get one image (image_spool.h). libraft has that log in memory, so it is
 * bounded. Once half of it is used, the rate limit is lifted, and the log is copied to the backlog
 * (backlog.h), which then stands in for what is cut. A backlog that outgrows the state is given up,
 * since a new transfer is cheaper.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "guard/raft_view.h"
#include "node.h"
#include "peers/image_bytes.h"

#define LOG_MAX_DEFAULT ((size_t)256 << 20U)
/* A follower that was silent for longer has the log cut before its eyes: it gets another image. */
#define PATIENCE_MS 30000U
/* How often a log that is held is looked at. One that the next entry would cut is looked at in every
 * turn, since a member may return and begin its image before that entry. */
#define LOOK_EVERY_MS 100U
/* However small the state is, the backlog may be so many times the log in memory. */
#define BACKLOG_LOGS_MIN 16U

/* ---- Who needs the log ---- */

/* Would a cut of the log behind `index` leave this follower, which lives, without the entries that it
 * needs next? */
static bool needs_log(const struct consensus *node, unsigned server, raft_index index)
{
    const struct raft *raft = &node->raft;
    const struct raft_server *row = &raft->configuration.servers[server];
    const struct node_peer *peer = node_peer_find(node, row->id);
    bool lives =
        peer != NULL && peer->heard && node_listened_ms(node) - peer->heard_ms < PATIENCE_MS;
    bool replicates = row->role != RAFT_SPARE || row->id == raft->leader_state.promotee_id;
    return row->id != raft->id && replicates && lives &&
           raft->leader_state.progress[server].match_index < index;
}

static bool somebody_needs_log(const struct consensus *node)
{
    const struct raft *raft = &node->raft;
    unsigned trailing = snapshot_trailing_count(node);
    raft_index cut = raft->last_applied > trailing ? raft->last_applied - trailing : 0;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (needs_log(node, i, cut)) {
            return true;
        }
    }
    return false;
}

/* ---- The backlog ---- */

static void drop_backlog(struct consensus *node)
{
    if (node->kept.backlog.is_open) {
        backlog_close(&node->kept.backlog);
        image_bytes_remove(node->options.loop, node->kept.path);
    }
}

static void give_up_backlog(struct consensus *node, struct status reason)
{
    drop_backlog(node);
    node->kept.gave_up = true;
    catch_up_say(node, 0, wrap(reason, "the backlog is given up").message);
}

static void begin_backlog(struct consensus *node)
{
    const struct raft *raft = &node->raft;
    raft_index first = raft_view_last(raft) + 1 - raft_view_count(raft);
    node->kept.image_version = raft->log.snapshot.last_index;
    node->kept.backlog_plain_size = 0;
    struct status status = backlog_create(&node->kept.backlog, node->kept.path, first);
    if (failed(status)) {
        give_up_backlog(node, status);
    }
}

static struct status copy_entry(struct consensus *node)
{
    struct backlog *backlog = &node->kept.backlog;
    const struct raft_entry *entry = raft_view_entry(&node->raft, backlog->next_index);
    if (entry == NULL) {
        return fail(STATUS_NOT_FOUND, "entry %llu is no longer in memory",
                    (unsigned long long)backlog->next_index);
    }
    size_t size = entry->type == RAFT_COMMAND ? entry->buf.len : 0;
    node->kept.backlog_plain_size += BACKLOG_HEADER_SIZE + node_plain_size(entry);
    return backlog_append(backlog, (struct slice){.data = entry->buf.base, .size = size});
}

static bool has_outgrown_state(const struct consensus *node)
{
    const struct machine *machine = &node->options.machine;
    uint64_t size = node->kept.backlog_plain_size;
    return size / BACKLOG_LOGS_MIN > node->options.catch_up_log_max &&
           (machine->size == NULL || size > machine->size(machine->context));
}

bool catch_up_has_to_copy(const struct consensus *node)
{
    const struct backlog *backlog = &node->kept.backlog;
    return backlog->is_open && backlog->next_index <= node->raft.last_applied;
}

/* Copy applied entries, until the backlog has grown by about `size`. */
static void copy_entries(struct consensus *node, uint64_t size)
{
    const struct backlog *backlog = &node->kept.backlog;
    uint64_t before = backlog->size;
    while (catch_up_has_to_copy(node) && backlog->size - before < size) {
        struct status status = has_outgrown_state(node)
                                   ? fail(STATUS_FULL, "uncompressed, it is larger than the state")
                                   : copy_entry(node);
        if (failed(status)) {
            give_up_backlog(node, status);
        }
    }
}

/* ---- Holding and cutting the log ---- */

static void hurry(struct consensus *node, bool hurries)
{
    if (node->kept.hurries == hurries || !node->peers_open ||
        node->options.catch_up_rate_max == 0) {
        return;
    }
    node->kept.hurries = hurries;
    peers_set_image_rate(node->peers, hurries ? 0 : node->options.catch_up_rate_max);
    catch_up_say(node, 0,
                 hurries ? "catchup_rate_max_mib is lifted: the log that is kept for a member has "
                           "reached half of catchup_log_max_mib"
                         : "catchup_rate_max_mib applies again");
}

static void look_at_followers(struct consensus *node, bool is_due)
{
    struct kept_log *kept = &node->kept;
    uint64_t now_ms = node_now_ms(node);
    if (!node_is_leader(node) || (!is_due && !kept->backlog.is_open)) {
        kept->is_needed = false;
        kept->look_at_ms = 0;
    } else if (now_ms >= kept->look_at_ms) {
        kept->is_needed = somebody_needs_log(node);
        kept->look_at_ms = kept->is_needed ? now_ms + LOOK_EVERY_MS : 0;
    }
}

bool catch_up_holds_log(struct consensus *node, bool is_due)
{
    struct kept_log *kept = &node->kept;
    size_t size_max = node->options.catch_up_log_max;
    look_at_followers(node, is_due);
    bool is_half_full = kept->is_needed && node->log_size >= size_max / 2;
    if (!kept->is_needed) {
        drop_backlog(node);
    } else if (is_half_full && !kept->backlog.is_open && !kept->gave_up) {
        begin_backlog(node);
    }
    copy_entries(node, CATCH_UP_STEP_SIZE);
    hurry(node, is_half_full || kept->backlog.is_open);
    return kept->is_needed && (node->log_size < size_max || catch_up_has_to_copy(node));
}

void catch_up_before_cut(struct consensus *node)
{
    copy_entries(node, UINT64_MAX); /* Only those of this turn: else the log would be held. */
    if (node->kept.is_needed && !node->kept.backlog.is_open) {
        catch_up_say(node, 0,
                     "a node does not catch up with what is written: the log is cut, and it will "
                     "need another state transfer (catchup_log_max_mib)");
    }
    node->kept.gave_up = false;
}

/* ---- For the peer network ---- */

uint64_t catch_up_image_version(void *context, uint64_t needed_index)
{
    const struct consensus *node = context;
    const struct kept_log *kept = &node->kept;
    bool is_continued = kept->backlog.is_open && needed_index <= kept->image_version;
    return is_continued ? kept->image_version : node->raft.log.snapshot.last_index;
}

struct status catch_up_image_open(void *context, uint64_t version, const atomic_bool *cancelled,
                                  int *fd)
{
    const struct consensus *node = context;
    return image_spool_get(node->spool, version, cancelled, fd);
}

int catch_up_backlog_open(void *context, uint64_t applied_index, uint64_t *size)
{
    const struct consensus *node = context;
    uint64_t offset = 0;
    if (!backlog_find(&node->kept.backlog, applied_index, &offset)) {
        return -1;
    }
    int fd = open(node->kept.path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd >= 0 && lseek(fd, (off_t)offset, SEEK_SET) < 0) {
        (void)close(fd);
        return -1;
    }
    *size = node->kept.backlog.size - offset;
    return fd;
}

void catch_up_leader_open(struct consensus *node)
{
    char gone[NODE_PATH_SIZE + sizeof IMAGE_GONE_SUFFIX];
    (void)snprintf(node->kept.path, sizeof node->kept.path, "%s/backlog", node->directory);
    (void)snprintf(gone, sizeof gone, "%s" IMAGE_GONE_SUFFIX, node->kept.path);
    (void)unlink(node->kept.path);
    (void)unlink(gone);
    if (node->options.catch_up_log_max == 0) {
        node->options.catch_up_log_max = LOG_MAX_DEFAULT;
    }
}

void catch_up_leader_close(struct consensus *node)
{
    if (node->kept.backlog.is_open) {
        backlog_close(&node->kept.backlog);
        (void)unlink(node->kept.path);
    }
}
