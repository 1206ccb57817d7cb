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
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/number.h"
#include "pack_writer.h"

/* Both are parts of the needed bytes. What is copied out of packs that are still mostly needed also travels with the
 * next copy of the folder, so a run does little of that. */
#define WASTE_SHARE 10U
#define COPYING_SHARE 40U
/* For room, a pack is replaced if more than one part in so many of it is waste. */
#define ROOM_WASTE_SHARE 16U

struct pack_use {
    /* The bytes of the pack's pieces that a night needs, and of those among them that are kept in no other pack. */
    uint64_t wanted_size;
    uint64_t needed_size;
    bool goes;
};

struct pruning {
    struct piece_index *pieces;
    enum prune_moment moment;
    struct backup_room room;
    /* For each copy: a night needs its piece. */
    bool *is_wanted;
    /* One copy of each such piece, in the order in which they lie on the disk. */
    struct piece_copy *needed;
    size_t needed_count;
    /* For each pack that was there at the beginning. */
    struct pack_use *uses;
    size_t pack_count;
    /* A night needs a piece that has no good copy. */
    bool has_loss;
    /* When the file of the newest night was written. */
    uint64_t night_written_ms;
};

/* ---- What is needed ---- */

static void mark_night(const struct backup_file *night, void *context)
{
    struct pruning *pruning = context;
    struct stat file;
    if (night->list.size == 0) {
        return;
    }
    if (fstat(night->fd, &file) == 0) {
        pruning->night_written_ms =
            number_max(pruning->night_written_ms, piece_index_written_ms(&file));
    }
    for (size_t i = 0; i < night->header.pieces; i++) {
        size_t count = 0;
        const struct piece_copy *copies =
            piece_index_find(pruning->pieces, backup_file_name(night, i), &count);
        pruning->has_loss |= count == 0;
        for (size_t j = 0; j < count; j++) {
            pruning->is_wanted[&copies[j] - pruning->pieces->copies] = true;
        }
    }
}

/* The lower, the better to keep: an intact copy, in an intact pack, that has little waste. So of a pack and its
 * replacement, the replacement is kept. */
static double rank(const struct pruning *pruning, const struct piece_copy *copy)
{
    const struct pack *pack = &pruning->pieces->packs[copy->pack];
    return (copy->is_damaged ? 1 : 0) + (pack->is_damaged ? 1 : 0) -
           (double)pruning->uses[copy->pack].wanted_size / (double)(pack->size + 1);
}

static void keep_best(struct pruning *pruning, const struct piece_copy *copies, size_t count)
{
    const struct piece_copy *best = copies;
    for (size_t i = 1; i < count; i++) {
        if (rank(pruning, &copies[i]) < rank(pruning, best)) {
            best = &copies[i];
        }
    }
    pruning->needed[pruning->needed_count++] = *best;
    pruning->uses[best->pack].needed_size += best->size + STORED_HEAD_SIZE;
    pruning->has_loss |= best->is_damaged;
}

static void keep_one_copy(struct pruning *pruning)
{
    const struct piece_index *pieces = pruning->pieces;
    for (size_t i = 0; i < pieces->copy_count; i++) {
        const struct piece_copy *copy = &pieces->copies[i];
        if (pruning->is_wanted[i]) {
            pruning->uses[copy->pack].wanted_size += copy->size + STORED_HEAD_SIZE;
        }
    }
    for (size_t first = 0, count = 0; first < pieces->copy_count; first += count) {
        const struct piece_copy *copies =
            piece_index_find(pieces, pieces->copies[first].name, &count);
        if (pruning->is_wanted[first]) {
            keep_best(pruning, copies, count);
        }
    }
    /* Neighbours stay together when they are copied, because they will become waste together. */
    qsort(pruning->needed, pruning->needed_count, sizeof *pruning->needed,
          piece_copy_order_by_place);
}

/* ---- Which packs go ---- */

