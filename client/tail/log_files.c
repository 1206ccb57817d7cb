/*
 * Names and identities of a log's files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/crc32c.h"

#define CURRENT_SUFFIX ".current"
#define DIGITS "0123456789"
#define SERIES_MARK ".@"
#define STAMP "@00000000T000000" /* In the names of pushed files. */
#define STAMP_FRACTION ".000"    /* Behind it, at the end of the spool's names. */

/* The stem is the part of the name that all files of one log share. */
static void set_stem(struct log_files *files, const char *name)
{
    (void)snprintf(files->stem, sizeof(files->stem), "%s", name);
    size_t size = strlen(name);
    size_t suffix_size = strlen(CURRENT_SUFFIX);
    if (size > suffix_size && strcmp(name + size - suffix_size, CURRENT_SUFFIX) == 0) {
        files->stem[size - suffix_size] = '\0';
    }
    char *stamp = strstr(files->stem, SERIES_MARK);
    if (stamp != NULL && stamp != files->stem) {
        *stamp = '\0';
        files->is_series = true;
    }
}

struct status log_files_init(struct log_files *files, const char *path, const char *checkpoint_path)
{
    const char *slash = strrchr(path, '/');
    const char *name = basename(path);
    const char *own = checkpoint_path == NULL ? "" : basename(checkpoint_path);
    struct stat info;
    size_t folder_size = slash == NULL ? 0 : (size_t)(slash - path);
    *files = (struct log_files){0};
    files->is_folder = stat(path, &info) == 0 && S_ISDIR(info.st_mode);
    if (strlen(path) >= sizeof(files->path) || strlen(name) >= sizeof(files->name) ||
        (name[0] == '\0' && !files->is_folder)) {
        return fail(STATUS_INVALID, "log path is too long or does not name a file");
    }
    if (strlen(own) >= sizeof(files->own) ||
        (checkpoint_path != NULL && strcmp(path, checkpoint_path) == 0)) {
        return fail(STATUS_INVALID, "checkpoint path is too long or is the log itself");
    }
    (void)snprintf(files->own, sizeof(files->own), "%s", own);
    (void)snprintf(files->path, sizeof(files->path), "%s", path);
    (void)snprintf(files->name, sizeof(files->name), "%s", name);
    if (files->is_folder) {
        (void)snprintf(files->folder, sizeof(files->folder), "%s", path);
    } else if (slash == NULL) {
        (void)snprintf(files->folder, sizeof(files->folder), ".");
    } else {
        (void)snprintf(files->folder, sizeof(files->folder), "%.*s",
                       folder_size == 0 ? 1 : (int)folder_size, path);
    }
    set_stem(files, name);
    return OK;
}

/* ---------------------------------------------------------------------------------- identities */

static bool read_head(int file, char *head, uint64_t size, uint64_t *out_size)
{
    *out_size = 0;
    while (*out_size < size) {
        ssize_t got = pread(file, head + *out_size, size - *out_size, (off_t)*out_size);
        if (got < 0) {
            return false;
        }
        if (got == 0) {
            break;
        }
        *out_size += (uint64_t)got;
    }
    return true;
}

struct status log_identity_read(int file, uint64_t head_size_max, struct log_file_identity *out)
{
    char head[LOG_HEAD_SIZE_MAX];
    struct stat info;
    uint64_t size = 0;
    if (fstat(file, &info) != 0) {
        return fail_errno(errno, "stat the log");
    }
    if (!read_head(file, head, head_size_max < sizeof(head) ? head_size_max : sizeof(head),
                   &size)) {
        return fail_errno(errno, "read the log");
    }
    *out = (struct log_file_identity){
        .device = info.st_dev,
        .inode = info.st_ino,
        .head_size = size,
        .head_crc = crc32c(0, (struct slice){.data = head, .size = size}),
    };
    return OK;
}

bool log_identity_head_matches(int file, const struct log_file_identity *identity)
{
    char head[LOG_HEAD_SIZE_MAX];
    uint64_t size = 0;
    return identity->head_size <= sizeof(head) &&
           read_head(file, head, identity->head_size, &size) && size == identity->head_size &&
           crc32c(0, (struct slice){.data = head, .size = size}) == identity->head_crc;
}

/* --------------------------------------------------------------------------------------- names */

