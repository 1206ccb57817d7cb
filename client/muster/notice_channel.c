/*
 * Writing notices, and handing them to syslog, sendmail or a command.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "notice_channel.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli_output.h"
#include "cmd.h"
#include "notices.h"

#define PROGRAM_PATIENCE_MS 60000U
#define PROGRAM_LOOK_MS 10U
#define SUBJECT_SIZE 256
#define ADDRESSES_SIZE_MAX 900 /* A line of a mail has at most 998 bytes (RFC 5322). */

/* Every mail server has this program (LSB), in a folder that is not in the PATH of ordinary users. */
#define SENDMAIL "PATH=\"$PATH:/usr/sbin\"; exec sendmail -i -t"

/* ---- Words ---- */

static int priority_of(const struct notice *notice)
{
    return notice->gone_ms != 0 ? LOG_NOTICE : notice->problem.severe ? LOG_ERR : LOG_WARNING;
}

static const char *level_of(const struct notice *notice)
{
    return notice->gone_ms != 0 ? "RESOLVED" : notice->problem.severe ? "FAILURE" : "WARNING";
}

static const struct notice *worst_of(const struct codec_list *notices)
{
    const struct notice *items = notices->items;
    const struct notice *worst = &items[0];
    for (size_t i = 1; i < notices->count; i++) {
        worst = priority_of(&items[i]) < priority_of(worst) ? &items[i] : worst;
    }
    return worst;
}

/* In ASCII, which a header may hold as it is. The body has the exact words. */
static void make_subject(struct cli *cli, struct slice node, const struct codec_list *notices,
                         char out[SUBJECT_SIZE])
{
    char more[40] = "";
    const struct notice *worst = worst_of(notices);
    if (notices->count > 1) {
        (void)snprintf(more, sizeof more, " (and %zu more)", notices->count - 1);
    }
    (void)snprintf(out, SUBJECT_SIZE, "[muster %.64s] %s: %.120s%s", output_safe(&cli->arena, node),
                   level_of(worst), output_safe(&cli->arena, worst->problem.what), more);
    for (char *at = out; *at != '\0'; at++) {
        if ((unsigned char)*at > '~') {
            *at = '?';
        }
    }
}

static struct status write_body(struct cli *cli, const struct codec_list *notices, FILE *out)
{
    const struct notice *items = notices->items;
    for (size_t i = 0; i < notices->count; i++) {
        const struct notice *notice = &items[i];
        char room[OUTPUT_TEXT_SIZE];
        (void)fprintf(out, "%s: %s\n  %s %s", level_of(notice),
                      output_safe(&cli->arena, notice->problem.what),
                      notice->gone_ms != 0 ? "from" : "since", output_time(notice->since_ms, room));
        if (notice->gone_ms != 0) {
            (void)fprintf(out, " to %s", output_time(notice->gone_ms, room));
        } else if (notice->problem.remedy.size > 0) {
            (void)fprintf(out, "\n  %s", output_safe(&cli->arena, notice->problem.remedy));
        }
        (void)fprintf(out, "\n\n");
    }
    return fflush(out) == 0 ? OK : fail_errno(errno, "write the notice");
}

static void write_syslog(struct cli *cli, const struct codec_list *notices)
{
    const struct notice *items = notices->items;
    openlog("muster", 0, LOG_DAEMON);
    for (size_t i = 0; i < notices->count; i++) {
        const struct rpc_problem *problem = &items[i].problem;
        bool helps = items[i].gone_ms == 0 && problem->remedy.size > 0;
        syslog(priority_of(&items[i]), "%s: %s%s%s", level_of(&items[i]),
               output_safe(&cli->arena, problem->what), helps ? ". " : "",
               helps ? output_safe(&cli->arena, problem->remedy) : "");
    }
    closelog();
}

/* ---- Programs ---- */

static void kill_group(pid_t pid)
{
    if (kill(-pid, SIGKILL) == 0) { /* A set-user-id sendmail may be out of our reach. */
        (void)waitpid(pid, NULL, 0);
    }
}

