/*
 * records.*, from outside: what is submitted as revisions is found as messages, each once and whole.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "base/units.h"
#include "daemon_harness.h"
#include "protocol/methods.h"
#include "protocol/record.h"

#define START_MS UINT64_C(1700000000000)
#define A "SERIAL-a"
#define B "SERIAL-b"

static struct daemon_harness node;

static int set_up(void **state)
{
    (void)state;
    daemon_harness_make(&node, "a");
    daemon_harness_start(&node);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    CHECK_U64((uint64_t)daemon_harness_stop(&node), 0);
    daemon_harness_release(&node);
    return 0;
}

static void submit_records(struct message_record *records, size_t count)
{
    const struct rpc_submit params = {.feed = slice_of("test"),
                                      .records = {.items = records, .count = count}};
    const struct connection_request request = {
        .method = RPC_RECORDS_SUBMIT, .params = &params, .options.deadline_ms = PATIENCE_MS};
    struct rpc_submitted submitted;
    struct arena arena = {0};
    CHECK_U64(daemon_harness_ask(&node, &request, &arena, &submitted, NULL), 0);
    CHECK_U64(submitted.accepted, count);
    arena_release(&arena);
}

static struct message_record message(const char *serial, uint64_t mid, uint64_t start_ms)
{
    return (struct message_record){.serial = slice_of(serial),
                                   .mid = mid,
                                   .revision = start_ms,
                                   .start_ms = start_ms,
                                   .last_ms = start_ms,
                                   .disposition = slice_of("delivered"),
                                   .started = true};
}

static uint64_t search(const struct rpc_search *params, struct arena *arena,
                       struct rpc_records *out)
{
    const struct connection_request request = {.method = RPC_RECORDS_SEARCH, .params = params};
    *out = (struct rpc_records){0};
    return daemon_harness_ask(&node, &request, arena, out, NULL);
}

static const struct rpc_record *row(const struct rpc_records *page, size_t i)
{
    CHECK(i < page->records.count);
    return page->records.items + i;
}

/* ---- Pages ---- */

/* However long the texts are: a page holds what fits into an answer, and each message stands on one page. */
static void test_long_pages(void **state)
{
    enum { BATCH = 100, BATCHES = 10 };
    static char subject[1000];
    static struct message_record records[BATCH];
    struct rpc_search params = {.limit = RPC_LIST_MAX};
    struct rpc_records page = {.more = true};
    uint64_t next_mid = (uint64_t)BATCHES * BATCH;
    size_t pages = 0;
    (void)state;
    memset(subject, 'x', sizeof subject);
    for (size_t batch = 0; batch < BATCHES; batch++) {
        for (size_t i = 0; i < BATCH; i++) {
            records[i] = message(A, 1 + batch * BATCH + i, START_MS);
            records[i].message_id = (struct slice){.data = subject, .size = 900};
            records[i].subject = (struct slice){.data = subject, .size = sizeof subject};
        }
        submit_records(records, BATCH);
    }
    for (; page.more; pages++) {
        struct arena arena = {0};
        CHECK_U64(search(&params, &arena, &page), 0);
        CHECK(page.records.count > 0);
        for (size_t i = 0; i < page.records.count; i++) {
            CHECK_U64(row(&page, i)->record.mid, next_mid--);
        }
        params.before_sequence = page.next;
        arena_release(&arena);
    }
    CHECK_U64(next_mid, 0);
    CHECK(pages > 1 && pages < 10);
}

/* A reader who pages on meets each message once, even if more becomes known of some meanwhile. */
static void test_news_between_pages(void **state)
{
    struct rpc_search params = {
        .key = slice_of("sender"), .value = slice_of("pages@x.test"), .limit = 2};
    struct message_record records[4];
    struct arena arena = {0};
    struct rpc_records page;
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        records[i] = message(A, 2001 + i, START_MS);
        records[i].sender = slice_of("pages@x.test");
    }
    submit_records(records, 3);
    CHECK_U64(search(&params, &arena, &page), 0);
    CHECK_U64(page.records.count, 2);
    CHECK(page.more && row(&page, 0)->record.mid == 2003 && row(&page, 1)->record.mid == 2002);
    for (size_t i = 0; i < 3; i++) {
        records[i].revision++;
        records[i].last_ms++;
    }
    submit_records(records, 3);
    params.before_sequence = page.next;
    CHECK_U64(search(&params, &arena, &page), 0);
    CHECK_U64(page.records.count, 1);
    CHECK(!page.more && row(&page, 0)->record.mid == 2001);
    CHECK_U64(row(&page, 0)->record.last_ms, START_MS + 1);
    arena_release(&arena);
}

/* ---- Questions ---- */

