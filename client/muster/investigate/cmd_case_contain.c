/*
 * `muster case contain`: one plan and one confirmation for a case, its held copies and its blocks.
 *
 *     case.plan ─► ticks and the question ─► case.confirm ─► the progress of its batch
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_case_contain.h"

#include <stdio.h>

#include "base/array.h"
#include "base/random.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cli_search.h"
#include "cli/cmd.h"
#include "cmd_quarantine.h"
#include "cmd_records_search.h"
#include "cmd_removal.h"
#include "contain_question.h"
#include "contain_view.h"
#include "protocol/methods.h"
#include "remedy_call.h"
#include "remedy_progress.h"

/* A block or a held copy, as the table of outcomes and -o json show it. */
struct contain_item {
    /* block, delete, release or keep. */
    struct slice what;
    struct slice target;
    /* planned, left; then done, failed or unknown. */
    struct slice state;
    struct slice detail;
    /* The id of its response action. */
    struct slice action;
};

static const struct codec_field item_fields[] = {
    CODEC_FIELD(struct contain_item, 1, what, CODEC_TEXT, 0),
    CODEC_FIELD(struct contain_item, 2, target, CODEC_TEXT, 0),
    CODEC_FIELD(struct contain_item, 3, state, CODEC_TEXT, 0),
    CODEC_FIELD(struct contain_item, 4, detail, CODEC_TEXT, 0),
    CODEC_FIELD(struct contain_item, 5, action, CODEC_TEXT, 0),
};
static const struct codec item_codec = CODEC(struct contain_item, "item", item_fields);

/* What -o json prints. */
struct outcomes {
    struct slice casebook;
    struct rpc_campaign_plan plan;
    struct codec_list items; /* struct contain_item */
    /* Without its copies. */
    struct rpc_removal removal;
    /* Without its actions. */
    struct rpc_remedy_progress progress;
};

static const struct codec_field containment_fields[] = {
    CASE_OPTIONAL(struct outcomes, 1),
    CODEC_NESTED(struct outcomes, 2, plan, CODEC_MESSAGE, 0, &rpc_campaign_plan_codec),
    CODEC_NESTED(struct outcomes, 3, items, CODEC_LIST, 0, &item_codec),
    CODEC_NESTED_OPTIONAL(struct outcomes, 4, removal, CODEC_MESSAGE, 0, &rpc_removal_codec),
    CODEC_NESTED_OPTIONAL(struct outcomes, 5, progress, CODEC_MESSAGE, 0,
                          &rpc_remedy_progress_codec),
};
static const struct codec containment_codec =
    CODEC(struct outcomes, "containment", containment_fields);

static const char *safe(struct cli *cli, struct slice text)
{
    return output_safe(&cli->arena, text);
}

/* ---- Showing ---- */

void cmd_contain_print_malware(struct cli *cli, FILE *stream, union codec_texts names)
{
    for (size_t i = 0; i < names.count; i++) {
        const struct slice name = names.items[i];
        (void)fprintf(stream, "%s%s%s", i == 0 ? "Threats found: " : "; ",
                      i + 1 < TRIAGE_MALWARE_MAX ? output_safe(&cli->arena, name) : "and others",
                      i + 1 == names.count ? "\n" : "");
    }
}

/* On stderr, as the question that follows it. */
static void print_plan(struct cli *cli, const struct contain_choice *choice)
{
    const struct rpc_campaign_plan *plan = &choice->plan;
    const struct rpc_campaign *campaign = &plan->campaign;
    const struct rpc_campaign_list *lists = campaign->lists.items;
    char first[OUTPUT_TEXT_SIZE];
    char last[OUTPUT_TEXT_SIZE];
    (void)fflush(stdout);
    (void)fprintf(stderr, "Messages: %llu%s, from %s to %s\n",
                  (unsigned long long)campaign->message_count, campaign->complete ? "" : " or more",
                  output_time(campaign->first_ms, first), output_time(campaign->last_ms, last));
    cmd_contain_print_malware(cli, stderr, campaign->malware);
    for (size_t i = 0; i < campaign->lists.count; i++) {
        (void)fprintf(stderr, "%s: %llu\n", safe(cli, campaign_list_title(lists[i].list)),
                      (unsigned long long)lists[i].people);
    }
    contain_view_print_ticks(cli, choice);
    /* With --yes, the removal begins at once, and its result names the lists. */
    if (choice->choice.remove_delivered && (cli_has(cli, "--check") || !cli_has(cli, "--yes"))) {
        contain_view_print_lists(cli, choice);
    }
    contain_view_print_limits(cli, plan);
}

