/*
 * One question to the token endpoint.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "oauth_grant.h"

#include <stdio.h>
#include <string.h>

#include "base/hex.h"
#include "catalogue/cloud_calls.h"
#include "http_login.h"
#include "json_read.h"
#include "reason.h"
#include "store/command.h"

#define TOKEN_PATH "/iroh/oauth2/token"
#define ORGANISATION_CLAIM "https://schemas.cisco.com/iroh/identity/claims/org/id"
#define TOKEN_TIMEOUT_MS 15000
#define LIFETIME_DEFAULT_S 600   /* What the service gives; assumed when the answer does not say. */
#define CREDENTIAL_SIZE_MAX 4096 /* Bytes of id and password each. */

static void refuse(struct slice body, enum region region, struct oauth_answer *out)
{
    json_t *value = json_read(body);
    struct slice error = json_text(value, "error");

    out->result = OAUTH_REFUSED;
    if (slice_equal(error, slice_of("invalid_client"))) {
        out->reason = reason_of(CODED_OAUTH_CLIENT_UNKNOWN(region_name(region)));
    } else if (slice_equal(error, slice_of("wrong_client_creds"))) {
        out->reason = reason_of(CODED_OAUTH_PASSWORD_WRONG(region_name(region)));
    } else {
        char text[JSON_ERROR_SIZE];
        json_error_text(body, text);
        out->reason = reason_of(CODED_OAUTH_REFUSED(region_name(region), text));
    }
    json_decref(value);
}

/* Visible characters only (RFC 6750, 2.1, allows less): it is put into a header line. */
static bool is_token(struct slice text)
{
    const unsigned char *bytes = text.data;

    for (size_t i = 0; i < text.size; i++) {
        if (bytes[i] <= ' ' || bytes[i] > '~') {
            return false;
        }
    }
    return text.size > 0 && text.size <= OAUTH_TOKEN_SIZE_MAX;
}

/* KNOWN, from the source of the cloud's CTIA: a token is a JWT with this claim. The vendor asks to treat tokens as
 * opaque, so any other form is taken, too. The claims are no secret without the signature. */
static void read_organisation(struct slice token, char out[STORE_ID_SIZE_MAX + 1])
{
    const char *first = memchr(token.data, '.', token.size);
    const char *last = memrchr(token.data, '.', token.size);
    struct buffer bytes = {0};
    json_t *claims = NULL;
    if (first != last &&
        !failed(base64url_decode((struct slice){first + 1, (size_t)(last - first - 1)}, &bytes))) {
        claims = json_read(buffer_slice(&bytes));
    }
    const struct slice id = json_text(claims, ORGANISATION_CLAIM);
    if (!is_token(id) || !slice_to_text(id, out, STORE_ID_SIZE_MAX + 1)) {
        (void)snprintf(out, STORE_ID_SIZE_MAX + 1, "%s", ORGANISATION_UNKNOWN);
    }
    json_decref(claims);
    buffer_release(&bytes);
}

static void grant(const json_t *value, struct oauth_answer *out)
{
    out->token = json_text(value, "access_token");
    out->scopes = json_text(value, "scope");
    uint64_t lifetime_s = json_number(value, "expires_in", LIFETIME_DEFAULT_S);

    if (!is_token(out->token) || lifetime_s == 0) {
        out->result = OAUTH_FAILED;
        out->reason = reason_of(CODED_OAUTH_NO_TOKEN());
        return;
    }
    if (out->scopes.size > STORE_SCOPES_SIZE_MAX) {
        out->result = OAUTH_FAILED;
        out->reason = reason_of(CODED_OAUTH_SCOPES_TOO_LONG(STORE_SCOPES_SIZE_MAX));
        return;
    }
    out->result = OAUTH_GRANTED;
    read_organisation(out->token, out->organisation);
    out->lifetime_s =
        lifetime_s < OAUTH_LIFETIME_S_MAX ? (unsigned)lifetime_s : OAUTH_LIFETIME_S_MAX;
}

void oauth_answer_read(const struct http_response *response, const json_t *value,
                       enum region region, struct oauth_answer *out)
{
    *out = (struct oauth_answer){
        .result = OAUTH_FAILED,
        .retry_after_s = response->retry_after_s,
        .quota_remaining = response->quota_remaining,
    };
    if (failed(response->status)) {
        out->reason = reason_of(CODED_OAUTH_FAILED(&response->status));
    } else if (response->code == 200) {
        grant(value, out);
    } else if (response->code == 400 || response->code == 401) {
        refuse(response->body, region, out);
    } else if (response->code == 429) {
        out->result = OAUTH_LIMITED;
        out->reason = reason_of(CODED_CLOUD_QUOTA());
    } else {
        out->reason = reason_of(CODED_OAUTH_STATUS(response->code));
    }
}

static void read_and_tell(struct oauth_grant *grant, const struct http_response *response)
{
    json_t *value = response->code == 200 ? json_read(response->body) : NULL;
    struct oauth_answer answer;

    oauth_answer_read(response, value, grant->region, &answer);
    grant->done(grant, &answer);

    /* The body is wiped by the HTTP client; this is the parsed copy. */
    struct slice token = json_text(value, "access_token");
    if (token.size > 0) {
        secret_wipe((void *)(uintptr_t)token.data, token.size);
    }
    json_decref(value);
}

static void on_answer(struct http_call *call, const struct http_response *response)
{
    struct oauth_grant *grant = call->context;

    secret_release(&grant->basic);
    read_and_tell(grant, response);
}

struct status oauth_grant_start(struct oauth_grant *grant, struct http_client *http,
                                const struct oauth_account *account, oauth_grant_done done)
{
    if (account->client_id.size > CREDENTIAL_SIZE_MAX ||
        account->password.size > CREDENTIAL_SIZE_MAX) {
        return fail_as(STATUS_INVALID, CODED_OAUTH_CLIENT_TOO_LONG(CREDENTIAL_SIZE_MAX));
    }
    struct status status = http_login_line("Authorization: Basic ", account->client_id,
                                           account->password, &grant->basic);
    if (failed(status)) {
        return status;
    }
    grant->done = done;
    grant->region = account->region;
    (void)snprintf(grant->url, sizeof grant->url, "%s" TOKEN_PATH,
                   region_url(account->region, FAMILY_VISIBILITY, account->endpoints));
    grant->call = (struct http_call){
        .method = "POST",
        .url = grant->url,
        .changes_nothing = true,
        .headers = {grant->basic.pages, "Content-Type: application/x-www-form-urlencoded",
                    "Accept: application/json"},
        .body = slice_of("grant_type=client_credentials"),
        .timeout_ms = TOKEN_TIMEOUT_MS,
        .response_size_max = 4UL * OAUTH_TOKEN_SIZE_MAX,
        .ca_pem = account->endpoints != NULL ? account->endpoints->ca_pem : (struct slice){0},
        .context = grant,
    };
    status = http_start(http, &grant->call, on_answer);
    if (failed(status)) {
        secret_release(&grant->basic);
    }
    return status;
}

void oauth_grant_cancel(struct oauth_grant *grant)
{
    http_cancel(&grant->call);
    secret_release(&grant->basic);
}
