/*
 * Problems of a cluster, each with its remedy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "problems.h"

#include <stdio.h>
#include <string.h>

#include "appliance_list.h"
#include "base/clock.h"
#include "base/text.h"
#include "catalogue/cluster.h"
#include "catalogue/setup.h"
#include "cluster/leave.h"
#include "cluster/neighbours.h"
#include "cluster/saved.h"
#include "node/level_gate.h"
#include "problem_list.h"
#include "problems_intake.h"
#include "protocol/rpc_frame.h"
#include "repair/comparer.h"
#include "repair/damage.h"
#include "repair/damaged_files.h"
#include "repair/rebuild.h"
#include "retention/deletion_rules.h"
#include "store/command.h"
#include "views.h"

#define FILLED_PERCENT 80 /* From here on a limit is spoken of. */
#define LAG_ENTRIES 10000
#define MIB (UINT64_C(1) << 20U)

/* Members that are named for their clocks, or for their stores' sizes, so that other problems fit, too. */
#define NAMED_MEMBERS_MAX 8

static void look_at_suspension(struct daemon *daemon, struct problem_list *list)
{
    const struct suspension *suspension = daemon->suspension;
    topic_of(list, "suspended", slice_of(daemon->config.name));
    if (daemon_is_suspended(daemon)) {
        add(list, CODE_PROBLEM_SUSPENDED,
            VALUES(.at = suspension->since_ms,
                   .kind = slice_of(suspension_kind_name(suspension->kind)),
                   .reason = slice_of(suspension->reason.message),
                   .said = slice_of(suspension_remedy(suspension->kind))));
        severe(list);
    }
}

static const char *advise_on_damage(const struct daemon *daemon)
{
    if (daemon->damage->state != DAMAGE_WAITING) {
        return CODE_PHRASE_BEING_REBUILT;
    }
    return daemon->identity.contacts.count > 0 ? CODE_PHRASE_REBUILD_HERE
                                               : CODE_PHRASE_RESTORE_HERE;
}

static void look_at_data(struct daemon *daemon, struct problem_list *list)
{
    uint64_t open_index = comparer_open_index(daemon->comparer);
    const char *words = rebuild_words(daemon->rebuild);
    topic(list, "data");
    if (daemon->damage->state != DAMAGE_NONE) {
        add(list, CODE_PROBLEM_DAMAGED,
            VALUES(.state = slice_of(damage_state_name(daemon->damage->state)),
                   .reason = slice_of(daemon->damage->reason),
                   .more = words[0] == '\0' ? NULL : CODE_PHRASE_WITH_DETAIL,
                   .advice = advise_on_damage(daemon), .detail = slice_of(words)));
        severe(list);
    }
    topic(list, "replicas");
    if (open_index != 0) {
        add(list, CODE_PROBLEM_REPLICAS_DIFFER, VALUES(.number = open_index));
        severe(list);
    }
}

static void look_at_disk(struct daemon *daemon, const struct consensus_status *raft,
                         struct problem_list *list)
{
    const struct disk_watch *watch = &daemon->disk;
    const uint64_t free_mib = watch->space.free >> 20U;
    enum disk_state state = disk_watch_state(watch);
    topic_of(list, "disk", slice_of(daemon->config.name));
    if (state == DISK_FULL) {
        add(list, CODE_PROBLEM_DISK_FULL,
            VALUES(.node = slice_of(daemon->config.name), .mib = free_mib,
                   .inodes = watch->space.free_inodes));
        severe(list);
    } else if (state == DISK_LOW) {
        add(list, CODE_PROBLEM_DISK_LOW,
            VALUES(.node = slice_of(daemon->config.name), .mib = free_mib,
                   .inodes = watch->space.free_inodes));
    }
    topic_of(list, "log", slice_of(daemon->config.name));
    if (raft->log_low && state != DISK_FULL) {
        add(list, CODE_PROBLEM_LOG_RESERVE, NULL);
    }
}

