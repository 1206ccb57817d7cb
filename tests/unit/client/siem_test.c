/*
 * Exports: decoding them in chunks of any size, completing their lines, and sorting those in runs of any size.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "base/array.h"
#include "scratch.h"
#include "siem_csv.h"
#include "siem_json.h"
#include "siem_sort.h"

static struct status print_row(void *context, const struct siem_row *row)
{
    CHECK(buffer_try_append(context, row->line.data, row->line.size) &&
          buffer_try_append(context, "|", 1) &&
          buffer_try_append(context, row->time.data, row->time.size) &&
          buffer_try_append(context, "|", 1) &&
          buffer_try_append(context, row->host.data, row->host.size) &&
          buffer_try_append(context, ";", 1));
    return OK;
}

/* Returns the number of damaged rows. Any text counts as a line in the column "log" of JSON, and "_raw" of CSV. */
static uint64_t decode(struct slice text, size_t chunk_size, struct buffer *out)
{
    const struct siem_column usual =
        siem_column_of(slice_of(siem_json_begins(text) ? "log" : "_raw"));
    struct siem_rows rows = {.on_row = print_row, .context = out, .usual_hash = usual.hash};
    struct siem_json json = {.rows = &rows};
    struct siem_csv csv = {.rows = &rows};
    CHECK(siem_json_begins(text) || siem_csv_find_header(text, &csv));
    for (size_t at = 0; at < text.size; at += chunk_size) {
        const struct slice chunk = {(const char *)text.data + at,
                                    text.size - at < chunk_size ? text.size - at : chunk_size};
        if (siem_json_begins(text)) {
            siem_json_read(&json, chunk);
        } else {
            siem_csv_read(&csv, chunk);
        }
    }
    siem_json_finish(&json);
    siem_csv_finish(&csv);
    siem_rows_release(&rows);
    CHECK_OK(rows.status);
    return rows.damaged;
}

static void test_decoding(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *rows;
        uint64_t damaged;
    } cases[] = {
        {"{\"log\":\"\\u003ca\\u003e \\\"\\\\\\/ \\ud83d\\ude00 \\ud83d. \xE9\"}",
         "<a> \"\\/ \xF0\x9F\x98\x80 \xEF\xBF\xBD. \xE9||;", 0},
        {"{\"message\":\"b\",\"x\":\"ICID 7 close\",\"log\":\"d\",\"_time\":1.5e9,\"host\":null}",
         "ICID 7 close|1.5e9|;", 0},
        {"{\"_raw\":\"ICID 7 close\",\"source\":\"udp:514\"}{\"m\":\"ICID 8 "
         "close\",\"source\":\"esa1\"}",
         "ICID 7 close||;ICID 8 close||esa1;", 0},
        {"{\"data\":{\"log\":\"no\"},\"x\":[{\"_raw\":\"no\"},[],{}],\"log\":\"a\"}", "a||;", 0},
        {"{\"host\":\"h\",\"results\":[{\"log\":\"a\"},{\"log\":\"b\",\"host\":\"i\"}],\"log\":"
         "\"ok\"}",
         "a||h;b||i;", 0},
        {"{\"id\":1748944800,\"log\":\"a\"}", "a||;", 0},
        {"\xEF\xBB\xBF[ {\"log\":[97, 98]} ]\r\n", "ab||;", 0},
        {"{\"log\":\"a\"]\n{\"log\":\"\\q\"}\nnoise "
         "{\"log\":\"no\"}\n{\"log\":\"b\"}\n{\"log\":\"c\"",
         "b||;", 4},
        {"[{\"log\":\"a\"},{\"log\":\"b", "a||;", 1},
        {"host,_raw\r\nh,\"a,\"\"b\"\"\r\nc\"\r\n\r\nhost,_raw\r\nh,d \"e\"",
         "a,\"b\"\r\nc||h;d \"e\"||h;", 0},
        {"host, _raw\n  \n h , \"a, b\" \n", "a, b||h;", 0},
        {"host,_raw\nh,a b\n\xEF\xBB\xBF\"_raw\",type,host\nc d,log,i\n", "a b||h;c d||i;", 0},
        {"_raw\na, b\n", "a, b||;", 0},
        {"_raw|host\na|h||\nb\nc|h|x\n\"d\\\"e\"|h\n\"f", "a||h;", 4},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        check_row(cases[i].text);
        for (size_t chunk_size = 1; chunk_size <= strlen(cases[i].text); chunk_size++) {
            struct buffer rows = {0};
            CHECK_U64(decode(slice_of(cases[i].text), chunk_size, &rows), cases[i].damaged);
            CHECK_SLICE(buffer_slice(&rows), slice_of(cases[i].rows));
            buffer_release(&rows);
        }
    }
}

