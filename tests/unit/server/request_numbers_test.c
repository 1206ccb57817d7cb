/*
 * More than a segment of requests to one host: their bytes and the requests of a link are right with and without saved
 * numbers, and few records are read for them. The same holds for the shown words of results.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "merge/record_puts.h"
#include "reports/link_requests.h"
#include "reports/search_count.h"
#include "reports/search_select.h"
#include "store/command.h"
#include "store_fixture.h"

#define SEGMENT_RECORDS 16384U
#define BATCH 512U
#define REQUESTS (SEGMENT_RECORDS + 2 * BATCH)
#define START_MS UINT64_C(1700000000000)
#define USERS 40U
#define HOST "files.example"

static struct fixture fixture;
static struct arena arena;
static size_t measured_count;

/* The first user has half of the requests, and the last has one. So a column has each form of places. */
static unsigned user_of(unsigned number)
{
    if (number == 7) {
        return USERS - 1;
    }
    return number % 2 == 0 ? 0 : 1 + number / 2 % (USERS - 2);
}

static uint64_t size_of(unsigned number)
{
    return number == 9 ? UINT64_C(5) << 32U : number % 11 * UINT64_C(70001);
}

static bool is_tunnel(unsigned number)
{
    return number % 3 == 0;
}

static bool opens_link(unsigned number)
{
    return number % 1500 == 1;
}

static bool is_blocked(unsigned number)
{
    return number % 5 == 0;
}

static struct message_record make_request(unsigned number, struct arena *scratch)
{
    struct record_observable *seen = arena_alloc(scratch, 2, sizeof *seen);
    char user[16];
    char url[80];
    (void)snprintf(user, sizeof user, "user%u", user_of(number));
    (void)snprintf(url, sizeof url, "https://" HOST "/%s?n=%u",
                   opens_link(number) ? "b%61it/" : "other", number);
    seen[0] = (struct record_observable){slice_of("domain"), slice_of(HOST), false};
    seen[1] =
        (struct record_observable){slice_of("url"), arena_copy(scratch, slice_of(url)), false};
    return (struct message_record){
        .serial = slice_of("W"),
        .icid = 1 + number,
        .revision = START_MS + number,
        .start_ms = START_MS + number,
        .last_ms = START_MS + number,
        .complete = true,
        .direction = slice_of(RECORD_DIRECTION_WEB),
        .disposition = slice_of(is_blocked(number) ? "dropped" : "delivered"),
        .size = size_of(number),
        .observables = {{seen, is_tunnel(number) ? 1 : 2}},
        .request = {.user = arena_copy(scratch, slice_of(user)),
                    .url = is_tunnel(number) ? slice_of("tunnel://" HOST ":443/") : seen[1].value}};
}

static void apply(struct command command)
{
    CHECK_U64(fixture_apply(&fixture, command), REFUSAL_NONE);
}

/* A filter of the newest records lets many other keys through for such a one. */
static struct message_record make_with_many_keys(unsigned number, struct arena *scratch)
{
    struct message_record record = make_request(number, scratch);
    struct record_observable *seen = arena_alloc(scratch, RECORD_OBSERVABLES_MAX, sizeof *seen);
    for (unsigned i = 0; i < RECORD_OBSERVABLES_MAX; i++) {
        char url[80];
        (void)snprintf(url, sizeof url, "https://" HOST "/%u/%u", number, i);
        seen[i] =
            (struct record_observable){slice_of("url"), arena_copy(scratch, slice_of(url)), false};
    }
    record.observables = (union list_of_record_observable){{seen, RECORD_OBSERVABLES_MAX}};
    return record;
}

static void put_batch(unsigned first, unsigned count,
                      struct message_record (*make)(unsigned, struct arena *))
{
    struct arena scratch = {0};
    struct message_record *records = arena_alloc(&scratch, count, sizeof *records);
    struct buffer bodies = {0};
    struct record_batch batch = {0};
    struct command command = {.type = COMMAND_RECORDS_PUT};
    const struct record_puts_options options = {.store = fixture.store,
                                                .level = STORE_LEVEL,
                                                .arena = &scratch,
                                                .bodies = &bodies,
                                                .size_max = UINT32_MAX};
    for (unsigned i = 0; i < count; i++) {
        records[i] = make(first + i, &scratch);
    }
    CHECK_OK(record_puts_make(&options, &(struct codec_list){records, count}, &batch,
                              &command.body.records_put.records));
    apply(command);
    buffer_release(&bodies);
    arena_release(&scratch);
}

