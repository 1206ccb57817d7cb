/*
 * Summaries on disk, so that the first answer after a start need not read records. Each settled segment has one
 * file in the folder `summaries`. As far as there is room, it has the summaries of every kind of key for a few sets,
 * the columns (value_column.h) from which any other set is summarised, and the records' numbers (selection_sum.c).
 *
 * The files are a cache of this node: nothing syncs them, and no answer depends on them. Each has a stamp of the
 * state that it was made from. One with another stamp or a wrong checksum is not used, and the next sweep removes it.
 * The stamp changes when a record of the segment is deleted.
 *
 * All functions run inside a read of what was flushed, on a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SUMMARY_FILE_H
#define STORE_SUMMARY_FILE_H

#include "db/txn.h"
#include "summary_cache.h"

#define SUMMARY_FILE_FOLDER "summaries"
#define SUMMARY_FILE_COVERS_MAX 8U
#define SUMMARY_FILE_ENTRIES_MAX 400U

struct summary_file_entry {
    /* A bit for each kind of key that it serves; several only for a section of columns. */
    uint64_t kinds;
    /* 0, SUMMARY_KIND_COLUMN or SUMMARY_KIND_ABRIDGED. */
    uint16_t form;
    uint16_t cover;
    /* Of its content, which is compressed. */
    uint32_t offset;
    uint32_t size;
    uint32_t checksum;
};

/* As it stands at the file's beginning, in this machine's order of bytes. The covers that are used follow.
 * A file without entries ends before them; it only shows that the segment is not due. */
struct summary_file_head {
    /* Of all that follows, up to the contents. */
    uint64_t checksum;
    uint64_t stamp;
    uint32_t cover_count;
    uint32_t entry_count;
    struct summary_file_entry entries[SUMMARY_FILE_ENTRIES_MAX];
    uint64_t covers[SUMMARY_FILE_COVERS_MAX][SEGMENT_WORDS];
};

/* A file that is being made. Begins as zero; see summary_draft_release(). */
struct summary_draft {
    struct summary_file_head head;
    struct buffer contents;
    struct ZSTD_CCtx_s *compressor;
};

void summary_draft_release(struct summary_draft *draft);

/* False if there is no room or no memory for it. */
bool summary_draft_add(struct summary_draft *draft, const struct summary *summary);

/* The same for a section of the columns of these kinds. If `abridged` is not empty and saves a quarter of the
 * bytes, it is taken instead. */
bool summary_draft_add_section(struct summary_draft *draft, uint64_t kinds,
                               const struct summary *section, struct slice abridged);

/* `directory` is the store's. Entries are left out until the file has at most `size_max` bytes, or none is left: the
 * largest columns, then the largest summaries, and last that of revisions. Nothing is written for a segment that is
 * not settled. Fails as fail_errno() says. */
MUST_USE struct status summary_file_write(const char *directory, struct txn *txn, uint64_t first,
                                          struct summary_draft *draft, size_t size_max);

/* Write a file that is too large again, in the same way. If that fails, the file is removed. */
void summary_file_shrink(const char *directory, struct txn *txn, uint64_t first, size_t size_max);

/* Unless the cache has a summary of this segment and kind, put those of the file into it. */
void summary_file_load(const char *directory, struct summary_cache *cache, struct txn *txn,
                       uint64_t first, uint64_t kind);

/* Read the column with the segment and kind of `out`. False if there is none. */
bool summary_file_read(const char *directory, struct txn *txn, struct summary *out);

/* Whether the segment's file has an entry of this kind. */
bool summary_file_has(const char *directory, struct txn *txn, uint64_t first, uint64_t kind);

/* 0 if the segment has no file. */
uint64_t summary_file_size(const char *directory, uint64_t first);

/* True if the segment is settled and has no good file. Any other file of it is removed. */
bool summary_file_is_due(const char *directory, struct txn *txn, uint64_t first);

/* Remove all files but those of the segments from `first` to `last`. Needs no transaction. */
void summary_files_keep(const char *directory, uint64_t first, uint64_t last);

#endif
