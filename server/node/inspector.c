/*
 * Reading the store whole, before or behind the start.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "inspector.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "daemon.h"

#define READ_FIRST_MAX                                                                             \
    ((uint64_t)1 << 30U) /* Bytes of a data file that is read before the start. */
#define GROWTH_SHARE                                                                               \
    4U /* The file may grow by a quarter of its size, or of the room that it has left. */

static void log_read(const struct inspector *inspector, const struct store_report *report)
{
    log_event(LOG_LEVEL_INFO, "the store was verified", log_u64("rows", report->rows),
              log_u64("bytes", report->bytes),
              log_u64("ms", clock_monotonic_ms() - inspector->begun_ms));
}

static uint64_t data_size(const struct inspector *inspector)
{
    struct stat file;
    return stat(inspector->data, &file) == 0 ? (uint64_t)file.st_size : 0;
}

void inspector_name_mark(const char *path, char out[INSPECTOR_MARK_SIZE])
{
    (void)snprintf(out, INSPECTOR_MARK_SIZE, "%s/unread", path);
}

/* The mark is not synced. If a power cut takes it away, the node crashes once more. */
void inspector_set_mark(const char *mark)
{
    const int fd = open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)close(fd);
    }
}

struct status inspector_begin(struct inspector *inspector, const char *path,
                              const struct store_options *options)
{
    struct store_report report;
    char mark[INSPECTOR_MARK_SIZE];
    inspector->begun_ms = clock_monotonic_ms();
    inspector_name_mark(path, mark);
    (void)snprintf(inspector->data, sizeof inspector->data, "%s/data.mdb", options->directory);
    uint64_t size = data_size(inspector);
    if (size > READ_FIRST_MAX && access(mark, F_OK) != 0) {
        uint64_t room = options->map_size_max > size ? options->map_size_max - size : 0;
        inspector->size_max = size + (room < size ? room : size) / GROWTH_SHARE;
        return store_verify_begin(options, &inspector->verification);
    }
    struct status status = store_verify(options, &report);
    if (!failed(status) || status.code == STATUS_NOT_FOUND) {
        (void)unlink(mark);
    }
    if (!failed(status)) {
        log_read(inspector, &report);
    }
    return status;
}

void inspector_yield(struct inspector *inspector, struct store *store)
{
    if (inspector->verification.child != 0) {
        store_verify_cancel(&inspector->verification);
        store_forget_dead_readers(store);
        log_event(LOG_LEVEL_NOTICE, "the store was not read to its end",
                  log_text("reason", "it has changed too much since the start"));
    }
}

void inspector_step(struct inspector *inspector, struct daemon *daemon)
{
    struct pollfd result = {.fd = inspector->verification.fd, .events = POLLIN};
    struct store_report report;
    if (inspector->verification.child == 0) {
        return;
    }
    if (poll(&result, 1, 0) <= 0) {
        if (data_size(inspector) > inspector->size_max) {
            inspector_yield(inspector, daemon->store);
        }
        return;
    }
    struct status status = store_verify_end(&inspector->verification, &report);
    store_forget_dead_readers(daemon->store);
    if (status.code == STATUS_CORRUPT) {
        daemon_fail(daemon, status);
    } else if (failed(status)) { /* It tells nothing of the data. */
        log_event(LOG_LEVEL_WARNING, "the store was not read to its end",
                  log_text("error", status.message));
    } else {
        log_read(inspector, &report);
    }
}

void inspector_stop(struct inspector *inspector)
{
    store_verify_cancel(&inspector->verification);
}
