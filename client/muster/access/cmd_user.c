/*
 * `muster user`: who may call, and in which role.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"
#include "base/secret.h"
#include "catalogue/access.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/schema/factors.h"
#include "protocol/schema/web.h"

#define PATH_SIZE 4096

/* A file that was not there before, readable by its owner only. */
static struct status write_new_file(const char *path, struct slice bytes)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return fail_errno(errno, "create %s", path);
    }
    struct status status = file_write_synced(fd, bytes, path);
    (void)close(fd);
    if (failed(status)) {
        (void)unlink(path);
        return status;
    }
    (void)failed(file_sync_folder_of(path)); /* Not every file system can. */
    return OK;
}

static bool make_path(const struct cli *cli, const char *end, char out[PATH_SIZE])
{
    const char *folder = cli_has(cli, "--directory") ? cli_text(cli, "--directory") : ".";
    int size = snprintf(out, PATH_SIZE, "%s/%s%s", folder, cli->arguments[0], end);
    return size > 0 && size < PATH_SIZE;
}

/* Leaves nothing behind, so that a command that is interrupted later can be repeated. */
static struct status try_new_file(const char *path)
{
    struct status status = write_new_file(path, slice_of("\n"));
    return failed(status) || unlink(path) == 0 ? status : fail_errno(errno, "remove %s", path);
}

static void warn_of_no_nodes(struct slice certificate, const char *path)
{
    if (certificate.size > 0 &&
        memmem(certificate.data, certificate.size, RPC_NODE_LINE, strlen(RPC_NODE_LINE)) == NULL) {
        (void)fprintf(stderr,
                      "muster: %s lists no nodes: with it, secrets are sent without checking that "
                      "the node is still a member\n"
                      "  how to fix: Create new files once the cluster is formed.\n",
                      path);
    }
}

static int write_identity(struct cli *cli, const struct rpc_operator_added *added,
                          const char *certificate_path, const char *key_path)
{
    struct status status = write_new_file(key_path, added->key);
    if (!failed(status)) {
        status = write_new_file(certificate_path, added->certificate);
        if (failed(status)) {
            (void)unlink(key_path);
        }
    }
    if (failed(status)) {
        (void)fprintf(stderr,
                      "muster: %s\n"
                      "  The user was stored, but the new key is lost.%s\n"
                      "  how to fix: Repeat the command; if the certificate was your own, as root "
                      "on a member.\n",
                      status.message,
                      added->replaced ? " The previous certificate is now refused." : "");
        return CLI_EXIT_ERROR;
    }
    warn_of_no_nodes(added->certificate, certificate_path);
    char until[OUTPUT_TEXT_SIZE];
    bool is_feed = strcmp(cli->arguments[1], "feed") == 0; /* It may not ask for the status. */
    (void)printf("Wrote %s and %s, valid until %s. ", certificate_path, key_path,
                 output_time(added->not_after_ms, until));
    if (strcmp(cli->arguments[1], "helpdesk") == 0) {
        (void)printf("The help desk uses the web page:\nmuster user password %s\n",
                     cli->arguments[0]);
    } else {
        (void)printf("With them, from anywhere:\n"
                     "%s --address HOST:PORT --certificate %s --key %s %s\n",
                     is_feed ? "muster-feed" : "muster", certificate_path, key_path,
                     is_feed ? "LOG" : "status");
    }
    if (added->replaced) {
        (void)printf(
            "The certificate that %s had before is refused from now on.\n"
            "A change of role removes the password. Otherwise it stays valid, even if it was\n"
            "set with the old certificate. If that was stolen: `muster user password %s`.\n",
            cli->arguments[0], cli->arguments[0]);
    }
    return 0;
}

/* Ask before the change, because the caller may be that user. A failure does not keep anybody from taking a role
 * away. */
static struct rpc_grants find_grants(struct cli *cli, struct slice role)
{
    const struct rpc_grants_query query = {cli_argument(cli, 0), role};
    struct rpc_grants found = {0};
    struct connection_error error;
    if (!failed(cli_try_patiently(cli, RPC_OPERATOR_GRANTS, &query, &found, &error))) {
        return found;
    }
    if (error.code != RPC_UNAUTHORIZED) {
        (void)fputs("note: the node did not say which tokens and keys this user has created\n",
                    stderr);
    }
    return (struct rpc_grants){0};
}

