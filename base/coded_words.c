/*
 * Filling the holes of a code's sentences. The build has checked the sentences; the values may be
 * anyone's, and are never read as sentences.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/coded.h"

#include <assert.h>

#include "base/clock.h"

struct wording {
    const struct coded *coded;
    const struct catalogue_row *row;
    const struct coded_style *style;
    unsigned depth;
    struct buffer *out;
};

static const struct catalogue_hole *hole_get(const struct catalogue_row *row, struct slice name)
{
    size_t index = 0;
    while (!slice_equal(name, slice_of(row->holes[index].name))) {
        index++;
        assert(index < row->hole_count);
    }
    return &row->holes[index];
}

static void append_number(struct buffer *out, uint64_t number, bool groups_digits)
{
    char digits[sizeof "18446744073709551615"];
    const size_t size = (size_t)(decimal_write(number, digits) - digits);
    for (size_t i = 0; i < size; i++) {
        if (groups_digits && i > 0 && (size - i) % 3 == 0) {
            buffer_append(out, ",", 1);
        }
        buffer_append(out, digits + i, 1);
    }
}

/* `forms` is "one|more}", and what follows in the sentence. */
static void append_form(struct buffer *out, const char *forms, uint64_t count)
{
    const char *form = count == 1 ? forms : forms + strcspn(forms, "|") + 1;
    buffer_append(out, form, strcspn(form, "|}"));
}

static void append_time(struct buffer *out, uint64_t at_ms, const struct coded_style *style)
{
    char text[CLOCK_TEXT_SIZE];
    if (style->append_time != NULL) {
        style->append_time(style->context, at_ms, out);
    } else {
        buffer_print(out, "%s", clock_format(at_ms, text));
    }
}

/* NOLINTBEGIN(misc-no-recursion): a row within a row, down to CODED_DEPTH_MAX. */
static void append_sentence(const struct wording *wording, const char *sentence);

/* False if there is no such row, or it is nested too deep. */
static bool append_row(const struct wording *outer, const struct catalogue_row *row,
                       const struct coded *coded)
{
    if (row == NULL || outer->depth == CODED_DEPTH_MAX) {
        return false;
    }
    const struct wording inner = {coded, row, outer->style, outer->depth + 1, outer->out};
    append_sentence(&inner, row->what[outer->style->language]);
    return true;
}

static void append_cause(const struct wording *wording, const char *name)
{
    struct coded_value room[CODED_VALUES_MAX];
    const struct coded cause = coded_cause_get(wording->coded, name, room);
    if (wording->style->language == LANGUAGE_ENGLISH) {
        /* The text also has what wrap() put before the cause. */
        buffer_append(wording->out, cause.text.data, cause.text.size);
    } else if (!append_row(wording, catalogue_find(cause.code), &cause) && cause.text.size > 0) {
        buffer_print(wording->out, " (%.*s)", SLICE_ARG(cause.text));
    }
}

static void append_text(const struct wording *wording, struct slice text, struct slice family)
{
    if (family.size == 0 ||
        !append_row(wording, catalogue_find_member(family, text), wording->coded)) {
        buffer_append(wording->out, text.data, text.size);
    }
}

/* `form` is what follows the colon in the hole. */
static void append_hole(const struct wording *wording, struct slice name, struct slice form)
{
    const struct catalogue_hole *hole = hole_get(wording->row, name);
    const struct coded_value value = coded_value_get(wording->coded, hole->name);
    char time[CLOCK_TEXT_SIZE];
    switch (hole->kind) {
    case CATALOGUE_TEXT: append_text(wording, value.text, form); break;
    case CATALOGUE_COUNT:
        if (form.size > 0) {
            append_form(wording->out, form.data, value.count);
        } else {
            append_number(wording->out, value.count, wording->style->groups_digits);
        }
        break;
    case CATALOGUE_NUMBER: append_number(wording->out, value.count, false); break;
    case CATALOGUE_TIME:
    case CATALOGUE_CLOCK: append_time(wording->out, value.at_ms, wording->style); break;
    case CATALOGUE_DAY: buffer_print(wording->out, "%.10s", clock_format(value.at_ms, time)); break;
    case CATALOGUE_CAUSE: append_cause(wording, hole->name); break;
    }
}

static void append_sentence(const struct wording *wording, const char *sentence)
{
    for (const char *open = strchr(sentence, '{'); open != NULL; open = strchr(sentence, '{')) {
        const struct slice name = {open + 1, strcspn(open + 1, ":}")};
        const char *form = open + 1 + name.size + (open[1 + name.size] == ':');
        const size_t form_size = strcspn(form, "}");
        buffer_append(wording->out, sentence, (size_t)(open - sentence));
        append_hole(wording, name, (struct slice){form, form_size});
        sentence = form + form_size + 1;
    }
    buffer_append(wording->out, sentence, strlen(sentence));
}
/* NOLINTEND(misc-no-recursion) */

static struct coded_words split_text(struct arena *arena, struct slice text)
{
    const char *whole = arena_copy(arena, text).data;
    const size_t size = strcspn(whole, "\n");
    return (struct coded_words){arena_copy(arena, (struct slice){whole, size}),
                                slice_of(whole + size + (whole[size] == '\n'))};
}

struct coded_words coded_word(struct arena *arena, const struct coded *coded,
                              const struct coded_style *style)
{
    const struct catalogue_row *row = catalogue_find(coded->code);
    if (row == NULL) {
        return split_text(arena, coded->text);
    }
    struct buffer text = {0};
    const struct wording wording = {.coded = coded, .row = row, .style = style, .out = &text};
    struct coded_words words;
    append_sentence(&wording, row->what[style->language]);
    words.what = arena_copy(arena, buffer_slice(&text));
    buffer_clear(&text);
    append_sentence(&wording, row->help[style->language]);
    words.help = arena_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    return words;
}
