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
#define RPC_PUBLIC_KEY_SIZE_MAX 1024
#define RPC_TRANSCRIPT_SIZE_MAX 16384

/* appliance.identify needs no host key. */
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
};
extern const struct codec rpc_entry_add_codec;

struct rpc_entry_host_key {
    struct slice host_key;
};
extern const struct codec rpc_entry_host_key_codec;

struct rpc_entry {
    struct slice name;
    struct slice serial;
    /* "USER@HOST:PORT" */
    struct slice ssh;
    struct slice host_key;
    struct slice machine;
    bool sha1;
    /* unchecked, registered, not_registered, off, unknown or unreachable. */
    struct slice registration;
    /* The menu's verbs, or what went wrong. */
    struct slice detail;
    uint64_t since_ms;
    struct slice release;
    bool clustered;
    bool proven;
    /* The reason, if an administrator has accepted `registration`. */
    struct slice accepted;
    /* A login was refused, and only appliance.check tries it again. */
    bool stopped;
};
extern const struct codec rpc_entry_codec;

struct rpc_entries {
    /* rpc_entry, by name. */
    struct codec_list entries;
    struct slice public_key;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_entries_codec;

struct rpc_entry_checked {
    struct rpc_entry entry;
    struct slice transcript;
};
extern const struct codec rpc_entry_checked_codec;

struct rpc_entry_accept {
    struct slice name;
    struct slice reason;
};
extern const struct codec rpc_entry_accept_codec;

#endif
