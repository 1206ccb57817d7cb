/*
 * Starting muster-mime, and distrusting what it answers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "client/mail_reader.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "catalogue/mail.h"

#define PROGRAM "muster-mime"
#define BLOCK_SIZE 65536

struct status mail_reader_refuse_size(void)
{
    return fail_as(STATUS_INVALID, CODED_MAIL_TOO_LARGE(TRIAGE_FILE_SIZE_MAX >> 20U));
}

static struct status find_program(char out[PATH_MAX])
{
    static const char *const places[] = {"", "../libexec/muster/"};
    char self[PATH_MAX] = "";
    if (readlink("/proc/self/exe", self, sizeof self - 1) < 0) {
        return fail(STATUS_IO, "find " PROGRAM ": /proc/self/exe cannot be read");
    }
    const char *folder = dirname(self);
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        if (snprintf(out, PATH_MAX, "%s/%s" PROGRAM, folder, places[i]) < PATH_MAX &&
            access(out, X_OK) == 0) {
            return OK;
        }
    }
    return fail(STATUS_IO, PROGRAM " is missing\nInstall muster again.");
}

/* It gets `fd` as its input and output, and neither our other files nor our environment. */
static struct status start(char *path, int fd, pid_t *out)
{
    char *const arguments[] = {path, NULL};
    char *const environment[] = {NULL};
    posix_spawn_file_actions_t actions;
    int error = posix_spawn_file_actions_init(&actions);
    if (error != 0) {
        return fail(STATUS_NO_MEMORY, "start " PROGRAM);
    }
    if (posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO) != 0 ||
        posix_spawn_file_actions_adddup2(&actions, fd, STDOUT_FILENO) != 0 ||
        posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0) != 0 ||
        posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1) != 0) {
        error = ENOMEM;
    } else {
        error = posix_spawn(out, path, &actions, NULL, arguments, environment);
    }
    (void)posix_spawn_file_actions_destroy(&actions);
    return error == 0 ? OK : fail(STATUS_IO, "start " PROGRAM ": %s", strerrordesc_np(error));
}

static bool wait_for(int fd, short event, uint64_t end_at_ms)
{
    for (uint64_t now_ms; (now_ms = clock_monotonic_ms()) < end_at_ms;) {
        if (poll(&(struct pollfd){.fd = fd, .events = event}, 1, (int)(end_at_ms - now_ms)) > 0) {
            return true;
        }
    }
    return false;
}

/* The program reads all before it writes. False if it takes too long, or says too much. */
static bool exchange(int fd, struct slice file, struct buffer *answer)
{
    const uint64_t end_at_ms = clock_monotonic_ms() + UINT64_C(1000) * MAIL_READER_S_MAX;
    ssize_t size = 0;
    while (file.size > 0 && size >= 0 && wait_for(fd, POLLOUT, end_at_ms)) {
        size = send(fd, file.data, file.size, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (size > 0) {
            file = (struct slice){(const char *)file.data + size, file.size - (size_t)size};
        } else if (errno == EAGAIN) {
            size = 0;
        }
    }
    (void)shutdown(fd, SHUT_WR);
    while (answer->size <= RPC_FRAME_SIZE_MAX && buffer_try_reserve(answer, BLOCK_SIZE) &&
           wait_for(fd, POLLIN, end_at_ms)) {
        size = recv(fd, answer->data + answer->size, BLOCK_SIZE, MSG_DONTWAIT);
        if (size <= 0) {
            return true;
        }
        answer->size += (size_t)size;
    }
    return false;
}

/* `*exit_code` is -1 if it did not end by itself. */
static struct status run(struct slice file, struct buffer *answer, int *exit_code)
{
    char path[PATH_MAX];
    int fds[2];
    pid_t pid = 0;
    int ending = 0;
    struct status status = find_program(path);
    if (failed(status)) {
        return status;
    }
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0) {
        return fail_errno(errno, "start " PROGRAM);
    }
    status = start(path, fds[1], &pid);
    (void)close(fds[1]);
    if (!failed(status)) {
        /* Its socket closes when it exits, and a signal then changes its exit code no more. */
        const bool has_ended = exchange(fds[0], file, answer);
        (void)kill(pid, SIGKILL);
        while (waitpid(pid, &ending, 0) < 0 && errno == EINTR) {
        }
        *exit_code = has_ended && WIFEXITED(ending) ? WEXITSTATUS(ending) : -1;
    }
    (void)close(fds[0]);
    return status;
}

static struct status read_refusal(struct slice answer)
{
    const char *text = answer.data;
    const char *end = answer.size > 0 ? memchr(text, '\n', answer.size) : NULL;
    if (end == NULL) {
        return fail(STATUS_INVALID, PROGRAM " refuses the mail");
    }
    const struct slice name = {text, (size_t)(end - text)};
    const struct coded refusal = {.code = name, .text = {end + 1, answer.size - name.size - 1}};
    return fail_coded(STATUS_INVALID, &refusal);
}

static struct status read_answer(struct slice answer, int exit_code, struct arena *arena,
                                 struct rpc_triage_query *out)
{
    static const int exit_not_loaded = 127;
    struct rpc_triage_query read = {0};
    if (exit_code == MAIL_READER_EXIT_REFUSED && slice_is_text(answer)) {
        return read_refusal(answer);
    }
    if (exit_code == exit_not_loaded) {
        return fail(STATUS_IO, PROGRAM " does not start\nInstall libgmime-3.0-0.");
    }
    answer = arena_try_copy(arena, answer);
    if (exit_code != 0 || answer.data == NULL ||
        failed(codec_decode(&rpc_triage_query_codec, CODEC_NAMES, answer, arena, &read))) {
        return fail_as(STATUS_INVALID, CODED_MAIL_DAMAGED());
    }
    *out = (struct rpc_triage_query){.mails = read.mails};
    return OK;
}

struct status mail_reader_read(struct slice file, struct arena *arena, struct rpc_triage_query *out)
{
    struct buffer answer = {0};
    int exit_code = -1;
    struct status status = file.size > TRIAGE_FILE_SIZE_MAX ? mail_reader_refuse_size()
                                                            : run(file, &answer, &exit_code);
    if (!failed(status)) {
        status = read_answer(buffer_slice(&answer), exit_code, arena, out);
    }
    buffer_release(&answer);
    return status;
}
