/*
 * What `muster try` reads: the files and folders that it was given, as runs of muster-feed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TRY_SOURCES_H
#define TRY_SOURCES_H

#include "assemble/input.h"
#include "base/arena.h"

#define TRY_SOURCES_MAX 256
#define TRY_NAMES_MAX 3
#define TRY_NAME_SIZE 64
#define TRY_SERIAL_SIZE 48

/* A file, or the files of one format in a folder or in a folder of an archive. */
struct try_source {
    const char *path;
    const char *subfolder; /* See muster-feed --subfolder; may be NULL. */
    const char *format;    /* NULL: muster-feed finds it, or says why it is no log. */
    char serial
        [TRY_SERIAL_SIZE]; /* Made up from the folder's name if the logs have none; else empty. */
    /* The oldest log has no serial number, and the later ones name one appliance. */
    bool is_named_late;
    bool is_foreign;      /* It has only files that are no logs. */
    uint64_t folder_hash; /* Of the folder that `serial` stands for. */
    bool has_hosts;       /* It is an export, or syslog, that names the hosts of its lines. */
};

struct try_sources {
    struct try_source all[TRY_SOURCES_MAX];
    size_t count;
    /* For an import: the cluster's lists (parse/gateway_list.h); else NULL. */
    const char *gateways;
    const char *gateway_zones;
    bool has_zone_option; /* The command line names a time zone. */
    /* Of files, also within archives. One that may be a log, but cannot be read, is neither. */
    uint64_t log_count;
    uint64_t foreign_count;
    char foreign_names[TRY_NAMES_MAX][TRY_NAME_SIZE]; /* The first ones, printable. */
};

/* Add a file, or a folder with its subfolders. Fails if it does not exist, or is a folder without logs.
 * A subfolder without logs is a source, too, so that muster-feed names its files. Those that are not entered are
 * named on standard error. */
MUST_USE struct status try_sources_add(struct try_sources *sources, const char *path,
                                       struct arena *arena);

#endif
