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

#define NAME_PATTERN "muster-????????T??????.???Z.snapshot"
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

struct status snapshot_folder_newest(const char *folder, char out[PATH_MAX])
{
    char present[PATH_MAX];
    char path[PATH_MAX];
    DIR *listing = opendir(folder);
    if (listing == NULL) {
        return fail_errno(errno, "list %s", folder);
    }
    out[0] = '\0';
    (void)snapshot_folder_name(folder, clock_now_ms(), present);
    for (const struct dirent *one = readdir(listing); one != NULL; one = readdir(listing)) {
        if (fnmatch(NAME_PATTERN, one->d_name, 0) == 0 &&
            snprintf(path, sizeof path, "%s/%s", folder, one->d_name) < PATH_MAX &&
            strcmp(path, out) > 0 && strcmp(path, present) <= 0) {
            memcpy(out, path, strlen(path) + 1);
        }
    }
    (void)closedir(listing);
    return out[0] != '\0' ? OK : fail_as(STATUS_NOT_FOUND, CODED_BACKUP_FOLDER_EMPTY(folder));
}

static bool has_origin(const char *path, const struct snapshot_header *origin, uint64_t *index)
{
    struct arena arena = {0};
    struct snapshot_header header;
    bool same = snapshot_folder_peek(path, &arena, &header) &&
                slice_equal(header.cluster_id, origin->cluster_id) &&
                header.lineage == origin->lineage && slice_equal(header.node, origin->node);
    *index = same ? header.index : 0;
    arena_release(&arena);
    return same;
}

static bool is_abandoned(const char *name, const char *path)
{
    struct stat file;
    return fnmatch(NAME_PATTERN DRAFT_PATTERN, name, 0) == 0 && lstat(path, &file) == 0 &&
           file.st_mtime < time(NULL) - ABANDONED_S;
}

static struct status prune_names(const char *folder, const char *saved, struct dirent **names,
                                 int count, uint64_t keep, size_t *removed)
{
    struct arena arena = {0};
    struct snapshot_header origin = {0};
    struct status status =
        snapshot_folder_peek(saved, &arena, &origin) ? OK : fail(STATUS_IO, "read %s again", saved);
    uint64_t seen = 1;
    uint64_t newer_index = origin.index;
    for (int i = count - 1; i >= 0 && !failed(status); i--) {
        char path[PATH_MAX];
        const char *name = names[i]->d_name;
        if (snprintf(path, sizeof path, "%s/%s", folder, name) >= PATH_MAX ||
            strcmp(path, saved) >= 0) {
            continue;
        }
        uint64_t index = 0;
        bool ours = fnmatch(NAME_PATTERN, name, 0) == 0 && has_origin(path, &origin, &index);
        if (ours) {
            seen += index != newer_index;
            newer_index = index;
        }
        bool old = ours && seen > keep;
        if ((old || is_abandoned(name, path)) && unlink(path) != 0) {
            status = fail_errno(errno, "remove %s", path);
        } else {
            *removed += old;
        }
    }
    arena_release(&arena);
    return status;
}

struct status snapshot_folder_prune(const char *folder, const char *saved, uint64_t keep,
                                    size_t *removed)
{
    struct dirent **names = NULL;
    int count = scandir(folder, &names, NULL, alphasort);
    *removed = 0;
    if (count < 0) {
        return fail_errno(errno, "list %s", folder);
    }
    struct status status = prune_names(folder, saved, names, count, keep, removed);
    for (int i = 0; i < count; i++) {
        free(names[i]);
    }
    free(names);
    return status;
}
