/*
 * The entries of a backlog's file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backlog_entry.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "log/wal_format.h"
#include "peers/raft_wire.h"

static uint32_t checksum(const uint8_t header[BACKLOG_HEADER_SIZE], struct slice entry)
{
    const struct slice covered = {.data = header + 4, .size = BACKLOG_HEADER_SIZE - 4};
    return crc32c(crc32c(0, covered), entry);
}

struct status backlog_write(int fd, uint64_t index, struct slice entry)
{
    uint8_t header[BACKLOG_HEADER_SIZE];
    wal_put_u32(header + 4, (uint32_t)entry.size);
    wal_put_u64(header + 8, index);
    wal_put_u32(header, checksum(header, entry));
    /* Written from, never to; iovec has no const. */
    const struct iovec parts[] = {
        {.iov_base = header, .iov_len = sizeof header},
        {.iov_base = (void *)(uintptr_t)entry.data, .iov_len = entry.size}};
    ssize_t written = writev(fd, parts, 2);
    if (written != (ssize_t)(sizeof header + entry.size)) {
        return fail_errno(written < 0 ? errno : ENOSPC, "write an entry");
    }
    return OK;
}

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
