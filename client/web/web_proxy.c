/*
 * The headers of the reverse proxy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_proxy.h"

#include <arpa/inet.h>
#include <jansson.h>

#include "catalogue/safeguards.h"
#include "catalogue/web.h"
#include "protocol/methods.h"
#include "protocol/schema/web.h"

/* After the secret, it says that the groups are this claim of a JSON object. No client can write that header, whereas
 * a proxy would pass on any header that it does not know. */
#define CLAIM_MARK "; claim="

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

/* A name that the list would turn into another one is left out. It cannot have a role. */
static void add_group(struct buffer *list, const json_t *group)
{
    const char *name = json_string_value(group);
    if (name != NULL && name[0] != '\0' && name[0] != ' ' && strchr(name, ',') == NULL &&
        name[strlen(name) - 1] != '\\') {
        buffer_print(list, "%s,", name);
    }
}

/* If the proxy sends JSON, give `claim` the bare secret and a list of groups. After a failure the list is empty. */
static struct status read_claims(struct rpc_proxy_claim *claim, struct arena *arena)
{
    const char *header = claim->secret.data;
    const char *mark = strstr(header, CLAIM_MARK);
    if (mark == NULL) {
        return OK;
    }
    const char *name = mark + strlen(CLAIM_MARK);
    json_t *claims = json_loadb(claim->groups.data, claim->groups.size,
                                JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, NULL);
    const json_t *groups = json_object_get(claims, name);
    struct buffer list = {0};
    struct status status = OK;
    add_group(&list, groups);
    for (size_t i = 0; i < json_array_size(groups); i++) {
        add_group(&list, json_array_get(groups, i));
    }
    if (!json_is_object(claims)) {
        status = fail_as(STATUS_INVALID, CODED_PROXY_CLAIMS_INVALID());
    } else if (groups == NULL &&
               json_object_get(json_object_get(claims, "_claim_names"), name) != NULL) {
        /* OpenID Connect Core, 5.6.2. Entra ID does so beyond 200 groups. */
        status = fail_as(STATUS_REFUSED, CODED_PROXY_GROUPS_OMITTED());
    }
    claim->secret.size = (size_t)(mark - header);
    claim->groups = arena_copy(arena, buffer_slice(&list));
    buffer_release(&list);
    json_decref(claims);
    return status;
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
    struct rpc_proxy_claim claim = {
        .secret = headers->secret,
        .name = request->has_token ? (struct slice){0} : headers->user,
        .groups = headers->groups,
        .origin = slice_of(address),
    };
    const struct status reading = read_claims(&claim, arena);
    const struct connection_request ask = {.method = RPC_SESSION_PROXY,
                                           .params = &claim,
                                           .options.client_address = slice_of(request->address)};
    const struct status status = web_node_call(node, &ask, arena, &session, error);
    if (failed(status)) {
        return status;
    }
    if (failed(reading) && claim.name.size > 0) {
        return reading;
    }
    memcpy(request->address, address, sizeof address);
    if (session.session.size > 0) {
        request->session = session.session;
    }
    return OK;
}
