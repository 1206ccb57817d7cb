/*
 * The store: opening, closing, and the write transaction that entries are applied in.
 *
 * The transaction stays open across entries until store_flush(). A failure within it is final: the
 * transaction is dropped, `broken` keeps the reason, and only opening the store anew and replaying
 * the log helps.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/store.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apply/apply.h"
#include "apply/audit.h"
#include "base/alloc.h"
#include "base/fault.h"
#include "base/file.h"
#include "db/txn_private.h"
#include "rows/block_table.h"
#include "store/command.h"
#include "store_state.h"

#define OUTBOX_MAX_LEVEL_2 2000000
#define STORE_FILE_MODE 0600

/* Bytes of changes after which a flush is due though nobody asked: LMDB holds the pages of a
 * transaction in memory, and can hold no more than 512 MiB of them. */
#define STORE_UNFLUSHED_SIZE_MAX ((size_t)32 << 20U)

/* The write buffer is limited to 1/256 of the store, because store_size() counts its bytes and not the
 * pages that they will fill. */
#define WRITE_BUFFER_SHARE 256U

/* One keeps the digest of what was applied, the next carries it to the others. */
#define CHECKPOINTS_TO_COMPARE 2U

char *store_path(const struct store *store, const char *name)
{
    return alloc_try_print("%s/%s", store->directory, name);
}

/* ---- Opening ---- */

/* If the largest size was lowered below the file's, LMDB maps just the file. Then even deleting could fail, for it
 * copies the pages that it changes. */
static int widen_map(struct store *store)
{
    MDB_envinfo info = {0};
    (void)mdb_env_info(store->env, &info);
    if (info.me_mapsize <= store->map_size || (store->env_flags & MDB_RDONLY) != 0) {
        return MDB_SUCCESS;
    }
    store->map_size = info.me_mapsize + store->map_reserve;
    return mdb_env_set_mapsize(store->env, store->map_size);
}

static struct status open_env(struct store *store)
{
    store->map_size = store->map_size_max + store->map_reserve;
    int rv = fault_fires(FAULT_ALLOC) ? ENOMEM : mdb_env_create(&store->env);
    if (rv == MDB_SUCCESS) {
        rv = mdb_env_set_mapsize(store->env, store->map_size);
    }
    if (rv == MDB_SUCCESS) {
        rv = mdb_env_set_maxdbs(store->env, TABLE_COUNT);
    }
    if (rv == MDB_SUCCESS) {
        rv = mdb_env_open(store->env, store->directory, store->env_flags, STORE_FILE_MODE);
    }
    if (rv == MDB_SUCCESS) {
        rv = widen_map(store);
    }
    return status_of_lmdb(rv, "open the data file");
}

/* How large the data file is, and how large its last commit says it is. */
static struct status size_file(struct store *store, uint64_t *size, uint64_t *due, int *fd)
{
    MDB_envinfo info;
    MDB_stat stat_of_env;
    struct stat file;
    (void)mdb_env_info(store->env, &info);
    (void)mdb_env_stat(store->env, &stat_of_env);
    if (mdb_env_get_fd(store->env, fd) != MDB_SUCCESS || fstat(*fd, &file) != 0) {
        return fail_errno(errno, "look at the data file");
    }
    *size = (uint64_t)file.st_size;
    *due = ((uint64_t)info.me_last_pgno + 1) * stat_of_env.ms_psize;
    return OK;
}

/* LMDB maps the file and trusts its size: a file that was cut short would kill the process at the
 * first page beyond its end. */
static struct status check_file_size(struct store *store)
{
    uint64_t size = 0;
    uint64_t due = 0;
    int fd = -1;
    struct status status = size_file(store, &size, &due, &fd);
    if (!failed(status) && size < due) {
        status = fail(STATUS_CORRUPT, "the data file has %llu bytes where %llu are due",
                      (unsigned long long)size, (unsigned long long)due);
    }
    return status;
}

struct status store_fill_file(struct store *store)
{
    uint64_t size = 0;
    uint64_t due = 0;
    int fd = -1;
    struct status status = size_file(store, &size, &due, &fd);
    if (!failed(status) && size < due && (ftruncate(fd, (off_t)due) != 0 || fdatasync(fd) != 0)) {
        status = fail_errno(errno, "extend the data file");
    }
    return status;
}

/* Made, and left before the first commit. */
static bool is_virgin(MDB_env *env)
{
    MDB_envinfo info = {0};
    return mdb_env_info(env, &info) == MDB_SUCCESS && info.me_last_txnid == 0;
}

