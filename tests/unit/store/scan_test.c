/*
 * Damage on the way to a row, in an open store: each read gives the right answer or STATUS_CORRUPT, and the scrub
 * finds whatever a read can find.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "search_run.h"
#include "store_fixture.h"
#include "store_state.h"

#define ROWS 40U /* With the keys 2, 4, 6 and so on. */
#define END (2 * ROWS + 2)

/* LMDB's layout. */
#define BRANCH 1U
#define LEAF 2U

struct page {
    size_t number;
    uint16_t pad, flags, lower, upper;
    uint16_t offsets[];
};

struct node {
    uint16_t child, child_high, flags, key_size;
    uint8_t key[];
};

static struct fixture fixture;
static char *map;
static size_t page_size, page_count;
static struct page *root;
static bool is_runs; /* The rows are those of a run, and not plain ones. */
static unsigned noticed;

static struct page *page_at(size_t number)
{
    return (void *)(map + number * page_size);
}

static size_t count_nodes(const struct page *page)
{
    return (page->lower - sizeof *page) / sizeof page->offsets[0];
}

static struct node *node_at(struct page *page, size_t place)
{
    return (void *)((char *)page + page->offsets[place]);
}

/* Its entries lie just below key << 8. */
static void put_run_row(struct txn *txn, uint64_t key)
{
    uint64_t entries[250];
    for (size_t i = 0; i < 250; i++) {
        entries[i] = (key << 8U) - 249 + i;
    }
    run_append(txn, run_word(0, 0), (key / 2 - 1) * 250, entries, 250);
}

static void put_rows(struct store *store)
{
    static const char filler[400] = {0};
    struct head head = {0};
    struct txn txn = {.tables = store->tables, .head = &head};
    CHECK(mdb_txn_begin(store->env, NULL, 0, &txn.mdb) == MDB_SUCCESS);
    for (uint64_t key = 2; key < END; key += 2) {
        uint64_t storage;
        if (is_runs) {
            put_run_row(&txn, key);
        } else {
            txn_put(&txn, TABLE_RECORD, u64_key(key, &storage),
                    (struct slice){.data = filler, .size = sizeof filler});
        }
    }
    CHECK_OK(txn_commit(&txn));
    buffer_release(&txn.scratch);
    buffer_release(&txn.sealed);
}