static void look_at_quorum(struct daemon *daemon, struct problem_list *list,
                           const struct rpc_cluster_status *view)
{
    topic(list, "quorum");
    if (daemon->removed) {
        add(list, CODE_PROBLEM_REMOVED,
            VALUES(.said = slice_of(daemon->removed_reason[0] == '\0'
                                        ? "the cluster has removed this node"
                                        : daemon->removed_reason)));
        severe(list);
    } else if (leave_has_left(daemon)) {
        topic(list, "left");
        add(list, CODE_PROBLEM_LEFT, NULL);
        severe(list);
    } else if (!daemon_is_suspended(daemon) && (view->leader.size == 0 || !view->quorum) &&
               !problem_unknown_caller(daemon, list)) {
        struct status status = daemon_no_leader(daemon);
        const size_t reason_size = strcspn(status.message, "\n");
        const bool is_since_start = failed_as(status, CODE_NO_QUORUM_SINCE_START);
        add(list,
            is_since_start || failed_as(status, CODE_NO_QUORUM) ? CODE_PROBLEM_NO_QUORUM
                                                                : CODE_PROBLEM_NO_LEADER,
            VALUES(.said = {status.message, reason_size},
                   .more = is_since_start ? CODE_PHRASE_MAYBE_REMOVED : NULL));
        severe(list);
    }
}

/* A voter with a full disk still answers, so the quorum holds while nothing can be committed. The disk of a single
 * voter is a problem of its own already. */
static void look_at_writers(struct daemon *daemon, const struct consensus_status *raft,
                            struct problem_list *list, const struct rpc_cluster_status *view)
{
    const struct voter_counts voters = view_voters(daemon, raft);
    if (!view->quorum || voters.all == 1 || voters.refusing == 0 ||
        voters.writing >= voters.needed) {
        return;
    }
    topic(list, "writers");
    add(list, CODE_PROBLEM_TOO_FEW_WRITERS,
        VALUES(.count = voters.writing, .total = voters.all, .limit = voters.needed));
    severe(list);
}

static void look_at_recovery(struct daemon *daemon, struct problem_list *list)
{
    topic(list, "setback");
    if (daemon->setback[0] != '\0') {
        add(list, CODE_PROBLEM_SETBACK, VALUES(.reason = slice_of(daemon->setback)));
    }
}

/* What another node said of itself. */
static void look_at_neighbour(struct problem_list *list, const struct rpc_member *member,
                              const struct neighbour *told)
{
    const uint64_t free_mib = told == NULL ? 0 : told->disk_free >> 20U;
    topic_of(list, told != NULL && told->suspended ? "suspended" : "disk", member->name);
    if (told != NULL && told->suspended) {
        add(list, CODE_PROBLEM_MEMBER_SUSPENDED,
            VALUES(.node = member->name, .kind = slice_of(told->kind),
                   .reason = slice_of(told->reason), .said = slice_of(told->remedy)));
        severe(list);
    } else if (told != NULL && slice_is(slice_of(told->disk), disk_state_name(DISK_FULL))) {
        add(list, CODE_PROBLEM_MEMBER_DISK_FULL, VALUES(.node = member->name, .mib = free_mib));
        severe(list);
    } else if (told != NULL && slice_is(slice_of(told->disk), disk_state_name(DISK_LOW))) {
        add(list, CODE_PROBLEM_MEMBER_DISK_LOW, VALUES(.node = member->name, .mib = free_mib));
    }
}

/* What a node saw before it joined, and nobody has. */
static void look_at_saved(struct daemon *daemon, struct problem_list *list,
                          const struct rpc_member *member, const struct neighbour *told)
{
    uint64_t records = member->self   ? saved_undelivered(daemon->saved)
                       : told != NULL ? told->aside
                                      : 0;
    topic_of(list, "saved", member->name);
    if (records > 0) {
        add(list, CODE_PROBLEM_SET_ASIDE, VALUES(.count = records, .node = member->name));
    }
}

static void look_at_damaged_files(const struct daemon *daemon, struct problem_list *list,
                                  const struct rpc_member *member, const struct neighbour *told)
{
    struct slice folder = {0};
    uint64_t size = 0;
    if (member->self) {
        folder = slice_of(daemon->damaged_files->folder.path);
        size = daemon->damaged_files->folder.size;
    } else if (told != NULL) {
        folder = slice_of(told->damaged_folder);
        size = told->damaged_size;
    }
    if (folder.size > 0 && member->damage.size == 0) {
        topic_of(list, "damaged-files", member->name);
        add(list, CODE_PROBLEM_REBUILD_LEFTOVERS,
            VALUES(.node = member->name, .mib = (size + MIB - 1) / MIB, .name = folder));
    }
}

