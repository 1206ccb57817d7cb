/*
 * Backups of formats 1 to 3, which muster opens but does not write.
 *
 * muster 0.8.0 has saved the files in golden/, from a cluster "office" of one node with 200
 * records. golden/recovery.key opens them all. Their bytes are never renewed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef OLD_BACKUP_H
#define OLD_BACKUP_H

#include "base/file.h"
#include "sealed_snapshot.h"

#define OLD_BACKUP_PATH(format) GOLDEN_FOLDER "/format_" #format ".snapshot"
/* Each has an image of 46 pages. In format 1 these are two whole pieces and a shorter one. */
#define OLD_BACKUP_IMAGE_SIZE ((size_t)46 * 4096)

/* Read one of the files, and open its keys with the recovery key. */
static inline struct status old_backup_read(const char *path, struct buffer *bytes,
                                            struct secret *keys)
{
    struct arena arena = {0};
    struct buffer text = {0};
    struct secret recovery_key = {0};
    struct snapshot_header header;
    size_t lead_size = 0;
    struct status status = file_read(path, 2 * OLD_BACKUP_IMAGE_SIZE, bytes);
    if (!failed(status)) {
        status = file_read(GOLDEN_FOLDER "/recovery.key", RECOVERY_KEY_TEXT_SIZE_MAX, &text);
    }
    if (!failed(status)) {
        /* The file ends with a newline. */
        status = recovery_key_parse(slice_cut(buffer_slice(&text), text.size - 1), &recovery_key);
    }
    if (!failed(status)) {
        status = snapshot_header_decode(buffer_slice(bytes), &arena, &header, &lead_size);
    }
    if (!failed(status)) {
        status = snapshot_open_key(&header, secret_slice(&recovery_key), keys);
    }
    secret_release(&recovery_key);
    buffer_release(&text);
    arena_release(&arena);
    return status;
}

#endif
