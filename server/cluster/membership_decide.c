/*
 * What the leader does next about the members.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "membership_decide.h"

#define CAUGHT_UP_ENTRIES 64 /* A node that lacks more entries has not caught up. */

uint64_t membership_voters(uint64_t member_count, uint64_t wanted)
{
    uint64_t count = member_count < wanted ? member_count : wanted;
    return count == 0 || count % 2 == 1 ? count : count - 1;
}

static const struct consensus_member *in_raft(const struct membership_view *view, uint64_t node_id)
{
    for (size_t i = 0; i < view->raft->member_count; i++) {
        if (view->raft->members[i].node_id == node_id) {
            return &view->raft->members[i];
        }
    }
    return NULL;
}

static const struct member *in_state(const struct membership_view *view, uint64_t node_id)
{
    for (size_t i = 0; i < view->member_count; i++) {
        if (view->members[i].node_id == node_id && view->members[i].standing != STANDING_REMOVED) {
            return &view->members[i];
        }
    }
    return NULL;
}

/* Has this leader listened for so long, and heard nothing of the node? */
static bool is_silent(const struct membership_view *view, const struct consensus_member *node,
                      uint64_t for_ms)
{
    return node->node_id != view->self_id && view->raft->listened_ms >= for_ms &&
           node->heard_ms_ago >= for_ms;
}

/* Who stops has no time to wait. */
static bool is_gone(const struct membership_view *view, const struct consensus_member *node)
{
    return is_silent(view, node, view->stopping ? view->silent_after_ms : view->dead_after_ms);
}

static bool caught_up(const struct membership_view *view, const struct consensus_member *node)
{
    return node->node_id == view->self_id ||
           (node->connected && node->heard_ms_ago < view->silent_after_ms &&
            node->match_index > 0 && !node->is_behind &&
            node->match_index + CAUGHT_UP_ENTRIES >= view->raft->last_index);
}

/* Its log and votes are not to be relied on: it is to leave raft's configuration, or has left it. */
static bool is_quarantined(const struct member *member)
{
    return member->quarantine == QUARANTINE_ASKED || member->quarantine == QUARANTINE_OUT;
}

/* Would it be there to vote? Who is removed from the state may be gone already. */
static bool lives(const struct membership_view *view, const struct consensus_member *node)
{
    const struct member *member = in_state(view, node->node_id);
    return node->node_id == view->self_id ||
           (node->connected && node->heard_ms_ago < view->silent_after_ms &&
            node->heard_ms_ago + view->last_words_ms <= view->raft->listened_ms && member != NULL &&
            !is_quarantined(member));
}

/* May the vote of this node be given or taken now? */
static bool is_safe(const struct membership_view *view, uint64_t node_id, bool votes)
{
    uint64_t voters = 0;
    uint64_t living = 0;
    for (size_t i = 0; i < view->raft->member_count; i++) {
        const struct consensus_member *node = &view->raft->members[i];
        bool voter = node->node_id == node_id ? votes : node->role == MEMBER_VOTER;
        voters += voter;
        living += voter && lives(view, node);
    }
    uint64_t spare = votes && voters % 2 == 0 && voters > 2 ? 1 : 0;
    return view->raft->quorum && living >= voters / 2 + 1 + spare;
}

bool membership_may_go(const struct membership_view *view, uint64_t node_id)
{
    const struct consensus_member *node = in_raft(view, node_id);
    return node == NULL || node->role != MEMBER_VOTER || is_safe(view, node_id, false);
}

/* Without this node, though it stays a voter. */
static bool others_suffice(const struct membership_view *view)
{
    uint64_t voters = 0;
    uint64_t living = 0;
    for (size_t i = 0; i < view->raft->member_count; i++) {
        const struct consensus_member *node = &view->raft->members[i];
        voters += node->role == MEMBER_VOTER;
        living += node->role == MEMBER_VOTER && node->node_id != view->self_id && lives(view, node);
    }
    return living > voters / 2;
}

bool membership_is_new(const struct membership_view *view)
{
    return view->raft->listened_ms < view->silent_after_ms;
}

static struct membership_action action_of(enum membership_step step, uint64_t node_id)
{
    return (struct membership_action){.step = step, .node_id = node_id};
}

static const struct membership_action nothing = {.step = MEMBERSHIP_NOTHING};

/* ---- Choosing among nodes ---- */

/* Can the first be missed more than the second? As all that live are heard all the time, the log
 * decides between them. */
