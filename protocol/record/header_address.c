/*
 * Finding the name and the address in a header.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/header_address.h"

static bool ends_in(struct slice text, char byte)
{
    return text.size > 0 && ((const char *)text.data)[text.size - 1] == byte;
}

struct slice header_name(struct slice header)
{
    const char *bytes = header.data;
    const char *open = header.size == 0 ? NULL : memrchr(bytes, '<', header.size);
    return open == NULL ? (struct slice){0} : (struct slice){bytes, (size_t)(open - bytes)};
}

struct slice header_in_brackets(struct slice header)
{
    const char *bytes = header.data;
    const char *open = header.size == 0 ? NULL : memrchr(bytes, '<', header.size);
    const char *close =
        open == NULL ? NULL : memchr(open, '>', header.size - (size_t)(open - bytes));
    return close == NULL ? header : (struct slice){open + 1, (size_t)(close - open - 1)};
}

struct slice header_address(struct slice header)
{
    struct slice address = header_in_brackets(header);
    const char *comment = address.size == 0 ? NULL : memchr(address.data, '(', address.size);
    if (comment != NULL) {
        address.size = (size_t)(comment - (const char *)address.data);
    }
    while (ends_in(address, ' ')) {
        address.size--;
    }
    while (address.size > 0 && *(const char *)address.data == ' ') {
        address = (struct slice){(const char *)address.data + 1, address.size - 1};
    }
    return address;
}

bool header_is_plain(struct slice header)
{
    const char *at = header.size == 0 ? NULL : memchr(header.data, '@', header.size);
    if (at == NULL) {
        return true;
    }
    const char *rest = at + 1;
    const size_t size = header.size - (size_t)(rest - (const char *)header.data);
    if (ends_in(header, '>')) {
        return memchr(rest, ',', size) == NULL && memchr(rest, ';', size) == NULL;
    }
    return memchr(rest, '@', size) == NULL &&
           (ends_in(header, ')') || header_address(header).size == header.size);
}
