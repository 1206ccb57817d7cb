/*
 * Giving a scanner's findings to the split and rewritten copies of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copy_scans.h"

#include <stdlib.h>
#include <string.h>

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

/* A step ends after the original, or the copy of one, with which it has read so many bytes. */
#define STEP_SIZE ((size_t)512 << 10U)

/* Bytes that are read of one message's revisions. */
#define MESSAGE_SIZE_MAX ((size_t)4 << 20U)

/* The message of a split whose scan tells most, and how much the least tells. */
struct sharing {
    uint64_t best_mid;
    size_t best_rank;
    size_t lowest_rank;
};

/* How far one use of an original's MID has been examined. It first shares malware, and then passes its scans on. */
struct progress {
    /* The start of that use, or 0 if no step has paused. */
    uint64_t start_ms;
    bool has_shared;
    struct sharing sharing;
    struct successor_cursor cursor;
};

struct original {
    struct slice serial;
    uint64_t mid;
    /* Beside the copies that its record lists, only this one may lack a scan. With 0, any may. */
    uint64_t copy_mid;
    struct progress progress;
};

/* The stored parts with one serial and MID, from the highest revision down. */
struct revisions {
    struct message_record *items;
    size_t count;
};

static void add_waiting(struct copy_scans *scans, struct slice serial, uint64_t mid,
                        uint64_t copy_mid)
{
    const struct original original = {.serial = serial, .mid = mid, .copy_mid = copy_mid};
    if (mid != 0) {
        buffer_append(&scans->waiting, &original, sizeof original);
    }
}

/* Such a part brings no scan to the earlier copies, so it is spared a search for them. */
static bool is_further_release(const struct record_batch *batch, size_t index)
{
    const struct message_record *record = &batch->records[index];
    const struct message_relation *last = message_find_last_copy(record);
    return batch->found[index].has_parts && last != NULL &&
           slice_is(last->reason, MESSAGE_SPAM_RELEASE) &&
           (!record->started || record->relations.count == MESSAGE_RELATIONS_MAX);
}

void copy_scans_note(struct copy_scans *scans, const struct record_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        const struct message_record *merged = batch->found[i].merged;
        const struct message_record *record = &batch->records[i];
        if (merged != NULL) {
            add_waiting(scans, record->serial, message_first_copy(merged) != 0 ? merged->mid : 0,
                        is_further_release(batch, i) ? message_first_copy(record) : 0);
            add_waiting(scans, record->serial, message_original(merged), merged->mid);
        }
    }
}

/* ---- One original ---- */

