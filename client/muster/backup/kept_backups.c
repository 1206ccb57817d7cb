/*
 * Listing a folder's backups from their headers, read_back_log.h and copy_ledger.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "kept_backups.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/number.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "copy_ledger.h"
#include "protocol/methods.h"
#include "read_back_log.h"
#include "snapshot_folder.h"

/* A file's name may be any bytes, but a message takes only UTF-8. */
static struct slice copy_text(struct arena *arena, struct slice bytes)
{
    const size_t size = number_min(bytes.size, RPC_HOST_TEXT_SIZE_MAX);
    char *text = arena_alloc(arena, size + 1, 1);
    memcpy(text, bytes.data, size);
    typed_text_blank(text, size);
    return (struct slice){text, size};
}

static struct slice name_state(bool is_damaged, uint64_t read_back_at_ms)
{
    if (is_damaged) {
        return slice_of("damaged");
    }
    return slice_of(read_back_at_ms != 0 ? "good" : "unread");
}

static struct rpc_kept_backup describe_entry(const char *folder, const struct snapshot_entry *entry,
                                             struct arena *arena)
{
    struct rpc_kept_backup row = {.name = copy_text(arena, slice_of(entry->name))};
    struct read_back_log log;
    if (!entry->has_header) {
        /* A file that may not be read belongs to the user of another host. */
        row.state = name_state(access(entry->path, R_OK) == 0, 0);
        return row;
    }
    read_back_log_open(folder, entry->header.piece_folder, &log);
    const struct read_back read = read_back_log_find(&log, entry->inode, entry->header.taken_at_ms);
    read_back_log_close(&log);
    row.node = entry->header.node;
    row.taken_at_ms = entry->header.taken_at_ms;
    row.read_back_at_ms = read.at_ms;
    row.state = name_state(read_back_is_damaged(read), read.at_ms);
    return row;
}

static struct rpc_kept_backup describe_copy(const struct kept_copy *copy, struct arena *arena)
{
    return (struct rpc_kept_backup){
        .copied_to = copy_text(arena, copy->destination),
        .name = copy_text(arena, copy->name),
        .node = copy->node,
        .taken_at_ms = copy->taken_at_ms,
        .read_back_at_ms = copy->read_back_at_ms,
        .state = name_state(copy->is_damaged, copy->read_back_at_ms),
    };
}

/* A backup comes before its copies. One whose time is unknown comes first, so that a shortened list has it. */
static int order_by_age(const void *left, const void *right)
{
    const struct rpc_kept_backup *one = left;
    const struct rpc_kept_backup *other = right;
    if (one->taken_at_ms != other->taken_at_ms) {
        return number_compare(other->taken_at_ms - 1, one->taken_at_ms - 1);
    }
    const int order = slice_compare(one->copied_to, other->copied_to);
    return order != 0 ? order : slice_compare(one->name, other->name);
}

struct status kept_backups_list(const char *folder, struct arena *arena,
                                union list_of_rpc_kept_backup *out)
{
    char absolute[PATH_MAX];
    struct codec_list entries = {0};
    struct codec_list copies = {0};
    struct status status = snapshot_folder_list(folder, arena, &entries);
    if (!failed(status)) {
        status = copy_ledger_list(folder, arena, &copies);
    }
    if (failed(status)) {
        return status;
    }
    const struct slice place =
        copy_text(arena, slice_of(realpath(folder, absolute) != NULL ? absolute : folder));
    const size_t count = entries.count + copies.count;
    struct rpc_kept_backup *rows = arena_alloc(arena, count + 1, sizeof *rows);
    for (size_t i = 0; i < entries.count; i++) {
        rows[i] = describe_entry(folder, (const struct snapshot_entry *)entries.items + i, arena);
        rows[i].folder = place;
    }
    for (size_t i = 0; i < copies.count; i++) {
        rows[entries.count + i] = describe_copy((const struct kept_copy *)copies.items + i, arena);
    }
    qsort(rows, count, sizeof *rows, order_by_age);
    *out = (union list_of_rpc_kept_backup){.items = rows, .count = count};
    return OK;
}

/* Drop the oldest rows, but those of damaged backups last, so that the node can warn of them. */
static void shorten(struct rpc_kept_backups *kept)
{
    struct rpc_kept_backup *rows = kept->backups.items;
    size_t *count = &kept->backups.count;
    kept->left_out = number_minus(*count, RPC_HOST_BACKUPS_MAX);
    for (size_t i = *count; i-- > 0 && *count > RPC_HOST_BACKUPS_MAX;) {
        if (!slice_is(rows[i].state, KEPT_STATE_DAMAGED)) {
            --*count;
            memmove(&rows[i], &rows[i + 1], (*count - i) * sizeof *rows);
        }
    }
    *count = number_min(*count, RPC_HOST_BACKUPS_MAX);
}

void kept_backups_report(struct cli *cli, const char *folder)
{
    struct rpc_kept_backups kept = {0};
    struct rpc_done done;
    struct connection_error error;
    /* The folder of a tool on another machine is not the node's. */
    if (cli->connect.address != NULL) {
        return;
    }
    /* A folder that cannot be listed keeps nothing that anybody could use. */
    (void)failed(kept_backups_list(folder, &cli->arena, &kept.backups));
    shorten(&kept);
    (void)failed(cli_try(cli, RPC_BACKUP_REPORT, &kept, &done, &error));
}
