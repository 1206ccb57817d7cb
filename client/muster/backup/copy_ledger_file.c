/*
 * Reading and writing a ledger.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copy_ledger_file.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/file.h"
#include "draft_file.h"
#include "protocol/snapshot_pieces.h"

#define LEDGER_SIZE_MAX ((size_t)64 << 20U)
#define ITEMS_MAX (1U << 20U)
#define TEXT_SIZE_MAX 1024U
#define NAME_SIZE sizeof COPY_LEDGER_PATTERN

static const struct codec_field pack_fields[] = {
    CODEC_FIELD(struct pack_reading, 1, id, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct pack_reading, 2, size, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct pack_reading, 3, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct pack_reading, 4, turn, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct pack_reading, 5, is_damaged, CODEC_BOOL, 0),
};
static const struct codec pack_codec = CODEC(struct pack_reading, "pack", pack_fields);

/* The destination is the ledger's. */
static const struct codec_field copy_fields[] = {
    CODEC_FIELD(struct kept_copy, 1, name, CODEC_TEXT, TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct kept_copy, 2, node, CODEC_TEXT, TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct kept_copy, 3, taken_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct kept_copy, 4, read_back_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct kept_copy, 5, is_damaged, CODEC_BOOL, 0),
};
static const struct codec copy_codec = CODEC(struct kept_copy, "copy", copy_fields);

static const struct codec_field ledger_fields[] = {
    CODEC_FIELD(struct copy_ledger, 1, destination, CODEC_TEXT, TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct copy_ledger, 2, node, CODEC_TEXT, TEXT_SIZE_MAX),
    CODEC_FIELD(struct copy_ledger, 3, turn, CODEC_U64, INT64_MAX),
    CODEC_NESTED_OPTIONAL(struct copy_ledger, 4, packs, CODEC_LIST, ITEMS_MAX, &pack_codec),
    CODEC_NESTED_OPTIONAL(struct copy_ledger, 5, copies, CODEC_LIST, ITEMS_MAX, &copy_codec),
};
static const struct codec ledger_codec = CODEC(struct copy_ledger, "ledger", ledger_fields);

static void name_ledger(const struct copy_ledger *ledger, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, COPY_LEDGER_PREFIX "%08x",
                   crc32c(crc32c(0, ledger->destination), ledger->node));
}

bool copy_ledger_read(const char *folder, const char *name, struct arena *arena,
                      struct copy_ledger *out)
{
    char path[PATH_MAX];
    struct stat facts;
    struct buffer bytes = {0};
    bool is_intact = snprintf(path, sizeof path, "%s/%s", folder, name) < PATH_MAX &&
                     lstat(path, &facts) == 0 && S_ISREG(facts.st_mode) &&
                     !failed(file_read(path, LEDGER_SIZE_MAX, &bytes)) &&
                     snapshot_checksum_matches(buffer_slice(&bytes));
    if (is_intact) {
        bytes.size -= SNAPSHOT_CHECKSUM_SIZE;
        is_intact = !failed(codec_decode(&ledger_codec, CODEC_TAGS,
                                         arena_copy(arena, buffer_slice(&bytes)), arena, out));
    }
    for (size_t i = 0; is_intact && i < out->copies.count; i++) {
        out->copies.items[i].destination = out->destination;
    }
    buffer_release(&bytes);
    return is_intact;
}

/* A copy that was killed may have left one. */
static void remove_drafts(const char *folder, const char *name)
{
    char pattern[NAME_SIZE + sizeof DRAFT_PATTERN];
    DIR *listing = opendir(folder);
    if (listing == NULL) {
        return;
    }
    (void)snprintf(pattern, sizeof pattern, "%s" DRAFT_PATTERN, name);
    for (const struct dirent *one = readdir(listing); one != NULL; one = readdir(listing)) {
        if (fnmatch(pattern, one->d_name, 0) == 0) {
            (void)unlinkat(dirfd(listing), one->d_name, 0);
        }
    }
    (void)closedir(listing);
}

void copy_ledger_load(const char *folder, struct arena *arena, struct copy_ledger *ledger)
{
    char name[NAME_SIZE];
    struct copy_ledger read;
    name_ledger(ledger, name);
    remove_drafts(folder, name);
    if (copy_ledger_read(folder, name, arena, &read) &&
        slice_equal(read.destination, ledger->destination) &&
        slice_equal(read.node, ledger->node)) {
        *ledger = read;
    } else {
        *ledger = (struct copy_ledger){
            .destination = ledger->destination, .node = ledger->node, .turn = 1};
    }
}

struct status copy_ledger_save(const char *folder, const struct copy_ledger *ledger)
{
    char name[NAME_SIZE];
    char path[PATH_MAX];
    struct draft_file draft = {0};
    struct buffer bytes = {0};
    name_ledger(ledger, name);
    if (snprintf(path, sizeof path, "%s/%s", folder, name) >= PATH_MAX) {
        return fail_errno(ENAMETOOLONG, "write %s", name);
    }
    struct status status = codec_encode(&ledger_codec, CODEC_TAGS, ledger, &bytes);
    if (!failed(status)) {
        snapshot_checksum_append(&bytes, 0);
        status = draft_file_open(path, &draft);
    }
    if (!failed(status)) {
        status = draft_file_hand_over(draft.fd, folder);
    }
    if (!failed(status)) {
        status = file_write_synced(draft.fd, buffer_slice(&bytes), path);
    }
    if (!failed(status)) {
        status = draft_file_commit(&draft);
    }
    draft_file_discard(&draft);
    buffer_release(&bytes);
    return status;
}
