/*
 * A snapshot file: the cluster's whole state at one index, sealed, with a header that can be read
 * without any key. Every format begins with the *lead*: magic, size and header. snapshot_pieces.h has the
 * rest of format 4. Format 5 is format 4 with `restored_at_ms` in the header, and all that is said of format 4 holds
 * for it, too. Formats 1 to 3 are:
 *
 *     "MUSTERSN"                8 bytes
 *     size of the header        4 bytes, big-endian, at most SNAPSHOT_HEADER_SIZE_MAX
 *     header                    struct snapshot_header, CODEC_TAGS (strict)
 *     body                      the image (format 1), or the image as one zstd frame (2 and 3),
 *                               in pieces of SNAPSHOT_PIECE_SIZE, the last one shorter,
 *                               each sealed (store/seal.h: AES-256-GCM) and bound to its number
 *                               and to the SHA-256 of everything before the body
 *     SHA-256 of all the above  32 bytes
 *
 * All sizes follow from the header, so that a file that was cut or has something appended is told
 * by its size alone. The checksum finds accidents; only the key finds a forger.
 *
 * Formats 1 and 2: the body's key is derived (HKDF) from the cluster key and the header's salt.
 * `sealed_key` is the cluster key, sealed under the temporary recovery key, which is itself derived
 * from the cluster key.
 *
 * Formats 3 and 4: the body's key is derived from a random file key and the salt. The cluster key and the
 * file key are wrapped to each lasting recovery key, and sealed in `sealed_key` as above, unless the
 * cluster key is being replaced. See docs/developers/adr/0009-snapshot-files.md.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_SNAPSHOT_H
#define PROTOCOL_SNAPSHOT_H

#include "base/codec.h"
#include "base/secret.h"
#include "base/status.h"

#define SNAPSHOT_FORMAT_PLAIN 1
#define SNAPSHOT_FORMAT_COMPRESSED 2
#define SNAPSHOT_FORMAT_LASTING 3
#define SNAPSHOT_FORMAT_PIECES 4
#define SNAPSHOT_FORMAT_RESTORED 5
#define SNAPSHOT_FORMAT SNAPSHOT_FORMAT_RESTORED
#define SNAPSHOT_RECIPIENTS_MAX 16
#define SNAPSHOT_HEADER_SIZE_MAX 4096U
#define SNAPSHOT_LEAD_SIZE 12U /* Magic and the header's size. */
#define SNAPSHOT_LEAD_SIZE_MAX (SNAPSHOT_LEAD_SIZE + SNAPSHOT_HEADER_SIZE_MAX)
#define SNAPSHOT_PIECE_SIZE 65536U /* Bytes of the body in one sealed piece. */
#define SNAPSHOT_PIECE_OVERHEAD 33U
#define SNAPSHOT_HASH_SIZE 32U
#define SNAPSHOT_SALT_SIZE 32U
#define SNAPSHOT_IMAGE_SIZE_MAX (UINT64_C(1) << 40U)
#define SNAPSHOT_PIECES_MAX (1U << 24U) /* Format 4: enough for the largest state. */
#define SNAPSHOT_PIECE_FOLDER_SIZE 16U  /* Hex digits. */

/* musterd's option for `muster backup verify`; the path of the file follows. */
#define SNAPSHOT_VERIFY_OPTION "--verify-snapshot"

/* A lasting recovery key that opens the snapshot. */
struct snapshot_recipient {
    struct slice id;
    struct slice wrapped;
};

struct snapshot_header {
    uint64_t format;
    struct slice cluster_id;
    struct slice cluster; /* Its name; empty of a standalone node. */
    uint64_t lineage;
    uint64_t index; /* Of the last entry in it. */
    uint64_t term;  /* When it was taken. */
    uint64_t taken_at_ms;
    struct slice node; /* Whose state it is. */
    struct slice version;
    /* The index and hex digits: over all tables, or in format 4 over the commands that were applied. */
    struct slice digest;
    uint64_t members;
    uint64_t produced; /* Records ever taken; pending is what of them was not delivered. */
    uint64_t pending;
    uint64_t image_size;
    uint64_t key_epoch;
    struct slice salt;
    struct slice sealed_key;
    uint64_t compressed_size;        /* Of the image; 0 if it is not compressed. */
    struct codec_list recovery_keys; /* snapshot_recipient; in format 3 at least one. */
    /* The rest is only in format 4. */
    uint64_t pieces;
    uint64_t rows;
    /* It stands for the node and its cluster, and names the folder of their pack files. */
    struct slice piece_folder;
    /* Only in format 5: when the restore or recovery was made with which this lineage began. The lineage's number does
     * not tell restores apart: Monday's backup and Friday's both have lineage 1, so restoring either begins lineage 2. */
    uint64_t restored_at_ms;
};
extern const struct codec snapshot_header_codec;

/* The format that the other fields call for. */
uint64_t snapshot_format_of(const struct snapshot_header *header);

/* Append magic, size and header. STATUS_INVALID, STATUS_NO_MEMORY. */
MUST_USE struct status snapshot_header_encode(const struct snapshot_header *header,
                                              struct buffer *out);

/* Read magic, size and header from the beginning of `bytes`; `*size` is theirs. What `out` points
 * to is in `bytes` and `arena`. STATUS_INVALID: no snapshot, or of a newer format; STATUS_CORRUPT. */
MUST_USE struct status snapshot_header_decode(struct slice bytes, struct arena *arena,
                                              struct snapshot_header *out, size_t *size);

/* Whether most of the magic is at the beginning of these bytes, as in a backup that is damaged there. */
bool snapshot_resembles(struct slice bytes);

/* Whether a text can be a header's `piece_folder`, and so a part of a path. */
bool snapshot_is_piece_folder(struct slice text);

/* STATUS_CORRUPT says whether a file of `size` bytes was cut or appended to. */
MUST_USE struct status snapshot_check_size(uint64_t size, uint64_t due);

/* Read exactly so many bytes of a file. STATUS_CORRUPT if it ends before. */
MUST_USE struct status snapshot_read_at(int fd, void *out, size_t size, uint64_t offset);

/* ---- Formats 1 to 3 ---- */

/* Bytes of the whole file; of the sealed piece `number` (from 0). */
uint64_t snapshot_file_size(const struct snapshot_header *header, size_t lead_size);
uint64_t snapshot_piece_count(const struct snapshot_header *header);
size_t snapshot_piece_size(const struct snapshot_header *header, uint64_t number);

/*
 * Read a whole file: header, size, checksum. Of the header, what it points to is in `arena`.
 * STATUS_CORRUPT: it was cut or changed, says which. As snapshot_header_decode() otherwise.
 */
MUST_USE struct status snapshot_check(int fd, struct arena *arena, struct snapshot_header *out);

/* The same without the checksum, for a caller that opens every piece. */
MUST_USE struct status snapshot_read_header(int fd, struct arena *arena,
                                            struct snapshot_header *out, size_t *lead_size);

/*
 * The recovery key as text: a prefix, and base64url of the key and its CRC-32C.
 *
 *     muster-recovery1.   a temporary key, which opens the snapshots of one cluster key
 *     muster-recovery2.   such a key, followed by the private half of a lasting one
 */

#define RECOVERY_KEY_SIZE 32U
#define RECOVERY_KEY_LASTING_SIZE 64U
#define RECOVERY_KEY_TEXT_SIZE_MAX 128U

MUST_USE struct status recovery_key_format(struct slice key, struct buffer *out);
/* STATUS_INVALID says what is wrong with it, never its content. */
MUST_USE struct status recovery_key_parse(struct slice text, struct secret *out);

#endif
