/*
 * The receiving end of a state transfer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "store/transfer.h"
#include "store_state.h"

#define SURVEY_STEP_PIECES 32U
#define END_SIZE (sizeof(uint32_t) + sizeof(uint64_t))

struct transfer_receiver {
    struct store *store;
    char *path;
    struct piece_builder *builder;
    /* The beginning of a piece whose rest is still to come, or the end of the transfer. */
    struct buffer waiting;
};

/* The next attempt would meet the same damage. */
static struct status remove_if_damaged(const struct transfer_receiver *receiver,
                                       struct status status)
{
    if (status.code == STATUS_CORRUPT) {
        (void)unlink(receiver->path);
    }
    return status;
}

static struct status open_builder(struct transfer_receiver *receiver)
{
    /* The file may hold the outdated rows of one table while it has the new rows of another. */
    const struct piece_builder_options options = {
        .path = receiver->path,
        .map_size = 2 * (receiver->store->map_size_max + receiver->store->map_reserve),
    };
    return remove_if_damaged(receiver, piece_builder_open(&options, &receiver->builder));
}

struct status transfer_receiver_open(struct store *store, const char *path,
                                     struct transfer_receiver **out)
{
    struct transfer_receiver *receiver = alloc_try_zeroed(1, sizeof *receiver);
    if (receiver == NULL) {
        return fail(STATUS_NO_MEMORY, "receive the state");
    }
    receiver->store = store;
    receiver->path = alloc_try_text(path);
    struct status status = receiver->path == NULL ? fail(STATUS_NO_MEMORY, "receive the state")
                                                  : open_builder(receiver);
    if (status.code == STATUS_CORRUPT) {
        status = open_builder(receiver);
    }
    if (failed(status)) {
        transfer_receiver_close(receiver);
        return status;
    }
    *out = receiver;
    return OK;
}

struct status transfer_receiver_survey(struct transfer_receiver *receiver, struct buffer *held)
{
    struct status status = OK;
    for (unsigned i = 0; i < SURVEY_STEP_PIECES && !failed(status); i++) {
        status = piece_builder_survey(receiver->builder, receiver->store, held);
    }
    return remove_if_damaged(receiver, status);
}

static uint32_t read_size(const char *bytes)
{
    uint32_t size;
    memcpy(&size, bytes, sizeof size);
    return le32toh(size);
}

/* Add the whole pieces at the beginning of `*bytes`, and leave the rest there. */
static struct status add_pieces(struct transfer_receiver *receiver, struct slice *bytes)
{
    while (bytes->size >= sizeof(uint32_t)) {
        const char *at = bytes->data;
        const size_t size = read_size(at);
        if (size > PIECE_SIZE_MAX || (size == 0 && bytes->size > END_SIZE)) {
            return fail(STATUS_INVALID, "the transferred pieces are malformed");
        }
        if (size == 0 || size > bytes->size - sizeof(uint32_t)) {
            break;
        }
        at += sizeof(uint32_t);
        const struct status status = piece_builder_add(receiver->builder, (struct slice){at, size});
        if (failed(status)) {
            return remove_if_damaged(receiver, status);
        }
        *bytes = (struct slice){at + size, bytes->size - sizeof(uint32_t) - size};
    }
    return OK;
}

struct status transfer_receiver_take(struct transfer_receiver *receiver, struct slice bytes)
{
    struct buffer *waiting = &receiver->waiting;
    if (!buffer_try_append(waiting, bytes.data, bytes.size)) {
        return fail(STATUS_NO_MEMORY, "receive a piece");
    }
    struct slice rest = buffer_slice(waiting);
    const struct status status = add_pieces(receiver, &rest);
    if (rest.size < waiting->size) {
        buffer_consume(waiting, waiting->size - rest.size);
    }
    return status;
}

struct status transfer_receiver_finish(struct transfer_receiver *receiver)
{
    uint64_t row_count;
    if (receiver->waiting.size != END_SIZE || read_size(receiver->waiting.data) != 0) {
        return fail(STATUS_CORRUPT, "the transfer ends before its last piece");
    }
    memcpy(&row_count, receiver->waiting.data + sizeof(uint32_t), sizeof row_count);
    return remove_if_damaged(receiver, piece_builder_finish(receiver->builder, le64toh(row_count)));
}

void transfer_receiver_close(struct transfer_receiver *receiver)
{
    if (receiver != NULL) {
        piece_builder_close(receiver->builder);
        buffer_release(&receiver->waiting);
        free(receiver->path);
        free(receiver);
    }
}
