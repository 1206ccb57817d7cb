/*
 * Looking for stopped mail among what the index calls clean.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_stopped.h"

#include "base/array.h"
#include "base/text.h"
#include "catalogue/search_notes.h"
#include "message_sample.h"
#include "protocol/note_list.h"

static bool names_clean(const struct search_term *term)
{
    bool found = false;
    for (size_t i = 0; !found && i < term->count; i++) {
        found =
            term->choices[i].kind == RECORD_KEY_CLASS && slice_is(term->choices[i].text, "clean");
    }
    return found;
}

static bool has_class(const struct message_record *message, struct slice class)
{
    return slice_is(class, record_class(message));
}

void search_stopped_note(struct report *report, const struct search_answer *answer)
{
    const struct search_terms *terms = &answer->plan->terms;
    struct search_plan plan = *answer->plan;
    plan.terms.count = 0;
    for (size_t i = 0; i < terms->count; i++) {
        if (!names_clean(&terms->items[i])) {
            search_plan_add(&plan, terms->items[i]);
        }
    }
    const bool asks_for_clean = answer->counts_by_class || plan.terms.count < terms->count;
    if (!asks_for_clean || search_plan_is_web(&plan) ||
        store_key_level(report->store) >= RECORD_STOPPED_LEVEL) {
        return;
    }
    struct search_choice clean = {RECORD_KEY_CLASS, slice_of("clean")};
    struct search_choice ends[] = {{RECORD_KEY_DISPOSITION, slice_of("dropped")},
                                   {RECORD_KEY_DISPOSITION, slice_of("quarantined")},
                                   {RECORD_KEY_DISPOSITION, slice_of("bounced")}};
    search_plan_add(&plan, (struct search_term){.choices = &clean, .count = 1});
    search_plan_add(&plan, (struct search_term){.choices = ends, .count = COUNT(ends)});
    const struct message_test is_stopped = {has_class, slice_of(RECORD_CLASS_STOPPED)};
    if (message_sample_take(report, plan, is_stopped).is_found) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_STOPPED_COUNTS_AS_CLEAN());
    }
}
