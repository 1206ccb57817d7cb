/*
 * Comparing the words of an entry with an address.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "access_cover.h"

#include <strings.h>

#include "base/array.h"
#include "base/slice.h"

#define SEPARATORS " \t\r\n,;\"()<>:"

static bool is_address_key(struct slice key)
{
    static const char *const keys[] = {"to",          "recipient", "sender", "from",
                                       "header_from", "address",   "mailbox"};
    bool found = false;
    for (size_t i = 0; i < COUNT(keys) && !found; i++) {
        found = slice_compare_caseless(key, slice_of(keys[i])) == 0;
    }
    return found;
}

/* "ann", "ann*", "ann@" or "ann@*". */
static bool is_beginning(struct slice word, const char *address, bool has_key)
{
    const char *text = word.data;
    const size_t size = word.size - (text[word.size - 1] == '*');
    return size >= 2 && (has_key || size < word.size || text[size - 1] == '@') &&
           strncasecmp(text, address, size) == 0;
}

/* "example.com", "@example.com", "*@example.com" or "*.example.com". `at` begins with the "@" of the address. */
static bool is_domain(struct slice word, const char *at)
{
    const size_t mark_size = strspn(word.data, "*@.");
    const char *text = (const char *)word.data + mark_size;
    const size_t size = word.size - mark_size;
    if (size >= strlen(at) || memchr(text, '.', size) == NULL) {
        return false;
    }
    const char *ending = at + strlen(at) - size;
    return (ending[-1] == '@' || ending[-1] == '.') && strncasecmp(text, ending, size) == 0;
}

bool access_covers(const char *target, const char *address)
{
    const char *at = strrchr(address, '@');
    bool has_key = false;
    if (at == NULL) {
        return false;
    }
    for (target += strspn(target, SEPARATORS); *target != '\0';
         target += strspn(target, SEPARATORS)) {
        const struct slice word = {target, strcspn(target, SEPARATORS)};
        target += word.size;
        if (*target == ':') {
            has_key = is_address_key(word);
        } else if (slice_compare_caseless(word, slice_of("or")) != 0 &&
                   (is_beginning(word, address, has_key) || is_domain(word, at))) {
            return true;
        }
    }
    return false;
}
