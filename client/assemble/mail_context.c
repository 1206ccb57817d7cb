/*
 * Encoding of contexts.
 *
 * The first appliance stands in the fields that checkpoints of 0.1.0 have, the others in a list.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_context.h"

#include "parse/mail_logs_parse.h"

struct stored_context {
    struct slice serial;
    uint64_t east_s; /* Local minus UTC, one of both is 0. */
    uint64_t west_s;
    uint64_t year;
    struct codec_list others; /* The same for the next appliances. */
    struct slice host;
    struct slice columns;
    bool is_local; /* The offset was not said by the log. */
};

#define CONTEXT_FIELDS                                                                             \
    CODEC_OPTIONAL(struct stored_context, 1, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),          \
        CODEC_OPTIONAL(struct stored_context, 2, east_s, CODEC_U64, MAIL_OFFSET_MAX_S),            \
        CODEC_OPTIONAL(struct stored_context, 3, west_s, CODEC_U64, MAIL_OFFSET_MAX_S),            \
        CODEC_OPTIONAL(struct stored_context, 4, year, CODEC_U64, 9999),                           \
        CODEC_OPTIONAL(struct stored_context, 6, host, CODEC_TEXT, MAIL_HOST_SIZE_MAX),            \
        CODEC_OPTIONAL(struct stored_context, 7, is_local, CODEC_BOOL, 1),                         \
        CODEC_OPTIONAL(struct stored_context, 8, columns, CODEC_TEXT, MAIL_COLUMNS_MAX)

static const struct codec_field other_fields[] = {CONTEXT_FIELDS};
static const struct codec other_codec =
    CODEC(struct stored_context, "mail_logs_context", other_fields);

static const struct codec_field stored_fields[] = {
    CONTEXT_FIELDS,
    CODEC_NESTED_OPTIONAL(struct stored_context, 5, others, CODEC_LIST, MAIL_APPLIANCES_MAX,
                          &other_codec),
};
static const struct codec stored_codec =
    CODEC(struct stored_context, "mail_logs_contexts", stored_fields);

struct status mail_context_encode(const struct mail_logs_contexts *contexts, struct buffer *out)
{
    struct stored_context stored[MAIL_APPLIANCES_MAX] = {{.year = 0}};
    for (size_t i = 0; i < contexts->count; i++) {
        const struct mail_logs_context *context = &contexts->items[i];
        stored[i] = (struct stored_context){
            .serial = slice_of(context->serial),
            .east_s = context->utc_offset_s > 0 ? (uint64_t)context->utc_offset_s : 0,
            .west_s = context->utc_offset_s < 0 ? (uint64_t)-context->utc_offset_s : 0,
            .year = context->year,
            .host = slice_of(context->host),
            .columns = slice_of(context->columns),
            .is_local = !context->has_offset,
        };
    }
    if (contexts->count > 1) {
        stored[0].others = (struct codec_list){.items = &stored[1], .count = contexts->count - 1};
    }
    return codec_encode(&stored_codec, CODEC_TAGS, &stored[0], out);
}

static bool take(const struct stored_context *stored, struct mail_logs_context *out)
{
    *out = (struct mail_logs_context){
        .utc_offset_s = (int64_t)stored->east_s - (int64_t)stored->west_s,
        .year = stored->year,
        .has_offset = !stored->is_local,
    };
    return slice_to_text(stored->serial, out->serial, sizeof(out->serial)) &&
           slice_to_text(stored->columns, out->columns, sizeof(out->columns)) &&
           slice_to_text(stored->host, out->host, sizeof(out->host));
}

struct status mail_context_decode(struct slice bytes, struct mail_logs_contexts *out)
{
    struct stored_context stored;
    struct arena arena = {0};
    struct status status = codec_decode(&stored_codec, CODEC_TAGS, bytes, &arena, &stored);
    bool is_sound = !failed(status) && stored.others.count < MAIL_APPLIANCES_MAX &&
                    take(&stored, &out->items[0]);
    const struct stored_context *others = is_sound ? stored.others.items : NULL;
    out->count = 1;
    for (size_t i = 0; is_sound && i < stored.others.count; i++) {
        is_sound = take(&others[i], &out->items[out->count]);
        out->count++;
    }
    arena_release(&arena);
    return is_sound ? OK
                    : fail(STATUS_CORRUPT, "checkpoint was not made for mail_logs: %s",
                           failed(status) ? status.message : "its texts are none");
}
