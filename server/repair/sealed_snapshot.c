/*
 * The keys of a snapshot file, and opening the body of formats 1 to 3.
 *
 * Each piece is bound to the hash of everything before the body and to its number, so that pieces of
 * two snapshots cannot be mixed, moved or left out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sealed_snapshot.h"

#include <assert.h>
#include <errno.h>
#include <openssl/evp.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hex.h"
#include "base/random.h"
#include "catalogue/maintenance.h"
#include "image_compression.h"
#include "lasting_key.h"
#include "store/seal.h"

#define RECOVERY_LABEL "muster recovery key 1"
#define BODY_LABEL "muster snapshot body 1"

_Static_assert(SNAPSHOT_PIECE_OVERHEAD == SEAL_OVERHEAD, "a piece is sealed as a secret is");
_Static_assert(SNAPSHOT_PIECE_SIZE <= SECRET_SIZE_MAX, "a piece is opened into a secret");
_Static_assert(SNAPSHOT_RECIPIENTS_MAX == BACKUP_KEYS_MAX, "a snapshot is sealed to every key");
_Static_assert(RECOVERY_KEY_LASTING_SIZE == RECOVERY_KEY_SIZE + LASTING_KEY_SIZE, "it holds both");

struct status snapshot_recovery_key(struct slice cluster_key, struct secret *out)
{
    return seal_derive(cluster_key, (struct slice){0}, RECOVERY_LABEL, out);
}

struct slice snapshot_lasting_key(struct slice recovery_key)
{
    if (recovery_key.size != RECOVERY_KEY_LASTING_SIZE) {
        return (struct slice){0};
    }
    return (struct slice){(const uint8_t *)recovery_key.data + RECOVERY_KEY_SIZE, LASTING_KEY_SIZE};
}

struct slice snapshot_cluster_key(const struct secret *keys)
{
    return (struct slice){.data = keys->pages, .size = SEAL_KEY_SIZE};
}

/* Of the cluster key, and of the file key if there is one. */
static size_t keys_size(const struct snapshot_header *header)
{
    return header->format >= SNAPSHOT_FORMAT_LASTING ? 2 * SEAL_KEY_SIZE : SEAL_KEY_SIZE;
}

/* From the last of the snapshot's keys. */
struct status snapshot_body_key(const struct snapshot_header *header, struct slice keys,
                                struct secret *out)
{
    if (keys.size != keys_size(header)) {
        return fail_as(STATUS_INVALID, CODED_SNAPSHOT_KEYS_DIFFER());
    }
    const struct slice key = {(const uint8_t *)keys.data + keys.size - SEAL_KEY_SIZE,
                              SEAL_KEY_SIZE};
    return seal_derive(key, header->salt, BODY_LABEL, out);
}

static struct seal_purpose key_purpose(const struct snapshot_header *header)
{
    return seal_purpose_of(slice_of("snapshot_key"), header->key_epoch);
}

/* ---- Bytes ---- */

static struct status sync_file(int fd)
{
    return fsync(fd) == 0 ? OK : fail_errno(errno, "sync it");
}

/* What a piece is bound to: the hash of the header, and its number. */
static bool body_purpose(struct slice lead, char out[2 * SNAPSHOT_HASH_SIZE + 16])
{
    uint8_t hash[SNAPSHOT_HASH_SIZE];
    unsigned size = 0;
    if (EVP_Digest(lead.data, lead.size, hash, &size, EVP_sha256(), NULL) != 1) {
        return false;
    }
    char *digits = stpcpy(out, "snapshot ");
    hex_encode((struct slice){.data = hash, .size = sizeof hash}, digits);
    return true;
}

/* ---- Sealing ---- */

/* Move what `status` says was sealed into the arena. */
static struct status keep_sealed(struct status status, struct buffer *sealed, struct arena *arena,
                                 struct slice *out)
{
    *out = arena_copy(arena, buffer_slice(sealed));
    buffer_release(sealed);
    return status;
}

static struct status seal_to_temporary(const struct secret *keys, struct arena *arena,
                                       struct snapshot_header *header)
{
    uint8_t nonce[SEAL_NONCE_SIZE];
    struct secret recovery_key = {0};
    struct buffer sealed = {0};
    struct seal_purpose purpose = key_purpose(header);
    random_bytes(nonce, sizeof nonce);
    struct status status = snapshot_recovery_key(snapshot_cluster_key(keys), &recovery_key);
    if (!failed(status)) {
        status = seal_close(secret_slice(&recovery_key), (uint32_t)header->key_epoch, &purpose,
                            nonce, secret_slice(keys), &sealed);
    }
    secret_release(&recovery_key);
    return keep_sealed(status, &sealed, arena, &header->sealed_key);
}

