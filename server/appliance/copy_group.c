/*
 * The steps of a group of copies.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copy_group.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "catalogue/appliance_calls.h"
#include "catalogue/remedies.h"
#include "gateway.h"
#include "https/reason.h"
#include "remedy_form.h"

#define COPIES_MAX 100

/* How long an appliance may still work on a request whose answer was lost, and how often it is asked meanwhile. */
#define PATIENCE_MS 10000U
#define PAUSE_MS 1000U

enum group_step { GROUP_LOOKING, GROUP_SENDING, GROUP_CONFIRMING };
enum copy_stage { COPY_UNSEEN, COPY_HELD, COPY_GONE, COPY_DECIDED, COPY_STORED };

struct copy {
    enum copy_stage stage;
    /* Of the action, of the quarantine, and of the gateway's log. */
    uint64_t number;
    uint64_t id;
    uint64_t mid;
    struct slice sender;
    struct remedy_search search;
    /* A request whose answer nobody has may have named it. */
    bool is_in_doubt;
    struct status outcome;
    struct status remark;
};

struct copy_group {
    struct arena arena;
    uint64_t remedy;
    uint64_t generation;
    struct slice quarantine;
    enum group_step step;
    /* The search for all copies was cut. */
    bool is_crowded;
    /* Monotonic. */
    uint64_t patient_until_ms;
    uint64_t due_ms;
    /* While confirming: what was wrong with the answer, and how many messages it counted. */
    struct status answer;
    uint64_t counted;
    struct copy *copies[COPIES_MAX];
    size_t count;
};

bool copy_group_add(struct copy_group *group, const struct action_view *action)
{
    if (group->count == COPIES_MAX || action->remedy != group->remedy ||
        action->generation != group->generation ||
        !slice_equal(action->quarantine, group->quarantine)) {
        return false;
    }
    struct arena *arena = &group->arena;
    struct copy *copy = group->copies[group->count++] = arena_alloc(arena, 1, sizeof *copy);
    *copy = (struct copy){.number = action->number,
                          .id = action->mid,
                          .mid = action->gateway_mid,
                          .sender = arena_copy(arena, action->value),
                          .search = action->search,
                          .is_in_doubt = action->may_be_sent};
    copy->search.sender = arena_copy(arena, action->search.sender);
    copy->search.recipient = arena_copy(arena, action->search.recipient);
    return true;
}

struct copy_group *copy_group_create(const struct action_view *first)
{
    struct copy_group *group = alloc_zeroed(1, sizeof *group);
    group->remedy = first->remedy;
    group->generation = first->generation;
    group->quarantine = arena_copy(&group->arena, first->quarantine);
    group->patient_until_ms = clock_monotonic_ms() + PATIENCE_MS;
    (void)copy_group_add(group, first);
    return group;
}

void copy_group_destroy(struct copy_group *group)
{
    if (group != NULL) {
        arena_release(&group->arena);
        free(group);
    }
}

static size_t count_at(const struct copy_group *group, enum copy_stage stage)
{
    size_t count = 0;
    for (size_t i = 0; i < group->count; i++) {
        count += group->copies[i]->stage == stage;
    }
    return count;
}

static void move_all(struct copy_group *group, enum copy_stage from, enum copy_stage to)
{
    for (size_t i = 0; i < group->count; i++) {
        if (group->copies[i]->stage == from) {
            group->copies[i]->stage = to;
        }
    }
}

static void decide(struct copy *copy, struct status outcome)
{
    copy->stage = COPY_DECIDED;
    copy->outcome = outcome;
}

static void abandon(const struct copy_group *group, struct copy *copy, struct status why)
{
    const bool may_be_done = copy->is_in_doubt || group->counted > 0;
    decide(copy, may_be_done && why.code != STATUS_UNKNOWN
                     ? fail_as(STATUS_UNKNOWN, CODED_REMEDY_COPY_UNSEEN(&why))
                     : why);
}

