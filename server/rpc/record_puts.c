/*
 * Records as the state takes them.
 *
 * Keys are taken from all that a record says; what members of an older level could not read is left out of its
 * body only afterwards.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_puts.h"

#include <string.h>

#include "client/record.h"
#include "store/store.h"

static struct status index_record(const struct message_record *record, struct arena *arena,
                                  struct codec_list *out)
{
    struct record_key_list keys;
    struct status status = record_keys(record, arena, &keys);
    if (failed(status)) {
        return status;
    }
    struct index_key *index = arena_alloc(arena, keys.count, sizeof *index);
    if (index == NULL) {
        return fail(STATUS_NO_MEMORY, "take a record");
    }
    for (size_t i = 0; i < keys.count; i++) {
        index[i] = (struct index_key){.kind = keys.items[i].kind, .value = keys.items[i].value};
    }
    *out = (struct codec_list){.items = index, .count = keys.count};
    return OK;
}

/* The record with what is known of its message from earlier, as far as the command has room: in the body, and
 * once more in the keys. */
static struct status recall(const struct record_taking *taking, const struct record_put *put,
                            const struct message_record *record, struct message_record *out)
{
    const struct story_query query = {
        .kind = put->kind, .serial = put->serial, .id = put->id, .below = put->revision};
    struct message_record earlier;
    struct record_view view;
    *out = *record;
    if (record->started || record->complete || record->supplement || put->revision == 0) {
        return OK;
    }
    struct status status = store_earlier(taking->store, taking->arena, &query, &view);
    if (status.code == STATUS_NOT_FOUND) {
        return OK;
    }
    if (failed(status) || 2 * view.body.size > *taking->earlier_room) {
        return status;
    }
    status = codec_decode(&message_record_codec, CODEC_TAGS, view.body, taking->arena, &earlier);
    if (failed(status) || !message_record_continues(&earlier, record)) {
        return status;
    }
    *taking->earlier_room -= 2 * view.body.size;
    return message_record_fold(&earlier, record, taking->arena, out);
}

/* Whether the scanners' logs may say more of a message. Most have no files, and cost no look-up. */
static bool has_files(const struct message_record *record)
{
    static const char amp[] = "AMP file reputation verdict";
    const struct slice *verdicts = record->verdicts.items;
    bool found = record->attachments.count > 0;
    for (size_t i = 0; !found && i < record->verdicts.count; i++) {
        found = verdicts[i].size > strlen(amp) && memcmp(verdicts[i].data, amp, strlen(amp)) == 0 &&
                memmem(verdicts[i].data, verdicts[i].size, "SKIPPED", strlen("SKIPPED")) == NULL;
    }
    return found && record->mid != 0;
}

/*
 * Add to `whole` what the other log has said: to a message its supplements, to a supplement its message. A search
 * by digest and sender needs both keys in one record, and either may be submitted first.
 */
static struct status join_logs(const struct record_taking *taking, const struct record_put *put,
                               struct message_record *whole)
{
    struct story_query query = {.kind = put->kind,
                                .serial = put->serial,
                                .id = put->id,
                                .below = whole->supplement ? UINT64_MAX : whole->last_ms};
    const struct message_record own = *whole;
    struct status status = OK;
    for (size_t i = 0; i < MESSAGE_ATTACHMENTS_MAX && query.below > 0 && !failed(status); i++) {
        struct message_record other;
        struct record_view view;
        status = store_earlier(taking->store, taking->arena, &query, &view);
        if (failed(status) || 2 * view.body.size > *taking->earlier_room) {
            break;
        }
        query.below =
            own.supplement ? 0 : view.revision; /* The newest record has all the message. */
        *taking->earlier_room -= 2 * view.body.size;
        status = codec_decode(&message_record_codec, CODEC_TAGS, view.body, taking->arena, &other);
        if (!failed(status) && other.supplement != own.supplement &&
            message_record_continues(&other, &own) && message_record_continues(&own, &other)) {
            const struct message_record known = *whole;
            status = message_record_fold(&known, &other, taking->arena, whole);
        }
    }
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

static struct status make_put(const struct record_taking *taking,
                              const struct message_record *record, struct record_put *out)
{
    struct message_record whole;
    char id[RECORD_ID_SIZE];
    size_t start = taking->bodies->size;
    struct status status = message_record_check(record);
    *out = (struct record_put){
        .kind = record_form_of(record)->kind,
        .serial = record->serial,
        .id = arena_copy(taking->arena, slice_of(message_record_id(record, id))),
        .revision = record->revision,
        .observed_at_ms = record->start_ms,
    };
    if (!failed(status) && out->id.data == NULL) {
        status = fail(STATUS_NO_MEMORY, "take a record");
    }
    if (!failed(status) && taking->level < record_form_of(record)->level) {
        status = fail(STATUS_BUSY, "this kind of record can be stored once all nodes are upgraded");
    }
    if (!failed(status)) {
        status = recall(taking, out, record, &whole);
    }
    if (!failed(status) && (record->supplement || has_files(record))) {
        status = join_logs(taking, out, &whole);
    }
    if (!failed(status)) {
        status = index_record(&whole, taking->arena, &out->keys);
    }
    if (!failed(status)) {
        whole = record->supplement ? *record : whole; /* It stands before the message's history. */
        message_record_reduce(&whole, taking->level);
        status = codec_encode(&message_record_codec, CODEC_TAGS, &whole, taking->bodies);
    }
    /* The buffer may still move: the caller sets where the body lies when all are written. */
    out->body = (struct slice){.data = NULL, .size = taking->bodies->size - start};
    return status;
}

struct status record_puts_make(const struct record_taking *taking, const struct codec_list *records,
                               struct codec_list *out)
{
    const struct message_record *record = records->items;
    struct record_put *puts = arena_alloc(taking->arena, records->count, sizeof *puts);
    size_t offset = taking->bodies->size;
    *out = (struct codec_list){.items = puts, .count = records->count};
    if (puts == NULL) {
        return fail(STATUS_NO_MEMORY, "take records");
    }
    for (size_t i = 0; i < records->count; i++) {
        struct status status = make_put(taking, &record[i], &puts[i]);
        if (failed(status)) {
            return wrap(status, "record %zu of %zu", i + 1, records->count);
        }
    }
    for (size_t i = 0; i < records->count; i++) {
        puts[i].body.data = taking->bodies->data + offset;
        offset += puts[i].body.size;
    }
    return OK;
}
