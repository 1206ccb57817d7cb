/*
 * Merging a submitted record with the other parts of its message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_lookup.h"

#include <stdlib.h>

#include "email_passing.h"
#include "message_chain.h"
#include "message_inherit.h"
#include "message_merge.h"
#include "message_story.h"
#include "protocol/record_outcome.h"
#include "protocol/record_verdict.h"
#include "zone_shift.h"

/* Bytes that one batch reads from the store or copies; it runs on the loop. */
#define READ_SIZE_MAX ((size_t)4 << 20U)

/* Bytes of msgpack around the texts of a source, at most. */
#define SOURCE_OVERHEAD_SIZE 24U

/* Where a part was found. */
struct part_place {
    /* NULL: in the store. */
    const struct record_batch *batch;
    /* The revision under which the part is stored, or will be. */
    uint64_t revision;
    /* What a part that follows it can build on. */
    struct interim_basis basis;
};

/* A record that is not applied yet. */
struct lookup_entry {
    const struct message_record *record;
    struct part_place place;
    /* With all parts that were submitted before it; NULL if it was not looked up. */
    const struct message_record *merged;
    uint64_t top_revision;
    const struct lookup_entry *older;
};

void record_lookup_init(struct record_lookup *lookup, struct store *store, struct arena *arena,
                        const struct record_batch *batch, const struct record_batch *in_flight)
{
    *lookup = (struct record_lookup){
        .reader = {.store = store, .arena = arena, .read_size_max = READ_SIZE_MAX},
        .batch = batch,
        .in_flight = in_flight,
    };
}

void record_lookup_release(struct record_lookup *lookup)
{
    buffer_release(&lookup->sources);
}

bool record_needs_lookup(const struct message_record *record)
{
    return record_form_of(record)->kind == RECORD_MESSAGE &&
           (record->mid != 0 || message_may_change(record));
}

bool record_lookup_is_spent(const struct record_lookup *lookup)
{
    return lookup->reader.read_size + lookup->roster_size >= READ_SIZE_MAX ||
           lookup->sources.size / sizeof(struct batch_source) > STORE_SOURCES_MAX;
}

/* ---- Sources ---- */

/* Facts were taken from a part with the serial and id of `named`. The serial is borrowed. */
static void add_source(struct record_lookup *lookup, const struct message_record *named,
                       struct part_place place)
{
    if (place.batch == lookup->batch) {
        return;
    }
    char id[RECORD_ID_SIZE];
    const struct batch_source source = {
        .identity = {.kind = record_form_of(named)->kind,
                     .serial = named->serial,
                     .id = arena_copy(lookup->reader.arena, slice_of(message_record_id(named, id))),
                     .revision = place.revision},
        .batch = place.batch};
    buffer_append(&lookup->sources, &source, sizeof source);
    lookup->sources_size += SOURCE_OVERHEAD_SIZE + named->serial.size + source.identity.id.size;
}

/* Of the revision that the walk has read last. */
static struct part_place place_of_walk(const struct revision_walk *walk)
{
    return (struct part_place){.revision = walk->query.below};
}

/* False if the store cannot tell. */
static bool is_missing(struct store *store, const struct record_source *source)
{
    const struct story_query query = {.kind = source->kind,
                                      .serial = source->serial,
                                      .id = source->id,
                                      .below = source->revision + 1,
                                      .time_ms = source->revision};
    struct arena arena = {0};
    struct record_view view;
    const struct status status = store_earlier(store, &arena, &query, &view);
    arena_release(&arena);
    return failed(status) ? status.code == STATUS_NOT_FOUND : view.revision != source->revision;
}

/* A record of the refused batch may be a duplicate, which the store has anyway. */
static bool needs_batch(const struct record_batch *batch, const struct record_batch *refused,
                        struct store *store)
{
    for (size_t i = 0; i < batch->source_count; i++) {
        if (batch->sources[i].batch == refused && is_missing(store, &batch->sources[i].identity)) {
            return true;
        }
    }
    return false;
}

