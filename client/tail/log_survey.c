/*
 * Two visitors of a file's contents.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_survey.h"

#include "log_ends.h"

#define ANY_ORDER SIEM_DATE_DAY_FIRST /* The kind of a line does not depend on its date. */

/* ------------------------------------------------------------------------------------------ parts */

struct survey {
    void *context;
    log_part_fn on_part;
    struct status status; /* Of a call that could not return it. */

    /* Of the export being read. */
    struct buffer headers;
    struct buffer first_lines[LOG_KIND_COUNT];
    bool has_hosts[LOG_KIND_COUNT];
};

static struct status survey_log(void *context, const struct log_member *member, enum log_kind kind,
                                struct log_layers *layers)
{
    struct survey *survey = context;
    const struct log_part part = {.path = member->path,
                                  .subfolder = log_contents_subfolder(member->path),
                                  .kind = kind,
                                  .sample = member->head};
    (void)layers;
    return kind == LOG_KIND_UNKNOWN ? OK : survey->on_part(survey->context, &part);
}

static struct status survey_line(void *context, const struct siem_line *line)
{
    struct survey *survey = context;
    const bool is_header = line->header != SIEM_HEADER_NONE;
    struct buffer *sample = is_header ? &survey->headers : &survey->first_lines[line->what.kind];
    survey->has_hosts[line->what.kind] |= line->host.size > 0;
    if (sample->size > (is_header ? LOG_ENDS_SIZE : 0)) {
        return OK;
    }
    buffer_append(sample, line->text.data, line->text.size);
    buffer_append(sample, "\n", 1);
    return OK;
}

static struct status report_lines(struct survey *survey, struct log_part *part)
{
    const struct buffer *line = &survey->first_lines[part->kind];
    const size_t headers_size = survey->headers.size;
    buffer_append(&survey->headers, line->data, line->size);
    part->sample = buffer_slice(&survey->headers);
    survey->headers.size = headers_size;
    return survey->on_part(survey->context, part);
}

static void forget_export(struct survey *survey)
{
    buffer_release(&survey->headers);
    for (size_t i = 0; i < LOG_KIND_COUNT; i++) {
        buffer_release(&survey->first_lines[i]);
        survey->has_hosts[i] = false;
    }
}

static struct status survey_export(void *context, const struct log_member *member)
{
    struct survey *survey = context;
    struct buffer *lines = survey->first_lines;
    struct status status = OK;
    if (lines[LOG_KIND_MAIL].size > 0) {
        buffer_clear(&lines[LOG_KIND_SCANNER]); /* The reader of mail logs takes them. */
    }
    if (lines[LOG_KIND_ACCESS].size == 0 &&
        log_kind_of(buffer_slice(&survey->headers)) == LOG_KIND_ACCESS) {
        /* The lines of a W3C log are known only by its header. */
        lines[LOG_KIND_ACCESS] = lines[LOG_KIND_UNKNOWN];
        lines[LOG_KIND_UNKNOWN] = (struct buffer){0};
    }
    for (unsigned kind = 0; kind < LOG_KIND_COUNT && !failed(status); kind++) {
        struct log_part part = {.path = member->path,
                                .subfolder = log_contents_subfolder(member->path),
                                .kind = (enum log_kind)kind,
                                .has_hosts = survey->has_hosts[kind]};
        if (lines[kind].size > 0) {
            status = report_lines(survey, &part);
        }
    }
    forget_export(survey);
    return status;
}

static void survey_skip(void *context, const char *path, enum log_skip skip, const char *why)
{
    struct survey *survey = context;
    const struct log_part part = {.path = path,
                                  .subfolder = log_contents_subfolder(path),
                                  .is_foreign = skip == LOG_SKIP_FOREIGN};
    (void)why;
    if (skip >= LOG_SKIP_FOREIGN && !failed(survey->status)) {
        survey->status = survey->on_part(survey->context, &part);
    }
}

struct status log_survey_parts(int file, void *context, log_part_fn on_part)
{
    struct survey survey = {.context = context, .on_part = on_part};
    const struct log_contents_visitor visitor = {.date_order = ANY_ORDER,
                                                 .context = &survey,
                                                 .on_log = survey_log,
                                                 .on_line = survey_line,
                                                 .on_export_end = survey_export,
                                                 .on_skip = survey_skip};
    struct status status = log_contents_walk(file, &visitor);
    forget_export(&survey);
    return failed(status) ? status : survey.status;
}

/* ------------------------------------------------------------------------------------------- kind */

struct tally {
    uint64_t counts[LOG_KIND_COUNT];
    enum log_kind winner;
    sig_atomic_t has_mail;
};

static struct status tally_kind(struct tally *tally, enum log_kind kind)
{
    if (kind != LOG_KIND_UNKNOWN && !tally->has_mail &&
        (++tally->counts[kind] > tally->counts[tally->winner] || kind == LOG_KIND_MAIL)) {
        tally->winner = kind;
        tally->has_mail = kind == LOG_KIND_MAIL;
    }
    return OK;
}

static struct status tally_log(void *context, const struct log_member *member, enum log_kind kind,
                               struct log_layers *layers)
{
    (void)member;
    (void)layers;
    return tally_kind(context, kind);
}

static struct status tally_line(void *context, const struct siem_line *line)
{
    return tally_kind(context, line->what.kind);
}

static struct status ignore_end(void *context, const struct log_member *member)
{
    (void)context;
    (void)member;
    return OK;
}

static void ignore_skip(void *context, const char *path, enum log_skip skip, const char *why)
{
    (void)context;
    (void)path;
    (void)skip;
    (void)why;
}

enum log_kind log_survey_kind(int file, const char *subfolder, const char *charset)
{
    const enum log_kind kind = log_ends_kind(file);
    struct tally tally = {.winner = LOG_KIND_UNKNOWN};
    const struct log_contents_visitor visitor = {.subfolder = subfolder,
                                                 .charset = charset,
                                                 .stop = &tally.has_mail,
                                                 .date_order = ANY_ORDER,
                                                 .context = &tally,
                                                 .on_log = tally_log,
                                                 .on_line = tally_line,
                                                 .on_export_end = ignore_end,
                                                 .on_skip = ignore_skip};
    if (!log_kind_has_parts(kind)) {
        return kind;
    }
    return failed(log_contents_walk(file, &visitor)) && !tally.has_mail ? LOG_KIND_UNKNOWN
                                                                        : tally.winner;
}
