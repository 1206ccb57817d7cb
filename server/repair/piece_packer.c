/*
 * Walking a store, and sealing its pieces.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "piece_packer.h"

#include <assert.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "catalogue/maintenance.h"
#include "cluster/key_rotation.h"
#include "node/identity.h"
#include "node/view_text.h"
#include "piece_seal.h"
#include "sealed_snapshot.h"

struct piece_packer {
    struct store *store;
    struct piece_walk *walk;
    enum packer_stage stage;
    struct secret secret;
    char folder[SNAPSHOT_PIECE_FOLDER_SIZE + 1];
    /* Public names, which the first step sorts. */
    struct buffer known;
    bool is_known_sorted;
    /* A struct piece_name for each piece that the walk has given. */
    struct buffer given;
    uint64_t stored_size;

    /* The rest is set by piece_packer_settle(). */
    bool is_settled;
    struct arena arena;
    struct snapshot_header header;
    struct keyring keys;
    struct snapshot_sealing sealing;
};

void piece_packer_close(struct piece_packer *packer)
{
    if (packer != NULL) {
        piece_walk_close(packer->walk);
        secret_release(&packer->secret);
        buffer_release(&packer->known);
        buffer_release(&packer->given);
        arena_release(&packer->arena);
        keyring_release(&packer->keys);
        free(packer);
    }
}

struct status piece_packer_open(struct store *store, const struct identity *identity,
                                struct piece_packer **out)
{
    struct piece_packer *packer = alloc_zeroed(1, sizeof *packer);
    packer->store = store;
    struct status status =
        piece_seal_secret(secret_slice(&identity->node_key), slice_of(identity->cluster_id),
                          &packer->secret, packer->folder);
    if (failed(status)) {
        piece_packer_close(packer);
        return status;
    }
    *out = packer;
    return OK;
}

struct status piece_packer_know(struct piece_packer *packer, struct slice names)
{
    assert(!packer->is_known_sorted);
    if (names.size % STORED_NAME_SIZE != 0 ||
        (packer->known.size + names.size) / STORED_NAME_SIZE > SNAPSHOT_PIECES_MAX) {
        return fail(STATUS_INVALID, "give at most %u names of %u bytes each", SNAPSHOT_PIECES_MAX,
                    STORED_NAME_SIZE);
    }
    return buffer_try_append(&packer->known, names.data, names.size)
               ? OK
               : fail(STATUS_NO_MEMORY, "keep the names of pieces");
}

struct status piece_packer_begin(struct piece_packer *packer)
{
    assert(packer->stage == PACKER_NEW);
    packer->stage = PACKER_WALKING;
    return piece_walk_open(packer->store, &packer->walk);
}

static int order_names(const void *left, const void *right)
{
    return memcmp(left, right, STORED_NAME_SIZE);
}

static bool is_known(struct piece_packer *packer, const uint8_t *name)
{
    const size_t count = packer->known.size / STORED_NAME_SIZE;
    if (count == 0) {
        return false;
    }
    if (!packer->is_known_sorted) {
        qsort(packer->known.data, count, STORED_NAME_SIZE, order_names);
        packer->is_known_sorted = true;
    }
    return bsearch(name, packer->known.data, count, STORED_NAME_SIZE, order_names) != NULL;
}

static struct status put_piece(struct piece_packer *packer, struct slice piece, struct buffer *out)
{
    struct piece_name name;
    struct piece_label label;
    const size_t size_before = out->size;
    struct status status = piece_name_of(piece, &name);
    if (failed(status)) {
        return status;
    }
    if (!buffer_try_append(&packer->given, &name, sizeof name)) {
        return fail(STATUS_NO_MEMORY, "list the backup's pieces");
    }
    status = piece_seal_label(&packer->secret, &name, &label);
    if (!failed(status) && !is_known(packer, label.name)) {
        status = piece_seal_close(&label, piece, out);
    }
    secret_wipe(&label, sizeof label);
    packer->stored_size += out->size - size_before;
    return status;
}

