/*
 * The cluster, as `muster doctor` sees it: what cluster.status calls a problem, and what is well.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/cli_output.h"
#include "cli/cli_terms.h"
#include "cli/status_view.h"
#include "cloud/way.h"
#include "doctor.h"
#include "protocol/appliances.h"
#include "protocol/methods.h"

#define QUOTA_WARNING 800U          /* Calls: a tenth of what an organisation has in an hour, */
#define QUOTA_WARNING_PART 10U      /* as far as is known. */
#define FEED_LAG_WARNING_MS 600000U /* From a message's last line to its record here. */
#define FEED_SILENCE_WARNING_MS DAY_MS

#define QUOTA_REMEDY                                                                               \
    "At zero the export pauses and resumes later; check which of the organisation's products is "  \
    "using the quota."

/* The problems about this; true if there was one. */
static bool add_problems(struct doctor *doctor, const struct rpc_cluster_status *status,
                         const char *about)
{
    const struct rpc_problem *problems = status->problems.items;
    bool found = false;
    for (size_t i = 0; i < status->problems.count; i++) {
        if (slice_is(problems[i].about, about)) {
            found = true;
            doctor_add_problem(doctor, about, "problem", &problems[i]);
        }
    }
    return found;
}

static void add_ok(struct doctor *doctor, const char *subject, struct slice what)
{
    doctor_add(doctor, subject, DOCTOR_OK, "ok", what, (struct slice){0});
}

/* The largest difference between members' clocks that is a problem; 0 if there is none. */
static uint64_t clock_skew_ms(const struct rpc_cluster_status *status)
{
    const struct rpc_member *members = status->members.items;
    uint64_t skew_s = 0;
    for (size_t i = 0; i < status->members.count; i++) {
        skew_s = members[i].clock_skew_s > skew_s ? members[i].clock_skew_s : skew_s;
    }
    return 1000 * skew_s;
}

/* A clock that differs is among the problems of the members. */
static void look_at_clocks(struct doctor *doctor, const struct rpc_cluster_status *status)
{
    size_t count = 0;
    for (size_t i = 0; i < status->members.count; i++) {
        count += slice_is(status->members.items[i].clock, MEMBER_CLOCK_AGREES);
    }
    if (count > 0 && clock_skew_ms(status) == 0) {
        add_ok(doctor, "clocks",
               doctor_text(doctor, "%zu of %zu members were compared, and agree", count,
                           status_view_count_members(&status->members)));
    }
}

static void look_at_members(struct doctor *doctor, const struct rpc_cluster_status *status)
{
    /* What the node that is asked says of itself stands in its own findings; the leader's does not. */
    if (!slice_equal(status->node_name, doctor->view.name)) {
        (void)add_problems(doctor, status, "node");
    }
    bool hears_members = status->quorum && status_view_is_from_leader(status);
    if (!add_problems(doctor, status, "cluster") && hears_members &&
        !slice_is(status->not_storing, NOT_STORING_DISK)) {
        add_ok(doctor, "quorum",
               status->can_lose == 0
                   ? doctor_text(doctor, "leader %.*s, no redundancy", SLICE_ARG(status->leader))
                   : doctor_text(doctor, "leader %.*s, tolerates %llu failure%s",
                                 SLICE_ARG(status->leader), (unsigned long long)status->can_lose,
                                 status->can_lose == 1 ? "" : "s"));
    }
    if (!add_problems(doctor, status, "members") && hears_members) {
        add_ok(doctor, "members",
               doctor_text(doctor, "%zu, all reachable and on the same version",
                           status_view_count_members(&status->members)));
    }
    look_at_clocks(doctor, status);
    if (!slice_is(status->version, MUSTER_VERSION)) {
        doctor_add(doctor, "tool", DOCTOR_WARNING, "version",
                   doctor_text(doctor, "this tool is %s, the node that answers is %.*s",
                               MUSTER_VERSION, SLICE_ARG(status->version)),
                   slice_of("Upgrade the older one; `muster version` shows both."));
    }
}