static bool is_lesser(const struct membership_view *view, const struct consensus_member *first,
                      const struct consensus_member *second)
{
    if (lives(view, first) != lives(view, second)) {
        return lives(view, second);
    }
    return lives(view, first) ? first->match_index < second->match_index
                              : first->heard_ms_ago > second->heard_ms_ago;
}

/* The voter that can be missed most among those that are gone, or with `any` among all but this node. */
static const struct consensus_member *voter_to_demote(const struct membership_view *view, bool any)
{
    const struct consensus_member *chosen = NULL;
    for (size_t i = 0; i < view->raft->member_count; i++) {
        const struct consensus_member *node = &view->raft->members[i];
        if (node->role != MEMBER_VOTER || node->node_id == view->self_id ||
            !(any || is_gone(view, node)) || !is_safe(view, node->node_id, false)) {
            continue;
        }
        if (chosen == NULL || is_lesser(view, node, chosen)) {
            chosen = node;
        }
    }
    return chosen;
}

/* Could it vote, if that is safe? */
static bool is_fit(const struct membership_view *view, const struct consensus_member *node)
{
    const struct member *member = in_state(view, node->node_id);
    return node->role == MEMBER_STANDBY && member != NULL && member->standing == STANDING_MEMBER &&
           member->quarantine == QUARANTINE_NONE && caught_up(view, node) && lives(view, node);
}

/* The standby that has most of the log; `*count` of them could vote. */
static const struct consensus_member *standby_to_promote(const struct membership_view *view,
                                                         size_t *count)
{
    const struct consensus_member *chosen = NULL;
    *count = 0;
    for (size_t i = 0; i < view->raft->member_count; i++) {
        const struct consensus_member *node = &view->raft->members[i];
        if (!is_fit(view, node)) {
            continue;
        }
        *count += 1;
        if (chosen == NULL || node->match_index > chosen->match_index) {
            chosen = node;
        }
    }
    return chosen;
}

/* ---- Going ---- */

static bool has_heir(const struct membership_view *view)
{
    for (size_t i = 0; i < view->raft->member_count; i++) {
        const struct consensus_member *node = &view->raft->members[i];
        if (node->role == MEMBER_VOTER && node->node_id != view->self_id && lives(view, node)) {
            return true;
        }
    }
    return false;
}

/* The only voter cannot hand over: a standby has to vote first. */
static struct membership_action decide_heir(const struct membership_view *view)
{
    size_t count;
    const struct consensus_member *standby = standby_to_promote(view, &count);
    return has_heir(view) || standby == NULL || !is_safe(view, standby->node_id, true)
               ? nothing
               : action_of(MEMBERSHIP_VOTER, standby->node_id);
}

/* The leader itself must go: it hands over, or first sees to an heir. */
static struct membership_action decide_hand_over(const struct membership_view *view)
{
    return has_heir(view) ? action_of(MEMBERSHIP_HAND_OVER, view->self_id) : decide_heir(view);
}

/* Who is in raft and not in the state goes. This node itself goes last: another must lead first. */
static struct membership_action decide_removal(const struct membership_view *view)
{
    for (size_t i = 0; i < view->raft->member_count; i++) {
        const struct consensus_member *node = &view->raft->members[i];
        if (node->node_id != view->self_id && in_state(view, node->node_id) == NULL &&
            membership_may_go(view, node->node_id)) {
            return action_of(MEMBERSHIP_DROP, node->node_id);
        }
    }
    if (in_state(view, view->self_id) != NULL) {
        return nothing;
    }
    return decide_hand_over(view);
}

/* Members whose data is damaged leave raft's configuration; when that is committed the state says so. */
static struct membership_action decide_quarantine(const struct membership_view *view)
{
    for (size_t i = 0; i < view->member_count; i++) {
        const struct member *member = &view->members[i];
        if (member->standing == STANDING_REMOVED || !is_quarantined(member)) {
            continue;
        }
        bool is_in_raft = in_raft(view, member->node_id) != NULL;
        if (!is_in_raft && member->quarantine == QUARANTINE_ASKED) {
            return action_of(MEMBERSHIP_OUT, member->node_id);
        }
        if (!is_in_raft) {
            continue;
        }
        if (member->node_id == view->self_id) {
            return decide_hand_over(view);
        }
        if (membership_may_go(view, member->node_id)) {
            return action_of(MEMBERSHIP_DROP, member->node_id);
        }
    }
    return nothing;
}

/* ---- Coming ---- */

