/*
 * Naming snapshots in a folder, and removing the old ones.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "snapshot_folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "catalogue/setup.h"
#include "draft_file.h"

#define NAME_PATTERN "muster-????????T??????.???Z" SNAPSHOT_SUFFIX
#define ABANDONED_S 86400

bool snapshot_folder_name(const char *folder, uint64_t at_ms, char out[PATH_MAX])
{
    char stamp[CLOCK_TEXT_SIZE];
    struct tm tm;
    time_t at_s = (time_t)(at_ms / 1000);
    (void)strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%S", gmtime_r(&at_s, &tm));
    return snprintf(out, PATH_MAX, "%s/muster-%s.%03uZ.snapshot", folder, stamp,
                    (unsigned)(at_ms % 1000)) < PATH_MAX;
}

void snapshot_folder_of(const char *path, char out[PATH_MAX])
{
    const char *slash = strrchr(path, '/');
    const struct slice folder =
        slash == NULL ? slice_of(".") : slice_between(path, slash + (slash == path));
    (void)snprintf(out, PATH_MAX, "%.*s", SLICE_ARG(folder));
}

bool snapshot_folder_is_remote(const char *path)
{
    struct statfs facts;
    const uint32_t type = statfs(path, &facts) == 0 ? (uint32_t)facts.f_type : 0;
    return type == NFS_SUPER_MAGIC || type == CIFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC ||
           type == CEPH_SUPER_MAGIC;
}

bool snapshot_folder_peek(const char *path, struct arena *arena, struct snapshot_header *out)
{
    size_t size = SNAPSHOT_LEAD_SIZE + SNAPSHOT_HEADER_SIZE_MAX;
    void *lead = arena_alloc(arena, size, 1);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return false;
    }
    ssize_t count = pread(fd, lead, size, 0);
    (void)close(fd);
    struct slice bytes = {.data = lead, .size = count < 0 ? 0 : (size_t)count};
    return !failed(snapshot_header_decode(bytes, arena, out, &size));
}

static int is_listed(const struct dirent *one)
{
    return fnmatch("*" DRAFT_PATTERN, one->d_name, 0) != 0;
}

/* Whether a file can be read, and its beginning is not even like a backup's. */
static bool is_foreign(const char *path)
{
    char bytes[SNAPSHOT_LEAD_SIZE];
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return false;
    }
    const ssize_t count = pread(fd, bytes, sizeof bytes, 0);
    (void)close(fd);
    return count >= 0 && !snapshot_resembles((struct slice){bytes, (size_t)count});
}

static bool read_entry(const char *folder, const char *name, struct arena *arena,
                       struct snapshot_entry *out)
{
    struct stat file;
    const size_t size = strlen(folder) + strlen(name) + sizeof "/";
    char *path = arena_alloc(arena, size, 1);
    (void)snprintf(path, size, "%s/%s", folder, name);
    if (stat(path, &file) != 0 || !S_ISREG(file.st_mode)) {
        return false;
    }
    *out = (struct snapshot_entry){.name = path + strlen(folder) + 1,
                                   .path = path,
                                   .inode = file.st_ino,
                                   .owner = file.st_uid};
    out->has_header = snapshot_folder_peek(path, arena, &out->header);
    return out->has_header || fnmatch(NAME_PATTERN, name, 0) == 0 ||
           (name[0] != '.' && slice_ends(slice_of(name), SNAPSHOT_SUFFIX) && !is_foreign(path));
}

struct status snapshot_folder_list(const char *folder, struct arena *arena, struct codec_list *out)
{
    struct dirent **names = NULL;
    const int count = scandir(folder, &names, is_listed, alphasort);
    *out = (struct codec_list){0};
    if (count < 0) {
        return fail_errno(errno, "list %s", folder);
    }
    struct snapshot_entry *entries = arena_alloc(arena, (size_t)count, sizeof *entries);
    for (int i = 0; i < count; i++) {
        out->count += read_entry(folder, names[i]->d_name, arena, &entries[out->count]);
        free(names[i]);
    }
    free(names);
    out->items = entries;
    return OK;
}

