/*
 * Messages of the admin RPC about containing a wave: the mail that one search finds
 * (docs/guides/contain-campaign.md).
 *
 *     case.plan ─► a person ticks groups and blocks ─► case.confirm (containment.h)
 *
 * Each item is a response action of its own, so every rule for actions holds, and a copy that arrives
 * after the plan is not touched. case.contain stores only the case, for programs that make their own batch.
 *
 * Such a program sends case.contain the question of case.plan, with the plan's `until` as `search.until`.
 *
 * After a triage, the observables of a case are the used features, and any other link of the wave that somebody
 * clicked. The sender's domain is omitted if ordinary visits to it would count as clicks. A case counts up to 20,000
 * messages.
 *
 * A case cuts each text of its messages and people at WAVE_TEXT_SIZE_MAX bytes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_WAVE_H
#define PROTOCOL_WAVE_H

#include "base/coded_field.h"
#include "protocol/cases.h"
#include "protocol/mailbox_removal.h"
#include "protocol/remedy.h"
#include "protocol/triage.h"

/* What a case keeps by name. It counts all. */
#define WAVE_MESSAGES_MAX 500
#define WAVE_RECIPIENTS_MAX 5 /* Of one message; the lists have the others. */
#define WAVE_PEOPLE_MAX 1000  /* Rows of one list. */
#define WAVE_LISTS_MAX 16
#define WAVE_TEXT_SIZE_MAX 320
#define WAVE_SEARCH_SIZE_MAX 16384
#define WAVE_LEFT_MAX 4000
#define WAVE_LEFT_LEVEL 6
#define WAVE_MARKS_MAX 4000
#define WAVE_WATCH_LEVEL 8
#define WAVE_SEARCHES_MAX 16

/* Of one plan. */
#define WAVE_COPIES_MAX 500
#define WAVE_BLOCKS_MAX 100
#define WAVE_GROUPS_MAX 24
#define WAVE_DIFFERENCES_MAX 8
#define WAVE_EXAMPLES_MAX 3
#define WAVE_LABELS_MAX 16

#define WAVE_ACTIONS_MAX 700
#define CASE_REPORT_SIZE_MAX (RPC_FORWARD_SIZE_MAX - 4096U)

/* ---- The wave. Cases store it with these tags. ---- */

struct rpc_wave_message {
    /* The name of its gateway's entry, or else `serial`. */
    struct slice appliance;
    struct slice serial;
    uint64_t mid;
    uint64_t at_ms;
    /* The envelope sender, and the From header. */
    struct slice sender;
    struct slice from;
    struct slice subject;
    /* Texts: the first of `recipient_count`. */
    struct codec_list recipients;
    uint64_t recipient_count;
    struct slice disposition;
    /* That held it. */
    uint64_t quarantine_count;
    /* Only from case.wave: "deleted" or "released" if the case's actions have taken it out of them all since. */
    struct slice action;
};

/* As struct rpc_affected_row. Only a user of the proxy has a `detail`. */
struct rpc_wave_person {
    struct slice person;
    uint64_t count;
    uint64_t last_ms;
    struct slice detail;
    bool recipient;
    bool wrapped;
    /* Since WAVE_LEFT_LEVEL. */
    struct slice address;
    uint64_t removed;
};

/* As struct rpc_affected_list. */
struct rpc_wave_list {
    struct slice list;
    uint64_t people;
    struct codec_list rows; /* struct rpc_wave_person */
    /* There were more rows. */
    bool cut;
};

struct rpc_wave {
    /* As it is typed. */
    struct slice search;
    uint64_t since_ms;
    uint64_t until_ms;
    /* When it was read; 0: there is no wave. */
    uint64_t at_ms;
    /* A message that was split or rewritten counts as its copies. */
    uint64_t message_count;
    uint64_t held_count;
    uint64_t first_ms;
    uint64_t last_ms;
    struct codec_list messages; /* struct rpc_wave_message, the oldest first. */
    struct codec_list lists;    /* struct rpc_wave_list; none is empty. */
    /* Web requests since its first message are stored, or a list has some. Otherwise nothing is known of clicks. */
    bool has_web;
    /* As in struct rpc_triage. */
    struct codec_list guesses;
    struct codec_list malware;
    /* If false, the counts are too low. */
    bool complete;
    /* What the logs lacked when it was read: see answer_gaps.h. */
    struct rpc_freshness gaps;
    /* Since WAVE_LEFT_LEVEL: the `left` of all its containments, and whether each of them gave one. */
    struct codec_list left;
    bool has_left;
    /* Since that level too, and only as stored. Sorted texts: see server/search/case_marks.h. */
    struct codec_list harmful;
    struct codec_list harmless;
    /* Since WAVE_WATCH_LEVEL, and only as stored: see server/campaign/case_campaign.h. The newest record's sequence
     * when the case was made, the searches of later containments, and what a search's mail links to. */
    uint64_t sequence;
    struct codec_list more_searches;
    struct codec_list sites;
    bool is_of_search;
};
extern const struct codec rpc_wave_codec;

