/*
 * `muster audit`: who changed what.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/catalogue.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/answer_words.h"
#include "protocol/csv.h"
#include "protocol/methods.h"
#include "protocol/table_rows.h"

#define AUDIT_LIMIT_DEFAULT 100

/* The node looks at so many lines at a time; a page of few that fit may take several. */
static int read_audit(struct cli *cli, struct rpc_audit_query *query, struct rpc_audit *out)
{
    struct rpc_audit_line *rows = arena_alloc(&cli->arena, query->limit, sizeof(*rows));
    size_t count = 0;
    do {
        struct rpc_audit page = {0};
        int exit_code = cli_call(cli, RPC_AUDIT_LIST, query, &page);
        if (exit_code != 0) {
            return exit_code;
        }
        size_t taken = page.lines.count < query->limit ? page.lines.count : (size_t)query->limit;
        if (taken > 0) { /* An empty list has no items. */
            memcpy(&rows[count], page.lines.items, taken * sizeof(*rows));
        }
        count += taken;
        query->limit -= taken;
        query->after = query->newest_first ? 0 : page.next;
        query->before = query->newest_first ? page.next : 0;
        out->next = page.next;
        out->freshness = page.freshness;
    } while (query->limit > 0 && out->next != 0);
    out->lines = (union list_of_rpc_audit_line){.items = rows, .count = count};
    return 0;
}

/* "[registered]" with the sentence of that refusal. A comment that ends with words of its own stays as it is. */
static struct slice explain_join(struct cli *cli, struct slice comment)
{
    struct buffer text = {0};
    bool is_known = true;
    for (struct slice rest = comment; is_known && rest.size > 0;) {
        const struct slice word = slice_take_until(&rest, " ");
        const struct catalogue_row *row =
            catalogue_find_member(slice_of("refusal"), slice_strip(word, "[", "]"));
        is_known = row != NULL && slice_begins(word, "[");
        buffer_print(&text, "%s%.*s %s", text.size > 0 ? " " : "", SLICE_ARG(word),
                     is_known ? row->what[LANGUAGE_ENGLISH] : "");
    }
    comment = is_known ? arena_copy(&cli->arena, buffer_slice(&text)) : comment;
    buffer_release(&text);
    return comment;
}

static int show_audit(struct cli *cli, union list_of_rpc_audit_line *lines, bool continues)
{
    static const struct column screen[] = {
        {"SEQUENCE", "sequence", COLUMN_TEXT}, {"TIME", "at_ms", COLUMN_AGE},
        {"WHO", "actor", COLUMN_TEXT},         {"ORIGIN", "origin", COLUMN_SPARE},
        {"COMMAND", "command", COLUMN_SPARE},  {"ACTION", "target", COLUMN_WRAPPED},
        {"RESULT", "outcome", COLUMN_WHOLE},   {"COMMENT", "comment", COLUMN_WRAPPED},
    };
    if (cli->csv) {
        struct buffer text = {0};
        return output_text(cli, &text,
                           (continues || csv_titles(&text, &table_of_audit)) &&
                               table_csv_audit(&text, *lines, (struct csv_zone){.is_local = true}));
    }
    struct rpc_audit_line *rows = lines->items;
    for (size_t i = 0; i < lines->count; i++) {
        char refused[sizeof "refused []" + RPC_TEXT_SIZE_MAX];
        if (rows[i].deed.text.size > 0) {
            rows[i].target = rows[i].deed.text;
        }
        if (slice_is(rows[i].command, "join_refuse")) {
            rows[i].comment = explain_join(cli, rows[i].comment);
        }
        if (audit_line_is_refused(&rows[i])) {
            (void)snprintf(refused, sizeof refused, "refused [%.*s]", SLICE_ARG(rows[i].outcome));
            rows[i].outcome = arena_copy(&cli->arena, slice_of(refused));
        }
    }
    return output_list(cli, &rpc_audit_line_codec, &lines->any, screen, COUNT(screen),
                       "No matching entries in the audit log.");
}

/* Every line, in the memory of one page. */
static int print_all(struct cli *cli, struct rpc_audit_query *query)
{
    const struct arena kept = cli->arena;
    struct rpc_audit page = {0};
    bool continues = false;
    int exit_code = 0;
    cli->arena = (struct arena){0};
    do {
        query->limit = RPC_LIST_MAX;
        exit_code = read_audit(cli, query, &page);
        if (exit_code == 0) {
            exit_code = show_audit(cli, &page.lines, continues);
            continues = true;
        }
        arena_release(&cli->arena);
    } while (exit_code == 0 && page.next != 0);
    cli->arena = kept;
    if (exit_code != 0 && continues) {
        (void)fputs("\"" CSV_INCOMPLETE "\"\r\n", stdout);
    }
    return exit_code;
}

