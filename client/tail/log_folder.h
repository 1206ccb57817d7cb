/*
 * The folder of a log: which files were read, and which one comes next. The log is either all files that appliances push
 * into the folder, or one file with its rotated predecessors (log_files.h). That file comes last, and none of such a
 * log's files is waited for or removed; log_rotation.h recognises their copies.
 *
 * The next file is the oldest one, by the time in its name ("mail.@20200302T100000.s") or else by its
 * last change. It is whole when it did not change for LOG_FOLDER_QUIET_MS; those after it wait for it. If
 * it grows all the same, what came is read later; if it has a header, the whole file is, because the lines
 * would otherwise be taken for those of the file that was read last. Files of another kind of log are left out.
 *
 * One listing of a large folder serves for a sixteenth of its files, so a folder costs what its files do. It is listed
 * again as soon as a name is added, removed or changed, the next file has changed, or LOG_FOLDER_QUEUE_MS have passed.
 *
 * A file is removed only if it was read to its end, lies before the checkpoint, and has no reason
 * to be kept (enum log_keep). Each kept file is reported once a run for each reason. Kept files
 * must not use up LOG_FOLDER_FILES_MAX: beyond LOG_FOLDER_KEPT_MAX files they are moved into the
 * subfolder LOG_FOLDER_KEPT_NAME, which is not read.
 *
 * A file with old lines is moved there in place of its removal. Its records are the first that a limit deletes, perhaps
 * for the next file of the same import, and nobody can tell whether one is still to come.
 *
 * A limit may hold less than that, so a file with newer mail waits until the feed has read all files and has asked the
 * cluster what it has deleted. The file is then removed if all its mail is newer, and otherwise moved, too.
 *
 * An upload may stall at the end of a line, and then looks whole. So no file is removed or moved while
 * it is open for writing. The system tells that only to the file's owner and to root, and only on a
 * local disk. Otherwise the file stays until it has not changed for LOG_FOLDER_STALL_MAX_MS. The
 * spool's writer says it by a lock on its file.
 *
 * A file that cannot be opened is reported, and tried again after LOG_FOLDER_RETRY_MS. Appliances that share a folder
 * are told apart by their files' headers. A mail log without a header continues the previous file if the run has seen
 * only one serial number, and its first new MID is among the next LOG_ENDS_MID_STEP_MAX. Any other such file needs
 * --serial, or is skipped and reported.
 *
 * If an appliance's newest file ends in the middle of a connection, the checkpoint waits for that appliance's next file
 * (assemble/mail_memory.h). All later files stay meanwhile, up to 256 MiB, 512 files or 30 days of the log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_FOLDER_H
#define LOG_FOLDER_H

#include "base/units.h"
#include "log_contents.h"
#include "log_ends.h"
#include "log_files.h"

#define LOG_FOLDER_QUIET_MS 5000
#define LOG_FOLDER_RETRY_MS 60000
#define LOG_FOLDER_QUEUE_MS 1000
#define LOG_FOLDER_QUEUE_SHARE 16U
#define LOG_FOLDER_QUEUE_MAX (LOG_FOLDER_FILES_MAX / LOG_FOLDER_QUEUE_SHARE)
/* TCP's keep-alive gives up on a dead sender after 2 hours and 11 minutes. */
#define LOG_FOLDER_STALL_MAX_MS (3 * HOUR_MS)
#define LOG_FOLDER_KEPT_MAX (LOG_FOLDER_FILES_MAX / 2)
#define LOG_FOLDER_KEPT_NAME "kept"

/* Why a file is not removed. */
enum log_keep {
    LOG_KEEP_EARLIER = 1 << 0, /* An earlier run found a reason. */
    LOG_KEEP_OTHER_FORMAT = 1 << 1,
    LOG_KEEP_NO_LOG = 1 << 2,
    LOG_KEEP_UNKNOWN_LINES = 1 << 3,
    LOG_KEEP_NO_SERIAL = 1 << 4,
    LOG_KEEP_REJECTED = 1 << 5,
    LOG_KEEP_CUT = 1 << 6,        /* Compressed, and truncated or damaged. */
    LOG_KEEP_UNFINISHED = 1 << 7, /* It ends within a line: its upload may continue. */
    /* A mail log without a header that may be of another appliance than the file before it: it is
     * not read. */
    LOG_KEEP_AMBIGUOUS = 1 << 8,
    /* It cannot be opened. The others are read meanwhile. */
    LOG_KEEP_UNREADABLE = 1 << 9,
    LOG_KEEP_WRAPPED = 1 << 10,
    /* An archive or an export, of which `on_skip` has named a part. */
    LOG_KEEP_PART = 1 << 11,
    LOG_KEEP_TOO_OLD = 1 << 12, /* For a cluster at a limit. */
    LOG_KEEP_MIXED = 1 << 13,   /* Lines of several gateways seem to go by one host. */
    LOG_KEEP_OLD = 1 << 14,     /* It is stored, but is moved instead of removed. */
    LOG_KEEP_DELETED = 1 << 15, /* It is moved, because mail of its time is deleted already. */
    LOG_KEEP_SHIFTED = 1 << 16, /* The file's messages are stored in another time zone. */
};

