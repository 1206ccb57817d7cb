/*
 * Records: taking them in once each, giving them new keys, and dropping the settled ones.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <assert.h>

#include "apply.h"
#include "base/array.h"
#include "precondition.h"
#include "rows/archive_row.h"
#include "rows/record_store.h"
#include "rows/retention_row.h"
#include "rows/rows.h"
#include "search/inventory.h"
#include "search/search_index.h"
#include "store/command.h"

static bool record_is_sound(const struct record_put *put)
{
    const struct index_key *keys = put->keys.items;
    if (put->kind == 0 || put->serial.size == 0 || put->id.size == 0 ||
        packed_keys_count(put) > STORE_RECORD_KEYS_MAX - put->keys.count) {
        return false;
    }
    for (size_t i = 0; i < put->keys.count; i++) {
        if (keys[i].kind == 0 || keys[i].value.size == 0) {
            return false;
        }
    }
    return true;
}

/* Records that the store does not have yet. One that stands in the command twice counts twice:
 * close to the limit, that is refused rather than looked into. */
static uint64_t count_new(struct apply *apply, const union list_of_record_put *records)
{
    uint64_t count = 0;
    for (size_t i = 0; i < records->count; i++) {
        count += !record_is_known(apply->txn, &records->items[i]);
    }
    return count;
}

static bool fits_outbox(struct apply *apply, const union list_of_record_put *records)
{
    uint64_t room = outbox_space(apply);
    return records->count <= room || count_new(apply, records) <= room;
}

/* False if the record is known. */
static bool take_in(struct apply *apply, const struct record_put *put, unsigned flags)
{
    struct txn *txn = apply->txn;
    struct export_counters *export = &txn->head->export;
    uint64_t sequence = export->last_sequence + 1;
    if (!record_append(txn, sequence, put, apply->stamp->at_ms, flags)) {
        return false;
    }
    export->last_sequence = sequence;
    export->produced++;
    export->retained++;
    search_index_add(txn, sequence);
    inventory_follow(txn, sequence);
    return true;
}

enum refusal precondition_records_put(struct apply *apply, const struct records_put *put)
{
    const struct record_source *sources = put->sources.items;
    for (size_t i = 0; i < put->sources.count; i++) {
        const struct record_put source = {.kind = sources[i].kind,
                                          .serial = sources[i].serial,
                                          .id = sources[i].id,
                                          .revision = sources[i].revision};
        if (!record_is_known(apply->txn, &source)) {
            return REFUSAL_OVERTAKEN;
        }
    }
    return REFUSAL_NONE;
}

enum refusal apply_records_put(struct apply *apply, const struct records_put *put)
{
    const struct record_put *record = put->records.items;
    for (size_t i = 0; i < put->records.count; i++) {
        if (!record_is_sound(&record[i])) {
            return REFUSAL_FIELD;
        }
    }
    if (!fits_outbox(apply, &put->records)) {
        return REFUSAL_OUTBOX_FULL;
    }
    /* A put that was made at an earlier level stands in the log before this level's index_rekey. */
    struct search_state state = {0};
    (void)search_state_get(apply->txn, &state);
    const unsigned flags = record_key_level_flags(state.level);
    const struct record_put *stored[STORE_RECORDS_MAX];
    for (size_t i = 0; i < put->records.count; i++) {
        if (take_in(apply, &record[i], flags)) {
            stored[apply->value++] = &record[i];
        } else {
            apply->txn->head->export.duplicates++;
        }
    }
    if (put->run.size > 0) {
        import_note_stored(apply, put, stored, apply->value);
    }
    return REFUSAL_NONE;
}

/* Drop the record of this sequence, unless it is a dead letter or gone already. */
static void drop_settled(struct apply *apply, uint64_t sequence)
{
    struct txn *txn = apply->txn;
    struct slice dead;
    uint64_t key;
    if (txn_get(txn, TABLE_DEAD_LETTER, u64_key(sequence, &key), &dead)) {
        if (search_index_has(txn, sequence)) {
            search_letter_keep(txn, sequence);
        }
        return;
    }
    (void)record_delete(txn, sequence);
}

/* Take the sequences up to `last` out of the inventory, and note how new their records are. */
static void note_trimming(struct apply *apply, uint64_t last)
{
    struct txn *txn = apply->txn;
    struct retention_row retention;
    struct inventory inventory;
    retention_row_get(txn, apply->stamp->at_ms, &retention);
    retention.is_noted = true;
    inventory_open(&inventory, txn);
    for (uint64_t sequence = txn->head->export.trimmed + 1; sequence <= last; sequence++) {
        struct record_row row;
        if (record_row_get(txn, sequence, &row)) {
            retention_row_note_deletion(&retention, &row);
            inventory_remove(&inventory, sequence, &row);
        }
        inventory_trim(&inventory, sequence);
    }
    inventory_refresh(&inventory, last + 1);
    inventory_flush(&inventory);
    retention_row_put(txn, &retention);
}

