/*
 * ECIES over X25519 (RFC 7748).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "lasting_key.h"

#include <openssl/evp.h>
#include <string.h>

#include "base/hex.h"
#include "base/random.h"
#include "store/seal.h"

#define WRAP_LABEL "muster snapshot key wrap 1"
#define ID_LABEL "muster recovery key id 1"
#define WRAP_EPOCH 1 /* seal_close() wants one; a lasting key has no other. */

_Static_assert(LASTING_KEY_SIZE == BACKUP_PUBLIC_KEY_SIZE, "the state keeps the public half");
_Static_assert(LASTING_KEY_SIZE == SEAL_KEY_SIZE, "what X25519 gives is derived from as a key is");

/* The salt of the derivation. */
struct public_keys {
    uint8_t ephemeral[LASTING_KEY_SIZE];
    uint8_t recipient[LASTING_KEY_SIZE];
};

static EVP_PKEY *read_private(struct slice key)
{
    return EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, key.data, key.size);
}

static bool public_of(const EVP_PKEY *key, uint8_t out[LASTING_KEY_SIZE])
{
    size_t size = LASTING_KEY_SIZE;
    return key != NULL && EVP_PKEY_get_raw_public_key(key, out, &size) == 1;
}

struct status lasting_key_public(struct slice private_key, struct lasting_public *out)
{
    struct secret hash = {0};
    EVP_PKEY *key = read_private(private_key);
    const bool is_key = public_of(key, out->key);
    EVP_PKEY_free(key);
    if (!is_key) {
        return fail(STATUS_INVALID, "not an X25519 key");
    }
    const struct slice public_key = {.data = out->key, .size = sizeof out->key};
    struct status status = seal_derive(public_key, (struct slice){0}, ID_LABEL, &hash);
    if (!failed(status)) {
        hex_encode((struct slice){.data = hash.pages, .size = BACKUP_KEY_ID_SIZE / 2}, out->id);
    }
    secret_release(&hash);
    return status;
}

struct recovery_key_add lasting_key_command(const struct lasting_public *key)
{
    return (struct recovery_key_add){slice_of(key->id), {key->key, sizeof key->key}};
}

/* X25519, and from it the key that wraps. OpenSSL refuses a peer of small order. */
static struct status derive(EVP_PKEY *own, const uint8_t peer_key[LASTING_KEY_SIZE],
                            const struct public_keys *keys, struct secret *out)
{
    struct secret shared = {0};
    size_t size = LASTING_KEY_SIZE;
    struct status status = secret_reserve(&shared, size);
    if (failed(status)) {
        return status;
    }
    EVP_PKEY *peer = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, peer_key, size);
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(own, NULL);
    if (peer == NULL || context == NULL || EVP_PKEY_derive_init(context) != 1 ||
        EVP_PKEY_derive_set_peer(context, peer) != 1 ||
        EVP_PKEY_derive(context, shared.pages, &size) != 1) {
        status = fail(STATUS_INVALID, "not a usable X25519 key");
    } else {
        const struct slice salt = {.data = keys, .size = sizeof *keys};
        status = seal_derive(secret_slice(&shared), salt, WRAP_LABEL, out);
    }
    EVP_PKEY_CTX_free(context);
    EVP_PKEY_free(peer);
    secret_release(&shared);
    return status;
}

static struct seal_purpose wrap_purpose(void)
{
    return seal_purpose_of(slice_of("snapshot_keys"), WRAP_EPOCH);
}

struct status lasting_key_wrap(struct slice public_key, struct slice secret, struct buffer *out)
{
    struct public_keys keys;
    struct secret wrapping = {0};
    uint8_t nonce[SEAL_NONCE_SIZE];
    const struct seal_purpose purpose = wrap_purpose();
    if (public_key.size != sizeof keys.recipient) {
        return fail(STATUS_INVALID, "not an X25519 key");
    }
    memcpy(keys.recipient, public_key.data, public_key.size);
    random_bytes(nonce, sizeof nonce);
    EVP_PKEY *ephemeral = EVP_PKEY_Q_keygen(NULL, NULL, "X25519");
    struct status status = public_of(ephemeral, keys.ephemeral)
                               ? derive(ephemeral, keys.recipient, &keys, &wrapping)
                               : fail(STATUS_NO_MEMORY, "make an ephemeral key");
    if (!failed(status)) {
        buffer_append(out, keys.ephemeral, sizeof keys.ephemeral);
        status = seal_close(secret_slice(&wrapping), WRAP_EPOCH, &purpose, nonce, secret, out);
    }
    EVP_PKEY_free(ephemeral);
    secret_release(&wrapping);
    return status;
}

struct status lasting_key_unwrap(struct slice private_key, struct slice wrapped, struct secret *out)
{
    struct public_keys keys;
    struct secret wrapping = {0};
    const struct seal_purpose purpose = wrap_purpose();
    if (wrapped.size <= sizeof keys.ephemeral) {
        return fail(STATUS_CORRUPT, "the wrapped key is truncated");
    }
    memcpy(keys.ephemeral, wrapped.data, sizeof keys.ephemeral);
    const struct slice sealed = {.data = (const uint8_t *)wrapped.data + sizeof keys.ephemeral,
                                 .size = wrapped.size - sizeof keys.ephemeral};
    EVP_PKEY *own = read_private(private_key);
    struct status status = public_of(own, keys.recipient)
                               ? derive(own, keys.ephemeral, &keys, &wrapping)
                               : fail(STATUS_INVALID, "not an X25519 key");
    if (!failed(status)) {
        status = seal_open(secret_slice(&wrapping), &purpose, sealed, out);
    }
    EVP_PKEY_free(own);
    secret_release(&wrapping);
    return status.code == STATUS_INVALID ? fail(STATUS_CORRUPT, "%s", status.message) : status;
}
