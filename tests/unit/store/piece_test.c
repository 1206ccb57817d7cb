/*
 * Pieces: a file that is built from a walk holds the state at which the walk settled, whatever changes meanwhile and
 * whatever the file held before. The expected rows are read with LMDB's own cursors.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/piece.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "db/change_watch.h"
#include "store/refusal.h"
#include "store/transfer.h"
#include "store_fixture.h"
#include "store_state.h"

#define KEYS 30000U
#define VALUE_SIZE_MAX 6000U
#define MAP_SIZE ((size_t)256 << 20U)
#define PATH_SIZE (SCRATCH_PATH_SIZE + 32)

static struct fixture leader;
static struct fixture member;
static char part[PATH_SIZE];
static uint64_t chance;

static uint64_t draw(uint64_t bound)
{
    chance = chance * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (chance >> 33U) % bound;
}

/* A record opens the write transaction, and moves the index. */
static struct txn *begin_change(struct fixture *fixture)
{
    CHECK(fixture_apply(fixture, record_command(store_applied_index(fixture->store) + 1)) ==
          REFUSAL_NONE);
    return &fixture->store->writer;
}

/* One row in fifty is larger than a page. No command reads the table of tokens here. */
static void put_row(struct txn *txn, uint64_t key, uint64_t version)
{
    static uint8_t value[VALUE_SIZE_MAX];
    uint64_t storage;
    memcpy(value, &version, sizeof version);
    txn_put(txn, TABLE_JOIN_TOKEN, u64_key(key, &storage),
            (struct slice){value, key % 50 == 0 ? VALUE_SIZE_MAX : 40});
}

static void delete_rows(struct txn *txn, uint64_t first, uint64_t count)
{
    uint64_t storage;
    for (uint64_t key = first; key < first + count; key++) {
        txn_delete(txn, TABLE_JOIN_TOKEN, u64_key(key, &storage));
    }
}

static void open_filled(struct fixture *fixture)
{
    fixture_open(fixture);
    CHECK(fixture_apply(fixture, cluster_init_command()) == REFUSAL_NONE);
    struct txn *txn = begin_change(fixture);
    for (uint64_t key = 0; key < KEYS; key++) {
        put_row(txn, key, 0);
    }
    CHECK_OK(store_flush(fixture->store));
}

static int open_both(void **state)
{
    (void)state;
    open_filled(&leader);
    open_filled(&member);
    (void)snprintf(part, sizeof part, "%s/part", member.directory);
    return 0;
}

static int close_both(void **state)
{
    (void)state;
    fixture_close(&leader);
    fixture_close(&member);
    return 0;
}

/* Rows come, change and go, also whole pieces of them. Every other change stays uncommitted for a while. */
static void change_at_random(void)
{
    struct txn *txn = begin_change(&leader);
    put_row(txn, draw(KEYS + 500), draw(UINT32_MAX));
    delete_rows(txn, draw(KEYS), draw(20) == 0 ? 900 : 1);
    if (draw(2) == 0) {
        CHECK_OK(store_flush(leader.store));
    }
}

/* All flushed rows of all tables, one after the other. */
static void dump(struct store *store, struct buffer *out)
{
    MDB_txn *txn = NULL;
    buffer_clear(out);
    CHECK(mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn) == MDB_SUCCESS);
    for (int table = 0; table < TABLE_COUNT; table++) {
        MDB_cursor *cursor = NULL;
        MDB_val key;
        MDB_val value;
        CHECK(mdb_cursor_open(txn, store->tables[table], &cursor) == MDB_SUCCESS);
        while (mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == MDB_SUCCESS) {
            buffer_print(out, "%d %zu %zu", table, key.mv_size, value.mv_size);
            buffer_append(out, key.mv_data, key.mv_size);
            buffer_append(out, value.mv_data, value.mv_size);
        }
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
}

static void install_and_compare(const struct buffer *expected)
{
    struct buffer found = {0};
    CHECK_OK(store_image_install(member.store, part, 1));
    dump(member.store, &found);
    CHECK(slice_equal(buffer_slice(&found), buffer_slice(expected)));
    buffer_release(&found);
}

