/*
 * Finding messages that the logs call held among those that the appliances hold now.
 *
 * A MID is unique only on one gateway, and begins again when that is reset. So a copy is found only if
 * serial number, MID and envelope sender agree, within a day of the logged time. The spam quarantine tells
 * no MID: there, a copy with the same recipient, subject and sender within 10 minutes is a guess. So is
 * one in a central quarantine whose gateway muster cannot name.
 *
 * Each appliance is visited once. One search by sender usually shows many of the messages.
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
    struct slice recipient;
    /* See wave_likeness.h. Then its copy is at best a guess. */
    bool is_unlike;
};

bool held_message_is_spam(const struct held_message *held);

/* A list of struct rpc_held_copy, in the call's arena. Recipients who share a copy have one row. */
typedef void (*held_copies_found)(struct call *call, struct codec_list copies);

/* `messages` is a list of struct held_message that lives as long as the call. Calls `found`, or answers. */
void held_copies_find(struct call *call, struct codec_list messages, held_copies_found found);

#endif
