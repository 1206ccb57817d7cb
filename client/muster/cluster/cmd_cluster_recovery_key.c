/*
 * `muster cluster recovery-key`: the key that opens the cluster's snapshots.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/schema/recovery.h"

static struct status write_key(int fd, const char *path, struct slice key)
{
    struct status status = cmd_write_all(fd, key);
    if (!failed(status)) {
        status = cmd_write_all(fd, slice_of("\n"));
    }
    if (!failed(status) && fsync(fd) != 0) {
        status = fail_errno(errno, "sync %s", path);
    }
    return failed(status) ? status : file_sync_folder_of(path);
}

static void explain_key(struct cli *cli, const struct rpc_recovery_key *key)
{
    const unsigned long long count = key->key_count;
    (void)fprintf(stderr,
                  "The recovery key is in %s. Together with a backup it opens all of the "
                  "cluster's secrets. Store it away from the cluster and the backups, where you "
                  "can find it if every member is lost.\n",
                  cli->arguments[0]);
    if (key->id.size == 0) {
        (void)fprintf(stderr, "muster: warning: it opens only backups of cluster key %llu. %s\n",
                      (unsigned long long)key->key_epoch,
                      count == 0 ? "Save a lasting one after the upgrade."
                                 : "There are too many lasting keys: use one of those, or revoke "
                                   "them all with --replace.");
        return;
    }
    (void)fprintf(stderr, "Key %s opens every backup from now on; the cluster keeps no copy.\n",
                  output_safe(&cli->arena, key->id));
    if (cli_has(cli, "--replace")) {
        (void)fprintf(stderr, "All other keys are revoked. Keep them for their backups, and save "
                              "a new backup now.\n");
    } else if (count > 0) {
        (void)fprintf(stderr, "%llu keys are valid now; `muster cluster key` lists them.\n",
                      count + 1);
    }
}

static int fetch_key(struct cli *cli, int fd, struct rpc_recovery_key *out)
{
    const struct rpc_key_request request = {.replace = cli_has(cli, "--replace"), .pending = true};
    int exit_code = cli_call(cli, RPC_CLUSTER_RECOVERY_KEY, &request, out);
    if (exit_code != 0) {
        return exit_code;
    }
    if (request.replace && out->id.size == 0) {
        return cli_explain_status(
            cli, fail(STATUS_REFUSED, "[level] The leader runs a version that cannot revoke keys.\n"
                                      "Upgrade it first, or run `muster cluster rotate-key`."));
    }
    struct status status = write_key(fd, cli->arguments[0], out->key);
    if (failed(status)) {
        return cli_explain_status(cli, wrap(status, "no key was saved, and none revoked"));
    }
    return 0;
}

/* The file stays if this fails: the answer may be lost, and the key be the only valid one. */
static int confirm_key(struct cli *cli, const struct rpc_recovery_key *key)
{
    const struct rpc_key_saved saved = {.key = key->key, .replace = cli_has(cli, "--replace")};
    struct rpc_done done;
    const int exit_code = cli_call(cli, RPC_CLUSTER_RECOVERY_KEY_SAVED, &saved, &done);
    if (exit_code != 0) {
        (void)fprintf(stderr,
                      "Key %s is in %s, but may not be valid. Keep it and the other keys, and "
                      "repeat the command with another file. `muster cluster key` lists the valid "
                      "keys.\n",
                      output_safe(&cli->arena, key->id), cli->arguments[0]);
    }
    return exit_code;
}

/* The cluster counts on a lasting key, and revokes others, only once the key is on disk. */
static int run_recovery_key(struct cli *cli)
{
    const char *path = cli->arguments[0];
    int exit_code = 0;
    if (access(path, F_OK) == 0) {
        return cli_explain_status(cli, fail(STATUS_INVALID, "%.80s already exists", path));
    }
    if (cli_has(cli, "--replace") &&
        !cli_confirm(cli, &exit_code,
                     "No other recovery key will open backups made from now on.")) {
        return exit_code;
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return cli_explain_status(cli, fail_errno(errno, "make %s", path));
    }
    struct rpc_recovery_key key = {0};
    exit_code = fetch_key(cli, fd, &key);
    (void)close(fd);
    if (exit_code != 0) {
        (void)unlink(path);
    } else if (key.id.size > 0) {
        exit_code = confirm_key(cli, &key);
    }
    if (exit_code == 0) {
        explain_key(cli, &key);
    }
    return exit_code;
}

const struct cli_command recovery_key_commands[] = {
    {
        .words = "cluster recovery-key",
        .arguments = {"FILE", 1, 1},
        .summary =
            "Write a key for this cluster's backups to FILE; --replace revokes all other keys",
        .example = "muster cluster recovery-key /root/office.key",
        .options =
            CLI_OPTIONS(CLI_FLAG("--replace", "Revoke all other recovery keys"), CLI_OPTION_YES),
        .run = run_recovery_key,
    },
    {0},
};
