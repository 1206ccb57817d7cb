/*
 * Naming hosts without a serial number, and keeping their lines.
 *
 * Kept lines get a reader of their own, so that their old times do not disturb open messages. What it cannot
 * use goes to a new file, which replaces the old one when the cluster has the rest.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_unnamed.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "parse/text_scan.h"

#define FILE_NAME ".no-serial" /* Hidden from the reader of the spool. */
#define FILE_SIZE_MAX (UINT64_C(128) << 20U)
#define TELL_EVERY_MS 600000
#define TELL_HOSTS_MAX 100 /* Within that time. */

struct replay {
    struct feed_link *link;
    struct feed_batch batch;
};

static struct status keep(struct feed_unnamed *unnamed, struct slice line)
{
    char end = '\n';
    const struct iovec parts[] = {{(void *)(uintptr_t)line.data, line.size}, {&end, 1}};
    uint64_t hash = scan_hash(line);
    bool is_known = number_map_find(&unnamed->earlier, hash) != NULL;
    if (is_known && !unnamed->is_starting) {
        return OK;
    }
    if (unnamed->size >= FILE_SIZE_MAX && !unnamed->is_starting) {
        return fail(STATUS_FULL, "%s is full", unnamed->path);
    }
    if (unnamed->is_starting && !is_known) {
        number_map_add(&unnamed->earlier, hash, unnamed);
    }
    ssize_t put = pwritev(unnamed->file, parts, 2, (off_t)unnamed->size);
    if (put != (ssize_t)line.size + 1) {
        return fail_errno(put < 0 ? errno : ENOSPC, "write to %s", unnamed->path);
    }
    unnamed->size += (uint64_t)put;
    return OK;
}

static bool is_news(struct feed_unnamed *unnamed, uint64_t hash)
{
    uint64_t now_ms = clock_monotonic_ms();
    if (now_ms - unnamed->told_ms >= TELL_EVERY_MS) {
        number_map_release(&unnamed->told);
        unnamed->told_ms = now_ms;
    }
    if (unnamed->told.count >= TELL_HOSTS_MAX || number_map_find(&unnamed->told, hash) != NULL) {
        return false;
    }
    number_map_add(&unnamed->told, hash, unnamed);
    return true;
}

static void on_line(void *context, struct slice host, struct slice line)
{
    struct feed_unnamed *unnamed = context;
    struct status status = unnamed->keeps ? keep(unnamed, line) : OK;
    const char *fate = unnamed->keeps ? "kept in " : "skipped";
    host = slice_cut(host, MAIL_HOST_SIZE_MAX);
    unnamed->has_lines = true;
    if (failed(status)) {
        unnamed->loss = status;
        fate = "dropped: ";
    }
    if (!is_news(unnamed, scan_hash(host) ^ (uint64_t)failed(status))) {
        return;
    }
    if (host.size > 0 && slice_is_text(host)) {
        (void)slice_to_text(host, unnamed->host, sizeof unnamed->host);
    }
    struct slice who = host.size > 0 ? host : slice_of("the log");
    (void)fprintf(stderr,
                  "muster-feed: %.*s has no serial number: restart with --serial %.*s%sNUMBER. "
                  "Until then its lines are %s%s\n",
                  SLICE_ARG(who), (int)host.size, (const char *)who.data, host.size > 0 ? "=" : "",
                  fate, failed(status) ? status.message : unnamed->path);
}

void feed_unnamed_keep(struct feed_unnamed *unnamed, struct slice line, struct slice subject,
                       const char *advice, const char *end)
{
    const struct status status = keep(unnamed, line);
    if (failed(status)) {
        unnamed->loss = status;
    }
    if (is_news(unnamed, ~scan_hash(subject) ^ (uint64_t)failed(status))) {
        (void)fprintf(stderr, "muster-feed: a log %s %.*s%s. Until then its lines are %s%s\n",
                      advice, SLICE_ARG(subject), end, failed(status) ? "dropped: " : "kept in ",
                      failed(status) ? status.message : unnamed->path);
    }
}

void feed_unnamed_on_guess(enum mail_guess guess, const struct mail_logs_context *sender)
{
    if (guess == MAIL_GUESS_HEADER && sender->host[0] == '\0') {
        (void)fputs("muster-feed: warning: lines without a sender get the serial number and time "
                    "zone of a header that has one. "
                    "If they are another gateway's, read them by themselves, with --serial.\n",
                    stderr);
    } else if (guess == MAIL_GUESS_HEADER) {
        (void)fprintf(
            stderr,
            "muster-feed: warning: header lines without a sender are taken for those of %s. "
            "If they are another's, give --serial SENDER=NUMBER and --timezone SENDER=ZONE for "
            "each sender.\n",
            sender->host);
    } else {
        (void)fprintf(stderr,
                      "muster-feed: warning: the sender %s counts as an appliance of its own. If "
                      "several senders "
                      "are relays of one gateway, give each the same number: --serial %s=NUMBER\n",
                      sender->host, sender->host);
    }
}

