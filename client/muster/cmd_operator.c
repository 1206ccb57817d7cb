/*
 * `muster operator`, `muster cluster certificates` and `muster audit`: who may call, and who called.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "audit_text.h"
#include "base/secret.h"
#include "cli_output.h"
#include "cmd.h"
#include "protocol/rpc_level.h"

#define PATH_SIZE 4096

static struct status write_all(int fd, struct slice bytes)
{
    const char *at = bytes.data;
    size_t left = bytes.size;
    while (left > 0) {
        ssize_t count = write(fd, at, left);
        if (count < 0 && errno != EINTR) {
            return fail_errno(errno, "write");
        }
        at += count > 0 ? count : 0;
        left -= count > 0 ? (size_t)count : 0;
    }
    return fsync(fd) == 0 ? OK : fail_errno(errno, "sync");
}

/* A file that was not there before, readable by its owner only. */
static struct status write_new_file(const char *path, struct slice bytes)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return fail_errno(errno, "create %s", path);
    }
    struct status status = write_all(fd, bytes);
    (void)close(fd);
    if (failed(status)) {
        (void)unlink(path);
        return wrap(status, "%s", path);
    }
    return OK;
}

static bool make_path(const struct cli *cli, const char *end, char out[PATH_SIZE])
{
    const char *folder = cli_has(cli, CLI_DIRECTORY) ? cli->values[CLI_DIRECTORY] : ".";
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
                      "  how to fix: Create new files once the cluster is formed and no member "
                      "runs version 0.1.0.\n",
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
            "Unless the role changed, a password for the web page stays valid, even one that was\n"
            "set with the old certificate. If that was stolen: `muster user password %s`.\n",
            cli->arguments[0], cli->arguments[0]);
    }
    return 0;
}

static int run_operator_add(struct cli *cli)
{
    struct rpc_operator_add add = {.name = cli_argument(cli, 0),
                                   .role = cli_argument(cli, 1),
                                   .replace = cli_has(cli, CLI_REPLACE)};
    struct rpc_operator_added added = {0};
    char certificate_path[PATH_SIZE];
    char key_path[PATH_SIZE];
    if (!cli_number(cli, CLI_DAYS, 0, &add.days)) {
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
    int exit_code = cli_call(cli, RPC_OPERATOR_ADD, &add, &added);
    return exit_code != 0 ? exit_code : write_identity(cli, &added, certificate_path, key_path);
}

static int show_operators(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"ROLE", "role", COLUMN_TEXT},
        {"CERTIFICATE UNTIL", "not_after_ms", COLUMN_TIME},
        {"FINGERPRINT", "fingerprint", COLUMN_TEXT},
    };
    const struct rpc_operators *operators = result;
    (void)compact;
    return output_list(cli, &rpc_operator_codec, &operators->operators, columns,
                       sizeof(columns) / sizeof(columns[0]),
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
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code, "User %.64s will lose all access.", cli->arguments[0])) {
        return exit_code;
    }
    return cli_call(cli, RPC_OPERATOR_REMOVE, &name, NULL);
}

static int run_operator_password(struct cli *cli)
{
    struct secret password = {0};
    int exit_code = 0;
    if (!cli_secret(cli, CLI_PASSWORD_FILE, "New password", &password, &exit_code)) {
        return exit_code;
    }
    const struct rpc_operator_password params = {.name = cli_argument(cli, 0),
                                                 .password = secret_slice(&password)};
    exit_code = cli_call(cli, RPC_OPERATOR_PASSWORD, &params, NULL);
    secret_release(&password);
    return exit_code;
}

static int show_certificates(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"OF", "kind", COLUMN_TEXT},
        {"NAME", "name", COLUMN_TEXT},
        {"STATE", "state", COLUMN_TEXT},
        {"UNTIL", "not_after_ms", COLUMN_TIME},
        {"DAYS LEFT", "days_left", COLUMN_COUNT},
        {"SINCE", "not_before_ms", COLUMN_TIME},
        {"FINGERPRINT", "fingerprint", COLUMN_TEXT},
    };
    const struct rpc_certificates *view = result;
    (void)compact;
    return output_list(cli, &rpc_certificate_codec, &view->certificates, columns,
                       sizeof(columns) / sizeof(columns[0]), "There are no certificates.");
}

