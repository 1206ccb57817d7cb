/*
 * Calling a method of the RPC from within the node. These two functions belong to ask.c and call.c. They are declared
 * apart, because nearly every file of the server includes ask.h or call.h, and few name a method.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ASK_METHOD_H
#define SERVER_ASK_METHOD_H

#include "ask.h"
#include "call.h"
#include "protocol/methods.h"

/* As ask_start(), from this node, of a method of the admin RPC whose params are `params`; `request` and `compose`
 * are empty. On failure `out` is NULL. */
MUST_USE struct status ask_method(struct daemon *daemon, enum rpc_method method, const void *params,
                                  const struct ask_question *question, struct ask **out);

/*
 * Make another call on this node, as `caller`. Unless this fails, `answer` gets the frame; its call has
 * this one as its `connection`, and it must release this one.
 */
MUST_USE struct status call_ask(struct call *call, enum rpc_method method, struct slice params,
                                const struct caller *caller, call_answer answer);

#endif