void record_batch_doom(struct record_batch *refused, struct store *store)
{
    refused->is_doomed = true;
    for (const struct record_batch *older = refused; older != NULL; older = older->newer) {
        for (struct record_batch *batch = older->newer; older->is_doomed && batch != NULL;
             batch = batch->newer) {
            batch->is_doomed = batch->is_doomed || needs_batch(batch, older, store);
        }
    }
}

/* ---- Merging one part ---- */

static struct message_record *new_record(const struct record_lookup *lookup)
{
    return arena_alloc(lookup->reader.arena, 1, sizeof(struct message_record));
}

static void note_shift(const struct message_record *part, const struct message_record *record,
                       struct lookup_result *found)
{
    int64_t shift_ms = 0;
    found->is_in_other_year |= zone_shift_is_other_year(part, record);
    if (zone_shift_is_possible(record) && zone_shift_find(part, record, &shift_ms) &&
        (!found->has_shift || llabs(shift_ms) < llabs(found->shift_ms))) {
        found->has_shift = true;
        found->shift_ms = shift_ms;
    }
}

/* A fragment does not show where its message begins or ends. The higher revision that does was met before it. */
static bool is_of_message(const struct revision_reader *reader, const struct message_record *part,
                          struct lookup_result *found)
{
    const struct message_record *known = found->merged;
    if ((part->revision < found->earlier_revision && part->last_ms < known->start_ms) ||
        message_part_is_of_next(part, known, found->later_start_ms)) {
        return false;
    }
    const bool is_later = part->revision > known->revision;
    if (is_later ? revision_reader_continues(reader, known, part)
                 : revision_reader_continues(reader, part, known)) {
        return true;
    }
    if (is_later) {
        found->later_start_ms = part->start_ms;
    } else if (!part->supplement) {
        found->earlier_revision = part->revision;
    }
    return false;
}

/* The basis is that of the highest part, unless a lower one has come after it. A part that is not applied yet has come
 * after all that are stored. */
static void note_basis(struct record_lookup *lookup, const struct message_record *part,
                       struct part_place place, struct lookup_result *found)
{
    struct interim_basis *basis = &found->basis;
    if (found->has_parts) {
        if (place.batch != NULL || !basis->is_unapplied) {
            basis->roster = (struct slice){0};
        }
        return;
    }
    struct message_record *kept = new_record(lookup);
    *kept = *part;
    *basis = place.basis;
    /* Another message with the MID lies between, and has the current record. */
    if (found->earlier_revision != 0) {
        basis->roster = (struct slice){0};
    }
    basis->previous = kept;
    basis->is_unapplied = place.batch != NULL;
    /* A batch in flight may be freed before this one. */
    if (basis->is_unapplied && place.batch != lookup->batch && basis->roster.size > 0) {
        basis->roster = arena_copy(lookup->reader.arena, basis->roster);
    }
}

/* Merge `part` into what was found for a record, unless it is of another message with the MID. */
static void merge_part(struct record_lookup *lookup, size_t index,
                       const struct message_record *part, uint64_t top_revision,
                       struct part_place place)
{
    struct lookup_result *found = &lookup->batch->found[index];
    const struct message_record *known = found->merged;
    note_shift(part, &lookup->batch->records[index], found);
    if (!is_of_message(&lookup->reader, part, found)) {
        return;
    }
    add_source(lookup, &lookup->batch->records[index], place);
    note_basis(lookup, part, place, found);
    found->has_parts = true;
    found->is_mixed |= message_hides_beginning(part, &lookup->batch->records[index]);
    struct message_record *both = new_record(lookup);
    found->merged = both;
    found->top_revision = top_revision > found->top_revision ? top_revision : found->top_revision;
    lookup->roster_size += known->roster.size;
    message_merge(part, known, lookup->reader.arena, both);
}

/* ---- Parts that are not applied yet ---- */

