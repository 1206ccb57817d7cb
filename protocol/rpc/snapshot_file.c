/*
 * Snapshot files: header, sizes and checksum. The bytes come from anywhere; nothing is believed
 * before it was compared.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <endian.h>
#include <errno.h>
#include <openssl/evp.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hex.h"
#include "base/number.h"
#include "catalogue/maintenance.h"
#include "protocol/protocol.h"
#include "protocol/snapshot.h"

#define READ_SIZE 65536U
#define SEALED_KEY_SIZE_MAX 128
#define WRAPPED_SIZE_MAX 160

static const char magic[8] = {'M', 'U', 'S', 'T', 'E', 'R', 'S', 'N'};

static const struct codec_field recipient_fields[] = {
    CODEC_FIELD(struct snapshot_recipient, 1, id, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct snapshot_recipient, 2, wrapped, CODEC_BYTES, WRAPPED_SIZE_MAX),
};
static const struct codec recipient_codec =
    CODEC(struct snapshot_recipient, "snapshot_recipient", recipient_fields);

static const struct codec_field header_fields[] = {
    CODEC_FIELD(struct snapshot_header, 1, format, CODEC_U64, UINT32_MAX),
    CODEC_FIELD(struct snapshot_header, 2, cluster_id, CODEC_TEXT, RPC_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct snapshot_header, 3, cluster, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct snapshot_header, 4, lineage, CODEC_U64, UINT32_MAX),
    CODEC_FIELD(struct snapshot_header, 5, index, CODEC_U64, INT64_MAX),
    CODEC_FIELD(struct snapshot_header, 6, term, CODEC_U64, INT64_MAX),
    CODEC_FIELD(struct snapshot_header, 7, taken_at_ms, CODEC_U64, INT64_MAX),
    CODEC_FIELD(struct snapshot_header, 8, node, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct snapshot_header, 9, version, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct snapshot_header, 10, digest, CODEC_TEXT, RPC_DIGEST_SIZE_MAX),
    CODEC_FIELD(struct snapshot_header, 11, members, CODEC_U64, RPC_MEMBERS_MAX),
    CODEC_FIELD(struct snapshot_header, 12, produced, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct snapshot_header, 13, pending, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct snapshot_header, 14, image_size, CODEC_U64, SNAPSHOT_IMAGE_SIZE_MAX),
    CODEC_FIELD(struct snapshot_header, 15, key_epoch, CODEC_U64, UINT32_MAX),
    CODEC_FIELD(struct snapshot_header, 16, salt, CODEC_BYTES, SNAPSHOT_SALT_SIZE),
    CODEC_FIELD(struct snapshot_header, 17, sealed_key, CODEC_BYTES, SEALED_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct snapshot_header, 18, compressed_size, CODEC_U64, SNAPSHOT_IMAGE_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct snapshot_header, 19, recovery_keys, CODEC_LIST,
                          SNAPSHOT_RECIPIENTS_MAX, &recipient_codec),
    CODEC_OPTIONAL(struct snapshot_header, 20, pieces, CODEC_U64, SNAPSHOT_PIECES_MAX),
    CODEC_OPTIONAL(struct snapshot_header, 21, rows, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct snapshot_header, 22, piece_folder, CODEC_TEXT,
                   SNAPSHOT_PIECE_FOLDER_SIZE),
    CODEC_OPTIONAL(struct snapshot_header, 23, restored_at_ms, CODEC_U64, INT64_MAX),
};
const struct codec snapshot_header_codec =
    CODEC(struct snapshot_header, "snapshot_header", header_fields);

uint64_t snapshot_format_of(const struct snapshot_header *header)
{
    if (header->pieces > 0) {
        return header->restored_at_ms != 0 ? SNAPSHOT_FORMAT_RESTORED : SNAPSHOT_FORMAT_PIECES;
    }
    if (header->recovery_keys.count > 0) {
        return SNAPSHOT_FORMAT_LASTING;
    }
    return header->compressed_size > 0 ? SNAPSHOT_FORMAT_COMPRESSED : SNAPSHOT_FORMAT_PLAIN;
}

struct status snapshot_header_encode(const struct snapshot_header *header, struct buffer *out)
{
    struct buffer body = {0};
    struct status status = codec_encode(&snapshot_header_codec, CODEC_TAGS, header, &body);
    uint32_t size = htobe32((uint32_t)body.size);
    if (!failed(status) && body.size > SNAPSHOT_HEADER_SIZE_MAX) {
        status = fail(STATUS_INVALID, "a backup header of %zu bytes", body.size);
    }
    if (!failed(status)) {
        buffer_append(out, magic, sizeof magic);
        buffer_append(out, &size, sizeof size);
        buffer_append(out, body.data, body.size);
    }
    buffer_release(&body);
    return status;
}

bool snapshot_resembles(struct slice bytes)
{
    size_t count = 0;
    for (size_t i = 0; i < sizeof magic && i < bytes.size; i++) {
        count += ((const char *)bytes.data)[i] == magic[i];
    }
    return count > sizeof magic / 2;
}

bool snapshot_is_piece_folder(struct slice text)
{
    uint8_t bytes[SNAPSHOT_PIECE_FOLDER_SIZE / 2];
    return hex_decode(text, bytes, sizeof bytes);
}

/* The first field is the format: what a newer one means is not for us to guess. */
static struct status explain(struct slice body, struct status status)
{
    const uint8_t *bytes = body.data;
    if (status.code == STATUS_NO_MEMORY) {
        return status;
    }
    /* A map of fewer than 16 or up to 65,535 fields, its first tag 1, its value a small number. */
    size_t at = body.size > 0 && bytes[0] == 0xDE ? 3 : 1;
    if (body.size > at + 1 && bytes[at] == 1 && bytes[at + 1] > SNAPSHOT_FORMAT &&
        bytes[at + 1] < 0x80) {
        return fail_as(STATUS_INVALID, CODED_SNAPSHOT_FORMAT_NEWER(bytes[at + 1], SNAPSHOT_FORMAT));
    }
    return fail(STATUS_CORRUPT, "the backup's header was changed: %s", status.message);
}

