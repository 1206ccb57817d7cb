/*
 * What a leader has heard, over a term in which many members come and go.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "hearing.h"

#include "scratch.h"

static void test_more_nodes_than_rows(void **state)
{
    const uint64_t steady = 1;
    struct hearing hearing = {.term = 1};
    (void)state;
    hearing_of(&hearing, steady)->round = 7;
    for (uint64_t id = 2; id < UINT64_C(3) * CONSENSUS_NODES_MAX; id++) {
        hearing_of(&hearing, steady)->heard_ms = id;
        struct node_peer *joined = hearing_of(&hearing, id);
        CHECK(joined == hearing_find(&hearing, 1, id));
        CHECK_U64(joined->round, 0); /* It confirms no read that another node confirmed. */
        joined->heard_ms = joined->round = id;
    }
    CHECK_U64(hearing_of(&hearing, steady)->round, 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_more_nodes_than_rows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