static uint64_t number_of(const struct message_record *record)
{
    return record->mid != 0 ? record->mid : record->icid;
}

static struct lookup_entry **bucket_of(const struct record_lookup *lookup,
                                       const struct message_record *record)
{
    return &lookup->buckets[number_of(record) % lookup->batch->count];
}

static bool have_same_id(const struct message_record *one, const struct message_record *other)
{
    return one->mid == other->mid && number_of(one) == number_of(other) &&
           slice_equal(one->serial, other->serial) && record_form_of(one) == record_form_of(other);
}

static void enter_records(struct record_lookup *lookup, const struct record_batch *batch,
                          size_t first, size_t end)
{
    struct lookup_entry *entries = arena_alloc(lookup->reader.arena, end - first, sizeof *entries);
    for (size_t i = first; i < end; i++) {
        const struct lookup_result *found = &batch->found[i];
        if (found->is_left_out) {
            continue;
        }
        struct lookup_entry **bucket = bucket_of(lookup, &batch->records[i]);
        entries[i - first] =
            (struct lookup_entry){.record = &batch->records[i],
                                  .place = {batch, found->put_revision, found->basis},
                                  .merged = found->merged,
                                  .top_revision = found->top_revision,
                                  .older = *bucket};
        *bucket = &entries[i - first];
    }
}

/* Enter all records that were submitted before this one. */
static void enter_earlier(struct record_lookup *lookup, size_t index)
{
    if (lookup->buckets == NULL) {
        lookup->buckets =
            arena_alloc(lookup->reader.arena, lookup->batch->count, sizeof(struct lookup_entry *));
    }
    for (; lookup->in_flight != NULL; lookup->in_flight = lookup->in_flight->newer) {
        if (!lookup->in_flight->is_doomed) {
            enter_records(lookup, lookup->in_flight, 0, lookup->in_flight->count);
        }
    }
    enter_records(lookup, lookup->batch, lookup->entered_count, index);
    lookup->entered_count = index;
}

static bool is_duplicate(const struct record_lookup *lookup, const struct message_record *record)
{
    const struct lookup_entry *entry = *bucket_of(lookup, record);
    for (size_t i = 0; entry != NULL && i < MESSAGE_PARTS_MAX; i++, entry = entry->older) {
        if (entry->record->revision == record->revision && have_same_id(entry->record, record)) {
            return true;
        }
    }
    return false;
}

/* A batch in flight may be freed before this one. */
static struct status copy_record(struct record_lookup *lookup, const struct message_record *record,
                                 struct message_record *out)
{
    size_t size = 0;
    *out = *record;
    const struct status status =
        codec_keep(&message_record_codec, out, lookup->reader.arena, &size);
    lookup->reader.read_size += size;
    return status;
}

/* A merged record borrows from its parts. */
static struct status copy_merged(struct record_lookup *lookup, struct lookup_result *found)
{
    const struct message_record *borrowing = found->merged;
    struct message_record *copy = new_record(lookup);
    found->merged = copy;
    return copy_record(lookup, borrowing, copy);
}

struct unapplied_part {
    const struct message_record *record;
    uint64_t top_revision;
    /* How many of the list were submitted after it. */
    size_t age;
    /* It includes the older parts of its message. */
    bool is_merged;
    struct part_place place;
};

/* Of one serial and id, from the highest revision down. */
struct unapplied_parts {
    struct unapplied_part items[MESSAGE_PARTS_MAX];
    size_t count;
    size_t next;
    /* Older parts are included in one that was taken. */
    size_t age_max;
    bool any_taken;
};

static int compare_unapplied(const void *left, const void *right)
{
    const struct unapplied_part *l = left;
    const struct unapplied_part *r = right;
    if (l->record->revision != r->record->revision) {
        return l->record->revision > r->record->revision ? -1 : 1;
    }
    return (l->age > r->age) - (l->age < r->age);
}

/* A merged record saves merging its parts again. Over days it may have a misfiled scan, and would tie two messages
 * together; then the part counts as it will be stored. */
