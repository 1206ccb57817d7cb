/*
 * `muster dictionary` and `muster quarantine`: response actions at the gateways.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "cli_output.h"
#include "cmd.h"
#include "cmd_domain.h"
#include "cmd_pivot.h"
#include "protocol/remedy.h"
#include "protocol/sender_tag.h"

/* A gateway may take 25 s, and a remedy may need it twice. */
#define PATIENCE_MS 65000U

#define COLUMNS(columns) (columns), sizeof(columns) / sizeof((columns)[0])

static int call_patiently(struct cli *cli, enum rpc_method method, const void *params, void *result)
{
    cli->timeout_ms = cli->timeout_ms == 0 ? PATIENCE_MS : cli->timeout_ms;
    return cli_call(cli, method, params, result);
}

static const char *safe(struct cli *cli, struct slice text)
{
    return output_safe(&cli->arena, text);
}

/* An answer that lacks a part ends as unreachable, so that no script takes it for whole. */
static int explain_faults(struct cli *cli, const struct codec_list *faults, int exit_code)
{
    const struct rpc_pivot_fault *rows = faults->items;
    for (size_t i = 0; i < faults->count; i++) {
        const struct slice what = rows[i].what;
        const char *end = memchr(what.data, '\n', what.size);
        const size_t size = end != NULL ? (size_t)(end - (const char *)what.data) : what.size;
        (void)fprintf(stderr, "%s was not read: %s\n", safe(cli, rows[i].module),
                      safe(cli, (struct slice){what.data, size}));
    }
    return exit_code == 0 && faults->count > 0 ? CLI_EXIT_UNREACHABLE : exit_code;
}

/* `request_id` is a field of `params`. */
static int ask_for_remedy(struct cli *cli, enum rpc_method method, const void *params,
                          struct slice *request_id)
{
    struct rpc_pivot_answer answer = {0};
    uint8_t id[PIVOT_REQUEST_SIZE];
    random_bytes(id, sizeof id);
    *request_id = arena_try_copy(&cli->arena, (struct slice){id, sizeof id});
    const int exit_code = call_patiently(cli, method, params, &answer);
    return exit_code != 0 ? exit_code : cmd_show_action(cli, &answer);
}

/* ---- Dictionaries ---- */

/* A valid URL stays as it is, even with "&amp;" or "(at)" in it. */
static struct slice read_value(struct cli *cli)
{
    const struct slice typed = cli_argument(cli, 0);
    struct record_observable url;
    return strpbrk(cli->arguments[0], "[{\\") == NULL &&
                   !failed(pivot_normalise(slice_of("url"), typed, &cli->arena, &url))
               ? typed
               : pivot_refang(typed, &cli->arena);
}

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
            safe(cli, sender));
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
        warn_if_tagged(cli, ((const struct rpc_record *)sent.records.items)->record.sender);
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
            safe(cli, newest->record.sender));
    }
}

struct value_kind {
    const char *type;
    const char *words;
};

static struct value_kind kind_of(struct slice value, bool is_header)
{
    if (value.size > 0 && memmem(value.data, value.size, "://", 3) != NULL) {
        return (struct value_kind){"url", "the URL"};
    }
    if (value.size == 0 || memchr(value.data, '@', value.size) == NULL) {
        return (struct value_kind){"domain", "the sender domain"};
    }
    return is_header ? (struct value_kind){"from", "the From address"}
                     : (struct value_kind){"email", "the envelope sender"};
}

static int change_dictionary(struct cli *cli, enum rpc_method method)
{
    const struct slice value = read_value(cli);
    const struct value_kind kind = kind_of(value, cli_has(cli, CLI_FROM_HEADER));
    int exit_code = 0;
    if (cli_has(cli, CLI_FROM_HEADER) && strcmp(kind.type, "from") != 0) {
        return cli_usage(cli, "--from-header needs a mail address");
    }
    struct rpc_dictionary_change change = {
        .observable = {.type = slice_of(kind.type), .value = value},
        .reason = cli_value(cli, CLI_REASON)};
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
    if (!cli_confirm(cli, &exit_code,
                     "%s %s %s %s the block list of all gateways with REST access.",
                     method == RPC_DICTIONARY_ADD ? "Add" : "Remove", kind.words, safe(cli, value),
                     method == RPC_DICTIONARY_ADD ? "to" : "from")) {
        return exit_code;
    }
    return ask_for_remedy(cli, method, &change, &change.request_id);
}

static int run_dictionary_add(struct cli *cli)
{
    return change_dictionary(cli, RPC_DICTIONARY_ADD);
}

static int run_dictionary_remove(struct cli *cli)
{
    return change_dictionary(cli, RPC_DICTIONARY_REMOVE);
}

