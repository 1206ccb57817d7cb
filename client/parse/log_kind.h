/*
 * What a file is, judged by how it begins: people give the wrong one, or one that an editor saved.
 *
 * The format is judged by the first 200 lines. A feed refuses binary data and lines in an unknown wrapping at once. It
 * gives up on other text after 100,000 lines of which it understood none, unless it has --format or --follow.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_KIND_H
#define LOG_KIND_H

#include "base/slice.h"
#include "log_format_table.h"

/* clang-format off */
enum log_kind {
    LOG_KIND_UNKNOWN, /* Text of no kind that we know, or too little of it. */
#define LOG_KIND_CONSTANT(kind, ...) kind,
    LOG_FORMAT_TABLE(LOG_KIND_CONSTANT)
#undef LOG_KIND_CONSTANT
    LOG_KIND_GZIP,
    LOG_KIND_BZIP2,
    LOG_KIND_XZ,
    LOG_KIND_ZSTD,
    LOG_KIND_UTF16_LE,
    LOG_KIND_UTF16_BE,
    LOG_KIND_ZIP,
    LOG_KIND_TAR,
    LOG_KIND_JSON,    /* An export, see siem_json.h. */
    LOG_KIND_CSV,     /* An export, see siem_csv.h. */
    LOG_KIND_TEXT,    /* An export, see siem_text.h. */
    LOG_KIND_RAW,     /* An export of bare lines: a mail log with the newest line first. */
    LOG_KIND_WRAPPED, /* Log lines within something else, which cannot be taken off. */
    LOG_KIND_JOURNAL, /* Of systemd, with one field on each line. */
    LOG_KIND_BINARY,
    LOG_KIND_CR, /* Its lines end with a carriage return only. */
    LOG_KIND_COUNT,
};
/* clang-format on */

enum log_kind_class {
    LOG_CLASS_OTHER,
    LOG_CLASS_LOG,
    LOG_CLASS_ENCODED, /* One text: compressed, or in UTF-16. */
    LOG_CLASS_ARCHIVE, /* Files. */
    LOG_CLASS_EXPORT,  /* Rows. */
};

enum log_kind log_kind_of(struct slice head);

/* The kind if it is of LOG_CLASS_ENCODED or LOG_CLASS_ARCHIVE, else LOG_KIND_UNKNOWN. Takes little time. */
enum log_kind log_kind_of_marks(struct slice head);

/* As log_kind_of(), but JSON with one row on each line has the kind of the log in its rows. */
enum log_kind log_kind_within(struct slice head);

/* Whether a file has nothing of a log, not even lines that begin with a time: a README, a picture. */
bool log_kind_is_foreign(struct slice head);

/* The first bytes of such a file, or NULL. */
const char *log_kind_mark(enum log_kind kind);

enum log_kind_class log_kind_class(enum log_kind kind);

/* Whether it is an archive or an export, and may hold logs of several kinds. */
static inline bool log_kind_has_parts(enum log_kind kind)
{
    return log_kind_class(kind) == LOG_CLASS_ARCHIVE || log_kind_class(kind) == LOG_CLASS_EXPORT;
}

/* "a consolidated event log (CEF)", for sentences. Never NULL. */
const char *log_kind_name(enum log_kind kind);

#endif
