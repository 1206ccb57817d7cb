/*
 * `muster backup copy`: takes the newest snapshot of a folder to another machine, by SFTP.
 * `muster backup copied` records that other software has done so.
 *
 * A copy is named after its cluster, lineage, node and weekday, such as hq-bd79c0de-1-mx1-mon.snapshot. Two restores can
 * have the same lineage, so the time of the restore follows it in hex digits: hq-bd79c0de-2.1a2f09c81d4-mx1-mon.snapshot.
 * So the destination holds a week of each host, and a new or restored cluster replaces no older copy. The file gets that
 * name only when it has been read back, and in an incremental folder only after its packs (night_copy.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_backup_copy.h"

#include <dirent.h>
#include <fnmatch.h>
#include <regex.h>
#include <stdio.h>
#include <sys/stat.h>

#include "backup_file.h"
#include "base/file.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/setup.h"
#include "cli/cmd.h"
#include "kept_backups.h"
#include "night_copy.h"
#include "protocol/methods.h"
#include "protocol/schema/recovery.h"
#include "snapshot_folder.h"

#define DESTINATION                                                                                \
    "^[A-Za-z0-9_][A-Za-z0-9._-]*@([A-Za-z0-9][A-Za-z0-9._-]*|\\[[0-9A-Fa-f:]+]):[A-Za-z0-9._/"    \
    "][A-Za-z0-9._/-]*$"
#define PLAIN "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define STEM_SIZE 200
#define NAME_SIZE (STEM_SIZE + 32)
#define MARK_SIZE ((size_t)2 * PATH_MAX)

bool snapshot_copy_is_destination(const char *text)
{
    regex_t compiled;
    if (strlen(text) > RPC_BACKUP_PLACE_SIZE_MAX ||
        regcomp(&compiled, DESTINATION, REG_EXTENDED | REG_NOSUB) != 0) {
        return false;
    }
    const bool matches = regexec(&compiled, text, 0, NULL, 0) == 0;
    regfree(&compiled);
    return matches;
}

/* Without the weekday. */
static void name_copy(const struct snapshot_header *header, char out[STEM_SIZE])
{
    const struct slice cluster = header->cluster.size > 0 ? header->cluster : slice_of("muster");
    char restore[sizeof ".0123456789abcdef"] = "";
    if (header->restored_at_ms != 0) {
        (void)snprintf(restore, sizeof restore, ".%llx",
                       (unsigned long long)header->restored_at_ms);
    }
    (void)snprintf(out, STEM_SIZE, "%.*s-%.*s-%llu%s-%.*s", SLICE_ARG(cluster),
                   SLICE_ARG(slice_cut(header->cluster_id, 8)), (unsigned long long)header->lineage,
                   restore, SLICE_ARG(header->node));
    for (char *at = out; *at != '\0'; at++) {
        if (strchr(at == out ? PLAIN : PLAIN ".-", *at) == NULL) {
            *at = '_';
        }
    }
}

/* A damaged backup must not replace a good copy. Of a night, the packs that travel are checked on their way. */
static struct night_copy_outcome send_backup(struct backup_file *file, const char *folder,
                                             const char *destination)
{
    /* 1 January 1970 was a Thursday. */
    static const char *const days[] = {"thu", "fri", "sat", "sun", "mon", "tue", "wed"};
    char stem[STEM_SIZE];
    char name[NAME_SIZE];
    name_copy(&file->header, stem);
    (void)snprintf(name, sizeof name, "%s-%s.snapshot", stem,
                   days[file->header.taken_at_ms / DAY_MS % 7]);
    const struct status status =
        backup_file_is_night(file) ? backup_file_find_pieces(file) : backup_file_check(file);
    if (failed(status)) {
        return (struct night_copy_outcome){.sent = status};
    }
    return night_copy_run(&(struct night_copy){destination, folder, file, name, stem});
}

/* snapshot_folder_newest() passes over backups that are dated in the future, but their folder is not empty. */
static struct status find_newest(const char *folder, char out[PATH_MAX])
{
    const struct status status = snapshot_folder_newest(folder, out);
    DIR *listing = failed_as(status, CODE_BACKUP_FOLDER_EMPTY) ? opendir(folder) : NULL;
    bool has_backup = false;
    if (listing == NULL) {
        return status;
    }
    for (const struct dirent *one = readdir(listing); one != NULL; one = readdir(listing)) {
        has_backup |= fnmatch("muster-[0-9]*T*Z.snapshot", one->d_name, 0) == 0;
    }
    (void)closedir(listing);
    return has_backup ? fail_as(STATUS_IO, CODED_BACKUP_FOLDER_AHEAD(folder)) : status;
}