static void look_at_member(struct daemon *daemon, struct problem_list *list,
                           const struct rpc_member *member)
{
    if (!slice_is(member->standing, NODE_STANDING_MEMBER) &&
        !slice_is(member->standing, NODE_STANDING_JOINING)) {
        return;
    }
    const struct neighbour *told =
        member->self ? NULL : neighbours_find(daemon->neighbours, member->node_id);
    look_at_neighbour(list, member, told);
    look_at_saved(daemon, list, member, told);
    look_at_damaged_files(daemon, list, member, told);
    topic_of(list, "member", member->name);
    if (member->damage.size > 0) {
        add(list, CODE_PROBLEM_MEMBER_DAMAGED,
            VALUES(.node = member->name, .reason = member->damage,
                   .advice = slice_is(member->quarantine, REBUILD_STEP_TOLD)
                                 ? CODE_PHRASE_REBUILD_THERE
                                 : CODE_PHRASE_BEING_REBUILT));
    } else if (told != NULL && told->suspended) {
        /* It answers, and has said why it is silent otherwise. */
    } else if (daemon_leads(daemon) && !member->self &&
               member->heard_ms_ago > 3 * daemon->config.election_timeout_ms) {
        add(list, CODE_PROBLEM_UNREACHABLE, VALUES(.node = member->name));
        severe(list);
    } else if (member->lag > LAG_ENTRIES) {
        add(list, CODE_PROBLEM_BEHIND, VALUES(.node = member->name, .count = member->lag));
    }
    problem_certificate(list, CODE_PROBLEM_NODE_CERTIFICATE, "node", member->name,
                        member->certificate_not_after_ms);
}

/* Rounded to its unit, so that the words stay the same from one comparison to the next. */
static void round_skew(uint64_t skew_s, struct problem_values *values)
{
    static const struct {
        const char *name;
        uint64_t size_s;
    } units[] = {{"days", 86400}, {"hours", 3600}, {"minutes", 60}, {"seconds", 1}};
    size_t at = 0;
    while (units[at].size_s > 1 && 4 * skew_s < 7 * units[at].size_s) {
        at++;
    }
    values->count = (skew_s + units[at].size_s / 2) / units[at].size_s;
    values->kind = slice_of(units[at].name);
}

static void look_at_clock(struct daemon *daemon, struct problem_list *list,
                          const struct rpc_member *member)
{
    const struct neighbour_clock clock = neighbours_clock(daemon->neighbours, member->node_id);
    struct problem_values values = {
        .node = member->name,
        .part = CODE_PHRASE_MAJORITY_CLOCKS,
        .more = member->leader ? CODE_PHRASE_LEADS : CODE_PHRASE_DOES_NOT_LEAD,
    };
    round_skew(member->clock_skew_s, &values);
    if (clock.verdict == NEIGHBOUR_CLOCK_DISPUTED) {
        values.part = CODE_PHRASE_OTHER_CLOCK;
        values.other = daemon_name_of(daemon, list->arena, clock.other_id);
    }
    if (member->leader && clock.verdict == NEIGHBOUR_CLOCK_DIFFERS) {
        values.advice = CODE_PHRASE_TRANSFER;
    }
    const char *code = clock.skew_ms > 0 ? CODE_PROBLEM_CLOCK_AHEAD : CODE_PROBLEM_CLOCK_BEHIND;
    topic_of(list, "clock", member->name);
    add(list, code, &values);
}

static void look_at_clocks(struct daemon *daemon, struct problem_list *list,
                           const struct rpc_cluster_status *view)
{
    const struct rpc_member *members = view->members.items;
    size_t count = 0;
    for (size_t i = 0; i < view->members.count && count < NAMED_MEMBERS_MAX; i++) {
        if (members[i].clock_skew_s > 0) {
            look_at_clock(daemon, list, &members[i]);
            count++;
        }
    }
}

/* 0 if it is not known. */
static uint64_t store_size_max_mib_of(const struct daemon *daemon, const struct rpc_member *member)
{
    if (!slice_is(member->standing, NODE_STANDING_MEMBER)) {
        return 0;
    }
    if (member->self) {
        return daemon->config.store_size_max_mib;
    }
    const struct neighbour *told = neighbours_recall(daemon->neighbours, member->node_id);
    return told == NULL ? 0 : told->store_size_max_mib;
}

