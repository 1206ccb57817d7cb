/*
 * Which nodes may be sent a secret.
 *
 * A certificate of the cluster's CA only says that a node was a member once. It may have been removed since,
 * and its thief may have the CA's key, too. So an operator's certificate file lists the members of its day:
 *
 *     muster-node 192.0.2.1:7670 <SHA-256 of the key, 64 hexadecimal digits>
 *
 * A secret goes to an address only if the node there has the listed key, and the other listed nodes confirm
 * that it is still a member (witnesses.h). Files of version 0.1.0 have no such lines: any node is believed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef KNOWN_NODES_H
#define KNOWN_NODES_H

#include "base/status.h"
#include "client/connection.h"
#include "transport.h"

/* May this request go out on the transport, which was opened with these options? Always if it has no secret,
 * or on a UNIX socket. STATUS_UNAUTHORIZED and STATUS_UNREACHABLE say why not and what helps. STATUS_INVALID:
 * the certificate's file cannot be read. */
MUST_USE struct status known_nodes_check(const struct connection_options *options,
                                         const struct transport *transport,
                                         const struct connection_request *request);

#endif
