/*
 * Calls of the node and words for what goes wrong.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli.h"

#include <assert.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "cli_manual.h"
#include "cli_notes.h"
#include "cli_output.h"
#include "client/json_view.h"
#include "protocol/affected.h"
#include "protocol/answer_notes.h"

#define PASSING_MS 5000U /* How long an election may take, unless --timeout says otherwise. */
#define PASSING_LOOK_MS 200

/* What the tool says of an error, whatever the node said. */
struct explanation {
    enum rpc_error error;
    const char *words;
    const char *remedy; /* If the node named none. */
};

static const struct explanation explanations[] = {
    {RPC_INVALID, "invalid", NULL},
    {RPC_UNKNOWN_METHOD, "not supported by this node", "update musterd on the node you are asking"},
    {RPC_NOT_FOUND, "not found", NULL},
    {RPC_UNAUTHORIZED, "not authorised",
     "run it as root on the node (the group muster may read), or with a user's certificate "
     "that has the required role"},
    {RPC_NO_QUORUM, "no quorum",
     "bring voters back (`muster status --stale` shows which are missing)"},
    {RPC_UNREACHABLE, "not reachable",
     "check that musterd is running (systemctl status musterd), or name it with --socket or "
     "--address; a new host needs `muster setup`, `muster setup --join -` or `muster setup "
     "--restore FILE`"},
    {RPC_OUTCOME_UNKNOWN, "outcome unknown",
     "check whether it took effect (`muster status`, `muster audit list`) before you repeat it"},
    {RPC_BUSY, "busy", "try again in a moment"},
    {RPC_TIMEOUT, "timed out", "try again, with a longer --timeout if it is slow"},
    {RPC_FULL, "no space left", "free space on the node's disk"},
    {RPC_SUSPENDED, "suspended", "see `muster node status`"},
    {RPC_INTERNAL, "error", NULL},
    {RPC_REFUSED, "refused", NULL},
};

static const struct explanation *explanation_of(uint64_t code)
{
    const size_t count = COUNT(explanations);
    for (size_t i = 0; i < count; i++) {
        if ((uint64_t)explanations[i].error == code) {
            return &explanations[i];
        }
    }
    return &explanations[code > RPC_REFUSED ? count - 1 : count - 2];
}

/* Take "[registered] " off the message. */
static struct slice strip_name(struct slice message, struct slice *name)
{
    const char *text = message.data;
    const char *end = message.size > 0 && text[0] == '[' ? memchr(text, ']', message.size) : NULL;
    *name = (struct slice){0};
    if (end == NULL) {
        return message;
    }
    *name = (struct slice){.data = text + 1, .size = (size_t)(end - text) - 1};
    size_t skip = (size_t)(end - text) + 1;
    while (skip < message.size && text[skip] == ' ') {
        skip++;
    }
    return (struct slice){.data = text + skip, .size = message.size - skip};
}

static struct slice split_remedy(struct slice *message, const char *otherwise)
{
    const char *text = message->data;
    const char *newline = message->size > 0 ? memchr(text, '\n', message->size) : NULL;
    if (newline == NULL) {
        return slice_of(otherwise);
    }
    size_t size = (size_t)(newline - text);
    struct slice remedy = {.data = newline + 1, .size = message->size - size - 1};
    message->size = size;
    return remedy;
}

/* An error as a struct, so that it can be shown as JSON by a table. */
struct error_view {
    uint64_t code;
    uint64_t exit_code;
    struct slice name;
    struct slice message;
    struct slice remedy;
    struct slice failure; /* Its code in the catalogue. */
    struct codec_list values;
};

static const struct codec_field error_view_fields[] = {
    CODEC_FIELD(struct error_view, 1, code, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct error_view, 2, exit_code, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct error_view, 3, name, CODEC_TEXT, RPC_ERROR_SIZE_MAX),
    CODEC_FIELD(struct error_view, 4, message, CODEC_TEXT, RPC_ERROR_SIZE_MAX),
    CODEC_FIELD(struct error_view, 5, remedy, CODEC_TEXT, RPC_ERROR_SIZE_MAX),
    CODEC_OPTIONAL(struct error_view, 6, failure, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct error_view, 7, values, CODEC_TEXTS, STATUS_VALUES_MAX),
};
static const struct codec error_view_codec = CODEC(struct error_view, "error", error_view_fields);

/* `label` stands before the message in the text: "[registered] ", or nothing. */
static void print_error(const struct cli *cli, const struct error_view *view, const char *words,
                        struct slice label)
{
    struct arena arena = {0};
    struct buffer json = {0};
    if (cli->json && !failed(json_view(&error_view_codec, view, false, &json))) {
        (void)fprintf(stderr, "%.*s\n", SLICE_ARG(buffer_slice(&json)));
    } else {
        /* Some messages begin with these words themselves. */
        size_t size = strlen(words);
        bool repeats = view->message.size > size && memcmp(view->message.data, words, size) == 0;
        (void)fprintf(stderr, "muster: %s%s%s%s\n", repeats ? "" : words, repeats ? "" : ": ",
                      repeats ? "" : output_safe(&arena, label),
                      output_safe(&arena, view->message));
        if (view->remedy.size > 0) {
            (void)fprintf(stderr, "  how to fix: %s\n", output_safe(&arena, view->remedy));
        }
    }
    buffer_release(&json);
    arena_release(&arena);
}