struct status snapshot_make_keys(const struct snapshot_sealing *sealing, struct arena *arena,
                                 struct snapshot_header *header, struct secret *keys)
{
    const struct backup_key *lasting = sealing->lasting_keys.items;
    const size_t count = sealing->lasting_keys.count;
    struct snapshot_recipient *recipients = arena_alloc(arena, count + 1, sizeof *recipients);
    uint8_t *salt = arena_alloc(arena, SNAPSHOT_SALT_SIZE, 1);
    random_bytes(salt, SNAPSHOT_SALT_SIZE);
    header->salt = (struct slice){.data = salt, .size = SNAPSHOT_SALT_SIZE};
    header->sealed_key = slice_of("");
    header->recovery_keys = (struct codec_list){.items = recipients, .count = count};
    header->format = snapshot_format_of(header);
    struct status status = secret_reserve(keys, keys_size(header));
    if (failed(status)) {
        return status;
    }
    assert(sealing->cluster_key.size == SEAL_KEY_SIZE);
    random_bytes(keys->pages, keys->size);
    memcpy(keys->pages, sealing->cluster_key.data, SEAL_KEY_SIZE);
    for (size_t i = 0; i < count && !failed(status); i++) {
        struct buffer wrapped = {0};
        recipients[i].id = lasting[i].id;
        status = lasting_key_wrap(lasting[i].public_key, secret_slice(keys), &wrapped);
        status = keep_sealed(status, &wrapped, arena, &recipients[i].wrapped);
    }
    if (failed(status) || (count > 0 && sealing->is_key_exposed)) {
        return status;
    }
    return seal_to_temporary(keys, arena, header);
}

/* ---- Opening ---- */

struct status snapshot_open_key(const struct snapshot_header *header, struct slice recovery_key,
                                struct secret *keys)
{
    const struct snapshot_recipient *recipients = header->recovery_keys.items;
    const struct seal_purpose purpose = key_purpose(header);
    const struct slice lasting = snapshot_lasting_key(recovery_key);
    const struct slice temporary = {recovery_key.data, recovery_key.size - lasting.size};
    struct status status = seal_open(temporary, &purpose, header->sealed_key, keys);
    for (size_t i = 0;
         lasting.size > 0 && status.code == STATUS_CORRUPT && i < header->recovery_keys.count;
         i++) {
        status = lasting_key_unwrap(lasting, recipients[i].wrapped, keys);
    }
    if (status.code == STATUS_CORRUPT || (!failed(status) && keys->size != keys_size(header))) {
        secret_release(keys);
        return fail_as(STATUS_INVALID, CODED_SNAPSHOT_KEY_WRONG());
    }
    return status;
}

struct unpack {
    int file;
    int out;
    size_t lead_size;
    struct secret body_key;
    char purpose[2 * SNAPSHOT_HASH_SIZE + 16];
    struct snapshot_header header;
    struct image_decompressor decompressor;
};

static struct status take_piece(struct unpack *unpack, struct slice piece)
{
    if (unpack->header.compressed_size > 0) {
        return image_decompress(&unpack->decompressor, piece);
    }
    return unpack->out < 0 ? OK : file_write_all(unpack->out, piece);
}

static struct status open_pieces(struct unpack *unpack)
{
    uint8_t sealed[SNAPSHOT_PIECE_SIZE + SNAPSHOT_PIECE_OVERHEAD];
    uint64_t at = unpack->lead_size;
    struct status status = OK;
    for (uint64_t i = 0; i < snapshot_piece_count(&unpack->header) && !failed(status); i++) {
        size_t size = snapshot_piece_size(&unpack->header, i);
        struct seal_purpose purpose = seal_purpose_of(slice_of(unpack->purpose), i);
        struct secret plain = {0};
        status = snapshot_read_at(unpack->file, sealed, size, at);
        if (!failed(status)) {
            status = seal_open(secret_slice(&unpack->body_key), &purpose,
                               (struct slice){.data = sealed, .size = size}, &plain);
        }
        if (status.code == STATUS_CORRUPT) {
            status = fail(STATUS_CORRUPT, "piece %llu of the backup was changed or moved",
                          (unsigned long long)i);
        }
        if (!failed(status)) {
            status = take_piece(unpack, secret_slice(&plain));
        }
        secret_release(&plain);
        at += size;
    }
    if (unpack->header.compressed_size > 0) {
        struct status ended = image_decompress_end(&unpack->decompressor);
        status = failed(status) ? status : ended;
    }
    return failed(status) || unpack->out < 0 ? status : sync_file(unpack->out);
}

/* The pieces are bound to the bytes before the body, as they stand in the file. */
static struct status read_lead(struct unpack *unpack)
{
    uint8_t bytes[SNAPSHOT_LEAD_SIZE_MAX];
    const struct status status = snapshot_read_at(unpack->file, bytes, unpack->lead_size, 0);
    if (!failed(status) &&
        !body_purpose((struct slice){.data = bytes, .size = unpack->lead_size}, unpack->purpose)) {
        return fail(STATUS_NO_MEMORY, "hash the backup's header");
    }
    return status;
}

struct status snapshot_unpack(int file, struct slice keys, int out)
{
    struct arena arena = {0};
    struct unpack unpack = {.file = file, .out = out};
    struct status status = snapshot_read_header(file, &arena, &unpack.header, &unpack.lead_size);
    if (!failed(status)) {
        status = read_lead(&unpack);
    }
    if (!failed(status)) {
        status = snapshot_body_key(&unpack.header, keys, &unpack.body_key);
    }
    if (!failed(status)) {
        unpack.decompressor =
            (struct image_decompressor){.out = out, .left = unpack.header.image_size};
        status = open_pieces(&unpack);
    }
    secret_release(&unpack.body_key);
    arena_release(&arena);
    return failed(status) ? wrap(status, "open the backup") : OK;
}
