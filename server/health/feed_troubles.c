/*
 * The troubles of feeds, as problems.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_troubles.h"

#include "base/text.h"
#include "catalogue/gaps.h"
#include "catalogue/imports.h"
#include "problem_list.h"
#include "store/appliance.h"

/* Arrivals are known to the minute, and two feeds report them at different moments. */
#define ARRIVAL_SLACK_MS 120000U

void feed_troubles_note(struct feed_troubles *troubles, const struct rpc_feed_health *health,
                        uint64_t monotonic_ms)
{
    struct feed_trouble *place = NULL;
    for (size_t i = 0; i < FEED_TROUBLES_MAX; i++) {
        struct feed_trouble *one = &troubles->items[i];
        if (slice_is(health->source, one->source)) {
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
    place->health.unnamed_host = (struct slice){0};
    place->health.unread_host = (struct slice){0};
    place->health.shifted_serial = (struct slice){0};
    place->health.stranger = (struct slice){0};
    place->health.acceptance = (struct slice){0};
    place->health.zoneless_serial = (struct slice){0};
    (void)slice_to_text(health->stranger, place->stranger, sizeof place->stranger);
    (void)slice_to_text(health->acceptance, place->acceptance, sizeof place->acceptance);
    (void)slice_to_text(health->zoneless_serial, place->zoneless_serial,
                        sizeof place->zoneless_serial);
    (void)slice_to_text(health->unnamed_host, place->unnamed_host, sizeof place->unnamed_host);
    (void)slice_to_text(health->unread_host, place->unread_host, sizeof place->unread_host);
    (void)slice_to_text(health->shifted_serial, place->shifted_serial,
                        sizeof place->shifted_serial);
    place->until_ms = rpc_feed_is_well(health) ? 0 : monotonic_ms + FEED_TROUBLES_LAST_MS;
}

bool feed_troubles_hold_lines(const struct feed_troubles *troubles, uint64_t monotonic_ms)
{
    for (size_t i = 0; i < FEED_TROUBLES_MAX; i++) {
        const struct feed_trouble *one = &troubles->items[i];
        if (one->until_ms > monotonic_ms && (one->health.lacks_serial || one->stranger[0] != '\0' ||
                                             one->zoneless_serial[0] != '\0')) {
            return true;
        }
    }
    return false;
}

static void list_waiting(const struct feed_trouble *one, struct problem_list *list)
{
    if (one->stranger[0] != '\0') {
        topic_of(list, "feed-sender", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_SENDER,
            VALUES(.feed = slice_of(one->source), .other = slice_of(one->stranger),
                   .name = slice_before_any(slice_of(one->acceptance), "="),
                   .detail = slice_of(one->acceptance)));
    }
    if (one->zoneless_serial[0] != '\0') {
        topic_of(list, "feed-no-zone", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_NO_ZONE,
            VALUES(.feed = slice_of(one->source), .name = slice_of(one->zoneless_serial)));
    }
}

static void list_trouble(const struct feed_trouble *one, struct problem_list *list)
{
    const struct rpc_feed_health *health = &one->health;
    if (health->files_unread > 0) {
        topic_of(list, "feed-files", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_FILES,
            VALUES(.feed = slice_of(one->source), .count = health->files_unread));
    }
    if (health->kept_mib > 0) {
        topic_of(list, "feed-kept", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_KEPT,
            VALUES(.feed = slice_of(one->source), .count = health->kept_mib));
    }
    if (health->lacks_serial) {
        topic_of(list, "feed-serial", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_SERIAL,
            VALUES(.feed = slice_of(one->source), .name = slice_of(one->unnamed_host),
                   .part = one->unnamed_host[0] != '\0' ? CODE_PHRASE_UNNAMED_HOST : NULL));
    }
    if (health->lines_unread > 0) {
        topic_of(list, "feed-unread", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_UNREAD,
            VALUES(.feed = slice_of(one->source), .count = health->lines_unread,
                   .name = slice_of(one->unread_host),
                   .part = one->unread_host[0] != '\0' ? CODE_PHRASE_UNNAMED_HOST : NULL));
    }
    if (health->shift_minutes > 0) {
        const unsigned minutes = (unsigned)health->shift_minutes;
        topic_of(list, "feed-zone", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_ZONE,
            VALUES(.feed = slice_of(one->source), .name = slice_of(one->shifted_serial),
                   .detail = view_text(list->arena, "%c%02u:%02u", health->is_ahead ? '+' : '-',
                                       minutes / 60, minutes % 60)));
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
    if (health->messages_lost > 0) {
        topic_of(list, "feed-lost", slice_of(one->source));
        add(list, CODE_PROBLEM_FEED_LOST,
            VALUES(.feed = slice_of(one->source), .count = health->messages_lost,
                   .total = health->connections_cut));
    }
}

/* ---- Connections that were cut ---- */

static bool has_losses(const struct feed_troubles *troubles, struct slice feed,
                       uint64_t monotonic_ms)
{
    for (size_t i = 0; i < FEED_TROUBLES_MAX; i++) {
        const struct feed_trouble *one = &troubles->items[i];
        if (one->until_ms > monotonic_ms && slice_is(feed, one->source)) {
            return one->health.connections_cut > 0 || one->health.messages_lost > 0;
        }
    }
    return false;
}

/* Whether a feed without losses brings the same log of the appliance. */
static bool is_covered(const struct feed_troubles *troubles, const struct appliance_view *appliance,
                       const struct source_view *cut, uint64_t monotonic_ms)
{
    const struct source_view *sources = appliance->sources.items;
    for (size_t i = 0; i < appliance->sources.count; i++) {
        if (sources[i].log == cut->log && sources[i].feed.size > 0 &&
            sources[i].last_arrival_ms + ARRIVAL_SLACK_MS >= cut->last_arrival_ms &&
            !has_losses(troubles, sources[i].feed, monotonic_ms)) {
            return true;
        }
    }
    return false;
}

/* Every restart cuts the connections of busy appliances. That costs nothing where a second receiver goes on. */
static void list_cut(const struct feed_troubles *troubles, const struct feed_trouble *one,
                     struct codec_list appliances, uint64_t monotonic_ms, struct problem_list *list)
{
    const struct appliance_view *views = appliances.items;
    struct buffer names = {0};
    bool is_known = false;
    for (size_t i = 0; i < appliances.count; i++) {
        const struct source_view *sources = views[i].sources.items;
        bool is_exposed = false;
        for (size_t k = 0; k < views[i].sources.count; k++) {
            const bool is_own = slice_is(sources[k].feed, one->source);
            is_known |= is_own;
            is_exposed |= is_own && !is_covered(troubles, &views[i], &sources[k], monotonic_ms);
        }
        if (is_exposed) {
            buffer_print(&names, "%s%.*s", names.size > 0 ? ", " : "", SLICE_ARG(views[i].serial));
        }
    }
    if (names.size > 0 || !is_known) {
        topic_of(list, "feed-lost", slice_of(one->source));
        add(list, is_known ? CODE_PROBLEM_FEED_CUT : CODE_PROBLEM_FEED_LOST,
            VALUES(.feed = slice_of(one->source), .name = buffer_slice(&names),
                   .total = one->health.connections_cut));
    }
    buffer_release(&names);
}

void feed_troubles_list(const struct feed_troubles *troubles, struct codec_list appliances,
                        uint64_t monotonic_ms, struct problem_list *list)
{
    for (size_t i = 0; i < FEED_TROUBLES_MAX; i++) {
        const struct feed_trouble *one = &troubles->items[i];
        if (one->until_ms <= monotonic_ms) {
            continue;
        }
        list_waiting(one, list);
        list_trouble(one, list);
        if (one->health.connections_cut > 0 && one->health.messages_lost == 0) {
            list_cut(troubles, one, appliances, monotonic_ms, list);
        }
    }
}
