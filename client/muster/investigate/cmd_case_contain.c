/*
 * `muster case contain`: one plan and one confirmation for a case, its held copies and its blocks.
 *
 *     case.plan ─► ticks and the question ─► case.contain ─► one batch for the leader ─► its progress
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_case_contain.h"

#include <stdio.h>

#include "base/random.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cli_search.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "contain_question.h"
#include "contain_view.h"
#include "remedy_call.h"
#include "remedy_progress.h"

static const struct codec_field item_fields[] = {
    CODEC_FIELD(struct contain_item, 1, what, CODEC_TEXT, 0),
    CODEC_FIELD(struct contain_item, 2, target, CODEC_TEXT, 0),
    CODEC_FIELD(struct contain_item, 3, state, CODEC_TEXT, 0),
    CODEC_FIELD(struct contain_item, 4, detail, CODEC_TEXT, 0),
    CODEC_FIELD(struct contain_item, 5, action, CODEC_TEXT, 0),
};
static const struct codec item_codec = CODEC(struct contain_item, "item", item_fields);

/* What -o json prints. */
struct containment {
    struct slice casebook;
    struct rpc_wave_plan plan;
    struct codec_list items; /* struct contain_item */
};

static const struct codec_field containment_fields[] = {
    CASE_OPTIONAL(struct containment, 1),
    CODEC_NESTED(struct containment, 2, plan, CODEC_MESSAGE, 0, &rpc_wave_plan_codec),
    CODEC_NESTED(struct containment, 3, items, CODEC_LIST, 0, &item_codec),
};
static const struct codec containment_codec =
    CODEC(struct containment, "containment", containment_fields);

static const char *safe(struct cli *cli, struct slice text)
{
    return output_safe(&cli->arena, text);
}

/* ---- Showing ---- */

void cmd_contain_print_malware(struct cli *cli, FILE *stream, struct codec_list names)
{
    for (size_t i = 0; i < names.count; i++) {
        const struct slice name = ((const struct slice *)names.items)[i];
        (void)fprintf(stream, "%s%s%s", i == 0 ? "Threats found: " : "; ",
                      i + 1 < TRIAGE_MALWARE_MAX ? output_safe(&cli->arena, name) : "and others",
                      i + 1 == names.count ? "\n" : "");
    }
}

/* On stderr, as the question that follows it. */
static void print_plan(struct cli *cli, const struct contain_choice *choice)
{
    const struct rpc_wave_plan *plan = &choice->plan;
    const struct rpc_wave *wave = &plan->wave;
    const struct rpc_wave_list *lists = wave->lists.items;
    char first[OUTPUT_TEXT_SIZE];
    char last[OUTPUT_TEXT_SIZE];
    (void)fflush(stdout);
    (void)fprintf(stderr, "Messages: %llu%s, from %s to %s\n",
                  (unsigned long long)wave->message_count, wave->complete ? "" : " or more",
                  output_time(wave->first_ms, first), output_time(wave->last_ms, last));
    cmd_contain_print_malware(cli, stderr, wave->malware);
    for (size_t i = 0; i < wave->lists.count; i++) {
        (void)fprintf(stderr, "%s: %llu\n", safe(cli, wave_list_title(lists[i].list)),
                      (unsigned long long)lists[i].people);
    }
    contain_view_print_ticks(cli, choice);
    contain_view_print_limits(cli, plan);
}

/* Mail outside the campaign is listed only if it was chosen. */
static struct codec_list list_items(struct cli *cli, const struct contain_choice *choice)
{
    const struct contain_item *items = choice->items.items;
    struct contain_item *listed = arena_alloc(&cli->arena, choice->items.count, sizeof *listed);
    size_t count = 0;
    for (size_t i = 0; i < choice->items.count; i++) {
        struct contain_item item = items[i];
        if (!item.is_ticked && item.detail.size == 0) {
            item.detail = slice_of("not ticked");
        }
        if (!contain_choice_is_aside(choice, &item) || item.is_ticked) {
            listed[count++] = item;
        }
    }
    return (struct codec_list){listed, count};
}

