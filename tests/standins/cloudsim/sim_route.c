/*
 * The table of routes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sim_route.h"

#include <string.h>

static const struct sim_route_row rows[] = {
    {SIM_VISIBILITY, "POST", "/iroh/oauth2/token", SIM_AUTH_NONE, NULL, NULL, sim_answer_token},
    {SIM_VISIBILITY, "GET", "/iroh/profile/whoami", SIM_AUTH_BEARER, NULL, NULL, sim_answer_whoami},
    {SIM_VISIBILITY, "GET", "/iroh/iroh-enrich/settings", SIM_AUTH_BEARER, "enrich:read", NULL,
     sim_answer_whoami},
    {SIM_VISIBILITY, "GET", "/.well-known/jwks", SIM_AUTH_NONE, NULL, NULL, sim_answer_jwks},
    {SIM_VISIBILITY, "GET", "/.well-known/oauth-authorization-server", SIM_AUTH_NONE, NULL, NULL,
     sim_answer_metadata},

    /* The pivot menu; scopes KNOWN. */
    {SIM_VISIBILITY, "POST", "/iroh/iroh-inspect/inspect", SIM_AUTH_BEARER, "inspect:read", NULL,
     sim_answer_inspect},
    {SIM_VISIBILITY, "POST", "/iroh/iroh-enrich/deliberate/observables", SIM_AUTH_BEARER,
     "enrich/observables/deliberate:read", NULL, sim_answer_deliberate},
    {SIM_VISIBILITY, "POST", "/iroh/iroh-enrich/observe/observables", SIM_AUTH_BEARER,
     "enrich/observables/observe:read", NULL, sim_answer_observe},
    {SIM_VISIBILITY, "POST", "/iroh/iroh-enrich/refer/observables", SIM_AUTH_BEARER,
     "enrich/observables/refer:read", NULL, sim_answer_refer},
    {SIM_VISIBILITY, "POST", "/iroh/iroh-response/respond/observables", SIM_AUTH_BEARER,
     "response/observables:read", NULL, sim_answer_respond},
    {SIM_VISIBILITY, "POST", "/iroh/iroh-response/respond/trigger/{+}", SIM_AUTH_BEARER,
     "response/trigger:write", NULL, sim_answer_trigger},
    {SIM_ADMIN, "POST", "/modules", SIM_AUTH_NONE, NULL, NULL, sim_admin_modules},
    {SIM_ADMIN, "GET", "/executions", SIM_AUTH_NONE, NULL, NULL, sim_report_executions},

    /* Import needs import-bundle and the create capability of each kind of entity, which only the
     * whole of private-intel gives (KNOWN). */
    {SIM_PRIVATE_INTEL, "POST", "/ctia/bundle/import", SIM_AUTH_BEARER, "private-intel:write",
     "import-bundle", sim_answer_import},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/{+}/sightings", SIM_AUTH_BEARER,
     "private-intel/sighting:read", "list-sightings", sim_answer_sightings_of},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/sighting/external_id/{}", SIM_AUTH_BEARER,
     "private-intel/sighting:read", "read-sighting", sim_answer_sighting_external},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/sighting/search", SIM_AUTH_BEARER,
     "private-intel/sighting:read", "search-sighting", sim_answer_sighting_search},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/sighting/{}", SIM_AUTH_BEARER, "private-intel/sighting:read",
     "read-sighting", sim_answer_sighting},
    {SIM_PRIVATE_INTEL, "DELETE", "/ctia/sighting/{}", SIM_AUTH_BEARER,
     "private-intel/sighting:write", "delete-sighting", sim_answer_sighting_delete},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/version", SIM_AUTH_NONE, NULL, NULL, sim_answer_version},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/status", SIM_AUTH_NONE, NULL, NULL, sim_answer_ctia_status},

    /* Either of two scopes will do: the handlers see to it. */
    {SIM_PRIVATE_INTEL, "POST", "/ctia/casebook", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_new},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/casebook/search", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_search},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/casebook/search/count", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_count},
    {SIM_PRIVATE_INTEL, "DELETE", "/ctia/casebook/search", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_count},
    {SIM_PRIVATE_INTEL, "PUT", "/ctia/casebook/{}", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_put},
    {SIM_PRIVATE_INTEL, "POST", "/ctia/casebook/{}/bundle", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_bundle},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/casebook/external_id/{}", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_external},
    {SIM_PRIVATE_INTEL, "GET", "/ctia/casebook/{}", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook},
    {SIM_PRIVATE_INTEL, "PATCH", "/ctia/casebook/{}", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_patch},
    {SIM_PRIVATE_INTEL, "DELETE", "/ctia/casebook/{}", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_delete},
    {SIM_PRIVATE_INTEL, "POST", "/ctia/casebook/{}/observables", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_observables},
    {SIM_PRIVATE_INTEL, "POST", "/ctia/casebook/{}/texts", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_casebook_texts},
    {SIM_ADMIN, "GET", "/casebooks", SIM_AUTH_NONE, NULL, NULL, sim_admin_casebooks},
    {SIM_ADMIN, "POST", "/casebooks/{}", SIM_AUTH_NONE, NULL, NULL, sim_admin_casebook_change},

    /* Module instances; scopes KNOWN. */
    {SIM_VISIBILITY, "GET", "/iroh/iroh-int/module-instance", SIM_AUTH_BEARER,
     "integration/module-instance:read", NULL, sim_answer_instances},
    {SIM_VISIBILITY, "POST", "/iroh/iroh-int/module-instance", SIM_AUTH_BEARER,
     "integration/module-instance:write", NULL, sim_answer_instance_new},
    {SIM_VISIBILITY, "GET", "/iroh/iroh-int/module-instance/{}", SIM_AUTH_BEARER,
     "integration/module-instance:read", NULL, sim_answer_instance},
    {SIM_VISIBILITY, "PATCH", "/iroh/iroh-int/module-instance/{}", SIM_AUTH_BEARER,
     "integration/module-instance:write", NULL, sim_answer_instance_patch},
    {SIM_VISIBILITY, "DELETE", "/iroh/iroh-int/module-instance/{}", SIM_AUTH_BEARER,
     "integration/module-instance:write", NULL, sim_answer_instance_delete},
    {SIM_VISIBILITY, "GET", "/iroh/iroh-int/module-type", SIM_AUTH_BEARER,
     "integration/module-type:read", NULL, sim_answer_types},
    {SIM_VISIBILITY, "GET", "/iroh/iroh-int/module-type/{}", SIM_AUTH_BEARER,
     "integration/module-type:read", NULL, sim_answer_type},
    {SIM_VISIBILITY, "POST", "/iroh/iroh-int/module-type", SIM_AUTH_BEARER,
     "integration/module-type:write", NULL, sim_answer_type_new},
    {SIM_VISIBILITY, "POST", "/iroh/iroh-enrich/health/{}", SIM_AUTH_BEARER,
     "integration/health:read", NULL, sim_answer_instance_health},
    {SIM_VISIBILITY, "PATCH", "/iroh/iroh-int/module-type/{}", SIM_AUTH_BEARER,
     "integration/module-type:write", NULL, sim_answer_type_patch},
    {SIM_VISIBILITY, "POST", "/iroh/iroh-enrich/health", SIM_AUTH_BEARER, "integration/health:read",
     NULL, sim_answer_health},
    /* The path is KNOWN from third parties' code; its scope is not. */
    {SIM_VISIBILITY, "GET", "/iroh/iroh-dashboard/tiles", SIM_AUTH_BEARER, NULL, NULL,
     sim_answer_dashboard},
    {SIM_ADMIN, "POST", "/instances/{}/ask", SIM_AUTH_NONE, NULL, NULL, sim_admin_instance_ask},
    {SIM_ADMIN, "POST", "/integration", SIM_AUTH_NONE, NULL, NULL, sim_admin_integration},
    {SIM_ADMIN, "GET", "/instances", SIM_AUTH_NONE, NULL, NULL, sim_admin_instances},
    {SIM_ADMIN, "POST", "/instances/{}", SIM_AUTH_NONE, NULL, NULL, sim_admin_instance_change},
    {SIM_ADMIN, "POST", "/instances/{}/observe", SIM_AUTH_NONE, NULL, NULL,
     sim_admin_instance_observe},

    {SIM_ADMIN, "GET", "/healthz", SIM_AUTH_NONE, NULL, NULL, sim_admin_health},
    {SIM_ADMIN, "POST", "/clients", SIM_AUTH_NONE, NULL, NULL, sim_admin_client},
    {SIM_ADMIN, "POST", "/time/advance", SIM_AUTH_NONE, NULL, NULL, sim_admin_advance},
    {SIM_ADMIN, "POST", "/quota", SIM_AUTH_NONE, NULL, NULL, sim_admin_quota},
    {SIM_ADMIN, "POST", "/token-lifetime", SIM_AUTH_NONE, NULL, NULL, sim_admin_lifetime},
    {SIM_ADMIN, "POST", "/tokens/revoke", SIM_AUTH_NONE, NULL, NULL, sim_admin_revoke},
    {SIM_ADMIN, "POST", "/latency", SIM_AUTH_NONE, NULL, NULL, sim_admin_latency},
    {SIM_ADMIN, "POST", "/refresh", SIM_AUTH_NONE, NULL, NULL, sim_admin_refresh},
    {SIM_ADMIN, "POST", "/faults", SIM_AUTH_NONE, NULL, NULL, sim_admin_fault},
    {SIM_ADMIN, "GET", "/faults", SIM_AUTH_NONE, NULL, NULL, sim_admin_faults},
    {SIM_ADMIN, "DELETE", "/faults", SIM_AUTH_NONE, NULL, NULL, sim_admin_faults_delete},
    {SIM_ADMIN, "DELETE", "/faults/{}", SIM_AUTH_NONE, NULL, NULL, sim_admin_fault_delete},
    {SIM_ADMIN, "POST", "/transcript", SIM_AUTH_NONE, NULL, NULL, sim_admin_transcript},
    {SIM_ADMIN, "GET", "/transcript", SIM_AUTH_NONE, NULL, NULL, sim_report_transcript},
    {SIM_ADMIN, "GET", "/requests", SIM_AUTH_NONE, NULL, NULL, sim_report_requests},
    {SIM_ADMIN, "GET", "/sightings/summary", SIM_AUTH_NONE, NULL, NULL, sim_report_summary},
    {SIM_ADMIN, "GET", "/sightings/external-ids", SIM_AUTH_NONE, NULL, NULL,
     sim_report_external_ids},
    {SIM_ADMIN, "GET", "/sightings/last", SIM_AUTH_NONE, NULL, NULL, sim_report_last},
    {SIM_ADMIN, "GET", "/exporters", SIM_AUTH_NONE, NULL, NULL, sim_report_exporters},
};