static struct unapplied_part unapplied_part_of(const struct lookup_entry *entry, size_t age)
{
    const struct message_record *merged = entry->merged;
    const bool is_merged =
        merged != NULL && (merged->last_ms <= merged->start_ms + MESSAGE_MISFILED_MIN_MS ||
                           record_stored_body(entry->record, merged) == merged);
    return (struct unapplied_part){is_merged ? merged : entry->record,
                                   is_merged ? entry->top_revision : entry->record->revision, age,
                                   is_merged, entry->place};
}

static void list_unapplied(const struct record_lookup *lookup, const struct message_record *record,
                           struct unapplied_parts *out)
{
    const size_t count_max = revision_reader_is_spent(&lookup->reader) ? 0 : MESSAGE_PARTS_MAX;
    size_t count = 0;
    for (const struct lookup_entry *entry = *bucket_of(lookup, record);
         entry != NULL && count < count_max; entry = entry->older) {
        if (have_same_id(entry->record, record)) {
            out->items[count] = unapplied_part_of(entry, count);
            count++;
        }
    }
    qsort(out->items, count, sizeof *out->items, compare_unapplied);
    out->count = count;
    out->next = 0;
    out->age_max = count;
    out->any_taken = false;
}

/* Go on down to `revision`. */
static void merge_unapplied(struct record_lookup *lookup, size_t index,
                            struct unapplied_parts *parts, uint64_t revision)
{
    const struct lookup_result *found = &lookup->batch->found[index];
    while (parts->next < parts->count && parts->items[parts->next].record->revision >= revision) {
        const struct unapplied_part *part = &parts->items[parts->next++];
        const struct message_record *before = found->merged;
        if (part->age <= parts->age_max) {
            merge_part(lookup, index, part->record, part->top_revision, part->place);
        }
        if (found->merged != before) {
            parts->any_taken = true;
            parts->age_max = part->is_merged ? part->age : parts->age_max;
        }
    }
}

/* ---- Stored parts ---- */

/* A revision that was not late includes all parts that arrived before it, unless it is a
 * supplement. The walk skips those, so it usually reads one record. Even the highest revision can
 * have been stored as late: the higher one was in flight, and was then refused. */
