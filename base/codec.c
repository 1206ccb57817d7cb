/*
 * Encoding and copying by field tables. The only file that includes msgpack.h; decoding is codec_decode.c.
 *
 * Messages nest, so encoding recurses; the depth is bounded by CODEC_DEPTH_MAX, which the tables
 * cannot exceed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "catalogue/fields.h"
#include "codec_error.h"

#include <msgpack.h>
#include <stdbool.h>
#include <string.h>

static inline int append_to_buffer(void *data, const char *bytes, size_t size)
{
    return buffer_try_append(data, bytes, size) ? 0 : -1;
}

/* A new packer for each value: the compiler then knows its callback, and makes no call. */
#define PACKER(encoder) (&(msgpack_packer){.data = (encoder)->out, .callback = append_to_buffer})

static bool has_values(const struct codec *codec, const void *value);

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static inline bool is_zero(const struct codec_field *field, const void *member)
{
    _Static_assert(offsetof(struct slice, size) == offsetof(struct codec_list, count), "alike");
    if (field->kind == CODEC_MESSAGE) {
        return !has_values(field->of, member);
    }
    if (field->kind == CODEC_BOOL) {
        return !*(const bool *)member;
    }
    if (field->kind == CODEC_U64) {
        return *(const uint64_t *)member == 0;
    }
    return *(const size_t *)((const char *)member + offsetof(struct slice, size)) == 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static bool has_values(const struct codec *codec, const void *value)
{
    for (size_t i = 0; i < codec->field_count; i++) {
        if (!is_zero(&codec->fields[i], (const char *)value + codec->fields[i].offset)) {
            return true;
        }
    }
    return false;
}

static bool text_is_valid(struct slice text, uint64_t size_max)
{
    return text.size <= size_max && slice_is_text(text);
}

static bool texts_are_valid(const struct codec_list *list, uint64_t count_max)
{
    const struct slice *items = list->items;
    if (list->count > count_max) {
        return false;
    }
    for (size_t i = 0; i < list->count; i++) {
        if (!text_is_valid(items[i], CODEC_TEXTS_SIZE_MAX)) {
            return false;
        }
    }
    return true;
}

/* The limits hold on both sides: what we could not read back, we do not write. */
static bool within_limits(const struct codec_field *field, const void *member)
{
    switch (field->kind) {
    case CODEC_U64: return *(const uint64_t *)member <= field->limit;
    case CODEC_BOOL:
    case CODEC_MESSAGE: return true;
    case CODEC_TEXT: return text_is_valid(*(const struct slice *)member, field->limit);
    case CODEC_BYTES: return ((const struct slice *)member)->size <= field->limit;
    case CODEC_LIST: {
        size_t count = ((const struct codec_list *)member)->count;
        return count <= field->limit && (field->optional || count > 0);
    }
    case CODEC_TEXTS: return texts_are_valid(member, field->limit);
    }
    return false;
}

struct status codec_bad_field(const struct codec *codec, const struct codec_field *field)
{
    const char *name = field->name;
    const uint64_t limit = field->limit;
    switch (field->kind) {
    case CODEC_MESSAGE: /* Its own fields say what is wrong. */
    case CODEC_BOOL: break;
    case CODEC_U64:
        return fail_as(STATUS_INVALID, CODED_FIELD_NOT_NUMBER(codec->name, name, limit));
    case CODEC_TEXT: return fail_as(STATUS_INVALID, CODED_FIELD_NOT_TEXT(codec->name, name, limit));
    case CODEC_BYTES:
        return fail_as(STATUS_INVALID, CODED_FIELD_NOT_BYTES(codec->name, name, limit));
    case CODEC_LIST:
        return fail_as(STATUS_INVALID, field->optional
                                           ? CODED_FIELD_NOT_LIST(codec->name, name, limit)
                                           : CODED_FIELD_NOT_FILLED_LIST(codec->name, name, limit));
    case CODEC_TEXTS:
        return fail_as(STATUS_INVALID, CODED_FIELD_NOT_TEXTS(codec->name, name, limit));
    }
    return fail_as(STATUS_INVALID, CODED_FIELD_NOT_BOOLEAN(codec->name, name));
}

#define REPEAT_SIZE_MIN 5 /* A reference takes up to 3 bytes. */
#define REPEATS_MAX 64
#define REPEAT_HASH_BITS 8U

/* CODEC_SHORT: where the values stand that a later one may refer to. */
struct repeats {
    size_t places[REPEATS_MAX];
    size_t sizes[REPEATS_MAX];
    /* Values with one hash form a chain. A link is 1 more than an index, and 0 is the end. */
    uint8_t firsts[1U << REPEAT_HASH_BITS];
    uint8_t nexts[REPEATS_MAX];
    size_t count;
    size_t gain; /* Bytes of the values that were replaced. */
};

struct encoder {
    struct buffer *out;
    struct repeats *repeats;
    enum codec_dialect dialect;
    uint64_t level;
    struct status status; /* The first failure; nothing is packed after it. */
};

static void encode_message(struct encoder *encoder, const struct codec *codec, const void *value);

/* Replace the value that was just packed at `place` by a reference, if it occurred before. */
static int shorten(struct encoder *encoder, size_t place)
{
    struct repeats *repeats = encoder->repeats;
    const char *bytes = encoder->out->data;
    const size_t size = encoder->out->size - place;
    if (size < REPEAT_SIZE_MIN || repeats->gain + size > CODEC_SHORT_GAIN_MAX) {
        return 0;
    }
    uint32_t end;
    memcpy(&end, bytes + place + size - sizeof end, sizeof end);
    uint8_t *first =
        &repeats->firsts[(end + (uint32_t)size) * 0x9E3779B1U >> (32U - REPEAT_HASH_BITS)];
    for (size_t link = *first; link != 0; link = repeats->nexts[link - 1]) {
        const size_t i = link - 1;
        size_t distance = place - repeats->places[i];
        if (repeats->sizes[i] == size && distance <= INT16_MAX &&
            memcmp(bytes + repeats->places[i], bytes + place, size) == 0) {
            repeats->gain += size;
            encoder->out->size = place;
            return msgpack_pack_int(PACKER(encoder), -(int)distance);
        }
    }
    if (repeats->count < REPEATS_MAX) {
        repeats->places[repeats->count] = place;
        repeats->sizes[repeats->count] = size;
        repeats->nexts[repeats->count++] = *first;
        *first = (uint8_t)repeats->count;
    }
    return 0;
}

static int pack_number(struct encoder *encoder, uint64_t number)
{
    size_t place = encoder->out->size;
    int rv = msgpack_pack_uint64(PACKER(encoder), number);
    return rv == 0 && encoder->dialect == CODEC_SHORT ? shorten(encoder, place) : rv;
}

static int pack_text(struct encoder *encoder, struct slice text)
{
    size_t place = encoder->out->size;
    int rv = msgpack_pack_str_with_body(PACKER(encoder), text.data, text.size);
    return rv == 0 && encoder->dialect == CODEC_SHORT ? shorten(encoder, place) : rv;
}

static int pack_texts(struct encoder *encoder, const struct codec_list *list)
{
    const struct slice *items = list->items;
    int rv = msgpack_pack_array(PACKER(encoder), list->count);
    for (size_t i = 0; rv == 0 && i < list->count; i++) {
        rv = pack_text(encoder, items[i]);
    }
    return rv;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static int pack_list(struct encoder *encoder, const struct codec_field *field,
                     const struct codec_list *list)
{
    int rv = msgpack_pack_array(PACKER(encoder), list->count);
    for (size_t i = 0; rv == 0 && i < list->count; i++) {
        encode_message(encoder, field->of, (const char *)list->items + i * field->of->size);
    }
    return rv;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static int pack_member(struct encoder *encoder, const struct codec_field *field, const void *member)
{
    switch (field->kind) {
    case CODEC_U64: return pack_number(encoder, *(const uint64_t *)member);
    case CODEC_BOOL:
        return *(const bool *)member ? msgpack_pack_true(PACKER(encoder))
                                     : msgpack_pack_false(PACKER(encoder));
    case CODEC_TEXT: return pack_text(encoder, *(const struct slice *)member);
    case CODEC_BYTES: {
        const struct slice *bytes = member;
        return msgpack_pack_bin_with_body(PACKER(encoder), bytes->data, bytes->size);
    }
    case CODEC_MESSAGE: encode_message(encoder, field->of, member); return 0;
    case CODEC_LIST: return pack_list(encoder, field, member);
    case CODEC_TEXTS: return pack_texts(encoder, member);
    }
    return -1;
}

static int pack_key(struct encoder *encoder, const struct codec_field *field)
{
    if (encoder->dialect != CODEC_NAMES) {
        return msgpack_pack_uint8(PACKER(encoder), field->tag);
    }
    return pack_text(encoder, slice_of(field->name));
}

/* A bit for each field that is written. */
static uint64_t present_fields(const struct codec *codec, uint64_t level, const void *value)
{
    uint64_t present = 0;
    for (size_t i = 0; i < codec->field_count; i++) {
        const struct codec_field *field = &codec->fields[i];
        /* Without a branch, which would often be mispredicted. */
        const uint64_t is_set = !is_zero(field, (const char *)value + field->offset);
        present |= ((is_set & (field->level <= level)) | !field->optional) << i;
    }
    return present;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
__attribute__((flatten)) static void encode_message(struct encoder *encoder,
                                                    const struct codec *codec, const void *value)
{
    if (failed(encoder->status)) {
        return;
    }
    uint64_t left = present_fields(codec, encoder->level, value);
    int rv = msgpack_pack_map(PACKER(encoder), (size_t)__builtin_popcountll(left));
    for (; rv == 0 && left != 0; left &= left - 1) {
        const struct codec_field *field = &codec->fields[__builtin_ctzll(left)];
        const void *member = (const char *)value + field->offset;
        if (!within_limits(field, member)) {
            encoder->status = codec_bad_field(codec, field);
            return;
        }
        rv = pack_key(encoder, field);
        if (rv == 0) {
            rv = pack_member(encoder, field, member);
        }
        if (failed(encoder->status)) {
            return;
        }
    }
    if (rv != 0) { /* Packing fails only when append_to_buffer() does. */
        encoder->status = fail(STATUS_NO_MEMORY, "encode %s", codec->name);
    }
}

static struct status encode(const struct codec *codec, enum codec_dialect dialect, uint64_t level,
                            const void *value, struct buffer *out)
{
    struct repeats repeats; /* Its other tables need no zeros. */
    repeats.count = repeats.gain = 0;
    memset(repeats.firsts, 0, sizeof repeats.firsts);
    struct encoder encoder = {
        .out = out, .repeats = &repeats, .dialect = dialect, .level = level, .status = OK};
    size_t size_before = out->size;
    encode_message(&encoder, codec, value);
    if (failed(encoder.status)) {
        out->size = size_before;
    }
    return encoder.status;
}

struct status codec_encode(const struct codec *codec, enum codec_dialect dialect, const void *value,
                           struct buffer *out)
{
    return encode(codec, dialect, UINT64_MAX, value, out);
}

struct status codec_encode_at(const struct codec *codec, uint64_t level, const void *value,
                              struct buffer *out)
{
    return encode(codec, CODEC_TAGS, level, value, out);
}

/* ---- Copying ---- */

#define HEADER_SIZE_MAX                                                                            \
    ((size_t)9) /* Of any value in msgpack: a number, or what precedes a text. */

struct keeper {
    struct arena *arena;
    size_t size;
    struct status status; /* STATUS_INVALID; any other failure is want of memory. */
};

static bool keep_message(struct keeper *keeper, const struct codec *codec, void *value);

static bool keep_bytes(struct keeper *keeper, struct slice *bytes)
{
    keeper->size += bytes->size;
    *bytes = arena_try_copy(keeper->arena, *bytes);
    return bytes->data != NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static bool keep_list(struct keeper *keeper, const struct codec *of, struct codec_list *list)
{
    size_t item_size = of == NULL ? sizeof(struct slice) : of->size;
    const char *items = list->items;
    list->items = arena_try_alloc(keeper->arena, list->count, item_size);
    bool kept = list->items != NULL;
    for (size_t at = 0; kept && at < list->count * item_size; at += item_size) {
        void *item = memcpy((char *)list->items + at, items + at, item_size);
        keeper->size += HEADER_SIZE_MAX;
        kept = of == NULL ? keep_bytes(keeper, item) : keep_message(keeper, of, item);
    }
    return kept;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static bool keep_message(struct keeper *keeper, const struct codec *codec, void *value)
{
    bool kept = true;
    for (uint64_t left = present_fields(codec, UINT64_MAX, value); kept && left != 0;
         left &= left - 1) {
        const struct codec_field *field = &codec->fields[__builtin_ctzll(left)];
        void *member = (char *)value + field->offset;
        if (!within_limits(field, member)) {
            keeper->status = codec_bad_field(codec, field);
            return false;
        }
        keeper->size += 2 + strlen(field->name) + HEADER_SIZE_MAX;
        switch (field->kind) {
        case CODEC_U64:
        case CODEC_BOOL: break;
        case CODEC_TEXT:
        case CODEC_BYTES: kept = keep_bytes(keeper, member); break;
        case CODEC_MESSAGE: kept = keep_message(keeper, field->of, member); break;
        case CODEC_LIST:
        case CODEC_TEXTS: kept = keep_list(keeper, field->of, member); break;
        }
    }
    return kept;
}

struct status codec_keep(const struct codec *codec, void *value, struct arena *arena, size_t *size)
{
    struct keeper keeper = {.arena = arena, .size = HEADER_SIZE_MAX};
    bool kept = keep_message(&keeper, codec, value);
    *size = keeper.size;
    return kept || failed(keeper.status) ? keeper.status
                                         : fail(STATUS_NO_MEMORY, "copy %s", codec->name);
}
