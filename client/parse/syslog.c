/*
 * Syslog messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "syslog.h"

#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "mail_logs_line.h"
#include "text_scan.h"

#define COUNT_MAX 9999999U /* Bytes of a message, as a sender may say them. */
#define HOST_SIZE_MAX 255  /* RFC 5424, 6.2.4. */
#define BYTE_ORDER_MARK "\xEF\xBB\xBF"
#define KIWI_SENDER "Original Address="

/* --------------------------------------------------------------------------------------- framing */

/* The byte that ends the first message, or NULL. The first one found decides for the connection. */
static const char *find_end(struct syslog_reader *reader, struct slice bytes)
{
    const char *text = bytes.data;
    if (reader->ending == SYSLOG_ENDING_LINE_FEED) {
        return memchr(text, '\n', bytes.size);
    }
    for (size_t i = 0; i < bytes.size; i++) {
        if (text[i] == '\0') {
            reader->ending = SYSLOG_ENDING_NUL;
            return text + i;
        }
        if (text[i] == '\n') {
            reader->ending =
                reader->ending == SYSLOG_ENDING_NUL ? SYSLOG_ENDING_NUL : SYSLOG_ENDING_LINE_FEED;
            return text + i;
        }
    }
    return NULL;
}

/* Take off what belongs to a message that was too long, and NUL bytes between messages. */
static struct slice skip(struct syslog_reader *reader, struct slice bytes)
{
    size_t size = reader->skips < bytes.size ? (size_t)reader->skips : bytes.size;
    reader->skips -= size;
    bytes = slice_after(bytes, size);
    if (reader->skips_line && bytes.size > 0) {
        const char *end = find_end(reader, bytes);
        reader->skips_line = end == NULL;
        bytes = slice_after(bytes, end == NULL ? bytes.size
                                               : (size_t)(end + 1 - (const char *)bytes.data));
    }
    while (bytes.size > 0 && *(const char *)bytes.data == '\0') {
        bytes = slice_after(bytes, 1);
    }
    return bytes;
}

/* Take the first message off; false if it is not there whole. */
static bool take(struct syslog_reader *reader, struct slice *bytes, struct slice *message)
{
    struct slice text = *bytes;
    uint64_t count = 0;
    bool has_number = scan_number(&text, COUNT_MAX, &count);
    if (has_number && text.size < 2) {
        return false; /* What follows says whether it is a size. */
    }
    bool is_counted = has_number && slice_begins(text, " <");
    text = is_counted ? slice_after(text, 1) : *bytes;
    const char *end = is_counted ? NULL : find_end(reader, text);
    size_t size = is_counted    ? (size_t)count
                  : end != NULL ? (size_t)(end - (const char *)text.data)
                                : text.size + 1;
    bool is_long = size > SYSLOG_MESSAGE_SIZE_MAX && text.size >= SYSLOG_MESSAGE_SIZE_MAX;
    if (size > text.size && !is_long) {
        return false;
    }
    *message = (struct slice){.data = text.data, .size = is_long ? SYSLOG_MESSAGE_SIZE_MAX : size};
    *bytes = slice_after(text, message->size);
    if (is_long) {
        reader->cuts++;
        reader->skips = is_counted ? count - SYSLOG_MESSAGE_SIZE_MAX : 0;
    }
    reader->skips_line = !is_counted; /* At least the line end. */
    return true;
}

void syslog_read(struct syslog_reader *reader, struct slice chunk, void *context,
                 syslog_fn on_message)
{
    struct slice message;
    buffer_append(&reader->bytes, chunk.data, chunk.size);
    struct slice rest = skip(reader, buffer_slice(&reader->bytes));
    while (rest.size > 0 && take(reader, &rest, &message)) {
        if (message.size > 0) {
            on_message(context, message);
        }
        rest = skip(reader, rest);
    }
    if (rest.size == 0) {
        buffer_release(&reader->bytes); /* Most connections are idle most of the time. */
    } else {
        buffer_consume(&reader->bytes, reader->bytes.size - rest.size);
    }
}

void syslog_finish(struct syslog_reader *reader, void *context, syslog_fn on_message)
{
    struct slice rest = buffer_slice(&reader->bytes);
    struct slice text = rest;
    uint64_t count = 0;
    if (scan_number(&text, COUNT_MAX, &count) && slice_begins(text, " <")) {
        rest = slice_after(text, 1);
    }
    if (rest.size > 0) {
        on_message(context, rest);
    }
    syslog_release(reader);
}

void syslog_release(struct syslog_reader *reader)
{
    buffer_release(&reader->bytes);
}

/* -------------------------------------------------------------------------------------- messages */