static int run_cluster_certificates(struct cli *cli)
{
    struct rpc_certificates view = {0};
    return cmd_read(cli, RPC_CLUSTER_CERTIFICATES, &view, show_certificates);
}

/* ---- audit ---- */

#define AUDIT_LIMIT_DEFAULT 100

/* The node looks at so many lines at a time; a page of few that fit may take several. */
static int read_audit(struct cli *cli, struct rpc_audit_query *query, struct rpc_audit *out)
{
    struct rpc_audit_line *rows = arena_try_alloc(&cli->arena, query->limit, sizeof(*rows));
    size_t count = 0;
    if (rows == NULL) {
        return cli_explain_status(cli, fail(STATUS_NO_MEMORY, "read the audit log"));
    }
    do {
        struct rpc_audit page = {0};
        int exit_code = cli_call(cli, RPC_AUDIT_LIST, query, &page);
        if (exit_code != 0) {
            return exit_code;
        }
        size_t taken = page.lines.count < query->limit ? page.lines.count : (size_t)query->limit;
        if (taken > 0) { /* An empty list has no items. */
            memcpy(&rows[count], page.lines.items, taken * sizeof(*rows));
        }
        count += taken;
        query->limit -= taken;
        query->after = query->newest_first ? 0 : page.next;
        query->before = query->newest_first ? page.next : 0;
        out->next = page.next;
        out->freshness = page.freshness;
    } while (query->limit > 0 && out->next != 0);
    out->lines = (struct codec_list){.items = rows, .count = count};
    return 0;
}

static bool asks_old_node(struct cli *cli)
{
    struct connection_error error;
    struct rpc_version node = {0};
    return cli->connect.address != NULL &&
           !failed(cli_try(cli, RPC_NODE_VERSION, &(struct rpc_empty){0}, &node, &error)) &&
           failed(rpc_check_level_2(&node));
}

/* CSV has command and target as they are stored; the screen has a sentence for the target. */
static int show_audit(struct cli *cli, struct codec_list *lines)
{
    static const struct column screen[] = {
        {"SEQUENCE", "sequence", COLUMN_TEXT}, {"TIME", "at_ms", COLUMN_TIME},
        {"WHO", "actor", COLUMN_TEXT},         {"ORIGIN", "origin", COLUMN_TEXT},
        {"COMMAND", "command", COLUMN_TEXT},   {"ACTION", "target", COLUMN_TEXT},
        {"OUTCOME", "outcome", COLUMN_TEXT},   {"COMMENT", "comment", COLUMN_TEXT},
    };
    static const struct column csv[] = {
        {"SEQUENCE", "sequence", COLUMN_TEXT}, {"TIME", "at_ms", COLUMN_TIME},
        {"WHO", "actor", COLUMN_TEXT},         {"ORIGIN", "origin", COLUMN_TEXT},
        {"WHAT", "command", COLUMN_TEXT},      {"TARGET", "target", COLUMN_TEXT},
        {"OUTCOME", "outcome", COLUMN_TEXT},   {"COMMENT", "comment", COLUMN_TEXT},
    };
    _Static_assert(sizeof screen == sizeof csv, "both have as many columns");
    struct rpc_audit_line *rows = lines->items;
    for (size_t i = 0; i < lines->count && !cli->csv; i++) {
        rows[i].target =
            audit_sentence(&cli->arena, rows[i].command, rows[i].target, rows[i].outcome);
        rows[i].outcome = audit_outcome(&cli->arena, rows[i].outcome);
    }
    return output_list(cli, &rpc_audit_line_codec, lines, cli->csv ? csv : screen,
                       sizeof csv / sizeof csv[0], "No matching entries in the audit log.");
}

