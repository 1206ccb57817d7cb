/*
 * Calls that wait for the gateways.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "remedy_call.h"

#include <stdio.h>
#include <string.h>

#include "base/random.h"
#include "cli/cli_output.h"
#include "cmd_pivot.h"

int remedy_call(struct cli *cli, enum rpc_method method, const void *params, void *result)
{
    cli->timeout_ms = cli->timeout_ms == 0 ? REMEDY_CALL_PATIENCE_MS : cli->timeout_ms;
    return cli_call(cli, method, params, result);
}

int remedy_call_explain_faults(struct cli *cli, const union list_of_rpc_pivot_fault *faults,
                               int exit_code)
{
    const struct rpc_pivot_fault *rows = faults->items;
    for (size_t i = 0; i < faults->count; i++) {
        const struct slice what = rows[i].what;
        const char *end = memchr(what.data, '\n', what.size);
        const size_t size = end != NULL ? (size_t)(end - (const char *)what.data) : what.size;
        (void)fprintf(stderr, "%s was not read: %s\n", output_safe(&cli->arena, rows[i].module),
                      output_safe(&cli->arena, (struct slice){what.data, size}));
    }
    return exit_code == 0 && faults->count > 0 ? CLI_EXIT_UNREACHABLE : exit_code;
}

int remedy_call_act(struct cli *cli, enum rpc_method method, const void *params,
                    struct slice *request_id)
{
    struct rpc_pivot_answer answer = {0};
    uint8_t id[PIVOT_REQUEST_SIZE];
    random_bytes(id, sizeof id);
    *request_id = arena_copy(&cli->arena, (struct slice){id, sizeof id});
    const int exit_code = remedy_call(cli, method, params, &answer);
    return exit_code != 0 ? exit_code : cmd_show_action(cli, &answer);
}

void remedy_call_print_headers(struct cli *cli, FILE *stream, const char *margin,
                               const struct rpc_quarantine_headers *headers)
{
    const char *text = headers->headers.data;
    const size_t size = headers->headers.size;
    for (size_t at = 0; at < size;) {
        const bool is_folded = text[at] == '\t';
        at += is_folded;
        const char *end = memchr(text + at, '\n', size - at);
        const struct slice line = {text + at, end != NULL ? (size_t)(end - text) - at : size - at};
        (void)fprintf(stream, "%s%s%s\n", margin, is_folded ? "    " : "",
                      output_safe(&cli->arena, line));
        at += line.size + 1;
    }
    if (headers->cut) {
        (void)fputs("The message has more headers than muster reads.\n", stderr);
    }
}