static struct piece_builder *open_builder(void)
{
    struct piece_builder *builder = NULL;
    CHECK_OK(piece_builder_open(&(struct piece_builder_options){part, MAP_SIZE, true}, &builder));
    return builder;
}

/* ---- Walks ---- */

#define GIVEN_MAX 1000U

struct given {
    struct buffer pieces[GIVEN_MAX];
    size_t count;
};

static void walk_pass(struct piece_walk *walk, bool changes, struct given *given)
{
    struct slice piece;
    struct status status;
    while (!failed(status = piece_walk_next(walk, &piece))) {
        CHECK(given->count < GIVEN_MAX);
        if (piece.size > 0) {
            buffer_append(&given->pieces[given->count++], piece.data, piece.size);
        }
        if (changes) {
            change_at_random();
        }
    }
    CHECK(status.code == STATUS_NOT_FOUND);
}

static void release_given(struct given *given)
{
    for (; given->count > 0; given->count--) {
        buffer_release(&given->pieces[given->count - 1]);
    }
}

/* The list must also be the one that a walk of the resting store gives, piece for piece. */
static void check_list(const struct piece_list *list, const struct given *given)
{
    static struct given rested;
    struct piece_walk *walk = NULL;
    CHECK_OK(piece_walk_open(member.store, &walk));
    walk_pass(walk, false, &rested);
    piece_walk_close(walk);
    CHECK_U64(list->count, rested.count);
    for (size_t i = 0; i < list->count; i++) {
        CHECK(slice_equal(buffer_slice(&given->pieces[list->numbers[i]]),
                          buffer_slice(&rested.pieces[i])));
    }
    release_given(&rested);
}

static void walk_a_changing_store(void)
{
    static struct given given;
    struct buffer expected = {0};
    struct piece_walk *walk = NULL;
    change_at_random();
    CHECK_OK(piece_walk_open(leader.store, &walk));
    walk_pass(walk, true, &given);
    const size_t first_count = given.count;
    const uint64_t index = store_flushed_index(leader.store);
    dump(leader.store, &expected);
    CHECK_OK(piece_walk_settle(walk));
    walk_pass(walk, true, &given);
    const struct piece_list list = piece_walk_list(walk);
    CHECK_U64(list.index, index);
    CHECK(given.count > first_count && given.count - first_count < list.count);

    /* A transfer adds all that was given, and a restore only what is listed. */
    const bool is_listed = draw(2) == 0;
    struct piece_builder *builder = open_builder();
    for (size_t i = 0; i < (is_listed ? list.count : given.count); i++) {
        const struct buffer *piece = &given.pieces[is_listed ? list.numbers[i] : i];
        CHECK_OK(piece_builder_add(builder, buffer_slice(piece)));
    }
    CHECK_OK(piece_builder_finish(builder, list.row_count));
    piece_builder_close(builder);
    install_and_compare(&expected);
    check_list(&list, &given);
    piece_walk_close(walk);
    release_given(&given);
    buffer_release(&expected);
}

static void test_a_store_that_changes_meanwhile(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        chance = seed;
        walk_a_changing_store();
    }
}

/* The notes of one commit of rewrite_row(), each with 16 bytes and the key. */
#define REWRITES 20000U
#define REWRITES_SIZE ((size_t)REWRITES * (16 + 8))

static void rewrite_row(uint64_t key, uint64_t version)
{
    struct txn *txn = begin_change(&leader);
    for (unsigned i = 0; i < REWRITES; i++) {
        put_row(txn, key, version);
    }
    CHECK_OK(store_flush(leader.store));
}

static size_t count_pieces_of_tokens(const struct given *given, size_t first)
{
    size_t count = 0;
    for (size_t i = first; i < given->count; i++) {
        count += given->pieces[i].data[0] == TABLE_JOIN_TOKEN;
    }
    return count;
}

