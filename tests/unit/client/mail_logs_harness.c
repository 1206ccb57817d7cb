/*
 * The mail_logs harness.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_logs_harness.h"

#include <stdlib.h>
#include <string.h>

struct harness *harness_create(void)
{
    struct harness *harness = calloc(1, sizeof(*harness));
    CHECK(harness != NULL);
    return harness;
}

void harness_destroy(struct harness *harness)
{
    for (size_t i = 0; i < harness->count; i++) {
        buffer_release(&harness->records[i].body);
        arena_release(&harness->records[i].arena);
    }
    free(harness);
}

struct status harness_on_record(void *context, const struct message_record *record,
                                uint64_t position)
{
    struct harness *harness = context;
    CHECK(harness->count < HARNESS_RECORDS_MAX);
    struct harness_record *kept = &harness->records[harness->count];
    struct record_key_list keys;
    harness->count++;
    kept->position = position;
    CHECK_OK(message_record_check(record));
    CHECK_OK(codec_encode(&message_record_codec, CODEC_TAGS, record, &kept->body));
    CHECK(kept->body.size <= RECORD_BODY_SIZE_MAX + record->roster.size);
    CHECK_OK(codec_decode(&message_record_codec, CODEC_TAGS, buffer_slice(&kept->body),
                          &kept->arena, &kept->record));
    record_keys(&kept->record, &kept->arena, &keys);
    CHECK(keys.count > 0 && keys.count <= RECORD_KEYS_MAX);
    return OK;
}

void harness_read(struct harness *harness, const struct mail_logs_options *options,
                  struct slice text, size_t chunk_size)
{
    struct mail_logs *logs = NULL;
    CHECK_OK(mail_logs_create(options, 0, harness, harness_on_record, &logs));
    for (size_t at = 0; at < text.size; at += chunk_size) {
        size_t size = text.size - at < chunk_size ? text.size - at : chunk_size;
        struct slice chunk = {.data = (const char *)text.data + at, .size = size};
        CHECK_OK(mail_logs_read(logs, chunk));
    }
    CHECK_OK(mail_logs_finish(logs));
    CHECK_U64(mail_logs_open(logs), 0);
    harness->counts = *mail_logs_counts(logs);
    mail_logs_destroy(logs);
}

const struct message_record *harness_get(const struct harness *harness, uint64_t mid)
{
    const struct message_record *found = NULL;
    for (size_t i = 0; i < harness->count; i++) {
        if (harness->records[i].record.mid == mid) {
            CHECK(found == NULL);
            found = &harness->records[i].record;
        }
    }
    CHECK(found != NULL);
    return found;
}

static bool same_identity(const struct message_record *left, const struct message_record *right)
{
    return left->mid == right->mid && left->revision == right->revision &&
           slice_equal(left->serial, right->serial);
}

bool harness_has_mid_after(const struct harness *harness, size_t at)
{
    for (size_t i = at + 1; i < harness->count; i++) {
        if (harness->records[i].record.mid == harness->records[at].record.mid) {
            return true;
        }
    }
    return false;
}

bool harness_has_identity(const struct harness *harness, const struct harness_record *record)
{
    for (size_t i = 0; i < harness->count; i++) {
        if (same_identity(&harness->records[i].record, &record->record)) {
            return true;
        }
    }
    return false;
}

bool harness_has_body(const struct harness *harness, const struct harness_record *record)
{
    for (size_t i = 0; i < harness->count; i++) {
        if (slice_equal(buffer_slice(&harness->records[i].body), buffer_slice(&record->body))) {
            return true;
        }
    }
    return false;
}

static struct slice item_bytes(const struct codec_field *field, const struct codec_list *list,
                               size_t i, struct buffer *room)
{
    if (field->kind == CODEC_TEXTS) {
        return ((const struct slice *)list->items)[i];
    }
    buffer_clear(room);
    CHECK_OK(
        codec_encode(field->of, CODEC_TAGS, (const char *)list->items + i * field->of->size, room));
    return buffer_slice(room);
}

static bool has_item(const struct codec_field *field, const struct codec_list *list,
                     struct slice wanted)
{
    struct buffer room = {0};
    bool found = false;
    for (size_t i = 0; !found && i < list->count; i++) {
        found = slice_equal(item_bytes(field, list, i, &room), wanted);
    }
    buffer_release(&room);
    return found;
}

void check_same_story(const struct message_record *found, const struct message_record *expected)
{
    struct message_record left = *found;
    struct message_record right = *expected;
    struct buffer left_bytes = {0};
    struct buffer right_bytes = {0};
    for (size_t f = 0; f < message_record_codec.field_count; f++) {
        const struct codec_field *field = &message_record_codec.fields[f];
        struct codec_list *l = (struct codec_list *)(void *)((char *)&left + field->offset);
        struct codec_list *r = (struct codec_list *)(void *)((char *)&right + field->offset);
        if (field->kind != CODEC_LIST && field->kind != CODEC_TEXTS) {
            continue;
        }
        /* Which delivery an answer belongs to is known by the line before it. */
        bool is_alike = strcmp(field->name, "deliveries") == 0;
        check_row(field->name);
        CHECK_U64(l->count, r->count);
        for (size_t i = 0; !is_alike && i < l->count; i++) {
            CHECK(has_item(field, r, item_bytes(field, l, i, &left_bytes)));
        }
        *l = (struct codec_list){0};
        *r = (struct codec_list){0};
    }
    buffer_clear(&left_bytes);
    check_row("scalars");
    CHECK_SLICE(left.disposition, right.disposition);
    CHECK_SLICE(left.response, right.response);
    CHECK_U64(left.start_ms, right.start_ms);
    CHECK_U64(left.last_ms, right.last_ms);
    CHECK_U64(left.revision, right.revision);
    CHECK_OK(codec_encode(&message_record_codec, CODEC_TAGS, &left, &left_bytes));
    CHECK_OK(codec_encode(&message_record_codec, CODEC_TAGS, &right, &right_bytes));
    CHECK_SLICE(buffer_slice(&left_bytes), buffer_slice(&right_bytes));
    buffer_release(&left_bytes);
    buffer_release(&right_bytes);
}
