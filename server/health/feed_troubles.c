/*
 * The troubles of feeds, as problems.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_troubles.h"

#include "problem_list.h"

void feed_troubles_note(struct feed_troubles *troubles, const struct rpc_feed_health *health,
                        uint64_t monotonic_ms)
{
    struct feed_trouble *place = NULL;
    for (size_t i = 0; i < FEED_TROUBLES_MAX; i++) {
        struct feed_trouble *one = &troubles->items[i];
        if (is(health->source, one->source)) {
            place = one;
            break;
        }
        place = place == NULL && one->until_ms <= monotonic_ms ? one : place;
    }
    if (place == NULL || !slice_to_text(health->source, place->source, sizeof place->source)) {
        return;
    }
    place->health = *health;
    place->health.source = (struct slice){0};
    place->until_ms = rpc_feed_is_well(health) ? 0 : monotonic_ms + FEED_TROUBLES_LAST_MS;
}

static void list_trouble(const struct feed_trouble *one, struct problem_list *list)
{
    const struct rpc_feed_health *health = &one->health;
    if (health->files_unread > 0) {
        topic_of(list, "feed-files", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_FILES,
            VALUES(.feed = slice_of(one->source), .count = health->files_unread));
    }
    if (health->lacks_serial) {
        topic_of(list, "feed-serial", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_SERIAL, VALUES(.feed = slice_of(one->source)));
    }
    if (health->is_full) {
        topic_of(list, "feed-full", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_FULL, VALUES(.feed = slice_of(one->source)));
        severe(list);
    }
    if (health->failed_syncs > 0) {
        topic_of(list, "feed-sync", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_SYNC,
            VALUES(.feed = slice_of(one->source), .count = health->failed_syncs));
    }
    if (health->messages_lost > 0 || health->connections_cut > 0) {
        topic_of(list, "feed-lost", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_LOST,
            VALUES(.feed = slice_of(one->source), .count = health->messages_lost,
                   .total = health->connections_cut));
    }
}

void feed_troubles_list(const struct feed_troubles *troubles, uint64_t monotonic_ms,
                        struct problem_list *list)
{
    for (size_t i = 0; i < FEED_TROUBLES_MAX; i++) {
        if (troubles->items[i].until_ms > monotonic_ms) {
            list_trouble(&troubles->items[i], list);
        }
    }
}
