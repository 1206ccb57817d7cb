/*
 * A problem's code and values become its English sentences, and the values that are sent with them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "problem_list.h"

#include <ctype.h>
#include <stddef.h>
#include <string.h>

#include "base/clock.h"

enum hole_kind {
    HOLE_TEXT,
    HOLE_ENGLISH,
    HOLE_COUNT,
    HOLE_NUMBER,
    HOLE_TIME,
    HOLE_DAY,
    HOLE_PHRASE,
};

static const struct hole {
    const char *name;
    enum hole_kind kind;
    size_t offset;
} holes[] = {
#define HOLE(name, kind) {#name, HOLE_##kind, offsetof(struct problem_values, name)},
#include "problem_table.h"
};

static const struct {
    const char *code;
    const char *what;
    const char *remedy;
} problems[] = {
#define PROBLEM(code, what, remedy) {#code, what, remedy},
#include "problem_table.h"
};

static const struct {
    const char *code;
    const char *words;
} phrases[] = {
    {"", ""},
#define PHRASE(code, words) {#code, words},
#include "problem_table.h"
};

/* A sentence that is being written. What does not fit is left out. */
struct sentence {
    char text[RPC_TEXT_SIZE_MAX - 1];
    size_t size;
    bool is_cut;
};

/* At most `size_max` bytes, and no part of a character. */
static struct slice beginning_of(struct slice text, size_t size_max)
{
    const unsigned char *bytes = text.data;
    if (text.size <= size_max) {
        return text;
    }
    while (size_max > 0 && (bytes[size_max] & 0xc0U) == 0x80U) {
        size_max--;
    }
    return (struct slice){text.data, size_max};
}

static void append(struct sentence *out, struct slice text)
{
    const struct slice part = beginning_of(text, out->is_cut ? 0 : sizeof out->text - out->size);
    if (part.size > 0) {
        memcpy(out->text + out->size, part.data, part.size);
    }
    out->size += part.size;
    out->is_cut |= part.size < text.size;
}

static struct slice lower_case(struct arena *arena, const char *code)
{
    char text[RPC_WORD_SIZE_MAX];
    size_t size = 0;
    for (; code[size] != '\0' && size < sizeof text; size++) {
        text[size] = (char)tolower((unsigned char)code[size]);
    }
    return arena_copy(arena, (struct slice){text, size});
}

/* The build has checked that the table's sentences name no other holes. */
static const struct hole *hole_get(struct slice name)
{
    size_t at = 0;
    while (at + 1 < sizeof holes / sizeof holes[0] && !is(name, holes[at].name)) {
        at++;
    }
    return &holes[at];
}

static const void *place_of(const struct hole *hole, const struct problem_values *values)
{
    return (const char *)values + hole->offset;
}

/* `forms` is "one|more}", and what follows in the sentence. */
static struct slice form_of(const char *forms, uint64_t count)
{
    const char *form = count == 1 ? forms : forms + strcspn(forms, "|") + 1;
    return (struct slice){form, strcspn(form, "|}")};
}

static void append_value(struct arena *arena, struct sentence *out, const struct hole *hole,
                         const struct problem_values *values)
{
    char time[CLOCK_TEXT_SIZE];
    const void *place = place_of(hole, values);
    const uint64_t *number = place;
    switch (hole->kind) {
    case HOLE_TEXT:
    case HOLE_ENGLISH: append(out, *(const struct slice *)place); break;
    case HOLE_COUNT:
    case HOLE_NUMBER: append(out, view_text(arena, "%llu", (unsigned long long)*number)); break;
    case HOLE_TIME: append(out, slice_of(clock_format(*number, time))); break;
    case HOLE_DAY: append(out, view_text(arena, "%.10s", clock_format(*number, time))); break;
    case HOLE_PHRASE: break;
    }
}

static struct slice fill(struct arena *arena, const char *words,
                         const struct problem_values *values)
{
    struct sentence out = {0};
    const char *after_phrase = ""; /* A phrase contains no other. */
    while (*words != '\0' || *after_phrase != '\0') {
        if (*words == '\0') {
            words = after_phrase;
            after_phrase = "";
        }
        const size_t plain_size = strcspn(words, "{");
        append(&out, (struct slice){words, plain_size});
        words += plain_size;
        if (*words == '\0') {
            continue;
        }
        const struct slice name = {words + 1, strcspn(words + 1, ":}")};
        const char *end = words + 1 + name.size;
        const struct hole *hole = hole_get(name);
        words = end + strcspn(end, "}") + 1;
        if (hole->kind == HOLE_PHRASE) {
            after_phrase = words;
            words = phrases[*(const enum problem_phrase *)place_of(hole, values)].words;
        } else if (*end == ':') {
            append(&out, form_of(end + 1, *(const uint64_t *)place_of(hole, values)));
        } else {
            append_value(arena, &out, hole, values);
        }
    }
    return arena_copy(arena, (struct slice){out.text, out.size});
}

static struct rpc_problem_value value_of(struct arena *arena, const struct hole *hole,
                                         const struct problem_values *values)
{
    struct rpc_problem_value value = {.name = slice_of(hole->name)};
    const void *place = place_of(hole, values);
    switch (hole->kind) {
    case HOLE_TEXT:
    case HOLE_ENGLISH:
        value.text =
            arena_copy(arena, beginning_of(*(const struct slice *)place, RPC_TEXT_SIZE_MAX));
        break;
    case HOLE_COUNT:
    case HOLE_NUMBER: value.count = *(const uint64_t *)place; break;
    case HOLE_TIME:
    case HOLE_DAY: value.at_ms = *(const uint64_t *)place; break;
    case HOLE_PHRASE:
        value.text = lower_case(arena, phrases[*(const enum problem_phrase *)place].code);
        break;
    }
    return value;
}

/* Those that are neither empty nor 0. False if they do not fit. */
static bool list_values(struct arena *arena, const struct problem_values *values,
                        struct codec_list *out)
{
    struct rpc_problem_value *items = arena_alloc(arena, RPC_PROBLEM_VALUES_MAX, sizeof *items);
    size_t count = 0;
    for (size_t i = 0; i < sizeof holes / sizeof holes[0]; i++) {
        const struct rpc_problem_value value = value_of(arena, &holes[i], values);
        if (value.text.size == 0 && value.count == 0 && value.at_ms == 0) {
            continue;
        }
        if (count == RPC_PROBLEM_VALUES_MAX) {
            return false;
        }
        items[count++] = value;
    }
    *out = (struct codec_list){.items = count == 0 ? NULL : items, .count = count};
    return true;
}

void problem_list_add(struct problem_list *list, enum problem_code code,
                      const struct problem_values *values)
{
    static const struct problem_values none;
    values = values == NULL ? &none : values;
    list->last = list->count < RPC_PROBLEMS_MAX ? &list->items[list->count++] : NULL;
    if (list->last != NULL) {
        *list->last = (struct rpc_problem){
            .what = fill(list->arena, problems[code].what, values),
            .remedy = fill(list->arena, problems[code].remedy, values),
            .about = slice_of(list->about),
            .topic = list->topic,
        };
        /* Without its values a code would be worded wrongly. */
        if (list_values(list->arena, values, &list->last->values)) {
            list->last->code = lower_case(list->arena, problems[code].code);
        }
    }
    list->topic = (struct slice){0};
}
