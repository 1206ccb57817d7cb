/*
 * The admin RPC's tables about entries of appliances. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/entries.h"

static const struct codec_field rpc_entry_add_fields[] = {
    CODEC_FIELD(struct rpc_entry_add, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_entry_add, 2, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 3, machine, CODEC_TEXT, RPC_ENTRY_HOST_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 4, ssh, CODEC_TEXT, RPC_ENTRY_HOST_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 5, ssh_user, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 6, host_key, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 7, sha1, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_entry_add, 8, new_key, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_entry_add, 9, replace, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_entry_add, 10, cluster, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 11, rest_url, CODEC_TEXT, RPC_ENTRY_HOST_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 12, rest_user, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 13, password, CODEC_TEXT, RPC_PASSWORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 14, certificate, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_add, 15, rest_ca, CODEC_TEXT, RPC_ENTRY_CA_SIZE_MAX),
};
const struct codec rpc_entry_add_codec =
    CODEC(struct rpc_entry_add, "entry_add", rpc_entry_add_fields);

static const struct codec_field rpc_entry_pins_fields[] = {
    CODEC_OPTIONAL(struct rpc_entry_pins, 1, host_key, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_pins, 2, certificate, CODEC_TEXT, RPC_NAME_SIZE_MAX),
};
const struct codec rpc_entry_pins_codec =
    CODEC(struct rpc_entry_pins, "entry_pins", rpc_entry_pins_fields);

static const struct codec_field rpc_entry_fields[] = {
    CODEC_FIELD(struct rpc_entry, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_entry, 2, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 3, ssh, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 4, host_key, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 5, registration, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 6, detail, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 7, since_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 8, release, CODEC_TEXT, RPC_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 9, clustered, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_entry, 10, proven, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_entry, 11, accepted, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 12, stopped, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_entry, 13, machine, CODEC_TEXT, RPC_ENTRY_HOST_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 14, sha1, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_entry, 15, cluster, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 16, rest_url, CODEC_TEXT, RPC_ENTRY_HOST_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 17, rest_user, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 18, certificate, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 19, rest_ca, CODEC_TEXT, RPC_ENTRY_CA_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 20, rest, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 21, rest_error, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry, 22, management, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_entry, 23, filter_fault, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODED_FIELD(struct rpc_entry, 24, detail_coded),
    CODED_FIELD(struct rpc_entry, 25, rest_error_coded),
    CODED_FIELD(struct rpc_entry, 26, filter_fault_coded),
};
const struct codec rpc_entry_codec = CODEC(struct rpc_entry, "entry", rpc_entry_fields);

static const struct codec_field rpc_entries_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_entries, 1, entries, CODEC_LIST, RPC_ENTRIES_MAX,
                          &rpc_entry_codec),
    CODEC_OPTIONAL(struct rpc_entries, 2, public_key, CODEC_TEXT, RPC_PUBLIC_KEY_SIZE_MAX),
    CODEC_NESTED(struct rpc_entries, 3, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_entries_codec = CODEC(struct rpc_entries, "entries", rpc_entries_fields);

static const struct codec_field rpc_entry_need_fields[] = {
    CODEC_FIELD(struct rpc_entry_need, 1, name, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_entry_need, 2, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_need, 3, detail, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODED_FIELD(struct rpc_entry_need, 4, name_coded),
    CODED_FIELD(struct rpc_entry_need, 5, detail_coded),
};
const struct codec rpc_entry_need_codec =
    CODEC(struct rpc_entry_need, "entry_need", rpc_entry_need_fields);

static const struct codec_field rpc_entry_checked_fields[] = {
    CODEC_NESTED(struct rpc_entry_checked, 1, entry, CODEC_MESSAGE, 0, &rpc_entry_codec),
    CODEC_OPTIONAL(struct rpc_entry_checked, 2, transcript, CODEC_TEXT, RPC_TRANSCRIPT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_entry_checked, 3, rest_serial_seen, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_entry_checked, 4, needs, CODEC_LIST, RPC_ENTRY_NEEDS_MAX,
                          &rpc_entry_need_codec),
};
const struct codec rpc_entry_checked_codec =
    CODEC(struct rpc_entry_checked, "entry_checked", rpc_entry_checked_fields);

static const struct codec_field rpc_entry_accept_fields[] = {
    CODEC_FIELD(struct rpc_entry_accept, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_entry_accept, 2, reason, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
const struct codec rpc_entry_accept_codec =
    CODEC(struct rpc_entry_accept, "entry_accept", rpc_entry_accept_fields);