static struct membership_action decide_joining(const struct membership_view *view,
                                               const struct member *member)
{
    const struct consensus_member *node = in_raft(view, member->node_id);
    if (node == NULL) {
        return action_of(MEMBERSHIP_ADD, member->node_id);
    }
    if (node->role == MEMBER_SPARE) {
        return action_of(MEMBERSHIP_STANDBY, member->node_id);
    }
    if (member->standing == STANDING_JOINING && caught_up(view, node)) {
        return action_of(MEMBERSHIP_CONFIRM, member->node_id);
    }
    return nothing;
}

/* A join may take any time, and only silence undoes it. A new leader counts the silence from its election. A node that
 * waits for its turn among many was not called yet, so the leader must also have changed nothing for that long. */
static bool is_join_abandoned(const struct membership_view *view, const struct member *member)
{
    const struct consensus_member *node = in_raft(view, member->node_id);
    return member->standing == STANDING_JOINING && node != NULL &&
           view->quiet_ms > view->join_timeout_ms && is_silent(view, node, view->join_timeout_ms);
}

static struct membership_action decide_arrivals(const struct membership_view *view)
{
    for (size_t i = 0; i < view->member_count; i++) {
        const struct member *member = &view->members[i];
        struct membership_action action = nothing;
        /* A node that locked itself to join elsewhere is joining, too: nothing of that is for it to
         * decide as its own leader. */
        bool locked = member->node_id == view->self_id && member->standing == STANDING_JOINING;
        if (locked || is_quarantined(member)) {
            continue;
        }
        if (is_join_abandoned(view, member)) {
            return action_of(MEMBERSHIP_ROLL_BACK, member->node_id);
        }
        if (member->standing == STANDING_JOINING || member->standing == STANDING_MEMBER) {
            action = decide_joining(view, member);
        }
        if (action.step != MEMBERSHIP_NOTHING) {
            return action;
        }
    }
    return nothing;
}

/* ---- Voting ---- */

/* Too few, and nobody to make them odd again: four with one away bear less than three. Two stay two,
 * for one alone would be the only one to have what was acknowledged. */
static bool is_stuck_even(uint64_t voters)
{
    return voters % 2 == 0 && voters >= 4;
}

static struct membership_action decide_voters(const struct membership_view *view)
{
    uint64_t voters = 0;
    uint64_t settled = 0;
    size_t standbys = 0;
    for (size_t i = 0; i < view->raft->member_count; i++) {
        voters += view->raft->members[i].role == MEMBER_VOTER;
    }
    for (size_t i = 0; i < view->member_count; i++) {
        settled += view->members[i].standing == STANDING_MEMBER;
    }
    uint64_t wanted = membership_voters(settled, view->voters_wanted);
    const struct consensus_member *standby = standby_to_promote(view, &standbys);
    const struct consensus_member *dead = voter_to_demote(view, false);
    const struct consensus_member *any = voter_to_demote(view, true);
    /* Two at a time, so that they are odd again after them. */
    if (voters < wanted && standby != NULL && (voters % 2 == 0 || standbys >= 2) &&
        is_safe(view, standby->node_id, true)) {
        return action_of(MEMBERSHIP_VOTER, standby->node_id);
    }
    if (dead != NULL && standby != NULL) {
        return action_of(MEMBERSHIP_STANDBY, dead->node_id); /* Then the standby is promoted. */
    }
    /* Who could make them odd, or be missed more, may just not have answered yet. */
    if (any != NULL && !membership_is_new(view) && (voters > wanted || is_stuck_even(voters))) {
        return action_of(MEMBERSHIP_STANDBY, any->node_id);
    }
    return nothing;
}

static struct membership_action decide_next(const struct membership_view *view)
{
    if (view->stopping) {
        return others_suffice(view) ? nothing : decide_voters(view);
    }
    struct membership_action action = decide_removal(view);
    if (action.step == MEMBERSHIP_NOTHING) {
        action = decide_quarantine(view);
    }
    if (action.step == MEMBERSHIP_NOTHING) {
        action = decide_arrivals(view);
    }
    if (action.step == MEMBERSHIP_NOTHING) {
        action = view->giving_way ? decide_heir(view) : decide_voters(view);
    }
    return action;
}

/* A voter that is being removed looks like a fit standby for a moment. If it got its vote back, the others would
 * wait for a node that is gone. */
struct membership_action membership_decide(const struct membership_view *view)
{
    struct membership_action action = decide_next(view);
    return view->removing && action.step == MEMBERSHIP_VOTER ? nothing : action;
}

bool membership_may_stop(const struct membership_view *view)
{
    /* One that is left of two is no quorum, whatever its vote. */
    bool is_known = !membership_is_new(view) || view->raft->member_count < 3;
    return others_suffice(view) || (is_known && decide_voters(view).step == MEMBERSHIP_NOTHING);
}
