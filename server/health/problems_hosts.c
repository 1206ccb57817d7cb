/*
 * Problems of the members' hosts, from what each has reported (host_duties.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/text.h"
#include "catalogue/hosts.h"
#include "problem_list.h"

/* Once there are so many, no further host is named, so that other problems fit, too. */
#define HOST_PROBLEMS_MAX 16

/* The names of units in one problem, so that the command in its remedy is whole. */
#define UNITS_SIZE_MAX 200

/* Units, as a sentence and as a command name them. */
struct unit_names {
    struct slice listed;
    struct slice typed;
    uint64_t count;
};

static void name_unit(struct arena *arena, struct unit_names *names, struct slice unit)
{
    if (names->count == 0) {
        *names = (struct unit_names){unit, unit, 1};
    } else if (names->listed.size + unit.size < UNITS_SIZE_MAX) {
        names->listed = view_text(arena, "%.*s, %.*s", SLICE_ARG(names->listed), SLICE_ARG(unit));
        names->typed = view_text(arena, "%.*s %.*s", SLICE_ARG(names->typed), SLICE_ARG(unit));
        names->count++;
    }
}

static void look_at_services(struct problem_list *list, const struct rpc_member *member)
{
    const struct rpc_service *services = member->host.services.items;
    struct unit_names missing = {0};
    struct unit_names stopped = {0};
    struct unit_names outdated = {0};
    for (size_t i = 0; i < member->host.services.count; i++) {
        if (slice_is(services[i].state, SERVICE_STATE_MISSING)) {
            name_unit(list->arena, &missing, services[i].unit);
        } else if (slice_is(services[i].state, SERVICE_STATE_STOPPED) ||
                   slice_is(services[i].state, SERVICE_STATE_FAILED)) {
            name_unit(list->arena, &stopped, services[i].unit);
        } else if (services[i].outdated) {
            name_unit(list->arena, &outdated, services[i].unit);
        }
    }
    if (missing.count > 0) {
        topic_of(list, "setup", member->name);
        add(list, CODE_PROBLEM_SETUP_UNFINISHED,
            VALUES(.node = member->name, .name = missing.listed));
    }
    if (stopped.count > 0) {
        topic_of(list, "services", member->name);
        add(list, CODE_PROBLEM_SERVICES_STOPPED,
            VALUES(.node = member->name, .name = stopped.listed, .count = stopped.count,
                   .id = stopped.typed));
    }
    if (outdated.count > 0) {
        topic_of(list, "settings", member->name);
        add(list, CODE_PROBLEM_SETTINGS_UNAPPLIED,
            VALUES(.node = member->name, .name = outdated.listed));
    }
}

static void look_at_channels(struct problem_list *list, const struct rpc_member *member)
{
    for (size_t i = 0; i < member->host.channels.count; i++) {
        const struct rpc_channel *channel = &member->host.channels.items[i];
        if (channel->failing || channel->reason.size > 0) {
            list->topic = view_text(list->arena, "notices:%.*s:%.*s", SLICE_ARG(member->name),
                                    SLICE_ARG(channel->name));
            add(list, channel->failing ? CODE_PROBLEM_NOTICES_FAIL : CODE_PROBLEM_NOTICES_REFUSED,
                VALUES(.node = member->name, .kind = channel->name, .reason = channel->reason));
        }
    }
}

static uint64_t count_damaged(const struct rpc_kept_backups *kept)
{
    uint64_t count = 0;
    for (size_t i = 0; i < kept->backups.count; i++) {
        count += slice_is(kept->backups.items[i].state, KEPT_STATE_DAMAGED);
    }
    return count;
}

static void look_at_backups(struct problem_list *list, const struct rpc_member *member)
{
    const uint64_t damaged_count = count_damaged(&member->host.kept);
    if (damaged_count > 0) {
        topic_of(list, "kept-backups", member->name);
        add(list, CODE_PROBLEM_BACKUPS_DAMAGED,
            VALUES(.node = member->name, .count = damaged_count));
    }
    if (member->host.backup_failed) {
        topic_of(list, "host-backup", member->name);
        add(list, CODE_PROBLEM_BACKUP_FAILED, VALUES(.node = member->name));
    }
    if (member->host.copy_failed) {
        topic_of(list, "host-copy", member->name);
        add(list, CODE_PROBLEM_COPY_FAILED, VALUES(.node = member->name));
    }
    if (member->host.key_file.size > 0) {
        topic_of(list, "key-file", member->name);
        add(list, CODE_PROBLEM_KEY_ON_HOST,
            VALUES(.node = member->name, .name = member->host.key_file));
    }
}

void problems_hosts(struct problem_list *list, const struct rpc_cluster_status *view)
{
    const size_t end = list->count + HOST_PROBLEMS_MAX;
    for (size_t i = 0; i < view->members.count; i++) {
        const struct rpc_member *member = &view->members.items[i];
        if (list->count >= end && !member->self) {
            continue;
        }
        if (slice_is(member->host.state, HOST_STATE_SILENT)) {
            topic_of(list, "host", member->name);
            add(list, CODE_PROBLEM_HOST_SILENT, VALUES(.node = member->name));
        }
        look_at_services(list, member);
        look_at_channels(list, member);
        look_at_backups(list, member);
    }
}
