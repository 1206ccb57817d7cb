/*
 * One interface to the decoders of gzip, bzip2, xz and zstd.
 *
 * libarchive has these too, but it discards up to 128 KiB of sound text when a file is truncated, and does not check
 * gzip's checksum.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_CODEC_H
#define LOG_CODEC_H

#include "parse/log_kind.h"

enum log_codec_outcome {
    LOG_CODEC_MORE,
    LOG_CODEC_END, /* Of the stream. Another stream needs another decoder. */
    LOG_CODEC_DAMAGED,
    LOG_CODEC_NO_MEMORY,
};

struct log_codec;

/* `kind` is one of the four. NULL when memory runs out. */
struct log_codec *log_codec_create(enum log_kind kind);
void log_codec_destroy(struct log_codec *codec); /* Takes NULL. */

/* Whether a stream of this kind can begin with `byte`. */
bool log_codec_may_begin(enum log_kind kind, unsigned char byte);

/* Take bytes off `input`, which may be empty. `*size` is the room at `out`, and becomes the number of bytes written. */
enum log_codec_outcome log_codec_run(struct log_codec *codec, struct slice *input, void *out,
                                     size_t *size);

#endif
