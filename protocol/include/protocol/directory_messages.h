/*
 * Messages of the admin RPC about the directory: the LDAP servers that users sign in with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_DIRECTORY_MESSAGES_H
#define PROTOCOL_DIRECTORY_MESSAGES_H

#include "protocol/protocol.h"

#include "base/coded.h"

#define RPC_DIRECTORY_CA_SIZE_MAX 16384
#define RPC_DIRECTORY_RECHECK_S 60U
#define RPC_DIRECTORY_RECHECK_MAX_S 300U

struct rpc_directory_settings {
    /* ldaps://HOST[:PORT], or ldap:// for StartTLS; commas stand between several. */
    struct slice url;
    /* The DN that muster searches as; empty: anonymously. */
    struct slice user;
    /* The DN below which the users are. */
    struct slice base;
    /* Holds the name to sign in with; empty: uid, or sAMAccountName. */
    struct slice attribute;
    /* What a user's entry must match as well (RFC 4515). */
    struct slice filter;
    /* Nested groups count, and disabled accounts do not. */
    bool active_directory;
    /* DNs of groups. At least one is needed. */
    struct slice admins;
    struct slice operators;
    struct slice viewers;
    struct slice helpdesk;
    /* How often the users who are signed in are looked up again; 0: RPC_DIRECTORY_RECHECK_S. */
    uint64_t recheck_s;
};
extern const struct codec rpc_directory_settings_codec;

struct rpc_directory_enable {
    struct rpc_directory_settings settings;
    /* PEM; empty: the system's CAs. */
    struct slice ca;
    struct slice password;
};
extern const struct codec rpc_directory_enable_codec;

struct rpc_directory {
    bool enabled;
    struct rpc_directory_settings settings;
    /* Why this node's last attempt to ask the directory failed; empty if it did not. */
    struct slice error;
    struct coded failure; /* The same, with its code. */
};
extern const struct codec rpc_directory_codec;

#endif
