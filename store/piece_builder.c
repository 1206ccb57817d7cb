/*
 * Building a data file from pieces.
 *
 * The file is an LMDB environment of its own, without a lock file, so that a write transaction can pass from one worker
 * thread to the next. Each commit leaves whole pieces. The file needs no record of how far it is: cutting it into pieces
 * again tells what it holds.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/disk_room.h"
#include "base/fault.h"
#include "db/txn_private.h"
#include "piece_format.h"
#include "store_state.h"

/* Bytes of pieces in one commit. A log on the same disk waits behind the commit's sync. */
#define COMMIT_SIZE ((size_t)8 << 20U)
#define FILE_NAME "the new store"

struct piece_builder {
    /* Only the environment, the tables and the writer are used. */
    struct store file;
    bool is_scratch;
    size_t uncommitted_size;

    /* Of the survey. */
    struct piece_place place;
    struct buffer piece;
    bool is_seeding;
};

static struct txn *begin(struct piece_builder *builder)
{
    struct txn *txn = &builder->file.writer;
    if (txn->mdb != NULL || failed(txn->status)) {
        return txn;
    }
    txn->tables = builder->file.tables;
    const int rv = mdb_txn_begin(builder->file.env, NULL, 0, &txn->mdb);
    if (rv != MDB_SUCCESS) {
        txn->mdb = NULL;
        txn->status = status_of_lmdb(rv, "begin");
    }
    return txn;
}

static struct status commit(struct piece_builder *builder)
{
    struct txn *txn = begin(builder);
    int fd = -1;
    (void)mdb_env_get_fd(builder->file.env, &fd);
    txn_fail(txn, fault_fires(FAULT_STORE_PIECE_COMMIT)
                      ? fail_errno(ENOSPC, "write " FILE_NAME)
                      : disk_room_check(fd, builder->uncommitted_size, FILE_NAME));
    builder->uncommitted_size = 0;
    const struct status status = txn_commit(txn);
    return failed(status) ? status : store_fill_file(&builder->file);
}

/* ---- Adding ---- */

/* Go to the first row after the key. MDB_NOTFOUND if there is none. */
static int seek_after(MDB_cursor *cursor, struct slice after, MDB_val *key)
{
    MDB_val value;
    *key = val_of(after);
    const int rv = mdb_cursor_get(cursor, key, &value, after.size == 0 ? MDB_FIRST : MDB_SET_RANGE);
    if (rv == MDB_SUCCESS && slice_equal(slice_of_val(*key), after)) {
        return mdb_cursor_get(cursor, key, &value, MDB_NEXT);
    }
    return rv;
}

/* MDB_NOTFOUND if no row is left beyond the range either. */
static int clear_range(MDB_cursor *cursor, const struct piece_view *piece)
{
    for (;;) {
        MDB_val key;
        int rv = seek_after(cursor, piece->after, &key);
        if (rv != MDB_SUCCESS ||
            (!piece->ends_table && slice_compare(slice_of_val(key), piece->last) > 0)) {
            return rv;
        }
        rv = mdb_cursor_del(cursor, 0);
        if (rv != MDB_SUCCESS) {
            return rv;
        }
    }
}

static int replace_range(MDB_cursor *cursor, const struct piece_view *piece)
{
    struct slice rows = piece->rows;
    struct slice key;
    struct slice value;
    unsigned flags = 0;
    int rv = clear_range(cursor, piece);
    if (rv == MDB_NOTFOUND) {
        flags = MDB_APPEND;
        rv = MDB_SUCCESS;
    }
    while (rv == MDB_SUCCESS && piece_take_row(&rows, &key, &value)) {
        MDB_val mdb_key = val_of(key);
        MDB_val mdb_value = val_of(value);
        rv = mdb_cursor_put(cursor, &mdb_key, &mdb_value, flags);
    }
    return rv;
}

struct status piece_builder_add(struct piece_builder *builder, struct slice piece)
{
    struct piece_view view;
    MDB_cursor *cursor = NULL;
    struct txn *txn = begin(builder);
    txn_fail(txn, piece_read(piece, &view));
    if (failed(txn->status)) {
        return txn->status;
    }
    int rv = mdb_cursor_open(txn->mdb, txn->tables[view.table], &cursor);
    if (rv == MDB_SUCCESS) {
        rv = replace_range(cursor, &view);
        mdb_cursor_close(cursor);
    }
    txn_fail(txn, status_of_lmdb(rv, "write " FILE_NAME));
    builder->uncommitted_size += piece.size;
    return builder->uncommitted_size < COMMIT_SIZE ? txn->status : commit(builder);
}