static struct search_plan plan_of(const char *text)
{
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY), .value = slice_of(text)};
    struct search_plan plan;
    CHECK_OK(search_plan_of(&search, &arena, &plan));
    return plan;
}

static void measure(const struct record_view *record, size_t count, uint64_t *out)
{
    measured_count++;
    request_numbers_measure(record, count, out);
}

static void check_bytes(size_t read_max)
{
    struct report report = {.store = fixture.store, .end_at_ms = UINT64_MAX};
    const struct search_plan plan = plan_of("class:web result:allowed");
    uint64_t expected[USERS] = {0};
    struct search_set set;
    for (unsigned i = 0; i < REQUESTS; i++) {
        expected[user_of(i)] += is_blocked(i) ? 0 : size_of(i);
    }
    search_select(&report, &plan, &set);
    set.selection.measure = measure;
    measured_count = 0;
    const struct top_values top =
        selection_sum(&set.selection, set.messages,
                      (struct sum_question){.kind = RECORD_KEY_USER,
                                            .number = REQUEST_NUMBER_SIZE,
                                            .first = selection_new_set(&set.selection),
                                            .limit = USERS});
    CHECK(top.is_exact && measured_count <= read_max);
    CHECK_U64(top.count, USERS);
    for (size_t i = 0; i < top.count; i++) {
        const struct slice name = arena_copy(&arena, top.items[i].value);
        CHECK_U64(top.items[i].count,
                  expected[strtoul((const char *)name.data + strlen("user"), NULL, 10)]);
    }
    report_selection_end(&report, &set.selection);
    CHECK_OK(report.status);
}

static void check_link(void)
{
    struct report report = {.store = fixture.store, .end_at_ms = UINT64_MAX};
    struct search_choice link = {RECORD_KEY_URL, slice_of("http://" HOST "/bait")};
    const struct search_plan plan = {
        .terms = {.items = {{.choices = &link, .count = 1}}, .count = 1}};
    uint64_t pages = 0;
    uint64_t connections = 0;
    for (unsigned i = 0; i < REQUESTS; i++) {
        pages += opens_link(i);
        connections += is_tunnel(i);
    }
    struct link_requests found = {.read_max = pages};
    link_requests_find(&report, &plan, &found);
    CHECK_OK(report.status);
    CHECK(!found.is_partial);
    CHECK_U64(found.pages, pages);
    CHECK_U64(found.connections, connections);
    arena_release(&report.arena);
}

/* Over 11,000 requests have the path /other, and differ only in their parameter. */
#define FALSE_FITS_MAX 60U

static uint64_t count_pages(struct report *report, struct walked_host **walked, unsigned number)
{
    char text[80];
    (void)snprintf(text, sizeof text, "http://" HOST "/other/?&amp;n=%u", number);
    struct search_choice link = {RECORD_KEY_URL, slice_of(text)};
    const struct search_plan plan = {
        .terms = {.items = {{.choices = &link, .count = 1}}, .count = 1}};
    struct link_requests found = {.read_max = FALSE_FITS_MAX, .walked = walked};
    link_requests_find(report, &plan, &found);
    CHECK_OK(report->status);
    CHECK(!found.is_partial);
    CHECK_U64(found.connections, (REQUESTS + 2) / 3);
    return found.pages;
}

static void check_search_by_parameter(void)
{
    struct report report = {.store = fixture.store, .end_at_ms = UINT64_MAX};
    const struct search_plan plan = plan_of("url:http://" HOST "/other?n=2");
    struct arena sets = {0};
    struct selection selection = report_selection_begin(&report, &sets, (struct period){0});
    struct search_match match = search_match_keys(&selection, &plan);
    search_match_values(&match, false);
    CHECK(selection_count(&selection, match.doubtful) <= FALSE_FITS_MAX);
    report_selection_end(&report, &selection);
    const struct search_count found = search_count(&report, &plan, UINT32_MAX);
    CHECK(found.is_exact);
    CHECK_U64(found.count, 1);
    CHECK_U64(count_pages(&report, NULL, 2), 1);
    arena_release(&report.arena);
}

