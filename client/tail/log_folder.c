/*
 * Looking through a folder. Unchanged files are recognised by their inode, size and time, without
 * opening them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_folder.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/random.h"
#include "base/units.h"
#include "log_survey.h"
#include "parse/line_reader.h"

#define AHEAD_MAX_MS MINUTE_MS /* Further in the future, a time says nothing. */

/* What a look at the whole folder showed. */
struct look {
    struct log_folder *folder;
    const struct log_files *files;
    const struct log_file_identity *needed;
    size_t needed_count;
    int current_file;
    struct stat current;
    bool seen[LOG_FOLDER_FILES_MAX];
    size_t queue_max;
};

static uint64_t ctime_ns(const struct stat *info)
{
    return (uint64_t)info->st_ctim.tv_sec * 1000000000U + (uint64_t)info->st_ctim.tv_nsec;
}

/* Where the file stands among those that were read, or would stand. */
static size_t place_of(const struct log_folder *folder, uint64_t device, uint64_t inode)
{
    size_t low = 0;
    size_t high = folder->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct log_file_identity *one = &folder->files[middle].identity;
        bool is_less = one->device != device ? one->device < device : one->inode < inode;
        low = is_less ? middle + 1 : low;
        high = is_less ? high : middle;
    }
    return low;
}

struct log_read_file *log_folder_find(struct log_folder *folder, uint64_t device, uint64_t inode)
{
    size_t place = place_of(folder, device, inode);
    struct log_read_file *file = &folder->files[place];
    return place < folder->count && file->identity.device == device && file->identity.inode == inode
               ? file
               : NULL;
}

struct status log_folder_entry(struct log_folder *folder, const struct log_file_identity *identity,
                               struct log_read_file **out)
{
    size_t place = place_of(folder, identity->device, identity->inode);
    struct log_read_file *at = &folder->files[place];
    if (log_folder_find(folder, identity->device, identity->inode) == NULL) {
        if (folder->count == LOG_FOLDER_FILES_MAX) {
            return fail(STATUS_FULL,
                        "the folder has more than %d files: remove those that were read",
                        LOG_FOLDER_FILES_MAX);
        }
        memmove(at + 1, at, (folder->count - place) * sizeof(*at));
        folder->count++;
        *at = (struct log_read_file){0};
    }
    at->identity = *identity;
    *out = at;
    return OK;
}

void log_folder_reset(struct log_folder *folder, const struct log_file_identity *identity)
{
    struct log_read_file *known = log_folder_find(folder, identity->device, identity->inode);
    folder->queue.count = 0;
    if (known != NULL) {
        *known = (struct log_read_file){.identity = known->identity};
    }
}

/* ----------------------------------------------------------------------------------- the folder */

/* Hidden files and those with such an end are being sent by programs that rename them at last. No
 * appliance gives names with control bytes. */
bool log_folder_is_partial(const char *name)
{
    static const char *const ends[] = {".part", ".filepart", ".partial", ".tmp"};
    size_t size = strlen(name);
    for (size_t i = 0; i < COUNT(ends); i++) {
        size_t end = strlen(ends[i]);
        if (size > end && strcmp(name + size - end, ends[i]) == 0) {
            return true;
        }
    }
    return name[0] == '.' || !text_is_clean(slice_of(name));
}

static bool is_needed(const struct look *look, const struct stat *info)
{
    for (size_t i = 0; i < look->needed_count; i++) {
        if (look->needed[i].device == info->st_dev && look->needed[i].inode == info->st_ino) {
            return true;
        }
    }
    return false;
}

