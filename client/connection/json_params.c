/*
 * Messages from JSON, by their tables.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "client/json_params.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/hex.h"
#include "base/secret.h"
#include "client/json_view.h"

#define NAME_SIZE 64

static struct status wrong(const struct codec_field *field, const char *wanted)
{
    return fail(STATUS_INVALID, "%s: expected %s", field->name, wanted);
}

static struct slice text_of(const json_t *value)
{
    return (struct slice){.data = json_string_value(value), .size = json_string_length(value)};
}

/* Digits only: ids of nodes, and what is too large for a JSON number. */
static bool read_digits(const char *text, uint64_t *out)
{
    char *end = NULL;
    errno = 0;
    *out = strtoull(text, &end, 10);
    return text[0] >= '0' && text[0] <= '9' && *end == '\0' && errno == 0;
}

/* RFC 3339; and, as the page's addresses have them, whole minutes without seconds: "2026-01-31T08:00Z". */
static bool read_time(struct slice text, uint64_t *out)
{
    static const char form[] = "2026-01-31T08:00Z";
    char whole[sizeof form + 3];
    if (text.size != sizeof form - 1 || ((const char *)text.data)[text.size - 1] != 'Z') {
        return clock_parse(text, out);
    }
    (void)snprintf(whole, sizeof whole, "%.*s:00Z", (int)text.size - 1, (const char *)text.data);
    return clock_parse(slice_of(whole), out);
}

static struct status read_number(const struct codec_field *field, const json_t *value,
                                 uint64_t *out)
{
    if (json_view_number_of(field->name) == JSON_VIEW_TIME) {
        return json_is_string(value) && read_time(text_of(value), out)
                   ? OK
                   : wrong(field, "a time such as 2026-01-31T08:00:00Z");
    }
    if (json_is_integer(value) && json_integer_value(value) >= 0) {
        *out = (uint64_t)json_integer_value(value);
        return OK;
    }
    return json_is_string(value) && read_digits(json_string_value(value), out)
               ? OK
               : wrong(field, "a whole number");
}

static struct status read_text(const struct codec_field *field, const json_t *value,
                               struct arena *arena, struct slice *out)
{
    struct slice text = text_of(value);
    if (!json_is_string(value)) {
        return wrong(field, "a text");
    }
    *out = arena_copy(arena, text);
    return out->data == NULL && text.size > 0 ? fail(STATUS_NO_MEMORY, "read JSON") : OK;
}

static struct status read_bytes(const struct codec_field *field, const json_t *value,
                                struct arena *arena, struct slice *out)
{
    struct buffer bytes = {0};
    if (!json_is_string(value) || failed(base64url_decode(text_of(value), &bytes))) {
        secret_wipe_buffer(&bytes);
        return wrong(field, "base64url");
    }
    *out = arena_copy(arena, buffer_slice(&bytes));
    bool done = out->data != NULL || bytes.size == 0;
    secret_wipe_buffer(&bytes);
    return done ? OK : fail(STATUS_NO_MEMORY, "read JSON");
}

static struct status read_message(const struct codec *codec, const json_t *object,
                                  struct arena *arena, void *out);

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static struct status read_list(const struct codec_field *field, const json_t *value,
                               struct arena *arena, struct codec_list *out)
{
    bool texts = field->kind == CODEC_TEXTS;
    size_t size = texts ? sizeof(struct slice) : field->of->size;
    size_t count = json_array_size(value);
    struct status status = OK;
    if (!json_is_array(value) || count > field->limit) {
        return wrong(field, "a list that is not too long");
    }
    if (count == 0) {
        return OK;
    }
    char *items = arena_alloc(arena, count, size);
    if (items == NULL) {
        return fail(STATUS_NO_MEMORY, "read JSON");
    }
    for (size_t i = 0; i < count && !failed(status); i++) {
        const json_t *item = json_array_get(value, i);
        void *at = items + i * size;
        status =
            texts ? read_text(field, item, arena, at) : read_message(field->of, item, arena, at);
    }
    *out = (struct codec_list){.items = items, .count = count};
    return status;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static struct status read_field(const struct codec_field *field, const json_t *value,
                                struct arena *arena, void *member)
{
    switch (field->kind) {
    case CODEC_U64: return read_number(field, value, member);
    case CODEC_BOOL:
        *(bool *)member = json_is_true(value);
        return json_is_boolean(value) ? OK : wrong(field, "true or false");
    case CODEC_TEXT: return read_text(field, value, arena, member);
    case CODEC_BYTES: return read_bytes(field, value, arena, member);
    case CODEC_MESSAGE: return read_message(field->of, value, arena, member);
    case CODEC_LIST:
    case CODEC_TEXTS: return read_list(field, value, arena, member);
    }
    return wrong(field, "nothing");
}

/* "since_ms" is "since" in JSON, as json_view() writes it. */
static const json_t *find_value(const struct codec_field *field, const json_t *object)
{
    char name[NAME_SIZE];
    size_t size = strlen(field->name);
    if (field->kind == CODEC_U64 && json_view_number_of(field->name) == JSON_VIEW_TIME) {
        size -= strlen("_ms");
    }
    const struct slice text = {.data = field->name, .size = size};
    return slice_to_text(text, name, sizeof name) ? json_object_get(object, name) : NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static struct status read_message(const struct codec *codec, const json_t *object,
                                  struct arena *arena, void *out)
{
    struct status status = OK;
    memset(out, 0, codec->size);
    if (!json_is_object(object)) {
        return fail(STATUS_INVALID, "%s: expected a JSON object", codec->name);
    }
    for (size_t i = 0; i < codec->field_count && !failed(status); i++) {
        const struct codec_field *field = &codec->fields[i];
        const json_t *value = find_value(field, object);
        if (value != NULL && !json_is_null(value)) {
            status = read_field(field, value, arena, (char *)out + field->offset);
        }
    }
    return status;
}

struct status json_params(const struct codec *codec, struct slice text, struct arena *arena,
                          void *out)
{
    json_error_t error;
    if (text.size == 0) {
        memset(out, 0, codec->size);
        return OK;
    }
    json_t *root = json_loadb(text.data, text.size, JSON_REJECT_DUPLICATES, &error);
    if (root == NULL) {
        return fail(STATUS_INVALID, "this is not JSON: line %d, column %d", error.line,
                    error.column);
    }
    struct status status = read_message(codec, root, arena, out);
    json_decref(root);
    return status;
}