/* A list does not go back to the host's requests, and so does not see those that come after its first link. */
static void check_list_of_links(void)
{
    struct report report = {.store = fixture.store, .end_at_ms = UINT64_MAX};
    struct walked_host *walked = NULL;
    for (unsigned i = 2; i < REQUESTS; i += 97) {
        CHECK_U64(count_pages(&report, &walked, i), !is_tunnel(i) && !opens_link(i));
    }
    put_batch(2 * REQUESTS, 3, make_request);
    CHECK_OK(store_flush(fixture.store));
    for (unsigned i = 0; i < 3; i++) {
        CHECK_U64(count_pages(&report, &walked, 2 * REQUESTS + i), 0);
    }
    arena_release(&report.arena);
}

/* The search finds these requests itself, so none is another. */
static void check_link_or_host(void)
{
    struct report report = {.store = fixture.store, .end_at_ms = UINT64_MAX};
    const struct search_plan plan = plan_of("url:http://" HOST "/bait or exact_domain:" HOST);
    struct link_requests found = {.read_max = 100};
    link_requests_find(&report, &plan, &found);
    CHECK_OK(report.status);
    CHECK_U64(found.pages + found.connections, 0);
    arena_release(&report.arena);
}

/* Without time for reading, only keys can give an exact count. */
static void check_count(const char *text, uint64_t expected)
{
    struct report report = {.store = fixture.store, .end_at_ms = UINT64_MAX};
    const struct search_plan plan = plan_of(text);
    check_row(text);
    const struct search_count found = search_count(&report, &plan, 0);
    CHECK_OK(report.status);
    CHECK(found.is_exact);
    CHECK_U64(found.count, expected);
}

static bool may_find(const char *text)
{
    const struct search_plan plan = plan_of(text);
    return search_select_may_find(fixture.store, &plan);
}

static void save(void)
{
    struct report report = {.store = fixture.store, .end_at_ms = UINT64_MAX};
    struct arena sets = {0};
    struct selection selection = report_selection_begin(&report, &sets, (struct period){0});
    selection_save(&selection,
                   (struct saved_lists){.sets = {selection_messages(&selection, NULL, 0)},
                                        .set_count = 1,
                                        .kinds = 1U << RECORD_KEY_USER,
                                        .thousand_size_max = UINT32_MAX});
    report_selection_end(&report, &selection);
    CHECK_OK(report.status);
}

static void test_requests(void **state)
{
    const uint64_t blocked = (REQUESTS + 4) / 5;
    struct command init = cluster_init_command();
    (void)state;
    fixture_open(&fixture);
    fixture.options.outbox_max = UINT64_MAX;
    fixture_reopen(&fixture);
    init.body.cluster_init.member.level = STORE_LEVEL;
    apply(init);
    apply((struct command){.type = COMMAND_INDEX_CONVERT,
                           .body.index_convert = {7, STORE_CONVERT_MAX}});
    apply((struct command){.type = COMMAND_INDEX_REKEY,
                           .body.index_rekey = {.steps = 1, .level = STORE_KEY_LEVEL_MAX}});
    for (unsigned first = 0; first < REQUESTS; first += BATCH) {
        put_batch(first, BATCH, make_request);
    }
    CHECK_OK(store_flush(fixture.store));
    check_bytes(REQUESTS);
    check_link();
    check_search_by_parameter();
    save();
    check_bytes(REQUESTS - SEGMENT_RECORDS);
    check_link();
    check_link_or_host();
    check_search_by_parameter();
    check_count("result:allowed", REQUESTS - blocked);
    check_count("result:blocked", blocked);
    check_count("class:web not result:allowed not result:blocked", 0);
    CHECK(may_find("domain:" HOST " class:web") && may_find("domain:no.example or user:user39"));
    CHECK(!may_find("domain:no.example") && !may_find("domain:" HOST " class:mail"));
    check_list_of_links();
    put_batch(REQUESTS, 250, make_with_many_keys);
    CHECK_OK(store_flush(fixture.store));
    for (char name[] = "domain:a.example"; name[strlen("domain:")] <= 'z';
         name[strlen("domain:")]++) {
        CHECK(!may_find(name));
    }
    fixture_close(&fixture);
    arena_release(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_requests)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
