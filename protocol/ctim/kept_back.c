/*
 * Omissions, and passwords in links.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "kept_back.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define UTF8_SIZE_MAX 4

static const struct {
    const char *word;
    uint64_t omission;
} omissions[] = {
    {"subjects", SIGHTING_OMIT_SUBJECTS},
    {"recipients", SIGHTING_OMIT_RECIPIENTS},
    {"internal", SIGHTING_OMIT_INTERNAL},
    {"web-urls", SIGHTING_OMIT_WEB_URLS},
};

const char *sighting_omitted_words(uint64_t omitted, char out[SIGHTING_OMITTED_SIZE])
{
    size_t size = 0;

    (void)snprintf(out, SIGHTING_OMITTED_SIZE, "nothing");
    for (size_t i = 0; i < sizeof omissions / sizeof omissions[0]; i++) {
        if ((omitted & omissions[i].omission) != 0) {
            size += (size_t)snprintf(out + size, SIGHTING_OMITTED_SIZE - size, "%s%s",
                                     size > 0 ? "," : "", omissions[i].word);
        }
    }
    return out;
}

static uint64_t omission_of(struct slice word)
{
    for (size_t i = 0; i < sizeof omissions / sizeof omissions[0]; i++) {
        if (slice_equal(word, slice_of(omissions[i].word))) {
            return omissions[i].omission;
        }
    }
    return 0;
}

bool sighting_omitted_parse(struct slice words, uint64_t *out)
{
    const char *at = words.data;
    uint64_t omitted = 0;
    bool known = words.size > 0;

    if (slice_equal(words, slice_of("nothing"))) {
        *out = 0;
        return true;
    }
    for (size_t size = words.size; size > 0 && known;) {
        const char *comma = memchr(at, ',', size);
        size_t word_size = comma != NULL ? (size_t)(comma - at) : size;
        uint64_t omission = omission_of((struct slice){at, word_size});
        known = omission != 0 && (comma == NULL || word_size + 1 < size);
        omitted |= omission;
        at += comma != NULL ? word_size + 1 : word_size;
        size -= comma != NULL ? word_size + 1 : word_size;
    }
    *out = omitted;
    return known;
}

/* An address or a name that means nothing outside: RFC 6762 and 8375, and ICANN's ".internal". */
static bool is_internal_host(struct slice host)
{
    static const char *const endings[] = {".local", ".internal", ".home.arpa"};
    const char *bytes = host.data;

    if (host.size == 0 || record_ip_is_internal(host)) {
        return host.size > 0;
    }
    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        size_t size = strlen(endings[i]);
        if (host.size > size && memcmp(bytes + host.size - size, endings[i], size) == 0) {
            return true;
        }
    }
    return memchr(bytes, '.', host.size) == NULL && memchr(bytes, ':', host.size) == NULL;
}

bool kept_back_host(uint64_t omitted, struct slice host)
{
    return (omitted & SIGHTING_OMIT_INTERNAL) != 0 && is_internal_host(host);
}

static struct slice filter_url(uint64_t omitted, struct slice url,
                               char room[RECORD_KEY_SIZE_MAX + 1])
{
    struct slice normal = {0};
    if (url.size == 0 || kept_back_host(omitted, record_url_host(url))) {
        return normal;
    }
    if (memchr(url.data, '@', url.size) == NULL) {
        return url;
    }
    return record_key_normalise(RECORD_KEY_URL, url, room, &normal) ? normal : (struct slice){0};
}

struct slice kept_back_filter(uint64_t omitted, const struct record_observable *observable,
                              char room[RECORD_KEY_SIZE_MAX + 1])
{
    bool is_url = slice_equal(observable->type, slice_of("url"));
    struct slice value;
    if (!is_url && !slice_equal(observable->type, slice_of("domain"))) {
        return observable->value;
    }
    bool is_sent = record_key_normalise(is_url ? RECORD_KEY_URL : RECORD_KEY_DOMAIN,
                                        observable->value, room, &value) &&
                   !kept_back_host(omitted, is_url ? record_url_host(value) : value);
    return is_sent ? value : (struct slice){0};
}

/* Where the first link begins; NULL if there is none. */
static const char *find_link(struct slice text)
{
    const char *at = memmem(text.data, text.size, "://", 3);
    while (at != NULL && at != text.data && isalpha((unsigned char)at[-1])) {
        at--;
    }
    return at;
}

bool kept_back_append(uint64_t omitted, struct slice text, struct buffer *out)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    bool may_be_cut =
        text.size + UTF8_SIZE_MAX > MESSAGE_TEXT_SIZE_MAX; /* Within a password, too. */
    while (text.size > 0) {
        const char *at = text.data;
        const char *end = at + text.size;
        const char *from = find_link(text);
        if (from == NULL) {
            return buffer_append(out, at, text.size);
        }
        const char *to = memchr(from, ' ', (size_t)(end - from));
        to = to != NULL ? to : end;
        bool is_cut = may_be_cut && to == end;
        const char *word_end = to;
        while (strchr("'\".,)", to[-1]) != NULL) {
            to--;
        }
        struct slice url = filter_url(omitted, (struct slice){from, (size_t)(to - from)}, room);
        url = is_cut || url.size == 0 ? slice_of("...") : url;
        if (memmem(to, (size_t)(word_end - to), "...", 3) != NULL) {
            url.size = 0; /* Cut by record_verdict_shorten(); only its dots are sent. */
        }
        if (!buffer_print(out, "%.*s%.*s", (int)(from - at), at, SLICE_ARG(url))) {
            return false;
        }
        text = (struct slice){to, (size_t)(end - to)};
    }
    return true;
}
