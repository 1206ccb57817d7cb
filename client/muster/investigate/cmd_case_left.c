/*
 * `muster case left` and `muster case tick`: what is left to do about a case's campaign.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_case_left.h"

#include <stdio.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "catalogue/notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/case_left.h"
#include "protocol/methods.h"
#include "remedy_call.h"

/* A summary shows so many names of each kind. */
#define NAMES_SHOWN 3

struct row {
    struct rpc_left_item item; /* First. */
    struct slice kind;
};

struct slice cmd_case_take(const struct cli *cli, size_t *next)
{
    const char *first = cli->argument_count > 0 ? cli->arguments[0] : "";
    bool is_case = first[0] != '\0' && first[strspn(first, "0123456789")] == '\0';
    *next = is_case ? 1 : 0;
    return slice_of(is_case ? first : "");
}

static void print_group(struct cli *cli, FILE *stream, const struct rpc_left_group *group)
{
    struct slice text = group->title.text;
    /* The title's help follows on a second line. */
    (void)fprintf(stream, "  %s: %llu", output_safe(&cli->arena, slice_take_until(&text, "\n")),
                  (unsigned long long)group->open);
    for (size_t i = 0; i < group->open && i < group->items.count && i < NAMES_SHOWN; i++) {
        (void)fprintf(stream, "%s%s", i == 0 ? " (" : ", ",
                      output_safe(&cli->arena, group->items.items[i].name));
    }
    (void)fputs(group->open > NAMES_SHOWN ? ", ...)\n" : ")\n", stream);
}

static void print_summary(struct cli *cli, FILE *stream, const struct rpc_case_left *left)
{
    if (left->open == 0) {
        (void)fputs(left->complete
                        ? "Nothing is left to do.\n"
                        : "Something may be left: not all of the campaign could be read.\n",
                    stream);
        return;
    }
    (void)fputs(left->complete ? "What is left\n" : "What is left, at least\n", stream);
    for (size_t i = 0; i < left->groups.count; i++) {
        if (left->groups.items[i].open > 0) {
            print_group(cli, stream, &left->groups.items[i]);
        }
    }
}

static struct status try_left(struct cli *cli, struct slice id, struct rpc_case_left *out)
{
    struct connection_error error;
    return cli_try(cli, RPC_CASE_LEFT, &(struct rpc_case_id){.casebook = id}, out, &error);
}

void cmd_case_left_summarise(struct cli *cli, struct slice id)
{
    struct rpc_case_left left = {0};
    if (!cli->csv && !failed(try_left(cli, id, &left)) && (left.has_campaign || left.open > 0)) {
        (void)putchar('\n');
        print_summary(cli, stdout, &left);
    }
}

bool cmd_case_left_confirm(struct cli *cli, struct slice id, int *exit_code)
{
    struct rpc_case_left left = {0};
    const struct status status = try_left(cli, id, &left);
    /* case.close explains the other failures. */
    if (failed(status) ? status.code != STATUS_BUSY && status.code != STATUS_TIMEOUT
                       : left.open == 0 && left.complete) {
        return true;
    }
    print_summary(cli, stderr, &left);
    return !cli->terminal || isatty(STDIN_FILENO) == 0 ||
           cli_confirm(cli, exit_code,
                       "A closed case no longer alerts you to new mail and clicks.");
}

static int print_items(struct cli *cli, const struct rpc_case_left *left)
{
    static const struct codec_field kind[] = {CODEC_FIELD(struct row, 100, kind, CODEC_TEXT, 0)};
    static const struct column columns[] = {
        {"KIND", "kind", COLUMN_TEXT},        {"NAME", "name", COLUMN_TEXT},
        {"STATE", "state", COLUMN_WHOLE},     {"COUNT", "count", COLUMN_COUNT},
        {"LAST", "last_ms", COLUMN_AGE},      {"TICKED BY", "by", COLUMN_TEXT},
        {"DETAIL", "detail", COLUMN_WRAPPED},
    };
    struct codec_field storage[CODEC_FIELDS_MAX];
    const struct codec codec =
        output_extend(&rpc_left_item_codec, kind, 1, sizeof(struct row), storage);
    struct row *rows = arena_alloc(&cli->arena, left->groups.count * LEFT_ITEMS_MAX, sizeof *rows);
    struct codec_list list = {.items = rows};
    for (size_t i = 0; i < left->groups.count; i++) {
        const struct rpc_left_group *group = &left->groups.items[i];
        for (size_t k = 0; k < group->items.count; k++) {
            rows[list.count++] = (struct row){group->items.items[k], group->kind};
        }
        if (group->total > group->items.count) {
            (void)fprintf(stderr, "note: %s has %llu items; the first %zu are listed\n",
                          output_safe(&cli->arena, group->kind), (unsigned long long)group->total,
                          group->items.count);
        }
    }
    return output_list(cli, &codec, &list, columns, COUNT(columns),
                       left->has_campaign ? "The logs show nothing to do."
                                          : "The case has no contained campaign.");
}

