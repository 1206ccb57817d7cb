/*
 * The stored form of API tokens, of the reverse proxy and of the gateways' notes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_access_row.h"
#include "base/text.h"
#include "command_fields.h"
#include "store/command.h"

struct list_row {
    struct codec_list items;
};

static struct codec_list list_get(struct txn *txn, const struct codec *codec)
{
    struct list_row row;
    return row_get(txn, TABLE_META, slice_of(codec->name), codec, &row) ? row.items
                                                                        : (struct codec_list){0};
}

static void list_put(struct txn *txn, const struct codec *codec, struct codec_list items)
{
    row_put(txn, TABLE_META, slice_of(codec->name), codec, &(struct list_row){items});
}

static const struct codec_field tokens_fields[] = {
    CODEC_NESTED_OPTIONAL(struct list_row, 1, items, CODEC_LIST, STORE_API_TOKENS_MAX,
                          &api_token_view_codec),
};
static const struct codec tokens_codec = CODEC(struct list_row, "api_tokens", tokens_fields);

union list_of_api_token_view api_tokens_get(struct txn *txn)
{
    return (union list_of_api_token_view){.any = list_get(txn, &tokens_codec)};
}

void api_tokens_put(struct txn *txn, union list_of_api_token_view tokens)
{
    list_put(txn, &tokens_codec, tokens.any);
}

static const struct codec revoked_codec = CODEC(struct list_row, "revoked_tokens", tokens_fields);

union list_of_api_token_view revoked_tokens_get(struct txn *txn)
{
    return (union list_of_api_token_view){.any = list_get(txn, &revoked_codec)};
}

void revoked_tokens_put(struct txn *txn, union list_of_api_token_view tokens)
{
    list_put(txn, &revoked_codec, tokens.any);
}

bool actor_is_former_admin(struct txn *txn, struct slice actor)
{
    struct operator_view user;
    struct slice name = actor;
    if (!slice_skip(&name, "operator ") || name.size == 0) {
        return false;
    }
    if (row_get(txn, TABLE_OPERATOR, name, &operator_view_codec, &user)) {
        return user.role != ROLE_ADMIN;
    }
    return !slice_ends(name, " (directory)");
}

bool proxy_row_get(struct txn *txn, struct proxy_enable *out)
{
    return row_get(txn, TABLE_META, slice_of("proxy"), &proxy_enable_codec, out) &&
           out->hash.size > 0;
}

void proxy_row_put(struct txn *txn, const struct proxy_enable *row)
{
    row_put(txn, TABLE_META, slice_of("proxy"), &proxy_enable_codec, row);
}

static const struct codec_field notes_fields[] = {
    CODEC_NESTED_OPTIONAL(struct list_row, 1, items, CODEC_LIST, STORE_MEMBERS_MAX,
                          &web_note_view_codec),
};
static const struct codec notes_codec = CODEC(struct list_row, "web_notes", notes_fields);

union list_of_web_note_view web_notes_get(struct txn *txn)
{
    return (union list_of_web_note_view){.any = list_get(txn, &notes_codec)};
}

void web_notes_put(struct txn *txn, union list_of_web_note_view notes)
{
    list_put(txn, &notes_codec, notes.any);
}
