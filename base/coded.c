/*
 * Making a code with values, from a draft or from a failure's texts, and reading its values.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/coded.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "base/utf8.h"

static const struct codec_field value_fields[] = {
    CODEC_EXPLAINED(struct coded_value, 1, name, CODEC_TEXT, CODED_NAME_SIZE_MAX, false, NULL,
                    "The name of the value, as in the code's sentence. A value of a cause is named "
                    "like `reason.host`."),
    CODEC_EXPLAINED(struct coded_value, 2, text, CODEC_TEXT, CODED_VALUE_SIZE_MAX, true, NULL,
                    "The value, if it is a text. For a cause, its English."),
    CODEC_EXPLAINED(struct coded_value, 3, count, CODEC_U64, UINT64_MAX, true, NULL,
                    "The value, if it is a number."),
    CODEC_EXPLAINED(struct coded_value, 4, at_ms, CODEC_U64, UINT64_MAX, true, NULL,
                    "The value, if it is a time."),
    CODEC_EXPLAINED(struct coded_value, 5, code, CODEC_TEXT, CODED_CODE_SIZE_MAX, true, NULL,
                    "For a cause: its code, unless another program worded it."),
};
const struct codec coded_value_codec = CODEC(struct coded_value, "coded_value", value_fields);

static const struct codec_field coded_fields[] = {
    CODEC_EXPLAINED(
        struct coded, 1, code, CODEC_TEXT, CODED_CODE_SIZE_MAX, true, NULL,
        "The stable name of the failure, problem or note. Empty if there is only a text."),
    CODEC_EXPLAINED(struct coded, 2, values, CODEC_LIST, CODED_VALUES_MAX, true, &coded_value_codec,
                    "What fills the gaps in the code's sentence."),
    CODEC_EXPLAINED(struct coded, 3, text, CODEC_TEXT, CODED_TEXT_SIZE_MAX, true, NULL,
                    "The English, with times in UTC. How to fix it follows a newline."),
};
const struct codec coded_codec = CODEC(struct coded, "coded", coded_fields);

struct coded_argument coded_argument_slice(const char *name, struct slice text)
{
    return (struct coded_argument){.value = {.name = slice_of(name), .text = text}};
}

struct coded_argument coded_argument_string(const char *name, const char *text)
{
    return coded_argument_slice(name, slice_of(text));
}

struct coded_argument coded_argument_count(const char *name, uint64_t count)
{
    return (struct coded_argument){.value = {.name = slice_of(name), .count = count}};
}

struct coded_argument coded_argument_time(const char *name, uint64_t at_ms)
{
    return (struct coded_argument){.value = {.name = slice_of(name), .at_ms = at_ms}};
}

struct coded_argument coded_argument_status(const char *name, const struct status *cause)
{
    return (struct coded_argument){.value.name = slice_of(name), .status = cause};
}

struct coded_argument coded_argument_coded(const char *name, const struct coded *cause)
{
    return (struct coded_argument){.value.name = slice_of(name), .coded = cause};
}

struct coded_argument coded_argument_draft(const char *name, const struct coded_draft *cause)
{
    return (struct coded_argument){.value.name = slice_of(name), .draft = cause};
}

struct coded_value coded_value_get(const struct coded *coded, const char *name)
{
    const struct coded_value *values = coded->values.items;
    for (size_t i = 0; i < coded->values.count; i++) {
        if (slice_equal(values[i].name, slice_of(name))) {
            return values[i];
        }
    }
    return (struct coded_value){0};
}

struct coded coded_cause_get(const struct coded *coded, const char *name,
                             struct coded_value room[CODED_VALUES_MAX])
{
    const struct coded_value *values = coded->values.items;
    const size_t size = strlen(name);
    size_t count = 0;
    for (size_t i = 0; i < coded->values.count && count < CODED_VALUES_MAX; i++) {
        const char *path = values[i].name.data;
        if (values[i].name.size > size && path[size] == '.' && memcmp(path, name, size) == 0) {
            room[count] = values[i];
            room[count++].name = (struct slice){path + size + 1, values[i].name.size - size - 1};
        }
    }
    const struct coded_value cause = coded_value_get(coded, name);
    return (struct coded){
        cause.code, {.items = count > 0 ? room : NULL, .count = count}, cause.text};
}

static struct slice copy_text(struct arena *arena, struct slice text, size_t size_max)
{
    text = slice_cut(text, size_max);
    if (text.size == 0) {
        return slice_of("");
    }
    char *copy = arena_alloc(arena, text.size + 1, 1);
    memcpy(copy, text.data, text.size);
    for (size_t at = 0; at < text.size;) {
        const size_t size = utf8_character_size(slice_after(text, at));
        if (size == 0) {
            copy[at++] = '?';
        }
        at += size;
    }
    return (struct slice){copy, text.size};
}

/* An empty value is left out. */
static void add_value(struct arena *arena, union list_of_coded_value *list,
                      struct coded_value value)
{
    const bool is_empty =
        value.text.size == 0 && value.code.size == 0 && value.count == 0 && value.at_ms == 0;
    if (is_empty || list->count == CODED_VALUES_MAX) {
        return;
    }
    if (list->items == NULL) {
        list->items = arena_alloc(arena, CODED_VALUES_MAX, sizeof value);
    }
    value.name = copy_text(arena, value.name, CODED_NAME_SIZE_MAX);
    value.text = copy_text(arena, value.text, CODED_VALUE_SIZE_MAX);
    value.code = copy_text(arena, value.code, CODED_CODE_SIZE_MAX);
    list->items[list->count++] = value;
}

