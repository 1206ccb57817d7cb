/*
 * The backlog's file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backlog.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "log/wal_format.h"
#include "peers/raft_wire.h"

#define MARK_EVERY_SIZE (1U << 20U)

struct mark {
    uint64_t index;
    uint64_t offset;
};

static uint32_t checksum(const uint8_t header[BACKLOG_HEADER_SIZE], struct slice entry)
{
    const struct slice covered = {.data = header + 4, .size = BACKLOG_HEADER_SIZE - 4};
    return crc32c(crc32c(0, covered), entry);
}

/* ---- Writing ---- */

struct status backlog_create(struct backlog *backlog, const char *path, uint64_t first_index)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return fail_errno(errno, "make %s", path);
    }
    *backlog = (struct backlog){
        .is_open = true, .fd = fd, .first_index = first_index, .next_index = first_index};
    return OK;
}

static struct mark mark_at(const struct backlog *backlog, size_t number)
{
    struct mark mark;
    memcpy(&mark, backlog->marks.data + number * sizeof mark, sizeof mark);
    return mark;
}

/* With each mark the disk is looked at, and asked to begin writing: a sync of the log on the same
 * disk should not find much to wait for. */
static struct status add_mark(struct backlog *backlog)
{
    const struct mark mark = {.index = backlog->next_index, .offset = backlog->size};
    struct statvfs disk;
    if (fstatvfs(backlog->fd, &disk) != 0) {
        return fail_errno(errno, "look at the disk");
    }
    if ((uint64_t)disk.f_bavail * disk.f_frsize < backlog->size + MARK_EVERY_SIZE) {
        return fail(STATUS_FULL, "it takes half of the free disk space");
    }
    (void)sync_file_range(backlog->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
    return buffer_try_append(&backlog->marks, &mark, sizeof mark)
               ? OK
               : fail(STATUS_NO_MEMORY, "mark an entry");
}

struct status backlog_append(struct backlog *backlog, struct slice entry)
{
    size_t count = backlog->marks.size / sizeof(struct mark);
    if (count == 0 || backlog->size - mark_at(backlog, count - 1).offset >= MARK_EVERY_SIZE) {
        struct status status = add_mark(backlog);
        if (failed(status)) {
            return status;
        }
    }
    uint8_t header[BACKLOG_HEADER_SIZE];
    wal_put_u32(header + 4, (uint32_t)entry.size);
    wal_put_u64(header + 8, backlog->next_index);
    wal_put_u32(header, checksum(header, entry));
    /* Written from, never to; iovec has no const. */
    const struct iovec parts[] = {
        {.iov_base = header, .iov_len = sizeof header},
        {.iov_base = (void *)(uintptr_t)entry.data, .iov_len = entry.size}};
    ssize_t written = writev(backlog->fd, parts, 2);
    if (written != (ssize_t)(sizeof header + entry.size)) {
        return fail_errno(written < 0 ? errno : ENOSPC, "write an entry");
    }
    backlog->size += (uint64_t)written;
    backlog->next_index++;
    return OK;
}

bool backlog_find(const struct backlog *backlog, uint64_t index, uint64_t *offset)
{
    if (!backlog->is_open || index >= backlog->next_index - 1 || index + 1 < backlog->first_index) {
        return false;
    }
    size_t low = 0;
    size_t high = backlog->marks.size / sizeof(struct mark);
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if (mark_at(backlog, middle).index <= index + 1) {
            low = middle;
        } else {
            high = middle;
        }
    }
    *offset = mark_at(backlog, low).offset;
    return true;
}

void backlog_close(struct backlog *backlog)
{
    if (backlog->is_open) {
        (void)close(backlog->fd);
    }
    buffer_release(&backlog->marks);
    *backlog = (struct backlog){0};
}

/* ---- Reading ---- */

struct status backlog_reader_open(struct backlog_reader *reader, const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return fail_errno(errno, "open %s", path);
    }
    *reader = (struct backlog_reader){.is_open = true, .fd = fd};
    return OK;
}

static struct status damaged(const struct backlog_reader *reader)
{
    return fail(STATUS_CORRUPT, "the backlog is damaged at byte %llu",
                (unsigned long long)reader->offset);
}

struct status backlog_read(struct backlog_reader *reader, uint64_t *index, struct slice *entry)
{
    uint8_t header[BACKLOG_HEADER_SIZE];
    ssize_t got = pread(reader->fd, header, sizeof header, (off_t)reader->offset);
    if (got <= 0) {
        return got == 0 ? fail(STATUS_NOT_FOUND, "the backlog ends")
                        : fail_errno(errno, "read the backlog");
    }
    if ((size_t)got < sizeof header || wal_get_u32(header + 4) > PEER_MESSAGE_SIZE_MAX) {
        return damaged(reader);
    }
    size_t size = wal_get_u32(header + 4);
    if (!buffer_try_reserve(&reader->bytes, size + 1)) {
        return fail(STATUS_NO_MEMORY, "read the backlog");
    }
    got = pread(reader->fd, reader->bytes.data, size, (off_t)(reader->offset + sizeof header));
    if (got < 0) {
        return fail_errno(errno, "read the backlog");
    }
    *entry = (struct slice){.data = reader->bytes.data, .size = size};
    if ((size_t)got < size || wal_get_u32(header) != checksum(header, *entry)) {
        return damaged(reader);
    }
    *index = wal_get_u64(header + 8);
    reader->offset += sizeof header + size;
    return OK;
}

void backlog_reader_close(struct backlog_reader *reader)
{
    if (reader->is_open) {
        (void)close(reader->fd);
    }
    buffer_release(&reader->bytes);
    *reader = (struct backlog_reader){0};
}
