/*
 * Loading and saving of checkpoints.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_checkpoint.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/file.h"

#define MAGIC "muster-feed checkpoint 1\n"
#define MAGIC_SIZE (sizeof(MAGIC) - 1)
#define CRC_SIZE 8 /* Hex digits. */
#define FILE_SIZE_MAX ((size_t)1 << 20)
#define GROWTH_SIZE 32768 /* Bytes allocated beyond the last checkpoint: 500 more files. */

static const struct codec_field identity_fields[] = {
    CODEC_FIELD(struct log_file_identity, 1, device, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct log_file_identity, 2, inode, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct log_file_identity, 3, head_size, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct log_file_identity, 4, head_crc, CODEC_U64, UINT32_MAX),
};
static const struct codec identity_codec =
    CODEC(struct log_file_identity, "log_file_identity", identity_fields);

static const struct codec_field read_fields[] = {
    CODEC_FIELD(struct log_read_file, 1, identity.device, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct log_read_file, 2, identity.inode, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct log_read_file, 3, identity.head_size, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct log_read_file, 4, identity.head_crc, CODEC_U64, UINT32_MAX),
    CODEC_FIELD(struct log_read_file, 5, size, CODEC_U64, INT64_MAX),
    CODEC_FIELD(struct log_read_file, 6, mtime_ns, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct log_read_file, 7, offset, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct log_read_file, 8, stays, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct log_read_file, 9, is_old, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct log_read_file, 10, oldest_mail_ms, CODEC_U64, UINT64_MAX),
};
static const struct codec read_codec = CODEC(struct log_read_file, "log_read_file", read_fields);

static const struct codec_field checkpoint_fields[] = {
    CODEC_NESTED(struct log_checkpoint, 1, files, CODEC_LIST, LOG_CHECKPOINT_FILES_MAX,
                 &identity_codec),
    CODEC_FIELD(struct log_checkpoint, 2, offset, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct log_checkpoint, 3, context, CODEC_BYTES, LOG_CHECKPOINT_CONTEXT_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct log_checkpoint, 4, read, CODEC_LIST, LOG_FOLDER_FILES_MAX,
                          &read_codec),
};
static const struct codec checkpoint_codec =
    CODEC(struct log_checkpoint, "log_checkpoint", checkpoint_fields);

static struct status unseal(const char *path, struct slice whole, struct slice *out)
{
    char seal[CRC_SIZE + 1];
    const char *bytes = whole.data;
    if (whole.size > MAGIC_SIZE + CRC_SIZE && memcmp(bytes, MAGIC, MAGIC_SIZE) == 0) {
        *out = (struct slice){.data = bytes + MAGIC_SIZE + CRC_SIZE,
                              .size = whole.size - MAGIC_SIZE - CRC_SIZE};
        (void)snprintf(seal, sizeof(seal), "%08x", crc32c(0, *out));
        if (memcmp(seal, bytes + MAGIC_SIZE, CRC_SIZE) == 0) {
            return OK;
        }
    }
    return fail(STATUS_CORRUPT,
                "checkpoint %s is damaged; remove it to read the log from its beginning "
                "(duplicate records are not stored)",
                path);
}

struct status log_state_load(const char *path, const struct codec *codec, struct arena *arena,
                             void *out)
{
    struct buffer whole = {0};
    struct slice body = {0};
    struct status status = file_read(path, FILE_SIZE_MAX, &whole);
    if (!failed(status)) {
        status = unseal(path, buffer_slice(&whole), &body);
    }
    if (!failed(status)) {
        status = codec_decode(codec, CODEC_TAGS, arena_copy(arena, body), arena, out);
    }
    if (status.code == STATUS_INVALID) { /* What was saved was valid. */
        status.code = STATUS_CORRUPT;
        status = wrap(status, "checkpoint %s", path);
    }
    buffer_release(&whole);
    return status;
}

static struct status write_whole(int file, struct slice bytes, const char *path)
{
    const struct status status = file_write_all(file, bytes);
    if (failed(status)) {
        return wrap(status, "checkpoint %s", path);
    }
    return ftruncate(file, (off_t)bytes.size) == 0 && fsync(file) == 0
               ? OK
               : fail_errno(errno, "sync checkpoint %s", path);
}

/* A failure shows when the space is needed. */
static void preallocate(const char *path, size_t size)
{
    int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (file >= 0) {
        (void)fallocate(file, FALLOC_FL_KEEP_SIZE, 0, (off_t)size);
        close(file);
    }
}

/* Unlike file_write(), this reuses the space of the former checkpoint, so that it works on a full disk. */
static struct status replace(const char *path, struct slice bytes)
{
    char temporary[PATH_MAX];
    if (snprintf(temporary, sizeof(temporary), "%s.new", path) >= (int)sizeof(temporary)) {
        return fail(STATUS_INVALID, "checkpoint path is too long");
    }
    int file = open(temporary, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (file < 0) {
        return fail_errno(errno, "create %s", temporary);
    }
    struct status status = write_whole(file, bytes, temporary);
    close(file);
    if (failed(status)) {
        return status;
    }
    /* The first checkpoint has nothing to change places with, and not every file system can. */
    if (renameat2(AT_FDCWD, temporary, AT_FDCWD, path, RENAME_EXCHANGE) != 0 &&
        rename(temporary, path) != 0) {
        return fail_errno(errno, "rename %s", temporary);
    }
    preallocate(temporary, bytes.size + GROWTH_SIZE);
    return file_sync_folder_of(path);
}

struct status log_state_save(const char *path, const struct codec *codec, const void *value)
{
    struct buffer body = {0};
    struct buffer whole = {0};
    struct status status = codec_encode(codec, CODEC_TAGS, value, &body);
    if (!failed(status)) {
        buffer_print(&whole, MAGIC "%08x", crc32c(0, buffer_slice(&body)));
        buffer_append(&whole, body.data, body.size);
        status = replace(path, buffer_slice(&whole));
    }
    buffer_release(&body);
    buffer_release(&whole);
    return status;
}

struct status log_checkpoint_load(const char *path, struct arena *arena, struct log_checkpoint *out)
{
    return log_state_load(path, &checkpoint_codec, arena, out);
}

struct status log_checkpoint_save(const char *path, const struct log_checkpoint *checkpoint)
{
    return log_state_save(path, &checkpoint_codec, checkpoint);
}