static struct status open_tables(struct store *store)
{
    MDB_txn *txn = NULL;
    unsigned read_only = store->env_flags & MDB_RDONLY;
    int rv = mdb_txn_begin(store->env, NULL, read_only, &txn);
    for (int i = 0; rv == MDB_SUCCESS && i < TABLE_COUNT; i++) {
        rv = mdb_dbi_open(txn, txn_table_names[i], read_only ? 0 : MDB_CREATE, &store->tables[i]);
        if (rv == MDB_NOTFOUND && i == TABLE_BLOCK) {
            store->tables[i] = TABLE_ABSENT;
            rv = MDB_SUCCESS;
        }
    }
    if (rv == MDB_SUCCESS && fault_fires(FAULT_STORE_COMMIT)) {
        rv = EIO;
    }
    if (rv == MDB_SUCCESS) {
        rv = mdb_txn_commit(txn);
    } else if (txn != NULL) {
        mdb_txn_abort(txn);
    }
    if (rv == MDB_NOTFOUND && is_virgin(store->env)) {
        return fail(STATUS_NOT_FOUND, "open the tables: nothing was ever written");
    }
    return status_of_lmdb(rv, "open the tables");
}

static void check_format(struct txn *txn)
{
    struct slice stored;
    if (txn_has_old_format(txn)) {
        txn_fail(txn, fail(STATUS_INVALID, "it has format 1, of an unreleased muster: let the node "
                                           "leave with that one, and join with this"));
    }
    if (!txn_get(txn, TABLE_META, slice_of("format"), &stored)) {
        return; /* Nothing was ever flushed. */
    }
    uint64_t format = u64_of_key(txn, stored);
    uint64_t count;
    if (format == STORE_FORMAT && !block_table_count(txn, &count)) {
        txn_fail(txn, fail(STATUS_CORRUPT, "the blocks of records are missing"));
    }
    if (format != STORE_FORMAT && format != STORE_FORMAT_PLAIN) {
        txn_fail(txn,
                 fail(STATUS_INVALID, "it has format %llu, this muster reads %d: upgrade muster",
                      (unsigned long long)format, STORE_FORMAT));
    }
}

static struct status read_head(struct store *store)
{
    struct txn txn;
    struct slice stored;
    store->head = (struct head){0};
    reader_begin(&txn, store, &store->arena);
    check_format(&txn);
    if (txn_get(&txn, TABLE_META, slice_of("head"), &stored)) {
        txn_fail(&txn, head_decode(stored, &store->head));
    }
    store->flushed_index = store->head.applied_index;
    store->dirty = false;
    unflushed_reset(&store->unflushed, store->head.export.last_sequence);
    search_tail_forget(&store->tail);
    store->divergence = (struct divergence){0};
    store->uncompared = CHECKPOINTS_TO_COMPARE;
    return reader_end(&txn, store, true, "head");
}

struct status store_attach_tables(struct store *store)
{
    struct status status = open_env(store);
    if (!failed(status)) {
        status = check_file_size(store);
    }
    return failed(status) ? status : open_tables(store);
}

struct status store_attach(struct store *store)
{
    struct status status = store_attach_tables(store);
    if (!failed(status)) {
        status = read_head(store);
    }
    if (failed(status)) {
        store_detach(store);
        return wrap(status, "open %s%s", store->directory,
                    (store->env_flags & MDB_NOSUBDIR) == 0 ? "/data.mdb" : "");
    }
    if ((store->env_flags & (MDB_RDONLY | MDB_NOSUBDIR)) == 0) {
        read_ahead_attach(&store->read_ahead, store->env);
    }
    return OK;
}

void store_detach(struct store *store)
{
    txn_abort(&store->writer);
    read_ahead_detach(&store->read_ahead);
    run_filters_forget(&store->filters);
    summary_cache_forget(&store->summaries);
    block_cache_forget(&store->blocks);
    store->flushed.txn_id = 0;
    if (store->env != NULL) {
        mdb_env_close(store->env);
        store->env = NULL;
    }
}

/* Who waits for the queries to end is not overtaken by new ones. */
static bool init_locks(struct store *store)
{
    pthread_rwlockattr_t attributes;
    bool made = pthread_rwlockattr_init(&attributes) == 0 &&
                pthread_rwlockattr_setkind_np(&attributes,
                                              PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP) == 0 &&
                pthread_rwlock_init(&store->read_lock, &attributes) == 0 &&
                pthread_rwlock_init(&store->long_lock, NULL) == 0 &&
                pthread_mutex_init(&store->read_ahead.lock, NULL) == 0 &&
                pthread_mutex_init(&store->flushed.lock, NULL) == 0 &&
                pthread_mutex_init(&store->tail.lock, NULL) == 0 &&
                pthread_mutex_init(&store->filters.lock, NULL) == 0 &&
                pthread_mutex_init(&store->blocks.lock, NULL) == 0 &&
                pthread_mutex_init(&store->summaries.lock, NULL) == 0;
    (void)pthread_rwlockattr_destroy(&attributes);
    return made;
}

