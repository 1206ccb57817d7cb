/*
 * The admin RPC's tables for the help desk. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/cases.h"
#include "protocol/deliveries.h"
#include "protocol/note_list.h"
#include "protocol/record_result.h"

static const struct codec_field search_fields[] = {
    CODEC_OPTIONAL(struct rpc_delivery_search, 1, text, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_search, 2, since_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_delivery_search, 3, until_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_delivery_search, 4, before_sequence, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_search, 5, before_time_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_delivery_search, 6, from, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_search, 7, to, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
};
const struct codec rpc_delivery_search_codec =
    CODEC(struct rpc_delivery_search, "delivery_search", search_fields);

static const struct codec_field action_fields[] = {
    CODEC_OPTIONAL(struct message_action, 1, at_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct message_action, 2, action, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct message_action, 3, quarantine, CODEC_TEXT, MESSAGE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct message_action, 4, by, CODEC_TEXT, MESSAGE_TEXT_SIZE_MAX),
    CASE_OPTIONAL(struct message_action, 5),
};
static const struct codec action_codec =
    CODEC(struct message_action, "delivery_action", action_fields);

static const struct codec_field result_fields[] = {
    CODEC_FIELD(struct rpc_delivery_result, 1, disposition, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 2, recipients, CODEC_TEXTS, MESSAGE_RECIPIENTS_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 3, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 4, quarantine, CODEC_TEXT, CODEC_TEXTS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 5, cause, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 6, name, CODEC_TEXT, CODEC_TEXTS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 7, code, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 8, unlisted, CODEC_U64, RECORD_NUMBER_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_delivery_result, 9, action, CODEC_MESSAGE, 0, &action_codec),
    CODEC_OPTIONAL(struct rpc_delivery_result, 10, central, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_delivery_result, 11, reason, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 12, state, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 13, aliases, CODEC_TEXTS, MESSAGE_ALIASES_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_result, 14, disarmed, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_delivery_result, 15, what, CODEC_MESSAGE, 0, &coded_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_delivery_result, 16, why, CODEC_MESSAGE, 0, &coded_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_delivery_result, 17, remarks, CODEC_LIST, RECORD_REMARKS_MAX,
                          &coded_codec),
    CODEC_OPTIONAL(struct rpc_delivery_result, 18, stripped, CODEC_BOOL, 1),
};
static const struct codec result_codec =
    CODEC(struct rpc_delivery_result, "delivery_result", result_fields);

static const struct codec_field delivery_fields[] = {
    CODEC_FIELD(struct rpc_delivery, 1, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_delivery, 2, sender, CODEC_TEXT, CODEC_TEXTS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery, 3, from, CODEC_TEXT, CODEC_TEXTS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery, 4, recipients, CODEC_TEXTS, MESSAGE_RECIPIENTS_MAX),
    CODEC_OPTIONAL(struct rpc_delivery, 5, message_id, CODEC_TEXT, CODEC_TEXTS_SIZE_MAX),
    CODEC_FIELD(struct rpc_delivery, 6, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery, 7, mid, CODEC_U64, RECORD_NUMBER_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_delivery, 8, results, CODEC_LIST, MESSAGE_OUTCOMES_MAX,
                          &result_codec),
    CODEC_OPTIONAL(struct rpc_delivery, 9, findings, CODEC_TEXTS, RECORD_FINDINGS_MAX),
    CASE_OPTIONAL(struct rpc_delivery, 10),
    DANGER_FIELD(struct rpc_delivery, 20),
    CODEC_OPTIONAL(struct rpc_delivery, 21, barred, CODEC_BOOL, 1),
};
static const struct codec delivery_codec =
    CODEC(struct rpc_delivery, "mail_delivery", delivery_fields);

static const struct codec_field name_fields[] = {
    CODEC_OPTIONAL(struct rpc_delivery_name, 1, field, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_name, 2, addresses, CODEC_TEXTS, RPC_PERSON_ADDRESSES_MAX),
    CODEC_OPTIONAL(struct rpc_delivery_name, 3, sure, CODEC_BOOL, 1),
};
static const struct codec name_codec =
    CODEC(struct rpc_delivery_name, "delivery_name", name_fields);

static const struct codec_field deliveries_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_deliveries, 1, messages, CODEC_LIST, RPC_DELIVERIES_MAX,
                          &delivery_codec),
    CODEC_FIELD(struct rpc_deliveries, 2, more, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_deliveries, 3, incomplete, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_deliveries, 4, deleted_before_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_deliveries, 5, next, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_deliveries, 6, next_time_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_deliveries, 7, recipients_cut, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_deliveries, 8, misdated, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_deliveries, 9, notes, CODEC_LIST, RPC_NOTES_MAX,
                          &rpc_note_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_deliveries, 10, names, CODEC_LIST, RPC_DELIVERY_WORDS_MAX,
                          &name_codec),
};
const struct codec rpc_deliveries_codec =
    CODEC(struct rpc_deliveries, "deliveries", deliveries_fields);

static const struct codec_field age_fields[] = {
    CODEC_FIELD(struct rpc_freshness, 1, stale, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_freshness, 2, age_ms, CODEC_U64, UINT64_MAX),
};
static const struct codec age_codec = CODEC(struct rpc_freshness, "delivery_freshness", age_fields);

static const struct codec_field person_fields[] = {
    CODEC_FIELD(struct rpc_person, 1, name, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_person, 2, recipients, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_person, 3, to, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
};
const struct codec rpc_person_codec = CODEC(struct rpc_person, "person_name", person_fields);

static const struct codec_field person_addresses_fields[] = {
    CODEC_OPTIONAL(struct rpc_person_addresses, 1, addresses, CODEC_TEXTS,
                   RPC_PERSON_ADDRESSES_MAX),
    CODEC_OPTIONAL(struct rpc_person_addresses, 2, sure, CODEC_BOOL, 1),
    CODEC_NESTED(struct rpc_person_addresses, 3, freshness, CODEC_MESSAGE, 0, &age_codec),
};
const struct codec rpc_person_addresses_codec =
    CODEC(struct rpc_person_addresses, "person_addresses", person_addresses_fields);

static const struct codec_field release_ask_fields[] = {
    CODEC_FIELD(struct rpc_release_ask, 1, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct rpc_release_ask, 2, mid, CODEC_U64, RECORD_NUMBER_MAX),
    CODEC_OPTIONAL(struct rpc_release_ask, 3, at_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_FIELD(struct rpc_release_ask, 4, recipient, CODEC_TEXT, MESSAGE_ADDRESS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_release_ask, 5, note, CODEC_TEXT, RPC_RELEASE_NOTE_SIZE_MAX),
};
const struct codec rpc_release_ask_codec =
    CODEC(struct rpc_release_ask, "release_ask", release_ask_fields);

static const struct codec_field release_fields[] = {
    CODEC_OPTIONAL(struct rpc_release, 1, alert, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_release, 2, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_release, 3, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_release, 4, mid, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_release, 5, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_release, 6, sender, CODEC_TEXT, MESSAGE_ADDRESS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_release, 7, recipient, CODEC_TEXT, MESSAGE_ADDRESS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_release, 8, quarantine, CODEC_TEXT, MESSAGE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_release, 9, asked_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_release, 10, asked_by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_release, 11, done_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_release, 12, done_by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_release, 13, reason, CODEC_TEXT, RPC_RELEASE_NOTE_SIZE_MAX),
    DANGER_FIELD(struct rpc_release, 14),
};
const struct codec rpc_release_codec = CODEC(struct rpc_release, "release", release_fields);

static const struct codec_field releases_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_releases, 1, requests, CODEC_LIST, RPC_RELEASES_MAX,
                          &rpc_release_codec),
    CODEC_NESTED(struct rpc_releases, 2, freshness, CODEC_MESSAGE, 0, &age_codec),
};
const struct codec rpc_releases_codec = CODEC(struct rpc_releases, "releases", releases_fields);
