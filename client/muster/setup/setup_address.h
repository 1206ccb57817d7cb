/*
 * This host's IP addresses and ports, for `muster setup`. Only setup_address_answers() sends anything.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SETUP_ADDRESS_H
#define SETUP_ADDRESS_H

#include "setup.h"

/* Is it an IP address that an interface of this host has? */
bool setup_address_is_own(const char *host);

/* The address from which this host reaches `peer` ("host:port"; may be empty); else that of the interface with the
 * default route; else its only one. NULL if there is no such address. */
const char *setup_address_find(struct setup *setup, const char *peer);

/* "host:port" or "[host]:port", and back. */
const char *setup_address_join(struct setup *setup, const char *host, const char *port);
const char *setup_address_host(struct setup *setup, const char *address);

/* Does a program listen on "tcp:514" or "udp:514"? */
bool setup_address_is_taken(struct slice port);

/* Does this address of this host accept a connection? */
bool setup_address_answers(const char *host, const char *port);

#endif
