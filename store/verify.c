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
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/fault.h"
#include "base/file.h"

/* The processor time that a child may use. Only one that runs in circles in damaged pages needs more. Elapsed time has
 * no limit, because a disk that stalls is no sign of damage. */
#define VERIFY_SECONDS_MIN 60U
#define VERIFY_BYTES_PER_SECOND 4096000U

#define VERIFY_NICE 10 /* While the store is in use already. */

struct verdict {
    struct status status;
    struct store_report report;
};

static const int crashes[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};

static bool is_crash(int number)
{
    for (size_t i = 0; i < COUNT(crashes); i++) {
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
                               uint64_t limit_s)
{
    const struct rlimit processor = {.rlim_cur = limit_s, .rlim_max = limit_s + 1};
    (void)setrlimit(RLIMIT_CPU, &processor);
    (void)signal(SIGXCPU, SIG_DFL);
    for (size_t i = 0; i < COUNT(crashes); i++) {
        (void)signal(crashes[i], SIG_DFL);
    }
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    fault_leave();
    struct verdict verdict = {0};
    verdict.status = verify_here(options, glance ? tell_glanced : NULL, &fd, &verdict.report);
    (void)failed(file_write_all(fd, (struct slice){&verdict, sizeof verdict}));
    _exit(0);
}

/* False if the child closed the pipe before the whole verdict came. */
static bool read_verdict(int fd, struct verdict *out)
{
    char *at = (char *)out;
    size_t size = 0;
    while (size < sizeof *out) {
        const ssize_t count = read(fd, at + size, sizeof *out - size);
        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count <= 0) {
            return false;
        }
        size += (size_t)count;
    }
    return true;
}

/* The child's status as waitpid(2) gives it. */
static int reap(pid_t child)
{
    int how = 0;
    while (waitpid(child, &how, 0) < 0 && errno == EINTR) {
    }
    return how;
}

/* What a child that closed the pipe without a word died of. */
static struct status judge(int how)
{
    if (WIFSIGNALED(how) && is_crash(WTERMSIG(how))) {
        return fail(STATUS_CORRUPT, "its pages are damaged: reading them ends with signal %d",
                    WTERMSIG(how));
    }
    if (WIFSIGNALED(how) && WTERMSIG(how) != SIGXCPU) {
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
    struct status status;
    if (read_verdict(verification->fd, &verdict)) {
        verdict.status.message[sizeof verdict.status.message - 1] = '\0';
        status = verdict.status;
        *out = verdict.report;
        if (!last && !failed(status)) {
            return OK;
        }
        (void)reap(verification->child);
    } else {
        status = judge(reap(verification->child));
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
    const uint64_t limit_s = VERIFY_SECONDS_MIN + (uint64_t)file.st_size / VERIFY_BYTES_PER_SECOND;
    pid_t child = fork();
    if (child == 0) {
        (void)close(ends[0]);
        be_child(options, glance, ends[1], limit_s);
    }
    (void)close(ends[1]);
    if (child < 0) {
        (void)close(ends[0]);
        return fail_errno(errno, "verify %s", path);
    }
    *out = (struct store_verification){.child = child, .fd = ends[0]};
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
        (void)kill(verification->child, SIGKILL);
        (void)reap(verification->child);
        (void)close(verification->fd);
        verification->child = 0;
    }
}
