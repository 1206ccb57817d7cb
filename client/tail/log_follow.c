/*
 * The follower.
 *
 *      stream   |<---- file 1 ---->|<- file 2 ->|<- file 3, being read ...
 *               base               base         base       base + offset
 *
 * A file leaves the list when a checkpoint lies behind it. A file that ends within a line is given
 * one more byte, a line end, which counts in the stream but in no file.
 *
 * Where no file is being read, as at the start of a folder or behind a hole, /dev/null stands in, so that there is
 * always a file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_follow.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "log_ends.h"
#include "log_files.h"
#include "log_folder.h"
#include "log_rotation.h"
#include "log_stage.h"
#include "log_survey.h"
#include "log_unpack.h"
#include "parse/line_reader.h"

#define LINE_WAIT_S 60         /* After that, the file was just saved without a last line end. */
#define RESTAGE_AFTER_MS 60000 /* For a file that is never quiet. */
#define NO_FILE "/dev/null"
/* No log is rotated twice within this time. */
#define ROTATION_MIN_MS 10000

struct segment {
    struct log_file_identity identity;
    uint64_t base;  /* Stream position of the file's first byte; wraps for the first one. */
    uint64_t begin; /* Of the first byte that was read here: not the same where a file had grown. */
    struct log_head head; /* Of a file in a folder. */
    bool is_staged;
};

struct log_follow {
    struct log_files files;
    char checkpoint_path[PATH_MAX]; /* Empty: none. */
    int lock;
    int file;                  /* The last segment's. */
    struct log_unpack *unpack; /* Of it; NULL if it is not compressed. */
    struct log_stage *stage;   /* Of it; NULL if it is neither an archive nor an export. */
    struct stat staged_info;   /* As it was then. */
    uint64_t staged_ms;
    bool has_lost_part;
    struct log_folder_options options;
    struct log_folder *folder;
    bool is_alone;            /* No file comes after the first. */
    uint64_t offset;          /* In the file. */
    uint64_t excess;          /* Bytes that were read of a file, and that its copy lacks. */
    bool in_line;             /* The last byte given ended no line. */
    uint64_t last_ms;         /* Monotonic: when the file was last seen to have no successor. */
    uint64_t synced;          /* The position up to which a spool is on disk. */
    uint64_t saved_head_size; /* How many first bytes of its last file the checkpoint covers. */

    struct segment segments[LOG_CHECKPOINT_FILES_MAX];
    size_t segment_count;

    /* From the checkpoint: the files that came after its first one. */
    struct log_file_identity successors[LOG_CHECKPOINT_FILES_MAX];
    size_t successor_count;
    size_t successor_next;

    struct log_follow_counts counts;
    uint64_t cuts; /* Of the files before this one. */
    uint64_t other_parts;
    char chunk[LOG_FOLLOW_CHUNK_SIZE];
};

static struct segment *last_segment(struct log_follow *follow)
{
    return &follow->segments[follow->segment_count - 1];
}

uint64_t log_follow_position(const struct log_follow *follow)
{
    return follow->segments[follow->segment_count - 1].base + follow->offset;
}

bool log_follow_begins_file(const struct log_follow *follow, struct slice chunk)
{
    if (follow->stage != NULL && follow->offset > chunk.size) {
        return log_stage_begins_file(follow->stage, follow->offset - chunk.size);
    }
    return follow->offset == chunk.size;
}

/* Whether the present file could not be unpacked to its end. */
static bool note_cut(struct log_follow *follow)
{
    const bool is_cut = follow->unpack != NULL && failed(log_unpack_problem(follow->unpack));
    if (is_cut) {
        follow->counts.last_cut = log_unpack_problem(follow->unpack);
    }
    return is_cut;
}

const struct log_follow_counts *log_follow_counts(struct log_follow *follow)
{
    follow->counts.cuts = follow->cuts + note_cut(follow);
    follow->counts.others = follow->other_parts + follow->folder->others;
    follow->counts.unread = follow->folder->unread;
    return &follow->counts;
}

size_t log_follow_held(const struct log_follow *follow)
{
    return follow->segment_count;
}

uint64_t log_follow_remaining(const struct log_follow *follow)
{
    struct stat info;
    if (follow->stage != NULL) {
        return log_stage_size(follow->stage) - follow->offset;
    }
    if (follow->unpack != NULL || fstat(follow->file, &info) != 0 ||
        (uint64_t)info.st_size < follow->offset) {
        return 0;
    }
    return (uint64_t)info.st_size - follow->offset;
}

/* --------------------------------------------------------------------------------------- stages */

/* Write the name of the open file in its folder. */
static void name_file(const struct log_follow *follow, struct buffer *out)
{
    char link[32];
    char path[PATH_MAX] = "";
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", follow->file);
    (void)!readlink(link, path, sizeof(path) - 1);
    const char *slash = strrchr(path, '/');
    text_append_clean(out, slice_of(slash == NULL ? "?" : slash + 1));
}

