/*
 * Writing, checking and reading the files of summaries.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "summary_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd.h>

#include "base/alloc.h"
#include "base/crc32c.h"
#include "db/decompress.h"
#include "db/mix.h"
#include "inventory.h"
#include "search_index.h"
#include "search_time.h"
#include "value_column.h"

/* Part of the stamp: raise it when the file or a summary's content changes its form, or a key's `ranked`, or
 * what a selection measures. */
#define FORMAT 10U

/* The kind of a summary is that of a key, below this, and its form. */
#define KEY_KIND_END 64U

/* Level 5 makes the files 2 to 4 % smaller, but a summary then takes about a third longer. */
#define COMPRESSION_LEVEL 1
/* Columns of numbers abound in shorter matches, which save little and are slow to decompress. */
#define MATCH_SIZE_MIN 7
#define CONTENT_SIZE_MAX ((size_t)64 << 20U)
#define FOLDER_MODE 0700
#define FILE_MODE 0600

/* A file is written under this number, which no segment has, and then renamed. */
#define DRAFT_NUMBER 0U

static const char *path_of(const char *directory, uint64_t first, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%s/" SUMMARY_FILE_FOLDER "/%llu", directory,
                   (unsigned long long)first);
    return out;
}

/* 0 if the segment is not settled. The times of its last records tell it from a segment of another history. */
static uint64_t stamp_of(struct txn *txn, uint64_t first)
{
    const uint64_t last = first + SEGMENT_SIZE - 1;
    struct search_time time = {.txn = txn};
    struct search_state state;
    uint64_t stored[SEGMENT_WORDS];
    if (!search_state_get(txn, &state) || state.phase < REKEY_CLEARING ||
        first <= txn->head->export.trimmed || last >= state.unindexed) {
        return 0;
    }
    memset(stored, UINT8_MAX, sizeof stored);
    inventory_mask(txn, (struct bit_range){stored, first, last}, false);
    struct mix mix = {.lanes = {state.seed, first}};
    mix_u64(&mix, FORMAT);
    mix_u64(&mix, state.generation);
    mix_bytes(&mix, (struct slice){stored, sizeof stored});
    if (search_time_block(&time, last)) {
        mix_u64(&mix, time.times.lowest);
        mix_bytes(&mix,
                  (struct slice){time.times.differences, time.times.count * time.times.width});
    }
    return failed(txn->status) ? 0 : (mix.lanes[0] ^ mix.lanes[1]) | 1U;
}

static size_t size_of(const struct summary_file_head *head)
{
    if (head->entry_count == 0) {
        return offsetof(struct summary_file_head, entries);
    }
    return offsetof(struct summary_file_head, covers) + head->cover_count * sizeof head->covers[0];
}

static uint32_t checksum_of(const struct summary_file_head *head)
{
    return crc32c(0, (struct slice){(const char *)head + sizeof head->checksum,
                                    size_of(head) - sizeof head->checksum});
}

/* ---- Writing ---- */

void summary_draft_release(struct summary_draft *draft)
{
    buffer_release(&draft->contents);
    (void)ZSTD_freeCCtx(draft->compressor);
}

/* Each part of a section gets a block of its own, and so its own Huffman code. */
static bool append_frame(struct summary_draft *draft, struct slice content, bool is_section)
{
    const size_t room =
        ZSTD_compressBound(content.size) + COLUMN_PART_COUNT * ZSTD_compressBound(0);
    if (draft->compressor == NULL) {
        draft->compressor = ZSTD_createCCtx();
    }
    if (draft->compressor == NULL || !buffer_try_reserve(&draft->contents, room)) {
        return false;
    }
    ZSTD_inBuffer in = {.src = content.data};
    ZSTD_outBuffer out = {.dst = draft->contents.data + draft->contents.size, .size = room};
    bool is_done =
        !ZSTD_isError(ZSTD_initCStream(draft->compressor, COMPRESSION_LEVEL)) &&
        !ZSTD_isError(ZSTD_CCtx_setParameter(draft->compressor, ZSTD_c_minMatch, MATCH_SIZE_MIN)) &&
        !ZSTD_isError(ZSTD_CCtx_setPledgedSrcSize(draft->compressor, content.size));
    for (enum column_part part = 0; is_done && is_section && part < COLUMN_PART_COUNT; part++) {
        in.size = value_column_part_end(content, part);
        is_done = ZSTD_compressStream2(draft->compressor, &out, &in, ZSTD_e_flush) == 0;
    }
    in.size = content.size;
    if (!is_done || ZSTD_compressStream2(draft->compressor, &out, &in, ZSTD_e_end) != 0) {
        return false;
    }
    draft->contents.size += out.pos;
    return true;
}

