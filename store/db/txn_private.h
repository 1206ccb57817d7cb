/*
 * What txn.c and txn_scan.c share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_TXN_PRIVATE_H
#define STORE_TXN_PRIVATE_H

#include "txn.h"

#define TXN_CHECKSUM_SIZE sizeof(uint64_t)

/* The names of the tables in LMDB. */
extern const char *const txn_table_names[TABLE_COUNT];

static inline MDB_val val_of(struct slice slice)
{
    /* LMDB does not write through a key or value it is given to store. */
    union {
        const void *borrowed;
        void *passed;
    } data = {.borrowed = slice.data};
    return (MDB_val){.mv_size = slice.size, .mv_data = data.passed};
}

static inline struct slice slice_of_val(MDB_val val)
{
    return (struct slice){.data = val.mv_data, .size = val.mv_size};
}

/* Take the checksum off a stored value; false, latched, if it does not match. */
bool txn_unseal(struct txn *txn, enum table table, struct slice key, struct slice *value);

/* Whether rows of the table wait in the write buffer, so that a read of LMDB alone would miss them. */
bool txn_has_buffered_rows(const struct txn *txn, enum table table);

/* LMDB did not find this key. Latches STATUS_CORRUPT unless the rows around its place agree. */
void scan_confirm_absent(struct txn *txn, enum table table, struct slice key);

#endif
