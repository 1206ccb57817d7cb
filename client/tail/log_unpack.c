/*
 * Unpacking, by zlib's own file reader: it continues where a file has grown.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>
#include <zlib.h>

#include "base/alloc.h"

struct log_unpack {
    gzFile file;
    bool is_cut;
};

bool log_unpack_is_packed(int file)
{
    unsigned char mark[2] = {0};
    return pread(file, mark, sizeof(mark), 0) == sizeof(mark) && mark[0] == 0x1f && mark[1] == 0x8b;
}

struct status log_unpack_open(int file, struct log_unpack **out)
{
    *out = NULL;
    if (!log_unpack_is_packed(file)) {
        return OK;
    }
    struct log_unpack *unpack = alloc_zeroed(1, sizeof(*unpack));
    int copy = unpack == NULL ? -1 : fcntl(file, F_DUPFD_CLOEXEC, 0);
    if (copy >= 0 && lseek(copy, 0, SEEK_SET) == 0) {
        unpack->file = gzdopen(copy, "rb");
    }
    if (unpack == NULL || unpack->file == NULL) {
        if (copy >= 0) {
            close(copy);
        }
        free(unpack);
        return fail(STATUS_NO_MEMORY, "open a compressed log");
    }
    *out = unpack;
    return OK;
}

void log_unpack_close(struct log_unpack *unpack)
{
    if (unpack != NULL) {
        (void)gzclose_r(unpack->file);
        free(unpack);
    }
}

static bool is_too_large(struct log_unpack *unpack, uint64_t offset)
{
    uint64_t packed = (uint64_t)gzoffset(unpack->file);
    return offset > LOG_UNPACK_FREE_SIZE && offset / LOG_UNPACK_RATIO_MAX > packed;
}

struct status log_unpack_read(struct log_unpack *unpack, uint64_t offset, char *out, size_t size,
                              size_t *got)
{
    int error = Z_OK;
    *got = 0;
    (void)gzerror(unpack->file, &error);
    if (error == Z_BUF_ERROR || error == Z_OK) {
        gzclearerr(unpack->file); /* Its end may not be the end any more. */
    }
    bool seeks = (uint64_t)gztell(unpack->file) != offset;
    if (seeks && gzseek(unpack->file, (z_off_t)offset, SEEK_SET) < 0) {
        unpack->is_cut = true;
        return OK;
    }
    /* zlib seeks only when it reads next. Until then, gzoffset() is not that of `offset`. */
    int read =
        !seeks && is_too_large(unpack, offset) ? -1 : gzread(unpack->file, out, (unsigned)size);
    (void)gzerror(unpack->file, &error);
    if (error == Z_ERRNO) {
        return fail_errno(errno, "read a compressed log");
    }
    if (error == Z_MEM_ERROR) {
        return fail(STATUS_NO_MEMORY, "unpack a log");
    }
    unpack->is_cut = read < 0 || error != Z_OK;
    *got = read > 0 ? (size_t)read : 0;
    return OK;
}

bool log_unpack_is_cut(const struct log_unpack *unpack)
{
    return unpack->is_cut;
}