/* `casebook` is empty after --check. */
static int print_outcomes(struct cli *cli, const struct contain_choice *choice,
                          const struct rpc_case *casebook)
{
    static const struct column columns[] = {
        {"WHAT", "what", COLUMN_TEXT},
        {"TARGET", "target", COLUMN_TEXT},
        {"STATE", "state", COLUMN_TEXT},
        {"DETAIL", "detail", COLUMN_TEXT},
    };
    const struct containment containment = {casebook->id, choice->plan, list_items(cli, choice)};
    int exit_code = 0;
    if (output_json(cli, &containment_codec, &containment, &exit_code) || casebook->id.size == 0) {
        return exit_code;
    }
    if (!cli->csv) {
        (void)printf("%s: case %s, %s\n", choice->casebook.size > 0 ? "added to" : "created",
                     safe(cli, casebook->id), safe(cli, casebook->title));
    }
    return output_list(cli, &item_codec, &containment.items, columns,
                       sizeof columns / sizeof columns[0], "Nothing was done at the gateways.");
}

/* The IDs hold only until a copy is deleted or released. */
static void advise_on_unticked(struct cli *cli, const struct contain_choice *choice,
                               struct slice casebook)
{
    const struct rpc_wave_group *groups = choice->plan.groups.items;
    const bool has_acted = contain_choice_count_copies(choice) > 0;
    bool has_unticked = false;
    (void)fflush(stdout);
    for (size_t i = 0; i < choice->plan.groups.count; i++) {
        const struct rpc_wave_group *group = &groups[i];
        const bool is_unticked = group->held > 0 && !group->nearby && !choice->is_group_ticked[i];
        has_unticked |= is_unticked;
        if (is_unticked && !has_acted && group->subjects.count > 0 && group->senders.count > 0) {
            (void)fprintf(stderr, "Not ticked: group %s, %llu held, such as \"%s\" from <%s>\n",
                          safe(cli, group->id), (unsigned long long)group->held,
                          safe(cli, *(const struct slice *)group->subjects.items),
                          safe(cli, *(const struct slice *)group->senders.items));
        }
    }
    if (has_unticked) {
        (void)fprintf(stderr,
                      "To include a group that is not ticked, repeat the command with --group ID "
                      "--case %s.%s\n",
                      safe(cli, casebook), has_acted ? " --check shows the new IDs." : "");
    }
}

/* ---- Acting ---- */

static struct slice new_request_id(struct cli *cli)
{
    uint8_t id[PIVOT_REQUEST_SIZE];
    random_bytes(id, sizeof id);
    return arena_copy(&cli->arena, (struct slice){id, sizeof id});
}

static struct codec_list list_remedies(struct cli *cli, const struct contain_choice *choice)
{
    const struct contain_item *items = choice->items.items;
    struct rpc_remedy_item *remedies =
        arena_alloc(&cli->arena, choice->items.count, sizeof *remedies);
    size_t count = 0;
    for (size_t i = 0; i < choice->items.count; i++) {
        const struct rpc_held_copy *copy = items[i].copy;
        if (items[i].is_planned && copy == NULL) {
            remedies[count++] = (struct rpc_remedy_item){.what = items[i].what,
                                                         .type = items[i].block->type,
                                                         .value = items[i].block->value,
                                                         .expires_ms = choice->expires_ms};
        } else if (items[i].is_planned) {
            remedies[count++] = (struct rpc_remedy_item){.what = items[i].what,
                                                         .search = copy->search,
                                                         .id = copy->id,
                                                         .generation = copy->generation,
                                                         .appliance = copy->appliance,
                                                         .mid = copy->mid,
                                                         .sender = copy->sender};
        }
    }
    return (struct codec_list){remedies, count};
}

