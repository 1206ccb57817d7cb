/*
 * What an analyst has ticked in the plan of a containment.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "contain_choice.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "catalogue/groups.h"
#include "cli/cli_output.h"
#include "cmd_records_search.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const char *const held_words[] = {
    [CONTAIN_DELETE] = "delete", [CONTAIN_RELEASE] = "release", [CONTAIN_KEEP] = "keep"};

static const struct block_kind {
    const char *option;
    const char *type;
    const char *words;
} block_kinds[] = {
    {"sender", "email", "envelope sender"},
    {"from", "from", "From header"},
    {"domain", "domain", "sender domain"},
    {"link", "url", "link"},
};

static size_t find_kind(struct slice option, struct slice type)
{
    size_t i = 0;
    while (i < COUNT(block_kinds) && !slice_is(option, block_kinds[i].option) &&
           !slice_is(type, block_kinds[i].type)) {
        i++;
    }
    return i;
}

/* A bit for each of `block_kinds` that --block names. False if it has another word. */
static bool read_kinds(const struct cli *cli, unsigned *out)
{
    const char *text = cli_text(cli, "--block");
    *out = 0;
    if (text == NULL || strcmp(text, "none") == 0) {
        return true;
    }
    do {
        const struct slice word = {text, strcspn(text, ",")};
        const size_t kind = find_kind(word, (struct slice){0});
        if (kind == COUNT(block_kinds)) {
            return false;
        }
        *out |= 1U << kind;
        text += word.size;
    } while (*text++ == ',');
    return true;
}

const char *contain_choice_kind_name(struct slice type)
{
    const size_t kind = find_kind((struct slice){0}, type);
    return kind < COUNT(block_kinds) ? block_kinds[kind].words : "value";
}

static bool has_kind(const struct contain_choice *choice, struct slice type)
{
    return (choice->kinds >> find_kind((struct slice){0}, type) & 1U) != 0;
}

int contain_choice_read_options(struct cli *cli, struct contain_choice *choice)
{
    size_t held = 0;
    uint64_t span_s = 0;
    while (cli_has(cli, "--held") && !slice_is(cli_value(cli, "--held"), held_words[held])) {
        if (++held == COUNT(held_words)) {
            return cli_usage(cli, "--held takes delete, release or keep");
        }
    }
    choice->held = (enum contain_held)held;
    if (!read_kinds(cli, &choice->kinds)) {
        return cli_usage(cli, "--block takes none, or some of sender,from,domain,link");
    }
    if (!cli_span_s(cli, "--expires", 0, &span_s)) {
        return CLI_EXIT_USAGE;
    }
    if (cli_has(cli, "--expires") && span_s == 0) {
        return cli_usage(cli, "--expires takes a span such as 90d");
    }
    choice->expires_ms = span_s > 0 ? clock_now_ms() + span_s * 1000 : 0;
    return 0;
}

/* ---- Ticking ---- */

bool contain_choice_is_located(const struct rpc_held_copy *copy)
{
    return slice_is(copy->state, "found") || slice_is(copy->state, "guessed");
}

static bool is_barred(const struct contain_choice *choice, const struct rpc_held_copy *copy)
{
    return copy->malware && choice->held == CONTAIN_RELEASE;
}

static void tick_copy(const struct contain_choice *choice, struct contain_item *item,
                      bool is_ticked)
{
    item->is_ticked =
        is_ticked && contain_choice_is_located(item->copy) && !is_barred(choice, item->copy);
}

void contain_choice_tick_group(const struct cli *cli, struct contain_choice *choice, size_t index,
                               bool is_ticked)
{
    const struct rpc_wave_group *groups = choice->plan.groups.items;
    struct contain_item *items = choice->items.items;
    choice->is_group_ticked[index] = is_ticked;
    for (size_t i = choice->plan.blocks.count; i < choice->items.count; i++) {
        const struct rpc_held_copy *copy = items[i].copy;
        if (slice_equal(copy->group, groups[index].id)) {
            items[i].is_unticked = !is_ticked;
            tick_copy(choice, &items[i], is_ticked && (copy->sure || cli_has(cli, "--guessed")));
        }
    }
}

static bool is_same_message(const struct rpc_held_copy *one, const struct rpc_held_copy *other)
{
    return one->mid == other->mid && one->at_ms == other->at_ms &&
           slice_equal(one->appliance, other->appliance);
}

void contain_choice_tick_message(struct contain_choice *choice, const struct rpc_held_copy *copy,
                                 bool is_ticked)
{
    struct contain_item *items = choice->items.items;
    for (size_t i = choice->plan.blocks.count; i < choice->items.count; i++) {
        if (is_same_message(items[i].copy, copy)) {
            items[i].is_unticked = !is_ticked;
            tick_copy(choice, &items[i], is_ticked);
        }
    }
}

