/*
 * The headers of the reverse proxy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_proxy.h"

#include <arpa/inet.h>

#include "catalogue/web.h"
#include "protocol/web_messages.h"

/* Some load balancers write "192.0.2.1:4711" and "[2001:db8::1]:4711". */
static const char *remove_port(char *text)
{
    if (text[0] == '[') {
        text[strcspn(text, "]")] = '\0';
        return text + 1;
    }
    if (strchr(text, ':') == strrchr(text, ':')) {
        text[strcspn(text, ":")] = '\0';
    }
    return text;
}

/* The proxy adds the address that it saw at the end; the client can write what stands before. */
static bool read_address(struct slice header, char out[64])
{
    const char *bytes = header.data;
    size_t start = header.size;
    char text[INET6_ADDRSTRLEN + sizeof "[]:65535"];
    struct sockaddr_in four = {.sin_family = AF_INET};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6};
    while (start > 0 && bytes[start - 1] != ',' && bytes[start - 1] != ' ') {
        start--;
    }
    if (start == header.size ||
        !slice_to_text((struct slice){bytes + start, header.size - start}, text, sizeof text)) {
        return false;
    }
    const char *host = remove_port(text);
    if (inet_pton(AF_INET, host, &four.sin_addr) == 1) {
        return web_host_address((const struct sockaddr *)&four, out);
    }
    return inet_pton(AF_INET6, host, &six.sin6_addr) == 1 &&
           web_host_address((const struct sockaddr *)&six, out);
}

struct status web_proxy_identify(struct web_node *node, struct web_request *request,
                                 struct arena *arena, struct connection_error *error)
{
    const struct web_proxy_headers *headers = &request->proxy;
    char address[sizeof request->address];
    struct rpc_session session = {0};
    if (headers->is_repeated) {
        return fail_as(STATUS_INVALID, CODED_WEB_PROXY_HEADER_TWICE());
    }
    if (!read_address(headers->forwarded_for, address)) {
        memcpy(address, request->address, sizeof address);
    }
    const struct rpc_proxy_claim claim = {
        .secret = headers->secret,
        .name = request->has_token ? (struct slice){0} : headers->user,
        .groups = headers->groups,
        .origin = slice_of(address),
    };
    const struct connection_request ask = {.method = RPC_SESSION_PROXY, .params = &claim};
    const struct status status = web_node_call(node, &ask, arena, &session, error);
    if (failed(status)) {
        return status;
    }
    memcpy(request->address, address, sizeof address);
    request->local = false;
    if (session.session.size > 0) {
        request->session = session.session;
    }
    return OK;
}
