/*
 * The files that `muster setup` writes, and how it tells them from those that somebody else wrote.
 *
 * Its files begin with a comment that has the checksum of the rest. A file without that line, or whose rest was edited,
 * or that is a link, is foreign, and is never changed or removed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SETUP_FILE_H
#define SETUP_FILE_H

#include "setup.h"

#define SETUP_FILE_MARK "# Written by muster setup"

enum setup_origin {
    SETUP_MISSING,
    SETUP_OURS,
    SETUP_FOREIGN,
};

struct setup_file {
    const char *path;
    enum setup_origin origin;
    /* Without setup's first line; empty if the file is missing. */
    const char *text;
};

MUST_USE struct status setup_file_read(struct setup *setup, const char *path,
                                       struct setup_file *out);

/* For root and `group`. After a crash the file has its old text or the new one. */
MUST_USE struct status setup_file_write(struct setup *setup, const char *path, const char *group,
                                        const char *text);

/* The last value of `name` in a text of the form name = "value"; NULL if there is none. */
const char *setup_file_value(struct setup *setup, const char *text, const char *name);

/* Say that a foreign file stays, if it lacks words of `text`, or has an item of the list `former` that `text`
 * lacks. `is_asked`: an option was to go there. */
void setup_file_leave(struct setup *setup, const struct setup_file *file, const char *text,
                      struct slice former, bool is_asked);

/* In the plan, or if the plan could not tell: show a text that is written. */
void setup_file_show(const struct setup *setup, const char *text);

#endif