static bool has_own_name(const struct snapshot_entry *entry)
{
    return fnmatch(NAME_PATTERN, entry->name, 0) == 0;
}

struct status snapshot_folder_newest(const char *folder, char out[PATH_MAX])
{
    char present[PATH_MAX];
    struct arena arena = {0};
    struct codec_list list;
    const struct status status = snapshot_folder_list(folder, &arena, &list);
    const struct snapshot_entry *entries = list.items;
    out[0] = '\0';
    (void)snapshot_folder_name(folder, clock_now_ms(), present);
    for (size_t i = 0; i < list.count; i++) {
        if (has_own_name(&entries[i]) && strcmp(entries[i].path, present) <= 0) {
            (void)snprintf(out, PATH_MAX, "%s", entries[i].path);
        }
    }
    arena_release(&arena);
    if (failed(status)) {
        return status;
    }
    return out[0] != '\0' ? OK : fail_as(STATUS_NOT_FOUND, CODED_BACKUP_FOLDER_EMPTY(folder));
}

void snapshot_folder_sweep(const char *folder)
{
    DIR *listing = opendir(folder);
    if (listing == NULL) {
        return;
    }
    for (const struct dirent *one = readdir(listing); one != NULL; one = readdir(listing)) {
        struct stat file;
        if ((fnmatch(NAME_PATTERN DRAFT_PATTERN, one->d_name, 0) == 0 ||
             fnmatch(SNAPSHOT_READ_BACK_PREFIX "*" DRAFT_PATTERN, one->d_name, 0) == 0) &&
            fstatat(dirfd(listing), one->d_name, &file, AT_SYMLINK_NOFOLLOW) == 0 &&
            file.st_mtime < time(NULL) - ABANDONED_S) {
            (void)unlinkat(dirfd(listing), one->d_name, 0);
        }
    }
    (void)closedir(listing);
}

/* A header before format 5 does not tell its restore, but a backup of this restore cannot be older than that. */
static bool has_origin(const struct snapshot_header *header, const struct snapshot_header *origin)
{
    const bool has_restore = header->restored_at_ms != 0
                                 ? header->restored_at_ms == origin->restored_at_ms
                                 : header->taken_at_ms >= origin->restored_at_ms;
    return has_restore && slice_equal(header->cluster_id, origin->cluster_id) &&
           header->lineage == origin->lineage && slice_equal(header->node, origin->node);
}

static struct status prune_entries(struct codec_list list, const char *saved,
                                   const struct snapshot_header *origin, uint64_t keep,
                                   size_t *removed)
{
    const struct snapshot_entry *entries = list.items;
    uint64_t seen = 1;
    uint64_t newer_index = origin->index;
    for (size_t i = list.count; i-- > 0;) {
        const struct snapshot_entry *entry = &entries[i];
        if (strcmp(entry->path, saved) >= 0 || !has_own_name(entry) || !entry->has_header ||
            !has_origin(&entry->header, origin)) {
            continue;
        }
        seen += entry->header.index != newer_index;
        newer_index = entry->header.index;
        if (seen > keep && unlink(entry->path) != 0) {
            return fail_errno(errno, "remove %s", entry->path);
        }
        *removed += seen > keep;
    }
    return OK;
}

struct status snapshot_folder_prune(const char *folder, const char *saved, uint64_t keep,
                                    size_t *removed)
{
    struct arena arena = {0};
    struct snapshot_header origin = {0};
    struct codec_list list;
    *removed = 0;
    struct status status = snapshot_folder_peek(saved, &arena, &origin)
                               ? snapshot_folder_list(folder, &arena, &list)
                               : fail(STATUS_IO, "read %s again", saved);
    if (!failed(status)) {
        status = prune_entries(list, saved, &origin, keep, removed);
    }
    arena_release(&arena);
    return status;
}