static void open_store(void)
{
    MDB_envinfo info;
    int fd;
    fixture_open(&fixture);
    put_rows(fixture.store);
    CHECK(mdb_env_info(fixture.store->env, &info) == 0);
    CHECK(mdb_env_get_fd(fixture.store->env, &fd) == 0);
    page_size = (size_t)sysconf(_SC_PAGESIZE);
    page_count = info.me_last_pgno + 1;
    map = mmap(NULL, page_count * page_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    CHECK(map != MAP_FAILED);
    root = NULL;
    for (size_t i = 0; i < page_count; i++) {
        root = page_at(i)->flags == BRANCH ? page_at(i) : root;
    }
    CHECK(root != NULL && count_nodes(root) > 3);
}

static void close_store(void)
{
    CHECK(munmap(map, page_count * page_size) == 0);
    fixture_close(&fixture);
}

/* ---- Reads ---- */

static void judge(struct txn *txn, bool is_right)
{
    CHECK(failed(txn->status) ? txn->status.code == STATUS_CORRUPT : is_right);
    noticed += failed(txn->status);
    txn->status = OK;
}

static bool is_at(const struct scan *scan, bool found, uint64_t key)
{
    return found ? u64_of_key(scan->txn, scan->key) == key : key == 0 || key >= END;
}

static void read_plain(struct scan *scan, uint64_t number)
{
    uint64_t storage;
    struct slice value;
    const struct slice key = u64_key(number, &storage);
    uint64_t next = number + number % 2;
    judge(scan->txn, txn_get(scan->txn, TABLE_RECORD, key, &value) == (number == next));
    judge(scan->txn, is_at(scan, scan_seek(scan, key), next));
    judge(scan->txn, is_at(scan, scan_seek(scan, key) && scan_next(scan), next + 2));
    judge(scan->txn,
          is_at(scan, scan_seek(scan, key) ? scan_previous(scan) : scan_last(scan), next - 2));
    judge(scan->txn, is_at(scan, scan_below(scan, key), next - 2));
    judge(scan->txn, is_at(scan, scan_first(scan), 2));
}

/* Entries of the run below this one. */
static uint64_t run_rank(struct scan *scan, uint64_t run, uint64_t entry)
{
    struct run_page page;
    if (run_seek(scan, run, entry, &page)) {
        return page.before + numbers_below(&page.entries, entry);
    }
    return run_last(scan, run, &page) ? page.before + page.entries.count : 0;
}

static void read_run(struct scan *scan, uint64_t number)
{
    uint64_t below = number / 2 * 250 - (number % 2 == 0 ? 101 : 0);
    judge(scan->txn, run_rank(scan, run_word(0, 0), (number << 8U) - 100) == below);
}

static bool scrub_fails(void)
{
    struct store_scrub scrub = {0};
    return store_scrub(fixture.store, &scrub, SIZE_MAX).code == STATUS_CORRUPT;
}

/* Was damage noticed? */
static bool read_all(void)
{
    struct txn txn;
    struct head head;
    noticed = 0;
    flushed_begin(&txn, fixture.store, NULL, &head);
    for (uint64_t number = 1; number < END; number++) {
        struct scan scan;
        scan_open(&scan, &txn, is_runs ? TABLE_SEARCH : TABLE_RECORD);
        (is_runs ? read_run : read_plain)(&scan, number);
        scan_close(&scan);
    }
    CHECK_OK(flushed_end(&txn, fixture.store));
    CHECK(noticed == 0 || scrub_fails());
    return noticed > 0;
}

/* ---- Damage; each returns how often it was noticed ---- */

static unsigned flip_key(struct node *node)
{
    unsigned count = 0;
    for (size_t bit = 0; bit < 16 && node->key_size > 0; bit++) {
        uint8_t *byte = &node->key[node->key_size - 1 - bit / 8];
        *byte ^= (uint8_t)(1U << bit % 8);
        count += read_all();
        *byte ^= (uint8_t)(1U << bit % 8);
    }
    return count;
}

static unsigned replace(uint16_t *place, size_t wrong)
{
    uint16_t right = *place;
    *place = (uint16_t)wrong;
    bool is_noticed = read_all();
    *place = right;
    CHECK(is_noticed == (wrong != right));
    return is_noticed;
}

static unsigned damage_keys(struct page *page)
{
    unsigned count = 0;
    for (size_t i = 0; i < count_nodes(page); i++) {
        count += flip_key(node_at(page, i));
    }
    return count;
}

static unsigned damage_offsets(struct page *page)
{
    unsigned count = 0;
    for (size_t i = 0; i < count_nodes(page); i++) {
        for (size_t other = 0; other < count_nodes(page); other++) {
            count += replace(&page->offsets[i], page->offsets[other]);
        }
    }
    return count;
}

static unsigned damage_child(struct node *node)
{
    unsigned count = 0;
    for (size_t number = 0; number < page_count; number++) {
        count += page_at(number)->flags == LEAF ? replace(&node->child, number) : 0;
    }
    return count;
}

/* A branch that lists one child twice, with its key, can look whole to a single read. */
static void repeat_children(void)
{
    for (size_t i = 0; i < count_nodes(root); i++) {
        uint16_t right = root->offsets[i];
        for (size_t other = 0; other < count_nodes(root); other++) {
            root->offsets[i] = root->offsets[other];
            CHECK(scrub_fails() == (other != i));
            root->offsets[i] = right;
        }
    }
}

static void damage_all(void)
{
    open_store();
    CHECK(!read_all());
    CHECK(damage_keys(root) > 0);
    repeat_children();
    for (size_t i = 0; i < count_nodes(root); i++) {
        struct node *node = node_at(root, i);
        CHECK(damage_child(node) > 0);
        CHECK(damage_keys(page_at(node->child)) > 0);
        CHECK(damage_offsets(page_at(node->child)) > 0);
    }
    close_store();
}

static void test_rows(void **state)
{
    (void)state;
    is_runs = false;
    damage_all();
}

static void test_runs(void **state)
{
    (void)state;
    is_runs = true;
    damage_all();
}

/* A leaf that counts one row too few: the rows of a run count their entries themselves. */
static void test_row_lost_from_run(void **state)
{
    struct head head = {0};
    struct scan scan;
    struct run_page page;
    (void)state;
    is_runs = true;
    open_store();
    page_at(node_at(root, 1)->child)->lower -= (uint16_t)sizeof root->offsets[0];
    struct txn txn = {.tables = fixture.store->tables, .head = &head};
    CHECK(mdb_txn_begin(fixture.store->env, NULL, 0, &txn.mdb) == MDB_SUCCESS);
    scan_open(&scan, &txn, TABLE_SEARCH);
    CHECK(run_last(&scan, run_word(0, 0), &page));
    while (run_previous(&scan, run_word(0, 0), &page)) {
    }
    judge(&txn, false);
    for (uint64_t number = 1; number < END; number++) {
        read_run(&scan, number);
    }
    scan_close(&scan);
    run_merge(&txn, run_word(1, 0), 1);
    judge(&txn, false);
    txn_abort(&txn);
    buffer_release(&txn.words);
    close_store();
}

static struct txn begin_with_hints(void)
{
    static struct txn_hints hints;
    static struct head head;
    struct txn txn = {.tables = fixture.store->tables, .head = &head, .hints = &hints};
    hints = (struct txn_hints){0};
    CHECK(mdb_txn_begin(fixture.store->env, NULL, 0, &txn.mdb) == MDB_SUCCESS);
    return txn;
}

static void test_old_row_with_key_of_new_record(void **state)
{
    uint64_t storage;
    struct slice value;
    (void)state;
    is_runs = false;
    open_store();
    struct txn txn = begin_with_hints();
    txn_append(&txn, TABLE_RECORD, u64_key(END, &storage), slice_of("new"));
    struct page *leaf = page_at(node_at(root, 0)->child);
    node_at(leaf, count_nodes(leaf) - 1)->key[sizeof storage - 1] = END;
    /* This moves the kept cursor to the damaged leaf. */
    CHECK(txn_get(&txn, TABLE_RECORD, u64_key(2, &storage), &value));
    CHECK(!txn_get(&txn, TABLE_RECORD, u64_key(END, &storage), &value));
    CHECK_CODE(txn.status, STATUS_CORRUPT);
    txn_abort(&txn);
    buffer_release(&txn.sealed);
    close_store();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rows),
        cmocka_unit_test(test_runs),
        cmocka_unit_test(test_row_lost_from_run),
        cmocka_unit_test(test_old_row_with_key_of_new_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
