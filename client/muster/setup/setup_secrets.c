/*
 * The steps of `muster setup` that keep two secrets away from what they open: the root secret from the data folder, and
 * the recovery key from the host that has the backups.
 *
 * At a terminal, the recovery key is shown, and counts only when the administrator has entered it again. Without one,
 * the output may be logged, so the key goes into a file for the caller to fetch. The next setup at a terminal shows and
 * deletes a key that still lies in the default place.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/random.h"
#include "catalogue/setup.h"
#include "cli/cli_output.h"
#include "protocol/methods.h"
#include "protocol/schema/recovery.h"
#include "setup.h"
#include "setup_file.h"
#include "setup_unit.h"

#define CREDENTIAL_FOLDER "/etc/credstore"
#define CREDENTIAL_PATH CREDENTIAL_FOLDER "/muster-root-secret"
#define ENCRYPTED_PATH CREDENTIAL_FOLDER ".encrypted/muster-root-secret"
#define OWN_SECRET_PATH "/var/lib/muster/root.secret"
#define ROOT_SECRET_SIZE 32

#define KEY_PATH_DEFAULT "/root/muster-recovery.key"
#define KEY_NOTE_PATH SETUP_FOLDER "/recovery-key.path"

/* ---- The root secret ---- */

/* A node that has data and no file of its own gets its secret from a place that somebody has chosen. */
static bool lacks_credential(struct setup *setup, const char *config)
{
    return access(CREDENTIAL_PATH, F_OK) != 0 && access(ENCRYPTED_PATH, F_OK) != 0 &&
           setup_file_value(setup, config, "root_secret_file") == NULL &&
           setup_file_value(setup, config, "data_directory") == NULL &&
           (!setup_has_data() || access(OWN_SECRET_PATH, F_OK) == 0);
}

/* The node's own, or a new one. The file is the user muster's, so a link is not followed. */
static struct status choose_root_secret(uint8_t bytes[ROOT_SECRET_SIZE])
{
    const int fd = open(OWN_SECRET_PATH, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        const int error = errno;
        random_bytes(bytes, ROOT_SECRET_SIZE);
        return error == ENOENT && !setup_has_data() ? OK : fail_errno(error, OWN_SECRET_PATH);
    }
    const ssize_t size = read(fd, bytes, ROOT_SECRET_SIZE);
    (void)close(fd);
    return size == ROOT_SECRET_SIZE ? OK : fail_errno(EIO, "read " OWN_SECRET_PATH);
}

struct status setup_write_root_secret(struct setup *setup, const char *config, bool *is_changed)
{
    if (!lacks_credential(setup, config)) {
        return OK;
    }
    *is_changed = true;
    if (!setup_will(setup, "keep the root secret in " CREDENTIAL_PATH)) {
        return OK;
    }
    uint8_t bytes[ROOT_SECRET_SIZE];
    struct status status = setup_unit_control(setup, "stop", "musterd");
    if (!failed(status)) {
        status = choose_root_secret(bytes);
    }
    if (!failed(status)) {
        status = file_make_folder(CREDENTIAL_FOLDER);
    }
    if (!failed(status)) {
        status = file_write(CREDENTIAL_PATH, (struct slice){bytes, sizeof bytes});
    }
    secret_wipe(bytes, sizeof bytes);
    return failed(status) ? status : file_sync_folder_of(CREDENTIAL_FOLDER);
}

/* ---- The recovery key ---- */

int setup_note_key(struct setup *setup, const char *path)
{
    char whole[PATH_MAX];
    struct stat facts;
    if (realpath(path, whole) == NULL || stat(whole, &facts) != 0 || !S_ISREG(facts.st_mode)) {
        return 0;
    }
    return setup_result(
        setup, setup_file_write(setup, KEY_NOTE_PATH, "muster", setup_text(setup, "%s\n", whole)));
}

const char *setup_find_key(struct setup *setup)
{
    struct setup_file note;
    if (failed(setup_file_read(setup, KEY_NOTE_PATH, &note))) {
        return NULL;
    }
    const char *path = setup_text(setup, "%.*s", (int)strcspn(note.text, "\n"), note.text);
    return access(path, F_OK) == 0 ? path : NULL;
}

