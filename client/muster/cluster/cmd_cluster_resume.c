/*
 * `muster cluster resume`: shows the settings that a restore has brought back, and ends the pause.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_cluster_resume.h"

#include <stdio.h>

#include "base/array.h"
#include "catalogue/safeguards.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/retention_messages.h"
#include "protocol/schema/resume.h"
#include "site/cmd_archive.h"
#include "site/cmd_retention.h"

static bool is_way_in(const struct rpc_resumed_setting *setting)
{
    static const char *const ways[] = {"users", "directory", "api_tokens", "proxy"};
    return texts_have(ways, COUNT(ways), setting->name) && setting->value.size > 0 &&
           !slice_equal(setting->value, slice_of("disabled"));
}

void cmd_print_resumed_settings(struct cli *cli, const union list_of_rpc_resumed_setting *settings,
                                FILE *out)
{
    const struct rpc_resumed_setting *items = settings->items;
    bool has_way_in = false;
    for (size_t i = 0; i < settings->count; i++) {
        (void)fprintf(out, "  %-16s%s\n", output_safe(&cli->arena, items[i].name),
                      items[i].value.size == 0 ? "-" : output_safe(&cli->arena, items[i].value));
        has_way_in |= is_way_in(&items[i]);
    }
    if (has_way_in) {
        const struct coded note = coded_make(&cli->arena, CODED_RESTORED_ACCESS());
        (void)fprintf(out, "%.*s\n",
                      SLICE_ARG(coded_word(&cli->arena, &note, &(struct coded_style){0}).what));
    }
}

static void print_unfetched(struct cli *cli)
{
    struct rpc_archive archive = {0};
    struct connection_error error;
    if (!failed(cli_try(cli, RPC_ARCHIVE_STATUS, &(struct rpc_empty){0}, &archive, &error))) {
        cmd_print_unfetched(&archive, stderr);
    }
}

static int run_resume(struct cli *cli)
{
    struct rpc_resumed result = {0};
    struct rpc_retention retention = {0};
    int exit_code = cli_call(cli, RPC_CLUSTER_RESUME, &(struct rpc_resume){.trial = true}, &result);
    if (exit_code == 0 && result.was_paused) {
        exit_code = cli_call(cli, RPC_RETENTION_STATUS, &(struct rpc_empty){0}, &retention);
    }
    if (exit_code == 0 && result.was_paused) {
        (void)fprintf(stderr, "These settings take effect:\n");
        cmd_print_resumed_settings(cli, &result.settings, stderr);
        if (retention.plans.count > 0) {
            (void)fprintf(stderr, "What is due is deleted:\n");
            cmd_print_plans(cli, &retention, stderr);
        }
        print_unfetched(cli);
        if (!cli_confirm(cli, &exit_code,
                         "Users and tokens are admitted again. The export, the relay, the archive, "
                         "actions at gateways and deleting go on. What is sent or deleted cannot "
                         "be taken back. Do not resume a "
                         "rehearsal, or while the original cluster still runs.")) {
            return exit_code;
        }
        result = (struct rpc_resumed){0};
        exit_code = cli_call(cli, RPC_CLUSTER_RESUME, &(struct rpc_resume){0}, &result);
    }
    if (exit_code == 0 && !output_json(cli, &rpc_resumed_codec, &result, &exit_code)) {
        (void)printf(result.was_paused ? "resumed\n" : "the cluster is not paused\n");
    }
    return exit_code;
}

const struct cli_command resume_commands[] = {
    {
        .words = "cluster resume",
        .summary = "After a restore: show the settings that came back, and end the pause",
        .example = "muster cluster resume",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_resume,
    },
    {0},
};
