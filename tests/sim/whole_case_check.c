/*
 * At the end each case, and its casebook, has exactly what its analyst and the colleague were told is done.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "casebook_json.h"
#include "json_read.h"
#include "whole_cases.h"

static void on_refreshed(void *argument, struct status status)
{
    struct whole_case *at = argument;
    at->refreshed = at->refreshed || !failed(status);
}

/* What the colleague wrote last comes here only when somebody looks: so each case is looked at once more. */
bool case_is_settled(const struct site *leader)
{
    struct whole_cases *cases = leader->node->world->whole->cases;
    struct arena arena = {0};
    uint64_t due;
    bool settled = store_case_due(leader->node->store, &arena, 0, &due).code == STATUS_NOT_FOUND;
    arena_release(&arena);
    for (unsigned i = 0; i < WHOLE_ANALYSTS; i++) {
        settled = settled && cases->analysts[i].deed == DEED_NONE;
    }
    for (size_t i = 0; i < cases->count && settled; i++) {
        struct whole_case *at = &cases->all[i];
        settled = at->removed || at->refreshed;
        if (!settled && leader->cloud->casebook.id == 0) {
            cloud_case_refresh(leader->cloud, at->id, on_refreshed, at);
        }
    }
    return settled;
}

/* Of a casebook that was deleted, the colleague's last changes may never have come here. */
static const char *wrong_in_list(const struct whole_case *at, const json_t *content,
                                 enum whole_list list)
{
    size_t length = 0;
    for (unsigned i = 0; i < SIDE_COUNT * WHOLE_ITEMS; i++) {
        enum whole_side side = i < WHOLE_ITEMS ? SIDE_HERE : SIDE_THERE;
        const char *item = whole_item(side, i % WHOLE_ITEMS);
        size_t count = casebook_count(content, list, item);
        size_t wanted = at->has[list][side][i % WHOLE_ITEMS];
        if (count != wanted && (side == SIDE_HERE || !at->deleted_there)) {
            return item;
        }
        length += count;
    }
    return length == casebook_length(content, list) ? NULL : "an item that nobody added";
}

/* NULL if nothing is. */
static const char *wrong_in(const struct whole_case *at, const json_t *content)
{
    if (!slice_equal(json_text(content, "tlp"), slice_of(casebook_tlp(at->tlp)))) {
        return "the TLP";
    }
    if (!slice_equal(json_text(content, "title"), slice_of(at->title)) &&
        (at->titled_by == SIDE_HERE || !at->deleted_there)) {
        return "the title";
    }
    if (!slice_equal(json_text(content, "description"), slice_of(at->description))) {
        return "the description";
    }
    const char *wrong = wrong_in_list(at, content, LIST_OBSERVABLES);
    return wrong != NULL ? wrong : wrong_in_list(at, content, LIST_NOTES);
}

static json_t *string_of(struct slice text)
{
    return json_stringn(text.size > 0 ? text.data : "", text.size);
}

/* In the shape of a casebook, so that one check serves both. */
static json_t *content_of(const struct case_view *view)
{
    json_t *values = json_array();
    json_t *texts = json_array();
    for (size_t i = 0; i < view->observables.count; i++) {
        json_t *value = string_of(view->observables.items[i].observable.value);
        (void)json_array_append_new(values, json_pack("{s:o}", "value", value));
    }
    for (size_t i = 0; i < view->notes.count; i++) {
        (void)json_array_append_new(
            texts, json_pack("{s:o}", "text", string_of(view->notes.items[i].text.text)));
    }
    return json_pack("{s:o,s:o,s:s,s:o,s:o}", "title", string_of(view->title), "description",
                     string_of(view->description), "tlp", casebook_tlp(view->tlp), "observables",
                     values, "texts", texts);
}

static const char *wrong_here(const struct whole_case *at, struct store *store, struct arena *arena)
{
    struct case_view view;
    if (failed(store_case(store, arena, at->id, &view))) {
        return at->removed ? NULL : "it is gone";
    }
    if (at->removed) {
        return "it was removed";
    }
    if (view.fault != (at->deleted_there ? CASE_FAULT_DELETED : CASE_FAULT_NONE)) {
        return "what it says of the cloud";
    }
    json_t *content = content_of(&view);
    const char *wrong = wrong_in(at, content);
    json_decref(content);
    return wrong;
}

static const char *wrong_there(const struct whole_case *at)
{
    if (at->removed || at->deleted_there) {
        return at->content != NULL ? "it was removed" : NULL;
    }
    return at->content != NULL ? wrong_in(at, at->content) : "it has no casebook";
}

void case_check_end(struct world *world)
{
    const struct whole_cases *cases = world->whole->cases;
    for (size_t i = 0; i < cases->count; i++) {
        struct arena arena = {0};
        const char *here = wrong_here(&cases->all[i], whole_furthest(world), &arena);
        const char *there = wrong_there(&cases->all[i]);
        unsigned long long id = cases->all[i].id;
        if (here != NULL) {
            check_fail(world, VERDICT_LOST, "case %llu is wrong here: %s", id, here);
        } else if (there != NULL) {
            check_fail(world, VERDICT_LOST, "case %llu is wrong in the cloud: %s", id, there);
        }
        arena_release(&arena);
    }
}
