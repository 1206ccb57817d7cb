/*
 * Metrics of the node and of its cluster as the node knows it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_metrics.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/units.h"
#include "protocol/appliances.h"
#include "protocol/methods.h"
#include "protocol/retention_messages.h"
#include "protocol/schema/archive.h"

static const char ready_word[] = "ready";

struct view {
    struct arena arena;
    bool node_known;
    bool cluster_known;
    struct rpc_node_status node;
    struct rpc_cluster_status cluster;
};

static bool ask(struct web_node *node, enum rpc_method method, struct arena *arena, void *result)
{
    struct connection_error error;
    const struct connection_request request = {
        .method = method, .params = &(struct rpc_empty){0}, .options.stale = true};
    return !failed(web_node_call(node, &request, arena, result, &error));
}

static void look(struct web_node *node, struct view *view)
{
    *view = (struct view){0};
    view->node_known = ask(node, RPC_NODE_STATUS, &view->arena, &view->node);
    view->cluster_known =
        view->node_known && ask(node, RPC_CLUSTER_STATUS, &view->arena, &view->cluster);
}

static const char *judge_ready(const struct view *view)
{
    if (!view->cluster_known) {
        return "silent";
    }
    if (view->node.suspended) {
        return "suspended";
    }
    if (slice_equal(view->cluster.not_storing, slice_of(NOT_STORING_LEFT))) {
        return "left";
    }
    if (!view->cluster.quorum) {
        return "no-quorum";
    }
    if (slice_is(view->cluster.not_storing, NOT_STORING_UPGRADE)) {
        return "upgrade";
    }
    return slice_equal(view->cluster.not_storing, slice_of(NOT_STORING_DISK)) ? "cannot-write"
                                                                              : ready_word;
}

static const char *ask_ready(struct web_node *node)
{
    struct view view;
    look(node, &view);
    const char *word = judge_ready(&view);
    arena_release(&view.arena);
    return word;
}

bool web_metrics_ready(struct web_node *node, struct web_ready *ready, const char **word)
{
    (void)pthread_mutex_lock(&ready->lock);
    if (ready->word == NULL || clock_monotonic_ms() >= ready->until_ms) {
        ready->word = ask_ready(node);
        ready->until_ms = clock_monotonic_ms() + WEB_READY_MS;
    }
    *word = ready->word;
    (void)pthread_mutex_unlock(&ready->lock);
    return *word == ready_word;
}

static void print_number(struct buffer *out, const char *name, const char *kind, const char *help,
                         uint64_t number)
{
    if (number != UINT64_MAX) { /* Else it is not known. */
        buffer_print(out, "# HELP muster_%s %s\n# TYPE muster_%s %s\nmuster_%s %llu\n", name, help,
                     name, kind, name, (unsigned long long)number);
    }
}

/* Only the leader knows how the others are; a follower describes itself.
 * Names of nodes are letters, digits, '.', '_' and '-': nothing in them needs an escape. */
static void print_members(struct buffer *out, const struct rpc_cluster_status *cluster, bool leads)
{
    const struct rpc_member *members = cluster->members.items;
    buffer_print(out, "# HELP muster_member_connected The leader can reach the member.\n"
                      "# TYPE muster_member_connected gauge\n");
    for (size_t i = 0; i < cluster->members.count; i++) {
        const bool is_reached = members[i].self ? cluster->leader.size > 0 : members[i].connected;
        if (leads || members[i].self) {
            buffer_print(out, "muster_member_connected{node=\"%.*s\"} %d\n",
                         SLICE_ARG(members[i].name), is_reached);
        }
    }
    buffer_print(out, "# HELP muster_member_lag_entries Entries behind the leader's "
                      "log.\n# TYPE muster_member_lag_entries gauge\n");
    for (size_t i = 0; i < cluster->members.count; i++) {
        if ((leads || members[i].self) && members[i].lag != UINT64_MAX) {
            buffer_print(out, "muster_member_lag_entries{node=\"%.*s\"} %llu\n",
                         SLICE_ARG(members[i].name), (unsigned long long)members[i].lag);
        }
    }
}

/* A serial number or a host name can be any text. */
static void print_label(struct buffer *out, const char *start, struct slice value)
{
    const char *bytes = value.data;
    buffer_print(out, "%s=\"", start);
    for (size_t i = 0; i < value.size; i++) {
        bool needs_escape = bytes[i] == '"' || bytes[i] == '\\' || bytes[i] == '\n';
        buffer_print(out, "%s%c", needs_escape ? "\\" : "", bytes[i] == '\n' ? 'n' : bytes[i]);
    }
    buffer_print(out, "\"");
}

static uint64_t is_silent(const struct rpc_appliance *appliance)
{
    return slice_equal(appliance->state, slice_of(APPLIANCE_STATE_SILENT));
}

static uint64_t last_arrival_s(const struct rpc_appliance *appliance)
{
    return appliance->last_arrival_ms / 1000;
}

