/*
 * Requests that come through a reverse proxy. Its headers count only once the node has accepted the
 * secret that came with them; where a request comes from proves nothing.
 *
 * The headers are checked in every request, and no cookie is set. A request with a wrong secret is refused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_PROXY_H
#define WEB_PROXY_H

#include "web_node.h"
#include "web_server.h"

/* Have the node judge the proxy's headers, and give the request the client's address. Unless it has
 * a token, it also gets the session of the user whom the proxy names, if that user has a role. The
 * session lies in `arena`. On failure the request is as it was. */
MUST_USE struct status web_proxy_identify(struct web_node *node, struct web_request *request,
                                          struct arena *arena, struct connection_error *error);

#endif
