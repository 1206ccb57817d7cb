/*
 * Sealing the pieces of a backup of format 4, and their list (protocol/snapshot_pieces.h has the layout).
 *
 * A piece's key and its public name are two parts of the HMAC-SHA-512 of its name in the store, under a secret that is
 * derived from the node's private key and the cluster's id. That secret is in no backup and on no other member. So equal
 * rows get equal names every night, a name says nothing about the rows, and whoever has opened one backup learns the key
 * of no piece that it does not hold.
 *
 * Sealed bytes are [random nonce, 12][ciphertext][tag, 16], by AES-256-GCM. A piece is bound to its public name. The keys
 * in the list are sealed under the backup's body key, and bound to the lead and to all names.
 *
 * Any thread may call these functions. All can fail with STATUS_NO_MEMORY.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PIECE_SEAL_H
#define SERVER_PIECE_SEAL_H

#include "protocol/snapshot_pieces.h"
#include "store/piece.h"

/* The caller wipes it. */
struct piece_label {
    uint8_t key[STORED_KEY_SIZE];
    uint8_t name[STORED_NAME_SIZE];
};

/* The node's secret, and the name of the subfolder for the pieces that are labelled with it. */
MUST_USE struct status piece_seal_secret(struct slice node_key, struct slice cluster_id,
                                         struct secret *out,
                                         char folder[SNAPSHOT_PIECE_FOLDER_SIZE + 1]);

MUST_USE struct status piece_seal_label(const struct secret *secret, const struct piece_name *name,
                                        struct piece_label *out);

/* Append the stored piece. */
MUST_USE struct status piece_seal_close(const struct piece_label *label, struct slice piece,
                                        struct buffer *out);

/* Open a stored piece, whose head gives its size, in place. STATUS_CORRUPT unless it was sealed with this label. */
MUST_USE struct status piece_seal_open(const struct piece_label *label, uint8_t *stored,
                                       struct slice *out);

/* Append the list of the `header->pieces` pieces with these names. `keys` are those of snapshot_make_keys(). */
MUST_USE struct status piece_seal_close_list(const struct snapshot_header *header,
                                             const struct secret *keys, const struct secret *secret,
                                             const struct piece_name *names, struct buffer *out);

/* Open a list of snapshot_list_size() bytes in place; the caller wipes it. STATUS_CORRUPT if it or the header was changed. */
MUST_USE struct status piece_seal_open_list(const struct snapshot_header *header,
                                            const struct secret *keys, uint8_t *list);

/* The label of a piece in an opened list. */
void piece_seal_listed(const struct snapshot_header *header, const uint8_t *list, size_t number,
                       struct piece_label *out);

#endif