/* The people of a list such as "received"; 0 if the wave has none. */
uint64_t wave_people(const struct rpc_wave *wave, const char *list);

/* "Received it" for "received"; the name itself if it is not known. */
struct slice wave_list_title(struct slice list);

/* ---- case.plan and case.contain ---- */

struct rpc_wave_query {
    struct rpc_search search;
    /* Of the case. The default is the mail's subject, which stays in the cluster. The cloud gets any other. */
    struct slice title;
    /* The reported mail as a triage names it, if there is one. The other messages are compared with it. */
    struct rpc_triage_member message;
    /* Of struct record_observable: what tells the wave from other mail. No other link counts as a click.
     * None: those of the search. */
    struct codec_list observables;
    /* Of struct rpc_triage_guess. The case keeps them for its report. */
    struct codec_list guesses;
    struct slice request_id;
    /* For case.contain: add to this case, instead of making one. */
    struct slice casebook;
    /* For case.contain, texts: the `key` of each copy and block that the person has left. No later plan ticks
     * these. Without `has_left`, the caller does not say, and anything in the case may have been left. */
    struct codec_list left;
    bool has_left;
    /* With `has_left`, texts: the `id` of each ticked group; and whether the ticks are for a release. */
    struct codec_list groups;
    bool releases;
    /* The plan ticks the mail that `casebook` has marked as phishing, and no other. Give the case's search. */
    bool of_case;
};
extern const struct codec rpc_wave_query_codec;

/* A message that the logs call held, and what the appliances say of it now. */
struct rpc_held_copy {
    /* found      it has the logged gateway, MID, envelope sender, recipient and subject
     * guessed    it only looks the same: one of these cannot be compared. Or it is `unlike`
     * unsure     what an appliance shows may be another mail; see `error`
     * gone       no appliance shows it
     * unread     an appliance did not answer, or has too many similar messages; see `error`
     * no_access  muster cannot ask its gateway, or the log names no quarantine */
    struct slice state;
    /* As in struct rpc_wave_message. */
    struct slice appliance;
    uint64_t mid;
    struct slice quarantine;
    /* One for whom it is held. */
    struct slice recipient;
    struct slice error;
    /* If it is found or guessed: as struct rpc_quarantine_act takes them. */
    struct rpc_quarantine_search search;
    uint64_t id;
    uint64_t generation;
    /* As in struct rpc_wave_message. */
    struct slice sender;
    struct slice subject;
    uint64_t at_ms;
    /* Texts: the first of its links, and of the names of its files. */
    struct codec_list links;
    struct codec_list files;
    uint64_t link_count;
    uint64_t file_count;
    /* The `id` of its group. */
    struct slice group;
    /* Its group is not ticked. */
    bool unlike;
    /* It is found, or would be if it were not `unlike`. */
    bool sure;
    /* An earlier copy is the same message in another quarantine. A release needs both, a deletion only that. */
    bool further;
    /* A quarantine that holds it too, of which the logs do not tell. A release leaves it there. */
    struct slice also_in;
    /* When it leaves the quarantine by itself, and how: "release" or "delete". 0 and empty if not told. */
    uint64_t exit_ms;
    struct slice exit_action;
    /* What is logged of its author, if that differs from the reported mail: "From: shop.example",
     * "Reply-To: ann@shop.example", or "Reply-To: <>" for none. */
    struct slice other_header;
    struct coded error_coded;
    /* The copy has a malware verdict or an unclear one. */
    bool malware;
    /* A containment does not release it: see danger_bars_release(). */
    bool barred;
    /* Its message's name in `left`. */
    struct slice key;
    /* See record_danger.h. */
    struct coded danger;
};
extern const struct codec rpc_held_copy_codec;