int cli_explain(const struct cli *cli, const struct connection_error *error)
{
    const struct explanation *explanation = explanation_of(error->code);
    struct slice name;
    struct slice message = strip_name(slice_of(error->message), &name);
    /* The name of a refusal can be looked up in the manual; the kind of a suspension is for programs. */
    const struct slice label = {
        .data = error->message,
        .size = error->code == RPC_SUSPENDED ? 0 : strlen(error->message) - message.size};
    struct slice remedy = split_remedy(&message, explanation->remedy);
    int exit_code =
        error->code >= RPC_REFUSED ? CLI_EXIT_REFUSED : rpc_exit_code((enum rpc_error)error->code);
    struct slice values[STATUS_VALUES_MAX];
    for (size_t i = 0; i < error->value_count; i++) {
        values[i] = slice_of(error->values[i]);
    }
    struct error_view view = {
        .code = error->code,
        .exit_code = (uint64_t)exit_code,
        .name = name.size > 0 ? name : slice_of(explanation->words),
        .message = message,
        .remedy = remedy,
        .failure = slice_of(error->name),
        .values = {values, error->value_count},
    };
    print_error(cli, &view, explanation->words, label);
    if (label.size > 0 && !cli->json && isatty(STDERR_FILENO) != 0) {
        cli_manual_print_entry(stderr, 2, "refusal", name);
    }
    return exit_code;
}

int cli_explain_status(const struct cli *cli, struct status status)
{
    struct connection_error error;
    connection_error_of(status, &error);
    return cli_explain(cli, &error);
}

int cli_usage(const struct cli *cli, const char *format, ...)
{
    char text[RPC_ERROR_SIZE_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    (void)fprintf(stderr, "muster: %s\n", text);
    if (cli->command != NULL) {
        (void)fprintf(stderr, "  how to fix: muster %s --help\n", cli->command->words);
    } else {
        (void)fprintf(stderr, "  how to fix: muster --help\n");
    }
    return CLI_EXIT_USAGE;
}

/* ---- Calling ---- */

static struct status connect_once(struct cli *cli)
{
    if (cli->connection == NULL) {
        const char *trusted = getenv(CONNECTION_TRUSTED_VARIABLE);
        const char *address = cli->connect.address;
        cli->connect.trusted = trusted != NULL && address != NULL && strcmp(trusted, address) == 0;
        cli->connect.timeout_ms = cli->timeout_ms;
        return connection_open(&cli->connect, &cli->connection);
    }
    if (connection_is_broken(cli->connection)) {
        return connection_reopen(cli->connection, 1);
    }
    return OK;
}

struct status cli_try(struct cli *cli, enum rpc_method method, const void *params, void *result,
                      struct connection_error *error)
{
    struct status status = connect_once(cli);
    if (failed(status)) {
        connection_error_of(status, error);
        return status;
    }
    uint64_t deadline_ms =
        cli->timeout_ms < RPC_DEADLINE_MAX_MS ? cli->timeout_ms : RPC_DEADLINE_MAX_MS;
    if (deadline_ms == 0 && cli->csv &&
        (method == RPC_REPORT_AFFECTED || method == RPC_REPORT_TRIAGE)) {
        deadline_ms = AFFECTED_FILE_DEADLINE_MS;
    }
    struct connection_request request = {
        .method = method,
        .params = params,
        .options =
            {
                .deadline_ms = deadline_ms,
                .stale = cli->stale && rpc_methods[method].routing == RPC_READ,
                .comment = slice_of(cli->comment),
                .download = cli->csv && method != RPC_ACCESS_LIST,
            },
    };
    return connection_call(cli->connection, &request, &cli->arena, result, error);
}

/* A stale answer says how old it is, beside what it says. */
static void say_age(const struct rpc_freshness *freshness)
{
    char room[OUTPUT_TEXT_SIZE];
    if (freshness->stale && freshness->age_ms == UINT64_MAX) {
        (void)fprintf(stderr, "stale: no contact with a leader since the node started\n");
    } else if (freshness->stale) {
        (void)fprintf(stderr, "stale: as of %s ago\n", output_span(freshness->age_ms, room));
    }
}

static bool passes(const struct connection_error *error)
{
    const struct catalogue_row *row = catalogue_find(slice_of(error->name));
    return row != NULL && row->is_transient;
}

struct status cli_try_patiently(struct cli *cli, enum rpc_method method, const void *params,
                                void *result, struct connection_error *error)
{
    uint64_t patience_ms = cli->timeout_ms != 0 ? cli->timeout_ms : PASSING_MS;
    uint64_t deadline_ms = clock_monotonic_ms() + patience_ms;
    struct status status = cli_try(cli, method, params, result, error);
    while (failed(status) && passes(error) && clock_monotonic_ms() < deadline_ms) {
        (void)poll(NULL, 0, PASSING_LOOK_MS);
        status = cli_try(cli, method, params, result, error);
    }
    return status;
}

int cli_call(struct cli *cli, enum rpc_method method, const void *params, void *result)
{
    struct connection_error error;
    struct rpc_done done = {0};
    bool is_done = rpc_methods[method].result == &rpc_done_codec && result == NULL;
    assert(is_done || result != NULL);
    struct status status = cli_try_patiently(cli, method, params, is_done ? &done : result, &error);
    if (failed(status)) {
        return cli_explain(cli, &error);
    }
    struct rpc_freshness *freshness = answer_freshness_find(method, result);
    /* The status says it in its page. */
    if (freshness != NULL && !cli->json && method != RPC_CLUSTER_STATUS) {
        say_age(freshness);
    }
    if (freshness != NULL) {
        cli_notes_take(cli, freshness);
    }
    int exit_code = 0;
    if (is_done && !output_json(cli, &rpc_done_codec, &done, &exit_code) && done.message.size > 0) {
        (void)printf("%s\n", output_safe(&cli->arena, done.message));
    }
    return exit_code;
}
