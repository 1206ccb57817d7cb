/*
 * Joining classes with the direction of web requests.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_classes.h"

#include "node/view_text.h"

static struct search_choice of_requests(struct search_choice choice, struct arena *arena)
{
    if (choice.kind != RECORD_KEY_CLASS) {
        return choice;
    }
    const struct slice both =
        view_text(arena, RECORD_DIRECTION_WEB " %.*s", SLICE_ARG(choice.text));
    /* "web mail" and "web incoming spam" have no key. */
    struct record_key_list keys = {0};
    record_question(RECORD_KEY_CLASS, both, arena, &keys);
    if (keys.count > 0) {
        choice.text = both;
    }
    return choice;
}

void search_classes_make_web(struct search_terms *terms, struct arena *arena)
{
    for (size_t i = 0; i < terms->count; i++) {
        struct search_term *term = &terms->items[i];
        struct search_choice *choices = arena_alloc(arena, term->count, sizeof *choices);
        for (size_t k = 0; k < term->count; k++) {
            choices[k] = of_requests(term->choices[k], arena);
        }
        term->choices = choices;
    }
}

static bool asks_for_requests(const struct search_term *term)
{
    for (size_t i = 0; i < term->count; i++) {
        if (term->choices[i].kind != RECORD_KEY_CLASS ||
            slice_compare_caseless(term->choices[i].text, slice_of(RECORD_DIRECTION_WEB)) != 0) {
            return false;
        }
    }
    return !term->excludes;
}

void search_classes_follow_direction(struct search_terms *terms, struct arena *arena)
{
    for (size_t i = 0; i < terms->count; i++) {
        if (asks_for_requests(&terms->items[i])) {
            search_classes_make_web(terms, arena);
            return;
        }
    }
}
