/*
 * Replacing classes and results by the values that mail and web requests are stored with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_classes.h"

#include "base/text.h"
#include "node/view_text.h"
#include "protocol/record_outcome.h"

enum side { SIDE_BOTH, SIDE_MAIL, SIDE_WEB };

static void add(struct search_term *term, enum record_key_kind kind, struct slice text)
{
    term->choices[term->count++] = (struct search_choice){kind, text};
}

static void add_class(struct search_term *term, struct slice class, enum side side,
                      struct arena *arena)
{
    const struct slice of_web = view_text(arena, RECORD_DIRECTION_WEB " %.*s", SLICE_ARG(class));
    /* "web mail" and "web incoming spam" have no key. */
    struct record_key_list keys = {0};
    record_question(RECORD_KEY_CLASS, of_web, arena, &keys);
    if (keys.count == 0 || side != SIDE_WEB) {
        add(term, RECORD_KEY_CLASS, class);
    }
    if (keys.count > 0 && side != SIDE_MAIL) {
        add(term, RECORD_KEY_CLASS, of_web);
    }
}

/* Most rejected requests were only asked for a login, and then allowed. */
static void add_blocked(struct search_term *term, enum side side)
{
    add(term, RECORD_KEY_DISPOSITION, slice_of("dropped"));
    if (side != SIDE_WEB) {
        add(term, RECORD_KEY_DISPOSITION,
            slice_of(side == SIDE_MAIL ? "rejected" : MESSAGE_REJECTED_MAIL));
    }
}

/* `deleted` and `rewritten` mean only some of the messages that have their key. */
static struct slice stored_result(struct slice shown)
{
    enum message_disposition stored;
    const bool is_synonym = slice_is(shown, "allowed") || slice_is(shown, "denied") ||
                            slice_is(shown, "partly delivered");
    return is_synonym && message_disposition_asked(shown, &stored)
               ? slice_of(message_disposition_name(stored))
               : shown;
}

static void add_choice(struct search_term *term, struct search_choice choice, enum side side,
                       struct arena *arena)
{
    if (choice.kind == RECORD_KEY_CLASS) {
        add_class(term, choice.text, side, arena);
    } else if (choice.kind == RECORD_KEY_DISPOSITION && slice_is(choice.text, "blocked")) {
        add_blocked(term, side);
    } else if (choice.kind == RECORD_KEY_DISPOSITION) {
        add(term, choice.kind, stored_result(choice.text));
    } else {
        term->choices[term->count++] = choice;
    }
}

static void translate(struct search_terms *terms, enum side side, struct arena *arena)
{
    for (size_t i = 0; i < terms->count; i++) {
        struct search_term *term = &terms->items[i];
        const struct search_term typed = *term;
        term->choices = arena_alloc(arena, 2 * typed.count, sizeof *term->choices);
        term->count = 0;
        for (size_t k = 0; k < typed.count; k++) {
            add_choice(term, typed.choices[k], side, arena);
        }
    }
}

void search_classes_make_web(struct search_terms *terms, struct arena *arena)
{
    translate(terms, SIDE_WEB, arena);
}

static enum side side_of_choice(struct search_choice choice)
{
    if (choice.kind != RECORD_KEY_CLASS) {
        return key_row_get(choice.kind)->is_mail ? SIDE_MAIL : SIDE_BOTH;
    }
    const struct slice word = slice_before_any(choice.text, " ");
    if (slice_is(word, RECORD_CLASS_MAIL) || slice_is(word, "incoming") ||
        slice_is(word, "outgoing")) {
        return SIDE_MAIL;
    }
    return slice_is(word, RECORD_DIRECTION_WEB) ? SIDE_WEB : SIDE_BOTH;
}

static enum side side_of_term(const struct search_term *term)
{
    for (size_t i = 1; i < term->count; i++) {
        if (side_of_choice(term->choices[i]) != side_of_choice(term->choices[0])) {
            return SIDE_BOTH;
        }
    }
    return term->excludes || term->count == 0 ? SIDE_BOTH : side_of_choice(term->choices[0]);
}

void search_classes_follow_direction(struct search_terms *terms, struct arena *arena)
{
    enum side side = SIDE_BOTH;
    for (size_t i = 0; side == SIDE_BOTH && i < terms->count; i++) {
        side = side_of_term(&terms->items[i]);
    }
    translate(terms, side, arena);
}
