/*
 * Compressed log entries: their format, what stays plain, and what is refused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "scratch.h"

#include <string.h>

#include "batch.h"
#include "batch_compression.h"
#include "consensus/consensus.h"

/* Written from RFC 8878: a frame of one block that repeats 'a' 24 times. */
static const uint8_t golden[] = "\x01\0\0\0"
                                "\x01\0\0\0"
                                "\x0a\0\0\0"
                                "\x28\xb5\x2f\xfd\x20\x18"
                                "\xc3\0\0"
                                "a\0\0";
#define GOLDEN_SIZE (sizeof golden - 1)

static struct batch_compression writer;
static struct batch_compression reader;
static uint8_t bytes[CONSENSUS_COMMAND_SIZE_MAX + 64];

static int release(void **state)
{
    (void)state;
    batch_compression_release(&writer);
    batch_compression_release(&reader);
    return 0;
}

static void test_golden(void **state)
{
    (void)state;
    struct slice entry = {golden, GOLDEN_SIZE};
    CHECK_U64(batch_plain_size(entry), 24);
    CHECK_OK(batch_decompress(&reader, &entry));
    CHECK(slice_equal(entry, slice_of("aaaaaaaaaaaaaaaaaaaaaaaa")));
}

static void test_smallest_and_largest(void **state)
{
    (void)state;
    const size_t sizes[] = {BATCH_COMPRESSED_SIZE_MIN, batch_size(1, CONSENSUS_COMMAND_SIZE_MAX)};
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)(i % 251);
    }
    for (size_t i = 0; i < 2; i++) {
        const struct slice batch = {bytes, sizes[i]};
        struct slice entry = batch_compress(&writer, batch);
        CHECK(entry.size > 0 && entry.size < batch.size / 10 && entry.size % 8 == 0);
        CHECK_U64(batch_plain_size(entry), batch.size);

        static struct slice commands[BATCH_COUNT_MAX];
        size_t count = 0;
        CHECK_OK(batch_decode(entry, commands, &count)); /* As an older release does. */
        CHECK(count == 1 && batch_is_frame(commands[0]));
        CHECK_OK(batch_decompress(&reader, &entry));
        CHECK(slice_equal(entry, batch));
    }
    CHECK_U64(batch_compress(&writer, (struct slice){bytes, sizes[0] - 8}).size, 0);
    struct slice too_large = batch_compress(&writer, (struct slice){bytes, sizes[1] + 8});
    CHECK_CODE(batch_decompress(&reader, &too_large), STATUS_CORRUPT);
}

static void test_noise_stays_plain(void **state)
{
    (void)state;
    struct slice entry = {bytes, 2 * BATCH_COMPRESSED_SIZE_MIN};
    uint64_t noise = 1;
    for (size_t i = 0; i < entry.size; i++) {
        noise = noise * UINT64_C(6364136223846793005) + 1;
        bytes[i] = (uint8_t)(noise >> 56U);
    }
    bytes[0] = BATCH_VERSION;
    CHECK_U64(batch_compress(&writer, entry).size, 0);
    CHECK_U64(batch_plain_size(entry), entry.size);
    CHECK_OK(batch_decompress(&reader, &entry));
    CHECK(entry.data == bytes);

    memset(bytes, 1, entry.size); /* The attempt that was given up leaves nothing behind. */
    struct slice next = batch_compress(&writer, entry);
    CHECK_OK(batch_decompress(&reader, &next));
    CHECK(slice_equal(next, entry));
}

static void test_refused(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        size_t size;
        size_t at;
        uint8_t byte;
    } rows[] = {
        {"cut short", 16, 0, 1},
        {"a word left over", 32, 0, 1},
        {"an empty batch", 24, 17, 0},
        {"less than the frame holds", 24, 17, 16},
        {"more than the frame holds", 24, 17, 32},
        {"no content size", 24, 16, 0},
        {"a byte after the frame", 24, 8, 11},
        {"a frame beyond the end", 24, 11, 255},
        {"a reserved kind of block", 24, 18, 0xc7},
        {"padding that is not zero", 24, 23, 1},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint8_t changed[32] = {0};
        check_row(rows[i].name);
        memcpy(changed, golden, GOLDEN_SIZE);
        changed[rows[i].at] = rows[i].byte;
        CHECK_CODE(batch_decompress(&reader, &(struct slice){changed, rows[i].size}),
                   STATUS_CORRUPT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_golden),
        cmocka_unit_test(test_smallest_and_largest),
        cmocka_unit_test(test_noise_stays_plain),
        cmocka_unit_test(test_refused),
    };
    return cmocka_run_group_tests(tests, NULL, release);
}
