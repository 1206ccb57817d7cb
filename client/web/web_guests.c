/*
 * The table of open connections.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_guests.h"

#include <string.h>

static void cut(struct web_guest *guest)
{
    (void)shutdown(guest->fd, SHUT_RDWR);
    guest->cut = true;
}

/* By rank before age, so that a few sources which reconnect quickly displace only each other. */
static bool goes_before(const struct web_guest *one, const struct web_guest *other)
{
    return one->rank != other->rank ? one->rank > other->rank : one->late_at_ms < other->late_at_ms;
}

static void make_room(struct web_guests *guests)
{
    struct web_guest *first = NULL;
    size_t count = 0;
    for (size_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        struct web_guest *guest = &guests->places[i];
        if (!guest->used || guest->cut) {
            continue;
        }
        count++;
        if (!guest->served && (first == NULL || goes_before(guest, first))) {
            first = guest;
        }
    }
    if (count >= WEB_GUESTS_CROWDED && first != NULL) {
        cut(first);
    }
}

size_t web_guests_count(const struct web_guests *guests, const uint8_t source[WEB_SOURCE_SIZE])
{
    size_t count = 0;
    for (size_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        const struct web_guest *guest = &guests->places[i];
        count += guest->used && memcmp(guest->source, source, WEB_SOURCE_SIZE) == 0;
    }
    return count;
}

struct web_guest *web_guests_add(struct web_guests *guests, int fd,
                                 const uint8_t source[WEB_SOURCE_SIZE], uint64_t now_ms)
{
    size_t rank = web_guests_count(guests, source);
    make_room(guests);
    for (size_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        struct web_guest *guest = &guests->places[i];
        if (!guest->used) {
            *guest = (struct web_guest){
                .used = true, .fd = fd, .rank = rank, .late_at_ms = now_ms + WEB_ARRIVE_MS};
            memcpy(guest->source, source, WEB_SOURCE_SIZE);
            return guest;
        }
    }
    return NULL;
}

void web_guests_cut_late(struct web_guests *guests, uint64_t now_ms)
{
    for (size_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        struct web_guest *guest = &guests->places[i];
        if (guest->used && guest->late_at_ms != 0 && now_ms > guest->late_at_ms) {
            cut(guest);
        }
    }
}
