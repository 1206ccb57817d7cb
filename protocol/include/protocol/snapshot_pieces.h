/*
 * Format 4 of a backup: a list of pieces (store/piece.h), each sealed by itself. Nothing here needs a key;
 * server/repair/piece_seal.h has what does. Numbers are little-endian, and a checksum is a CRC-32C.
 *
 * A backup file has three parts:
 *
 *     front   the lead (snapshot.h), zeros, u64 size of the pack, the checksum of all that
 *     pack    absent in a *night*, whose pieces lie in pack files beside it
 *     list    the names of the state's pieces in the order of their rows, their sealed keys, the checksum of all that
 *
 * The front has a fixed size, because the header is known only after the pieces. A pack is the same within a backup
 * file and as a file of its own:
 *
 *     stored pieces   each with a head (checksum of all that follows, u32 size with the head, name) and the sealed piece
 *     index           all those heads again, u32 their number, the checksum of all that
 *
 * A pack may hold pieces that a list does not name. The pack files of a night lie in the folder
 * SNAPSHOT_PIECES_FOLDER/`piece_folder` beside it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_SNAPSHOT_PIECES_H
#define PROTOCOL_SNAPSHOT_PIECES_H

#include "protocol/snapshot.h"

#define SNAPSHOT_PIECES_FOLDER "muster-pieces"

#define SNAPSHOT_CHECKSUM_SIZE 4U
#define SNAPSHOT_FRONT_SIZE (SNAPSHOT_LEAD_SIZE_MAX + 8U + SNAPSHOT_CHECKSUM_SIZE)

#define STORED_NAME_SIZE 16U
#define STORED_KEY_SIZE 32U
#define STORED_HEAD_SIZE (8U + STORED_NAME_SIZE)
/* Sealing adds a nonce and a tag. */
#define STORED_SEAL_OVERHEAD 28U
#define STORED_PIECE_SIZE_MAX (STORED_HEAD_SIZE + STORED_SEAL_OVERHEAD + ((size_t)16 << 20U))

#define PACK_INDEX_END_SIZE (4U + SNAPSHOT_CHECKSUM_SIZE)

/*
 * The options with which the tool runs musterd. Standard input has the recovery key, filled up with zeros to
 * RECOVERY_KEY_TEXT_SIZE_MAX, and the first SNAPSHOT_FRONT_SIZE bytes of a backup of any format. That is all for trying
 * the key. For verifying, the list and its stored pieces follow.
 */
#define SNAPSHOT_TRY_KEY_OPTION "--try-recovery-key"
#define SNAPSHOT_VERIFY_PIECES_OPTION "--verify-pieces"

/* Append the checksum of the buffer's bytes from `from` on. */
void snapshot_checksum_append(struct buffer *bytes, size_t from);

/* Whether the bytes end with the checksum of the others. */
bool snapshot_checksum_matches(struct slice bytes);

/* Append the front. */
void snapshot_front_encode(struct slice lead, uint64_t pack_size, struct buffer *out);

/* Check the front of a file of `file_size` bytes that has this header. STATUS_CORRUPT says whether the file was changed,
 * cut or appended to. */
MUST_USE struct status snapshot_front_decode(struct slice front,
                                             const struct snapshot_header *header,
                                             uint64_t file_size, uint64_t *pack_size);

size_t snapshot_list_size(const struct snapshot_header *header);

/* Write the head of a stored piece of `size` bytes, whose sealed part is in place. */
void stored_piece_finish(uint8_t *piece, size_t size, const uint8_t name[STORED_NAME_SIZE]);

/* The size that a head gives; 0 if no piece can have it. */
size_t stored_piece_size(const void *head);

const uint8_t *stored_piece_name(const void *head);

/* Whether these bytes are one stored piece that matches its checksum. */
bool stored_piece_is_whole(struct slice piece);

/* Make an index of the heads. */
void pack_index_finish(struct buffer *heads);

/* The size of the index that ends with these bytes; 0 if it would have too many pieces. */
size_t pack_index_size(const uint8_t end[PACK_INDEX_END_SIZE]);

/* Whether the index matches its checksum, and fills a pack of this size together with its pieces. */
bool pack_index_is_whole(struct slice index, uint64_t pack_size);

#endif
