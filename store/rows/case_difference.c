/*
 * Comparing a case with what the cloud has.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_difference.h"

bool observable_equal(const struct observable *left, const struct observable *right)
{
    return slice_equal(left->value, right->value) && slice_equal(left->type, right->type);
}

bool case_text_equal(const struct case_text *left, const struct case_text *right)
{
    return slice_equal(left->text, right->text) && slice_equal(left->type, right->type);
}

size_t case_observable_find(const union list_of_case_observable *list,
                            const struct observable *wanted)
{
    size_t i = 0;
    while (i < list->count && !observable_equal(&list->items[i].observable, wanted)) {
        i++;
    }
    return i;
}

size_t observable_find(const union list_of_observable *list, const struct observable *wanted)
{
    size_t i = 0;
    while (i < list->count && !observable_equal(&list->items[i], wanted)) {
        i++;
    }
    return i;
}

size_t case_note_find(const union list_of_case_note_view *list, const struct case_text *wanted)
{
    size_t i = 0;
    while (i < list->count && !case_text_equal(&list->items[i].text, wanted)) {
        i++;
    }
    return i;
}

size_t case_text_find(const union list_of_case_text *list, const struct case_text *wanted)
{
    size_t i = 0;
    while (i < list->count && !case_text_equal(&list->items[i], wanted)) {
        i++;
    }
    return i;
}

static bool differ_observables(const struct case_view *wanted, const struct case_content *cloud,
                               const union list_of_observable *withheld, struct arena *arena,
                               struct case_difference *out)
{
    const struct case_observable *ours = wanted->observables.items;
    const struct observable *theirs = cloud->observables.items;
    struct observable *added = arena_try_alloc(arena, wanted->observables.count, sizeof *added);
    struct observable *dropped = arena_try_alloc(arena, cloud->observables.count, sizeof *dropped);
    if (added == NULL || dropped == NULL) {
        return false;
    }
    out->added.items = added;
    out->dropped.items = dropped;
    for (size_t i = 0; i < wanted->observables.count; i++) {
        if (observable_find(&cloud->observables, &ours[i].observable) == cloud->observables.count &&
            observable_find(withheld, &ours[i].observable) == withheld->count) {
            added[out->added.count++] = ours[i].observable;
        }
    }
    for (size_t i = 0; i < cloud->observables.count; i++) {
        if (case_observable_find(&wanted->observables, &theirs[i]) == wanted->observables.count) {
            dropped[out->dropped.count++] = theirs[i];
        }
    }
    return true;
}

static bool differ_texts(const struct case_view *wanted, const struct case_content *cloud,
                         struct arena *arena, struct case_difference *out)
{
    const struct case_note_view *ours = wanted->notes.items;
    const struct case_text *theirs = cloud->texts.items;
    struct case_text *added = arena_try_alloc(arena, wanted->notes.count, sizeof *added);
    struct case_text *dropped = arena_try_alloc(arena, cloud->texts.count, sizeof *dropped);
    if (added == NULL || dropped == NULL) {
        return false;
    }
    out->texts_added.items = added;
    out->texts_dropped.items = dropped;
    for (size_t i = 0; i < wanted->notes.count; i++) {
        if (case_text_find(&cloud->texts, &ours[i].text) == cloud->texts.count) {
            added[out->texts_added.count++] = ours[i].text;
        }
    }
    for (size_t i = 0; i < cloud->texts.count; i++) {
        if (case_note_find(&wanted->notes, &theirs[i]) == wanted->notes.count) {
            dropped[out->texts_dropped.count++] = theirs[i];
        }
    }
    return true;
}

bool case_differ(const struct case_view *wanted, const struct case_content *cloud,
                 const union list_of_observable *withheld, struct arena *arena,
                 struct case_difference *out)
{
    *out = (struct case_difference){
        .title = !slice_equal(wanted->title, cloud->title),
        .description = !slice_equal(wanted->description, cloud->description),
        .tlp = wanted->tlp != cloud->tlp,
    };
    return differ_observables(wanted, cloud, withheld, arena, out) &&
           differ_texts(wanted, cloud, arena, out);
}

bool case_is_same(const struct case_difference *difference)
{
    return difference->added.count == 0 && difference->dropped.count == 0 &&
           difference->texts_added.count == 0 && difference->texts_dropped.count == 0 &&
           !difference->title && !difference->description && !difference->tlp;
}
