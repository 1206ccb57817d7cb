/*
 * `muster removal show` and `muster removal undo`: the delivered copies that a case has ordered out of their mailboxes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_removal.h"

#include <stdio.h>

#include "appliance_label.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "catalogue/removal.h"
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

/* Says what the removal waits for, or which case has taken a copy over: a line for the reason and one for its remedy. */
static void explain_waiting(struct cli *cli, const struct rpc_removal *removal)
{
    struct slice rest = removal->obstacle.text;
    if (removal->waiting > 0 && rest.size == 0) {
        (void)fprintf(
            stderr,
            "waiting: %llu of %llu, for Microsoft 365 or for message tracking to show the result\n",
            (unsigned long long)removal->waiting, (unsigned long long)removal->total);
    }
    for (const char *lead = removal->waiting > 0 ? "waiting: " : ""; rest.size > 0; lead = "  ") {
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

struct copy_row {
    struct rpc_mailbox_copy copy; /* First. */
    struct slice name;
};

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
        CODEC_FIELD(struct copy_row, 7, name, CODEC_TEXT, 0),
    };
    static const struct codec codec = CODEC(struct copy_row, "copy", fields);
    const bool is_fitted = output_is_fitted(cli);
    const struct rpc_appliances known =
        is_fitted ? appliance_list(cli) : (struct rpc_appliances){0};
    struct copy_row *rows = arena_alloc(&cli->arena, copies.count, sizeof *rows);
    for (size_t i = 0; i < copies.count; i++) {
        const struct rpc_mailbox_copy *copy = &copies.items[i];
        const struct slice mid = record_text(cli, "%llu", (unsigned long long)copy->mid);
        rows[i] = (struct copy_row){*copy, appliance_message_name(cli, &known, copy->serial, mid)};
    }
    const struct column columns[] = {
        {"STATE", "state", COLUMN_WHOLE},
        {"MAILBOX", "mailbox", COLUMN_TEXT},
        {"DELIVERED", "at_ms", COLUMN_AGE},
        {is_fitted ? "MESSAGE" : "MID", is_fitted ? "name" : "mid", COLUMN_WHOLE},
        {"SUBJECT", "subject", COLUMN_TEXT},
        {"DETAIL", "detail", COLUMN_WRAPPED},
    };
    return output_list(
        cli, &codec, &(struct codec_list){rows, copies.count}, columns, COUNT(columns),
        "This case has no copies to show or undo. `muster case report` tells its past removals.");
}

/* The end of a key is enough to name a message within a case. */
static struct slice name_of(const struct rpc_found_message *found)
{
    return slice_after_last(found->key, '-');
}

static void print_side(struct cli *cli, FILE *stream, struct slice name,
                       struct rpc_found_message side)
{
    char time[OUTPUT_TEXT_SIZE];
    (void)fprintf(stream, "  %-12s  %s  %s  %s\n", output_safe(&cli->arena, name),
                  output_time(side.at_ms, time), output_safe(&cli->arena, side.from),
                  output_safe(&cli->arena, side.subject));
}

/* Prints the found message with this name, or all without one, below what was logged. Returns the last one's key. */
static struct slice print_found(struct cli *cli, FILE *stream, const struct rpc_mailbox_copy *copy,
                                struct slice name)
{
    struct slice key = {0};
    for (size_t i = 0; i < copy->found.count; i++) {
        const struct rpc_found_message *one = &copy->found.items[i];
        if (name.size > 0 && !slice_equal(name_of(one), name)) {
            continue;
        }
        if (key.size == 0) {
            (void)fprintf(stream, "\n%s, MID %llu\n", output_safe(&cli->arena, copy->mailbox),
                          (unsigned long long)copy->mid);
            print_side(cli, stream, slice_of("logged"),
                       (struct rpc_found_message){.at_ms = copy->at_ms, copy->from, copy->subject});
        }
        print_side(cli, stream, name_of(one), *one);
        key = one->key;
    }
    return key;
}