static uint64_t records_last_hour(const struct rpc_appliance *appliance)
{
    return appliance->records_last_hour;
}

static void print_appliances(struct buffer *out, const union list_of_rpc_appliance *list)
{
    static const struct {
        const char *name;
        const char *help;
        uint64_t (*number)(const struct rpc_appliance *appliance);
    } rows[] = {
        {"appliance_silent", "No log has arrived for unusually long.", is_silent},
        {"appliance_last_arrival_timestamp_seconds", "When a log last arrived.", last_arrival_s},
        {"appliance_records_last_hour", "New records in the last hour.", records_last_hour},
    };
    const struct rpc_appliance *appliances = list->items;
    for (size_t row = 0; row < COUNT(rows); row++) {
        const char *name = rows[row].name;
        buffer_print(out, "# HELP muster_%s %s\n# TYPE muster_%s gauge\n", name, rows[row].help,
                     name);
        for (size_t i = 0; i < list->count; i++) {
            buffer_print(out, "muster_%s", name);
            print_label(out, "{serial", appliances[i].serial);
            print_label(out, ",name", appliances[i].name);
            buffer_print(out, "} %llu\n", (unsigned long long)rows[row].number(&appliances[i]));
        }
    }
}

static void print_alarms(struct buffer *out, const struct rpc_cluster_status *cluster)
{
    uint64_t severe = 0;
    for (size_t i = 0; i < cluster->problems.count; i++) {
        severe += cluster->problems.items[i].severe;
    }
    print_number(out, "alarms", "gauge", "Problems that muster status shows.",
                 cluster->problems.count);
    print_number(out, "alarms_severe", "gauge", "Severe problems among them.", severe);
    print_number(out, "open_alerts", "gauge", "Alerts that are not done.", cluster->open_alerts);
    print_number(out, "not_storing", "gauge", "New mail is not being stored.",
                 cluster->not_storing.size > 0);
}

static void print_cluster(struct buffer *out, const struct rpc_cluster_status *cluster)
{
    const struct rpc_export *export = &cluster->export;
    const bool leads = cluster->leader.size > 0 && slice_equal(cluster->leader, cluster->node_name);
    const struct {
        const char *name;
        const char *kind;
        const char *help;
        uint64_t number;
    } rows[] = {
        {"quorum", "gauge", "A majority of the voters is reachable.", cluster->quorum},
        {"has_leader", "gauge", "A leader is known.", cluster->leader.size > 0},
        {"is_leader", "gauge", "This node is the leader.", leads},
        {"term", "gauge", "Term of the leader.", cluster->term},
        {"applied_index", "gauge", "Last log entry applied here.", cluster->applied_index},
        {"export_produced_total", "counter", "Records queued for export.", export->produced},
        {"export_delivered_total", "counter", "Records exported.", export->delivered},
        {"export_pending", "gauge", "Records pending export.", export->pending},
        {"export_dead_letters", "gauge", "Dead letters: records Cisco XDR refused.",
         export->dead_lettered},
        {"export_discarded_total", "counter", "Records discarded from the export.",
         export->discarded},
        {"export_not_selected_total", "counter",
         "Records not exported because they are no threats.", export->not_selected},
        {"export_enabled", "gauge", "Export to Cisco XDR is enabled.",
         !slice_equal(export->enabled, slice_of(EXPORT_ENABLED_NO))},
        {"export_paused", "gauge", "Export is paused by an operator.", export->paused},
        {"cloud_calls_last_hour", "gauge", "Cloud API calls by this cluster.",
         export->calls_last_hour},
        {"cloud_quota_limit", "gauge", "Cloud API calls allowed per hour; 0 if unknown.",
         export->quota_limit},
        {"cloud_quota_remaining", "gauge", "Cloud API calls left.", export->quota_remaining},
        {"store_used_bytes", "gauge", "Size of the state.", cluster->store_used},
        {"store_max_bytes", "gauge", "Size limit of the state.", cluster->store_max},
        {"backup_last_timestamp_seconds", "gauge", "When a snapshot was last saved; 0 if never.",
         cluster->backup.state.size > 0 ? cluster->backup.saved_at_ms / 1000 : UINT64_MAX},
        {"backup_key_saved", "gauge", "A recovery key was saved that opens new snapshots.",
         slice_equal(cluster->backup.key, slice_of(SAVED_KEY_LASTING)) ||
             slice_equal(cluster->backup.key, slice_of(SAVED_KEY_TEMPORARY))},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        print_number(out, rows[i].name, rows[i].kind, rows[i].help, rows[i].number);
    }
    print_members(out, cluster, leads);
}

static void print_archive(struct buffer *out, const struct rpc_archive *archive)
{
    print_number(out, "archive_enabled", "gauge", "An archive is enabled.", archive->enabled);
    print_number(out, "archive_waiting", "gauge", "Records that the archive still lacks.",
                 archive->waiting);
    print_number(out, "archive_failing", "gauge", "The last attempt to archive records failed.",
                 archive->error.size > 0);
}