static void on_skip(void *context, const char *member, enum log_skip skip, const char *why)
{
    struct log_follow *follow = context;
    struct buffer path = {0};
    follow->has_lost_part |= skip != LOG_SKIP_ASIDE;
    follow->other_parts += skip == LOG_SKIP_OTHER_FORMAT;
    if (follow->files.is_folder) {
        name_file(follow, &path);
    }
    buffer_append(&path, "/", path.size > 0 && member[0] != '\0');
    buffer_append(&path, member, strlen(member) + 1);
    if (follow->options.on_skip != NULL) {
        follow->options.on_skip(follow->options.context, path.data, skip, why);
    }
    buffer_release(&path);
}

static bool needs_stage(struct log_follow *follow)
{
    struct buffer head = {0};
    if (follow->options.kind == LOG_KIND_UNKNOWN) {
        return false;
    }
    if (follow->files.is_folder) {
        return log_kind_has_parts(last_segment(follow)->head.kind);
    }
    const bool is_streamed = follow->options.is_followed && follow->unpack == NULL;
    const bool needs = !failed(log_ends_head(follow->file, &head)) &&
                       log_kind_has_parts(is_streamed ? log_kind_within(buffer_slice(&head))
                                                      : log_kind_of(buffer_slice(&head)));
    buffer_release(&head);
    return needs;
}

/* The last segment has just begun. */
static struct status stage_if_needed(struct log_follow *follow)
{
    struct log_folder *folder = follow->folder;
    struct segment *segment = last_segment(follow);
    const struct log_stage_options options = {
        .kind = follow->options.kind,
        .subfolder = follow->options.subfolder,
        .has_one_serial = follow->options.has_one_serial,
        .follows_serial =
            follow->files.is_folder && (folder->serial_hash != 0 || folder->follows_stage),
        .stop = follow->options.stop,
        .charset = follow->options.charset,
        .date_order = follow->options.date_order,
        .on_skip = on_skip,
        .context = follow,
    };
    log_stage_destroy(follow->stage);
    follow->stage = NULL;
    follow->has_lost_part = false;
    segment->is_staged = needs_stage(follow);
    if (!segment->is_staged) {
        if (segment->head.serial_hash != 0) {
            folder->follows_stage = false;
        }
        return OK;
    }
    log_unpack_close(follow->unpack);
    follow->unpack = NULL;
    follow->offset = 0;
    segment->base = segment->begin;
    follow->staged_ms = clock_monotonic_ms();
    (void)fstat(follow->file, &follow->staged_info); /* Cannot fail: it is open. */
    struct status status = log_stage_create(follow->file, &options, &follow->stage);
    if (!failed(status) && log_stage_size(follow->stage) > 0) {
        folder->follows_stage = true;
    }
    /* Other subfolders may have been passed over. */
    follow->has_lost_part |= options.subfolder != NULL;
    return status;
}

/* Whether the file of a stage has changed, and it is time to read it again. */
static bool is_stage_stale(const struct log_follow *follow)
{
    const struct stat *then = &follow->staged_info;
    struct stat now;
    if (follow->stage == NULL || !follow->options.is_followed || fstat(follow->file, &now) != 0 ||
        (now.st_size == then->st_size && now.st_mtim.tv_sec == then->st_mtim.tv_sec &&
         now.st_mtim.tv_nsec == then->st_mtim.tv_nsec)) {
        return false;
    }
    return (uint64_t)now.st_mtime * 1000 + LOG_FOLDER_QUIET_MS <= clock_now_ms() ||
           clock_monotonic_ms() - follow->staged_ms >= RESTAGE_AFTER_MS;
}

/* ------------------------------------------------------------------------------------- segments */

static void count_hole(struct log_follow *follow, const char *why)
{
    follow->counts.holes++;
    follow->counts.last_hole = why;
}

static void count_gone(struct log_follow *follow)
{
    follow->counts.gaps++;
    count_hole(follow, "a file that the last run was reading is gone");
}

static struct status describe_file(struct log_follow *follow, int file, struct segment *out)
{
    const struct status status = log_identity_read(file, LOG_HEAD_SIZE_MAX, &out->identity);
    if (failed(status) || !follow->files.is_folder) {
        return status;
    }
    return log_folder_read_head(follow->folder, file, &out->head);
}

/* `file` becomes ours, and is read from `offset` of its text on. */
static void set_file(struct log_follow *follow, int file, uint64_t offset)
{
    struct stat info = {0};
    log_unpack_close(follow->unpack);
    if (follow->file >= 0 && follow->file != file) {
        close(follow->file);
    }
    follow->unpack = log_unpack_open(file);
    follow->file = file;
    follow->offset = offset;
    (void)fstat(file, &info); /* Cannot fail: it is open. */
    const bool is_short = follow->unpack == NULL && (uint64_t)info.st_size < offset;
    follow->excess = is_short ? offset - (uint64_t)info.st_size : 0;
}