static struct status merge_stored(struct record_lookup *lookup, size_t index,
                                  struct unapplied_parts *unapplied)
{
    const struct lookup_result *found = &lookup->batch->found[index];
    struct revision_walk walk;
    struct message_record part;
    const struct record_query stored_as_late = {.keys = {STORE_KEY_LATE}, .key_count = 1};
    uint64_t lowest_sequence = UINT64_MAX;
    revision_walk_init(&walk, &lookup->reader, &lookup->batch->records[index], MESSAGE_PARTS_MAX);
    walk.query.fits = &stored_as_late;
    struct status status = revision_walk_next(&walk, &part);
    while (!failed(status)) {
        merge_unapplied(lookup, index, unapplied, part.revision);
        const struct message_record *before = found->merged;
        struct part_place place = place_of_walk(&walk);
        if (!walk.fits && !walk.is_out_of_order) {
            place.basis =
                (struct interim_basis){.roster = walk.base_roster, .weight = walk.interim};
        }
        merge_part(lookup, index, &part, part.revision, place);
        bool was_late = walk.sequence > lowest_sequence;
        if (!was_late && !walk.is_out_of_order) {
            lowest_sequence = walk.sequence;
            /* A delivery that was kept apart from its held message joins it through the release. */
            const bool may_join = !part.started && part.quarantine_events.count == 0 &&
                                  before->quarantine_events.count > 0;
            const bool includes_earlier = found->merged != before && !part.supplement &&
                                          !walk.fits && !may_join &&
                                          (walk.interim == 0 || walk.base_roster.size > 0);
            walk.query.after_sequence = includes_earlier ? walk.sequence : 0;
        }
        status = revision_walk_next(&walk, &part);
    }
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

/* Stored or not, they are met from the highest revision down, as is_of_message() needs them. */
static struct status merge_parts(struct record_lookup *lookup, size_t index)
{
    struct unapplied_parts unapplied;
    list_unapplied(lookup, &lookup->batch->records[index], &unapplied);
    struct status status = merge_stored(lookup, index, &unapplied);
    if (!failed(status)) {
        merge_unapplied(lookup, index, &unapplied, 0);
    }
    return !failed(status) && unapplied.any_taken
               ? copy_merged(lookup, &lookup->batch->found[index])
               : status;
}

/* ---- Copies whose original no feed has in memory ---- */

static bool is_related(const struct message_record *record, uint64_t mid)
{
    const struct message_relation *relations = record->relations.items;
    bool found = false;
    for (size_t i = 0; i < record->relations.count; i++) {
        found = found || (relations[i].mid == mid && relations[i].serial.size == 0);
    }
    return found;
}

static bool differ(struct slice one, struct slice other)
{
    return one.size > 0 && other.size > 0 && !slice_equal(one, other);
}

/* MIDs are reused after a reset, so connection and times must fit. A central quarantine may even
 * name the MID of another gateway. */
static bool may_precede(const struct message_record *original, const struct message_record *record)
{
    bool is_other = differ(original->sender, record->sender) &&
                    differ(original->message_id, record->message_id);
    return !is_other && !original->supplement &&
           (record->icid == 0 || record->icid == original->icid) &&
           original->start_ms <= record->start_ms &&
           original->last_ms + MESSAGE_SILENCE_MAX_MS >= record->start_ms;
}

/* The newest record of the message `mid` that is more than a scan. It may borrow from a batch in flight. */
static bool find_newest(struct record_lookup *lookup, struct slice serial, uint64_t mid,
                        struct message_record *out, struct part_place *place)
{
    const struct message_record named = {.serial = serial, .mid = mid};
    const struct lookup_entry *entry = *bucket_of(lookup, &named);
    for (; entry != NULL; entry = entry->older) {
        if (have_same_id(entry->record, &named)) {
            *out = entry->merged != NULL ? *entry->merged : *entry->record;
            *place = entry->place;
            return true;
        }
    }
    struct revision_walk walk;
    revision_walk_init(&walk, &lookup->reader, &named, MESSAGE_PARTS_MAX);
    struct status status = revision_walk_next(&walk, out);
    while (!failed(status) && out->supplement) {
        status = revision_walk_next(&walk, out);
    }
    *place = place_of_walk(&walk);
    return !failed(status);
}

/* The MID that the message `mid` is itself a copy of; 0 if that is not known. */
static uint64_t original_of(struct record_lookup *lookup, struct slice serial, uint64_t mid)
{
    struct message_record newest;
    struct part_place place;
    return find_newest(lookup, serial, mid, &newest, &place) ? message_original(&newest) : 0;
}

/* The last revision of the original `mid` from before `copy_mid` was made; later verdicts are the
 * original's alone. `record` is the part in which the copy is made. STATUS_NOT_FOUND. */
static struct status find_original(struct record_lookup *lookup,
                                   const struct message_record *record, uint64_t mid,
                                   uint64_t copy_mid, struct message_record *out,
                                   struct part_place *place)
{
    const struct message_record named = {.serial = record->serial, .mid = mid};
    struct unapplied_parts unapplied;
    list_unapplied(lookup, &named, &unapplied);
    struct revision_walk walk;
    revision_walk_init(&walk, &lookup->reader, &named, MESSAGE_PARTS_MAX);
    struct status status = revision_walk_next(&walk, out);
    while (!failed(status) && (is_related(out, copy_mid) || !may_precede(out, record))) {
        status = revision_walk_next(&walk, out);
    }
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
    }
    *place = place_of_walk(&walk);
    for (size_t i = 0; i < unapplied.count; i++) {
        const struct message_record *part = unapplied.items[i].record;
        if ((failed(status) || part->revision > out->revision) && !is_related(part, copy_mid) &&
            may_precede(part, record)) {
            *place = unapplied.items[i].place;
            return copy_record(lookup, part, out);
        }
    }
    return status;
}

