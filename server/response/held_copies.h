/*
 * Finding messages that the logs call held among those that the appliances hold now.
 *
 * Each appliance is visited once, and each of its quarantines swept (sweep.h) around the logged times.
 * A message that is not there is looked for within a day before it counts as gone. held_likeness.h says
 * which row is which message. If two rows fit equally, the copy is unsure: its answer has no number, so
 * that nobody acts on it.
 *
 * A quarantine that a CEF log calls MY REVIEW is also tried as My Review. The headers of spam are read for five
 * seconds, and the remaining spam has no known MID.
 *
 * Policy, virus and outbreak quarantines tell when a copy will leave by itself, and whether it is then released or
 * deleted. INFERRED: how an appliance words that.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_HELD_COPIES_H
#define SERVER_HELD_COPIES_H

#include "protocol/wave.h"

struct call;

/* What the logs say of a message and one quarantine. */
struct held_message {
    const struct rpc_wave_message *message;
    uint64_t last_ms;
    /* The address of its From header. */
    struct slice from;
    /* Empty if the log names none. */
    struct slice quarantine;
    /* If the name is in capitals, as CEF logs write every name: its likely spelling. Otherwise empty. */
    struct slice respelt;
    /* As logged: what an external spam quarantine answered. */
    struct slice response;
    struct slice recipient;
    /* Texts: all for whom this copy is held. */
    struct codec_list recipients;
    /* The gateway has passed it to a management appliance, which alone can show that it is gone. */
    bool is_central;
    /* What else its copy is to say. If that is `unlike`, it is at best a guess. */
    struct rpc_held_copy logged;
};

bool held_message_is_spam(const struct held_message *held);

/* A list of struct rpc_held_copy, in the call's arena. Recipients who share a copy have one row. */
typedef void (*held_copies_found)(struct call *call, union list_of_rpc_held_copy copies);

/* `messages` is a list of struct held_message that lives as long as the call. Calls `found`, or answers. */
void held_copies_find(struct call *call, struct codec_list messages, held_copies_found found);

#endif
