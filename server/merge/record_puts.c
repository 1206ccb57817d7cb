/*
 * Turning submitted records into the puts of one command.
 *
 * Keys are taken from all that a record says. Fields that members of an older level cannot read are
 * left out of the body only.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_puts.h"

#include "base/number.h"
#include "catalogue/record_checks.h"
#include "judgement_finder.h"
#include "message_inherit.h"
#include "protocol/record_email.h"
#include "protocol/record_fact.h"
#include "record_revision.h"
#include "store/command.h"
#include "store/imports.h"
#include "zone_shift.h"

/* Bytes of msgpack around the texts of a put and of a key, at most. */
#define PUT_OVERHEAD_SIZE 64U
#define KEY_OVERHEAD_SIZE 8U

/* Most bodies, and most records' packed keys, are smaller. A buffer that grows is copied and wiped. */
#define USUAL_SIZE 1024U

_Static_assert(RECORD_KEY_PARENT_DOMAIN == STORE_KEY_KIND_BARE_MAX + 1, "the first derived kind");
_Static_assert(RECORD_KEYS_MAX < STORE_RECORD_KEYS_MAX, "there is room for STORE_KEY_LATE");
_Static_assert(RECORD_BODY_SIZE_MAX + ROSTER_SIZE_MAX <= STORE_RECORD_SIZE_MAX,
               "a roster has room");

/* The state of one record_puts_make() or record_drafts_make(). */
struct maker {
    const struct record_puts_options *options;
    struct record_lookup lookup;
    /* For the keys of one record after another. */
    struct arena keys;
    struct buffer packed;
    /* Bytes of the look-up's `sources` that belong to the records which the command takes. */
    size_t taken_sources_size;
    /* Of store_undone_last_ms(); 0 unless undone messages are skipped. */
    uint64_t undone_last_ms;
    struct judgement_finder judgements;
};

/* Nearly every record of a block has such a value. Spelled out, it compresses better than as references, which
 * differ. And no body has the name of a network. */
static bool is_spelled(enum record_key_kind kind)
{
    return key_row_get(kind)->is_broad || kind == RECORD_KEY_NETWORK;
}

/* Most keys become references into the body, which the put must have already. `interim` is as in struct
 * record_view. */
static struct status pack_keys(struct maker *maker, struct record_key_list keys, bool is_late,
                               uint8_t interim, struct record_put *put)
{
    const struct record_put bodiless = {.serial = put->serial, .id = put->id};
    struct buffer *packed = &maker->packed;
    buffer_reserve(packed, USUAL_SIZE);
    const struct index_key marker = {STORE_KEY_KIND_INTERIM, {&interim, 1}};
    bool done = interim == 0 || record_put_pack_key(&bodiless, &marker, packed);
    /* Only a roster of international names can grow so much, and its keys come last. */
    const size_t size_max = STORE_KEYS_SIZE_MAX - (size_t)2 * STORE_KEY_SIZE_MAX;
    for (size_t i = 0; done && i < keys.count && packed->size < size_max; i++) {
        const struct record_key *key = &keys.items[i];
        done = record_put_pack_key(is_spelled(key->kind) ? &bodiless : put,
                                   &(struct index_key){key->kind, key->value}, packed);
    }
    done = done && (!is_late || record_put_pack_key(put, &STORE_KEY_LATE, packed));
    put->packed_keys = arena_copy(maker->options->arena, buffer_slice(packed));
    buffer_clear(packed);
    arena_reset(&maker->keys);
    return done ? OK : fail(STATUS_NO_MEMORY, "take a record");
}

/* STATUS_INVALID if the record exceeds the limits of a body. */
static struct status write_body(const struct record_puts_options *options,
                                struct message_record body)
{
    struct buffer *bodies = options->bodies;
    size_t start = bodies->size;
    message_record_reduce(&body, options->level, options->arena);
    const size_t size_max = number_min(RECORD_BODY_SIZE_MAX + body.roster.size + body.removals.size,
                                       STORE_RECORD_SIZE_MAX);
    struct status status = codec_encode(&message_record_codec, CODEC_SHORT, &body, bodies);
    if (bodies->size - start <= size_max - CODEC_SHORT_GAIN_MAX) {
        return status;
    }
    /* The limit is on the size without references. */
    bodies->size = start;
    status = codec_encode(&message_record_codec, CODEC_TAGS, &body, bodies);
    if (!failed(status) && bodies->size - start > size_max) {
        return fail_as(STATUS_INVALID, CODED_RECORD_SIZE_EXCEEDED(size_max));
    }
    return status;
}

