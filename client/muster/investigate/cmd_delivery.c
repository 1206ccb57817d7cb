/*
 * `muster delivery`: the help desk's search, and its requests for a release.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "appliance_label.h"
#include "base/array.h"
#include "base/text.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "protocol/message_name.h"
#include "protocol/methods.h"
#include "protocol/schema/deliveries.h"
#include "result_text.h"

struct shown_result {
    uint64_t at_ms;
    struct slice serial;
    uint64_t mid;
    struct slice sender;
    struct slice what;
    uint64_t result_ms;
    struct slice name;
};
static const struct codec_field shown_fields[] = {
    CODEC_FIELD(struct shown_result, 1, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct shown_result, 2, serial, CODEC_TEXT, 0),
    CODEC_FIELD(struct shown_result, 3, mid, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct shown_result, 4, sender, CODEC_TEXT, 0),
    CODEC_FIELD(struct shown_result, 5, what, CODEC_TEXT, 0),
    CODEC_FIELD(struct shown_result, 6, result_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct shown_result, 7, name, CODEC_TEXT, 0),
};
static const struct codec shown_codec = CODEC(struct shown_result, "result", shown_fields);

static struct shown_result describe_result(struct cli *cli, const struct rpc_delivery *message,
                                           const struct rpc_delivery_result *one)
{
    struct slice what = result_text(cli, &one->what, &one->why, one->remarks);
    for (size_t i = 0; i < message->lookalikes.count; i++) {
        const struct slice warning = result_lookalike_text(cli, &message->lookalikes.items[i]);
        what = record_text(cli, "%.*s. %.*s", SLICE_ARG(warning), SLICE_ARG(what));
    }
    if (message->danger.text.size > 0) {
        what = record_text(cli, "%.*s %.*s", SLICE_ARG(message->danger.text), SLICE_ARG(what));
    }
    return (struct shown_result){message->at_ms,
                                 message->serial,
                                 message->mid,
                                 message->sender,
                                 what,
                                 one->at_ms,
                                 record_text(cli, "%llu", (unsigned long long)message->mid)};
}

static int show_deliveries(struct cli *cli, const struct rpc_deliveries *found,
                           const char *otherwise)
{
    static const struct column columns[] = {
        {"TIME", "at_ms", COLUMN_AGE},
        {"SERIAL", "serial", COLUMN_SPARE},
        {"MID", "mid", COLUMN_WHOLE},
        {"FROM", "sender", COLUMN_ADDRESS},
        {"SINCE", "result_ms", COLUMN_SPARE_TIME},
        {"WHAT", "what", COLUMN_WRAPPED},
    };
    static const struct column fitted[] = {
        {"TIME", "at_ms", COLUMN_AGE},      {"MESSAGE", "name", COLUMN_WHOLE},
        {"FROM", "sender", COLUMN_ADDRESS}, {"SINCE", "result_ms", COLUMN_SPARE_TIME},
        {"WHAT", "what", COLUMN_WRAPPED},
    };
    const bool is_fitted = output_is_fitted(cli);
    const struct rpc_appliances known =
        is_fitted ? appliance_list(cli) : (struct rpc_appliances){0};
    const struct rpc_delivery *messages = found->messages.items;
    struct shown_result *rows =
        arena_alloc(&cli->arena, found->messages.count * MESSAGE_OUTCOMES_MAX, sizeof *rows);
    size_t count = 0;
    for (size_t i = 0; i < found->messages.count; i++) {
        const struct rpc_delivery_result *results = messages[i].results.items;
        for (size_t k = 0; k < messages[i].results.count; k++) {
            struct shown_result *row = &rows[count++];
            *row = describe_result(cli, &messages[i], &results[k]);
            row->name = appliance_message_name(cli, &known, row->serial, row->name);
        }
    }
    return output_list(cli, &shown_codec, &(struct codec_list){rows, count},
                       is_fitted ? fitted : columns, is_fitted ? COUNT(fitted) : COUNT(columns),
                       otherwise);
}

static int run_delivery_search(struct cli *cli)
{
    struct rpc_delivery_search search = {.text = cli_argument(cli, 0),
                                         .from = cli_value(cli, "--from"),
                                         .to = cli_value(cli, "--to")};
    struct rpc_deliveries found = {0};
    if (!cli_time_ms(cli, "--since", &search.since_ms) ||
        !cli_time_ms(cli, "--until", &search.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    if ((search.text.size > 0) == (search.from.size + search.to.size > 0)) {
        return cli_usage(cli, "give either an address or Message-ID, or --from, --to or both");
    }
    struct message_name name;
    if (message_name_expand(search.text, &cli->arena, &name).size > 0 &&
        !slice_has(name.gateway, "@")) {
        return cli_usage(cli,
                         "this search takes an address or a Message-ID; a name such as mx1:4711 "
                         "is for `muster delivery ask` and `muster records show`");
    }
    int exit_code = cli_call(cli, RPC_DELIVERY_SEARCH, &search, &found);
    if (exit_code != 0) {
        return exit_code;
    }
    cli_notes_take(cli, &(struct rpc_freshness){.notes = found.notes});
    if (!output_json(cli, &rpc_deliveries_codec, &found, &exit_code)) {
        bool needs_address = false;
        for (size_t i = 0; search.text.size == 0 && i < found.names.count; i++) {
            needs_address |= !found.names.items[i].sure;
        }
        exit_code =
            show_deliveries(cli, &found,
                            needs_address ? "Give an address in place of the name to see its mail."
                                          : "No matching messages.");
    }
    if (found.more) {
        cli_notes_more(cli, "There are older messages: narrow the search with --until.");
    }
    return exit_code;
}

struct request_row {
    struct rpc_release request; /* First. */
    struct slice name;
};

