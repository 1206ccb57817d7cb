/*
 * `muster snapshot copy`: takes the newest snapshot of a folder to another machine, with OpenSSH's sftp.
 * `muster snapshot copied` records that other software has done so.
 *
 * A copy is named after its cluster, lineage, node and weekday, such as hq-bd79c0de-1-mx1-mon.snapshot. So the destination
 * holds a week of each host although nothing is ever pruned there, and a new or restored cluster replaces no older copy.
 * The file gets that name only when it is complete.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_snapshot_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <regex.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup_file.h"
#include "base/file.h"
#include "base/program.h"
#include "base/text.h"
#include "catalogue/setup.h"
#include "cli/cmd.h"
#include "protocol/recovery.h"
#include "snapshot_folder.h"

#define DESTINATION                                                                                \
    "^[A-Za-z0-9_][A-Za-z0-9._-]*@([A-Za-z0-9][A-Za-z0-9._-]*|\\[[0-9A-Fa-f:]+]):[A-Za-z0-9._/"    \
    "][A-Za-z0-9._/-]*$"
#define PLAIN "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define NAME_SIZE 200
#define MARK_SIZE ((size_t)2 * PATH_MAX)
#define DAY_MS UINT64_C(86400000)

static const char key_path[] = SNAPSHOT_COPY_KEYS "/key";
#define KNOWN_HOSTS SNAPSHOT_COPY_KEYS "/known_hosts"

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

/* The program explains its failure itself, on stderr. */
static struct status run_program(const char *const argv[], struct slice input,
                                 const char *destination)
{
    const struct program program = {.argv = argv, .input = input, .output = STDERR_FILENO};
    int exit_code = 0;
    const struct status status = program_run(&program, &exit_code);
    if (failed(status)) {
        return wrap(status, "use the package openssh-client");
    }
    return exit_code == 0 ? OK : fail_as(STATUS_IO, CODED_BACKUP_COPY_FAILED(destination));
}

/* What root creates must serve the nightly copy, which runs as the folder's owner. That user could plant links. */
static struct status hand_over(const char *path)
{
    struct stat folder;
    struct stat file;
    const int fd = open(path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno == ELOOP ? OK : fail_errno(errno, "open %s", path);
    }
    const bool is_done = stat(SNAPSHOT_COPY_KEYS, &folder) == 0 && fstat(fd, &file) == 0 &&
                         (file.st_nlink != 1 || fchown(fd, folder.st_uid, folder.st_gid) == 0);
    const struct status status = is_done ? OK : fail_errno(errno, "change the owner of %s", path);
    (void)close(fd);
    return status;
}

static struct status provide_key(const char *destination)
{
    const char *const argv[] = {"ssh-keygen", "-q", "-t",     "ed25519", "-N",
                                "",           "-f", key_path, NULL};
    const char *const files[] = {key_path, SNAPSHOT_COPY_KEYS "/key.pub", KNOWN_HOSTS};
    struct status status =
        access(key_path, F_OK) == 0 ? OK : run_program(argv, slice_of(""), destination);
    for (size_t i = 0; geteuid() == 0 && !failed(status) && i < sizeof files / sizeof files[0];
         i++) {
        status = hand_over(files[i]);
    }
    return status;
}

/* Without the weekday. */
static void name_copy(const struct snapshot_header *header, char out[NAME_SIZE])
{
    const struct slice cluster = header->cluster.size > 0 ? header->cluster : slice_of("muster");
    (void)snprintf(out, NAME_SIZE, "%.*s-%.*s-%llu-%.*s", SLICE_ARG(cluster),
                   SLICE_ARG(slice_cut(header->cluster_id, 8)), (unsigned long long)header->lineage,
                   SLICE_ARG(header->node));
    for (char *at = out; *at != '\0'; at++) {
        if (strchr(at == out ? PLAIN : PLAIN ".-", *at) == NULL) {
            *at = '_';
        }
    }
}

