/*
 * `muster setup --restore`: a backup takes the place of forming or joining a cluster. It has the answers for the later steps.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backup/cmd_backup.h"
#include "backup/snapshot_proof.h"
#include "catalogue/setup.h"
#include "cli/cli_output.h"
#include "setup.h"

static struct status check_node(const struct setup *setup)
{
    return setup_has_cluster(setup)
               ? fail_as(STATUS_REFUSED, CODED_SETUP_RESTORE_IN_CLUSTER(setup->node.name))
               : OK;
}

/* The restore reads and checks all of the backup, so it is read here only if no restore follows. */
static struct status check_file(struct setup *setup, const char *path)
{
    struct backup_file file;
    struct status status = backup_file_open(path, &setup->cli->arena, &file);
    if (!failed(status)) {
        status = cli_has(setup->cli, "--check") ? backup_file_check(&file)
                                                : backup_file_find_pieces(&file);
    }
    setup->backup = file.header;
    backup_file_close(&file);
    return status;
}

static struct status check_key(struct setup *setup)
{
    struct backup_file file;
    struct status status =
        backup_file_open(cli_text(setup->cli, "--restore"), &setup->cli->arena, &file);
    if (!failed(status)) {
        status = snapshot_proof_key(&file, secret_slice(&setup->recovery_key));
    }
    backup_file_close(&file);
    return status;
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
    struct cli call = setup_begin_call(setup, "backup restore", cli_text(cli, "--restore"));
    exit_code =
        setup_end_call(&call, cmd_backup_restore(&call, secret_slice(&setup->recovery_key)));
    setup->has_restored = exit_code == 0;
    if (exit_code == 0 && cli_has(cli, "--recovery-key-file")) {
        exit_code = setup_note_key(setup, cli_text(cli, "--recovery-key-file"));
    }
    return exit_code != 0 ? exit_code : setup_result(setup, setup_await_node(setup));
}
