/*
 * `muster try LOG...`: a node of its own in a temporary folder, the logs read into it, and the web page.
 *
 * The link opens a report on the whole period of the logs. If that period is longer than a report may be (DAYS_MAX),
 * the link opens the list of messages instead.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/units.h"
#include "cli/cmd.h"
#include "cli/status_view.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"
#include "try_programs.h"
#include "try_read.h"

#define USER "guest"
#define START_PATIENCE_MS 60000U
#define LOOK_MS 20
#define SPACE_MIB_MIN 128U
#define COMPRESS_AFTER_S "30" /* Most logs are read by then; larger ones must not fill the disk. */
#define DAYS_MAX (RPC_FLOW_STEPS_MAX - 2) /* Of a report, whatever the reader's zone is. */
#define FOLDER_SIZE 80                    /* The path of a socket is short. */
#define PATH_SIZE (FOLDER_SIZE + 24)
#define ADDRESS_TEXT_SIZE 32

struct trial {
    struct cli *cli;
    struct try_sources sources;
    struct try_summary summary;
    char folder[FOLDER_SIZE];
    char socket[PATH_SIZE];
    char log[PATH_SIZE];
    unsigned page_port;
    struct try_program node;
    struct try_program web;
    struct try_program cleaner;
    /* Why the node cannot write, if it has said so. */
    struct status disk;
    int feed_exit_code;
    bool has_mail;
    uint64_t from_ms;
    uint64_t until_ms;
};

/* ---- The programs ---- */

static struct status make_folder(struct trial *trial)
{
    const char *base = getenv("TMPDIR");
    bool fits = base != NULL && base[0] == '/' && strlen(base) < FOLDER_SIZE - 20;
    (void)snprintf(trial->folder, sizeof trial->folder, "%s/muster-try-XXXXXX",
                   fits ? base : "/tmp");
    if (mkdtemp(trial->folder) == NULL) {
        struct status status = fail_errno(errno, "make %s", trial->folder);
        trial->folder[0] = '\0';
        return status;
    }
    (void)snprintf(trial->socket, sizeof trial->socket, "%s/rpc.sock", trial->folder);
    (void)snprintf(trial->log, sizeof trial->log, "%s/log", trial->folder);
    return OK;
}

static int remove_entry(const char *path, const struct stat *info, int kind, struct FTW *place)
{
    (void)info;
    (void)kind;
    (void)place;
    return remove(path);
}

