/*
 * `muster quarantine`: searching, releasing and deleting mail that the gateways hold.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_quarantine.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "catalogue/containment.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/remedy.h"
#include "remedy_call.h"

static int search_quarantine(struct cli *cli, struct rpc_quarantine_search *search,
                             struct rpc_quarantine_messages *found)
{
    search->sender = cli_value(cli, "--sender");
    search->recipient = cli_value(cli, "--recipient");
    if (!cli_time_ms(cli, "--since", &search->since_ms) ||
        !cli_time_ms(cli, "--until", &search->until_ms)) {
        return CLI_EXIT_USAGE;
    }
    return remedy_call(cli, RPC_QUARANTINE_SEARCH, search, found);
}

/* "ann@example.com and 2 more" */
static struct slice recipients_of(struct cli *cli, const struct rpc_quarantine_message *message)
{
    const struct slice *all = message->recipients.items;
    char text[RPC_TEXT_SIZE_MAX];
    if (message->recipients.count == 0 || message->recipient_count < 2) {
        return message->recipients.count > 0 ? all[0] : slice_of("?");
    }
    (void)snprintf(text, sizeof text, "%s and %llu more",
                   output_safe(&cli->arena, slice_cut(all[0], 256)),
                   (unsigned long long)message->recipient_count - 1);
    return arena_copy(&cli->arena, slice_of(text));
}

struct shown_message {
    struct rpc_quarantine_message message; /* First. */
    struct slice to;
    /* Empty if the quarantine does not tell it. */
    struct slice logged_mid;
    struct slice warning;
};

static struct slice mid_of(struct cli *cli, const struct rpc_quarantine_message *message)
{
    char text[OUTPUT_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "%llu", (unsigned long long)message->mid);
    return arena_copy(&cli->arena, slice_of(message->mid == 0 ? "" : text));
}

static int show_messages(struct cli *cli, const union list_of_rpc_quarantine_message *messages)
{
    const struct rpc_quarantine_message *all = messages->items;
    const bool is_header = messages->count > 0 && all[0].from_header && !cli->csv;
    struct column columns[10] = {
        {"APPLIANCE", "appliance", COLUMN_TEXT},
        {"NUMBER", "id", COLUMN_TEXT},
        {"MID", "logged_mid", COLUMN_TEXT},
        {"RECEIVED", "at_ms", COLUMN_TIME},
        {is_header ? "FROM HEADER" : "FROM", "sender", COLUMN_TEXT},
        {"TO", "to", COLUMN_TEXT},
        {"SUBJECT", "subject", COLUMN_TEXT},
    };
    size_t column_count = 7;
    bool has_central = false;
    bool has_danger = false;
    static const struct codec_field more[] = {
        CODEC_FIELD(struct shown_message, 47, to, CODEC_TEXT, 0),
        CODEC_FIELD(struct shown_message, 48, logged_mid, CODEC_TEXT, 0),
        CODEC_FIELD(struct shown_message, 49, warning, CODEC_TEXT, 0),
    };
    struct codec_field fields[CODEC_FIELDS_MAX];
    struct shown_message rows[REMEDY_MESSAGES_MAX];
    const struct codec codec =
        output_extend(&rpc_quarantine_message_codec, more, 3, sizeof rows[0], fields);
    for (size_t i = 0; i < messages->count; i++) {
        rows[i] = (struct shown_message){all[i], recipients_of(cli, &all[i]), mid_of(cli, &all[i]),
                                         all[i].danger.text};
        has_central |= all[i].gateway.size > 0;
        has_danger |= all[i].danger.text.size > 0;
    }
    if (has_central) {
        columns[column_count++] = (struct column){"GATEWAY", "gateway", COLUMN_TEXT};
        columns[column_count++] = (struct column){"SERIAL", "serial", COLUMN_TEXT};
    }
    /* Released scripts read the columns of CSV. */
    if (has_danger && !cli->csv) {
        columns[column_count++] = (struct column){"WARNING", "warning", COLUMN_TEXT};
    }
    return output_list(cli, &codec, &(struct codec_list){rows, messages->count}, columns,
                       column_count,
                       "No message was found. Is the quarantine spelt as on the gateways? If it is "
                       "centralized, its management appliance must be added.");
}

