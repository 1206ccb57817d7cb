/*
 * The packs of a destination. A pack is small, so it is examined and put together in memory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copy_packs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/units.h"

#define WEEK_TURNS 7U
/* Half a day less than a week, because the hour of the nightly backup varies. */
#define UNREAD_MAX_MS (156 * HOUR_MS)
/* No pack is written larger than 32 MiB and one piece. */
#define PACK_SIZE_MAX ((size_t)128 << 20U)
/* This holds the index of most packs. */
#define TAIL_SIZE ((size_t)32 << 10U)

/* ---- Contents ---- */

struct contents {
    /* The names of the intact pieces, in their order. */
    struct slice names;
    bool is_damaged;
};

static struct slice keep_names(struct copy_survey *survey, struct buffer *names)
{
    const struct slice kept = arena_copy(&survey->arena, buffer_slice(names));
    buffer_release(names);
    return kept;
}

static struct slice list_intact(struct copy_survey *survey, const struct piece_index *index,
                                const struct pack *pack)
{
    struct buffer names = {0};
    for (size_t i = 0; i < index->copy_count; i++) {
        if (&index->packs[index->copies[i].pack] == pack && !index->copies[i].is_damaged) {
            buffer_append(&names, index->copies[i].name, STORED_NAME_SIZE);
        }
    }
    return keep_names(survey, &names);
}

/* The bytes are judged by the code that a restore uses, as the pack of a backup file. */
static struct status examine(struct copy_survey *survey, struct slice bytes, struct contents *out)
{
    struct piece_index *index = NULL;
    const int fd = memfd_create("pack", MFD_CLOEXEC);
    if (fd < 0) {
        return fail_errno(errno, "examine a pack");
    }
    (void)lseek(fd, SNAPSHOT_FRONT_SIZE, SEEK_SET);
    struct status status = file_write_all(fd, bytes);
    if (!failed(status)) {
        status = piece_index_open_file(fd, bytes.size, &index);
    }
    if (!failed(status)) {
        for (size_t i = 0; i < index->copy_count; i++) {
            index->copies[i].is_due = true;
        }
        piece_index_check(index);
        *out =
            (struct contents){list_intact(survey, index, index->packs), index->packs->is_damaged};
    }
    piece_index_close(index);
    (void)close(fd);
    return failed(status) ? wrap(status, "examine a pack") : OK;
}

static void note_reading(struct copy_survey *survey, struct copy_pack *pack,
                         struct contents contents)
{
    pack->names = contents.names;
    pack->was_read = true;
    pack->reading.at_ms = clock_now_ms();
    pack->reading.turn = survey->ledger.turn;
    pack->reading.is_damaged = contents.is_damaged;
    buffer_clear(&survey->offers);
    copy_survey_save_ledger(survey);
}

static struct status download(struct copy_survey *survey, const struct copy_pack *pack,
                              uint64_t from, struct sftp_meter *meter, struct buffer *out)
{
    char path[SFTP_PATH_SIZE];
    const uint64_t size = number_min(pack->reading.size - from, PACK_SIZE_MAX);
    copy_survey_pack_path(survey, pack, path);
    return sftp_download(survey->link, &(struct sftp_download){path, from, size, meter}, out);
}

/* ---- Reading in turns ---- */

static bool is_due(const struct copy_pack *pack)
{
    return pack->is_there && !pack->was_read && pack->reading.turn == 0;
}

static bool is_overdue(const struct pack_reading *reading, uint64_t turn, uint64_t now_ms)
{
    return reading->turn == 0 || reading->is_damaged || turn - reading->turn >= WEEK_TURNS ||
           reading->at_ms > now_ms + HOUR_MS || reading->at_ms + UNREAD_MAX_MS <= now_ms;
}

/* NULL if every pack is due, or was read in this turn. */
static struct copy_pack *find_longest_unread(const struct copy_survey *survey)
{
    struct copy_pack *found = NULL;
    for (size_t i = 0; i < survey->pack_count; i++) {
        struct copy_pack *pack = &survey->packs[i];
        if (pack->reading.turn != 0 && pack->reading.turn != survey->ledger.turn &&
            (found == NULL || pack->reading.turn < found->reading.turn)) {
            found = pack;
        }
    }
    return found;
}

/* What a failed attempt has read counts, so that retries do not each read a seventh. */
static void choose_due(struct copy_survey *survey)
{
    const uint64_t now_ms = clock_now_ms();
    uint64_t total_size = 0;
    uint64_t chosen_size = 0;
    for (size_t i = 0; i < survey->pack_count; i++) {
        struct pack_reading *reading = &survey->packs[i].reading;
        if (is_overdue(reading, survey->ledger.turn, now_ms)) {
            reading->turn = 0;
        }
        total_size += reading->size;
        if (reading->turn == 0 || reading->turn == survey->ledger.turn) {
            chosen_size += reading->size;
        }
    }
    for (struct copy_pack *pack;
         chosen_size * WEEK_TURNS < total_size && (pack = find_longest_unread(survey)) != NULL;) {
        pack->reading.turn = 0;
        chosen_size += pack->reading.size;
    }
}

