/*
 * How a node that is too far behind catches up.
 *
 *     leader: InstallSnapshot(manifest) ----> follower: held
 *                                             fetch the state to a file     (crash: what is there
 *                                                 of it is the beginning of the next attempt)
 *                                             machine.image_install         (crash: the store is
 *                                                 ahead of the log, which is harmless: what it
 *                                                 applies again is skipped)
 *                                             now libraft gets the message, the log is replaced
 *                                             (crash: old log or new one, the store fits both)
 *
 * The leader sends the pieces that the file lacks.
 * The follower tries again by itself, as long as the same leader leads; a new leader makes an offer of
 * its own. If the leader still has the entries that follow the follower's state, in its backlog
 * (catch_up_backlog.c), it sends those instead, a file with each fetch. They are committed, so they go straight to the machine,
 * which is then ahead of the log as after a state transfer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/back_off.h"
#include "base/fault.h"
#include "guard/raft_view.h"
#include "node.h"
#include "peers/image_file.h"

#define RETRY_MIN_MS 500U
#define RETRY_MAX_MS 5000U
/* Each attempt reads a whole store. After so many failures in a row, a pause is at least as long as the attempt. */
#define FAILURES_UNTIL_REST 3U
/* How long files that serve nobody wait for somebody to come back. */
#define KEEP_FILES_MS 300000U

static uint64_t machine_index(const struct consensus *node)
{
    const struct machine *machine = &node->options.machine;
    return machine->applied_index(machine->context);
}

void catch_up_say(void *context, uint64_t node_id, const char *words)
{
    const struct consensus *node = context;
    if (node->options.on_notice != NULL) {
        node->options.on_notice(node->options.context, node_id, words);
    }
}

/* ---- The offer ---- */