/* Mail that looks the same in the logs. */
struct rpc_wave_group {
    /* A digest of what its messages share, so the next plan has it too. */
    struct slice id;
    bool ticked;
    /* The group has no tick, but all held mail that a search finds. A release needs no evidence against it. */
    bool ticked_for_release;
    /* The group lacks its tick because the search finds several groups. */
    bool needs_choice;
    /* It has the reported mail. */
    bool reported;
    /* It is outside the wave, but shares a sender, subject, link or file with the reported mail. */
    bool nearby;
    /* Of struct coded: short phrases. */
    struct codec_list differences;
    /* Texts: examples. */
    struct codec_list senders;
    struct codec_list subjects;
    /* By the logs. A message can be delivered to one recipient, and held for another. */
    uint64_t messages;
    uint64_t delivered;
    uint64_t held;
    /* Of the copy that leaves its quarantine first; 0 if no gateway tells. */
    uint64_t exit_ms;
    struct slice exit_action;
    /* Earlier mail from and to its sender. Empty if it has several. */
    struct coded history;
    /* Texts: the quarantines that hold its messages, and their record_findings(). */
    struct codec_list quarantines;
    struct codec_list findings;
};

/* What could go on the gateways' block list. */
struct rpc_wave_block {
    /* As struct rpc_dictionary_change takes them. */
    struct slice type;
    struct slice value;
    /* Of the wave, as far as the logs tell. */
    uint64_t messages;
    /* Stored mail from before the wave that has it, too. UINT64_MAX: not counted. */
    uint64_t earlier;
    /* It is ticked: see wave_blocks.h. */
    bool suggested;
    /* Of a link: mail or web requests had its host before. A sender can put any link into a mail. */
    bool familiar_host;
    /* A message that is not ticked has it, or the link's host. */
    bool unlike;
    /* Of a sender or its domain: it sent outgoing mail of the wave, so it is never suggested. */
    bool outgoing;
    /* Why it cannot be listed. */
    struct slice refusal;
    struct coded refusal_coded;
    /* When muster blocked it at all gateways; 0 if it has not. */
    uint64_t listed_ms;
    /* What speaks against ticking it, if anything does. */
    struct coded reason;
    /* Its name in `left`. */
    struct slice key;
};
extern const struct codec rpc_wave_block_codec;

struct rpc_wave_plan {
    /* With its first message, and no rows of people. */
    struct rpc_wave wave;
    /* For the search of case.contain, so that later mail stays out. */
    uint64_t until_ms;
    struct slice title;
    struct codec_list copies; /* struct rpc_held_copy */
    bool more_copies;
    struct codec_list blocks;   /* struct rpc_wave_block */
    struct codec_list gateways; /* Texts: those that have a block list. */
    /* Texts: the types of which the wave has more than `blocks`; and whether one that is left out tells the wave. */
    struct codec_list more_blocks;
    bool more_telling;
    /* Why the caller's actions would be refused. Then there are no copies and no blocks. */
    struct slice no_actions;
    struct rpc_freshness freshness;
    struct coded no_actions_coded;
    struct codec_list groups; /* struct rpc_wave_group */
    /* Those of nearby groups. They are apart, because programs take all of `copies` for the wave's. */
    struct codec_list nearby_copies;
    struct rpc_contained contained;
    /* What groups cannot tell. Empty if nothing is held. */
    struct coded caution;
    struct rpc_plan_mailboxes mailboxes;
};
extern const struct codec rpc_wave_plan_codec;

/* ---- case.wave and case.report ---- */

struct rpc_case_wave {
    struct rpc_wave wave;
    /* Of struct rpc_pivot_answer, newest first: those filed with the case, and those of pivot.history.
     * With a wave, deletions and releases count only if they are filed or name one of its MIDs. */
    struct codec_list actions;
    bool more_actions;
    /* At least so many of the wave's held messages have no completed deletion or release among them. */
    uint64_t left_count;
    /* Of struct coded: a line for each kind of `actions`. */
    struct codec_list summary;
    /* So many people have reported the wave to the mailbox. */
    uint64_t reporters;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_case_wave_codec;

struct rpc_case_report {
    struct slice markdown;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_case_report_codec;

#endif
