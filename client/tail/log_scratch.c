/*
 * Writing and reading a temporary file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_scratch.h"

#include <errno.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/temp_file.h"

#define PENDING_SIZE_MAX ((size_t)256 << 10)
#define CHECK_EVERY_SIZE (UINT64_C(32) << 20U)

static struct status fail_write(int error)
{
    return fail_errno(error, "write a temporary file in %.100s (set TMPDIR for another folder)",
                      temp_file_folder());
}

static struct status create(struct log_scratch *scratch)
{
    scratch->file = temp_file_open(temp_file_folder());
    if (scratch->file < 0) {
        return fail_write(errno);
    }
    scratch->is_open = true;
    return OK;
}

static struct status write_pending(struct log_scratch *scratch)
{
    struct statvfs disk;
    if (scratch->size - scratch->checked_size >= CHECK_EVERY_SIZE) {
        scratch->checked_size = scratch->size;
        if (fstatvfs(scratch->file, &disk) == 0 && disk.f_blocks > 0 &&
            (uint64_t)disk.f_bavail * disk.f_frsize < LOG_SCRATCH_RESERVE_SIZE + CHECK_EVERY_SIZE) {
            return fail_write(ENOSPC);
        }
    }
    for (size_t done = 0; done < scratch->pending.size;) {
        ssize_t written =
            write(scratch->file, scratch->pending.data + done, scratch->pending.size - done);
        if (written < 0 && errno != EINTR) {
            return fail_write(errno);
        }
        done += written < 0 ? 0 : (size_t)written;
    }
    return OK;
}

struct status log_scratch_flush(struct log_scratch *scratch)
{
    if (!failed(scratch->status) && !scratch->is_open) {
        scratch->status = create(scratch);
    }
    if (!failed(scratch->status)) {
        scratch->status = write_pending(scratch);
    }
    buffer_clear(&scratch->pending);
    return scratch->status;
}

void log_scratch_append(struct log_scratch *scratch, struct slice bytes)
{
    buffer_append(&scratch->pending, bytes.data, bytes.size);
    scratch->size += bytes.size;
    if (scratch->pending.size >= PENDING_SIZE_MAX) {
        scratch->status = log_scratch_flush(scratch);
    }
}

struct status log_scratch_read(const struct log_scratch *scratch, uint64_t offset, void *out,
                               size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t got = pread(scratch->file, (char *)out + done, size - done, (off_t)(offset + done));
        if (got <= 0) {
            return fail_errno(got == 0 ? EIO : errno, "read a temporary file");
        }
        done += (size_t)got;
    }
    return OK;
}

void log_scratch_release(struct log_scratch *scratch)
{
    if (scratch->is_open) {
        close(scratch->file);
    }
    buffer_release(&scratch->pending);
    *scratch = (struct log_scratch){0};
}