/* The cloud does not say how many calls are left: judge by this cluster's own. */
static void estimate_quota(struct doctor *doctor, const struct rpc_export *export)
{
    char most[OUTPUT_TEXT_SIZE] = "an unknown number";
    bool low =
        export->quota_limit != 0 &&
        export->calls_last_hour >= export->quota_limit - export->quota_limit / QUOTA_WARNING_PART;
    enum doctor_verdict verdict = DOCTOR_UNKNOWN;
    if (export->quota_limit != 0) {
        (void)output_count(export->quota_limit, most);
        verdict = low ? DOCTOR_WARNING : DOCTOR_OK;
    }
    doctor_add(doctor, "quota", verdict, low ? "quota-low" : "ok",
               doctor_text(doctor,
                           "%llu calls in the last hour by this cluster, of %s for the whole "
                           "organisation; Cisco XDR does not say how many are left",
                           (unsigned long long)export->calls_last_hour, most),
               slice_of(low ? QUOTA_REMEDY : ""));
}

static void look_at_quota(struct doctor *doctor, const struct rpc_export *export)
{
    char until[CLOCK_TEXT_SIZE];
    if (export->cloud_pause_until_ms > clock_now_ms()) {
        doctor_add(doctor, "quota", DOCTOR_WARNING, "paused",
                   doctor_text(doctor, "calls to Cisco XDR are paused until %s: %.*s",
                               clock_format(export->cloud_pause_until_ms, until),
                               SLICE_ARG(export->cloud_pause_reason)),
                   slice_of("They resume automatically. The organisation's calls are shared with "
                            "its other products: check which of them is using the quota."));
    } else if (export->quota_remaining == UINT64_MAX) {
        estimate_quota(doctor, export);
    } else {
        bool low = export->quota_remaining < QUOTA_WARNING;
        doctor_add(doctor, "quota", low ? DOCTOR_WARNING : DOCTOR_OK, low ? "quota-low" : "ok",
                   doctor_text(doctor, "the organisation has %llu calls left in this hour",
                               (unsigned long long)export->quota_remaining),
                   slice_of(low ? QUOTA_REMEDY : ""));
    }
}

static void describe_registration(struct doctor *doctor,
                                  const struct rpc_registration *registration)
{
    const struct way *way = way_get(registration->through);
    bool enabled = way->name != NULL && way->name[0] != '\0' && registration->region.size > 0;
    const bool is_unverified = slice_is(registration->verified, REGISTRATION_PROOF_RECORDED);
    doctor_add(doctor, "registration", is_unverified ? DOCTOR_UNKNOWN : DOCTOR_OK, "ok",
               doctor_text(doctor, "%.*s%s%s%.*s%s%s%s%s", SLICE_ARG(registration->state),
                           is_unverified ? " (recorded, not verified)" : "",
                           registration->region.size > 0 ? ", " : "",
                           SLICE_ARG(registration->region), enabled ? ", through " : "",
                           enabled ? way->name : "", enabled ? ", which was tested with " : "",
                           enabled ? way->tried : ""),
               (struct slice){0});
}

static void look_at_service(struct doctor *doctor, const struct rpc_cluster_status *status)
{
    bool takes_part = !status_view_is_suspended(status);
    if (!add_problems(doctor, status, "registration") && takes_part) {
        describe_registration(doctor, &status->registration);
    }
    if (!add_problems(doctor, status, "export") && takes_part) {
        struct slice state = doctor->cli->json ? status->export.state
                                               : terms_on_screen("state", status->export.state);
        add_ok(doctor, "export",
               slice_is(status->export.enabled, EXPORT_ENABLED_NO)
                   ? slice_of("not enabled")
                   : doctor_text(doctor, "%.*s, %llu records pending", SLICE_ARG(state),
                                 (unsigned long long)status->export.pending));
    }
    if (takes_part) {
        look_at_quota(doctor, &status->export);
    }
    if (!add_problems(doctor, status, "store") && takes_part) {
        char used[OUTPUT_TEXT_SIZE];
        char most[OUTPUT_TEXT_SIZE];
        add_ok(doctor, "store",
               doctor_text(doctor, "%s of %s", output_size(status->store_used, used),
                           output_size(status->store_max, most)));
    }
}