static void print_ways_on(struct cli *cli, union list_of_rpc_mailbox_copy copies)
{
    bool has_found = false;
    bool has_list = false;
    for (size_t i = 0; i < copies.count; i++) {
        has_found |= print_found(cli, stdout, &copies.items[i], (struct slice){0}).size > 0;
        has_list |=
            copies.items[i].is_list && slice_is(copies.items[i].state, COPY_STATE_NOT_REACHED);
    }
    if (has_found) {
        (void)puts("\nTo remove a message that Exchange has: muster removal confirm CASE ID... "
                   "--reason TEXT");
    }
    if (has_list) {
        (void)puts(
            "To reach a list's members: muster removal add CASE [LIST [MEMBER...]] --reason TEXT");
    }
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
            print_ways_on(cli, removal.copies);
        }
    }
    return exit_code != 0 ? exit_code : exit_code_of(&removal);
}

static int order_more(struct cli *cli, enum rpc_method method, const void *params)
{
    struct rpc_removal removal = {0};
    int exit_code = remedy_progress_call(cli, method, params, &(struct rpc_done){0});
    if (exit_code != 0) {
        return exit_code;
    }
    const int result = cmd_removal_watch(cli, cli_argument(cli, 0), &removal);
    if (!output_json(cli, &rpc_removal_codec, &removal, &exit_code)) {
        cmd_removal_print_summary(cli, cli_argument(cli, 0), &removal);
    }
    return exit_code != 0 ? exit_code : result;
}

static union codec_texts list_arguments(struct cli *cli, size_t first)
{
    union codec_texts texts = {
        .items = arena_alloc(&cli->arena, cli->argument_count, sizeof *texts.items)};
    for (; first + texts.count < cli->argument_count; texts.count++) {
        texts.items[texts.count] = cli_argument(cli, first + texts.count);
    }
    return texts;
}

/* Shows the message with this name, and returns its key; or the name, which the node then refuses. */
static struct slice find_key(struct cli *cli, union list_of_rpc_mailbox_copy copies,
                             struct slice name)
{
    struct slice key = {0};
    for (size_t i = 0; i < copies.count && key.size == 0 && name.size > 0; i++) {
        key = print_found(cli, stderr, &copies.items[i], name);
    }
    return key.size > 0 ? key : name;
}

static int run_removal_confirm(struct cli *cli)
{
    const struct rpc_removal_confirm confirm = {cli_argument(cli, 0), cli_value(cli, "--reason"),
                                                list_arguments(cli, 1)};
    struct rpc_removal removal = {0};
    int exit_code = read_all(cli, confirm.casebook, &removal);
    for (size_t i = 0; i < confirm.keys.count; i++) {
        confirm.keys.items[i] = find_key(cli, removal.copies, confirm.keys.items[i]);
    }
    if (exit_code != 0 ||
        !cli_confirm(cli, &exit_code,
                     "Remove this mail from its mailbox, although it is in doubt.")) {
        return exit_code;
    }
    return order_more(cli, RPC_REMOVAL_CONFIRM, &confirm);
}

/* Makes an order for each message to a list whose trace has further recipients, and prints them. Returns the exit
 * code of a trace that has failed. One that is refused holds up no other list. */
static int trace_lists(struct cli *cli, struct rpc_removal_add add,
                       union list_of_rpc_removal_add *out)
{
    struct rpc_removal removal = {0};
    int exit_code = read_all(cli, add.casebook, &removal);
    if (removal.waiting == 0) {
        explain_waiting(cli, &removal);
    }
    out->items = arena_alloc(&cli->arena, removal.copies.count, sizeof *out->items);
    for (size_t i = 0;
         i < removal.copies.count && (exit_code == 0 || exit_code == CLI_EXIT_REFUSED); i++) {
        const struct rpc_mailbox_copy *copy = &removal.copies.items[i];
        struct rpc_traced traced = {0};
        if (copy->is_list &&
            (add.address.size == 0 || slice_equal_caseless(add.address, copy->mailbox))) {
            const int result = cli_call(
                cli, RPC_REMOVAL_TRACE,
                &(struct rpc_removal_trace){add.casebook, copy->mailbox, copy->mid}, &traced);
            exit_code = result != 0 ? result : exit_code;
        }
        if (traced.members.count > 0) {
            (void)fprintf(stderr, "The message trace for %s, MID %llu, shows:\n",
                          output_safe(&cli->arena, copy->mailbox), (unsigned long long)copy->mid);
            out->items[out->count++] = (struct rpc_removal_add){
                add.casebook, add.reason, copy->mailbox, traced.members, copy->mid};
        }
        for (size_t k = 0; k < traced.members.count; k++) {
            (void)fprintf(stderr, "  %s\n", output_safe(&cli->arena, traced.members.items[k]));
        }
    }
    return exit_code;
}

