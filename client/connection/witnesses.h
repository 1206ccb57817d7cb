/*
 * Asking other nodes whether a node is still a member.
 *
 * Each witness must have the key that is listed for it. It is asked `cluster.standing`, which every version
 * answers, through the leader. At least half of the witnesses must confirm, so that they and the node are a
 * majority of the list. All are asked, and one denial is final: two stolen machines cannot vouch for each
 * other while a member answers in time. With no witnesses there is nobody to ask, and the node is believed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WITNESSES_H
#define WITNESSES_H

#include "base/status.h"
#include "base/x509.h"
#include "client/connection.h"

struct witness {
    char address[ADDRESS_SIZE_MAX + 1];
    uint8_t key[X509_HASH_SIZE]; /* SHA-256 of its public key. */
};

struct witnesses {
    struct witness all[RPC_MEMBERS_MAX];
    size_t count;
};

/* A key counts once, with its first address. False if there is no room. */
bool witnesses_add(struct witnesses *witnesses, const struct witness *witness);

/* Is the node with `key`, at the options' address, a member? Slow witnesses are asked again until the options'
 * time-out. STATUS_UNAUTHORIZED: one denies it. STATUS_UNREACHABLE: too few answered, and the options do not
 * say `trusted`. */
MUST_USE struct status witnesses_confirm(const struct witnesses *witnesses,
                                         const struct connection_options *options,
                                         const uint8_t key[X509_HASH_SIZE]);

#endif