static int run_case_left(struct cli *cli)
{
    struct rpc_case_left left = {0};
    const struct rpc_case_id params = {.casebook = cli_argument(cli, 0)};
    int exit_code = remedy_call(cli, RPC_CASE_LEFT, &params, &left);
    return exit_code != 0 || output_json(cli, &rpc_case_left_codec, &left, &exit_code)
               ? exit_code
               : print_items(cli, &left);
}

/* The answer is read anew, so it may have the items that the tick's own reading has missed. */
static bool is_part_ticked(const struct rpc_case_tick *tick, const struct rpc_case_left *left)
{
    bool is_part = false;
    for (size_t i = 0; i < left->freshness.notes.count; i++) {
        is_part |= slice_is(left->freshness.notes.items[i].code, CODE_CASE_LEFT_UNREAD);
    }
    for (size_t i = 0; i < left->groups.count; i++) {
        const struct rpc_left_group *group = &left->groups.items[i];
        is_part |= slice_equal(group->kind, tick->kind) && !tick->undo && group->open > 0;
    }
    return is_part;
}

static int run_case_tick(struct cli *cli)
{
    size_t next;
    struct slice names[LEFT_ITEMS_MAX];
    struct rpc_case_left left = {0};
    struct rpc_case_tick tick = {.casebook = cmd_case_take(cli, &next),
                                 .names.items = names,
                                 .undo = cli_has(cli, "--undo")};
    tick.kind = cli_argument(cli, next++);
    if (tick.kind.size == 0 || cli->argument_count > next + LEFT_ITEMS_MAX) {
        return cli_usage(cli, "give a KIND, and at most %d names", LEFT_ITEMS_MAX);
    }
    while (next < cli->argument_count) {
        names[tick.names.count++] = cli_argument(cli, next++);
    }
    int exit_code = remedy_call(cli, RPC_CASE_TICK, &tick, &left);
    if (exit_code == 0 && !output_json(cli, &rpc_case_left_codec, &left, &exit_code)) {
        print_summary(cli, stdout, &left);
    }
    if (exit_code == 0 && tick.names.count == 0 && is_part_ticked(&tick, &left)) {
        (void)fputs("muster: the list could not be read whole, so only a part of it has changed. "
                    "Repeat the command with a longer --timeout.\n",
                    stderr);
        return CLI_EXIT_WARNING;
    }
    return exit_code;
}

static int run_case_withdraw(struct cli *cli)
{
    const struct rpc_case_withdrawal params = {cli_argument(cli, 0), cli_value(cli, "--reason")};
    int exit_code = CLI_EXIT_USAGE;
    if (params.reason.size == 0) {
        return cli_usage(cli, "a withdrawal needs --reason, for the audit log");
    }
    if (!cli_confirm(cli, &exit_code,
                     "The mail of case %s will no longer be known phishing, and can be released.",
                     output_safe(&cli->arena, params.casebook))) {
        return exit_code;
    }
    return cli_call(cli, RPC_CASE_WITHDRAW, &params, NULL);
}

const struct cli_command case_left_commands[] = {
    {
        .words = "case left",
        .arguments = {"[CASE]", 0, 1},
        .summary = "List the people, sites, mailboxes and held copies that are left in a case",
        .example = "muster case left 7",
        .run = run_case_left,
    },
    {
        .words = "case tick",
        .arguments = {"[CASE] KIND [NAME...]", 1, CLI_ARGUMENTS_MAX},
        .summary = "Tick off items of `muster case left`; without NAME, all of the kind",
        .example = "muster case tick 7 clicked ann@example.com",
        .options = CLI_OPTIONS(CLI_FLAG("--undo", "Take the ticks off")),
        .run = run_case_tick,
    },
    {
        .words = "case withdraw",
        .arguments = {"CASE", 1, 1},
        .summary = "Take the mark of known phishing off the mail of a case",
        .example = "muster case withdraw 7 --reason 'our own awareness test'",
        .options = CLI_OPTIONS(CLI_OPTION("--reason", "TEXT", "Reason for the audit log; required"),
                               CLI_OPTION_YES),
        .run = run_case_withdraw,
    },
    {0},
};