/* `answer` is NULL unless the row's item was sent. */
static struct contain_item make_item(struct cli *cli, struct contain_item item,
                                     const struct rpc_decided_row *row,
                                     const struct rpc_pivot_answer *answer)
{
    if (answer == NULL) {
        item.state = slice_of(row->planned ? "planned" : "left");
        if (!row->ticked && item.detail.size == 0) {
            item.detail = slice_of("not ticked");
        }
        return item;
    }
    const struct slice detail = remedy_progress_detail(cli, answer);
    item.action = answer->id;
    item.state = answer->state;
    if (slice_is(answer->state, ACTION_STATE_ASKED)) {
        item.state = slice_of("unknown");
        item.detail = slice_of("it still waits; see `muster case progress`");
    } else if (slice_is(answer->state, ACTION_STATE_DONE) && row->warns) {
        item.detail = record_text(cli, "%.*s%s%s", SLICE_ARG(item.detail),
                                  detail.size > 0 ? "; " : "", safe(cli, detail));
    } else {
        item.detail = detail;
    }
    return item;
}

static struct slice name_copy(struct cli *cli, const struct rpc_held_copy *copy)
{
    const struct slice place =
        copy->quarantine.size > 0 ? copy->quarantine : slice_of("a quarantine");
    return record_text(cli, "MID %llu of %.*s in %.*s, to %.*s", (unsigned long long)copy->mid,
                       SLICE_ARG(copy->appliance), SLICE_ARG(place), SLICE_ARG(copy->recipient));
}

/* Mail outside the campaign is listed only if it was chosen. `actions` are those of the planned rows, if any. */
static struct codec_list list_items(struct cli *cli, const struct contain_choice *choice,
                                    union list_of_rpc_pivot_answer actions)
{
    const union list_of_rpc_decided_row blocks = choice->decision.blocks;
    const union list_of_rpc_decided_row copies = choice->decision.copies;
    const struct rpc_pivot_answer *answers = actions.items;
    struct contain_item *items =
        arena_alloc(&cli->arena, blocks.count + copies.count, sizeof *items);
    size_t count = 0;
    size_t taken = 0;
    for (size_t i = 0; i < blocks.count + copies.count; i++) {
        const bool is_block = i < blocks.count;
        const struct rpc_decided_row *row =
            is_block ? &blocks.items[i] : &copies.items[i - blocks.count];
        struct contain_item item = {.what = choice->choice.held, .detail = row->detail.text};
        if (is_block) {
            item = (struct contain_item){.what = slice_of("block"),
                                         .target = contain_view_name_block(cli, choice, i),
                                         .detail = contain_view_explain_block(cli, choice, i)};
        } else {
            item.target = name_copy(cli, containment_find_copy(&choice->plan, i - blocks.count));
        }
        const struct rpc_pivot_answer *answer =
            row->planned && taken < actions.count ? &answers[taken++] : NULL;
        if (!row->aside || row->ticked) {
            items[count++] = make_item(cli, item, row, answer);
        }
    }
    return (struct codec_list){items, count};
}

