/*
 * Syslog from the network: cutting streams, and the forms that appliances and relays send.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "syslog.h"

#include <string.h>

#include "mail_logs_line.h"
#include "scratch.h"

#define PEER "192.0.2.9"
#define NOW_MS UINT64_C(1583143200000) /* 2020-03-02T10:00:00Z */
#define STAMP " -/" PEER "/1583143200000: "

static const struct {
    const char *name;
    const char *message;
    const char *line;
} forms[] = {
    {"an appliance says no host", "<166>Mar  2 10:00:00 mail_logs: Info: MID 5 queued",
     "Mar  2 10:00:00 192.0.2.9" STAMP "mail_logs: Info: MID 5 queued\n"},
    {"with its host", "<166>Mar  2 10:00:00 esa1.example.com mail_logs: Info: MID 5 queued",
     "Mar  2 10:00:00 esa1.example.com" STAMP "mail_logs: Info: MID 5 queued\n"},
    {"two times", "<166>Mar  2 10:00:00 esa1 Mon Mar  2 10:00:00 2020 Info: MID 5 queued",
     "Mar  2 10:00:00 esa1" STAMP "Mon Mar  2 10:00:00 2020 Info: MID 5 queued\n"},
    {"two times, no host", "<166>Mar  2 10:00:00 Mon Mar  2 10:00:00 2020 Info: MID 5 queued",
     "Mar  2 10:00:00 192.0.2.9" STAMP "Mon Mar  2 10:00:00 2020 Info: MID 5 queued\n"},
    {"no time", "<166>mail_logs: Info: MID 5 queued",
     "2020-03-02T10:00:00.000Z 192.0.2.9" STAMP "mail_logs: Info: MID 5 queued\n"},
    {"no priority", "Mar  2 10:00:00 2001:db8::1 mail_logs: Info: MID 5 queued",
     "Mar  2 10:00:00 2001:db8::1" STAMP "mail_logs: Info: MID 5 queued\n"},
    {"CEF", "<134>Mar  2 10:00:00 CEF:0|Cisco|C390|14|X|Y|5|a=b",
     "Mar  2 10:00:00 192.0.2.9" STAMP "CEF:0|Cisco|C390|14|X|Y|5|a=b\n"},
    {"access log", "<134>Mar  2 10:00:00 1278096903.150 97 192.0.2.28 TCP_MISS/200 8187",
     "Mar  2 10:00:00 192.0.2.9" STAMP "1278096903.150 97 192.0.2.28 TCP_MISS/200 8187\n"},
    {"RFC 5424", "<166>1 2020-03-02T10:00:00.123+09:00 esa1 mail_logs 12 - - Info: MID 5 queued",
     "2020-03-02T10:00:00.123+09:00 esa1" STAMP "Info: MID 5 queued\n"},
    {"RFC 5424 with data", "<166>1 - - - - - [a b=\"]\\\"\"][c] \xEF\xBB\xBFInfo: MID 5 queued",
     "2020-03-02T10:00:00.000Z 192.0.2.9" STAMP "Info: MID 5 queued\n"},
    {"RFC 5424 cut in its data", "<166>1 - esa1 - - - [a b=\"c\\",
     "2020-03-02T10:00:00.000Z esa1" STAMP "\n"},
    {"a forged line", "<166>Mar  2 10:00:00 esa1 a: b\nMar  2 10:00:00 esa2 -: c\r\n",
     "Mar  2 10:00:00 esa1" STAMP "a: b Mar  2 10:00:00 esa2 -: c\n"},
    {"through Kiwi", "<166>Original Address=192.0.2.1 Mar  2 10:00:00 mail_logs: Info: MID 5",
     "Mar  2 10:00:00 192.0.2.1" STAMP "mail_logs: Info: MID 5\n"},
    {"no header at all", "<166>1 ", "2020-03-02T10:00:00.000Z 192.0.2.9" STAMP "\n"},
};

static void test_forms(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
        struct buffer out = {0};
        struct mail_frame frame;
        check_row(forms[i].name);
        syslog_write_line(slice_of(forms[i].message), PEER, NOW_MS, &out);
        CHECK_SLICE(buffer_slice(&out), slice_of(forms[i].line));
        /* A reader of the line finds the host again. */
        if (mail_frame_parse((struct slice){out.data, out.size - 1}, &frame)) {
            const char *begin = strchr(forms[i].line, ':') + 1;
            CHECK(frame.host.size > 0 &&
                  memmem(begin, strlen(begin), frame.host.data, frame.host.size));
        }
        buffer_release(&out);
    }
}

