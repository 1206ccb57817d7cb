/*
 * From the plan of a containment and a person's choice to what is done (docs/guides/contain-campaign.md).
 *
 *     case.plan ─► a person ticks ─► case.decide, to show what that comes to ─► case.confirm ─► remedy.progress
 *
 * A choice is only what the person did: the options, and the ticks in their order. containment_decide() alone knows
 * what follows from them. The tool calls that function to show a plan, the page has a node call it, and the leader
 * calls it once more when it stores the case and the batch.
 *
 * The caller sends the plan back. So what is done is what was shown, also under a new leader, and a copy that has
 * arrived since is not touched. The node trusts that plan no more than a batch of remedy.start: it checks each item.
 *
 * A message in several quarantines is deleted from one, which is enough, or released from all that the logs name.
 * Leaving a group outside the campaign does not make a decision `partial`. Leaving a copy that looks like the reported
 * mail does, even if the triage's search does not find it.
 *
 * On the node, case.plan reads the campaign, forms its groups and finds the held copies
 * (server/handlers/handle_contain.c). case.confirm (handle_confirm.c) also judges whether a copy is dangerous
 * (held_dangers.h). One command stores the case and its batch (store/apply/apply_action.c), and the leader carries the
 * batch out (server/response/remedies.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CONTAINMENT_H
#define PROTOCOL_CONTAINMENT_H

#include "protocol/alert_messages.h"
#include "protocol/remedy_batch.h"
#include "protocol/wave.h"

#define CHOICE_TICKS_MAX 2000
#define CHOICE_DAYS_MAX 36500
#define DECISION_WARNINGS_MAX 32

/* ---- The choice ---- */

struct rpc_tick {
    /* group   the copies that the gateway identified, and with `guessed` those that look the same
     * copy    all copies of the same message
     * block   which then no longer follows the ticks of the mail
     * expiry  of the block with this index: it expires after `days`, or with 0 never */
    struct slice what;
    /* From 0, in the plan's list. `nearby_copies` follow `copies`. */
    uint64_t index;
    bool on;
    uint64_t days;
};
CODEC_LIST_OF(tick_list, struct rpc_tick);

/* Zero-initialised takes the plan as it is, deletes the ticked copies, and blocks for ever. */
struct rpc_choice {
    /* What becomes of ticked copies: delete, release or keep. */
    struct slice held;
    /* The plan's ticks of groups and copies do not count. */
    bool starts_empty;
    /* Every group of the campaign is ticked, and so are the possible matches. */
    bool guessed;
    /* With `has_block_types`, the blocks of these types are ticked instead of the suggested ones. */
    bool has_block_types;
    union codec_texts block_types;
    /* When the blocks without an expiry of their own expire. If it is 0, `links_expire` gives links 90 days. */
    uint64_t expires_ms;
    bool links_expire;
    union tick_list ticks;
    /* The delivered copies of the ticked groups are removed from their mailboxes (mailbox_removal.h). */
    bool remove_delivered;
};

/* ---- The decision ---- */

struct rpc_decided_group {
    /* A tick of the group or of one of its copies stands. */
    bool ticked;
    /* How many of the group's copies an appliance shows, and how many are ticked. */
    uint64_t located_count;
    uint64_t ticked_count;
    /* The group's delivered copies are to be removed. */
    bool removes;
};
CODEC_LIST_OF(decided_groups, struct rpc_decided_group);

/* A block or a held copy. */
struct rpc_decided_row {
    bool can_tick;
    bool ticked;
    /* The row has an item. */
    bool planned;
    /* An appliance shows the copy, so its headers can be read. */
    bool located;
    /* The copy is in a group outside the campaign. */
    bool aside;
    /* What to say beside the row. A client repeats it beside the outcome if `warns` is set. */
    struct coded detail;
    bool warns;
    /* The block expires after so many days; 0 if it never does, or at the choice's `expires_ms`. */
    uint64_t days;
};
CODEC_LIST_OF(decided_rows, struct rpc_decided_row);
CODEC_LIST_OF(remedy_items, struct rpc_remedy_item);
CODEC_LIST_OF(decision_warnings, struct coded);

struct rpc_decision {
    /* One for each of the plan's, as struct rpc_tick counts them. */
    union decided_groups groups;
    union decided_rows blocks;
    union decided_rows copies;
    /* Those of the planned rows. The blocks come first, because they stop what is still arriving. */
    union remedy_items items;
    uint64_t block_count;
    uint64_t copy_count;
    /* What `copy_count` would be with these values of `held`. */
    uint64_t delete_count;
    uint64_t release_count;
    /* The delivered copies that are to be removed, and how many that would be with `remove_delivered`. A removal needs
     * the password, too. */
    uint64_t removal_count;
    uint64_t removable_count;
    /* The campaign's copies that stay in their quarantines untouched. */
    uint64_t left_count;
    /* An item deletes mail, so the web interface needs the password. */
    bool deletes;
    /* Nothing is ticked or left, and the choice does not ask for just a case. Only a person can go on from here. */
    bool needs_tick;
    /* Held copies or blocks remain even if every item succeeds. */
    bool partial;
    union decision_warnings warnings;
    /* What the case keeps, as struct rpc_wave_query has `left` and `groups`. */
    union codec_texts left;
    union codec_texts group_ids;
};
extern const struct codec rpc_decision_codec;

/* The copy with this index, as struct rpc_tick counts; NULL after the last. */
const struct rpc_held_copy *containment_find_copy(const struct rpc_wave_plan *plan, size_t index);

/* A pure function. `*out` lies in `arena`, and borrows from the plan. STATUS_INVALID: the choice does not fit. */
MUST_USE struct status containment_decide(const struct rpc_wave_plan *plan,
                                          const struct rpc_choice *choice, uint64_t now_ms,
                                          struct arena *arena, struct rpc_decision *out);

/* ---- case.decide and case.confirm ---- */

struct rpc_plan_choice {
    struct rpc_wave_plan plan;
    struct rpc_choice choice;
};
extern const struct codec rpc_plan_choice_codec;

struct rpc_confirmation {
    /* First. The question of case.plan, with the title and the case. The node fills in the end of the period, and
     * the fields from `left` on. */
    struct rpc_wave_query query;
    struct rpc_wave_plan plan;
    struct rpc_choice choice;
    /* Both as in struct rpc_remedy_batch. Only a choice that has items or a removal needs a reason. */
    struct slice reason;
    struct slice request_id;
};
extern const struct codec rpc_confirmation_codec;

struct rpc_confirmed {
    /* `case` on the wire. */
    struct rpc_case casebook;
    /* Empty if the choice has no items. */
    struct rpc_remedy_progress progress;
    /* The alerts of reported mail that this call has closed. */
    union alert_numbers alerts;
    /* So many delivered copies did not fit one removal. The next plan has them. */
    uint64_t more_delivered;
};
extern const struct codec rpc_confirmed_codec;

#endif