bool syslog_is_host(struct slice word)
{
    const char *bytes = word.data;
    unsigned dots = 0;
    bool is_number = true;
    if (word.size == 0 || word.size > HOST_SIZE_MAX || bytes[word.size - 1] == ':' ||
        slice_begins(word, "CEF:")) {
        return false;
    }
    for (size_t i = 0; i < word.size; i++) {
        bool is_digit = bytes[i] >= '0' && bytes[i] <= '9';
        bool is_letter =
            (bytes[i] >= 'a' && bytes[i] <= 'z') || (bytes[i] >= 'A' && bytes[i] <= 'Z');
        bool is_mark = bytes[i] == '.' || bytes[i] == '-' || bytes[i] == '_' || bytes[i] == ':';
        if (!is_digit && !is_letter && !is_mark) {
            return false;
        }
        dots += bytes[i] == '.';
        is_number = is_number && (is_digit || bytes[i] == '.');
    }
    return !is_number || dots == 3;
}

bool syslog_is_priority(struct slice word)
{
    static const char *const facilities[] = {"mail", "user",     "daemon",
                                             "auth", "authpriv", "syslog"};
    static const char *const severities[] = {"info",  "notice", "warn",  "warning", "err",
                                             "debug", "crit",   "alert", "emerg"};
    const struct slice facility = slice_before_any(word, ".");
    bool has_facility = facility.size == strlen("local0") && slice_begins(facility, "local") &&
                        slice_ends_among(facility, "01234567");
    for (size_t i = 0; i < COUNT(facilities); i++) {
        has_facility |= slice_is(facility, facilities[i]);
    }
    for (size_t i = 0; has_facility && i < COUNT(severities); i++) {
        if (slice_is(slice_after(word, facility.size + 1), severities[i])) {
            return true;
        }
    }
    return false;
}

/* "Mail.Info", "Local4.Warning" */
static bool is_kiwi_priority(struct slice word)
{
    static const char *const severities[] = {"Info",  "Notice",   "Warning", "Error",
                                             "Debug", "Critical", "Alert",   "Emerg"};
    struct slice facility;
    if (word.size == 0 || *(const char *)word.data > 'Z' || !scan_until(&word, ".", &facility)) {
        return false;
    }
    for (size_t i = 0; i < COUNT(severities); i++) {
        if (slice_is(word, severities[i])) {
            return true;
        }
    }
    return false;
}

struct slice syslog_collected_host(struct slice front, struct slice host)
{
    struct slice before;
    struct slice sender;
    if (front.size == 0) {
        return host;
    }
    /* The host of an RFC 5424 header stands before `front`. */
    const bool is_kiwi =
        is_kiwi_priority(host) && (const char *)host.data >= (const char *)front.data;
    if (host.size > 0 && !is_kiwi) {
        return host;
    }
    if (is_kiwi) {
        front = scan_trim(slice_after(
            front, (size_t)((const char *)host.data - (const char *)front.data) + host.size));
    }
    return (is_kiwi || scan_until(&front, "->", &before)) && scan_word(&front, &sender) &&
                   syslog_is_host(sender)
               ? sender
               : (struct slice){0};
}

/* "[id name="value" ...]", any number of them, or "-": nobody here needs them. */
static void skip_structured(struct slice *rest)
{
    while (slice_begins(*rest, "[")) {
        const char *bytes = rest->data;
        bool is_quoted = false;
        size_t i = 1;
        while (i < rest->size && (is_quoted || bytes[i] != ']')) {
            is_quoted = is_quoted != (bytes[i] == '"');
            i += bytes[i] == '\\' ? 2 : 1;
        }
        *rest = slice_after(*rest, i < rest->size ? i + 1 : rest->size);
    }
    (void)slice_skip(rest, "-");
    (void)slice_skip(rest, " ");
    (void)slice_skip(rest, BYTE_ORDER_MARK);
}

/* "1 2026-03-02T10:00:00Z esa1 mail_logs - - - text"; "-" is nothing. False if a part is missing. */
static bool read_new_header(struct slice *rest, struct syslog_header *out)
{
    struct slice words[5] = {{0}};
    for (size_t i = 0; i < 5; i++) {
        (void)scan_word(rest, &words[i]);
    }
    bool is_whole = slice_begins(*rest, "[") || slice_begins(*rest, "- ");
    skip_structured(rest);
    struct slice at = words[0];
    struct mail_time time;
    out->time = mail_time_scan(&at, &time) && at.size == 0 ? words[0] : (struct slice){0};
    out->host = syslog_is_host(words[1]) && !slice_equal(words[1], slice_of("-"))
                    ? words[1]
                    : (struct slice){0};
    return is_whole;
}

/* Take "1 " and the rest of an RFC 5424 header off, if the text begins with one. */
static void skip_new_header(struct slice *rest, struct syslog_header *out)
{
    struct slice at = *rest;
    struct syslog_header header;
    if (!slice_skip(&at, "1 ")) {
        return;
    }
    *rest = at;
    if (read_new_header(&at, &header)) {
        *rest = at;
        out->time = header.time;
        out->host = header.host.size > 0 ? header.host : out->host;
    }
}

static bool scan_host_behind(struct slice *rest, const char *label, struct slice *out)
{
    struct slice at = *rest;
    struct slice host;
    if (!slice_skip_caseless(&at, label) || !scan_word(&at, &host) || !syslog_is_host(host)) {
        return false;
    }
    *rest = at;
    *out = host;
    return true;
}

