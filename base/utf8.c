/*
 * UTF-8, by utf8proc.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/utf8.h"

#include <utf8proc.h>

size_t utf8_character_size(struct slice text)
{
    utf8proc_int32_t character = 0;
    const utf8proc_ssize_t size =
        utf8proc_iterate(text.data, (utf8proc_ssize_t)text.size, &character);
    return character > 0 ? (size_t)size : 0;
}

size_t utf8_write(uint32_t character, char *out)
{
    return (size_t)utf8proc_encode_char((utf8proc_int32_t)character, (utf8proc_uint8_t *)out);
}