/* Whether the record has a new revision, which is the highest of its message. */
static bool is_highest(const struct message_record *record, const struct lookup_result *found)
{
    return !record->supplement && !found->is_duplicate && found->top_revision == record->revision &&
           (!found->has_parts || found->basis.previous->revision < record->revision);
}

static struct status make_put(struct maker *maker, const struct message_record *record,
                              struct lookup_result *found, struct record_put *out)
{
    const struct record_puts_options *options = maker->options;
    char id[RECORD_ID_SIZE];
    size_t start = options->bodies->size;
    const struct message_record *merged = found->merged;
    bool is_late = found->top_revision > record->revision;
    *out = (struct record_put){
        .kind = record_form_of(record)->kind,
        .serial = record->serial,
        .id = arena_copy(options->arena, slice_of(message_record_id(record, id))),
        .revision = record->revision,
        .observed_at_ms =
            options->level >= RECORD_EMAIL_LEVEL ? message_arrival_ms(merged) : merged->start_ms,
    };
    struct interim_record interim = {0};
    const bool is_top = is_highest(record, found);
    bool is_interim = is_top && interim_record_make(&found->basis, merged, options->level,
                                                    &maker->keys, &interim);
    const struct message_record *body =
        is_interim ? &interim.body : record_stored_body(record, merged);
    struct status status = write_body(options, *body);
    if (status.code == STATUS_INVALID && body != record) {
        /* Too large. Stored like a late part, it does not hide the others from the next look-up. */
        options->bodies->size = start;
        is_late = true;
        is_interim = false;
        status = write_body(options, *record);
    }
    if (status.code == STATUS_INVALID) {
        /* The largest rosters leave no space. Without `removals`, deliveries say that they may have been removed. */
        struct message_record shorter = *record;
        facts_drop(&shorter);
        options->bodies->size = start;
        status = write_body(options, shorter);
    }
    if (failed(status)) {
        return status;
    }
    /* The buffer may still move; place_bodies() sets `data` again at the end. */
    out->body = (struct slice){.data = options->bodies->data + start,
                               .size = options->bodies->size - start};
    found->basis = is_interim ? interim_basis_extend(found->basis, out->body.size)
                              : interim_basis_of(is_top && !is_late ? merged : NULL);
    struct record_key_list keys = interim.keys;
    if (!is_interim) {
        record_keys_at_level(merged, options->level, &maker->keys, &keys);
    }
    return pack_keys(maker, keys, is_late, found->basis.weight, out);
}

static void drop_draft(struct record_put *drafts, size_t index)
{
    if (drafts != NULL) {
        drafts[index] = (struct record_put){0};
    }
}

static bool has_draft(const struct record_puts_options *options, size_t index)
{
    return options->drafts != NULL && options->drafts[index].body.size > 0;
}

static const struct message_record *with_judgement(const struct message_record *record,
                                                   struct message_judgement judgement,
                                                   struct arena *arena)
{
    struct message_record *copy = arena_alloc(arena, 1, sizeof *copy);
    *copy = *record;
    copy->judgements.items = arena_alloc(arena, 1, sizeof judgement);
    copy->judgements.count = 1;
    *copy->judgements.items = judgement;
    return copy;
}

/* A later copy of judged mail has the verdict from its first revision. A draft that does not fit is dropped. */
static struct status take_or_make_put(struct maker *maker, size_t index,
                                      const struct message_record *record,
                                      struct lookup_result *found, struct record_put *out)
{
    const struct record_puts_options *options = maker->options;
    const struct found_judgement judged = judgement_find(&maker->judgements, found->merged);
    if (failed(maker->judgements.status)) {
        return maker->judgements.status;
    }
    if (judged.is_unrecorded) {
        found->merged = with_judgement(found->merged, judged.judgement, options->arena);
        record = with_judgement(record, judged.judgement, options->arena);
    }
    if (has_draft(options, index) && found->merged == record) {
        *out = options->drafts[index];
        found->basis = interim_basis_of(is_highest(record, found) ? record : NULL);
        return OK;
    }
    drop_draft(options->drafts, index);
    return make_put(maker, record, found, out);
}

/* The bodies that were written from `offset` on have their final place now. */
static void place_bodies(const struct record_puts_options *options, size_t offset,
                         struct record_put *puts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!has_draft(options, i)) {
            puts[i].body.data = options->bodies->data + offset;
            offset += puts[i].body.size;
        }
    }
}