static void test_stamps(void **state)
{
    struct buffer out = {0};
    (void)state;
    syslog_write_line(slice_of("<22>Mar  2 10:00:00 esa1 -/192.0.2.1/5: text"), "2001:db8::1",
                      NOW_MS, &out);
    const struct syslog_stamp stamp = syslog_line_stamp(buffer_slice(&out));
    assert_string_equal(stamp.address, "2001:db8::1");
    assert_int_equal(stamp.arrival_ms, NOW_MS);
    assert_int_equal(stamp.size, strlen("/2001:db8::1/1583143200000"));
    assert_int_equal(syslog_line_stamp(slice_of("Mar  2 10:00:00 esa1 -: a -/192.0.2.1/5: b")).size,
                     0);
    buffer_release(&out);
}

static void on_message(void *context, struct slice message)
{
    struct buffer *all = context;
    buffer_append(all, message.data, message.size);
    buffer_append(all, "|", 1);
}

#define BYTES(text) ((struct slice){text, sizeof(text) - 1})

/* However the stream is cut into chunks. */
static void check_framing(struct slice stream, struct slice expected)
{
    for (size_t step = 1; step <= stream.size; step++) {
        struct syslog_reader reader = {0};
        struct buffer all = {0};
        for (size_t at = 0; at < stream.size; at += step) {
            size_t left = stream.size - at;
            struct slice chunk = {(const char *)stream.data + at, left < step ? left : step};
            syslog_read(&reader, chunk, &all, on_message);
        }
        syslog_finish(&reader, &all, on_message);
        CHECK_SLICE(buffer_slice(&all), expected);
        buffer_release(&all);
    }
}

static void test_framing(void **state)
{
    (void)state;
    check_framing(
        BYTES("<1>one\r\n8 <2>two\nx\n<3>three\n\n5 apples\n12 <4>four five6 <6>six<7>end"),
        BYTES("<1>one\r|<2>two\nx|<3>three|5 apples|<4>four five|<6>six|<7>end|"));
    check_framing(BYTES("<1>one\0<2>two\n\0<3>three\0\0<4>four\0"),
                  BYTES("<1>one|<2>two|<3>three|<4>four|"));
    check_framing(BYTES("<1>one\n\0<2>two\n\0"), BYTES("<1>one|<2>two|"));
    check_framing(BYTES("<1>one\n<2>two\0<3>forged\n"), BYTES("<1>one|<2>two\0<3>forged|"));
}

/* The size is no part of a message, even if the connection ends before the message does. */
static void test_broken_off(void **state)
{
    (void)state;
    struct syslog_reader reader = {0};
    struct buffer all = {0};
    syslog_read(&reader, slice_of("99 <1>one"), &all, on_message);
    syslog_finish(&reader, &all, on_message);
    CHECK_SLICE(buffer_slice(&all), slice_of("<1>one|"));
    buffer_release(&all);
}

static void check_long(const char *begin, const char *end)
{
    static char filler[1000];
    struct syslog_reader reader = {0};
    struct buffer all = {0};
    memset(filler, 'a', sizeof(filler));
    syslog_read(&reader, slice_of(begin), &all, on_message);
    for (size_t i = 0; i < 200; i++) {
        syslog_read(&reader, (struct slice){filler, sizeof(filler)}, &all, on_message);
        CHECK(reader.bytes.size <= SYSLOG_MESSAGE_SIZE_MAX + sizeof(filler));
    }
    syslog_read(&reader, slice_of(end), &all, on_message);
    syslog_finish(&reader, &all, on_message);
    CHECK_U64(reader.cuts, 1);
    CHECK_U64(all.size, SYSLOG_MESSAGE_SIZE_MAX + 1 + strlen("<2>next|"));
    CHECK(memcmp(all.data + all.size - 8, "<2>next|", 8) == 0);
    buffer_release(&all);
}

/* Nothing without an end takes more memory than one message. */
static void test_long_messages(void **state)
{
    (void)state;
    check_long("<1>", "\n<2>next\n");
    check_long("200003 <1>", "7 <2>next");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms),         cmocka_unit_test(test_stamps),
        cmocka_unit_test(test_framing),       cmocka_unit_test(test_broken_off),
        cmocka_unit_test(test_long_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