struct log_folder_options {
    enum log_kind kind; /* Of the files to be read; LOG_KIND_UNKNOWN: all of them. */
    bool removes;       /* Files that nobody needs any more. */
    bool is_live; /* Files are only ever appended to, and one after the other: nothing waits. */
    bool ignores_unknown_lines; /* They are no reason to keep a log. */
    bool ignores_foreign_files; /* They are left out like logs of another format. */
    bool has_one_serial;        /* It is given for all files, whatever their headers say. */
    bool has_serials;           /* Files that were kept for lack of one are read again. */

    /* `name` is printable. May be NULL. */
    void (*on_kept)(void *context, const char *name, enum log_keep reason);
    void *context;

    /* These also hold for a log that is a single file. */
    const char *
        subfolder; /* Of archives; NULL: all. If it is given, a folder's own subfolders are not named. */
    const char *charset; /* Of names in archives; NULL: it is guessed. */
    enum siem_date_order date_order;
    /* A single file is followed across rotations, or into the later files of its series. A file of JSON lines may grow
     * for ever, and is read as it comes. */
    bool is_followed;
    const volatile sig_atomic_t *stop; /* Ends the unpacking of an archive. May be NULL. */
    log_skip_fn on_skip;               /* Its path is relative to the log's. May be NULL. */
};

/* An open file, and where in its text to begin. */
struct log_folder_file {
    int file; /* -1: none. */
    uint64_t offset;
};

/* The time of a file's first line, so that it is not read at each look. */
struct log_folder_begin {
    uint64_t inode;
    uint64_t ctime_ns;
    int64_t at_ms;
};

struct log_folder_unread {
    char name[NAME_MAX + 1];
    uint64_t order_ms;
    uint64_t inode;
    uint64_t ctime_ns;
};

/* The oldest unread files of the last listing, in their order. */
struct log_folder_queue {
    struct log_folder_unread files[LOG_FOLDER_QUEUE_MAX];
    /* A count of 0 makes the next look list the folder. */
    size_t count;
    size_t next;
    /* The entries of the folder and its last change, as that listing found them. */
    size_t listed_count;
    uint64_t ctime_ns;
    uint64_t end_at_ms; /* Monotonic. */
};

struct log_folder {
    struct log_folder_options options;
    bool waits;      /* A file is still being written. */
    uint64_t others; /* Files of other kinds, left out. */
    /* Hash of the first serial number in a header that this run saw; 0: none. */
    uint64_t serial_hash;
    bool has_several_serials;
    bool
        follows_stage; /* The last lines were those of an archive or an export, of any appliance. */
    /* By a checkpoint, which may know a serial number. */
    bool is_resumed;
    /* At the last look: logs of the right kind that are not read, for a reason of this run. */
    uint64_t unread;
    /* At the last look: a file would be removed if `mail_from_ms` were known. */
    bool awaits_cluster;
    /* For one look: the cluster has deleted no mail from this time on. NULL: not known. */
    const uint64_t *mail_from_ms;

    /* Rotated files that were last changed before this time count as read, and need no entry. */
    uint64_t read_before_ns;

    struct log_read_file files[LOG_FOLDER_FILES_MAX]; /* By device and inode. */
    size_t count;
    struct log_folder_begin begins[LOG_FOLDER_FILES_MAX]; /* By the rest of the inode's number. */
    struct log_folder_queue queue;
};

/* The entry of a file, which is added if there is none. STATUS_FULL if there are more than
 * LOG_FOLDER_FILES_MAX of them. `*out` is valid until the next call on the folder. */
MUST_USE struct status log_folder_entry(struct log_folder *folder,
                                        const struct log_file_identity *identity,
                                        struct log_read_file **out);

/* NULL if the file has no entry. The entry is valid as above. */
struct log_read_file *log_folder_find(struct log_folder *folder, uint64_t device, uint64_t inode);

/* Count a file as not read, if it has an entry. */
void log_folder_reset(struct log_folder *folder, const struct log_file_identity *identity);

/* Also notes the serial number in `folder`. */
MUST_USE struct status log_folder_read_head(struct log_folder *folder, int file,
                                            struct log_head *out);

/*
 * The kind of log to read in a folder: mail logs if there is one, else the most common kind, else
 * LOG_KIND_UNKNOWN. False if there is no file to judge by yet.
 */
bool log_folder_survey(const struct log_files *files, const char *subfolder, const char *charset,
                       enum log_kind *out);

/* Whether a file is not read because of its name. */
bool log_folder_is_partial(const char *name);

/* Whether a name in the open folder is a file of the log, and not empty. If so, `*info` describes the file. */
bool log_folder_may_be_log(const struct log_files *files, int folder, const char *name,
                           struct stat *info);

/* Name the entries of the folder that are never read. */
void log_folder_list_ignored(const struct log_files *files, bool names_subfolders, void *context,
                             log_skip_fn on_skip);

/*
 * Open the file to be read after the open file `current`, if there is one now. The `needed` files may have to
 * be read again, and stay. Fails as log_folder_entry() does, or as fail_errno() says.
 */
MUST_USE struct status log_folder_next(struct log_folder *folder, const struct log_files *files,
                                       int current, const struct log_file_identity *needed,
                                       size_t needed_count, struct log_folder_file *out);

#endif