static bool remove_folder(const struct trial *trial)
{
    return trial->folder[0] == '\0' ||
           nftw(trial->folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0;
}

/* The folder has people's mail, and must not outlast a `kill -9`. */
static void clean_after_kill(void *trial)
{
    (void)remove_folder(trial);
}

static void show_log(const struct trial *trial)
{
    char line[1024];
    FILE *log = fopen(trial->log, "re");
    while (log != NULL && fgets(line, sizeof line, log) != NULL) {
        (void)fputs(line, stderr);
    }
    if (log != NULL) {
        (void)fclose(log);
    }
}

static struct status start_and_wait(struct trial *trial, struct try_program *program,
                                    const char *const argv[], bool (*is_ready)(struct trial *))
{
    uint64_t deadline_ms = clock_monotonic_ms() + START_PATIENCE_MS;
    struct status status = try_start(program, argv, trial->log);
    while (!failed(status) && !try_is_interrupted() && !is_ready(trial)) {
        if (failed(trial->disk)) {
            show_log(trial);
            return trial->disk;
        }
        if (!try_is_running(program) || clock_monotonic_ms() > deadline_ms) {
            show_log(trial);
            return fail(STATUS_IO, "%s did not start", argv[0]);
        }
        (void)try_pause(LOOK_MS, -1);
    }
    return status;
}

static bool cannot_write(struct cli *cli)
{
    struct rpc_cluster_status status = {0};
    struct connection_error error;
    cli->stale = true;
    bool is_known =
        !failed(cli_try(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &status, &error));
    cli->stale = false;
    return is_known && (slice_equal(status.not_storing, slice_of(NOT_STORING_DISK)) ||
                        status_view_is_suspended(&status));
}

static struct status fail_for_space(void)
{
    return fail(STATUS_IO,
                "the trial cannot write its data; it needs at least %u MiB\n"
                "free space, or name another folder by TMPDIR or --keep",
                SPACE_MIB_MIN);
}

/* The node may notice a small disk only after its start, and the feeds would then wait for space. */
static bool is_too_small(const char *folder)
{
    struct statvfs disk;
    return statvfs(folder, &disk) == 0 && disk.f_blocks > 0 &&
           (uint64_t)disk.f_bavail * disk.f_frsize < (uint64_t)SPACE_MIB_MIN << 20U;
}

/* Nobody knows the password: the links sign in. */
static bool has_added_user(struct trial *trial)
{
    uint8_t bytes[RPC_SECRET_SIZE];
    char password[2 * sizeof bytes + 1];
    struct rpc_operator_added added;
    struct rpc_done done;
    struct connection_error error;
    random_bytes(bytes, sizeof bytes);
    hex_encode((struct slice){.data = bytes, .size = sizeof bytes}, password);
    const struct rpc_operator_add add = {
        .name = slice_of(USER), .role = slice_of(USER_ROLE_OPERATOR), .web = slice_of(password)};
    const struct rpc_operator_password renew = {.name = add.name, .password = add.web};
    bool is_added = !failed(cli_try(trial->cli, RPC_OPERATOR_ADD, &add, &added, &error)) ||
                    (error.code == RPC_REFUSED && /* In a folder that was kept. */
                     !failed(cli_try(trial->cli, RPC_OPERATOR_PASSWORD, &renew, &done, &error)));
    if (!is_added && cannot_write(trial->cli)) {
        trial->disk = fail_for_space();
    }
    secret_wipe(bytes, sizeof bytes);
    secret_wipe(password, sizeof password);
    return is_added;
}

static struct status start_node(struct trial *trial)
{
    char data[PATH_MAX];
    char rpc[ADDRESS_TEXT_SIZE];
    char peer[ADDRESS_TEXT_SIZE];
    const char *kept = cli_text(trial->cli, "--keep");
    (void)snprintf(data, sizeof data, "%s/data", kept != NULL ? kept : trial->folder);
    if (kept != NULL && mkdir(kept, 0700) != 0 && errno != EEXIST) {
        return fail_errno(errno, "make %s", kept);
    }
    trial->summary.is_added = access(data, F_OK) == 0;
    if (!trial->summary.is_added && is_too_small(kept != NULL ? kept : trial->folder)) {
        return fail_for_space();
    }
    (void)snprintf(rpc, sizeof rpc, "127.0.0.1:%u", try_free_port());
    (void)snprintf(peer, sizeof peer, "127.0.0.1:%u", try_free_port());
    /* clang-format off */
    const char *const argv[] = {
        "musterd", "--config", "/dev/null", "--name", "try", "--serial", "TRY",
        "--data-directory", data, "--socket", trial->socket, "--rpc-listen", rpc, "--peer-listen", peer,
        "--log-level", "error", "--audit-journal", "0", "--compress-after-s", COMPRESS_AFTER_S, NULL};
    /* clang-format on */
    trial->cli->connect = (struct connection_options){.socket_path = trial->socket};
    return start_and_wait(trial, &trial->node, argv, has_added_user);
}

static bool page_listens(struct trial *trial)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)trial->page_port),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool listens = fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof address) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return listens && try_is_running(&trial->web);
}

static struct status start_page(struct trial *trial)
{
    char address[ADDRESS_TEXT_SIZE];
    trial->page_port = try_free_port();
    (void)snprintf(address, sizeof address, "127.0.0.1:%u", trial->page_port);
    const char *const argv[] = {"muster-web", "--socket", trial->socket, "--listen", address, NULL};
    return start_and_wait(trial, &trial->web, argv, page_listens);
}

/* ---- The link ---- */

static struct status find_period(struct trial *trial)
{
    static const char *const directions[] = {"", "web"};
    const struct rpc_search search = {.limit = 1};
    struct rpc_records newest = {0};
    struct connection_error error;
    struct status status = cli_try(trial->cli, RPC_RECORDS_SEARCH, &search, &newest, &error);
    if (failed(status) || newest.records.count == 0) {
        return failed(status) ? status : fail(STATUS_INVALID, "no message or request was found");
    }
    uint64_t last_ms = newest.records.items->record.start_ms;
    trial->from_ms = last_ms / HOUR_MS * HOUR_MS;
    trial->until_ms = trial->from_ms + HOUR_MS;
    for (size_t i = 0; i < 2 && !failed(status); i++) {
        const struct rpc_flow_query query = {.from_ms = trial->until_ms - HOUR_MS,
                                             .until_ms = trial->until_ms,
                                             .direction = slice_of(directions[i])};
        struct rpc_flow flow = {0};
        status = cli_try(trial->cli, RPC_REPORT_FLOW, &query, &flow, &error);
        trial->has_mail = trial->has_mail || (i == 0 && flow.oldest_ms != 0);
        if (flow.oldest_ms != 0 && flow.oldest_ms < trial->from_ms) {
            trial->from_ms = flow.oldest_ms / HOUR_MS * HOUR_MS;
        }
    }
    if (failed(status)) {
        return status;
    }
    if (failed(cli_try(trial->cli, RPC_REPORT_COUNT, &search, &trial->summary.stored, &error))) {
        trial->summary.stored.count = UINT64_MAX; /* The page is of use all the same. */
    }
    return OK;
}

