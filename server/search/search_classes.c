/*
 * Joining classes with the direction of web requests.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_classes.h"

#include "node/view_text.h"

static void make_web(struct search_choice *choice, struct arena *arena)
{
    if (choice->kind != RECORD_KEY_CLASS) {
        return;
    }
    const struct slice both =
        view_text(arena, RECORD_DIRECTION_WEB " %.*s", SLICE_ARG(choice->text));
    /* "web mail" and "web incoming spam" have no key. */
    struct record_key_list keys = {0};
    record_question(RECORD_KEY_CLASS, both, arena, &keys);
    if (keys.count > 0) {
        choice->text = both;
    }
}

void search_classes_make_web(struct search_terms *terms, struct arena *arena)
{
    for (size_t i = 0; i < terms->count; i++) {
        for (size_t k = 0; k < terms->items[i].count; k++) {
            make_web(&terms->items[i].choices[k], arena);
        }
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