/* An upper bound of the bytes that the put takes in a command. */
static size_t size_of(const struct record_put *put)
{
    size_t size = PUT_OVERHEAD_SIZE + put->serial.size + put->id.size + put->body.size +
                  put->packed_keys.size;
    for (size_t i = 0; i < put->keys.count; i++) {
        size += KEY_OVERHEAD_SIZE + put->keys.items[i].value.size;
    }
    return size;
}

static struct status look_up(const struct record_puts_options *options,
                             struct record_lookup *lookup, size_t index,
                             struct message_record *record)
{
    const struct status status = record_lookup(lookup, index);
    const int64_t shift_ms = lookup->batch->found[index].shift_ms;
    if (failed(status) || options->shifted_count == NULL || shift_ms == 0) {
        return status;
    }
    zone_shift_apply(record, shift_ms);
    drop_draft(options->drafts, index);
    (*options->shifted_count)++;
    return record_lookup(lookup, index);
}

/* A record with a beginning is of the undone message only if it has the same, so the MID may be used again, and the
 * log may be read in another zone. Lines without a beginning can follow after a long time in a quarantine. */
static struct status find_undone(const struct maker *maker, const struct message_record *record,
                                 bool *is_undone)
{
    const bool is_sequel = !record->started && !record->complete && !record->supplement;
    const uint64_t reach_ms = is_sequel ? MESSAGE_SILENCE_MAX_MS : MESSAGE_SKEW_MAX_MS;
    if (maker->undone_last_ms == 0 || record->start_ms > maker->undone_last_ms + reach_ms) {
        return OK;
    }
    char id[RECORD_ID_SIZE];
    const struct story_query query = {.kind = record_form_of(record)->kind,
                                      .serial = record->serial,
                                      .id = slice_of(message_record_id(record, id))};
    struct undone_message undone;
    const struct status status =
        store_undone(maker->options->store, maker->options->arena, &query, &undone);
    /* A copy was stored with the time of its email. */
    const bool begins_later = is_sequel || record->supplement || message_original(record) != 0;
    const uint64_t from_ms = begins_later ? undone.last_ms : undone.start_ms;
    *is_undone = undone.last_ms != 0 && record->start_ms + MESSAGE_SKEW_MAX_MS >= undone.start_ms &&
                 record->start_ms <= from_ms + reach_ms;
    return status;
}

/* Look the record up if it needs that, and make its put. */
static struct status make_merged_put(struct maker *maker, size_t index,
                                     struct message_record *record, struct record_put *out)
{
    const struct record_puts_options *options = maker->options;
    struct record_lookup *lookup = &maker->lookup;
    /* The leader decides this, whatever was submitted. */
    record->any_zone = record->supplement;
    const bool is_merged = options->looks_up_all || record_needs_lookup(record);
    const bool may_shift = options->shifted_count != NULL && zone_shift_is_possible(record);
    struct status status = is_merged || may_shift ? look_up(options, lookup, index, record) : OK;
    struct lookup_result *found = &lookup->batch->found[index];
    bool is_gone = is_merged && index < options->addition_count && !found->has_parts;
    if (!failed(status) && !is_gone && !found->has_parts) {
        status = find_undone(maker, record, &is_gone);
    }
    if (failed(status) || is_gone) {
        *found = (struct lookup_result){.is_left_out = true};
        return status;
    }
    if (!is_merged) {
        *found = (struct lookup_result){.put_revision = record->revision};
        return take_or_make_put(maker, index, record, &(struct lookup_result){.merged = record},
                                out);
    }
    status = take_or_make_put(maker, index, record, found, out);
    if (!failed(status) && found->merged->revision > record->revision) {
        status = record_revision_of_late(&lookup->reader, record, &out->revision);
    }
    found->put_revision = out->revision;
    return status;
}

/* Fill `puts` from `records`, which are those of the batch; `*count` gets how many records the command takes. */
static struct status make_puts(struct maker *maker, const struct record_batch *batch,
                               struct message_record *records, struct record_put *puts,
                               size_t *count)
{
    const struct record_puts_options *options = maker->options;
    size_t size = 0;
    record_lookup_init(&maker->lookup, options->store, options->arena, batch, options->in_flight);
    *count = batch->count;
    for (size_t i = 0; i < batch->count; i++) {
        /* Records after a split are checked, too, so that a bad one refuses the whole batch. */
        struct status status =
            has_draft(options, i) ? OK : message_record_check(&batch->records[i]);
        if (!failed(status) && i < *count) {
            status = make_merged_put(maker, i, &records[i], &puts[i]);
            size += size_of(&puts[i]);
        }
        if (failed(status)) {
            return wrap(status, "record %zu of %zu", i + 1, batch->count);
        }
        const bool is_full = size + maker->lookup.sources_size > options->size_max ||
                             record_lookup_is_spent(&maker->lookup);
        if (is_full && i > 0 && i < *count) {
            *count = i;
        }
        if (i < *count) {
            maker->taken_sources_size = maker->lookup.sources.size;
        }
    }
    return OK;
}

