/*
 * Which tally the further pages of a report come from, when several callers ask at once.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "reports/affected_pages.h"

#include "scratch.h"

static struct affected_pages pages = {.chore.owner = &pages};

static struct kept_report *take(const char *after)
{
    const struct rpc_affected_query question = {
        .search = {.key = slice_of("query"), .value = slice_of("eve")}};
    return affected_pages_take(&pages, &rpc_affected_query_codec, &question, slice_of("received"),
                               slice_of(after));
}

static void keep(struct kept_report *report, uint64_t message_count)
{
    struct rpc_affected_list list = {.list = slice_of("received"), .next = slice_of("p100")};
    const struct rpc_affected answer = {.messages = message_count, .lists = {{&list, 1}}};
    affected_pages_keep(&pages, report, &rpc_affected_codec, &answer, answer.lists);
}

/* Only one is kept. */
static void check_kept(uint64_t message_count)
{
    struct kept_report *first = take("p100");
    struct kept_report *second = take("p100");
    CHECK(first->answer != NULL && second->answer == NULL);
    CHECK_U64(((const struct rpc_affected *)first->answer)->messages, message_count);
    affected_pages_destroy(first);
    affected_pages_destroy(second);
}

static void test_the_newer_is_kept(void **state)
{
    (void)state;
    keep(take(""), 150);
    struct kept_report *older = take("p100");
    keep(take(""), 151);
    keep(older, 150);
    check_kept(151);

    keep(take(""), 152);
    older = take("p100");
    struct kept_report *newer = take("");
    keep(older, 152);
    keep(newer, 153);
    check_kept(153);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_newer_is_kept)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
