/*
 * When the kernel may read ahead in the data file. The kernel's own list of mappings says what it was told.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "block_table.h"
#include "record_store.h"
#include "store/command.h"
#include "store_fixture.h"
#include "store_state.h"

#define BLOCKS 40U

static struct fixture fixture;

/* The flag "rr" marks a mapping that is read at random. */
static bool is_reading_ahead(void)
{
    char line[512];
    char path[SCRATCH_PATH_SIZE + 16];
    unsigned mapping_count = 0;
    bool is_ours = false;
    bool is_random = false;
    (void)snprintf(path, sizeof path, "%s/data.mdb\n", strrchr(fixture.directory, '/'));
    FILE *maps = fopen("/proc/self/smaps", "re");
    CHECK(maps != NULL);
    while (fgets(line, sizeof line, maps) != NULL) {
        is_ours = is_ours || strstr(line, path) != NULL;
        if (is_ours && strncmp(line, "VmFlags:", 8) == 0) {
            is_random = strstr(line, " rr") != NULL;
            is_ours = false;
            mapping_count++;
        }
    }
    (void)fclose(maps);
    CHECK(mapping_count == 1);
    return !is_random;
}

static int fill_store(void **state)
{
    (void)state;
    fixture_open(&fixture);
    struct command init = cluster_init_command();
    const struct command convert = {.type = COMMAND_INDEX_CONVERT, .body.index_convert = {1, 1}};
    const struct command rekey = {.type = COMMAND_INDEX_REKEY, .body.index_rekey.steps = 1};
    init.body.cluster_init.member.level = STORE_LEVEL;
    CHECK(fixture_apply(&fixture, init) == REFUSAL_NONE);
    CHECK(fixture_apply(&fixture, convert) == REFUSAL_NONE);
    CHECK(fixture_apply(&fixture, rekey) == REFUSAL_NONE);
    for (uint64_t number = 1; number <= (uint64_t)BLOCKS * BLOCK_RECORDS_MAX; number++) {
        CHECK(fixture_apply(&fixture, record_command(number)) == REFUSAL_NONE);
    }
    CHECK_OK(store_flush(fixture.store));
    return 0;
}

static int close_store(void **state)
{
    (void)state;
    fixture_close(&fixture);
    return 0;
}

static void test_a_long_scan_reads_ahead_until_it_jumps_or_ends(void **state)
{
    (void)state;
    struct txn txn;
    struct head head;
    struct scan scan;
    uint64_t storage;
    CHECK(!is_reading_ahead());
    flushed_begin(&txn, fixture.store, &fixture.arena, &head);
    scan_open(&scan, &txn, TABLE_RECORD);
    for (int round = 0; round < 2; round++) {
        CHECK(scan_seek(&scan, u64_key(5, &storage)) && scan_next(&scan));
        CHECK(!is_reading_ahead());
        while (scan_next(&scan)) {
        }
        CHECK(is_reading_ahead());
    }
    scan_close(&scan);
    CHECK(!is_reading_ahead());
    CHECK_OK(flushed_end(&txn, fixture.store));
}

static bool does_reading_blocks_read_ahead(uint64_t stride)
{
    struct txn txn;
    struct head head;
    fixture_reopen(&fixture); /* This empties the cache of blocks. */
    flushed_begin(&txn, fixture.store, &fixture.arena, &head);
    for (uint64_t i = 0; i < 6; i++) {
        const struct block_place place =
            block_table_place(&txn, 1 + i * stride * BLOCK_RECORDS_MAX);
        CHECK(place.block != 0 && block_table_read(&txn, place.block, true) != NULL);
    }
    const bool reads_ahead = is_reading_ahead();
    CHECK_OK(flushed_end(&txn, fixture.store));
    CHECK(!is_reading_ahead());
    return reads_ahead;
}

static void test_only_neighbouring_blocks_are_read_ahead(void **state)
{
    (void)state;
    CHECK(fixture_compress(&fixture) > 0);
    CHECK_OK(store_flush(fixture.store));
    CHECK(does_reading_blocks_read_ahead(1));
    CHECK(!does_reading_blocks_read_ahead(5));
}

/* The writer's scan of identities outlives the reader that used it last, whose memory is then somebody else's. */
static void test_the_kept_scan_leaves_an_ended_reader_alone(void **state)
{
    (void)state;
    struct txn txn;
    struct head head;
    const uint64_t last = (uint64_t)BLOCKS * BLOCK_RECORDS_MAX;
    CHECK(fixture_apply(&fixture, record_command(last + 1)) == REFUSAL_NONE);
    reader_begin(&txn, fixture.store, &fixture.arena);
    for (uint64_t number = 1000; number <= last; number++) {
        const struct record_put *put = record_command(number).body.records_put.records.items;
        const struct story_query query = {.kind = put->kind, .serial = put->serial, .id = put->id};
        uint64_t sequences[2];
        CHECK(record_story(&txn, &query, 2, sequences) == 1 && sequences[0] == number);
    }
    CHECK(is_reading_ahead());
    CHECK_OK(reader_end(&txn, fixture.store, true, "record"));

    flushed_begin(&txn, fixture.store, &fixture.arena, &head);
    txn_set_read_ahead(&txn, true);
    CHECK_OK(store_flush(fixture.store));
    const bool reads_ahead = is_reading_ahead();
    CHECK_OK(flushed_end(&txn, fixture.store));
    CHECK(reads_ahead);
    CHECK(!is_reading_ahead());
}

static void test_an_installed_image_is_read_at_random_too(void **state)
{
    (void)state;
    char path[SCRATCH_PATH_SIZE + 16];
    (void)snprintf(path, sizeof path, "%s/copy", fixture.directory);
    fixture_write_image(&fixture, path);
    CHECK(!is_reading_ahead());
    CHECK_OK(store_image_install(fixture.store, path, 0));
    CHECK(!is_reading_ahead());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_long_scan_reads_ahead_until_it_jumps_or_ends,
                                        fill_store, close_store),
        cmocka_unit_test_setup_teardown(test_only_neighbouring_blocks_are_read_ahead, fill_store,
                                        close_store),
        cmocka_unit_test_setup_teardown(test_the_kept_scan_leaves_an_ended_reader_alone, fill_store,
                                        close_store),
        cmocka_unit_test_setup_teardown(test_an_installed_image_is_read_at_random_too, fill_store,
                                        close_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
