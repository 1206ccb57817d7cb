/*
 * Choosing the next step of a case, and recognising it in the cloud.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_step.h"

#include "base/array.h"
#include "case_difference.h"

static struct case_step edit_of(const struct case_view *wanted,
                                const struct case_difference *difference)
{
    const struct slice stays = {0};
    return (struct case_step){
        .kind = CASE_STEP_EDIT,
        .describes = difference->description,
        .content = {.title = difference->title ? wanted->title : stays,
                    .description = difference->description ? wanted->description : stays,
                    .tlp = difference->tlp ? wanted->tlp : 0},
    };
}

/* Removals go first: the casebook must never be larger than a case may be, or it could not be read back. */
static struct case_step change_of(const struct case_view *wanted,
                                  const struct case_difference *difference)
{
    const struct case_step steps[] = {
        {.kind = CASE_STEP_REMOVE, .content.observables = difference->dropped},
        {.kind = CASE_STEP_REMOVE, .content.texts = difference->texts_dropped},
        {.kind = CASE_STEP_ADD, .content.observables = difference->added},
        {.kind = CASE_STEP_ADD, .content.texts = difference->texts_added},
    };
    for (size_t i = 0; i < COUNT(steps); i++) {
        if (steps[i].content.observables.count + steps[i].content.texts.count > 0) {
            return steps[i];
        }
    }
    return case_is_same(difference) ? (struct case_step){0} : edit_of(wanted, difference);
}

bool case_step_next(const struct case_view *wanted, const struct case_content *base,
                    const union list_of_observable *withheld, struct arena *arena,
                    struct case_step *out)
{
    const struct case_content nothing = {0};
    struct case_difference difference;
    if (!case_differ(wanted, base != NULL ? base : &nothing, withheld, arena, &difference)) {
        return false;
    }
    if (base == NULL) {
        *out = edit_of(wanted, &difference);
        out->kind = CASE_STEP_CREATE;
        out->content.observables = difference.added;
        out->content.texts = difference.texts_added;
    } else if (wanted->tlp > base->tlp) { /* Before anything that it is meant to protect. */
        *out = edit_of(wanted, &difference);
    } else {
        *out = change_of(wanted, &difference);
    }
    return true;
}

static size_t count_present(const struct case_content *items, const struct case_content *cloud)
{
    size_t count = 0;
    for (size_t i = 0; i < items->observables.count; i++) {
        count += observable_find(&cloud->observables, &items->observables.items[i]) <
                 cloud->observables.count;
    }
    for (size_t i = 0; i < items->texts.count; i++) {
        count += case_text_find(&cloud->texts, &items->texts.items[i]) < cloud->texts.count;
    }
    return count;
}

bool case_step_is_done(const struct case_step *step, const struct case_content *cloud)
{
    const struct case_content *sent = &step->content;
    switch ((enum case_step_kind)step->kind) {
    case CASE_STEP_ADD:
        return count_present(sent, cloud) == sent->observables.count + sent->texts.count;
    case CASE_STEP_REMOVE: return count_present(sent, cloud) == 0;
    case CASE_STEP_EDIT:
        return (sent->title.size == 0 || slice_equal(sent->title, cloud->title)) &&
               (!step->describes || slice_equal(sent->description, cloud->description)) &&
               (sent->tlp == 0 || sent->tlp == cloud->tlp);
    case CASE_STEP_NONE:
    case CASE_STEP_CREATE: break;
    }
    return true;
}
