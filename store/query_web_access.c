/*
 * Queries on API tokens, the reverse proxy and the certificates of the web gateways.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/web_access_row.h"
#include "store/command.h"
#include "store_state.h"

struct status store_api_tokens(struct store *store, struct arena *arena,
                               union list_of_api_token_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = api_tokens_get(&txn);
    return reader_end(&txn, store, true, "API tokens");
}

struct status store_revoked_tokens(struct store *store, struct arena *arena,
                                   union list_of_api_token_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = revoked_tokens_get(&txn);
    return reader_end(&txn, store, true, "API tokens");
}

bool store_is_former_admin(struct store *store, struct arena *arena, struct slice actor)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    const bool is_former = actor_is_former_admin(&txn, actor);
    return failed(reader_end(&txn, store, true, "user")) || is_former;
}

struct status store_proxy(struct store *store, struct arena *arena, struct proxy_enable *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    const bool found = proxy_row_get(&txn, out);
    return reader_end(&txn, store, found, "reverse proxy");
}

struct status store_web_note(struct store *store, struct arena *arena, uint64_t node_id,
                             struct web_note_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    const union list_of_web_note_view notes = web_notes_get(&txn);
    const struct web_note_view *all = notes.items;
    *out = (struct web_note_view){0};
    for (size_t i = 0; i < notes.count; i++) {
        if (all[i].node_id == node_id) {
            *out = all[i];
        }
    }
    return reader_end(&txn, store, true, "web note");
}

static void add_certificate(struct codec_list *list, struct web_certificate certificate)
{
    if (certificate.not_after_ms != 0) {
        ((struct web_certificate *)list->items)[list->count++] = certificate;
    }
}

struct status store_web_certificates(struct store *store, struct arena *arena, uint64_t now_ms,
                                     struct codec_list *out)
{
    struct txn txn;
    *out = (struct codec_list){
        .items = arena_try_alloc(arena, STORE_MEMBERS_MAX, 2 * sizeof(struct web_certificate))};
    if (out->items == NULL) {
        return fail(STATUS_NO_MEMORY, "list certificates");
    }
    reader_begin(&txn, store, arena);
    const union list_of_web_note_view notes = web_notes_get(&txn);
    const struct web_note_view *all = notes.items;
    for (size_t i = 0; i < notes.count; i++) {
        struct member member;
        if (now_ms < all[i].at_ms + WEB_NOTE_LIFE_MS &&
            member_row_get(&txn, all[i].node_id, &member) && member.standing != STANDING_REMOVED) {
            add_certificate(
                out, (struct web_certificate){"page", member.name, all[i].page_not_after_ms});
            add_certificate(
                out, (struct web_certificate){"relay", member.name, all[i].relay_not_after_ms});
        }
    }
    return reader_end(&txn, store, true, "web certificates");
}
