/*
 * Syslog from the wire to records: whatever else arrives on the port, an appliance's lines are read.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "input.h"
#include "mail_logs_harness.h"
#include "syslog.h"

#define TIME "Mar  2 10:00:00 "
#define REAL "<13>" TIME "real log: Info: "
#define REQUEST "1583143200.123 9 192.0.2.7 TCP_MISS/200 5 GET http://a.example/ - DIRECT/a -"
#define W3C "1583143200.123 http://a.example/"
#define START "Start MID 1 ICID 1"
#define VERSION "Version: 13.0.0-392 SN: OTHER"
#define EVENT "CEF:0|Cisco|C1|15|ESA_CONSOLIDATED_LOG_EVENT|Event|5|ESAMID=5"

static const struct row {
    const char *name;
    const char *good;
    const char *stray;
    const char *crowd; /* If set, `stray` comes from many hosts whose names begin with this. */
    const char *direction;
    enum input_format format;
    bool is_bare; /* --serial names no host. */
} rows[] = {
    {"port scan", REAL REQUEST, "GET / HTTP/1.0", .format = INPUT_ACCESS, .is_bare = true},
    {"comment", REAL REQUEST, "# hello", "h", .format = INPUT_ACCESS, .is_bare = true},
    {"another program", REAL START, "hello", "h", .is_bare = true},
    {"a named host first", REAL START, TIME "second log: Info: hello", .is_bare = true},
    {"crowd of texts", REAL REQUEST, "hello", "h", .format = INPUT_ACCESS},
    {"crowd of proxies", REAL REQUEST, "#System: 192.0.2.1 - a", "h", .format = INPUT_ACCESS},
    {"crowd of messages", REAL START, START, .crowd = "h"},
    {"crowd of headers", REAL START, VERSION, .crowd = "h"},
    {"crowd of aliases", REAL START, VERSION, .crowd = "second.h"},
    {"useless fields", REAL W3C, REAL "#Fields: x", .format = INPUT_ACCESS},
    {"wrong fields", REAL W3C, REAL "#Fields: cs-url timestamp", .format = INPUT_ACCESS},
    {"event without a serial", REAL EVENT, "", .format = INPUT_CEF},
    {"blank after the priority", "<13> " TIME "real amp: Mon Mar  2 10:00:00 2020 Info: " START,
     .stray = ""},
    {"refused connection", REAL "ICID 7 REJECT SG BLOCKED match sbrs[-10:-3] SBRS -9.0", "",
     .direction = "incoming"},
};
#define ROW_COUNT (sizeof rows / sizeof rows[0])

static void receive(struct input *input, struct slice message)
{
    struct buffer line = {0};
    syslog_write_line(message, "192.0.2.9", UINT64_C(1583143200000), &line);
    CHECK_OK(input_read(input, buffer_slice(&line)));
    buffer_release(&line);
}

static struct input *start(const struct row *row, struct slice saved, struct harness *harness)
{
    static const struct mail_serial serials[] = {{{"second", 6}, {"S2", 2}},
                                                 {{"real", 4}, {"S1", 2}}};
    const struct mail_logs_options options = {.serial = row->is_bare ? "S1" : NULL,
                                              .serials = serials,
                                              .serial_count = row->is_bare ? 1 : 2,
                                              .year = 2020,
                                              .columns = "eu",
                                              .is_open = true};
    struct input *input = NULL;
    CHECK_OK(input_create(&(struct input_start){.format = row->format, .saved = saved}, &options,
                          harness, harness_on_record, &input));
    return input;
}

static void check_heard(const struct row *row, struct input *input, struct harness *harness)
{
    size_t before = harness->count;
    receive(input, slice_of(row->good));
    CHECK_OK(input_finish(input));
    input_destroy(input);
    CHECK_U64(harness->count, before + 1);
    const struct message_record *record = &harness->records[before].record;
    CHECK_SLICE(record->serial, slice_of("S1"));
    CHECK(row->direction == NULL || slice_equal(record->direction, slice_of(row->direction)));
}

static void test_row(void **state)
{
    const struct row *row = *state;
    struct harness *harness = harness_create();
    struct input *input = start(row, slice_of(""), harness);
    struct buffer bytes = {0};
    uint64_t position = 0;
    if (row->crowd == NULL) {
        receive(input, slice_of(row->stray));
    }
    for (unsigned i = 0; row->crowd != NULL && i <= MAIL_APPLIANCES_MAX; i++) {
        CHECK(buffer_try_print(&bytes, TIME "%s%u log: Info: %s", row->crowd, i, row->stray));
        receive(input, buffer_slice(&bytes));
        buffer_clear(&bytes);
    }
    CHECK_OK(input_checkpoint(input, UINT64_MAX, &position, &bytes));
    check_heard(row, input, harness);
    check_heard(row, start(row, buffer_slice(&bytes), harness), harness); /* After a restart. */
    buffer_release(&bytes);
    harness_destroy(harness);
}

int main(void)
{
    struct row states[ROW_COUNT];
    struct CMUnitTest tests[ROW_COUNT];
    for (size_t i = 0; i < ROW_COUNT; i++) {
        states[i] = rows[i];
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = test_row, .initial_state = &states[i]};
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