static void take_outcome(struct cli *cli, const struct contain_choice *choice,
                         const struct rpc_pivot_answer *answer, struct contain_item *item)
{
    const struct slice detail = remedy_progress_detail(cli, answer);
    item->action = answer->id;
    item->state = answer->state;
    if (slice_is(answer->state, "asked")) {
        item->state = slice_of("unknown");
        item->detail = slice_of("it still waits; see `muster case progress`");
    } else if (slice_is(answer->state, "done") && contain_choice_stays_held(choice, item)) {
        item->detail = record_text(cli, "%.*s%s%s", SLICE_ARG(item->detail),
                                   detail.size > 0 ? "; " : "", safe(cli, detail));
    } else {
        item->detail = detail;
    }
}

/* The exit code for the planned items, each of which gets its outcome. */
static int run_batch(struct cli *cli, struct contain_choice *choice,
                     const struct rpc_remedy_batch *batch)
{
    const bool deletes = choice->held == CONTAIN_DELETE && contain_choice_count_copies(choice) > 0;
    struct rpc_remedy_progress progress = {0};
    struct connection_error error = {0};
    const struct status status = remedy_progress_start(
        cli, deletes ? RPC_REMEDY_DELETE : RPC_REMEDY_START, batch, &progress, &error);
    if (failed(status)) {
        (void)cli_explain(cli, &error);
    } else if (!cli->json) {
        (void)fprintf(
            stderr,
            "The cluster carries this out, even if you leave. See `muster case progress %s`.\n",
            safe(cli, batch->casebook));
    }
    remedy_progress_watch(cli, &progress);

    const bool is_refused = failed(status) && status.code != STATUS_UNKNOWN;
    const bool is_answered = progress.actions.count == batch->items.count;
    const struct rpc_pivot_answer unanswered = {
        .state = slice_of(is_refused ? "failed" : "unknown"),
        .error = record_text(cli, "%.*s", (int)strcspn(error.message, "\n"), error.message)};
    const struct rpc_pivot_answer *next = progress.actions.items;
    struct contain_item *items = choice->items.items;
    for (size_t i = 0; i < choice->items.count; i++) {
        if (items[i].is_planned) {
            take_outcome(cli, choice, is_answered ? next++ : &unanswered, &items[i]);
        }
    }
    if (is_answered) {
        return remedy_progress_exit_code(&progress);
    }
    return is_refused ? CLI_EXIT_ERROR : CLI_EXIT_UNKNOWN;
}

static struct codec_list list_ticked_groups(struct cli *cli, const struct contain_choice *choice)
{
    struct slice *ids = arena_alloc(&cli->arena, choice->plan.groups.count, sizeof *ids);
    size_t count = 0;
    for (size_t i = 0; i < choice->plan.groups.count; i++) {
        if (choice->is_group_ticked[i]) {
            ids[count++] = ((const struct rpc_wave_group *)choice->plan.groups.items)[i].id;
        }
    }
    return (struct codec_list){ids, count};
}

static int submit_choice(struct cli *cli, struct contain_choice *choice,
                         struct rpc_wave_query query)
{
    struct rpc_remedy_batch batch = {.items = list_remedies(cli, choice),
                                     .reason = cli_value(cli, "--reason"),
                                     .request_id = new_request_id(cli)};
    struct rpc_case_change change = {0};
    int exit_code = 0;
    if (batch.items.count > 0) {
        /* A cluster that is not upgraded refuses here, before a case is made in vain. */
        exit_code = remedy_progress_read(cli, &(struct rpc_remedy_query){0},
                                         &(struct rpc_remedy_progress){0});
    }
    query.search.until_ms = choice->plan.until_ms;
    query.request_id = new_request_id(cli);
    query.casebook = choice->casebook;
    query.left = contain_choice_list_left(cli, choice);
    query.has_left = true;
    query.groups = list_ticked_groups(cli, choice);
    query.releases = choice->held == CONTAIN_RELEASE;
    if (exit_code == 0) {
        exit_code = cli_call(cli, RPC_CASE_CONTAIN, &query, &change);
    }
    if (exit_code != 0) {
        return exit_code;
    }
    batch.casebook = change.casebook.id;
    if (batch.items.count > 0) {
        exit_code = run_batch(cli, choice, &batch);
    } else if (choice->plan.no_actions.size > 0) {
        exit_code = CLI_EXIT_REFUSED;
    }
    if (exit_code == 0 && contain_choice_is_partial(cli, choice)) {
        exit_code = CLI_EXIT_WARNING;
    }
    const int printing = print_outcomes(cli, choice, &change.casebook);
    if (exit_code == CLI_EXIT_WARNING && !cli->json && choice->held != CONTAIN_KEEP) {
        advise_on_unticked(cli, choice, change.casebook.id);
    }
    return printing != 0 ? printing : exit_code;
}

