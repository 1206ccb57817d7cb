/*
 * Giving a scanner's findings to the split and rewritten copies of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copy_scans.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/number.h"
#include "base/text.h"
#include "message_inherit.h"
#include "message_merge.h"
#include "message_story.h"
#include "message_successors.h"
#include "protocol/delivery.h"
#include "protocol/record_danger.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "protocol/record_verdict.h"
#include "store/find_applied.h"

/* A step ends after the original with which it has read so many bytes. */
#define STEP_SIZE ((size_t)512 << 10U)

/* Bytes that are read for one original and its copies; further copies are left out. */
#define FAMILY_SIZE_MAX ((size_t)4 << 20U)

struct original {
    struct slice serial;
    uint64_t mid;
};

/* The stored parts with one serial and MID, from the highest revision down. */
struct revisions {
    struct message_record *items;
    size_t count;
};

static void add_waiting(struct copy_scans *scans, struct slice serial, uint64_t mid)
{
    const struct original original = {serial, mid};
    if (mid != 0) {
        buffer_append(&scans->waiting, &original, sizeof original);
    }
}

void copy_scans_note(struct copy_scans *scans, const struct record_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        const struct message_record *merged = batch->found[i].merged;
        const struct slice serial = batch->records[i].serial;
        if (merged != NULL) {
            add_waiting(scans, serial, message_first_copy(merged) != 0 ? merged->mid : 0);
            add_waiting(scans, serial, message_original(merged));
        }
    }
}

/* ---- One original ---- */

