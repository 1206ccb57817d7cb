/*
 * Views of members, registration, export and the whole cluster.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "views.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/x509.h"
#include "catalogue/maintenance.h"
#include "cluster/neighbours.h"
#include "host_duties.h"
#include "https/scopes.h"
#include "node/names.h"
#include "problems.h"
#include "protocol/record.h"
#include "protocol/sighting.h"
#include "registration/registration_doubts.h"
#include "store/command.h"
#include "store/registration_method.h"

struct slice view_recovery(const struct cluster_view *cluster, struct arena *arena)
{
    char at[CLOCK_TEXT_SIZE];
    return view_text(
        arena,
        "the cluster was recovered at %s by %.*s on %.*s as lineage %llu, without this "
        "node",
        clock_format(cluster->recovered_at_ms, at), SLICE_ARG(cluster->recovered_by),
        SLICE_ARG(cluster->recovered_on), (unsigned long long)cluster->lineage);
}

static void view_raft_member(struct daemon *daemon, const struct consensus_status *raft,
                             struct rpc_member *out)
{
    out->role = slice_of(RAFT_ROLE_NONE);
    out->heard_ms_ago = UINT64_MAX;
    for (size_t i = 0; i < raft->member_count; i++) {
        const struct consensus_member *node = &raft->members[i];
        if (node->node_id != out->node_id) {
            continue;
        }
        bool leads = daemon->event.role == CONSENSUS_LEADER;
        out->role = slice_of(member_role_name(node->role));
        out->connected = out->self || node->connected;
        out->heard_ms_ago = out->self ? 0 : node->heard_ms_ago;
        if (out->self) {
            out->lag = raft->last_index - raft->applied_index;
        } else if (leads && raft->last_index > node->match_index) {
            out->lag = raft->last_index - node->match_index;
        }
    }
}

static void view_progress(const struct consensus_transfer *transfer, struct rpc_member *out)
{
    out->catching_up = true;
    out->image_done = transfer->done_size;
    out->image_size = transfer->total_size;
    out->image_rate = transfer->rate;
}

/* What is sent goes to that member, what is fetched comes here. */
static void view_transfer(const struct consensus_status *raft, struct rpc_member *out)
{
    for (size_t i = 0; i < raft->transfer_count; i++) {
        const struct consensus_transfer *transfer = &raft->transfers[i];
        if (transfer->sending ? transfer->node_id == out->node_id : out->self) {
            view_progress(transfer, out);
        }
    }
    for (size_t i = 0; i < raft->member_count; i++) {
        const struct consensus_member *member = &raft->members[i];
        if (member->node_id == out->node_id && member->catch_up.total_size > 0) {
            view_progress(&member->catch_up, out);
        }
    }
    if (out->self && raft->catch_up.total_size > 0) {
        view_progress(&raft->catch_up, out);
    }
}

static void view_clock(const struct daemon *daemon, struct rpc_member *out)
{
    const struct neighbour_clock clock = neighbours_clock(daemon->neighbours, out->node_id);
    if (clock.verdict == NEIGHBOUR_CLOCK_AGREES) {
        out->clock = slice_of(MEMBER_CLOCK_AGREES);
    } else if (clock.verdict != NEIGHBOUR_CLOCK_UNKNOWN) {
        out->clock = slice_of(clock.skew_ms > 0 ? MEMBER_CLOCK_AHEAD : MEMBER_CLOCK_BEHIND);
        out->clock_skew_s = ((uint64_t)llabs(clock.skew_ms) + 500) / 1000;
    }
}

struct rpc_host view_host(struct daemon *daemon, struct arena *arena, uint64_t node_id)
{
    if (node_id == daemon->identity.node_id) {
        return host_duties_view(daemon->duties, daemon->config.host_alarm_s, clock_monotonic_ms(),
                                arena);
    }
    const struct neighbour *told = neighbours_recall(daemon->neighbours, node_id);
    struct rpc_host host = told != NULL ? told->host : (struct rpc_host){0};
    /* The problems of a host outlast its reboot, but nobody must wait for its notices meanwhile. */
    if (neighbours_find(daemon->neighbours, node_id) == NULL) {
        host.channels = (union list_of_rpc_channel){0};
    }
    return host;
}

