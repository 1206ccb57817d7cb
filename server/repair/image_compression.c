/*
 * Decompressing an image, piece by piece.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "image_compression.h"

#include <zstd.h>

#include "base/file.h"

#define PIECE_SIZE 65536U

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