/* `memory` holds the list, and the reader's arena what it points to. */
static struct status read_revisions(struct revision_reader *reader, struct original named,
                                    struct buffer *memory, struct revisions *out)
{
    struct message_record part = {.serial = named.serial, .mid = named.mid};
    struct revision_walk walk;
    revision_walk_init(&walk, reader, &part, MESSAGE_PARTS_MAX);
    struct status status = revision_walk_next(&walk, &part);
    while (!failed(status)) {
        part.serial = named.serial;
        buffer_append(memory, &part, sizeof part);
        status = revision_walk_next(&walk, &part);
    }
    *out = (struct revisions){(void *)memory->data, memory->size / sizeof part};
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

/* Not the note that says of a scan that it was passed on. */
static bool is_scan_of(const struct message_record *part, const struct message_record *original)
{
    return part->supplement && part->passed_on.count == 0 &&
           part->start_ms + message_scan_reach_ms(part) >= original->start_ms &&
           part->start_ms <= original->last_ms + message_scan_reach_ms(part);
}

static void add_unless_stored(struct copy_scans *scans, const struct revisions *stored,
                              const struct message_record *part)
{
    for (size_t i = 0; i < stored->count; i++) {
        if (stored->items[i].revision == part->revision) {
            return;
        }
    }
    if (!failed(message_record_check(part))) {
        buffer_append(&scans->parts, part, sizeof *part);
    }
}

/* An original that has copies, with the revisions of its MID. */
struct family {
    const struct message_record *original;
    struct revisions revisions;
    /* For each of the revisions, whether it is a scan that a copy has or gets. */
    bool is_passed[MESSAGE_PARTS_MAX];
};

/* The copy gets each scan at its own start, under the scan's revision. */
static void give_scans(struct copy_scans *scans, struct family *family,
                       const struct message_record *copy, const struct revisions *stored)
{
    add_waiting(scans, copy->serial, copy->mid);
    for (size_t i = 0; i < family->revisions.count; i++) {
        const struct message_record *scan = &family->revisions.items[i];
        if (is_scan_of(scan, family->original) &&
            scan->start_ms <= copy->start_ms + message_scan_reach_ms(scan)) {
            const struct message_record part = {
                .serial = copy->serial,
                .mid = copy->mid,
                .revision = scan->revision,
                .start_ms = copy->start_ms,
                .last_ms = copy->start_ms,
                .disposition = slice_of(message_disposition_name(MESSAGE_PENDING)),
                .supplement = true,
                .cut = scan->cut,
                .verdicts = scan->verdicts,
                .attachments = scan->attachments,
                .names_raw = scan->names_raw,
                .observables = scan->observables,
            };
            family->is_passed[i] = true;
            add_unless_stored(scans, stored, &part);
        }
    }
}

static struct status examine_copy(struct copy_scans *scans, struct revision_reader *reader,
                                  struct family *family, uint64_t mid)
{
    struct buffer memory = {0};
    struct revisions stored;
    struct status status =
        read_revisions(reader, (struct original){family->original->serial, mid}, &memory, &stored);
    for (size_t i = 0; !failed(status) && i < stored.count; i++) {
        if (message_is_copy_of(&stored.items[i], family->original)) {
            give_scans(scans, family, &stored.items[i], &stored);
            break;
        }
    }
    buffer_release(&memory);
    return status;
}

/* Reports count an original for a finding that its copies lack, so it must say that they have this one. */
static void note_passed(struct copy_scans *scans, const struct family *family,
                        const struct message_record *scan)
{
    struct message_record passed;
    message_pass_on(scan, scan, &scans->arena, &passed);
    const struct slice *findings = passed.passed_on.items;
    bool is_new = false;
    for (size_t i = 0; i < passed.passed_on.count; i++) {
        is_new = is_new || !record_has_passed_on(family->original, findings[i]);
    }
    struct message_record note = *scan;
    note.passed_on = passed.passed_on;
    note.revision--;
    if (is_new) {
        add_unless_stored(scans, &family->revisions, &note);
    }
}

static struct status examine_family(struct copy_scans *scans, struct revision_reader *reader,
                                    struct family *family)
{
    const struct message_relation *relations = family->original->relations.items;
    const struct revisions *revisions = &family->revisions;
    struct status status = OK;
    bool has_scan = false;
    for (size_t i = 0; i < revisions->count; i++) {
        has_scan = has_scan || is_scan_of(&revisions->items[i], family->original);
    }
    for (size_t i = 0; has_scan && !failed(status) && i < family->original->relations.count; i++) {
        if (message_relation_is_to_copy(&relations[i])) {
            status = examine_copy(scans, reader, family, relations[i].mid);
        }
    }
    for (size_t i = 0; !failed(status) && i < revisions->count; i++) {
        if (family->is_passed[i]) {
            note_passed(scans, family, &revisions->items[i]);
        }
    }
    return status;
}

/* ---- Malware that only some copies of a split were scanned for ---- */

struct message_record copy_scans_malware(const struct message_record *message, struct arena *arena)
{
    struct message_record scan = {.attachments = message->attachments,
                                  .names_raw = message->names_raw};
    scan.verdicts.items = arena_alloc(arena, message->verdicts.count, sizeof(struct slice));
    for (size_t i = 0; i < message->verdicts.count; i++) {
        struct slice verdict = message->verdicts.items[i];
        const struct message_record alone = {.verdicts = {{&verdict, 1}}};
        /* A repair helps only the copy that was repaired. */
        if (record_is_repaired(&alone)) {
            const struct slice names = slice_after_first(slice_after_first(verdict, ' '), ' ');
            struct buffer text = {0};
            buffer_print(&text, "antivirus positive %.*s", SLICE_ARG(names));
            verdict = arena_copy(arena, slice_strip(buffer_slice(&text), "", " "));
            buffer_release(&text);
        }
        if (record_finding(message, i) != NULL && malware_finding_of(&alone) != NULL &&
            !slices_have(scan.verdicts.items, scan.verdicts.count, verdict)) {
            scan.verdicts.items[scan.verdicts.count++] = verdict;
        }
    }
    scan.observables.items =
        arena_alloc(arena, message->observables.count, sizeof(struct record_observable));
    for (size_t i = 0; i < message->observables.count; i++) {
        if (slice_is(message->observables.items[i].type, "sha256")) {
            scan.observables.items[scan.observables.count++] = message->observables.items[i];
        }
    }
    return scan;
}

/* The scan that tells most among the messages of a split, and how much the least tells. */
struct sharing {
    struct message_record best;
    size_t best_rank;
    size_t lowest_rank;
    bool is_of_sweep;
};

/* Hashes count, because a withdrawal of the verdict finds only the messages that have them. */
static struct status add_member(struct revision_reader *reader,
                                const struct message_record *original, uint64_t mid,
                                struct sharing *sharing)
{
    char id[RECORD_ID_SIZE];
    const struct story_query query = {
        .kind = RECORD_MESSAGE,
        .serial = original->serial,
        .id = slice_of(message_record_id(&(struct message_record){.mid = mid}, id))};
    struct codec_list list;
    const struct status status =
        message_stories_applied(reader->store, reader->arena, &query, &reader->read_size, &list);
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        const struct message_record *whole = &((struct message_story *)list.items)[i].whole;
        if (mid == original->mid
                ? whole->start_ms > original->last_ms || whole->last_ms < original->start_ms
                : !message_is_copy_of(whole, original)) {
            continue;
        }
        const struct message_record scan = copy_scans_malware(whole, reader->arena);
        const bool has_malware = scan.verdicts.count > 0;
        const bool is_swept = sharing->is_of_sweep && scan.observables.count > 0;
        const size_t rank = has_malware || is_swept ? 1 + scan.observables.count : 0;
        if (has_malware && rank > sharing->best_rank) {
            sharing->best = scan;
            sharing->best_rank = rank;
        }
        sharing->lowest_rank = number_min(sharing->lowest_rank, rank);
    }
    return status;
}