static void print_coded(struct cli *cli, const char *lead, const struct coded *coded)
{
    const struct coded_words words = coded_word(&cli->arena, coded, &cli_notes_style);
    (void)fprintf(stderr, "%s%s%s%s\n", lead, output_safe(&cli->arena, words.what),
                  words.help.size > 0 ? ". " : "", output_safe(&cli->arena, words.help));
}

static void print_grants(struct cli *cli, const struct rpc_grants *found)
{
    (void)fflush(stdout);
    if (found->grants.count > 0) {
        (void)fprintf(stderr, "%s has created these, and may have kept them. They still work:\n",
                      output_safe(&cli->arena, cli_argument(cli, 0)));
    }
    for (size_t i = 0; i < found->grants.count; i++) {
        print_coded(cli, "  - ", &found->grants.items[i].coded);
    }
    for (size_t i = 0; i < found->warnings.count; i++) {
        print_coded(cli, "warning: ", &found->warnings.items[i]);
    }
}

static int run_operator_add(struct cli *cli)
{
    struct rpc_operator_add add = {.name = cli_argument(cli, 0),
                                   .role = cli_argument(cli, 1),
                                   .replace = cli_has(cli, "--replace")};
    struct rpc_operator_added added = {0};
    char certificate_path[PATH_SIZE];
    char key_path[PATH_SIZE];
    if (!cli_number(cli, "--days", 0, &add.days)) {
        return CLI_EXIT_USAGE;
    }
    if (memchr(add.name.data, '/', add.name.size) != NULL ||
        !make_path(cli, ".crt", certificate_path) || !make_path(cli, ".key", key_path)) {
        return cli_usage(cli, "NAME is used in file names: it must not contain / or be too long");
    }
    /* Before the call: it ends the previous certificate, and gives the new key only once. */
    struct status status = try_new_file(key_path);
    status = failed(status) ? status : try_new_file(certificate_path);
    if (failed(status)) {
        (void)fprintf(stderr,
                      "muster: %s; nothing was changed\n"
                      "  how to fix: With --directory, name an existing folder that you can write "
                      "to and that has no files of this user.\n",
                      status.message);
        return CLI_EXIT_USAGE;
    }
    const struct rpc_grants found =
        add.replace ? find_grants(cli, add.role) : (struct rpc_grants){0};
    int exit_code = cli_call(cli, RPC_OPERATOR_ADD, &add, &added);
    if (exit_code != 0) {
        return exit_code;
    }
    exit_code = write_identity(cli, &added, certificate_path, key_path);
    print_grants(cli, &found);
    return exit_code;
}

static int show_operators(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"ROLE", "role", COLUMN_TEXT},
        {"CERTIFICATE UNTIL", "not_after_ms", COLUMN_TIME},
        {"FINGERPRINT", "fingerprint", COLUMN_SPARE},
    };
    const struct rpc_operators *operators = result;
    (void)compact;
    return output_list(cli, &rpc_operator_codec, &operators->operators.any, columns, COUNT(columns),
                       "There are no users; root on a node has full access.");
}

static int run_operator_list(struct cli *cli)
{
    struct rpc_operators operators = {0};
    return cmd_read(cli, RPC_OPERATOR_LIST, &operators, show_operators);
}

static int run_operator_remove(struct cli *cli)
{
    struct rpc_name name = {.name = cli_argument(cli, 0)};
    const struct rpc_grants found = find_grants(cli, slice_of(""));
    int exit_code = 0;
    print_grants(cli, &found);
    if (!cli_confirm(cli, &exit_code, "User %.64s will lose all access.", cli->arguments[0])) {
        return exit_code;
    }
    return cli_call(cli, RPC_OPERATOR_REMOVE, &name, NULL);
}

static int run_operator_role(struct cli *cli)
{
    const struct rpc_operator_role change = {cli_argument(cli, 0), cli_argument(cli, 1)};
    const struct rpc_grants found = find_grants(cli, change.role);
    const int exit_code = cli_call(cli, RPC_OPERATOR_ROLE, &change, NULL);
    if (exit_code == 0) {
        print_grants(cli, &found);
    }
    return exit_code;
}

