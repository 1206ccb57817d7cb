/*
 * Clients and tokens. A token is a JWT (RFC 7519) with the claims that the public server source
 * names; it is recognised by its digest, so its text is kept nowhere.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sim_oauth.h"

#include <inttypes.h>
#include <openssl/core_names.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/hex.h"
#include "sim_json.h"

#define RSA_BITS 2048
#define KEY_ID "cloudsim-1"

/* The RSA key of the two largest primes below 2^1024. Generating one would take half a second at
 * each start. It need not be secret: a token is valid only if it is in the table of issued ones. */
static OSSL_PARAM *token_key_parts(void)
{
    enum { N, E, D, P, Q, D_P, D_Q, Q_INVERSE, PARTS, P_1 = PARTS, Q_1, PHI, COUNT };
    static const char *const names[PARTS] = {
        [N] = OSSL_PKEY_PARAM_RSA_N,           [E] = OSSL_PKEY_PARAM_RSA_E,
        [D] = OSSL_PKEY_PARAM_RSA_D,           [P] = OSSL_PKEY_PARAM_RSA_FACTOR1,
        [Q] = OSSL_PKEY_PARAM_RSA_FACTOR2,     [D_P] = OSSL_PKEY_PARAM_RSA_EXPONENT1,
        [D_Q] = OSSL_PKEY_PARAM_RSA_EXPONENT2, [Q_INVERSE] = OSSL_PKEY_PARAM_RSA_COEFFICIENT1,
    };
    BN_CTX *pool = BN_CTX_new();
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    sim_need(pool != NULL && builder != NULL);
    BIGNUM *n[COUNT];
    BN_CTX_start(pool);
    for (size_t i = 0; i < COUNT; i++) {
        n[i] = BN_CTX_get(pool);
        sim_need(n[i] != NULL);
    }
    sim_need(BN_set_bit(n[P], RSA_BITS / 2) && BN_sub_word(n[P], 105));
    sim_need(BN_set_bit(n[Q], RSA_BITS / 2) && BN_sub_word(n[Q], 179));
    sim_need(BN_mul(n[N], n[P], n[Q], pool) && BN_set_word(n[E], RSA_F4));
    sim_need(BN_sub(n[P_1], n[P], BN_value_one()) && BN_sub(n[Q_1], n[Q], BN_value_one()));
    sim_need(BN_mul(n[PHI], n[P_1], n[Q_1], pool) && BN_mod_inverse(n[D], n[E], n[PHI], pool));
    sim_need(BN_mod(n[D_P], n[D], n[P_1], pool) && BN_mod(n[D_Q], n[D], n[Q_1], pool));
    sim_need(BN_mod_inverse(n[Q_INVERSE], n[Q], n[P], pool) != NULL);
    for (size_t i = 0; i < PARTS; i++) {
        sim_need(OSSL_PARAM_BLD_push_BN(builder, names[i], n[i]) == 1);
    }
    OSSL_PARAM *parts = OSSL_PARAM_BLD_to_param(builder);
    OSSL_PARAM_BLD_free(builder);
    BN_CTX_end(pool);
    BN_CTX_free(pool);
    return parts;
}

static EVP_PKEY *token_key(void)
{
    EVP_PKEY *key = NULL;
    OSSL_PARAM *parts = token_key_parts();
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
    if (parts != NULL && context != NULL && EVP_PKEY_fromdata_init(context) == 1) {
        (void)EVP_PKEY_fromdata(context, &key, EVP_PKEY_KEYPAIR, parts);
    }
    EVP_PKEY_CTX_free(context);
    OSSL_PARAM_free(parts);
    return key;
}

struct status sim_oauth_init(struct sim_oauth *oauth)
{
    *oauth = (struct sim_oauth){.lifetime_s = SIM_TOKEN_LIFETIME_S};
    oauth->clients = sim_alloc(SIM_CLIENTS_MAX * sizeof oauth->clients[0]);
    oauth->key = token_key();
    return oauth->key == NULL ? fail(STATUS_IO, "make the token key: OpenSSL refused") : OK;
}

void sim_oauth_release(struct sim_oauth *oauth)
{
    for (size_t i = 0; i < oauth->tokens.capacity; i++) {
        free(oauth->tokens.slots[i].value);
    }
    sim_map_release(&oauth->tokens);
    free(oauth->clients);
    EVP_PKEY_free(oauth->key);
    *oauth = (struct sim_oauth){0};
}

static struct sim_client *client_find(const struct sim_oauth *oauth, const char *id)
{
    for (size_t i = 0; i < oauth->client_count; i++) {
        if (strcmp(oauth->clients[i].id, id) == 0) {
            return &oauth->clients[i];
        }
    }
    return NULL;
}

const struct sim_client *sim_oauth_client(const struct sim_oauth *oauth, const char *id)
{
    return client_find(oauth, id);
}

struct status sim_oauth_put(struct sim_oauth *oauth, const struct sim_client *client)
{
    struct sim_client *slot = client_find(oauth, client->id);
    if (slot == NULL) {
        if (oauth->client_count == SIM_CLIENTS_MAX) {
            return fail(STATUS_FULL, "more than %d clients", SIM_CLIENTS_MAX);
        }
        slot = &oauth->clients[oauth->client_count++];
    }
    *slot = *client;
    return OK;
}