static struct status put_list(struct piece_packer *packer, struct buffer *out)
{
    const struct piece_list list = piece_walk_list(packer->walk);
    const struct piece_name *given = (const void *)packer->given.data;
    struct snapshot_header *header = &packer->header;
    struct secret keys = {0};
    struct piece_name *names = arena_try_alloc(&packer->arena, list.count, sizeof *names);
    if (names == NULL) {
        return fail(STATUS_NO_MEMORY, "list the backup's pieces");
    }
    for (size_t i = 0; i < list.count; i++) {
        names[i] = given[list.numbers[i]];
    }
    header->image_size = list.store_size;
    header->rows = list.row_count;
    header->pieces = list.count;
    header->piece_folder = slice_of(packer->folder);
    struct status status = snapshot_make_keys(&packer->sealing, &packer->arena, header, &keys);
    if (!failed(status)) {
        status = snapshot_header_encode(header, out);
    }
    if (!failed(status)) {
        status = piece_seal_close_list(header, &keys, &packer->secret, names, out);
    }
    secret_release(&keys);
    return status;
}

struct status piece_packer_step(struct piece_packer *packer, struct buffer *out)
{
    struct slice piece = {0};
    assert(packer->stage == PACKER_WALKING || packer->stage == PACKER_READING);
    const struct status status = piece_walk_next(packer->walk, &piece);
    if (status.code == STATUS_NOT_FOUND) {
        packer->stage = packer->is_settled ? PACKER_DONE : PACKER_UNSETTLED;
        return packer->is_settled ? put_list(packer, out) : OK;
    }
    if (failed(status)) {
        return status;
    }
    packer->stage = piece.size == 0 ? PACKER_READING : PACKER_WALKING;
    return piece.size == 0 ? OK : put_piece(packer, piece, out);
}

static uint64_t count_members(struct store *store, struct arena *arena)
{
    union list_of_member list = {0};
    uint64_t count = 0;
    if (failed(store_members(store, arena, &list))) {
        return 0;
    }
    const struct member *all = list.items;
    for (size_t i = 0; i < list.count; i++) {
        count += all[i].standing != STANDING_REMOVED;
    }
    return count;
}

static struct status describe_state(struct store *store, struct arena *arena,
                                    struct snapshot_header *header)
{
    struct cluster_view cluster;
    struct export_view export;
    struct status status = store_cluster(store, arena, &cluster);
    if (!failed(status)) {
        status = store_export(store, arena, &export);
    }
    if (failed(status)) {
        return status;
    }
    header->cluster_id = cluster.cluster_id;
    header->cluster = cluster.name;
    header->lineage = cluster.lineage;
    header->index = store_applied_index(store);
    header->version = slice_of(MUSTER_VERSION);
    header->members = count_members(store, arena);
    header->produced = export.produced;
    header->pending = export.pending;
    header->key_epoch = cluster.key_epoch;
    return OK;
}

/* The backup is sealed to the keys that are valid in the state that it holds. */
static struct status choose_keys(struct piece_packer *packer)
{
    struct backup_view backup = {0};
    packer->sealing = (struct snapshot_sealing){
        .cluster_key = keyring_find(&packer->keys, packer->header.key_epoch),
        .is_key_exposed = key_is_retiring(packer->store, &packer->arena),
    };
    if (packer->sealing.cluster_key.size == 0) {
        return fail_as(STATUS_BUSY, CODED_SNAPSHOT_KEY_ROTATED());
    }
    const struct status status = store_backup(packer->store, &packer->arena, &backup);
    packer->sealing.lasting_keys = backup.keys;
    return status;
}

struct status piece_packer_settle(struct piece_packer *packer, const struct identity *identity,
                                  const struct snapshot_header *origin)
{
    struct store_digest digest;
    assert(packer->stage == PACKER_UNSETTLED);
    packer->stage = PACKER_READING;
    packer->is_settled = true;
    struct status status = store_flush(packer->store);
    if (!failed(status)) {
        status = piece_walk_settle(packer->walk);
    }
    if (!failed(status)) {
        status = keyring_copy(&identity->keys, &packer->keys);
    }
    if (failed(status)) {
        return status;
    }
    store_digest(packer->store, &digest);
    packer->header = *origin;
    packer->header.digest = view_digest(&digest, &packer->arena);
    status = describe_state(packer->store, &packer->arena, &packer->header);
    return failed(status) ? status : choose_keys(packer);
}

enum packer_stage piece_packer_stage(const struct piece_packer *packer)
{
    return packer->stage;
}

struct piece_progress piece_packer_progress(const struct piece_packer *packer)
{
    return piece_walk_progress(packer->walk);
}

uint64_t piece_packer_stored_size(const struct piece_packer *packer)
{
    return packer->stored_size;
}