/* `confirmed` is empty after --check. */
static int print_outcomes(struct cli *cli, const struct contain_choice *choice,
                          const struct rpc_confirmed *confirmed, const struct rpc_removal *removal)
{
    const struct rpc_case *casebook = &confirmed->casebook;
    static const struct column columns[] = {
        {"WHAT", "what", COLUMN_TEXT},
        {"TARGET", "target", COLUMN_TEXT},
        {"STATE", "state", COLUMN_WHOLE},
        {"DETAIL", "detail", COLUMN_WRAPPED},
    };
    struct outcomes containment = {casebook->id, choice->plan,
                                   list_items(cli, choice, confirmed->progress.actions), *removal,
                                   confirmed->progress};
    containment.progress.actions.count = 0;
    int exit_code = 0;
    if (output_json(cli, &containment_codec, &containment, &exit_code) || casebook->id.size == 0) {
        return exit_code;
    }
    if (!cli->csv) {
        (void)printf("%s: case %s, %s\n", choice->casebook.size > 0 ? "added to" : "created",
                     safe(cli, casebook->id), safe(cli, casebook->title));
    }
    return output_list(cli, &item_codec, &containment.items, columns, COUNT(columns),
                       "Nothing was done at the gateways.");
}

/* The IDs hold only until a copy is deleted or released. */
static void advise_on_unticked(struct cli *cli, const struct contain_choice *choice,
                               struct slice casebook)
{
    const bool has_acted = choice->decision.copy_count > 0;
    bool has_unticked = false;
    (void)fflush(stdout);
    for (size_t i = 0; i < choice->plan.groups.count; i++) {
        const struct rpc_campaign_group *group = &choice->plan.groups.items[i];
        const bool is_unticked =
            group->held > 0 && !group->nearby && !choice->decision.groups.items[i].ticked;
        has_unticked |= is_unticked;
        if (is_unticked && !has_acted && group->subjects.count > 0 && group->senders.count > 0) {
            (void)fprintf(stderr, "Not ticked: group %s, %llu held, such as \"%s\" from <%s>\n",
                          safe(cli, group->id), (unsigned long long)group->held,
                          safe(cli, *group->subjects.items), safe(cli, *group->senders.items));
        }
    }
    if (has_unticked) {
        (void)fprintf(stderr,
                      "To include a group that is not ticked, repeat the command with --group ID "
                      "--case %s.%s\n",
                      safe(cli, casebook), has_acted ? " --check shows the new IDs." : "");
    }
}

static int explain_no_tick(struct cli *cli, const struct contain_choice *choice)
{
    const int printing =
        print_outcomes(cli, choice, &(struct rpc_confirmed){0}, &(struct rpc_removal){0});
    (void)fputs("muster: nothing is ticked, so nothing was done.\n"
                "To choose a group, repeat the command with --group ID, or without --yes.\n",
                stderr);
    return printing != 0 ? printing : CLI_EXIT_WARNING;
}

/* ---- Acting ---- */

/* Returns the exit code of the whole containment. */
static int watch_removal(struct cli *cli, const struct rpc_confirmed *confirmed, int exit_code,
                         struct rpc_removal *out)
{
    const int own = cmd_removal_watch(cli, confirmed->casebook.id, out);
    if (confirmed->more_delivered > 0) {
        (void)fprintf(
            stderr,
            "%llu delivered copies did not fit one removal. Repeat the command with --case %s.\n",
            (unsigned long long)confirmed->more_delivered, safe(cli, confirmed->casebook.id));
    }
    if (own != 0 && (exit_code == 0 || own == CLI_EXIT_UNKNOWN)) {
        return own;
    }
    return exit_code == 0 && confirmed->more_delivered > 0 ? CLI_EXIT_WARNING : exit_code;
}

static void print_summaries(struct cli *cli, const struct contain_choice *choice,
                            const struct rpc_confirmed *confirmed,
                            const struct rpc_removal *removal)
{
    const bool is_table = !cli->json && !cli->csv;
    if (choice->decision.unlisted_count > 0) {
        remedy_progress_print(cli, is_table ? stdout : stderr, &confirmed->progress);
    }
    if (removal->total > 0 && is_table) {
        cmd_removal_print_summary(cli, confirmed->casebook.id, removal);
    }
    for (size_t i = 0; i < confirmed->alerts.count && is_table; i++) {
        (void)printf("alert %llu is done\n", (unsigned long long)confirmed->alerts.items[i].number);
    }
}

