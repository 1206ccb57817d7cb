/*
 * The sending end of a state transfer.
 *
 * Pieces of the second pass are sent even if the receiver has named them: a piece of the first pass may have replaced
 * those rows since.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "store/transfer.h"

#define STEP_WALKED_SIZE ((size_t)4 << 20U)

enum sender_state {
    SENDER_NEW,
    SENDER_FIRST_PASS,
    SENDER_SECOND_PASS,
    SENDER_ENDED,
};

struct transfer_sender {
    enum sender_state state;
    struct piece_walk *walk;
    /* struct piece_name, sorted by the first step. */
    struct buffer held;
};

static int order_names(const void *left, const void *right)
{
    return memcmp(left, right, PIECE_NAME_SIZE);
}

static struct status put_piece(struct transfer_sender *sender, struct slice piece,
                               struct buffer *out)
{
    const size_t held_count = sender->held.size / PIECE_NAME_SIZE;
    if (sender->state == SENDER_FIRST_PASS && held_count > 0) {
        struct piece_name name;
        const struct status status = piece_name_of(piece, &name);
        if (failed(status) ||
            bsearch(&name, sender->held.data, held_count, sizeof name, order_names) != NULL) {
            return status;
        }
    }
    const uint32_t size = htole32((uint32_t)piece.size);
    return buffer_try_append(out, &size, sizeof size) &&
                   buffer_try_append(out, piece.data, piece.size)
               ? OK
               : fail(STATUS_NO_MEMORY, "send a piece");
}

static struct status end_pass(struct transfer_sender *sender, struct buffer *out)
{
    if (sender->state == SENDER_FIRST_PASS) {
        sender->state = SENDER_SECOND_PASS;
        return piece_walk_settle(sender->walk);
    }
    const uint32_t no_size = 0;
    const uint64_t row_count = htole64(piece_walk_list(sender->walk).row_count);
    sender->state = SENDER_ENDED;
    return buffer_try_append(out, &no_size, sizeof no_size) &&
                   buffer_try_append(out, &row_count, sizeof row_count)
               ? OK
               : fail(STATUS_NO_MEMORY, "end the pieces");
}

struct status transfer_sender_next(struct transfer_sender *sender, size_t size,
                                   const atomic_bool *cancelled, struct buffer *out)
{
    if (sender->state == SENDER_ENDED) {
        return fail(STATUS_NOT_FOUND, "all pieces are sent");
    }
    if (sender->state == SENDER_NEW) {
        sender->state = SENDER_FIRST_PASS;
        if (sender->held.size > 0) {
            qsort(sender->held.data, sender->held.size / PIECE_NAME_SIZE, PIECE_NAME_SIZE,
                  order_names);
        }
    }
    /* The sizes grow only with a piece, so the loop never ends while the walk holds a transaction. */
    const size_t sent_size_max = out->size + size;
    size_t walked_size = 0;
    struct status status = OK;
    while (!failed(status) && sender->state != SENDER_ENDED && out->size < sent_size_max &&
           walked_size < STEP_WALKED_SIZE) {
        struct slice piece;
        if (atomic_load(cancelled)) {
            return fail(STATUS_UNKNOWN, "the transfer is cancelled");
        }
        status = piece_walk_next(sender->walk, &piece);
        if (status.code == STATUS_NOT_FOUND) {
            status = end_pass(sender, out);
        } else if (!failed(status) && piece.size > 0) {
            walked_size += piece.size;
            status = put_piece(sender, piece, out);
        }
    }
    return status;
}

struct piece_progress transfer_sender_progress(const struct transfer_sender *sender)
{
    return piece_walk_progress(sender->walk);
}

struct status transfer_sender_open(struct store *store, struct buffer *held,
                                   struct transfer_sender **out)
{
    struct transfer_sender *sender = alloc_try_zeroed(1, sizeof *sender);
    const struct status status = sender == NULL ? fail(STATUS_NO_MEMORY, "send the state")
                                                : piece_walk_open(store, &sender->walk);
    if (sender == NULL || failed(status)) {
        free(sender);
        buffer_release(held);
        return status;
    }
    sender->held = *held;
    *held = (struct buffer){0};
    *out = sender;
    return OK;
}

void transfer_sender_close(struct transfer_sender *sender)
{
    if (sender != NULL) {
        piece_walk_close(sender->walk);
        buffer_release(&sender->held);
        free(sender);
    }
}
