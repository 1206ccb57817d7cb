/*
 * The only member of a file, by offsets. No decoder continues after an end, so a file that has grown is unpacked
 * anew, up to the offset.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_unpack.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"

#define MARK_SIZE_MAX 16

struct log_unpack {
    int file;
    off_t file_size;           /* When `layers` was opened. */
    struct log_layers *layers; /* NULL: not begun. */
    struct buffer text;        /* The chunk, and the beginning of the next line. */
    struct slice chunk;
    uint64_t chunk_offset;
    bool is_over;
    struct status problem;
};

bool log_unpack_is_packed(int file)
{
    char mark[MARK_SIZE_MAX];
    ssize_t got = pread(file, mark, sizeof(mark), 0);
    return got > 0 && log_kind_class(log_kind_of_marks((struct slice){mark, (size_t)got})) ==
                          LOG_CLASS_ENCODED;
}

struct log_unpack *log_unpack_open(int file)
{
    if (!log_unpack_is_packed(file)) {
        return NULL;
    }
    struct log_unpack *unpack = alloc_zeroed(1, sizeof(*unpack));
    unpack->file = file;
    return unpack;
}

void log_unpack_close(struct log_unpack *unpack)
{
    if (unpack != NULL) {
        log_layers_close(unpack->layers);
        buffer_release(&unpack->text);
        free(unpack);
    }
}

static struct status begin_if_needed(struct log_unpack *unpack)
{
    struct stat info = {0};
    struct log_member member;
    if (unpack->layers != NULL && !unpack->is_over) {
        return OK;
    }
    (void)fstat(unpack->file, &info); /* Cannot fail: it is open. */
    if (unpack->layers != NULL && info.st_size == unpack->file_size) {
        return OK;
    }
    log_layers_close(unpack->layers);
    buffer_release(&unpack->text);
    *unpack = (struct log_unpack){.file = unpack->file, .file_size = info.st_size};
    struct status status = log_layers_open(unpack->file, false, NULL, &unpack->layers);
    if (!failed(status)) {
        (void)log_layers_next(unpack->layers, &member); /* There is always one. */
    }
    return status;
}

/* A line is held back until it ends: cut short, "MID 4711" would be another message. */
static struct status read_chunk(struct log_unpack *unpack)
{
    bool is_truncated = false;
    const struct slice more = log_layers_read(unpack->layers);
    if (unpack->chunk.size > 0) {
        buffer_consume(&unpack->text, unpack->chunk.size);
    }
    unpack->chunk_offset += unpack->chunk.size;
    unpack->chunk.size = 0;
    buffer_append(&unpack->text, more.data, more.size);
    unpack->chunk = buffer_slice(&unpack->text);
    if (more.size > 0) {
        const char *end = memrchr(unpack->text.data, '\n', unpack->text.size);
        if (end != NULL) {
            unpack->chunk.size = (size_t)(end + 1 - unpack->text.data);
        } else if (unpack->chunk_offset > 0 && unpack->text.size < LOG_LAYERS_CHUNK_SIZE) {
            unpack->chunk.size = 0;
        }
        return OK;
    }
    const struct status status = log_layers_problem(unpack->layers, &is_truncated);
    const bool is_cut = status.code == STATUS_CORRUPT;
    unpack->problem = is_cut ? status : OK;
    unpack->is_over = is_cut || unpack->chunk.size == 0;
    return is_cut ? OK : status;
}

struct status log_unpack_read(struct log_unpack *unpack, uint64_t offset, char *out, size_t size,
                              size_t *got)
{
    struct status status = begin_if_needed(unpack);
    *got = 0;
    while (!failed(status) && !unpack->is_over && *got < size) {
        const uint64_t skipped = offset + *got - unpack->chunk_offset;
        if (skipped >= unpack->chunk.size) {
            status = read_chunk(unpack);
            continue;
        }
        const size_t left = unpack->chunk.size - (size_t)skipped;
        const size_t taken = left < size - *got ? left : size - *got;
        memcpy(out + *got, (const char *)unpack->chunk.data + skipped, taken);
        *got += taken;
    }
    return status;
}

struct status log_unpack_problem(const struct log_unpack *unpack)
{
    return unpack->problem;
}
