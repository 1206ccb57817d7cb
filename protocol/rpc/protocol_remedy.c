/*
 * The admin RPC's tables about remedies. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/remedy.h"

#include <strings.h>

#include "protocol/cases.h"

static const struct codec_field change_fields[] = {
    CODEC_NESTED(struct rpc_dictionary_change, 1, observable, CODEC_MESSAGE, 0,
                 &record_observable_codec),
    CODEC_FIELD(struct rpc_dictionary_change, 2, reason, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_dictionary_change, 3, request_id, CODEC_BYTES, PIVOT_REQUEST_SIZE),
    CASE_OPTIONAL(struct rpc_dictionary_change, 4),
    CODEC_OPTIONAL(struct rpc_dictionary_change, 5, expires_ms, CODEC_U64, RECORD_TIME_MAX_MS),
};
const struct codec rpc_dictionary_change_codec =
    CODEC(struct rpc_dictionary_change, "dictionary_change", change_fields);

static const struct codec_field term_fields[] = {
    CODEC_FIELD(struct rpc_dictionary_term, 1, dictionary, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_dictionary_term, 2, term, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_dictionary_term, 3, type, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_dictionary_term, 4, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_dictionary_term, 5, expires_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_dictionary_term, 6, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_dictionary_term, 7, by, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_dictionary_term, 8, reason, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_dictionary_term, 9, case_id, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_dictionary_term_codec =
    CODEC(struct rpc_dictionary_term, "dictionary_term", term_fields);

static const struct codec_field terms_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_dictionary_terms, 1, terms, CODEC_LIST, REMEDY_TERMS_MAX,
                          &rpc_dictionary_term_codec),
    CODEC_OPTIONAL(struct rpc_dictionary_terms, 2, more, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_dictionary_terms, 3, faults, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_pivot_fault_codec),
};
const struct codec rpc_dictionary_terms_codec =
    CODEC(struct rpc_dictionary_terms, "dictionary_terms", terms_fields);

static const struct codec_field search_fields[] = {
    CODEC_FIELD(struct rpc_quarantine_search, 1, quarantine, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_search, 2, appliance, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_search, 3, sender, CODEC_TEXT, MESSAGE_ADDRESS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_search, 4, recipient, CODEC_TEXT,
                   MESSAGE_ADDRESS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_search, 5, since_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_quarantine_search, 6, until_ms, CODEC_U64, RECORD_TIME_MAX_MS),
};
const struct codec rpc_quarantine_search_codec =
    CODEC(struct rpc_quarantine_search, "quarantine_search", search_fields);

static const struct codec_field message_fields[] = {
    CODEC_FIELD(struct rpc_quarantine_message, 1, appliance, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_quarantine_message, 2, id, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 3, mid, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 4, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 5, sender, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 6, recipients, CODEC_TEXTS,
                   REMEDY_RECIPIENTS_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 7, recipient_count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 8, subject, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 9, size, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 10, quarantines, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_quarantine_message, 11, generation, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_quarantine_message, 12, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 13, gateway, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 14, from_header, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 15, exit_ms, CODEC_U64, UINT64_MAX),
    DANGER_FIELD(struct rpc_quarantine_message, 16),
    CODEC_OPTIONAL(struct rpc_quarantine_message, 17, barred, CODEC_BOOL, 1),
};
const struct codec rpc_quarantine_message_codec =
    CODEC(struct rpc_quarantine_message, "quarantine_message", message_fields);

static const struct codec_field messages_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_quarantine_messages, 1, messages, CODEC_LIST,
                          REMEDY_MESSAGES_MAX, &rpc_quarantine_message_codec),
    CODEC_OPTIONAL(struct rpc_quarantine_messages, 2, more, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_quarantine_messages, 3, faults, CODEC_LIST, PIVOT_ROWS_MAX,
                          &rpc_pivot_fault_codec),
};
const struct codec rpc_quarantine_messages_codec =
    CODEC(struct rpc_quarantine_messages, "quarantine_messages", messages_fields);

static const struct codec_field act_fields[] = {
    CODEC_NESTED(struct rpc_quarantine_act, 1, search, CODEC_MESSAGE, 0,
                 &rpc_quarantine_search_codec),
    CODEC_FIELD(struct rpc_quarantine_act, 2, id, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_quarantine_act, 3, reason, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_act, 4, request_id, CODEC_BYTES, PIVOT_REQUEST_SIZE),
    CODEC_FIELD(struct rpc_quarantine_act, 5, generation, CODEC_U64, UINT64_MAX),
    CASE_OPTIONAL(struct rpc_quarantine_act, 6),
    CODEC_OPTIONAL(struct rpc_quarantine_act, 7, false_positive, CODEC_BOOL, 1),
};
const struct codec rpc_quarantine_act_codec =
    CODEC(struct rpc_quarantine_act, "quarantine_act", act_fields);

static const struct codec_field copy_fields[] = {
    CODEC_NESTED(struct rpc_quarantine_copy, 1, search, CODEC_MESSAGE, 0,
                 &rpc_quarantine_search_codec),
    CODEC_FIELD(struct rpc_quarantine_copy, 2, id, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_quarantine_copy, 3, generation, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_quarantine_copy_codec =
    CODEC(struct rpc_quarantine_copy, "quarantine_copy", copy_fields);

static const struct codec_field headers_fields[] = {
    CODEC_FIELD(struct rpc_quarantine_headers, 1, headers, CODEC_TEXT, REMEDY_HEADERS_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_quarantine_headers, 2, cut, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_quarantine_headers, 3, message, CODEC_MESSAGE, 0,
                          &rpc_quarantine_message_codec),
};
const struct codec rpc_quarantine_headers_codec =
    CODEC(struct rpc_quarantine_headers, "quarantine_headers", headers_fields);

bool remedy_quarantine_next(struct slice *rest, struct slice *out)
{
    const char *bytes = rest->data;
    size_t start = 0;
    while (start < rest->size && (bytes[start] == ',' || bytes[start] == ' ')) {
        start++;
    }
    size_t end = start;
    while (end < rest->size && bytes[end] != ',') {
        end++;
    }
    if (end == start) {
        return false;
    }
    *out = (struct slice){bytes + start, end - start};
    *rest = (struct slice){bytes + end, rest->size - end};
    return true;
}

bool remedy_quarantine_is(struct slice asked, struct slice name)
{
    const struct slice mark = slice_of(QUARANTINE_POLICY_MARK);
    const size_t start = slice_equal(slice_cut(asked, mark.size), mark) ? mark.size : 0;
    return name.size > 0 && asked.size - start == name.size &&
           strncasecmp((const char *)asked.data + start, name.data, name.size) == 0;
}
