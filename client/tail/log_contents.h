/*
 * What an archive or an export holds: plain logs, and lines in rows. Everything else in it is named, with the reason.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_CONTENTS_H
#define LOG_CONTENTS_H

#include <signal.h>

#include "log_layers.h"
#include "parse/siem_line.h"

#define LOG_SUBFOLDER_TOP "."

/* Each but the first keeps the file from being removed. Only the last two are failures. */
enum log_skip {
    LOG_SKIP_ASIDE, /* Nothing of the file is unread: a repeated line, a guessed order. */
    LOG_SKIP_GUESS, /* All is read, but the user may have to read it again in another way. */
    LOG_SKIP_NO_LOG, /* Unread, and not taken for a log: .DS_Store, a link, a row without log text. */
    LOG_SKIP_OTHER_FORMAT, /* Another run can read it. */
    LOG_SKIP_FOREIGN,      /* A file that has nothing of a log, such as a README. */
    LOG_SKIP_UNREADABLE,
};

/* `path` is that of a member, or empty for the file itself. */
typedef void (*log_skip_fn)(void *context, const char *path, enum log_skip skip, const char *why);

/* A failure of a callback ends the walk, and is passed on. */
struct log_contents_visitor {
    const char *subfolder;             /* Only its members are visited; NULL: all. */
    const volatile sig_atomic_t *stop; /* May be NULL. */
    const char *charset;               /* Of names in archives; NULL: it is guessed. */
    enum siem_date_order date_order;
    void *context;

    /* A log, which the callback may read. Of LOG_KIND_UNKNOWN if it begins with an appliance's header lines only. */
    struct status (*on_log)(void *context, const struct log_member *member, enum log_kind kind,
                            struct log_layers *layers);
    siem_line_fn on_line;
    /* After the last line of an export. */
    struct status (*on_export_end)(void *context, const struct log_member *member);
    log_skip_fn on_skip;
};

/* The folder of a member, or LOG_SUBFOLDER_TOP. */
struct slice log_contents_subfolder(const char *path);

/* Fails with STATUS_NO_MEMORY, or STATUS_IO if the file cannot be read or `stop` was set. */
MUST_USE struct status log_contents_walk(int file, const struct log_contents_visitor *visitor);

#endif
