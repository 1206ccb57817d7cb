/*
 * What the beginning and the end of a log file tell, without reading it as a log. Files are open, may be
 * compressed or in UTF-16, and stay the caller's.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_ENDS_H
#define LOG_ENDS_H

#include "base/status.h"
#include "parse/log_kind.h"
#include "parse/mail_logs_line.h"

#define LOG_ENDS_SIZE ((size_t)64 << 10)
/* An appliance counts its MIDs up, but not each of them has a "Start MID" line. */
#define LOG_ENDS_MID_STEP_MAX 100

/* Append the first LOG_ENDS_SIZE bytes of the text. Fails as log_unpack_read() does. */
MUST_USE struct status log_ends_head(int file, struct buffer *out);

/* LOG_KIND_UNKNOWN also if the file cannot be read. */
enum log_kind log_ends_kind(int file);

/* Whether the first new message of the mail log `next` does not follow the last one of `before`, by
 * their MIDs. False if one of these ends has no new message. */
bool log_ends_differ(int before, int next);

/* The same for the texts of these ends. */
bool log_ends_texts_differ(struct slice tail, struct slice head);

/* What the first lines of a file say. */
struct log_head {
    enum log_kind kind;
    bool is_foreign; /* See log_kind_is_foreign(). Set only for a folder that ignores such files. */
    bool names_appliance;  /* By a serial number, or by a host in front of its lines. */
    bool has_header;       /* With a serial number, or that of a W3C log. */
    uint64_t serial_hash;  /* 0: it has no serial number. */
    struct mail_time time; /* The first that a line behind the header has. */
};

struct log_head log_ends_read_head(struct slice text);

/* That time, roughly, to order the files of one log. A missing year is the last before the file was changed.
 * INT64_MAX if it has no time. */
int64_t log_ends_begin_ms(const struct log_head *head, uint64_t mtime_ms);

#endif