/* The last sequence below this one that one command may trim, whether it is pending or not. */
static uint64_t last_to_trim(struct txn *txn, uint64_t sequence)
{
    const uint64_t bounds[] = {txn->head->export.last_sequence,
                               txn->head->export.trimmed + STORE_TRIM_MAX, archive_row_limit(txn)};
    uint64_t last = sequence == 0 ? 0 : sequence - 1;
    for (size_t i = 0; i < COUNT(bounds); i++) {
        last = bounds[i] < last ? bounds[i] : last;
    }
    return last;
}

enum refusal apply_records_trim(struct apply *apply, const struct records_trim *trim)
{
    struct export_counters *export = &apply->txn->head->export;
    uint64_t last = last_to_trim(apply->txn, trim->sequence);
    if (last > export->mark) {
        last = export->mark;
    }
    if (export->trimmed < last && inventory_is_possible(apply->txn)) {
        note_trimming(apply, last);
    }
    while (export->trimmed < last) {
        uint64_t sequence = ++export->trimmed;
        apply->value++;
        drop_settled(apply, sequence);
        search_index_trim(apply->txn, sequence);
    }
    return REFUSAL_NONE;
}

/* A bundle in flight no longer begins at the mark afterwards, so its export_advance is refused. */
enum refusal apply_pending_trim(struct apply *apply, const struct pending_trim *trim)
{
    struct export_counters *export = &apply->txn->head->export;
    struct export_row row;
    export_row_get(apply->txn, &row);
    const uint64_t last = last_to_trim(apply->txn, trim->sequence);
    if (last > export->mark && outbox_may_lose(apply->txn, &row, trim->for_space)) {
        export->discarded += outbox_move_mark(apply->txn, last);
    }
    return apply_records_trim(apply, &(struct records_trim){trim->sequence});
}

enum refusal apply_index_convert(struct apply *apply, const struct index_convert *convert)
{
    if (convert->steps == 0) {
        return REFUSAL_FIELD;
    }
    uint64_t left = search_index_convert(apply->txn, convert->seed, convert->steps);
    apply->value = left < UINT32_MAX ? (uint32_t)left : UINT32_MAX;
    return REFUSAL_NONE;
}

/* Ascending, within what the command covers, and with keys that fit their records. */
static bool rekeys_are_sound(struct txn *txn, const struct index_rekey *rekey)
{
    const struct record_rekey *records = rekey->records.items;
    uint64_t before = rekey->after;
    for (size_t i = 0; i < rekey->records.count; i++) {
        struct record_row row;
        if (records[i].sequence <= before || records[i].sequence > rekey->through) {
            return false;
        }
        before = records[i].sequence;
        if (!record_row_get(txn, before, &row)) {
            continue;
        }
        const struct record_put put = record_row_as_put(&row, records[i].packed_keys);
        if (packed_keys_count(&put) > STORE_RECORD_KEYS_MAX) {
            return false;
        }
    }
    return true;
}

static void replace_keys(struct txn *txn, const struct record_rekey *rekey, uint64_t level)
{
    struct record_row row;
    if (!record_row_get(txn, rekey->sequence, &row)) {
        return; /* It was trimmed after the leader read it. */
    }
    /* The new runs do not have a retried record under its earlier sequence. */
    const unsigned flags =
        (row.flags & (RECORD_FLAG_DISCARDED | RECORD_FLAG_EXAMINED | RECORD_FLAG_REPLACED)) |
        record_key_level_flags(level);
    bool is_letter =
        rekey->sequence <= txn->head->export.trimmed && search_index_has(txn, rekey->sequence);
    if (is_letter) {
        search_letter_forget(txn, rekey->sequence);
    }
    if (level > STORE_LEVEL_REKEY && rekey->packed_keys.size == 0) {
        record_set_flags(txn, rekey->sequence, flags);
    } else {
        record_set_keys(txn, rekey->sequence, rekey->packed_keys, flags);
    }
    if (is_letter) {
        search_letter_keep(txn, rekey->sequence);
    }
}

enum refusal apply_index_rekey(struct apply *apply, const struct index_rekey *rekey)
{
    struct search_state state;
    if (rekey->level > RECORD_KEY_LEVEL_MAX ||
        (rekey->level != 0 && rekey->level <= STORE_LEVEL_REKEY)) {
        return REFUSAL_FIELD;
    }
    const uint64_t level = rekey->level == 0 ? STORE_LEVEL_REKEY : rekey->level;
    if (!search_rekey_due(apply->txn, level, &state) || rekey->after != state.keyed) {
        return REFUSAL_NONE;
    }
    if (rekey->steps == 0 || rekey->through < rekey->after ||
        rekey->through > state.outdated_last || !rekeys_are_sound(apply->txn, rekey)) {
        return REFUSAL_FIELD;
    }
    for (size_t i = 0; i < rekey->records.count; i++) {
        replace_keys(apply->txn, &rekey->records.items[i], level);
    }
    record_store_settle(apply->txn); /* The index looks records up by their identities. */
    apply->value = search_index_rebuild(apply->txn, &state, rekey->through, rekey->steps);
    return REFUSAL_NONE;
}
