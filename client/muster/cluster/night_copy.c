/*
 * Sending packs by SFTP, and removing them at the destination.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "night_copy.h"

#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/crc32c.h"
#include "base/file.h"
#include "sftp_batch.h"

#define NEEDS_SUFFIX ".needs"
#define NEEDS_TAIL_SIZE (sizeof ".01234567" NEEDS_SUFFIX - 1)
#define NEEDS_SIZE_MAX ((size_t)8 << 20U)
/* A week of nights for each of several lineages, and what failed copies have left. */
#define NEEDS_COUNT_MAX 1000U
#define PART_SUFFIX ".part"

void night_copy_release(struct night_copy *copy)
{
    if (copy->scratch[0] != '\0') {
        (void)failed(file_remove_tree(copy->scratch));
    }
    buffer_release(&copy->listing);
    buffer_release(&copy->needs);
}

/* `needs` are u64 little-endian, one after the other. */
static bool is_needed(struct slice needs, uint64_t id)
{
    id = htole64(id);
    for (size_t at = 0; at + sizeof id <= needs.size; at += sizeof id) {
        if (memcmp(slice_after(needs, at).data, &id, sizeof id) == 0) {
            return true;
        }
    }
    return false;
}

/* Take the next file of the node's subfolder from the listing. */
static bool next_in_subfolder(const struct night_copy *copy, struct slice *listing,
                              struct slice *name)
{
    uint64_t size = 0;
    while (sftp_next_file(listing, name, &size)) {
        if (slice_skip(name, copy->subfolder) && slice_skip(name, "/") && !slice_has(*name, "/")) {
            return true;
        }
    }
    return false;
}

/* ---- Sending ---- */

static void path_of_pack(const struct night_copy *copy, const struct pack *pack,
                         char out[NIGHT_COPY_PATH_SIZE])
{
    char name[PACK_NAME_SIZE];
    pack_name_format(pack->id, name);
    (void)snprintf(out, NIGHT_COPY_PATH_SIZE, "%s/%s", copy->subfolder, name);
}

/* Fill `needs`, and `is_sent`, which has a place for each pack. The pieces that will be sent become due. */
static void choose_packs(struct night_copy *copy, struct arena *arena, bool *is_sent)
{
    const struct piece_index *pieces = copy->night->pieces;
    bool *is_chosen = arena_alloc(arena, pieces->pack_count, sizeof *is_chosen);
    for (size_t i = 0; i < copy->night->header.pieces; i++) {
        size_t count = 0;
        struct piece_copy *found =
            piece_index_find(pieces, backup_file_name(copy->night, i), &count);
        for (size_t j = 0; j < count; j++) {
            is_chosen[found[j].pack] = true;
            found[j].is_due = true;
        }
    }
    for (size_t i = 0; i < pieces->pack_count; i++) {
        char path[NIGHT_COPY_PATH_SIZE];
        const uint64_t id = htole64(pieces->packs[i].id);
        if (is_chosen[i]) {
            path_of_pack(copy, &pieces->packs[i], path);
            buffer_append(&copy->needs, &id, sizeof id);
            /* A pack that was cut here must not replace the whole one there. */
            const uint64_t there = sftp_size_of(buffer_slice(&copy->listing), path);
            is_sent[i] =
                pieces->packs[i].is_damaged ? there == UINT64_MAX : there != pieces->packs[i].size;
        }
    }
    for (size_t i = 0; i < pieces->copy_count; i++) {
        pieces->copies[i].is_due &= is_sent[pieces->copies[i].pack];
    }
}

/* A failed upload can leave a part with a hole. A pack is small, and later nights would share that damage, so its part is
 * never continued. */
