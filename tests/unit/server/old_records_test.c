/*
 * Searches and stories over records as release 0.1.0 left them. The linker puts functions before the real
 * ones: records get no derived keys, and a look at the index ends early, as it does among many blocks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "daemon_harness.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"
#include "store/command.h"
#include "store/store.h"
#include "upkeep/rekeyer.h"

#define RECORD_COUNT 300 /* More than one run of the index. */

/* For the daemons that start from now on. */
static bool gives_new_keys;

/* The linker's names. NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming) */

__typeof__(store_find) __real_store_find, __wrap_store_find;
bool __wrap_record_derived_keys(const struct message_record *record,
                                const struct codec_list *targets, uint64_t level,
                                struct arena *arena, struct record_key_list *out);
__typeof__(rekeyer_next) __real_rekeyer_next, __wrap_rekeyer_next;

struct status __wrap_rekeyer_next(struct rekeyer *rekeyer, struct store *store, struct arena *arena,
                                  struct index_rekey *out)
{
    return gives_new_keys ? __real_rekeyer_next(rekeyer, store, arena, out)
                          : fail(STATUS_NOT_FOUND, "not yet");
}

bool __wrap_record_derived_keys(const struct message_record *record,
                                const struct codec_list *targets, uint64_t level,
                                struct arena *arena, struct record_key_list *out)
{
    (void)record;
    (void)targets;
    (void)level;
    (void)arena;
    (void)out;
    return true;
}

struct status __wrap_store_find(struct store *store, struct arena *arena,
                                const struct record_query *query, size_t count_max,
                                struct codec_list *out, uint64_t *next)
{
    if (query->before_sequence != 0) {
        return __real_store_find(store, arena, query, count_max, out, next);
    }
    *out = (struct codec_list){0};
    *next = RECORD_COUNT + 1;
    return OK;
}

/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static struct daemon_harness node;
static struct arena answers;

static void ask(enum rpc_method method, const void *params, void *out)
{
    const struct connection_request request = {
        .method = method, .params = params, .options.deadline_ms = PATIENCE_MS};
    CHECK_U64(daemon_harness_ask(&node, &request, &answers, out, NULL), 0);
}

static void test_show(void **state)
{
    struct rpc_records page;
    (void)state;
    ask(RPC_RECORDS_SHOW, &(struct rpc_message){.mid = 7}, &page);
    CHECK_U64(page.records.count, 1);
}

static void test_search(void **state)
{
    static const char *const rows[][2] = {{"subject", "invoice"},
                                          {"result", "bounced"},
                                          {"network", "192.0.2.0/24"},
                                          {"sender", "@example.com"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct rpc_search search = {.key = slice_of(rows[i][0]),
                                          .value = slice_of(rows[i][1])};
        struct rpc_records page;
        struct rpc_count count;
        check_row(rows[i][0]);
        ask(RPC_RECORDS_SEARCH, &search, &page);
        CHECK_U64(page.records.count, RECORD_COUNT / 10);
        ask(RPC_REPORT_COUNT, &search, &count);
        /* The messages are read, for which a busy machine may lack the time. */
        CHECK(count.count == RECORD_COUNT / 10 || count.count == UINT64_MAX);
    }
}

/* What a search and a count say; the same, unless the indexing ends between them. */
static unsigned count_reindexing_marks(void)
{
    const struct rpc_search search = {.key = slice_of("class"), .value = slice_of("threat")};
    struct rpc_records page;
    struct rpc_count count;
    arena_release(&answers);
    ask(RPC_RECORDS_SEARCH, &search, &page);
    ask(RPC_REPORT_COUNT, &search, &count);
    return (unsigned)page.freshness.reindexing + (unsigned)count.freshness.reindexing;
}

static void test_answers_say_reindexing(void **state)
{
    (void)state;
    CHECK_U64(count_reindexing_marks(), 2);
    CHECK_U64((uint64_t)daemon_harness_stop(&node), 0);
    gives_new_keys = true;
    daemon_harness_start(&node);
    const uint64_t deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    while (count_reindexing_marks() > 0) {
        CHECK(clock_monotonic_ms() < deadline_ms);
    }
}

static int set_up(void **state)
{
    static struct message_record records[RECORD_COUNT];
    struct record_observable ip = {.type = slice_of("ip"), .value = slice_of("192.0.2.7")};
    struct rpc_submitted submitted;
    (void)state;
    for (size_t i = 0; i < RECORD_COUNT; i++) {
        bool wanted = i % 10 == 0;
        records[i] = (struct message_record){
            .serial = slice_of("SERIAL-a"),
            .mid = 1 + i,
            .revision = 1700000000000,
            .start_ms = 1700000000000,
            .last_ms = 1700000000000,
            .disposition = slice_of(wanted ? "bounced" : "delivered"),
            .sender = slice_of(wanted ? "ann@example.com" : "ann@example.org"),
            .subject = slice_of(wanted ? "Your invoice" : "Invoices"),
            .observables = {.items = &ip, .count = wanted},
        };
    }
    daemon_harness_make(&node, "a");
    daemon_harness_start(&node);
    ask(RPC_RECORDS_SUBMIT,
        &(struct rpc_submit){.records = {.items = records, .count = RECORD_COUNT}}, &submitted);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    CHECK_U64((uint64_t)daemon_harness_stop(&node), 0);
    daemon_harness_release(&node);
    arena_release(&answers);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_answers_say_reindexing),
        cmocka_unit_test(test_show),
        cmocka_unit_test(test_search),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