/* `file` becomes ours, and the file of the last segment. */
static struct status replace_file(struct log_follow *follow, int file, uint64_t offset)
{
    set_file(follow, file, offset);
    return describe_file(follow, file, last_segment(follow));
}

/* The same for a file that stands for `original`. A copy must stay if its original had to. */
static struct status continue_in(struct log_follow *follow, int file,
                                 struct log_file_identity original, uint64_t offset)
{
    struct log_read_file *entry = log_folder_find(follow->folder, original.device, original.inode);
    struct status status = replace_file(follow, file, offset);
    const struct log_file_identity *found = &last_segment(follow)->identity;
    if (failed(status) || entry == NULL || !follow->files.is_folder ||
        (found->device == original.device && found->inode == original.inode)) {
        return status;
    }
    struct log_read_file moved = *entry;
    moved.identity = *found;
    moved.size = 0;
    log_folder_reset(follow->folder, &original);
    status = log_folder_entry(follow->folder, found, &entry);
    if (!failed(status)) {
        *entry = moved;
    }
    return status;
}

/* Begin to read `file`, which becomes ours, at the stream's position, from `offset` of its text on. */
static struct status begin_segment(struct log_follow *follow, int file, uint64_t offset)
{
    if (follow->segment_count == LOG_CHECKPOINT_FILES_MAX) {
        return fail(STATUS_FULL, "the oldest record that is not stored yet is %d log files back",
                    LOG_CHECKPOINT_FILES_MAX);
    }
    struct segment next = {0};
    struct status status = describe_file(follow, file, &next);
    if (failed(status)) {
        return status;
    }
    next.begin = log_follow_position(follow);
    next.base = next.begin - offset;
    set_file(follow, file, offset);
    follow->segments[follow->segment_count] = next;
    follow->segment_count++;
    return stage_if_needed(follow);
}

/* More of the first bytes may have been written since; those that were seen must be the same. */
static struct status complete_identity(struct log_follow *follow)
{
    struct log_file_identity *identity = &last_segment(follow)->identity;
    if (identity->head_size >= LOG_HEAD_SIZE_MAX || follow->offset <= identity->head_size ||
        follow->stage != NULL) {
        return OK;
    }
    return log_identity_read(follow->file, follow->offset, identity);
}

static bool was_truncated(struct log_follow *follow)
{
    struct stat info;
    return follow->stage == NULL && fstat(follow->file, &info) == 0 &&
           ((follow->unpack == NULL && (uint64_t)info.st_size + follow->excess < follow->offset) ||
            !log_identity_head_matches(follow->file, &last_segment(follow)->identity));
}

/* Whether an open file is the one that the log's path names, and so the last. */
static bool is_live(const struct log_follow *follow, int file)
{
    struct stat ours;
    struct stat live;
    const bool has_live =
        !follow->files.is_folder && !(follow->files.is_series && follow->options.is_followed);
    return has_live && fstat(file, &ours) == 0 && stat(follow->files.path, &live) == 0 &&
           ours.st_dev == live.st_dev && ours.st_ino == live.st_ino;
}

static size_t list_held(const struct log_follow *follow,
                        struct log_file_identity out[LOG_CHECKPOINT_FILES_MAX])
{
    for (size_t i = 0; i < follow->segment_count; i++) {
        out[i] = follow->segments[i].identity;
    }
    return follow->segment_count;
}

/* The next of the checkpoint's files that is still there; -1 if there is none. */
static int find_successor(struct log_follow *follow)
{
    while (follow->successor_next < follow->successor_count) {
        const struct log_file_identity *wanted = &follow->successors[follow->successor_next++];
        if (wanted->head_size == 0) {
            continue;
        }
        const int file = log_rotation_find(&follow->files, wanted, 0);
        if (file >= 0) {
            return file;
        }
        count_gone(follow);
    }
    return -1;
}

static struct status next_rotated(struct log_follow *follow, struct log_folder_file *out)
{
    const struct log_read_file read = {.identity = last_segment(follow)->identity,
                                       .size = follow->offset,
                                       .offset = follow->offset};
    struct status status = OK;
    if (!follow->is_alone && (follow->folder->unread > 0 || !is_live(follow, follow->file))) {
        status = log_rotation_next(follow->folder, &follow->files, follow->file, &read, out);
    }
    if (out->file < 0) {
        follow->last_ms = clock_monotonic_ms();
    }
    return status;
}

/* The file after the one that is read to its end, -1 if there is none yet, and where it begins. */
static struct status next_file(struct log_follow *follow, struct log_folder_file *out)
{
    struct log_file_identity held[LOG_CHECKPOINT_FILES_MAX];
    *out = (struct log_folder_file){.file = find_successor(follow)};
    if (out->file >= 0) {
        return OK;
    }
    if (!follow->files.is_folder) {
        return next_rotated(follow, out);
    }
    const size_t count = list_held(follow, held);
    return log_folder_next(follow->folder, &follow->files, follow->file, held, count, out);
}

