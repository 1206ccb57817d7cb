/*
 * Calls with an API token, which is looked up in the state each time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_TOKEN_CALL_H
#define SERVER_TOKEN_CALL_H

#include "store/web_access.h"

struct call;

/* The token of the call, even if it has expired. STATUS_UNAUTHORIZED if it is unknown or revoked. */
MUST_USE struct status token_call_find(struct call *call, struct api_token_view *out);

/* Make the call that of its token, or record the refusal in the access log. `*uses` counts the reports of use
 * that are on their way to the leader; it outlives all calls. */
MUST_USE struct status token_call_admit(struct call *call, unsigned *uses);

#endif
