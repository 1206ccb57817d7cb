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

static const struct codec_field token_fields[] = {
    CODEC_FIELD(struct api_token_view, 1, name, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_FIELD(struct api_token_view, 2, role, CODEC_U64, STORE_ENUM_MAX),
    CODEC_FIELD(struct api_token_view, 3, hash, CODEC_BYTES, STORE_HASH_SIZE),
    CODEC_FIELD(struct api_token_view, 4, created_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct api_token_view, 5, created_by, CODEC_TEXT, STORE_ACTOR_SIZE_MAX),
    CODEC_FIELD(struct api_token_view, 6, expires_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct api_token_view, 7, used_at_ms, CODEC_U64, UINT64_MAX),
};
static const struct codec token_codec = CODEC(struct api_token_view, "api_token", token_fields);

static const struct codec_field tokens_fields[] = {
    CODEC_NESTED_OPTIONAL(struct list_row, 1, items, CODEC_LIST, STORE_API_TOKENS_MAX,
                          &token_codec),
};
static const struct codec tokens_codec = CODEC(struct list_row, "api_tokens", tokens_fields);

struct codec_list api_tokens_get(struct txn *txn)
{
    return list_get(txn, &tokens_codec);
}

void api_tokens_put(struct txn *txn, struct codec_list tokens)
{
    list_put(txn, &tokens_codec, tokens);
}

static const struct codec revoked_codec = CODEC(struct list_row, "revoked_tokens", tokens_fields);

struct codec_list revoked_tokens_get(struct txn *txn)
{
    return list_get(txn, &revoked_codec);
}

void revoked_tokens_put(struct txn *txn, struct codec_list tokens)
{
    list_put(txn, &revoked_codec, tokens);
}

bool actor_is_former_admin(struct txn *txn, struct slice actor)
{
    struct operator_view user;
    struct slice name = actor;
    if (!slice_skip(&name, "operator ") || name.size == 0) {
        return false;
    }
    if (row_get(txn, TABLE_OPERATOR, name, &operator_row_codec, &user)) {
        return user.role != ROLE_ADMIN;
    }
    return !slice_ends(name, " (directory)");
}

static const struct codec_field proxy_enable_fields[] = {
    CODEC_FIELD(struct proxy_enable, 1, hash, CODEC_BYTES, STORE_HASH_SIZE),
    CODEC_OPTIONAL(struct proxy_enable, 2, operators, CODEC_TEXT, STORE_PROXY_GROUP_SIZE_MAX),
    CODEC_OPTIONAL(struct proxy_enable, 3, viewers, CODEC_TEXT, STORE_PROXY_GROUP_SIZE_MAX),
    CODEC_OPTIONAL(struct proxy_enable, 4, helpdesk, CODEC_TEXT, STORE_PROXY_GROUP_SIZE_MAX),
    CODEC_OPTIONAL(struct proxy_enable, 5, sign_out, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODEC_SINCE(struct proxy_enable, 6, allow_delete, CODEC_BOOL, 1, STORE_PROXY_DELETE_LEVEL),
    COMMAND_AUDIT_SEEN(struct proxy_enable, 7),
};
COMMAND_CODEC(proxy_enable);

bool proxy_row_get(struct txn *txn, struct proxy_enable *out)
{
    return row_get(txn, TABLE_META, slice_of("proxy"), &proxy_enable_codec, out) &&
           out->hash.size > 0;
}

void proxy_row_put(struct txn *txn, const struct proxy_enable *row)
{
    row_put(txn, TABLE_META, slice_of("proxy"), &proxy_enable_codec, row);
}

static const struct codec_field note_fields[] = {
    CODEC_FIELD(struct web_note_view, 1, node_id, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct web_note_view, 2, page_not_after_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct web_note_view, 3, relay_not_after_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct web_note_view, 4, at_ms, CODEC_U64, UINT64_MAX),
};
static const struct codec note_codec = CODEC(struct web_note_view, "web_note_row", note_fields);

static const struct codec_field notes_fields[] = {
    CODEC_NESTED_OPTIONAL(struct list_row, 1, items, CODEC_LIST, STORE_MEMBERS_MAX, &note_codec),
};
static const struct codec notes_codec = CODEC(struct list_row, "web_notes", notes_fields);

struct codec_list web_notes_get(struct txn *txn)
{
    return list_get(txn, &notes_codec);
}

void web_notes_put(struct txn *txn, struct codec_list notes)
{
    list_put(txn, &notes_codec, notes);
}
