/*
 * `muster credentials`: the API clients that all members share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/secret.h"
#include "catalogue/refusals.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

/* "casebook", "pivot menu", "export" */
static const char *feature_words(struct cli *cli, struct slice feature)
{
    return slice_equal(feature, slice_of("pivot_menu")) ? "pivot menu"
                                                        : output_safe(&cli->arena, feature);
}

static void print_features(struct cli *cli, const struct rpc_credential *credential)
{
    const struct rpc_feature *features = credential->features.items;
    for (size_t i = 0; i < credential->features.count; i++) {
        (void)printf("  %s: %s", feature_words(cli, features[i].feature),
                     features[i].available ? "available" : "not available");
        if (features[i].missing.size > 0) {
            (void)printf("; missing scopes: %s", output_safe(&cli->arena, features[i].missing));
        }
        (void)printf("\n");
    }
}

static int show_credential(struct cli *cli, const struct rpc_credential *credential)
{
    static const struct column columns[] = {
        {"name", "name", COLUMN_TEXT},
        {"client id", "client_id", COLUMN_TEXT},
        {"region", "region", COLUMN_TEXT},
        {"organisation", "organisation", COLUMN_TEXT},
        {"selected", "selected", COLUMN_YES_NO},
        {"verified", "verified", COLUMN_YES_NO},
        {"tested at", "verified_at_ms", COLUMN_TIME},
        {"scopes", "scopes", COLUMN_TEXT},
        {"error", "error", COLUMN_TEXT},
        {"stored at", "put_at_ms", COLUMN_TIME},
    };
    int exit_code = 0;
    if (!output_json(cli, &rpc_credential_codec, credential, &exit_code)) {
        exit_code = output_facts(cli, &rpc_credential_codec, credential, columns, COUNT(columns));
        print_features(cli, credential);
        if (credential->error.size > 0) {
            (void)printf("To correct it: muster credentials add %s --replace\n",
                         output_safe(&cli->arena, credential->name));
        }
    }
    return credential->error.size > 0 ? CLI_EXIT_ERROR : exit_code;
}

static int show_credentials(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"CLIENT ID", "client_id", COLUMN_SPARE},
        {"REGION", "region", COLUMN_SPARE},
        {"SELECTED", "selected", COLUMN_YES_NO},
        {"VERIFIED", "verified_at_ms", COLUMN_TIME},
        {"ERROR", "error", COLUMN_WRAPPED},
        {"ORGANISATION", "organisation", COLUMN_TEXT},
    };
    const struct rpc_credentials *list = result;
    struct rpc_credential *items = list->credentials.items;
    (void)compact;
    /* If the last test failed, the column ERROR says so. */
    for (size_t i = 0; i < list->credentials.count; i++) {
        items[i].verified_at_ms = items[i].verified ? items[i].verified_at_ms : 0;
    }
    int exit_code =
        output_list(cli, &rpc_credential_codec, &list->credentials.any, columns, COUNT(columns),
                    "There are no API clients: muster credentials add NAME --client-id ID");
    for (size_t i = 0; !cli->json && !cli->csv && i < list->credentials.count; i++) {
        (void)printf("\n%s\n", output_safe(&cli->arena, items[i].name));
        print_features(cli, &items[i]);
    }
    return exit_code;
}

static int run_credentials_list(struct cli *cli)
{
    struct rpc_credentials credentials = {0};
    return cmd_read(cli, RPC_CREDENTIALS_LIST, &credentials, show_credentials);
}

/* Whether they are good is said at once: a wrong password is noticed by who typed it. If the cloud
 * cannot be asked they are stored all the same. */
static int show_tried(struct cli *cli, const struct rpc_credential *stored)
{
    struct rpc_name name = {.name = stored->name};
    struct rpc_credential tried = {0};
    struct connection_error error;
    if (!failed(cli_try(cli, RPC_CREDENTIALS_VERIFY, &name, &tried, &error))) {
        return show_credential(cli, &tried);
    }
    (void)fprintf(stderr, "muster: stored, but not verified yet (the cluster will retry): %s\n",
                  output_safe(&cli->arena, slice_of(error.message)));
    return show_credential(cli, stored);
}