static struct status on_record(void *context, const struct message_record *record,
                               uint64_t position)
{
    struct replay *replay = context;
    struct status status = feed_batch_add(&replay->batch, record, position);
    if (status.code != STATUS_FULL) {
        return status;
    }
    status = feed_link_submit(replay->link, &replay->batch);
    feed_batch_clear(&replay->batch);
    return failed(status) ? status : feed_batch_add(&replay->batch, record, position);
}

static struct status read_kept(const char *path, struct input *input)
{
    char chunk[BUFSIZ];
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return errno == ENOENT ? OK : fail_errno(errno, "open %s", path);
    }
    struct status status = OK;
    for (ssize_t got = 1; got > 0 && !failed(status);) {
        got = read(file, chunk, sizeof(chunk));
        status = got < 0 ? fail_errno(errno, "read %s", path)
                         : input_read(input, (struct slice){.data = chunk, .size = (size_t)got});
    }
    close(file);
    return failed(status) ? status : input_finish(input);
}

static struct status submit_kept(const char *path, const struct feed_options *options,
                                 struct slice saved, struct feed_link *link)
{
    const struct input_start start = {.format = options->format, .saved = saved};
    struct mail_logs_options reading = options->mail_logs;
    struct replay replay = {.link = link};
    struct input *input = NULL;
    reading.serial = NULL; /* The two readers might give it to different hosts. */
    feed_batch_init(&replay.batch, options->batch);
    struct status status = input_create(&start, &reading, &replay, on_record, &input);
    if (!failed(status)) {
        status = read_kept(path, input);
    }
    if (!failed(status)) {
        status = feed_link_submit(link, &replay.batch);
    }
    input_destroy(input);
    feed_batch_release(&replay.batch);
    return status;
}

/* The disk has no space for a second file. The old one stays as it is and takes the new lines. */
static struct status append_to_old(struct feed_unnamed *unnamed)
{
    close(unnamed->file);
    unnamed->file = open(unnamed->path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    unnamed->keeps = unnamed->file >= 0;
    off_t size = unnamed->keeps ? lseek(unnamed->file, 0, SEEK_END) : -1;
    unnamed->size = (uint64_t)size;
    return size < 0 ? fail_errno(errno, "open %s", unnamed->path) : OK;
}

struct status feed_unnamed_submit(struct feed_unnamed *unnamed, const struct feed_options *options,
                                  struct slice saved, struct feed_link *link)
{
    char next[PATH_MAX];
    if (snprintf(next, sizeof(next), "%s/" FILE_NAME ".tmp", options->path) >= (int)sizeof(next)) {
        return fail(STATUS_INVALID, "the path of the folder is too long");
    }
    (void)snprintf(unnamed->path, sizeof(unnamed->path), "%s/" FILE_NAME, options->path);
    const int file = open(next, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (file < 0) {
        return fail_errno(errno, "create %s", next);
    }
    feed_unnamed_close(unnamed);
    unnamed->file = file;
    unnamed->size = unnamed->synced_size = 0;
    unnamed->loss = OK;
    unnamed->keeps = true;
    unnamed->is_starting = true;
    struct status status = submit_kept(unnamed->path, options, saved, link);
    unnamed->is_starting = false;
    bool is_submitted = !failed(status);
    status = failed(status) ? status : unnamed->loss;
    if (!failed(status) && (fsync(unnamed->file) != 0 || rename(next, unnamed->path) != 0)) {
        status = fail_errno(errno, "replace %s", unnamed->path);
    }
    if (failed(status)) {
        (void)unlink(next); /* Else the next start empties it. */
    }
    (void)failed(file_sync_folder(options->path)); /* Not every file system can. */
    return is_submitted && status.code == STATUS_FULL ? append_to_old(unnamed) : status;
}

struct status feed_unnamed_open(struct feed_unnamed *unnamed, struct feed_options *options,
                                struct slice saved, struct feed_link *link)
{
    options->mail_logs.on_unnamed = options->follow ? on_line : NULL;
    options->mail_logs.unnamed_context = unnamed;
    unnamed->told_ms = clock_monotonic_ms();
    return options->mail_logs.is_open ? feed_unnamed_submit(unnamed, options, saved, link) : OK;
}

struct status feed_unnamed_sync(struct feed_unnamed *unnamed)
{
    if (unnamed->size != unnamed->synced_size && fsync(unnamed->file) != 0) {
        return fail_errno(errno, "sync %s", unnamed->path);
    }
    unnamed->synced_size = unnamed->size;
    return OK;
}

void feed_unnamed_close(struct feed_unnamed *unnamed)
{
    if (unnamed->keeps) {
        close(unnamed->file);
    }
    number_map_release(&unnamed->earlier);
    number_map_release(&unnamed->told);
}
