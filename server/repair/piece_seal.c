/*
 * Sealing pieces and their list.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "piece_seal.h"

#include <limits.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/hex.h"
#include "base/random.h"
#include "sealed_snapshot.h"
#include "store/seal.h"

#define SECRET_LABEL "muster piece secret 1"
#define FOLDER_LABEL "muster piece folder 1"
#define TAG_SIZE 16

_Static_assert(STORED_SEAL_OVERHEAD == SEAL_NONCE_SIZE + TAG_SIZE, "a nonce and a tag are added");
_Static_assert(STORED_PIECE_SIZE_MAX == STORED_HEAD_SIZE + STORED_SEAL_OVERHEAD + PIECE_SIZE_MAX,
               "every piece can be stored");
_Static_assert(SNAPSHOT_PIECES_MAX <= INT_MAX / STORED_KEY_SIZE, "OpenSSL takes a list at once");

/* What sealed bytes depend on. */
struct binding {
    const void *key;
    struct slice lead;
    struct slice names;
};

static bool bind_to(EVP_CIPHER_CTX *context, struct slice bytes)
{
    int size = 0;
    return bytes.size == 0 ||
           EVP_CipherUpdate(context, NULL, &size, bytes.data, (int)bytes.size) == 1;
}

/* `plain` may lie where its ciphertext will. */
static struct status seal(const struct binding *binding, struct slice plain, uint8_t *sealed)
{
    uint8_t *body = sealed + SEAL_NONCE_SIZE;
    int size = 0;
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    random_bytes(sealed, SEAL_NONCE_SIZE);
    const bool is_done =
        context != NULL &&
        EVP_EncryptInit_ex(context, EVP_aes_256_gcm(), NULL, binding->key, sealed) == 1 &&
        bind_to(context, binding->lead) && bind_to(context, binding->names) &&
        EVP_EncryptUpdate(context, body, &size, plain.data, (int)plain.size) == 1 &&
        EVP_EncryptFinal_ex(context, body + size, &size) == 1 &&
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, TAG_SIZE, body + plain.size) == 1;
    EVP_CIPHER_CTX_free(context);
    return is_done ? OK : fail(STATUS_NO_MEMORY, "seal the backup");
}

static struct status unseal(const struct binding *binding, uint8_t *sealed, size_t plain_size)
{
    uint8_t *body = sealed + SEAL_NONCE_SIZE;
    int size = 0;
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    const bool is_read =
        context != NULL &&
        EVP_DecryptInit_ex(context, EVP_aes_256_gcm(), NULL, binding->key, sealed) == 1 &&
        bind_to(context, binding->lead) && bind_to(context, binding->names) &&
        EVP_DecryptUpdate(context, body, &size, body, (int)plain_size) == 1 &&
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, TAG_SIZE, body + plain_size) == 1;
    const bool is_true = is_read && EVP_DecryptFinal_ex(context, body + size, &size) == 1;
    EVP_CIPHER_CTX_free(context);
    if (!is_read) {
        return fail(STATUS_NO_MEMORY, "open the backup");
    }
    return is_true ? OK : fail(STATUS_CORRUPT, "it was changed or moved");
}

/* ---- Labels ---- */

struct status piece_seal_secret(struct slice node_key, struct slice cluster_id, struct secret *out,
                                char folder[SNAPSHOT_PIECE_FOLDER_SIZE + 1])
{
    uint8_t hash[SEAL_KEY_SIZE];
    const struct slice root = {hash, sizeof hash};
    struct secret id = {0};
    if (EVP_Digest(node_key.data, node_key.size, hash, NULL, EVP_sha256(), NULL) != 1) {
        return fail(STATUS_NO_MEMORY, "hash the node's key");
    }
    struct status status = seal_derive(root, cluster_id, FOLDER_LABEL, &id);
    if (!failed(status)) {
        hex_encode((struct slice){id.pages, SNAPSHOT_PIECE_FOLDER_SIZE / 2}, folder);
        status = seal_derive(root, cluster_id, SECRET_LABEL, out);
    }
    secret_release(&id);
    secret_wipe(hash, sizeof hash);
    return status;
}

struct status piece_seal_label(const struct secret *secret, const struct piece_name *name,
                               struct piece_label *out)
{
    uint8_t hash[EVP_MAX_MD_SIZE];
    if (HMAC(EVP_sha512(), secret->pages, (int)secret->size, name->bytes, sizeof name->bytes, hash,
             NULL) == NULL) {
        return fail(STATUS_NO_MEMORY, "name a piece");
    }
    memcpy(out->key, hash, sizeof out->key);
    memcpy(out->name, hash + sizeof out->key, sizeof out->name);
    secret_wipe(hash, sizeof hash);
    return OK;
}

