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
#include "base/text.h"
#include "catalogue/containment.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "protocol/campaign.h"
#include "protocol/message_name.h"
#include "protocol/record_email.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "protocol/remedy.h"
#include "remedy_call.h"
#include "result_text.h"

/* The arguments and options of a search. False after saying what is wrong. */
static bool read_search(struct cli *cli, struct rpc_quarantine_search *out)
{
    *out = (struct rpc_quarantine_search){.quarantine = cli_argument(cli, 0),
                                          .appliance = cli_argument(cli, 1),
                                          .sender = cli_value(cli, "--sender"),
                                          .recipient = cli_value(cli, "--recipient")};
    return cli_time_ms(cli, "--since", &out->since_ms) &&
           cli_time_ms(cli, "--until", &out->until_ms);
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
        {"MID", "logged_mid", COLUMN_WHOLE},
        {"RECEIVED", "at_ms", COLUMN_AGE},
        {is_header ? "FROM HEADER" : "FROM", "sender", COLUMN_ADDRESS},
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
        columns[column_count++] = (struct column){"SERIAL", "serial", COLUMN_SPARE};
    }
    /* Released scripts read the columns of CSV. */
    if (has_danger && !cli->csv) {
        columns[column_count++] = (struct column){"WARNING", "warning", COLUMN_WRAPPED};
    }
    return output_list(cli, &codec, &(struct codec_list){rows, messages->count}, columns,
                       column_count,
                       "No message was found. Is the quarantine spelt as on the gateways? If it is "
                       "centralized, its management appliance must be added.");
}

