/*
 * Picking values out of IMAP's responses, and encoding the names of folders.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "imap_text.h"

#include <stdlib.h>
#include <time.h>

#include "base/array.h"

#define PREFIX_SIZE_MAX 128

struct slice imap_text_after(struct slice responses, const char *word)
{
    while (responses.size > 0 && !slice_skip_caseless(&responses, word)) {
        responses = slice_after(responses, 1);
    }
    return slice_before_any(responses, "\r\n");
}

uint64_t imap_text_number(struct slice responses, const char *word)
{
    struct slice rest = imap_text_after(responses, word);
    uint64_t number = 0;
    return scan_number(&rest, UINT64_MAX, &number) ? number : 0;
}

uint64_t imap_text_exists(struct slice responses)
{
    uint64_t count = 0;
    while (responses.size > 0) {
        struct slice line = slice_take_until(&responses, "\n");
        uint64_t number = 0;
        if (slice_skip(&line, "* ") && scan_number(&line, UINT32_MAX, &number) &&
            slice_begins_caseless(line, " EXISTS")) {
            count = number;
        }
    }
    return count;
}

uint64_t imap_text_arrival_ms(struct slice responses)
{
    char text[sizeof "17-Jul-1996 02:44:25 -0700"];
    struct tm parts = {0};
    if (!slice_to_text(slice_before_any(imap_text_after(responses, "INTERNALDATE \""), "\""), text,
                       sizeof text) ||
        strptime(text, "%d-%b-%Y %H:%M:%S %z", &parts) == NULL) {
        return 0;
    }
    const long offset_s = parts.tm_gmtoff;
    const time_t at_s = timegm(&parts) - offset_s;
    return at_s > 0 ? (uint64_t)at_s * 1000 : 0;
}

bool imap_text_has_capability(struct slice responses, const char *name)
{
    bool found = false;
    for (struct slice rest = imap_text_after(responses, "* CAPABILITY ");
         rest.size > 0 && !found;) {
        found = slice_is_caseless(slice_take_until(&rest, " "), name);
    }
    return found;
}

size_t imap_text_uids(struct slice responses, uint64_t *out, size_t count_max)
{
    struct slice rest = imap_text_after(responses, "* SEARCH");
    size_t count = 0;
    while (count < count_max && slice_skip(&rest, " ") &&
           scan_number(&rest, UINT32_MAX, &out[count])) {
        count++;
    }
    qsort(out, count, sizeof *out, numbers_order);
    return count;
}

/* ---- Refusals ---- */

static bool is_passing_refusal(struct slice line)
{
    /* RFC 5530's two codes, and the words that users of Exchange Online, Gmail and Yahoo have published. [LIMIT] and
     * [SERVERBUG] are not among them, because a server may answer so for one message for ever. */
    static const char *const marks[] = {"[UNAVAILABLE]",
                                        "[INUSE]",
                                        "Request is throttled",
                                        "Server Unavailable",
                                        "[THROTTLED]",
                                        "Rate limit hit",
                                        "Too many simultaneous connections",
                                        "exceeded command or bandwidth limits"};
    const bool is_tagged = !slice_is(slice_take_until(&line, " "), "*");
    const struct slice result = slice_take_until(&line, " ");
    const bool refuses = is_tagged
                             ? slice_is_caseless(result, "NO") || slice_is_caseless(result, "BAD")
                             : slice_is_caseless(result, "BYE");
    bool passes = false;
    for (size_t i = 0; refuses && !passes && i < COUNT(marks); i++) {
        passes = slice_has_caseless(line, marks[i]);
    }
    return passes;
}

/* The refusal need not be the last line, because libcurl logs out after a failure. libcurl keeps only the literal of
 * the first FETCH response out of the responses. What follows a later literal is a message, which anybody can write. */
bool imap_text_is_busy(struct slice responses, uint64_t *backoff_ms)
{
    bool has_fetch = false;
    while (responses.size > 0) {
        const struct slice line = slice_strip(slice_take_until(&responses, "\n"), "", "\r");
        if (is_passing_refusal(line)) {
            *backoff_ms = imap_text_number(line, "Backoff Time: ");
            return true;
        }
        if (has_fetch && slice_ends(line, "}")) {
            break;
        }
        has_fetch = has_fetch || slice_has_caseless(line, " FETCH ");
    }
    return false;
}

/* ---- Folders ---- */

bool imap_text_is_plain(struct slice text)
{
    bool is_plain = slice_is_text(text);
    for (size_t i = 0; i < text.size && is_plain; i++) {
        const unsigned char byte = ((const unsigned char *)text.data)[i];
        is_plain = byte >= ' ' && !byte_is_among((char)byte, "\"\\\x7f");
    }
    return is_plain;
}

static bool begins_outside_ascii(struct slice text)
{
    return text.size > 0 && *(const unsigned char *)text.data >= 0x80;
}

/* Move past one character of well-formed UTF-8 outside ASCII, and return its code point. */
static uint32_t take_character(struct slice *rest)
{
    const unsigned char *bytes = rest->data;
    const size_t size = 2U + (bytes[0] >= 0xE0) + (bytes[0] >= 0xF0);
    uint32_t point = bytes[0] & (0x7FU >> size);
    for (size_t i = 1; i < size; i++) {
        point = point << 6U | (bytes[i] & 0x3FU);
    }
    *rest = slice_after(*rest, size);
    return point;
}

/* Characters outside ASCII are UTF-16 in a Base64 that has "," for "/", between "&" and "-". */
static void append_shifted(struct buffer *out, struct slice *rest)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+,";
    uint64_t bits = 0;
    unsigned count = 0;
    buffer_append(out, "&", 1);
    while (begins_outside_ascii(*rest)) {
        uint32_t units = take_character(rest);
        unsigned width = 16;
        if (units > 0xFFFF) {
            units = 0xD800DC00U | ((units - 0x10000U) >> 10U) << 16U | (units & 0x3FFU);
            width = 32;
        }
        bits = (bits & 0x3FU) << width | units;
        for (count += width; count >= 6; count -= 6) {
            buffer_append(out, &digits[bits >> (count - 6) & 0x3FU], 1);
        }
    }
    if (count > 0) {
        buffer_append(out, &digits[bits << (6 - count) & 0x3FU], 1);
    }
    buffer_append(out, "-", 1);
}

const char *imap_text_folder(struct arena *arena, struct slice responses, struct slice name)
{
    const struct slice prefix =
        slice_before_any(imap_text_after(responses, "* NAMESPACE ((\""), "\"");
    struct buffer text = {0};
    if (slice_is_caseless(name, "INBOX")) {
        return "INBOX";
    }
    if (prefix.size <= PREFIX_SIZE_MAX && imap_text_is_plain(prefix) &&
        !slice_equal_caseless(slice_cut(name, prefix.size), prefix)) {
        buffer_append(&text, prefix.data, prefix.size);
    }
    while (name.size > 0) {
        if (begins_outside_ascii(name)) {
            append_shifted(&text, &name);
        } else if (slice_skip(&name, "&")) {
            buffer_append(&text, "&-", 2);
        } else {
            buffer_append(&text, name.data, 1);
            name = slice_after(name, 1);
        }
    }
    const char *folder = arena_copy(arena, buffer_slice(&text)).data;
    buffer_release(&text);
    return folder;
}