/* Only the leader's limit makes room, and any member may come to lead. */
static void look_at_store_sizes(struct daemon *daemon, struct problem_list *list,
                                const struct rpc_cluster_status *view)
{
    const struct rpc_member *members = view->members.items;
    struct slice largest = {0};
    uint64_t largest_mib = 0;
    size_t count = 0;
    for (size_t i = 0; i < view->members.count; i++) {
        const uint64_t size_mib = store_size_max_mib_of(daemon, &members[i]);
        if (size_mib > largest_mib || (size_mib == largest_mib && members[i].leader)) {
            largest = members[i].name;
            largest_mib = size_mib;
        }
    }
    for (size_t i = 0; i < view->members.count && count < NAMED_MEMBERS_MAX; i++) {
        const struct slice name = members[i].name;
        const uint64_t size_mib = store_size_max_mib_of(daemon, &members[i]);
        if (size_mib == 0 || size_mib == largest_mib) {
            continue;
        }
        count++;
        topic_of(list, "store-size", name);
        add(list, CODE_PROBLEM_STORE_SIZES,
            VALUES(.mib = size_mib, .node = name, .other_mib = largest_mib, .other = largest));
    }
}

static void look_at_pause(struct daemon *daemon, struct problem_list *list)
{
    if (daemon->store != NULL && store_is_paused(daemon->store)) {
        topic(list, "restored");
        add(list, CODE_PROBLEM_RESTORED, NULL);
        severe(list);
    }
}

static void look_at_export(struct daemon *daemon, struct problem_list *list,
                           const struct rpc_export *view)
{
    topic(list, "dead-letters");
    if (view->dead_lettered > 0) {
        add(list, CODE_PROBLEM_DEAD_LETTERS, VALUES(.count = view->dead_lettered));
    }
    topic(list, "paused");
    if (view->paused && (daemon->store == NULL || !store_is_paused(daemon->store))) {
        add(list, CODE_PROBLEM_EXPORT_PAUSED,
            VALUES(.more = view->pause_reason.size > 0 ? CODE_PHRASE_WITH_NOTE : NULL,
                   .note = view->pause_reason));
    }
    topic(list, "export");
    if (view->last_error.size > 0) {
        add(list, CODE_PROBLEM_EXPORT_FAILS,
            VALUES(.cause = coded_field_join(view->last_error, view->last_error_coded)));
    }
    topic(list, "outbox");
    /* Records are refused a batch at a time, so the last places may never be taken. */
    if (view->outbox_max > 0 && view->pending > 0 &&
        view->pending + RPC_RECORDS_MAX > view->outbox_max &&
        view->pending >= view->outbox_max / 100 * FILLED_PERCENT) {
        add(list, CODE_PROBLEM_OUTBOX_FULL,
            VALUES(.count = view->pending, .limit = view->outbox_max,
                   .advice = CODE_PHRASE_REMOVE_OUTBOX_MAX));
        severe(list);
    } else if (view->outbox_max > 0 && view->pending >= view->outbox_max / 100 * FILLED_PERCENT) {
        add(list, CODE_PROBLEM_OUTBOX_FILLS,
            VALUES(.count = view->pending, .limit = view->outbox_max));
    }
}

static void look_at_store(struct daemon *daemon, struct problem_list *list,
                          const struct rpc_cluster_status *view)
{
    static const char *const codes[] = {
        [RETENTION_DELETES_OLDEST] = CODE_PROBLEM_STORE_DELETES,
        [RETENTION_DELETES_UNEXPORTED] = CODE_PROBLEM_STORE_DELETES_UNEXPORTED,
        [RETENTION_DELETES_NOTHING] = CODE_PROBLEM_STORE_FILLS,
    };
    _Static_assert(RETENTION_FULL_PERCENT == 90, "their sentences name it");
    struct export_view export;
    topic(list, "store");
    if (view->store_max == 0 || view->store_used < view->store_max / 100 * FILLED_PERCENT ||
        failed(store_export(daemon->store, list->arena, &export))) {
        return;
    }
    enum retention_outlook outlook = retention_outlook(daemon->store, &export);
    add(list, codes[outlook],
        VALUES(.mib = view->store_used >> 20U, .other_mib = view->store_max >> 20U));
    /* Deleting keeps the store a little below the level at which it begins. */
    if (outlook != RETENTION_DELETES_OLDEST &&
        view->store_used >= view->store_max / 100 * (RETENTION_FULL_PERCENT - 5)) {
        severe(list);
    }
}

