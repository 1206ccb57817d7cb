/*
 * `muster blocklist`: blocking senders and URLs at the gateways.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "catalogue/remedies.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/remedy.h"
#include "protocol/schema/remedy_batch.h"
#include "protocol/sender_tag.h"
#include "remedy_call.h"
#include "site/cmd_domain.h"

#define EXPIRY_S_MAX (UINT64_C(3650) * 24 * 3600)

/* False if the node does not say. */
static bool find_mail(struct cli *cli, const char *key, struct slice address,
                      struct rpc_records *out)
{
    const struct rpc_search search = {.key = slice_of(key), .value = address, .limit = 1};
    struct connection_error error;
    return !failed(cli_try(cli, RPC_RECORDS_SEARCH, &search, out, &error));
}

/* A search finds an address under its tags, and a gateway's filter does not. */
static void warn_if_tagged(struct cli *cli, struct slice sender)
{
    if (sender_is_tagged(sender)) {
        (void)fprintf(
            stderr,
            "Warning: this may not stop the sender, whose envelope has a tag that changes: <%s>. "
            "Give --from-header, or list the domain.\n",
            output_safe(&cli->arena, sender));
    }
}

/* People copy addresses from From headers, and the filter for senders tests the envelope. */
static void warn_unless_envelope(struct cli *cli, struct slice address)
{
    struct rpc_records sent = {0};
    struct rpc_records shown = {0};
    if (!find_mail(cli, "sender", address, &sent)) {
        return;
    }
    if (sent.records.count > 0) {
        warn_if_tagged(cli, sent.records.items->record.sender);
    }
    if (sent.records.count > 0 || sent.more) {
        return;
    }
    (void)fprintf(stderr,
                  "Warning: no stored message has this envelope sender. To list the address "
                  "of a From header, give --from-header.\n");
    if (find_mail(cli, "from", address, &shown) && shown.records.count > 0) {
        const struct rpc_record *newest = shown.records.items;
        (void)fprintf(
            stderr, "The newest message with it in its From header has the envelope sender <%s>.\n",
            output_safe(&cli->arena, newest->record.sender));
    }
}

struct value_kind {
    const char *type;
    const char *words;
};

static struct value_kind kind_of(struct slice type, bool is_header)
{
    if (slice_is(type, "url")) {
        return (struct value_kind){"url", "the URL"};
    }
    if (slice_is(type, "domain")) {
        return (struct value_kind){"domain", "the sender domain"};
    }
    return is_header ? (struct value_kind){"from", "the From address"}
                     : (struct value_kind){"email", "the envelope sender"};
}

static int read_expiry(struct cli *cli, uint64_t *out)
{
    uint64_t span_s = 0;
    if (slice_is(cli_value(cli, "--expires"), "never")) {
        return 0;
    }
    if (!cli_span_s(cli, "--expires", 0, &span_s)) {
        return CLI_EXIT_USAGE;
    }
    const char *span = cli_text(cli, "--expires");
    if (span[strspn(span, "0123456789")] == '\0' || span_s == 0 || span_s > EXPIRY_S_MAX) {
        return cli_usage(
            cli, "--expires takes a span with its unit, such as 90d, up to 3650d, or never");
    }
    *out = clock_now_ms() + span_s * 1000;
    return 0;
}

static int change_dictionary(struct cli *cli, enum rpc_method method, uint64_t expires_ms)
{
    const struct record_observable read = remedy_read_block(cli_argument(cli, 0), &cli->arena);
    const struct slice value = read.value;
    const struct value_kind kind = kind_of(read.type, cli_has(cli, "--from-header"));
    int exit_code = 0;
    if (cli_has(cli, "--from-header") && strcmp(kind.type, "from") != 0) {
        return cli_usage(cli, "--from-header needs a mail address");
    }
    struct rpc_dictionary_change change = {
        .observable = {.type = slice_of(kind.type), .value = value},
        .expires_ms = expires_ms,
        .permanent = method == RPC_DICTIONARY_ADD && expires_ms == 0 && cli_has(cli, "--expires"),
        .reason = cli_value(cli, "--reason")};
    if (change.reason.size == 0) {
        return cli_usage(cli, "a response action needs --reason, for the audit log");
    }
    if (method == RPC_DICTIONARY_ADD && cmd_own_domains(cli).domains.count == 0) {
        (void)fprintf(stderr, "muster knows none of your own domains, so it cannot refuse them: "
                              "`muster domain set`.\n");
    }
    if (method == RPC_DICTIONARY_ADD && strcmp(kind.type, "email") == 0) {
        warn_unless_envelope(cli, value);
    }
    if (!cli_confirm(cli, &exit_code, "%s %s %s %s the blocklist of all gateways with REST access.",
                     method == RPC_DICTIONARY_ADD ? "Add" : "Remove", kind.words,
                     output_safe(&cli->arena, value),
                     method == RPC_DICTIONARY_ADD ? "to" : "from")) {
        return exit_code;
    }
    return remedy_call_act(cli, method, &change, &change.request_id);
}

