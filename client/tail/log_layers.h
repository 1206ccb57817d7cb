/*
 * Taking the layers off a file: compression, UTF-16, and archives, in any nesting.
 *
 *     file -> gzip -> tar -+-> mail.current                     member "esa1/mail.current"
 *                          +-> xz -> text                       member "esa1/mail.1.xz"
 *                          +-> zip -> UTF-16 -> text            member "more.zip/export.csv"
 *
 *     status = log_layers_open(file, true, NULL, &layers);
 *     while (log_layers_next(layers, &member)) {
 *         while ((chunk = log_layers_read(layers)).size > 0) ...      as far as it is wanted
 *         status = log_layers_problem(layers, &is_truncated);
 *     }
 *
 * A file without an archive has one member, whose path is empty. Nothing is written to disk, and no path is ever
 * opened. Layers are recognised by their first bytes, not by names.
 *
 * No layer may give more than LOG_LAYERS_RATIO_MAX times the size of the file, all its members together: logs never do,
 * but files made to exhaust disks or time do.
 *
 * A truncated file, or a tar file without its end mark, gives all that can be unpacked. The block that was cut is lost,
 * which is about 900 KB of text with bzip2, and 128 KiB with zstd. Concatenated streams and tar files are read whole,
 * but of concatenated zip files at most one is read.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_LAYERS_H
#define LOG_LAYERS_H

#include "parse/log_kind.h"

#define LOG_LAYERS_RATIO_MAX 250U
#define LOG_LAYERS_FREE_SIZE (UINT64_C(16) << 20U) /* Bytes; so much is always allowed. */
#define LOG_LAYERS_DEPTH_MAX 6                     /* A tar.gz is two. */
#define LOG_LAYERS_MEMBERS_MAX 65536
#define LOG_LAYERS_PATH_SIZE 1024 /* A longer path is cut. */
#define LOG_LAYERS_CHUNK_SIZE ((size_t)64 << 10)

enum log_member_type {
    LOG_MEMBER_FILE,
    LOG_MEMBER_SPECIAL, /* A link or a device. */
    LOG_MEMBER_DAMAGE,  /* The archive `path` ends early; log_layers_problem() says why. */
};

/* Valid until the next member is asked for; `head` only until the second read. */
struct log_member {
    enum log_member_type type;
    const char *path; /* Printable. */
    uint64_t mtime_ms;
    struct slice head; /* The first chunk of its text. */
};

struct log_layers;

/* The file stays the caller's, and its offset is not used. Unless `enters_archives`, the text of an archive is its
 * bytes. For `charset`, see member_name.h. Fails as fail_errno() says. */
MUST_USE struct status log_layers_open(int file, bool enters_archives, const char *charset,
                                       struct log_layers **out);
void log_layers_close(struct log_layers *layers); /* Takes NULL. */

bool log_layers_next(struct log_layers *layers, struct log_member *out);

/* The next chunk of the member, from its beginning. Empty at its end. */
struct slice log_layers_read(struct log_layers *layers);

/*
 * Why the member has ended early: STATUS_CORRUPT for what is damaged, encrypted or beyond a limit, else a failure
 * of this machine. `*is_truncated`: the data just ends, so what came before is sound.
 */
MUST_USE struct status log_layers_problem(struct log_layers *layers, bool *is_truncated);

#endif
