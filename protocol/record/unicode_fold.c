/*
 * Case, width and classes of characters, by the ranges of the Unicode standard's charts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "unicode_fold.h"

#include <string.h>

struct range {
    uint32_t first;
    uint32_t last;
};

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static bool is_in(uint32_t letter, const struct range *ranges, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (letter >= ranges[i].first && letter <= ranges[i].last) {
            return true;
        }
    }
    return false;
}

enum unicode_class unicode_class_of(uint32_t letter)
{
    static const struct range dense[] = {
        {0x3005, 0x3007},   /* Iteration mark, closing mark, zero. */
        {0x3041, 0x30FF},   /* Hiragana, katakana. */
        {0x31F0, 0x31FF},   /* Small katakana. */
        {0x3400, 0x4DBF},   /* Ideographs. */
        {0x4E00, 0x9FFF},   /* Ideographs. */
        {0xF900, 0xFAFF},   /* Ideographs. */
        {0xFF66, 0xFF9F},   /* Half-width katakana. */
        {0x20000, 0x3FFFF}, /* Ideographs. */
    };
    static const struct range breaks[] = {
        {0x80, 0xA9},       {0xAB, 0xB4},     {0xB6, 0xB9},     {0xBB, 0xBF},     {0xD7, 0xD7},
        {0xF7, 0xF7},       {0x2000, 0x206F}, {0x20A0, 0x20CF}, /* Punctuation, money. */
        {0x2190, 0x2BFF},   {0x3000, 0x303F}, {0xFE10, 0xFE6F}, /* Arrows, signs, brackets. */
        {0xFF00, 0xFF0F},   {0xFF1A, 0xFF20}, {0xFF3B, 0xFF40}, {0xFF5B, 0xFF65}, {0xFFE0, 0xFFFF},
        {0x1F000, 0x1FAFF}, /* Pictures. */
    };
    if (letter < 0x80) {
        bool is_letter = (letter >= 'a' && letter <= 'z') || (letter >= '0' && letter <= '9') ||
                         (letter >= 'A' && letter <= 'Z');
        return is_letter ? UNICODE_LETTER : UNICODE_BREAK;
    }
    if (is_in(letter, dense, COUNT(dense))) {
        return UNICODE_DENSE;
    }
    return is_in(letter, breaks, COUNT(breaks)) ? UNICODE_BREAK : UNICODE_LETTER;
}

bool unicode_next(struct slice *rest, uint32_t *out)
{
    const unsigned char *bytes = rest->data;
    if (rest->size == 0) {
        return false;
    }
    if (bytes[0] < 0x80) {
        *out = bytes[0];
        *rest = (struct slice){.data = bytes + 1, .size = rest->size - 1};
        return true;
    }
    size_t size = bytes[0] < 0xE0 ? 2 : bytes[0] < 0xF0 ? 3 : 4;
    size = size < rest->size ? size : rest->size; /* Sound text never needs this. */
    uint32_t letter = size == 1 ? bytes[0] : bytes[0] & (0x7FU >> size);
    for (size_t i = 1; i < size; i++) {
        letter = letter << 6U | (bytes[i] & 0x3FU);
    }
    *out = letter;
    *rest = (struct slice){.data = bytes + size, .size = rest->size - size};
    return true;
}

struct slice unicode_next_run(struct slice *rest, enum unicode_class *class)
{
    const struct slice whole = *rest;
    struct slice at = whole;
    size_t size = 0;
    uint32_t letter = 0;
    bool more = unicode_next(&at, &letter);
    *class = unicode_class_of(letter);
    while (more) {
        size = whole.size - at.size;
        more = unicode_next(&at, &letter) && unicode_class_of(letter) == *class;
    }
    *rest = (struct slice){.data = (const char *)whole.data + size, .size = whole.size - size};
    return (struct slice){.data = whole.data, .size = size};
}

/* Small and capital letters take turns, the capital one at an even or at an odd number. */
static uint32_t lower_in_pairs(uint32_t letter, uint32_t capital_parity)
{
    return letter % 2 == capital_parity ? letter + 1 : letter;
}

static uint32_t lower_latin(uint32_t letter)
{
    if (letter >= 0xC0 && letter <= 0xDE && letter != 0xD7) {
        return letter + 32;
    }
    if (letter == 0x130 || letter == 0x178) {
        return letter == 0x130 ? 'i' : 0xFF;
    }
    if ((letter >= 0x139 && letter <= 0x148) || (letter >= 0x179 && letter <= 0x17E)) {
        return lower_in_pairs(letter, 1);
    }
    bool is_extended =
        (letter >= 0x100 && letter <= 0x177) || (letter >= 0x1E00 && letter <= 0x1EFF);
    return is_extended && letter != 0x138 && letter != 0x131 ? lower_in_pairs(letter, 0) : letter;
}

static uint32_t lower(uint32_t letter)
{
    static const struct {
        struct range capitals;
        uint32_t distance;
    } rows[] = {
        {{'A', 'Z'}, 32},     {{0x386, 0x386}, 38},   {{0x388, 0x38A}, 37}, {{0x38C, 0x38C}, 64},
        {{0x38E, 0x38F}, 63}, {{0x391, 0x3AB}, 32},   {{0x400, 0x40F}, 80}, {{0x410, 0x42F}, 32},
        {{0x531, 0x556}, 48}, {{0xFF21, 0xFF3A}, 32},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (letter >= rows[i].capitals.first && letter <= rows[i].capitals.last) {
            return letter + rows[i].distance;
        }
    }
    return letter >= 0x460 && letter <= 0x481 ? lower_in_pairs(letter, 0) : lower_latin(letter);
}

/* "ＡＢＣ１２３" is "abc123". */
static uint32_t fold(uint32_t letter)
{
    uint32_t small = lower(letter);
    if (small == 0x3000) {
        return ' ';
    }
    return small >= 0xFF01 && small <= 0xFF5E ? small - 0xFEE0 : small;
}

static size_t encode(uint32_t letter, char out[4])
{
    if (letter < 0x80) {
        out[0] = (char)letter;
        return 1;
    }
    size_t size = letter < 0x800 ? 2 : letter < 0x10000 ? 3 : 4;
    for (size_t i = size - 1; i > 0; i--) {
        out[i] = (char)(0x80U | (letter & 0x3FU));
        letter >>= 6U;
    }
    out[0] = (char)((0xF00U >> size & 0xFFU) | letter);
    return size;
}

struct slice unicode_fold(struct slice text, char *room, size_t room_size)
{
    size_t size = 0;
    uint32_t letter = 0;
    char bytes[4];
    for (const uint8_t *at = text.data; text.size > 0 && *at < 0x80 && size < room_size; at++) {
        room[size++] =
            (char)(*at >= 'A' && *at <= 'Z' ? *at | 0x20U : *at); /* Most text is ASCII. */
        text = (struct slice){.data = at + 1, .size = text.size - 1};
    }
    while (unicode_next(&text, &letter)) {
        size_t more = encode(fold(letter), bytes);
        if (size + more > room_size) {
            break;
        }
        memcpy(room + size, bytes, more);
        size += more;
    }
    return (struct slice){.data = room, .size = size};
}