/* A node that waits for the cluster's state, or replays its log, has no row there yet, and describes itself. */
static union list_of_member add_self(const struct daemon *daemon, struct arena *arena,
                                     union list_of_member members)
{
    const struct config *config = &daemon->config;
    const struct member *known = members.items;
    struct member *all = arena_alloc(arena, members.count + 1, sizeof *all);
    for (size_t i = 0; i < members.count; i++) {
        if (known[i].node_id == daemon->identity.node_id) {
            return members;
        }
        all[i] = known[i];
    }
    all[members.count] = (struct member){
        .node_id = daemon->identity.node_id,
        .name = slice_of(config->name),
        .serial = slice_of(config->serial),
        .version = slice_of(MUSTER_VERSION),
        .level = STORE_LEVEL,
        .peer_address = slice_of(config->peer_address),
        .rpc_address = slice_of(config->rpc_address),
        .certificate = buffer_slice(&daemon->identity.certificate),
        .standing = STANDING_JOINING,
    };
    return (union list_of_member){.items = all, .count = members.count + 1};
}

struct status view_members(struct daemon *daemon, struct arena *arena,
                           const struct consensus_status *raft, union list_of_rpc_member *out)
{
    union list_of_member members;
    struct status status = store_members(daemon->store, arena, &members);
    if (failed(status)) {
        return status;
    }
    if ((members.count == 0 || raft->catch_up.total_size > 0) && !daemon->identity.bootstrap &&
        !daemon->removed) {
        members = add_self(daemon, arena, members);
    }
    const struct member *all = members.items;
    struct rpc_member *rows = arena_alloc(arena, members.count, sizeof *rows);
    for (size_t i = 0; i < members.count; i++) {
        rows[i] = (struct rpc_member){
            .node_id = all[i].node_id,
            .name = all[i].name,
            .serial = all[i].serial,
            .standing = slice_of(standing_name(all[i].standing)),
            .leader = all[i].node_id == daemon->event.leader_id,
            .self = all[i].node_id == daemon->identity.node_id,
            .version = all[i].version,
            .level = all[i].level,
            .since_ms = all[i].since_ms,
            .peer_address = all[i].peer_address,
            .rpc_address = all[i].rpc_address,
            .quarantine = slice_of(quarantine_name(all[i].quarantine)),
            .damage = all[i].quarantine_reason,
        };
        view_raft_member(daemon, raft, &rows[i]);
        view_transfer(raft, &rows[i]);
        view_clock(daemon, &rows[i]);
        if (all[i].standing != STANDING_REMOVED) {
            rows[i].host = view_host(daemon, arena, all[i].node_id);
        }
        if (failed(x509_not_after_ms(all[i].certificate, &rows[i].certificate_not_after_ms))) {
            rows[i].certificate_not_after_ms = 0;
        }
    }
    *out = (union list_of_rpc_member){.items = rows, .count = members.count};
    return OK;
}

struct status view_member_named(struct daemon *daemon, struct arena *arena, struct slice name,
                                struct member *out)
{
    union list_of_member members;
    struct status status = store_members(daemon->store, arena, &members);
    if (failed(status)) {
        return status;
    }
    const struct member *all = members.items;
    for (size_t i = 0; i < members.count; i++) {
        if (all[i].standing != STANDING_REMOVED && slice_equal(all[i].name, name)) {
            *out = all[i];
            return OK;
        }
    }
    return fail_as(STATUS_NOT_FOUND, CODED_MEMBER_NAME_UNKNOWN(slice_cut(name, RPC_NAME_SIZE_MAX)));
}

