/*
 * `muster snapshot`: saving the cluster's state to a file, checking such a file, and going on with
 * one on a fresh node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/program.h"
#include "catalogue/refusals.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cmd_cluster_recover.h"
#include "cmd_cluster_resume.h"
#include "protocol/recovery.h"
#include "protocol/resume_messages.h"
#include "protocol/snapshot.h"
#include "snapshot_folder.h"

#define START_PATIENCE_MS 15000U
#define MAKE_LOOK_MS 200U
#define MAKE_PATIENCE_MS 600000U   /* Without progress. */
#define CHECK_PATIENCE_MS 3600000U /* A large state is read whole where it is restored. */
#define LEAD_SIZE_MAX (SNAPSHOT_LEAD_SIZE + SNAPSHOT_HEADER_SIZE_MAX)

static int show_header(struct cli *cli, const struct snapshot_header *header)
{
    static const struct column columns[] = {
        {"cluster", "cluster", COLUMN_TEXT},
        {"cluster id", "cluster_id", COLUMN_TEXT},
        {"lineage", "lineage", COLUMN_TEXT},
        {"entry", "index", COLUMN_TEXT},
        {"term", "term", COLUMN_TEXT},
        {"taken", "taken_at_ms", COLUMN_TIME},
        {"on", "node", COLUMN_TEXT},
        {"by muster", "version", COLUMN_TEXT},
        {"members", "members", COLUMN_COUNT},
        {"records produced", "produced", COLUMN_COUNT},
        {"not exported", "pending", COLUMN_COUNT},
        {"size of the state", "image_size", COLUMN_COUNT},
        {"digest", "digest", COLUMN_TEXT},
        {"cluster key", "key_epoch", COLUMN_TEXT},
    };
    int exit_code = 0;
    if (output_json(cli, &snapshot_header_codec, header, &exit_code)) {
        return exit_code;
    }
    exit_code = output_facts(cli, &snapshot_header_codec, header, columns,
                             sizeof(columns) / sizeof(columns[0]));
    const struct snapshot_recipient *keys = header->recovery_keys.items;
    for (size_t i = 0; i < header->recovery_keys.count; i++) {
        (void)printf("%s%s%s", i == 0 ? "Sealed to the recovery key " : ", ",
                     output_safe(&cli->arena, keys[i].id),
                     i + 1 == header->recovery_keys.count ? ".\n" : "");
    }
    return exit_code;
}

/* ---- save ---- */

static void show_progress(char last[CMD_PROGRESS_SIZE], const char *what, uint64_t done,
                          uint64_t size)
{
    char done_text[OUTPUT_TEXT_SIZE];
    char size_text[OUTPUT_TEXT_SIZE];
    if (isatty(STDERR_FILENO) != 0) {
        cmd_progress(last, "%s: %s of %s ...", what, output_size(done, done_text),
                     output_size(size, size_text));
    }
}

/* Part after part into the file. `*exit_code` is said already when this is false. */
static bool fetch(struct cli *cli, uint64_t id, int fd, int *exit_code)
{
    char last[CMD_PROGRESS_SIZE] = "";
    uint64_t deadline_ms = clock_monotonic_ms() + MAKE_PATIENCE_MS;
    uint64_t work_ms = 0;
    struct rpc_snapshot_read read = {.id = id};
    for (;;) {
        struct rpc_snapshot_part part = {0};
        struct connection_error error;
        struct status status = cli_try(cli, RPC_SNAPSHOT_READ, &read, &part, &error);
        if (failed(status)) {
            cmd_progress_end(last);
            *exit_code = cli_explain(cli, &error);
            return false;
        }
        status = cmd_write_all(fd, part.bytes);
        if (part.work_ms > work_ms) {
            work_ms = part.work_ms;
            deadline_ms = clock_monotonic_ms() + MAKE_PATIENCE_MS;
        } else if (!part.ready && clock_monotonic_ms() > deadline_ms) {
            status =
                fail(STATUS_TIMEOUT, "the node made no progress with the backup for %u minutes",
                     MAKE_PATIENCE_MS / 60000U);
        }
        if (failed(status)) {
            cmd_progress_end(last);
            *exit_code = cli_explain_status(cli, status);
            return false;
        }
        read.offset += part.bytes.size;
        arena_release(&cli->arena); /* Nothing of it is needed, and there will be many. */
        if (part.ready && read.offset >= part.size) {
            cmd_progress_end(last);
            return true;
        }
        if (part.ready) {
            show_progress(last, "Saving", read.offset, part.size);
        } else {
            cmd_pause(MAKE_LOOK_MS);
        }
    }
}