/* Two revisions of one message and one of another, from one sender and two appliances. */
static void submit_searched(void)
{
    struct message_record records[] = {message(A, 3001, START_MS), message(B, 3001, START_MS),
                                       message(A, 3001, START_MS)};
    records[2].revision++;
    for (size_t i = 0; i < 3; i++) {
        records[i].sender = slice_of("searched@example.com");
        records[i].subject = slice_of("Invoice of July");
    }
    submit_records(records, 3);
}

static void test_search(void **state)
{
    static struct rpc_search_key mid = {.key = {"mid", 3}, .value = {"3001", 4}};
    static struct rpc_search_key other = {.key = {"mid", 3}, .value = {"3002", 4}};
    static struct rpc_search_key words = {.key = {"subject", 7}, .value = {"july INVOICE", 12}};
    static struct rpc_search_key not_all = {.key = {"subject", 7}, .value = {"july bill", 9}};
    static struct rpc_search_key result = {.key = {"result", 6}, .value = {"delivered", 9}};
    static struct rpc_search_key unknown = {.key = {"colour", 6}, .value = {"red", 3}};
    static struct rpc_search_key no_value = {.key = {"ip", 2}, .value = {"red", 3}};
    static const struct {
        const char *name;
        struct rpc_search_key *also;
        const char *serial;
        uint64_t limit;
        uint64_t count;
        bool more;
        uint64_t error;
    } rows[] = {
        {"all of the sender's", NULL, "", 0, 2, false, 0},
        {"with its MID", &mid, "", 0, 2, false, 0},
        {"with another MID", &other, "", 0, 0, false, 0},
        {"with words", &words, "", 0, 2, false, 0},
        {"with one wrong word", &not_all, "", 0, 0, false, 0},
        {"what became of it", &result, "", 0, 2, false, 0},
        {"of one appliance", &mid, B, 0, 1, false, 0},
        {"a page", NULL, "", 1, 1, true, 0},
        {"no such key", &unknown, "", 0, 0, false, RPC_INVALID},
        {"no such value", &no_value, "", 0, 0, false, RPC_INVALID},
    };
    (void)state;
    submit_searched();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct rpc_search params = {
            .key = slice_of("sender"),
            .value = slice_of("Searched@Example.com"),
            .limit = rows[i].limit,
            .also = {.items = rows[i].also, .count = rows[i].also == NULL ? 0 : 1},
            .serial = slice_of(rows[i].serial),
        };
        struct rpc_records found;
        struct arena arena = {0};
        check_row(rows[i].name);
        CHECK_U64(search(&params, &arena, &found), rows[i].error);
        CHECK_U64(found.records.count, rows[i].count);
        CHECK_U64(found.more, rows[i].more);
        if (found.more) {
            params.before_sequence = found.next;
            CHECK_U64(search(&params, &arena, &found), 0);
            CHECK_U64(found.records.count, 1);
            CHECK(!found.more);
        }
        arena_release(&arena);
    }
}

/* ---- Stories ---- */

/* That it was held once is told of the one who has it now. */
static void check_history(void)
{
    const struct rpc_message asked = {.mid = 4001};
    const struct connection_request request = {.method = RPC_RECORDS_SHOW, .params = &asked};
    struct rpc_records found = {0};
    struct arena arena = {0};
    CHECK_U64(daemon_harness_ask(&node, &request, &arena, &found, NULL), 0);
    const struct message_outcome *history = row(&found, 0)->history.items;
    CHECK_U64(row(&found, 0)->history.count, 1);
    CHECK_SLICE(history[0].recipient, slice_of("bob@corp.test"));
    CHECK_SLICE(history[0].disposition, slice_of("quarantined"));
    CHECK_U64(history[0].at_ms, START_MS);
    arena_release(&arena);
}