static int run_dictionary_show(struct cli *cli)
{
    static const struct column columns[] = {
        {"DICTIONARY", "dictionary", COLUMN_TEXT},
        {"VALUE", "value", COLUMN_TEXT},
        {"TERM", "term", COLUMN_TEXT},
    };
    const struct rpc_name params = {cli_argument(cli, 0)};
    struct rpc_dictionary_terms terms = {0};
    int exit_code = call_patiently(cli, RPC_DICTIONARY_SHOW, &params, &terms);
    if (exit_code == 0 && !output_json(cli, &rpc_dictionary_terms_codec, &terms, &exit_code) &&
        (terms.terms.count > 0 || terms.faults.count == 0)) {
        exit_code = output_list(cli, &rpc_dictionary_term_codec, &terms.terms, COLUMNS(columns),
                                "Nothing is listed.");
    }
    if (terms.more) {
        (void)fprintf(stderr, "There are more terms: see the gateway's own pages.\n");
    }
    return explain_faults(cli, &terms.faults, exit_code);
}

/* ---- Quarantines ---- */

static int search_quarantine(struct cli *cli, struct rpc_quarantine_search *search,
                             struct rpc_quarantine_messages *found)
{
    search->sender = cli_value(cli, CLI_HELD_SENDER);
    search->recipient = cli_value(cli, CLI_HELD_RECIPIENT);
    if (!cli_time_ms(cli, CLI_SINCE, &search->since_ms) ||
        !cli_time_ms(cli, CLI_UNTIL, &search->until_ms)) {
        return CLI_EXIT_USAGE;
    }
    return call_patiently(cli, RPC_QUARANTINE_SEARCH, search, found);
}

/* "ann@example.com and 2 more" */
static struct slice recipients_of(struct cli *cli, const struct rpc_quarantine_message *message)
{
    const struct slice *all = message->recipients.items;
    char text[RPC_TEXT_SIZE_MAX];
    if (message->recipients.count == 0 || message->recipient_count < 2) {
        return message->recipients.count > 0 ? all[0] : slice_of("?");
    }
    (void)snprintf(text, sizeof text, "%s and %llu more", safe(cli, slice_cut(all[0], 256)),
                   (unsigned long long)message->recipient_count - 1);
    return arena_try_copy(&cli->arena, slice_of(text));
}

struct shown_message {
    struct rpc_quarantine_message message; /* First. */
    struct slice to;
    /* Empty if the quarantine does not tell it. */
    struct slice logged_mid;
};

static struct slice mid_of(struct cli *cli, const struct rpc_quarantine_message *message)
{
    char text[OUTPUT_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "%llu", (unsigned long long)message->mid);
    return arena_try_copy(&cli->arena, slice_of(message->mid == 0 ? "" : text));
}

static int show_messages(struct cli *cli, const struct codec_list *messages)
{
    const struct rpc_quarantine_message *all = messages->items;
    const bool is_header = messages->count > 0 && all[0].from_header && !cli->csv;
    const struct column columns[] = {
        {"APPLIANCE", "appliance", COLUMN_TEXT},
        {"NUMBER", "id", COLUMN_TEXT},
        {"MID", "logged_mid", COLUMN_TEXT},
        {"RECEIVED", "at_ms", COLUMN_TIME},
        {is_header ? "FROM HEADER" : "FROM", "sender", COLUMN_TEXT},
        {"TO", "to", COLUMN_TEXT},
        {"SUBJECT", "subject", COLUMN_TEXT},
        /* Only if a message is in a central quarantine. */
        {"GATEWAY", "gateway", COLUMN_TEXT},
        {"SERIAL", "serial", COLUMN_TEXT},
    };
    const size_t central_count = sizeof columns / sizeof columns[0];
    size_t column_count = central_count - 2;
    static const struct codec_field more[] = {
        CODEC_FIELD(struct shown_message, 47, to, CODEC_TEXT, 0),
        CODEC_FIELD(struct shown_message, 48, logged_mid, CODEC_TEXT, 0),
    };
    struct codec_field fields[CODEC_FIELDS_MAX];
    struct shown_message rows[REMEDY_MESSAGES_MAX];
    const struct codec codec =
        output_extend(&rpc_quarantine_message_codec, more, 2, sizeof rows[0], fields);
    for (size_t i = 0; i < messages->count; i++) {
        rows[i] = (struct shown_message){all[i], recipients_of(cli, &all[i]), mid_of(cli, &all[i])};
        if (all[i].gateway.size > 0) {
            column_count = central_count;
        }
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
        (void)fprintf(stderr, "There may be more: narrow with --sender, --recipient or --until.\n");
    }
    return explain_faults(cli, &found.faults, exit_code);
}

static bool read_id(const char *text, uint64_t *out)
{
    errno = 0;
    *out = strtoull(text, NULL, 10);
    return errno == 0 && text[0] != '\0' && text[strspn(text, "0123456789")] == '\0';
}