void copy_group_fail(struct copy_group *group, struct status why)
{
    for (size_t i = 0; i < group->count; i++) {
        if (group->copies[i]->stage < COPY_DECIDED) {
            abandon(group, group->copies[i], why);
        }
    }
}

/* ---- Looking ---- */

/* The narrowest search that finds what each of the unseen copies from `first` to before `end` would. */
static struct quarantine_query query_for(const struct copy_group *group, size_t first, size_t end)
{
    struct remedy_search all = group->copies[first]->search;
    for (size_t i = first; i < end; i++) {
        const struct remedy_search *one = &group->copies[i]->search;
        if (group->copies[i]->stage != COPY_UNSEEN) {
            continue;
        }
        if (!slice_equal(one->sender, all.sender)) {
            all.sender = slice_of("");
        }
        if (!slice_equal(one->recipient, all.recipient)) {
            all.recipient = slice_of("");
        }
        all.from_ms = MIN(all.from_ms, one->from_ms);
        all.to_ms = MAX(all.to_ms, one->to_ms);
    }
    return (struct quarantine_query){.quarantine = group->quarantine,
                                     .from_ms = all.from_ms,
                                     .to_ms = all.to_ms,
                                     .sender = all.sender,
                                     .recipient = all.recipient};
}

/* The spam quarantine tells no envelope sender, and numbers its messages in its own way. */
static bool is_meant(const struct copy_group *group, const struct copy *copy,
                     const struct quarantine_row *row)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    return group->quarantine.size == 0 ||
           (row->esa_mid == copy->mid &&
            slice_equal(remedy_sender(row->sender, room), copy->sender));
}

static void find_copy(const struct copy_group *group, struct copy *copy,
                      const struct quarantine_rows *found)
{
    for (size_t i = 0; i < found->count && copy->stage == COPY_UNSEEN; i++) {
        if (found->rows[i].mid == copy->id && is_meant(group, copy, &found->rows[i])) {
            copy->stage = COPY_HELD;
        } else if (found->rows[i].mid == copy->id) {
            decide(copy, reason_of(CODED_REMEDY_COPY_DIFFERS()));
        }
    }
}

/* Only a search that is whole shows that a copy has left. */
static struct status search_for(struct copy_group *group, struct visit *visit, size_t first,
                                size_t end)
{
    const struct quarantine_query query = query_for(group, first, end);
    struct arena arena = {0};
    struct quarantine_rows found;
    const struct status status = quarantine_search(visit, &query, &arena, &found);
    for (size_t i = first; i < group->count && !failed(status); i++) {
        struct copy *copy = group->copies[i];
        find_copy(group, copy, &found);
        if (copy->stage == COPY_UNSEEN && i < end && !found.is_cut) {
            copy->stage = COPY_GONE;
        }
    }
    arena_release(&arena);
    return status;
}

/* One search serves all, unless it finds too much other mail. Then each visit makes the next copy's own. */
static struct status look(struct copy_group *group, struct visit *visit)
{
    size_t first = 0;
    while (group->copies[first]->stage != COPY_UNSEEN) {
        first++;
    }
    const struct status status =
        search_for(group, visit, first, group->is_crowded ? first + 1 : group->count);
    if (!failed(status) && group->is_crowded && group->copies[first]->stage == COPY_UNSEEN) {
        abandon(group, group->copies[first], reason_of(CODED_QUARANTINE_SEARCH_CUT()));
    }
    group->is_crowded = count_at(group, COPY_UNSEEN) > 0;
    return status;
}

static bool awaits_request(const struct copy_group *group)
{
    for (size_t i = 0; i < group->count; i++) {
        if (group->copies[i]->stage == COPY_HELD && group->copies[i]->is_in_doubt) {
            return clock_monotonic_ms() < group->patient_until_ms;
        }
    }
    return false;
}