struct status record_puts_make(const struct record_puts_options *options,
                               const struct codec_list *records, struct record_batch *batch,
                               union list_of_record_put *out)
{
    struct record_put *puts = arena_alloc(options->arena, records->count, sizeof *puts);
    const size_t offset = options->bodies->size;
    *out = (union list_of_record_put){.items = puts};
    *batch = (struct record_batch){
        .records = records->items,
        .found = arena_alloc(options->arena, records->count, sizeof *batch->found),
        .count = records->count,
    };
    const size_t usual_count = options->drafts == NULL ? records->count : 1;
    if (!buffer_try_reserve(options->bodies, usual_count * USUAL_SIZE)) {
        return fail(STATUS_NO_MEMORY, "take records");
    }
    struct maker maker = {
        .options = options,
        .judgements = {{options->store, .is_on_loop = true}, .has_counters = true}};
    size_t count = 0;
    struct status status =
        store_judgement_counters(maker.judgements.reader, &maker.judgements.counters);
    batch->judgement_changes = maker.judgements.counters.changes;
    if (!failed(status) && options->skips_undone) {
        status = store_undone_last_ms(options->store, options->arena, &maker.undone_last_ms);
    }
    if (failed(status)) {
        return status;
    }
    status = make_puts(&maker, batch, records->items, puts, &count);
    const struct slice sources = {maker.lookup.sources.data, maker.taken_sources_size};
    batch->sources = arena_copy(options->arena, sources).data;
    batch->source_count = sources.size / sizeof *batch->sources;
    record_lookup_release(&maker.lookup);
    arena_release(&maker.keys);
    buffer_release(&maker.packed);
    if (failed(status)) {
        return status;
    }
    batch->count = count;
    place_bodies(options, offset, puts, count);
    for (size_t i = 0; i < count; i++) {
        if (!batch->found[i].is_left_out) {
            batch->size += size_of(&puts[i]);
            puts[out->count++] = puts[i];
        }
    }
    return OK;
}

union list_of_record_source record_puts_sources(const struct record_batch *batch,
                                                struct arena *arena)
{
    struct record_source *sources = arena_alloc(arena, batch->source_count, sizeof *sources);
    for (size_t i = 0; i < batch->source_count; i++) {
        sources[i] = batch->sources[i].identity;
    }
    return (union list_of_record_source){.items = sources, .count = batch->source_count};
}

/* ---- Drafts ---- */

/* A part that continues or supplements a message is nearly always merged. So is a large mailing that goes on. */
static bool is_worth_drafting(const struct message_record *record)
{
    return !record->supplement &&
           (record->roster.size == 0 || record->last_ms < record->start_ms + MINUTE_MS) &&
           (record->complete || record->started || !record_needs_lookup(record));
}

void record_drafts_make(struct record_drafts *drafts, struct codec_list records)
{
    const struct record_puts_options options = {
        .level = drafts->level, .arena = &drafts->arena, .bodies = &drafts->bodies};
    struct maker maker = {.options = &options};
    if (!buffer_try_reserve(&drafts->bodies, records.count * USUAL_SIZE)) {
        return;
    }
    drafts->puts = arena_alloc(&drafts->arena, records.count, sizeof *drafts->puts);
    for (size_t i = 0; i < records.count; i++) {
        struct message_record *record = (struct message_record *)records.items + i;
        if (failed(message_record_check(record)) || !is_worth_drafting(record)) {
            continue;
        }
        const size_t size_before = drafts->bodies.size;
        record->any_zone = record->supplement;
        if (failed(make_put(&maker, record, &(struct lookup_result){.merged = record},
                            &drafts->puts[i]))) {
            drafts->bodies.size = size_before;
            drop_draft(drafts->puts, i);
        }
    }
    place_bodies(&options, 0, drafts->puts, records.count);
    arena_release(&maker.keys);
    buffer_release(&maker.packed);
}

void record_drafts_drop(struct record_drafts *drafts, size_t index)
{
    drop_draft(drafts->puts, index);
}

void record_drafts_release(struct record_drafts *drafts)
{
    arena_release(&drafts->arena);
    buffer_release(&drafts->bodies);
    drafts->puts = NULL;
}