static bool confirm_message(struct cli *cli, enum rpc_method method,
                            const struct rpc_quarantine_message *message, int *exit_code)
{
    return cli_confirm(
        cli, exit_code, "%s \"%s\" (%s %s) to %s.%s muster cannot undo it.",
        method == RPC_QUARANTINE_RELEASE ? "Release" : "Delete", safe(cli, message->subject),
        message->from_header ? "From header" : "envelope sender", safe(cli, message->sender),
        safe(cli, recipients_of(cli, message)),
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
                          safe(cli, name));
        }
    }
}

/* 0, or the exit code. */
static int read_act(struct cli *cli, struct rpc_quarantine_act *act)
{
    if (cli_has(cli, CLI_CASE) && act->casebook.size == 0) {
        return cli_usage(cli, "--case needs the number of a case");
    }
    if (act->reason.size == 0) {
        return cli_usage(cli, "a response action needs --reason, for the audit log");
    }
    if (!read_id(cli->arguments[2], &act->id)) {
        return cli_usage(cli, "NUMBER must be one that `muster quarantine search` shows");
    }
    return cli_number(cli, CLI_HELD_GENERATION, 0, &act->generation) ? 0 : CLI_EXIT_USAGE;
}

static int act_on_message(struct cli *cli, enum rpc_method method)
{
    struct rpc_quarantine_act act = {
        .search = {.quarantine = cli_argument(cli, 0), .appliance = cli_argument(cli, 1)},
        .reason = cli_value(cli, CLI_REASON),
        .casebook = cli_value(cli, CLI_CASE)};
    struct rpc_quarantine_messages found = {0};
    int exit_code = read_act(cli, &act);
    if (exit_code != 0) {
        return exit_code;
    }
    exit_code = search_quarantine(cli, &act.search, &found);
    exit_code = explain_faults(cli, &found.faults, exit_code);
    const struct rpc_quarantine_message *messages = found.messages.items;
    for (size_t i = 0; exit_code == 0 && i < found.messages.count; i++) {
        if (messages[i].id == act.id) {
            act.generation =
                cli_has(cli, CLI_HELD_GENERATION) ? act.generation : messages[i].generation;
            warn_of_other_quarantines(cli, method, act.search.quarantine, messages[i].quarantines);
            return confirm_message(cli, method, &messages[i], &exit_code)
                       ? ask_for_remedy(cli, method, &act, &act.request_id)
                       : exit_code;
        }
    }
    const char *words = found.more
                            ? "the message is not among the newest of this search, but may still "
                              "be there\nNarrow the search with --sender, --recipient or --until."
                            : "the search finds no message with this number\nGive the options "
                              "with which `quarantine search` showed it.";
    return exit_code != 0 ? exit_code : cli_explain_status(cli, fail(STATUS_REFUSED, "%s", words));
}

static int run_quarantine_release(struct cli *cli)
{
    return act_on_message(cli, RPC_QUARANTINE_RELEASE);
}

static int run_quarantine_delete(struct cli *cli)
{
    return act_on_message(cli, RPC_QUARANTINE_DELETE);
}

#define ACTS (CLI_TAKES(CLI_YES) | CLI_TAKES(CLI_REASON))
#define LISTS (ACTS | CLI_TAKES(CLI_FROM_HEADER))
#define SEARCHES                                                                                   \
    (CLI_TAKES(CLI_HELD_SENDER) | CLI_TAKES(CLI_HELD_RECIPIENT) | CLI_TAKES(CLI_SINCE) |           \
     CLI_TAKES(CLI_UNTIL))
#define PICKS (SEARCHES | ACTS | CLI_TAKES(CLI_HELD_GENERATION) | CLI_TAKES(CLI_CASE))

const struct cli_command remedy_commands[] = {
    {"dictionary add", "VALUE", 1, 1, LISTS, NULL,
     "List a sender, a sender's domain or a URL on all gateways", run_dictionary_add},
    {"dictionary remove", "VALUE", 1, 1, LISTS, NULL,
     "Unlist a sender, a sender's domain or a URL on all gateways", run_dictionary_remove},
    {"dictionary show", "APPLIANCE", 1, 1, 0, NULL, "Read what is listed on a gateway",
     run_dictionary_show},
    {"quarantine search", "QUARANTINE [APPLIANCE]", 1, 2, SEARCHES, NULL,
     "Ask the gateways what a quarantine holds: spam, Policy, Virus ...", run_quarantine_search},
    {"quarantine release", "QUARANTINE APPLIANCE NUMBER", 3, 3, PICKS, NULL,
     "Release a message that `quarantine search` shows", run_quarantine_release},
    {"quarantine delete", "QUARANTINE APPLIANCE NUMBER", 3, 3, PICKS, NULL,
     "Delete a message that `quarantine search` shows", run_quarantine_delete},
    {0},
};
