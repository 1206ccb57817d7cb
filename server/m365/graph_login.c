/*
 * Asking Microsoft for an access token.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "graph_login.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/text.h"
#include "base/x509.h"
#include "catalogue/m365.h"
#include "https/investigate.h"
#include "https/json_read.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "store/tenant.h"

/* The longest life that Microsoft allows. */
#define ASSERTION_LIFE_S 600U
/* Bytes; a form has about 1,000. */
#define FORM_SIZE_MAX 4096U

static const struct graph_cloud clouds[] = {
    {"global", "https://login.microsoftonline.com", "https://graph.microsoft.com", ""},
    {"gcc-high", "https://login.microsoftonline.us", "https://graph.microsoft.us",
     " -ExchangeEnvironmentName O365USGovGCCHigh"},
    {"dod", "https://login.microsoftonline.us", "https://dod-graph.microsoft.us",
     " -ExchangeEnvironmentName O365USGovDoD"},
    {"china", "https://login.chinacloudapi.cn", "https://microsoftgraph.chinacloudapi.cn",
     " -ExchangeEnvironmentName O365China"},
};

const struct graph_cloud *graph_cloud_find(struct slice name)
{
    for (size_t i = 0; i < COUNT(clouds); i++) {
        if (slice_is_caseless(name, clouds[i].name)) {
            return &clouds[i];
        }
    }
    return NULL;
}

/* ---- The request. Both buffers of this part are reserved, so encoding cannot fail. ---- */

static void append_header(struct arena *arena, const uint8_t fingerprint[X509_HASH_SIZE],
                          struct buffer *out)
{
    struct buffer digits = {0};
    buffer_reserve(&digits, FORM_SIZE_MAX);
    (void)base64url_encode((struct slice){fingerprint, X509_HASH_SIZE}, &digits);
    (void)base64url_encode(view_text(arena,
                                     "{\"alg\":\"PS256\",\"typ\":\"JWT\",\"x5t#S256\":\"%.*s\"}",
                                     SLICE_ARG(digits)),
                           out);
    buffer_release(&digits);
}

/* Neither a GUID nor a checked URL needs escaping in JSON. */
static void append_claims(struct slice client_id, const char *url, struct buffer *out)
{
    const unsigned long long now_s = clock_now_ms() / 1000;
    uint8_t random[16];
    char id[2 * sizeof random + 1];
    struct buffer claims = {0};
    random_bytes(random, sizeof random);
    hex_encode((struct slice){random, sizeof random}, id);
    buffer_print(&claims,
                 "{\"aud\":\"%s\",\"iss\":\"%.*s\",\"sub\":\"%.*s\",\"nbf\":%llu,\"exp\":%llu,"
                 "\"jti\":\"%.8s-%.4s-%.4s-%.4s-%s\"}",
                 url, SLICE_ARG(client_id), SLICE_ARG(client_id), now_s, now_s + ASSERTION_LIFE_S,
                 id, id + 8, id + 12, id + 16, id + 20);
    (void)base64url_encode(buffer_slice(&claims), out);
    buffer_release(&claims);
}

static struct status append_assertion(struct graph_login *login, const struct tenant_view *tenant,
                                      const char *url, struct buffer *form)
{
    const struct tenant_key *key =
        login->is_trial && tenant->next.sealed.size > 0 ? &tenant->next : &tenant->key;
    const struct seal_purpose purpose = tenant_seal_purpose();
    uint8_t fingerprint[X509_HASH_SIZE];
    struct secret key_pem = {0};
    if (failed(x509_fingerprint(key->certificate, fingerprint)) ||
        failed(keyring_open(&login->daemon->identity.keys, &purpose, key->sealed, &key_pem))) {
        return reason_of(CODED_M365_KEY_SEALED());
    }
    const size_t start = form->size;
    struct buffer signature = {0};
    append_header(&login->arena, fingerprint, form);
    buffer_print(form, ".");
    append_claims(tenant->client_id, url, form);
    const struct status status =
        x509_sign_pss(secret_slice(&key_pem), slice_after(buffer_slice(form), start), &signature);
    buffer_print(form, ".");
    (void)base64url_encode(buffer_slice(&signature), form);
    secret_wipe_buffer(&signature);
    secret_release(&key_pem);
    return status;
}

