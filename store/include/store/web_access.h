/*
 * What the state knows of the web gateways: the tokens of the HTTP API, the reverse proxy, and when
 * the gateways' certificates expire. From level 4 on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_WEB_ACCESS_H
#define STORE_WEB_ACCESS_H

#include "base/units.h"
#include "store/schema/web_access.h"
#include "store/store.h"

struct proxy_enable;

#define STORE_API_TOKENS_MAX 200 /* Each call with a token reads them all. */

/* From it on, the state has the last use of tokens, revoked tokens, and the proxy's sign-out. */
#define STORE_WEB_REVIEW_LEVEL 5

/* From this level on, API tokens and join tokens are revoked when their creator is demoted or removed. */
#define STORE_TOKEN_CREATOR_LEVEL 9

/* Of struct api_token_view, the oldest first. An expired one stays until it is revoked. */
MUST_USE struct status store_api_tokens(struct store *store, struct arena *arena,
                                        union list_of_api_token_view *out);

/* The last STORE_API_TOKENS_MAX that were revoked, so that the access log can name one that is still tried. */
MUST_USE struct status store_revoked_tokens(struct store *store, struct arena *arena,
                                            union list_of_api_token_view *out);

/* Whether the actor is a local user who has been demoted or removed. True if the state cannot be read. */
bool store_is_former_admin(struct store *store, struct arena *arena, struct slice actor);

/* STATUS_NOT_FOUND while no reverse proxy is enabled. */
MUST_USE struct status store_proxy(struct store *store, struct arena *arena,
                                   struct proxy_enable *out);

/* A running gateway renews its note after a day. One that was taken out of service is forgotten. */
#define WEB_NOTE_RENEW_MS DAY_MS
#define WEB_NOTE_LIFE_MS (3 * WEB_NOTE_RENEW_MS)

/* All zero if there is none of that node. */
MUST_USE struct status store_web_note(struct store *store, struct arena *arena, uint64_t node_id,
                                      struct web_note_view *out);

struct web_certificate {
    const char *kind; /* "page" or "relay" */
    struct slice node;
    uint64_t not_after_ms;
};

/* Of struct web_certificate: those that members' gateways have reported lately. */
MUST_USE struct status store_web_certificates(struct store *store, struct arena *arena,
                                              uint64_t now_ms, struct codec_list *out);

#endif
