/*
 * The calls to zlib, libbz2, liblzma and libzstd.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_codec.h"

#define ZLIB_CONST

#include <bzlib.h>
#include <lzma.h>
#include <stdlib.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "base/alloc.h"

#define GZIP_ONLY 16                      /* Added to the size of zlib's window. */
#define XZ_MEMORY_MAX (UINT64_C(2) << 30) /* xz allows a dictionary of 1.5 GiB. */

struct log_codec {
    enum log_kind kind;
    z_stream gzip;
    bz_stream bzip2;
    lzma_stream xz;
    ZSTD_DStream *zstd;
};

static enum log_codec_outcome outcome_of(bool is_sound, bool is_end, bool lacks_memory)
{
    if (is_end || is_sound) {
        return is_end ? LOG_CODEC_END : LOG_CODEC_MORE;
    }
    return lacks_memory ? LOG_CODEC_NO_MEMORY : LOG_CODEC_DAMAGED;
}

static enum log_codec_outcome run_gzip(z_stream *stream, struct slice *input, void *out,
                                       size_t *size)
{
    stream->next_in = input->data;
    stream->avail_in = (unsigned)input->size;
    stream->next_out = out;
    stream->avail_out = (unsigned)*size;
    const int code = inflate(stream, Z_NO_FLUSH);
    *input = (struct slice){stream->next_in, stream->avail_in};
    *size -= stream->avail_out;
    return outcome_of(code == Z_OK || code == Z_BUF_ERROR, code == Z_STREAM_END,
                      code == Z_MEM_ERROR);
}

static enum log_codec_outcome run_bzip2(bz_stream *stream, struct slice *input, void *out,
                                        size_t *size)
{
    stream->next_in = (char *)(uintptr_t)input->data; /* It is only read. */
    stream->avail_in = (unsigned)input->size;
    stream->next_out = out;
    stream->avail_out = (unsigned)*size;
    const int code = BZ2_bzDecompress(stream);
    *input = (struct slice){stream->next_in, stream->avail_in};
    *size -= stream->avail_out;
    return outcome_of(code == BZ_OK, code == BZ_STREAM_END, code == BZ_MEM_ERROR);
}

static enum log_codec_outcome run_xz(lzma_stream *stream, struct slice *input, void *out,
                                     size_t *size)
{
    stream->next_in = input->data;
    stream->avail_in = (unsigned)input->size;
    stream->next_out = out;
    stream->avail_out = (unsigned)*size;
    const lzma_ret code = lzma_code(stream, LZMA_RUN);
    *input = (struct slice){stream->next_in, stream->avail_in};
    *size -= stream->avail_out;
    return outcome_of(code == LZMA_OK, code == LZMA_STREAM_END, code == LZMA_MEM_ERROR);
}

static enum log_codec_outcome run_zstd(ZSTD_DStream *stream, struct slice *input, void *out,
                                       size_t *size)
{
    ZSTD_inBuffer from = {input->data, input->size, 0};
    ZSTD_outBuffer to = {out, *size, 0};
    const size_t code = ZSTD_decompressStream(stream, &to, &from);
    *input = (struct slice){(const char *)input->data + from.pos, input->size - from.pos};
    *size = to.pos;
    return outcome_of(!ZSTD_isError(code), code == 0,
                      ZSTD_getErrorCode(code) == ZSTD_error_memory_allocation);
}

enum log_codec_outcome log_codec_run(struct log_codec *codec, struct slice *input, void *out,
                                     size_t *size)
{
    if (codec->kind == LOG_KIND_GZIP) {
        return run_gzip(&codec->gzip, input, out, size);
    }
    if (codec->kind == LOG_KIND_BZIP2) {
        return run_bzip2(&codec->bzip2, input, out, size);
    }
    return codec->kind == LOG_KIND_XZ ? run_xz(&codec->xz, input, out, size)
                                      : run_zstd(codec->zstd, input, out, size);
}

bool log_codec_may_begin(enum log_kind kind, unsigned char byte)
{
    /* zstd has sixteen kinds of skippable frames (RFC 8878, 3.1.2). */
    return byte == (unsigned char)log_kind_mark(kind)[0] ||
           (kind == LOG_KIND_ZSTD && byte >> 4 == 5);
}

static bool begin(struct log_codec *codec)
{
    if (codec->kind == LOG_KIND_GZIP) {
        return inflateInit2(&codec->gzip, MAX_WBITS + GZIP_ONLY) == Z_OK;
    }
    if (codec->kind == LOG_KIND_BZIP2) {
        return BZ2_bzDecompressInit(&codec->bzip2, 0, 0) == BZ_OK;
    }
    if (codec->kind == LOG_KIND_XZ) {
        return lzma_stream_decoder(&codec->xz, XZ_MEMORY_MAX, 0) == LZMA_OK;
    }
    codec->zstd = ZSTD_createDStream();
    /* "zstd --long=31" has a window of 2 GiB, of which only as much is touched as the text fills. */
    const int window_log = ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound;
    return codec->zstd != NULL &&
           !ZSTD_isError(ZSTD_DCtx_setParameter(codec->zstd, ZSTD_d_windowLogMax, window_log));
}

/* Each library takes a stream that was never begun. */
void log_codec_destroy(struct log_codec *codec)
{
    if (codec == NULL) {
        return;
    }
    (void)inflateEnd(&codec->gzip);
    (void)BZ2_bzDecompressEnd(&codec->bzip2);
    lzma_end(&codec->xz);
    (void)ZSTD_freeDStream(codec->zstd);
    free(codec);
}

struct log_codec *log_codec_create(enum log_kind kind)
{
    struct log_codec *codec = alloc_zeroed(1, sizeof(*codec));
    codec->kind = kind;
    if (!begin(codec)) {
        log_codec_destroy(codec);
        return NULL;
    }
    return codec;
}