struct contain_item *contain_choice_find_copy(const struct contain_choice *choice,
                                              struct slice group, size_t index)
{
    struct contain_item *items = choice->items.items;
    for (size_t i = choice->plan.blocks.count; i < choice->items.count; i++) {
        if (slice_equal(items[i].copy->group, group) && index-- == 0) {
            return &items[i];
        }
    }
    return NULL;
}

/* ---- What the ticks come to ---- */

/* The node suggests a block because all mail with it is ticked. Released mail is wanted. */
static bool are_suggestions_valid(const struct contain_choice *choice)
{
    const struct rpc_wave_group *groups = choice->plan.groups.items;
    const struct contain_item *items = choice->items.items;
    for (size_t i = 0; i < choice->plan.groups.count; i++) {
        if (groups[i].ticked && !choice->is_group_ticked[i]) {
            return false;
        }
    }
    for (size_t i = choice->plan.blocks.count; i < choice->items.count; i++) {
        if (!items[i].is_nearby && !items[i].is_ticked && slice_is(items[i].copy->state, "found")) {
            return false;
        }
    }
    return choice->held != CONTAIN_RELEASE;
}

static struct slice explain_block(struct cli *cli, const struct contain_item *item)
{
    const struct rpc_wave_block *block = item->block;
    char room[OUTPUT_TEXT_SIZE];
    if (block->refusal.size > 0) {
        return block->refusal;
    }
    if (block->listed_ms != 0) {
        return record_text(cli, "blocked since %s", output_time(block->listed_ms, room));
    }
    const struct slice reason = block->suggested && !item->is_ticked && !item->is_explicit
                                    ? slice_of("mail that you left may have it")
                                    : block->reason.text;
    return record_text(cli, "messages: %llu of the campaign, %s before it%s%s",
                       (unsigned long long)block->messages,
                       block->earlier == UINT64_MAX ? "an unknown number"
                                                    : output_count(block->earlier, room),
                       reason.size > 0 ? "; " : "", output_safe(&cli->arena, reason));
}

bool contain_choice_stays_held(const struct contain_choice *choice, const struct contain_item *item)
{
    return item->copy != NULL && item->is_ticked && item->copy->also_in.size > 0 &&
           choice->held == CONTAIN_RELEASE;
}

static bool is_redundant(const struct contain_choice *choice, const struct rpc_held_copy *copy)
{
    return copy->further && choice->held == CONTAIN_DELETE;
}

bool contain_choice_is_aside(const struct contain_choice *choice, const struct contain_item *item)
{
    const struct rpc_wave_group *groups = choice->plan.groups.items;
    for (size_t i = 0; item->is_nearby && i < choice->plan.groups.count; i++) {
        if (slice_equal(groups[i].id, item->copy->group)) {
            return groups[i].nearby;
        }
    }
    return false;
}

static struct slice explain_copy(struct cli *cli, const struct contain_choice *choice,
                                 const struct contain_item *item)
{
    const struct rpc_held_copy *copy = item->copy;
    if (is_barred(choice, copy)) {
        return slice_of("it has a malware verdict or an unclear one, so only `muster quarantine "
                        "release` releases it");
    }
    if (is_redundant(choice, copy)) {
        return slice_of("deleting it from one quarantine is enough");
    }
    if (contain_choice_stays_held(choice, item)) {
        return record_text(cli, "it stays held: the quarantine %.*s has it too",
                           SLICE_ARG(copy->also_in));
    }
    if (slice_is(copy->state, "guessed") && !copy->sure) {
        return slice_of(
            item->is_ticked
                ? "a possible match: the quarantine does not confirm that it is this message"
                : "a possible match: read its headers, and tick it if it is this message");
    }
    if (slice_is(copy->state, "gone")) {
        return slice_of("the quarantine no longer shows it");
    }
    if (slice_is(copy->state, "no_access")) {
        return slice_of(copy->quarantine.size > 0 ? "muster has no REST access there"
                                                  : "the log does not name the quarantine");
    }
    if (item->is_nearby && !item->is_ticked && copy->sure && cli_has(cli, "--guessed") &&
        !contain_choice_is_aside(choice, item)) {
        return slice_of("--guessed takes only what the search finds; use --group");
    }
    return copy->error;
}

void contain_choice_update(struct cli *cli, struct contain_choice *choice)
{
    const bool are_valid = are_suggestions_valid(choice);
    for (size_t i = 0; i < choice->items.count; i++) {
        struct contain_item *item = (struct contain_item *)choice->items.items + i;
        if (item->block != NULL && !item->is_explicit) {
            item->is_ticked = item->block->suggested && are_valid;
        }
        if (item->block != NULL) {
            item->is_planned = item->is_ticked && item->block->refusal.size == 0;
            item->detail = explain_block(cli, item);
        } else {
            item->is_planned = item->is_ticked && choice->held != CONTAIN_KEEP &&
                               !is_redundant(choice, item->copy);
            item->detail = explain_copy(cli, choice, item);
        }
        item->state = slice_of(item->is_planned ? "planned" : "left");
    }
}