static struct status check_file(const char *path, struct arena *arena, struct snapshot_header *out)
{
    struct backup_file file;
    struct status status = backup_file_open(path, arena, &file);
    if (!failed(status)) {
        status = backup_file_check(&file);
    }
    *out = file.header;
    backup_file_close(&file);
    return status;
}

static int record_copy(struct cli *cli, const struct snapshot_header *header, const char *place)
{
    const struct rpc_snapshot_copied copied = {header->cluster_id, header->taken_at_ms,
                                               slice_of(place)};
    return cli_call(cli, RPC_SNAPSHOT_COPIED, &copied, NULL);
}

static bool is_marked(const char *mark_path, const char *mark)
{
    struct buffer text = {0};
    const bool is_same =
        !failed(file_read(mark_path, MARK_SIZE, &text)) && slice_is(buffer_slice(&text), mark);
    buffer_release(&text);
    return is_same;
}

/* Explain a failure. The exit code is that of the first. */
static int add_failure(const struct cli *cli, int exit_code, struct status status)
{
    const int added = failed(status) ? cli_explain_status(cli, status) : 0;
    return exit_code != 0 ? exit_code : added;
}

static int run_snapshot_copy(struct cli *cli)
{
    const char *folder = cli->arguments[0];
    const char *destination = cli->arguments[1];
    char path[PATH_MAX] = "";
    char mark_path[PATH_MAX];
    char mark[MARK_SIZE];
    struct backup_file file = {0};
    if (!snapshot_copy_is_destination(destination)) {
        return cli_usage(cli, "give the destination as USER@HOST:FOLDER");
    }
    struct night_copy_outcome outcome = {.sent = find_newest(folder, path)};
    (void)snprintf(mark_path, sizeof mark_path, "%s/" SNAPSHOT_COPIED_NAME, folder);
    (void)snprintf(mark, sizeof mark, "%s %s", destination, path);
    if (cli_has(cli, "--if-new") &&
        (failed_as(outcome.sent, CODE_BACKUP_FOLDER_EMPTY) || is_marked(mark_path, mark))) {
        return 0;
    }
    if (!failed(outcome.sent)) {
        outcome.sent = backup_file_open(path, &cli->arena, &file);
    }
    if (!failed(outcome.sent)) {
        outcome = send_backup(&file, folder, destination);
    }
    backup_file_close(&file);
    int exit_code = failed(outcome.sent) ? cli_explain_status(cli, outcome.sent)
                                         : record_copy(cli, &file.header, destination);
    if (exit_code == 0) {
        const struct file_options options = {.is_ordinary = true};
        exit_code = add_failure(cli, 0, file_replace(mark_path, slice_of(mark), &options));
    }
    kept_backups_report(cli, folder);
    exit_code = add_failure(cli, exit_code, outcome.mended);
    return add_failure(cli, exit_code, outcome.pruned);
}

static int run_snapshot_copied(struct cli *cli)
{
    char newest[PATH_MAX];
    struct stat facts;
    struct snapshot_header header = {0};
    struct status status = OK;
    const char *path = cli->arguments[0];
    if (cli_value(cli, "--to").size == 0) {
        return cli_usage(cli, "say with --to where the copy is");
    }
    if (stat(path, &facts) == 0 && S_ISDIR(facts.st_mode)) {
        status = snapshot_folder_newest(path, newest);
        path = newest;
    }
    if (!failed(status)) {
        status = check_file(path, &cli->arena, &header);
    }
    return failed(status) ? cli_explain_status(cli, status)
                          : record_copy(cli, &header, cli_text(cli, "--to"));
}

const struct cli_command backup_copy_commands[] = {
    {
        .words = "backup copy",
        .arguments = {"FOLDER DESTINATION", 2, 2},
        .summary = "Copy the newest backup in FOLDER off this host by SFTP",
        .example = "muster backup copy /var/backups/muster backup@vault:/srv/muster",
        .options =
            CLI_OPTIONS(CLI_FLAG("--if-new", "Do nothing if that backup was copied there already")),
        .run = run_snapshot_copy,
    },
    {
        .words = "backup copied",
        .arguments = {"FILE|FOLDER", 1, 1},
        .summary = "Record that your backup software has copied a backup off this host",
        .example = "muster backup copied /var/backups/muster --to tape",
        .options =
            CLI_OPTIONS(CLI_OPTION("--to", "NAME", "Where the copy is, for `muster status`")),
        .run = run_snapshot_copied,
    },
    {0},
};
