/*
 * Finding, starting and awaiting other programs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/program.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/number.h"
#include "base/text.h"

#define BLOCK_SIZE 65536
#define CHECK_EVERY_MS 10

struct status program_find(const char *name, char out[PATH_MAX])
{
    /* The last two places are those of a build folder. */
    static const char *const places[] = {"", "../libexec/muster/", "../server/", "../client/"};
    char self[PATH_MAX] = "";
    if (readlink("/proc/self/exe", self, sizeof self - 1) < 0) {
        return fail_errno(errno, "find %s", name);
    }
    const char *folder = dirname(self);
    for (size_t i = 0; i < COUNT(places); i++) {
        if (snprintf(out, PATH_MAX, "%s/%s%s", folder, places[i], name) < PATH_MAX &&
            access(out, X_OK) == 0) {
            return OK;
        }
    }
    return fail(STATUS_NOT_FOUND, "%s is not in %s", name, folder);
}

static bool redirect(const struct program *program, int input, int output,
                     posix_spawn_file_actions_t *actions)
{
    if (posix_spawn_file_actions_adddup2(actions, input, STDIN_FILENO) != 0 ||
        (output != 0 && posix_spawn_file_actions_adddup2(actions, output, STDOUT_FILENO) != 0)) {
        return false;
    }
    if (program->is_isolated) {
        return posix_spawn_file_actions_addopen(actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0) ==
                   0 &&
               posix_spawn_file_actions_addclosefrom_np(actions, STDERR_FILENO + 1) == 0;
    }
    return program->output == 0 ||
           posix_spawn_file_actions_adddup2(actions, program->output, STDERR_FILENO) == 0;
}