/* An open file can be read to its end even after rotations have deleted it. But they may have deleted the files behind
 * it too, unless the live file has only just followed it. */
static void count_skipped_files(struct log_follow *follow, int next)
{
    const struct log_file_identity *identity = &last_segment(follow)->identity;
    if (follow->files.is_folder || follow->files.is_series || identity->head_size == 0 ||
        follow->stage != NULL) {
        return;
    }
    const bool has_just_followed =
        is_live(follow, next) && clock_monotonic_ms() - follow->last_ms < ROTATION_MIN_MS;
    const enum log_step step = log_rotation_step(&follow->files, identity, next);
    if (step == LOG_STEP_SKIPS) {
        count_hole(follow, "a rotated file has a name or a folder that the feed does not read");
    } else if (step == LOG_STEP_UNKNOWN && !has_just_followed) {
        count_hole(follow, "rotated files were deleted or moved away while the feed waited");
    }
}

/* The folder remembers which of its files were read to their end, as they were before that was seen. */
static struct status leave_file(struct log_follow *follow, const struct stat *before)
{
    const unsigned of_the_end = LOG_KEEP_CUT | LOG_KEEP_UNFINISHED;
    struct log_read_file *file = NULL;
    bool is_cut = note_cut(follow);
    follow->cuts += is_cut;
    if (!S_ISREG(before->st_mode)) {
        return OK;
    }
    /* A pushed file can come again. */
    if (is_cut && !follow->files.is_folder) {
        count_hole(follow, "a compressed file is damaged");
    }
    struct status status = log_folder_entry(follow->folder, &last_segment(follow)->identity, &file);
    if (failed(status)) {
        return status;
    }
    file->size = (uint64_t)before->st_size;
    file->mtime_ns = log_files_mtime_ns(before);
    file->offset = file->stays && file->offset == 0 ? 0 : follow->offset;
    file->reasons &= ~of_the_end;
    if (is_cut) {
        file->reasons |= LOG_KEEP_CUT;
    } else if (follow->in_line && !follow->folder->options.is_live) {
        file->reasons |= LOG_KEEP_UNFINISHED;
    }
    file->stays = file->reasons != 0;
    return OK;
}

static struct status keep_file(struct log_folder *folder, const struct segment *segment,
                               enum log_keep reason)
{
    struct log_read_file *file = NULL;
    if (reason == LOG_KEEP_UNKNOWN_LINES && segment->head.kind == LOG_KIND_UNKNOWN) {
        reason = LOG_KEEP_NO_LOG;
    }
    if (reason == LOG_KEEP_UNKNOWN_LINES && folder->options.ignores_unknown_lines) {
        return OK;
    }
    struct status status = log_folder_entry(folder, &segment->identity, &file);
    if (failed(status)) {
        return status;
    }
    if (reason == LOG_KEEP_OLD) {
        file->is_old = true;
        return OK;
    }
    if (reason == LOG_KEEP_NO_SERIAL) {
        file->offset = 0;
    } else if (!file->stays && file->offset == 0) {
        /* Any offset but 0; leave_file() sets the true one. */
        file->offset = 1;
    }
    file->stays = true;
    file->reasons |= reason;
    return OK;
}

static bool holds_any(const struct log_follow *follow, size_t index, uint64_t first, uint64_t last)
{
    const struct segment *segment = &follow->segments[index];
    const uint64_t end =
        index + 1 < follow->segment_count ? segment[1].begin : log_follow_position(follow);
    return segment->begin < end && segment->begin <= last && first < end;
}

struct status log_follow_keep(struct log_follow *follow, uint64_t first, uint64_t last,
                              enum log_keep reason)
{
    struct status status = OK;
    /* The spool would fill up: anybody can send a line that is not understood. */
    if (follow->folder->options.is_live) {
        return OK;
    }
    for (size_t i = 0; !failed(status) && i < follow->segment_count; i++) {
        if (holds_any(follow, i, first, last)) {
            status = keep_file(follow->folder, &follow->segments[i], reason);
        }
    }
    return status;
}

struct status log_follow_note_mail(struct log_follow *follow, uint64_t first, uint64_t last,
                                   uint64_t start_ms)
{
    struct status status = OK;
    if (follow->folder->options.is_live) {
        return OK;
    }
    for (size_t i = 0; !failed(status) && i < follow->segment_count; i++) {
        struct log_read_file *file = NULL;
        if (holds_any(follow, i, first, last)) {
            status = log_folder_entry(follow->folder, &follow->segments[i].identity, &file);
        }
        if (file != NULL && (file->oldest_mail_ms == 0 || start_ms < file->oldest_mail_ms)) {
            file->oldest_mail_ms = start_ms;
        }
    }
    return status;
}

bool log_follow_awaits_cluster(const struct log_follow *follow, bool is_all_read)
{
    return follow->folder->awaits_cluster &&
           (is_all_read || follow->folder->count > LOG_FOLDER_KEPT_MAX);
}