/* Without a quorum nothing can arrive, which says nothing about the appliances. */
static union list_of_rpc_appliance appliances_to_judge(struct daemon *daemon, struct arena *arena,
                                                       const struct rpc_cluster_status *view)
{
    union list_of_rpc_appliance appliances;
    bool is_known = daemon->store != NULL && view->quorum &&
                    !failed(appliance_list(daemon->store, arena, clock_now_ms(), &appliances));
    return is_known ? appliances : (union list_of_rpc_appliance){0};
}

/* Events are worded like problems, and are added after them. */
static void part_events(struct rpc_cluster_status *view)
{
    struct rpc_problem *items = view->problems.items;
    while (view->problems.count > 0 &&
           slice_is(items[view->problems.count - 1].about, PROBLEM_ABOUT_EVENT)) {
        view->problems.count--;
        view->events = (union list_of_rpc_problem){.items = &items[view->problems.count],
                                                   .count = view->events.count + 1};
    }
}

static const char *why_not_storing(struct daemon *daemon, const struct rpc_cluster_status *view,
                                   union list_of_rpc_appliance appliances)
{
    if (leave_is_out(daemon)) {
        return NOT_STORING_LEFT;
    }
    if (view->quorum && level_gate_is_closed(daemon)) {
        return NOT_STORING_UPGRADE;
    }
    return problems_not_storing(view, appliances, clock_now_ms());
}

void problems_list(struct daemon *daemon, struct arena *arena, const struct consensus_status *raft,
                   struct rpc_cluster_status *out)
{
    struct problem_list list = {
        .arena = arena,
        .items = arena_alloc(arena, RPC_PROBLEMS_MAX, sizeof *list.items),
    };
    list.about = "node";
    look_at_suspension(daemon, &list);
    look_at_disk(daemon, raft, &list);
    list.about = "cluster";
    look_at_data(daemon, &list);
    look_at_quorum(daemon, &list, out);
    look_at_writers(daemon, raft, &list, out);
    look_at_recovery(daemon, &list);
    look_at_pause(daemon, &list);
    list.about = "members";
    const struct rpc_member *members = out->members.items;
    for (size_t i = 0; i < out->members.count; i++) {
        look_at_member(daemon, &list, &members[i]);
    }
    problems_transfer(daemon, &list, raft);
    problems_certificates(daemon, &list);
    problems_upgrade(daemon, &list, out);
    problems_web(daemon, &list);
    problems_mailbox(daemon, &list);
    problems_m365(daemon, &list, out);
    look_at_clocks(daemon, &list, out);
    look_at_store_sizes(daemon, &list, out);
    list.about = "registration";
    problems_registration(daemon, &list, &out->registration);
    list.about = "export";
    look_at_export(daemon, &list, &out->export);
    problems_credentials(daemon, &list, out);
    list.about = "store";
    const size_t before_store = list.count;
    look_at_store(daemon, &list, out);
    problems_retention(daemon, &list, list.count > before_store);
    problems_archive(daemon, &list);
    list.about = "cluster";
    problems_key(daemon, &list);
    problems_backup(daemon, &list, out);
    list.about = "host";
    problems_hosts(&list, out);
    list.about = "appliances";
    union list_of_rpc_appliance appliances = appliances_to_judge(daemon, arena, out);
    problems_appliances(&list, appliances, clock_now_ms());
    problems_feeds(daemon, &list);
    problems_gaps(daemon, &list);
    problems_entries(daemon, &list);
    list.about = "mail";
    problems_mail(daemon, &list, out);
    list.about = "event";
    problems_widenings(daemon, &list);
    out->problems = (union list_of_rpc_problem){.items = list.items, .count = list.count};
    part_events(out);
    out->not_storing = slice_of(why_not_storing(daemon, out, appliances));
}