/* A part of the copy inherits from the original `mid`. A part of either notes what its own copies have inherited. */
static struct status merge_original(struct record_lookup *lookup, size_t index, uint64_t mid,
                                    uint64_t copy_mid)
{
    const struct message_record *record = &lookup->batch->records[index];
    const struct message_record *known = lookup->batch->found[index].merged;
    struct message_record original;
    struct part_place place;
    struct status status = find_original(lookup, record, mid, copy_mid, &original, &place);
    if (failed(status) || message_left_unheld_before(&original, record->start_ms)) {
        return status;
    }
    add_source(lookup, &(struct message_record){.serial = record->serial, .mid = mid}, place);
    struct message_record *merged = new_record(lookup);
    lookup->batch->found[index].merged = merged;
    if (record->mid != mid) {
        message_inherit(known, &original, lookup->reader.arena, merged);
        lookup->batch->found[index].has_inherited =
            known->sender_ip.size == 0 && merged->sender_ip.size > 0;
        known = merged;
    }
    if (message_first_copy(known) != 0) {
        const struct message_record unnoted = *known;
        message_pass_on(&unnoted, &original, lookup->reader.arena, merged);
    } else {
        *merged = *known;
    }
    return OK;
}

/* Then a further release need not walk down to the revision before the first. */
static bool has_passed_all_on(const struct message_record *message)
{
    bool has = message->started && message->verdicts.count < MESSAGE_VERDICTS_MAX;
    for (size_t i = 0; has && i < message->verdicts.count; i++) {
        const char *finding = record_verdict_class(message->verdicts.items[i]);
        has = finding == NULL || record_has_passed_on(message, slice_of(finding));
    }
    return has;
}

static struct status merge_relatives(struct record_lookup *lookup, size_t index)
{
    const struct message_record *record = &lookup->batch->records[index];
    /* A feed that knows the sender's address saw the original arrive, and has done this. */
    if (record->sender_ip.size > 0) {
        return OK;
    }
    if (record_has_passed_on(record, slice_of(MESSAGE_PASSED_ON_EARLIER))) {
        const struct lookup_result *found = &lookup->batch->found[index];
        return !record->started && has_passed_all_on(found->merged)
                   ? OK
                   : merge_original(lookup, index, record->mid, message_first_copy(record));
    }
    uint64_t copy_mid = record->mid;
    uint64_t mid = message_original(record);
    for (size_t i = 0; i < MESSAGE_GENERATIONS_MAX && mid != 0 && mid != record->mid; i++) {
        struct status status = merge_original(lookup, index, mid, copy_mid);
        if (status.code != STATUS_NOT_FOUND) {
            return status;
        }
        copy_mid = mid;
        mid = original_of(lookup, record->serial, mid);
    }
    return OK;
}

static bool has_recipient(const struct message_record *record, struct slice address)
{
    bool found = false;
    for (size_t i = 0; !found && i < record->outcomes.count; i++) {
        found = slice_equal(record->outcomes.items[i].recipient, address);
    }
    return found && address.size > 0;
}

static bool is_to_split_copy(const struct message_relation *relation)
{
    return slice_equal(relation->relation, slice_of(RELATION_KIND_SPLIT_INTO));
}

/* Whether the original is replaced once the recipients of its `last` copy have left it. It still
 * has them as pending if its feed stopped within the envelope of a split copy. */