/* In the destination's folder. The first command that fails ends it. */
static struct status run_sftp(const char *destination, const char *commands)
{
    static const char known_hosts[] = "-oUserKnownHostsFile=" KNOWN_HOSTS;
    const char *colon = strrchr(destination, ':');
    char login[PATH_MAX];
    (void)snprintf(login, sizeof login, "%.*s", (int)(colon - destination), destination);
    const char *const argv[] = {"sftp",
                                "-b",
                                "-",
                                "-i",
                                key_path,
                                known_hosts,
                                "-oStrictHostKeyChecking=accept-new",
                                "-oConnectTimeout=20",
                                "-oServerAliveInterval=60",
                                login,
                                NULL};
    struct buffer batch = {0};
    buffer_print(&batch, "@cd %s\n%s\n", colon + 1, commands);
    const struct status status = run_program(argv, buffer_slice(&batch), destination);
    buffer_release(&batch);
    return status;
}

static struct status upload(const char *path, const struct snapshot_header *header,
                            const char *destination)
{
    /* 1 January 1970 was a Thursday. */
    static const char *const days[] = {"thu", "fri", "sat", "sun", "mon", "tue", "wed"};
    const char *day = days[header->taken_at_ms / DAY_MS % 7];
    char name[NAME_SIZE];
    char renaming[3 * NAME_SIZE];
    char commands[2 * PATH_MAX];
    if (strpbrk(path, "\"\\\r\n") != NULL) {
        return fail_errno(EINVAL, "give %s to sftp", path);
    }
    name_copy(header, name);
    (void)snprintf(renaming, sizeof renaming, "@rename .%s.part %s-%s.snapshot", name, name, day);
    (void)snprintf(commands, sizeof commands, "@put -f \"%s\" .%s.part", path, name);
    struct status status = run_sftp(destination, commands);
    /* Without OpenSSH's posix-rename, a server replaces no file. `ls` fails if only the answer was lost. */
    if (!failed(status) && failed(run_sftp(destination, renaming))) {
        (void)snprintf(commands, sizeof commands, "@ls .%s.part\n@rm %s-%s.snapshot\n%s", name,
                       name, day, renaming);
        status = run_sftp(destination, commands);
    }
    if (!failed(status)) {
        (void)fprintf(stderr, "Copied to %s/%s-%s.snapshot.\n", destination, name, day);
    }
    return status;
}

/* A damaged file must not replace a good copy. */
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

static int run_snapshot_copy(struct cli *cli)
{
    const char *folder = cli->arguments[0];
    const char *destination = cli->arguments[1];
    char path[PATH_MAX] = "";
    char mark_path[PATH_MAX];
    char mark[MARK_SIZE];
    struct snapshot_header header = {0};
    if (!snapshot_copy_is_destination(destination)) {
        return cli_usage(cli, "give the destination as USER@HOST:FOLDER");
    }
    struct status status = snapshot_folder_newest(folder, path);
    (void)snprintf(mark_path, sizeof mark_path, "%s/" SNAPSHOT_COPIED_NAME, folder);
    (void)snprintf(mark, sizeof mark, "%s %s", destination, path);
    if (cli_has(cli, "--if-new") &&
        (failed_as(status, CODE_BACKUP_FOLDER_EMPTY) || is_marked(mark_path, mark))) {
        return 0;
    }
    if (!failed(status)) {
        status = check_file(path, &cli->arena, &header);
    }
    if (!failed(status)) {
        status = provide_key(destination);
    }
    if (!failed(status)) {
        status = upload(path, &header, destination);
    }
    const int exit_code =
        failed(status) ? cli_explain_status(cli, status) : record_copy(cli, &header, destination);
    if (exit_code != 0) {
        return exit_code;
    }
    status = file_replace(mark_path, slice_of(mark), &(struct file_options){.is_ordinary = true});
    return failed(status) ? cli_explain_status(cli, status) : 0;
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

const struct cli_command snapshot_copy_commands[] = {
    {
        .words = "snapshot copy",
        .arguments = {"FOLDER DESTINATION", 2, 2},
        .summary = "Copy the newest backup in FOLDER off this host by SFTP",
        .example = "muster snapshot copy /var/backups/muster backup@vault:/srv/muster",
        .options =
            CLI_OPTIONS(CLI_FLAG("--if-new", "Do nothing if that backup was copied there already")),
        .run = run_snapshot_copy,
    },
    {
        .words = "snapshot copied",
        .arguments = {"FILE|FOLDER", 1, 1},
        .summary = "Record that your backup software has copied a backup off this host",
        .example = "muster snapshot copied /var/backups/muster --to tape",
        .options =
            CLI_OPTIONS(CLI_OPTION("--to", "NAME", "Where the copy is, for `muster status`")),
        .run = run_snapshot_copied,
    },
    {0},
};
