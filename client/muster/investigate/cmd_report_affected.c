/*
 * `muster report affected`, `muster case affected` and `muster report held`: the people behind a
 * search, and mail that is held or waiting.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_report_affected.h"

#include <stdio.h>

#include "base/array.h"
#include "base/text.h"
#include "catalogue/notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "protocol/cases.h"
#include "protocol/csv.h"
#include "protocol/methods.h"
#include "result_text.h"

/* ---- Who is affected ---- */

static const char *const titles[AFFECTED_LIST_COUNT] = {
    [AFFECTED_RECEIVED] = "Received it",
    [AFFECTED_HELD] = "Held for",
    [AFFECTED_WAITING] = "Released or queued for delivery to",
    [AFFECTED_STOPPED] = "Not delivered to",
    [AFFECTED_UNKNOWN] = "Outcome not logged for",
    [AFFECTED_CLICKED] = "Clicked, and reached the site",
    [AFFECTED_BLOCKED] = "Clicked, and did not get through",
    [AFFECTED_SAME_HOST] = "Connected to the host; the proxy did not see which page",
    [AFFECTED_FAMILIAR] = "Visited links seen before, which do not count as clicks",
    [AFFECTED_REPLIED] = "Replied",
    [AFFECTED_PICTURES] = "Loaded a picture, which does not count as a click",
};

/* Of the links of a search. */
#define LINKS_SHOWN_MAX 10

static const char *title_of_addresses(const struct rpc_affected_list *list)
{
    return slice_is(list->list, affected_list_name(AFFECTED_REPLIED)) ? "SENDER" : "RECIPIENT";
}

/* One table has the recipients among the users, and the next all others. */
static int print_rows(struct cli *cli, const struct rpc_affected_list *list, bool is_web,
                      bool of_recipients)
{
    const char *users = of_recipients ? "USER (A RECIPIENT)" : "USER (NO RECIPIENT OF THIS NAME)";
    const struct column columns[] = {
        {is_web ? users : title_of_addresses(list), "person", COLUMN_TEXT},
        {is_web ? "REQUESTS" : "MESSAGES", "count", COLUMN_COUNT},
        {"LAST", "last_ms", COLUMN_AGE},
        {is_web ? "URL" : "SUBJECT", "detail", COLUMN_TEXT},
    };
    const struct rpc_affected_row *rows = list->rows.items;
    struct rpc_affected_row *shown = arena_alloc(&cli->arena, list->rows.count, sizeof *shown);
    size_t count = 0;
    for (size_t i = 0; i < list->rows.count; i++) {
        shown[count] = rows[i];
        if (rows[i].wrapped) {
            shown[count].detail =
                record_text(cli, "only the wrapper of %.*s", SLICE_ARG(rows[i].detail));
        }
        if (rows[i].posts > 0 && slice_is(list->list, PEOPLE_LIST_CLICKED)) {
            shown[count].detail =
                record_text(cli, "(sent data) %.*s", SLICE_ARG(shown[count].detail));
        }
        if (rows[i].stripped > 0) {
            shown[count].detail =
                record_text(cli, "(%llu with attachments removed) %.*s",
                            (unsigned long long)rows[i].stripped, SLICE_ARG(shown[count].detail));
        }
        if (rows[i].removed > 0) {
            shown[count].detail =
                record_text(cli, "(%llu removed from the mailbox) %.*s",
                            (unsigned long long)rows[i].removed, SLICE_ARG(shown[count].detail));
        }
        count += rows[i].recipient == of_recipients;
    }
    return count == 0
               ? 0
               : output_list(cli, &rpc_affected_row_codec,
                             &(union list_of_rpc_affected_row){.items = shown, .count = count}.any,
                             columns, COUNT(columns), "");
}

static int print_list(struct cli *cli, enum affected_list which,
                      const struct rpc_affected_list *list)
{
    const bool is_web = affected_list_is_web(which);
    char count[OUTPUT_TEXT_SIZE];
    (void)printf("\n%s%s: %s%s\n", output_colour(cli, COLOUR_BOLD), titles[which],
                 output_count(list->people, count), output_plain(cli));
    if (which == AFFECTED_FAMILIAR) {
        (void)puts("-o csv lists them");
        return 0;
    }
    int exit_code = print_rows(cli, list, is_web, true);
    if (exit_code == 0) {
        exit_code = print_rows(cli, list, is_web, false);
    }
    if (list->next.size > 0) {
        (void)puts("... and more: -o csv lists all");
    }
    return exit_code;
}