static struct status start(const struct program *program, int input, int output, int flags,
                           pid_t *out)
{
    char *const no_variables[] = {NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t defaults;
    int error = ENOMEM;
    (void)sigemptyset(&defaults);
    (void)sigaddset(&defaults, SIGPIPE);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setsigdefault(&attributes, &defaults);
    (void)posix_spawnattr_setflags(&attributes, (short)flags);
    (void)posix_spawn_file_actions_init(&actions);
    if (redirect(program, input, output, &actions)) {
        error = posix_spawnp(out, program->argv[0], &actions, &attributes,
                             (char *const *)(uintptr_t)program->argv,
                             program->is_isolated ? no_variables : environ);
    }
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    return error == 0 ? OK : fail_errno(error, "start %.200s", program->argv[0]);
}

/* A set-user-id program, such as sendmail, may be out of our reach. */
static void kill_group(pid_t pid)
{
    if (kill(-pid, SIGKILL) == 0) {
        (void)waitpid(pid, NULL, 0);
    }
}

static struct status await_exit(pid_t pid, uint64_t timeout_ms, int *exit_code)
{
    const uint64_t end_at_ms = clock_monotonic_ms() + timeout_ms;
    int ending = 0;
    for (pid_t ended; (ended = waitpid(pid, &ending, timeout_ms != 0 ? WNOHANG : 0)) != pid;) {
        if (ended < 0 && errno != EINTR) {
            return fail_errno(errno, "wait for a program");
        }
        if (ended == 0 && clock_monotonic_ms() > end_at_ms) {
            kill_group(pid);
            return fail(STATUS_TIMEOUT, "it did not finish within %llu s",
                        (unsigned long long)timeout_ms / 1000);
        }
        (void)poll(NULL, 0, CHECK_EVERY_MS);
    }
    *exit_code = WIFEXITED(ending) ? WEXITSTATUS(ending) : -WTERMSIG(ending);
    return OK;
}

struct status program_run(const struct program *program, int *exit_code)
{
    const int flags =
        POSIX_SPAWN_SETSIGDEF | (program->timeout_ms != 0 ? POSIX_SPAWN_SETPGROUP : 0);
    pid_t pid = 0;
    const int input = memfd_create("input", MFD_CLOEXEC);
    if (input < 0) {
        return fail_errno(errno, "start %.200s", program->argv[0]);
    }
    struct status status = file_write_all(input, program->input);
    if (!failed(status)) {
        (void)lseek(input, 0, SEEK_SET);
        status = start(program, input, program->output, flags, &pid);
    }
    (void)close(input);
    return failed(status) ? status : await_exit(pid, program->timeout_ms, exit_code);
}

int program_capture(const char *const argv[], char *said, size_t size)
{
    const struct program program = {.argv = argv, .output = memfd_create("output", MFD_CLOEXEC)};
    int exit_code = -1;
    memset(said, 0, size);
    if (program.output < 0) {
        return -1;
    }
    if (!failed(program_run(&program, &exit_code))) {
        (void)!pread(program.output, said, size - 1, 0);
    }
    (void)close(program.output);
    return exit_code;
}

static bool await_event(int fd, short event, uint64_t end_at_ms)
{
    for (uint64_t now_ms; (now_ms = clock_monotonic_ms()) < end_at_ms;) {
        const int left_ms = (int)number_min(end_at_ms - now_ms, INT_MAX);
        if (poll(&(struct pollfd){.fd = fd, .events = event}, 1, left_ms) > 0) {
            return true;
        }
    }
    return false;
}

/* False if the program takes too long, or says too much. */
static bool exchange(const struct program *program, int fd, size_t size_max, struct buffer *answer)
{
    const uint64_t end_at_ms =
        program->timeout_ms != 0 ? clock_monotonic_ms() + program->timeout_ms : UINT64_MAX;
    for (struct slice rest = program->input;
         rest.size > 0 && await_event(fd, POLLOUT, end_at_ms);) {
        const ssize_t size = send(fd, rest.data, rest.size, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (size > 0) {
            rest = slice_after(rest, (size_t)size);
        } else if (errno != EAGAIN) {
            break;
        }
        if (rest.size == 0 && program->next_input != NULL) {
            rest = program->next_input(program->context);
        }
    }
    (void)shutdown(fd, SHUT_WR);
    while (answer->size <= size_max && buffer_try_reserve(answer, BLOCK_SIZE) &&
           await_event(fd, POLLIN, end_at_ms)) {
        const ssize_t size = recv(fd, answer->data + answer->size, BLOCK_SIZE, MSG_DONTWAIT);
        if (size <= 0) {
            return true;
        }
        answer->size += (size_t)size;
    }
    return false;
}

struct status program_ask(const struct program *program, size_t size_max, struct buffer *answer,
                          int *exit_code)
{
    int ends[2];
    pid_t pid = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return fail_errno(errno, "start %.200s", program->argv[0]);
    }
    struct status status = start(program, ends[1], ends[1], 0, &pid);
    (void)close(ends[1]);
    if (!failed(status)) {
        /* The socket closes when the program exits, and a signal then changes the exit code no more. */
        const bool has_ended = exchange(program, ends[0], size_max, answer);
        (void)kill(pid, SIGKILL);
        status = await_exit(pid, 0, exit_code);
        if (!has_ended) {
            *exit_code = -SIGKILL;
        }
    }
    (void)close(ends[0]);
    return status;
}

struct status program_open(const char *const argv[], int *fd, pid_t *pid)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return fail_errno(errno, "start %.200s", argv[0]);
    }
    const struct status status =
        start(&(struct program){.argv = argv}, ends[1], ends[1], POSIX_SPAWN_SETSIGDEF, pid);
    (void)close(ends[1]);
    if (failed(status)) {
        (void)close(ends[0]);
        return status;
    }
    *fd = ends[0];
    return OK;
}

void program_close(int fd, pid_t pid, uint64_t timeout_ms)
{
    int exit_code = 0;
    (void)close(fd);
    if (await_exit(pid, timeout_ms, &exit_code).code == STATUS_TIMEOUT && kill(pid, SIGKILL) == 0) {
        (void)waitpid(pid, NULL, 0);
    }
}
