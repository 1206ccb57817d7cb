/*
 * Splitting a header into its addresses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/header_address.h"

static bool is_delimiter(char byte)
{
    return strchr(" \t\r\n()<>,;:", byte) != NULL;
}

/* `text` begins with a quoted string or a comment. Comments nest. */
static size_t measure_enclosed(const char *text, size_t size)
{
    const char close = text[0] == '(' ? ')' : '"';
    size_t depth = 1;
    size_t at = 1;
    for (; at < size && depth > 0; at++) {
        if (text[at] == '\\') {
            at++;
        } else if (text[at] == close) {
            depth--;
        } else if (text[at] == text[0]) {
            depth++;
        }
    }
    return at < size ? at : size;
}

/* A comment, a delimiter, or a word, which is an address if it has an "@" outside quotes. */
static size_t measure_token(const char *text, size_t size, bool *is_address)
{
    size_t at = 0;
    *is_address = false;
    if (text[0] == '(') {
        return measure_enclosed(text, size);
    }
    while (at < size && !is_delimiter(text[at])) {
        *is_address = *is_address || text[at] == '@';
        at += text[at] == '"' ? measure_enclosed(text + at, size - at) : 1;
    }
    return at > 0 ? at : 1;
}

bool header_address_next(struct slice *list, struct slice *out)
{
    *out = (struct slice){0};
    while (list->size > 0) {
        const char *token = list->data;
        bool is_address = false;
        const size_t size = measure_token(token, list->size, &is_address);
        *list = (struct slice){.data = token + size, .size = list->size - size};
        if (is_address) { /* An earlier one was a name. */
            *out = (struct slice){.data = token, .size = size};
        } else if (out->size > 0 && (*token == '>' || *token == ',' || *token == ';')) {
            break;
        }
    }
    return out->size > 0;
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

/* Names are stored decoded, so all before a final "<address>" may be a name, whatever it looks like. */
struct slice header_address_list(struct slice header)
{
    const bool ends_in_bracket =
        header.size > 0 && ((const char *)header.data)[header.size - 1] == '>';
    struct slice rest = header;
    struct slice first;
    return !ends_in_bracket && header_address_next(&rest, &first) ? header
                                                                  : header_in_brackets(header);
}

struct slice header_address(struct slice header)
{
    struct slice list = header_address_list(header);
    struct slice first;
    struct slice second;
    const bool has_one = header_address_next(&list, &first) && !header_address_next(&list, &second);
    return has_one ? first : header_in_brackets(header);
}
