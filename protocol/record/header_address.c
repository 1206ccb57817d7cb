/*
 * Splitting a header into its addresses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/header_address.h"

#include "protocol/record.h"

/* A text is cut between letters of UTF-8. */
#define LETTER_SIZE_MAX 4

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

bool header_is_cut(struct slice header)
{
    return header.size + LETTER_SIZE_MAX > MESSAGE_SUBJECT_SIZE_MAX;
}

struct slice header_address(struct slice header)
{
    if (header_is_cut(header)) {
        return header;
    }
    struct slice address = header_in_brackets(header);
    const char *comment = ends_in(header, ')') ? memchr(address.data, '(', address.size) : NULL;
    if (comment != NULL) {
        address.size = (size_t)(comment - (const char *)address.data);
    }
    while (ends_in(address, ' ')) {
        address.size--;
    }
    return address;
}

static bool looks_like_list(struct slice header)
{
    const char *bytes = header.data;
    const char *at = memchr(bytes, '@', header.size);
    return at != NULL && memchr(at, ',', header.size - (size_t)(at - bytes)) != NULL;
}

struct slice header_address_list(struct slice header)
{
    if (!ends_in(header, '>') || looks_like_list(header)) {
        return header;
    }
    const size_t name_size = header_name(header).size;
    return (struct slice){(const char *)header.data + name_size, header.size - name_size};
}

bool header_address_next(struct slice *list, struct slice *out)
{
    while (list->size > 0) {
        const char *word = list->data;
        size_t size = 0;
        while (size < list->size && strchr(" \t\r\n\"()<>,;:", word[size]) == NULL) {
            size++;
        }
        const size_t taken = size < list->size ? size + 1 : size;
        *list = (struct slice){word + taken, list->size - taken};
        if (memchr(word, '@', size) != NULL) {
            *out = (struct slice){word, size};
            return true;
        }
    }
    return false;
}