/* ---- Options ---- */

static bool names_case(const struct cli *cli)
{
    return cli_has(cli, "--case") && !slice_is(cli_value(cli, "--case"), "new");
}

/* Empty for a new case. Another title than the earlier case's asks for one, too. */
static struct slice choose_case(const struct cli *cli, const struct rpc_contained *earlier)
{
    if (names_case(cli)) {
        return cli_value(cli, "--case");
    }
    if (cli_has(cli, "--case") ||
        (cli_has(cli, "--title") && !slice_equal(cli_value(cli, "--title"), earlier->title))) {
        return (struct slice){0};
    }
    return earlier->casebook;
}

static int read_options(struct cli *cli, struct contain_choice *choice)
{
    const char *reason = cli_has(cli, "--reason") ? cli_text(cli, "--reason") : "";
    uint64_t number = 0;
    if (contain_choice_read_options(cli, choice) != 0 ||
        (names_case(cli) && !cli_listed_number(cli, cli_text(cli, "--case"), "case", &number))) {
        return CLI_EXIT_USAGE;
    }
    if (names_case(cli) && cli_has(cli, "--title")) {
        return cli_usage(cli, "--title is for a new case; `muster case edit` renames one");
    }
    if (!cli_has(cli, "--check") && reason[strspn(reason, " \t\n")] == '\0') {
        return cli_usage(cli, "a response action needs --reason, for the audit log");
    }
    return strlen(reason) <= RPC_TEXT_SIZE_MAX
               ? 0
               : cli_usage(cli, "--reason has at most %d bytes", RPC_TEXT_SIZE_MAX);
}

int cmd_contain_check_options(struct cli *cli)
{
    return read_options(cli, &(struct contain_choice){0});
}

int cmd_contain(struct cli *cli, struct rpc_wave_query query)
{
    struct contain_choice choice = {0};
    query.title = cli_value(cli, "--title");
    int exit_code = read_options(cli, &choice);
    if (exit_code == 0) {
        exit_code = remedy_call(cli, RPC_CASE_PLAN, &query, &choice.plan);
    }
    if (exit_code == 0) {
        exit_code = contain_choice_init(cli, &choice);
    }
    if (exit_code != 0) {
        return exit_code;
    }
    choice.casebook = choose_case(cli, &choice.plan.contained);
    if (!cli->json || (!cli_has(cli, "--yes") && !cli_has(cli, "--check"))) {
        print_plan(cli, &choice);
    }
    if (cli_has(cli, "--check")) {
        return print_outcomes(cli, &choice, &(struct rpc_case){0});
    }
    return contain_question_ask(cli, &choice, &exit_code) ? submit_choice(cli, &choice, query)
                                                          : exit_code;
}

/* ---- Commands ---- */

static int run_case_contain(struct cli *cli)
{
    struct rpc_search search;
    return record_search_read(cli, &search)
               ? cmd_contain(cli, (struct rpc_wave_query){.search = search})
               : CLI_EXIT_USAGE;
}

const struct cli_command contain_commands[] = {
    {
        .words = "case contain",
        .arguments = {"TEXT...", 1, CLI_ARGUMENTS_MAX},
        .summary =
            "Make a case of the mail that a search finds, delete its held copies, and block it",
        .example = "muster case contain sender:bounce@evil.example --reason phishing",
        .options = CLI_OPTIONS(CLI_SEARCH_OPTIONS, CMD_CONTAIN_OPTIONS),
        .run = run_case_contain,
    },
    {0},
};