bool sim_route_match(const char *pattern, struct slice path, char *capture)
{
    const char *hole = strchr(pattern, '{');
    if (hole == NULL) {
        return slice_equal(path, slice_of(pattern));
    }
    bool many = hole[1] == '+';
    const char *rest = strchr(hole, '}') + 1;
    size_t before = (size_t)(hole - pattern);
    size_t after = strlen(rest);
    const char *at = path.data;
    if (path.size <= before + after || memcmp(at, pattern, before) != 0 ||
        memcmp(at + path.size - after, rest, after) != 0) {
        return false;
    }
    struct slice part = {.data = at + before, .size = path.size - before - after};
    bool sound = many || (memchr(part.data, '/', part.size) == NULL &&
                          memchr(part.data, ':', part.size) == NULL);
    return sound && slice_to_text(part, capture, SIM_CAPTURE_SIZE);
}

static const struct sim_route_row *find(struct sim_request *request)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].family == request->family &&
            slice_equal(request->http->method, slice_of(rows[i].method)) &&
            sim_route_match(rows[i].pattern, request->http->path, request->capture)) {
            return &rows[i];
        }
    }
    return NULL;
}

void sim_route(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    const struct sim_route_row *row = find(request);
    /* Requests for tokens hold passwords. */
    if (sim->transcribes && request->family != SIM_ADMIN &&
        (row == NULL || row->answer != sim_answer_token)) {
        const struct sim_http *http = request->http;
        sim_need(buffer_try_print(&sim->transcript, "%.*s %.*s?%.*s %.*s\n",
                                  SLICE_ARG(http->method), SLICE_ARG(http->path),
                                  SLICE_ARG(http->query), SLICE_ARG(http->body)));
    }
    if (row == NULL) {
        sim_reply_html(reply, 404);
        return;
    }
    struct slice coding = sim_http_header(request->http, "content-encoding");
    if (coding.size > 0 && !slice_equal(coding, slice_of("identity"))) {
        sim_reply_html(reply, 415);
        return;
    }
    if (sim_authenticate(sim, row, request, reply)) {
        row->answer(sim, request, reply);
    }
}
