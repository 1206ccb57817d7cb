/*
 * Starting, watching and stopping musterd, muster-feed and muster-web.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "try_programs.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/program.h"

#define STOP_PATIENCE_MS 20000U
#define EXIT_SIGNALLED 128
#define EXIT_NOT_STARTED 127

static volatile sig_atomic_t is_interrupted;
static sigset_t usual_mask;

static void on_signal(int number)
{
    is_interrupted |= number != SIGCHLD;
}

void try_catch_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE, SIGCHLD};
    const struct sigaction action = {.sa_handler = on_signal};
    sigset_t caught;
    (void)sigemptyset(&caught);
    for (size_t i = 0; i < COUNT(numbers); i++) {
        (void)sigaddset(&caught, numbers[i]);
        (void)sigaction(numbers[i], &action, NULL);
    }
    (void)sigprocmask(SIG_BLOCK, &caught, &usual_mask); /* They come only in try_pause(). */
}

bool try_is_interrupted(void)
{
    return is_interrupted != 0;
}

bool try_pause(int timeout_ms, int fd)
{
    struct pollfd input = {.fd = fd, .events = POLLIN};
    const struct timespec timeout = {.tv_sec = timeout_ms / 1000,
                                     .tv_nsec = timeout_ms % 1000 * 1000000L};
    return ppoll(&input, 1, &timeout, &usual_mask) > 0;
}

static void drop_own_variables(void)
{
    char **kept = environ;
    for (char **variable = environ; *variable != NULL; variable++) {
        if (strncmp(*variable, "MUSTER_", strlen("MUSTER_")) != 0) {
            *kept++ = *variable;
        }
    }
    *kept = NULL;
}

/* In a session of its own, so that Ctrl-C reaches only us, and we stop one after the other.
 * base/program.h cannot do this: posix_spawn() cannot make a child die with its parent. */
static _Noreturn void become(const char *path, const char *const argv[], const char *log,
                             FILE *results, pid_t parent)
{
    int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
    int output =
        log == NULL ? STDERR_FILENO : open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (setsid() >= 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent &&
        input >= 0 && output >= 0 && dup2(input, STDIN_FILENO) >= 0 &&
        dup2(results != NULL ? fileno(results) : output, STDOUT_FILENO) >= 0 &&
        dup2(output, STDERR_FILENO) >= 0) {
        drop_own_variables();
        (void)sigprocmask(SIG_SETMASK, &usual_mask, NULL);
        (void)execv(path, (char *const *)(uintptr_t)argv); /* It changes none of them. */
    }
    _exit(EXIT_NOT_STARTED);
}

struct status try_start(struct try_program *program, const char *const argv[], const char *log)
{
    char path[PATH_MAX];
    struct status status = program_find(argv[0], path);
    if (failed(status)) {
        return status;
    }
    pid_t parent = getpid();
    pid_t pid = fork();
    if (pid == 0) {
        become(path, argv, log, program->output, parent);
    }
    *program = (struct try_program){.pid = pid < 0 ? 0 : pid};
    return pid < 0 ? fail_errno(errno, "start %s", argv[0]) : OK;
}

/* The pipe's other end stays open here, and every program inherits it. */
struct status try_start_cleaner(struct try_program *program, void *context,
                                void (*clean)(void *context))
{
    int ends[2];
    if (pipe(ends) != 0) {
        return fail_errno(errno, "make a pipe");
    }
    pid_t pid = fork();
    if (pid == 0) {
        (void)setsid();
        (void)close(ends[1]);
        while (!try_is_interrupted() && !try_pause(60000, ends[0])) {
        }
        if (!try_is_interrupted()) {
            clean(context);
        }
        _exit(0);
    }
    struct status status = pid < 0 ? fail_errno(errno, "start a process") : OK;
    (void)close(ends[0]);
    *program = (struct try_program){.pid = pid < 0 ? 0 : pid};
    return status;
}

bool try_is_running(struct try_program *program)
{
    int how = 0;
    if (program->pid != 0 && waitpid(program->pid, &how, WNOHANG) != 0) {
        program->pid = 0;
        program->exit_code = WIFEXITED(how) ? WEXITSTATUS(how) : EXIT_SIGNALLED + WTERMSIG(how);
    }
    return program->pid != 0;
}

void try_stop(struct try_program *program)
{
    uint64_t deadline_ms = clock_monotonic_ms() + STOP_PATIENCE_MS;
    if (try_is_running(program)) {
        (void)kill(program->pid, SIGTERM);
    }
    while (try_is_running(program)) {
        if (clock_monotonic_ms() > deadline_ms) {
            (void)kill(program->pid, SIGKILL);
        }
        (void)try_pause(100, -1);
    }
}

unsigned try_free_port(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_free = fd >= 0 && bind(fd, (struct sockaddr *)&address, size) == 0 &&
                   getsockname(fd, (struct sockaddr *)&address, &size) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return is_free ? ntohs(address.sin_port) : 0;
}