static void test_limits(void **state)
{
    (void)state;
    struct buffer text = {0};
    struct buffer rows = {0};
    CHECK(buffer_try_print(&text, "{\"log\":\"%*s\"}\n{\"a\":", (int)SIEM_VALUE_SIZE_MAX + 1, "x"));
    for (size_t i = 0; i < SIEM_JSON_DEPTH_MAX; i++) {
        CHECK(buffer_try_append(&text, "[", 1));
    }
    CHECK(buffer_try_print(&text, "\n{\"%*s\":\"%*s\",\"log\":\"a\"}", SIEM_JSON_PATH_SIZE_MAX + 1,
                           "log", (int)SIEM_VALUE_SIZE_MAX + 1, "x"));
    CHECK_U64(decode(buffer_slice(&text), 4096, &rows), 2);
    CHECK_SLICE(buffer_slice(&rows), slice_of("a||;"));
    buffer_release(&text);
    buffer_release(&rows);
}

static struct status print_line(void *context, const struct siem_line *line)
{
    CHECK(buffer_try_append(context, line->text.data, line->text.size));
    return OK;
}

static const struct {
    const char *line;
    const char *time;
    const char *completed;
} completions[] = {
    {"Info: ICID 7 close", "1748944800", "2025-06-03T10:00:00.000-00:00 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "1748944800250",
     "2025-06-03T10:00:00.250-00:00 h -: Info: ICID 7 close"},
    {"ICID 7 close", "1748944800250000000",
     "2025-06-03T10:00:00.250-00:00 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "2025-06-03 06:30:00 -0330",
     "2025-06-03T06:30:00.000-03:30 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "Jun 3, 2025 @ 10:00:00.250",
     "2025-06-03T10:00:00.250 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "2025-06-03 10:00:00 PM",
     "2025-06-03T22:00:00.000 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "6/13/2025, 12:00:01.250 AM",
     "2025-06-13T00:00:01.250 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "13/6/2025 12:00:01 pm",
     "2025-06-13T12:00:01.000 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "03.06.2025 10:00:00",
     "2025-06-03T10:00:00.000 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "Jun 3, 2025, 1:00:00 PM",
     "2025-06-03T13:00:00.000 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "6/3/2025 10:00:00", "h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "13/6/25 10:00:00", "h -: Info: ICID 7 close"},
    {"Mon Jun  2 09:00:00 2025 Info: ICID 7 close", "1748944800",
     "2025-06-02T09:00:00.000 h -: Info: ICID 7 close"},
    {"<22>Dec 31 23:59:59 esa1 log: Info: ICID 7 close", "2021-01-01T04:59:59Z",
     "2020-12-31T23:59:59.000 esa1 -: Info: ICID 7 close"},
    {"Dec 31 23:59:59 log: Info: ICID 7 close", "", "Dec 31 23:59:59 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "2025-06-03 12:00:00.000 CEST",
     "2025-06-03T12:00:00.000+02:00 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "2025-06-03 12:00:00 GMT-03:30",
     "2025-06-03T12:00:00.000-03:30 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "2025-06-03 12:00:00+02",
     "2025-06-03T12:00:00.000+02:00 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "2025-06-03 12:00:00 CST",
     "2025-06-03T12:00:00.000 h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "1.74894E+09", "h -: Info: ICID 7 close"},
    {"Info: ICID 7 close", "6/3/2025 10:00", "h -: Info: ICID 7 close"},
    {"Dec  1 10:00:00 Info: ICID 7 close", "1/12/2021 10:00",
     "2021-12-01T10:00:00.000 h -: Info: ICID 7 close"},
    {"Dec  1 10:00:00 Info: ICID 7 close", "12/1/2021 10:00 AM",
     "2021-12-01T10:00:00.000 h -: Info: ICID 7 close"},
    {"Jan  1 00:30:00 Info: ICID 7 close", "31.12.2020 23:30",
     "2021-01-01T00:30:00.000 h -: Info: ICID 7 close"},
    {"Dec 31 23:30:00 Info: ICID 7 close", "2021-01-01",
     "2020-12-31T23:30:00.000 h -: Info: ICID 7 close"},
    {"Feb  3 10:00:00 Info: ICID 7 close", "2021-12-20T10:00:00Z",
     "2021-02-03T10:00:00.000 h -: Info: ICID 7 close"},
    {"0|Cisco|C1", "1748944800", "2025-06-03T10:00:00.000-00:00 h -: 0|Cisco|C1"},
};

static void test_completing(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(completions); i++) {
        const struct siem_row row = {.line = slice_of(completions[i].line),
                                     .time = slice_of(completions[i].time),
                                     .host = slice_of("h")};
        struct buffer room = {0};
        struct buffer line = {0};
        check_row(completions[i].completed);
        CHECK_OK(siem_line_split(&row, &room, &line, print_line));
        CHECK_SLICE(buffer_slice(&line), slice_of(completions[i].completed));
        buffer_release(&room);
        buffer_release(&line);
    }
}

