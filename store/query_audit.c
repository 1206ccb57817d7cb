/*
 * Queries on the audit, and on the size of the store.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "apply/audit.h"
#include "base/actor.h"
#include "base/text.h"
#include "query_records.h"
#include "store/store.h"
#include "store_state.h"

static bool has_part(struct slice text, struct slice part)
{
    for (size_t at = 0; at + part.size <= text.size; at++) {
        if (slice_equal_caseless(slice_part(text, at, part.size), part)) {
            return true;
        }
    }
    return false;
}

static bool is_space(char byte)
{
    return byte == ' ';
}

static bool is_by(struct slice actor, struct slice wanted)
{
    wanted = slice_trim(wanted, is_space);
    return wanted.size == 0 || has_part(actor, wanted) || has_part(actor_shown(actor), wanted);
}

static bool passes(const struct audit_filter *filter, const struct audit_view *line)
{
    return line->at_ms >= filter->since_ms &&
           (filter->until_ms == 0 || line->at_ms < filter->until_ms) &&
           is_by(line->actor, filter->actor) &&
           (filter->command.size == 0 || slice_equal(line->command, filter->command));
}

/* The newest line, or the one before `sequence`. */
static bool seek_below(struct scan *scan, uint64_t sequence)
{
    uint64_t key;
    return sequence != 0 && scan_seek(scan, u64_key(sequence, &key)) ? scan_previous(scan)
                                                                     : scan_last(scan);
}

/* True when the table has lines beyond `*last`, which was looked at. */
static bool read_page(struct txn *txn, const struct audit_filter *filter, size_t page,
                      struct codec_list *out, uint64_t *last)
{
    uint64_t key;
    size_t looked = 0;
    struct scan scan;
    scan_open(&scan, txn, TABLE_AUDIT);
    bool more = filter->newest_first ? seek_below(&scan, filter->before_sequence)
                                     : scan_seek(&scan, u64_key(filter->after_sequence + 1, &key));
    while (more && out->count < page && looked < STORE_AUDIT_LOOK_MAX && !failed(txn->status)) {
        struct audit_view line = {0};
        audit_decode(txn, scan.value, &line);
        *last = line.sequence;
        if (passes(filter, &line)) {
            ((struct audit_view *)out->items)[out->count++] = line;
        }
        looked++;
        more = filter->newest_first ? scan_previous(&scan) : scan_next(&scan);
    }
    scan_close(&scan);
    return more;
}

struct status store_audit_find(struct store *store, struct arena *arena,
                               const struct audit_filter *filter, size_t count_max,
                               struct codec_list *out, uint64_t *next)
{
    uint64_t newest = store->head.audit_sequence;
    uint64_t left = filter->newest_first              ? newest
                    : filter->after_sequence < newest ? newest - filter->after_sequence
                                                      : 0;
    size_t page = page_count(count_max);
    uint64_t last = 0;
    struct txn txn;
    reader_begin(&txn, store, arena);
    *next = 0;
    if (left < page) {
        page = (size_t)left;
    }
    if (page_begin(&txn, page, sizeof(struct audit_view), out) && page > 0 &&
        read_page(&txn, filter, page, out, &last)) {
        *next = last;
    }
    return reader_end(&txn, store, true, "audit");
}

struct status store_audit(struct store *store, struct arena *arena, uint64_t after_sequence,
                          size_t count_max, struct codec_list *out)
{
    const struct audit_filter all = {.after_sequence = after_sequence};
    uint64_t next;
    return store_audit_find(store, arena, &all, count_max, out, &next);
}

static void extent_of(const struct head *head, struct audit_extent *out)
{
    *out = (struct audit_extent){
        .line_count = head->audit_sequence - head->audit_trimmed,
        .trimmed = head->audit_trimmed,
    };
    memcpy(out->anchor, head->audit_anchor, sizeof out->anchor);
}

uint64_t store_audit_last(const struct store *store)
{
    return store->head.audit_sequence;
}

void store_audit_extent(const struct store *store, struct audit_extent *out)
{
    extent_of(&store->head, out);
}

struct status store_audit_verify_flushed(struct store *store, struct audit_extent *out)
{
    struct txn txn;
    struct head head;
    long_begin(&txn, store, &head);
    txn_fail(&txn, audit_verify(&txn));
    extent_of(&head, out);
    return long_end(&txn, store);
}

void store_library(char *out, size_t out_size)
{
    (void)snprintf(out, out_size, "%s", mdb_version(NULL, NULL, NULL));
}

void store_size(struct store *store, struct store_size *out)
{
    struct txn txn;
    struct stat file = {0};
    int fd = -1;
    *out = (struct store_size){
        .max = store->map_size_max,
        .map = store->map_size,
        .full = store->writer.map_full,
        .record_count = store->head.export.retained,
    };
    reader_begin(&txn, store, NULL);
    if (!failed(txn.status)) {
        for (int table = 0; table < TABLE_COUNT; table++) {
            out->used += txn_table_size(&txn, (enum table)table).size;
        }
        out->used_by_records =
            txn_table_size(&txn, TABLE_RECORD).size + txn_table_size(&txn, TABLE_IDENTITY).size +
            txn_table_size(&txn, TABLE_BLOCK).size + txn_table_size(&txn, TABLE_SEARCH).size;
        out->used += store->write_buffer.size;
        out->used_by_records += store->write_buffer.size;
        if (mdb_env_get_fd(store->env, &fd) == MDB_SUCCESS && fstat(fd, &file) == 0) {
            out->on_disk = (uint64_t)file.st_size;
        }
    }
    reader_close(&txn, store);
}
