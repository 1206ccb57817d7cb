/*
 * Opening the pieces of a backup, and giving them to a builder.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "piece_unpacker.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/hex.h"
#include "base/number.h"
#include "base/text.h"
#include "piece_seal.h"

struct piece_unpacker {
    const struct snapshot_header *header;
    struct secret keys;
    /* NULL once the file is complete. */
    struct piece_builder *builder;
    /* The list is opened as soon as it is whole. */
    struct buffer list;
    /* The piece that is arriving, and its number in the list. */
    struct buffer piece;
    size_t number;
};

void piece_unpacker_close(struct piece_unpacker *unpacker)
{
    if (unpacker != NULL) {
        piece_builder_close(unpacker->builder);
        secret_release(&unpacker->keys);
        secret_wipe_buffer(&unpacker->list);
        secret_wipe_buffer(&unpacker->piece);
        free(unpacker);
    }
}

struct status piece_unpacker_open(const struct snapshot_header *header, struct slice keys,
                                  const struct piece_builder_options *file,
                                  struct piece_unpacker **out)
{
    struct piece_unpacker *unpacker = alloc_zeroed(1, sizeof *unpacker);
    unpacker->header = header;
    struct status status = secret_copy(&unpacker->keys, keys);
    if (!failed(status)) {
        status = piece_builder_open(file, &unpacker->builder);
    }
    if (failed(status)) {
        piece_unpacker_close(unpacker);
        return status;
    }
    *out = unpacker;
    return OK;
}

/* Move bytes into the buffer until it has `size`. */
static struct status fill(struct buffer *buffer, size_t size, struct slice *rest)
{
    const size_t count = number_min(size - buffer->size, rest->size);
    if (!buffer_try_append(buffer, rest->data, count)) {
        return fail(STATUS_NO_MEMORY, "read the backup");
    }
    *rest = slice_after(*rest, count);
    return OK;
}

static struct status take_list(struct piece_unpacker *unpacker, struct slice *rest)
{
    const size_t size = snapshot_list_size(unpacker->header);
    const struct status status = fill(&unpacker->list, size, rest);
    if (failed(status) || unpacker->list.size < size) {
        return status;
    }
    return piece_seal_open_list(unpacker->header, &unpacker->keys, (uint8_t *)unpacker->list.data);
}

static struct status refuse_piece(const struct piece_unpacker *unpacker)
{
    char name[2 * STORED_NAME_SIZE + 1];
    const char *listed = unpacker->list.data + unpacker->number * STORED_NAME_SIZE;
    hex_encode((struct slice){listed, STORED_NAME_SIZE}, name);
    return fail(STATUS_CORRUPT, "piece %s of the backup was changed or moved", name);
}

static struct status build(struct piece_unpacker *unpacker)
{
    struct piece_label label;
    struct slice piece;
    piece_seal_listed(unpacker->header, (const uint8_t *)unpacker->list.data, unpacker->number,
                      &label);
    struct status status = piece_seal_open(&label, (uint8_t *)unpacker->piece.data, &piece);
    secret_wipe(&label, sizeof label);
    if (failed(status)) {
        return status.code == STATUS_CORRUPT ? refuse_piece(unpacker) : status;
    }
    status = piece_builder_add(unpacker->builder, piece);
    buffer_clear(&unpacker->piece);
    unpacker->number++;
    if (failed(status) || unpacker->number < unpacker->header->pieces) {
        return status;
    }
    status = piece_builder_finish(unpacker->builder, unpacker->header->rows);
    if (!failed(status)) {
        piece_builder_close(unpacker->builder);
        unpacker->builder = NULL;
    }
    return status;
}

static struct status take_piece(struct piece_unpacker *unpacker, struct slice *rest)
{
    if (unpacker->builder == NULL) {
        return fail(STATUS_CORRUPT, "the backup has more pieces than its list");
    }
    if (unpacker->piece.size < STORED_HEAD_SIZE) {
        return fill(&unpacker->piece, STORED_HEAD_SIZE, rest);
    }
    const size_t size = stored_piece_size(unpacker->piece.data);
    if (size == 0) {
        return refuse_piece(unpacker);
    }
    const struct status status = fill(&unpacker->piece, size, rest);
    return failed(status) || unpacker->piece.size < size ? status : build(unpacker);
}

struct status piece_unpacker_add(struct piece_unpacker *unpacker, struct slice bytes)
{
    struct status status = OK;
    while (bytes.size > 0 && !failed(status)) {
        status = unpacker->list.size < snapshot_list_size(unpacker->header)
                     ? take_list(unpacker, &bytes)
                     : take_piece(unpacker, &bytes);
    }
    return status;
}

struct status piece_unpacker_check_end(const struct piece_unpacker *unpacker)
{
    if (unpacker->builder == NULL) {
        return OK;
    }
    return fail(STATUS_CORRUPT, "the backup ends after %zu of its %llu pieces", unpacker->number,
                (unsigned long long)unpacker->header->pieces);
}