struct status piece_builder_finish(struct piece_builder *builder, uint64_t row_count)
{
    struct txn *txn = begin(builder);
    uint64_t found_count = 0;
    for (int table = 0; table < TABLE_COUNT; table++) {
        found_count += txn_table_size(txn, (enum table)table).row_count;
    }
    if (found_count != row_count) {
        txn_fail(txn, fail(STATUS_CORRUPT, "the pieces have %llu rows, but the state has %llu",
                           (unsigned long long)found_count, (unsigned long long)row_count));
    }
    const struct status status = commit(builder);
    if (failed(status) || builder->is_scratch) {
        return status;
    }
    return status_of_lmdb(mdb_env_sync(builder->file.env, 1), "sync " FILE_NAME);
}

/* ---- Surveying ---- */

static bool has_rows_from(struct txn *txn, unsigned table)
{
    for (; table < TABLE_COUNT; table++) {
        if (txn_table_size(txn, (enum table)table).row_count > 0) {
            return true;
        }
    }
    return false;
}

/* The piece in which the file ends is left to the seed, which may have the rest of that piece. */
static struct status cut_own(struct piece_builder *builder)
{
    struct txn *txn = begin(builder);
    struct piece_place next = builder->place;
    (void)piece_cut(txn, NULL, &next, &builder->piece);
    builder->is_seeding = !has_rows_from(txn, next.table);
    if (!builder->is_seeding) {
        builder->place = next;
    }
    return txn->status;
}

static struct status copy_seed(struct piece_builder *builder, struct store *seed)
{
    struct txn txn;
    struct head head;
    flushed_begin(&txn, seed, NULL, &head);
    (void)piece_cut(&txn, NULL, &builder->place, &builder->piece);
    const struct status status = flushed_end(&txn, seed);
    if (status.code == STATUS_CORRUPT) {
        builder->place.table = TABLE_COUNT;
        return fail(STATUS_NOT_FOUND, "the rest of the seed is damaged");
    }
    return failed(status) ? status : piece_builder_add(builder, buffer_slice(&builder->piece));
}

struct status piece_builder_survey(struct piece_builder *builder, struct store *seed,
                                   struct buffer *names)
{
    struct piece_name name;
    struct status status = OK;
    if (builder->place.table == TABLE_COUNT) {
        return fail(STATUS_NOT_FOUND, "all pieces are named");
    }
    if (!builder->is_seeding) {
        status = cut_own(builder);
    }
    if (!failed(status) && builder->is_seeding) {
        status = copy_seed(builder, seed);
    }
    /* A member without rows then names nothing, and its sender need not hash. */
    if (failed(status) || !has_rows_from(begin(builder), 0)) {
        return status;
    }
    status = piece_name_of(buffer_slice(&builder->piece), &name);
    if (!failed(status) && !buffer_try_append(names, &name, sizeof name)) {
        status = fail(STATUS_NO_MEMORY, "list the pieces");
    }
    return status;
}

/* ---- Opening and closing ---- */

struct status piece_builder_open(const struct piece_builder_options *options,
                                 struct piece_builder **out)
{
    struct piece_builder *builder = alloc_try_zeroed(1, sizeof *builder);
    if (builder == NULL) {
        return fail(STATUS_NO_MEMORY, "open " FILE_NAME);
    }
    builder->is_scratch = options->is_scratch;
    builder->file.env_flags =
        MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOTLS | (options->is_scratch ? MDB_NOSYNC : MDB_NOMETASYNC);
    builder->file.map_size_max = options->map_size;
    builder->file.directory = alloc_try_text(options->path);
    const struct status status = builder->file.directory == NULL
                                     ? fail(STATUS_NO_MEMORY, "copy the path")
                                     : store_attach_tables(&builder->file);
    if (failed(status)) {
        piece_builder_close(builder);
        return wrap(status, "open " FILE_NAME);
    }
    *out = builder;
    return OK;
}

void piece_builder_close(struct piece_builder *builder)
{
    if (builder == NULL) {
        return;
    }
    if (builder->uncommitted_size > 0 && !builder->is_scratch) {
        (void)failed(commit(builder));
    }
    store_detach(&builder->file);
    buffer_release(&builder->piece);
    free(builder->file.directory);
    free(builder);
}