static size_t count_planned(const struct contain_choice *choice, size_t first, size_t end)
{
    const struct contain_item *items = choice->items.items;
    size_t count = 0;
    for (size_t i = first; i < end; i++) {
        count += items[i].is_planned;
    }
    return count;
}

size_t contain_choice_count_blocks(const struct contain_choice *choice)
{
    return count_planned(choice, 0, choice->plan.blocks.count);
}

size_t contain_choice_count_copies(const struct contain_choice *choice)
{
    return count_planned(choice, choice->plan.blocks.count, choice->items.count);
}

static bool is_passed_over(const struct contain_choice *choice, const struct rpc_held_copy *copy)
{
    const struct rpc_wave_group *groups = choice->plan.groups.items;
    for (size_t i = 0; i < choice->plan.groups.count; i++) {
        if (slice_equal(groups[i].id, copy->group)) {
            return !groups[i].nearby && !choice->is_group_ticked[i];
        }
    }
    return false;
}

struct codec_list contain_choice_list_left(struct cli *cli, const struct contain_choice *choice)
{
    const bool takes_copies = contain_choice_count_copies(choice) > 0;
    const bool acts = takes_copies || contain_choice_count_blocks(choice) > 0;
    struct slice *keys = arena_alloc(&cli->arena, choice->items.count, sizeof *keys);
    size_t count = 0;
    for (size_t i = 0; i < choice->items.count; i++) {
        const struct contain_item *item = (const struct contain_item *)choice->items.items + i;
        if (item->is_ticked) {
            continue;
        }
        if (item->block != NULL && acts && item->block->listed_ms == 0) {
            keys[count++] = item->block->key;
        } else if (item->copy != NULL &&
                   (item->is_unticked || (takes_copies && is_passed_over(choice, item->copy)))) {
            keys[count++] = item->copy->key;
        }
    }
    return (struct codec_list){keys, count};
}

/* Whether a search's first group lacks its tick for this reason. */
static bool is_unticked_for(const struct rpc_wave_group *group, const char *code)
{
    const struct coded *phrases = group->differences.items;
    return group->differences.count == 2 && coded_is(&phrases[0], CODE_GROUP_FIRST) &&
           coded_is(&phrases[1], code);
}

static bool lacks_blocks(const struct cli *cli, const struct contain_choice *choice)
{
    const struct slice *types = choice->plan.more_blocks.items;
    for (size_t i = 0; i < choice->plan.more_blocks.count; i++) {
        if (has_kind(choice, types[i])) {
            return true;
        }
    }
    const bool is_undecided = choice->held == CONTAIN_KEEP && choice->plan.groups.count > 0 &&
                              is_unticked_for(choice->plan.groups.items, CODE_GROUP_SEVERAL);
    return (choice->plan.more_telling || is_undecided) && !cli_has(cli, "--block") &&
           choice->held != CONTAIN_RELEASE;
}

static bool lacks_copies(const struct contain_choice *choice)
{
    const struct contain_item *items = choice->items.items;
    for (size_t i = choice->plan.blocks.count; i < choice->items.count; i++) {
        const bool is_left = !items[i].is_planned && !contain_choice_is_aside(choice, &items[i]) &&
                             !is_redundant(choice, items[i].copy) &&
                             !slice_is(items[i].copy->state, "gone");
        if (is_left || contain_choice_stays_held(choice, &items[i])) {
            return true;
        }
    }
    return choice->plan.more_copies;
}

bool contain_choice_is_partial(const struct cli *cli, const struct contain_choice *choice)
{
    return !choice->plan.wave.complete || lacks_blocks(cli, choice) ||
           (choice->held != CONTAIN_KEEP && lacks_copies(choice));
}

/* ---- The options' ticks ---- */

static bool is_named(const struct rpc_held_copy *copy, struct slice name)
{
    char text[RPC_TEXT_SIZE_MAX];
    (void)snprintf(text, sizeof text, "%.*s:%llu", SLICE_ARG(copy->appliance),
                   (unsigned long long)copy->mid);
    return slice_is(name, text);
}