struct status log_follow_remove_mail(struct log_follow *follow, uint64_t from_ms)
{
    follow->folder->mail_from_ms = &from_ms;
    const struct status status = log_follow_sweep(follow);
    follow->folder->mail_from_ms = NULL;
    return status;
}

struct status log_follow_sweep(struct log_follow *follow)
{
    struct log_file_identity held[LOG_CHECKPOINT_FILES_MAX];
    struct log_folder_file next = {.file = -1};
    if (!follow->files.is_folder) {
        return OK;
    }
    size_t count = list_held(follow, held);
    /* Only a listing removes files, and the file that it finds is not read now. */
    follow->folder->queue.count = 0;
    struct status status =
        log_folder_next(follow->folder, &follow->files, follow->file, held, count, &next);
    follow->folder->queue.count = 0;
    if (next.file >= 0) {
        close(next.file);
    }
    return status;
}

/* ------------------------------------------------------------------------------------- reading */

/* A line that is longer than a chunk comes in pieces. */
static size_t whole_lines_size(struct slice chunk)
{
    const char *end = memrchr(chunk.data, '\n', chunk.size);
    if (end == NULL) {
        return chunk.size == LOG_FOLLOW_CHUNK_SIZE ? chunk.size : 0;
    }
    return (size_t)(end + 1 - (const char *)chunk.data);
}

static struct status read_here(struct log_follow *follow, struct slice *out)
{
    *out = (struct slice){.data = follow->chunk};
    if (follow->stage != NULL) {
        struct status status = log_stage_read(follow->stage, follow->offset, follow->chunk,
                                              sizeof(follow->chunk), &out->size);
        if (failed(status)) {
            return status;
        }
    } else if (follow->unpack != NULL) {
        struct status status = log_unpack_read(follow->unpack, follow->offset, follow->chunk,
                                               sizeof(follow->chunk), &out->size);
        if (failed(status)) {
            return status;
        }
    } else {
        ssize_t got =
            pread(follow->file, follow->chunk, sizeof(follow->chunk), (off_t)follow->offset);
        if (got < 0) {
            return fail_errno(errno, "read %s", follow->files.path);
        }
        out->size = (size_t)got;
    }
    if (follow->options.is_live && follow->unpack == NULL) {
        out->size = whole_lines_size(*out);
    }
    if (out->size > 0) {
        follow->offset += out->size;
        follow->in_line = follow->chunk[out->size - 1] != '\n';
    }
    return complete_identity(follow);
}

/* Go on with another file, or with the same from its beginning; a line the last one left open is
 * ended first. */
static struct status move_on(struct log_follow *follow, int file, uint64_t offset,
                             struct slice *out)
{
    if (follow->in_line) {
        follow->in_line = false;
        follow->chunk[0] = '\n';
        out->size = 1;
        follow->offset++; /* Counted in the old segment. */
    }
    return begin_segment(follow, file, offset);
}

/* The last file of a folder is not left, and must be reported all the same. */
static struct status keep_if_cut(struct log_follow *follow)
{
    if (follow->files.is_folder && follow->has_lost_part) {
        return keep_file(follow->folder, last_segment(follow), LOG_KEEP_PART);
    }
    return follow->files.is_folder && note_cut(follow)
               ? keep_file(follow->folder, last_segment(follow), LOG_KEEP_CUT)
               : OK;
}

static struct status open_no_file(int *out)
{
    *out = open(NO_FILE, O_RDONLY | O_CLOEXEC);
    return *out < 0 ? fail_errno(errno, "open " NO_FILE) : OK;
}

/* Go on in the copy of a file that was truncated. The file itself counts as a new one. */
static struct status leave_truncated(struct log_follow *follow, struct slice *out)
{
    const struct log_file_identity original = last_segment(follow)->identity;
    int file = follow->is_alone ? -1 : log_rotation_find(&follow->files, &original, follow->offset);
    follow->counts.truncations++;
    if (file >= 0) {
        return continue_in(follow, file, original, follow->offset);
    }
    log_folder_reset(follow->folder, &original);
    /* In a folder, that is how a file is pushed again. */
    if (!follow->files.is_folder) {
        count_hole(follow, "it was truncated, and its folder has no copy");
    }
    if (follow->is_alone) {
        return move_on(follow, follow->file, 0, out);
    }
    struct status status = open_no_file(&file);
    if (failed(status)) {
        return status;
    }
    status = move_on(follow, file, 0, out);
    if (file != follow->file) {
        close(file);
    }
    return status;
}

