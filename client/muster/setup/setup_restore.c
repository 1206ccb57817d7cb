/*
 * `muster setup --restore`: a backup takes the place of forming or joining a cluster. It has the answers for the later steps.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "catalogue/setup.h"
#include "cli/cli_output.h"
#include "cluster/cmd_snapshot.h"
#include "setup.h"

static struct status check_node(const struct setup *setup)
{
    return setup_has_cluster(setup)
               ? fail_as(STATUS_REFUSED, CODED_SETUP_RESTORE_IN_CLUSTER(setup->node.name))
               : OK;
}

static struct status check_file(struct setup *setup, const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return fail_errno(errno, "open %s", path);
    }
    const struct status status = snapshot_check(fd, &setup->cli->arena, &setup->backup);
    (void)close(fd);
    return failed(status) ? wrap(status, "%s", path) : OK;
}

/* A small /var/tmp must not prevent the restore, which checks everything again. */
static struct status check_key(struct setup *setup)
{
    const struct status status =
        cmd_snapshot_verify(setup->cli, cli_text(setup->cli, "--restore"),
                            secret_slice(&setup->recovery_key), &(struct rpc_resumed){0});
    return status.code == STATUS_FULL ? OK : status;
}

int setup_open_backup(struct setup *setup)
{
    const char *path = cli_text(setup->cli, "--restore");
    if (path == NULL) {
        return 0;
    }
    struct status status = check_node(setup);
    if (!failed(status)) {
        status = check_file(setup, path);
    }
    if (failed(status)) {
        return setup_result(setup, status);
    }
    return setup_ask_secret(setup, "--recovery-key-file", "Recovery key (the text in its file)",
                            &setup->recovery_key, check_key);
}

int setup_restore(struct setup *setup)
{
    char at[OUTPUT_TEXT_SIZE];
    struct cli *cli = setup->cli;
    int exit_code = setup_result(setup, check_node(setup));
    if (exit_code != 0 ||
        !setup_will(
            setup,
            "restore %s from the backup that %s saved at %s.\n"
            "    Anything newer is lost. The old members must stay off until they join again.",
            setup->backup.cluster.size > 0 ? output_safe(&cli->arena, setup->backup.cluster)
                                           : "a standalone node",
            output_safe(&cli->arena, setup->backup.node),
            output_time(setup->backup.taken_at_ms, at))) {
        return exit_code;
    }
    struct cli call = setup_begin_call(setup, "snapshot restore", cli_text(cli, "--restore"));
    exit_code =
        setup_end_call(&call, cmd_snapshot_restore(&call, secret_slice(&setup->recovery_key)));
    setup->has_restored = exit_code == 0;
    if (exit_code == 0 && cli_has(cli, "--recovery-key-file")) {
        exit_code = setup_note_key(setup, cli_text(cli, "--recovery-key-file"));
    }
    return exit_code != 0 ? exit_code : setup_result(setup, setup_await_node(setup));
}
