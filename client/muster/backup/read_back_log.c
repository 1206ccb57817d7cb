/*
 * Reading and writing the log of what was read back.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "read_back_log.h"

#include <endian.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "draft_file.h"
#include "protocol/snapshot_pieces.h"
#include "snapshot_folder.h"

#define ROW_SIZE (4 * sizeof(uint64_t))
#define ROWS_SIZE_MAX (READ_BACK_ROWS_MAX * ROW_SIZE)

void read_back_log_open(const char *folder, struct slice piece_folder, struct read_back_log *out)
{
    struct stat file;
    *out = (struct read_back_log){0};
    if (snprintf(out->path, sizeof out->path, "%s/" SNAPSHOT_READ_BACK_PREFIX "%.*s", folder,
                 SLICE_ARG(piece_folder)) >= PATH_MAX) {
        out->path[0] = '\0';
    }
    out->is_stored = lstat(out->path, &file) == 0 && S_ISREG(file.st_mode);
    const bool is_whole =
        out->is_stored &&
        !failed(file_read(out->path, ROWS_SIZE_MAX + SNAPSHOT_CHECKSUM_SIZE, &out->rows)) &&
        out->rows.size % ROW_SIZE == SNAPSHOT_CHECKSUM_SIZE &&
        snapshot_checksum_matches(buffer_slice(&out->rows));
    out->rows.size = is_whole ? out->rows.size - SNAPSHOT_CHECKSUM_SIZE : 0;
}

void read_back_log_close(struct read_back_log *log)
{
    buffer_release(&log->rows);
}

static struct read_back get_row(const struct read_back_log *log, size_t offset)
{
    uint64_t row[4];
    memcpy(row, log->rows.data + offset, ROW_SIZE);
    return (struct read_back){le64toh(row[0]), le64toh(row[1]), le64toh(row[2]),
                              (enum read_back_result)(le64toh(row[3]) % (READ_BACK_VERIFIED + 1))};
}

/* The row's offset, or the end of the rows. */
static size_t find_row(const struct read_back_log *log, uint64_t inode, uint64_t taken_at_ms)
{
    size_t offset = 0;
    for (; offset < log->rows.size; offset += ROW_SIZE) {
        const struct read_back row = get_row(log, offset);
        if (row.inode == inode && row.taken_at_ms == taken_at_ms) {
            break;
        }
    }
    return offset;
}

struct read_back read_back_log_find(const struct read_back_log *log, uint64_t inode,
                                    uint64_t taken_at_ms)
{
    const size_t offset = find_row(log, inode, taken_at_ms);
    return offset < log->rows.size ? get_row(log, offset) : (struct read_back){0};
}

void read_back_log_note(struct read_back_log *log, uint64_t inode, uint64_t taken_at_ms,
                        enum read_back_result result)
{
    if (read_back_log_find(log, inode, taken_at_ms).result == READ_BACK_UNUSABLE &&
        result != READ_BACK_VERIFIED) {
        result = READ_BACK_UNUSABLE;
    }
    const uint64_t row[4] = {htole64(inode), htole64(taken_at_ms), htole64(clock_now_ms()),
                             htole64(result)};
    struct buffer *rows = &log->rows;
    const size_t offset = find_row(log, inode, taken_at_ms);
    if (offset < rows->size) {
        rows->size -= ROW_SIZE;
        memmove(rows->data + offset, rows->data + offset + ROW_SIZE, rows->size - offset);
    } else if (rows->size == ROWS_SIZE_MAX) {
        buffer_consume(rows, ROW_SIZE);
    }
    buffer_append(rows, row, ROW_SIZE);
}

bool read_back_log_has_damage(const struct read_back_log *log)
{
    for (size_t offset = 0; offset < log->rows.size; offset += ROW_SIZE) {
        if (get_row(log, offset).result == READ_BACK_DAMAGED) {
            return true;
        }
    }
    return false;
}

void read_back_log_store(const struct read_back_log *log)
{
    char folder[PATH_MAX];
    struct draft_file draft = {0};
    struct buffer bytes = {0};
    if (log->path[0] == '\0') {
        return;
    }
    snapshot_folder_of(log->path, folder);
    buffer_append(&bytes, log->rows.data, log->rows.size);
    snapshot_checksum_append(&bytes, 0);
    const bool is_written = !failed(draft_file_open(log->path, &draft)) &&
                            !failed(draft_file_hand_over(draft.fd, folder)) &&
                            !failed(file_write_all(draft.fd, buffer_slice(&bytes))) &&
                            !failed(draft_file_commit(&draft));
    /* The old rows could call a backup intact that has just been found damaged. */
    if (!is_written) {
        (void)unlink(log->path);
    }
    draft_file_discard(&draft);
    buffer_release(&bytes);
}