/* Goes on to another file at most once. */
static struct status read_once(struct log_follow *follow, struct slice *out)
{
    *out = (struct slice){.data = follow->chunk};
    if (was_truncated(follow)) {
        return leave_truncated(follow, out);
    }
    struct status status = read_here(follow, out);
    if (failed(status) || out->size > 0) {
        return status;
    }
    if (is_stage_stale(follow)) {
        return move_on(follow, follow->file, 0, out);
    }
    struct log_folder_file next;
    struct stat before = {0};
    next.file = -1;
    status = keep_if_cut(follow);
    status = failed(status) ? status : next_file(follow, &next);
    if (failed(status) || next.file < 0) {
        return status;
    }
    /* Once more: lines may have come to the old file before the new one was begun. */
    (void)fstat(follow->file, &before); /* Cannot fail: it is open. */
    status = read_here(follow, out);
    if (failed(status) || out->size > 0) {
        close(next.file);
        return status;
    }
    follow->counts.rotations += S_ISREG(before.st_mode);
    count_skipped_files(follow, next.file);
    status = leave_file(follow, follow->stage != NULL ? &follow->staged_info : &before);
    if (!failed(status)) {
        status = move_on(follow, next.file, next.offset, out);
    }
    if (failed(status) && next.file != follow->file) {
        close(next.file);
    }
    return status;
}

struct status log_follow_read(struct log_follow *follow, struct slice *out)
{
    /* A damaged file may give no byte at all, and is not the end of the log. */
    for (;;) {
        size_t held = follow->segment_count;
        uint64_t truncations = follow->counts.truncations;
        struct status status = read_once(follow, out);
        if (failed(status) || out->size > 0 ||
            (follow->segment_count == held && follow->counts.truncations == truncations)) {
            return status;
        }
    }
}

/* ----------------------------------------------------------------------------------- checkpoints */

void log_follow_forget(struct log_follow *follow, uint64_t position)
{
    size_t holds = 0;
    while (holds + 1 < follow->segment_count && follow->segments[holds + 1].begin <= position) {
        holds++;
    }
    follow->segment_count -= holds;
    memmove(&follow->segments[0], &follow->segments[holds],
            follow->segment_count * sizeof(follow->segments[0]));
}

struct status log_follow_save(struct log_follow *follow, uint64_t position, struct slice context)
{
    struct log_file_identity files[LOG_CHECKPOINT_FILES_MAX];
    log_follow_forget(follow, position);
    if (follow->checkpoint_path[0] == '\0') {
        return OK;
    }
    /* The spool's writer has synced the earlier files, and reports a sync that fails. */
    if (follow->options.is_live && position > follow->synced) {
        follow->synced = log_follow_position(follow);
        (void)fdatasync(follow->file);
    }
    const struct log_checkpoint checkpoint = {
        .files = {.items = files, .count = list_held(follow, files)},
        .offset = follow->segments[0].is_staged ? 0 : position - follow->segments[0].base,
        .context = context,
        .read = {.items = follow->folder->files, .count = follow->folder->count},
    };
    follow->saved_head_size = last_segment(follow)->identity.head_size;
    return log_checkpoint_save(follow->checkpoint_path, &checkpoint);
}

bool log_follow_has_longer_head(const struct log_follow *follow)
{
    return follow->checkpoint_path[0] != '\0' &&
           follow->segments[follow->segment_count - 1].identity.head_size > follow->saved_head_size;
}

/* ------------------------------------------------------------------------------------- opening */

static struct status lock_checkpoint(struct log_follow *follow, const char *checkpoint_path)
{
    char path[PATH_MAX];
    int size = snprintf(path, sizeof(path), "%s.lock", checkpoint_path);
    if (size >= (int)sizeof(path)) {
        return fail(STATUS_INVALID, "checkpoint path is too long");
    }
    (void)snprintf(follow->checkpoint_path, sizeof(follow->checkpoint_path), "%s", checkpoint_path);
    follow->lock = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (follow->lock < 0) {
        return fail_errno(errno, "create %s", path);
    }
    if (flock(follow->lock, LOCK_EX | LOCK_NB) != 0) {
        return fail(STATUS_BUSY, "another process is using the checkpoint %s", checkpoint_path);
    }
    return OK;
}

static struct status begin_without_file(struct log_follow *follow)
{
    int file = -1;
    const struct status status = open_no_file(&file);
    return failed(status) ? status : replace_file(follow, file, 0);
}

static struct status begin_at_path(struct log_follow *follow)
{
    struct stat info;
    const char *path = follow->files.path;
    follow->file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (follow->file < 0 || fstat(follow->file, &info) != 0) {
        return fail_errno(errno, "open %s", path);
    }
    if (!S_ISREG(info.st_mode)) {
        return fail(STATUS_INVALID, "%s is not a file; to read a pipe, use - as the file", path);
    }
    return replace_file(follow, follow->file, 0);
}

/*
 * Begin to remember a rotated log's files. Those before the open file count as read. Without an open file, the time of
 * the checkpoint decides: releases before 0.7.0 kept no entries for a rotated log.
 */
