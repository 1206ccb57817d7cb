/*
 * Looking for a stored name that is near one which no record has.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_names.h"

#include <string.h>

#include "catalogue/search_notes.h"
#include "message_sample.h"
#include "protocol/note_list.h"
#include "search/search_archive.h"
#include "search_select.h"

/* The most frequent names are compared. */
#define NAMES_MAX 500U

/* Fewer bytes are near too many names. */
#define TYPED_SIZE_MIN 3U

static bool is_stored(struct report *report, struct archive_reach *reach, struct search_choice name)
{
    struct search_plan plan = search_plan_all((struct period){0}, "");
    search_plan_add(&plan, (struct search_term){.choices = &name, .count = 1});
    return message_sample_take(report, plan, (struct message_test){0}).is_found ||
           search_archive_may_have(reach, &plan);
}

/* A slip of the pen, or else a name that contains the typed one. Empty if there is none. */
static struct slice choose_nearest(struct top_values names, struct slice typed)
{
    struct slice longer = {0};
    for (size_t i = 0; i < names.count; i++) {
        const struct slice name = names.items[i].value;
        if (search_is_slip(typed, name)) {
            return name;
        }
        if (longer.size == 0 && memmem(name.data, name.size, typed.data, typed.size) != NULL) {
            longer = name;
        }
    }
    return longer;
}

static struct slice find_nearest(struct report *report, const struct search_plan *plan,
                                 struct search_choice name)
{
    const bool is_web =
        name.kind == RECORD_KEY_CATEGORY || search_archive_scope(plan) == ARCHIVE_WEB;
    const struct search_plan all =
        search_plan_all(plan->period, is_web ? RECORD_DIRECTION_WEB : RECORD_CLASS_MAIL);
    struct search_set set;
    search_select(report, &all, &set);
    const struct top_question question = {
        .set = set.messages, .kind = name.kind, .limit = NAMES_MAX};
    const struct slice nearest = arena_copy(
        &report->arena, choose_nearest(selection_top(&set.selection, question), name.text));
    report_selection_end(report, &set.selection);
    return nearest;
}

static struct slice print_criterion(struct report *report, enum record_key_kind kind,
                                    struct slice value)
{
    struct buffer text = {0};
    search_value_print(&text, slice_of(key_row_get(kind)->text_name), value);
    return report_keep_text(report, &text);
}

static void note_choice(struct report *report, const struct search_answer *answer,
                        struct search_choice typed)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct search_choice name = {.kind = typed.kind};
    if (!search_names_covers(key_row_get(typed.kind)) ||
        !record_key_normalise(typed.kind, typed.text, buffer, &name.text) ||
        name.text.size < TYPED_SIZE_MIN || is_stored(report, answer->reach, name) ||
        !report_goes_on(report)) {
        return;
    }
    const struct slice nearest = find_nearest(report, answer->plan, name);
    if (nearest.size > 0) {
        const struct slice wrong = print_criterion(report, typed.kind, typed.text);
        const struct slice right = print_criterion(report, typed.kind, nearest);
        note_list_add(&answer->freshness->notes, answer->arena, CODED_NAME_UNKNOWN(wrong, right));
    }
}

void search_names_note(struct report *report, const struct search_answer *answer)
{
    const struct search_terms *terms = &answer->plan->terms;
    for (size_t i = 0; i < terms->count; i++) {
        /* One typed value may stand for several names, of which records have only one. */
        const bool is_as_typed =
            terms->items[i].count == 1 || terms->items[i].count == terms->items[i].value_count;
        for (size_t k = 0; is_as_typed && k < terms->items[i].count; k++) {
            note_choice(report, answer, terms->items[i].choices[k]);
        }
    }
}
