/*
 * Converting UTF-16 (RFC 2781).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "utf16.h"

#include "base/utf8.h"

size_t utf16_take_unit(struct utf16_reader *reader, uint32_t unit,
                       char out[UTF16_UNIT_TEXT_SIZE_MAX])
{
    uint32_t high = reader->high;
    bool is_low = unit >= 0xDC00 && unit <= 0xDFFF;
    reader->high = 0;
    if (high != 0 && is_low) {
        return utf8_write(0x10000 + ((high - 0xD800) << 10U) + (unit - 0xDC00), out);
    }
    size_t size = high != 0 ? utf8_write(0xFFFD, out) : 0;
    if (unit >= 0xD800 && unit <= 0xDBFF) {
        reader->high = unit;
        return size;
    }
    return unit == 0xFEFF ? size : size + utf8_write(is_low ? 0xFFFD : unit, out + size);
}

size_t utf16_take_byte(struct utf16_reader *reader, unsigned char byte,
                       char out[UTF16_UNIT_TEXT_SIZE_MAX])
{
    uint32_t first = reader->byte;
    reader->byte = byte;
    reader->is_odd = !reader->is_odd;
    if (reader->is_odd) {
        return 0;
    }
    uint32_t unit = reader->is_big ? first << 8U | byte : (uint32_t)byte << 8U | first;
    return utf16_take_unit(reader, unit, out);
}