static uint64_t waste_of(const struct pruning *pruning, size_t pack)
{
    return number_minus(pruning->pieces->packs[pack].size,
                        pruning->uses[pack].needed_size + PACK_INDEX_END_SIZE);
}

static bool must_go(const struct pruning *pruning, size_t number)
{
    const struct pack *pack = &pruning->pieces->packs[number];
    if (pack->is_removed) {
        return false;
    }
    if (pack->is_damaged) {
        return !pruning->has_loss;
    }
    return pruning->uses[number].needed_size == 0 ||
           (pruning->moment == PRUNE_FOR_ROOM &&
            waste_of(pruning, number) > pack->size / ROOM_WASTE_SHARE);
}

/* The intact pack with the largest share of waste among those that stay; false if none has any. */
static bool find_most_wasteful(const struct pruning *pruning, size_t *out)
{
    double most = 0;
    for (size_t i = 0; i < pruning->pack_count; i++) {
        const struct pack *pack = &pruning->pieces->packs[i];
        const double share = (double)waste_of(pruning, i) / (double)(pack->size + 1);
        if (!pruning->uses[i].goes && !pack->is_damaged && !pack->is_removed && share > most) {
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
    for (size_t i = 0; i < pruning->pack_count; i++) {
        struct pack_use *use = &pruning->uses[i];
        use->goes = must_go(pruning, i);
        needed_size += use->needed_size;
        if (!use->goes && !pruning->pieces->packs[i].is_removed) {
            waste_size += waste_of(pruning, i);
        }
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

/* ---- Removing and replacing ---- */

/* Whether a pack that holds no needed copy goes at this moment. */
static bool goes_now(const struct pruning *pruning, size_t pack)
{
    const bool is_replaced = pruning->uses[pack].wanted_size > 0;
    switch (pruning->moment) {
    case PRUNE_BEFORE_SAVE:
        return is_replaced || pruning->pieces->packs[pack].written_ms <= pruning->night_written_ms;
    case PRUNE_AFTER_SAVE: return !is_replaced;
    case PRUNE_FOR_ROOM: break;
    }
    return true;
}

static struct status remove_unneeded(const struct pruning *pruning)
{
    struct status status = OK;
    for (size_t i = 0; i < pruning->pack_count && !failed(status); i++) {
        if (pruning->uses[i].goes && pruning->uses[i].needed_size == 0 && goes_now(pruning, i)) {
            status = piece_index_remove(pruning->pieces, i);
        }
    }
    return status;
}

/* Write into new packs the needed copies whose own packs go, and read the new packs back. */
static struct status copy_needed(const struct pruning *pruning, const struct piece_copy *needed,
                                 size_t count)
{
    struct piece_index *pieces = pruning->pieces;
    struct pack_writer writer = {.room = pruning->room, .folder = pieces->folder};
    struct buffer piece = {0};
    struct status status = OK;
    for (size_t i = 0; i < count && !failed(status); i++) {
        if (!pruning->uses[needed[i].pack].goes) {
            continue;
        }
        buffer_clear(&piece);
        status = piece_index_read(pieces, needed[i].name, &piece);
        if (!failed(status)) {
            status = pack_writer_add(&writer, buffer_slice(&piece));
        }
    }
    if (!failed(status)) {
        status = pack_writer_finish(&writer);
    }
    pack_writer_release(&writer);
    buffer_release(&piece);
    if (!failed(status)) {
        status = piece_index_refresh(pieces);
        piece_index_check_all(pieces);
    }
    return status;
}

static bool has_other_copy(const struct piece_index *pieces, const struct piece_copy *copy)
{
    size_t count = 0;
    const struct piece_copy *copies = piece_index_find(pieces, copy->name, &count);
    for (size_t i = 0; i < count; i++) {
        if (copies[i].pack != copy->pack && copies[i].is_read && !copies[i].is_damaged) {
            return true;
        }
    }
    return false;
}

/* `needed` are all needed copies of one pack. */
static struct status replace_pack(const struct pruning *pruning, const struct piece_copy *needed,
                                  size_t count)
{
    const struct status status = copy_needed(pruning, needed, count);
    if (failed(status)) {
        return status;
    }
    for (size_t i = 0; i < count; i++) {
        if (!has_other_copy(pruning->pieces, &needed[i])) {
            return fail(STATUS_CORRUPT, "a new pack in %.150s reads back damaged\nCheck that disk.",
                        pruning->pieces->folder);
        }
    }
    return piece_index_remove(pruning->pieces, needed->pack);
}

static struct status replace_one_by_one(const struct pruning *pruning)
{
    struct status status = OK;
    for (size_t first = 0, end = 0; first < pruning->needed_count && !failed(status); first = end) {
        const uint32_t pack = pruning->needed[first].pack;
        while (end < pruning->needed_count && pruning->needed[end].pack == pack) {
            end++;
        }
        if (pruning->uses[pack].goes) {
            status = replace_pack(pruning, &pruning->needed[first], end - first);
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
        if (fnmatch("*" PACK_SUFFIX DRAFT_PATTERN, one->d_name, 0) == 0 &&
            unlinkat(pieces->lock, one->d_name, 0) != 0 && errno != ENOENT) {
            status = fail_errno(errno, "remove %s/%s", pieces->folder, one->d_name);
        }
    }
    (void)closedir(listing);
    return status;
}

static struct status prune(const struct night_folder *folder, struct pruning *pruning,
                           struct arena *arena)
{
    struct piece_index *pieces = folder->pieces;
    /* No copy is given up for one that has not been read. */
    piece_index_check_all(pieces);
    pruning->is_wanted = arena_alloc(arena, pieces->copy_count, sizeof *pruning->is_wanted);
    pruning->needed = arena_alloc(arena, pieces->copy_count, sizeof *pruning->needed);
    pruning->uses = arena_alloc(arena, pieces->pack_count, sizeof *pruning->uses);
    pruning->pack_count = pieces->pack_count;
    struct status status = night_folder_visit(folder, mark_night, pruning);
    if (failed(status)) {
        return fail(STATUS_CORRUPT,
                    "%.170s\nNo pieces are removed until you mend or delete that file.",
                    status.message);
    }
    keep_one_copy(pruning);
    choose_packs(pruning);
    status = remove_unneeded(pruning);
    if (failed(status) || pruning->moment == PRUNE_BEFORE_SAVE) {
        return status;
    }
    return pruning->moment == PRUNE_FOR_ROOM
               ? replace_one_by_one(pruning)
               : copy_needed(pruning, pruning->needed, pruning->needed_count);
}

static struct status prune_locked(const struct night_folder *folder, struct pruning *pruning)
{
    struct piece_index *pieces = folder->pieces;
    struct arena arena = {0};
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
        status = prune(folder, pruning, &arena);
    }
    arena_release(&arena);
    return status;
}

struct status pack_prune(const struct night_folder *folder, enum prune_moment moment,
                         struct backup_room room)
{
    struct piece_index *pieces = folder->pieces;
    struct pruning pruning = {.pieces = pieces, .moment = moment, .room = room};
    struct status status = OK;
    /* Replacing one pack takes a little room for a moment, and gives back more. Half is still the node's reserve. */
    if (moment == PRUNE_FOR_ROOM) {
        pruning.room.kept_size /= 2;
    }
    if (flock(pieces->lock, LOCK_EX | LOCK_NB) == 0) {
        status = prune_locked(folder, &pruning);
    } else if (errno != EWOULDBLOCK) {
        status = fail_errno(errno, "lock %s", pieces->folder);
    }
    /* Even a failed attempt gives up the shared lock. The next refresh notices if packs have gone meanwhile. */
    (void)flock(pieces->lock, LOCK_SH);
    return status;
}
