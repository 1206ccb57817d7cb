/*
 * A walk of a damaged store: with any one bit of the pages' structure flipped, it gives the pieces of the whole store,
 * or reports damage, or crashes inside LMDB. It never calls other pieces good.
 *
 * A child process flips the bits one after the other. When it crashes, the next child goes on with the next bit.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "store/piece.h"
#include "store/refusal.h"
#include "store_fixture.h"
#include "store_state.h"

#define ROWS 48U
#define VERSIONS 6U
/* With such keys a page has about eight nodes, so that the tree has three levels. */
#define KEY_SIZE 480U
#define SMALL_SIZE 300U
#define LARGE_SIZE 3000U
#define PLACES_MAX 8192U
#define EXIT_CRASHED 3

/* LMDB's layout. */
#define BRANCH 1U
#define EMPTY_ROOT SIZE_MAX
#define NODE_LARGE 1U
#define NODE_TABLE 2U

struct page {
    size_t number;
    uint16_t pad, flags, lower, upper;
    uint16_t offsets[];
};

struct node {
    uint16_t low, high, flags, key_size;
    uint8_t key[];
};

struct tree {
    uint32_t pad;
    uint16_t flags, depth;
    size_t branch_count, leaf_count, overflow_count, row_count, root;
};

struct meta {
    uint32_t magic, version;
    size_t address, map_size;
    struct tree free_list, tables;
    size_t last_page, txn_id;
};

/* Shared with the children. */
struct tally {
    size_t next_bit;
    size_t found_count;
    size_t crash_count;
};

static struct fixture fixture;
static uint8_t *map;
static size_t map_size, page_size;
static uint8_t *places[PLACES_MAX];
static size_t place_count;

/* ---- The store ---- */

static void put_version(uint64_t version)
{
    static uint8_t key[KEY_SIZE];
    static uint8_t value[LARGE_SIZE];
    CHECK_U64(fixture_apply(&fixture, record_command(version)), REFUSAL_NONE);
    value[0] = (uint8_t)version;
    for (uint8_t row = 0; row < ROWS; row++) {
        key[0] = (uint8_t)(2 * row);
        txn_put(&fixture.store->writer, TABLE_JOIN_TOKEN, (struct slice){key, sizeof key},
                (struct slice){value, row % 16 == 0 ? LARGE_SIZE : SMALL_SIZE});
    }
    CHECK_OK(store_flush(fixture.store));
}

/* A reader keeps the older versions of all pages in the file, where a flipped page number can lead. */
static void fill_store(void)
{
    MDB_txn *reader = NULL;
    fixture_open(&fixture);
    CHECK_U64(fixture_apply(&fixture, cluster_init_command()), REFUSAL_NONE);
    CHECK(mdb_txn_begin(fixture.store->env, NULL, MDB_RDONLY, &reader) == MDB_SUCCESS);
    for (uint64_t version = 1; version <= VERSIONS; version++) {
        put_version(version);
    }
    mdb_txn_abort(reader);
}

static void map_store(void)
{
    MDB_envinfo info;
    int fd;
    CHECK(mdb_env_info(fixture.store->env, &info) == 0);
    CHECK(mdb_env_get_fd(fixture.store->env, &fd) == 0);
    page_size = (size_t)sysconf(_SC_PAGESIZE);
    map_size = (info.me_last_pgno + 1) * page_size;
    map = mmap(NULL, map_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    CHECK(map != MAP_FAILED);
}

/* ---- The bytes to damage ---- */

static void add_places(void *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        CHECK(place_count < PLACES_MAX);
        places[place_count++] = (uint8_t *)bytes + i;
    }
}

/* The header, the offsets, and of each node its sizes, the first byte of its key and what it points to. */
static void add_page(size_t number) /* NOLINT(misc-no-recursion): the depth is three. */
{
    if (number == EMPTY_ROOT) {
        return;
    }
    struct page *page = (void *)(map + number * page_size);
    add_places(page, page->lower);
    for (size_t i = 0; i < (page->lower - sizeof *page) / sizeof page->offsets[0]; i++) {
        struct node *node = (void *)((uint8_t *)page + page->offsets[i]);
        uint8_t *value = node->key + node->key_size;
        add_places(node, sizeof *node + (node->key_size > 0));
        if ((page->flags & BRANCH) != 0) {
            add_page(node->low);
        } else if (node->flags == NODE_LARGE) {
            add_places(value, sizeof number);
        } else if (node->flags == NODE_TABLE) {
            struct tree tree;
            memcpy(&tree, value, sizeof tree);
            add_places(value, sizeof tree);
            add_page(tree.root);
        }
    }
}

static void list_places(void)
{
    struct meta *even = (void *)(map + sizeof(struct page));
    struct meta *odd = (void *)(map + page_size + sizeof(struct page));
    struct meta *meta = even->txn_id > odd->txn_id ? even : odd;
    add_places(&meta->free_list, 2 * sizeof(struct tree) + sizeof meta->last_page);
    add_page(meta->free_list.root);
    add_page(meta->tables.root);
}

/* ---- Walking ---- */

