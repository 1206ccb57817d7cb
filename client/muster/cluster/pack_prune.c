/*
 * Choosing the packs to remove, and saving their needed pieces.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "pack_prune.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/file.h"
#include "base/number.h"
#include "pack_writer.h"

/* Both are parts of the needed bytes. What is copied out of packs that are still mostly needed also travels with the
 * next copy of the folder, so a run does little of that. */
#define WASTE_SHARE 10U
#define COPYING_SHARE 40U

struct pack_use {
    uint64_t needed_size;
    bool goes;
};

struct pruning {
    struct piece_index *pieces;
    /* For each copy: a night needs its piece; after keep_one_copy(), this very copy. */
    bool *is_needed;
    /* For each pack. */
    struct pack_use *uses;
    /* A night needs a piece that has no good copy. */
    bool has_loss;
};

static void mark_night(const struct backup_file *night, void *context)
{
    struct pruning *pruning = context;
    for (size_t i = 0; i < night->header.pieces; i++) {
        size_t count = 0;
        struct piece_copy *copies =
            piece_index_find(pruning->pieces, backup_file_name(night, i), &count);
        pruning->has_loss |= count == 0;
        for (size_t j = 0; j < count; j++) {
            pruning->is_needed[&copies[j] - pruning->pieces->copies] = true;
            /* No copy is given up for one that has not been read. */
            copies[j].is_due = count > 1;
        }
    }
}

/* The lower, the better to keep. */
static unsigned rank(const struct piece_index *pieces, const struct piece_copy *copy)
{
    return (unsigned)copy->is_damaged + (unsigned)pieces->packs[copy->pack].is_damaged;
}

/* One piece has `count` copies, which begin at `first`. */
static void keep_best(struct pruning *pruning, size_t first, size_t count)
{
    const struct piece_index *pieces = pruning->pieces;
    const struct piece_copy *best = &pieces->copies[first];
    for (size_t i = first; i < first + count; i++) {
        pruning->is_needed[i] = false;
        if (rank(pieces, &pieces->copies[i]) < rank(pieces, best)) {
            best = &pieces->copies[i];
        }
    }
    pruning->is_needed[best - pieces->copies] = true;
    pruning->uses[best->pack].needed_size += best->size + STORED_HEAD_SIZE;
    pruning->has_loss |= best->is_damaged;
}

static void keep_one_copy(struct pruning *pruning)
{
    const struct piece_index *pieces = pruning->pieces;
    for (size_t first = 0, count = 0; first < pieces->copy_count; first += count) {
        (void)piece_index_find(pieces, pieces->copies[first].name, &count);
        if (pruning->is_needed[first]) {
            keep_best(pruning, first, count);
        }
    }
}

static uint64_t waste_of(const struct pruning *pruning, size_t pack)
{
    return number_minus(pruning->pieces->packs[pack].size,
                        pruning->uses[pack].needed_size + PACK_INDEX_END_SIZE);
}

/* The intact pack with the largest share of waste among those that stay; false if none has any. */
static bool find_most_wasteful(const struct pruning *pruning, size_t *out)
{
    double most = 0;
    for (size_t i = 0; i < pruning->pieces->pack_count; i++) {
        const struct pack *pack = &pruning->pieces->packs[i];
        const double share = (double)waste_of(pruning, i) / (double)(pack->size + 1);
        if (!pruning->uses[i].goes && !pack->is_damaged && share > most) {
            most = share;
            *out = i;
        }
    }
    return most > 0;
}

static void choose_packs(struct pruning *pruning)
{
    uint64_t needed_size = 0;
    uint64_t waste_size = 0;
    uint64_t copied_size = 0;
    for (size_t i = 0; i < pruning->pieces->pack_count; i++) {
        struct pack_use *use = &pruning->uses[i];
        use->goes =
            pruning->pieces->packs[i].is_damaged ? !pruning->has_loss : use->needed_size == 0;
        needed_size += use->needed_size;
        waste_size += use->goes ? 0 : waste_of(pruning, i);
    }
    for (size_t i = 0; waste_size > needed_size / WASTE_SHARE && find_most_wasteful(pruning, &i);) {
        struct pack_use *use = &pruning->uses[i];
        copied_size += use->needed_size;
        if (use->needed_size > waste_of(pruning, i) && copied_size > needed_size / COPYING_SHARE) {
            return;
        }
        use->goes = true;
        waste_size -= waste_of(pruning, i);
    }
}