/* A change of organisation is refused at first, and asked for again once the user has agreed. */
static int call_with_consent(struct cli *cli, enum rpc_method method, const void *params,
                             bool *other_organisation, void *result)
{
    struct connection_error error;
    int exit_code = 0;
    *other_organisation = cli_has(cli, "--yes");
    if (!failed(cli_try_patiently(cli, method, params, result, &error))) {
        return 0;
    }
    if (strcmp(error.name, CODE_REFUSAL_OTHER_ORGANISATION) != 0 || isatty(STDIN_FILENO) == 0) {
        return cli_explain(cli, &error);
    }
    const char *label_end = strstr(error.message, "] ");
    const char *reason = label_end == NULL ? error.message : label_end + strlen("] ");
    if (!cli_confirm(cli, &exit_code, "%s",
                     output_safe(&cli->arena, (struct slice){reason, strcspn(reason, "\n")}))) {
        return exit_code;
    }
    *other_organisation = true;
    return cli_call(cli, method, params, result);
}

#define REPLACE_PATIENCE_MS 30000U /* The node asks the cloud about the new one first. */

static int run_credentials_add(struct cli *cli)
{
    struct secret password = {0};
    struct rpc_credential credential = {0};
    int exit_code = 0;
    if (!cli_has(cli, "--client-id") && !cli_has(cli, "--replace")) {
        return cli_usage(cli, "--client-id is missing");
    }
    cli->timeout_ms = cli->timeout_ms == 0 ? REPLACE_PATIENCE_MS : cli->timeout_ms;
    if (!cli_secret(cli, "--password-file", "Client password", &password, &exit_code)) {
        return exit_code;
    }
    struct rpc_credential_add params = {
        .name = cli_argument(cli, 0),
        .client_id = cli_value(cli, "--client-id"),
        .password = secret_slice(&password),
        .region = cli_value(cli, "--region"),
        .replace = cli_has(cli, "--replace"),
        .force = cli_has(cli, "--force"),
    };
    exit_code = call_with_consent(cli, RPC_CREDENTIALS_ADD, &params, &params.other_organisation,
                                  &credential);
    secret_release(&password);
    return exit_code != 0 ? exit_code : show_tried(cli, &credential);
}

static int run_credentials_verify(struct cli *cli)
{
    struct rpc_name name = {.name = cli_argument(cli, 0)};
    struct rpc_credential credential = {0};
    int exit_code = cli_call(cli, RPC_CREDENTIALS_VERIFY, &name, &credential);
    return exit_code != 0 ? exit_code : show_credential(cli, &credential);
}

static int run_credentials_select(struct cli *cli)
{
    struct rpc_credential_select params = {.name = cli_argument(cli, 0)};
    struct rpc_done done = {0};
    int exit_code =
        call_with_consent(cli, RPC_CREDENTIALS_SELECT, &params, &params.other_organisation, &done);
    if (exit_code == 0 && !output_json(cli, &rpc_done_codec, &done, &exit_code)) {
        (void)printf("%s\n", output_safe(&cli->arena, done.message));
    }
    return exit_code;
}

static int run_credentials_remove(struct cli *cli)
{
    struct rpc_name name = {.name = cli_argument(cli, 0)};
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code, "API client %.64s will be deleted on all members.",
                     cli->arguments[0])) {
        return exit_code;
    }
    return cli_call(cli, RPC_CREDENTIALS_REMOVE, &name, NULL);
}

const struct cli_command credentials_commands[] = {
    {
        .words = "credentials list",
        .summary = "List the API clients and their permissions",
        .example = "muster credentials list",
        .run = run_credentials_list,
    },
    {
        .words = "credentials add",
        .arguments = {"NAME", 1, 1},
        .secret = "a client password",
        .summary = "Store an API client for all members and test it",
        .example = "muster credentials add main --client-id ID --region EUROPE\n"
                   "muster credentials add main --replace",
        .options = CLI_OPTIONS(
            CLI_OPTION("--client-id", "ID",
                       "ID of the API client, as the Cisco XDR portal shows it"),
            CLI_OPTION_PASSWORD_FILE, CLI_OPTION("--region", "REGION", "AMERICAS, EUROPE or APJC"),
            CLI_FLAG("--replace", "Replace the API client of this name"),
            CLI_FLAG("--force", "With --replace: do not test the new API client first"),
            CLI_OPTION_YES),
        .run = run_credentials_add,
    },
    {
        .words = "credentials verify",
        .arguments = {"[NAME]", 0, 1},
        .summary = "Test an API client, or the selected one, and list its permissions",
        .example = "muster credentials verify main",
        .run = run_credentials_verify,
    },
    {
        .words = "credentials select",
        .arguments = {"NAME", 1, 1},
        .summary = "Use another API client",
        .example = "muster credentials select main",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_credentials_select,
    },
    {
        .words = "credentials remove",
        .arguments = {"NAME", 1, 1},
        .summary = "Delete an API client",
        .example = "muster credentials remove old",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_credentials_remove,
    },
    {0},
};