static union list_of_rpc_registration_method view_methods(struct arena *arena)
{
    struct rpc_registration_method *all =
        arena_alloc(arena, REGISTRATION_METHOD_COUNT, sizeof *all);
    for (size_t i = 0; i < REGISTRATION_METHOD_COUNT; i++) {
        const struct registration_method *method = &registration_methods[i];
        all[i] = (struct rpc_registration_method){slice_of(method->name), method->is_recorded,
                                                  method->is_module,      method->needs_token,
                                                  method->is_movable,     method->enables_export};
    }
    return (union list_of_rpc_registration_method){{all, REGISTRATION_METHOD_COUNT}};
}

struct status view_registration(struct daemon *daemon, struct arena *arena,
                                struct rpc_registration *out)
{
    struct registration_view view;
    struct status status = store_registration(daemon->store, arena, &view);
    if (failed(status)) {
        return status;
    }
    *out = (struct rpc_registration){
        .state = slice_of(registration_state_name(view.state)),
        .region = view.region,
        .mode = view.mode,
        .machine = daemon_name_of(daemon, arena, view.node_id),
        .serial = view.serial,
        .device_id = view.device_id,
        .tenant = view.tenant,
        .epoch = view.epoch,
        .since_ms = view.since_ms,
        .attempt = view.attempt,
        .next_try_ms = view.next_try_ms,
        .error_code = view.error_code,
        .error = view.error,
        .error_coded = view.error_coded,
        .not_after_ms = view.not_after_ms,
        .through = view.through,
        .unconfirmed = view.unconfirmed,
        .url = view.url,
        .methods = view_methods(arena),
    };
    return registration_doubts_view(daemon->store, arena, &view, out);
}

static struct slice export_enabled_text(const struct export_view *export)
{
    if (export->consent != CONSENT_UNSAID) {
        return slice_of(export->consent == CONSENT_GIVEN ? "yes" : "no");
    }
    return slice_of(export->enabled ? "by registration" : "no");
}

bool view_export_selects_all(const struct export_view *export)
{
    return !export->only_threats && (export->enabled || export->delivered_at_ms != 0);
}

/* A client that Cisco XDR has not accepted yet may turn out to have any scope. */
static bool may_have_scope(const struct credential_view *client, const char *scope)
{
    return !client->verified || scopes_cover(client->scopes, slice_of(scope));
}

static bool may_save_cases(const struct credential_view *client)
{
    return may_have_scope(client, "casebook:write") ||
           may_have_scope(client, "private-intel/casebook:write");
}

static bool has_relay(const struct registration_view *registration)
{
    return registration_method(registration->through)->is_module &&
           (registration->state == REGISTRATION_REGISTERING ||
            registration->state == REGISTRATION_REGISTERED);
}

/* A pause only delays what is sent, so it takes nothing off the list. */
static struct status list_sent(struct daemon *daemon, struct arena *arena,
                               const struct export_view *export, struct slice *out)
{
    struct registration_view registration;
    struct credential_view client = {0};
    struct status status = store_registration(daemon->store, arena, &registration);
    if (failed(status)) {
        return status;
    }
    status = store_credential(daemon->store, arena, (struct slice){0}, &client);
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
    }
    const bool has_client = !failed(status);
    const bool exports = has_client && export->enabled;
    const bool acts_unasked = has_client && export->consent != CONSENT_REFUSED;
    const struct {
        bool is_sent;
        const char *word;
    } rows[] = {
        {exports, export->only_threats ? "threats" : "records"},
        {exports && daemon->config.export_reports_s != 0, "reports"},
        {acts_unasked && may_save_cases(&client), "cases"},
        {acts_unasked && strcmp(daemon->config.verdicts, "screen") == 0 &&
             may_have_scope(&client, "enrich/observables/deliberate:read"),
         "verdicts"},
        {has_client, "lookups"},
        {has_relay(&registration), "relay"},
    };
    *out = slice_of("nothing");
    for (size_t i = 0, count = 0; i < COUNT(rows); i++) {
        if (!rows[i].is_sent) {
            continue;
        }
        *out = count++ == 0 ? slice_of(rows[i].word)
                            : view_text(arena, "%.*s,%s", SLICE_ARG(*out), rows[i].word);
    }
    return OK;
}