static int run_operator_password(struct cli *cli)
{
    struct secret password = {0};
    int exit_code = 0;
    if (!cli_secret(cli, "--password-file", "New password", &password, &exit_code)) {
        return exit_code;
    }
    const struct rpc_operator_password params = {.name = cli_argument(cli, 0),
                                                 .password = secret_slice(&password)};
    exit_code = cli_call(cli, RPC_OPERATOR_PASSWORD, &params, NULL);
    secret_release(&password);
    return exit_code;
}

static int show_factors(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"USER", "account", COLUMN_TEXT},
        {"RECOVERY CODES", "recovery_codes", COLUMN_COUNT},
    };
    const struct rpc_factors *factors = result;
    (void)compact;
    (void)fprintf(stderr, "A second factor is required %s.\n",
                  factors->everybody ? "of everybody" : "for removing mail from mailboxes");
    return output_list(cli, &rpc_factor_codec, &factors->factors.any, columns, COUNT(columns),
                       "Nobody has one yet.");
}

static int run_factor_status(struct cli *cli)
{
    struct rpc_factors factors = {0};
    return cmd_read(cli, RPC_FACTOR_STATUS, &factors, show_factors);
}

static int run_factor_require(struct cli *cli)
{
    const struct rpc_factor_require require = {strcmp(cli->arguments[0], "everybody") == 0};
    if (!require.everybody && strcmp(cli->arguments[0], "removal") != 0) {
        return cli_usage(cli, "SCOPE must be everybody or removal");
    }
    return cli_call(cli, RPC_FACTOR_REQUIRE, &require, NULL);
}

static int run_factor_reset(struct cli *cli)
{
    const struct rpc_factor_reset reset = {cli_argument(cli, 0), cli_has(cli, "--from-directory")};
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code, "The password alone will sign %.64s in.",
                     cli->arguments[0])) {
        return exit_code;
    }
    return cli_call(cli, RPC_FACTOR_RESET, &reset, NULL);
}

const struct cli_command user_commands[] = {
    {
        .words = "user add",
        .arguments = {"NAME ROLE", 2, 2},
        .summary =
            "Create a user (role helpdesk, viewer, operator, admin or feed): NAME.crt and NAME.key",
        .example = "muster user add eve viewer --directory /root",
        .options =
            CLI_OPTIONS(CLI_OPTION("--days", "COUNT", "Lifetime in days (default 365)"),
                        CLI_OPTION("--directory", "FOLDER",
                                   "Write the files to FOLDER (default: the current one)"),
                        CLI_FLAG("--replace", "Replace a user of this name who has another role")),
        .run = run_operator_add,
    },
    {
        .words = "user list",
        .summary = "List the users",
        .example = "muster user list",
        .run = run_operator_list,
    },
    {
        .words = "user remove",
        .arguments = {"NAME", 1, 1},
        .summary = "Remove a user, end their sessions and revoke their tokens",
        .example = "muster user remove eve",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_operator_remove,
    },
    {
        .words = "user role",
        .arguments = {"NAME ROLE", 2, 2},
        .summary = "Change a user's role to helpdesk, viewer, operator or admin",
        .example = "muster user role eve operator",
        .run = run_operator_role,
    },
    {
        .words = "user password",
        .arguments = {"NAME", 1, 1},
        .secret = "a password",
        .summary = "Set a user's password for the web interface",
        .example = "muster user password eve",
        .options = CLI_OPTIONS(CLI_OPTION_PASSWORD_FILE),
        .run = run_operator_password,
    },
    {
        .words = "user factor status",
        .summary = "Show who needs a second factor, and who has one",
        .example = "muster user factor status",
        .run = run_factor_status,
    },
    {
        .words = "user factor require",
        .arguments = {"SCOPE", 1, 1},
        .summary = "Require a second factor of `everybody`, or only for the `removal` of mail",
        .example = "muster user factor require everybody",
        .run = run_factor_require,
    },
    {
        .words = "user factor reset",
        .arguments = {"NAME", 1, 1},
        .summary = "Remove a user's second factor, as root on a node",
        .example = "muster user factor reset eve",
        .options = CLI_OPTIONS(CLI_FLAG("--from-directory", "The user comes from the directory"),
                               CLI_OPTION_YES),
        .run = run_factor_reset,
    },
    {0},
};