/* `memory` holds the list, and the reader's arena what it points to. */
static struct status read_revisions(struct revision_reader *reader, struct slice serial,
                                    uint64_t mid, struct buffer *memory, struct revisions *out)
{
    struct message_record part = {.serial = serial, .mid = mid};
    struct revision_walk walk;
    reader->read_size_max = reader->read_size + MESSAGE_SIZE_MAX;
    revision_walk_init(&walk, reader, &part, MESSAGE_PARTS_MAX);
    struct status status = revision_walk_next(&walk, &part);
    while (!failed(status)) {
        const uint64_t start_ms = part.start_ms;
        const uint64_t below = walk.query.below;
        part.serial = serial;
        buffer_append(memory, &part, sizeof part);
        /* A revision includes the interim records below it, but not those of an earlier use of the MID. */
        walk.query.skips_interim = part.roster.size > 0;
        status = revision_walk_next(&walk, &part);
        if (!failed(status) && walk.query.skips_interim && part.start_ms != start_ms) {
            walk.query.skips_interim = false;
            walk.query.below = below;
            status = revision_walk_next(&walk, &part);
        }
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

static bool has_part(struct revisions list, const struct message_record *part)
{
    bool has = false;
    for (size_t i = 0; !has && i < list.count; i++) {
        has = list.items[i].revision == part->revision && list.items[i].mid == part->mid &&
              slice_equal(list.items[i].serial, part->serial);
    }
    return has;
}

static void add_unless_stored(struct copy_scans *scans, const struct revisions *stored,
                              const struct message_record *part)
{
    const struct revisions made = {(void *)scans->parts.data, scans->parts.size / sizeof *part};
    if (!has_part(*stored, part) && !has_part(made, part) && !failed(message_record_check(part))) {
        buffer_append(&scans->parts, part, sizeof *part);
    }
}

/* An original that has copies, with the revisions of its MID. */
struct family {
    const struct message_record *original;
    struct revisions revisions;
    struct progress *progress;
    /* The step pauses when it has read and made so many bytes. */
    size_t pause_size;
    /* For each of the revisions, whether it is a scan that a copy has or gets. One more is for shared malware. */
    bool is_passed[MESSAGE_PARTS_MAX + 1];
};

static bool has_next(const struct copy_scans *scans, const struct revision_reader *reader,
                     const struct family *family)
{
    return !family->progress->cursor.has_ended &&
           reader->read_size + scans->parts.size < family->pause_size;
}

/* The copy gets each scan at its own start, under the scan's revision. */
static void give_scans(struct copy_scans *scans, struct family *family,
                       const struct message_record *copy, const struct revisions *stored)
{
    add_waiting(scans, copy->serial, copy->mid, 0);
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
    struct status status = read_revisions(reader, family->original->serial, mid, &memory, &stored);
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
    struct successor_cursor *cursor = &family->progress->cursor;
    const struct revisions *revisions = &family->revisions;
    struct status status = OK;
    bool has_scan = false;
    for (size_t i = 0; i < revisions->count; i++) {
        has_scan = has_scan || is_scan_of(&revisions->items[i], family->original);
    }
    cursor->has_ended = !has_scan;
    while (!failed(status) && has_next(scans, reader, family)) {
        struct message_relation relation;
        status = message_successors_next(reader, family->original, cursor, &relation);
        if (!failed(status) && message_relation_is_to_copy(&relation)) {
            status = examine_copy(scans, reader, family, relation.mid);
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

/* Hashes count, because a withdrawal of the verdict finds only the messages that have them. `*best` gets the member's
 * scan if that tells most. */
static struct status add_member(const struct copy_scans *scans, struct revision_reader *reader,
                                const struct family *family, uint64_t mid,
                                struct message_record *best)
{
    const struct message_record *original = family->original;
    struct sharing *sharing = &family->progress->sharing;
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
        const bool is_swept = scans->is_of_sweep && scan.observables.count > 0;
        const size_t rank = has_malware || is_swept ? 1 + scan.observables.count : 0;
        if (has_malware && rank > sharing->best_rank) {
            *best = scan;
            sharing->best_mid = mid;
            sharing->best_rank = rank;
        }
        sharing->lowest_rank = number_min(sharing->lowest_rank, rank);
    }
    return status;
}

/* Go through the copies of the split. `*best` is as in add_member(). */
static struct status rank_members(const struct copy_scans *scans, struct revision_reader *reader,
                                  const struct family *family, struct message_record *best)
{
    const struct message_record *original = family->original;
    struct progress *progress = family->progress;
    struct status status = OK;
    while (!failed(status) && has_next(scans, reader, family)) {
        struct message_relation relation;
        status = message_successors_next(reader, original, &progress->cursor, &relation);
        if (!failed(status) && slice_is(relation.relation, RELATION_KIND_SPLIT_INTO)) {
            status = add_member(scans, reader, family, relation.mid, best);
        }
    }
    if (failed(status) || !progress->cursor.has_ended) {
        return status;
    }
    /* An earlier step has read the best. */
    if (best->verdicts.count == 0 && progress->sharing.best_rank > 0) {
        progress->sharing.best_rank = 0;
        status = add_member(scans, reader, family, progress->sharing.best_mid, best);
    }
    /* The original matters if it has kept recipients, or may have siblings of its own. */
    if (!failed(status) && (!record_is_replaced(original) || message_original(original) != 0)) {
        status = add_member(scans, reader, family, original->mid, best);
    }
    return status;
}

/* If a message of the split lacks the malware of another, that becomes a scan of the original, and so reaches all. */
static struct status share_malware(struct copy_scans *scans, struct revision_reader *reader,
                                   struct family *family)
{
    const struct message_record *original = family->original;
    struct progress *progress = family->progress;
    struct message_record scan = {0};
    const struct status status = rank_members(scans, reader, family, &scan);
    if (failed(status) || !progress->cursor.has_ended) {
        return status;
    }
    progress->has_shared = true;
    progress->cursor = (struct successor_cursor){0};
    if (progress->sharing.lowest_rank >= progress->sharing.best_rank) {
        return OK;
    }
    scan.serial = original->serial;
    scan.mid = original->mid;
    /* The revision below each scan is for note_passed(). */
    scan.revision = original->start_ms - 2 * progress->sharing.best_rank;
    scan.start_ms = scan.last_ms = original->start_ms;
    scan.disposition = slice_of(message_disposition_name(MESSAGE_PENDING));
    scan.supplement = true;
    const size_t size = scans->parts.size;
    add_unless_stored(scans, &family->revisions, &scan);
    if (scans->parts.size > size) {
        struct revisions *revisions = &family->revisions;
        struct message_record *all = arena_alloc(reader->arena, revisions->count + 1, sizeof *all);
        memcpy(all, revisions->items, revisions->count * sizeof *all);
        all[revisions->count++] = scan;
        revisions->items = all;
        add_waiting(scans, original->serial, message_original(original), original->mid);
    }
    return OK;
}

/* The entries of one original in a generation. One for all copies comes first. */
CODEC_LIST_OF(original_list, struct original);

/* The original, with the entries' copies added to a full list. */
static struct message_record list_copies(struct message_record original, union original_list named,
                                         struct arena *arena)
{
    struct message_relation *all =
        arena_alloc(arena, original.relations.count + named.count, sizeof *all);
    memcpy(all, original.relations.items, original.relations.count * sizeof *all);
    original.relations.items = all;
    for (size_t i = 0; i < named.count; i++) {
        all[original.relations.count++] = (struct message_relation){
            .relation = slice_of(RELATION_KIND_REWRITTEN_AS), .mid = named.items[i].copy_mid};
    }
    return original;
}

/* Afterwards the progress is zero, unless the step has no room for the rest. */
static struct status examine_use(struct copy_scans *scans, struct revision_reader *reader,
                                 union original_list named, struct family family)
{
    struct progress *progress = family.progress;
    struct message_record original = *family.original;
    const bool is_split = message_count_relations(&original, RELATION_KIND_SPLIT_INTO) > 0;
    if (progress->start_ms != original.start_ms || progress->start_ms == 0) {
        *progress = (struct progress){.start_ms = original.start_ms,
                                      .has_shared = !is_split,
                                      .sharing.lowest_rank = SIZE_MAX};
    }
    progress->cursor.ends_with_list = !is_split && named.items->copy_mid != 0;
    if (progress->cursor.ends_with_list && original.relations.count == MESSAGE_RELATIONS_MAX) {
        original = list_copies(original, named, reader->arena);
    }
    family.original = &original;
    struct status status = progress->has_shared ? OK : share_malware(scans, reader, &family);
    if (!failed(status) && progress->has_shared) {
        status = examine_family(scans, reader, &family);
    }
    if (progress->cursor.has_ended) {
        *progress = (struct progress){0};
    }
    return status;
}

/* Each use of the MID is examined at its highest revision, which includes the others. */
static struct status examine_original(struct copy_scans *scans, struct revision_reader *reader,
                                      union original_list named)
{
    struct buffer memory = {0};
    struct family family = {.progress = &named.items->progress};
    uint64_t later_start_ms =
        family.progress->start_ms != 0 ? family.progress->start_ms + 1 : UINT64_MAX;
    struct status status =
        read_revisions(reader, named.items->serial, named.items->mid, &memory, &family.revisions);
    bool is_paused = false;
    family.pause_size = reader->read_size + scans->parts.size + STEP_SIZE;
    for (size_t i = 0; !failed(status) && !is_paused && i < family.revisions.count; i++) {
        family.original = &family.revisions.items[i];
        if (!family.original->supplement && family.original->start_ms < later_start_ms) {
            later_start_ms = family.original->start_ms;
            status = examine_use(scans, reader, named, family);
            is_paused = family.progress->start_ms != 0;
        }
    }
    scans->next += is_paused ? 0 : named.count;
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

static int compare_entries(const void *left, const void *right)
{
    const int order = compare_originals(left, right);
    return order != 0 ? order
                      : number_compare(((const struct original *)left)->copy_mid,
                                       ((const struct original *)right)->copy_mid);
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
    qsort(scans->originals.data, count_originals(scans), sizeof(struct original), compare_entries);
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
    struct original *originals = (void *)scans->originals.data;
    while (!failed(status) && scans->next < count_originals(scans) &&
           reader.read_size + scans->parts.size < STEP_SIZE) {
        union original_list named = {{&originals[scans->next], 1}};
        while (scans->next + named.count < count_originals(scans) &&
               compare_originals(named.items, &named.items[named.count]) == 0) {
            named.count++;
        }
        status = examine_original(scans, &reader, named);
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
