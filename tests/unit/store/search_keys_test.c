/*
 * Search keys in their short forms: packed in a record, and in the filters that spare a search some work.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "store/command.h"
#include "store_fixture.h"

#define DERIVED (STORE_KEY_KIND_BARE_MAX + 1)
#define BYTES(text)                                                                                \
    {                                                                                              \
        .data = (text), .size = sizeof(text) - 1                                                   \
    }

static enum refusal put(struct fixture *fixture, struct record_put record)
{
    record.kind = 1;
    record.serial = slice_of("SER");
    return fixture_apply(
        fixture, (struct command){.type = COMMAND_RECORDS_PUT,
                                  .body.records_put.records = {.items = &record, .count = 1}});
}

static void put_with_key(struct fixture *fixture, const char *id, uint64_t revision, uint64_t kind,
                         const char *value)
{
    struct index_key key = {.kind = kind, .value = slice_of(value)};
    const struct record_put record = {
        .id = slice_of(id), .revision = revision, .keys = {.items = &key, .count = 1}};
    CHECK_U64(put(fixture, record), REFUSAL_NONE);
}

static struct record_query query_of(const char *value, bool loose)
{
    return (struct record_query){
        .keys = {{.kind = DERIVED, .value = slice_of(value)}}, .key_count = 1, .loose = {loose}};
}

static size_t count_found(struct fixture *fixture, const char *value)
{
    const struct record_query query = query_of(value, false);
    struct codec_list list;
    uint64_t next;
    CHECK_OK(store_flush_for(fixture->store, &query));
    CHECK_OK(store_find(fixture->store, &fixture->arena, &query, 10, &list, &next));
    return list.count;
}

static bool flushes(struct fixture *fixture, const char *value, bool loose)
{
    const struct record_query query = query_of(value, loose);
    CHECK_OK(store_flush_for(fixture->store, &query));
    return store_flushed_index(fixture->store) == store_applied_index(fixture->store);
}

/* These bytes are in logs and on disks. */
static void test_packed(void **state)
{
    static const char *const values[] = {"SER", "4711", "example", "elsewhere"};
    const struct slice due = BYTES("\x09\x83\0\0\x09\x84\0\x03\x09\x87\0\x0b\x09\0\011elsewhere");
    struct record_put record = {
        .serial = slice_of("SER"), .id = slice_of("4711"), .body = slice_of("ann@example")};
    struct fixture fixture;
    struct buffer packed = {0};
    (void)state;
    fixture_open(&fixture);
    fixture_form(&fixture);
    for (size_t i = 0; i < 4; i++) {
        CHECK(record_put_pack_key(&record, &(struct index_key){DERIVED, slice_of(values[i])},
                                  &packed));
    }
    record.packed_keys = buffer_slice(&packed);
    CHECK_SLICE(record.packed_keys, due);
    CHECK_U64(put(&fixture, record), REFUSAL_NONE);
    for (size_t i = 0; i < 4; i++) {
        CHECK_U64(count_found(&fixture, values[i]), 1);
    }
    CHECK_U64(count_found(&fixture, "ann"), 0);
    buffer_release(&packed);
    fixture_close(&fixture);
}

static void test_badly_packed(void **state)
{
    static const struct {
        const char *name;
        struct slice keys;
    } rows[] = {
        {"one byte beyond the record", BYTES("\x09\x82\0\x03")},
        {"an empty reference", BYTES("\x09\x80\0\0")},
        {"no kind", BYTES("\0\x81\0\0")},
        {"a value cut short", BYTES("\x09\0\x02x")},
        {"a second key cut short", BYTES("\x09\x81\0\0\x09\x81\0")},
    };
    struct fixture fixture;
    (void)state;
    fixture_open(&fixture);
    fixture_form(&fixture);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct record_put record = {.id = slice_of("1"), .packed_keys = rows[i].keys};
        check_row(rows[i].name);
        CHECK_U64(put(&fixture, record), REFUSAL_FIELD);
    }
    fixture_close(&fixture);
}

