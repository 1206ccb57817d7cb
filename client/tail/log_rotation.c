/*
 * Finding copies by their first bytes.
 *
 * A listing of a folder can miss a file that is renamed meanwhile, and the feed is woken by just those renames. So a
 * file counts as gone, or as the next one, only when two listings agree.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_rotation.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/crc32c.h"
#include "log_unpack.h"

/* Fewer bytes than this do not prove that a file is a copy. */
#define PROOF_SIZE_MIN 64
#define LISTINGS_MAX 8
#define SUBFOLDERS_MAX 64

/* The first bytes of a file as they are stored, and if it is compressed, also unpacked. */
struct heads {
    char stored[LOG_HEAD_SIZE_MAX];
    size_t stored_size;
    char text[LOG_HEAD_SIZE_MAX];
    size_t text_size;
    bool is_packed;
};

static void read_heads(int file, struct heads *out)
{
    const ssize_t got = pread(file, out->stored, sizeof(out->stored), 0);
    struct log_unpack *unpack = log_unpack_open(file);
    out->stored_size = got > 0 ? (size_t)got : 0;
    out->is_packed = unpack != NULL;
    if (unpack == NULL ||
        failed(log_unpack_read(unpack, 0, out->text, sizeof(out->text), &out->text_size))) {
        out->text_size = 0;
    }
    log_unpack_close(unpack);
}

static bool begins_as(const char *bytes, size_t size, const struct log_file_identity *identity)
{
    return identity->head_size <= size &&
           crc32c(0, (struct slice){bytes, identity->head_size}) == identity->head_crc;
}

static bool is_copy(const struct heads *heads, const struct log_file_identity *identity)
{
    return identity->head_size >= PROOF_SIZE_MIN &&
           (begins_as(heads->stored, heads->stored_size, identity) ||
            begins_as(heads->text, heads->text_size, identity));
}

/* ------------------------------------------------------------------------------- finding a file */

/* From the worst to the best. A compressed copy may be unfinished while there is a plain one. */
enum match { MATCH_NONE, MATCH_SHORT_COPY, MATCH_PACKED_COPY, MATCH_COPY, MATCH_ITSELF };

struct search {
    const struct log_files *files;
    const struct log_file_identity *identity;
    uint64_t size_min;
    bool takes_copies;
    enum match match;
    int file; /* The best so far; -1: none. */
    char subfolder[NAME_MAX + 1];
    char name[NAME_MAX + 1];
};

static enum match match_of(const struct search *search, int file)
{
    struct heads heads;
    struct stat info;
    if (fstat(file, &info) != 0) {
        return MATCH_NONE;
    }
    const bool is_short = (uint64_t)info.st_size < search->size_min;
    if (log_identity_has_inode(search->identity, &info) &&
        log_identity_head_matches(file, search->identity)) {
        return is_short && !log_unpack_is_packed(file) ? MATCH_NONE : MATCH_ITSELF;
    }
    read_heads(file, &heads);
    if (!is_copy(&heads, search->identity)) {
        return MATCH_NONE;
    }
    if (heads.is_packed) {
        return MATCH_PACKED_COPY;
    }
    return is_short ? MATCH_SHORT_COPY : MATCH_COPY;
}

static bool is_candidate(const struct search *search, int folder, const char *name)
{
    struct stat info;
    if (!log_files_stat(search->files, folder, name, &info) || !S_ISREG(info.st_mode)) {
        return false;
    }
    const bool has_inode = log_identity_has_inode(search->identity, &info);
    if (has_inode || !search->takes_copies) {
        return has_inode;
    }
    /* Other logs of the appliance can have the same header, so a strange name needs all the first bytes. */
    return log_folder_may_be_log(search->files, folder, name, &info) ||
           (search->identity->head_size == LOG_HEAD_SIZE_MAX && !log_folder_is_partial(name));
}

