/*
 * The steps under which sizes are stored, and the text of a size.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_size.h"

#include <string.h>
#include <strings.h>

#include "base/array.h"

#define KB UINT64_C(1024)
#define MB (KB * KB)

/* So many digits times a gigabyte fit into 64 bits. */
#define DIGITS_MAX 10
#define TEXT_SIZE 24

struct named_size {
    const char *name;
    uint64_t size;
};

/* The names are stored. Each is also the question that it answers. */
static const struct named_size steps[] = {
    {">10mb", 10 * MB}, {">5mb", 5 * MB}, {">1mb", MB}, {">100kb", 100 * KB}, {">0", 0}};

static const struct named_size units[] = {
    {"", 1},    {"b", 1},    {"k", KB},        {"kb", KB},        {"kib", KB},       {"m", MB},
    {"mb", MB}, {"mib", MB}, {"g", 1024 * MB}, {"gb", 1024 * MB}, {"gib", 1024 * MB}};

/* A number with its unit, rounded down to bytes. */
static bool parse_amount(const char *text, uint64_t *out)
{
    uint64_t number = 0;
    uint64_t divisor = 1;
    size_t digits = 0;
    const char *point = strchr(text, '.');
    for (; digits < DIGITS_MAX && (text == point || (*text >= '0' && *text <= '9')); text++) {
        if (text != point) {
            number = number * 10 + (uint64_t)(*text - '0');
            divisor *= point != NULL && text > point ? 10 : 1;
            digits++;
        }
    }
    text += strspn(text, " ");
    for (size_t i = 0; digits > 0 && i < COUNT(units); i++) {
        if (strcasecmp(text, units[i].name) == 0) {
            *out = number * units[i].size / divisor;
            return true;
        }
    }
    return false;
}

bool message_size_parse(struct slice text, struct message_size_range *out)
{
    char copy[TEXT_SIZE] = "";
    uint64_t size = 0;
    if (text.size == 0 || !slice_to_text(text, copy, sizeof copy)) {
        return false;
    }
    const bool has_sign = copy[0] == '<' || copy[0] == '>';
    const bool is_strict = has_sign && copy[1] != '=';
    const char *amount = copy + has_sign + (has_sign && !is_strict);
    if (!parse_amount(amount + strspn(amount, " "), &size)) {
        return false;
    }
    if (copy[0] == '<') {
        *out = (struct message_size_range){1, size > 0 ? size - is_strict : 0};
    } else {
        *out = (struct message_size_range){size > 0 ? size + is_strict : 1, UINT64_MAX};
    }
    return out->min <= out->max;
}

struct slice message_size_key(uint64_t size, size_t index)
{
    size_t first = 0;
    while (first < COUNT(steps) && size <= steps[first].size) {
        first++;
    }
    return slice_of(first + index < COUNT(steps) ? steps[first + index].name : "");
}