static int run_quarantine_search(struct cli *cli)
{
    struct rpc_quarantine_search search = {.quarantine = cli_argument(cli, 0),
                                           .appliance = cli_argument(cli, 1)};
    struct rpc_quarantine_messages found = {0};
    int exit_code = search_quarantine(cli, &search, &found);
    if (exit_code == 0 && !output_json(cli, &rpc_quarantine_messages_codec, &found, &exit_code) &&
        (found.messages.count > 0 || found.faults.count == 0)) {
        exit_code = show_messages(cli, &found.messages);
    }
    if (found.more) {
        cli_notes_more(cli, "There may be more: narrow with --sender, --recipient or --until.");
    }
    return remedy_call_explain_faults(cli, &found.faults, exit_code);
}

static bool confirm_message(struct cli *cli, enum rpc_method method,
                            const struct rpc_quarantine_message *message, int *exit_code)
{
    return cli_confirm(
        cli, exit_code, "%s \"%s\" (%s %s) to %s.%s muster cannot undo it.",
        method == RPC_QUARANTINE_RELEASE ? "Release" : "Delete",
        output_safe(&cli->arena, message->subject),
        message->from_header ? "From header" : "envelope sender",
        output_safe(&cli->arena, message->sender),
        output_safe(&cli->arena, recipients_of(cli, message)),
        method == RPC_QUARANTINE_RELEASE ? "" : " No other quarantine can deliver it then.");
}

static void warn_of_other_quarantines(struct cli *cli, enum rpc_method method, struct slice asked,
                                      struct slice all)
{
    struct slice name;
    while (method == RPC_QUARANTINE_RELEASE && remedy_quarantine_next(&all, &name)) {
        if (!remedy_quarantine_is(asked, name)) {
            (void)fprintf(stderr,
                          "Warning: it is not delivered until the quarantine %s releases it too.\n",
                          output_safe(&cli->arena, name));
        }
    }
}

/* The message that the arguments name, as its appliance shows it now. The exit code. */
static int find_message(struct cli *cli, struct rpc_quarantine_search *search,
                        struct rpc_quarantine_message *out)
{
    struct rpc_quarantine_messages found = {0};
    uint64_t id = 0;
    if (!number_parse(cli_argument(cli, 2), UINT64_MAX, &id)) {
        return cli_usage(cli, "NUMBER must be one that `muster quarantine search` shows");
    }
    *search = (struct rpc_quarantine_search){.quarantine = cli_argument(cli, 0),
                                             .appliance = cli_argument(cli, 1)};
    int exit_code = search_quarantine(cli, search, &found);
    exit_code = remedy_call_explain_faults(cli, &found.faults, exit_code);
    const struct rpc_quarantine_message *messages = found.messages.items;
    for (size_t i = 0; exit_code == 0 && i < found.messages.count; i++) {
        if (messages[i].id == id) {
            *out = messages[i];
            return 0;
        }
    }
    const char *words = found.more
                            ? "the message is not among the newest of this search, but may still "
                              "be there\nNarrow the search with --sender, --recipient or --until."
                            : "the search finds no message with this number\nGive the options "
                              "with which `quarantine search` showed it.";
    return exit_code != 0 ? exit_code : cli_explain_status(cli, fail(STATUS_REFUSED, "%s", words));
}

static int run_quarantine_headers(struct cli *cli)
{
    struct rpc_quarantine_copy copy = {0};
    struct rpc_quarantine_message message = {0};
    struct rpc_quarantine_headers headers = {0};
    int exit_code = find_message(cli, &copy.search, &message);
    if (exit_code != 0) {
        return exit_code;
    }
    copy.id = message.id;
    copy.generation = message.generation;
    exit_code = remedy_call(cli, RPC_QUARANTINE_HEADERS, &copy, &headers);
    if (exit_code == 0 && !output_json(cli, &rpc_quarantine_headers_codec, &headers, &exit_code)) {
        remedy_call_print_headers(cli, stdout, "", &headers);
    }
    return exit_code;
}