static int run_quarantine_search(struct cli *cli)
{
    struct rpc_quarantine_search search;
    struct rpc_quarantine_messages found = {0};
    int exit_code = read_search(cli, &search)
                        ? remedy_call(cli, RPC_QUARANTINE_SEARCH, &search, &found)
                        : CLI_EXIT_USAGE;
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

/* A gateway uses its MIDs again after a reset. `*out` is the only use in the period, or NULL. The exit code. */
static int find_use(struct cli *cli, const struct rpc_records *found, uint64_t mid,
                    const struct rpc_search *search, const struct rpc_record **out)
{
    *out = NULL;
    for (size_t i = 0; i < found->records.count; i++) {
        const struct rpc_record *row = &found->records.items[i];
        const uint64_t at_ms = message_arrival_ms(&row->record);
        if (row->record.mid != mid || at_ms < search->since_ms ||
            (search->until_ms != 0 && at_ms > search->until_ms)) {
            continue;
        }
        if (*out != NULL) {
            return cli_explain_status(
                cli, fail(STATUS_REFUSED,
                          "the gateway has used this MID for several messages\nChoose "
                          "one with --since and --until; `muster records show` has their times."));
        }
        *out = row;
    }
    return 0;
}

int cmd_quarantine_refuse_reused(struct cli *cli, const struct rpc_search *search)
{
    struct message_name name;
    struct rpc_records found = {0};
    struct connection_error error;
    const struct rpc_record *row;
    /* "PO:4711" is a value, and the search itself refuses a wrong gateway. */
    if (cli->argument_count != 1 ||
        message_name_expand(cli_argument(cli, 0), &cli->arena, &name).size == 0 ||
        name.word.size != cli_argument(cli, 0).size ||
        failed(cli_try(cli, RPC_RECORDS_SHOW,
                       &(struct rpc_message){.mid = name.mid, .serial = name.gateway}, &found,
                       &error))) {
        return 0;
    }
    return find_use(cli, &found, name.mid, search, &row);
}

static bool leads_to(const struct message_record *original, const struct message_record *copy)
{
    bool leads = false;
    for (size_t i = 0; i < original->relations.count && !leads; i++) {
        leads = message_leads_to(original, &original->relations.items[i], copy);
    }
    return leads;
}

/* What became of a message that is not held, and under which names it went on. Empty if the log has it as held. */
static struct slice fate_of(struct cli *cli, const struct rpc_records *found,
                            const struct rpc_record *row, struct slice gateway)
{
    for (size_t i = 0; i < row->results.count; i++) {
        const struct slice state = row->results.items[i].state;
        if (slice_is(state, "held") || slice_is(state, "maybe_held")) {
            return (struct slice){0};
        }
    }
    const struct slice word = result_word(cli, row);
    struct slice fate =
        record_text(cli, "the message is not held; its result is: %.*s", SLICE_ARG(word));
    for (size_t i = 0; i < found->records.count; i++) {
        const struct rpc_record *copy = &found->records.items[i];
        if (leads_to(&row->record, &copy->record)) {
            const struct slice next = result_word(cli, copy);
            fate = record_text(cli, "%.*s; it went on as %.*s:%llu (%.*s)", SLICE_ARG(fate),
                               SLICE_ARG(gateway), (unsigned long long)copy->record.mid,
                               SLICE_ARG(next));
        }
    }
    return fate;
}

/* The search for the one logged message of this name. The exit code. */
static int find_logged(struct cli *cli, struct message_name name, struct rpc_search *search,
                       struct slice *fate)
{
    struct rpc_records found = {0};
    const struct rpc_record *row = NULL;
    int exit_code =
        cli_call(cli, RPC_RECORDS_SHOW,
                 &(struct rpc_message){.mid = name.mid, .serial = name.gateway}, &found);
    exit_code = exit_code != 0 ? exit_code : find_use(cli, &found, name.mid, search, &row);
    if (exit_code != 0 || row == NULL) {
        return exit_code != 0
                   ? exit_code
                   : cli_explain_status(
                         cli, fail(STATUS_REFUSED, "no message in this period has that name"));
    }
    search->serial = row->record.serial;
    search->key = slice_of("mid");
    search->value = record_text(cli, "%llu", (unsigned long long)name.mid);
    *fate = fate_of(cli, &found, row, name.gateway);
    return 0;
}

/* The message's only held copy, if the node is sure of it. Otherwise NULL, and `*why` says why. */
static const struct rpc_held_copy *only_copy(const struct rpc_campaign_plan *plan, uint64_t mid,
                                             struct slice *why)
{
    const struct rpc_held_copy *only = NULL;
    size_t count = 0;
    for (size_t i = 0; i < plan->copies.count; i++) {
        const struct rpc_held_copy *copy = &plan->copies.items[i];
        if (copy->mid == mid && copy->error.size > 0) {
            *why = copy->error;
            return NULL;
        }
        if (copy->mid == mid && copy->id != 0) {
            only = copy;
            count++;
        }
    }
    if (count == 0) {
        *why = plan->no_actions.size > 0 ? plan->no_actions
                                         : slice_of("no appliance shows the message as held");
        return NULL;
    }
    *why = slice_of(count > 1 ? "the message is held more than once"
                              : "the quarantine shows too little to be sure of the message");
    return count == 1 && only->sure ? only : NULL;
}

/* The node finds the held copies of a message. `out` gets the copy's number and gateway. The exit code. */
static int find_copy(struct cli *cli, struct message_name name,
                     struct rpc_quarantine_search *search, struct rpc_quarantine_message *out)
{
    struct rpc_campaign_query query = {
        .search = {.since_ms = search->since_ms, .until_ms = search->until_ms}};
    struct rpc_campaign_plan plan = {0};
    struct slice fate = {0};
    int exit_code = find_logged(cli, name, &query.search, &fate);
    if (exit_code == 0) {
        exit_code = remedy_call(cli, RPC_CASE_PLAN, &query, &plan);
    }
    struct slice why;
    const struct rpc_held_copy *taken = only_copy(&plan, name.mid, &why);
    if (exit_code == 0 && taken != NULL) {
        *search = taken->search;
        *out = (struct rpc_quarantine_message){.id = taken->id, .serial = query.search.serial};
        return 0;
    }
    if (exit_code == 0 && fate.size > 0) {
        return cli_explain_status(cli, fail(STATUS_REFUSED, "%.*s", SLICE_ARG(fate)));
    }
    const char *remedy = "\nGive QUARANTINE APPLIANCE NUMBER from `muster quarantine search`.";
    return exit_code != 0 ? exit_code
                          : cli_explain_status(cli, fail(STATUS_REFUSED, "%.*s%s", SLICE_ARG(why),
                                                         slice_has(why, "\n") ? "" : remedy));
}

/* The search and the number that the arguments stand for. The exit code. */
static int read_message(struct cli *cli, struct rpc_quarantine_search *search,
                        struct rpc_quarantine_message *out)
{
    struct message_name name;
    const bool is_named =
        cli->argument_count == 1 && message_name_parse(cli_argument(cli, 0), &name);
    if (!is_named && !number_parse(cli_argument(cli, 2), UINT64_MAX, &out->id)) {
        return cli_usage(cli, "give a message such as mx1:4711, or the QUARANTINE, APPLIANCE and "
                              "NUMBER that `muster quarantine search` shows");
    }
    if (is_named && (cli_has(cli, "--sender") || cli_has(cli, "--recipient"))) {
        return cli_usage(cli, "--sender and --recipient go only with a NUMBER");
    }
    if (!read_search(cli, search)) {
        return CLI_EXIT_USAGE;
    }
    return is_named ? find_copy(cli, name, search, out) : 0;
}

/* The message that the arguments name, as its appliance shows it now. The exit code. */
static int find_message(struct cli *cli, struct rpc_quarantine_search *search,
                        struct rpc_quarantine_message *out)
{
    struct rpc_quarantine_messages found = {0};
    struct rpc_quarantine_message wanted = {0};
    int exit_code = read_message(cli, search, &wanted);
    if (exit_code == 0) {
        exit_code = remedy_call(cli, RPC_QUARANTINE_SEARCH, search, &found);
    }
    exit_code = remedy_call_explain_faults(cli, &found.faults, exit_code);
    const struct rpc_quarantine_message *messages = found.messages.items;
    for (size_t i = 0; exit_code == 0 && i < found.messages.count; i++) {
        const bool is_of_other_gateway = wanted.serial.size > 0 && messages[i].serial.size > 0 &&
                                         !slice_equal_caseless(messages[i].serial, wanted.serial);
        if (messages[i].id == wanted.id && !is_of_other_gateway) {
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
        .arguments = {"MESSAGE | QUARANTINE APPLIANCE NUMBER", 1, 3},
        .summary = "Print the headers of a held message",
        .example = "muster quarantine headers mx1:4711",
        .options = CLI_OPTIONS(SEARCHES),
        .run = run_quarantine_headers,
    },
    {
        .words = "quarantine release",
        .arguments = {"MESSAGE | QUARANTINE APPLIANCE NUMBER", 1, 3},
        .summary = "Release a held message",
        .example = "muster quarantine release mx1:4711 --reason 'Ann expects it'",
        .options = CLI_OPTIONS(PICKS, CMD_OPTION_FALSE_POSITIVE),
        .run = run_quarantine_release,
    },
    {
        .words = "quarantine delete",
        .arguments = {"MESSAGE | QUARANTINE APPLIANCE NUMBER", 1, 3},
        .summary = "Delete a held message",
        .example = "muster quarantine delete mx1:4711 --reason 'phishing of 3 May'",
        .options = CLI_OPTIONS(PICKS),
        /* To remove mail from a quarantine may also mean to release it. */
        .has_exact_verb = true,
        .run = run_quarantine_delete,
    },
    {0},
};
