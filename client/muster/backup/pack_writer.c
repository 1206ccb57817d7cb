/*
 * Writing packs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "pack_writer.h"

#include <stdio.h>

#include "base/random.h"
#include "piece_index.h"

/* A store of 16 GiB makes 500 files, and an interruption loses a few seconds. */
#define PACK_FULL_SIZE (UINT64_C(32) << 20U)

static struct status begin_file(struct pack_writer *writer)
{
    char name[PACK_NAME_SIZE];
    char path[PATH_MAX];
    pack_name_format(random_u64(), name);
    (void)snprintf(path, sizeof path, "%s/%s", writer->folder, name);
    const struct status status = draft_file_open(path, &writer->draft);
    if (failed(status)) {
        return status;
    }
    writer->fd = writer->draft.fd;
    return draft_file_hand_over(writer->fd, writer->folder);
}

static struct status put(struct pack_writer *writer, struct slice bytes)
{
    const struct status status = backup_room_write(&writer->room, writer->fd, bytes);
    writer->size += bytes.size;
    writer->total_size += bytes.size;
    return status;
}

struct status pack_writer_finish(struct pack_writer *writer)
{
    if (writer->size == 0) {
        return OK;
    }
    pack_index_finish(&writer->heads);
    const struct status status = put(writer, buffer_slice(&writer->heads));
    buffer_clear(&writer->heads);
    writer->size = 0;
    return failed(status) || writer->folder == NULL ? status : draft_file_commit(&writer->draft);
}

struct status pack_writer_add(struct pack_writer *writer, struct slice piece)
{
    struct status status = writer->folder != NULL && writer->size == 0 ? begin_file(writer) : OK;
    if (!failed(status)) {
        buffer_append(&writer->heads, piece.data, STORED_HEAD_SIZE);
        status = put(writer, piece);
    }
    if (!failed(status) && writer->folder != NULL && writer->size >= PACK_FULL_SIZE) {
        status = pack_writer_finish(writer);
    }
    return status;
}

void pack_writer_release(struct pack_writer *writer)
{
    draft_file_discard(&writer->draft);
    buffer_release(&writer->heads);
}
