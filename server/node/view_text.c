/*
 * Text for people.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "view_text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/hex.h"
#include "protocol/protocol.h"
#include "store/store.h"

struct slice view_text(struct arena *arena, const char *format, ...)
{
    char text[RPC_TEXT_SIZE_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return arena_copy(arena, slice_of(text));
}

struct slice view_digest(const struct store_digest *digest, struct arena *arena)
{
    char hex[2 * sizeof digest->bytes + 1];
    hex_encode((struct slice){.data = digest->bytes, .size = sizeof digest->bytes}, hex);
    return view_text(arena, "%llu:%s", (unsigned long long)digest->index, hex);
}

struct slice view_actor_name(struct slice actor)
{
    static const char operator[] = "operator ";
    const size_t size = sizeof operator- 1;
    if (actor.size <= size || memcmp(actor.data, operator, size) != 0) {
        return actor;
    }
    const struct slice name = {.data = (const char *)actor.data + size, .size = actor.size - size};
    return slice_equal(name, slice_of(STORE_CLOUD_ACTOR)) ? actor : name;
}
