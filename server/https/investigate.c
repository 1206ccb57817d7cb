/*
 * Addresses of investigations.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "investigate.h"

#include <string.h>

#include "base/array.h"

#define CASEBOOK_PREFIX "casebook-"
#define UUID_SIZE 36U

void url_escape(struct slice text, struct buffer *out)
{
    const unsigned char *bytes = text.data;

    for (size_t i = 0; i < text.size; i++) {
        bool plain = (bytes[i] >= '0' && bytes[i] <= '9') || (bytes[i] >= 'a' && bytes[i] <= 'z') ||
                     (bytes[i] >= 'A' && bytes[i] <= 'Z') ||
                     (bytes[i] != '\0' && strchr("-._~", bytes[i]) != NULL);
        if (plain) {
            buffer_append(out, &bytes[i], 1);
        } else {
            buffer_print(out, "%%%02X", bytes[i]);
        }
    }
}

static struct slice keep(struct buffer *url, struct arena *arena)
{
    struct slice kept = {0};
    if (url->size <= INVESTIGATE_URL_SIZE_MAX) {
        kept = arena_copy(arena, buffer_slice(url));
    }
    buffer_release(url);
    return kept;
}

struct slice investigate_casebook(const char *portal, struct slice cloud_id, struct arena *arena)
{
    const size_t prefix = sizeof CASEBOOK_PREFIX - 1;
    struct buffer url = {0};
    if (cloud_id.size != prefix + UUID_SIZE ||
        memcmp(cloud_id.data, CASEBOOK_PREFIX, prefix) != 0) {
        return (struct slice){0};
    }
    const struct slice uuid = {.data = (const char *)cloud_id.data + prefix, .size = UUID_SIZE};
    buffer_print(&url, "%s/investigate?spid=", portal);
    url_escape(uuid, &url);
    return keep(&url, arena);
}

/* In a bare URL the cloud finds the host, too; and it finds an observable that it does not know by its form
 * only if the type is given: `url:"http://..."`. */
static bool needs_type(struct slice type)
{
    static const char *const plain[] = {"ip", "ipv6", "domain", "sha256"};
    return !texts_have(plain, COUNT(plain), type);
}

static void append_observable(struct buffer *url, const struct investigated *observable)
{
    if (!needs_type(observable->type)) {
        url_escape(observable->value, url);
        return;
    }
    url_escape(observable->type, url);
    url_escape(slice_of(":\""), url);
    url_escape(observable->value, url);
    url_escape(slice_of("\""), url);
}

struct slice investigate_observables(const char *portal, const struct investigated *observables,
                                     size_t count, struct arena *arena)
{
    struct buffer url = {0};
    if (count == 0) {
        return (struct slice){0};
    }
    buffer_print(&url, "%s/investigate?q=", portal);
    for (size_t i = 0; i < count && url.size <= INVESTIGATE_URL_SIZE_MAX; i++) {
        if (i != 0) {
            buffer_print(&url, "%%0A");
        }
        append_observable(&url, &observables[i]);
    }
    return keep(&url, arena);
}
