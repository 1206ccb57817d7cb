/*
 * The size of an address as text: "host:port", "[v6]:port" or the path of a socket. It is part of the stored formats
 * and of the RPC.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_ADDRESS_H
#define BASE_ADDRESS_H

#define ADDRESS_SIZE_MAX 127
#define ADDRESS_SIZE (ADDRESS_SIZE_MAX + 1) /* With its zero byte. */

#endif