/* ---- Pieces ---- */

struct status piece_seal_close(const struct piece_label *label, struct slice piece,
                               struct buffer *out)
{
    const struct binding binding = {.key = label->key, .names = {label->name, STORED_NAME_SIZE}};
    const size_t size = STORED_HEAD_SIZE + STORED_SEAL_OVERHEAD + piece.size;
    if (!buffer_try_reserve(out, size)) {
        return fail(STATUS_NO_MEMORY, "seal the backup");
    }
    uint8_t *stored = (uint8_t *)out->data + out->size;
    const struct status status = seal(&binding, piece, stored + STORED_HEAD_SIZE);
    if (failed(status)) {
        return status;
    }
    stored_piece_finish(stored, size, label->name);
    out->size += size;
    return OK;
}

struct status piece_seal_open(const struct piece_label *label, uint8_t *stored, struct slice *out)
{
    const struct binding binding = {.key = label->key, .names = {label->name, STORED_NAME_SIZE}};
    out->data = stored + STORED_HEAD_SIZE + SEAL_NONCE_SIZE;
    out->size = stored_piece_size(stored) - STORED_HEAD_SIZE - STORED_SEAL_OVERHEAD;
    return unseal(&binding, stored + STORED_HEAD_SIZE, out->size);
}

/* ---- The list ---- */

static size_t key_offset(const struct snapshot_header *header, size_t number)
{
    return header->pieces * STORED_NAME_SIZE + SEAL_NONCE_SIZE + number * STORED_KEY_SIZE;
}

static struct status cipher_list(const struct snapshot_header *header, const struct secret *keys,
                                 uint8_t *list, bool is_sealing)
{
    struct secret key = {0};
    struct buffer lead = {0};
    const struct slice names = {list, header->pieces * STORED_NAME_SIZE};
    const struct slice plain = {list + key_offset(header, 0), header->pieces * STORED_KEY_SIZE};
    struct status status = snapshot_header_encode(header, &lead);
    if (!failed(status)) {
        status = snapshot_body_key(header, secret_slice(keys), &key);
    }
    if (!failed(status)) {
        const struct binding binding = {key.pages, buffer_slice(&lead), names};
        status = is_sealing ? seal(&binding, plain, list + names.size)
                            : unseal(&binding, list + names.size, plain.size);
    }
    secret_release(&key);
    buffer_release(&lead);
    return status;
}

struct status piece_seal_close_list(const struct snapshot_header *header, const struct secret *keys,
                                    const struct secret *secret, const struct piece_name *names,
                                    struct buffer *out)
{
    const size_t size = snapshot_list_size(header);
    const size_t from = out->size;
    struct piece_label label = {0};
    struct status status = OK;
    if (!buffer_try_reserve(out, size)) {
        return fail(STATUS_NO_MEMORY, "list the backup's pieces");
    }
    uint8_t *list = (uint8_t *)out->data + from;
    for (size_t i = 0; i < header->pieces && !failed(status); i++) {
        status = piece_seal_label(secret, &names[i], &label);
        memcpy(list + i * STORED_NAME_SIZE, label.name, STORED_NAME_SIZE);
        memcpy(list + key_offset(header, i), label.key, STORED_KEY_SIZE);
    }
    secret_wipe(&label, sizeof label);
    if (!failed(status)) {
        status = cipher_list(header, keys, list, true);
    }
    if (failed(status)) {
        secret_wipe(list, size);
        return status;
    }
    out->size += size - SNAPSHOT_CHECKSUM_SIZE;
    snapshot_checksum_append(out, from);
    return OK;
}

struct status piece_seal_open_list(const struct snapshot_header *header, const struct secret *keys,
                                   uint8_t *list)
{
    const struct status status = cipher_list(header, keys, list, false);
    if (status.code == STATUS_CORRUPT) {
        return fail(STATUS_CORRUPT, "the backup's header or list of pieces was changed or moved");
    }
    return status;
}

void piece_seal_listed(const struct snapshot_header *header, const uint8_t *list, size_t number,
                       struct piece_label *out)
{
    memcpy(out->name, list + number * STORED_NAME_SIZE, STORED_NAME_SIZE);
    memcpy(out->key, list + key_offset(header, number), STORED_KEY_SIZE);
}
