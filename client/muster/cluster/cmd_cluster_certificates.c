/*
 * `muster cluster certificates`: all certificates and their expiry.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

static int show_certificates(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"OF", "kind", COLUMN_TEXT},
        {"NAME", "name", COLUMN_TEXT},
        {"STATE", "state", COLUMN_TEXT},
        {"UNTIL", "not_after_ms", COLUMN_TIME},
        {"DAYS LEFT", "days_left", COLUMN_COUNT},
        {"SINCE", "not_before_ms", COLUMN_SPARE_TIME},
        {"FINGERPRINT", "fingerprint", COLUMN_SPARE},
    };
    const struct rpc_certificates *view = result;
    (void)compact;
    return output_list(cli, &rpc_certificate_codec, &view->certificates.any, columns,
                       COUNT(columns), "There are no certificates.");
}

static int run_cluster_certificates(struct cli *cli)
{
    struct rpc_certificates view = {0};
    return cmd_read(cli, RPC_CLUSTER_CERTIFICATES, &view, show_certificates);
}

const struct cli_command certificate_commands[] = {
    {
        .words = "cluster certificates",
        .summary = "List all certificates and their expiry",
        .example = "muster cluster certificates",
        .run = run_cluster_certificates,
    },
    {0},
};
