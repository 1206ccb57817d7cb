/*
 * The fields of a request to the HTTP API, and what becomes of one that its method does not have.
 *
 * A caller with a token is refused. Programs that sign in with a password were written when such a field
 * was ignored: they are served, and the answer says what was ignored.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_PARAMS_H
#define WEB_PARAMS_H

#include "protocol/protocol.h"
#include "protocol/schema/web.h"
#include "web_server.h"

/* Check the body of a POST, or else the argument `params`, against the codec. Returns STATUS_INVALID
 * or OK; with OK, `answer->ignored` may name unknown fields. The caller must still check the values. */
MUST_USE struct status web_params_check(const struct web_request *request,
                                        const struct codec *codec, struct web_answer *answer);

/* The options that tell the node whose request this is. They borrow from it. */
struct rpc_options web_params_caller(const struct web_request *request);

#endif