/* With one link, the lists say as much. */
static int print_links(struct cli *cli, union list_of_rpc_affected_link links)
{
    static const struct column columns[] = {
        {"REQUESTS", "requests", COLUMN_COUNT},
        {"FAMILIAR", "familiar", COLUMN_YES_NO},
        {"LINK", "link", COLUMN_TEXT},
    };
    const struct rpc_affected_link *items = links.items;
    if (links.count == 0 || (links.count == 1 && !items[0].familiar)) {
        return 0;
    }
    (void)printf("\n%sRequested links%s\n", output_colour(cli, COLOUR_BOLD), output_plain(cli));
    const bool has_more = links.count > LINKS_SHOWN_MAX;
    if (has_more) {
        links.count = LINKS_SHOWN_MAX;
    }
    const int exit_code =
        output_list(cli, &rpc_affected_link_codec, &links.any, columns, COUNT(columns), "");
    if (has_more) {
        (void)puts("... and more");
    }
    return exit_code;
}

static int print_lists(struct cli *cli, const struct rpc_affected *affected)
{
    const struct rpc_affected_list *lists = affected->lists.items;
    char messages[OUTPUT_TEXT_SIZE];
    char requests[OUTPUT_TEXT_SIZE];
    int exit_code = 0;
    (void)printf("Messages: %s. Web requests: %s.\n", output_count(affected->messages, messages),
                 output_count(affected->requests, requests));
    for (size_t i = 0; i < affected->lists.count && exit_code == 0; i++) {
        const bool is_pictures = slice_is(lists[i].list, affected_list_name(AFFECTED_PICTURES));
        if (lists[i].people > 0 || i == AFFECTED_RECEIVED || i == AFFECTED_CLICKED) {
            exit_code =
                print_list(cli, is_pictures ? AFFECTED_PICTURES : (enum affected_list)i, &lists[i]);
        }
    }
    return exit_code != 0 ? exit_code : print_links(cli, affected->links);
}

static int print_csv_rows(struct cli *cli, const struct rpc_affected_list *list)
{
    struct buffer text = {0};
    struct rpc_affected_row *rows = list->rows.items;
    /* A subject can hold the control sequences of a terminal. */
    for (size_t i = 0; i < list->rows.count; i++) {
        rows[i].person = slice_of(output_safe(&cli->arena, rows[i].person));
        rows[i].detail = slice_of(output_safe(&cli->arena, rows[i].detail));
        rows[i].address = slice_of(output_safe(&cli->arena, rows[i].address));
        rows[i].message_id = slice_of(output_safe(&cli->arena, rows[i].message_id));
        rows[i].sender = slice_of(output_safe(&cli->arena, rows[i].sender));
    }
    const bool done = affected_csv_rows(&text, list);
    if (done && text.size > 0) {
        (void)fwrite(text.data, 1, text.size, stdout);
    }
    buffer_release(&text);
    return done ? 0 : cli_explain_status(cli, fail(STATUS_NO_MEMORY, "write the list"));
}

/* Print a list whose first rows are in `first`, and ask for the others. */
static int print_csv_list(struct cli *cli, const struct rpc_affected *first, size_t index,
                          void *query, affected_pager ask)
{
    const struct rpc_affected_list *list = first->lists.items + index;
    int exit_code = print_csv_rows(cli, list);
    while (exit_code == 0 && list->next.size > 0) {
        struct rpc_affected page = {0};
        exit_code = ask(cli, query, list, &page);
        if (exit_code == 0 && index >= page.lists.count) {
            /* The answer has changed between two pages. */
            note_list_add_incomplete(&cli->notes, &cli->values_arena, CODED_DELIVERIES_MISSING());
        }
        if (exit_code != 0 || index >= page.lists.count) {
            break;
        }
        list = page.lists.items + index;
        exit_code = print_csv_rows(cli, list);
    }
    return exit_code;
}

struct slice cmd_affected_read_list(struct cli *cli)
{
    if (!cli_has(cli, "--in-mailboxes")) {
        return (struct slice){0};
    }
    cli->csv = !cli->json;
    return slice_of(affected_list_name(AFFECTED_COPIES));
}

static int print_csv(struct cli *cli, const struct rpc_affected *first, void *query,
                     affected_pager ask)
{
    int exit_code = 0;
    (void)fputs(affected_csv_titles(cmd_affected_read_list(cli)), stdout);
    for (size_t i = 0; i < first->lists.count && exit_code == 0; i++) {
        exit_code = print_csv_list(cli, first, i, query, ask);
    }
    if (exit_code != 0) {
        (void)fputs("\"" CSV_INCOMPLETE "\"\r\n", stdout);
    }
    return exit_code;
}

int cmd_affected_print(struct cli *cli, const struct rpc_affected *first, void *query,
                       affected_pager ask)
{
    return cli->csv ? print_csv(cli, first, query, ask) : print_lists(cli, first);
}

static int ask_for_rows(struct cli *cli, void *query, const struct rpc_affected_list *list,
                        struct rpc_affected *out)
{
    struct rpc_affected_query next = *(struct rpc_affected_query *)query;
    next.list = list->list;
    next.after = list->next;
    return cli_call(cli, RPC_REPORT_AFFECTED, &next, out);
}