static struct status walk_pass(struct piece_walk *walk, struct buffer *out)
{
    struct slice piece;
    struct status status;
    while (!failed(status = piece_walk_next(walk, &piece))) {
        buffer_append(out, piece.data, piece.size);
    }
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

/* All that a builder is given: the pieces, and the number of rows. */
static struct status walk_all(struct store *store, struct buffer *out)
{
    struct piece_walk *walk = NULL;
    buffer_clear(out);
    store->damage = OK;
    struct status status = piece_walk_open(store, &walk);
    if (!failed(status)) {
        status = walk_pass(walk, out);
    }
    if (!failed(status)) {
        status = piece_walk_settle(walk);
    }
    if (!failed(status)) {
        status = walk_pass(walk, out);
    }
    if (!failed(status)) {
        const struct piece_list list = piece_walk_list(walk);
        buffer_append(out, &list.row_count, sizeof list.row_count);
    }
    piece_walk_close(walk);
    return status;
}

static void flip(size_t bit)
{
    *places[bit / 8] ^= (uint8_t)(1U << bit % 8);
}

static void on_crash(int number)
{
    (void)number;
    _exit(EXIT_CRASHED);
}

static void on_assert(MDB_env *env, const char *message)
{
    (void)env;
    (void)message;
    _exit(EXIT_CRASHED);
}

_Noreturn static void flip_the_rest(struct store *store, struct slice whole, struct tally *tally)
{
    struct buffer given = {0};
    (void)signal(SIGSEGV, on_crash);
    (void)signal(SIGBUS, on_crash);
    (void)mdb_env_set_assert(store->env, on_assert);
    for (; tally->next_bit < 8 * place_count; tally->next_bit++) {
        flip(tally->next_bit);
        const struct status status = walk_all(store, &given);
        flip(tally->next_bit);
        const bool is_found = store_damage(store).code == STATUS_CORRUPT;
        if (failed(status) ? !is_found : is_found || !slice_equal(buffer_slice(&given), whole)) {
            const size_t at = (size_t)(places[tally->next_bit / 8] - map);
            (void)fprintf(stderr, "bit %zu of byte %zu of page %zu: %s\n", tally->next_bit % 8,
                          at % page_size, at / page_size,
                          failed(status) ? status.message : "other pieces are called good");
            _exit(1);
        }
        tally->found_count += is_found;
    }
    _exit(0);
}

static void flip_all(struct store *store, struct slice whole, struct tally *tally)
{
    while (tally->next_bit < 8 * place_count) {
        int how = 0;
        const pid_t child = fork();
        if (child == 0) {
            flip_the_rest(store, whole, tally);
        }
        CHECK(child > 0 && waitpid(child, &how, 0) == child && WIFEXITED(how));
        if (WEXITSTATUS(how) != 0) {
            CHECK(WEXITSTATUS(how) == EXIT_CRASHED);
            flip(tally->next_bit++);
            tally->crash_count++;
        }
    }
}

static void test_flipped_bits(void **state)
{
    struct buffer whole = {0};
    (void)state;
    fill_store();
    map_store();
    list_places();
    struct tally *tally =
        mmap(NULL, sizeof *tally, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(tally != MAP_FAILED);
    /* Without a lock file, a child that crashes leaves no reader behind. */
    struct store unlocked = {.env_flags = MDB_RDONLY | MDB_NOTLS | MDB_NOLOCK,
                             .map_size_max = fixture.options.map_size_max,
                             .directory = fixture.directory};
    CHECK_OK(store_attach_tables(&unlocked));
    CHECK_OK(walk_all(&unlocked, &whole));
    CHECK(whole.size > (size_t)ROWS * (KEY_SIZE + SMALL_SIZE));

    flip_all(&unlocked, buffer_slice(&whole), tally);
    print_message("of %zu flips, %zu were found and %zu crashed\n", tally->next_bit,
                  tally->found_count, tally->crash_count);
    CHECK(tally->found_count > tally->next_bit / 4 && tally->crash_count < tally->next_bit / 4);

    store_detach(&unlocked);
    buffer_release(&whole);
    CHECK(munmap(tally, sizeof *tally) == 0 && munmap(map, map_size) == 0);
    fixture_close(&fixture);
}

static void test_a_hidden_cluster(void **state)
{
    struct arena arena = {0};
    struct cluster_view cluster;
    struct txn txn;
    struct slice row;
    (void)state;
    fixture_open(&fixture);
    CHECK(store_cluster(fixture.store, &arena, &cluster).code == STATUS_NOT_FOUND);
    CHECK_U64(fixture_apply(&fixture, cluster_init_command()), REFUSAL_NONE);
    CHECK_OK(store_flush(fixture.store));
    CHECK_OK(store_damage(fixture.store));

    map_store();
    reader_begin(&txn, fixture.store, NULL);
    CHECK(txn_get(&txn, TABLE_META, slice_of("cluster"), &row));
    const struct page *seen =
        (const void *)((const uint8_t *)row.data - (uintptr_t)row.data % page_size);
    struct page *page = (void *)(map + seen->number * page_size);
    reader_close(&txn, fixture.store);
    /* The leaf keeps only its last row. */
    page->offsets[0] = page->offsets[(page->lower - sizeof *page) / sizeof page->offsets[0] - 1];
    page->lower = sizeof *page + sizeof page->offsets[0];
    CHECK(store_cluster(fixture.store, &arena, &cluster).code == STATUS_CORRUPT);
    CHECK(store_damage(fixture.store).code == STATUS_CORRUPT);

    CHECK(munmap(map, map_size) == 0);
    arena_release(&arena);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_flipped_bits),
                                       cmocka_unit_test(test_a_hidden_cluster)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
