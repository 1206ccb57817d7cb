/*
 * Reading LMDB's list of free pages, and looking up the pages of a row in it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "free_pages.h"

#include <string.h>

#include "txn_private.h"

/* LMDB's own first table, by its documentation. */
#define FREE_LIST ((MDB_dbi)0)
#define META_PAGE_COUNT 2U
#define PAGE_LEAF 2U

/* The beginning of a page in LMDB's file format. */
struct page_header {
    size_t number;
    uint16_t pad;
    uint16_t flags;
    /* The unused bytes of a leaf lie between these offsets. */
    uint16_t lower;
    uint16_t upper;
};

/* A row of the list has a count, and then so many page numbers in falling order. False if the row is malformed. */
static bool add_pages(struct free_pages *pages, MDB_val value)
{
    size_t count = 0;
    if (value.mv_size < sizeof count) {
        return false;
    }
    memcpy(&count, value.mv_data, sizeof count);
    if (count > value.mv_size / sizeof count - 1) {
        return false;
    }
    size_t above = pages->page_count;
    for (size_t i = 1; i <= count; i++) {
        size_t page;
        memcpy(&page, (const char *)value.mv_data + i * sizeof page, sizeof page);
        if (page >= above || page < META_PAGE_COUNT) {
            return false;
        }
        ((uint8_t *)pages->bits.data)[page / 8] |= (uint8_t)(1U << page % 8);
        above = page;
    }
    return true;
}

/* The key of a row is the number of a commit. */
static struct status add_rows(struct free_pages *pages, MDB_cursor *cursor)
{
    MDB_val key;
    MDB_val value;
    uint64_t last = 0;
    int rv;
    while ((rv = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == MDB_SUCCESS) {
        uint64_t number = 0;
        if (key.mv_size == sizeof number) {
            memcpy(&number, key.mv_data, sizeof number);
        }
        if (number <= last || !add_pages(pages, value)) {
            return fail(STATUS_CORRUPT, "the list of free pages is damaged");
        }
        last = number;
    }
    return rv == MDB_NOTFOUND ? OK : status_of_lmdb(rv, "read the list of free pages");
}

void free_pages_read(struct free_pages *pages, struct txn *txn)
{
    MDB_envinfo info;
    MDB_stat stat;
    MDB_cursor *cursor = NULL;
    if (failed(txn->status) || (pages->bits.size > 0 && pages->txn_id == mdb_txn_id(txn->mdb))) {
        return;
    }
    (void)mdb_env_info(mdb_txn_env(txn->mdb), &info);
    (void)mdb_env_stat(mdb_txn_env(txn->mdb), &stat);
    pages->txn_id = mdb_txn_id(txn->mdb);
    pages->page_size = stat.ms_psize;
    /* This count may be of a later commit, which never has fewer pages. */
    pages->page_count = (uint64_t)info.me_last_pgno + 1;
    const size_t size = pages->page_count / 8 + 1;
    buffer_clear(&pages->bits);
    if (!buffer_try_reserve(&pages->bits, size)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "read the list of free pages"));
        return;
    }
    memset(pages->bits.data, 0, size);
    pages->bits.size = size;
    txn_fail(txn, status_of_lmdb(mdb_cursor_open(txn->mdb, FREE_LIST, &cursor), "open cursor"));
    if (!failed(txn->status)) {
        txn_fail(txn, add_rows(pages, cursor));
        mdb_cursor_close(cursor);
    }
}

static size_t offset_in_page(const struct free_pages *pages, struct slice bytes)
{
    return (uintptr_t)bytes.data % pages->page_size;
}

static const struct page_header *page_of(const struct free_pages *pages, struct slice bytes)
{
    return (const void *)((const char *)bytes.data - offset_in_page(pages, bytes));
}

/* A page begins with its own number, so all pages must agree on where the map begins. */
static bool is_in_use(struct free_pages *pages, struct slice bytes)
{
    const struct page_header *page = page_of(pages, bytes);
    const uintptr_t map = (uintptr_t)page - page->number * pages->page_size;
    const size_t last =
        page->number + (offset_in_page(pages, bytes) + bytes.size - 1) / pages->page_size;
    if ((pages->map != 0 && map != pages->map) || last >= pages->page_count) {
        return false;
    }
    pages->map = map;
    for (size_t number = page->number; number <= last; number++) {
        if (((uint8_t)pages->bits.data[number / 8] & 1U << number % 8) != 0) {
            return false;
        }
    }
    return true;
}

/* The unused bytes of any page may hold old rows, too. */
static bool is_key_of_leaf(const struct free_pages *pages, struct slice key)
{
    const struct page_header *page = page_of(pages, key);
    return (page->flags & PAGE_LEAF) != 0 && offset_in_page(pages, key) > page->upper;
}

void free_pages_check_row(struct free_pages *pages, const struct scan *row)
{
    /* A large value has pages of its own. */
    const struct slice value = {row->value.data, row->value.size + TXN_CHECKSUM_SIZE};
    if (!is_key_of_leaf(pages, row->key) || !is_in_use(pages, row->key) ||
        !is_in_use(pages, value)) {
        txn_fail(row->txn,
                 fail(STATUS_CORRUPT, "a row of table %u lies in unused space: damaged data",
                      (unsigned)row->table));
    }
}

void free_pages_release(struct free_pages *pages)
{
    buffer_release(&pages->bits);
}