/* A pack whose index cannot be read becomes due. */
static struct status read_index(struct copy_survey *survey, struct copy_pack *pack)
{
    struct buffer tail = {0};
    struct buffer names = {0};
    const uint64_t pack_size = pack->reading.size;
    size_t size = 0;
    struct status status = download(survey, pack, number_minus(pack_size, TAIL_SIZE), NULL, &tail);
    if (tail.size >= PACK_INDEX_END_SIZE) {
        size = pack_index_size((const uint8_t *)tail.data + tail.size - PACK_INDEX_END_SIZE);
    }
    if (size > tail.size && size <= pack_size) {
        status = download(survey, pack, pack_size - size, NULL, &tail);
    }
    const struct slice index = slice_after(buffer_slice(&tail), number_minus(tail.size, size));
    if (size == 0 || index.size != size || !pack_index_is_whole(index, pack_size)) {
        pack->reading.turn = 0;
        size = 0;
    }
    for (size_t at = 0; at + PACK_INDEX_END_SIZE < size; at += STORED_HEAD_SIZE) {
        buffer_append(&names, stored_piece_name((const char *)index.data + at), STORED_NAME_SIZE);
    }
    pack->names = keep_names(survey, &names);
    buffer_release(&tail);
    return sftp_is_refusal(status) ? OK : status;
}

/* A pack never changes, so the local one tells what its intact copy holds. */
static struct status learn_names(struct copy_survey *survey, struct copy_pack *pack)
{
    if (pack->local == NULL || pack->local->is_damaged || pack->local->size != pack->reading.size) {
        return read_index(survey, pack);
    }
    pack->names = list_intact(survey, survey->backup->pieces, pack->local);
    return OK;
}

static void on_new_damage(struct copy_survey *survey, const struct copy_pack *pack)
{
    char path[SFTP_PATH_SIZE];
    copy_survey_pack_path(survey, pack, path);
    (void)fprintf(stderr, "muster: warning: %.*s/%s is damaged or cannot be read\n",
                  SLICE_ARG(survey->ledger.destination), path);
    for (size_t i = 0; i < survey->pack_count; i++) {
        if (!survey->packs[i].was_read) {
            survey->packs[i].reading.turn = 0;
        }
    }
}

static struct status read_pack(struct copy_survey *survey, struct copy_pack *pack,
                               struct sftp_meter *meter)
{
    struct buffer bytes = {0};
    struct contents contents = {0};
    struct status status = download(survey, pack, 0, meter, &bytes);
    if (!failed(status) || sftp_is_refusal(status)) {
        status = examine(survey, buffer_slice(&bytes), &contents);
    }
    buffer_release(&bytes);
    if (failed(status)) {
        return status;
    }
    if (contents.is_damaged && !pack->reading.is_damaged) {
        progress_end(&meter->progress);
        on_new_damage(survey, pack);
    }
    note_reading(survey, pack, contents);
    return OK;
}

/* One of the packs that are due, or NULL. The meter learns their size. */
static struct copy_pack *find_due(const struct copy_survey *survey, struct sftp_meter *meter)
{
    struct copy_pack *found = NULL;
    meter->total_size = meter->done_halves / 2;
    for (size_t i = 0; i < survey->pack_count; i++) {
        if (is_due(&survey->packs[i])) {
            found = &survey->packs[i];
            meter->total_size += found->reading.size;
        }
    }
    return found;
}

struct status copy_packs_read(struct copy_survey *survey)
{
    struct sftp_meter meter = {.what = "Reading back"};
    struct status status = OK;
    choose_due(survey);
    for (size_t i = 0; i < survey->pack_count && !failed(status); i++) {
        if (survey->packs[i].is_there && !is_due(&survey->packs[i])) {
            status = learn_names(survey, &survey->packs[i]);
        }
    }
    for (struct copy_pack *pack; !failed(status) && (pack = find_due(survey, &meter)) != NULL;) {
        status = read_pack(survey, pack, &meter);
    }
    progress_end(&meter.progress);
    return status;
}

/* ---- Sending ---- */

static bool is_to_send(const struct copy_survey *survey, const struct copy_plan *plan,
                       size_t number)
{
    const struct copy_pack *pack = &survey->packs[number];
    const bool can_be_mended = pack->reading.is_damaged && pack->local != NULL &&
                               !pack->local->is_damaged && !pack->was_sent;
    return plan->packs[number].must_be_sent || (plan->packs[number].is_chosen && can_be_mended);
}

