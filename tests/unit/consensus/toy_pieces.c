/*
 * Sending and receiving a head and a body.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "toy_pieces.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/number.h"

#define STEP_SIZE 100000U /* Not a power of two, so that frames and steps do not align. */

struct toy_faults toy_faults;
unsigned toy_resumed_count;

struct sender {
    char head[TOY_HEAD_SIZE];
    bool has_sent_head;
    struct machine_progress body;
};

struct receiver {
    int fd;
    size_t head_size;
    uint64_t body_size;
};

static void *allocate(size_t size)
{
    void *memory = calloc(1, size);
    if (memory == NULL) {
        abort();
    }
    return memory;
}

struct status toy_sender_open(const void *head, uint64_t body_size, struct buffer *held,
                              void **sender)
{
    struct sender *made = allocate(sizeof *made);
    memcpy(made->head, head, sizeof made->head);
    memcpy(&made->body.done_size, held->data, sizeof made->body.done_size);
    made->body.total_size = body_size;
    toy_resumed_count += made->body.done_size > 0;
    buffer_release(held);
    *sender = made;
    return OK;
}

static struct status sender_next(void *context, const atomic_bool *cancelled, struct buffer *out,
                                 struct machine_progress *progress)
{
    struct sender *sender = context;
    const size_t size = number_min(sender->body.total_size - sender->body.done_size, STEP_SIZE);
    (void)cancelled;
    if (toy_faults.stalls) {
        (void)sched_yield();
        return OK;
    }
    if (size == 0 && sender->has_sent_head) {
        return toy_faults.fails ? fail(STATUS_IO, "the disk is broken")
                                : fail(STATUS_NOT_FOUND, "that was all");
    }
    if (!buffer_try_reserve(out, sizeof sender->head + size)) {
        return fail(STATUS_NO_MEMORY, "send pieces");
    }
    if (!sender->has_sent_head) {
        sender->has_sent_head = true;
        buffer_append(out, sender->head, sizeof sender->head);
    }
    for (size_t i = 0; i < size; i++) {
        out->data[out->size++] = toy_byte(sender->body.done_size++);
    }
    *progress = sender->body;
    return OK;
}

static struct status receiver_open(void *context, const char *path, void **receiver)
{
    struct stat file;
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    (void)context;
    if (fd < 0 || fstat(fd, &file) != 0) {
        return fail_errno(errno, "open %s", path);
    }
    struct receiver *made = allocate(sizeof *made);
    made->fd = fd;
    made->body_size = number_minus((uint64_t)file.st_size, TOY_HEAD_SIZE);
    *receiver = made;
    return OK;
}

static struct status receiver_survey(void *context, struct buffer *held)
{
    const struct receiver *receiver = context;
    return buffer_try_append(held, &receiver->body_size, sizeof receiver->body_size)
               ? fail(STATUS_NOT_FOUND, "that was all")
               : fail(STATUS_NO_MEMORY, "survey the pieces");
}

static struct status receiver_take(void *context, struct slice bytes)
{
    struct receiver *receiver = context;
    const size_t head_size = number_min(TOY_HEAD_SIZE - receiver->head_size, bytes.size);
    const size_t body_size = bytes.size - head_size;
    if (pwrite(receiver->fd, bytes.data, head_size, (off_t)receiver->head_size) !=
            (ssize_t)head_size ||
        pwrite(receiver->fd, (const char *)bytes.data + head_size, body_size,
               (off_t)(TOY_HEAD_SIZE + receiver->body_size)) != (ssize_t)body_size) {
        return fail(STATUS_IO, "write pieces");
    }
    receiver->head_size += head_size;
    receiver->body_size += body_size;
    return OK;
}

static struct status receiver_finish(void *context)
{
    const struct receiver *receiver = context;
    return receiver->head_size == TOY_HEAD_SIZE ? OK : fail(STATUS_CORRUPT, "the head is missing");
}

static void receiver_close(void *context)
{
    struct receiver *receiver = context;
    if (receiver != NULL) {
        (void)close(receiver->fd);
        free(receiver);
    }
}

const struct machine_pieces toy_pieces = {
    .sender_next = sender_next,
    .sender_close = free,
    .receiver_open = receiver_open,
    .receiver_survey = receiver_survey,
    .receiver_take = receiver_take,
    .receiver_finish = receiver_finish,
    .receiver_close = receiver_close,
};