static void append_file(const struct night_copy *copy, const char *from, uint64_t size,
                        const char *to, struct buffer *commands)
{
    const struct slice listing = buffer_slice(&copy->listing);
    char part[NIGHT_COPY_PATH_SIZE + sizeof PART_SUFFIX];
    (void)snprintf(part, sizeof part, "%s" PART_SUFFIX, to);
    sftp_append_upload(commands, slice_of(""), from, size, part);
    if (sftp_size_of(listing, to) != UINT64_MAX) {
        buffer_print(commands, "@rm %s\n", to);
    }
    buffer_print(commands, "@rename %s %s\n", part, to);
}

static struct status append_needs(struct night_copy *copy, struct buffer *commands)
{
    char path[sizeof copy->scratch + 8];
    struct slice listing = buffer_slice(&copy->listing);
    struct slice name;
    if (!next_in_subfolder(copy, &listing, &name)) {
        buffer_print(commands, "-@mkdir " SNAPSHOT_PIECES_FOLDER "\n-@mkdir %s\n", copy->subfolder);
    }
    (void)snprintf(copy->needs_path, sizeof copy->needs_path, "%s/%s.%08x" NEEDS_SUFFIX,
                   copy->subfolder, copy->name, crc32c(0, buffer_slice(&copy->needs)));
    snapshot_checksum_append(&copy->needs, 0);
    (void)snprintf(path, sizeof path, "%s/own", copy->scratch);
    if (sftp_size_of(buffer_slice(&copy->listing), copy->needs_path) != copy->needs.size) {
        append_file(copy, path, copy->needs.size, copy->needs_path, commands);
    }
    return file_write(path, buffer_slice(&copy->needs));
}

static struct status send_chosen(struct night_copy *copy, const bool *is_sent)
{
    const struct piece_index *pieces = copy->night->pieces;
    struct buffer commands = {0};
    struct status status = append_needs(copy, &commands);
    for (size_t i = 0; i < pieces->pack_count; i++) {
        char name[PACK_NAME_SIZE];
        char from[PATH_MAX];
        char to[NIGHT_COPY_PATH_SIZE];
        if (is_sent[i]) {
            pack_name_format(pieces->packs[i].id, name);
            (void)snprintf(from, sizeof from, "%s/%s", pieces->folder, name);
            path_of_pack(copy, &pieces->packs[i], to);
            append_file(copy, from, pieces->packs[i].size, to, &commands);
        }
    }
    if (!failed(status) && commands.size > 0) {
        status = sftp_run(copy->destination, buffer_slice(&commands));
    }
    buffer_release(&commands);
    return status;
}

struct status night_copy_send_packs(struct night_copy *copy)
{
    struct arena arena = {0};
    (void)snprintf(copy->subfolder, sizeof copy->subfolder, SNAPSHOT_PIECES_FOLDER "/%.*s",
                   SLICE_ARG(copy->night->header.piece_folder));
    (void)snprintf(copy->scratch, sizeof copy->scratch, "/var/tmp/muster-copy-XXXXXX");
    if (mkdtemp(copy->scratch) == NULL) {
        copy->scratch[0] = '\0';
        return fail_errno(errno, "make a folder in /var/tmp");
    }
    struct status status = sftp_list(copy->destination, copy->subfolder, &copy->listing);
    if (failed(status)) {
        return status;
    }
    bool *is_sent = arena_alloc(&arena, copy->night->pieces->pack_count, sizeof *is_sent);
    choose_packs(copy, &arena, is_sent);
    piece_index_check(copy->night->pieces);
    status = backup_file_find_pieces(copy->night);
    if (!failed(status)) {
        status = send_chosen(copy, is_sent);
    }
    arena_release(&arena);
    return status;
}

/* ---- Pruning ---- */

/* Whether the night of this file of needs is still there, and is not the one that was just replaced. */
static bool has_night(const struct night_copy *copy, struct slice needs_name)
{
    char night[NIGHT_COPY_PATH_SIZE];
    needs_name.size = number_minus(needs_name.size, NEEDS_TAIL_SIZE);
    return slice_to_text(needs_name, night, sizeof night) && strcmp(night, copy->name) != 0 &&
           sftp_size_of(buffer_slice(&copy->listing), night) != UINT64_MAX;
}

