/*
 * What an analyst has ticked in the plan of a containment.
 *
 * The node ticks first. The options change that, and then the answers to the question.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CONTAIN_CHOICE_H
#define CONTAIN_CHOICE_H

#include "cli/cli.h"
#include "protocol/wave.h"

enum contain_held { CONTAIN_DELETE, CONTAIN_RELEASE, CONTAIN_KEEP };

/* Something that is to be done, or is left alone. The texts are those of -o json. */
struct contain_item {
    /* block, delete, release or keep. */
    struct slice what;
    /* An observable with its kind, or a held copy. */
    struct slice target;
    /* planned, left; then done, failed or unknown. */
    struct slice state;
    struct slice detail;
    /* Of the response action. */
    struct slice action;
    /* One of them is set. */
    const struct rpc_wave_block *block;
    const struct rpc_held_copy *copy;
    /* The copy is outside the campaign. */
    bool is_nearby;
    /* The analyst decided on this block, so it does not follow the ticks of the mail. */
    bool is_explicit;
    /* The analyst has taken the tick off this copy, or off its group. */
    bool is_unticked;
    bool is_ticked;
    /* It is ticked, and there is something to do. */
    bool is_planned;
};

struct contain_choice {
    /* The case to add to; empty for a new one. */
    struct slice casebook;
    struct rpc_wave_plan plan;
    /* Of struct contain_item. The blocks come first: they stop what is still arriving. */
    struct codec_list items;
    bool is_group_ticked[WAVE_GROUPS_MAX];
    enum contain_held held;
    /* A bit for each kind that --block names. */
    unsigned kinds;
    /* Of the blocks; 0: never. */
    uint64_t expires_ms;
};

/* Before the plan is asked for, and after it has come. Both return the exit code. */
int contain_choice_read_options(struct cli *cli, struct contain_choice *choice);
int contain_choice_init(struct cli *cli, struct contain_choice *choice);

/* A group's tick takes the copies that the gateway identified, and with --guessed those that look the same. */
void contain_choice_tick_group(const struct cli *cli, struct contain_choice *choice, size_t index,
                               bool is_ticked);

/* All copies of the same message. */
void contain_choice_tick_message(struct contain_choice *choice, const struct rpc_held_copy *copy,
                                 bool is_ticked);

/* Bring the items up to date after ticks have changed. */
void contain_choice_update(struct cli *cli, struct contain_choice *choice);

/* The copy of a group with this index; NULL after the last. */
struct contain_item *contain_choice_find_copy(const struct contain_choice *choice,
                                              struct slice group, size_t index);

/* Of the planned items. */
size_t contain_choice_count_blocks(const struct contain_choice *choice);
size_t contain_choice_count_copies(const struct contain_choice *choice);

/* The keys for the `left` of case.contain: what the analyst has unticked, or has passed over while acting. */
struct codec_list contain_choice_list_left(struct cli *cli, const struct contain_choice *choice);

/* Whether held copies or blocks remain even if all that is planned succeeds. */
bool contain_choice_is_partial(const struct cli *cli, const struct contain_choice *choice);

/* Whether an appliance shows the copy, so that it can be acted on. */
bool contain_choice_is_located(const struct rpc_held_copy *copy);

/* Whether another quarantine keeps the copy after its release. */
bool contain_choice_stays_held(const struct contain_choice *choice,
                               const struct contain_item *item);

/* "envelope sender" for "email". */
const char *contain_choice_kind_name(struct slice type);

/* Whether its row is outside the campaign. A nearby copy that looks like the reported mail is not. */
bool contain_choice_is_aside(const struct contain_choice *choice, const struct contain_item *item);

#endif
