/*
 * Reading standard input.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_stdin.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "tail/log_follow.h"

static struct status append_more(struct feed_stdin *input)
{
    buffer_reserve(&input->bytes, LOG_FOLLOW_CHUNK_SIZE);
    while (*input->stop == 0 && !input->is_over) {
        ssize_t got =
            read(STDIN_FILENO, input->bytes.data + input->bytes.size, LOG_FOLLOW_CHUNK_SIZE);
        if (got >= 0) {
            input->bytes.size += (size_t)got;
            input->is_over = got == 0;
            return OK;
        }
        if (errno != EINTR) {
            return fail_errno(errno, "read standard input");
        }
    }
    input->is_over = true;
    return OK;
}

struct status feed_stdin_read(struct feed_stdin *input, struct slice *out)
{
    struct status status = OK;
    if (!input->is_held) {
        buffer_clear(&input->bytes);
        status = append_more(input);
    }
    input->is_held = false;
    *out = buffer_slice(&input->bytes);
    return status;
}

static struct status copy_all(struct feed_stdin *input)
{
    struct slice chunk;
    do {
        struct status status = feed_stdin_read(input, &chunk);
        if (failed(status)) {
            return status;
        }
        log_scratch_append(&input->copy, chunk);
    } while (chunk.size > 0 && !failed(input->copy.status));
    return log_scratch_flush(&input->copy);
}

struct status feed_stdin_open(struct feed_stdin *input, const volatile sig_atomic_t *stop,
                              const char **path)
{
    enum log_kind kind = LOG_KIND_UNKNOWN;
    input->stop = stop;
    input->is_held = true;
    *path = NULL;
    /* The first bytes of a tar file or of UTF-16 look binary. */
    while (log_kind_class(kind) == LOG_CLASS_OTHER && !input->is_over &&
           input->bytes.size < LOG_ENDS_SIZE) {
        struct status status = append_more(input);
        if (failed(status)) {
            return status;
        }
        kind = log_kind_of(buffer_slice(&input->bytes));
    }
    if (log_kind_class(kind) == LOG_CLASS_OTHER || log_kind_class(kind) == LOG_CLASS_LOG) {
        return OK;
    }
    struct status status = copy_all(input);
    (void)snprintf(input->path, sizeof(input->path), "/proc/self/fd/%d", input->copy.file);
    *path = input->path;
    return status;
}

void feed_stdin_close(struct feed_stdin *input)
{
    buffer_release(&input->bytes);
    log_scratch_release(&input->copy);
}