static int print_page(struct cli *cli, struct rpc_audit_query *query)
{
    struct rpc_audit audit = {0};
    int exit_code = read_audit(cli, query, &audit);
    if (exit_code != 0 || output_json(cli, &rpc_audit_codec, &audit, &exit_code)) {
        return exit_code;
    }
    exit_code = show_audit(cli, &audit.lines, false);
    if (audit.next != 0) {
        (void)fprintf(stderr, "More results: --%s %llu\n", query->newest_first ? "before" : "after",
                      (unsigned long long)audit.next);
    }
    return exit_code;
}

static int run_audit_list(struct cli *cli)
{
    /* Programs read JSON on from where they were; a person wants to know what happened last. */
    struct rpc_audit_query query = {
        .actor = cli_value(cli, "--actor"),
        .method = cli_value(cli, "--method"),
        .action = cli_value(cli, "--action"),
        .newest_first = cli_has(cli, "--before") || (!cli->json && !cli_has(cli, "--after")),
    };
    const bool wants_all = cmd_wants_all(cli);
    if (!cli_number(cli, "--after", 0, &query.after) ||
        !cli_number(cli, "--before", 0, &query.before) ||
        (!wants_all && !cli_number(cli, "--limit", AUDIT_LIMIT_DEFAULT, &query.limit)) ||
        !cli_time_ms(cli, "--since", &query.since_ms) ||
        !cli_time_ms(cli, "--until", &query.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    if (wants_all) {
        return cli->csv ? print_all(cli, &query) : cli_usage(cli, "--limit all needs -o csv");
    }
    if (query.limit == 0 || query.limit > RPC_LIST_MAX) {
        return cli_usage(cli, "--limit must be 1 to %d, or all with -o csv", RPC_LIST_MAX);
    }
    return print_page(cli, &query);
}

static int run_audit_verify(struct cli *cli)
{
    struct rpc_empty empty = {0};
    struct rpc_audit_verified verified = {0};
    char lines[OUTPUT_TEXT_SIZE];
    int exit_code = cli_call(cli, RPC_AUDIT_VERIFY, &empty, &verified);
    if (exit_code == 0 && !output_json(cli, &rpc_audit_verified_codec, &verified, &exit_code)) {
        (void)printf("%s entries, %s%s%s\n", output_count(verified.lines, lines),
                     verified.good ? "the chain is intact" : "THE CHAIN IS BROKEN: ",
                     verified.good ? "" : output_safe(&cli->arena, verified.error),
                     verified.good ? "" : "; the audit log was tampered with or is damaged");
        if (verified.trimmed > 0) {
            (void)printf(
                "%s earlier entries were deleted (audit_trim); the chain continues from %s\n",
                output_count(verified.trimmed, lines), output_safe(&cli->arena, verified.anchor));
        }
    }
    return exit_code == 0 && !verified.good ? CLI_EXIT_ERROR : exit_code;
}

const struct cli_command audit_commands[] = {
    {
        .words = "audit list",
        .summary = "Show the audit log, newest first (oldest first with --after and in JSON)",
        .example = "muster audit list --actor eve --since 2026-01-31",
        .options = CLI_OPTIONS(
            CLI_OPTION("--after", "SEQUENCE", "Next page: rows after this one"),
            CLI_OPTION("--limit", "COUNT",
                       "Maximum number of rows (default 100; all in a CSV file)"),
            CLI_OPTION("--before", "SEQUENCE", "Next page: rows before this one"), CLI_OPTION_SINCE,
            CLI_OPTION_UNTIL,
            CLI_OPTION("--actor", "TEXT",
                       "Only changes by users whose name contains TEXT: anna, root"),
            CLI_OPTION("--action", "KIND", "Only actions of this kind: " AUDIT_ACTIONS),
            CLI_OPTION("--method", "NAME",
                       "Only this command, as shown in the COMMAND column: member_admit")),
        .run = run_audit_list,
    },
    {
        .words = "audit verify",
        .summary = "Check that no entry of the audit log was changed or removed",
        .example = "muster audit verify",
        .run = run_audit_verify,
    },
    {0},
};
