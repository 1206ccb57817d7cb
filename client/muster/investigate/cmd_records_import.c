/*
 * `muster records import LOG...`: reads logs into a running node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli/cmd.h"
#include "try/try_programs.h"
#include "try/try_read.h"

static int run_import(struct cli *cli)
{
    static struct try_sources sources;
    int exit_code = 0;
    struct status status = try_read_arguments(cli, &sources);
    if (!failed(status)) {
        try_catch_signals();
        status = try_read(cli, &sources, NULL, &exit_code);
    }
    if (!failed(status) && try_is_interrupted()) {
        status = fail(STATUS_IO, "interrupted; it is safe to import the same logs again");
    }
    return failed(status) ? cli_explain_status(cli, status) : exit_code;
}

const struct cli_command import_commands[] = {
    {
        .words = "records import",
        .arguments = {"LOG...", 1, CLI_ARGUMENTS_MAX},
        .summary = "Read log files or folders once, whatever their formats are",
        .example = "muster records import --serial 564D0A1B2C3D-FFFF logs.zip",
        .options = CLI_OPTIONS(TRY_READ_OPTIONS),
        .run = run_import,
    },
    {0},
};