_Static_assert(OUTBOX_UNLIMITED == RECORD_NUMBER_MAX, "how the tool knows that there is no limit");

struct status view_export(struct daemon *daemon, struct arena *arena, bool stale,
                          struct rpc_export *out)
{
    struct export_view view;
    struct cloud_export_state state;
    char omitted[SIGHTING_OMITTED_SIZE];
    struct status status = store_export(daemon->store, arena, &view);
    if (failed(status)) {
        return status;
    }
    if (daemon->cloud == NULL) {
        state = (struct cloud_export_state){.state = "suspended", .quota_remaining = UINT64_MAX};
    } else {
        cloud_export_state(daemon->cloud, &state);
    }
    bool waits = view.cloud_pause_until_ms > clock_now_ms();
    *out = (struct rpc_export){
        .produced = view.produced,
        .delivered = view.delivered,
        .pending = view.pending,
        .dead_lettered = view.dead_lettered,
        .discarded = view.discarded,
        .not_selected = view.not_selected,
        .only = slice_of(view_export_selects_all(&view) ? "" : EXPORT_ONLY_THREATS),
        .duplicates = view.duplicates,
        .paused = view.paused,
        .pause_reason = view.pause_reason,
        .delivered_at_ms = view.delivered_at_ms,
        .cloud_pause_until_ms = waits ? view.cloud_pause_until_ms : 0,
        .cloud_pause_reason = waits ? view.cloud_pause_reason : (struct slice){0},
        .cloud_pause_reason_coded =
            waits ? view.cloud_pause_reason_coded : (struct coded){.code = {0}},
        .outbox_max = view.outbox_max,
        .exporter = daemon_name_of(daemon, arena, daemon->event.leader_id),
        .state = slice_of(state.state),
        .last_error = arena_copy(arena, slice_of(state.last_error.message)),
        .last_error_coded = coded_of_status(arena, &state.last_error),
        .bundles_sent = state.bundles_sent,
        .quota_remaining = state.quota_remaining,
        .quota_limit = state.quota_limit,
        .calls_last_hour = state.calls_last_hour,
        .enabled = export_enabled_text(&view),
        .omitted = arena_copy(arena, slice_of(sighting_omitted_words(view.omitted, omitted))),
        .freshness = daemon_freshness(daemon, stale),
    };
    return list_sent(daemon, arena, &view, &out->sends);
}

static bool refuses_entries(struct daemon *daemon, uint64_t node_id)
{
    if (node_id == daemon->identity.node_id) {
        return daemon_is_suspended(daemon) || disk_watch_state(&daemon->disk) == DISK_FULL;
    }
    const struct neighbour *told = neighbours_find(daemon->neighbours, node_id);
    return told != NULL && (told->suspended || strcmp(told->disk, disk_state_name(DISK_FULL)) == 0);
}

static bool is_reachable(struct daemon *daemon, const struct consensus_member *node)
{
    if (node->node_id == daemon->identity.node_id || node->node_id == daemon->event.leader_id) {
        return true;
    }
    return daemon_leads(daemon) ? node->heard_ms_ago <= 2 * daemon->config.election_timeout_ms
                                : !neighbours_is_silent(daemon->neighbours, node->node_id);
}

struct voter_counts view_voters(struct daemon *daemon, const struct consensus_status *raft)
{
    struct voter_counts counts = {0};
    for (size_t i = 0; i < raft->member_count; i++) {
        const struct consensus_member *node = &raft->members[i];
        if (node->role == MEMBER_VOTER) {
            const bool refuses = refuses_entries(daemon, node->node_id);
            counts.all++;
            counts.refusing += refuses;
            counts.writing += !refuses && is_reachable(daemon, node);
        }
    }
    counts.needed = counts.all / 2 + 1;
    return counts;
}

static uint64_t can_lose(struct daemon *daemon, const struct consensus_status *raft)
{
    const struct voter_counts voters = view_voters(daemon, raft);
    return voters.writing > voters.needed ? voters.writing - voters.needed : 0;
}