static struct status read_needs(const struct night_copy *copy, size_t number, struct buffer *all)
{
    char path[sizeof copy->scratch + 24];
    const size_t from = all->size;
    (void)snprintf(path, sizeof path, "%s/%zu", copy->scratch, number);
    const struct status status = file_read(path, NEEDS_SIZE_MAX, all);
    if (failed(status)) {
        return status;
    }
    const struct slice read = slice_after(buffer_slice(all), from);
    if (read.size % sizeof(uint64_t) != SNAPSHOT_CHECKSUM_SIZE ||
        !snapshot_checksum_matches(read)) {
        return fail(STATUS_CORRUPT, "a file *" NEEDS_SUFFIX " is damaged");
    }
    all->size -= SNAPSHOT_CHECKSUM_SIZE;
    return OK;
}

/* Gather the needs of all nights, and remove the files of needs that have no night. */
static struct status gather_needs(const struct night_copy *copy, struct buffer *all)
{
    const struct slice own = slice_after_last(slice_of(copy->needs_path), '/');
    struct buffer commands = {0};
    struct slice name;
    size_t count = 0;
    for (struct slice rest = buffer_slice(&copy->listing); next_in_subfolder(copy, &rest, &name);) {
        if (!slice_ends(name, NEEDS_SUFFIX) || slice_equal(name, own)) {
            continue;
        }
        if (has_night(copy, name)) {
            buffer_print(&commands, "@get %s/%.*s %s/%zu\n", copy->subfolder, SLICE_ARG(name),
                         copy->scratch, count++);
        } else {
            buffer_print(&commands, "@rm %s/%.*s\n", copy->subfolder, SLICE_ARG(name));
        }
    }
    struct status status = OK;
    if (count > NEEDS_COUNT_MAX) {
        status =
            fail(STATUS_INVALID, "there are more than %u files *" NEEDS_SUFFIX, NEEDS_COUNT_MAX);
    } else if (commands.size > 0) {
        status = sftp_run(copy->destination, buffer_slice(&commands));
    }
    buffer_append(all, copy->needs.data, copy->needs.size - SNAPSHOT_CHECKSUM_SIZE);
    for (size_t i = 0; i < count && !failed(status); i++) {
        status = read_needs(copy, i, all);
    }
    buffer_release(&commands);
    return status;
}

/* A part of this night's own files has become that file. */
static bool is_surplus(const struct night_copy *copy, struct slice name, struct slice needs)
{
    uint64_t id = 0;
    if (!slice_ends(name, PART_SUFFIX)) {
        return pack_name_parse(name, &id) && !is_needed(needs, id);
    }
    name.size -= sizeof PART_SUFFIX - 1;
    if (pack_name_parse(name, &id)) {
        return !is_needed(buffer_slice(&copy->needs), id);
    }
    return !slice_equal(name, slice_after_last(slice_of(copy->needs_path), '/'));
}

struct status night_copy_prune(struct night_copy *copy)
{
    struct buffer needs = {0};
    struct buffer commands = {0};
    struct slice name;
    struct status status = gather_needs(copy, &needs);
    for (struct slice rest = buffer_slice(&copy->listing); next_in_subfolder(copy, &rest, &name);) {
        if (is_surplus(copy, name, buffer_slice(&needs))) {
            buffer_print(&commands, "@rm %s/%.*s\n", copy->subfolder, SLICE_ARG(name));
        }
    }
    if (!failed(status) && commands.size > 0) {
        status = sftp_run(copy->destination, buffer_slice(&commands));
    }
    buffer_release(&needs);
    buffer_release(&commands);
    return failed(status) ? wrap(status, "remove old pieces from %s", copy->subfolder) : OK;
}