static int show_requests(struct cli *cli, const union list_of_rpc_release *requests)
{
    const struct rpc_release *all = requests->items;
    for (size_t i = 0; i < requests->count; i++) {
        if (all[i].danger.text.size > 0) {
            (void)fprintf(stderr, "Warning for alert %llu: %s\n", (unsigned long long)all[i].alert,
                          output_safe(&cli->arena, all[i].danger.text));
        }
    }
    const bool is_fitted = output_is_fitted(cli);
    const struct rpc_appliances known =
        is_fitted ? appliance_list(cli) : (struct rpc_appliances){0};
    struct request_row *rows = arena_alloc(&cli->arena, requests->count, sizeof *rows);
    for (size_t i = 0; i < requests->count; i++) {
        const struct slice mid = record_text(cli, "%llu", (unsigned long long)all[i].mid);
        rows[i] =
            (struct request_row){all[i], appliance_message_name(cli, &known, all[i].serial, mid)};
    }
    const struct codec_field name = CODEC_FIELD(struct request_row, 1, name, CODEC_TEXT, 0);
    struct codec_field fields[CODEC_FIELDS_MAX];
    const struct codec codec = output_extend(&rpc_release_codec, &name, 1, sizeof *rows, fields);
    const struct column columns[] = {
        {"ALERT", "alert", COLUMN_TEXT},
        {"ASKED", "asked_ms", COLUMN_AGE},
        {is_fitted ? "MESSAGE" : "MID", is_fitted ? "name" : "mid", COLUMN_WHOLE},
        {"FROM", "sender", COLUMN_ADDRESS},
        {"TO", "recipient", COLUMN_TEXT},
        {"STATE", "state", COLUMN_WHOLE},
        {"BY", "done_by", COLUMN_TEXT},
        {"REASON", "reason", COLUMN_WRAPPED},
    };
    return output_list(cli, &codec, &(struct codec_list){rows, requests->count}, columns,
                       COUNT(columns), "Nobody has asked for a release.");
}

static int run_delivery_ask(struct cli *cli)
{
    const struct slice typed =
        cli->argument_count == 2 ? cli_argument(cli, 0)
                                 : record_text(cli, "%s:%s", cli->arguments[0], cli->arguments[1]);
    struct message_name name;
    if (!message_name_parse(typed, &name)) {
        return cli_usage(cli,
                         "name the message as `muster delivery search` shows it, such as mx1:4711");
    }
    const struct rpc_release_ask ask = {.serial = name.gateway,
                                        .mid = name.mid,
                                        .recipient = cli_argument(cli, cli->argument_count - 1),
                                        .note = cli_value(cli, "--note")};
    struct rpc_release request = {0};
    int exit_code = cli_call(cli, RPC_RELEASE_ASK, &ask, &request);
    if (exit_code != 0 || output_json(cli, &rpc_release_codec, &request, &exit_code)) {
        return exit_code;
    }
    return show_requests(cli, &(union list_of_rpc_release){.items = &request, .count = 1});
}

static int run_delivery_requests(struct cli *cli)
{
    struct rpc_releases answer = {0};
    int exit_code = cli_call(cli, RPC_RELEASE_LIST, &(struct rpc_empty){0}, &answer);
    if (exit_code != 0 || output_json(cli, &rpc_releases_codec, &answer, &exit_code)) {
        return exit_code;
    }
    return show_requests(cli, &answer.requests);
}

const struct cli_command delivery_commands[] = {
    {
        .words = "delivery search",
        .arguments = {"[ADDRESS|MESSAGE-ID]", 0, 1},
        .summary = "Show what happened to mail, and nothing of its content",
        .example = "muster delivery search --from example.org --to ann@example.com",
        .options = CLI_OPTIONS(
            CLI_OPTION("--from", "TEXT", "The sender's name, company, address or domain"),
            CLI_OPTION("--to", "TEXT", "The recipient's name, address or domain"), CLI_OPTION_SINCE,
            CLI_OPTION_UNTIL),
        .run = run_delivery_search,
    },
    {
        .words = "delivery ask",
        .arguments = {"MESSAGE RECIPIENT", 2, 3},
        .summary = "Ask the operators to release a held message",
        .example = "muster delivery ask mx1:4711 ann@example.com --note 'ticket 815'",
        .options = CLI_OPTIONS(CLI_OPTION("--note", "TEXT", "A note for the operators")),
        .run = run_delivery_ask,
    },
    {
        .words = "delivery requests",
        .summary = "List the requests for a release, and what became of them",
        .example = "muster delivery requests",
        .run = run_delivery_requests,
    },
    {0},
};
