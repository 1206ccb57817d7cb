/*
 * The list of copies in a folder that several hosts share, and ledgers that are damaged.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backup/copy_ledger_file.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>

#include "base/file.h"
#include "scratch.h"

static void save(const char *folder, const char *node, const char *destination, uint64_t at_ms)
{
    struct kept_copy copy = {.name = slice_of("mon.snapshot"),
                             .node = slice_of(node),
                             .taken_at_ms = at_ms,
                             .read_back_at_ms = at_ms + 1,
                             .is_damaged = at_ms == 30};
    const struct copy_ledger ledger = {.destination = slice_of(destination),
                                       .node = slice_of(node),
                                       .turn = 5,
                                       .copies = {{&copy, 1}}};
    CHECK_OK(copy_ledger_save(folder, &ledger));
}

static void test_each_node_and_destination_is_listed(void **state)
{
    char folder[SCRATCH_PATH_SIZE];
    struct arena arena = {0};
    union kept_copies copies;
    (void)state;
    scratch_make(folder);
    CHECK_OK(copy_ledger_list(folder, &arena, &copies.any));
    CHECK_U64(copies.count, 0);
    save(folder, "mx1", "a@one:/x", 10);
    save(folder, "mx2", "a@one:/x", 30);
    save(folder, "mx1", "a@two:/x", 20);
    save(folder, "mx1", "a@one:/x", 40);
    CHECK_OK(copy_ledger_list(folder, &arena, &copies.any));
    CHECK_U64(copies.count, 3);
    CHECK_U64(copies.items[0].taken_at_ms, 40);
    CHECK_U64(copies.items[0].read_back_at_ms, 41);
    CHECK(!copies.items[0].is_damaged && copies.items[1].is_damaged);
    CHECK_SLICE(copies.items[1].node, slice_of("mx2"));
    CHECK_SLICE(copies.items[2].destination, slice_of("a@two:/x"));
    CHECK_SLICE(copies.items[2].name, slice_of("mon.snapshot"));
    save(folder, "mx1", "a@one:/x", UINT64_C(9) * 86400000);
    CHECK_OK(copy_ledger_list(folder, &arena, &copies.any));
    CHECK_U64(copies.count, 2); /* mx1 has left its second destination. */
    CHECK_SLICE(copies.items[1].node, slice_of("mx2"));
    scratch_remove(folder);
    CHECK_CODE(copy_ledger_list(folder, &arena, &copies.any), STATUS_NOT_FOUND);
    arena_release(&arena);
}

static void test_a_damaged_ledger_is_empty(void **state)
{
    char folder[SCRATCH_PATH_SIZE];
    char pattern[PATH_MAX];
    struct arena arena = {0};
    struct buffer bytes = {0};
    struct copy_ledger ledger = {.destination = slice_of("a@one:/x"), .node = slice_of("mx1")};
    struct codec_list copies;
    glob_t found;
    (void)state;
    scratch_make(folder);
    save(folder, "mx1", "a@one:/x", 10);
    copy_ledger_load(folder, &arena, &ledger);
    CHECK_U64(ledger.turn, 5);
    (void)snprintf(pattern, sizeof pattern, "%s/" COPY_LEDGER_PATTERN, folder);
    CHECK(glob(pattern, 0, NULL, &found) == 0);
    CHECK_OK(file_read(found.gl_pathv[0], 4096, &bytes));
    for (size_t i = 0; i < bytes.size; i += 7) {
        bytes.data[i] ^= 1;
        CHECK_OK(file_write(found.gl_pathv[0], buffer_slice(&bytes)));
        bytes.data[i] ^= 1;
        copy_ledger_load(folder, &arena, &ledger);
        CHECK(ledger.turn == 1 && ledger.copies.count == 0);
        CHECK_OK(copy_ledger_list(folder, &arena, &copies));
        CHECK_U64(copies.count, 0);
    }
    globfree(&found);
    buffer_release(&bytes);
    arena_release(&arena);
    scratch_remove(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_node_and_destination_is_listed),
        cmocka_unit_test(test_a_damaged_ledger_is_empty),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