/* While the receiver stalls in the middle of the table, 72 MB of keys change: one behind the walk, and one ahead. */
static void test_a_stall_costs_only_the_changed_pieces(void **state)
{
    static struct given given;
    struct buffer expected = {0};
    struct piece_walk *walk = NULL;
    struct slice piece;
    (void)state;
    CHECK_OK(piece_walk_open(leader.store, &walk));
    while (count_pieces_of_tokens(&given, 0) < 20) {
        CHECK_OK(piece_walk_next(walk, &piece));
        buffer_append(&given.pieces[given.count++], piece.data, piece.size);
    }
    rewrite_row(1, 1);
    for (uint64_t version = 1; version < 150; version++) {
        rewrite_row(KEYS - 1, version);
        CHECK(leader.store->writer.watches->notes.size < 2 * REWRITES_SIZE);
    }
    walk_pass(walk, false, &given);
    const size_t first_count = given.count;
    dump(leader.store, &expected);
    CHECK_OK(piece_walk_settle(walk));
    rewrite_row(2, 1);
    CHECK_U64(leader.store->writer.watches->notes.size, 0);
    walk_pass(walk, false, &given);
    CHECK_U64(count_pieces_of_tokens(&given, first_count), 1);

    struct piece_builder *builder = open_builder();
    for (size_t i = 0; i < given.count; i++) {
        CHECK_OK(piece_builder_add(builder, buffer_slice(&given.pieces[i])));
    }
    CHECK_OK(piece_builder_finish(builder, piece_walk_list(walk).row_count));
    piece_builder_close(builder);
    install_and_compare(&expected);
    piece_walk_close(walk);
    release_given(&given);
    buffer_release(&expected);
}

/* The reader's transaction 5 waits for the disk, and meanwhile 6 commits a change that the writer marks by itself. */
static void test_a_change_during_a_slow_read_is_kept(void **state)
{
    struct change_watch watch;
    (void)state;
    CHECK_OK(change_watch_init(&watch));
    change_watch_begin_range(&watch);
    change_watch_note(&watch, 6, 0, slice_of("b"));
    for (unsigned i = 0; i < REWRITES; i++) {
        change_watch_note(&watch, 7, 0, slice_of("x"));
    }
    CHECK_OK(change_watch_end_range(&watch, 5, 0, slice_of("c")));
    change_watch_begin_range(&watch);
    CHECK_OK(change_watch_end_range(&watch, 7, 1, slice_of("")));
    CHECK_OK(change_watch_end(&watch, 7));
    CHECK(change_watch_get_range(&watch, 0).is_stale);
    CHECK(!change_watch_get_range(&watch, 1).is_stale);
    change_watch_release(&watch);
}

static uint64_t count_pages(void)
{
    MDB_envinfo info;
    CHECK(mdb_env_info(leader.store->env, &info) == MDB_SUCCESS);
    return info.me_last_pgno;
}

/* Under a read transaction, each of these commits would take ten new pages or more. */
static void test_a_waiting_walk_lets_pages_be_used_again(void **state)
{
    struct piece_walk *walk = NULL;
    struct slice piece;
    (void)state;
    CHECK_OK(piece_walk_open(leader.store, &walk));
    CHECK_OK(piece_walk_next(walk, &piece));
    const uint64_t before = count_pages();
    for (uint64_t i = 0; i < 100; i++) {
        put_row(begin_change(&leader), 50, i);
        CHECK_OK(store_flush(leader.store));
    }
    CHECK(count_pages() - before < 100);
    CHECK(store_image_install(leader.store, part, 1).code == STATUS_BUSY);
    piece_walk_close(walk);
}

/* ---- Builders ---- */

static void test_a_changed_piece_is_refused(void **state)
{
    static struct given given;
    struct piece_walk *walk = NULL;
    (void)state;
    CHECK_OK(piece_walk_open(leader.store, &walk));
    walk_pass(walk, false, &given);
    piece_walk_close(walk);
    const struct buffer *piece = &given.pieces[TABLE_JOIN_TOKEN];
    const size_t places[] = {0, 2, 4, 6, 12, 20, piece->size - 1};
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        struct piece_builder *builder = open_builder();
        piece->data[places[i]] ^= 1;
        CHECK(piece_builder_add(builder, buffer_slice(piece)).code == STATUS_CORRUPT);
        piece->data[places[i]] ^= 1;
        piece_builder_close(builder);
    }
    struct piece_builder *builder = open_builder();
    CHECK_OK(piece_builder_add(builder, buffer_slice(piece)));
    CHECK(piece_builder_finish(builder, KEYS).code == STATUS_CORRUPT);
    piece_builder_close(builder);
    release_given(&given);
}