static bool is_replaced_after(struct message_record original, const struct message_relation *last,
                              const struct message_record *copy)
{
    const struct message_outcome *before = original.outcomes.items;
    struct message_outcome after[MESSAGE_OUTCOMES_MAX];
    /* A full list may omit recipients that stay. */
    if (original.outcomes.count >= MESSAGE_OUTCOMES_MAX || original.roster.size > 0 ||
        !is_to_split_copy(last)) {
        return record_is_replaced(&original);
    }
    for (size_t i = 0; i < original.outcomes.count; i++) {
        after[i] = before[i];
        if (!message_disposition_is(before[i].disposition, MESSAGE_PENDING)) {
            continue;
        }
        if (!has_recipient(copy, before[i].recipient)) {
            return false;
        }
        after[i].disposition = slice_of(message_disposition_name(MESSAGE_SPLIT));
    }
    original.outcomes.items = after;
    return record_is_replaced(&original);
}

/* No copy of a split shows that it is the last, and so has to list the rejected recipients. The
 * original's newest record does. */
static struct status merge_rejections(struct record_lookup *lookup, size_t index)
{
    struct lookup_result *found = &lookup->batch->found[index];
    const struct slice serial = lookup->batch->records[index].serial;
    struct message_record merged = *found->merged;
    struct message_record original = merged;
    bool was_split = false;
    for (size_t i = 0; i < MESSAGE_GENERATIONS_MAX; i++) {
        const struct message_record copy = original;
        const uint64_t mid = message_original(&copy);
        struct part_place place;
        if (mid == 0 || !find_newest(lookup, merged.serial, mid, &original, &place)) {
            break;
        }
        const struct message_relation *last = message_find_last_copy(&original);
        if (last == NULL || last->mid != copy.mid || !is_replaced_after(original, last, &copy) ||
            !may_precede(&original, &merged)) {
            break;
        }
        was_split = was_split || is_to_split_copy(last);
        if (was_split) {
            add_source(lookup, &(struct message_record){.serial = serial, .mid = mid}, place);
            message_inherit_rejections(original, true, lookup->reader.arena, &merged);
        }
    }
    if (merged.outcomes.items == found->merged->outcomes.items) {
        return OK;
    }
    struct lookup_result kept = {.merged = &merged};
    const struct status status = copy_merged(lookup, &kept);
    if (!failed(status)) {
        found->merged = kept.merged;
    }
    return status;
}

/* No feed passes the chain or the email on, so this is for every copy. One that gets nothing keeps its draft. */
static struct status merge_chain(struct record_lookup *lookup, size_t index)
{
    struct lookup_result *found = &lookup->batch->found[index];
    const struct slice serial = lookup->batch->records[index].serial;
    const uint64_t mid = message_original(found->merged);
    struct message_record original;
    struct part_place place;
    if (mid == 0 || !find_newest(lookup, serial, mid, &original, &place)) {
        return OK;
    }
    struct arena *arena = lookup->reader.arena;
    struct message_record heir = *found->merged;
    uint64_t level = 0;
    const struct status status = store_level(lookup->reader.store, &level);
    const bool has_email = level >= RECORD_EMAIL_LEVEL &&
                           email_pass_to_copy(&original, found->merged, arena, &heir.email);
    if (message_chain_inherit_as_copy(&original, found->merged, arena, &heir) || has_email) {
        struct message_record *kept = new_record(lookup);
        *kept = heir;
        found->merged = kept;
        add_source(lookup, &(struct message_record){.serial = serial, .mid = mid}, place);
    }
    return status;
}

struct status record_lookup(struct record_lookup *lookup, size_t index)
{
    const struct message_record *record = &lookup->batch->records[index];
    enter_earlier(lookup, index);
    lookup->batch->found[index] =
        (struct lookup_result){.later_start_ms = UINT64_MAX,
                               .merged = record,
                               .top_revision = record->revision,
                               .is_duplicate = is_duplicate(lookup, record)};
    struct status status = merge_parts(lookup, index);
    if (!failed(status)) {
        status = merge_relatives(lookup, index);
    }
    if (!failed(status) && record->sender_ip.size == 0) {
        status = merge_rejections(lookup, index);
    }
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
    }
    return merge_chain(lookup, index);
}
