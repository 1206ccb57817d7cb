/*
 * Finding out what a node has at a destination.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copy_survey.h"

#include <dirent.h>
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/crc32c.h"

#define COPY_SUFFIX ".snapshot"
#define NEEDS_SIZE_MAX ((size_t)8 << 20U)
#define NEEDS_COUNT_MAX 1000U

void copy_survey_release(struct copy_survey *survey)
{
    buffer_release(&survey->offers);
    arena_release(&survey->arena);
}

/* ---- Names ---- */

void copy_survey_path(const struct copy_survey *survey, const char *name, char out[SFTP_PATH_SIZE])
{
    (void)snprintf(out, SFTP_PATH_SIZE, "%s/%s", survey->subfolder, name);
}

void copy_survey_pack_path(const struct copy_survey *survey, const struct copy_pack *pack,
                           char out[SFTP_PATH_SIZE])
{
    char name[PACK_NAME_SIZE];
    pack_name_format(pack->reading.id, name);
    copy_survey_path(survey, name, out);
}

bool copy_needs_name_parse(struct slice name, struct slice *night, uint64_t *checksum)
{
    char tail[sizeof ".01234567" COPY_NEEDS_SUFFIX];
    *night = slice_part(name, 0, number_minus(name.size, sizeof tail - 1));
    if (night->size == 0 || slice_begins(name, ".") || !slice_ends(name, COPY_NEEDS_SUFFIX) ||
        !slice_to_text(slice_after(name, night->size), tail, sizeof tail)) {
        return false;
    }
    *checksum = strtoull(tail + 1, NULL, 16);
    return tail[0] == '.';
}

/* Hidden files are parts, or what other programs leave, such as the "._NAME" of macOS. */
static bool is_copy_name(const char *name)
{
    return name[0] != '.' && slice_ends(slice_of(name), COPY_SUFFIX);
}

struct copy_pack *copy_survey_find_pack(const struct copy_survey *survey, uint64_t id)
{
    return bsearch(&id, survey->packs, survey->pack_count, sizeof *survey->packs, numbers_order);
}

struct copy_file *copy_survey_find_copy(const struct copy_survey *survey, struct slice name)
{
    for (size_t i = 0; i < survey->copy_count; i++) {
        if (!survey->copies[i].is_new && slice_equal(survey->copies[i].kept.name, name)) {
            return &survey->copies[i];
        }
    }
    return NULL;
}

static bool shares_packs(const struct copy_survey *survey, const struct snapshot_header *header)
{
    return header->piece_folder.size > 0 &&
           slice_equal(header->piece_folder, survey->backup->header.piece_folder);
}

bool copy_survey_is_own(const struct copy_survey *survey, const struct snapshot_header *header)
{
    const struct snapshot_header *own = &survey->backup->header;
    return shares_packs(survey, header) || (slice_equal(header->cluster_id, own->cluster_id) &&
                                            slice_equal(header->node, own->node));
}

/* ---- Folders ---- */

struct status copy_survey_list(struct copy_survey *survey)
{
    const struct status status = sftp_list(survey->link, "", &survey->arena, &survey->files);
    if (failed(status) || survey->subfolder[0] == '\0') {
        return status;
    }
    return sftp_list(survey->link, survey->subfolder, &survey->arena, &survey->subfolder_files);
}

/* Servers differ in how they say that a folder is absent, or exists already. */
static struct status open_subfolder(struct copy_survey *survey)
{
    struct sftp_link *link = survey->link;
    const struct slice name = survey->backup->header.piece_folder;
    if (!snapshot_is_piece_folder(name)) {
        return OK;
    }
    (void)snprintf(survey->subfolder, sizeof survey->subfolder, SNAPSHOT_PIECES_FOLDER "/%.*s",
                   SLICE_ARG(name));
    if (!failed(sftp_list(link, survey->subfolder, &survey->arena, &survey->subfolder_files))) {
        return OK;
    }
    if (!backup_file_is_night(survey->backup)) {
        survey->subfolder[0] = '\0';
        return link->broken;
    }
    const struct status outer = sftp_make_folder(link, SNAPSHOT_PIECES_FOLDER);
    const struct status inner = sftp_make_folder(link, survey->subfolder);
    if (failed(inner)) {
        return failed(outer) && inner.code == STATUS_NOT_FOUND ? outer : inner;
    }
    return sftp_list(link, survey->subfolder, &survey->arena, &survey->subfolder_files);
}

