/*
 * Finding the records that expire, and deleting them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "expiry.h"

#include "apply.h"
#include "base/number.h"
#include "base/units.h"
#include "removal.h"
#include "rows/archive_row.h"
#include "rows/record_store.h"
#include "rows/retention_row.h"
#include "rows/rows.h"
#include "store/command.h"

/* Records that one command reads before it begins no further lot, and before it leaves a lot unfinished. */
#define READS_OF_STEP 2000U
#define READS_MAX 16384U

/* Records with one serial and id are of one message if their times are this close. */
#define CLOSE_MS DAY_MS

/* Or if the one that was stored later began earlier, by at most this: the leader gives each part the earliest
 * time that it knows, whereas an id that is used again comes with a later time. */
#define EARLIER_MS_MAX (90 * DAY_MS)

struct expiry {
    struct txn *txn;
    uint64_t now_ms;
    struct retention_row row;
    struct removal removal;

    /* Records go if they are before the time of their class, and at or below the sequence. */
    uint64_t before_ms[RETENTION_CLASS_COUNT];
    uint64_t sequence_max;
    uint64_t count_max;
    /* Only lots that are due before this are looked at; a message that must stay makes its lot due at the other. */
    uint64_t due_before_ms;
    uint64_t again_ms;

    uint64_t reads;
    uint64_t count;
};

/* ---- One message ---- */

struct revision {
    uint64_t sequence;
    uint64_t observed_at_ms;
    bool may_go;
};

/* A record that seemed to be of the future may have been stored by a leader whose clock was behind.
 * So it also stays while its own time lies within the days that are kept. */
static bool is_too_old(const struct expiry *expiry, const struct record_row *row)
{
    const uint64_t before_ms = expiry->before_ms[record_retention_class(row)];
    return record_retention_time(row) < before_ms &&
           (row->observed_at_ms < before_ms ||
            row->observed_at_ms > expiry->now_ms + RECORD_AHEAD_MS_MAX);
}

static struct revision read_revision(struct expiry *expiry, uint64_t sequence)
{
    struct revision revision = {.sequence = sequence};
    struct record_row row;
    struct slice letter;
    uint64_t key;
    expiry->reads++;
    if (record_row_get(expiry->txn, sequence, &row)) {
        revision.observed_at_ms = row.observed_at_ms;
        revision.may_go =
            sequence <= expiry->sequence_max && sequence <= expiry->txn->head->export.counted &&
            is_too_old(expiry, &row) &&
            !txn_get(expiry->txn, TABLE_DEAD_LETTER, u64_key(sequence, &key), &letter);
    }
    return revision;
}

/* The store cannot read bodies. If in doubt this says yes, which only keeps a record longer. */
static bool are_one_message(struct revision one, struct revision other)
{
    const struct revision first = one.sequence < other.sequence ? one : other;
    const struct revision second = one.sequence < other.sequence ? other : one;
    return second.observed_at_ms >= first.observed_at_ms
               ? second.observed_at_ms - first.observed_at_ms <= CLOSE_MS
               : first.observed_at_ms - second.observed_at_ms <= EARLIER_MS_MAX;
}

/* Leave in `sequences` the revisions of this record's message. Returns how many; 0 if one of them must stay. */
static size_t find_message(struct expiry *expiry, uint64_t sequence, const struct record_row *row,
                           uint64_t sequences[RECORD_REVISIONS_MAX])
{
    const size_t total = record_revisions(expiry->txn, row, UINT64_MAX, sequences);
    struct revision before = {0};
    size_t count = 0;
    bool has_record = false;
    bool may_go = true;
    for (size_t i = 0; i < total; i++) {
        const struct revision revision = read_revision(expiry, sequences[i]);
        const bool begins_another = i > 0 && !are_one_message(before, revision);
        if (begins_another && has_record) {
            break;
        }
        if (begins_another) {
            count = 0;
            may_go = true;
        }
        sequences[count++] = revision.sequence;
        has_record = has_record || revision.sequence == sequence;
        may_go = may_go && revision.may_go;
        before = revision;
    }
    expiry->reads -= total > 0;
    return has_record && may_go ? count : 0;
}

static void delete_record(struct expiry *expiry, uint64_t sequence)
{
    struct record_row row;
    if (record_row_get(expiry->txn, sequence, &row)) {
        retention_row_note_deletion(&expiry->row, &row);
        removal_take(&expiry->removal, sequence, &row);
        expiry->count++;
    }
}

/* False if the message stays. */
static bool delete_message(struct expiry *expiry, uint64_t sequence, const struct record_row *row)
{
    uint64_t sequences[RECORD_REVISIONS_MAX];
    const size_t count = find_message(expiry, sequence, row, sequences);
    for (size_t i = 0; i < count; i++) {
        delete_record(expiry, sequences[i]);
    }
    return count > 0;
}

