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
    {"To: Carla Ruiz", "to:\"Carla Ruiz\""},
    {"Ann Lee example.org", "from:\"Ann Lee\" or to:\"Ann Lee\" from:\"example.org\" or "
                            "to:\"example.org\" or message_id:\"example.org\""},
    {"a b c d e", NULL},
};

static void test_rows(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer query = {0};
        check_row(rows[i].typed);
        struct arena arena = {0};
        struct delivery_query read;
        const struct rpc_delivery_search search = {.text = slice_of(rows[i].typed)};
        const struct status status = delivery_query_read(&search, &arena, &read);
        if (!failed(status)) {
            delivery_query_print(&read, &query);
        }
        arena_release(&arena);
        CHECK_U64(status.code, rows[i].query == NULL ? STATUS_INVALID : STATUS_OK);
        CHECK(rows[i].query == NULL || slice_equal(buffer_slice(&query), slice_of(rows[i].query)));
        buffer_release(&query);
    }
}

/* Whatever the printer may get wrong, these do not pass. */
static void test_only_three_keys_pass(void **state)
{
    static const char *const refused[] = {"",
                                          "salaries",
                                          "example.org",
                                          "to:ann subject:pay",
                                          "to:ann or file:a.pdf",
                                          "to:ann -to:bob",
                                          "reply_to:a@example.org",
                                          "to:\"ann\" \"pay day\"",
                                          "since:today"};
    (void)state;
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        check_row(refused[i]);
        CHECK_U64(delivery_query_check(slice_of(refused[i])).code, STATUS_INVALID);
    }
    CHECK(
        !failed(delivery_query_check(slice_of("from:example.org to:ann or message_id:1@a.test"))));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rows),
                                       cmocka_unit_test(test_only_three_keys_pass)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
