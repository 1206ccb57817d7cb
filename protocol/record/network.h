/*
 * Networks of addresses, "192.0.2.0/24", as records are found by them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NETWORK_H
#define NETWORK_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

#define NETWORK_TEXT_SIZE 64 /* An address with the length of its network. */

struct network {
    int family;
    uint8_t address[sizeof(struct in6_addr)];
    unsigned bits;
};

/* "192.0.2.7" or "192.0.2.0/24". */
bool network_parse(struct slice text, struct network *out);

/* The network of an address, as text; empty if less than that is known of it. */
struct slice network_name(const struct network *of, unsigned bits, char out[NETWORK_TEXT_SIZE]);

/* The two lengths under which addresses of a family are stored, the longer one first. */
const unsigned *network_sizes(int family);

/* Whether an address lies in it. */
bool network_has(struct slice ip, const struct network *network);

#endif
