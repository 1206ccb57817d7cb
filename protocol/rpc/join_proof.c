/*
 * The proof that a joiner has a token: a signature (Ed25519, RFC 8032) by a key that is derived from the
 * token's secret. What is signed begins with the binding of the TLS connection, so that whoever is in
 * between, even with a certificate of the cluster, cannot use it elsewhere.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <string.h>

#include "base/secret.h"
#include "protocol/protocol.h"

/* With their zero bytes: no other use of the secret or of the key gives the same bytes. */
static const char key_context[] = "muster join key 1";
static const char proof_context[] = "muster join proof 1";

static struct status derive_key(const struct join_token *token, EVP_PKEY **out)
{
    uint8_t bytes[sizeof key_context + sizeof token->secret];
    uint8_t seed[SHA256_DIGEST_LENGTH];
    memcpy(bytes, key_context, sizeof key_context);
    memcpy(bytes + sizeof key_context, token->secret, sizeof token->secret);
    (void)SHA256(bytes, sizeof bytes, seed);
    *out = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, sizeof seed);
    secret_wipe(bytes, sizeof bytes);
    secret_wipe(seed, sizeof seed);
    ERR_clear_error();
    return *out == NULL ? fail(STATUS_NO_MEMORY, "derive a join token's key") : OK;
}

static bool gather(struct slice binding, struct slice statement, struct buffer *out)
{
    if (binding.size != RPC_BINDING_SIZE) {
        return false;
    }
    buffer_append(out, proof_context, sizeof proof_context);
    buffer_append(out, binding.data, binding.size);
    buffer_append(out, statement.data, statement.size);
    return true;
}

struct status join_proof_key(const struct join_token *token, uint8_t out[RPC_SECRET_SIZE])
{
    EVP_PKEY *key = NULL;
    size_t size = RPC_SECRET_SIZE;
    struct status status = derive_key(token, &key);
    if (!failed(status) && EVP_PKEY_get_raw_public_key(key, out, &size) != 1) {
        status = fail(STATUS_NO_MEMORY, "derive a join token's key");
    }
    EVP_PKEY_free(key);
    ERR_clear_error();
    return status;
}

struct status join_proof_make(const struct join_token *token, struct slice binding,
                              struct slice statement, uint8_t out[RPC_PROOF_SIZE])
{
    struct buffer message = {0};
    EVP_PKEY *key = NULL;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    size_t size = RPC_PROOF_SIZE;
    struct status status = derive_key(token, &key);
    if (!failed(status) &&
        (context == NULL || !gather(binding, statement, &message) ||
         EVP_DigestSignInit(context, NULL, NULL, NULL, key) != 1 ||
         EVP_DigestSign(context, out, &size, (const uint8_t *)message.data, message.size) != 1)) {
        status = fail(STATUS_NO_MEMORY, "prove a join token");
    }
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
    buffer_release(&message);
    ERR_clear_error();
    return status;
}

bool join_proof_check(struct slice public_key, struct slice binding, struct slice statement,
                      struct slice proof)
{
    struct buffer message = {0};
    EVP_PKEY *key =
        EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, public_key.data, public_key.size);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool good = key != NULL && context != NULL && gather(binding, statement, &message) &&
                EVP_DigestVerifyInit(context, NULL, NULL, NULL, key) == 1 &&
                EVP_DigestVerify(context, proof.data, proof.size, (const uint8_t *)message.data,
                                 message.size) == 1;
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
    buffer_release(&message);
    ERR_clear_error();
    return good;
}