static int show_affected(struct cli *cli, struct rpc_affected_query *query)
{
    struct rpc_affected affected = {0};
    query->familiar = true;
    query->pictures = true;
    query->list = cmd_affected_read_list(cli);
    int exit_code = cli_call(cli, RPC_REPORT_AFFECTED, query, &affected);
    if (exit_code != 0 || output_json(cli, &rpc_affected_codec, &affected, &exit_code)) {
        return exit_code;
    }
    return cmd_affected_print(cli, &affected, query, ask_for_rows);
}

static int run_report_affected(struct cli *cli)
{
    struct rpc_affected_query query = {0};
    return record_search_read(cli, &query.search) ? show_affected(cli, &query) : CLI_EXIT_USAGE;
}

static int run_case_affected(struct cli *cli)
{
    struct rpc_affected_query query = {.search.serial = cli_value(cli, "--serial")};
    struct rpc_case casebook = {0};
    if (!cli_time_ms(cli, "--since", &query.search.since_ms) ||
        !cli_time_ms(cli, "--until", &query.search.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    /* Only the case's number is needed, so its notes are not said. */
    const struct rpc_case_id id = {.casebook = cli_argument(cli, 0)};
    struct connection_error error;
    if (failed(cli_try_patiently(cli, RPC_CASE_SHOW, &id, &casebook, &error))) {
        return cli_explain(cli, &error);
    }
    query.case_id = casebook.id;
    return show_affected(cli, &query);
}

/* ---- Held and waiting mail ---- */

struct place_row {
    struct rpc_held_place place; /* First. */
    struct slice why;
};

static struct slice why_of(struct cli *cli, const struct rpc_held_place *place)
{
    const struct rpc_held_reason *reasons = place->reasons.items;
    struct slice text = place->answer.size > 0 ? place->answer : slice_of("");
    for (size_t i = 0; i < place->reasons.count; i++) {
        struct slice why = result_cause_text(cli, reasons[i].cause, reasons[i].name);
        why = why.size > 0 ? why : slice_of("no reason logged");
        text = record_text(cli, "%.*s%s%.*s (%llu)", SLICE_ARG(text), i > 0 ? "; " : "",
                           SLICE_ARG(why), (unsigned long long)reasons[i].messages);
    }
    return text;
}

static int run_report_held(struct cli *cli)
{
    static const struct column columns[] = {
        {"STATE", "disposition", COLUMN_WHOLE}, {"WHERE", "place", COLUMN_ADDRESS},
        {"MESSAGES", "messages", COLUMN_COUNT}, {"RECIPIENTS", "recipients", COLUMN_COUNT},
        {"OLDEST", "oldest_ms", COLUMN_AGE},    {"WHY", "why", COLUMN_WRAPPED},
    };
    const struct codec_field why = CODEC_FIELD(struct place_row, 1, why, CODEC_TEXT, 0);
    struct codec_field fields[CODEC_FIELDS_MAX];
    const struct codec codec =
        output_extend(&rpc_held_place_codec, &why, 1, sizeof(struct place_row), fields);
    struct rpc_search search;
    struct rpc_held held = {0};
    int exit_code = record_search_read(cli, &search)
                        ? cli_call(cli, RPC_REPORT_HELD, &search, &held)
                        : CLI_EXIT_USAGE;
    if (exit_code != 0 || output_json(cli, &rpc_held_codec, &held, &exit_code)) {
        return exit_code;
    }
    struct place_row *rows = arena_alloc(&cli->arena, held.places.count, sizeof *rows);
    for (size_t i = 0; i < held.places.count; i++) {
        rows[i].place = held.places.items[i];
        rows[i].why = why_of(cli, &rows[i].place);
    }
    exit_code = output_list(cli, &codec, &(struct codec_list){rows, held.places.count}, columns,
                            COUNT(columns), "No mail is held or waiting.");
    return exit_code;
}

const struct cli_command affected_commands[] = {
    {
        .words = "case affected",
        .arguments = {"[CASE]", 0, 1},
        .summary = "List who received mail with the observables of a case, and who clicked",
        .example = "muster case affected 7 -o csv",
        .options = CLI_OPTIONS(CLI_SEARCH_OPTIONS),
        .run = run_case_affected,
    },
    {
        .words = "report affected",
        .arguments = {"TEXT...", 1, CLI_ARGUMENTS_MAX},
        .summary = "List who received the mail of a search, for whom it is held, and who clicked "
                   "its links",
        .example = "muster report affected class:threat --since 7d",
        .options = CLI_OPTIONS(CLI_SEARCH_OPTIONS, CMD_IN_MAILBOXES_OPTION),
        .run = run_report_affected,
    },
    {
        .words = "report held",
        .arguments = {"[TEXT]...", 0, CLI_ARGUMENTS_MAX},
        .summary = "Show what each quarantine holds and why, and delayed mail with the last server "
                   "response",
        .example = "muster report held to:ann@example.com --since 14d",
        .options = CLI_OPTIONS(CLI_SEARCH_OPTIONS),
        .run = run_report_held,
    },
    {0},
};
