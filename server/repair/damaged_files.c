/*
 * Measuring the folder that a rebuild has left.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "damaged_files.h"

#include <fts.h>
#include <stdio.h>
#include <sys/stat.h>

#include "damage.h"
#include "node/daemon.h"

#define MEASURE_EVERY_MS 5000U

/* A file that cannot be read counts as empty, because the administrator may be deleting the folder. */
static uint64_t size_on_disk(char *folder)
{
    uint64_t size = 0;
    FTS *tree = fts_open((char *[]){folder, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    if (tree == NULL) {
        return 0;
    }
    for (const FTSENT *entry = fts_read(tree); entry != NULL; entry = fts_read(tree)) {
        if (entry->fts_info == FTS_F) {
            size += (uint64_t)entry->fts_statp->st_blocks * S_BLKSIZE;
        }
    }
    (void)fts_close(tree);
    return size;
}

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    struct damaged_files *files = chore->owner;
    const struct daemon *daemon = chore->daemon;
    char name[DAMAGE_FOLDER_SIZE];
    (void)now_ms;
    if (daemon->damage->state != DAMAGE_NONE || !damage_find_folder(daemon->identity.path, name)) {
        files->folder = (struct damaged_folder){0};
        return OK;
    }
    (void)snprintf(files->measured.path, sizeof files->measured.path, "%.460s/%s",
                   daemon->identity.path, name);
    return chore_work(chore);
}

static struct status measure(struct chore *chore)
{
    struct damaged_files *files = chore->owner;
    files->measured.size = size_on_disk(files->measured.path);
    return OK;
}

static struct status on_measured(struct chore *chore, struct status status)
{
    struct damaged_files *files = chore->owner;
    files->folder = files->measured;
    return status;
}

static const struct chore_row row = {
    .name = "damaged files",
    .interval_ms = MEASURE_EVERY_MS,
    .begin = begin,
    .work = measure,
    .on_worked = on_measured,
};

void damaged_files_init(struct damaged_files *files, struct chore_runner *runner)
{
    *files = (struct damaged_files){0};
    chore_init(&files->chore, &row, files, runner);
}