/* ---- Packs ---- */

static void gather_packs(struct copy_survey *survey)
{
    const struct piece_index *local = survey->backup->pieces;
    const size_t local_count = backup_file_is_night(survey->backup) ? local->pack_count : 0;
    const struct sftp_listing *there = &survey->subfolder_files;
    struct copy_pack *all = arena_alloc(&survey->arena, local_count + there->count, sizeof *all);
    size_t count = 0;
    for (; count < local_count; count++) {
        all[count].reading.id = local->packs[count].id;
    }
    for (size_t i = 0; i < there->count; i++) {
        count += pack_name_parse(slice_of(there->files[i].name), &all[count].reading.id);
    }
    qsort(all, count, sizeof *all, numbers_order);
    survey->packs = all;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || all[i].reading.id != all[i - 1].reading.id) {
            all[survey->pack_count++] = all[i];
        }
    }
    for (size_t i = 0; i < local_count; i++) {
        copy_survey_find_pack(survey, local->packs[i].id)->local = &local->packs[i];
    }
    for (size_t i = 0; i < there->count; i++) {
        uint64_t id = 0;
        if (pack_name_parse(slice_of(there->files[i].name), &id)) {
            struct copy_pack *pack = copy_survey_find_pack(survey, id);
            pack->is_there = true;
            pack->reading.size = there->files[i].size;
        }
    }
}

/* A pack whose size has changed counts as never read. */
static void recall_readings(struct copy_survey *survey)
{
    for (size_t i = 0; i < survey->ledger.packs.count; i++) {
        const struct pack_reading *reading = &survey->ledger.packs.items[i];
        struct copy_pack *pack = copy_survey_find_pack(survey, reading->id);
        if (pack != NULL && pack->is_there && pack->reading.size == reading->size) {
            pack->reading = *reading;
        }
    }
}

void copy_survey_save_ledger(struct copy_survey *survey)
{
    struct arena arena = {0};
    struct copy_ledger ledger = survey->ledger;
    ledger.packs.items = arena_alloc(&arena, survey->pack_count, sizeof *ledger.packs.items);
    ledger.packs.count = 0;
    for (size_t i = 0; i < survey->pack_count; i++) {
        if (survey->packs[i].is_there) {
            ledger.packs.items[ledger.packs.count++] = survey->packs[i].reading;
        }
    }
    const struct status status = copy_ledger_save(survey->folder, &ledger);
    if (failed(status) && !survey->has_ledger_failed) {
        survey->has_ledger_failed = true;
        (void)fprintf(stderr,
                      "muster: warning: what was read back is not noted, and will be read again: "
                      "%s\n",
                      status.message);
    }
    arena_release(&arena);
}

/* ---- Copies ---- */

static struct copy_file *add_copy(struct copy_survey *survey, const char *name,
                                  const struct snapshot_header *header)
{
    struct copy_file *copy = &survey->copies[survey->copy_count++];
    *copy = (struct copy_file){
        .kept = {.destination = survey->ledger.destination,
                 .name = slice_of(name),
                 .node = arena_copy(&survey->arena, header->node),
                 .taken_at_ms = header->taken_at_ms},
        .index = header->index,
        .is_named = arena_alloc(&survey->arena, survey->pack_count, sizeof(bool)),
        .needs_checksum = UINT64_MAX,
    };
    return copy;
}

struct copy_file *copy_survey_add_new(struct copy_survey *survey, const char *name)
{
    const struct backup_file *backup = survey->backup;
    struct copy_file *copy = add_copy(survey, name, &backup->header);
    copy->is_new = true;
    if (backup_file_is_night(backup)) {
        copy->kind = COPY_NIGHT;
        copy->names = (struct slice){backup->list.data, backup->header.pieces * STORED_NAME_SIZE};
    }
    return copy;
}

static const struct kept_copy *recall_copy(const struct copy_survey *survey, const char *name)
{
    for (size_t i = 0; i < survey->ledger.copies.count; i++) {
        if (slice_is(survey->ledger.copies.items[i].name, name)) {
            return &survey->ledger.copies.items[i];
        }
    }
    return NULL;
}

