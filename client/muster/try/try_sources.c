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
#include "parse/line_reader.h"
#include "parse/text_scan.h"
#include "tail/log_ends.h"
#include "tail/log_folder.h"
#include "tail/log_survey.h"

#define DEPTH_MAX 8
#define SAMPLE_YEAR 2000 /* Any will do, but lines without a year need one. */

/* Of the logs of one format in a folder. */
struct beginning {
    int64_t at_ms; /* Of the oldest. */
    bool lacks_serial;
    uint64_t serial_hash; /* 0: no header has one. */
    bool has_several_serials;
};

/* What the files of one folder are. */
struct group {
    const char *path;
    const char *subfolder;
    bool has_file;
    bool may_have_log;
    bool has_format[INPUT_FORMAT_COUNT];
    bool has_serial[INPUT_FORMAT_COUNT];
    bool has_hosts[INPUT_FORMAT_COUNT];
    struct beginning beginnings[INPUT_FORMAT_COUNT];
};

/* Of a file or of a folder, without its subfolders. */
struct survey {
    struct arena *arena;
    struct try_sources *sources;
    uint64_t counted_hash; /* Of the member that was last counted as a log; 0: none in this file. */
    const char *file;      /* The one being looked at. */
    bool has_log;          /* Even one that cannot be read. */
    /* The first is the file or the folder itself; the others are folders in archives. */
    struct group groups[TRY_SOURCES_MAX];
    size_t group_count;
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
    const struct mail_logs_options options = {.year = SAMPLE_YEAR};
    struct input *input = NULL;
    if (failed(input_create(&start, &options, NULL, ignore_record, &input))) {
        return false;
    }
    bool lacks = !failed(input_read(input, head)) && !failed(input_finish(input)) &&
                 input_counts(input)->lines_no_serial > 0;
    input_destroy(input);
    return lacks;
}

static struct status fail_too_many(void)
{
    return fail(STATUS_INVALID, "there are more than %d files and folders with logs",
                TRY_SOURCES_MAX);
}

static struct status add_group(struct survey *survey, const char *path, struct slice subfolder)
{
    if (survey->group_count == TRY_SOURCES_MAX) {
        return fail_too_many();
    }
    survey->groups[survey->group_count++] =
        (struct group){.path = arena_copy(survey->arena, slice_of(path)).data,
                       .subfolder = arena_copy(survey->arena, subfolder).data};
    return OK;
}

static bool is_group_of(const struct survey *survey, size_t index, struct slice subfolder)
{
    const struct group *group = &survey->groups[index];
    return slice_is(subfolder, group->subfolder) &&
           (index == 0 || strcmp(group->path, survey->file) == 0);
}

static void add_part(struct group *group, enum input_format format, const struct log_part *part)
{
    struct beginning *beginning = &group->beginnings[format];
    const struct log_head head = log_ends_read_head(part->sample);
    const int64_t at_ms = log_ends_begin_ms(&head, clock_now_ms());
    const bool lacks = lacks_serial(format, part->sample);
    if (!group->has_format[format] || at_ms < beginning->at_ms) {
        beginning->at_ms = at_ms;
        beginning->lacks_serial = lacks;
    }
    if (head.serial_hash != 0) {
        beginning->has_several_serials |=
            beginning->serial_hash != 0 && beginning->serial_hash != head.serial_hash;
        beginning->serial_hash = head.serial_hash;
    }
    group->has_format[format] = true;
    group->has_serial[format] |= !lacks;
    group->has_hosts[format] |=
        part->has_hosts || (lacks && head.names_appliance && !head.has_header);
}

static void count_foreign(struct try_sources *sources, const char *path)
{
    const char *slash = strrchr(path, '/');
    struct buffer name = {0};
    if (sources->foreign_count < TRY_NAMES_MAX) {
        text_append_clean(&name, slice_of(slash == NULL ? path : slash + 1));
        (void)slice_to_text(slice_cut(buffer_slice(&name), TRY_NAME_SIZE - 1),
                            sources->foreign_names[sources->foreign_count], TRY_NAME_SIZE);
    }
    buffer_release(&name);
    sources->foreign_count++;
}

