/*
 * Appliances that are silent or not understood, and why new mail is not being stored.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "problems_intake.h"

#include <stdio.h>
#include <sys/param.h>

#include "appliance_list.h"
#include "arrivals.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/imports.h"
#include "store/appliance.h"
#include "store/imports.h"

/* An appliance that has no habit yet counts as sending for so long after an arrival. */
#define LEARNING_ACTIVE_MS HOUR_MS

/* A mail log is judged by its messages, so its unknown lines matter only if it has hardly any others. In the other
 * logs, each such line is a lost record. */
#define NOT_UNDERSTOOD_MAIL_PERCENT 90
#define NOT_UNDERSTOOD_PERCENT 20
#define NOT_UNDERSTOOD_LINES_MIN 100
#define NOT_UNDERSTOOD_PROBLEMS_MAX 5

#define SILENT_FEEDS_MAX 5

/* A refusal is a problem for a week. Answers keep their notes. */
#define REFUSED_TOLD_MS (7 * DAY_MS)

static struct slice name_of(struct problem_list *list, const struct rpc_appliance *appliance)
{
    const struct slice name = rpc_appliance_name(appliance);
    return slice_equal(name, appliance->serial)
               ? appliance->serial
               : view_text(list->arena, "%.*s (%.*s)", SLICE_ARG(name),
                           SLICE_ARG(appliance->serial));
}

static bool is_not_understood(const struct rpc_appliance *appliance)
{
    uint64_t percent = NOT_UNDERSTOOD_PERCENT;
    for (size_t i = 0; i < appliance->logs.count; i++) {
        if (slice_is(appliance->logs.items[i], "mail_logs")) {
            percent = NOT_UNDERSTOOD_MAIL_PERCENT;
        }
    }
    return appliance->lines_not_understood >= NOT_UNDERSTOOD_LINES_MIN &&
           appliance->lines_not_understood <= appliance->lines &&
           100 * appliance->lines_not_understood >= percent * appliance->lines;
}

static void add_not_understood(struct problem_list *list, const struct rpc_appliance *appliance)
{
    struct slice name = name_of(list, appliance);
    topic_of(list, "lines", appliance->serial);
    if (appliance->misread > 0) {
        add(list, CODE_PROBLEM_MISREAD, VALUES(.name = name, .count = appliance->misread));
        return;
    }
    add(list, CODE_PROBLEM_NOT_UNDERSTOOD,
        VALUES(.percent = 100 * appliance->lines_not_understood / appliance->lines, .name = name,
               .count = appliance->lines_not_understood));
}

/* Of the kinds of log that are silent, the one that stopped last; NULL if there is none. */
static const struct rpc_silent_log *find_silent_kind(const struct rpc_appliance *appliance)
{
    const struct rpc_silent_log *logs = appliance->silent_logs.items;
    const struct rpc_silent_log *found = NULL;
    for (size_t i = 0; i < appliance->silent_logs.count; i++) {
        if (logs[i].feed.size == 0 &&
            (found == NULL || logs[i].last_arrival_ms > found->last_arrival_ms)) {
            found = &logs[i];
        }
    }
    return found;
}

/* One topic for a part and the whole, so that no notice calls the part resolved when the rest stops. */
static void add_silent(struct problem_list *list, const struct rpc_appliance *appliance,
                       uint64_t now_ms)
{
    struct slice name = name_of(list, appliance);
    const struct rpc_silent_log *kind = find_silent_kind(appliance);
    topic_of(list, "appliance", appliance->serial);
    if (kind != NULL && !appliance_is_wholly_silent(appliance, now_ms)) {
        add(list, CODE_PROBLEM_LOG_SILENT,
            VALUES(.name = name, .log = kind->log, .at = kind->last_arrival_ms));
        severe(list);
        return;
    }
    add(list, CODE_PROBLEM_APPLIANCE_SILENT,
        VALUES(.name = name, .at = appliance->last_arrival_ms));
    severe(list);
}

static void add_silent_feed(struct problem_list *list, const struct rpc_appliance *appliance,
                            const struct rpc_silent_log *log)
{
    struct slice name = name_of(list, appliance);
    topic_of(list, "feed-silent", log->feed);
    add(list, CODE_PROBLEM_FEED_SILENT,
        VALUES(.feed = log->feed, .log = log->log, .name = name, .at = log->last_arrival_ms));
}

/* The feeds that have a problem already. */
struct named_feeds {
    struct slice items[SILENT_FEEDS_MAX];
    size_t count;
};

/* False if the feed is among them, or there is no room. */
static bool name_feed(struct named_feeds *named, struct slice feed)
{
    if (slices_have(named->items, named->count, feed) || named->count == SILENT_FEEDS_MAX) {
        return false;
    }
    named->items[named->count++] = feed;
    return true;
}

/* Each feed once, with the first appliance that it lacks. */
static void add_silent_feeds(struct problem_list *list, const struct rpc_appliance *appliance,
                             struct named_feeds *named)
{
    const struct rpc_silent_log *logs = appliance->silent_logs.items;
    for (size_t i = 0; i < appliance->silent_logs.count; i++) {
        if (logs[i].feed.size > 0 && name_feed(named, logs[i].feed)) {
            add_silent_feed(list, appliance, &logs[i]);
        }
    }
}

