/*
 * `muster removal show` and `muster removal undo`: the delivered copies that a case has ordered out of their mailboxes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_removal.h"

#include <stdio.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "remedy_progress.h"

/* "Removed: 12. Not found: 1." */
static const char *sum_up(struct cli *cli, const struct rpc_removal *removal)
{
    struct slice text = slice_of("");
    for (size_t i = 0; i < removal->counts.count; i++) {
        text = record_text(cli, "%.*s%s%.*s.", SLICE_ARG(text), i > 0 ? " " : "",
                           SLICE_ARG(removal->counts.items[i].summary.text));
    }
    return output_safe(&cli->arena, text);
}

static int exit_code_of(const struct rpc_removal *removal)
{
    int exit_code = 0;
    for (size_t i = 0; i < removal->counts.count; i++) {
        if (slice_is(removal->counts.items[i].state, COPY_STATE_UNKNOWN)) {
            return CLI_EXIT_UNKNOWN;
        }
        if (removal->counts.items[i].trouble) {
            exit_code = CLI_EXIT_WARNING;
        }
    }
    return removal->waiting > 0 ? CLI_EXIT_UNKNOWN : exit_code;
}

/* Says what the removal waits for, a line for the reason and one for its remedy. */
static void explain_waiting(struct cli *cli, const struct rpc_removal *removal)
{
    struct slice rest = removal->obstacle.text;
    if (removal->waiting > 0 && rest.size == 0) {
        (void)fprintf(
            stderr,
            "waiting: %llu of %llu, for Microsoft 365 or for message tracking to show the result\n",
            (unsigned long long)removal->waiting, (unsigned long long)removal->total);
    }
    for (const char *lead = "waiting: "; rest.size > 0; lead = "  ") {
        (void)fprintf(stderr, "%s%s\n", lead,
                      output_safe(&cli->arena, slice_take_until(&rest, "\n")));
    }
}

int cmd_removal_watch(struct cli *cli, struct slice casebook, struct rpc_removal *out)
{
    const struct rpc_removal_query query = {.casebook = casebook};
    char last[CMD_PROGRESS_SIZE] = "";
    uint64_t moved_ms = clock_monotonic_ms();
    bool has_explained = false;
    int exit_code = remedy_progress_call(cli, RPC_REMOVAL_PROGRESS, &query, out);
    while (exit_code == 0 && out->waiting > 0 &&
           clock_monotonic_ms() - moved_ms < PROGRESS_STANDSTILL_MAX_MS) {
        struct rpc_removal next = {0};
        if (!has_explained && out->obstacle.text.size > 0) {
            cmd_progress_end(last);
            last[0] = '\0';
            explain_waiting(cli, out);
            has_explained = true;
        }
        if (cli->terminal) {
            cmd_progress(last, "%s", sum_up(cli, out));
        }
        cmd_pause(PROGRESS_PAUSE_MS);
        exit_code = remedy_progress_call(cli, RPC_REMOVAL_PROGRESS, &query, &next);
        if (exit_code == 0 && strcmp(sum_up(cli, &next), sum_up(cli, out)) != 0) {
            moved_ms = clock_monotonic_ms();
        }
        if (exit_code == 0) {
            *out = next;
        }
    }
    cmd_progress_end(last);
    if (exit_code == 0 && !has_explained) {
        explain_waiting(cli, out);
    }
    return exit_code != 0 ? CLI_EXIT_UNKNOWN : exit_code_of(out);
}

void cmd_removal_print_summary(struct cli *cli, struct slice casebook,
                               const struct rpc_removal *removal)
{
    const char *name = output_safe(&cli->arena, casebook);
    (void)printf("Mailboxes: %s\n", sum_up(cli, removal));
    (void)printf("`muster removal show %s` lists them.", name);
    if (removal->undoable > 0) {
        (void)printf(" `muster removal undo %s` puts the mail back.", name);
    }
    (void)putchar('\n');
}

/* ---- Commands ---- */

static int read_all(struct cli *cli, struct slice casebook, struct rpc_removal *out)
{
    struct rpc_removal_query query = {.casebook = casebook, .limit = REMOVAL_COPIES_MAX};
    struct buffer all = {0};
    int exit_code = 0;
    do {
        *out = (struct rpc_removal){0};
        exit_code = remedy_progress_call(cli, RPC_REMOVAL_PROGRESS, &query, out);
        buffer_append(&all, out->copies.items, out->copies.count * sizeof *out->copies.items);
        query.after = out->next;
    } while (exit_code == 0 && query.after.size > 0);
    out->copies.count = all.size / sizeof *out->copies.items;
    out->copies.items = arena_alloc(&cli->arena, out->copies.count, sizeof *out->copies.items);
    if (all.size > 0) {
        memcpy(out->copies.items, all.data, all.size);
    }
    buffer_release(&all);
    return exit_code;
}

