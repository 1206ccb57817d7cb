/*
 * `muster describe`: the methods of the admin RPC.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

static void print_fields(struct cli *cli, const char *title, const union codec_texts *fields)
{
    for (size_t i = 0; i < fields->count; i++) {
        (void)printf("    %-8s %s\n", i == 0 ? title : "",
                     output_safe(&cli->arena, fields->items[i]));
    }
}

static void print_method(struct cli *cli, const struct rpc_method_view *method)
{
    (void)printf("%s%s%s (role %s, routing %s)\n    %s\n", output_colour(cli, COLOUR_BOLD),
                 output_safe(&cli->arena, method->method), output_plain(cli),
                 output_safe(&cli->arena, method->role), output_safe(&cli->arena, method->routing),
                 output_safe(&cli->arena, method->summary));
    print_fields(cli, "params", &method->params);
    print_fields(cli, "result", &method->results);
}

static int run_describe(struct cli *cli)
{
    struct rpc_empty empty = {0};
    struct rpc_description description = {0};
    int exit_code = cli_call(cli, RPC_DESCRIBE, &empty, &description);
    if (exit_code != 0 || output_json(cli, &rpc_description_codec, &description, &exit_code)) {
        return exit_code;
    }
    const struct rpc_method_view *methods = description.methods.items;
    struct slice wanted = cli_argument(cli, 0);
    size_t shown = 0;
    for (size_t i = 0; i < description.methods.count; i++) {
        if (wanted.size == 0 || slice_equal(wanted, methods[i].method)) {
            print_method(cli, &methods[i]);
            shown++;
        }
    }
    return shown > 0 ? 0 : cli_usage(cli, "the node has no method of this name");
}

const struct cli_command describe_commands[] = {
    {
        .words = "describe",
        .arguments = {"[METHOD]", 0, 1},
        .summary = "List the methods of the admin RPC",
        .example = "muster describe records.search",
        .run = run_describe,
    },
    {0},
};
