/*
 * Who is asking: bearers with their scopes and quota.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "sim_json.h"
#include "sim_route.h"
#include "sim_scope.h"

static void deny(const struct sim_request *request, struct sim_reply *reply, const char *error,
                 const char *description)
{
    sim_reply_denied(reply, request->family, 401, error, description);
}

static void deny_expired(const struct sim *sim, const struct sim_request *request,
                         const struct sim_token *token, struct sim_reply *reply)
{
    char text[160];
    uint64_t ago_s = (sim_now_ms(sim) - token->expires_ms) / 1000 + 1;
    (void)snprintf(text, sizeof text, "(%s) This JWT max lifetime has expired since %" PRIu64 "s",
                   token->jti, ago_s);
    deny(request, reply, request->family == SIM_PRIVATE_INTEL ? "jwt_expired" : "invalid_jwt",
         text);
}

/* No token, and one that is not good. A token of the other region is one whose key is not known here (INFERRED). */
static bool check_token(const struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    struct slice authorization = sim_http_header(request->http, "authorization");
    if (authorization.size == 0) {
        deny(request, reply, "invalid_request", "No JWT found in HTTP Authorization header");
        return false;
    }
    const struct sim_token *token = sim_oauth_find(&sim->oauth, authorization);
    if (token == NULL || token->state == SIM_TOKEN_BAD_SIGNATURE ||
        token->region != request->region) {
        deny(request, reply, "jwt_invalid_signature", "The JWT signature is invalid");
        return false;
    }
    (void)snprintf(request->record.client, sizeof request->record.client, "%s", token->client_id);
    if (token->state == SIM_TOKEN_REVOKED) {
        deny(request, reply, "jwt_revoked", "The JWT has been revoked");
        return false;
    }
    if (token->expires_ms <= sim_now_ms(sim)) {
        deny_expired(sim, request, token, reply);
        return false;
    }
    request->token = token;
    return true;
}

/* The quota, and the headers that tell it. */
static bool check_quota(struct sim *sim, const struct sim_request *request, struct sim_reply *reply)
{
    struct sim_quota *quota = sim_quota_of(sim, request->token->org);
    uint64_t retry_after_s = 0;
    bool taken = sim_quota_take(quota, sim_now_ms(sim), &retry_after_s);
    if (request->family == SIM_VISIBILITY) {
        sim_reply_header(reply, "X-Ratelimit-Org-Limit", "%zu", quota->limit);
        if (!sim->hides_remaining) {
            sim_reply_header(reply, "X-Ratelimit-Org-Remaining", "%zu", sim_quota_remaining(quota));
        }
    } else {
        sim_reply_header(reply, "X-RateLimit-GROUP-Limit", "%zu", quota->limit);
    }
    if (!taken) {
        sim_reply_rate_limit(reply, "seconds", retry_after_s);
    }
    return taken;
}

static void write_scopes(struct buffer *out, const char *list)
{
    const char *separator = "";
    while (*list != '\0') {
        size_t size = strcspn(list, " ");
        sim_print(out, "%s", separator);
        sim_json_slice(out, (struct slice){.data = list, .size = size});
        separator = ",";
        list += size + strspn(list + size, " ");
    }
}

/* Scopes. */
static bool check_scope(const struct sim_route_row *row, const struct sim_request *request,
                        struct sim_reply *reply)
{
    const struct sim_token *token = request->token;
    if (row->scope == NULL || sim_scope_allows(token->scopes, row->scope)) {
        return true;
    }
    struct buffer *body = sim_reply_begin(reply, 403);
    if (request->family == SIM_PRIVATE_INTEL) {
        sim_print(body,
                  "{\"message\":\"Missing capability\",\"error\":\"missing_capability\","
                  "\"capabilities\":\"%s\",\"owner\":",
                  row->capability);
        sim_json_text(body, token->client_id);
        sim_print(body, "}");
        return false;
    }
    char trace[SIM_UUID_SIZE];
    sim_print(body,
              "{\"error\":\"missing_scope\",\"error_description\":\"You do not have the required "
              "credentials to access this route.\",\"missing-scopes\":[\"%s\"],"
              "\"required-scopes\":[\"%s\"],\"scopes\":[",
              row->scope, row->scope);
    write_scopes(body, token->scopes);
    sim_print(body, "],\"user-id\":\"user1\",\"org-id\":");
    sim_json_text(body, token->org);
    sim_print(body, ",\"trace_id\":\"ctx-%s\"}", sim_uuid(trace));
    return false;
}

bool sim_authenticate(struct sim *sim, const struct sim_route_row *row, struct sim_request *request,
                      struct sim_reply *reply)
{
    switch (row->auth) {
    case SIM_AUTH_NONE: return true;
    case SIM_AUTH_BEARER:
        return check_token(sim, request, reply) && check_quota(sim, request, reply) &&
               check_scope(row, request, reply);
    }
    return false;
}