static struct status follow_rotations(struct log_follow *follow)
{
    struct stat info = {0};
    struct log_read_file *entry = NULL;
    (void)fstat(follow->file, &info); /* Cannot fail: it is open. */
    if (!S_ISREG(info.st_mode) && stat(follow->checkpoint_path, &info) != 0) {
        return fail_errno(errno, "stat %s", follow->checkpoint_path);
    }
    const bool is_last = !follow->files.is_series && is_live(follow, follow->file);
    struct status status = log_rotation_skip_older(
        follow->folder, &follow->files, is_last ? UINT64_MAX : log_files_mtime_ns(&info));
    follow->is_alone = false;
    follow->last_ms = clock_monotonic_ms();
    /* An empty file has no first bytes by which its copy could be found. */
    if (!failed(status) && info.st_size == 0) {
        status = begin_without_file(follow);
    }
    if (failed(status)) {
        return status;
    }
    /* With this entry, no later checkpoint looks like one of those releases. */
    return log_folder_entry(follow->folder, &last_segment(follow)->identity, &entry);
}

static bool is_same_file(const struct log_file_identity *one, const struct log_file_identity *other)
{
    return one->device == other->device && one->inode == other->inode;
}

/* The files after the checkpoint's first one count as not read. Otherwise a checkpoint that is
 * saved before they are read again would say that they are stored. */
static void resume_folder(struct log_follow *follow, const struct log_checkpoint *checkpoint)
{
    struct log_folder *folder = follow->folder;
    const struct log_file_identity *held = checkpoint->files.items;
    const struct log_read_file *read = checkpoint->read.items;
    folder->count = checkpoint->read.count;
    folder->is_resumed = true;
    for (size_t i = 0; i < folder->count; i++) {
        folder->files[i] = read[i];
        folder->files[i].reasons = read[i].stays ? LOG_KEEP_EARLIER : 0;
        folder->files[i].reported = 0;
    }
    for (size_t i = 1; i < checkpoint->files.count; i++) {
        if (!is_same_file(&held[i], &held[0])) {
            log_folder_reset(folder, &held[i]);
        }
        if (!follow->files.is_folder) {
            log_rotation_reset(folder, &held[i]);
        }
    }
}

/* A rotated log's first file tells its format, so it is opened before the first read. */
static struct status begin_at_unread(struct log_follow *follow)
{
    struct log_folder_file next = {.file = -1};
    const struct status status = next_rotated(follow, &next);
    if (failed(status)) {
        return status;
    }
    if (next.file >= 0) {
        return replace_file(follow, next.file, next.offset);
    }
    const char *path = follow->files.path;
    return access(path, R_OK) == 0 ? OK : fail_errno(errno, "open %s", path);
}

/* Go to where the checkpoint says; if its file is gone, to the first one after it that is there. */
static struct status find_checkpoint(struct log_follow *follow,
                                     const struct log_checkpoint *checkpoint)
{
    const struct log_file_identity *first = checkpoint->files.items;
    int file =
        first->head_size == 0 ? -1 : log_rotation_find(&follow->files, first, checkpoint->offset);
    if (file >= 0) {
        const struct status status = continue_in(follow, file, *first, checkpoint->offset);
        if (follow->excess > 0) {
            count_hole(follow, "the copy of a file lacks its last lines");
        }
        return status;
    }
    if (first->head_size > 0) {
        count_gone(follow);
        log_folder_reset(follow->folder, first);
    }
    file = find_successor(follow);
    return file >= 0 ? replace_file(follow, file, 0) : begin_without_file(follow);
}

static struct status resume(struct log_follow *follow, const struct log_checkpoint *checkpoint)
{
    const struct log_file_identity *files = checkpoint->files.items;
    resume_folder(follow, checkpoint);
    follow->is_alone = false;
    follow->successor_count = checkpoint->files.count - 1;
    memcpy(follow->successors, files + 1, follow->successor_count * sizeof(*files));
    struct status status = find_checkpoint(follow, checkpoint);
    if (failed(status) || follow->files.is_folder) {
        return status;
    }
    if (checkpoint->read.count == 0) {
        status = follow_rotations(follow);
    }
    const bool has_file = last_segment(follow)->identity.head_size > 0;
    return failed(status) || has_file ? status : begin_at_unread(follow);
}

static struct status begin(struct log_follow *follow)
{
    if (follow->files.is_folder) {
        return begin_without_file(follow);
    }
    const struct status status = begin_at_path(follow);
    return failed(status) || follow->checkpoint_path[0] == '\0' ? status : follow_rotations(follow);
}

static struct status open_at(struct log_follow *follow, const char *checkpoint_path,
                             struct buffer *context)
{
    struct arena arena = {0};
    struct log_checkpoint checkpoint;
    struct status status = {.code = STATUS_NOT_FOUND};
    if (checkpoint_path != NULL) {
        status = lock_checkpoint(follow, checkpoint_path);
        if (failed(status)) {
            return status;
        }
        status = log_checkpoint_load(checkpoint_path, &arena, &checkpoint);
    }
    if (status.code == STATUS_NOT_FOUND) {
        status = begin(follow);
    } else if (!failed(status)) {
        status = resume(follow, &checkpoint);
        if (!failed(status)) {
            buffer_append(context, checkpoint.context.data, checkpoint.context.size);
        }
    }
    arena_release(&arena);
    return status;
}