static int run_audit_list(struct cli *cli)
{
    /* Programs read JSON on from where they were; a person wants to know what happened last. */
    struct rpc_audit_query query = {
        .actor = cli_value(cli, CLI_ACTOR),
        .method = cli_value(cli, CLI_METHOD),
        .newest_first = cli_has(cli, CLI_BEFORE) || (!cli->json && !cli_has(cli, CLI_AFTER)),
    };
    struct rpc_audit audit = {0};
    if (!cli_number(cli, CLI_AFTER, 0, &query.after) ||
        !cli_number(cli, CLI_BEFORE, 0, &query.before) ||
        !cli_number(cli, CLI_LIMIT, AUDIT_LIMIT_DEFAULT, &query.limit) ||
        !cli_time_ms(cli, CLI_SINCE, &query.since_ms) ||
        !cli_time_ms(cli, CLI_UNTIL, &query.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    if (query.limit == 0 || query.limit > RPC_LIST_MAX) {
        return cli_usage(cli, "--limit must be 1 to %d", RPC_LIST_MAX);
    }
    if (query.newest_first && !cli_has(cli, CLI_BEFORE) && asks_old_node(cli)) {
        (void)fprintf(stderr, "the node runs version 0.1.0: the oldest entries come first\n");
        query.newest_first = false;
    }
    int exit_code = read_audit(cli, &query, &audit);
    if (exit_code != 0 || output_json(cli, &rpc_audit_codec, &audit, &exit_code)) {
        return exit_code;
    }
    exit_code = show_audit(cli, &audit.lines);
    if (audit.next != 0) {
        (void)fprintf(stderr, "More results: --%s %llu\n", query.newest_first ? "before" : "after",
                      (unsigned long long)audit.next);
    }
    return exit_code;
}

static int run_audit_verify(struct cli *cli)
{
    struct rpc_empty empty = {0};
    struct rpc_audit_verified verified = {0};
    char lines[OUTPUT_TEXT_SIZE];
    int exit_code = cli_call(cli, RPC_AUDIT_VERIFY, &empty, &verified);
    if (exit_code == 0 && !output_json(cli, &rpc_audit_verified_codec, &verified, &exit_code)) {
        (void)printf("%s entries, %s%s%s\n", output_count(verified.lines, lines),
                     verified.good ? "the chain is intact" : "THE CHAIN IS BROKEN: ",
                     verified.good ? "" : output_safe(&cli->arena, verified.error),
                     verified.good ? "" : "; the audit log was tampered with or is damaged");
        if (verified.trimmed > 0) {
            (void)printf(
                "%s earlier entries were deleted (audit_trim); the chain continues from %s\n",
                output_count(verified.trimmed, lines), output_safe(&cli->arena, verified.anchor));
        }
    }
    return exit_code == 0 && !verified.good ? CLI_EXIT_ERROR : exit_code;
}

const struct cli_command certificate_commands[] = {
    {"cluster certificates", NULL, 0, 0, 0, NULL, "List all certificates and their expiry",
     run_cluster_certificates},
    {0},
};

const struct cli_command operator_commands[] = {
    {"user add", "NAME ROLE", 2, 2,
     CLI_TAKES(CLI_DAYS) | CLI_TAKES(CLI_DIRECTORY) | CLI_TAKES(CLI_REPLACE), NULL,
     "Create a user (role helpdesk, viewer, operator, admin or feed): NAME.crt and NAME.key",
     run_operator_add},
    {"user list", NULL, 0, 0, 0, NULL, "List the users", run_operator_list},
    {"user remove", "NAME", 1, 1, CLI_TAKES(CLI_YES), NULL,
     "Remove a user and close their connections", run_operator_remove},
    {"user password", "NAME", 1, 1, CLI_TAKES(CLI_PASSWORD_FILE), "a password",
     "Set a user's password for the web page", run_operator_password},
    {"audit list", NULL, 0, 0,
     CLI_TAKES(CLI_AFTER) | CLI_TAKES(CLI_LIMIT) | CLI_TAKES(CLI_BEFORE) | CLI_TAKES(CLI_SINCE) |
         CLI_TAKES(CLI_UNTIL) | CLI_TAKES(CLI_ACTOR) | CLI_TAKES(CLI_METHOD),
     NULL, "Show the audit log, newest first (oldest first with --after and in JSON)",
     run_audit_list},
    {"audit verify", NULL, 0, 0, 0, NULL,
     "Check that no entry of the audit log was changed or removed", run_audit_verify},
    {0},
};