static bool move_kept(int folder, const char *name)
{
    (void)mkdirat(folder, LOG_FOLDER_KEPT_NAME, 0770);
    int kept =
        openat(folder, LOG_FOLDER_KEPT_NAME, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (kept < 0) {
        return false;
    }
    bool is_moved = renameat2(folder, name, kept, name, RENAME_NOREPLACE) == 0;
    /* The name is taken, or the file system lacks that flag, as NFS does. */
    if (!is_moved && (errno == EEXIST || errno == EINVAL)) {
        char other[NAME_MAX + 1];
        (void)snprintf(other, sizeof other, "%.230s.%llx", name, (unsigned long long)random_u64());
        is_moved = renameat(folder, name, kept, other) == 0;
    }
    close(kept);
    return is_moved;
}

/* There a lease is refused for other reasons than a writer, or knows only this machine's writers. */
static bool is_remote(int file)
{
    struct statfs disk;
    if (fstatfs(file, &disk) != 0) {
        return true;
    }
    uint32_t type = (uint32_t)disk.f_type;
    return type == NFS_SUPER_MAGIC || type == CIFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC ||
           type == FUSE_SUPER_MAGIC;
}

/* Whether more may be written to a file that was read as `info` shows it. */
static bool may_grow(int folder, const char *name, const struct stat *info, bool is_live)
{
    struct stat now;
    uint64_t changed_ns =
        log_files_mtime_ns(info) < ctime_ns(info) ? log_files_mtime_ns(info) : ctime_ns(info);
    bool grows = changed_ns / 1000000 + LOG_FOLDER_STALL_MAX_MS > clock_now_ms();
    int file = openat(folder, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
    if (file < 0) {
        return grows;
    }
    if (is_live) {
        grows = flock(file, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    } else if (!is_remote(file) && fcntl(file, F_SETSIG, SIGURG) == 0) {
        /* A writer that comes during the lease causes a signal. SIGURG is ignored; SIGIO would kill. */
        grows = fcntl(file, F_SETLEASE, F_RDLCK) != 0 && (errno == EAGAIN || grows);
    }
    grows = grows || fstat(file, &now) != 0 || now.st_ino != info->st_ino ||
            now.st_size != info->st_size;
    close(file);
    return grows;
}

/* If it fails, the next look does it. A new file may get the inode at once, and begin with the same bytes:
 * nothing of that one has been read. */
static void remove_read(const struct look *look, int folder, const char *name,
                        struct log_read_file *known, const struct stat *info)
{
    const struct log_folder_options *options = &look->folder->options;
    if (!options->removes || is_needed(look, info) ||
        (known->stays && look->folder->count <= LOG_FOLDER_KEPT_MAX) ||
        may_grow(folder, name, info, options->is_live)) {
        return;
    }
    bool is_kept = known->stays || known->is_old;
    if (!is_kept && known->oldest_mail_ms != 0) {
        if (look->folder->mail_from_ms == NULL) {
            look->folder->awaits_cluster = true;
            return;
        }
        is_kept = known->oldest_mail_ms < *look->folder->mail_from_ms;
    }
    bool is_gone = is_kept ? move_kept(folder, name) : unlinkat(folder, name, 0) == 0;
    if (is_gone && is_kept && !known->stays && options->on_kept != NULL) {
        options->on_kept(options->context, name, known->is_old ? LOG_KEEP_OLD : LOG_KEEP_DELETED);
    }
    if (is_gone) {
        *known = (struct log_read_file){.identity = known->identity};
    }
}

static void report_kept(const struct log_folder_options *options, const char *name,
                        struct log_read_file *known)
{
    unsigned unreported = known->reasons & ~known->reported;
    known->reported |= unreported;
    for (unsigned reason = 1; options->on_kept != NULL && reason <= unreported; reason <<= 1U) {
        if ((unreported & reason) != 0) {
            options->on_kept(options->context, name, (enum log_keep)reason);
        }
    }
}

bool log_folder_may_be_log(const struct log_files *files, int folder, const char *name,
                           struct stat *info)
{
    const bool has_name = log_files_is_live(files, name) ||
                          (!log_folder_is_partial(name) && !log_files_is_own(files, name) &&
                           (files->is_folder || log_files_is_rotated(files, folder, name)));
    return has_name && log_files_stat(files, folder, name, info) && S_ISREG(info->st_mode) &&
           info->st_size > 0;
}

static bool is_still_unreadable(const struct log_read_file *known, const struct stat *info)
{
    return (known->reasons & LOG_KEEP_UNREADABLE) != 0 &&
           known->refused_ctime_ns == ctime_ns(info) && clock_monotonic_ms() < known->retry_at_ms;
}

static int64_t begin_ms(const struct look *look, int folder, const struct log_folder_unread *unread)
{
    struct log_folder_begin *begin = &look->folder->begins[unread->inode % LOG_FOLDER_FILES_MAX];
    if (begin->inode == unread->inode && begin->ctime_ns == unread->ctime_ns) {
        return begin->at_ms;
    }
    struct buffer text = {0};
    *begin = (struct log_folder_begin){unread->inode, unread->ctime_ns, INT64_MAX};
    const int file = openat(folder, unread->name, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
    if (file < 0) {
        return begin->at_ms;
    }
    if (!failed(log_ends_head(file, &text))) {
        const struct log_head head = log_ends_read_head(buffer_slice(&text));
        begin->at_ms = log_ends_begin_ms(&head, unread->order_ms);
    }
    buffer_release(&text);
    close(file);
    return begin->at_ms;
}

/* Copying gives rotated files one time, so their first lines decide a tie. */
static bool comes_before(const struct look *look, int folder, const struct log_folder_unread *one,
                         const struct log_folder_unread *other)
{
    if (one->order_ms != other->order_ms) {
        return one->order_ms < other->order_ms;
    }
    const int64_t own_ms = begin_ms(look, folder, one);
    const int64_t other_ms = begin_ms(look, folder, other);
    return own_ms != other_ms ? own_ms < other_ms : strcmp(one->name, other->name) < 0;
}

static void consider_unread(struct look *look, int folder, const char *name,
                            const struct stat *info)
{
    struct log_folder_queue *queue = &look->folder->queue;
    const bool is_live = log_files_is_live(look->files, name);
    const uint64_t changed_ns = log_files_mtime_ns(info);
    if (!is_live && changed_ns < look->folder->read_before_ns) {
        return;
    }
    struct log_folder_unread unread = {
        .order_ms = is_live ? UINT64_MAX : log_files_order_ms(name, changed_ns / 1000000),
        .inode = info->st_ino,
        .ctime_ns = ctime_ns(info)};
    (void)snprintf(unread.name, sizeof(unread.name), "%s", name);
    size_t at = queue->count;
    while (at > 0 && comes_before(look, folder, &unread, &queue->files[at - 1])) {
        at--;
    }
    if (at < look->queue_max) {
        queue->count += queue->count < look->queue_max;
        memmove(&queue->files[at + 1], &queue->files[at], (queue->count - 1 - at) * sizeof(unread));
        queue->files[at] = unread;
    }
}

static void consider(struct look *look, int folder, const char *name)
{
    const unsigned unread = LOG_KEEP_UNREADABLE | LOG_KEEP_AMBIGUOUS | LOG_KEEP_NO_SERIAL;
    struct stat info;
    if (!log_folder_may_be_log(look->files, folder, name, &info)) {
        return;
    }
    struct log_read_file *known = log_folder_find(look->folder, info.st_dev, info.st_ino);
    if (known != NULL) {
        look->seen[known - look->folder->files] = true;
        look->folder->unread += (known->reasons & unread) != 0;
    }
    if (known != NULL && is_still_unreadable(known, &info)) {
        report_kept(&look->folder->options, name, known);
        return;
    }
    bool is_current = info.st_dev == look->current.st_dev && info.st_ino == look->current.st_ino;
    bool is_read = known != NULL && known->size == (uint64_t)info.st_size &&
                   known->mtime_ns == log_files_mtime_ns(&info);
    if (known != NULL && (is_current || is_read)) {
        report_kept(&look->folder->options, name, known);
    }
    if (is_current) {
        return;
    }
    if (is_read) {
        remove_read(look, folder, name, known, &info);
        return;
    }
    consider_unread(look, folder, name, &info);
}

/* Files that are gone need not be remembered; their inodes are used again. */
static void forget_gone(struct look *look)
{
    size_t kept = 0;
    for (size_t i = 0; i < look->folder->count; i++) {
        if (look->seen[i]) {
            look->folder->files[kept] = look->folder->files[i];
            kept++;
        }
    }
    look->folder->count = kept;
}

/* Find the oldest files that are not read. Rotation renames files, and a spool's files must go as soon as they are read,
 * so those have no queue. */
static struct status look_through(struct look *look, DIR *folder)
{
    struct log_folder_queue *queue = &look->folder->queue;
    const size_t share =
        number_min(queue->listed_count / LOG_FOLDER_QUEUE_SHARE, LOG_FOLDER_QUEUE_MAX);
    struct stat info;
    if (fstat(dirfd(folder), &info) != 0) {
        return fail_errno(errno, "list %s", look->files->path);
    }
    look->queue_max =
        look->files->is_folder && !look->folder->options.is_live ? number_max(share, 1) : 1;
    queue->count = queue->next = queue->listed_count = 0;
    queue->ctime_ns = ctime_ns(&info);
    queue->end_at_ms = clock_monotonic_ms() + LOG_FOLDER_QUEUE_MS;
    memset(look->seen, 0, sizeof(look->seen));
    look->folder->unread = 0;
    look->folder->awaits_cluster = false;
    rewinddir(folder);
    errno = 0;
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        consider(look, dirfd(folder), entry->d_name);
        queue->listed_count++;
        errno = 0;
    }
    if (errno != 0) {
        return fail_errno(errno, "list %s", look->files->path);
    }
    /* A rotated file that is gone may come back as a copy. */
    if (look->files->is_folder) {
        forget_gone(look);
    }
    return OK;
}

/* Whether the queue's next file is still the one to read, as far as that shows without a listing. */
static bool has_queued(const struct look *look, int folder)
{
    const struct log_folder_queue *queue = &look->folder->queue;
    struct stat info;
    if (queue->next >= queue->count || clock_monotonic_ms() >= queue->end_at_ms ||
        fstat(folder, &info) != 0 || ctime_ns(&info) != queue->ctime_ns) {
        return false;
    }
    const struct log_folder_unread *next = &queue->files[queue->next];
    return log_files_stat(look->files, folder, next->name, &info) && info.st_ino == next->inode &&
           ctime_ns(&info) == next->ctime_ns && info.st_ino != look->current.st_ino &&
           log_folder_find(look->folder, info.st_dev, info.st_ino) == NULL;
}

/* -------------------------------------------------------------------------------------- one file */

struct status log_folder_read_head(struct log_folder *folder, int file, struct log_head *out)
{
    struct buffer text = {0};
    struct status status = log_ends_head(file, &text);
    *out = log_ends_read_head(buffer_slice(&text));
    out->is_foreign =
        folder->options.ignores_foreign_files && log_kind_is_foreign(buffer_slice(&text));
    buffer_release(&text);
    if (log_kind_has_parts(out->kind)) {
        *out = (struct log_head){.kind = out->kind, .has_header = true};
    } else if (out->serial_hash != 0) {
        folder->serial_hash = folder->serial_hash == 0 ? out->serial_hash : folder->serial_hash;
        folder->has_several_serials |= out->serial_hash != folder->serial_hash;
    }
    return status;
}

static bool is_log(enum log_kind kind)
{
    return log_kind_class(kind) == LOG_CLASS_LOG;
}

/* Of a log without a header, which the reader takes for the appliance of the file before it. */
static bool is_ambiguous(const struct look *look, int file, enum log_kind kind)
{
    const struct log_folder *folder = look->folder;
    bool has_serial = folder->serial_hash != 0 || folder->is_resumed;
    return !folder->options.has_one_serial &&
           (folder->has_several_serials || folder->follows_stage ||
            (kind == LOG_KIND_MAIL && has_serial && log_ends_differ(look->current_file, file)));
}

/* Why a file must not be read at all (enum log_keep), or 0. */
static unsigned reason_to_skip(const struct look *look, int file, const struct log_head *head)
{
    const struct log_folder *folder = look->folder;
    if (head->is_foreign) {
        return LOG_KEEP_OTHER_FORMAT;
    }
    if (head->kind == LOG_KIND_UNKNOWN || log_kind_has_parts(head->kind)) {
        return 0;
    }
    if (head->kind == LOG_KIND_WRAPPED) {
        return LOG_KEEP_WRAPPED;
    }
    if (head->kind != folder->options.kind) {
        return is_log(head->kind) ? LOG_KEEP_OTHER_FORMAT : LOG_KEEP_NO_LOG;
    }
    bool needs_header = head->kind == LOG_KIND_MAIL || head->kind == LOG_KIND_SCANNER;
    return needs_header && !head->names_appliance && is_ambiguous(look, file, head->kind)
               ? LOG_KEEP_AMBIGUOUS
               : 0;
}

/* Note a file in which nothing is to be read. `reason` is 0 if it was only touched. */
static struct status skip_file(struct log_folder *folder, int file, const struct stat *info,
                               unsigned reason)
{
    struct log_file_identity identity;
    struct log_read_file *known = NULL;
    struct status status = log_identity_read(file, LOG_HEAD_SIZE_MAX, &identity);
    status = failed(status) ? status : log_folder_entry(folder, &identity, &known);
    if (failed(status)) {
        return status;
    }
    assert(known != NULL);
    known->size = (uint64_t)info->st_size;
    known->mtime_ns = log_files_mtime_ns(info);
    if (reason != 0) {
        folder->others += reason != LOG_KEEP_AMBIGUOUS;
        known->stays = true;
        known->reasons |= reason;
    }
    return OK;
}

/* Of a file that has changed: another one has got its inode, or it may have been cut within a line
 * and is now complete. */
static bool must_start_again(const struct log_read_file *known, int file)
{
    const unsigned maybe_cut = LOG_KEEP_CUT | LOG_KEEP_UNFINISHED | LOG_KEEP_EARLIER;
    return (known->reasons & maybe_cut) != 0 || known->identity.head_size == 0 ||
           !log_identity_head_matches(file, &known->identity);
}

/* Whether there is something to be read in a file that is whole; if not, it is noted. */
static struct status judge(const struct look *look, int file, const struct stat *info,
                           uint64_t *offset, bool *is_next)
{
    struct log_folder *folder = look->folder;
    struct log_read_file *known = log_folder_find(folder, info->st_dev, info->st_ino);
    struct log_head head = {.kind = LOG_KIND_UNKNOWN};
    if (known != NULL) {
        known->reasons &= ~(unsigned)LOG_KEEP_UNREADABLE;
    }
    if (known != NULL && must_start_again(known, file)) {
        log_folder_reset(folder, &known->identity);
    }
    *offset = known == NULL || known->size == 0 ? 0 : known->offset;
    *is_next = known == NULL || (uint64_t)info->st_size > known->size;
    struct status status =
        folder->options.kind != LOG_KIND_UNKNOWN ? log_folder_read_head(folder, file, &head) : OK;
    unsigned reason = *offset == 0 ? reason_to_skip(look, file, &head) : 0;
    *offset = head.has_header ? 0 : *offset;
    *is_next = *is_next || log_kind_has_parts(head.kind); /* It may be written anew, and shorter. */
    if (failed(status) || (*is_next && reason == 0)) {
        return status;
    }
    *is_next = false;
    return skip_file(folder, file, info, reason);
}

static bool is_being_written(const struct stat *info)
{
    uint64_t now_ms = clock_now_ms();
    uint64_t changed_ms = log_files_mtime_ns(info) / 1000000;
    return changed_ms + LOG_FOLDER_QUIET_MS > now_ms && changed_ms < now_ms + AHEAD_MAX_MS;
}

/* `error` is why the best file could not be opened. One that says nothing about the file is a failure. */
static struct status note_unreadable(const struct look *look, int folder, const char *name,
                                     int error)
{
    struct stat info;
    struct log_read_file *known = NULL;
    if (error != EACCES && error != EPERM && error != EIO) {
        return fail_errno(error, "open %s", name);
    }
    if (!log_files_stat(look->files, folder, name, &info)) {
        return OK;
    }
    const struct log_file_identity identity = {.device = info.st_dev, .inode = info.st_ino};
    known = log_folder_find(look->folder, info.st_dev, info.st_ino);
    struct status status = known != NULL ? OK : log_folder_entry(look->folder, &identity, &known);
    if (!failed(status)) {
        assert(known != NULL);
        known->reasons |= LOG_KEEP_UNREADABLE;
        known->refused_ctime_ns = ctime_ns(&info);
        known->retry_at_ms = clock_monotonic_ms() + LOG_FOLDER_RETRY_MS;
    }
    return status;
}

/* The best file, if it is to be read; `*again` if another one may be. */
static struct status take_best(struct look *look, int folder, const char *name,
                               struct log_folder_file *out, bool *again)
{
    struct stat info;
    bool is_next = false;
    int file = log_files_open(look->files, folder, name);
    if (file < 0) {
        *again = errno != ENOENT;
        return *again ? note_unreadable(look, folder, name, errno) : OK;
    }
    look->folder->waits =
        fstat(file, &info) != 0 || (!look->folder->options.is_live && is_being_written(&info));
    struct status status =
        look->folder->waits ? OK : judge(look, file, &info, &out->offset, &is_next);
    if (is_next && !failed(status)) {
        out->file = file;
        return OK;
    }
    close(file);
    *again = !look->folder->waits;
    return status;
}

/* NULL if the entry is read, or is no concern of the user. */
static const char *why_ignored(const struct log_files *files, int folder, const char *name,
                               bool names_subfolders)
{
    struct stat info;
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || log_files_is_own(files, name) ||
        fstatat(folder, name, &info, AT_SYMLINK_NOFOLLOW) != 0) {
        return NULL;
    }
    if (S_ISDIR(info.st_mode)) {
        return names_subfolders && strcmp(name, LOG_FOLDER_KEPT_NAME) != 0
                   ? "it is a subfolder, which is not read; `muster records import` reads those"
                   : NULL;
    }
    if (!S_ISREG(info.st_mode)) {
        return "it is a link or a special file, which is not read";
    }
    return log_folder_is_partial(name) ? "it is hidden or has a temporary name, and is not read"
                                       : NULL;
}

void log_folder_list_ignored(const struct log_files *files, bool names_subfolders, void *context,
                             log_skip_fn on_skip)
{
    struct buffer name = {0};
    DIR *listing = opendir(files->folder);
    if (listing == NULL) {
        return; /* The first read says why. */
    }
    for (const struct dirent *entry = readdir(listing); entry != NULL; entry = readdir(listing)) {
        const char *why = why_ignored(files, dirfd(listing), entry->d_name, names_subfolders);
        buffer_clear(&name);
        if (why != NULL) {
            text_append_clean(&name, slice_of(entry->d_name));
            buffer_append(&name, "", 1);
            on_skip(context, name.data, LOG_SKIP_ASIDE, why);
        }
    }
    closedir(listing);
    buffer_release(&name);
}

bool log_folder_survey(const struct log_files *files, const char *subfolder, const char *charset,
                       enum log_kind *out)
{
    size_t counts[LOG_KIND_COUNT] = {0};
    DIR *listing = opendir(files->folder);
    bool has_file = false;
    *out = LOG_KIND_UNKNOWN;
    if (listing == NULL) {
        return true; /* The first read says why. */
    }
    for (const struct dirent *entry = readdir(listing); entry != NULL && *out != LOG_KIND_MAIL;
         entry = readdir(listing)) {
        struct stat info;
        if (!log_folder_may_be_log(files, dirfd(listing), entry->d_name, &info)) {
            continue;
        }
        int file =
            openat(dirfd(listing), entry->d_name, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
        enum log_kind kind =
            file < 0 ? LOG_KIND_UNKNOWN : log_survey_kind(file, subfolder, charset);
        has_file = has_file || is_log(kind) || !is_being_written(&info);
        if (is_log(kind) && (++counts[kind] > counts[*out] || kind == LOG_KIND_MAIL)) {
            *out = kind;
        }
        if (file >= 0) {
            close(file);
        }
    }
    closedir(listing);
    return has_file;
}

struct status log_folder_next(struct log_folder *folder, const struct log_files *files, int current,
                              const struct log_file_identity *needed, size_t needed_count,
                              struct log_folder_file *out)
{
    struct look look = {.folder = folder,
                        .files = files,
                        .needed = needed,
                        .needed_count = needed_count,
                        .current_file = current};
    struct log_folder_queue *queue = &folder->queue;
    *out = (struct log_folder_file){.file = -1};
    folder->waits = false;
    DIR *listing = fstat(current, &look.current) == 0 ? opendir(files->folder) : NULL;
    if (listing == NULL) {
        return fail_errno(errno, "open folder %s", files->folder);
    }
    /* The caller may have left the last file that it got for later. */
    if (queue->next == 0 || queue->files[queue->next - 1].inode != look.current.st_ino) {
        queue->count = 0;
    }
    struct status status = OK;
    for (bool again = true; again && !failed(status);) {
        again = false;
        status = has_queued(&look, dirfd(listing)) ? OK : look_through(&look, listing);
        if (!failed(status) && queue->next < queue->count) {
            status =
                take_best(&look, dirfd(listing), queue->files[queue->next++].name, out, &again);
        }
    }
    /* A file that is waited for must not be passed. */
    if (out->file < 0) {
        queue->count = 0;
    }
    closedir(listing);
    return status;
}
