/*
 * Advice to the kernel about LMDB's map.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "read_ahead.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* LMDB does not tell where its map is. But a row of a read transaction lies in the map, and its page begins with the
 * page's number. NULL if there is no row. */
static void *find_map(MDB_env *env, size_t page_size)
{
    MDB_txn *txn = NULL;
    MDB_cursor *cursor = NULL;
    MDB_dbi names;
    MDB_val key;
    MDB_val value;
    char *map = NULL;
    if (mdb_txn_begin(env, NULL, MDB_RDONLY, &txn) != MDB_SUCCESS) {
        return NULL;
    }
    if (mdb_dbi_open(txn, NULL, 0, &names) == MDB_SUCCESS &&
        mdb_cursor_open(txn, names, &cursor) == MDB_SUCCESS) {
        if (mdb_cursor_get(cursor, &key, &value, MDB_FIRST) == MDB_SUCCESS) {
            char *page = (char *)key.mv_data - (uintptr_t)key.mv_data % page_size;
            size_t number;
            memcpy(&number, page, sizeof number);
            /* A damaged number only makes the advice miss the map. */
            map = number < (uintptr_t)page / page_size ? page - number * page_size : NULL;
        }
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
    return map;
}

static void advise(const struct read_ahead *read_ahead)
{
    if (read_ahead->map != NULL) {
        (void)madvise(read_ahead->map, read_ahead->map_size,
                      read_ahead->walker_count > 0 ? MADV_NORMAL : MADV_RANDOM);
    }
}

void read_ahead_attach(struct read_ahead *read_ahead, MDB_env *env)
{
    MDB_envinfo info;
    MDB_stat stat;
    (void)mdb_env_info(env, &info);
    (void)mdb_env_stat(env, &stat);
    read_ahead->map = find_map(env, stat.ms_psize);
    read_ahead->map_size = info.me_mapsize;
    advise(read_ahead);
}

void read_ahead_detach(struct read_ahead *read_ahead)
{
    read_ahead->map = NULL;
}

void read_ahead_begin(struct read_ahead *read_ahead)
{
    (void)pthread_mutex_lock(&read_ahead->lock);
    if (read_ahead->walker_count++ == 0) {
        advise(read_ahead);
    }
    (void)pthread_mutex_unlock(&read_ahead->lock);
}

void read_ahead_end(struct read_ahead *read_ahead)
{
    (void)pthread_mutex_lock(&read_ahead->lock);
    assert(read_ahead->walker_count > 0);
    if (--read_ahead->walker_count == 0) {
        advise(read_ahead);
    }
    (void)pthread_mutex_unlock(&read_ahead->lock);
}

void read_ahead_range(const void *start, size_t size)
{
    const size_t offset = (uintptr_t)start % (size_t)getpagesize();
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): madvise() takes no pointer to const. */
    (void)madvise((void *)((uintptr_t)start - offset), offset + size, MADV_WILLNEED);
}
