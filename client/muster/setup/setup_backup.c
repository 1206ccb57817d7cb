/*
 * The step of `muster setup` for the nightly backup and its copy on another machine.
 *
 * Setup runs both services once, which shows today whether they will work at night.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/cmd_backup_copy.h"
#include "backup/night_folder.h"
#include "backup/sftp_login.h"
#include "backup/snapshot_folder.h"
#include "catalogue/setup.h"
#include "cli/cli_output.h"
#include "setup.h"
#include "setup_file.h"
#include "setup_unit.h"

const char *setup_compose_copy(struct setup *setup, const struct rpc_setup *answers)
{
    if (answers->copy_to.size == 0 || slice_equal(answers->copy_to, slice_of(SETUP_OFF))) {
        return NULL;
    }
    return setup_text(setup, "COPY_TO=%.*s\n", SLICE_ARG(answers->copy_to));
}

static const char *find_value(struct setup *setup, const char *path, const char *name)
{
    struct setup_file file;
    return failed(setup_file_read(setup, path, &file)) ? NULL
                                                       : setup_file_value(setup, file.text, name);
}

static const char *find_folder(struct setup *setup)
{
    const char *folder = find_value(setup, SETUP_FOLDER "/snapshot.conf", "FOLDER");
    return folder != NULL ? folder : "/var/backups/muster";
}

/* Where backups were saved before, scripts may expect whole files. */
static struct status choose_form(struct setup *setup, const struct setup_unit *timer)
{
    char newest[PATH_MAX];
    const char *folder = find_folder(setup);
    if (night_folder_is_incremental(folder) || setup_unit_is_enabled(setup, timer) ||
        !failed_as(snapshot_folder_newest(folder, newest), CODE_BACKUP_FOLDER_EMPTY) ||
        !setup_will(setup, "keep incremental backups in %s", folder)) {
        return OK;
    }
    return night_folder_make_incremental(folder);
}

/* Whether a copy has succeeded since the destination was set. */
static bool has_copied(struct setup *setup)
{
    const char *mark = setup_text(setup, "%s/" SNAPSHOT_COPIED_NAME, find_folder(setup));
    struct stat set;
    struct stat copied;
    return stat(SETUP_COPY_PATH, &set) == 0 && stat(mark, &copied) == 0 &&
           (copied.st_mtime == set.st_mtime ? copied.st_mtim.tv_nsec > set.st_mtim.tv_nsec
                                            : copied.st_mtime > set.st_mtime);
}

/* After a restore or recovery, the last backup may lie on a host that is gone. */
static bool lacks_backup(const struct rpc_cluster_status *status)
{
    return status->backup.saved_at_ms <= status->recovered_at_ms;
}

/* `*destination` is set if a copy is to be tried. */
static int configure_copy(struct setup *setup, const char **destination)
{
    struct rpc_setup wanted;
    int exit_code = setup_shared(setup, &wanted);
    if (exit_code != 0) {
        return exit_code;
    }
    const size_t count_before = setup->change_count;
    const struct setup_unit unit = {.name = SETUP_COPY_UNIT,
                                    .path = SETUP_COPY_PATH,
                                    .text = setup_compose_copy(setup, &wanted),
                                    .former = setup->cluster.stored.copy_to,
                                    .is_asked = cli_has(setup->cli, "--copy-to")};
    exit_code = setup_unit_configure(setup, &unit);
    if (setup->change_count > count_before) {
        *destination = unit.text != NULL ? wanted.copy_to.data : NULL;
        /* A failure with the former destination no longer counts. */
        if (!setup->is_plan) {
            (void)unlink(SETUP_COPY_FAILED_PATH);
        }
    } else if (!has_copied(setup) || access(SETUP_COPY_FAILED_PATH, F_OK) == 0 ||
               !failed(setup_unit_control(setup, "is-failed", SETUP_COPY_UNIT))) {
        *destination = find_value(setup, SETUP_COPY_PATH, "COPY_TO");
    }
    return exit_code;
}

/* The destination cannot know a new host's key yet, so a failure does not stop setup. */
static void copy_backup(struct setup *setup, const char *destination)
{
    if (failed(setup_unit_control(setup, "start", SETUP_COPY_UNIT))) {
        setup->failed_copy = destination;
        return;
    }
    (void)printf("The backup is copied.\n");
    /* The closing check would otherwise warn of the attempt before this one. */
    (void)setup_run(setup, "node report", NULL);
}

int setup_backup(struct setup *setup)
{
    const char *destination = NULL;
    const struct setup_unit timer = {.name = SETUP_BACKUP_UNIT};
    int exit_code = setup_result(setup, choose_form(setup, &timer));
    if (exit_code == 0) {
        exit_code = setup_unit_provide(setup, &timer);
    }
    if (exit_code == 0) {
        exit_code = configure_copy(setup, &destination);
    }
    if (exit_code == 0 &&
        (destination != NULL || setup->has_restored || lacks_backup(&setup->cluster.status)) &&
        setup_will(setup, "save a backup")) {
        exit_code = setup_result(setup, setup_unit_control(setup, "start", "muster-snapshot"));
    }
    if (exit_code == 0 && destination != NULL && setup_will(setup, "copy it to %s", destination)) {
        copy_backup(setup, destination);
    }
    return exit_code;
}

void setup_explain_failed_copy(struct setup *setup)
{
    struct setup_file key;
    (void)printf("\nThe backup is NOT yet copied to %s (`journalctl -u " SETUP_COPY_UNIT
                 "` says why).\n",
                 setup->failed_copy);
    if (!failed(setup_file_read(setup, SFTP_KEYS "/key.pub", &key)) &&
        key.origin != SETUP_MISSING) {
        (void)printf(
            "The folder must exist, and that account's authorized keys need this line:\n"
            "  restrict,command=\"internal-sftp\" %s\n"
            "The line alone does not confine the key to the folder. For that, the account\n"
            "needs a ChrootDirectory, as the guide \"Back up and restore\" shows.\n",
            output_safe(&setup->cli->arena, (struct slice){key.text, strcspn(key.text, "\n")}));
    }
    (void)printf("Then run `muster setup` again.\n");
}
