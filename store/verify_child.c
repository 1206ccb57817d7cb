/*
 * Reading a store whole, in a process that may die of it.
 *
 * What is read, and what it would show:
 *
 *     every row's checksum           a changed, moved or exchanged row
 *     each step (txn_scan.c)         a branch page that leads elsewhere, a cycle
 *     rows are as many as LMDB says  a lost leaf
 *     no free page is in use         an outdated page, or one that would be written over
 *     the audit's chain, the head    rows that are whole and not of one state
 *
 * A page that LMDB does not use, and the unused end of one it does, may be anything.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "verify.h"

#include <stdlib.h>

#include "apply/audit.h"
#include "base/alloc.h"
#include "db/free_pages.h"
#include "rows/block_table.h"
#include "store_state.h"

struct walk {
    struct store *store;
    struct txn txn;
    struct store_report *report;
    struct free_pages free_pages;
    verify_glanced glanced;
    void *context;
};

/* Those that grow with the records; the others are read first, in no time. */
static bool is_large(enum table table)
{
    return table == TABLE_RECORD || table == TABLE_IDENTITY || table == TABLE_SEARCH ||
           table == TABLE_DEAD_LETTER || table == TABLE_AUDIT || table == TABLE_BLOCK;
}

/* What the head counts must be there: LMDB knows the number without reading them. */
static void count_records(struct walk *walk)
{
    struct txn *txn = &walk->txn;
    uint64_t retained = walk->store->head.export.retained;
    uint64_t in_blocks;
    MDB_stat stat_of_table = {0};
    (void)block_table_count(txn, &in_blocks);
    if (failed(txn->status)) {
        return;
    }
    txn_fail(txn, status_of_lmdb(mdb_stat(txn->mdb, txn->tables[TABLE_RECORD], &stat_of_table),
                                 "look at a table"));
    if (!failed(txn->status) && stat_of_table.ms_entries + in_blocks != retained) {
        txn_fail(txn, fail(STATUS_CORRUPT, "%llu records are there, %llu are counted",
                           (unsigned long long)stat_of_table.ms_entries + in_blocks,
                           (unsigned long long)retained));
    }
}

static void walk_table(struct walk *walk, enum table table)
{
    struct txn *txn = &walk->txn;
    uint64_t rows = 0;
    struct scan scan;
    scan_open(&scan, txn, table);
    for (bool more = scan_first(&scan); more; more = scan_next(&scan), rows++) {
        free_pages_check_row(&walk->free_pages, &scan);
        walk->report->bytes += scan.key.size + scan.value.size;
    }
    scan_close(&scan);
    txn_check_row_count(txn, table, rows);
    walk->report->rows += rows;
}

static void walk_tables(struct walk *walk, bool large)
{
    for (int table = 0; table < TABLE_COUNT && !failed(walk->txn.status); table++) {
        if (is_large((enum table)table) == large && walk->txn.tables[table] != TABLE_ABSENT) {
            walk_table(walk, (enum table)table);
        }
    }
}

static struct status walk_all(struct walk *walk)
{
    struct store *store = walk->store;
    reader_begin(&walk->txn, store, &store->arena);
    free_pages_read(&walk->free_pages, &walk->txn);
    walk_tables(walk, false);
    count_records(walk);
    if (walk->glanced != NULL && !failed(walk->txn.status)) {
        walk->glanced(walk->context);
    }
    walk_tables(walk, true);
    if (!failed(walk->txn.status)) {
        txn_fail(&walk->txn, audit_verify(&walk->txn));
    }
    walk->report->applied_index = walk->txn.head->applied_index;
    free_pages_release(&walk->free_pages);
    return reader_end(&walk->txn, store, true, "store");
}

struct status verify_here(const struct store_options *options, verify_glanced glanced,
                          void *context, struct store_report *out)
{
    struct store store = {
        .env_flags = MDB_RDONLY | MDB_NOTLS | (glanced == NULL ? MDB_NOLOCK : 0),
        .map_size_max = options->map_size_max,
        .directory = alloc_try_text(options->directory),
    };
    struct walk walk = {.store = &store, .report = out, .glanced = glanced, .context = context};
    struct status status =
        store.directory == NULL ? fail(STATUS_NO_MEMORY, "verify the store") : store_attach(&store);
    if (!failed(status)) {
        status = walk_all(&walk);
    }
    store_detach(&store);
    arena_release(&store.arena);
    free(store.directory);
    return status;
}