/* Plans of one kind all begin with its oldest records, so the largest includes the others. */
static uint64_t count_waiting(const struct rpc_retention *retention, struct slice kind)
{
    const struct rpc_deletion_plan *plans = retention->plans.items;
    uint64_t count = 0;
    for (size_t i = 0; i < retention->plans.count; i++) {
        if (plans[i].waits && slice_equal(plans[i].kind, kind) && plans[i].records > count) {
            count = plans[i].records;
        }
    }
    return count;
}

static void print_kinds(struct buffer *out, const struct rpc_retention *retention)
{
    static const char *const rows[][2] = {
        {"retention_limit_seconds", "How long records are kept; 0: no limit."},
        {"retention_records", "Records in the store."},
        {"retention_bytes", "Estimated size of the records, with their index."},
        {"retention_oldest_timestamp_seconds", "Time of the oldest record; 0: there is none."},
        {"retention_waiting_records", "Records whose deletion waits for a confirmation."},
    };
    const union list_of_rpc_retention_kind *list = &retention->kinds;
    const struct rpc_retention_kind *kinds = list->items;
    for (size_t row = 0; row < COUNT(rows); row++) {
        buffer_print(out, "# HELP muster_%s %s\n# TYPE muster_%s gauge\n", rows[row][0],
                     rows[row][1], rows[row][0]);
        for (size_t i = 0; i < list->count; i++) {
            const uint64_t numbers[] = {kinds[i].days * DAY_S, kinds[i].records, kinds[i].size,
                                        kinds[i].oldest_ms / 1000,
                                        count_waiting(retention, kinds[i].kind)};
            buffer_print(out, "muster_%s", rows[row][0]);
            print_label(out, "{kind", kinds[i].kind);
            buffer_print(out, "} %llu\n", (unsigned long long)numbers[row]);
        }
    }
}

static void print_retention(struct buffer *out, const struct rpc_retention *retention)
{
    const bool fills = slice_equal(retention->outlook, slice_of(RETENTION_OUTLOOK_FILLS)) ||
                       slice_equal(retention->outlook, slice_of(RETENTION_OUTLOOK_FULL));
    if (slice_equal(retention->outlook, slice_of(RETENTION_OUTLOOK_CONVERTING))) {
        return;
    }
    print_kinds(out, retention);
    print_number(out, "retention_capacity_seconds", "gauge",
                 "The period of all kinds that fits at the present rates.",
                 retention->days_held == 0 ? UINT64_MAX : retention->days_held * DAY_S);
    print_number(out, "retention_full_in_seconds", "gauge",
                 "Time until a limit is reached; absent if none will be.",
                 fills ? retention->full_in_days * DAY_S : UINT64_MAX);
}

static uint64_t expiry_s(uint64_t not_after_ms)
{
    return not_after_ms == 0 ? UINT64_MAX : not_after_ms / 1000;
}

void web_metrics_print_certificates(const struct rpc_web_report *report, struct buffer *out)
{
    print_number(out, "page_certificate_expiry_timestamp_seconds", "gauge",
                 "When the page's certificate expires.", expiry_s(report->page_not_after_ms));
    print_number(out, "relay_certificate_expiry_timestamp_seconds", "gauge",
                 "When the relay's certificate expires.", expiry_s(report->relay_not_after_ms));
}

void web_metrics_print(struct web_node *node, struct buffer *out)
{
    struct view view;
    look(node, &view);
    print_number(out, "up", "gauge", "The node answers.", view.node_known);
    if (view.node_known) {
        print_number(out, "suspended", "gauge", "The node is suspended.", view.node.suspended);
        print_number(out, "disk_free_bytes", "gauge", "Space on the data folder's disk.",
                     view.node.disk_free);
        print_number(out, "disk_size_bytes", "gauge", "Space on the data folder's disk.",
                     view.node.disk_size);
    }
    if (view.cluster_known) {
        print_alarms(out, &view.cluster);
    }
    /* A suspended node's zeros would look like a lost quorum and like counters that were reset. */
    const bool takes_part = view.cluster_known && !view.node.suspended;
    if (takes_part) {
        print_cluster(out, &view.cluster);
    }
    struct rpc_appliances appliances = {0};
    if (takes_part && ask(node, RPC_APPLIANCE_LIST, &view.arena, &appliances)) {
        print_appliances(out, &appliances.appliances);
    }
    struct rpc_retention retention = {0};
    if (takes_part && ask(node, RPC_RETENTION_STATUS, &view.arena, &retention)) {
        print_retention(out, &retention);
    }
    struct rpc_archive archive = {0};
    if (takes_part && ask(node, RPC_ARCHIVE_STATUS, &view.arena, &archive)) {
        print_archive(out, &archive);
    }
    arena_release(&view.arena);
}
