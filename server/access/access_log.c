/*
 * The entries that wait for the disk, and the worker that writes and reads the files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "access_log.h"

#include <openssl/sha.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "base/units.h"
#include "catalogue/access.h"
#include "node/daemon.h"

#define WRITE_EVERY_MS 1000U
#define SHARE_MS DAY_MS

void access_log_init(struct access_log *log, struct daemon *daemon)
{
    log->daemon = daemon;
    log->work.data = log;
    log->files.size_max = daemon->config.access_log_mib << 20U;
    (void)snprintf(log->files.folder, sizeof log->files.folder, "%s/access",
                   daemon->config.data_directory);
}

/* A caller with a certificate has another port for each connection. */
static struct slice without_port(struct slice origin)
{
    const char *first = origin.data;
    const char *colon = origin.size > 0 ? memrchr(first, ':', origin.size) : NULL;
    const bool has_port =
        colon != NULL && (first[0] == '[' || memchr(first, ':', origin.size) == colon);
    return has_port ? (struct slice){first, (size_t)(colon - first)} : origin;
}

/* "The last hour" moves on between two calls, so the period counts in minutes. */
static bool is_repeat(struct access_log *log, struct rpc_access entry, uint64_t quiet_ms)
{
    struct buffer bytes = {0};
    uint8_t hash[SHA256_DIGEST_LENGTH];
    const uint64_t now_ms = clock_monotonic_ms();
    entry.method = (struct slice){0};
    entry.origin = without_port(entry.origin);
    entry.since_ms /= ACCESS_REPEAT_MS;
    entry.until_ms /= ACCESS_REPEAT_MS;
    const bool is_hashed = !failed(codec_encode(&rpc_access_codec, CODEC_TAGS, &entry, &bytes)) &&
                           SHA256((const uint8_t *)bytes.data, bytes.size, hash) != NULL;
    buffer_release(&bytes);
    size_t oldest = 0;
    for (size_t i = 0; is_hashed && i < ACCESS_RECENT_MAX; i++) {
        if (now_ms < log->recent[i].until_ms &&
            memcmp(log->recent[i].hash, hash, sizeof log->recent[i].hash) == 0) {
            log->recent[i].seen_at_ms = now_ms;
            return true;
        }
        oldest = log->recent[i].seen_at_ms < log->recent[oldest].seen_at_ms ? i : oldest;
    }
    if (is_hashed) {
        memcpy(log->recent[oldest].hash, hash, sizeof log->recent[oldest].hash);
        log->recent[oldest].until_ms = now_ms + quiet_ms;
        log->recent[oldest].seen_at_ms = now_ms;
    }
    return false;
}

static uint64_t *share_of(struct access_log *log, struct slice actor)
{
    const uint64_t now_ms = clock_monotonic_ms();
    if (now_ms >= log->shares_until_ms) {
        log->shares_until_ms = now_ms + SHARE_MS;
        memset(log->shares, 0, sizeof log->shares);
    }
    return &log->shares[crc32c(0, actor) % ACCESS_SHARES_MAX];
}

struct status access_log_admit(struct access_log *log, const char *actor)
{
    return *share_of(log, slice_of(actor)) > log->files.size_max / ACCESS_SHARE_DAYS
               ? fail_as(STATUS_REFUSED, CODED_ACCESS_SHARE_USED())
               : OK;
}

bool access_log_add(struct access_log *log, struct rpc_access entry, uint64_t quiet_ms)
{
    if (log->files.size_max == 0 || (quiet_ms > 0 && is_repeat(log, entry, quiet_ms))) {
        return false;
    }
    /* A stranger's wrong passwords bear a user's name, and must not use up that user's share. */
    if (!slice_equal(entry.action, slice_of(ACCESS_ACTION_REFUSED))) {
        *share_of(log, entry.actor) += access_entry_size(&entry);
    }
    entry.at_ms = clock_now_ms();
    if (log->pending.size > ACCESS_PENDING_SIZE_MAX ||
        failed(codec_encode(&rpc_access_codec, CODEC_TAGS, &entry, &log->pending))) {
        log->lost++;
    }
    return true;
}

void access_log_add_stranger(struct access_log *log, struct rpc_access entry)
{
    const uint64_t now_ms = clock_monotonic_ms();
    if (now_ms >= log->refusals_until_ms) {
        log->refusals_until_ms = now_ms + ACCESS_REPEAT_MS;
        log->refusal_count = 0;
    }
    if (log->refusal_count >= ACCESS_REFUSALS_MAX) {
        entry = (struct rpc_access){.action = entry.action, .target = slice_of("reason:flood")};
    }
    log->refusal_count += access_log_add(log, entry, ACCESS_REPEAT_MS);
}

static void hand_to_worker(struct access_log *log)
{
    log->writing = log->pending;
    log->pending = (struct buffer){0};
    log->unwritten += log->lost;
    log->lost = 0;
}

static void run(uv_work_t *work)
{
    struct access_log *log = work->data;
    struct access_read *read = log->read;
    if (log->writing.size > 0 || log->unwritten > 0) {
        log->status =
            access_files_append(&log->files, buffer_slice(&log->writing), &log->unwritten);
    }
    buffer_release(&log->writing);
    if (read != NULL) {
        read->reading.lost = log->unwritten;
        read->status = access_files_read(&log->files, &read->reading, &read->arena, &read->page);
    }
}

static void start(struct access_log *log);

static void on_done(uv_work_t *work, int code)
{
    struct access_log *log = work->data;
    struct access_read *read = log->read;
    (void)code; /* Nothing cancels it. */
    if (failed(log->status) && !log->is_failing) {
        log_event(LOG_LEVEL_ERROR, "the access log cannot be written, and loses entries",
                  log_text("error", log->status.message));
    }
    log->is_failing = failed(log->status);
    log->is_busy = false;
    if (read != NULL) {
        read->done(read);
    }
    if (log->reads != NULL) {
        start(log);
    }
}

static void start(struct access_log *log)
{
    if (log->is_busy) {
        return;
    }
    hand_to_worker(log);
    log->read = log->reads;
    log->reads = log->read == NULL ? NULL : log->read->next;
    log->written_at_ms = clock_monotonic_ms();
    log->is_busy = true;
    (void)uv_queue_work(log->daemon->loop, &log->work, run,
                        on_done); /* Fails only without `run`. */
}

void access_log_step(struct access_log *log, uint64_t now_ms)
{
    if ((log->pending.size > 0 || log->lost > 0 || log->is_failing) &&
        now_ms >= log->written_at_ms + WRITE_EVERY_MS) {
        start(log);
    }
}

struct status access_log_read(struct access_log *log, struct access_read *read)
{
    struct access_read **end = &log->reads;
    size_t count = 0;
    for (; *end != NULL; end = &(*end)->next) {
        count++;
    }
    if (count >= ACCESS_READS_MAX) {
        return fail_as(STATUS_BUSY, CODED_ACCESS_LOG_BUSY());
    }
    read->next = NULL;
    *end = read;
    start(log);
    return OK;
}

void access_log_release(struct access_log *log)
{
    hand_to_worker(log);
    log->read = NULL;
    run(&log->work);
    if (log->unwritten > 0) {
        log_event(LOG_LEVEL_ERROR, "entries of the access log are lost",
                  log_u64("entries", log->unwritten), log_text("error", log->status.message));
    }
}