static struct status on_part(void *context, const struct log_part *part)
{
    struct survey *survey = context;
    enum input_format format = INPUT_MAIL_LOGS;
    size_t index = 0;
    while (index < survey->group_count && !is_group_of(survey, index, part->subfolder)) {
        index++;
    }
    struct status status =
        index == survey->group_count ? add_group(survey, survey->file, part->subfolder) : OK;
    if (failed(status)) {
        return status;
    }
    struct group *group = &survey->groups[index];
    group->has_file = true;
    group->may_have_log |= !part->is_foreign;
    if (part->is_foreign) {
        count_foreign(survey->sources, part->path[0] != '\0' ? part->path : survey->file);
    } else if (input_format_of(part->kind, &format)) {
        const uint64_t hash = ~scan_hash(slice_of(part->path));
        survey->sources->log_count += hash != survey->counted_hash;
        survey->counted_hash = hash;
        add_part(group, format, part);
    }
    return OK;
}

/* What cannot be read is left to muster-feed, which says why. */
static struct status survey_file(struct survey *survey, const char *path)
{
    struct buffer head = {0};
    struct log_part part = {.path = "", .subfolder = slice_of(LOG_SUBFOLDER_TOP)};
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file >= 0 && !failed(log_ends_head(file, &head))) {
        part.sample = buffer_slice(&head);
        part.kind = log_kind_of(part.sample);
        part.is_foreign = log_kind_is_foreign(part.sample) || lseek(file, 0, SEEK_END) == 0;
    }
    survey->file = path;
    survey->counted_hash = 0;
    survey->has_log |= log_kind_class(part.kind) != LOG_CLASS_OTHER ||
                       part.kind == LOG_KIND_WRAPPED || part.kind == LOG_KIND_JOURNAL;
    struct status status = log_kind_has_parts(part.kind) ? log_survey_parts(file, survey, on_part)
                                                         : on_part(survey, &part);
    buffer_release(&head);
    if (file >= 0) {
        (void)close(file);
    }
    return status;
}

/* Folders of one name, such as a/logs and b/logs, are two appliances. */
static void make_distinct(const struct try_sources *sources, struct try_source *source)
{
    const size_t size = strlen(source->serial);
    unsigned number = 1;
    for (size_t i = 0; i < sources->count;) {
        const struct try_source *other = &sources->all[i++];
        if (other->folder_hash != source->folder_hash &&
            strcasecmp(other->serial, source->serial) == 0) {
            (void)snprintf(source->serial + size, TRY_SERIAL_SIZE - size, "-%u", ++number);
            i = 0;
        }
    }
}

/* Logs in one folder are taken to be of one appliance, so that their messages come together. */
static void make_up_serial(const struct group *group, struct try_source *source)
{
    char *out = source->serial;
    char whole[PATH_MAX] = "";
    struct stat info;
    char *folder = whole;
    if (strcmp(group->subfolder, LOG_SUBFOLDER_TOP) != 0) {
        (void)snprintf(whole, sizeof(whole), "%s/%s", group->path, group->subfolder);
    } else if (realpath(group->path, whole) != NULL && stat(whole, &info) == 0 &&
               !S_ISDIR(info.st_mode)) {
        folder = dirname(whole);
    }
    source->folder_hash = scan_hash(slice_of(folder));
    (void)snprintf(out, TRY_SERIAL_SIZE, "UNKNOWN-%.32s", basename(folder));
    for (char *at = out; *at != '\0'; at++) {
        *at = isascii(*at) && isalnum(*at) ? *at : '-';
    }
}

static struct status add(struct try_sources *sources, const struct try_source *source)
{
    if (sources->count == TRY_SOURCES_MAX) {
        return fail_too_many();
    }
    sources->all[sources->count++] = *source;
    return OK;
}