/* ---- Transfers ---- */

/* One attempt, which breaks after so many bytes. `*size` is how many were sent. */
static struct status transfer(size_t size_max, size_t *size)
{
    const atomic_bool cancelled = false;
    struct transfer_sender *sender = NULL;
    struct transfer_receiver *receiver = NULL;
    struct buffer held = {0};
    struct buffer bytes = {0};
    struct status status;
    CHECK_OK(transfer_receiver_open(member.store, part, &receiver));
    while (!failed(status = transfer_receiver_survey(receiver, &held))) {
    }
    CHECK(status.code == STATUS_NOT_FOUND);
    CHECK_OK(transfer_sender_open(leader.store, &held, &sender));
    for (*size = 0, status = OK; !failed(status) && *size < size_max; *size += bytes.size) {
        buffer_clear(&bytes);
        status = transfer_sender_next(sender, 100000, &cancelled, &bytes);
        for (size_t at = 0; !failed(status) && at < bytes.size; at += 1000) {
            const size_t left = bytes.size - at;
            status = transfer_receiver_take(
                receiver, (struct slice){bytes.data + at, left < 1000 ? left : 1000});
        }
    }
    if (!failed(status) || status.code == STATUS_NOT_FOUND) {
        status = transfer_receiver_finish(receiver);
    }
    transfer_receiver_close(receiver);
    transfer_sender_close(sender);
    buffer_release(&bytes);
    return status;
}

static size_t transfer_the_rest(void)
{
    struct buffer expected = {0};
    size_t size = 0;
    CHECK_OK(transfer(SIZE_MAX, &size));
    dump(leader.store, &expected);
    install_and_compare(&expected);
    buffer_release(&expected);
    return size;
}

/* 600 large rows and 29,400 small ones, each with a key, a checksum and two sizes. */
#define STATE_SIZE ((size_t)600 * (VALUE_SIZE_MAX + 22) + (size_t)29400 * (40 + 22))

static void test_a_member_is_sent_only_what_it_lacks(void **state)
{
    (void)state;
    struct txn *txn = begin_change(&leader);
    delete_rows(txn, 0, KEYS / 100);
    for (uint64_t key = KEYS; key < KEYS + KEYS / 100; key++) {
        put_row(txn, key, 1);
    }
    CHECK(transfer_the_rest() < STATE_SIZE / 10);
}

static void make_all_differ(void)
{
    struct txn *txn = begin_change(&leader);
    for (uint64_t key = 0; key < KEYS; key += 3) {
        put_row(txn, key, 1);
    }
}

static void test_a_broken_transfer_continues(void **state)
{
    size_t size = 0;
    (void)state;
    make_all_differ();
    CHECK(transfer(STATE_SIZE * 3 / 4, &size).code == STATUS_CORRUPT);
    CHECK(transfer_the_rest() < STATE_SIZE / 3);
}

static void test_a_damaged_part_is_begun_anew(void **state)
{
    (void)state;
    FILE *file = fopen(part, "we");
    CHECK(file != NULL && fputs("no data file", file) >= 0 && fclose(file) == 0);
    make_all_differ();
    CHECK(transfer_the_rest() > STATE_SIZE * 9 / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_store_that_changes_meanwhile, open_both, close_both),
        cmocka_unit_test_setup_teardown(test_a_stall_costs_only_the_changed_pieces, open_both,
                                        close_both),
        cmocka_unit_test(test_a_change_during_a_slow_read_is_kept),
        cmocka_unit_test_setup_teardown(test_a_waiting_walk_lets_pages_be_used_again, open_both,
                                        close_both),
        cmocka_unit_test_setup_teardown(test_a_changed_piece_is_refused, open_both, close_both),
        cmocka_unit_test_setup_teardown(test_a_member_is_sent_only_what_it_lacks, open_both,
                                        close_both),
        cmocka_unit_test_setup_teardown(test_a_broken_transfer_continues, open_both, close_both),
        cmocka_unit_test_setup_teardown(test_a_damaged_part_is_begun_anew, open_both, close_both),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