static int submit_choice(struct cli *cli, const struct contain_choice *choice,
                         struct rpc_campaign_query query)
{
    uint8_t id[PIVOT_REQUEST_SIZE];
    random_bytes(id, sizeof id);
    query.casebook = choice->casebook;
    const struct rpc_confirmation confirmation = {.query = query,
                                                  .plan = choice->plan,
                                                  .choice = choice->choice,
                                                  .reason = cli_value(cli, "--reason"),
                                                  .request_id = {id, sizeof id}};
    struct rpc_confirmed confirmed = {0};
    int exit_code = remedy_progress_confirm(cli, &confirmation, &confirmed);
    if (exit_code != 0) {
        return exit_code;
    }
    if (remedy_progress_total(&confirmed.progress) > 0 && !cli->json) {
        (void)fprintf(
            stderr,
            "The cluster carries this out, even if you leave. See `muster case progress %s`.\n",
            safe(cli, confirmed.casebook.id));
    }
    const struct rpc_remedy_query watched = {confirmed.progress.batch, confirmed.casebook.id};
    remedy_progress_watch(cli, &watched, &confirmed.progress);
    exit_code = choice->plan.no_actions.size > 0 ? CLI_EXIT_REFUSED
                                                 : remedy_progress_exit_code(&confirmed.progress);
    struct rpc_removal removal = {0};
    if (choice->decision.removal_count > 0) {
        exit_code = watch_removal(cli, &confirmed, exit_code, &removal);
    }
    if (exit_code == 0 && choice->decision.partial) {
        exit_code = CLI_EXIT_WARNING;
    }
    const int printing = print_outcomes(cli, choice, &confirmed, &removal);
    print_summaries(cli, choice, &confirmed, &removal);
    if (exit_code == CLI_EXIT_WARNING && !cli->json &&
        !slice_is(choice->choice.held, HELD_CHOICE_KEEP)) {
        advise_on_unticked(cli, choice, confirmed.casebook.id);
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

int cmd_contain(struct cli *cli, struct rpc_campaign_query query)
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
    } else {
        contain_view_print_warnings(cli, &choice);
    }
    if (cli_has(cli, "--check")) {
        return print_outcomes(cli, &choice, &(struct rpc_confirmed){0}, &(struct rpc_removal){0});
    }
    if (cli_has(cli, "--yes") && choice.decision.needs_tick) {
        return explain_no_tick(cli, &choice);
    }
    return contain_question_ask(cli, &choice, &exit_code) ? submit_choice(cli, &choice, query)
                                                          : exit_code;
}

/* ---- Commands ---- */

static int run_case_contain(struct cli *cli)
{
    struct rpc_search search;
    if (cli->argument_count == 0) {
        const bool narrows =
            cli_has(cli, "--since") || cli_has(cli, "--until") || cli_has(cli, "--serial");
        return names_case(cli) && !narrows
                   ? cmd_contain(cli,
                                 (struct rpc_campaign_query){.casebook = cli_value(cli, "--case"),
                                                             .of_case = true})
                   : cli_usage(cli, "give a search, or only --case N for the mail of a case");
    }
    if (!record_search_read_strictly(cli, &search)) {
        return CLI_EXIT_USAGE;
    }
    const int exit_code = cmd_quarantine_refuse_reused(cli, &search);
    return exit_code != 0 ? exit_code
                          : cmd_contain(cli, (struct rpc_campaign_query){.search = search});
}

const struct cli_command contain_commands[] = {
    {
        .words = "case contain",
        .arguments = {"[TEXT...]", 0, CLI_ARGUMENTS_MAX},
        .summary =
            "Contain the mail of a search or of --case: delete its held copies, and block it",
        .example = "muster case contain sender:bounce@evil.example --reason phishing",
        .options = CLI_OPTIONS(CLI_SEARCH_OPTIONS, CMD_CONTAIN_OPTIONS),
        .run = run_case_contain,
    },
    {0},
};
