/*
 * Taking a CEF line apart.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cef_line.h"

#include <string.h>

#include "base/array.h"
#include "text_scan.h"

#define CLASS "|ESA_CONSOLIDATED_LOG_EVENT|"

/* An address without a whole domain may be real, as "root@localhost" is. Near the usual limit of 1,024 bytes it is not. */
#define ADDRESS_CUT_SIZE_MIN 900U

/* Names beside those that begin with "ESA". */
static const char *const keys[] = {
    "act",
    "cfp1",
    "cfp1Label",
    "cs1",
    "cs1Label",
    "cs2",
    "cs2Label",
    "cs3",
    "cs3Label",
    "cs4",
    "cs4Label",
    "cs5",
    "cs5Label",
    "cs6",
    "cs6Label",
    "deviceDirection",
    "deviceExternalId",
    "deviceInboundInterface",
    "deviceOutboundInterface",
    "duser",
    "dvc",
    "dvchost",
    "end",
    "endTime",
    "msg",
    "shost",
    "sourceAddress",
    "sourceHostName",
    "src",
    "start",
    "startTime",
    "suser",
};

static bool is_letter_or_digit(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

static bool is_key(struct slice word)
{
    const char *bytes = word.data;
    if (word.size > 4 && memcmp(bytes, "ESA", 3) == 0 && bytes[3] >= 'A' && bytes[3] <= 'Z') {
        return true;
    }
#pragma GCC unroll 64 /* The compiler then compares with constants. */
    for (size_t i = 0; i < COUNT(keys); i++) {
        if (slice_is(word, keys[i])) {
            return true;
        }
    }
    return false;
}

/* The key that ends at the equals sign `at`; empty if none does. */
static struct slice key_before(struct slice text, const char *at)
{
    const char *begin = at;
    const char *first = text.data;
    while (begin > first && is_letter_or_digit(begin[-1])) {
        begin--;
    }
    struct slice key = {.data = begin, .size = (size_t)(at - begin)};
    return (begin == first || begin[-1] == ' ') && is_key(key) ? key : (struct slice){0};
}

/* The next "key=" in the text; NULL if there is none. Points to the equals sign. */
static const char *next_key(struct slice text, size_t from, struct slice *key)
{
    const char *bytes = text.data;
    const char *at = from < text.size ? memchr(bytes + from, '=', text.size - from) : NULL;
    while (at != NULL) {
        *key = key_before(text, at);
        if (key->size > 0) {
            return at;
        }
        size_t next = (size_t)(at + 1 - bytes);
        at = memchr(bytes + next, '=', text.size - next);
    }
    return NULL;
}

/* The slot that has a key, or the free one where it belongs. No key is shorter than three letters. */
static size_t slot_of(const struct cef_line *line, struct slice key)
{
    const unsigned char *bytes = key.data;
    size_t slot = key.size;
    slot = ((slot * 31 + bytes[key.size / 3]) * 31 + bytes[2]) * 31 + bytes[key.size - 1];
    for (slot %= CEF_SLOTS; line->slots[slot] != 0; slot = (slot + 1) % CEF_SLOTS) {
        if (slice_equal(line->fields[line->slots[slot] - 1].key, key)) {
            break;
        }
    }
    return slot;
}

/* Past a quoted text, whose first byte is its quote. */
static size_t skip_quoted(struct slice text, size_t at)
{
    const char *bytes = text.data;
    char quote = bytes[at];
    at++;
    while (at < text.size && bytes[at] != quote) {
        at += bytes[at] == '\\' ? 2 : 1;
    }
    return at < text.size ? at + 1 : text.size;
}

/* Past a value: to the comma or brace that ends it on its own level. */
static size_t skip_value(struct slice text, size_t at)
{
    const char *bytes = text.data;
    size_t depth = 0;
    while (at < text.size) {
        char c = bytes[at];
        if (c == '\'' || c == '"') {
            at = skip_quoted(text, at);
            continue;
        }
        if (depth == 0 && (c == ',' || c == '}')) {
            return at;
        }
        depth += c == '{' || c == '[';
        depth -= c == '}' || c == ']';
        at++;
    }
    return at;
}

static bool is_closed_at(struct slice text, size_t at, size_t end)
{
    const char *bytes = text.data;
    return end > at + 1 && bytes[end - 1] == bytes[at];
}

static bool is_table(struct slice key)
{
    return slice_is(key, "ESAAttachmentDetails") || slice_is(key, "ESAURLDetails") ||
           slice_is(key, "ESALogHeaders") || slice_is(key, "ESASPFVerdict") ||
           slice_is(key, "ESAMARAction");
}

/*
 * As cef_line.enclosed_size, of the value at `from`. Not all releases escape equals signs, so a subject or a file's name
 * may hold what looks like a field. Only the appliance's own quotes and braces count: in other fields a sender could
 * open one to hide what follows.
 */
static size_t measure_enclosed(struct slice text, struct slice key, size_t from)
{
    const char *bytes = text.data;
    struct slice value = {.data = bytes + from, .size = text.size - from};
    if ((slice_begins(value, "'") || slice_begins(value, "\"")) &&
        (slice_is(key, "msg") || slice_is(key, "cs4"))) {
        const size_t end = skip_quoted(text, from);
        if (!is_closed_at(text, from, end)) {
            return SIZE_MAX;
        }
        return end == text.size || bytes[end] == ' ' ? end - from : 0;
    }
    if (!slice_begins(value, "{") || !is_table(key)) {
        return 0;
    }
    size_t at = from;
    do {
        at = skip_value(text, at + 1);
    } while (at < text.size && bytes[at] == ',');
    return at < text.size ? at + 1 - from : SIZE_MAX;
}

/* Where to look for the next key. Fields may follow a table that was cut, but an open quote takes the rest. */
static size_t skip_enclosed(struct slice text, size_t from, size_t enclosed_size)
{
    if (enclosed_size != SIZE_MAX) {
        return from + enclosed_size;
    }
    return ((const char *)text.data)[from] == '{' ? from : text.size;
}

/* A relay takes "CEF:" for the name of a program. It puts a blank behind it, or moves it into its header. */
static bool find_version(struct slice line, struct slice *before)
{
    struct slice rest = line;
    if (!scan_until(&rest, "|", before) || before->size == 0) {
        return false;
    }
    const char *bytes = line.data;
    before->size--;
    if (bytes[before->size] != '0' && bytes[before->size] != '1') {
        return false;
    }
    size_t end = before->size - (before->size > 0 && bytes[before->size - 1] == ' ');
    if (end >= strlen("CEF:") &&
        memcmp(bytes + end - strlen("CEF:"), "CEF:", strlen("CEF:")) == 0) {
        before->size = end - strlen("CEF:");
        return true;
    }
    return (before->size == 0 || end < before->size) && slice_begins(rest, "Cisco|");
}

bool cef_line_find(struct slice line, struct slice *before)
{
    /* With a MID in front, it is a line of mail_logs that quotes a sender. */
    return find_version(line, before) &&
           (before->size == 0 || (!slice_has(*before, " MID ") && !scan_is_wrapping(*before)));
}

bool cef_line_parse(struct slice line, struct cef_line *out)
{
    struct slice header;
    struct slice key;
    out->count = 0;
    memset(out->slots, 0, sizeof(out->slots));
    if (!cef_line_find(line, &out->before) || !scan_until(&line, CLASS, &header) ||
        !scan_until(&line, "|", &header) || !scan_until(&line, "|", &header)) {
        return false;
    }
    const char *bytes = line.data;
    const char *at = next_key(line, 0, &key);
    while (at != NULL && out->count < CEF_FIELDS_MAX) {
        struct cef_field *field = &out->fields[out->count];
        size_t from = (size_t)(at + 1 - bytes);
        field->key = key;
        out->enclosed_size = measure_enclosed(line, key, from);
        at = next_key(line, skip_enclosed(line, from, out->enclosed_size), &key);
        size_t to = at == NULL ? line.size : (size_t)((const char *)key.data - bytes);
        field->value = scan_trim((struct slice){.data = bytes + from, .size = to - from});
        out->count++;
        uint8_t *slot = &out->slots[slot_of(out, field->key)];
        *slot = *slot == 0 ? (uint8_t)out->count : *slot; /* The first of a name counts. */
    }
    return out->count > 0;
}

static bool is_start_of_key(struct slice word)
{
    bool found = slice_equal(slice_cut(word, strlen("ESA")), slice_cut(slice_of("ESA"), word.size));
    for (size_t i = 0; !found && i < COUNT(keys); i++) {
        found = slice_equal(word, slice_cut(slice_of(keys[i]), word.size));
    }
    return found && word.size > 0 && slice_before_any(word, " =@").size == word.size;
}

/* A quote that a release has not escaped can make a whole table look open. Its braces still pair up. */
static bool lacks_brace(struct slice table)
{
    const char *bytes = table.data;
    size_t opened = 0;
    size_t closed = 0;
    for (size_t i = 0; i < table.size; i++) {
        opened += bytes[i] == '{';
        closed += bytes[i] == '}';
    }
    return opened > closed;
}

static bool lacks_domain(struct slice addresses)
{
    const struct slice last =
        slice_has(addresses, ";") ? slice_after_last(addresses, ';') : addresses;
    return last.size > 0 && !slice_has(slice_strip(slice_after_last(last, '@'), "", "."), ".");
}

/* One field proves nothing, because a gateway leaves out a field that has no value. */
bool cef_line_goes_on(const struct cef_line *line)
{
    const size_t place = line->slots[slot_of(line, slice_of("duser"))];
    return place != 0 && place + 2 <= line->count;
}

bool cef_line_is_open(const struct cef_line *line, bool must_go_on)
{
    const struct cef_field *last = &line->fields[line->count - 1];
    if (line->enclosed_size == SIZE_MAX) {
        return !slice_begins(last->value, "{") || lacks_brace(last->value);
    }
    if (line->enclosed_size > 0) {
        return is_start_of_key(scan_trim(slice_after(last->value, line->enclosed_size)));
    }
    const size_t size = (size_t)((const char *)last->value.data - (const char *)line->before.data) +
                        last->value.size;
    if (size < ADDRESS_CUT_SIZE_MIN) {
        return false;
    }
    if (slice_is(last->key, "duser")) {
        return must_go_on || lacks_domain(last->value);
    }
    return slice_is(last->key, "suser") && lacks_domain(last->value);
}

struct slice cef_line_trim(struct cef_line *line)
{
    struct cef_field *last = &line->fields[line->count - 1];
    struct slice *value = &last->value;
    const struct slice word = slice_after_last(*value, ' ');
    if (line->enclosed_size > 0 && line->enclosed_size != SIZE_MAX) {
        *value = slice_part(*value, 0, line->enclosed_size);
        return (struct slice){0};
    }
    if (line->enclosed_size == 0 && is_start_of_key(word)) {
        *value = scan_trim(slice_part(*value, 0, value->size - word.size));
        return (struct slice){0};
    }
    if (slice_begins(*value, "{") && is_table(last->key) && !slice_is(last->key, "ESAMARAction")) {
        *value = slice_strip(*value, "", "-.0123456789");
    } else if (!slice_is(last->key, "duser") && !slice_is(last->key, "msg") &&
               !slice_is(last->key, "act")) {
        value->size = 0;
    }
    return last->key;
}

struct slice cef_value(const struct cef_line *line, const char *key, const char *other)
{
    size_t first = line->slots[slot_of(line, slice_of(key))];
    size_t second = other == NULL ? 0 : line->slots[slot_of(line, slice_of(other))];
    size_t found = first == 0 || (second != 0 && second < first) ? second : first;
    return found == 0 ? (struct slice){0} : line->fields[found - 1].value;
}

struct slice cef_labelled(const struct cef_line *line, const char *label)
{
    char name[16];
    for (size_t i = 0; i < line->count; i++) {
        struct slice key = line->fields[i].key;
        bool is_label = key.size >= 8 && key.size < sizeof(name) + 5 &&
                        memcmp((const char *)key.data + key.size - 5, "Label", 5) == 0;
        key.size -= is_label ? 5 : 0;
        if (is_label && slice_is(line->fields[i].value, label) &&
            slice_to_text(key, name, sizeof(name))) {
            return cef_value(line, name, NULL);
        }
    }
    return (struct slice){0};
}

/* --------------------------------------------------------------------------------------- tables */

static size_t skip_separators(struct slice text, const char *separators)
{
    const char *bytes = text.data;
    size_t at = 0;
    while (at < text.size && bytes[at] != '\0' && strchr(separators, bytes[at]) != NULL) {
        at++;
    }
    return at;
}

static bool is_quote(char c)
{
    return c == '\'' || c == '"';
}

/* What is within the quotes that open at `at`. `*end` is past them. */
static struct slice quoted_at(struct slice text, size_t at, size_t *end)
{
    const char *bytes = text.data;
    *end = skip_quoted(text, at);
    size_t last = is_closed_at(text, at, *end) ? *end - 1 : *end;
    return (struct slice){.data = bytes + at + 1, .size = last - at - 1};
}

bool cef_entry_next(struct slice *rest, struct cef_entry *out)
{
    const char *bytes = rest->data;
    size_t at = skip_separators(*rest, ":{, u");
    size_t end = 0;
    if (at >= rest->size || !is_quote(bytes[at])) {
        return false;
    }
    out->name = quoted_at(*rest, at, &end);
    out->is_cut = !is_closed_at(*rest, at, end);
    size_t next = skip_value(*rest, end);
    out->value = (struct slice){.data = bytes + end, .size = next - end};
    *rest = (struct slice){.data = bytes + next, .size = rest->size - next};
    return true;
}

struct slice cef_entry_find(struct slice table, const char *name)
{
    struct cef_entry entry;
    while (cef_entry_next(&table, &entry)) {
        if (slice_is_caseless(entry.name, name)) {
            return entry.value;
        }
    }
    return (struct slice){0};
}

bool cef_item_next(struct slice *rest, struct slice *out)
{
    const char *bytes = rest->data;
    size_t at = skip_separators(*rest, ":[], u");
    size_t end = at;
    if (at >= rest->size) {
        return false;
    }
    if (is_quote(bytes[at])) {
        const struct slice text = quoted_at(*rest, at, &end);
        if (!is_closed_at(*rest, at, end)) {
            return false;
        }
        *out = text;
    } else {
        while (end < rest->size && bytes[end] != ',' && bytes[end] != ']') {
            end++;
        }
        *out = (struct slice){.data = bytes + at, .size = end - at};
    }
    *rest = (struct slice){.data = bytes + end, .size = rest->size - end};
    return true;
}

struct slice cef_entry_text(struct slice table, const char *name)
{
    struct slice value = cef_entry_find(table, name);
    struct slice text = {0};
    (void)cef_item_next(&value, &text);
    return text;
}