static bool add_entry(struct summary_draft *draft, uint64_t kinds, uint16_t form,
                      const uint64_t *cover, struct slice content)
{
    struct summary_file_head *head = &draft->head;
    struct summary_file_entry entry = {
        .kinds = kinds, .form = form, .offset = (uint32_t)draft->contents.size};
    while (entry.cover < head->cover_count &&
           memcmp(head->covers[entry.cover], cover, sizeof head->covers[0]) != 0) {
        entry.cover++;
    }
    if (entry.cover == SUMMARY_FILE_COVERS_MAX || head->entry_count == SUMMARY_FILE_ENTRIES_MAX ||
        !append_frame(draft, content, form != 0)) {
        return false;
    }
    memcpy(head->covers[entry.cover], cover, sizeof head->covers[0]);
    head->cover_count += entry.cover == head->cover_count;
    entry.size = (uint32_t)draft->contents.size - entry.offset;
    entry.checksum = crc32c(0, (struct slice){draft->contents.data + entry.offset, entry.size});
    head->entries[head->entry_count++] = entry;
    return true;
}

bool summary_draft_add(struct summary_draft *draft, const struct summary *summary)
{
    return add_entry(draft, UINT64_C(1) << summary->kind, 0, summary->cover,
                     buffer_slice(&summary->content));
}

static void remove_entry(struct summary_draft *draft, uint32_t index)
{
    struct summary_file_head *head = &draft->head;
    const struct summary_file_entry gone = head->entries[index];
    draft->contents.size -= gone.size;
    memmove(draft->contents.data + gone.offset, draft->contents.data + gone.offset + gone.size,
            draft->contents.size - gone.offset);
    head->entry_count--;
    for (uint32_t i = index; i < head->entry_count; i++) {
        head->entries[i] = head->entries[i + 1];
        head->entries[i].offset -= gone.size;
    }
}

bool summary_draft_add_section(struct summary_draft *draft, uint64_t kinds,
                               const struct summary *section, struct slice abridged)
{
    const uint32_t index = draft->head.entry_count;
    if (!add_entry(draft, kinds, SUMMARY_KIND_COLUMN, section->cover,
                   buffer_slice(&section->content))) {
        return false;
    }
    const uint32_t size_max = draft->head.entries[index].size / 4 * 3;
    if (abridged.size > 0 &&
        add_entry(draft, kinds, SUMMARY_KIND_ABRIDGED, section->cover, abridged)) {
        remove_entry(draft, draft->head.entries[index + 1].size <= size_max ? index : index + 1);
    }
    return true;
}

/* A column that lacked one of its sections would give too low counts. */
static void remove_columns(struct summary_draft *draft, uint64_t kinds)
{
    for (uint32_t i = draft->head.entry_count; i-- > 0;) {
        struct summary_file_entry *entry = &draft->head.entries[i];
        if (entry->form != 0) {
            entry->kinds &= ~kinds;
        }
        if (entry->kinds == 0) {
            remove_entry(draft, i);
        }
    }
}

/* The highest goes first: columns by their size, then summaries. That of revisions serves every count. */
static uint64_t weight_of(const struct summary_file_entry *entry)
{
    if (entry->form != 0) {
        return (uint64_t)UINT32_MAX + entry->size;
    }
    return entry->kinds == UINT64_C(1) << SUMMARY_KIND_REVISIONS ? 0 : entry->size;
}

static uint32_t find_heaviest(const struct summary_file_head *head)
{
    uint32_t found = 0;
    for (uint32_t i = 1; i < head->entry_count; i++) {
        found = weight_of(&head->entries[i]) > weight_of(&head->entries[found]) ? i : found;
    }
    return found;
}

