/*
 * Reading: within the present state on the thread that applies, or what was flushed last on any.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>

#include "rows/block_table.h"
#include "store_state.h"

void reader_begin(struct txn *txn, struct store *store, struct arena *arena)
{
    *txn = (struct txn){
        .tables = store->tables,
        .head = &store->head,
        .arena = arena,
        .block_cache = &store->blocks,
        .read_ahead = &store->read_ahead,
        .status = store->broken,
    };
    if (failed(txn->status)) {
        return;
    }
    if (store->writer.mdb != NULL) {
        txn->mdb = store->writer.mdb;
        txn->written = store->writer.written;
        txn->hints = store->writer.hints;
        txn->write_buffer = store->writer.write_buffer;
        return;
    }
    int rv = mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn->mdb);
    if (rv != MDB_SUCCESS) {
        txn->mdb = NULL;
        txn->status = status_of_lmdb(rv, "begin to read");
    }
}

void reader_close(struct txn *txn, struct store *store)
{
    block_table_release(txn);
    txn_set_read_ahead(txn, false);
    if (txn->mdb != store->writer.mdb) {
        txn_abort(txn);
    }
}

void note_damage(struct store *store, struct status status)
{
    if (status.code == STATUS_CORRUPT && !failed(store->damage)) {
        store->damage = status;
    }
}

struct status store_damage(const struct store *store)
{
    return store->damage;
}

struct status reader_end(struct txn *txn, struct store *store, bool found, const char *what)
{
    reader_close(txn, store);
    note_damage(store, txn->status);
    if (!failed(txn->status) && !found) {
        return fail(STATUS_NOT_FOUND, "there is no such %s", what);
    }
    return txn->status;
}

void store_forget_dead_readers(struct store *store)
{
    if (store != NULL && store->env != NULL) {
        (void)mdb_reader_check(store->env, NULL);
    }
}

static void read_head(struct txn *txn)
{
    struct slice stored;
    *txn->head = (struct head){0};
    if (txn_get(txn, TABLE_META, slice_of("head"), &stored)) {
        txn_fail(txn, head_decode(stored, txn->head));
    }
}

/* The caller fills `head`. */
static void open_flushed(struct txn *txn, struct store *store, struct arena *arena,
                         struct head *head)
{
    *txn = (struct txn){.tables = store->tables,
                        .head = head,
                        .arena = arena,
                        .block_cache = &store->blocks,
                        .read_ahead = &store->read_ahead};
    /* The thread that applies may hold LMDB's writer lock, which store_image_install() takes after
     * this one. That thread alone installs, so it never waits here, and the thread sanitizer checks that. */
    int rv = pthread_rwlock_tryrdlock(&store->read_lock);
    if (rv == EBUSY) {
        rv = pthread_rwlock_rdlock(&store->read_lock);
    }
    if (rv == 0) {
        rv = store->env == NULL ? MDB_BAD_TXN
                                : mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn->mdb);
    }
    if (rv != MDB_SUCCESS) {
        txn->mdb = NULL;
        txn->status = status_of_lmdb(rv, "begin to read");
    }
}

void flushed_begin(struct txn *txn, struct store *store, struct arena *arena, struct head *head)
{
    struct flushed_head *kept = &store->flushed;
    open_flushed(txn, store, arena, head);
    const size_t id = failed(txn->status) ? 0 : mdb_txn_id(txn->mdb);
    (void)pthread_mutex_lock(&kept->lock);
    if (id != 0 && id == kept->txn_id) {
        *head = kept->head;
    } else {
        read_head(txn);
        kept->head = *head;
        kept->txn_id = failed(txn->status) ? 0 : id;
    }
    (void)pthread_mutex_unlock(&kept->lock);
}

struct status flushed_end(struct txn *txn, struct store *store)
{
    block_table_release(txn);
    txn_abort(txn);
    (void)pthread_rwlock_unlock(&store->read_lock);
    return txn->status;
}

void long_begin(struct txn *txn, struct store *store, struct head *head)
{
    (void)pthread_rwlock_rdlock(&store->long_lock);
    /* A check of the whole store must see the stored head. */
    open_flushed(txn, store, NULL, head);
    read_head(txn);
}

struct status long_end(struct txn *txn, struct store *store)
{
    struct status status = flushed_end(txn, store);
    (void)pthread_rwlock_unlock(&store->long_lock);
    return status;
}
