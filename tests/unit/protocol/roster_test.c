/*
 * Rosters: their text, joining them in any order, and their limits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "protocol/roster.h"

#include <stdio.h>

#include "scratch.h"

static void test_validity(void **state)
{
    static const char *const valid[] = {"", "dann@a.test\nbbob@\n250?\n", "3?a\n3?b\n", "d@\n"};
    static const char *const invalid[] = {"dann",
                                          "\n",
                                          "zann\n",
                                          "7\n",
                                          "7d\n6d\n",
                                          "d\n ",
                                          "9007199254740992d\n",
                                          "99999999999999999999999d\n"};
    (void)state;
    for (size_t i = 0; i < COUNT(valid); i++) {
        check_row(valid[i]);
        CHECK(roster_is_valid(slice_of(valid[i])));
    }
    for (size_t i = 0; i < COUNT(invalid); i++) {
        check_row(invalid[i]);
        CHECK(!roster_is_valid(slice_of(invalid[i])));
    }
}

static void test_joining(void **state)
{
    static const char *const rows[][4] = {
        {"?ann@a.test\n?bob@\n", "1d\n250b\n", "?ann@a.test\ndbob@\n250b\n", "partial"},
        {"dann@a.test\ndbob@\n", "1b\n", "dann@a.test\nbbob@\n", "partial"},
        {"qann@a.test\n", "?ann@a.test\n?eve@b.test\n", "qann@a.test\n?eve@b.test\n",
         "quarantined"},
        /* Another log gives an address another number. */
        {"dann@a.test\n", "4?ann@a.test\n", "dann@a.test\n4dann@\n", "delivered"},
    };
    (void)state;
    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        const char *const *row = rows[i / 2];
        struct arena arena = {0};
        struct message_record record = {.roster = slice_of(row[i % 2])};
        check_row(row[0]);
        for (int again = 0; again < 2; again++) {
            roster_fold(&record, slice_of(row[1 - i % 2]), NULL, &arena);
            CHECK_SLICE(record.roster, slice_of(row[2]));
            CHECK_SLICE(record.disposition, slice_of(row[3]));
        }
        arena_release(&arena);
    }
}

/* Returns how many of 9,000 recipients are kept, whose addresses have so many digits. */
static size_t keep(int digits, int domain_digits, bool has_one_domain)
{
    enum { RECIPIENTS = 9000 };
    struct arena arena = {0};
    struct message_record record = {.mid = 1, .serial = slice_of("S")};
    struct message_outcome *outcomes = arena_alloc(&arena, RECIPIENTS, sizeof *outcomes);
    struct record_key_list keys;
    struct buffer body = {0};
    size_t found = 0;
    size_t overflows = 0;
    for (unsigned i = 0; i < RECIPIENTS; i++) {
        char text[MESSAGE_ADDRESS_SIZE_MAX];
        (void)snprintf(text, sizeof text, "%0*u@%0*u.test", digits, i, domain_digits,
                       has_one_domain ? 0 : i);
        outcomes[i] =
            (struct message_outcome){.rid = i, .recipient = arena_copy(&arena, slice_of(text))};
    }
    roster_fold(&record, (struct slice){0},
                &(union list_of_message_outcome){.items = outcomes, .count = RECIPIENTS}, &arena);
    CHECK_OK(message_record_check(&record));
    CHECK_OK(codec_encode(&message_record_codec, CODEC_SHORT, &record, &body));
    record_keys(&record, &arena, &keys);
    CHECK(keys.count <= RECORD_KEYS_MAX);
    for (size_t i = 0; i < keys.count; i++) {
        const bool is_overflow = slice_equal(keys.items[i].value, slice_of(RECORD_KEY_OVERFLOW));
        found += keys.items[i].kind == RECORD_KEY_RECIPIENT && !is_overflow;
        overflows += keys.items[i].kind == RECORD_KEY_RECIPIENT && is_overflow;
    }
    CHECK_U64(overflows, 1);
    roster_expand(&record, &arena);
    roster_expand(&record, &arena);
    CHECK_U64(record.outcomes.count, found);
    buffer_release(&body);
    arena_release(&arena);
    return found;
}

static void test_limits(void **state)
{
    (void)state;
    CHECK_U64(keep(4, 4, true), ROSTER_COUNT_MAX);
    CHECK_U64(keep(4, 40, true), ROSTER_SPELLED_SIZE_MAX / 50);
    CHECK_U64(keep(10, 14, false), ROSTER_SIZE_MAX / 32);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_validity),
                                       cmocka_unit_test(test_joining),
                                       cmocka_unit_test(test_limits)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
