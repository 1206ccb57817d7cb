/*
 * Which files belong to a log: their names, and telling them apart by their first bytes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_FILES_H
#define LOG_FILES_H

#include <limits.h>
#include <stdbool.h>
#include <sys/stat.h>

#include "log_checkpoint.h"

#define LOG_HEAD_SIZE_MAX                                                                          \
    1024 /* Bytes that tell a file from another: header lines with their time. */

#define LOG_GAPS_SUFFIX ".gaps" /* Behind the checkpoint's name, for the file of the feed's gaps. */

/* A log is a file and its rotated predecessors in the same folder: "mail.log", "mail.log.1",
 * "mail.log-20200302.gz", and for the appliance's own "mail.current" also "mail.@20200302T100000.s". */
struct log_files {
    char path[PATH_MAX];
    char folder[PATH_MAX];
    char name[NAME_MAX + 1];
    char stem[NAME_MAX + 1]; /* What the names of rotated files begin with. */
    char own[NAME_MAX + 1];  /* Name of our checkpoint, whose files are no logs; may be empty. */
    bool is_series; /* "mail.@20200302T100000.s": one of many, none of which is the live one. */
    bool is_folder; /* `path` is one: see log_folder.h. */
};

/* `checkpoint_path` may be NULL. STATUS_INVALID if a path is too long, or both are the same. */
MUST_USE struct status log_files_init(struct log_files *files, const char *path,
                                      const char *checkpoint_path);

/* Whether a file is our checkpoint, or one that belongs to it. */
bool log_files_is_own(const struct log_files *files, const char *name);

/* The time in a file's name, which says the order even if files arrive late; else that of its last change.
 * The spool's names have milliseconds: "syslog.@20260302T100000.123". */
uint64_t log_files_order_ms(const char *name, uint64_t mtime_ms);

/* The identity of an open file by its first bytes, at most `head_size_max` of them. */
MUST_USE struct status log_identity_read(int file, uint64_t head_size_max,
                                         struct log_file_identity *out);

/* Whether an open file begins as the identity says. */
bool log_identity_head_matches(int file, const struct log_file_identity *identity);

/* Whether this is the name under which a rotated log is written. A folder and a series have none. */
bool log_files_is_live(const struct log_files *files, const char *name);

/* Whether a name in the open folder is that of a rotated file. A compressed file counts only once its original is gone,
 * because until then it may be unfinished. */
bool log_files_is_rotated(const struct log_files *files, int folder, const char *name);

/* Whether a name begins as the log's does, up to its extension, and is not the log's own. */
bool log_files_is_similar(const struct log_files *files, const char *name);

/* Whether two names differ only in their compression, and in numbers that are no part of the log's name. So do
 * "mail.1.log" and "mail.2.log.gz". */
bool log_files_are_siblings(const struct log_files *files, const char *one, const char *other);

/* Both take a name in the open folder, and follow a link only if it is the log's own path. The second returns -1 and sets
 * errno as open() does. */
bool log_files_stat(const struct log_files *files, int folder, const char *name, struct stat *out);
int log_files_open(const struct log_files *files, int folder, const char *name);

static inline uint64_t log_files_mtime_ns(const struct stat *info)
{
    return (uint64_t)info->st_mtim.tv_sec * 1000000000U + (uint64_t)info->st_mtim.tv_nsec;
}

static inline bool log_identity_has_inode(const struct log_file_identity *identity,
                                          const struct stat *info)
{
    return identity->device == info->st_dev && identity->inode == info->st_ino;
}

#endif
