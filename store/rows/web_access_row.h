/*
 * The rows of the web gateways in the meta table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_WEB_ACCESS_ROW_H
#define STORE_WEB_ACCESS_ROW_H

#include "rows.h"
#include "store/web_access.h"

struct proxy_enable;

union list_of_api_token_view api_tokens_get(struct txn *txn);
void api_tokens_put(struct txn *txn, union list_of_api_token_view tokens);
union list_of_api_token_view revoked_tokens_get(struct txn *txn);
void revoked_tokens_put(struct txn *txn, union list_of_api_token_view tokens);

/* `actor` did something that only an administrator may do. "operator eve" is a former one unless the user eve has that
 * role now. "uid 0" and "operator eve (directory)" never are, because the state does not hold their roles. */
bool actor_is_former_admin(struct txn *txn, struct slice actor);

/* False while no reverse proxy is enabled: the row has no hash. */
bool proxy_row_get(struct txn *txn, struct proxy_enable *out);
void proxy_row_put(struct txn *txn, const struct proxy_enable *row);

/* Of struct web_note_view: at most one for each member. */
union list_of_web_note_view web_notes_get(struct txn *txn);
void web_notes_put(struct txn *txn, union list_of_web_note_view notes);

#endif