/* Held for two recipients; weeks later a reader that knows nothing of it sees one of them get it. */
static void test_late_release(void **state)
{
    static struct slice recipients[] = {{"bob@corp.test", 13}, {"eve@corp.test", 13}};
    struct message_outcome held[] = {
        {.recipient = recipients[0], .disposition = slice_of("quarantined"), .at_ms = START_MS},
        {.rid = 1,
         .recipient = recipients[1],
         .disposition = slice_of("quarantined"),
         .at_ms = START_MS}};
    struct message_outcome sent = {.disposition = slice_of("delivered"),
                                   .response = slice_of("250 ok"),
                                   .at_ms = START_MS + 20 * DAY_MS};
    static const struct {
        const char *result;
        uint64_t count;
    } rows[] = {{"delivered", 1}, {"quarantined", 1}, {"partial", 1}, {"dropped", 0}};
    struct message_record first = message(A, 4001, START_MS);
    struct message_record later = message(A, 4001, START_MS + 20 * DAY_MS);
    (void)state;
    first.sender = slice_of("late@example.com");
    first.recipients = (union codec_texts){.items = recipients, .count = 2};
    first.recipient_count = 2;
    first.disposition = slice_of("quarantined");
    first.outcomes = (union list_of_message_outcome){.items = held, .count = 2};
    later.started = false;
    later.outcomes = (union list_of_message_outcome){.items = &sent, .count = 1};
    submit_records(&first, 1);
    submit_records(&later, 1);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct rpc_search_key result = {.key = slice_of("result"),
                                        .value = slice_of(rows[i].result)};
        const struct rpc_search params = {.key = slice_of("sender"),
                                          .value = slice_of("late@example.com"),
                                          .also = {.items = &result, .count = 1}};
        struct rpc_records found;
        struct arena arena = {0};
        check_row(rows[i].result);
        CHECK_U64(search(&params, &arena, &found), 0);
        CHECK_U64(found.records.count, rows[i].count);
        if (found.records.count > 0) {
            const struct message_record *record = &row(&found, 0)->record;
            const struct message_outcome *outcomes = record->outcomes.items;
            CHECK_SLICE(record->disposition, slice_of("partial"));
            CHECK_U64(record->outcomes.count, 2);
            CHECK_SLICE(outcomes[0].disposition, slice_of("delivered"));
            CHECK_SLICE(outcomes[0].response, slice_of("250 ok"));
            CHECK_SLICE(outcomes[1].disposition, slice_of("quarantined"));
        }
        arena_release(&arena);
    }
    check_history();
}

/* 5001 is split into 5002 and 5003, and the latter bounces as 5004; another appliance has a 5001, too. */
static void submit_family(void)
{
    static struct message_relation into[] = {{{"split_into", 10}, 5002, {0}, {0}},
                                             {{"split_into", 10}, 5003, {0}, {0}}};
    static struct message_relation from = {{"split_from", 10}, 5001, {0}, {0}};
    static struct message_relation bounce = {{"generated_from", 14}, 5003, {"bounce", 6}, {0}};
    struct message_record records[] = {message(A, 5001, START_MS), message(A, 5002, START_MS + 1),
                                       message(A, 5003, START_MS + 2), message(B, 5001, START_MS),
                                       message(A, 5004, START_MS + 3)};
    records[0].relations = (union list_of_message_relation){.items = into, .count = 2};
    records[1].relations = (union list_of_message_relation){.items = &from, .count = 1};
    records[2].relations = (union list_of_message_relation){.items = &from, .count = 1};
    records[4].relations = (union list_of_message_relation){.items = &bounce, .count = 1};
    submit_records(records, 5);
}

static void test_show(void **state)
{
    static const struct {
        const char *name;
        uint64_t mid;
        const char *serial;
        uint64_t icid;
        const char *mids; /* In their order. */
        uint64_t error;
    } rows[] = {
        {"from the first", 5001, A, 0, "5001 5002 5003 5004 ", 0},
        {"from the last", 5004, A, 0, "5001 5002 5003 5004 ", 0},
        {"of all appliances", 5001, "", 0, "5001 5002 5003 5004 5001 ", 0},
        {"of another", 5001, B, 0, "5001 ", 0},
        {"a refused connection", 0, A, 77, "0 ", 0},
        {"nobody knows it", 5999, "", 0, "", RPC_NOT_FOUND},
        {"nobody knows it there", 5002, B, 0, "", RPC_NOT_FOUND},
        {"no name", 0, A, 0, "", RPC_INVALID},
        {"an ICID of any appliance", 0, "", 77, "", RPC_INVALID},
    };
    struct message_record refused = message(A, 0, START_MS);
    (void)state;
    refused.icid = 77;
    submit_family();
    submit_records(&refused, 1);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct rpc_message asked = {
            .mid = rows[i].mid, .serial = slice_of(rows[i].serial), .icid = rows[i].icid};
        const struct connection_request request = {.method = RPC_RECORDS_SHOW, .params = &asked};
        struct rpc_records found = {0};
        struct buffer mids = {0};
        struct arena arena = {0};
        check_row(rows[i].name);
        CHECK_U64(daemon_harness_ask(&node, &request, &arena, &found, NULL), rows[i].error);
        for (size_t j = 0; j < found.records.count; j++) {
            CHECK(buffer_try_print(&mids, "%llu ", (unsigned long long)row(&found, j)->record.mid));
        }
        CHECK_SLICE(buffer_slice(&mids), slice_of(rows[i].mids));
        buffer_release(&mids);
        arena_release(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_long_pages), cmocka_unit_test(test_news_between_pages),
        cmocka_unit_test(test_search),     cmocka_unit_test(test_late_release),
        cmocka_unit_test(test_show),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