struct status snapshot_header_decode(struct slice bytes, struct arena *arena,
                                     struct snapshot_header *out, size_t *size)
{
    uint32_t stored;
    if (bytes.size < sizeof magic || memcmp(bytes.data, magic, sizeof magic) != 0) {
        return fail_as(STATUS_INVALID, CODED_SNAPSHOT_FOREIGN());
    }
    if (bytes.size < SNAPSHOT_LEAD_SIZE) {
        return fail(STATUS_CORRUPT, "the backup is truncated within its header");
    }
    memcpy(&stored, (const char *)bytes.data + sizeof magic, sizeof stored);
    size_t header_size = be32toh(stored);
    if (header_size == 0 || header_size > SNAPSHOT_HEADER_SIZE_MAX) {
        return fail(STATUS_CORRUPT, "the backup's header was changed: it would have %zu bytes",
                    header_size);
    }
    if (bytes.size - SNAPSHOT_LEAD_SIZE < header_size) {
        return fail(STATUS_CORRUPT, "the backup is truncated within its header");
    }
    struct slice body = {.data = (const char *)bytes.data + SNAPSHOT_LEAD_SIZE,
                         .size = header_size};
    struct status status = codec_decode(&snapshot_header_codec, CODEC_TAGS, body, arena, out);
    if (!failed(status) && out->format > SNAPSHOT_FORMAT) {
        return fail_as(STATUS_INVALID, CODED_SNAPSHOT_FORMAT_NEWER(out->format, SNAPSHOT_FORMAT));
    }
    if (!failed(status) &&
        (out->image_size == 0 || out->index == 0 || out->key_epoch == 0 || out->lineage == 0 ||
         out->salt.size != SNAPSHOT_SALT_SIZE || out->format != snapshot_format_of(out) ||
         (out->pieces > 0) != snapshot_is_piece_folder(out->piece_folder))) {
        status = fail(STATUS_CORRUPT, "its numbers contradict each other");
    }
    *size = SNAPSHOT_LEAD_SIZE + header_size;
    return failed(status) ? explain(body, status) : OK;
}

static uint64_t body_size(const struct snapshot_header *header)
{
    return header->compressed_size > 0 ? header->compressed_size : header->image_size;
}

uint64_t snapshot_piece_count(const struct snapshot_header *header)
{
    return (body_size(header) + SNAPSHOT_PIECE_SIZE - 1) / SNAPSHOT_PIECE_SIZE;
}

