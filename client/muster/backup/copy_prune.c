/*
 * Pruning a destination.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copy_prune.h"

#include <endian.h>
#include <stdio.h>

#include "base/crc32c.h"
#include "base/number.h"
#include "base/text.h"

struct status copy_prune_write_needs(struct copy_survey *survey, struct copy_file *copy,
                                     const struct copy_plan *plan)
{
    char path[SFTP_PATH_SIZE];
    struct buffer needs = {0};
    struct status status = OK;
    for (size_t i = 0; i < survey->pack_count; i++) {
        const uint64_t id = htole64(survey->packs[i].reading.id);
        buffer_append(&needs, &id, plan->packs[i].is_chosen ? sizeof id : 0);
    }
    const uint32_t checksum = crc32c(0, buffer_slice(&needs));
    if (checksum != copy->needs_checksum) {
        snapshot_checksum_append(&needs, 0);
        (void)snprintf(path, sizeof path, "%s/%.*s.%08x" COPY_NEEDS_SUFFIX, survey->subfolder,
                       SLICE_ARG(copy->kept.name), checksum);
        status = sftp_upload(
            survey->link,
            &(struct sftp_upload){.path = path, .bytes = needs.data, .size = needs.size});
    }
    if (!failed(status)) {
        copy->needs_checksum = checksum;
        copy->has_current_needs = true;
        copy->has_damaged_needs = false;
        for (size_t i = 0; i < survey->pack_count; i++) {
            copy->is_named[i] = plan->packs[i].is_chosen;
        }
    }
    buffer_release(&needs);
    return status;
}

/* ---- Removing ---- */

/* `*first` keeps the first failure. */
static bool remove_file(struct copy_survey *survey, const char *path, struct status *first)
{
    const struct status status = sftp_remove(survey->link, path);
    if (!failed(*first)) {
        *first = status;
    }
    return !failed(status);
}

/* Take the suffixes of a part from a name; false if it has none. */
static bool strip_part(struct slice *name)
{
    const size_t size = name->size;
    while (slice_ends(*name, SFTP_PART_SUFFIX)) {
        name->size -= sizeof SFTP_PART_SUFFIX - 1;
    }
    return name->size < size;
}

/* The parts from before a restore have another stem, but their header tells. */
static bool is_own_part(struct copy_survey *survey, const struct sftp_file *file, const char *stem)
{
    struct slice name = slice_of(file->name);
    uint64_t at_ms = 0;
    if (!slice_skip(&name, ".") || !strip_part(&name)) {
        return false;
    }
    if (slice_skip(&name, stem) &&
        (name.size == 0 || (slice_skip(&name, ".") && number_parse(name, INT64_MAX, &at_ms)))) {
        return true;
    }
    struct arena arena = {0};
    struct buffer lead = {0};
    struct snapshot_header header;
    size_t lead_size = 0;
    const struct sftp_download download = {.path = file->name, .size = SNAPSHOT_LEAD_SIZE_MAX};
    const bool is_own =
        !failed(sftp_download(survey->link, &download, &lead)) &&
        !failed(snapshot_header_decode(buffer_slice(&lead), &arena, &header, &lead_size)) &&
        copy_survey_is_own(survey, &header);
    buffer_release(&lead);
    arena_release(&arena);
    return is_own;
}

/* Whether a file of the subfolder is a part, or a file of needs that guards nothing. */
static bool is_leftover(const struct copy_survey *survey, struct slice name)
{
    struct slice night;
    uint64_t number = 0;
    const bool is_part = strip_part(&name);
    if (!copy_needs_name_parse(name, &night, &number)) {
        return is_part && pack_name_parse(name, &number);
    }
    const struct copy_file *copy = copy_survey_find_copy(survey, night);
    return is_part || copy == NULL || copy->kind == COPY_APART ||
           (copy->has_current_needs && number != copy->needs_checksum);
}

static void remove_leftovers(struct copy_survey *survey, const char *stem, const char *part,
                             struct status *first)
{
    for (size_t i = 0; i < survey->files.count; i++) {
        const struct sftp_file *file = &survey->files.files[i];
        if (strcmp(file->name, part) != 0 && is_own_part(survey, file, stem)) {
            (void)remove_file(survey, file->name, first);
        }
    }
    for (size_t i = 0; i < survey->subfolder_files.count; i++) {
        char path[SFTP_PATH_SIZE];
        const char *name = survey->subfolder_files.files[i].name;
        if (is_leftover(survey, slice_of(name))) {
            copy_survey_path(survey, name, path);
            (void)remove_file(survey, path, first);
        }
    }
}

/* `is_needed` has a place for each pack. */
static struct status mark_needed(struct copy_survey *survey, bool *is_needed)
{
    for (size_t i = 0; i < survey->copy_count; i++) {
        const struct copy_file *copy = &survey->copies[i];
        const struct copy_plan plan = copy_plan_make(survey, copy);
        if (!plan.is_complete && copy->has_damaged_needs) {
            return fail(STATUS_CORRUPT, "%.*s is damaged, and so is its file *" COPY_NEEDS_SUFFIX,
                        SLICE_ARG(slice_cut(copy->kept.name, 100)));
        }
        for (size_t j = 0; j < survey->pack_count; j++) {
            is_needed[j] |= plan.packs[j].is_chosen || (!plan.is_complete && copy->is_named[j]);
        }
    }
    return OK;
}

struct status copy_prune(struct copy_survey *survey, const char *stem, const char *part)
{
    bool *is_needed = arena_alloc(&survey->arena, survey->pack_count, sizeof *is_needed);
    struct status first = OK;
    remove_leftovers(survey, stem, part, &first);
    const struct status status = mark_needed(survey, is_needed);
    if (failed(status)) {
        return status;
    }
    for (size_t i = 0; i < survey->pack_count; i++) {
        struct copy_pack *pack = &survey->packs[i];
        char path[SFTP_PATH_SIZE];
        copy_survey_pack_path(survey, pack, path);
        if (pack->is_there && !is_needed[i] && remove_file(survey, path, &first)) {
            pack->is_there = false;
            pack->reading = (struct pack_reading){.id = pack->reading.id};
            buffer_clear(&survey->offers);
        }
    }
    return first;
}