/* Line `number` of a log with three lines a second. The column is the time of an import, in another order. */
static void add_numbered(struct siem_sort *sort, unsigned number)
{
    static const enum mail_event_kind kinds[] = {MAIL_START, MAIL_SUBJECT, MAIL_FINISHED};
    char text[24];
    (void)decimal_write(number, text);
    const struct siem_line line = {
        .text = slice_of(text),
        .what.event = {.kind = kinds[number % 3], .mid = 1 + number / 3, .has_mid = true},
        .own_us = (UINT64_C(1748944800) + number / 3) * 1000000,
        .column_us = (UINT64_C(1750000000) + number / 3 * 7919 % 1000) * 1000000,
    };
    CHECK_OK(siem_sort_add(sort, &line));
}

static void test_sorting(void **state)
{
    (void)state;
    enum { LINES = 3000 };
    static const size_t run_sizes[] = {5000, 20000, SIEM_SORT_RUN_SIZE};
    /* Forward, backward, and shuffled: each is prime to LINES. */
    static const unsigned steps[] = {1, LINES - 1, 1001};
    struct buffer expected = {0};
    for (unsigned number = 0; number < LINES; number++) {
        CHECK(buffer_try_print(&expected, "%u\n", number));
    }
    for (size_t i = 0; i < COUNT(run_sizes) * COUNT(steps); i++) {
        struct siem_sort *sort = siem_sort_create(run_sizes[i % COUNT(run_sizes)]);
        struct log_scratch out = {0};
        const unsigned step = steps[i / COUNT(run_sizes)];
        char *text = malloc(expected.size);
        for (unsigned row = 0; row < LINES; row++) {
            add_numbered(sort, (row * step + (step == 1 ? 0 : step)) % LINES);
        }
        CHECK_OK(siem_sort_write(sort, &out));
        CHECK_OK(log_scratch_flush(&out));
        CHECK_U64(out.size, expected.size);
        CHECK_OK(log_scratch_read(&out, 0, text, expected.size));
        CHECK_SLICE(((struct slice){text, expected.size}), buffer_slice(&expected));
        free(text);
        log_scratch_release(&out);
        siem_sort_destroy(sort);
    }
    buffer_release(&expected);
}

static void test_a_header_is_judged_by_its_first_rows(void **state)
{
    (void)state;
    static const struct {
        const char *other_row;
        unsigned count;
        bool is_export;
    } cases[] = {
        {"1,noise\n", 199, true},
        {"1,noise\n", 200, false},
        {" 1,\"a row of\n\nthree lines\"\r\n", 199, true},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct buffer text = {0};
        CHECK(buffer_try_print(&text, "number,payload\n"));
        for (unsigned row = 0; row < cases[i].count; row++) {
            CHECK(buffer_try_print(&text, "%s", cases[i].other_row));
        }
        CHECK(buffer_try_print(&text, "2,Tue Jun  3 10:00:00 2025 Info: ICID 7 close\n"));
        struct siem_csv csv = {0};
        CHECK_U64(siem_csv_find_header(buffer_slice(&text), &csv), cases[i].is_export);
        buffer_release(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_decoding), cmocka_unit_test(test_limits),
        cmocka_unit_test(test_completing), cmocka_unit_test(test_sorting),
        cmocka_unit_test(test_a_header_is_judged_by_its_first_rows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