/* An empty `subfolder` is the log's folder itself. NULL if it cannot be listed, or is a link. */
static DIR *open_listing(const struct log_files *files, const char *subfolder)
{
    char path[PATH_MAX];
    if (snprintf(path, sizeof(path), "%s/%s", files->folder, subfolder) >= (int)sizeof(path)) {
        return NULL;
    }
    const int folder =
        open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | (subfolder[0] == '\0' ? 0 : O_NOFOLLOW));
    DIR *listing = folder < 0 ? NULL : fdopendir(folder);
    if (listing == NULL && folder >= 0) {
        close(folder);
    }
    return listing;
}

static void consider(struct search *search, int folder, const char *subfolder, const char *name)
{
    /* Most subfolders belong to other programs, whose files are not opened. */
    if ((subfolder[0] != '\0' && !log_files_is_similar(search->files, name)) ||
        !is_candidate(search, folder, name)) {
        return;
    }
    int file = log_files_open(search->files, folder, name);
    const enum match match = file < 0 ? MATCH_NONE : match_of(search, file);
    if (match > search->match) {
        const int worse = search->file;
        search->match = match;
        search->file = file;
        (void)snprintf(search->subfolder, sizeof(search->subfolder), "%s", subfolder);
        (void)snprintf(search->name, sizeof(search->name), "%s", name);
        file = worse;
    }
    if (file >= 0) {
        close(file);
    }
}

/* False if there is no such folder. */
static bool search_folder(struct search *search, const char *subfolder)
{
    DIR *listing = open_listing(search->files, subfolder);
    if (listing == NULL) {
        return false;
    }
    for (const struct dirent *entry = readdir(listing); entry != NULL; entry = readdir(listing)) {
        consider(search, dirfd(listing), subfolder, entry->d_name);
    }
    closedir(listing);
    return true;
}

static void search_subfolders(struct search *search)
{
    size_t count = 0;
    DIR *listing = opendir(search->files->folder);
    if (listing == NULL) {
        return;
    }
    for (const struct dirent *entry = readdir(listing); entry != NULL && count < SUBFOLDERS_MAX;
         entry = readdir(listing)) {
        if ((entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN) &&
            strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            count += search_folder(search, entry->d_name);
        }
    }
    closedir(listing);
}

static struct search find(const struct log_files *files, const struct log_file_identity *identity,
                          uint64_t size_min)
{
    struct search search = {.files = files, .identity = identity, .size_min = size_min, .file = -1};
    (void)search_folder(&search, "");
    search.takes_copies = true;
    for (int i = 0; i < 2 && search.file < 0; i++) {
        (void)search_folder(&search, "");
        if (search.file < 0 && !files->is_folder && !files->is_series) {
            search_subfolders(&search);
        }
    }
    return search;
}

int log_rotation_find(const struct log_files *files, const struct log_file_identity *identity,
                      uint64_t size_min)
{
    return find(files, identity, size_min).file;
}

/* ---------------------------------------------------------------------- files that are not read */

/* Whether a file has text that is neither that of the file found nor that of `next`. A file that cannot be opened may. */
static bool has_other_text(const struct search *found, int folder, const char *name,
                           const struct log_file_identity *next)
{
    struct heads heads;
    const int file = log_files_open(found->files, folder, name);
    if (file < 0) {
        return errno != ENOENT;
    }
    read_heads(file, &heads);
    close(file);
    return (!heads.is_packed || heads.text_size > 0) && !is_copy(&heads, found->identity) &&
           !is_copy(&heads, next);
}

/* Whether a sibling of the file found was last changed between that file and the open file `next`. */
static bool has_sibling_before(const struct search *found, DIR *listing, int next)
{
    struct log_file_identity identity;
    struct stat first;
    struct stat last;
    if (fstat(found->file, &first) != 0 || fstat(next, &last) != 0 ||
        failed(log_identity_read(next, LOG_HEAD_SIZE_MAX, &identity))) {
        return false;
    }
    for (const struct dirent *entry = readdir(listing); entry != NULL; entry = readdir(listing)) {
        struct stat info;
        if (log_files_are_siblings(found->files, found->name, entry->d_name) &&
            log_files_stat(found->files, dirfd(listing), entry->d_name, &info) &&
            S_ISREG(info.st_mode) && info.st_size > 0 &&
            !log_identity_has_inode(&identity, &info) &&
            log_files_mtime_ns(&info) > log_files_mtime_ns(&first) &&
            log_files_mtime_ns(&info) <= log_files_mtime_ns(&last) &&
            has_other_text(found, dirfd(listing), entry->d_name, &identity)) {
            return true;
        }
    }
    return false;
}