static int run_dictionary_add(struct cli *cli)
{
    uint64_t expires_ms = 0;
    const int exit_code = cli_has(cli, "--expires") ? read_expiry(cli, &expires_ms) : 0;
    return exit_code != 0 ? exit_code : change_dictionary(cli, RPC_DICTIONARY_ADD, expires_ms);
}

static int run_dictionary_remove(struct cli *cli)
{
    return change_dictionary(cli, RPC_DICTIONARY_REMOVE, 0);
}

static int list_terms(const struct cli *cli, union list_of_rpc_dictionary_term terms)
{
    struct column columns[] = {
        {"DICTIONARY", "dictionary", COLUMN_TEXT},
        {"VALUE", "value", COLUMN_WRAPPED},
        {"TERM", "term", COLUMN_TEXT},
        {"EXPIRES", "expires_ms", COLUMN_TIME},
        {"REASON", "reason", COLUMN_WRAPPED},
    };
    /* CSV keeps its released columns, which lack the last. */
    size_t count = COUNT(columns) - cli->csv;
    const struct rpc_dictionary_term *rows = terms.items;
    /* An entry that muster did not write has only its term. */
    bool needs_terms = false;
    for (size_t i = 0; i < terms.count; i++) {
        needs_terms |= rows[i].value.size == 0;
    }
    if (!needs_terms) {
        output_hide(cli, "term", columns, &count);
    }
    return output_list(cli, &rpc_dictionary_term_codec, &terms.any, columns, count,
                       "Nothing is listed.");
}

static int run_dictionary_show(struct cli *cli)
{
    const struct rpc_name params = {cli_argument(cli, 0)};
    struct rpc_dictionary_terms terms = {0};
    int exit_code = remedy_call(cli, RPC_DICTIONARY_SHOW, &params, &terms);
    if (exit_code == 0 && !output_json(cli, &rpc_dictionary_terms_codec, &terms, &exit_code) &&
        (terms.terms.count > 0 || terms.faults.count == 0)) {
        exit_code = list_terms(cli, terms.terms);
    }
    for (size_t i = 0; i < terms.owed.count; i++) {
        const struct rpc_dictionary_term *owed = &terms.owed.items[i];
        (void)fprintf(stderr, "Not yet %s here: %s: %s\n", owed->lifted ? "unblocked" : "blocked",
                      output_safe(&cli->arena, owed->value),
                      output_safe(&cli->arena, owed->trouble.text));
    }
    if (terms.more) {
        cli_notes_more(cli, "There are more terms: see the gateway's own pages.");
    }
    return remedy_call_explain_faults(cli, &terms.faults, exit_code);
}

#define LISTS                                                                                      \
    CLI_OPTION_YES, CLI_OPTION("--reason", "TEXT", "Reason for the audit log"),                    \
        CLI_FLAG("--from-header",                                                                  \
                 "The address is that of the From header, not the envelope sender")

const struct cli_command blocklist_commands[] = {
    {
        .words = "blocklist add",
        .arguments = {"VALUE", 1, 1},
        .summary = "Block a sender, a sender's domain or a URL on all gateways",
        .example = "muster blocklist add billing@evil.example --reason 'phishing of 3 May'",
        .options =
            CLI_OPTIONS(LISTS, CLI_OPTION("--expires", "SPAN",
                                          "Unblock it after this time, such as 90d, or never")),
        /* "blocklist create" would seem to make a blocklist. */
        .has_exact_verb = true,
        .run = run_dictionary_add,
    },
    {
        .words = "blocklist remove",
        .arguments = {"VALUE", 1, 1},
        .summary = "Unblock a sender, a sender's domain or a URL on all gateways",
        .example = "muster blocklist remove billing@evil.example --reason 'a mistake'",
        .options = CLI_OPTIONS(LISTS),
        .run = run_dictionary_remove,
    },
    {
        .words = "blocklist show",
        .arguments = {"APPLIANCE", 1, 1},
        .summary = "Show the blocklist entries on a gateway",
        .example = "muster blocklist show esa1",
        .run = run_dictionary_show,
    },
    {0},
};