void problems_appliances(struct problem_list *list, union list_of_rpc_appliance appliances,
                         uint64_t now_ms)
{
    const struct rpc_appliance *items = appliances.items;
    size_t silent_count = 0;
    size_t not_understood_count = 0;
    struct named_feeds named = {0};
    for (size_t i = 0; i < appliances.count; i++) {
        if (appliance_is_silent(&items[i]) && ++silent_count <= PROBLEMS_SILENT_MAX) {
            add_silent(list, &items[i], now_ms);
        }
        if ((items[i].misread > 0 || is_not_understood(&items[i])) &&
            ++not_understood_count <= NOT_UNDERSTOOD_PROBLEMS_MAX) {
            add_not_understood(list, &items[i]);
        }
        add_silent_feeds(list, &items[i], &named);
    }
    if (silent_count > PROBLEMS_SILENT_MAX) {
        topic(list, "appliances-silent");
        add(list, CODE_PROBLEM_MANY_SILENT, VALUES(.count = silent_count));
        severe(list);
    }
    if (appliances.count == RPC_APPLIANCES_MAX) {
        topic(list, "appliances-full");
        add(list, CODE_PROBLEM_APPLIANCES_FULL, VALUES(.limit = RPC_APPLIANCES_MAX));
    }
}

static void sum_recent(union list_of_refused_period refused, uint64_t now_ms,
                       struct problem_values *sum)
{
    const struct refused_period *periods = refused.items;
    for (size_t i = 0; i < refused.count; i++) {
        if (periods[i].refused_at_ms + REFUSED_TOLD_MS > now_ms) {
            sum->count += periods[i].count;
            sum->from = MIN(sum->from, periods[i].oldest_ms);
            sum->until = MAX(sum->until, periods[i].newest_ms);
        }
    }
}

static void add_refused(struct store *store, struct problem_list *list, uint64_t now_ms)
{
    struct problem_values sum = {.from = UINT64_MAX};
    union list_of_refused_period refused;
    for (unsigned is_web = 0;
         is_web < 2 && !failed(store_refused(store, list->arena, is_web, &refused)); is_web++) {
        sum_recent(refused, now_ms, &sum);
    }
    if (sum.count > 0) {
        topic(list, "records-refused");
        add(list, CODE_PROBLEM_RECORDS_REFUSED, &sum);
    }
}

void problems_feeds(struct daemon *daemon, struct problem_list *list)
{
    const uint64_t now_ms = clock_now_ms();
    struct codec_list appliances = {0};
    if (daemon->store != NULL) {
        add_refused(daemon->store, list, now_ms);
        if (failed(store_appliances(daemon->store, list->arena, now_ms, &appliances))) {
            appliances.count = 0;
        }
    }
    if (daemon->arrivals != NULL) {
        feed_troubles_list(&daemon->arrivals->troubles, appliances, clock_monotonic_ms(), list);
    }
}

static bool has_failure(const struct rpc_cluster_status *view, const char *word, struct slice name)
{
    const struct rpc_problem *problems = view->problems.items;
    char wanted[RPC_ID_SIZE_MAX + 1];
    (void)snprintf(wanted, sizeof wanted, "%s%.*s", word, SLICE_ARG(name));
    for (size_t i = 0; i < view->problems.count; i++) {
        if (problems[i].severe && slice_is(problems[i].topic, wanted)) {
            return true;
        }
    }
    return false;
}

static bool cannot_write(const struct rpc_cluster_status *view, struct slice name)
{
    return has_failure(view, "disk:", name) || has_failure(view, "suspended:", name);
}

/* A suspended node does not know whether the other members go on; it does if there are none. */
static bool disks_refuse(const struct rpc_cluster_status *view)
{
    const struct rpc_member *members = view->members.items;
    size_t member_count = 0;
    size_t voter_count = 0;
    size_t refusing_count = 0;
    for (size_t i = 0; i < view->members.count; i++) {
        bool votes = slice_is(members[i].role, RAFT_ROLE_VOTER);
        member_count += !slice_is(members[i].standing, NODE_STANDING_REMOVED);
        voter_count += votes;
        refusing_count += votes && cannot_write(view, members[i].name);
    }
    return cannot_write(view, member_count == 1 ? view->node_name : view->leader) ||
           (refusing_count > 0 && 2 * refusing_count >= voter_count);
}

/* One is silent, and no other is known to be sending or in a usual pause. */
static bool all_are_silent(union list_of_rpc_appliance appliances, uint64_t now_ms)
{
    const struct rpc_appliance *items = appliances.items;
    bool any = false;
    for (size_t i = 0; i < appliances.count; i++) {
        if (appliance_is_wholly_silent(&items[i], now_ms)) {
            any = true;
        } else if (items[i].silent_at_ms != 0 ||
                   items[i].last_arrival_ms + LEARNING_ACTIVE_MS > now_ms) {
            return false;
        }
    }
    return any;
}

const char *problems_not_storing(const struct rpc_cluster_status *view,
                                 union list_of_rpc_appliance appliances, uint64_t now_ms)
{
    if (disks_refuse(view) || has_failure(view, "writers", slice_of(""))) {
        return NOT_STORING_DISK;
    }
    if (has_failure(view, "quorum", slice_of(""))) {
        return NOT_STORING_QUORUM;
    }
    if (has_failure(view, "outbox", slice_of(""))) {
        return NOT_STORING_OUTBOX;
    }
    return all_are_silent(appliances, now_ms) ? NOT_STORING_SILENCE : "";
}