static void retry_later(struct consensus *node)
{
    struct images *images = &node->images;
    images->pause_ms = back_off_next(images->pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
    images->retry_at_ms = node_now_ms(node) + images->pause_ms;
}

static void retry_after_failure(struct consensus *node, struct status reason)
{
    struct images *images = &node->images;
    struct peer_attempts *attempts = &images->request.attempts;
    const uint64_t attempt_ms = node_now_ms(node) - images->began_at_ms;
    catch_up_say(node, images->message.raft.server_id, reason.message);
    retry_later(node);
    if (reason.code == STATUS_BUSY) { /* The leader serves others first. */
        return;
    }
    attempts->failure = reason;
    if (++attempts->failure_count >= FAILURES_UNTIL_REST && attempt_ms > images->pause_ms) {
        images->retry_at_ms = node_now_ms(node) + attempt_ms;
    }
}

static void remove_parts(struct consensus *node)
{
    image_file_remove(node->options.loop, node->images.backlog_path);
    image_file_remove(node->options.loop, node->images.pieces_path);
}

static void drop_offer(struct consensus *node)
{
    node->images.is_fetched = false;
    if (node->images.held) {
        node->images.held = false;
        raft_wire_release(&node->images.message);
    }
}

static struct status install(struct consensus *node)
{
    const struct raft_install_snapshot *offer = &node->images.message.raft.install_snapshot;
    const struct machine *machine = &node->options.machine;
    struct slice manifest = {.data = offer->data.base, .size = offer->data.len};
    uint64_t began_us = uv_hrtime() / 1000U;
    struct status status =
        machine->image_install(machine->context, node->images.pieces_path, manifest);
    uint64_t for_us = uv_hrtime() / 1000U - began_us;
    node->install_time_us_max =
        for_us > node->install_time_us_max ? for_us : node->install_time_us_max;
    if (failed(status)) {
        return status;
    }
    if (machine_index(node) < offer->last_index) {
        return fail(STATUS_CORRUPT, "the image ends at entry %llu, %llu was promised",
                    (unsigned long long)machine_index(node), offer->last_index);
    }
    return OK;
}

/* Will libraft answer this offer without installing anything? */
static bool is_needless(const struct consensus *node, const struct raft_install_snapshot *offer)
{
    const struct raft *raft = &node->raft;
    raft_term term = raft_view_term(raft, offer->last_index);
    return offer->term < raft->current_term || raft->log.snapshot.last_index >= offer->last_index ||
           (term != 0 && term >= offer->last_term) || machine_index(node) >= offer->last_index;
}

/* libraft may replace the log for this offer. What came by a backlog is not yet on the disk. */
static void pass_message(struct consensus *node, struct raft_wire_message *message)
{
    const struct machine *machine = &node->options.machine;
    raft_index index = message->raft.install_snapshot.last_index;
    struct buffer manifest = {0};
    struct status status = OK;
    if (node->raft.log.snapshot.last_index < index && machine_index(node) >= index) {
        status = machine->snapshot(machine->context, machine_index(node), &manifest);
    }
    buffer_release(&manifest);
    if (failed(status)) {
        catch_up_say(node, 0, status.message);
        raft_wire_release(message); /* It will be offered again. */
    } else {
        node_io_pass(node, message);
    }
}

static void pass_offer(struct consensus *node)
{
    struct images *images = &node->images;
    images->held = false;
    images->message.raft.server_address = images->address;
    pass_message(node, &images->message);
}

/* ---- Applying a backlog ---- */

static void end_backlog(struct consensus *node, struct status status)
{
    struct images *images = &node->images;
    backlog_reader_close(&images->backlog);
    image_file_remove(node->options.loop, images->backlog_path);
    images->distrusts_backlog = status.code == STATUS_CORRUPT;
    if (failed(status)) {
        catch_up_say(node, 0, status.message);
        retry_later(node);
        return;
    }
    images->request.attempts = (struct peer_attempts){0};
    images->pause_ms = 0;
    if (images->held && is_needless(node, &images->message.raft.install_snapshot)) {
        pass_offer(node);
    }
}

static struct status apply_entry(struct consensus *node, uint64_t index, struct slice entry)
{
    const struct machine *machine = &node->options.machine;
    if (index <= machine_index(node)) {
        return OK;
    }
    if (index != machine_index(node) + 1) {
        return fail(STATUS_CORRUPT, "the backlog lacks entry %llu",
                    (unsigned long long)machine_index(node) + 1);
    }
    node->lags.taken_size += entry.size;
    struct status status = entry.size == 0 ? machine->apply(machine->context, index, NULL, 0, NULL)
                                           : propose_apply_entry(node, index, entry);
    if (failed(status)) {
        node_fail(node, wrap(status, "apply entry %llu", (unsigned long long)index));
    }
    return status;
}

static bool can_apply(const struct consensus *node)
{
    return node->images.backlog.is_open && !failed(node_room(node, true));
}

static void apply_some(struct consensus *node)
{
    struct backlog_reader *reader = &node->images.backlog;
    size_t size = 0;
    while (can_apply(node) && size < CATCH_UP_STEP_SIZE) {
        uint64_t index = 0;
        struct slice entry = {0};
        struct status status = backlog_read(reader, &index, &entry);
        size += BACKLOG_HEADER_SIZE + batch_plain_size(entry);
        if (status.code == STATUS_NOT_FOUND) {
            end_backlog(node, OK);
            return;
        }
        status = failed(status) ? status : apply_entry(node, index, entry);
        if (failed(status)) {
            end_backlog(node, status);
        }
    }
}

static void begin_backlog(struct consensus *node)
{
    struct status status = backlog_reader_open(&node->images.backlog, node->images.backlog_path);
    if (failed(status)) {
        end_backlog(node, status);
    }
}

/* ---- Fetching ---- */

static void on_whole(struct consensus *node)
{
    struct images *images = &node->images;
    uint64_t node_id = images->message.raft.server_id;
    fault_step(FAULT_IMAGE_FETCHED);
    struct status status = install(node);
    fault_step(FAULT_IMAGE_INSTALLED);
    images->is_fetched = status.code == STATUS_BUSY;
    if (images->is_fetched) { /* The old state is being read, as for a backup. */
        retry_later(node);
        return;
    }
    if (failed(status)) {
        /* Pieces stay: the next attempt surveys them, and mends what differs. */
        retry_after_failure(node, status);
        return;
    }
    remove_parts(node);
    char words[80];
    (void)snprintf(words, sizeof words, "the state is installed, within %llu ms",
                   (unsigned long long)node->install_time_us_max / 1000U);
    node->snapshots_installed++;
    node->lags.own = (struct lag_meter){0};
    images->distrusts_backlog = false;
    catch_up_say(node, node_id, words);
    pass_offer(node);
}

static void on_fetched(struct peer_image *image, struct status status)
{
    struct consensus *node = image->context;
    struct images *images = &node->images;
    images->fetching = false;
    images->used_at_ms = node_now_ms(node);
    if (node->raft_closing || failed(node->failure)) {
        drop_offer(node);
    } else if (!images->held) {
        return; /* Another leader's time has come. */
    } else if (images->superseded) {
        retry_later(node);
    } else if (failed(status)) {
        retry_after_failure(node, status);
    } else if (is_needless(node, &images->message.raft.install_snapshot)) {
        remove_parts(node); /* The log has come to it meanwhile. */
        drop_offer(node);
    } else if (image->kind == PEER_BACKLOG) {
        begin_backlog(node);
    } else {
        on_whole(node);
    }
}

static void fetch(struct consensus *node)
{
    struct images *images = &node->images;
    images->request = (struct peer_image){
        .context = node,
        .pieces_path = images->pieces_path,
        .backlog_path = images->backlog_path,
        .attempts = images->request.attempts,
        .applied_index = machine_index(node),
        .needed_index =
            images->distrusts_backlog ? 0 : images->message.raft.install_snapshot.last_index};
    images->superseded = false;
    images->began_at_ms = node_now_ms(node);
    struct status status =
        peer_image_fetch(node->peers, &images->request, images->message.raft.server_id, on_fetched);
    images->fetching = !failed(status);
    if (failed(status)) {
        retry_after_failure(node, status);
    }
}

void catch_up_offered(struct consensus *node, struct raft_wire_message *message)
{
    struct images *images = &node->images;
    const struct raft_install_snapshot *offer = &message->raft.install_snapshot;
    bool is_newer = !images->held || offer->term > images->message.raft.install_snapshot.term;
    if (is_needless(node, offer)) {
        pass_message(node, message);
        return;
    }
    if (!is_newer) {
        raft_wire_release(message); /* That one is being fetched. */
        return;
    }
    drop_offer(node);
    images->message = *message;
    images->held = true;
    images->request.attempts = (struct peer_attempts){0};
    images->pause_ms = 0;
    images->retry_at_ms = 0;
    (void)snprintf(images->address, sizeof images->address, "%s", message->raft.server_address);
    if (images->fetching) { /* Of an earlier leader. */
        images->superseded = true;
        peer_image_cancel(&images->request);
    } else if (!images->backlog.is_open) {
        fetch(node);
    }
}

/* ---- By the clock ---- */

static void clean_files(struct consensus *node)
{
    struct images *images = &node->images;
    struct peer_transfer transfers[PEER_TRANSFERS_MAX];
    uint64_t now_ms = node_now_ms(node);
    /* A node that has restarted learns only from a leader whether it still needs its part. */
    if (images->held || node->event.leader_id == 0 || images->backlog.is_open ||
        node->kept.is_needed || peers_transfers(node->peers, transfers) > 0) {
        images->used_at_ms = now_ms;
        images->cleaned = false;
    } else if (!images->cleaned && now_ms - images->used_at_ms >= KEEP_FILES_MS) {
        images->cleaned = true;
        remove_parts(node);
    }
}

void catch_up_turn(struct consensus *node)
{
    struct images *images = &node->images;
    catch_up_backlog_turn(node);
    apply_some(node);
    bool waits = images->held && !images->fetching && !images->backlog.is_open;
    bool is_due = waits && node_now_ms(node) >= images->retry_at_ms;
    if (waits && is_needless(node, &images->message.raft.install_snapshot)) {
        drop_offer(node);
    } else if (is_due && images->is_fetched) {
        on_whole(node);
    } else if (is_due) {
        fetch(node);
    }
    catch_up_failures_turn(node);
    clean_files(node);
}

bool catch_up_is_busy(const struct consensus *node)
{
    return can_apply(node);
}

/* A received backlog is never continued. Nor are the images and their spool, which a release up to
 * 0.8.0 may have left. */
static void remove_leftovers(const struct consensus *node)
{
    DIR *folder = opendir(node->directory);
    if (folder == NULL) {
        return;
    }
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        if (strncmp(entry->d_name, "image", strlen("image")) == 0) {
            (void)unlinkat(dirfd(folder), entry->d_name, 0);
        }
    }
    (void)closedir(folder);
}

void catch_up_open(struct consensus *node)
{
    struct images *images = &node->images;
    char gone[NODE_PATH_SIZE + sizeof IMAGE_GONE_SUFFIX];
    remove_leftovers(node);
    (void)snprintf(images->backlog_path, sizeof images->backlog_path, "%s/image.part",
                   node->directory);
    (void)snprintf(images->pieces_path, sizeof images->pieces_path, "%s/state.part",
                   node->directory);
    (void)snprintf(gone, sizeof gone, "%s" IMAGE_GONE_SUFFIX, images->pieces_path);
    (void)unlink(gone);
    images->used_at_ms = node_now_ms(node);
    catch_up_leader_open(node);
    node->lags.is_filling = node->options.machine.applied_index(node->options.machine.context) == 0;
    catch_up_backlog_open(node);
}

void catch_up_close(struct consensus *node)
{
    drop_offer(node);
    backlog_reader_close(&node->images.backlog);
    catch_up_backlog_close(node);
}
