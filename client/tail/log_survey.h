/*
 * Which logs a file has, to choose their readers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_SURVEY_H
#define LOG_SURVEY_H

#include "log_contents.h"

/* A member, or the lines of one kind in an export. */
struct log_part {
    const char *path; /* Of its member; empty for the file itself. */
    struct slice subfolder;
    enum log_kind kind;  /* LOG_KIND_UNKNOWN: it cannot be read. */
    struct slice sample; /* Its first lines; of an export, its headers and one line. */
    bool has_hosts;      /* It is an export whose lines name their hosts. */
    bool is_foreign;     /* See LOG_SKIP_FOREIGN. */
};

/* A failure ends the survey, and is passed on. */
typedef struct status (*log_part_fn)(void *context, const struct log_part *part);

/* Of an archive or an export. Exports are read to their ends. Fails as log_contents_walk(). */
MUST_USE struct status log_survey_parts(int file, void *context, log_part_fn on_part);

/* The kind of a file. An archive or an export is a mail log if it has one in `subfolder` (NULL: anywhere), else of
 * its most common kind; LOG_KIND_UNKNOWN if it has no log or cannot be read. */
enum log_kind log_survey_kind(int file, const char *subfolder, const char *charset);

#endif