enum log_step log_rotation_step(const struct log_files *files,
                                const struct log_file_identity *identity, int next)
{
    const struct search found = find(files, identity, 0);
    if (found.file < 0) {
        return LOG_STEP_UNKNOWN;
    }
    DIR *listing = open_listing(files, found.subfolder);
    const bool skips =
        listing != NULL &&
        (found.subfolder[0] != '\0' || !log_files_is_rotated(files, dirfd(listing), found.name)) &&
        has_sibling_before(&found, listing, next);
    if (listing != NULL) {
        closedir(listing);
    }
    close(found.file);
    return skips ? LOG_STEP_SKIPS : LOG_STEP_WHOLE;
}

/* ------------------------------------------------------------------------- files that were read */

/* NULL if no file was read. */
static struct log_read_file *find_oldest(struct log_folder *folder)
{
    struct log_read_file *oldest = NULL;
    for (size_t i = 0; i < folder->count; i++) {
        struct log_read_file *file = &folder->files[i];
        if (file->size > 0 && (oldest == NULL || file->mtime_ns < oldest->mtime_ns)) {
            oldest = file;
        }
    }
    return oldest;
}

static void forget_oldest(struct log_folder *folder)
{
    struct log_read_file *oldest = find_oldest(folder);
    while (oldest != NULL && folder->count > LOG_ROTATION_FILES_MAX) {
        folder->count--;
        memmove(oldest, oldest + 1,
                (size_t)(folder->files + folder->count - oldest) * sizeof(*oldest));
        oldest = find_oldest(folder);
    }
    if (oldest != NULL && folder->count == LOG_ROTATION_FILES_MAX) {
        folder->read_before_ns = oldest->mtime_ns + 1;
    }
}

static bool is_recent_rotated(const struct log_folder *folder, const struct log_files *files,
                              int listing, const char *name, struct stat *info)
{
    return !log_files_is_live(files, name) && log_folder_may_be_log(files, listing, name, info) &&
           log_files_mtime_ns(info) >= folder->read_before_ns;
}

static struct status add_entry(struct log_folder *folder, const struct log_read_file *file)
{
    struct log_read_file *entry = NULL;
    const struct status status = log_folder_entry(folder, &file->identity, &entry);
    if (!failed(status)) {
        *entry = *file;
        forget_oldest(folder);
    }
    return status;
}

static struct status skip_one(struct log_folder *folder, const struct log_files *files, int listing,
                              const char *name, const struct stat *info)
{
    struct log_read_file read = {.identity = {.device = info->st_dev, .inode = info->st_ino},
                                 .size = (uint64_t)info->st_size,
                                 .mtime_ns = log_files_mtime_ns(info),
                                 .offset = (uint64_t)info->st_size};
    const int file = log_files_open(files, listing, name);
    /* A file that cannot be read is known by its inode alone. */
    if (file >= 0) {
        (void)failed(log_identity_read(file, LOG_HEAD_SIZE_MAX, &read.identity));
        close(file);
    }
    return add_entry(folder, &read);
}

struct status log_rotation_skip_older(struct log_folder *folder, const struct log_files *files,
                                      uint64_t before_ns)
{
    struct status status = OK;
    DIR *listing = opendir(files->folder);
    if (listing == NULL) {
        return OK; /* The file is read all the same, and its rotation says why it is not followed. */
    }
    for (const struct dirent *entry = readdir(listing); entry != NULL && !failed(status);
         entry = readdir(listing)) {
        struct stat info;
        if (is_recent_rotated(folder, files, dirfd(listing), entry->d_name, &info) &&
            log_files_mtime_ns(&info) < before_ns) {
            status = skip_one(folder, files, dirfd(listing), entry->d_name, &info);
        }
    }
    closedir(listing);
    return status;
}

