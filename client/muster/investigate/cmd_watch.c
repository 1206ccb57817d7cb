/*
 * `muster watch`: searches, indicators and cases that raise an alert when new records match them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "cmd_report_indicators.h"
#include "protocol/alert_messages.h"
#include "protocol/methods.h"
#include "protocol/search_terms.h"

static struct status read_indicators(const char *path, struct arena *arena, struct slice *out)
{
    struct buffer text = {0};
    struct status status = cmd_indicators_read(path, &text);
    *out = arena_try_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    if (failed(status)) {
        return status;
    }
    if (out->data == NULL) {
        return fail(STATUS_NO_MEMORY, "read the indicators");
    }
    if (out->size > RPC_INDICATORS_SIZE_MAX) {
        return fail(STATUS_INVALID,
                    "the list is larger than %u KiB\nKeep only the column with the indicators.",
                    RPC_INDICATORS_SIZE_MAX >> 10U);
    }
    return out->size > 0 ? OK : fail(STATUS_INVALID, "the list of indicators is empty");
}

/* The arguments after the name, read as `records search` reads them, as one text. */
static bool read_search(struct cli *cli, struct slice *out)
{
    struct rpc_search search;
    cli->argument_count--;
    memmove((void *)cli->arguments, (const void *)(cli->arguments + 1),
            cli->argument_count * sizeof *cli->arguments);
    if (!record_search_read_strictly(cli, &search)) {
        return false;
    }
    if (!slice_equal(search.key, slice_of(SEARCH_KEY_QUERY))) {
        (void)cli_usage(cli,
                        "give the search as a text: %s:VALUE for the field, or the words in quotes",
                        cli->arguments[0]);
        return false;
    }
    *out = search.value;
    return true;
}

static int run_watch_add(struct cli *cli)
{
    struct rpc_watch_add params = {.name = cli_argument(cli, 0)};
    const char *casebook = cli_text(cli, "--case");
    const char *path = cli_text(cli, "--indicators");
    if ((cli->argument_count > 1) + (casebook != NULL) + (path != NULL) != 1) {
        return cli_usage(cli, "after the name, give one of a search, --indicators and --case");
    }
    if ((cli->argument_count > 1 && !read_search(cli, &params.search)) ||
        (casebook != NULL && !cli_listed_number(cli, casebook, "case", &params.case_id))) {
        return CLI_EXIT_USAGE;
    }
    const struct status status =
        path != NULL ? read_indicators(path, &cli->arena, &params.indicators) : OK;
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    struct rpc_watch_added added = {0};
    int exit_code = cli_call(cli, RPC_WATCH_ADD, &params, &added);
    if (exit_code == 0 && !output_json(cli, &rpc_watch_added_codec, &added, &exit_code)) {
        (void)printf("%s\n", output_safe(&cli->arena, added.message));
    }
    return exit_code;
}

static void print_offers(struct cli *cli, union list_of_rpc_watch_offer list)
{
    const struct rpc_watch_offer *offers = list.items;
    for (size_t i = 0; i < list.count; i++) {
        (void)printf("%s  muster watch add %s '%s'\n", i == 0 ? "\nSuggested:\n" : "",
                     output_safe(&cli->arena, offers[i].name),
                     output_safe(&cli->arena, offers[i].search));
    }
}

static int show_watches(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"WATCHES", "search", COLUMN_WRAPPED},
        {"ADDED", "created_ms", COLUMN_AGE},
        {"BY", "created_by", COLUMN_TEXT},
    };
    const union list_of_rpc_watch *list = &((const struct rpc_watches *)result)->watches;
    (void)compact;
    for (size_t i = 0; i < list->count; i++) {
        struct rpc_watch *watch = list->items + i;
        const unsigned long long count = watch->indicators;
        if (watch->case_id != 0) {
            watch->search = record_text(cli, "case %llu%s", (unsigned long long)watch->case_id,
                                        watch->idle ? " (not open, so not watched)" : "");
        } else if (count > 0) {
            watch->search = record_text(cli, "%llu indicator%s", count, count == 1 ? "" : "s");
        }
    }
    const int exit_code =
        output_list(cli, &rpc_watch_codec, &list->any, columns, COUNT(columns),
                    "There are no watches. Delivered malware and unusual sending need none.");
    if (list->count == 0 && !cli->csv) {
        print_offers(cli, ((const struct rpc_watches *)result)->offers);
    }
    return exit_code;
}

static int run_watch_list(struct cli *cli)
{
    struct rpc_watches watches = {0};
    return cmd_read(cli, RPC_WATCH_LIST, &watches, show_watches);
}

static int run_watch_remove(struct cli *cli)
{
    return cli_call(cli, RPC_WATCH_REMOVE, &(struct rpc_name){cli_argument(cli, 0)}, NULL);
}

const struct cli_command watch_commands[] = {
    {
        .words = "watch add",
        .arguments = {"NAME [SEARCH]...", 1, CLI_ARGUMENTS_MAX},
        .summary =
            "Raise an alert when new mail or web requests match a search, indicators or a case",
        .example = "muster watch add macros extension:docm result:delivered",
        .options = CLI_OPTIONS(
            CLI_OPTION("--case", "CASE", "Watch the observables of this case"),
            CLI_OPTION("--indicators", "FILE",
                       "Watch the indicators in FILE: text, CSV, STIX 2 or MISP (- is stdin)")),
        .run = run_watch_add,
    },
    {
        .words = "watch list",
        .summary = "List the watches",
        .example = "muster watch list",
        .run = run_watch_list,
    },
    {
        .words = "watch remove",
        .arguments = {"NAME", 1, 1},
        .summary = "Remove a watch; its alerts stay",
        .example = "muster watch remove phishing",
        .run = run_watch_remove,
    },
    {0},
};