/* `name` is a group's id or APPLIANCE:MID. */
static int tick_named(struct cli *cli, struct contain_choice *choice, struct slice name,
                      bool is_ticked)
{
    const struct rpc_wave_group *groups = choice->plan.groups.items;
    const struct contain_item *items = choice->items.items;
    const struct rpc_held_copy *found = NULL;
    for (size_t i = 0; i < choice->plan.groups.count; i++) {
        if (slice_equal(groups[i].id, name)) {
            contain_choice_tick_group(cli, choice, i, is_ticked);
            return 0;
        }
    }
    for (size_t i = choice->plan.blocks.count; i < choice->items.count; i++) {
        if (!is_named(items[i].copy, name)) {
            continue;
        }
        if (found != NULL && !is_same_message(found, items[i].copy)) {
            return cli_usage(
                cli, "two messages are called %s; choose at the question, or narrow --since",
                output_safe(&cli->arena, name));
        }
        found = items[i].copy;
    }
    if (found == NULL) {
        return cli_usage(
            cli, "the plan has no group or held copy \"%s\"; --check --copies shows their IDs",
            output_safe(&cli->arena, name));
    }
    contain_choice_tick_message(choice, found, is_ticked);
    return 0;
}

static int tick_list(struct cli *cli, struct contain_choice *choice, const char *list,
                     bool is_ticked)
{
    int exit_code = 0;
    while (list != NULL && exit_code == 0) {
        const size_t size = strcspn(list, ",");
        exit_code = tick_named(cli, choice, (struct slice){list, size}, is_ticked);
        list = list[size] == ',' ? list + size + 1 : NULL;
    }
    return exit_code;
}

static void tick_defaults(const struct cli *cli, struct contain_choice *choice)
{
    const struct rpc_wave_group *groups = choice->plan.groups.items;
    struct contain_item *items = choice->items.items;
    const bool takes_all = cli_has(cli, "--guessed");
    for (size_t i = 0; i < choice->plan.groups.count; i++) {
        choice->is_group_ticked[i] = groups[i].ticked || (takes_all && !groups[i].nearby);
    }
    for (size_t i = choice->plan.blocks.count; i < choice->items.count; i++) {
        tick_copy(choice, &items[i],
                  !items[i].is_nearby && (takes_all || slice_is(items[i].copy->state, "found")));
    }
    for (size_t i = 0; i < choice->plan.groups.count; i++) {
        /* One release does not speak against another. */
        if (choice->held == CONTAIN_RELEASE && is_unticked_for(&groups[i], CODE_GROUP_RELEASED)) {
            contain_choice_tick_group(cli, choice, i, true);
        }
    }
}

static void add_blocks(struct cli *cli, struct contain_choice *choice)
{
    struct rpc_wave_block *blocks = choice->plan.blocks.items;
    struct contain_item *items = choice->items.items;
    for (size_t i = 0; i < choice->plan.blocks.count; i++) {
        blocks[i].suggested = blocks[i].suggested && choice->held != CONTAIN_RELEASE;
        items[choice->items.count++] = (struct contain_item){
            .what = slice_of("block"),
            .target = record_text(cli, "%s %.*s", contain_choice_kind_name(blocks[i].type),
                                  SLICE_ARG(blocks[i].value)),
            .block = &blocks[i],
            .is_explicit = cli_has(cli, "--block"),
            .is_ticked = has_kind(choice, blocks[i].type),
        };
    }
}

static void add_copies(struct cli *cli, struct contain_choice *choice, struct codec_list copies,
                       bool is_nearby)
{
    struct contain_item *items = choice->items.items;
    for (size_t i = 0; i < copies.count; i++) {
        const struct rpc_held_copy *copy = (const struct rpc_held_copy *)copies.items + i;
        const struct slice place =
            copy->quarantine.size > 0 ? copy->quarantine : slice_of("a quarantine");
        items[choice->items.count++] = (struct contain_item){
            .what = slice_of(held_words[choice->held]),
            .target = record_text(cli, "MID %llu of %.*s in %.*s, to %.*s",
                                  (unsigned long long)copy->mid, SLICE_ARG(copy->appliance),
                                  SLICE_ARG(place), SLICE_ARG(copy->recipient)),
            .copy = copy,
            .is_nearby = is_nearby,
        };
    }
}

int contain_choice_init(struct cli *cli, struct contain_choice *choice)
{
    const struct rpc_wave_plan *plan = &choice->plan;
    const size_t count = plan->blocks.count + plan->copies.count + plan->nearby_copies.count;
    choice->items.items = arena_alloc(&cli->arena, count, sizeof(struct contain_item));
    add_blocks(cli, choice);
    add_copies(cli, choice, plan->copies, false);
    add_copies(cli, choice, plan->nearby_copies, true);
    if (!cli_has(cli, "--group") && !cli_has(cli, "--copy")) {
        tick_defaults(cli, choice);
    }
    if (tick_list(cli, choice, cli_text(cli, "--group"), true) != 0 ||
        tick_list(cli, choice, cli_text(cli, "--copy"), true) != 0 ||
        tick_list(cli, choice, cli_text(cli, "--leave"), false) != 0) {
        return CLI_EXIT_USAGE;
    }
    contain_choice_update(cli, choice);
    return 0;
}