void log_rotation_reset(struct log_folder *folder, const struct log_file_identity *identity)
{
    for (size_t i = 0; i < folder->count; i++) {
        const struct log_file_identity one = folder->files[i].identity;
        if (one.head_size == identity->head_size && one.head_crc == identity->head_crc) {
            log_folder_reset(folder, &one);
        }
    }
}

/* The entry for an open file, if that is a new copy of one of the `originals`. */
static bool describe_copy(int file, const struct log_read_file *originals, size_t count,
                          struct log_read_file *out)
{
    struct heads heads;
    struct stat info;
    const struct log_read_file *best = NULL;
    if (fstat(file, &info) != 0) {
        return false;
    }
    read_heads(file, &heads);
    for (size_t i = 0; i < count; i++) {
        const struct log_read_file *one = &originals[i];
        if (log_identity_has_inode(&one->identity, &info) &&
            begins_as(heads.stored, heads.stored_size, &one->identity)) {
            return false;
        }
        if (one->size > 0 && !one->stays && is_copy(&heads, &one->identity) &&
            (best == NULL || one->offset > best->offset)) {
            best = one;
        }
    }
    if (best == NULL) {
        return false;
    }
    *out = (struct log_read_file){.identity = best->identity,
                                  .size = (uint64_t)info.st_size,
                                  .mtime_ns = log_files_mtime_ns(&info),
                                  .offset = best->offset};
    out->identity.device = info.st_dev;
    out->identity.inode = info.st_ino;
    /* A longer copy looks like a file that has grown, so its rest is read. */
    if (!heads.is_packed && out->size > out->offset) {
        out->size = out->offset;
    }
    return true;
}

static bool is_unchanged(struct log_folder *folder, const struct stat *info)
{
    const struct log_read_file *known = log_folder_find(folder, info->st_dev, info->st_ino);
    return known != NULL && known->size == (uint64_t)info->st_size &&
           known->mtime_ns == log_files_mtime_ns(info);
}

/* A copy may get the inode of another original, so the originals are taken from the entries as they were before. */
static struct status note_copies(struct log_folder *folder, const struct log_files *files,
                                 const struct log_read_file *current)
{
    struct status status = OK;
    DIR *listing = opendir(files->folder);
    if (listing == NULL) {
        return fail_errno(errno, "open folder %s", files->folder);
    }
    const size_t count = folder->count + 1;
    struct log_read_file *originals = alloc_zeroed(count, sizeof(*originals));
    originals[0] = *current;
    memcpy(originals + 1, folder->files, folder->count * sizeof(*originals));
    forget_oldest(folder);
    for (const struct dirent *entry = readdir(listing); entry != NULL && !failed(status);
         entry = readdir(listing)) {
        struct stat info;
        struct log_read_file copy;
        if (!is_recent_rotated(folder, files, dirfd(listing), entry->d_name, &info) ||
            is_unchanged(folder, &info)) {
            continue;
        }
        const int file = log_files_open(files, dirfd(listing), entry->d_name);
        if (file < 0) {
            continue;
        }
        if (describe_copy(file, originals, count, &copy)) {
            status = add_entry(folder, &copy);
        }
        close(file);
    }
    free(originals);
    closedir(listing);
    return status;
}

struct status log_rotation_next(struct log_folder *folder, const struct log_files *files,
                                int current, const struct log_read_file *read,
                                struct log_folder_file *out)
{
    struct stat before = {0};
    *out = (struct log_folder_file){.file = -1};
    for (int i = 0; i < LISTINGS_MAX; i++) {
        struct stat info = {0};
        struct status status = note_copies(folder, files, read);
        if (!failed(status)) {
            status = log_folder_next(folder, files, current, NULL, 0, out);
        }
        if (failed(status) || out->file < 0) {
            return status;
        }
        (void)fstat(out->file, &info); /* Cannot fail: it is open. */
        if (info.st_dev == before.st_dev && info.st_ino == before.st_ino) {
            return OK;
        }
        before = info;
        close(out->file);
        out->file = -1;
    }
    return OK;
}
