/*
 * The export: the mark moves over what the cloud settled, what it refused becomes a dead letter,
 * and dead letters are sent again or given up. Pending records can be given up, too. After each command
 * produced = delivered + pending + dead-lettered + discarded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <assert.h>

#include "apply.h"
#include "rows/record_row.h"
#include "rows/rows.h"
#include "search/search_block.h"
#include "search/search_index.h"

/* Ascending, and within what the answer covers. */
static bool rejects_are_sound(const struct export_advance *advance)
{
    const struct export_reject *reject = advance->rejects.items;
    uint64_t before = advance->from;
    for (size_t i = 0; i < advance->rejects.count; i++) {
        if (reject[i].sequence <= before || reject[i].sequence > advance->to) {
            return false;
        }
        before = reject[i].sequence;
    }
    return true;
}

static const struct codec_field export_reject_fields[] = {
    CODEC_FIELD(struct export_reject, 1, sequence, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct export_reject, 2, reason, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
};
static const struct codec export_reject_codec =
    CODEC(struct export_reject, "export_reject", export_reject_fields);

static const struct codec_field export_advance_fields[] = {
    CODEC_FIELD(struct export_advance, 1, from, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct export_advance, 2, to, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct export_advance, 3, rejects, CODEC_LIST, STORE_REJECTS_MAX,
                          &export_reject_codec),
};
COMMAND_CODEC(export_advance);

enum refusal apply_export_advance(struct apply *apply, const struct export_advance *advance)
{
    struct export_counters *export = &apply->txn->head->export;
    if (advance->from != export->mark) {
        return REFUSAL_MARK_MOVED;
    }
    if (advance->to <= advance->from || advance->to > export->last_sequence ||
        !rejects_are_sound(advance)) {
        return REFUSAL_FIELD;
    }
    const struct export_reject *reject = advance->rejects.items;
    for (size_t i = 0; i < advance->rejects.count; i++) {
        const struct dead_letter_row row = {
            .reason = reject[i].reason,
            .at_ms = apply->stamp->at_ms,
        };
        uint64_t key;
        row_put(apply->txn, TABLE_DEAD_LETTER, u64_key(reject[i].sequence, &key),
                &dead_letter_row_codec, &row);
    }
    export->mark = advance->to;
    export->dead_lettered += advance->rejects.count;
    export->delivered += advance->to - advance->from - advance->rejects.count;
    export->delivered_at_ms = apply->stamp->at_ms;
    return REFUSAL_NONE;
}

static const struct codec_field export_pause_fields[] = {
    CODEC_OPTIONAL(struct export_pause, 1, paused, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct export_pause, 2, reason, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
};
COMMAND_CODEC(export_pause);

enum refusal apply_export_pause(struct apply *apply, const struct export_pause *pause)
{
    struct export_row row;
    export_row_get(apply->txn, &row);
    row.paused = pause->paused;
    row.pause_reason = pause->paused ? pause->reason : (struct slice){0};
    export_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

static const struct codec_field export_consent_fields[] = {
    CODEC_FIELD(struct export_consent, 1, consent, CODEC_U64, CONSENT_REFUSED),
};
COMMAND_CODEC(export_consent);

enum refusal apply_export_consent(struct apply *apply, const struct export_consent *consent)
{
    struct export_row row;
    if (consent->consent == CONSENT_UNSAID) {
        return REFUSAL_FIELD;
    }
    export_row_get(apply->txn, &row);
    row.consent = consent->consent;
    export_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

static const struct codec_field export_omit_fields[] = {
    CODEC_FIELD(struct export_omit, 1, omitted, CODEC_U64, EXPORT_OMITTED_MAX),
};
COMMAND_CODEC(export_omit);

enum refusal apply_export_omit(struct apply *apply, const struct export_omit *omit)
{
    struct export_row row;
    export_row_get(apply->txn, &row);
    row.omitted = omit->omitted;
    export_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

static const struct codec_field cloud_pause_fields[] = {
    CODEC_OPTIONAL(struct cloud_pause, 1, until_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct cloud_pause, 2, reason, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
};
COMMAND_CODEC(cloud_pause);

enum refusal apply_cloud_pause(struct apply *apply, const struct cloud_pause *pause)
{
    struct export_row row;
    export_row_get(apply->txn, &row);
    row.cloud_pause_until_ms = pause->until_ms;
    row.cloud_pause_reason = pause->reason;
    export_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

static const struct codec_field cloud_calls_fields[] = {
    CODEC_FIELD(struct cloud_calls, 1, count, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct cloud_calls, 2, limit, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(cloud_calls);

/* What is older than an hour is forgotten; so the row stays small. */
enum refusal apply_cloud_calls(struct apply *apply, const struct cloud_calls *calls)
{
    struct calls_row row;
    struct calls_minute now = {.minute = apply->stamp->at_ms / CALLS_MINUTE_MS,
                               .count = calls->count};
    if (calls->count == 0) {
        return REFUSAL_FIELD;
    }
    calls_row_get(apply->txn, &row);
    const struct calls_minute *old = row.counts.items;
    struct calls_minute *kept = arena_alloc(apply->txn->arena, row.counts.count + 1, sizeof *kept);
    size_t count = 0;
    if (kept == NULL) {
        txn_fail(apply->txn, fail(STATUS_NO_MEMORY, "count calls"));
        return REFUSAL_NONE;
    }
    for (size_t i = 0; i < row.counts.count; i++) {
        if (old[i].minute == now.minute) {
            now.count += old[i].count;
        } else if (calls_minute_counts(old[i].minute, now.minute)) {
            kept[count++] = old[i];
        }
    }
    kept[count++] = now;
    row.counts = (struct codec_list){.items = kept, .count = count};
    row.limit = calls->limit != 0 ? calls->limit : row.limit;
    calls_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

/* Copy a record that must exist to the scratch buffer. False if the transaction has failed. */
static bool take_record(struct txn *txn, uint64_t sequence, struct record_row *out)
{
    struct slice record;
    uint64_t key;
    if (!txn_get(txn, TABLE_RECORD, u64_key(sequence, &key), &record)) {
        txn_fail(txn, fail(STATUS_CORRUPT, "record %llu is missing", (unsigned long long)sequence));
        return false;
    }
    buffer_clear(&txn->scratch);
    if (!buffer_append(&txn->scratch, record.data, record.size)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "copy a record"));
        return false;
    }
    if (!record_row_parse(buffer_slice(&txn->scratch), out)) {
        txn_fail(txn,
                 fail(STATUS_CORRUPT, "record %llu does not parse", (unsigned long long)sequence));
        return false;
    }
    return true;
}

/* Store what take_record() copied. */
static void put_back_discarded(struct txn *txn, uint64_t sequence, const struct record_row *row)
{
    uint64_t key;
    record_row_flag(&txn->scratch, row->flags | RECORD_FLAG_DISCARDED);
    txn_put(txn, TABLE_RECORD, u64_key(sequence, &key), buffer_slice(&txn->scratch));
}

static const struct codec_field pending_discard_fields[] = {
    CODEC_FIELD(struct pending_discard, 1, up_to, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(pending_discard);

/* A bundle in flight no longer begins at the mark afterwards, so its export_advance is refused. */
enum refusal apply_pending_discard(struct apply *apply, const struct pending_discard *discard)
{
    struct txn *txn = apply->txn;
    struct export_counters *export = &txn->head->export;
    uint64_t last = discard->up_to < export->last_sequence ? discard->up_to : export->last_sequence;
    struct record_row row;
    size_t size = 0;
    while (export->mark < last && apply->value < STORE_DISCARD_MAX &&
           size < STORE_DISCARD_SIZE_MAX && take_record(txn, export->mark + 1, &row)) {
        size += txn->scratch.size;
        put_back_discarded(txn, ++export->mark, &row);
        export->discarded++;
        apply->value++;
    }
    return REFUSAL_NONE;
}

/* As take_record(); false also if there is no such dead letter. */
static bool take_dead_letter(struct apply *apply, uint64_t sequence, struct record_row *out)
{
    struct slice found;
    uint64_t key;
    return txn_get(apply->txn, TABLE_DEAD_LETTER, u64_key(sequence, &key), &found) &&
           take_record(apply->txn, sequence, out);
}

/* The search index lets go of a dead letter's place, where its record is no more. `row` does not lie in the
 * map. */
static void release_letter(struct apply *apply, uint64_t sequence, const struct record_row *row)
{
    uint64_t trimmed = apply->txn->head->export.trimmed;
    if (sequence <= trimmed) {
        search_letter_release(apply->txn, sequence, row);
    }
    if (search_block_first(search_block_of(sequence) + 1) - 1 <= trimmed) {
        search_block_release(apply->txn, sequence);
    }
}

/* What the record bears at its new place. */
static unsigned moved_flags(struct apply *apply, uint64_t sequence, unsigned flags)
{
    if (!search_index_has(apply->txn, sequence)) {
        return flags;
    }
    return (flags & RECORD_FLAG_KEYED) |
           (sequence > apply->txn->head->export.trimmed ? RECORD_FLAG_MOVED : 0);
}

static const struct codec_field dead_letter_retry_fields[] = {
    CODEC_FIELD(struct dead_letter_retry, 1, sequence, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(dead_letter_retry);

enum refusal apply_dead_letter_retry(struct apply *apply, const struct dead_letter_retry *retry)
{
    struct txn *txn = apply->txn;
    struct export_counters *export = &txn->head->export;
    struct record_row row;
    if (!take_dead_letter(apply, retry->sequence, &row)) {
        return REFUSAL_DEAD_LETTER_UNKNOWN;
    }
    /* RECORD_FLAG_MOVED could be true of the old runs and false of the new ones. */
    if (search_rekey_phase(txn) == REKEY_UNDER_WAY) {
        return REFUSAL_REINDEXING;
    }
    if (outbox_space(apply) == 0) {
        return REFUSAL_OUTBOX_FULL;
    }
    uint8_t identity_storage[RECORD_IDENTITY_SIZE_MAX];
    struct slice identity =
        record_identity(row.kind, row.serial, row.id, row.revision, identity_storage);
    uint64_t sequence = ++export->last_sequence;
    uint64_t key;
    record_row_flag(&txn->scratch, moved_flags(apply, retry->sequence, row.flags));
    txn_append(txn, TABLE_RECORD, u64_key(sequence, &key), buffer_slice(&txn->scratch));
    txn_put(txn, TABLE_IDENTITY, identity, u64_key(sequence, &key));
    txn_delete(txn, TABLE_RECORD, u64_key(retry->sequence, &key));
    txn_delete(txn, TABLE_DEAD_LETTER, u64_key(retry->sequence, &key));
    export->dead_lettered--;
    release_letter(apply, retry->sequence, &row);
    search_index_add(txn, sequence);
    return REFUSAL_NONE;
}

static const struct codec_field dead_letter_discard_fields[] = {
    CODEC_FIELD(struct dead_letter_discard, 1, sequence, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(dead_letter_discard);

enum refusal apply_dead_letter_discard(struct apply *apply,
                                       const struct dead_letter_discard *discard)
{
    struct txn *txn = apply->txn;
    struct export_counters *export = &txn->head->export;
    struct record_row row;
    uint64_t key;
    if (!take_dead_letter(apply, discard->sequence, &row)) {
        return REFUSAL_DEAD_LETTER_UNKNOWN;
    }
    txn_delete(txn, TABLE_DEAD_LETTER, u64_key(discard->sequence, &key));
    export->dead_lettered--;
    export->discarded++;
    if (discard->sequence > export->trimmed) {
        put_back_discarded(txn, discard->sequence, &row);
        return REFUSAL_NONE;
    }
    uint8_t identity_storage[RECORD_IDENTITY_SIZE_MAX];
    struct slice identity =
        record_identity(row.kind, row.serial, row.id, row.revision, identity_storage);
    txn_delete(txn, TABLE_IDENTITY, identity);
    txn_delete(txn, TABLE_RECORD, u64_key(discard->sequence, &key));
    export->retained--;
    release_letter(apply, discard->sequence, &row);
    return REFUSAL_NONE;
}