struct status store_open(const struct store_options *options, struct store **out)
{
    struct store *store = alloc_try_zeroed(1, sizeof *store);
    if (store == NULL) {
        return fail(STATUS_NO_MEMORY, "open the store");
    }
    store->env_flags = options->read_only ? MDB_RDONLY | MDB_NOTLS : MDB_NOMETASYNC | MDB_NOTLS;
    store->map_size_max = options->map_size_max;
    store->map_reserve = options->map_reserve;
    store->outbox_max = options->outbox_max != 0 ? options->outbox_max : OUTBOX_MAX_LEVEL_2;
    store->summaries.of_records.size_max = SUMMARY_CACHE_SIZE_MAX;
    store->summaries.excerpts.size_max = SUMMARY_EXCERPTS_SIZE_MAX;
    store->blocks.size_max = BLOCK_CACHE_SIZE_MAX;
    const size_t share = options->map_size_max / WRITE_BUFFER_SHARE;
    store->write_buffer.size_max = share < WRITE_BUFFER_SIZE_MAX ? share : WRITE_BUFFER_SIZE_MAX;
    if (!init_locks(store)) {
        free(store);
        return fail(STATUS_NO_MEMORY, "open the store");
    }
    store->directory = alloc_try_text(options->directory);
    struct status status =
        store->directory == NULL ? fail(STATUS_NO_MEMORY, "open the store") : store_attach(store);
    if (!failed(status)) {
        status = store_check_level(store);
    }
    if (!failed(status) && !options->read_only) {
        status = image_clean(store);
    }
    /* LMDB does not sync the name of a data file that it has made. */
    if (!failed(status) && !options->read_only) {
        status = file_sync_folder(store->directory);
    }
    if (failed(status)) {
        store_close(store);
        return status;
    }
    *out = store;
    return OK;
}

void store_close(struct store *store)
{
    if (store == NULL) {
        return;
    }
    assert(store->writer.watches == NULL);
    store_detach(store);
    write_buffer_release(&store->write_buffer);
    buffer_release(&store->writer.scratch);
    buffer_release(&store->writer.sealed);
    buffer_release(&store->writer.words);
    arena_release(&store->arena);
    (void)pthread_rwlock_destroy(&store->read_lock);
    (void)pthread_rwlock_destroy(&store->long_lock);
    (void)pthread_mutex_destroy(&store->read_ahead.lock);
    (void)pthread_mutex_destroy(&store->flushed.lock);
    (void)pthread_mutex_destroy(&store->tail.lock);
    (void)pthread_mutex_destroy(&store->blocks.lock);
    (void)pthread_mutex_destroy(&store->filters.lock);
    free(store->directory);
    free(store);
}

/* ---- Writing ---- */

static void writer_begin(struct store *store)
{
    struct txn *txn = &store->writer;
    if (txn->mdb != NULL) {
        return;
    }
    txn->tables = store->tables;
    txn->head = &store->head;
    txn->arena = &store->arena;
    txn->divergence = &store->divergence;
    txn->summaries = &store->summaries;
    txn->block_cache = &store->blocks;
    txn->read_ahead = &store->read_ahead;
    txn->write_buffer = &store->write_buffer;
    txn->hints = &store->hints;
    store->hints = (struct txn_hints){.group_ends = &store->group_ends};
    store->group_ends.count = 0;
    txn->written = 0;
    txn->status = OK;
    int rv = mdb_txn_begin(store->env, NULL, 0, &txn->mdb);
    if (rv != MDB_SUCCESS) {
        txn->mdb = NULL;
        txn->status = status_of_lmdb(rv, "begin");
    }
}

static struct status break_store(struct store *store, struct status status)
{
    txn_abort(&store->writer);
    note_damage(store, status);
    store->broken = status;
    return status;
}

/* The head is not mixed into the digest: it holds it. */
static void put_head(struct store *store)
{
    struct txn *txn = &store->writer;
    uint64_t storage;
    uint64_t count;
    const uint64_t format = block_table_count(txn, &count) ? STORE_FORMAT : STORE_FORMAT_PLAIN;
    struct mix mix = store->head.mix;
    buffer_clear(&txn->scratch);
    if (!failed(txn->status)) {
        txn_fail(txn, head_encode(&store->head, &txn->scratch));
    }
    txn_put(txn, TABLE_META, slice_of("head"), buffer_slice(&txn->scratch));
    txn_put(txn, TABLE_META, slice_of("format"), u64_key(format, &storage));
    store->head.mix = mix;
}

struct status store_flush(struct store *store)
{
    if (failed(store->broken) || !store->dirty) {
        return store->broken;
    }
    writer_begin(store);
    put_head(store);
    struct status status = txn_commit(&store->writer);
    if (!failed(status)) {
        status = store_fill_file(store);
    }
    if (failed(status)) {
        return break_store(store, wrap(status, "flush the store"));
    }
    fault_step(FAULT_STORE_COMMITTED);
    store->flushed_index = store->head.applied_index;
    store->dirty = false;
    unflushed_reset(&store->unflushed, store->head.export.last_sequence);
    return OK;
}