static int print_copies(struct cli *cli, union list_of_rpc_mailbox_copy copies)
{
    /* A column is a field of its own, and the detail's text is not. */
    static const struct codec_field fields[] = {
        CODEC_FIELD(struct rpc_mailbox_copy, 1, state, CODEC_TEXT, 0),
        CODEC_FIELD(struct rpc_mailbox_copy, 2, mailbox, CODEC_TEXT, 0),
        CODEC_FIELD(struct rpc_mailbox_copy, 3, at_ms, CODEC_U64, 0),
        CODEC_FIELD(struct rpc_mailbox_copy, 4, mid, CODEC_U64, 0),
        CODEC_FIELD(struct rpc_mailbox_copy, 5, subject, CODEC_TEXT, 0),
        {.tag = 6,
         .kind = CODEC_TEXT,
         .offset = offsetof(struct rpc_mailbox_copy, detail.text),
         .name = "detail"},
    };
    static const struct codec codec = CODEC(struct rpc_mailbox_copy, "copy", fields);
    static const struct column columns[] = {
        {"STATE", "state", COLUMN_TEXT},     {"MAILBOX", "mailbox", COLUMN_TEXT},
        {"DELIVERED", "at_ms", COLUMN_TIME}, {"MID", "mid", COLUMN_TEXT},
        {"SUBJECT", "subject", COLUMN_TEXT}, {"DETAIL", "detail", COLUMN_TEXT},
    };
    return output_list(cli, &codec, &copies.any, columns, COUNT(columns),
                       "This case has removed no mail from mailboxes in the last 30 days.");
}

static int run_removal_show(struct cli *cli)
{
    const struct slice casebook = cli_argument(cli, 0);
    struct rpc_removal removal = {0};
    int exit_code = read_all(cli, casebook, &removal);
    if (exit_code == 0 && removal.waiting > 0 && cli_has(cli, "--wait")) {
        (void)cmd_removal_watch(cli, casebook, &removal);
        exit_code = read_all(cli, casebook, &removal);
    } else if (exit_code == 0) {
        explain_waiting(cli, &removal);
    }
    if (exit_code == 0 && !output_json(cli, &rpc_removal_codec, &removal, &exit_code)) {
        exit_code = print_copies(cli, removal.copies);
        if (!cli->csv && removal.total > 0) {
            (void)puts(sum_up(cli, &removal));
        }
    }
    return exit_code != 0 ? exit_code : exit_code_of(&removal);
}

/* A copy that was never removed is no failure of the undo. */
static int exit_code_of_undo(const struct rpc_removal *removal)
{
    int exit_code = removal->waiting > 0 ? CLI_EXIT_UNKNOWN : 0;
    for (size_t i = 0; i < removal->counts.count; i++) {
        const struct slice state = removal->counts.items[i].state;
        if (slice_is(state, COPY_STATE_UNKNOWN)) {
            exit_code = CLI_EXIT_UNKNOWN;
        } else if (exit_code == 0 && (slice_is(state, COPY_STATE_NOT_RESTORED) ||
                                      slice_is(state, COPY_STATE_PURGED))) {
            exit_code = CLI_EXIT_WARNING;
        }
    }
    return exit_code;
}

static int run_removal_undo(struct cli *cli)
{
    const struct rpc_removal_undo undo = {cli_argument(cli, 0), cli_value(cli, "--reason")};
    struct rpc_removal removal = {0};
    if (undo.reason.size == 0) {
        return cli_usage(cli, "a response action needs --reason, for the audit log");
    }
    int exit_code =
        remedy_progress_call(cli, RPC_REMOVAL_PROGRESS,
                             &(struct rpc_removal_query){.casebook = undo.casebook}, &removal);
    if (exit_code != 0 ||
        (removal.undoable > 0 &&
         !cli_confirm(
             cli, &exit_code, "Put %llu %s of case %s back, where users can open %s.",
             (unsigned long long)removal.undoable, removal.undoable == 1 ? "copy" : "copies",
             output_safe(&cli->arena, undo.casebook), removal.undoable == 1 ? "it" : "them"))) {
        return exit_code;
    }
    exit_code = remedy_progress_call(cli, RPC_REMOVAL_UNDO, &undo, &removal);
    if (exit_code != 0) {
        return exit_code;
    }
    (void)cmd_removal_watch(cli, undo.casebook, &removal);
    if (!output_json(cli, &rpc_removal_codec, &removal, &exit_code)) {
        cmd_removal_print_summary(cli, undo.casebook, &removal);
    }
    return exit_code != 0 ? exit_code : exit_code_of_undo(&removal);
}

const struct cli_command removal_commands[] = {
    {
        .words = "removal show",
        .arguments = {"CASE", 1, 1},
        .summary = "Show for each mailbox what has become of a case's delivered mail",
        .example = "muster removal show 7 --wait",
        .options = CLI_OPTIONS(CLI_FLAG("--wait", "Wait until every mailbox has a result")),
        .run = run_removal_show,
    },
    {
        .words = "removal undo",
        .arguments = {"CASE", 1, 1},
        .summary = "Put the mail that a case has removed back into its folders",
        .example = "muster removal undo 7 --reason 'not phishing after all'",
        .options = CLI_OPTIONS(CLI_OPTION("--reason", "TEXT", "Reason for the audit log; required"),
                               CLI_OPTION_YES),
        .run = run_removal_undo,
    },
    {0},
};