static void test_who_needs_a_flush(void **state)
{
    struct fixture fixture;
    (void)state;
    fixture_open(&fixture);
    fixture_form(&fixture);
    put_with_key(&fixture, "1", 1, DERIVED, "old");
    CHECK_OK(store_flush(fixture.store));

    check_row("another message");
    put_with_key(&fixture, "2", 1, DERIVED, "new");
    CHECK(!flushes(&fixture, "old", true) && flushes(&fixture, "new", false));

    check_row("a revision that lacks the key");
    put_with_key(&fixture, "1", 2, DERIVED, "later");
    CHECK(!flushes(&fixture, "new", false) && flushes(&fixture, "old", false));

    check_row("a record that had no room for all keys");
    put_with_key(&fixture, "3", 1, DERIVED, STORE_KEY_OVERFLOW);
    CHECK(!flushes(&fixture, "old", false) && flushes(&fixture, "old", true));

    check_row("a bare record");
    put_with_key(&fixture, "4", 1, 1, "x");
    CHECK(!flushes(&fixture, "old", false) && flushes(&fixture, "old", true));

    check_row("more revisions than the loop should read");
    for (uint64_t revision = 1; revision <= 200; revision++) {
        put_with_key(&fixture, "5", revision, DERIVED, "long");
    }
    CHECK_OK(store_flush(fixture.store));
    put_with_key(&fixture, "5", 201, DERIVED, "long");
    CHECK(flushes(&fixture, "old", false));

    check_row("it was exported");
    CHECK_U64(fixture_apply(&fixture, advance_command(0, 1)), REFUSAL_NONE);
    CHECK(flushes(&fixture, "old", false));
    fixture_close(&fixture);
}

/* After an image the same sequence may be another record. */
static void test_other_state(void **state)
{
    struct fixture fixtures[2];
    char path[SCRATCH_PATH_SIZE + 16];
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        fixture_open(&fixtures[i]);
        fixture_form(&fixtures[i]);
        put_with_key(&fixtures[i], "1", 1, DERIVED, i == 0 ? "ours" : "theirs");
        CHECK_U64(count_found(&fixtures[i], "theirs"), i);
    }
    (void)snprintf(path, sizeof path, "%s/image", fixtures[0].directory);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    CHECK_OK(store_image_write(fixtures[1].store, fd));
    CHECK(close(fd) == 0);
    CHECK_OK(store_image_install(fixtures[0].store, path, 0));
    CHECK_U64(count_found(&fixtures[0], "theirs"), 1);
    fixture_close(&fixtures[0]);
    fixture_close(&fixtures[1]);
}

/* Wherever a key stands in a body of whatever size, it becomes a reference to that place. */
static void test_key_at_every_place(void **state)
{
    const struct index_key key = {.kind = 1, .value = slice_of("aba")};
    struct buffer packed = {0};
    char bytes[70];
    (void)state;
    for (size_t size = key.value.size; size <= sizeof bytes; size++) {
        char *body = bytes + sizeof bytes - size; /* Nothing may be read behind it. */
        const struct record_put put = {.body = {body, size}};
        for (size_t at = 0; at + key.value.size <= size; at++) {
            const uint8_t reference[] = {1, 0x83, 0, (uint8_t)at};
            memset(body, 'a', size);
            body[at + 1] = 'b';
            buffer_clear(&packed);
            CHECK(record_put_pack_key(&put, &key, &packed));
            CHECK_SLICE(buffer_slice(&packed), ((struct slice){reference, sizeof reference}));
        }
    }
    buffer_release(&packed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_key_at_every_place), cmocka_unit_test(test_packed),
        cmocka_unit_test(test_badly_packed),       cmocka_unit_test(test_who_needs_a_flush),
        cmocka_unit_test(test_other_state),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