static bool is_attended(const struct setup *setup)
{
    return isatty(STDIN_FILENO) != 0 && isatty(STDERR_FILENO) != 0 &&
           !cli_has(setup->cli, "--yes") && !cli_has(setup->cli, "--recovery-key") &&
           !cli_has(setup->cli, "--restore");
}

static struct status check_entered_key(struct setup *setup)
{
    return secret_equal(secret_slice(&setup->recovery_key), setup->shown_key)
               ? OK
               : fail_as(STATUS_INVALID, CODED_SETUP_KEY_DIFFERS());
}

/* The exit code. */
static int show_key(struct setup *setup, struct slice key)
{
    (void)fflush(stdout);
    (void)fprintf(stderr,
                  "\nThis is the recovery key. Nobody can restore a backup without it, and no host "
                  "keeps it.\nPut it into your password manager or a safe now:\n\n    %s\n\n",
                  output_safe(&setup->cli->arena, key));
    setup->shown_key = key;
    return setup_ask_secret(setup, "--recovery-key-file", "Enter the key from there",
                            &setup->recovery_key, check_entered_key);
}

static int create_key_at_terminal(struct setup *setup)
{
    struct rpc_recovery_key key = {0};
    int exit_code = cli_call(setup->cli, RPC_CLUSTER_RECOVERY_KEY,
                             &(struct rpc_key_request){.pending = true}, &key);
    if (exit_code == 0) {
        exit_code = show_key(setup, key.key);
    }
    if (exit_code != 0) {
        return exit_code;
    }
    return cli_call(setup->cli, RPC_CLUSTER_RECOVERY_KEY_SAVED,
                    &(struct rpc_key_saved){.key = key.key}, &(struct rpc_done){0});
}

static int create_key_in_file(struct setup *setup, const char *first)
{
    /* A file that is there may be another cluster's key, or one that an interruption left invalid. */
    const char *path = first;
    struct stat facts;
    for (unsigned number = 2; lstat(path, &facts) == 0; number++) {
        path = setup_text(setup, "%s.%u", first, number);
    }
    if (!setup_will(setup, "write the recovery key to %s", path)) {
        return 0;
    }
    const int exit_code = setup_run(setup, "cluster recovery-key", path);
    return exit_code != 0 ? exit_code : setup_note_key(setup, path);
}

/* A place that somebody has named, such as a memory stick, may be where the key belongs. */
static int take_key_off_host(struct setup *setup)
{
    const char *path = is_attended(setup) ? setup_find_key(setup) : NULL;
    if (path == NULL || strncmp(path, KEY_PATH_DEFAULT, strlen(KEY_PATH_DEFAULT)) != 0 ||
        !setup_will(setup, "show the recovery key for you to store, and then delete %s", path)) {
        return 0;
    }
    struct setup_file file;
    int exit_code = setup_result(setup, setup_file_read(setup, path, &file));
    if (exit_code == 0) {
        exit_code = show_key(setup, (struct slice){file.text, strcspn(file.text, "\n")});
    }
    if (exit_code == 0 && unlink(path) != 0) {
        return setup_result(setup, fail_errno(errno, "remove %s", path));
    }
    /* The closing check would otherwise still warn of the file. */
    return exit_code != 0 ? exit_code : setup_run(setup, "node report", NULL);
}

int setup_recovery_key(struct setup *setup)
{
    const char *named = cli_text(setup->cli, "--recovery-key");
    if (slice_equal(setup->cluster.status.backup.key, slice_of(SAVED_KEY_LASTING)) ||
        (named == NULL && setup->token.size > 0)) {
        if (named != NULL && (setup->is_plan || setup->is_blind)) {
            (void)fprintf(stderr,
                          "note: setup writes only a cluster's first lasting key, so none to %s.\n"
                          "For another, run `muster cluster recovery-key FILE`.\n",
                          named);
        }
        return take_key_off_host(setup);
    }
    if (!is_attended(setup)) {
        return create_key_in_file(setup, named != NULL ? named : KEY_PATH_DEFAULT);
    }
    return setup_will(setup, "show the recovery key once, for you to store")
               ? create_key_at_terminal(setup)
               : 0;
}
