/*
 * Records as the state takes them.
 *
 * Keys are taken from all that a record says; what members of an older level could not read is left out of its
 * body only afterwards.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_puts.h"

#include "protocol/record.h"
#include "store/store.h"

_Static_assert(RECORD_KEY_PARENT_DOMAIN == STORE_KEY_KIND_BARE_MAX + 1, "the first derived kind");
_Static_assert(RECORD_KEYS_MAX < STORE_RECORD_KEYS_MAX, "there is room for STORE_KEY_LATE");

static struct status index_record(const struct message_record *record, bool is_late,
                                  struct arena *arena, struct codec_list *out)
{
    struct record_key_list keys;
    struct status status = record_keys(record, arena, &keys);
    if (failed(status)) {
        return status;
    }
    struct index_key *index = arena_alloc(arena, keys.count + 1, sizeof *index);
    if (index == NULL) {
        return fail(STATUS_NO_MEMORY, "take a record");
    }
    for (size_t i = 0; i < keys.count; i++) {
        index[i] = (struct index_key){.kind = keys.items[i].kind, .value = keys.items[i].value};
    }
    if (is_late) {
        index[keys.count++] = STORE_KEY_LATE;
    }
    *out = (struct codec_list){.items = index, .count = keys.count};
    return OK;
}

/* The same in the form that takes less room, for a put that has its body. */
static struct status pack_keys(const struct message_record *record, bool is_late,
                               struct arena *arena, struct record_put *put)
{
    struct arena scratch = {0};
    struct buffer packed = {0};
    struct codec_list keys = {0};
    struct status status = index_record(record, is_late, &scratch, &keys);
    bool done = true;
    for (size_t i = 0; done && i < keys.count; i++) {
        done = record_put_pack_key(put, (const struct index_key *)keys.items + i, &packed);
    }
    put->packed_keys = arena_copy(arena, buffer_slice(&packed));
    buffer_release(&packed);
    arena_release(&scratch);
    return done && put->packed_keys.data != NULL ? status : fail(STATUS_NO_MEMORY, "take a record");
}

/* Take room in the command for what the whole message adds to a record: in the body, and once more in the
 * keys. False if there is none. */
static bool take_room(const struct record_taking *taking, struct record_recall *recall,
                      const struct message_record *record, const struct message_record *whole)
{
    struct buffer bytes = {0};
    bool fits = !failed(codec_encode(&message_record_codec, CODEC_TAGS, record, &bytes));
    size_t own_size = bytes.size;
    buffer_clear(&bytes);
    fits = fits && !failed(codec_encode(&message_record_codec, CODEC_TAGS, whole, &bytes));
    size_t added = bytes.size > own_size ? 2 * (bytes.size - own_size) : 0;
    fits = fits && bytes.size <= STORE_RECORD_SIZE_MAX;
    if (fits && added > *taking->earlier_room) {
        recall->is_spent = true;
        fits = false;
    }
    *taking->earlier_room -= fits ? added : 0;
    buffer_release(&bytes);
    return fits;
}

static struct status write_body(const struct record_taking *taking, struct message_record body)
{
    size_t start = taking->bodies->size;
    message_record_reduce(&body, taking->level);
    if (taking->level >= MESSAGE_RECORD_LEVEL) {
        struct status status =
            codec_encode(&message_record_codec, CODEC_SHORT, &body, taking->bodies);
        if (taking->bodies->size - start <= STORE_RECORD_SIZE_MAX - CODEC_SHORT_GAIN_MAX) {
            return status;
        }
        taking->bodies->size = start; /* The limit holds for a record that is spelled out. */
    }
    return codec_encode(&message_record_codec, CODEC_TAGS, &body, taking->bodies);
}

/* `*whole` is the record, and becomes all that is known of its message if there is room. */
static struct status find_whole(const struct record_taking *taking, struct record_recall *recall,
                                size_t index, const struct record_put *put,
                                const struct message_record **whole)
{
    if (!taking->recalls_all && !record_needs_recall(*whole)) {
        return OK;
    }
    struct status status = record_recall(recall, index, put);
    const struct message_record *known = recall->batch->wholes[index];
    if (!failed(status) && known != *whole && take_room(taking, recall, *whole, known)) {
        *whole = known;
    }
    return status;
}

static struct status make_put(const struct record_taking *taking, struct record_recall *recall,
                              size_t index, struct record_put *out)
{
    const struct message_record *record = &recall->batch->records[index];
    const struct message_record *whole = record;
    char id[RECORD_ID_SIZE];
    size_t start = taking->bodies->size;
    struct status status = message_record_check(record);
    *out = (struct record_put){
        .kind = record_form_of(record)->kind,
        .serial = record->serial,
        .id = arena_copy(taking->arena, slice_of(message_record_id(record, id))),
        .revision = record->revision,
    };
    if (!failed(status) && out->id.data == NULL) {
        status = fail(STATUS_NO_MEMORY, "take a record");
    }
    if (!failed(status) && taking->level < record_form_of(record)->level) {
        status = fail(STATUS_BUSY, "this kind of record can be stored once all nodes are upgraded");
    }
    if (!failed(status)) {
        status = find_whole(taking, recall, index, out, &whole);
    }
    bool is_late = whole->revision > record->revision;
    out->observed_at_ms = whole->start_ms;
    if (!failed(status)) {
        /* A message's history is read from its bodies in order, so none may tell what came after it. */
        status = write_body(taking, is_late || record->supplement ? *record : *whole);
    }
    if (failed(status)) {
        return status;
    }
    /* The buffer may still move: the caller sets where the body lies when all are written. */
    out->body =
        (struct slice){.data = taking->bodies->data + start, .size = taking->bodies->size - start};
    return taking->level >= STORE_LEVEL_PACKED_KEYS
               ? pack_keys(whole, is_late, taking->arena, out)
               : index_record(whole, is_late, taking->arena, &out->keys);
}

struct status record_puts_make(const struct record_taking *taking, const struct codec_list *records,
                               struct codec_list *out)
{
    const struct record_batch batch = {
        .records = records->items,
        .wholes = arena_alloc(taking->arena, records->count, sizeof(struct message_record *)),
        .count = records->count};
    struct record_recall recall = {.store = taking->store,
                                   .arena = taking->arena,
                                   .batch = &batch,
                                   .in_flight = taking->in_flight};
    struct record_put *puts = arena_alloc(taking->arena, records->count, sizeof *puts);
    size_t offset = taking->bodies->size;
    *out = (struct codec_list){.items = puts, .count = records->count};
    if (puts == NULL || batch.wholes == NULL) {
        return fail(STATUS_NO_MEMORY, "take records");
    }
    for (size_t i = 0; i < records->count; i++) {
        struct status status = i < out->count ? make_put(taking, &recall, i, &puts[i])
                                              : message_record_check(&batch.records[i]);
        if (failed(status)) {
            return wrap(status, "record %zu of %zu", i + 1, records->count);
        }
        if (recall.is_spent && taking->may_stop && i > 0 && i < out->count) {
            out->count = i;
        }
    }
    for (size_t i = 0; i < out->count; i++) {
        puts[i].body.data = taking->bodies->data + offset;
        offset += puts[i].body.size;
    }
    if (taking->made != NULL) {
        *taking->made = batch;
        taking->made->count = out->count;
    }
    return OK;
}