static void decide_gone(const struct copy_group *group, struct copy *copy, size_t gone_count)
{
    if (gone_count == group->counted) {
        decide(copy, OK);
    } else if (copy->is_in_doubt) {
        copy->remark = reason_of(CODED_REMEDY_COPY_SEEN_GONE());
        decide(copy, OK);
    } else if (group->counted == 0) {
        decide(copy, reason_of(CODED_REMEDY_COPY_GONE()));
    } else {
        decide(copy, fail_as(STATUS_UNKNOWN, CODED_REMEDY_COPY_UNCLAIMED(&group->answer)));
    }
}

/* Every copy has been looked for. */
static void conclude(struct copy_group *group)
{
    if (awaits_request(group)) {
        move_all(group, COPY_HELD, COPY_UNSEEN);
        group->due_ms = clock_monotonic_ms() + PAUSE_MS;
        return;
    }
    const size_t gone_count = count_at(group, COPY_GONE);
    for (size_t i = 0; i < group->count; i++) {
        struct copy *copy = group->copies[i];
        if (copy->stage == COPY_GONE) {
            decide_gone(group, copy, gone_count);
        } else if (copy->stage == COPY_HELD && group->step == GROUP_CONFIRMING) {
            decide(copy, reason_of(CODED_REMEDY_COPY_STAYS(&group->answer)));
        }
    }
    group->step = GROUP_SENDING;
}

/* ---- Sending ---- */

static struct status send_request(struct copy_group *group, struct visit *visit)
{
    uint64_t ids[COPIES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < group->count; i++) {
        if (group->copies[i]->stage == COPY_HELD) {
            ids[count++] = group->copies[i]->id;
        }
    }
    const struct status status = quarantine_act_all(
        visit, group->remedy == REMEDY_RELEASE ? QUARANTINE_RELEASE : QUARANTINE_DELETE,
        group->quarantine, ids, count, &group->counted);
    if (failed(status) && status.code != STATUS_UNKNOWN) {
        return status;
    }
    if (!failed(status) && group->counted == count) {
        move_all(group, COPY_HELD, COPY_DECIDED);
        return OK;
    }
    for (size_t i = 0; i < group->count; i++) {
        group->copies[i]->is_in_doubt |= failed(status);
    }
    move_all(group, COPY_HELD, COPY_UNSEEN);
    group->answer =
        failed(status) ? status : reason_of(CODED_REMEDY_COPIES_COUNTED(group->counted, count));
    group->patient_until_ms = clock_monotonic_ms() + PATIENCE_MS;
    group->step = GROUP_CONFIRMING;
    return OK;
}

struct status copy_group_visit(struct copy_group *group, struct visit *visit)
{
    if (group->step == GROUP_SENDING) {
        return send_request(group, visit);
    }
    const struct status status = look(group, visit);
    if (!failed(status) && count_at(group, COPY_UNSEEN) == 0) {
        conclude(group);
    }
    return status;
}

/* ---- In the state ---- */

struct codec_list copy_group_changes(const struct copy_group *group, struct slice appliance,
                                     struct arena *arena)
{
    struct remedy_settle *items = arena_alloc(arena, group->count, sizeof *items);
    size_t count = 0;
    for (size_t i = 0; i < group->count; i++) {
        const struct copy *copy = group->copies[i];
        if (copy->stage == COPY_DECIDED) {
            items[count++] = (struct remedy_settle){
                copy->number, remedy_outcome_of(arena, appliance, &copy->outcome, &copy->remark)};
        } else if (copy->stage == COPY_HELD && group->step == GROUP_SENDING) {
            items[count++] = (struct remedy_settle){
                copy->number, {.appliance = appliance, .state = ACTION_ASKED}};
        }
    }
    return (struct codec_list){items, count};
}

void copy_group_on_stored(struct copy_group *group)
{
    move_all(group, COPY_DECIDED, COPY_STORED);
}

bool copy_group_is_over(const struct copy_group *group)
{
    return count_at(group, COPY_STORED) == group->count;
}

bool copy_group_is_due(const struct copy_group *group)
{
    return clock_monotonic_ms() >= group->due_ms;
}