/* Neighbours stay together, because they will become waste together. */
static struct status copy_needed(struct pruning *pruning, struct arena *arena)
{
    struct piece_index *pieces = pruning->pieces;
    struct piece_copy *moving = arena_alloc(arena, pieces->copy_count, sizeof *moving);
    struct pack_writer writer = {.folder = pieces->folder};
    struct buffer piece = {0};
    struct status status = OK;
    size_t count = 0;
    for (size_t i = 0; i < pieces->copy_count; i++) {
        if (pruning->is_needed[i] && pruning->uses[pieces->copies[i].pack].goes) {
            moving[count++] = pieces->copies[i];
        }
    }
    qsort(moving, count, sizeof *moving, piece_copy_order_by_place);
    for (size_t i = 0; i < count && !failed(status); i++) {
        buffer_clear(&piece);
        status = piece_index_read(pieces, moving[i].name, &piece);
        if (!failed(status)) {
            status = pack_writer_add(&writer, buffer_slice(&piece));
        }
    }
    if (!failed(status)) {
        status = pack_writer_finish(&writer);
    }
    pack_writer_release(&writer);
    buffer_release(&piece);
    return status;
}

static struct status remove_file(const struct piece_index *pieces, const char *name)
{
    return unlinkat(pieces->lock, name, 0) == 0
               ? OK
               : fail_errno(errno, "remove %s/%s", pieces->folder, name);
}

static struct status remove_packs(const struct pruning *pruning, bool were_needed)
{
    struct status status = OK;
    for (size_t i = 0; i < pruning->pieces->pack_count && !failed(status); i++) {
        char name[PACK_NAME_SIZE];
        if (pruning->uses[i].goes && (pruning->uses[i].needed_size > 0) == were_needed) {
            pack_name_format(pruning->pieces->packs[i].id, name);
            status = remove_file(pruning->pieces, name);
        }
    }
    return status;
}

/* Under the exclusive lock, nobody is writing one. */
static struct status remove_drafts(const struct piece_index *pieces)
{
    struct status status = OK;
    DIR *listing = opendir(pieces->folder);
    if (listing == NULL) {
        return fail_errno(errno, "list %s", pieces->folder);
    }
    for (const struct dirent *one; !failed(status) && (one = readdir(listing)) != NULL;) {
        if (fnmatch("*" PACK_SUFFIX DRAFT_PATTERN, one->d_name, 0) == 0) {
            status = remove_file(pieces, one->d_name);
        }
    }
    (void)closedir(listing);
    return status;
}

static struct status prune(const struct night_folder *folder, struct arena *arena)
{
    struct piece_index *pieces = folder->pieces;
    struct pruning pruning = {
        .pieces = pieces,
        .is_needed = arena_alloc(arena, pieces->copy_count, sizeof(bool)),
        .uses = arena_alloc(arena, pieces->pack_count, sizeof(struct pack_use)),
    };
    struct status status = night_folder_visit(folder, mark_night, &pruning);
    if (failed(status)) {
        return fail(STATUS_CORRUPT,
                    "%.170s\nNo pieces are removed until you mend or delete that file.",
                    status.message);
    }
    piece_index_check(pieces);
    for (size_t i = 0; i < pieces->copy_count; i++) {
        pieces->copies[i].is_due = pieces->packs[pieces->copies[i].pack].is_damaged;
    }
    piece_index_check(pieces);
    keep_one_copy(&pruning);
    choose_packs(&pruning);
    status = remove_packs(&pruning, false);
    if (!failed(status)) {
        status = copy_needed(&pruning, arena);
    }
    return failed(status) ? status : remove_packs(&pruning, true);
}

struct status pack_prune(const struct night_folder *folder)
{
    struct piece_index *pieces = folder->pieces;
    struct arena arena = {0};
    if (flock(pieces->lock, LOCK_EX | LOCK_NB) != 0) {
        return errno == EWOULDBLOCK ? OK : fail_errno(errno, "lock %s", pieces->folder);
    }
    /* A removed night must not come back after a power failure, and a new pack must not vanish. */
    struct status status = file_sync_folder(folder->path);
    if (!failed(status)) {
        status = file_sync_folder(pieces->folder);
    }
    if (!failed(status)) {
        status = piece_index_refresh(pieces);
    }
    if (!failed(status)) {
        status = remove_drafts(pieces);
    }
    if (!failed(status)) {
        status = prune(folder, &arena);
    }
    arena_release(&arena);
    return status;
}