struct status store_sync(struct store *store)
{
    struct status status = store_flush(store);
    if (failed(status)) {
        return status;
    }
    int rv = fault_fires(FAULT_STORE_SYNC) ? EIO : mdb_env_sync(store->env, 1);
    if (rv != MDB_SUCCESS) { /* Never to be tried again: the kernel may have dropped the pages. */
        return break_store(store, status_of_lmdb(rv, "sync the store"));
    }
    return OK;
}

static struct status apply_one(struct store *store, uint64_t index, struct slice bytes,
                               struct apply_outcome *outcome)
{
    struct command command;
    struct status status = command_decode(bytes, &store->arena, &command);
    if (failed(status)) {
        return wrap(status, "entry %llu", (unsigned long long)index);
    }
    apply_command(&store->writer, index, store->outbox_max, &command, outcome);
    txn_set_read_ahead(&store->writer, false);
    if (failed(store->writer.status)) {
        return wrap(store->writer.status, "apply %s at %llu", command_name(command.type),
                    (unsigned long long)index);
    }
    if (command.type != COMMAND_CHECKPOINT) {
        store->unflushed.concerns_all |= command.type != COMMAND_RECORDS_PUT;
        store->uncompared = CHECKPOINTS_TO_COMPARE;
    } else if (store->uncompared > 0) {
        store->uncompared--;
    }
    return OK;
}

/* The counters are mixed once an entry: they are in no row that the digest sees. */
static void mix_counters(struct head *head)
{
    mix_u64(&head->mix, head->export.produced);
    mix_u64(&head->mix, head->export.delivered);
    mix_u64(&head->mix, head->export.dead_lettered);
    mix_u64(&head->mix, head->export.discarded);
    mix_u64(&head->mix, head->export.duplicates);
    mix_u64(&head->mix, head->export.mark);
    mix_u64(&head->mix, head->export.last_sequence);
    mix_u64(&head->mix, head->export.retained);
    mix_u64(&head->mix, head->export.trimmed);
    mix_u64(&head->mix, head->export.delivered_at_ms);
    if (head->export.counted != 0) {
        mix_u64(&head->mix, head->export.counted);
        mix_u64(&head->mix, head->export.expired);
        mix_u64(&head->mix, head->export.expired_pending);
    }
}

static struct status apply_entry(struct store *store, uint64_t index, const struct slice *commands,
                                 size_t count, struct apply_outcome *outcomes)
{
    if (store->writer.mdb != NULL && store->writer.written > STORE_UNFLUSHED_SIZE_MAX) {
        struct status status = store_flush(store);
        if (failed(status)) {
            return status;
        }
    }
    head_advance(&store->head, index);
    store->dirty = true;
    if (count > 0) {
        writer_begin(store);
    }
    for (size_t i = 0; i < count; i++) {
        struct status status = apply_one(store, index, commands[i], &outcomes[i]);
        if (failed(status)) {
            return status;
        }
    }
    if (count > 0 && fault_fires(FAULT_STORE_DIVERGE)) {
        txn_put(&store->writer, TABLE_META, slice_of("diverged"), slice_of("a replica of its own"));
    }
    if (count > 0) {
        mix_counters(&store->head);
    }
    head_keep(&store->head);
    return OK;
}

struct status store_apply(struct store *store, uint64_t index, const struct slice *commands,
                          size_t count, struct apply_outcome *outcomes)
{
    assert(index > 0);
    if (failed(store->broken)) {
        return store->broken;
    }
    if (index <= store->head.applied_index) {
        if (count > 0) {
            memset(outcomes, 0, count * sizeof *outcomes);
        }
        return OK;
    }
    struct status status = apply_entry(store, index, commands, count, outcomes);
    arena_release(&store->arena);
    return failed(status) ? break_store(store, status) : OK;
}

uint64_t store_applied_index(const struct store *store)
{
    return store->head.applied_index;
}

uint64_t store_flushed_index(const struct store *store)
{
    return store->flushed_index;
}

bool store_divergence(const struct store *store, struct divergence *out)
{
    *out = store->divergence;
    return out->index != 0;
}

void store_divergence_forget(struct store *store)
{
    store->divergence = (struct divergence){0};
}

bool store_checkpoint_last(const struct store *store, struct store_digest *out)
{
    const struct kept_digest *last = &store->head.checkpoints[0];
    out->index = last->index;
    mix_write(&last->mix, out->bytes);
    return last->index != 0;
}

bool store_checkpoint_due(const struct store *store)
{
    return store->uncompared > 0;
}