/* ---- One lot ---- */

/* Returns when the record makes its lot due; UINT64_MAX if it is gone. */
static uint64_t examine_record(struct expiry *expiry, enum retention_class retention_class,
                               uint64_t sequence)
{
    struct record_row row;
    expiry->reads++;
    if (!record_row_get(expiry->txn, sequence, &row)) {
        return UINT64_MAX;
    }
    const uint64_t time_ms = record_retention_time(&row);
    if (time_ms >= expiry->before_ms[retention_class] || sequence > expiry->sequence_max ||
        expiry->count >= expiry->count_max) {
        return time_ms;
    }
    if (expiry->reads > READS_MAX) {
        return expiry->count > 0 ? time_ms : expiry->again_ms;
    }
    return delete_message(expiry, sequence, &row) ? UINT64_MAX : expiry->again_ms;
}

static void examine_lot(struct expiry *expiry, enum retention_class retention_class,
                        uint64_t number)
{
    struct inventory *inventory = &expiry->removal.inventory;
    uint64_t due_ms = UINT64_MAX;
    inventory_load(inventory, number);
    const struct lot lot = inventory->lot;
    for (size_t word = 0; word < LOT_WORDS; word++) {
        uint64_t bits = lot_word(&lot, retention_class, word);
        while (bits != 0 && !failed(expiry->txn->status)) {
            const uint64_t sequence = number * LOT_SIZE + word * 64 + bit_take(&bits) + 1;
            due_ms = number_min(due_ms, examine_record(expiry, retention_class, sequence));
        }
    }
    inventory_load(inventory, number);
    inventory->lot.due_ms[retention_class] = due_ms;
    inventory_flush(inventory);
}

static void examine_class(struct expiry *expiry, enum retention_class retention_class)
{
    struct lot_due at = {0};
    const uint64_t reads_max = expiry->reads + READS_OF_STEP;
    while (expiry->reads < reads_max && expiry->count < expiry->count_max &&
           !failed(expiry->txn->status) &&
           inventory_next_due(expiry->txn, retention_class, expiry->sequence_max, &at) &&
           at.due_ms < expiry->due_before_ms) {
        examine_lot(expiry, retention_class, at.number++);
    }
}

/* ---- The command ---- */

static uint64_t highest_to_delete(struct txn *txn, const struct records_expire *expire)
{
    const struct export_counters *export = &txn->head->export;
    struct export_row row;
    export_row_get(txn, &row);
    const bool takes_pending = (expire->count == 0 || expire->with_pending) &&
                               outbox_may_lose(txn, &row, expire->for_space);
    return number_min(takes_pending ? export->last_sequence : export->mark, archive_row_limit(txn));
}

static void begin(struct expiry *expiry, const struct records_expire *expire)
{
    retention_row_get(expiry->txn, expiry->now_ms, &expiry->row);
    retention_row_note_clock(&expiry->row, expiry->now_ms);
    expiry->sequence_max = highest_to_delete(expiry->txn, expire);
    expiry->count_max = expire->count == 0 ? UINT64_MAX : expire->count;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        const uint64_t cutoff_ms =
            retention_row_cutoff(&expiry->row, (enum retention_class)i, expiry->now_ms);
        const uint64_t any_ms = i >= expire->retention_class ? UINT64_MAX : 0;
        expiry->before_ms[i] = expire->count == 0 ? cutoff_ms : any_ms;
    }
    removal_begin(&expiry->removal, expiry->txn, expiry->now_ms);
}

static void examine(struct expiry *expiry, const struct records_expire *expire)
{
    if (expire->count > 0) {
        expiry->due_before_ms = expiry->now_ms + RECORD_AHEAD_MS_MAX + 1;
        expiry->again_ms = expiry->due_before_ms + HOUR_MS;
        examine_class(expiry, (enum retention_class)expire->retention_class);
        return;
    }
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        expiry->due_before_ms = expiry->again_ms = expiry->before_ms[i];
        examine_class(expiry, (enum retention_class)i);
    }
}

uint64_t expiry_run(struct txn *txn, uint64_t now_ms, const struct records_expire *expire)
{
    struct expiry expiry = {.txn = txn, .now_ms = now_ms};
    if (!inventory_is_possible(txn)) {
        return 0;
    }
    begin(&expiry, expire);
    inventory_extend(&expiry.removal.inventory, REMOVAL_COUNTED_MAX);
    inventory_flush(&expiry.removal.inventory);
    examine(&expiry, expire);
    removal_end(&expiry.removal);
    expiry.row.is_noted = true;
    retention_row_put(txn, &expiry.row);
    return expiry.count;
}