int cmd_quarantine_act(struct cli *cli, enum rpc_method method, struct rpc_quarantine_act *act,
                       const struct rpc_quarantine_message *message)
{
    int exit_code = 0;
    act->false_positive = method == RPC_QUARANTINE_RELEASE && cli_has(cli, "--false-positive");
    /* The node would refuse it, so nobody is asked in vain. */
    if (method == RPC_QUARANTINE_RELEASE && message->barred && !act->false_positive) {
        return cli_explain_status(
            cli, fail_as(STATUS_REFUSED, CODED_DANGER_IN_RELEASE(&message->danger)));
    }
    if (method == RPC_QUARANTINE_RELEASE && message->danger.text.size > 0) {
        (void)fprintf(stderr, "Warning: %s\n", output_safe(&cli->arena, message->danger.text));
    }
    warn_of_other_quarantines(cli, method, act->search.quarantine, message->quarantines);
    return confirm_message(cli, method, message, &exit_code)
               ? remedy_call_act(cli, method, act, &act->request_id)
               : exit_code;
}

static int act_on_message(struct cli *cli, enum rpc_method method)
{
    struct rpc_quarantine_act act = {.reason = cli_value(cli, "--reason"),
                                     .casebook = cli_value(cli, "--case")};
    struct rpc_quarantine_message message = {0};
    if (cli_has(cli, "--case") && act.casebook.size == 0) {
        return cli_usage(cli, "--case needs the number of a case");
    }
    if (act.reason.size == 0) {
        return cli_usage(cli, "a response action needs --reason, for the audit log");
    }
    if (!cli_number(cli, "--generation", 0, &act.generation)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = find_message(cli, &act.search, &message);
    if (exit_code != 0) {
        return exit_code;
    }
    act.id = message.id;
    if (!cli_has(cli, "--generation")) {
        act.generation = message.generation;
    }
    return cmd_quarantine_act(cli, method, &act, &message);
}

static int run_quarantine_release(struct cli *cli)
{
    return act_on_message(cli, RPC_QUARANTINE_RELEASE);
}

static int run_quarantine_delete(struct cli *cli)
{
    return act_on_message(cli, RPC_QUARANTINE_DELETE);
}

#define ACTS CLI_OPTION_YES, CLI_OPTION("--reason", "TEXT", "Reason for the audit log")
#define SEARCHES                                                                                   \
    CLI_OPTION("--sender", "TEXT", "Only mail whose sender contains TEXT"),                        \
        CLI_OPTION("--recipient", "TEXT", "Only mail whose recipient contains TEXT"),              \
        CLI_OPTION_SINCE, CLI_OPTION_UNTIL
#define PICKS                                                                                      \
    SEARCHES, ACTS,                                                                                \
        CLI_OPTION("--generation", "N",                                                            \
                   "From `search -o json`: refuse if the gateway was replaced"),                   \
        CLI_OPTION("--case", "CASE", "Put the action into the report of this case")

const struct cli_command quarantine_commands[] = {
    {
        .words = "quarantine search",
        .arguments = {"QUARANTINE [APPLIANCE]", 1, 2},
        .summary = "Ask the gateways what a quarantine holds: spam, Policy, Virus ...",
        .example = "muster quarantine search Policy --recipient ann@example.com",
        .options = CLI_OPTIONS(SEARCHES),
        .run = run_quarantine_search,
    },
    {
        .words = "quarantine headers",
        .arguments = {"QUARANTINE APPLIANCE NUMBER", 3, 3},
        .summary = "Print the headers of a message that `quarantine search` shows",
        .example = "muster quarantine headers Policy esa1 4711",
        .options = CLI_OPTIONS(SEARCHES),
        .run = run_quarantine_headers,
    },
    {
        .words = "quarantine release",
        .arguments = {"QUARANTINE APPLIANCE NUMBER", 3, 3},
        .summary = "Release a message that `quarantine search` shows",
        .example = "muster quarantine release Policy esa1 4711 --reason 'Ann expects it'",
        .options = CLI_OPTIONS(PICKS, CMD_OPTION_FALSE_POSITIVE),
        .run = run_quarantine_release,
    },
    {
        .words = "quarantine delete",
        .arguments = {"QUARANTINE APPLIANCE NUMBER", 3, 3},
        .summary = "Delete a message that `quarantine search` shows",
        .example = "muster quarantine delete Policy esa1 4711 --reason 'phishing of 3 May'",
        .options = CLI_OPTIONS(PICKS),
        /* To remove mail from a quarantine may also mean to release it. */
        .has_exact_verb = true,
        .run = run_quarantine_delete,
    },
    {0},
};
