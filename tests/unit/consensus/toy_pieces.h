/*
 * The two ends of a transfer of pieces, for machines without a store.
 *
 * A state is a head, which changes, and a body of any size, whose bytes follow from their position.
 * The receiver says how much of the body its file has. The sender sends the head and the rest.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TOY_PIECES_H
#define TOY_PIECES_H

#include "consensus/consensus.h"

#define TOY_HEAD_SIZE 32U

/* Set by a test, and read on the workers. */
struct toy_faults {
    /* The senders make no bytes. */
    atomic_bool stalls;
    /* They fail in place of their end. */
    atomic_bool fails;
};
extern struct toy_faults toy_faults;

/* How many senders have left out bytes that their receiver had. A test sets it to 0. */
extern unsigned toy_resumed_count;

static inline char toy_byte(uint64_t position)
{
    return (char)(position * 2654435761U >> 16U);
}

/* For a machine's sender_open. The head has TOY_HEAD_SIZE bytes, and is copied. */
struct status toy_sender_open(const void *head, uint64_t body_size, struct buffer *held,
                              void **sender);

/* All but sender_open. */
extern const struct machine_pieces toy_pieces;

#endif
