/*
 * `muster domain`: the site's own domains, and look-alike domains.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_domain.h"

#include <stdio.h>

#include "base/array.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

struct rpc_own_domains cmd_own_domains(struct cli *cli)
{
    struct rpc_own_domains own = {0};
    struct connection_error error;
    if (failed(cli_try(cli, RPC_DOMAIN_LIST, &(struct rpc_empty){0}, &own, &error))) {
        (void)fputs("muster: the node did not say which domains are your own\n", stderr);
        return (struct rpc_own_domains){0};
    }
    return own;
}

static int run_domain_list(struct cli *cli)
{
    static const struct column columns[] = {
        {"DOMAIN", "domain", COLUMN_ADDRESS},
        {"SET", "set", COLUMN_YES_NO},
        {"RECEIVED", "messages", COLUMN_COUNT},
    };
    struct rpc_own_domains own = {0};
    char count[OUTPUT_TEXT_SIZE];
    int exit_code = cli_call(cli, RPC_DOMAIN_LIST, &(struct rpc_empty){0}, &own);
    if (exit_code != 0 || output_json(cli, &rpc_own_domains_codec, &own, &exit_code)) {
        return exit_code;
    }
    exit_code = output_list(cli, &rpc_own_domain_codec, &own.domains.any, columns, COUNT(columns),
                            "No domain is known as your own: muster domain set DOMAIN...");
    if (own.sampled > 0 && !cli->csv) {
        (void)printf("RECEIVED: of the newest %s incoming messages that were delivered.\n",
                     output_count(own.sampled, count));
    }
    return exit_code;
}

static int run_domain_set(struct cli *cli)
{
    struct slice names[RPC_OWN_DOMAINS_SET_MAX];
    for (size_t i = 0; i < cli->argument_count; i++) {
        names[i] = cli_argument(cli, i);
    }
    const struct rpc_domain_names params = {
        .domains = {.items = names, .count = cli->argument_count}};
    return cli_call(cli, RPC_DOMAIN_SET, &params, NULL);
}

static int run_domain_lookalikes(struct cli *cli)
{
    static const struct codec_field more[] = {
        {.tag = 1,
         .name = "marked",
         .kind = CODEC_TEXT,
         .offset = offsetof(struct rpc_flagged_domain, lookalike.marked)},
        {.tag = 2,
         .name = "what",
         .kind = CODEC_TEXT,
         .offset = offsetof(struct rpc_flagged_domain, lookalike.what.text)},
    };
    static const struct column columns[] = {
        {"FIRST SEEN", "first_ms", COLUMN_AGE}, {"DOMAIN", "marked", COLUMN_ADDRESS},
        {"STRONG", "strong", COLUMN_YES_NO},    {"CLEARED", "cleared_ms", COLUMN_TIME},
        {"WHAT", "what", COLUMN_WRAPPED},
    };
    struct rpc_flagged_domains found = {0};
    struct codec_field fields[CODEC_FIELDS_MAX];
    int exit_code = cli_call(cli, RPC_DOMAIN_LOOKALIKES, &(struct rpc_empty){0}, &found);
    if (exit_code != 0 || output_json(cli, &rpc_flagged_domains_codec, &found, &exit_code)) {
        return exit_code;
    }
    const struct codec codec = output_extend(&rpc_flagged_domain_codec, more, COUNT(more),
                                             sizeof *found.domains.items, fields);
    exit_code = output_list(cli, &codec, &found.domains.any, columns, COUNT(columns),
                            "No look-alike domain was found.");
    if (found.more) {
        cli_notes_more(cli, "There are older ones: search for verdict:lookalike.");
    }
    return exit_code;
}

static int run_domain_clear(struct cli *cli)
{
    const struct rpc_domain_clear params = {cli_argument(cli, 0), cli_has(cli, "--undo")};
    return cli_call(cli, RPC_DOMAIN_CLEAR, &params, NULL);
}

const struct cli_command domain_commands[] = {
    {
        .words = "domain list",
        .summary = "List your own domains, as set and as learnt from mail",
        .example = "muster domain list",
        .run = run_domain_list,
    },
    {
        .words = "domain set",
        .arguments = {"[DOMAIN]...", 0, RPC_OWN_DOMAINS_SET_MAX},
        .summary = "Name your own domains, in place of those that were set before",
        .example = "muster domain set example.com example.org",
        .run = run_domain_set,
    },
    {
        .words = "domain lookalikes",
        .summary = "List the domains that imitate your own or a partner's",
        .example = "muster domain lookalikes",
        .run = run_domain_lookalikes,
    },
    {
        .words = "domain clear",
        .arguments = {"DOMAIN", 1, 1},
        .summary = "Say that a look-alike domain is honest, and close its alert",
        .example = "muster domain clear cansource.example",
        .options = CLI_OPTIONS(CLI_FLAG("--undo", "Take the clearing back")),
        .run = run_domain_clear,
    },
    {0},
};
