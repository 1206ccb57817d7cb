/*
 * Messages from JSON, by their tables.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "client/json_params.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/hex.h"
#include "base/number.h"
#include "base/secret.h"
#include "catalogue/fields.h"
#include "client/json_view.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."
#define NAME_SHOWN_MAX 40U

static struct status wrong(const struct codec_field *field, const char *wanted)
{
    return fail(STATUS_INVALID, "%s: expected %s", field->name, wanted);
}

static struct slice text_of(const json_t *value)
{
    return (struct slice){.data = json_string_value(value), .size = json_string_length(value)};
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
    if (json_is_integer(value) && json_integer_value(value) >= 0) {
        *out = (uint64_t)json_integer_value(value);
        return OK;
    }
    return json_is_string(value) && number_parse(text_of(value), UINT64_MAX, out)
               ? OK
               : fail_as(STATUS_INVALID, CODED_JSON_NOT_NUMBER(field->name));
}

static struct status read_text(const struct codec_field *field, const json_t *value,
                               struct arena *arena, struct slice *out)
{
    struct slice text = text_of(value);
    if (!json_is_string(value)) {
        return wrong(field, "a text");
    }
    *out = arena_try_copy(arena, text);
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
    *out = arena_try_copy(arena, buffer_slice(&bytes));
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
        return fail_as(STATUS_INVALID, CODED_JSON_NOT_LIST(field->name, field->limit));
    }
    if (count == 0) {
        return OK;
    }
    char *items = arena_try_alloc(arena, count, size);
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

static const json_t *find_value(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    return json_is_null(value) ? NULL : value;
}

/* The text under "since", if the field is the time since_ms. */
static const json_t *find_time(const struct codec_field *field, const json_t *object)
{
    char room[JSON_VIEW_NAME_SIZE];
    const char *name = json_view_name(field, room);
    return strcmp(name, field->name) == 0 ? NULL : find_value(object, name);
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
        const json_t *time = find_time(field, object);
        const json_t *value = find_value(object, field->name);
        void *member = (char *)out + field->offset;
        if (time != NULL) {
            status = json_is_string(time) && read_time(text_of(time), member)
                         ? OK
                         : wrong(field, "a time such as 2026-01-31T08:00:00Z");
        } else if (value != NULL) {
            status = read_field(field, value, arena, member);
        }
    }
    return status;
}

/* ---- Names that no table has ---- */

static const struct codec_field *find_field(const struct codec *codec, const char *name)
{
    for (size_t i = 0; codec != NULL && i < codec->field_count; i++) {
        char room[JSON_VIEW_NAME_SIZE];
        const struct codec_field *field = &codec->fields[i];
        if (strcmp(name, field->name) == 0 || strcmp(name, json_view_name(field, room)) == 0) {
            return field;
        }
    }
    return NULL;
}

/* The message is plain ASCII, whatever the name is. */
static struct status refuse_name(const struct codec *codec, const char *name)
{
    char known[STATUS_MESSAGE_SIZE] = "";
    const size_t size = strspn(name, NAME_CHARACTERS);
    for (size_t i = 0, at = 0; i < codec->field_count && at < sizeof known; i++) {
        char room[JSON_VIEW_NAME_SIZE];
        at += (size_t)snprintf(known + at, sizeof known - at, "%s%s", i > 0 ? ", " : "",
                               json_view_name(&codec->fields[i], room));
    }
    return fail(STATUS_INVALID, "%s has no field '%.*s%s'\nIts fields: %s.", codec->name,
                (int)(size < NAME_SHOWN_MAX ? size : NAME_SHOWN_MAX), name,
                name[size] != '\0' || size > NAME_SHOWN_MAX ? "..." : "", known);
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static struct status check_names(const struct codec *codec, const struct codec *options_codec,
                                 json_t *object)
{
    struct status status = OK;
    for (void *at = json_object_iter(object); at != NULL && !failed(status);
         at = json_object_iter_next(object, at)) {
        const char *name = json_object_iter_key(at);
        json_t *value = json_object_iter_value(at);
        const struct codec_field *field = find_field(codec, name);
        if (field == NULL) {
            status = find_field(options_codec, name) != NULL ? OK : refuse_name(codec, name);
        } else if (find_time(field, object) != NULL && find_value(object, field->name) != NULL) {
            status = fail(STATUS_INVALID, "%s: this time is given twice", field->name);
        } else if (field->kind == CODEC_MESSAGE) {
            status = check_names(field->of, NULL, value);
        }
        const bool is_list = field != NULL && field->kind == CODEC_LIST;
        for (size_t i = 0; is_list && i < json_array_size(value) && !failed(status); i++) {
            status = check_names(field->of, NULL, json_array_get(value, i));
        }
    }
    return status;
}

/* Nothing at all is an empty object. */
static struct status parse(struct slice text, json_t **out)
{
    json_error_t error = {0};
    *out = text.size == 0 ? json_object()
                          : json_loadb(text.data, text.size, JSON_REJECT_DUPLICATES, &error);
    return *out != NULL ? OK
                        : fail(STATUS_INVALID, "this is not JSON: line %d, column %d", error.line,
                               error.column);
}

struct status json_params(const struct codec *codec, struct slice text, struct arena *arena,
                          void *out)
{
    json_t *root = NULL;
    struct status status = parse(text, &root);
    if (!failed(status)) {
        status = read_message(codec, root, arena, out);
    }
    json_decref(root);
    return status;
}

struct status json_request(const struct codec *codec, const struct codec *options_codec,
                           struct slice text, struct arena *arena, void *out, void *options)
{
    json_t *root = NULL;
    struct status status = parse(text, &root);
    if (!failed(status)) {
        status = read_message(codec, root, arena, out);
    }
    if (!failed(status) && options_codec != NULL) {
        status = read_message(options_codec, root, arena, options);
    }
    if (!failed(status)) {
        status = check_names(codec, options_codec, root);
    }
    json_decref(root);
    return status;
}