static void shrink_draft(struct summary_draft *draft, size_t size_max)
{
    const struct summary_file_head *head = &draft->head;
    while (head->entry_count > 0 && size_of(head) + draft->contents.size > size_max) {
        const uint32_t index = find_heaviest(head);
        if (head->entries[index].form != 0) {
            remove_columns(draft, head->entries[index].kinds);
        } else {
            remove_entry(draft, index);
        }
    }
}

static bool write_whole(int file, const void *bytes, size_t size)
{
    errno = ENOSPC; /* The reason of a short write. */
    return write(file, bytes, size) == (ssize_t)size;
}

struct status summary_file_write(const char *directory, struct txn *txn, uint64_t first,
                                 struct summary_draft *draft, size_t size_max)
{
    char draft_path[PATH_MAX];
    char path[PATH_MAX];
    shrink_draft(draft, size_max);
    draft->head.stamp = stamp_of(txn, first);
    draft->head.checksum = checksum_of(&draft->head);
    if (draft->head.stamp == 0) {
        return OK;
    }
    (void)snprintf(path, sizeof path, "%s/" SUMMARY_FILE_FOLDER, directory);
    (void)mkdir(path, FOLDER_MODE);
    const int file = open(path_of(directory, DRAFT_NUMBER, draft_path),
                          O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, FILE_MODE);
    if (file < 0) {
        return fail_errno(errno, "create %s", draft_path);
    }
    struct status status = OK;
    /* With ThreadSanitizer, gcc 12 takes `&draft->head` for the checksum alone, and refuses the size. */
    _Static_assert(offsetof(struct summary_draft, head) == 0, "a draft begins with its head");
    if (!write_whole(file, draft, size_of(&draft->head)) ||
        !write_whole(file, draft->contents.data, draft->contents.size) ||
        rename(draft_path, path_of(directory, first, path)) != 0) {
        status = fail_errno(errno, "write %s", draft_path);
        (void)unlink(draft_path);
    }
    (void)close(file);
    return status;
}

/* ---- Reading ---- */

static bool read_head(int file, uint64_t stamp, struct summary_file_head *head)
{
    const ssize_t size = pread(file, head, sizeof *head, 0);
    return size >= (ssize_t)offsetof(struct summary_file_head, entries) && stamp != 0 &&
           head->stamp == stamp && head->cover_count <= SUMMARY_FILE_COVERS_MAX &&
           head->entry_count <= SUMMARY_FILE_ENTRIES_MAX && (size_t)size >= size_of(head) &&
           head->checksum == checksum_of(head);
}

static bool serves(const struct summary_file_entry *entry, uint64_t kind)
{
    const uint64_t key_kind = kind % KEY_KIND_END;
    return entry->form == kind - key_kind && (entry->kinds >> key_kind & 1U) != 0;
}

/* Appends to the content. */
static bool read_summary(int file, const struct summary_file_head *head,
                         const struct summary_file_entry *entry, struct summary *out)
{
    char *frame = entry->size <= CONTENT_SIZE_MAX ? alloc_try_bytes(entry->size) : NULL;
    bool is_read = frame != NULL && entry->cover < head->cover_count &&
                   pread(file, frame, entry->size, (off_t)(size_of(head) + entry->offset)) ==
                       (ssize_t)entry->size &&
                   crc32c(0, (struct slice){frame, entry->size}) == entry->checksum;
    const unsigned long long size = is_read ? ZSTD_getFrameContentSize(frame, entry->size) : 0;
    is_read = is_read && size <= CONTENT_SIZE_MAX && buffer_try_reserve(&out->content, size + 1) &&
              !failed(decompress_frame((struct slice){frame, entry->size},
                                       out->content.data + out->content.size, size));
    if (is_read) {
        out->content.size += size;
        memcpy(out->cover, head->covers[entry->cover], sizeof out->cover);
    }
    free(frame);
    return is_read;
}

/* Reads the entries with the segment and kind of `out` into it, one after the other. With a cache, each is put there;
 * without one, they are joined. False if there is none. */
