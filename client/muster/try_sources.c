/*
 * Finding the logs among files and folders, by their content.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "try_sources.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "tail/log_ends.h"

#define DEPTH_MAX 8

/* What the files of one folder are. */
struct survey {
    bool has_format[INPUT_FORMAT_COUNT];
    bool has_serial[INPUT_FORMAT_COUNT];
};

static struct status ignore_record(void *context, const struct message_record *record,
                                   uint64_t position)
{
    (void)context;
    (void)record;
    (void)position;
    return OK;
}

static bool lacks_serial(enum input_format format, struct slice head)
{
    const struct input_start start = {.format = format};
    const struct mail_logs_options options = {.now_ms = clock_now_ms()};
    struct input *input = NULL;
    if (failed(input_create(&start, &options, NULL, ignore_record, &input))) {
        return false;
    }
    bool lacks = !failed(input_read(input, head)) && !failed(input_finish(input)) &&
                 input_counts(input)->lines_no_serial > 0;
    input_destroy(input);
    return lacks;
}

/* False if the head is not in UTF-16. */
static bool convert_utf16(struct buffer *head)
{
    const enum log_kind kind = log_kind_of(buffer_slice(head));
    struct utf16_reader reader = {.is_big = kind == LOG_KIND_UTF16_BE};
    struct buffer text = {0};
    if (kind != LOG_KIND_UTF16_LE && kind != LOG_KIND_UTF16_BE) {
        return false;
    }
    (void)utf16_read(&reader, buffer_slice(head), &text); /* A part of it serves, too. */
    buffer_release(head);
    *head = text;
    return true;
}

/* A file in UTF-16 goes into `alone`: muster-feed reads it only by itself. */
static void survey_file(const char *path, struct survey *usual, struct survey *alone)
{
    struct buffer head = {0};
    enum input_format format = INPUT_MAIL_LOGS;
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0) {
        return;
    }
    const bool is_read = !failed(log_ends_head(file, &head));
    struct survey *survey = is_read && convert_utf16(&head) ? alone : usual;
    if (is_read && input_format_of(log_kind_of(buffer_slice(&head)), &format)) {
        survey->has_format[format] = true;
        survey->has_serial[format] |= !lacks_serial(format, buffer_slice(&head));
    }
    buffer_release(&head);
    (void)close(file);
}

/* Logs in one folder are taken to be of one appliance, so that their messages come together. */
static void make_up_serial(const char *path, bool is_folder, char out[TRY_SERIAL_SIZE])
{
    char whole[PATH_MAX] = "";
    (void)!realpath(path, whole);
    (void)snprintf(out, TRY_SERIAL_SIZE, "UNKNOWN-%.32s",
                   basename(is_folder ? whole : dirname(whole)));
    for (char *at = out; *at != '\0'; at++) {
        *at = isascii(*at) && isalnum(*at) ? *at : '-';
    }
}

static struct status add(struct try_sources *sources, const char *path, const char *format,
                         struct arena *arena)
{
    if (sources->count == TRY_SOURCES_MAX) {
        return fail(STATUS_INVALID, "there are more than %d files and folders with logs",
                    TRY_SOURCES_MAX);
    }
    struct slice copy = arena_copy(arena, (struct slice){.data = path, .size = strlen(path) + 1});
    if (copy.data == NULL) {
        return fail(STATUS_NO_MEMORY, "list the logs");
    }
    sources->all[sources->count++] = (struct try_source){.path = copy.data, .format = format};
    return OK;
}

static struct status add_surveyed(struct try_sources *sources, const char *path, bool is_folder,
                                  const struct survey *survey, struct arena *arena)
{
    struct status status = OK;
    for (int format = 0; format < INPUT_FORMAT_COUNT && !failed(status); format++) {
        if (!survey->has_format[format]) {
            continue;
        }
        status = add(sources, path, input_format_name((enum input_format)format), arena);
        if (!failed(status) && !survey->has_serial[format]) {
            make_up_serial(path, is_folder, sources->all[sources->count - 1].serial);
        }
    }
    return status;
}

static struct status add_folder(struct try_sources *sources, FTS *walk, const FTSENT *folder,
                                struct arena *arena)
{
    char name[PATH_MAX];
    char path[PATH_MAX + NAME_MAX + 1];
    struct survey survey = {0};
    struct status status = OK;
    (void)snprintf(name, sizeof name, "%s", folder->fts_path); /* fts_children() changes it. */
    for (const FTSENT *entry = fts_children(walk, 0); entry != NULL && !failed(status);
         entry = entry->fts_link) {
        if (entry->fts_info == FTS_F && entry->fts_name[0] != '.') {
            struct survey alone = {0};
            (void)snprintf(path, sizeof path, "%s/%.255s", name, entry->fts_name);
            survey_file(path, &survey, &alone);
            status = add_surveyed(sources, path, false, &alone, arena);
        }
    }
    return failed(status) ? status : add_surveyed(sources, name, true, &survey, arena);
}

static int by_name(const FTSENT **left, const FTSENT **right)
{
    return strcmp((*left)->fts_name, (*right)->fts_name);
}

static struct status add_tree(struct try_sources *sources, const char *path, struct arena *arena)
{
    char root[PATH_MAX];
    char *roots[] = {root, NULL};
    size_t before = sources->count;
    (void)snprintf(root, sizeof root, "%s", path);
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, by_name);
    if (walk == NULL) {
        return fail_errno(errno, "list %s", path);
    }
    struct status status = OK;
    for (FTSENT *entry = fts_read(walk); entry != NULL && !failed(status); entry = fts_read(walk)) {
        bool is_hidden = entry->fts_level > 0 && entry->fts_name[0] == '.';
        if (entry->fts_info == FTS_DNR) {
            status = fail_errno(entry->fts_errno, "list %s", entry->fts_path);
        } else if (entry->fts_info == FTS_D && (is_hidden || entry->fts_level > DEPTH_MAX)) {
            (void)fts_set(walk, entry, FTS_SKIP);
        } else if (entry->fts_info == FTS_D) {
            status = add_folder(sources, walk, entry, arena);
        }
    }
    (void)fts_close(walk);
    if (!failed(status) && sources->count == before) {
        return fail(STATUS_INVALID, "%s has no log that muster can read", path);
    }
    return status;
}

struct status try_sources_add(struct try_sources *sources, const char *path, struct arena *arena)
{
    struct stat info;
    struct survey survey = {0};
    size_t before = sources->count;
    if (stat(path, &info) != 0) {
        return fail_errno(errno, "open %s", path);
    }
    if (S_ISDIR(info.st_mode)) {
        return add_tree(sources, path, arena);
    }
    if (S_ISREG(info.st_mode)) {
        survey_file(path, &survey, &survey);
    }
    struct status status = add_surveyed(sources, path, false, &survey, arena);
    return failed(status) || sources->count > before ? status : add(sources, path, NULL, arena);
}
