/*
 * Making watches of the open cases, and comparing a message with them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_watches.h"

#include "campaign/case_campaign.h"
#include "node/view_text.h"
#include "protocol/delivery.h"
#include "protocol/link_visit.h"

struct lists {
    /* Of struct watched. */
    struct buffer mail;
    struct buffer web;
    /* Of pointers to struct case_campaign. */
    struct buffer campaigns;
};

static union codec_texts copy_texts(struct arena *arena, union codec_texts texts)
{
    struct slice *copies = arena_alloc(arena, texts.count, sizeof *copies);
    for (size_t i = 0; i < texts.count; i++) {
        copies[i] = arena_copy(arena, texts.items[i]);
    }
    return (union codec_texts){.items = copies, .count = texts.count};
}

/* A wave can be large, so only what the watches need is kept of it. */
static void add_case(struct lists *lists, uint64_t id, const struct case_campaign *campaign,
                     struct arena *arena)
{
    const struct watch_view watch = {.name = view_text(arena, "case %llu", (unsigned long long)id),
                                     .casebook = id,
                                     .after = campaign->sequence};
    struct case_campaign *kept = arena_alloc(arena, 1, sizeof *kept);
    kept->harmless = copy_texts(arena, campaign->harmless);
    for (size_t i = 0; i < campaign->searches.count; i++) {
        struct watched mail = {.watch = watch};
        mail.watch.search = arena_copy(arena, campaign->searches.items[i]);
        buffer_append(&lists->mail, &mail, sizeof mail);
        buffer_append(&lists->campaigns, (const void *)&kept, sizeof(struct case_campaign *));
    }
    const struct case_observable *telling = campaign->telling.items;
    struct case_observable *sites = arena_alloc(arena, campaign->telling.count, sizeof *sites);
    struct watched web = {.watch = watch, .observables.items = sites};
    for (size_t i = 0; i < campaign->telling.count; i++) {
        const struct observable *one = &telling[i].observable;
        sites[web.observables.count++] = (struct case_observable){
            .observable = {arena_copy(arena, one->type), arena_copy(arena, one->value)},
            .at_ms = telling[i].at_ms};
    }
    buffer_append(&lists->web, &web, sizeof web);
}

/* Move the items of the buffer into the arena. */
static struct codec_list keep_list(struct buffer *list, size_t item_size, struct arena *arena)
{
    const struct codec_list kept = {arena_alloc(arena, list->size / item_size, item_size),
                                    list->size / item_size};
    if (kept.count > 0) {
        memcpy(kept.items, list->data, list->size);
    }
    buffer_release(list);
    return kept;
}

struct status case_watches_read(struct store *store, struct arena *arena, struct case_watches *out)
{
    struct lists lists = {0};
    struct status status;
    uint64_t id = 0;
    do {
        struct arena scratch = {0};
        struct case_view view;
        struct slice wave;
        struct case_campaign campaign;
        status = store_case_open_next(store, &scratch, &id, &view, &wave);
        if (!failed(status) && id != 0 && case_campaign_of(&view, wave, &scratch, &campaign)) {
            add_case(&lists, id, &campaign, arena);
        }
        arena_release(&scratch);
    } while (!failed(status) && id != 0);
    const struct codec_list mail = keep_list(&lists.mail, sizeof(struct watched), arena);
    const struct codec_list web = keep_list(&lists.web, sizeof(struct watched), arena);
    out->campaigns = (const struct case_campaign **)keep_list(&lists.campaigns,
                                                              sizeof(struct case_campaign *), arena)
                         .items;
    if (!failed(status)) {
        status = watch_set_init(&out->mail, mail, arena);
    }
    return failed(status) ? status : watch_set_init(&out->web, web, arena);
}

/* Mail that is on its way is looked at again when it arrives. */
static bool adds_work(const struct message_record *message, struct arena *scratch)
{
    if (record_form_of(message)->kind == RECORD_WEB) {
        const struct link_request request = link_request_of(message, scratch);
        return request.seen != LINK_VISIT_NONE && !request.is_picture &&
               record_answers(message, RECORD_KEY_DISPOSITION, slice_of("allowed"));
    }
    const union delivery_list deliveries = record_deliveries(message, 0, scratch);
    bool found = false;
    for (size_t i = 0; i < deliveries.count && !found; i++) {
        const enum delivery_state state = deliveries.items[i].state;
        found = state == DELIVERY_DELIVERED || state == DELIVERY_HELD ||
                (state == DELIVERY_UNKNOWN && !message->supplement);
    }
    return found;
}

const struct watch_view *case_watches_match(const struct case_watches *watches,
                                            const struct record_view *record,
                                            const struct message_record *message,
                                            struct arena *scratch, struct watch_hit *hit)
{
    const bool is_web = record_form_of(message)->kind == RECORD_WEB;
    const struct watch_set *set = is_web ? &watches->web : &watches->mail;
    if (set->count == 0) {
        return NULL;
    }
    struct watch_hit *hits = arena_alloc(
        scratch, set->count > STORE_WATCHES_MAX ? set->count : STORE_WATCHES_MAX, sizeof *hits);
    if (failed(watch_set_match(set, record, message, scratch, hits))) {
        return NULL;
    }
    for (size_t i = set->count; i-- > 0;) {
        if (hits[i].matches && !hits[i].is_guess &&
            (is_web || !case_campaign_has_released(watches->campaigns[i], message))) {
            *hit = hits[i];
            return adds_work(message, scratch) ? &set->watches[i].watch : NULL;
        }
    }
    return NULL;
}