static bool read_entries(const char *directory, struct txn *txn, struct summary_cache *cache,
                         struct summary *out)
{
    char path[PATH_MAX];
    struct summary_file_head head;
    const size_t variants_max = out->kind == SUMMARY_KIND_REVISIONS ? 1 : SUMMARY_VARIANTS_MAX;
    bool is_read = false;
    buffer_clear(&out->content);
    const int file = open(path_of(directory, out->first, path), O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    const uint32_t count = read_head(file, stamp_of(txn, out->first), &head) ? head.entry_count : 0;
    for (uint32_t i = 0; i < count; i++) {
        if (!serves(&head.entries[i], out->kind)) {
            continue;
        }
        is_read = read_summary(file, &head, &head.entries[i], out);
        if (!is_read) {
            (void)unlink(path);
            break;
        }
        if (cache != NULL) {
            summary_cache_put(cache, out, variants_max);
            buffer_clear(&out->content);
        }
    }
    (void)close(file);
    return is_read;
}

void summary_file_load(const char *directory, struct summary_cache *cache, struct txn *txn,
                       uint64_t first, uint64_t kind)
{
    struct summary summary = {.first = first, .kind = kind, .expired = txn->head->export.expired};
    if (!summary_cache_has(cache, first, kind)) {
        summary.generation = search_generation(txn);
        (void)read_entries(directory, txn, cache, &summary);
    }
    buffer_release(&summary.content);
}

bool summary_file_read(const char *directory, struct txn *txn, struct summary *out)
{
    return read_entries(directory, txn, NULL, out);
}

bool summary_file_has(const char *directory, struct txn *txn, uint64_t first, uint64_t kind)
{
    char path[PATH_MAX];
    struct summary_file_head head;
    bool is_found = false;
    const int file = open(path_of(directory, first, path), O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    const uint32_t count = read_head(file, stamp_of(txn, first), &head) ? head.entry_count : 0;
    for (uint32_t i = 0; i < count && !is_found; i++) {
        is_found = serves(&head.entries[i], kind);
    }
    (void)close(file);
    return is_found;
}

uint64_t summary_file_size(const char *directory, uint64_t first)
{
    char path[PATH_MAX];
    struct stat info;
    return stat(path_of(directory, first, path), &info) == 0 ? (uint64_t)info.st_size : 0;
}

/* ---- Sweeping ---- */

bool summary_file_is_due(const char *directory, struct txn *txn, uint64_t first)
{
    char path[PATH_MAX];
    struct summary_file_head head;
    const uint64_t stamp = stamp_of(txn, first);
    const int file = open(path_of(directory, first, path), O_RDONLY | O_CLOEXEC);
    const bool is_good = file >= 0 && read_head(file, stamp, &head);
    if (file >= 0) {
        (void)close(file);
    }
    if (!is_good) {
        (void)unlink(path);
    }
    return !is_good && stamp != 0;
}

/* The draft has the file's head. The entries keep their checksums, so damage is still found when they are read. */
static bool read_contents(int file, struct summary_draft *draft)
{
    const struct summary_file_head *head = &draft->head;
    size_t size = 0;
    for (uint32_t i = 0; i < head->entry_count; i++) {
        if (head->entries[i].offset != size) {
            return false;
        }
        size += head->entries[i].size;
    }
    const bool is_read =
        buffer_try_reserve(&draft->contents, size) &&
        pread(file, draft->contents.data, size, (off_t)size_of(head)) == (ssize_t)size;
    draft->contents.size = is_read ? size : 0;
    return is_read;
}

void summary_file_shrink(const char *directory, struct txn *txn, uint64_t first, size_t size_max)
{
    char path[PATH_MAX];
    struct summary_draft draft = {0};
    const uint64_t size = summary_file_size(directory, first);
    const int file =
        size > size_max ? open(path_of(directory, first, path), O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) {
        return;
    }
    bool is_good = read_head(file, stamp_of(txn, first), &draft.head);
    if (is_good && draft.head.entry_count > 0) {
        is_good = read_contents(file, &draft) &&
                  !failed(summary_file_write(directory, txn, first, &draft, size_max));
    }
    if (!is_good) {
        (void)unlink(path);
    }
    (void)close(file);
    summary_draft_release(&draft);
}

void summary_files_keep(const char *directory, uint64_t first, uint64_t last)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" SUMMARY_FILE_FOLDER, directory);
    DIR *folder = opendir(path);
    if (folder == NULL) {
        return;
    }
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        const uint64_t number = strtoull(entry->d_name, NULL, 10);
        if (entry->d_name[0] != '.' && (number < first || number > last)) {
            (void)unlinkat(dirfd(folder), entry->d_name, 0);
        }
    }
    (void)closedir(folder);
}