static bool scan_priority(struct slice *rest)
{
    struct slice at = *rest;
    uint64_t priority = 0;
    if (!slice_skip(&at, "<") || !scan_number(&at, 191, &priority) || !slice_skip(&at, ">")) {
        return false;
    }
    *rest = at;
    return true;
}

bool syslog_scan_known_mark(struct slice *rest, struct syslog_header *out)
{
    *out = (struct syslog_header){{0}, {0}};
    if (scan_priority(rest) || scan_host_behind(rest, KIWI_SENDER, &out->host)) {
        skip_new_header(rest, out);
    } else if (!slice_skip(rest, BYTE_ORDER_MARK) && !slice_skip(rest, SYSLOG_NO_HOST " ") &&
               (slice_begins(*rest, "message: ") || !slice_skip(rest, "message:")) &&
               !scan_host_behind(rest, "host:", &out->host)) {
        return false;
    }
    scan_blanks(rest);
    return true;
}

/* "Mar  2 10:00:00 esa1 mail_logs: text", of which any part may be missing. */
static void read_old_header(struct slice *rest, struct syslog_header *out)
{
    struct slice at = *rest;
    struct slice word;
    struct mail_time time;
    if (mail_time_scan(&at, &time)) {
        out->time = scan_trim((struct slice){.data = rest->data, .size = rest->size - at.size});
        *rest = at;
    }
    if (!slice_begins_caseless(at, KIWI_SENDER) && !mail_time_scan(&at, &time) &&
        scan_word(&at, &word) && syslog_is_host(word)) {
        out->host = word;
        *rest = at;
    }
}

/* Line ends and the like would end the line, or begin another one. */
static void append_text(struct buffer *out, struct slice text)
{
    size_t before = out->size;
    buffer_append(out, text.data, text.size);
    for (size_t i = before; i < out->size; i++) {
        char *byte = (char *)out->data + i;
        if (*byte == '\n' || *byte == '\r' || *byte == '\0') {
            *byte = ' ';
        }
    }
}

struct slice syslog_line_host(struct slice line)
{
    struct mail_time time;
    struct slice host;
    bool found = mail_time_scan(&line, &time) && scan_word(&line, &host) &&
                 (slice_begins(line, "-:") || slice_begins(line, "-/"));
    return found ? host : (struct slice){0};
}

static void replace_bytes(char *text, size_t size, char from, char to)
{
    for (size_t i = 0; i < size; i++) {
        if (text[i] == from) {
            text[i] = to;
        }
    }
}

/* No time or host has ": " or " -/", so nothing that a sender has written is taken for the stamp. */
struct syslog_stamp syslog_line_stamp(struct slice line)
{
    struct syslog_stamp stamp = {0};
    struct slice front;
    struct slice skipped;
    struct slice address;
    if (!scan_until(&line, ": ", &front) || !scan_until(&front, " -/", &skipped)) {
        return stamp;
    }
    stamp.size = front.size + 1;
    if (!scan_until(&front, "/", &address) ||
        !slice_to_text(address, stamp.address, sizeof stamp.address) ||
        !scan_number(&front, INT64_MAX, &stamp.arrival_ms)) {
        return (struct syslog_stamp){0};
    }
    replace_bytes(stamp.address, address.size, '_', ':');
    return stamp;
}

struct syslog_header syslog_scan_header(struct slice *message)
{
    struct syslog_header header = {{0}, {0}};
    struct slice rest = *message;
    struct slice sender = {0};
    (void)scan_priority(&rest);
    scan_blanks(&rest);
    (void)scan_host_behind(&rest, KIWI_SENDER, &sender);
    if (slice_skip(&rest, "1 ")) {
        (void)read_new_header(&rest, &header);
    } else {
        read_old_header(&rest, &header);
    }
    header.host = header.host.size > 0 ? header.host : sender;
    *message = rest;
    return header;
}

void syslog_write_line(struct slice message, const char *peer, uint64_t now_ms, struct buffer *out)
{
    char now[CLOCK_TEXT_SIZE];
    const char *bytes = message.data;
    while (message.size > 0 && memchr("\r\n", bytes[message.size - 1], 3) != NULL) {
        message.size--;
    }
    struct slice rest = message;
    const struct syslog_header header = syslog_scan_header(&rest);
    struct slice time = header.time.size > 0 ? header.time : slice_of(clock_format(now_ms, now));
    struct slice host = header.host.size > 0 ? header.host : slice_of(peer);
    append_text(out, time);
    buffer_append(out, " ", 1);
    append_text(out, host);
    const size_t stamp_begin = out->size;
    buffer_print(out, " -/%.*s/%llu", (int)strcspn(peer, "%"), peer, (unsigned long long)now_ms);
    replace_bytes((char *)out->data + stamp_begin, out->size - stamp_begin, ':', '_');
    buffer_append(out, ": ", 2);
    append_text(out, scan_trim(rest));
    buffer_append(out, "\n", 1);
}