/* One that has no habit yet is no problem in `status`. Here a day without a log is worth a look. */
static void look_at_appliances(struct doctor *doctor, const struct rpc_cluster_status *status)
{
    struct rpc_appliances list = {0};
    struct connection_error error;
    char ago[OUTPUT_TEXT_SIZE];
    bool found = add_problems(doctor, status, "appliances");
    if (failed(cli_try(doctor->cli, RPC_APPLIANCE_LIST, &(struct rpc_empty){0}, &list, &error))) {
        return;
    }
    const struct rpc_appliance *items = list.appliances.items;
    for (size_t i = 0; i < list.appliances.count; i++) {
        if (slice_is(items[i].state, APPLIANCE_STATE_LEARNING) &&
            items[i].last_arrival_ms + FEED_SILENCE_WARNING_MS + clock_skew_ms(status) <
                clock_now_ms()) {
            found = true;
            doctor_add(doctor, "appliances", DOCTOR_WARNING, "feed-silent",
                       doctor_text(doctor, "the last log of %.*s arrived %s",
                                   SLICE_ARG(items[i].name),
                                   output_ago(items[i].last_arrival_ms, ago)),
                       slice_of("Check its feed. If it is retired, or its log was imported once: "
                                "`muster appliance forget SERIAL`."));
        }
    }
    if (!found && list.appliances.count > 0 && status->quorum) {
        add_ok(doctor, "appliances",
               doctor_text(doctor, "%zu, none silent", list.appliances.count));
    }
}

/* How old records are when they come, and when the last one came. Any member may have been the leader that dated the
 * arrival, so the feed is not blamed for what a member's clock explains. */
static void look_at_feed(struct doctor *doctor, const struct rpc_cluster_status *status)
{
    struct rpc_search search = {.limit = 1};
    struct rpc_records records = {0};
    struct connection_error error;
    char ago[OUTPUT_TEXT_SIZE];
    char lag[OUTPUT_TEXT_SIZE];
    if (failed(cli_try(doctor->cli, RPC_RECORDS_SEARCH, &search, &records, &error))) {
        return; /* Why stands with the cluster. */
    }
    if (records.records.count == 0) {
        doctor_add(
            doctor, "feed", DOCTOR_WARNING, "no-records", slice_of("no record was ever submitted"),
            slice_of("Let the appliances send their logs to this host by syslog, or read log files "
                     "with `muster records import`."));
        return;
    }
    const struct rpc_record *newest = records.records.items;
    uint64_t last_ms = newest->record.last_ms;
    uint64_t lag_ms = newest->stored_at_ms > last_ms ? newest->stored_at_ms - last_ms : 0;
    const uint64_t now_ms = clock_now_ms();
    /* A clock that has been corrected leaves an arrival in the future. */
    const uint64_t future_ms = newest->stored_at_ms > now_ms ? newest->stored_at_ms - now_ms : 0;
    const uint64_t skew_ms = clock_skew_ms(status) > future_ms ? clock_skew_ms(status) : future_ms;
    bool behind = lag_ms >= FEED_LAG_WARNING_MS + skew_ms;
    bool silent = newest->stored_at_ms + FEED_SILENCE_WARNING_MS + skew_ms < now_ms;
    bool is_explained = !behind && lag_ms >= FEED_LAG_WARNING_MS;
    const char *remedy = behind
                             ? "Check whether a muster-feed is slow, was stopped, or is blocked by "
                               "a full export queue, and whether the appliance's clock and "
                               "the feed's --timezone are right."
                         : silent ? "Check whether muster-feed runs on the members, and whether "
                                    "its logs are still being written."
                                  : "";
    doctor_add(doctor, "feed", behind || silent ? DOCTOR_WARNING : DOCTOR_OK,
               behind   ? "feed-lag"
               : silent ? "feed-silent"
                        : "ok",
               doctor_text(doctor, "the newest record arrived %s, %s after its message%s",
                           output_ago(newest->stored_at_ms, ago), output_span(lag_ms, lag),
                           is_explained ? ", which a member's wrong clock explains" : ""),
               slice_of(remedy));
}

void doctor_look_at_cluster(struct doctor *doctor)
{
    struct rpc_empty empty = {0};
    struct rpc_cluster_status status = {0};
    struct connection_error error;
    doctor->group = "cluster";
    struct status asked = cli_try(doctor->cli, RPC_CLUSTER_STATUS, &empty, &status, &error);
    if (failed(asked) && !doctor->cli->stale) {
        doctor->cli->stale = true; /* Without a leader, what this node has. */
        asked = cli_try(doctor->cli, RPC_CLUSTER_STATUS, &empty, &status, &error);
    }
    if (failed(asked)) {
        doctor_add(doctor, "state", DOCTOR_FAILURE, "state",
                   arena_copy(&doctor->cli->arena, slice_of(error.message)),
                   slice_of("`muster node status` says what this node can still do."));
        return;
    }
    look_at_members(doctor, &status);
    look_at_service(doctor, &status);
    if (!status_view_is_suspended(&status)) {
        look_at_feed(doctor, &status);
        look_at_appliances(doctor, &status);
    }
}
