/*
 * Reading a backup from the node part by part, and laying it out in files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "snapshot_fetch.h"

#include <errno.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "cli/cli_progress.h"
#include "pack_writer.h"
#include "protocol/methods.h"

#define PATIENCE_MS 600000U /* Without progress. */
#define END_SIZE_MAX                                                                               \
    (SNAPSHOT_FRONT_SIZE + (size_t)SNAPSHOT_PIECES_MAX * (STORED_NAME_SIZE + STORED_KEY_SIZE))

struct fetch {
    int fd;
    struct rpc_snapshot_read read;
    uint64_t work_ms;
    uint64_t deadline_ms;
    struct progress progress;
    struct pack_writer writer;
    /* A piece that is not yet complete. */
    struct buffer piece;
    /* The lead and the list. */
    struct buffer end;
};

static struct status take_pieces(struct fetch *fetch, struct slice bytes)
{
    struct status status = OK;
    buffer_append(&fetch->piece, bytes.data, bytes.size);
    struct slice rest = buffer_slice(&fetch->piece);
    while (!failed(status) && rest.size >= STORED_HEAD_SIZE &&
           rest.size >= stored_piece_size(rest.data)) {
        const struct slice piece = {rest.data, stored_piece_size(rest.data)};
        status = stored_piece_is_whole(piece)
                     ? pack_writer_add(&fetch->writer, piece)
                     : fail(STATUS_CORRUPT, "a piece of the backup has arrived damaged");
        rest = slice_after(rest, piece.size);
    }
    if (rest.size < fetch->piece.size) {
        buffer_consume(&fetch->piece, fetch->piece.size - rest.size);
    }
    return status;
}

static struct status take_bytes(struct fetch *fetch, const struct rpc_snapshot_part *part)
{
    size_t size = part->bytes.size;
    if (part->ready) {
        size = number_min(size, number_minus(part->lead_offset, fetch->read.offset));
    }
    const struct slice end = slice_after(part->bytes, size);
    if (fetch->end.size > END_SIZE_MAX || !buffer_try_append(&fetch->end, end.data, end.size)) {
        return fail(STATUS_NO_MEMORY, "keep the list of the backup's pieces");
    }
    return size == 0 ? OK : take_pieces(fetch, (struct slice){part->bytes.data, size});
}

static struct status take_part(struct fetch *fetch, const struct rpc_snapshot_part *part)
{
    if (part->work_ms > fetch->work_ms || part->bytes.size > 0) {
        fetch->work_ms = part->work_ms;
        fetch->deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    } else if (clock_monotonic_ms() > fetch->deadline_ms) {
        return fail(STATUS_TIMEOUT, "the node made no progress with the backup for %u minutes",
                    PATIENCE_MS / 60000U);
    }
    const struct status status = part->bytes.size > 0 ? take_bytes(fetch, part) : OK;
    fetch->read.offset += part->bytes.size;
    progress_measure(&fetch->progress, "Saving", part->walked_size, part->state_size);
    return status;
}

static struct status seek(int fd, off_t offset)
{
    return lseek(fd, offset, SEEK_SET) == offset ? OK : fail_errno(errno, "write the backup");
}

static struct status write_end(struct fetch *fetch, struct arena *arena)
{
    const struct slice end = buffer_slice(&fetch->end);
    struct snapshot_header header;
    struct slice lead = {.data = end.data};
    struct buffer front = {0};
    struct status status = snapshot_header_decode(end, arena, &header, &lead.size);
    if (!failed(status)) {
        status = pack_writer_finish(&fetch->writer);
    }
    if (!failed(status)) {
        status = backup_room_write(&fetch->writer.room, fetch->fd, slice_after(end, lead.size));
    }
    if (!failed(status)) {
        status = seek(fetch->fd, 0);
    }
    if (!failed(status)) {
        snapshot_front_encode(lead, fetch->writer.folder == NULL ? fetch->writer.total_size : 0,
                              &front);
        status = cmd_write_all(fetch->fd, buffer_slice(&front));
    }
    buffer_release(&front);
    return status;
}

static struct status tell_known(struct cli *cli, uint64_t id, const struct piece_index *pieces,
                                struct connection_error *error)
{
    struct buffer names = {0};
    struct status status = OK;
    for (size_t i = 0; !failed(status) && i < pieces->copy_count; i++) {
        if (!pieces->copies[i].is_damaged) {
            buffer_append(&names, pieces->copies[i].name, STORED_NAME_SIZE);
        }
        if (names.size == RPC_SNAPSHOT_PART_MAX ||
            (names.size > 0 && i + 1 == pieces->copy_count)) {
            const struct rpc_snapshot_known known = {id, buffer_slice(&names)};
            status = cli_try(cli, RPC_SNAPSHOT_KNOWN, &known, &(struct rpc_done){0}, error);
            buffer_clear(&names);
        }
    }
    buffer_release(&names);
    return status;
}

static struct status read_parts(struct cli *cli, struct fetch *fetch,
                                struct connection_error *error)
{
    struct status status = seek(fetch->fd, SNAPSHOT_FRONT_SIZE);
    for (bool is_whole = false; !is_whole && !failed(status);) {
        struct rpc_snapshot_part part = {0};
        status = cli_try(cli, RPC_SNAPSHOT_READ, &fetch->read, &part, error);
        if (!failed(status)) {
            status = take_part(fetch, &part);
        }
        is_whole = part.ready && fetch->read.offset >= part.size;
        arena_reset(&cli->arena);
    }
    if (!failed(status)) {
        status = write_end(fetch, &cli->arena);
    }
    progress_end(&fetch->progress);
    return status;
}

struct status snapshot_fetch(struct cli *cli, const struct rpc_snapshot_begun *begun,
                             const struct snapshot_target *target,
                             struct connection_error *call_error)
{
    const struct piece_index *pieces = target->pieces;
    struct fetch fetch = {
        .fd = target->fd,
        .read = {.id = begun->id},
        .deadline_ms = clock_monotonic_ms() + PATIENCE_MS,
        .writer = {.room = target->room,
                   .folder = pieces != NULL ? pieces->folder : NULL,
                   .fd = target->fd},
    };
    struct status status = pieces != NULL ? tell_known(cli, begun->id, pieces, call_error) : OK;
    if (!failed(status)) {
        status = read_parts(cli, &fetch, call_error);
    }
    pack_writer_release(&fetch.writer);
    buffer_release(&fetch.piece);
    buffer_release(&fetch.end);
    return status;
}
