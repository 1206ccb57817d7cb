/*
 * The parts of a backup of format 4 that can be read without a key.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/snapshot_pieces.h"

#include <assert.h>
#include <endian.h>

#include "base/crc32c.h"
#include "base/text.h"

#define HEAD_SIZE_AT SNAPSHOT_CHECKSUM_SIZE
#define HEAD_NAME_AT (HEAD_SIZE_AT + 4U)
/* A walk may give each piece twice. */
#define PACK_PIECES_MAX ((size_t)2 * SNAPSHOT_PIECES_MAX)

static uint32_t get_u32(const void *bytes, size_t at)
{
    uint32_t number;
    memcpy(&number, (const uint8_t *)bytes + at, sizeof number);
    return le32toh(number);
}

static void put_u32(uint8_t *at, uint32_t number)
{
    number = htole32(number);
    memcpy(at, &number, sizeof number);
}

static void append_u32(struct buffer *out, uint32_t number)
{
    number = htole32(number);
    buffer_append(out, &number, sizeof number);
}

void snapshot_checksum_append(struct buffer *bytes, size_t from)
{
    append_u32(bytes, crc32c(0, slice_after(buffer_slice(bytes), from)));
}

bool snapshot_checksum_matches(struct slice bytes)
{
    if (bytes.size < SNAPSHOT_CHECKSUM_SIZE) {
        return false;
    }
    bytes.size -= SNAPSHOT_CHECKSUM_SIZE;
    return crc32c(0, bytes) == get_u32(bytes.data, bytes.size);
}

/* ---- Front and list ---- */

void snapshot_front_encode(struct slice lead, uint64_t pack_size, struct buffer *out)
{
    static const uint8_t zeros[SNAPSHOT_LEAD_SIZE_MAX];
    const size_t from = out->size;
    assert(lead.size <= sizeof zeros);
    pack_size = htole64(pack_size);
    buffer_append(out, lead.data, lead.size);
    buffer_append(out, zeros, sizeof zeros - lead.size);
    buffer_append(out, &pack_size, sizeof pack_size);
    snapshot_checksum_append(out, from);
}

struct status snapshot_front_decode(struct slice front, const struct snapshot_header *header,
                                    uint64_t file_size, uint64_t *pack_size)
{
    if (front.size != SNAPSHOT_FRONT_SIZE) {
        return fail(STATUS_CORRUPT, "the backup is truncated within its header");
    }
    memcpy(pack_size, slice_after(front, SNAPSHOT_LEAD_SIZE_MAX).data, sizeof *pack_size);
    *pack_size = le64toh(*pack_size);
    if (!snapshot_checksum_matches(front) || *pack_size > 4 * SNAPSHOT_IMAGE_SIZE_MAX) {
        return fail(STATUS_CORRUPT, "the backup's header was changed: its checksum does not match");
    }
    return snapshot_check_size(file_size,
                               SNAPSHOT_FRONT_SIZE + *pack_size + snapshot_list_size(header));
}

size_t snapshot_list_size(const struct snapshot_header *header)
{
    return (size_t)header->pieces * (STORED_NAME_SIZE + STORED_KEY_SIZE) + STORED_SEAL_OVERHEAD +
           SNAPSHOT_CHECKSUM_SIZE;
}

/* ---- Stored pieces ---- */

void stored_piece_finish(uint8_t *piece, size_t size, const uint8_t name[STORED_NAME_SIZE])
{
    put_u32(piece + HEAD_SIZE_AT, (uint32_t)size);
    memcpy(piece + HEAD_NAME_AT, name, STORED_NAME_SIZE);
    put_u32(piece, crc32c(0, slice_after((struct slice){piece, size}, HEAD_SIZE_AT)));
}

size_t stored_piece_size(const void *head)
{
    const size_t size = get_u32(head, HEAD_SIZE_AT);
    const bool is_possible =
        size > STORED_HEAD_SIZE + STORED_SEAL_OVERHEAD && size <= STORED_PIECE_SIZE_MAX;
    return is_possible ? size : 0;
}

const uint8_t *stored_piece_name(const void *head)
{
    return (const uint8_t *)head + HEAD_NAME_AT;
}

bool stored_piece_is_whole(struct slice piece)
{
    return piece.size >= STORED_HEAD_SIZE && stored_piece_size(piece.data) == piece.size &&
           crc32c(0, slice_after(piece, HEAD_SIZE_AT)) == get_u32(piece.data, 0);
}

/* ---- The index of a pack ---- */

void pack_index_finish(struct buffer *heads)
{
    append_u32(heads, (uint32_t)(heads->size / STORED_HEAD_SIZE));
    snapshot_checksum_append(heads, 0);
}

size_t pack_index_size(const uint8_t end[PACK_INDEX_END_SIZE])
{
    const size_t count = get_u32(end, 0);
    return count <= PACK_PIECES_MAX ? count * STORED_HEAD_SIZE + PACK_INDEX_END_SIZE : 0;
}

bool pack_index_is_whole(struct slice index, uint64_t pack_size)
{
    const uint8_t *bytes = index.data;
    if (index.size < PACK_INDEX_END_SIZE || !snapshot_checksum_matches(index) ||
        pack_index_size(bytes + index.size - PACK_INDEX_END_SIZE) != index.size) {
        return false;
    }
    uint64_t sum = index.size;
    for (size_t at = 0; at + PACK_INDEX_END_SIZE < index.size; at += STORED_HEAD_SIZE) {
        const size_t size = stored_piece_size(bytes + at);
        if (size == 0) {
            return false;
        }
        sum += size;
    }
    return sum == pack_size;
}