/* False if all that the plan sends has been checked before. */
static bool check_locally(struct copy_survey *survey, const struct copy_plan *plan)
{
    struct piece_index *local = survey->backup->pieces;
    bool has_unchecked = false;
    for (size_t i = 0; i < survey->pack_count; i++) {
        has_unchecked |= is_to_send(survey, plan, i) && !survey->packs[i].was_checked_locally;
    }
    if (!has_unchecked) {
        return false;
    }
    for (size_t i = 0; i < local->copy_count; i++) {
        const struct copy_pack *pack =
            copy_survey_find_pack(survey, local->packs[local->copies[i].pack].id);
        local->copies[i].is_due =
            is_to_send(survey, plan, (size_t)(pack - survey->packs)) && !pack->was_checked_locally;
    }
    for (size_t i = 0; i < survey->pack_count; i++) {
        survey->packs[i].was_checked_locally |= is_to_send(survey, plan, i);
    }
    piece_index_check(local);
    buffer_clear(&survey->offers);
    return true;
}

struct copy_plan copy_packs_plan(struct copy_survey *survey, const struct copy_file *copy)
{
    struct copy_plan plan = copy_plan_make(survey, copy);
    while (check_locally(survey, &plan)) {
        plan = copy_plan_make(survey, copy);
    }
    return plan;
}

/* `bytes` are empty, or those of the destination. They get the intact local pieces, and the end that they lack. */
static struct status add_local_bytes(const struct piece_index *local, const struct pack *pack,
                                     struct buffer *bytes)
{
    char name[PACK_NAME_SIZE];
    const size_t begun_size = bytes->size;
    const size_t rest_size = number_minus(pack->size, begun_size);
    pack_name_format(pack->id, name);
    if (!buffer_try_reserve(bytes, rest_size)) {
        return fail(STATUS_NO_MEMORY, "read %s", name);
    }
    const int fd = openat(local->lock, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return fail_errno(errno, "open %s on this host", name);
    }
    struct status status = snapshot_read_at(fd, bytes->data + begun_size, rest_size, begun_size);
    bytes->size += rest_size;
    for (size_t i = 0; i < local->copy_count && !failed(status); i++) {
        const struct piece_copy *piece = &local->copies[i];
        if (&local->packs[piece->pack] == pack && !piece->is_damaged &&
            piece->offset < begun_size) {
            status = snapshot_read_at(fd, bytes->data + piece->offset, piece->size, piece->offset);
        }
    }
    (void)close(fd);
    return failed(status) ? wrap(status, "read %s on this host", name) : OK;
}

static int order_names(const void *left, const void *right)
{
    return memcmp(left, right, STORED_NAME_SIZE);
}

static bool keeps_all(struct contents contents, struct slice names)
{
    for (size_t at = 0; at < names.size; at += STORED_NAME_SIZE) {
        if (bsearch((const char *)names.data + at, contents.names.data,
                    contents.names.size / STORED_NAME_SIZE, STORED_NAME_SIZE,
                    order_names) == NULL) {
            return false;
        }
    }
    return true;
}

/* If the pack is damaged both here and there, what is sent has the intact pieces of both. */
static struct status send_pack(struct copy_survey *survey, struct copy_pack *pack,
                               struct sftp_meter *meter)
{
    char path[SFTP_PATH_SIZE];
    struct buffer bytes = {0};
    struct contents contents = {0};
    struct status status = OK;
    copy_survey_pack_path(survey, pack, path);
    if (pack->is_there && pack->local->is_damaged) {
        status = download(survey, pack, 0, NULL, &bytes);
    }
    if (!failed(status)) {
        status = add_local_bytes(survey->backup->pieces, pack->local, &bytes);
    }
    if (!failed(status)) {
        status = examine(survey, buffer_slice(&bytes), &contents);
    }
    if (!failed(status) && ((contents.is_damaged && !pack->local->is_damaged) ||
                            (pack->is_there && !keeps_all(contents, pack->names)))) {
        status = fail(STATUS_CORRUPT, "%.100s has changed on this host, and is not sent", path);
    }
    if (!failed(status)) {
        status =
            sftp_upload(survey->link,
                        &(struct sftp_upload){
                            .path = path, .bytes = bytes.data, .size = bytes.size, .meter = meter});
    }
    if (!failed(status)) {
        pack->is_there = true;
        pack->was_sent = true;
        pack->reading.size = bytes.size;
        note_reading(survey, pack, contents);
    }
    buffer_release(&bytes);
    return status;
}

struct status copy_packs_send(struct copy_survey *survey, const struct copy_plan *plan)
{
    struct sftp_meter meter = {.what = "Copying"};
    struct status status = OK;
    for (size_t i = 0; i < survey->pack_count; i++) {
        meter.total_size += is_to_send(survey, plan, i) ? survey->packs[i].local->size : 0;
    }
    for (size_t i = 0; i < survey->pack_count && !failed(status); i++) {
        if (is_to_send(survey, plan, i)) {
            status = send_pack(survey, &survey->packs[i], &meter);
        }
    }
    progress_end(&meter.progress);
    return status;
}
