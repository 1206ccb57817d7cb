/*
 * Dispatch: from a method's name to who answers it.
 *
 * Deny by default: the method table (protocol/protocol.h) is the policy. What a follower cannot answer
 * it passes on to the leader, with the name of who really asked.
 *
 * One request, from top to bottom:
 *    1. The node accepts the connection and identifies the caller's role (rpc_server.c, rpc_doors.c, rpc_caller.c).
 *       muster-web calls as the user who is signed in (client/web/web_api.c, handlers/session.c).
 *    2. It checks the message's size, depth and count before decoding (base/skim.c, protocol/rpc/rpc_frame.c).
 *    3. Dispatch looks up the method, and forwards what only the leader can answer (forward.c).
 *    4. Dispatch decodes the params. The handler validates them, encrypts secrets, and adds time and ids (node/call.h).
 *    5. The command is encoded (store/apply/command.c).
 *    6. All commands of one loop turn become one log entry, compressed if it is large (consensus/propose.c, batch.c).
 *    7. A quorum writes the entry to disk (consensus/node_io.c).
 *    8. Every member hands it to the store (node/machine.c).
 *    9. One transaction changes state, audit and applied index, without outside effects (store/db/txn.c).
 *   10. The leader answers, with "outcome unknown" if it lost the leadership meanwhile (node/call.c).
 *   11. Its workers call the cloud as the state requires, and propose the outcome, which enters at step 5.
 *
 * A read waits until leadership is confirmed, or is marked `stale` (consensus/read.c). A question to the cloud, such as
 * for a verdict, needs no command.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DISPATCH_H
#define SERVER_DISPATCH_H

#include "node/call.h"

/*
 * Take a request, whose params are copied. It is answered through `answer`, maybe before this
 * returns. False, with nothing answered, when memory runs out.
 */
bool dispatch(struct daemon *daemon, const struct rpc_frame *frame, const struct caller *caller,
              void *connection, call_answer answer);

/* A new node has nothing true to say before its first entry, and no index before its second, so calls wait for those.
 * This lets them go on when both are applied or overdue, and fails them when the daemon stops. */
void dispatch_early(struct daemon *daemon);

#endif
