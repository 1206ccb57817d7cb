/*
 * The table of observables, and the ways from a type to a search and back.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/observable_table.h"

#include "base/array.h"

/* clang-format off */
static const struct observable_row rows[] = {
    {"url", RECORD_KEY_URL, .keys = {RECORD_KEY_URL},
     .relay_keys = {RECORD_KEY_URL}, .relay_field = "url"},
    {"email", RECORD_KEY_SENDER, .keys = {RECORD_KEY_SENDER, RECORD_KEY_FROM, RECORD_KEY_REPLY_TO},
     .relay_keys = {RECORD_KEY_SENDER, RECORD_KEY_RECIPIENT}, .relay_field = SEARCH_KEY_ADDRESS},
    {"sha256", RECORD_KEY_SHA256, .keys = {RECORD_KEY_SHA256},
     .relay_keys = {RECORD_KEY_SHA256}, .relay_field = "sha256"},
    {"ip", RECORD_KEY_IP, .keys = {RECORD_KEY_IP},
     .relay_keys = {RECORD_KEY_IP}, .relay_field = "ip"},
    {"domain", RECORD_KEY_DOMAIN, .keys = {RECORD_KEY_PARENT_DOMAIN},
     .narrower_keys = {RECORD_KEY_DOMAIN, RECORD_KEY_SENDER_DOMAIN, RECORD_KEY_FROM_DOMAIN},
     .relay_keys = {RECORD_KEY_DOMAIN}, .relay_field = "domain"},

    {"ipv6", RECORD_KEY_IP, .keys = {RECORD_KEY_IP},
     .relay_keys = {RECORD_KEY_IP}, .relay_field = "ip"},
    {"network", .keys = {RECORD_KEY_NETWORK}, .is_search_only = true},
    {"email_messageid", RECORD_KEY_MESSAGE_ID, .keys = {RECORD_KEY_MESSAGE_ID},
     .relay_keys = {RECORD_KEY_MESSAGE_ID}, .relay_field = "message_id"},
    {"file_name", .keys = {RECORD_KEY_FILE}, .relay_keys = {RECORD_KEY_FILE}, .relay_field = "file"},
    {"email_subject", .relay_keys = {RECORD_KEY_WORD}, .relay_field = "subject"},
    {"cisco_mid", .relay_keys = {RECORD_KEY_MID}, .relay_field = "mid", .is_search_only = true},
    {"user", .keys = {RECORD_KEY_USER}},
    {.type = "hostname"},
    {.type = "sha1"},
    {.type = "md5"},
};
/* clang-format on */

/* The first rows are the types that a value shows by its form. A link may have an "@", so it is tried first. */
#define EVIDENT_ROW_COUNT 5

const struct observable_row *observable_row_find(struct slice type)
{
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (slice_equal(type, slice_of(rows[i].type))) {
            return &rows[i];
        }
    }
    return NULL;
}

/* NULL if the value does not have the row's form. */
static const char *type_in_row(const struct observable_row *row, struct slice value)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    if (!record_key_normalise(row->form, value, buffer, &value)) {
        return NULL;
    }
    const bool is_v6 = row->form == RECORD_KEY_IP && memchr(value.data, ':', value.size) != NULL;
    return is_v6 ? "ipv6" : row->type;
}

static bool has_key(const struct observable_row *row, enum record_key_kind kind)
{
    bool found = false;
    for (size_t i = 0; i < OBSERVABLE_KEYS_MAX; i++) {
        found = found || row->keys[i] == kind || row->narrower_keys[i] == kind;
    }
    return found;
}

const char *observable_type_of_choice(struct search_choice choice)
{
    for (const struct observable_row *row = rows; row < rows + EVIDENT_ROW_COUNT; row++) {
        if (has_key(row, choice.kind)) {
            return type_in_row(row, choice.text);
        }
    }
    return NULL;
}

const char *observable_type_of_value(struct slice value)
{
    const char *type = NULL;
    for (size_t i = 0; i < EVIDENT_ROW_COUNT && type == NULL; i++) {
        type = type_in_row(&rows[i], value);
    }
    return type;
}

size_t observable_choices(struct slice type, struct slice value, uint64_t key_level,
                          struct search_choice out[OBSERVABLE_KEYS_MAX])
{
    const struct observable_row *row = observable_row_find(type);
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    if (row == NULL || row->keys[0] == 0) {
        return 0;
    }
    /* A case from the cloud may hold anything, and a part of an address would find other people. */
    if (!row->is_search_only && !record_key_normalise(row->keys[0], value, buffer, &normal)) {
        return 0;
    }
    size_t count = 0;
    for (size_t i = 0; i < OBSERVABLE_KEYS_MAX && row->keys[i] != 0; i++) {
        const unsigned level = key_row_get(row->keys[i])->level;
        if (level <= RECORD_KEYS_LEVEL || level <= key_level) {
            out[count++] = (struct search_choice){row->keys[i], value};
        }
    }
    return count;
}

/* In a text, "from" stands for the envelope sender and the From header together. */
static const char *field_of(enum record_key_kind kind)
{
    return kind == RECORD_KEY_SENDER || kind == RECORD_KEY_FROM ? "from"
                                                                : key_row_get(kind)->text_name;
}

void observable_search_print(const struct search_choice *choices, size_t count, struct buffer *out)
{
    for (size_t i = 0; i < count; i++) {
        const char *field = field_of(choices[i].kind);
        if (i == 0 || strcmp(field, field_of(choices[i - 1].kind)) != 0) {
            buffer_print(out, "%s", i > 0 ? " or " : "");
            search_value_print(out, slice_of(field), choices[i].text);
        }
    }
}