uint64_t log_files_order_ms(const char *name, uint64_t mtime_ms)
{
    char text[CLOCK_TEXT_SIZE];
    uint64_t at_ms = 0;
    const char *stamp = strrchr(name, '@');
    if (stamp == NULL || strlen(stamp) < strlen(STAMP) || stamp[9] != 'T') {
        return mtime_ms;
    }
    const char *rest = stamp + strlen(STAMP);
    const bool is_fraction = strlen(rest) == strlen(STAMP_FRACTION) && rest[0] == '.' &&
                             strspn(rest + 1, DIGITS) == strlen(rest + 1);
    (void)snprintf(text, sizeof(text), "%.4s-%.2s-%.2sT%.2s:%.2s:%.2s%.4sZ", stamp + 1, stamp + 5,
                   stamp + 7, stamp + 10, stamp + 12, stamp + 14, is_fraction ? rest : "");
    return clock_parse(slice_of(text), &at_ms) ? at_ms : mtime_ms;
}

/* The checkpoint and the feed's gaps, with the lock and the temporary files. */
bool log_files_is_own(const struct log_files *files, const char *name)
{
    size_t size = strlen(files->own);
    if (size == 0 || strncmp(name, files->own, size) != 0) {
        return false;
    }
    const char *rest = name + size;
    rest +=
        strncmp(rest, LOG_GAPS_SUFFIX, strlen(LOG_GAPS_SUFFIX)) == 0 ? strlen(LOG_GAPS_SUFFIX) : 0;
    return rest[0] == '\0' || strcmp(rest, ".lock") == 0 || strcmp(rest, ".new") == 0;
}

bool log_files_is_live(const struct log_files *files, const char *name)
{
    return !files->is_folder && !files->is_series && strcmp(name, files->name) == 0;
}

struct compression {
    const char *suffix;
    bool is_readable;
};

/* NULL if the suffix is that of no compression. */
static const struct compression *find_compression(const char *suffix)
{
    static const struct compression rows[] = {{".gz", true},  {".bz2", true},  {".xz", true},
                                              {".zst", true}, {".lz4", false}, {".Z", false},
                                              {".zip", false}};
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (strcmp(suffix, rows[i].suffix) == 0) {
            return &rows[i];
        }
    }
    return NULL;
}

static bool has_readable_compression(int folder, const char *name)
{
    char original[NAME_MAX + 1];
    const char *suffix = strrchr(name, '.');
    const struct compression *compression = suffix == NULL ? NULL : find_compression(suffix);
    if (compression == NULL) {
        return true;
    }
    (void)snprintf(original, sizeof(original), "%.*s", (int)(suffix - name), name);
    return compression->is_readable && faccessat(folder, original, F_OK, 0) != 0;
}

bool log_files_is_rotated(const struct log_files *files, int folder, const char *name)
{
    const size_t stem_size = strlen(files->stem);
    if (strncmp(name, files->stem, stem_size) != 0) {
        return false;
    }
    const char *rest = name + stem_size;
    return (rest[0] == '.' || rest[0] == '-') &&
           ((rest[1] >= '0' && rest[1] <= '9') || rest[1] == '@') &&
           has_readable_compression(folder, name);
}

bool log_files_is_similar(const struct log_files *files, const char *name)
{
    const char *extension = strrchr(files->name, '.');
    const size_t size = extension == NULL ? strlen(files->name) : (size_t)(extension - files->name);
    return strncmp(name, files->name, size) == 0 && strcmp(name, files->name) != 0;
}

static bool is_name_end(const char *rest)
{
    return rest[0] == '\0' || find_compression(rest) != NULL;
}

bool log_files_are_siblings(const struct log_files *files, const char *one, const char *other)
{
    for (const char *own = files->name; *own != '\0' && *own == *one; own++) {
        if (*one++ != *other++) {
            return false;
        }
    }
    while (!is_name_end(one) && !is_name_end(other)) {
        const size_t digits = strspn(one, DIGITS);
        const size_t other_digits = strspn(other, DIGITS);
        if (digits > 0 && other_digits > 0) {
            one += digits;
            other += other_digits;
        } else if (*one++ != *other++) {
            return false;
        }
    }
    return is_name_end(one) && is_name_end(other);
}

static bool is_path(const struct log_files *files, const char *name)
{
    return !files->is_folder && strcmp(name, files->name) == 0;
}

bool log_files_stat(const struct log_files *files, int folder, const char *name, struct stat *out)
{
    return fstatat(folder, name, out, is_path(files, name) ? 0 : AT_SYMLINK_NOFOLLOW) == 0;
}

int log_files_open(const struct log_files *files, int folder, const char *name)
{
    /* O_NONBLOCK: a pipe of that name must not hold us up. */
    return openat(folder, name,
                  O_RDONLY | O_CLOEXEC | O_NONBLOCK | (is_path(files, name) ? 0 : O_NOFOLLOW));
}