/* For the cluster's status. The file is good whatever comes of this; during an upgrade it is refused. */
static void report_saved(struct cli *cli, const struct snapshot_header *header, const char *path)
{
    const struct rpc_snapshot_saved saved = {header->node, header->key_epoch,
                                             header->recovery_keys.count > 0};
    struct rpc_done done;
    struct connection_error error;
    struct status status = cli_try(cli, RPC_SNAPSHOT_SAVED, &saved, &done, &error);
    /* Nobody else can tell: a file server may hide the folder even from root. */
    if (!failed(status) && snapshot_folder_is_remote(path)) {
        const struct rpc_snapshot_copied copied = {
            header->cluster_id, header->taken_at_ms,
            slice_cut(slice_of(output_safe(&cli->arena, slice_of(path))),
                      RPC_BACKUP_PLACE_SIZE_MAX)};
        status = cli_try(cli, RPC_SNAPSHOT_COPIED, &copied, &done, &error);
    }
    if (failed(status) && error.code != RPC_UNKNOWN_METHOD &&
        strcmp(error.name, CODE_REFUSAL_LEVEL) != 0) {
        error.message[strcspn(error.message, "\n")] = '\0'; /* Its advice is to try again. */
        (void)fprintf(stderr, "muster: warning: `muster status` may not know of this backup: %s\n",
                      output_safe(&cli->arena, slice_of(error.message)));
    }
}

/* Read again what was written, before it gets its name. */
static int finish_save(struct cli *cli, int fd, const char *temporary, const char *path,
                       bool quorum)
{
    struct snapshot_header header;
    struct status status = fsync(fd) == 0 ? OK : fail_errno(errno, "sync %s", temporary);
    if (!failed(status)) {
        status = snapshot_check(fd, &cli->arena, &header);
    }
    if (!failed(status) && rename(temporary, path) != 0) {
        status = fail_errno(errno, "rename %s", temporary);
    }
    if (!failed(status)) {
        status = file_sync_folder_of(path);
    }
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    if (quorum) {
        report_saved(cli, &header, path);
    }
    int exit_code = show_header(cli, &header);
    if (!cli->json) {
        (void)fprintf(stderr, "Saved to %s.\n", path);
    }
    if (!cli->json && header.recovery_keys.count == 0) {
        (void)fprintf(
            stderr,
            "Only a recovery key saved while cluster key %llu is current opens it. If you "
            "have none, save it now: muster cluster recovery-key FILE\n",
            (unsigned long long)header.key_epoch);
    }
    return exit_code;
}

static int save(struct cli *cli, const char *path, bool *quorum)
{
    char temporary[4096];
    struct rpc_snapshot_begin begin = {.compressed = true, .lasting = true};
    struct rpc_snapshot_begun begun = {0};
    int size = snprintf(temporary, sizeof temporary, "%s.XXXXXX.tmp", path);
    if (size < 0 || (size_t)size >= sizeof temporary) {
        return cli_usage(cli, "the name of the file is too long");
    }
    int fd = mkostemps(temporary, sizeof ".tmp" - 1, O_CLOEXEC);
    if (fd < 0 || fchmod(fd, 0600) != 0) {
        int exit_code = cli_explain_status(cli, fail_errno(errno, "make %s", path));
        if (fd >= 0) {
            (void)close(fd);
        }
        return exit_code;
    }
    int exit_code = cli_call(cli, RPC_SNAPSHOT_BEGIN, &begin, &begun);
    *quorum = begun.quorum;
    if (exit_code == 0 && !begun.quorum) {
        (void)fprintf(stderr, "muster: warning: this node has no quorum that can write: the backup "
                              "may lack the latest changes\n");
    }
    if (exit_code == 0 && fetch(cli, begun.id, fd, &exit_code)) {
        exit_code = finish_save(cli, fd, temporary, path, begun.quorum);
    }
    (void)close(fd);
    if (exit_code != 0) {
        (void)unlink(temporary);
    }
    return exit_code;
}

/* A timer may fire as the machine starts, before the node has found its leader. save() reports any failure. */
static void await_first_leader(struct cli *cli)
{
    const struct rpc_empty empty = {0};
    struct rpc_version version = {0};
    struct rpc_cluster_status status = {0};
    struct connection_error error;
    if (failed(cli_try(cli, RPC_NODE_VERSION, &empty, &version, &error)) ||
        version.uptime_ms >= START_PATIENCE_MS) {
        return;
    }
    const uint64_t deadline_ms = clock_monotonic_ms() + START_PATIENCE_MS - version.uptime_ms;
    while (failed(cli_try(cli, RPC_CLUSTER_STATUS, &empty, &status, &error)) &&
           (error.code == RPC_NO_QUORUM || error.code == RPC_UNREACHABLE) &&
           clock_monotonic_ms() < deadline_ms) {
        cmd_pause(MAKE_LOOK_MS);
    }
}

