/*
 * /readyz, which anybody may ask: the node is asked once a moment, however often that is.
 * /metrics: a suspended node leaves out what it cannot know.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_metrics.h"

#include <string.h>

#include "base/clock.h"
#include "protocol/methods.h"
#include "protocol/retention_messages.h"
#include "scratch.h"

static unsigned calls;
static bool quorum;
static bool suspended;
static const char *not_storing = "";
static struct rpc_backup backup;

/* In place of web_node.c. */
struct status web_node_call(struct web_node *node, const struct connection_request *request,
                            struct arena *arena, void *result, struct connection_error *error)
{
    (void)node;
    (void)arena;
    *error = (struct connection_error){0};
    calls++;
    if (request->method == RPC_CLUSTER_STATUS) {
        ((struct rpc_cluster_status *)result)->quorum = quorum;
        ((struct rpc_cluster_status *)result)->not_storing = slice_of(not_storing);
        ((struct rpc_cluster_status *)result)->backup = backup;
    } else if (request->method == RPC_RETENTION_STATUS) {
        static struct rpc_retention_kind kind = {.kind = {"web", 3}, .days = 3};
        static struct rpc_deletion_plan plans[] = {
            {.kind = {"web", 3}, .records = 900},
            {.kind = {"web", 3}, .records = 70, .waits = true},
            {.kind = {"web", 3}, .records = 50, .waits = true},
            {.kind = {"mail", 4}, .records = 800, .waits = true},
        };
        *(struct rpc_retention *)result =
            (struct rpc_retention){.kinds = {.items = &kind, .count = 1},
                                   .plans = {.items = plans, .count = 4},
                                   .outlook = slice_of("fits"),
                                   .days_held = 40};
    } else if (request->method == RPC_NODE_STATUS) {
        ((struct rpc_node_status *)result)->suspended = suspended;
    }
    return OK;
}

static void test_ready(void **state)
{
    struct web_ready ready = {.lock = PTHREAD_MUTEX_INITIALIZER};
    const char *word = NULL;
    (void)state;
    quorum = true;
    CHECK(web_metrics_ready(NULL, &ready, &word));
    CHECK_SLICE(slice_of(word), slice_of("ready"));
    CHECK_U64(calls, 2); /* About itself, and the cluster. */
    ready.until_ms = UINT64_MAX;
    quorum = false;
    for (int i = 0; i < 100; i++) {
        CHECK(web_metrics_ready(NULL, &ready, &word));
    }
    CHECK_U64(calls, 2);
    ready.until_ms = clock_monotonic_ms(); /* Its time is over. */
    CHECK(!web_metrics_ready(NULL, &ready, &word));
    CHECK_SLICE(slice_of(word), slice_of("no-quorum"));
    CHECK_U64(calls, 4);
    quorum = true;
    not_storing = "disk";
    ready.until_ms = 0;
    CHECK(!web_metrics_ready(NULL, &ready, &word));
    CHECK_SLICE(slice_of(word), slice_of("cannot-write"));
    not_storing = "upgrade";
    ready.until_ms = 0;
    CHECK(!web_metrics_ready(NULL, &ready, &word));
    CHECK_SLICE(slice_of(word), slice_of("upgrade"));
    not_storing = "silence";
    ready.until_ms = 0;
    CHECK(web_metrics_ready(NULL, &ready, &word));
}

static bool prints(const char *text)
{
    struct buffer out = {0};
    web_metrics_print(NULL, &out);
    bool found = memmem(out.data, out.size, text, strlen(text)) != NULL;
    buffer_release(&out);
    return found;
}

static void test_suspended(void **state)
{
    (void)state;
    suspended = true;
    CHECK(prints("\nmuster_suspended 1\n") && prints("\nmuster_alarms_severe "));
    CHECK(!prints("muster_quorum") && !prints("muster_export_") && !prints("muster_store_"));
    suspended = false;
    CHECK(prints("muster_quorum") && prints("muster_export_") && prints("muster_store_"));
}

static void test_backup(void **state)
{
    (void)state;
    CHECK(!prints("muster_backup_last"));
    backup = (struct rpc_backup){.state = slice_of("none"), .key = slice_of("outdated")};
    CHECK(prints("\nmuster_backup_last_timestamp_seconds 0\n"));
    CHECK(prints("\nmuster_backup_key_saved 0\n"));
    backup =
        (struct rpc_backup){slice_of("recent"), 7000, slice_of("a"), slice_of("lasting"), 0, {0}};
    CHECK(prints("\nmuster_backup_last_timestamp_seconds 7\n"));
    CHECK(prints("\nmuster_backup_key_saved 1\n"));
}

static void test_retention(void **state)
{
    (void)state;
    CHECK(prints("\nmuster_retention_limit_seconds{kind=\"web\"} 259200\n"));
    CHECK(prints("\nmuster_retention_capacity_seconds 3456000\n"));
    CHECK(prints("\nmuster_retention_waiting_records{kind=\"web\"} 70\n"));
    CHECK(!prints("muster_retention_full_in_seconds"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ready),
        cmocka_unit_test(test_suspended),
        cmocka_unit_test(test_backup),
        cmocka_unit_test(test_retention),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