/* If a message of the split lacks the malware of another, that becomes a scan of the original, and so reaches all. */
static struct status share_malware(struct copy_scans *scans, struct revision_reader *reader,
                                   const struct message_record *original,
                                   const struct revisions *stored)
{
    struct sharing sharing = {.lowest_rank = SIZE_MAX, .is_of_sweep = scans->is_of_sweep};
    struct status status = OK;
    for (size_t i = 0; !failed(status) && i < original->relations.count; i++) {
        const struct message_relation *relation = &original->relations.items[i];
        if (slice_is(relation->relation, RELATION_KIND_SPLIT_INTO) &&
            !revision_reader_is_spent(reader)) {
            status = add_member(reader, original, relation->mid, &sharing);
        }
    }
    /* The original matters if it has kept recipients, or may have siblings of its own. */
    if (!failed(status) && sharing.lowest_rank != SIZE_MAX &&
        (!record_is_replaced(original) || message_original(original) != 0)) {
        status = add_member(reader, original, original->mid, &sharing);
    }
    if (failed(status) || sharing.lowest_rank >= sharing.best_rank) {
        return status;
    }
    struct message_record *scan = &sharing.best;
    scan->serial = original->serial;
    scan->mid = original->mid;
    /* The revision below each scan is for note_passed(). */
    scan->revision = original->start_ms - 2 * sharing.best_rank;
    scan->start_ms = scan->last_ms = original->start_ms;
    scan->disposition = slice_of(message_disposition_name(MESSAGE_PENDING));
    scan->supplement = true;
    const size_t size = scans->parts.size;
    add_unless_stored(scans, stored, scan);
    if (scans->parts.size == size) {
        return OK;
    }
    add_waiting(scans, original->serial, message_original(original));
    return examine_family(scans, reader,
                          &(struct family){.original = original, .revisions = {scan, 1}});
}

/* If not, each release of a spam is spared a search for all earlier ones. */
static bool may_have_scan(const struct message_record *original, const struct revisions *revisions)
{
    bool may = message_count_relations(original, RELATION_KIND_SPLIT_INTO) > 0;
    for (size_t i = 0; !may && i < revisions->count; i++) {
        may = is_scan_of(&revisions->items[i], original);
    }
    return may;
}

/* Each use of the MID is examined at its highest revision, which includes the others. */
static struct status examine_original(struct copy_scans *scans, struct revision_reader *reader,
                                      struct original named)
{
    struct buffer memory = {0};
    struct revisions revisions;
    uint64_t later_start_ms = UINT64_MAX;
    struct status status = read_revisions(reader, named, &memory, &revisions);
    for (size_t i = 0; !failed(status) && i < revisions.count; i++) {
        const struct message_record *part = &revisions.items[i];
        if (part->supplement || part->start_ms >= later_start_ms) {
            continue;
        }
        later_start_ms = part->start_ms;
        if (!may_have_scan(part, &revisions)) {
            continue;
        }
        struct successor_search search = {reader->store, store_find_applied,
                                          .wants_only_copies = true};
        struct message_record original = *part;
        status = message_successors_find(&search, part, reader->arena, &original.relations);
        if (!failed(status)) {
            status = examine_family(
                scans, reader, &(struct family){.original = &original, .revisions = revisions});
        }
        if (!failed(status)) {
            status = share_malware(scans, reader, &original, &revisions);
        }
    }
    buffer_release(&memory);
    return status;
}

/* ---- Steps ---- */

static int compare_originals(const void *left, const void *right)
{
    const struct original *l = left;
    const struct original *r = right;
    return l->mid == r->mid ? slice_compare(l->serial, r->serial)
                            : (l->mid > r->mid) - (l->mid < r->mid);
}

static size_t count_originals(const struct copy_scans *scans)
{
    return scans->originals.size / sizeof(struct original);
}

bool copy_scans_is_done(const struct copy_scans *scans)
{
    return scans->next == count_originals(scans) &&
           (scans->waiting.size == 0 || scans->generation == MESSAGE_GENERATIONS_MAX);
}

static void begin_generation(struct copy_scans *scans)
{
    buffer_release(&scans->originals);
    scans->originals = scans->waiting;
    scans->waiting = (struct buffer){0};
    scans->next = 0;
    scans->generation++;
    qsort(scans->originals.data, count_originals(scans), sizeof(struct original),
          compare_originals);
}

struct status copy_scans_step(struct copy_scans *scans, struct store *store, struct codec_list *out)
{
    struct revision_reader reader = {.store = store, .arena = &scans->arena};
    struct status status = OK;
    arena_release(&scans->arena);
    buffer_clear(&scans->parts);
    if (scans->next == count_originals(scans) && !copy_scans_is_done(scans)) {
        begin_generation(scans);
    }
    const struct original *originals = (const void *)scans->originals.data;
    while (!failed(status) && scans->next < count_originals(scans) &&
           reader.read_size + scans->parts.size < STEP_SIZE) {
        const size_t i = scans->next++;
        if (i == 0 || compare_originals(&originals[i - 1], &originals[i]) != 0) {
            reader.read_size_max = reader.read_size + FAMILY_SIZE_MAX;
            status = examine_original(scans, &reader, originals[i]);
        }
    }
    *out =
        (struct codec_list){scans->parts.data, scans->parts.size / sizeof(struct message_record)};
    return status;
}

void copy_scans_release(struct copy_scans *scans)
{
    buffer_release(&scans->originals);
    buffer_release(&scans->waiting);
    buffer_release(&scans->parts);
    arena_release(&scans->arena);
}