static struct status sign(EVP_PKEY *key, struct buffer *text)
{
    unsigned char signature[RSA_BITS / 8];
    size_t size = sizeof signature;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool done =
        context != NULL && EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
        EVP_DigestSign(context, signature, &size, (const unsigned char *)text->data, text->size) ==
            1;
    EVP_MD_CTX_free(context);
    if (!done) {
        return fail(STATUS_IO, "sign a token: OpenSSL refused");
    }
    sim_need(buffer_try_append(text, ".", 1));
    sim_need(base64url_encode((struct slice){.data = signature, .size = size}, text));
    return OK;
}

static void write_scopes(const char *scopes, struct buffer *out)
{
    const char *separator = "";
    while (*scopes != '\0') {
        size_t size = strcspn(scopes, " ");
        sim_print(out, "%s", separator);
        sim_json_slice(out, (struct slice){.data = scopes, .size = size});
        separator = ",";
        scopes += size + strspn(scopes + size, " ");
    }
}

#define CLAIM "https://schemas.cisco.com/iroh/identity/claims/"

static void write_claims(const struct sim_oauth *oauth, const struct sim_client *client,
                         const char *jti, uint64_t now_ms, struct buffer *out)
{
    uint64_t now_s = now_ms / 1000;
    sim_print(out, "{\"iss\":\"IROH Auth\",\"sub\":");
    sim_json_text(out, client->id);
    sim_print(out,
              ",\"jti\":\"%s\",\"iat\":%" PRIu64 ",\"nbf\":%" PRIu64 ",\"exp\":%" PRIu64
              ",\"email\":\"operator@example.com\",\"" CLAIM "version\":\"1\",\"" CLAIM
              "oauth/kind\":\"client-credentials\",\"" CLAIM "user/nick\":\"operator\",\"" CLAIM
              "user/idp/id\":\"idb-simulated\",\"" CLAIM "roles\":[\"admin\"],\"" CLAIM
              "user/id\":\"user1\",\"" CLAIM "oauth/client/id\":",
              jti, now_s, now_s - 60, now_s + oauth->lifetime_s);
    sim_json_text(out, client->id);
    sim_print(out, ",\"" CLAIM "org/id\":");
    sim_json_text(out, client->org);
    sim_print(out, ",\"" CLAIM "org/name\":");
    sim_json_text(out, client->org);
    sim_print(out, ",\"" CLAIM "scopes\":[");
    write_scopes(client->scopes, out);
    sim_print(out, "]}");
}

struct status sim_oauth_issue(struct sim_oauth *oauth, const struct sim_client *client,
                              uint64_t now_ms, struct buffer *out)
{
    struct sim_token *token = sim_alloc(sizeof *token);
    token->region = client->region;
    token->expires_ms = now_ms + oauth->lifetime_s * 1000;
    memcpy(token->client_id, client->id, sizeof token->client_id);
    memcpy(token->org, client->org, sizeof token->org);
    memcpy(token->scopes, client->scopes, sizeof token->scopes);
    struct buffer claims = {0};
    write_claims(oauth, client, sim_uuid(token->jti), now_ms, &claims);
    struct buffer text = {0};
    struct slice head = slice_of("{\"alg\":\"RS256\",\"kid\":\"" KEY_ID "\",\"typ\":\"JWT\"}");
    sim_need(base64url_encode(head, &text) && buffer_try_append(&text, ".", 1) &&
             base64url_encode(buffer_slice(&claims), &text));
    buffer_release(&claims);
    struct status status = sign(oauth->key, &text);
    if (failed(status)) {
        buffer_release(&text);
        free(token);
        return status;
    }
    sim_digest(buffer_slice(&text), token->digest);
    sim_map_add(&oauth->tokens, slice_of(token->digest), token);
    sim_need(buffer_try_append(out, text.data, text.size));
    buffer_release(&text);
    return OK;
}

struct sim_token *sim_oauth_find(const struct sim_oauth *oauth, struct slice authorization)
{
    const char *text = authorization.data;
    if (authorization.size < 8 || strncasecmp(text, "Bearer ", 7) != 0) {
        return NULL;
    }
    char digest[SIM_DIGEST_TEXT_SIZE];
    sim_digest((struct slice){.data = text + 7, .size = authorization.size - 7}, digest);
    return sim_map_find(&oauth->tokens, slice_of(digest));
}

void sim_oauth_revoke(struct sim_oauth *oauth, const char *client_id, enum sim_token_state state)
{
    for (size_t i = 0; i < oauth->tokens.capacity; i++) {
        struct sim_token *token = oauth->tokens.slots[i].value;
        if (token != NULL && (client_id == NULL || strcmp(token->client_id, client_id) == 0)) {
            token->state = state;
        }
    }
}

static bool write_number(EVP_PKEY *key, const char *which, struct buffer *out)
{
    unsigned char bytes[RSA_BITS / 8];
    BIGNUM *number = NULL;
    if (EVP_PKEY_get_bn_param(key, which, &number) != 1) {
        return false;
    }
    int size = BN_bn2bin(number, bytes);
    BN_free(number);
    return base64url_encode((struct slice){.data = bytes, .size = (size_t)size}, out);
}

struct status sim_oauth_jwks(const struct sim_oauth *oauth, struct buffer *out)
{
    sim_print(out, "{\"keys\":[{\"kty\":\"RSA\",\"use\":\"sig\",\"alg\":\"RS256\",\"kid\":\"" KEY_ID
                   "\",\"n\":\"");
    bool done = write_number(oauth->key, OSSL_PKEY_PARAM_RSA_N, out);
    sim_print(out, "\",\"e\":\"");
    done = done && write_number(oauth->key, OSSL_PKEY_PARAM_RSA_E, out);
    sim_print(out, "\"}]}");
    return done ? OK : fail(STATUS_IO, "write the token key: OpenSSL refused");
}
