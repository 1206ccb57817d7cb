/*
 * Keeping the reports of this node's host.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "host_duties.h"

static struct host_service recall_service(const struct host_duties *duties, struct slice unit)
{
    for (size_t i = 0; i < duties->service_count; i++) {
        if (slice_equal(slice_of(duties->services[i].unit), unit)) {
            return duties->services[i];
        }
    }
    return (struct host_service){0};
}

static void track(uint64_t *since_ms, bool holds, uint64_t now_ms)
{
    if (!holds) {
        *since_ms = 0;
    } else if (*since_ms == 0) {
        *since_ms = now_ms;
    }
}

void host_duties_release(struct host_duties *duties)
{
    arena_release(&duties->kept_arena);
    duties->kept = (struct rpc_kept_backups){0};
}

void host_duties_on_tick(struct host_duties *duties, uint64_t now_ms)
{
    track(&duties->heard_at_ms, true, now_ms);
}

void host_duties_note(struct host_duties *duties, const struct rpc_host *report, uint64_t now_ms)
{
    struct host_service services[RPC_HOST_SERVICES_MAX] = {0};
    const struct rpc_service *told = report->services.items;
    for (size_t i = 0; i < report->services.count; i++) {
        struct host_service *service = &services[i];
        *service = recall_service(duties, told[i].unit);
        (void)slice_to_text(told[i].unit, service->unit, sizeof service->unit);
        (void)slice_to_text(told[i].state, service->state, sizeof service->state);
        track(&service->down_since_ms, strcmp(service->state, "running") != 0, now_ms);
        track(&service->outdated_since_ms, told[i].outdated, now_ms);
    }
    memcpy(duties->services, services, sizeof services);
    duties->service_count = report->services.count;
    (void)slice_to_text(report->key_file, duties->key_file, sizeof duties->key_file);
    duties->heard_at_ms = now_ms;
    duties->told = *report;
    duties->told.state = slice_of(HOST_STATE_REPORTED);
    duties->told.key_file = slice_of(duties->key_file);
    duties->told.services = (union list_of_rpc_service){0};
    duties->told.channels = (union list_of_rpc_channel){0};
}

/* The place of that name, or else the one that expires first. */
static struct host_channel *place_channel(struct host_duties *duties, struct slice name)
{
    struct host_channel *first = &duties->channels[0];
    for (size_t i = 0; i < RPC_HOST_CHANNELS_MAX; i++) {
        struct host_channel *channel = &duties->channels[i];
        if (slice_equal(channel->told.name, name)) {
            return channel;
        }
        if (channel->until_ms < first->until_ms) {
            first = channel;
        }
    }
    return first;
}

void host_duties_note_channel(struct host_duties *duties, const struct rpc_channel_report *report,
                              uint64_t now_ms)
{
    struct host_channel *channel = place_channel(duties, report->channel.name);
    (void)slice_to_text(report->channel.name, channel->name, sizeof channel->name);
    (void)slice_to_text(report->channel.reason, channel->reason, sizeof channel->reason);
    channel->told = report->channel;
    channel->told.name = slice_of(channel->name);
    channel->told.reason = slice_of(channel->reason);
    channel->until_ms = now_ms + report->lasts_ms;
}

struct status host_duties_note_backups(struct host_duties *duties,
                                       const struct rpc_kept_backups *report, const char *host)
{
    struct rpc_kept_backups kept = *report;
    size_t size = 0;
    host_duties_release(duties);
    const struct status status =
        codec_keep(&rpc_kept_backups_codec, &kept, &duties->kept_arena, &size);
    if (failed(status)) {
        return status;
    }
    struct rpc_kept_backup *backups = kept.backups.items;
    const struct slice name = arena_copy(&duties->kept_arena, slice_of(host));
    for (size_t i = 0; i < kept.backups.count; i++) {
        backups[i].host = name;
    }
    duties->kept = kept;
    return OK;
}

static union list_of_rpc_service view_services(const struct host_duties *duties, uint64_t alarm_ms,
                                               struct arena *arena)
{
    struct rpc_service *rows = arena_alloc(arena, duties->service_count, sizeof *rows);
    for (size_t i = 0; i < duties->service_count; i++) {
        const struct host_service *service = &duties->services[i];
        const bool is_starting =
            service->down_since_ms != 0 && duties->heard_at_ms - service->down_since_ms < alarm_ms;
        rows[i] = (struct rpc_service){
            .unit = slice_of(service->unit),
            .state = slice_of(is_starting ? SERVICE_STATE_STARTING : service->state),
            .outdated = service->outdated_since_ms != 0 &&
                        duties->heard_at_ms - service->outdated_since_ms >= alarm_ms,
        };
    }
    return (union list_of_rpc_service){.items = rows, .count = duties->service_count};
}

static union list_of_rpc_channel view_channels(const struct host_duties *duties, uint64_t now_ms,
                                               struct arena *arena)
{
    struct rpc_channel *rows = arena_alloc(arena, RPC_HOST_CHANNELS_MAX, sizeof *rows);
    size_t count = 0;
    for (size_t i = 0; i < RPC_HOST_CHANNELS_MAX; i++) {
        if (now_ms < duties->channels[i].until_ms) {
            rows[count++] = duties->channels[i].told;
        }
    }
    return (union list_of_rpc_channel){.items = rows, .count = count};
}

struct rpc_host host_duties_view(const struct host_duties *duties, uint64_t alarm_s,
                                 uint64_t now_ms, struct arena *arena)
{
    struct rpc_host view = {0};
    if (alarm_s == 0) {
        view.state = slice_of(HOST_STATE_UNWATCHED);
    } else if (duties->heard_at_ms != 0 &&
               now_ms - duties->heard_at_ms > HOST_SILENCE_MS + 1000 * alarm_s) {
        view.state = slice_of(HOST_STATE_SILENT);
    } else if (duties->told.state.size == 0) {
        view.state = slice_of(HOST_STATE_AWAITED);
    } else {
        view = duties->told;
        view.services = view_services(duties, 1000 * alarm_s, arena);
    }
    view.channels = view_channels(duties, now_ms, arena);
    view.kept = duties->kept;
    return view;
}