static int run_removal_add(struct cli *cli)
{
    struct rpc_removal_add add = {.casebook = cli_argument(cli, 0),
                                  .reason = cli_value(cli, "--reason"),
                                  .address = cli->argument_count > 1 ? cli_argument(cli, 1)
                                                                     : (struct slice){0},
                                  .members = list_arguments(cli, 2)};
    union list_of_rpc_removal_add orders = {{&add, add.members.count > 0}};
    int exit_code = orders.count > 0 ? 0 : trace_lists(cli, add, &orders);
    if (orders.count == 0) {
        return exit_code != 0
                   ? exit_code
                   : cli_usage(
                         cli,
                         "no message trace shows further members; name the list and its members");
    }
    const bool is_partial = exit_code != 0;
    if (!cli_confirm(cli, &exit_code, "Remove the case's mail from these members' mailboxes.")) {
        return exit_code;
    }
    for (size_t i = 0; i + 1 < orders.count; i++) {
        exit_code =
            remedy_progress_call(cli, RPC_REMOVAL_ADD, &orders.items[i], &(struct rpc_done){0});
        if (exit_code != 0) {
            return exit_code;
        }
    }
    exit_code = order_more(cli, RPC_REMOVAL_ADD, &orders.items[orders.count - 1]);
    return exit_code == 0 && is_partial ? CLI_EXIT_WARNING : exit_code;
}

/* A copy that was never removed is no failure of the undo. */
static int exit_code_of_undo(const struct rpc_removal *removal)
{
    int exit_code = coded_is(&removal->obstacle, CODE_REMOVAL_TAKEN_OVER) ? CLI_EXIT_WARNING : 0;
    for (size_t i = 0; i < removal->counts.count; i++) {
        const struct slice state = removal->counts.items[i].state;
        if (slice_is(state, COPY_STATE_UNKNOWN)) {
            exit_code = CLI_EXIT_UNKNOWN;
        } else if (exit_code == 0 && (slice_is(state, COPY_STATE_NOT_RESTORED) ||
                                      slice_is(state, COPY_STATE_PURGED))) {
            exit_code = CLI_EXIT_WARNING;
        }
    }
    return removal->waiting > 0 ? CLI_EXIT_UNKNOWN : exit_code;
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
    const struct coded obstacle = removal.obstacle;
    (void)cmd_removal_watch(cli, undo.casebook, &removal);
    if (coded_is(&obstacle, CODE_REMOVAL_TAKEN_OVER)) {
        removal.obstacle = obstacle;
        explain_waiting(cli, &(struct rpc_removal){.obstacle = obstacle});
    }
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
        .words = "removal confirm",
        .arguments = {"CASE ID...", 2, CLI_ARGUMENTS_MAX},
        .summary = "Remove messages that `removal show` lists as in doubt",
        .example = "muster removal confirm 7 3f9a01c2d4e5 --reason 'the same phishing'",
        .options = CLI_OPTIONS(CLI_OPTION("--reason", "TEXT", "Reason for the audit log; required"),
                               CLI_OPTION_YES),
        .run = run_removal_confirm,
    },
    {
        .words = "removal add",
        .arguments = {"CASE [LIST [MEMBER...]]", 1, CLI_ARGUMENTS_MAX},
        .summary = "Remove a case's mail to a list or an alias from its named or traced members",
        .example = "muster removal add 7 sales@example.com ann@example.com --reason phishing",
        .options = CLI_OPTIONS(CLI_OPTION("--reason", "TEXT", "Reason for the audit log; required"),
                               CLI_OPTION_YES),
        .run = run_removal_add,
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
