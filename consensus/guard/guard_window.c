/*
 * The window of rule LOGBYTES: how many bytes of entries may be on their way to one follower.
 *
 * libraft has no flow control. While it probes for the end of a follower's log, it sends all the rest with every
 * heartbeat, and afterwards it sends as fast as the connection takes bytes. On a slow line the copies crowd out everything
 * else, and heartbeats wait behind megabytes.
 *
 * So a probe carries only small entries, and the others wait until the follower has confirmed the place. From then on a
 * window limits what is not acknowledged. One message at a time is timed. If its acknowledgement takes more than half an
 * election time-out, the window is halved. If it is quicker, and the window has held entries back, the window is doubled.
 * A fast line thus reaches the largest window in seven round trips, and a slow one never has much of a queue.
 *
 * Sizes are those on the wire. They are shares of the largest message, so that the simulation's small entries meet them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "guard_parts.h"

#include "base/number.h"
#include "raft_view.h"

/* libraft's states of a follower's progress, which <raft.h> does not name. */
#define PROGRESS_PROBE 0U
#define PROGRESS_PIPELINE 1U

#define PROBE_SHARE 1024U     /* 4 KiB, repeated with each heartbeat: a sixth of 2 Mbit/s. */
#define WINDOW_MIN_SHARE 32U  /* 128 KiB: half a second at 2 Mbit/s. */
#define WINDOW_MAX_MESSAGES 4 /* 16 MiB: half of what the peer network queues. */

static size_t size_min(const struct guard *guard)
{
    return guard->options.message_size_max / WINDOW_MIN_SHARE;
}

/* NULL unless this node leads that server. */
static struct raft_progress *find_progress(const struct guard *guard, raft_id id)
{
    const struct raft *raft = guard->raft;
    unsigned server = raft_view_server(raft, id);
    bool leads = raft->state == RAFT_LEADER && server < raft->configuration.n;
    return leads ? &raft->leader_state.progress[server] : NULL;
}

/* A window belongs to a place in the configuration, and begins anew when the server there or the term changes. */
static struct guard_window *get_window(struct guard *guard, raft_id id)
{
    const struct raft *raft = guard->raft;
    struct guard_window *window = &guard->windows[raft_view_server(raft, id) % CONSENSUS_NODES_MAX];
    if (window->id != id || window->term != raft->current_term) {
        *window =
            (struct guard_window){.id = id, .term = raft->current_term, .size = size_min(guard)};
    }
    return window;
}

/* How many of the first `count` entries have at most `size_max` bytes together. */
static unsigned count_fitting(const struct raft_entry *entries, unsigned count, size_t size_max)
{
    size_t size = 0;
    for (unsigned i = 0; i < count; i++) {
        size += entries[i].buf.len;
        if (size > size_max) {
            return i;
        }
    }
    return count;
}

unsigned guard_window_take(struct guard *guard, const struct raft_message *message, unsigned count)
{
    const struct raft_append_entries *append = &message->append_entries;
    const struct raft_progress *progress = find_progress(guard, message->server_id);
    if (progress == NULL || count == 0) {
        return count;
    }
    if (progress->state != PROGRESS_PIPELINE) {
        return count_fitting(append->entries, count, guard->options.message_size_max / PROBE_SHARE);
    }
    struct guard_window *window = get_window(guard, message->server_id);
    unsigned taken = 0;
    if (raft_view_size(guard->raft, progress->match_index, append->prev_log_index) < window->size) {
        /* With two messages on their way, the line does not idle while one is acknowledged. */
        taken = count_fitting(append->entries, count, window->size / 2);
        taken = taken > 0 ? taken : 1;
    }
    if (taken > 0 && (window->timed_index == 0 || window->timed_index > append->prev_log_index)) {
        window->timed_index = append->prev_log_index + taken;
        window->timed_at_ms = guard->below->time(guard->below);
        window->was_full = false;
    }
    window->was_full = window->was_full || taken < count;
    return taken;
}

bool guard_window_needs_heartbeat(struct guard *guard, raft_id id)
{
    const struct raft_progress *progress = find_progress(guard, id);
    return progress == NULL ||
           guard->below->time(guard->below) - progress->last_send >= guard->raft->heartbeat_timeout;
}

void guard_window_on_result(struct guard *guard, const struct raft_message *message)
{
    const struct raft_append_entries_result *result = &message->append_entries_result;
    struct raft_progress *progress = find_progress(guard, message->server_id);
    if (progress == NULL || result->rejected != 0) {
        return;
    }
    /* libraft ends probing only when a follower has more than ever before, which an empty probe cannot bring about. A
     * follower may even have less, as when its virtual machine was set back. */
    if (progress->state == PROGRESS_PROBE && result->last_log_index + 1 >= progress->next_index &&
        result->last_log_index <= progress->match_index) {
        progress->match_index = result->last_log_index;
        progress->next_index = result->last_log_index + 1;
        progress->state = PROGRESS_PIPELINE;
    }
    struct guard_window *window = get_window(guard, message->server_id);
    if (window->timed_index == 0 || result->last_log_index < window->timed_index) {
        return;
    }
    window->timed_index = 0;
    if (guard->below->time(guard->below) - window->timed_at_ms >
        guard->raft->election_timeout / 2) {
        window->size = number_max(window->size / 2, size_min(guard));
    } else if (window->was_full) {
        window->size =
            number_min(window->size * 2, WINDOW_MAX_MESSAGES * guard->options.message_size_max);
    }
}

size_t guard_window_size(const struct guard *guard, raft_id id)
{
    const struct raft *raft = guard->raft;
    const struct guard_window *window =
        &guard->windows[raft_view_server(raft, id) % CONSENSUS_NODES_MAX];
    return window->id == id && window->term == raft->current_term ? window->size : size_min(guard);
}