/* All that a suspended node knows that cannot read its state. */
static void view_closed(struct daemon *daemon, const struct consensus_status *raft,
                        struct rpc_cluster_status *out)
{
    *out = (struct rpc_cluster_status){
        .cluster_id = slice_of(daemon->identity.cluster_id),
        .node_name = slice_of(daemon->config.name),
        .node_id = daemon->identity.node_id,
        .library = slice_of(raft->library),
        .version = slice_of(MUSTER_VERSION),
        .freshness = daemon_freshness(daemon, true),
    };
}

/* Does this node's state still tell of a removal that was before its present life? It left, has joined again,
 * and catches up with a leader that takes it. */
static bool is_past(const struct daemon *daemon, const struct member *own)
{
    uint64_t for_ms = clock_monotonic_ms() - daemon->started_at_ms;
    return own->standing == STANDING_REMOVED && daemon->event.leader_id != 0 &&
           own->since_ms + for_ms < clock_now_ms();
}

struct slice view_standing(struct daemon *daemon, struct arena *arena)
{
    struct cluster_view cluster;
    struct member own;
    if (daemon->store == NULL) {
        return slice_of("");
    }
    if (daemon->removed) {
        return slice_of(standing_name(STANDING_REMOVED));
    }
    struct status status = store_cluster(daemon->store, arena, &cluster);
    if (!failed(status)) {
        status = store_member(daemon->store, arena, daemon->identity.node_id, &own);
    }
    if (status.code == STATUS_NOT_FOUND) {
        /* Until the state has this node, only the identity tells. */
        return slice_of(
            standing_name(daemon->identity.bootstrap ? STANDING_STANDALONE : STANDING_JOINING));
    }
    if (failed(status)) {
        return slice_of("");
    }
    if (cluster.name.size == 0) {
        return slice_of(standing_name(cluster.standing));
    }
    return slice_of(
        standing_name(is_past(daemon, &own) ? (uint64_t)STANDING_JOINING : own.standing));
}

struct status view_cluster(struct daemon *daemon, struct arena *arena, bool stale,
                           struct rpc_cluster_status *out)
{
    struct consensus_status *raft = arena_alloc(arena, 1, sizeof *raft);
    struct cluster_view cluster = {0};
    struct store_digest digest;
    struct store_size size;
    consensus_status(daemon->consensus, raft);
    if (daemon->store == NULL) {
        view_closed(daemon, raft, out);
        problems_list(daemon, arena, raft, out);
        return OK;
    }
    store_digest(daemon->store, &digest);
    store_size(daemon->store, &size);
    struct status status = store_cluster(daemon->store, arena, &cluster);
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
    }
    *out = (struct rpc_cluster_status){
        .cluster_id = slice_of(daemon->identity.cluster_id),
        .name = cluster.name,
        .standing = view_standing(daemon, arena),
        .node_name = slice_of(daemon->config.name),
        .node_id = daemon->identity.node_id,
        .leader = daemon_name_of(daemon, arena, daemon->event.leader_id),
        .term = raft->event.term,
        .quorum = raft->quorum,
        .can_lose = daemon_leads(daemon) ? can_lose(daemon, raft) : 0,
        .commit_index = raft->commit_index,
        .applied_index = raft->applied_index,
        .last_index = raft->last_index,
        .library = slice_of(raft->library),
        .version = slice_of(MUSTER_VERSION),
        .digest = view_digest(&digest, arena),
        .store_used = size.used,
        .store_max = size.max,
        .log_size = raft->log_size,
        .freshness = daemon_freshness(daemon, stale),
        .voters = daemon_voters(daemon, &cluster),
        .lineage = cluster.lineage,
        .recovered_at_ms = cluster.recovered_at_ms,
        .level = cluster.level,
    };
    status = view_members(daemon, arena, raft, &out->members);
    if (!failed(status)) {
        status = view_registration(daemon, arena, &out->registration);
    }
    if (!failed(status)) {
        status = view_export(daemon, arena, stale, &out->export);
    }
    if (!failed(status)) {
        problems_list(daemon, arena, raft, out);
    }
    return status;
}