static int save_in_folder(struct cli *cli, const char *folder, uint64_t keep)
{
    char path[PATH_MAX];
    bool quorum = false;
    size_t removed = 0;
    await_first_leader(cli);
    if (!snapshot_folder_name(folder, clock_now_ms(), path)) {
        return cli_usage(cli, "the name of the folder is too long");
    }
    int exit_code = save(cli, path, &quorum);
    /* A node that is cut off saves the same state again and again, which must not displace the history. */
    if (exit_code != 0 || !quorum) {
        return exit_code != 0 ? exit_code : CLI_EXIT_UNREACHABLE;
    }
    struct status status = snapshot_folder_prune(folder, path, keep, &removed);
    if (removed > 0 && !cli->json) {
        (void)fprintf(stderr, "Removed %zu older backup%s.\n", removed, removed == 1 ? "" : "s");
    }
    return failed(status) ? cli_explain_status(cli, status) : 0;
}

static int run_snapshot_save(struct cli *cli)
{
    const char *path = cli->arguments[0];
    struct stat file;
    uint64_t keep = 0;
    if (!cli_number(cli, "--keep", UINT64_MAX, &keep)) {
        return CLI_EXIT_USAGE;
    }
    if (keep == 0) {
        return cli_usage(cli, "--keep must be 1 or more");
    }
    bool exists = stat(path, &file) == 0;
    if (exists && S_ISDIR(file.st_mode)) {
        return save_in_folder(cli, path, keep);
    }
    if (cli_has(cli, "--keep")) {
        return cli_usage(cli, "--keep needs a folder, and %s is not one", path);
    }
    if (exists && !S_ISREG(file.st_mode)) {
        return cli_usage(cli, "%s is neither a file nor a folder", path);
    }
    struct snapshot_header old;
    bool replaces = exists && file.st_size > 0;
    if (replaces && !cli_has(cli, "--replace") && !snapshot_folder_peek(path, &cli->arena, &old)) {
        return cli_usage(cli, "%s exists and is not a backup; --replace overwrites it", path);
    }
    bool quorum = false;
    int exit_code = save(cli, path, &quorum);
    if (exit_code == 0 && replaces && !cli->json) {
        (void)fprintf(stderr, "It replaces the earlier file of that name.\n");
    }
    return exit_code;
}

/* ---- status ---- */

/* Open and check; the exit code, said already unless it is 0. */
static int open_snapshot(struct cli *cli, struct snapshot_header *header, int *fd)
{
    const char *path = cli->arguments[0];
    *fd = open(path, O_RDONLY | O_CLOEXEC);
    struct status status =
        *fd < 0 ? fail_errno(errno, "open %s", path) : snapshot_check(*fd, &cli->arena, header);
    if (failed(status) && *fd >= 0) {
        status = wrap(status, "%s", path);
        (void)close(*fd);
        *fd = -1;
    }
    return failed(status) ? cli_explain_status(cli, status) : 0;
}

static int run_snapshot_status(struct cli *cli)
{
    struct snapshot_header header;
    int fd = -1;
    int exit_code = open_snapshot(cli, &header, &fd);
    if (exit_code != 0) {
        return exit_code;
    }
    (void)close(fd);
    exit_code = show_header(cli, &header);
    if (!cli->json) {
        (void)printf("The checksum matches. `muster snapshot verify` proves with the key that it "
                     "restores.\n");
    }
    return exit_code;
}

/* ---- verify ---- */

/* The exit code of musterd is the code of its status, and its output the message or the settings. */
static struct status read_verdict(int exit_code, struct slice said, struct arena *arena,
                                  struct rpc_resumed *out)
{
    if (exit_code < 0 || said.size == 0) {
        return fail(STATUS_IO, "musterd ended without a result; the backup is not verified");
    }
    if (exit_code == 0) {
        return codec_decode(&rpc_resumed_codec, CODEC_NAMES, arena_copy(arena, said), arena, out);
    }
    if (exit_code == STATUS_REFUSED) {
        return fail(STATUS_REFUSED, "%.*s\n`muster snapshot status` shows which keys open it.",
                    SLICE_ARG(said));
    }
    return fail((enum status_code)exit_code, "%.*s", SLICE_ARG(said));
}