static struct status open_all(struct log_follow *follow, const char *path,
                              const char *checkpoint_path, struct buffer *context)
{
    const struct status status = log_files_init(&follow->files, path, checkpoint_path);
    if (failed(status)) {
        return status;
    }
    follow->segment_count = 1;
    follow->is_alone = !follow->files.is_folder;
    follow->folder = alloc_zeroed(1, sizeof(*follow->folder));
    follow->folder->options.is_live = !follow->files.is_folder;
    return open_at(follow, checkpoint_path, context);
}

struct status log_follow_open(const char *path, const char *checkpoint_path, struct buffer *context,
                              struct log_follow **out)
{
    struct log_follow *follow = alloc_zeroed(1, sizeof(*follow));
    follow->lock = -1;
    follow->file = -1;
    struct status status = open_all(follow, path, checkpoint_path, context);
    if (failed(status)) {
        log_follow_close(follow);
        return status;
    }
    *out = follow;
    return OK;
}

bool log_follow_is_folder(const struct log_follow *follow)
{
    return follow->files.is_folder;
}

bool log_follow_is_continuous(const struct log_follow *follow)
{
    return follow->folder->options.is_live && !follow->files.is_series && follow->stage == NULL;
}

const char *log_follow_folder(const struct log_follow *follow)
{
    return follow->files.folder;
}

bool log_follow_survey(const struct log_follow *follow, const char *subfolder, const char *charset,
                       enum log_kind *out)
{
    /* A folder that is resumed keeps its kind, whatever else has come since. */
    *out = log_survey_kind(follow->file, subfolder, charset);
    return !follow->files.is_folder || *out != LOG_KIND_UNKNOWN ||
           log_folder_survey(&follow->files, subfolder, charset, out);
}

bool log_follow_is_staged(const struct log_follow *follow)
{
    return follow->stage != NULL;
}

bool log_follow_has_parts(const struct log_follow *follow)
{
    return log_kind_has_parts(log_ends_kind(follow->file));
}

/* Forget the checkpoint's position: all files that are not read come in their order. */
static struct status rewind_folder(struct log_follow *follow)
{
    follow->successor_count = 0;
    return begin_without_file(follow);
}

static struct status choose_file(struct log_follow *follow)
{
    follow->folder->options.on_kept = follow->options.on_kept;
    follow->folder->options.context = follow->options.context;
    struct status status =
        follow->is_alone && follow->options.is_followed ? follow_rotations(follow) : OK;
    if (!failed(status)) {
        status = stage_if_needed(follow);
    }
    /* An archive or an export is replaced as a whole. */
    if (follow->stage != NULL) {
        follow->counts.holes = 0;
    }
    return status;
}

struct status log_follow_choose(struct log_follow *follow, const struct log_folder_options *options)
{
    struct log_folder *folder = follow->folder;
    struct stat current = {0};
    bool rewinds = false;
    follow->options = *options;
    if (!follow->files.is_folder) {
        return choose_file(follow);
    }
    folder->options = *options;
    if (options->on_skip != NULL && !options->is_live) {
        log_folder_list_ignored(&follow->files, options->subfolder == NULL, options->context,
                                options->on_skip);
    }
    (void)fstat(follow->file, &current); /* Cannot fail: it is open. */
    for (size_t i = 0; i < folder->count; i++) {
        const struct log_read_file *file = &folder->files[i];
        bool is_current = is_same_file(&file->identity, &follow->segments[0].identity);
        bool was_completed =
            is_current && file->size > 0 && file->size != (uint64_t)current.st_size;
        if (file->stays && (was_completed || (options->has_serials && file->offset == 0))) {
            rewinds = rewinds || is_current;
            log_folder_reset(folder, &file->identity);
        }
    }
    return rewinds ? rewind_folder(follow) : stage_if_needed(follow);
}

bool log_follow_waits(const struct log_follow *follow)
{
    return follow->folder->waits;
}

bool log_follow_line_waits(const struct log_follow *follow, int64_t now_s)
{
    struct stat info;
    return follow->in_line && follow->checkpoint_path[0] != '\0' && !follow->files.is_folder &&
           follow->unpack == NULL && fstat(follow->file, &info) == 0 &&
           info.st_mtime > now_s - LINE_WAIT_S && info.st_mtime < now_s + LINE_WAIT_S;
}

void log_follow_close(struct log_follow *follow)
{
    if (follow == NULL) {
        return;
    }
    log_unpack_close(follow->unpack);
    log_stage_destroy(follow->stage);
    free(follow->folder);
    if (follow->file >= 0) {
        close(follow->file);
    }
    if (follow->lock >= 0) {
        close(follow->lock);
    }
    free(follow);
}
