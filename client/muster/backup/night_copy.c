/*
 * The steps of a copy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "night_copy.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/number.h"
#include "catalogue/setup.h"
#include "copy_packs.h"
#include "copy_prune.h"
#include "sftp_login.h"

struct copying {
    const struct night_copy *job;
    struct copy_survey survey;
    /* The part is named after its backup, so that an interrupted upload can be continued. */
    char part[SFTP_PATH_SIZE];
};

static void tell_reason(struct status status)
{
    if (failed(status)) {
        (void)fprintf(stderr, "muster: %s\n", status.message);
    }
}

/* ---- Sending ---- */

/* Bring the pieces of a night to the destination, unless one of them is lost. `*plan` is how things stand afterwards. */
static struct status send_pieces(struct copy_survey *survey, struct copy_file *copy,
                                 struct copy_plan *plan)
{
    struct status status = OK;
    *plan = copy_packs_plan(survey, copy);
    for (bool is_done = false; !is_done && !failed(status) && plan->lost_name == NULL;) {
        is_done = plan->is_complete;
        if (copy->is_new) {
            status = copy_prune_write_needs(survey, copy, plan);
        }
        if (!failed(status)) {
            status = copy_packs_send(survey, plan);
            *plan = copy_packs_plan(survey, copy);
        }
    }
    return status;
}

static struct status send_file(struct copy_survey *survey, struct copy_file *copy,
                               const struct backup_file *file, const char *part)
{
    struct sftp_meter meter = {.what = "Copying", .total_size = file->size};
    struct sftp_upload upload = {.path = copy->kept.name.data,
                                 .fd = file->fd,
                                 .size = file->size,
                                 .part = part,
                                 .meter = &meter};
    for (size_t i = 0; i < survey->files.count; i++) {
        if (strcmp(survey->files.files[i].name, part) == 0) {
            upload.part_size = survey->files.files[i].size;
        }
    }
    const struct status status = sftp_upload(survey->link, &upload);
    progress_end(&meter.progress);
    if (!failed(status)) {
        copy->kept.read_back_at_ms = clock_now_ms();
    }
    return status;
}

static void name_part(const struct copying *copying, const struct copy_file *copy,
                      char out[SFTP_PATH_SIZE])
{
    (void)snprintf(out, SFTP_PATH_SIZE, ".%s.%llu" SFTP_PART_SUFFIX, copying->job->stem,
                   (unsigned long long)copy->kept.taken_at_ms);
}

static struct status send_new(struct copying *copying, struct copy_file *copy,
                              const struct copy_file *replaced)
{
    struct copy_survey *survey = &copying->survey;
    struct copy_plan plan = {0};
    /* With a clock that was set back, an old backup can pass for the newest. */
    if (replaced != NULL && replaced->index > copy->index &&
        replaced->kept.taken_at_ms > copy->kept.taken_at_ms) {
        return fail(STATUS_IO, "%.120s there is newer than this backup; check this host's clock",
                    copying->job->name);
    }
    const struct status status = copy->kind == COPY_NIGHT ? send_pieces(survey, copy, &plan) : OK;
    if (failed(status)) {
        return status;
    }
    if (plan.lost_name != NULL) {
        return piece_index_explain(survey->backup->pieces, plan.lost_name);
    }
    return send_file(survey, copy, survey->backup, copying->part);
}

/* The new copy is the survey's last. Afterwards the survey has only what is at the destination. */
static struct status place_new(struct copying *copying)
{
    struct copy_survey *survey = &copying->survey;
    struct copy_file *copy = &survey->copies[survey->copy_count - 1];
    struct copy_file *replaced = copy_survey_find_copy(survey, copy->kept.name);
    const struct status status = send_new(copying, copy, replaced);
    if (failed(status)) {
        survey->copy_count--;
        return status;
    }
    (void)fprintf(stderr, "Copied to %s/%s.\n", copying->job->destination, copying->job->name);
    copy->is_new = false;
    if (replaced != NULL) {
        *replaced = survey->copies[--survey->copy_count];
    }
    return OK;
}

/* ---- Mending ---- */

static struct status mend_night(struct copying *copying, struct copy_file *copy)
{
    char part[SFTP_PATH_SIZE];
    struct backup_file night = {0};
    struct copy_plan plan;
    struct status status = send_pieces(&copying->survey, copy, &plan);
    if (failed(status) || !plan.is_complete || copy->mending_path == NULL) {
        return status;
    }
    name_part(copying, copy, part);
    status = backup_file_open(copy->mending_path, &copying->survey.arena, &night);
    if (!failed(status)) {
        status = send_file(&copying->survey, copy, &night, part);
    }
    if (!failed(status)) {
        copy->mending_path = NULL;
    }
    backup_file_close(&night);
    return status;
}

static bool is_damaged(const struct copy_file *copy, const struct copy_plan *plan)
{
    return !plan->is_complete || copy->mending_path != NULL;
}

static void note_damage(struct copy_survey *survey)
{
    for (size_t i = 0; i < survey->copy_count; i++) {
        const struct copy_plan plan = copy_plan_make(survey, &survey->copies[i]);
        survey->copies[i].kept.is_damaged = is_damaged(&survey->copies[i], &plan);
    }
}

