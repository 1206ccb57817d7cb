/*
 * The list of appliances, from the state.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "appliance_list.h"

#include "arrivals.h"
#include "base/units.h"
#include "store/appliance.h"
#include "store/entry.h"

/* As long as a habit lasts. After that the feed is taken to be retired. */
#define FEED_SILENCE_MAX_MS (14 * DAY_MS)
/* An appliance may push its files only once a day. */
#define FEED_ACTIVE_MS (25 * HOUR_MS)

_Static_assert(STORE_APPLIANCE_SOURCES_MAX <= RPC_APPLIANCE_LOGS_MAX, "all can be silent");

static const struct member *find_member(const union list_of_member *members, struct slice serial)
{
    const struct member *items = members->items;
    for (size_t i = 0; i < members->count; i++) {
        if (items[i].standing != STANDING_REMOVED && slice_equal(items[i].serial, serial)) {
            return &items[i];
        }
    }
    return NULL;
}

static struct slice entry_name(const struct entries_view *view, struct slice serial)
{
    const struct appliance_entry *entries = view->entries.items;
    for (size_t i = 0; i < view->entries.count; i++) {
        if (entry_serials_equal(entries[i].access.serial, serial)) {
            return entries[i].access.name;
        }
    }
    return slice_of("");
}

/* The last arrival of what a source is a part of: its kind of log, or the appliance. */
static uint64_t last_of_whole(const struct appliance_view *view, const struct source_view *part)
{
    const struct source_view *sources = view->sources.items;
    if (part->feed.size == 0) {
        return view->last_arrival_ms;
    }
    for (size_t i = 0; i < view->sources.count; i++) {
        if (sources[i].log == part->log && sources[i].feed.size == 0) {
            return sources[i].last_arrival_ms;
        }
    }
    return 0;
}

/* A source that stopped together with the whole is not named: the whole is. */
static bool is_silent_alone(const struct appliance_view *view, const struct source_view *source,
                            uint64_t now_ms)
{
    return source->silent_at_ms != 0 && now_ms >= source->silent_at_ms &&
           last_of_whole(view, source) >= source->last_arrival_ms + HABIT_SILENCE_MIN_MS &&
           (source->feed.size == 0 || now_ms < source->last_arrival_ms + FEED_SILENCE_MAX_MS);
}

static bool is_active_feed(const struct appliance_view *view, const struct source_view *source,
                           uint64_t now_ms)
{
    (void)view;
    return source->feed.size > 0 && now_ms < source->last_arrival_ms + FEED_ACTIVE_MS;
}

typedef bool source_filter(const struct appliance_view *view, const struct source_view *source,
                           uint64_t now_ms);

static union list_of_rpc_silent_log list_sources(struct arena *arena,
                                                 const struct appliance_view *view, uint64_t now_ms,
                                                 source_filter *is_wanted)
{
    const struct source_view *sources = view->sources.items;
    struct rpc_silent_log *logs = arena_alloc(arena, view->sources.count, sizeof *logs);
    size_t count = 0;
    for (size_t i = 0; i < view->sources.count; i++) {
        if (is_wanted(view, &sources[i], now_ms)) {
            logs[count++] = (struct rpc_silent_log){slice_of(arrivals_log_name(sources[i].log)),
                                                    sources[i].feed, sources[i].last_arrival_ms};
        }
    }
    return (union list_of_rpc_silent_log){.items = logs, .count = count};
}

static const char *state_of(const struct appliance_view *view, union list_of_rpc_silent_log silent,
                            uint64_t now_ms)
{
    const struct rpc_silent_log *logs = silent.items;
    for (size_t i = 0; i < silent.count; i++) {
        if (logs[i].feed.size == 0) {
            return "silent";
        }
    }
    if (view->silent_at_ms == 0) {
        return "learning";
    }
    return now_ms >= view->silent_at_ms ? "silent" : "active";
}

bool appliance_is_silent(const struct rpc_appliance *appliance)
{
    return slice_equal(appliance->state, slice_of(APPLIANCE_STATE_SILENT));
}

bool appliance_is_wholly_silent(const struct rpc_appliance *appliance, uint64_t now_ms)
{
    return appliance->silent_at_ms != 0 && now_ms >= appliance->silent_at_ms;
}

struct status appliance_list(struct store *store, struct arena *arena, uint64_t now_ms,
                             union list_of_rpc_appliance *out)
{
    struct codec_list stored;
    union list_of_member members;
    struct entries_view entries;
    struct status status = store_appliances(store, arena, now_ms, &stored);
    status = failed(status) ? status : store_members(store, arena, &members);
    if (!failed(status)) {
        status = store_entries(store, arena, &entries);
    }
    if (failed(status)) {
        return status;
    }
    struct rpc_appliance *rows = arena_alloc(arena, stored.count, sizeof *rows);
    const struct appliance_view *views = stored.items;
    for (size_t i = 0; i < stored.count; i++) {
        const struct appliance_view *view = &views[i];
        const struct member *member = find_member(&members, view->serial);
        struct slice logged_name = view->host.size > 0 ? view->host : view->serial;
        union list_of_rpc_silent_log silent = list_sources(arena, view, now_ms, is_silent_alone);
        rows[i] = (struct rpc_appliance){
            .serial = view->serial,
            .name = member != NULL ? member->name : logged_name,
            .member = member != NULL,
            .logs = arrivals_log_names(arena, view->logs),
            .state = slice_of(state_of(view, silent, now_ms)),
            .first_arrival_ms = view->first_arrival_ms,
            .last_arrival_ms = view->last_arrival_ms,
            .silent_at_ms = view->silent_at_ms,
            .records_last_hour = view->records_last_hour,
            .lines = view->lines,
            .lines_not_understood = view->lines_not_understood,
            .misread = view->misread,
            .silent_logs = silent,
            .entry = entry_name(&entries, view->serial),
            .feeds = list_sources(arena, view, now_ms, is_active_feed),
        };
    }
    *out = (union list_of_rpc_appliance){.items = rows, .count = stored.count};
    return OK;
}
