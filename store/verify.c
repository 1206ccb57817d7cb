/*
 * Verification: a child process reads the store, and the parent takes its word, or its death.
 *
 * The child writes one struct to a pipe, and another before it when the store shall be opened meanwhile. It is forked, not executed: it shares the parent's code and
 * nothing else, touches no descriptor but the pipe and the data file, and ends with _exit().
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "verify.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/file.h"

/* How long a child may take: beyond what a slow disk needs to read the file, so that only one that
 * runs in circles in damaged pages is ended. Behind the start it stands back for all others, and
 * only its processor time counts. */
#define VERIFY_MS_MIN 60000U
#define VERIFY_BYTES_PER_MS 4096U

#define VERIFY_NICE 10 /* While the store is in use already. */

struct verdict {
    struct status status;
    struct store_report report;
};

static const int crashes[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};

static bool is_crash(int number)
{
    for (size_t i = 0; i < sizeof crashes / sizeof crashes[0]; i++) {
        if (crashes[i] == number) {
            return true;
        }
    }
    return false;
}

/* The small tables are whole: the parent may open the store, and who reads on stands back. */
static void tell_glanced(void *context)
{
    const int *fd = context;
    const struct verdict verdict = {.status = OK};
    (void)failed(file_write_all(*fd, (struct slice){&verdict, sizeof verdict}));
    (void)setpriority(PRIO_PROCESS, 0, VERIFY_NICE);
}

/* Crashes are expected of it: they are the kernel's word to the parent, and nobody else's. */
_Noreturn static void be_child(const struct store_options *options, bool glance, int fd,
                               uint64_t limit_ms)
{
    const struct rlimit processor = {.rlim_cur = limit_ms / 1000, .rlim_max = limit_ms / 1000 + 1};
    (void)setrlimit(RLIMIT_CPU, &processor);
    (void)signal(SIGXCPU, SIG_DFL);
    for (size_t i = 0; i < sizeof crashes / sizeof crashes[0]; i++) {
        (void)signal(crashes[i], SIG_DFL);
    }
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    fault_leave();
    struct verdict verdict = {0};
    verdict.status = verify_here(options, glance ? tell_glanced : NULL, &fd, &verdict.report);
    (void)failed(file_write_all(fd, (struct slice){&verdict, sizeof verdict}));
    _exit(0);
}

/* False when it closed the pipe, or time ran out (`*late`), before the whole verdict came. */
static bool read_verdict(int fd, uint64_t limit_ms, struct verdict *out, bool *late)
{
    struct pollfd wait = {.fd = fd, .events = POLLIN};
    char *at = (char *)out;
    size_t size = 0;
    while (size < sizeof *out) {
        int timeout_ms = limit_ms > 0x7FFFFFFFU ? 0x7FFFFFFF : (int)limit_ms;
        int rv = poll(&wait, 1, timeout_ms);
        if (rv < 0 && errno == EINTR) {
            continue;
        }
        *late = rv == 0;
        ssize_t count = rv <= 0 ? 0 : read(fd, at + size, sizeof *out - size);
        if (count <= 0) {
            return false;
        }
        size += (size_t)count;
    }
    return true;
}

/* What a child that closed the pipe without a word died of. */
static struct status judge(pid_t child, bool late)
{
    int how = 0;
    if (late) {
        (void)kill(child, SIGKILL);
    }
    while (waitpid(child, &how, 0) < 0 && errno == EINTR) {
    }
    if (WIFSIGNALED(how) && is_crash(WTERMSIG(how))) {
        return fail(STATUS_CORRUPT, "its pages are damaged: reading them ends with signal %d",
                    WTERMSIG(how));
    }
    if (WIFSIGNALED(how) && WTERMSIG(how) != SIGXCPU && !late) {
        /* Somebody else's doing, the kernel's when memory is short: it tells nothing of the data. */
        return fail(STATUS_NO_MEMORY, "the process that read it was ended by signal %d",
                    WTERMSIG(how));
    }
    return fail(STATUS_CORRUPT, "its pages are damaged: reading them comes to no end");
}

/* Wait for the child's next word; after the last one, or a bad one, it is gone. */
static struct status hear(struct store_verification *verification, bool last,
                          struct store_report *out)
{
    struct verdict verdict;
    bool late = false;
    struct status status;
    if (read_verdict(verification->fd, verification->limit_ms, &verdict, &late)) {
        verdict.status.message[sizeof verdict.status.message - 1] = '\0';
        status = verdict.status;
        *out = verdict.report;
        if (!last && !failed(status)) {
            return OK;
        }
        while (waitpid(verification->child, NULL, 0) < 0 && errno == EINTR) {
        }
    } else {
        status = judge(verification->child, late);
    }
    (void)close(verification->fd);
    verification->child = 0;
    return failed(status) ? wrap(status, "data.mdb") : OK;
}

static struct status begin(const struct store_options *options, bool glance,
                           struct store_verification *out)
{
    char path[512];
    struct stat file;
    int ends[2];
    *out = (struct store_verification){0};
    (void)snprintf(path, sizeof path, "%.490s/data.mdb", options->directory);
    if (stat(path, &file) != 0) {
        return fail_errno(errno, "verify %s", path);
    }
    if (file.st_size == 0) {
        return fail(STATUS_CORRUPT, "data.mdb is empty, although it held data");
    }
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return fail_errno(errno, "verify %s", path);
    }
    uint64_t limit_ms = VERIFY_MS_MIN + (uint64_t)file.st_size / VERIFY_BYTES_PER_MS;
    pid_t child = fork();
    if (child == 0) {
        (void)close(ends[0]);
        be_child(options, glance, ends[1], limit_ms);
    }
    (void)close(ends[1]);
    if (child < 0) {
        (void)close(ends[0]);
        return fail_errno(errno, "verify %s", path);
    }
    *out = (struct store_verification){
        .child = child,
        .fd = ends[0],
        .limit_ms = limit_ms,
    };
    return OK;
}

struct status store_verify(const struct store_options *options, struct store_report *out)
{
    struct store_verification verification;
    *out = (struct store_report){0};
    struct status status = begin(options, false, &verification);
    return failed(status) ? status : hear(&verification, true, out);
}

struct status store_verify_begin(const struct store_options *options,
                                 struct store_verification *out)
{
    struct store_report report;
    struct status status = begin(options, true, out);
    return failed(status) ? status : hear(out, false, &report);
}

struct status store_verify_end(struct store_verification *verification, struct store_report *out)
{
    *out = (struct store_report){0};
    return hear(verification, true, out);
}

void store_verify_cancel(struct store_verification *verification)
{
    if (verification->child > 0) {
        (void)judge(verification->child, true);
        (void)close(verification->fd);
        verification->child = 0;
    }
}
