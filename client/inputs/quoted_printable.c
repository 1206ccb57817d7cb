/*
 * Decoding quoted-printable parts, line by line. What is pasted is seldom a whole mail, so no structure is required:
 * a part begins at the first empty line after its header, and ends at the headers of the next.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "quoted_printable.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/hex.h"

#define UTF8_SIZE_MAX 4U

enum place { PLACE_PLAIN, PLACE_HEADERS, PLACE_ENCODED };

/* If the line begins with the word, in any case: takes it off, with the blanks after it. */
static bool skip(struct slice *line, const char *word)
{
    const char *bytes = line->data;
    size_t size = strlen(word);
    if (line->size < size || strncasecmp(bytes, word, size) != 0) {
        return false;
    }
    while (size < line->size && isspace((unsigned char)bytes[size]) != 0) {
        size++;
    }
    *line = (struct slice){bytes + size, line->size - size};
    return true;
}

static bool is_only(struct slice line, const char *word)
{
    return skip(&line, word) && line.size == 0;
}

static enum place place_of(struct slice line, enum place before)
{
    if (skip(&line, "Content-Transfer-Encoding:")) {
        return skip(&line, "quoted-printable") ? PLACE_HEADERS : PLACE_PLAIN;
    }
    if (before == PLACE_ENCODED && skip(&line, "Content-Type:")) {
        return PLACE_PLAIN;
    }
    return before == PLACE_HEADERS && is_only(line, "") ? PLACE_ENCODED : before;
}

static size_t decode(struct slice line, uint8_t *out)
{
    const uint8_t *bytes = line.data;
    size_t size = 0;
    for (size_t at = 0; at < line.size; size++) {
        size_t left = line.size - at;
        if (is_only((struct slice){bytes + at, left}, "=")) { /* The line goes on in the next. */
            break;
        }
        if (bytes[at] == '=' && left >= 3 &&
            hex_decode((struct slice){bytes + at + 1, 2}, &out[size], 1)) {
            at += 3;
        } else {
            out[size] = bytes[at++];
        }
    }
    return size;
}

/* Bytes of the character that begins here; 0 if none does. */
static size_t character_size(const uint8_t *bytes, size_t left)
{
    for (size_t size = 1; size <= UTF8_SIZE_MAX && size <= left; size++) {
        if (slice_is_text((struct slice){bytes, size})) {
            return size;
        }
    }
    return 0;
}

static void blank_other_bytes(uint8_t *bytes, size_t size)
{
    for (size_t at = 0; at < size;) {
        size_t used = character_size(bytes + at, size - at);
        if (used == 0) {
            bytes[at] = ' ';
        }
        at += used;
    }
}

struct slice quoted_printable_undo(struct arena *arena, struct slice text)
{
    uint8_t *out = arena_alloc(arena, text.size + 1, 1);
    enum place place = PLACE_PLAIN;
    size_t size = 0;
    if (out == NULL) {
        return (struct slice){0};
    }
    for (size_t at = 0; at < text.size;) {
        const char *begin = (const char *)text.data + at;
        const char *end = memchr(begin, '\n', text.size - at);
        const struct slice line = {begin, end != NULL ? (size_t)(end + 1 - begin) : text.size - at};
        place = place_of(line, place);
        if (place == PLACE_ENCODED) {
            size += decode(line, out + size);
        } else {
            memcpy(out + size, line.data, line.size);
            size += line.size;
        }
        at += line.size;
    }
    blank_other_bytes(out, size);
    return (struct slice){out, size};
}
