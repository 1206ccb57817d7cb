/*
 * `muster mailbox`: the mailbox that people report suspicious mail to.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <unistd.h>

#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cli/outside_server.h"
#include "protocol/methods.h"
#include "protocol/schema/mailbox.h"

static int show_mailbox(struct cli *cli, const void *result, bool compact)
{
    static const struct column settings[] = {
        {"url", "url", COLUMN_TEXT},
        {"user", "user", COLUMN_TEXT},
        {"client id", "client_id", COLUMN_TEXT},
        {"token url", "token_url", COLUMN_TEXT},
        {"no proxy", "no_proxy", COLUMN_YES_NO},
        {"folder", "folder", COLUMN_TEXT},
        {"done folder", "done_folder", COLUMN_TEXT},
        {"aside folder", "aside_folder", COLUMN_TEXT},
    };
    static const struct column counts[] = {
        {"last check", "checked_ms", COLUMN_TIME}, {"in campaigns", "matched", COLUMN_COUNT},
        {"not junk", "not_junk", COLUMN_COUNT},    {"set aside", "set_aside", COLUMN_COUNT},
        {"await logs", "waiting", COLUMN_COUNT},
    };
    const struct rpc_mailbox *mailbox = result;
    (void)compact;
    if (!mailbox->enabled) {
        (void)printf("No mailbox is enabled: muster mailbox enable --help\n");
        return 0;
    }
    int exit_code = output_facts(cli, &rpc_mailbox_settings_codec, &mailbox->settings, settings,
                                 COUNT(settings));
    if (exit_code == 0) {
        exit_code = output_facts(cli, &rpc_mailbox_codec, mailbox, counts, COUNT(counts));
    }
    if (mailbox->failure.text.size > 0) {
        (void)printf("The last attempt failed: %s\n",
                     output_safe(&cli->arena, mailbox->failure.text));
    }
    if (mailbox->paused_until_ms != 0) {
        char until[OUTPUT_TEXT_SIZE];
        (void)printf("The next attempt is at %s.\n", output_time(mailbox->paused_until_ms, until));
    }
    return exit_code;
}

static int run_status(struct cli *cli)
{
    struct rpc_mailbox mailbox = {0};
    return cmd_read(cli, RPC_MAILBOX_STATUS, &mailbox, show_mailbox);
}

/* A script is not asked, because this command needed no --yes in release 0.6.0. */
static bool may_enable(struct cli *cli, const struct rpc_mailbox_enable *params, int *exit_code)
{
    struct rpc_mailbox_trial trial = {0};
    struct connection_error error;
    char count[OUTPUT_TEXT_SIZE];
    if (cli_has(cli, "--yes") || isatty(STDIN_FILENO) == 0) {
        return true;
    }
    const char *user = output_safe(&cli->arena, params->settings.user);
    if (failed(cli_try_patiently(cli, RPC_MAILBOX_TRY, params, &trial, &error))) {
        *exit_code = cli_explain(cli, &error);
        return false;
    }
    (void)fprintf(stderr, "The folder %s of %s at %s holds %s message%s.\n",
                  output_safe(&cli->arena, trial.settings.folder), user,
                  output_safe(&cli->arena, trial.settings.url), output_count(trial.messages, count),
                  trial.messages == 1 ? "" : "s");
    return cli_confirm(cli, exit_code,
                       "muster will move every message, now and later, to \"%s\" or \"%s\".\n"
                       "Everybody who can read alerts may see their senders and subjects, and "
                       "operators their text.",
                       output_safe(&cli->arena, trial.settings.done_folder),
                       output_safe(&cli->arena, trial.settings.aside_folder));
}

static int run_enable(struct cli *cli)
{
    struct outside_server_login login = {0};
    struct rpc_mailbox_enable params = {
        .settings = {.url = cli_value(cli, "--url"),
                     .user = cli_value(cli, "--user"),
                     .client_id = cli_value(cli, "--client-id"),
                     .token_url = cli_value(cli, "--token-url"),
                     .scope = cli_value(cli, "--scope"),
                     .folder = cli_value(cli, "--folder"),
                     .done_folder = cli_value(cli, "--done-folder"),
                     .aside_folder = cli_value(cli, "--aside-folder"),
                     .no_proxy = cli_has(cli, "--no-proxy")},
        .tenant = cli_value(cli, "--tenant")};
    const char *prompt =
        params.settings.client_id.size > 0 ? "Client secret" : "Password of the mailbox";
    int exit_code = 0;
    if (params.settings.user.size == 0 || params.settings.url.size + params.tenant.size == 0) {
        return cli_usage(cli, "--user is required, with --url or --tenant");
    }
    if (!outside_server_read_login(cli, params.settings.user, "--mailbox-ca", prompt, &login,
                                   &exit_code)) {
        return exit_code;
    }
    params.settings.ca = login.ca;
    params.password = secret_slice(&login.password);
    if (may_enable(cli, &params, &exit_code)) {
        exit_code = cli_call(cli, RPC_MAILBOX_ENABLE, &params, NULL);
    }
    secret_release(&login.password);
    return exit_code;
}

static int run_collect(struct cli *cli)
{
    return cli_call(cli, RPC_MAILBOX_COLLECT, &(struct rpc_empty){0}, NULL);
}

static int run_disable(struct cli *cli)
{
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code, "Reported mail will no longer raise alerts.")) {
        return exit_code;
    }
    return cli_call(cli, RPC_MAILBOX_DISABLE, &(struct rpc_empty){0}, NULL);
}

const struct cli_command mailbox_commands[] = {
    {
        .words = "mailbox enable",
        .secret = "a password",
        .summary = "Collect reported mail over IMAP; every message is moved out of the folder",
        .example = "muster mailbox enable --url mail.example.com --user phishing@example.com",
        .options = CLI_OPTIONS(
            CLI_OPTION("--url", "URL", "The server, as [imaps://]HOST[:PORT]"),
            CLI_OPTION("--user", "NAME", "The mailbox's user; the password is asked for"),
            CLI_OPTION_PASSWORD_FILE,
            CLI_OPTION("--client-id", "ID",
                       "Log in by OAuth; the password is this client's secret"),
            CLI_OPTION("--tenant", "TENANT",
                       "For Microsoft 365, in place of --url, --token-url and --scope"),
            CLI_OPTION("--token-url", "URL", "Where the client gets its token"),
            CLI_OPTION("--scope", "SCOPE", "The scope of that token"),
            CLI_OPTION("--mailbox-ca", "FILE", "CA of the servers (default: the system's CAs)"),
            CLI_FLAG("--no-proxy", "Connect directly, although the nodes have a cloud_proxy"),
            CLI_OPTION("--folder", "NAME", "Folder to collect (default INBOX)"),
            CLI_OPTION("--done-folder", "NAME", "Folder for collected reports (default Collected)"),
            CLI_OPTION("--aside-folder", "NAME",
                       "Folder for reports that need a person (default \"Set aside\")"),
            CLI_FLAG("--yes", "Do not ask for confirmation at a terminal")),
        .run = run_enable,
    },
    {
        .words = "mailbox status",
        .summary = "Show the mailbox's settings, and what became of its reports",
        .example = "muster mailbox status",
        .run = run_status,
    },
    {
        .words = "mailbox collect",
        .summary = "Check the mailbox now, unless the server is busy or has refused the login",
        .example = "muster mailbox collect",
        .run = run_collect,
    },
    {
        .words = "mailbox disable",
        .summary = "Stop collecting the mailbox, and discard its password",
        .example = "muster mailbox disable",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_disable,
    },
    {0},
};
