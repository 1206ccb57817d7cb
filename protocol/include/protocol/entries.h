/*
 * Messages of the admin RPC about entries: the appliances that muster logs in to.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ENTRIES_H
#define PROTOCOL_ENTRIES_H

#include "protocol/protocol.h"

#define RPC_ENTRIES_MAX 64
#define RPC_ENTRY_HOST_SIZE_MAX 256
#define RPC_ENTRY_CA_SIZE_MAX 4096
#define RPC_PUBLIC_KEY_SIZE_MAX 1024
#define RPC_ENTRY_NEEDS_MAX 16
#define RPC_TRANSCRIPT_SIZE_MAX 16384

/* SSH and REST are each optional. appliance.identify needs neither pins nor password. */
struct rpc_entry_add {
    struct slice name;
    struct slice serial;
    /* Its host name in the appliances' own cluster (default: the host of `ssh`). */
    struct slice machine;
    /* "HOST", "HOST:PORT" or "[IPV6]:PORT". */
    struct slice ssh;
    struct slice ssh_user;
    /* "SHA256:..." */
    struct slice host_key;
    bool sha1;
    /* Replace muster's key, which all appliances share. */
    bool new_key;
    bool replace;
    /* The same text for all appliances that share their configuration; empty if standalone. */
    struct slice cluster;
    /* "https://HOST", a port other than 6443, and "/sma" for a management appliance. */
    struct slice rest_url;
    /* Default: `ssh_user`. */
    struct slice rest_user;
    struct slice password;
    /* One of the two: "sha256//...", or PEM. */
    struct slice certificate;
    struct slice rest_ca;
};
extern const struct codec rpc_entry_add_codec;

/* Those that the params lacked. */
struct rpc_entry_pins {
    struct slice host_key;
    struct slice certificate;
};
extern const struct codec rpc_entry_pins_codec;

struct rpc_entry {
    struct slice name;
    struct slice serial;
    /* "USER@HOST:PORT" */
    struct slice ssh;
    struct slice host_key;
    struct slice machine;
    bool sha1;
    /* unchecked, registered, not_registered, off, unknown or unreachable; empty without SSH. */
    struct slice registration;
    /* The menu's verbs, or what went wrong. */
    struct slice detail;
    uint64_t since_ms;
    struct slice release;
    bool clustered;
    bool proven;
    /* The reason, if an administrator has accepted `registration`. */
    struct slice accepted;
    /* A login by SSH was refused, and only appliance.check tries it again. */
    bool stopped;
    struct slice cluster;
    struct slice rest_url;
    struct slice rest_user;
    struct slice certificate;
    struct slice rest_ca;
    /* unchecked, ok, failed, or stopped (until appliance.check); empty without REST. */
    struct slice rest;
    struct slice rest_error;
    /* It has the quarantines of several gateways, and no dictionaries. */
    bool management;
    /* Why one of muster's dictionaries there has no effect. */
    struct slice filter_fault;
    struct coded detail_coded;
    struct coded rest_error_coded;
    struct coded filter_fault_coded;
};
extern const struct codec rpc_entry_codec;

struct rpc_entries {
    /* rpc_entry, by name. */
    struct codec_list entries;
    struct slice public_key;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_entries_codec;

/* Something that listing or releasing needs at an appliance. */
struct rpc_entry_need {
    /* "dictionary muster_urls", "filter for muster_urls", "quarantine Policy" */
    struct slice name;
    /* ok, unsure or failed. */
    struct slice state;
    struct slice detail;
    struct coded name_coded;
    struct coded detail_coded;
};
extern const struct codec rpc_entry_need_codec;

struct rpc_entry_checked {
    struct rpc_entry entry;
    /* Each line has a mark: "<" received, ">" typed, "!" why SSH ended, "=" a REST route and its
     * status. Only the lines with "=" are sure to name nobody. */
    struct slice transcript;
    /* The REST API showed the entry's serial number. */
    bool rest_serial_seen;
    /* rpc_entry_need; none unless the REST API took the login. */
    struct codec_list needs;
};
extern const struct codec rpc_entry_checked_codec;

struct rpc_entry_accept {
    struct slice name;
    struct slice reason;
};
extern const struct codec rpc_entry_accept_codec;

#endif