static struct status make_request(struct graph_login *login)
{
    const char *replaced = login->daemon->config.m365_url;
    struct tenant_view tenant;
    struct status status = store_tenant(login->daemon->store, &login->arena, &tenant);
    if (failed(status)) {
        return status;
    }
    const struct graph_cloud *cloud = graph_cloud_find(tenant.cloud);
    if (cloud == NULL) {
        return reason_of(CODED_M365_NOT_CONNECTED());
    }
    const char *url =
        view_text(&login->arena, "%s/%.*s/oauth2/v2.0/token",
                  replaced[0] != '\0' ? replaced : cloud->login_url, SLICE_ARG(tenant.tenant_id))
            .data;
    struct buffer form = {0};
    buffer_reserve(&form, FORM_SIZE_MAX);
    buffer_print(
        &form, "grant_type=client_credentials&client_id=%.*s&scope=", SLICE_ARG(tenant.client_id));
    url_escape(view_text(&login->arena, "%s/.default", cloud->graph_url), &form);
    buffer_print(&form, "&client_assertion_type=");
    url_escape(slice_of("urn:ietf:params:oauth:client-assertion-type:jwt-bearer"), &form);
    buffer_print(&form, "&client_assertion=");
    status = append_assertion(login, &tenant, url, &form);
    login->call = (struct http_call){
        .method = "POST",
        .url = url,
        .changes_nothing = true,
        .headers = {"Content-Type: application/x-www-form-urlencoded", "Accept: application/json"},
        .body = arena_copy(&login->arena, buffer_slice(&form)),
        .response_size_max = 4UL * OAUTH_TOKEN_SIZE_MAX,
        .ca_pem = login->ca_pem,
        .context = login,
    };
    secret_wipe_buffer(&form);
    return status;
}

/* ---- The answer ---- */

static void on_answer(struct http_call *call, const struct http_response *response)
{
    struct graph_login *login = call->context;
    json_t *value = json_read(response->body);
    struct oauth_answer answer;
    arena_wipe(&login->arena);
    /* The protocol is that of Cisco XDR; only the words for a refusal differ. */
    oauth_answer_read(response, value, REGION_AMERICAS, &answer);
    if (answer.result == OAUTH_REFUSED || answer.result == OAUTH_LIMITED) {
        char words[JSON_ERROR_SIZE];
        json_error_text(response->body, words);
        answer.reason = answer.result == OAUTH_REFUSED
                            ? reason_of(CODED_M365_LOGIN_REFUSED(SAID(words)))
                            : reason_of(CODED_M365_THROTTLED());
    }
    login->failure = answer.reason;
    oauth_on_answer(&login->oauth, &answer);
    if (answer.token.size > 0) {
        secret_wipe((void *)(uintptr_t)answer.token.data, answer.token.size);
    }
    json_decref(value);
}

static struct status ask(void *context)
{
    struct graph_login *login = context;
    struct status status = make_request(login);
    if (!failed(status)) {
        status = http_start(login->http, &login->call, on_answer);
    }
    if (failed(status)) {
        arena_wipe(&login->arena);
        login->failure = status;
    }
    return status;
}

static void cancel(void *context)
{
    struct graph_login *login = context;
    http_cancel(&login->call);
    arena_wipe(&login->arena);
}

static uint64_t monotonic_ms(void *context)
{
    (void)context;
    return clock_monotonic_ms();
}

static uint64_t draw(void *context)
{
    (void)context;
    return random_u64();
}

void graph_login_init(struct graph_login *login)
{
    static const struct oauth_ops ops = {ask, cancel, monotonic_ms, draw};
    oauth_init(&login->oauth, &ops, login);
}