static struct status add_sources_of(struct try_sources *sources, const struct group *group)
{
    const struct try_source unknown = {
        .path = group->path, .subfolder = group->subfolder, .is_foreign = !group->may_have_log};
    const size_t before = sources->count;
    struct status status = OK;
    for (int format = 0; format < INPUT_FORMAT_COUNT && !failed(status); format++) {
        struct try_source source = unknown;
        if (!group->has_format[format]) {
            continue;
        }
        source.format = input_format_name((enum input_format)format);
        source.has_hosts = group->has_hosts[format];
        source.is_named_late = group->has_serial[format] &&
                               group->beginnings[format].lacks_serial &&
                               !group->beginnings[format].has_several_serials;
        if (!group->has_serial[format]) {
            make_up_serial(group, &source);
            make_distinct(sources, &source);
        }
        status = add(sources, &source);
    }
    return !failed(status) && group->has_file && sources->count == before ? add(sources, &unknown)
                                                                          : status;
}

static struct status add_surveyed(struct try_sources *sources, struct survey *survey)
{
    struct status status = OK;
    for (size_t i = 0; i < survey->group_count && !failed(status); i++) {
        status = add_sources_of(sources, &survey->groups[i]);
    }
    survey->group_count = 0;
    return status;
}

static struct status add_folder(struct try_sources *sources, FTS *walk, const FTSENT *folder,
                                struct survey *survey)
{
    char path[PATH_MAX + NAME_MAX + 1];
    /* The group has a copy of the path, which fts_children() changes. */
    struct status status = add_group(survey, folder->fts_path, slice_of(LOG_SUBFOLDER_TOP));
    for (const FTSENT *entry = fts_children(walk, 0); entry != NULL && !failed(status);
         entry = entry->fts_link) {
        if (entry->fts_info == FTS_F && !log_folder_is_partial(entry->fts_name)) {
            (void)snprintf(path, sizeof path, "%s/%.255s", survey->groups[0].path, entry->fts_name);
            status = survey_file(survey, path);
        } else if (entry->fts_info != FTS_D) {
            survey->groups[0].has_file = true;
            count_foreign(sources, entry->fts_name);
        }
    }
    return failed(status) ? status : add_surveyed(sources, survey);
}

static void skip_folder(FTS *walk, FTSENT *folder, const char *why)
{
    struct buffer path = {0};
    text_append_clean(&path, slice_of(folder->fts_path));
    (void)fprintf(stderr, "%.*s is not read: %s. Name it to have it read.\n",
                  SLICE_ARG(buffer_slice(&path)), why);
    buffer_release(&path);
    (void)fts_set(walk, folder, FTS_SKIP);
}

static int by_name(const FTSENT **left, const FTSENT **right)
{
    return strcmp((*left)->fts_name, (*right)->fts_name);
}

static struct status add_tree(struct try_sources *sources, const char *path, struct survey *survey)
{
    char root[PATH_MAX];
    char *roots[] = {root, NULL};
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
            skip_folder(walk, entry, is_hidden ? "it is hidden" : "it lies too deep");
        } else if (entry->fts_info == FTS_D) {
            status = add_folder(sources, walk, entry, survey);
        }
    }
    (void)fts_close(walk);
    if (!failed(status) && !survey->has_log) {
        return fail(STATUS_INVALID, "%s has no log that muster can read", path);
    }
    return status;
}

struct status try_sources_add(struct try_sources *sources, const char *path, struct arena *arena)
{
    struct stat info;
    struct survey survey = {.arena = arena, .sources = sources};
    size_t before = sources->count;
    if (stat(path, &info) != 0) {
        return fail_errno(errno, "open %s", path);
    }
    if (S_ISDIR(info.st_mode)) {
        return add_tree(sources, path, &survey);
    }
    struct status status = add_group(&survey, path, slice_of(LOG_SUBFOLDER_TOP));
    if (!failed(status) && S_ISREG(info.st_mode)) {
        status = survey_file(&survey, path);
    }
    if (!failed(status)) {
        status = add_surveyed(sources, &survey);
    }
    if (failed(status) || sources->count > before) {
        return status;
    }
    return add(sources, &(struct try_source){.path = survey.groups[0].path});
}