/* In a process group of its own, so that a pipeline that hangs can be killed as a whole. */
static struct status run(const char *command, int input, uint64_t patience_ms)
{
    pid_t pid = fork();
    if (pid < 0) {
        return fail_errno(errno, "start it");
    }
    (void)setpgid(pid, pid); /* By both, for either may run first. */
    if (pid == 0) {
        (void)signal(SIGPIPE, SIG_DFL);
        (void)dup2(input, STDIN_FILENO);
        (void)execl("/bin/sh", "sh", "-c", command, (char *)NULL);
        _exit(127);
    }
    int how = 0;
    uint64_t deadline_ms = clock_monotonic_ms() + patience_ms;
    while (waitpid(pid, &how, WNOHANG) == 0) {
        if (clock_monotonic_ms() > deadline_ms) {
            kill_group(pid);
            return fail(STATUS_IO, "it did not finish within %llu s",
                        (unsigned long long)patience_ms / 1000);
        }
        cmd_pause(PROGRAM_LOOK_MS);
    }
    if (!WIFEXITED(how)) {
        return fail(STATUS_IO, "it was ended by signal %d", WTERMSIG(how));
    }
    return WEXITSTATUS(how) == 0 ? OK
                                 : fail(STATUS_IO, "it ended with exit code %d", WEXITSTATUS(how));
}

/* The input is a file in memory: it needs no free disk, and a program that does not read it blocks nobody. */
static struct status send_by_program(struct cli *cli, bool mail, struct slice node,
                                     const struct codec_list *notices)
{
    char subject[SUBJECT_SIZE];
    make_subject(cli, node, notices, subject);
    if (setenv("MUSTER_SUBJECT", subject, 1) != 0 ||
        setenv("MUSTER_LEVEL", level_of(worst_of(notices)), 1) != 0) {
        return fail_errno(errno, "prepare the notice");
    }
    int fd = memfd_create("notice", MFD_CLOEXEC);
    FILE *input = fd < 0 ? NULL : fdopen(fd, "w");
    if (input == NULL) {
        struct status status = fail_errno(errno, "prepare the notice");
        if (fd >= 0) {
            (void)close(fd);
        }
        return status;
    }
    if (mail) {
        (void)fprintf(
            input,
            "To: %s\nSubject: %s\nAuto-Submitted: auto-generated\nMIME-Version: 1.0\n"
            "Content-Type: text/plain; charset=UTF-8\nContent-Transfer-Encoding: 8bit\n\n",
            cli->values[CLI_MAIL], subject);
    }
    struct status status = write_body(cli, notices, input);
    if (!failed(status)) {
        (void)lseek(fd, 0, SEEK_SET);
        status = run(mail ? SENDMAIL : cli->values[CLI_RUN], fd,
                     cli->timeout_ms != 0 ? cli->timeout_ms : PROGRAM_PATIENCE_MS);
    }
    (void)fclose(input);
    return failed(status)
               ? wrap(status, "send a notice through %s", mail ? "sendmail" : "the command")
               : OK;
}

/* ---- Channels ---- */

bool notice_channel_check(const struct cli *cli)
{
    struct slice addresses = cli_value(cli, CLI_MAIL);
    bool good = addresses.size <= ADDRESSES_SIZE_MAX;
    for (size_t at = 0; at < addresses.size && good; at++) {
        unsigned code;
        good = slice_control_at(addresses, at, &code) == 0;
    }
    if (!good) {
        (void)cli_usage(cli, "--mail takes one line of addresses, up to %d bytes",
                        ADDRESSES_SIZE_MAX);
    }
    return good;
}

/* An empty value chooses nothing: the units pass variables that may not be set. */
bool notice_channel_is_chosen(const struct cli *cli, enum notice_channel channel)
{
    bool mail = cli_value(cli, CLI_MAIL).size > 0;
    bool command = cli_value(cli, CLI_RUN).size > 0;
    switch (channel) {
    case NOTICE_SYSLOG: return cli_has(cli, CLI_SYSLOG);
    case NOTICE_MAIL: return mail;
    case NOTICE_COMMAND: return command;
    case NOTICE_STDOUT: break;
    }
    return !mail && !command && !cli_has(cli, CLI_SYSLOG);
}

struct status notice_channel_send(struct cli *cli, enum notice_channel channel, struct slice node,
                                  const struct codec_list *notices)
{
    switch (channel) {
    case NOTICE_SYSLOG: write_syslog(cli, notices); return OK;
    case NOTICE_MAIL:
    case NOTICE_COMMAND: return send_by_program(cli, channel == NOTICE_MAIL, node, notices);
    case NOTICE_STDOUT: break;
    }
    return write_body(cli, notices, stdout);
}
