/*
 * `muster export`: what became of records in the cloud.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli_output.h"
#include "cmd.h"

int cmd_export_status(struct cli *cli)
{
    struct rpc_export export = {0};
    return cmd_read(cli, RPC_EXPORT_STATUS, &export, cmd_show_export);
}

int cmd_export_enable(struct cli *cli)
{
    struct rpc_empty empty = {0};
    int exit_code = CLI_EXIT_USAGE;
    if (!cli_confirm(cli, &exit_code,
                     "Of every message that the appliances handle, senders, recipients, subjects, "
                     "addresses, links and the names and hashes of files are sent to your "
                     "organisation's private intelligence store in the cloud. If access logs are "
                     "read, now or later, so is the full URL of every web request. "
                     "`muster export omit` leaves some of it out.")) {
        return exit_code;
    }
    return cli_call(cli, RPC_EXPORT_ENABLE, &empty, NULL);
}

int cmd_export_disable(struct cli *cli)
{
    struct rpc_empty empty = {0};
    return cli_call(cli, RPC_EXPORT_DISABLE, &empty, NULL);
}

int cmd_export_omit(struct cli *cli)
{
    struct rpc_omit omit = {.omitted = cli_argument(cli, 0)};
    return cli_call(cli, RPC_EXPORT_OMIT, &omit, NULL);
}

int cmd_export_pause(struct cli *cli)
{
    struct rpc_pause pause = {.reason = cli_value(cli, CLI_REASON)};
    return cli_call(cli, RPC_EXPORT_PAUSE, &pause, NULL);
}

int cmd_export_resume(struct cli *cli)
{
    struct rpc_empty empty = {0};
    return cli_call(cli, RPC_EXPORT_RESUME, &empty, NULL);
}

int cmd_dead_letters_list(struct cli *cli)
{
    static const struct column columns[] = {
        {"SEQUENCE", "sequence", COLUMN_TEXT}, {"REFUSED", "at_ms", COLUMN_TIME},
        {"SERIAL", "serial", COLUMN_TEXT},     {"RECORD", "id", COLUMN_TEXT},
        {"REASON", "reason", COLUMN_TEXT},
    };
    struct rpc_page page = {0};
    struct rpc_dead_letters letters = {0};
    if (!cli_number(cli, CLI_AFTER, 0, &page.after) ||
        !cli_number(cli, CLI_LIMIT, 0, &page.limit)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = cli_call(cli, RPC_EXPORT_DEAD_LETTERS, &page, &letters);
    if (exit_code != 0 || output_json(cli, &rpc_dead_letters_codec, &letters, &exit_code)) {
        return exit_code;
    }
    return output_list(cli, &rpc_dead_letter_codec, &letters.dead_letters, columns,
                       sizeof(columns) / sizeof(columns[0]), "There are no dead letters.");
}

/* "all" is 0 on the wire, so that a forgotten number cannot mean it. */
static bool read_sequence(struct cli *cli, struct rpc_sequence *out)
{
    const char *text = cli->arguments[0];
    char *end = NULL;
    *out = (struct rpc_sequence){0};
    if (strcmp(text, "all") == 0) {
        return true;
    }
    out->sequence = strtoull(text, &end, 10);
    if (end == text || *end != '\0' || out->sequence == 0 || text[0] == '-') {
        (void)cli_usage(cli, "SEQUENCE is a number of `muster export dead-letters list`, or all");
        return false;
    }
    return true;
}

int cmd_dead_letters_retry(struct cli *cli)
{
    struct rpc_sequence sequence;
    return read_sequence(cli, &sequence) ? cli_call(cli, RPC_EXPORT_RETRY, &sequence, NULL)
                                         : CLI_EXIT_USAGE;
}

int cmd_dead_letters_discard(struct cli *cli)
{
    struct rpc_sequence sequence;
    int exit_code = CLI_EXIT_USAGE;
    if (!read_sequence(cli, &sequence) ||
        !cli_confirm(cli, &exit_code, "%s given up for good.",
                     sequence.sequence == 0 ? "All dead letters are" : "This dead letter is")) {
        return exit_code;
    }
    return cli_call(cli, RPC_EXPORT_DISCARD, &sequence, NULL);
}