/* Only musterd can read a state. */
struct status cmd_snapshot_verify(struct cli *cli, const char *path, struct slice key,
                                  struct rpc_resumed *out)
{
    const size_t size_max = (size_t)2 * RPC_RESUMED_SETTINGS_MAX * RPC_RESUMED_VALUE_SIZE_MAX;
    char musterd[PATH_MAX];
    const char *const argv[] = {musterd, SNAPSHOT_VERIFY_OPTION, path, NULL};
    struct buffer said = {0};
    int exit_code = 0;
    if (key.size > RECOVERY_KEY_TEXT_SIZE_MAX) {
        return fail(STATUS_REFUSED, "not a recovery key: it is too long");
    }
    struct status status = program_find("musterd", musterd);
    if (!failed(status)) {
        status =
            program_ask(&(struct program){.argv = argv, .input = key}, size_max, &said, &exit_code);
    }
    if (!failed(status)) {
        status = read_verdict(exit_code, buffer_slice(&said), &cli->arena, out);
    }
    buffer_release(&said);
    return status;
}

static int run_snapshot_verify(struct cli *cli)
{
    struct snapshot_header header;
    struct secret key = {0};
    int fd = -1;
    int exit_code = open_snapshot(cli, &header, &fd);
    if (exit_code != 0) {
        return exit_code;
    }
    (void)close(fd);
    if (!cli_secret(cli, "--recovery-key-file", "Recovery key", &key, &exit_code)) {
        return exit_code;
    }
    const struct status status =
        cmd_snapshot_verify(cli, cli->arguments[0], secret_slice(&key), &(struct rpc_resumed){0});
    secret_release(&key);
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    exit_code = show_header(cli, &header);
    if (!cli->json) {
        (void)printf("The backup can be restored with this key: its state is whole, and its "
                     "secrets open.\n");
    }
    return exit_code;
}

/* ---- restore ---- */

static int upload(struct cli *cli, int fd)
{
    static uint8_t bytes[RPC_SNAPSHOT_PART_MAX];
    char last[CMD_PROGRESS_SIZE] = "";
    struct stat file;
    uint64_t size = fstat(fd, &file) == 0 ? (uint64_t)file.st_size : 0;
    for (uint64_t at = 0; at < size;) {
        struct rpc_snapshot_stored stored = {0};
        ssize_t count = pread(fd, bytes, sizeof bytes, (off_t)at);
        if (count <= 0) {
            return cli_explain_status(cli, fail_errno(errno, "read the backup"));
        }
        const struct rpc_snapshot_upload part = {
            .offset = at,
            .bytes = {.data = bytes, .size = (size_t)count},
        };
        int exit_code = cli_call(cli, RPC_SNAPSHOT_UPLOAD, &part, &stored);
        if (exit_code != 0) {
            cmd_progress_end(last);
            return exit_code;
        }
        at += (uint64_t)count;
        show_progress(last, "Uploading", at, size);
    }
    cmd_progress_end(last);
    return 0;
}

static int proceed(struct cli *cli, int fd, struct rpc_restore *restore, struct slice cluster)
{
    struct rpc_recovery begun = {0};
    int exit_code = upload(cli, fd);
    if (exit_code != 0) {
        return exit_code;
    }
    restore->proceed = true;
    restore->cluster = cluster;
    exit_code = cli_call(cli, RPC_SNAPSHOT_RESTORE, restore, &begun);
    if (exit_code == 0 && (!begun.begun || cli->json)) {
        exit_code = recovery_show(cli, &begun);
    }
    return exit_code == 0 && begun.begun ? recovery_wait(cli, begun.lineage, RECOVERY_PATIENCE_MS)
                                         : exit_code;
}

/* The tool may run on a host without musterd, or without the space; `cluster resume` shows them anyway. */
static void show_settings(struct cli *cli, struct slice key)
{
    struct rpc_resumed restored = {0};
    const struct status status = cmd_snapshot_verify(cli, cli->arguments[0], key, &restored);
    if (failed(status)) {
        (void)printf("\nThe backup's settings cannot be shown: %s\n", status.message);
        return;
    }
    (void)printf("\nThese settings come back:\n");
    cmd_print_resumed_settings(cli, &restored.settings, stdout);
}