static bool has_needs(const struct copy_survey *survey, const char *name)
{
    for (size_t i = 0; i < survey->subfolder_files.count; i++) {
        struct slice night;
        uint64_t checksum = 0;
        if (copy_needs_name_parse(slice_of(survey->subfolder_files.files[i].name), &night,
                                  &checksum) &&
            slice_is(night, name)) {
            return true;
        }
    }
    return false;
}

/* Fill the header and sizes of `out`, as far as they can be read. False if they are damaged. */
static bool decode_front(struct slice front, struct arena *arena, struct backup_file *out)
{
    size_t lead_size = 0;
    if (failed(snapshot_header_decode(front, arena, &out->header, &lead_size))) {
        out->header = (struct snapshot_header){0};
        return false;
    }
    if (out->header.pieces > 0) {
        return !failed(snapshot_front_decode(front, &out->header, out->size, &out->pack_size));
    }
    return out->size == snapshot_file_size(&out->header, lead_size);
}

static struct status keep_names(struct copy_survey *survey, struct copy_file *copy,
                                const struct buffer *list, uint64_t count)
{
    copy->kind = COPY_NIGHT;
    copy->names =
        arena_try_copy(&survey->arena, (struct slice){list->data, count * STORED_NAME_SIZE});
    return copy->names.data != NULL ? OK : fail(STATUS_NO_MEMORY, "list the pieces of a copy");
}

static struct status read_list(struct copy_survey *survey, struct copy_file *copy,
                               const struct snapshot_header *header)
{
    struct buffer list = {0};
    struct sftp_meter meter = {.what = "Reading back", .total_size = snapshot_list_size(header)};
    const struct sftp_download download = {copy->kept.name.data, SNAPSHOT_FRONT_SIZE,
                                           meter.total_size, &meter};
    struct status status = sftp_download(survey->link, &download, &list);
    progress_end(&meter.progress);
    copy->kind = COPY_UNREADABLE;
    if (list.size == download.size && snapshot_checksum_matches(buffer_slice(&list))) {
        copy->kept.read_back_at_ms = clock_now_ms();
        status = keep_names(survey, copy, &list, header->pieces);
    }
    buffer_release(&list);
    return sftp_is_refusal(status) ? OK : status;
}

/* Take the list of an unreadable night from the local file `path`, if that is the same night. */
static struct status try_local_night(struct copy_survey *survey, struct copy_file *copy,
                                     const char *path)
{
    struct arena arena = {0};
    struct backup_file night = {0};
    struct status status = OK;
    if (!failed(backup_file_open(path, &arena, &night)) && backup_file_is_night(&night) &&
        shares_packs(survey, &night.header) && night.header.taken_at_ms == copy->kept.taken_at_ms &&
        !failed(backup_file_read_list(&night))) {
        copy->mending_path = arena_copy(&survey->arena, slice_of(path)).data;
        status = keep_names(survey, copy, &night.list, night.header.pieces);
    }
    backup_file_close(&night);
    arena_release(&arena);
    return status;
}

static struct status find_local_night(struct copy_survey *survey, struct copy_file *copy)
{
    struct status status = OK;
    DIR *listing = opendir(survey->folder);
    if (listing == NULL) {
        return OK;
    }
    for (const struct dirent *one; copy->kind == COPY_UNREADABLE && (one = readdir(listing));) {
        char path[PATH_MAX];
        if (is_copy_name(one->d_name) &&
            snprintf(path, sizeof path, "%s/%s", survey->folder, one->d_name) < PATH_MAX) {
            status = try_local_night(survey, copy, path);
        }
    }
    (void)closedir(listing);
    return status;
}

