/*
 * The write buffer beside a list of what it should hold, at each of its limits. compress_test.c shows
 * that a store gives the same results with it as without.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "write_buffer.h"

#include <string.h>

#include "scratch.h"
#include "store_script.h"

#define SEQUENCE_COUNT 12000U
#define ROW_SIZE_MAX 300U

static struct write_buffer buffer;
static bool is_held[SEQUENCE_COUNT + 2];
static uint64_t message_count;

/* Valid until the next call. */
static struct buffered_record make_record(uint64_t sequence)
{
    static uint64_t words[2];
    static char row[ROW_SIZE_MAX];
    const struct slice identity = {words, sizeof words};
    words[0] = sequence % message_count;
    words[1] = sequence;
    memset(row, (char)sequence, sizeof row);
    return (struct buffered_record){.bucket = write_buffer_bucket(identity),
                                    .sequence = sequence,
                                    .identity = identity,
                                    .row = {row, 1 + sequence * 7919 % ROW_SIZE_MAX}};
}

static void check_and_remove(uint64_t sequence)
{
    const struct buffered_record expected = make_record(sequence);
    const struct buffered_record *found = write_buffer_get(&buffer, sequence);
    CHECK((found != NULL) == is_held[sequence]);
    CHECK(write_buffer_has(&buffer, expected.bucket, expected.identity) == is_held[sequence]);
    if (found != NULL) {
        CHECK(slice_equal(found->row, expected.row));
        write_buffer_remove(&buffer, sequence);
        is_held[sequence] = false;
    }
}

static void check_neighbours(uint64_t sequence, uint64_t last)
{
    uint64_t next = sequence;
    uint64_t previous = sequence;
    while (next <= last && !is_held[next]) {
        next++;
    }
    while (previous > 0 && !is_held[previous]) {
        previous--;
    }
    CHECK_U64(write_buffer_next(&buffer, sequence), next <= last ? next : 0);
    CHECK_U64(write_buffer_previous(&buffer, sequence), previous);
}

static void add(uint64_t sequence)
{
    struct buffered_record record = make_record(sequence);
    while (!write_buffer_fits(&buffer, &record)) {
        CHECK(buffer.first != 0);
        check_and_remove(buffer.first);
        record = make_record(sequence);
    }
    CHECK(write_buffer_add(&buffer, &record));
    is_held[sequence] = true;
}

/* Returns the longest span of sequences that it held. */
static uint64_t run(size_t size_max, uint64_t messages)
{
    struct script script = {.state = 4711};
    uint64_t span = 0;
    buffer.size_max = size_max;
    message_count = messages;
    for (uint64_t sequence = 1; sequence <= SEQUENCE_COUNT; sequence++) {
        add(sequence);
        span = sequence - buffer.first + 1 > span ? sequence - buffer.first + 1 : span;
        const uint64_t recent = sequence - script_random(&script, sequence < 20 ? sequence : 20);
        if (sequence % 3 == 0) {
            check_and_remove(recent);
            check_neighbours(recent, sequence);
        }
    }
    for (uint64_t sequence = 1; sequence <= SEQUENCE_COUNT; sequence++) {
        check_and_remove(sequence);
    }
    CHECK_U64(buffer.size + buffer.first + buffer.last, 0);
    write_buffer_release(&buffer);
    return span;
}

static void test_limit_of_slots(void **state)
{
    (void)state;
    CHECK_U64(run(WRITE_BUFFER_SIZE_MAX, SEQUENCE_COUNT), WRITE_BUFFER_SLOTS);
}

static void test_limit_of_bytes(void **state)
{
    (void)state;
    assert_in_range(run(400, SEQUENCE_COUNT), 1, 10);
    assert_in_range(run(20000, SEQUENCE_COUNT), 50, 250);
}

static void test_limit_of_revisions(void **state)
{
    (void)state;
    assert_in_range(run(WRITE_BUFFER_SIZE_MAX, 1), WRITE_BUFFER_CHAIN_MAX,
                    2 * WRITE_BUFFER_CHAIN_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_limit_of_slots),
        cmocka_unit_test(test_limit_of_bytes),
        cmocka_unit_test(test_limit_of_revisions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