static int look_and_proceed(struct cli *cli, int fd, struct slice key, bool is_confirmed)
{
    uint8_t lead[LEAD_SIZE_MAX];
    struct rpc_recovery plan = {0};
    ssize_t size = pread(fd, lead, sizeof lead, 0);
    struct snapshot_header header;
    size_t lead_size = 0;
    struct slice read = {.data = lead, .size = size < 0 ? 0 : (size_t)size};
    struct status status = snapshot_header_decode(read, &cli->arena, &header, &lead_size);
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    struct rpc_restore restore = {
        .header = {.data = lead, .size = lead_size},
        .recovery_key = key,
    };
    if (cli->timeout_ms == 0) {
        cli->timeout_ms = CHECK_PATIENCE_MS;
    }
    bool asked = cli_has(cli, "--yes") && !cli_has(cli, "--dry-run");
    int exit_code = cli_call(cli, RPC_SNAPSHOT_RESTORE, &restore, &plan);
    if (exit_code == 0 && (!asked || plan.problems.count > 0 || !cli->json)) {
        exit_code = recovery_show(cli, &plan);
    }
    if (exit_code != 0 ||
        (asked && !is_confirmed && !recovery_confirm(header.cluster, &exit_code))) {
        return exit_code;
    }
    if (asked) {
        return proceed(cli, fd, &restore, header.cluster);
    }
    if (!cli->json) {
        show_settings(cli, key);
        (void)printf("\nNothing was changed. To proceed: muster snapshot restore FILE%s --yes\n",
                     cli_has(cli, "--recovery-key-file") ? " --recovery-key-file KEY" : "");
    }
    return 0;
}

int cmd_snapshot_restore(struct cli *cli, struct slice key)
{
    struct snapshot_header header;
    int fd = -1;
    int exit_code = open_snapshot(cli, &header, &fd);
    if (exit_code == 0) {
        exit_code = look_and_proceed(cli, fd, key, true);
        (void)close(fd);
    }
    return exit_code;
}

static int run_snapshot_restore(struct cli *cli)
{
    struct snapshot_header header;
    struct secret key = {0};
    int fd = -1;
    int exit_code = open_snapshot(cli, &header, &fd);
    if (exit_code != 0) {
        return exit_code;
    }
    if (cli_secret(cli, "--recovery-key-file", "Recovery key", &key, &exit_code)) {
        exit_code = look_and_proceed(cli, fd, secret_slice(&key), false);
    }
    secret_release(&key);
    (void)close(fd);
    return exit_code;
}

const struct cli_command snapshot_commands[] = {
    {
        .words = "snapshot save",
        .arguments = {"FILE|FOLDER", 1, 1},
        .summary = "Save an encrypted backup of the cluster to FILE or to a new file in FOLDER",
        .example = "muster snapshot save /backup/office.snapshot\n"
                   "muster snapshot save /var/backups/muster --keep 7",
        .options =
            CLI_OPTIONS(CLI_OPTION("--keep", "COUNT",
                                   "When saving to a folder, keep only the newest COUNT backups"),
                        CLI_FLAG("--replace", "Overwrite FILE even if it is not a backup")),
        .run = run_snapshot_save,
    },
    {
        .words = "snapshot status",
        .arguments = {"FILE", 1, 1},
        .summary = "Show the origin of a backup, and check that it is intact",
        .example = "muster snapshot status /backup/office.snapshot",
        .run = run_snapshot_status,
    },
    {
        .words = "snapshot verify",
        .arguments = {"FILE", 1, 1},
        .secret = "a recovery key",
        .summary = "Prove with the recovery key that a backup can be restored; needs no cluster",
        .example = "muster snapshot verify FILE --recovery-key-file /root/office.key",
        .options =
            CLI_OPTIONS(CLI_OPTION("--recovery-key-file", "FILE",
                                   "Read the recovery key from FILE, or from stdin if it is -")),
        .run = run_snapshot_verify,
    },
    {
        .words = "snapshot restore",
        .arguments = {"FILE", 1, 1},
        .secret = "a recovery key",
        .summary = "Restore a backup on a running node (dry run without --yes). On a new host, use "
                   "`setup --restore`",
        .example = "muster snapshot restore FILE --recovery-key-file /root/office.key",
        .options = CLI_OPTIONS(
            CLI_FLAG("--yes", "Carry it out; a terminal still asks for the cluster's name"),
            CLI_FLAG("--dry-run", "Show what would happen; change nothing (default without --yes)"),
            CLI_OPTION("--recovery-key-file", "FILE",
                       "Read the recovery key from FILE, or from stdin if it is -")),
        .run = run_snapshot_restore,
    },
    {0},
};