size_t snapshot_piece_size(const struct snapshot_header *header, uint64_t number)
{
    uint64_t left = body_size(header) - number * SNAPSHOT_PIECE_SIZE;
    return (size_t)(left < SNAPSHOT_PIECE_SIZE ? left : SNAPSHOT_PIECE_SIZE) +
           SNAPSHOT_PIECE_OVERHEAD;
}

uint64_t snapshot_file_size(const struct snapshot_header *header, size_t lead_size)
{
    return lead_size + body_size(header) + snapshot_piece_count(header) * SNAPSHOT_PIECE_OVERHEAD +
           SNAPSHOT_HASH_SIZE;
}

/* ---- The whole file ---- */

struct status snapshot_check_size(uint64_t size, uint64_t due)
{
    if (size == due) {
        return OK;
    }
    return fail(STATUS_CORRUPT, "the backup was %s: it has %llu bytes, not %llu",
                size < due ? "cut" : "appended to", (unsigned long long)size,
                (unsigned long long)due);
}

struct status snapshot_read_at(int fd, void *out, size_t size, uint64_t offset)
{
    size_t done = 0;
    while (done < size) {
        ssize_t count = pread(fd, (char *)out + done, size - done, (off_t)(offset + done));
        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count < 0) {
            return fail_errno(errno, "read the backup");
        }
        if (count == 0) {
            return fail(STATUS_CORRUPT, "the backup is truncated");
        }
        done += (size_t)count;
    }
    return OK;
}

static struct status hash_file(int fd, uint64_t size, uint8_t out[SNAPSHOT_HASH_SIZE])
{
    uint8_t bytes[READ_SIZE];
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    struct status status = context != NULL && EVP_DigestInit_ex(context, EVP_sha256(), NULL) == 1
                               ? OK
                               : fail(STATUS_NO_MEMORY, "hash the backup");
    for (uint64_t at = 0; at < size && !failed(status);) {
        size_t part = size - at < sizeof bytes ? (size_t)(size - at) : sizeof bytes;
        status = snapshot_read_at(fd, bytes, part, at);
        if (!failed(status) && EVP_DigestUpdate(context, bytes, part) != 1) {
            status = fail(STATUS_NO_MEMORY, "hash the backup");
        }
        at += part;
    }
    if (!failed(status) && EVP_DigestFinal_ex(context, out, NULL) != 1) {
        status = fail(STATUS_NO_MEMORY, "hash the backup");
    }
    EVP_MD_CTX_free(context);
    return status;
}

struct status snapshot_read_header(int fd, struct arena *arena, struct snapshot_header *out,
                                   size_t *lead_size)
{
    struct stat file;
    if (fstat(fd, &file) != 0 || !S_ISREG(file.st_mode)) {
        return fail(STATUS_INVALID, "it is not a file");
    }
    const size_t size = number_min((uint64_t)file.st_size, SNAPSHOT_LEAD_SIZE_MAX);
    uint8_t *bytes = arena_alloc(arena, SNAPSHOT_LEAD_SIZE_MAX, 1);
    struct status status = snapshot_read_at(fd, bytes, size, 0);
    if (!failed(status)) {
        status = snapshot_header_decode((struct slice){bytes, size}, arena, out, lead_size);
    }
    if (failed(status)) {
        return status;
    }
    if (out->pieces > 0) {
        return fail(STATUS_INVALID, "a backup of format 4 is read piece by piece");
    }
    return snapshot_check_size((uint64_t)file.st_size, snapshot_file_size(out, *lead_size));
}

struct status snapshot_check(int fd, struct arena *arena, struct snapshot_header *out)
{
    size_t lead_size = 0;
    uint8_t stored[SNAPSHOT_HASH_SIZE];
    uint8_t computed[SNAPSHOT_HASH_SIZE];
    struct status status = snapshot_read_header(fd, arena, out, &lead_size);
    if (failed(status)) {
        return status;
    }
    const uint64_t due = snapshot_file_size(out, lead_size);
    status = snapshot_read_at(fd, stored, sizeof stored, due - sizeof stored);
    if (!failed(status)) {
        status = hash_file(fd, due - sizeof stored, computed);
    }
    if (!failed(status) && memcmp(stored, computed, sizeof stored) != 0) {
        status = fail(STATUS_CORRUPT, "the backup was changed: its checksum does not match");
    }
    return status;
}
