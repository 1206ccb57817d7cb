/*
 * Compressing and decompressing an image, piece by piece.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "image_compression.h"

#include <errno.h>
#include <unistd.h>
#include <zstd.h>

#include "base/file.h"

#define PIECE_SIZE 65536U
#define LEVEL 1 /* Most of a large state is compressed already. */

/* An empty piece ends the frame. */
static struct status compress_piece(ZSTD_CCtx *context, struct slice piece, int out, uint64_t *size)
{
    char bytes[PIECE_SIZE];
    ZSTD_inBuffer input = {.src = piece.data, .size = piece.size};
    bool ends = piece.size == 0;
    for (;;) {
        ZSTD_outBuffer output = {.dst = bytes, .size = sizeof bytes};
        size_t left =
            ZSTD_compressStream2(context, &output, &input, ends ? ZSTD_e_end : ZSTD_e_continue);
        if (ZSTD_isError(left) != 0) {
            return fail(STATUS_NO_MEMORY, "compress the image: %s", ZSTD_getErrorName(left));
        }
        *size += output.pos;
        struct status status =
            file_write_all(out, (struct slice){.data = bytes, .size = output.pos});
        if (failed(status) || (ends ? left == 0 : input.pos == input.size)) {
            return status;
        }
    }
}

struct status image_compress(int image, int out, uint64_t *image_size, uint64_t *compressed_size)
{
    char bytes[PIECE_SIZE];
    ZSTD_CCtx *context = ZSTD_createCCtx();
    if (context == NULL) {
        return fail(STATUS_NO_MEMORY, "compress the image");
    }
    (void)ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, LEVEL);
    *image_size = 0;
    *compressed_size = 0;
    struct status status = OK;
    for (ssize_t got = 1; got > 0 && !failed(status);) {
        got = pread(image, bytes, sizeof bytes, (off_t)*image_size);
        const struct slice piece = {.data = bytes, .size = got < 0 ? 0 : (size_t)got};
        status = got < 0 ? fail_errno(errno, "read the image")
                         : compress_piece(context, piece, out, compressed_size);
        *image_size += piece.size;
    }
    (void)ZSTD_freeCCtx(context);
    return status;
}

struct status image_decompress(struct image_decompressor *decompressor, struct slice part)
{
    char bytes[PIECE_SIZE];
    ZSTD_inBuffer input = {.src = part.data, .size = part.size};
    if (decompressor->context == NULL) {
        decompressor->context = ZSTD_createDCtx();
    }
    struct status status =
        decompressor->context == NULL ? fail(STATUS_NO_MEMORY, "decompress the image") : OK;
    for (bool has_more = true; has_more && !failed(status);) {
        ZSTD_outBuffer output = {.dst = bytes, .size = sizeof bytes};
        size_t due = ZSTD_decompressStream(decompressor->context, &output, &input);
        if (ZSTD_isError(due) != 0) {
            return fail(STATUS_CORRUPT, "decompress the image: %s", ZSTD_getErrorName(due));
        }
        if (output.pos > decompressor->left) {
            return fail(STATUS_CORRUPT, "the image is larger than the header says");
        }
        decompressor->left -= output.pos;
        decompressor->is_complete = due == 0;
        has_more = input.pos < input.size || (due != 0 && output.pos == output.size);
        if (decompressor->out >= 0) {
            status = file_write_all(decompressor->out,
                                    (struct slice){.data = bytes, .size = output.pos});
        }
    }
    return status;
}

struct status image_decompress_end(struct image_decompressor *decompressor)
{
    (void)ZSTD_freeDCtx(decompressor->context);
    decompressor->context = NULL;
    return decompressor->is_complete && decompressor->left == 0
               ? OK
               : fail(STATUS_CORRUPT, "the image is smaller than the header says");
}
