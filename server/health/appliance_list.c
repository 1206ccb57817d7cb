/*
 * The list of appliances, from the state.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "appliance_list.h"

#include "arrivals.h"
#include "store/appliance.h"

static const struct member *find_member(const struct codec_list *members, struct slice serial)
{
    const struct member *items = members->items;
    for (size_t i = 0; i < members->count; i++) {
        if (items[i].standing != STANDING_REMOVED && slice_equal(items[i].serial, serial)) {
            return &items[i];
        }
    }
    return NULL;
}

static const char *state_of(const struct appliance_view *view, uint64_t now_ms)
{
    if (view->silent_at_ms == 0) {
        return "learning";
    }
    return now_ms >= view->silent_at_ms ? "silent" : "active";
}

bool appliance_is_silent(const struct rpc_appliance *appliance)
{
    return slice_equal(appliance->state, slice_of("silent"));
}

struct status appliance_list(struct store *store, struct arena *arena, uint64_t now_ms,
                             struct codec_list *out)
{
    struct codec_list stored;
    struct codec_list members;
    struct status status = store_appliances(store, arena, now_ms, &stored);
    status = failed(status) ? status : store_members(store, arena, &members);
    if (failed(status)) {
        return status;
    }
    struct rpc_appliance *rows = arena_alloc(arena, stored.count, sizeof *rows);
    if (rows == NULL) {
        return fail(STATUS_NO_MEMORY, "list appliances");
    }
    const struct appliance_view *views = stored.items;
    for (size_t i = 0; i < stored.count; i++) {
        const struct appliance_view *view = &views[i];
        const struct member *member = find_member(&members, view->serial);
        struct slice logged_name = view->host.size > 0 ? view->host : view->serial;
        rows[i] = (struct rpc_appliance){
            .serial = view->serial,
            .name = member != NULL ? member->name : logged_name,
            .member = member != NULL,
            .logs = arrivals_log_names(arena, view->logs),
            .state = slice_of(state_of(view, now_ms)),
            .first_arrival_ms = view->first_arrival_ms,
            .last_arrival_ms = view->last_arrival_ms,
            .silent_at_ms = view->silent_at_ms,
            .records_last_hour = view->records_last_hour,
            .lines = view->lines,
            .lines_not_understood = view->lines_not_understood,
        };
    }
    *out = (struct codec_list){.items = rows, .count = stored.count};
    return OK;
}
