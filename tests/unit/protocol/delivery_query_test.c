/*
 * What the help desk types becomes quoted values of three keys, or is refused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/delivery_query.h"

#include "scratch.h"

static const struct row {
    const char *typed;
    /* NULL: it is refused. */
    const char *query;
} rows[] = {
    {"ann", "from:\"ann\" or to:\"ann\" or message_id:\"ann\""},
    {"\"Ann Lee\"", "from:\"Ann Lee\" or to:\"Ann Lee\""},
    {"From: Lee, Ann <ann@example.org> To: bob, carla",
     "from:\"ann@example.org\" to:\"bob\" or to:\"carla\""},
    {"from:ann, to:bob", "from:\"ann\" to:\"bob\""},
    {"to:ann or bob", "to:\"ann\" or to:\"bob\""},
    {"To: Ruiz [mailto:carla@example.com]", "to:\"carla@example.com\""},
    {"宛先：ａｎｎ", "to:\"ann\""},
    {"\"a b\"\n\"c d\"", "from:\"a b\" or to:\"a b\" or from:\"c d\" or to:\"c d\""},
    {"to:<a\"@b>", "to:\"a\"\"@b\""},
    {"", NULL},
    {"subject:salaries", NULL},
    {"ann -bob", NULL},
    {"from:*@example.org to:ann*", "from:\"@example.org\" to:\"ann\""},
    {"from:\"*@example.org\" to:<*@example.com>", "from:\"@example.org\" to:\"@example.com\""},
    {"message_id:<a*b@example.org>", "message_id:\"a*b@example.org\""},
    {"\"*example*\"", NULL},
    {"<ann@exam*>", NULL},
    {"a*n@example.org", NULL},
    {"message_id:*@example.org", NULL},
    {"a b c d e", NULL},
};

static void test_rows(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer query = {0};
        check_row(rows[i].typed);
        const struct status status = delivery_query_print(slice_of(rows[i].typed), &query);
        CHECK_U64(status.code, rows[i].query == NULL ? STATUS_INVALID : STATUS_OK);
        CHECK(rows[i].query == NULL || slice_equal(buffer_slice(&query), slice_of(rows[i].query)));
        buffer_release(&query);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