/* After one failure, the others would most likely fail in the same way. */
static void mend_nights(struct copying *copying)
{
    struct status status = copying->survey.link->broken;
    for (size_t i = 0; i < copying->survey.copy_count && !failed(status); i++) {
        if (copying->survey.copies[i].kind == COPY_NIGHT) {
            status = mend_night(copying, &copying->survey.copies[i]);
            tell_reason(status);
        }
    }
}

/* ---- The end ---- */

static struct status prune_after(struct copying *copying)
{
    struct copy_survey *survey = &copying->survey;
    struct status written = OK;
    for (size_t i = 0; i < survey->copy_count && !failed(written); i++) {
        const struct copy_plan plan = copy_plan_make(survey, &survey->copies[i]);
        if (survey->copies[i].kind == COPY_NIGHT && plan.is_complete) {
            written = copy_prune_write_needs(survey, &survey->copies[i], &plan);
        }
    }
    struct status status = copy_survey_list(survey);
    if (!failed(status)) {
        status = copy_prune(survey, copying->job->stem, "");
    }
    return failed(status) ? status : written;
}

static uint64_t find_oldest_reading(const struct copy_survey *survey, const struct copy_file *copy,
                                    const struct copy_plan *plan)
{
    uint64_t at_ms = copy->kept.read_back_at_ms;
    for (size_t i = 0; i < survey->pack_count; i++) {
        if (plan->packs[i].is_chosen) {
            at_ms = number_min(at_ms, survey->packs[i].reading.at_ms);
        }
    }
    return at_ms;
}

/* Put the copies into the ledger, and name those that are or were damaged. Returns how many still are. */
static size_t judge_copies(struct copy_survey *survey)
{
    struct kept_copy *all = arena_alloc(&survey->arena, survey->copy_count, sizeof *all);
    size_t damaged_count = 0;
    for (size_t i = 0; i < survey->copy_count; i++) {
        const struct copy_file *copy = &survey->copies[i];
        const struct copy_plan plan = copy_plan_make(survey, copy);
        all[i] = copy->kept;
        all[i].is_damaged = is_damaged(copy, &plan);
        all[i].read_back_at_ms = find_oldest_reading(survey, copy, &plan);
        if (all[i].is_damaged) {
            damaged_count++;
            (void)fprintf(stderr, "%.*s/%.*s cannot be restored: %s.\n",
                          SLICE_ARG(all[i].destination), SLICE_ARG(all[i].name),
                          plan.is_complete || copy->kind == COPY_UNREADABLE
                              ? "its file is damaged or cannot be read"
                              : "a pack that it needs is damaged or missing");
        } else if (copy->kept.is_damaged) {
            (void)fprintf(stderr, "muster: warning: %.*s/%.*s was damaged, and has been mended\n",
                          SLICE_ARG(all[i].destination), SLICE_ARG(all[i].name));
        }
    }
    survey->ledger.copies.items = all;
    survey->ledger.copies.count = survey->copy_count;
    return damaged_count;
}

static struct night_copy_outcome take_steps(struct copying *copying)
{
    const struct night_copy *job = copying->job;
    struct copy_survey *survey = &copying->survey;
    struct night_copy_outcome outcome = {.sent = sftp_link_init(survey->link)};
    if (!failed(outcome.sent)) {
        outcome.sent = copy_survey_take(survey);
    }
    if (!failed(outcome.sent)) {
        outcome.sent = copy_packs_read(survey);
    }
    if (failed(outcome.sent)) {
        tell_reason(outcome.sent);
        return outcome;
    }
    note_damage(survey);
    name_part(copying, copy_survey_add_new(survey, job->name), copying->part);
    /* What cannot be removed now is tried again, and reported, at the end. */
    (void)failed(copy_prune(survey, job->stem, copying->part));
    outcome.sent = place_new(copying);
    tell_reason(outcome.sent);
    mend_nights(copying);
    if (!failed(outcome.sent)) {
        survey->ledger.turn++;
        outcome.pruned = prune_after(copying);
        tell_reason(outcome.pruned);
    }
    const size_t damaged_count = judge_copies(survey);
    copy_survey_save_ledger(survey);
    if (damaged_count > 0) {
        outcome.mended =
            fail_as(STATUS_CORRUPT, CODED_BACKUP_COPIES_DAMAGED(damaged_count, job->destination));
    }
    return outcome;
}

struct night_copy_outcome night_copy_run(const struct night_copy *copy)
{
    struct sftp_login login;
    struct night_copy_outcome outcome = {.sent = sftp_login_open(copy->destination, &login)};
    if (failed(outcome.sent)) {
        return outcome;
    }
    struct sftp_link link = {.fd = login.fd, .folder = strrchr(copy->destination, ':') + 1};
    struct copying copying = {
        .job = copy,
        .survey = {.link = &link,
                   .folder = copy->folder,
                   .backup = copy->backup,
                   .ledger = {.destination = slice_of(copy->destination),
                              .node = copy->backup->header.node}},
    };
    outcome = take_steps(&copying);
    copy_survey_release(&copying.survey);
    sftp_link_release(&link);
    sftp_login_close(&login);
    if (failed(outcome.sent)) {
        outcome.sent = fail_as(STATUS_IO, CODED_BACKUP_COPY_FAILED(copy->destination));
    }
    if (failed(outcome.pruned)) {
        outcome.pruned = fail_as(STATUS_IO, CODED_BACKUP_COPY_NOT_PRUNED(copy->destination));
    }
    return outcome;
}