static struct status add_old_copy(struct copy_survey *survey, const char *name,
                                  const struct backup_file *file, bool is_intact)
{
    const struct kept_copy *known = recall_copy(survey, name);
    struct status status = OK;
    if (known == NULL && !copy_survey_is_own(survey, &file->header) &&
        (is_intact || !has_needs(survey, name))) {
        return OK;
    }
    if (survey->copy_count == COPIES_MAX) {
        return fail(STATUS_INVALID, "this node has more than %u copies there", COPIES_MAX);
    }
    struct copy_file *copy = add_copy(survey, name, &file->header);
    if (!is_intact) {
        copy->kind = COPY_UNREADABLE;
        copy->index = 0;
        copy->kept.node = known != NULL ? known->node : survey->ledger.node;
        copy->kept.taken_at_ms = known != NULL ? known->taken_at_ms : file->header.taken_at_ms;
    } else if (backup_file_is_night(file) && shares_packs(survey, &file->header) &&
               survey->subfolder[0] != '\0') {
        status = read_list(survey, copy, &file->header);
    } else if (known != NULL && known->taken_at_ms == copy->kept.taken_at_ms) {
        copy->kept.read_back_at_ms = known->read_back_at_ms;
    }
    if (!failed(status) && copy->kind == COPY_UNREADABLE && survey->subfolder[0] != '\0') {
        status = find_local_night(survey, copy);
    }
    return status;
}

static struct status examine_file(struct copy_survey *survey, const struct sftp_file *listed)
{
    struct arena arena = {0};
    struct buffer front = {0};
    struct backup_file file = {.size = listed->size};
    const struct sftp_download download = {.path = listed->name,
                                           .size = number_min(listed->size, SNAPSHOT_FRONT_SIZE)};
    struct status status = sftp_download(survey->link, &download, &front);
    if (!failed(status) || sftp_is_refusal(status)) {
        const bool is_intact = decode_front(buffer_slice(&front), &arena, &file);
        status = add_old_copy(survey, listed->name, &file, is_intact);
    }
    buffer_release(&front);
    arena_release(&arena);
    return status;
}

/* ---- Files of needs ---- */

static void decode_needs(struct copy_survey *survey, struct copy_file *copy, struct slice needs,
                         uint64_t checksum)
{
    uint64_t id = 0;
    if (needs.size % sizeof id != SNAPSHOT_CHECKSUM_SIZE || !snapshot_checksum_matches(needs) ||
        crc32c(0, slice_part(needs, 0, needs.size - SNAPSHOT_CHECKSUM_SIZE)) != checksum) {
        copy->has_damaged_needs = true;
        return;
    }
    copy->needs_checksum = checksum;
    for (; needs.size > sizeof id; needs = slice_after(needs, sizeof id)) {
        memcpy(&id, needs.data, sizeof id);
        const struct copy_pack *pack = copy_survey_find_pack(survey, le64toh(id));
        if (pack != NULL) {
            copy->is_named[pack - survey->packs] = true;
        }
    }
}

static struct status read_needs(struct copy_survey *survey)
{
    struct buffer needs = {0};
    struct status status = OK;
    for (size_t i = 0, count = 0; i < survey->subfolder_files.count && !failed(status); i++) {
        const struct sftp_file *file = &survey->subfolder_files.files[i];
        char path[SFTP_PATH_SIZE];
        struct slice night;
        uint64_t checksum = 0;
        struct copy_file *copy = copy_needs_name_parse(slice_of(file->name), &night, &checksum)
                                     ? copy_survey_find_copy(survey, night)
                                     : NULL;
        if (copy == NULL) {
            continue;
        }
        buffer_clear(&needs);
        copy_survey_path(survey, file->name, path);
        if (++count <= NEEDS_COUNT_MAX && file->size <= NEEDS_SIZE_MAX) {
            status = sftp_download(
                survey->link, &(struct sftp_download){.path = path, .size = file->size}, &needs);
        }
        if (sftp_is_refusal(status)) {
            status = OK;
        }
        decode_needs(survey, copy, buffer_slice(&needs), checksum);
    }
    buffer_release(&needs);
    return status;
}

struct status copy_survey_take(struct copy_survey *survey)
{
    copy_ledger_load(survey->folder, &survey->arena, &survey->ledger);
    struct status status = copy_survey_list(survey);
    if (!failed(status)) {
        status = open_subfolder(survey);
    }
    if (failed(status)) {
        return status;
    }
    gather_packs(survey);
    recall_readings(survey);
    survey->copies = arena_alloc(&survey->arena, COPIES_MAX + 1, sizeof *survey->copies);
    for (size_t i = 0; i < survey->files.count && !failed(status); i++) {
        if (is_copy_name(survey->files.files[i].name)) {
            status = examine_file(survey, &survey->files.files[i]);
        }
    }
    return failed(status) ? status : read_needs(survey);
}