static bool names_fit(struct slice name, const struct coded *cause)
{
    for (size_t i = 0; i < cause->values.count; i++) {
        if (name.size + 1 + cause->values.items[i].name.size > CODED_NAME_SIZE_MAX) {
            return false;
        }
    }
    return true;
}

/* `spare_count` is the room in the list that the outer code's own values do not need. */
static void add_cause(struct arena *arena, union list_of_coded_value *list, struct slice name,
                      const struct coded *cause, size_t *spare_count)
{
    if (cause->values.count > *spare_count || !names_fit(name, cause)) {
        add_value(arena, list, (struct coded_value){.name = name, .text = cause->text});
        return;
    }
    *spare_count -= cause->values.count;
    add_value(arena, list,
              (struct coded_value){.name = name, .text = cause->text, .code = cause->code});
    for (size_t i = 0; i < cause->values.count; i++) {
        struct coded_value value = cause->values.items[i];
        struct buffer path = {0};
        buffer_print(&path, "%.*s.%.*s", SLICE_ARG(name), SLICE_ARG(value.name));
        value.name = buffer_slice(&path);
        add_value(arena, list, value);
        buffer_release(&path);
    }
}

struct coded coded_copy(struct arena *arena, const struct coded *coded)
{
    struct coded copy = {.code = copy_text(arena, coded->code, CODED_CODE_SIZE_MAX),
                         .text = copy_text(arena, coded->text, CODED_TEXT_SIZE_MAX)};
    for (size_t i = 0; i < coded->values.count; i++) {
        add_value(arena, &copy.values, coded->values.items[i]);
    }
    return copy;
}

/* ---- From a failure's texts ---- */

static struct slice text_at(const struct coded_failure *failure, size_t index)
{
    return index < failure->value_count ? failure->values[index] : slice_of("");
}

static uint64_t number_of(struct slice text)
{
    char digits[sizeof "18446744073709551615"];
    return slice_to_text(text, digits, sizeof digits) ? strtoull(digits, NULL, 10) : 0;
}

/* Reads the values of `code` from `*next` on. Each level takes a text, so the depth is bounded. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static union list_of_coded_value read_values(struct arena *arena, struct slice code,
                                             const struct coded_failure *failure, size_t *next)
{
    union list_of_coded_value list = {0};
    const struct catalogue_row *row = catalogue_find(code);
    if (row == NULL) {
        if (code.size > 0) {
            /* Nothing tells where the values of an unknown code end. */
            *next = failure->value_count;
        }
        return list;
    }
    const size_t first = *next;
    size_t spare_count = CODED_VALUES_MAX - row->hole_count;
    *next += row->hole_count;
    for (size_t i = 0; i < row->hole_count; i++) {
        const struct slice text = text_at(failure, first + i);
        struct coded_value value = {.name = slice_of(row->holes[i].name)};
        struct coded cause = {.text = text};
        switch (row->holes[i].kind) {
        case CATALOGUE_TEXT: value.text = text; break;
        case CATALOGUE_COUNT:
        case CATALOGUE_NUMBER: value.count = number_of(text); break;
        case CATALOGUE_TIME:
        case CATALOGUE_CLOCK:
        case CATALOGUE_DAY: value.at_ms = number_of(text); break;
        case CATALOGUE_CAUSE:
            cause.code = text_at(failure, (*next)++);
            cause.values = read_values(arena, cause.code, failure, next);
            add_cause(arena, &list, value.name, &cause, &spare_count);
            continue;
        }
        add_value(arena, &list, value);
    }
    return list;
}

struct coded coded_of_failure(struct arena *arena, const struct coded_failure *failure,
                              struct slice message)
{
    struct coded coded = {.text = copy_text(arena, message, CODED_TEXT_SIZE_MAX)};
    const struct catalogue_row *row = catalogue_find(failure->name);
    size_t next = 0;
    if (row != NULL) {
        coded.code = slice_of(row->code);
        coded.values = read_values(arena, coded.code, failure, &next);
    }
    return coded;
}

struct coded coded_of_status(struct arena *arena, const struct status *status)
{
    const struct coded_failure failure = coded_failure_of_status(status);
    return coded_of_failure(arena, &failure, slice_of(status->message));
}

/* ---- From a draft ---- */

static struct slice english_of(struct arena *arena, const struct coded *coded)
{
    const struct coded_words words = coded_word(arena, coded, &(struct coded_style){0});
    struct buffer text = {0};
    buffer_print(&text, "%.*s%s%.*s", SLICE_ARG(words.what), words.help.size > 0 ? "\n" : "",
                 SLICE_ARG(words.help));
    const struct slice copy = copy_text(arena, buffer_slice(&text), CODED_TEXT_SIZE_MAX);
    buffer_release(&text);
    return copy;
}

/* Drafts nest only as deep as the source writes them. */
/* NOLINTNEXTLINE(misc-no-recursion) */
struct coded coded_make(struct arena *arena, const struct coded_draft *draft)
{
    struct coded coded = {.code = slice_of(draft->code)};
    size_t spare_count = draft->count < CODED_VALUES_MAX ? CODED_VALUES_MAX - draft->count : 0;
    for (size_t i = 0; i < draft->count; i++) {
        const struct coded_argument *argument = &draft->arguments[i];
        struct coded cause;
        if (argument->status != NULL) {
            cause = coded_of_status(arena, argument->status);
        } else if (argument->draft != NULL) {
            cause = coded_make(arena, argument->draft);
        } else if (argument->coded != NULL) {
            cause = *argument->coded;
        } else {
            add_value(arena, &coded.values, argument->value);
            continue;
        }
        cause.text = slice_before_any(cause.text, "\n");
        add_cause(arena, &coded.values, argument->value.name, &cause, &spare_count);
    }
    coded.text = english_of(arena, &coded);
    return coded;
}