/* A report cannot show logs that lie years apart, but the list can. */
static const char *first_view(const struct trial *trial)
{
    if (trial->until_ms - trial->from_ms > DAYS_MAX * HOUR_MS * 24) {
        return "messages";
    }
    return trial->has_mail ? "reports" : "reports/web";
}

static struct status print_link(struct trial *trial)
{
    char from[CLOCK_TEXT_SIZE];
    char until[CLOCK_TEXT_SIZE];
    const struct rpc_name user = {.name = slice_of(USER)};
    struct rpc_invitation invitation = {0};
    struct connection_error error;
    struct status status = cli_try(trial->cli, RPC_SESSION_INVITE, &user, &invitation, &error);
    if (!failed(status)) {
        (void)printf("https://localhost:%u/#/%s?from=%s&until=%s&user=" USER "&invitation=%.*s\n",
                     trial->page_port, first_view(trial), clock_format(trial->from_ms, from),
                     clock_format(trial->until_ms, until), SLICE_ARG(invitation.code));
        (void)fflush(stdout);
    }
    return status;
}

static void explain(const struct trial *trial)
{
    const char *kept = cli_text(trial->cli, "--keep");
    (void)fprintf(stderr,
                  "\nThe link signs in once; Enter prints a new one. Your browser will warn about "
                  "the certificate.\nIn another terminal: muster --socket %s records search\n"
                  "Ctrl-C ends the trial, and %s%s.\n",
                  trial->socket, kept != NULL ? "the data stays in " : "deletes its data",
                  kept != NULL ? kept : "");
}

static struct status serve(struct trial *trial)
{
    char typed[256];
    int input = STDIN_FILENO;
    struct status status = OK;
    while (!failed(status) && !try_is_interrupted()) {
        if (!try_is_running(&trial->node) || !try_is_running(&trial->web)) {
            show_log(trial);
            return fail(STATUS_IO, "%s has ended", trial->node.pid == 0 ? "musterd" : "muster-web");
        }
        if (!try_pause(1000, input)) {
            continue;
        }
        /* In the background, reading a terminal would stop us. */
        bool is_ours = isatty(input) == 0 || tcgetpgrp(input) == getpgrp();
        if (is_ours && read(input, typed, sizeof typed) > 0) {
            status = print_link(trial);
        } else {
            input = -1;
        }
    }
    return status;
}

static struct status read_logs(struct trial *trial)
{
    struct status status = start_node(trial);
    if (!failed(status)) {
        status =
            try_read(trial->cli, &trial->sources, NULL, &trial->summary, &trial->feed_exit_code);
    }
    return failed(status) || try_is_interrupted() ? status : find_period(trial);
}

static struct status run_trial(struct trial *trial)
{
    struct status status = read_logs(trial);
    if (!failed(status) && !try_is_interrupted()) {
        status = start_page(trial);
    }
    if (failed(status) || try_is_interrupted()) {
        return status;
    }
    try_summary_print(&trial->summary, &trial->sources, trial->feed_exit_code != 0);
    status = print_link(trial);
    explain(trial);
    return failed(status) ? status : serve(trial);
}

static int run_try(struct cli *cli)
{
    static struct trial trial;
    trial.cli = cli;
    struct status status = try_read_arguments(cli, &trial.sources);
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    try_catch_signals();
    status = make_folder(&trial);
    if (!failed(status)) {
        status = try_start_cleaner(&trial.cleaner, &trial, clean_after_kill);
    }
    if (!failed(status)) {
        status = run_trial(&trial);
    }
    try_stop(&trial.web);
    try_stop(&trial.node);
    if (!remove_folder(&trial)) {
        status = fail_errno(errno, "remove %s", trial.folder);
    }
    try_stop(&trial.cleaner);
    int exit_code = failed(status) ? cli_explain_status(cli, status) : 0;
    return exit_code != 0 && trial.feed_exit_code != 0 ? trial.feed_exit_code : exit_code;
}

const struct cli_command try_commands[] = {
    {
        .words = "try",
        .arguments = {"LOG...", 1, CLI_ARGUMENTS_MAX},
        .summary = "Read log files or folders into a temporary node, and open its web interface",
        .example = "muster try mail.current /srv/logs/proxy1",
        .options = CLI_OPTIONS(
            CLI_OPTION("--keep", "FOLDER", "Keep the data in FOLDER, and add to what is there"),
            TRY_READ_OPTIONS),
        .run = run_try,
    },
    {0},
};
