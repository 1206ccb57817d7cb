/*
 * Messages of the admin RPC about the mailbox for reported mail (docs/guides/mailbox.md). The reports are alerts.
 *
 * New settings always need the password, so that nobody can send the stored one to another server.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_MAILBOX_MESSAGES_H
#define PROTOCOL_MAILBOX_MESSAGES_H

#include "protocol/protocol.h"

#define RPC_MAILBOX_CA_SIZE_MAX 16384

struct rpc_mailbox_settings {
    /* imaps://HOST[:PORT], or the same without the scheme. */
    struct slice url;
    struct slice user;
    /* With these the login is by OAuth, and the password is the client's secret. */
    struct slice client_id;
    struct slice token_url;
    struct slice scope;
    /* The defaults are "INBOX", "Collected" and "Set aside". */
    struct slice folder;
    struct slice done_folder;
    struct slice aside_folder;
    /* The node's `cloud_proxy` is not used. */
    bool no_proxy;
    /* Replaces the system's CAs. */
    struct slice ca;
};
extern const struct codec rpc_mailbox_settings_codec;

struct rpc_mailbox_enable {
    struct rpc_mailbox_settings settings;
    /* A tenant of Microsoft 365. It gives `url`, `token_url` and `scope` their defaults. */
    struct slice tenant;
    /* Always needed, so that the stored one cannot be sent to another server. */
    struct slice password;
};
extern const struct codec rpc_mailbox_enable_codec;

struct rpc_mailbox_trial {
    /* With the defaults filled in. */
    struct rpc_mailbox_settings settings;
    /* The messages in `settings.folder`. */
    uint64_t messages;
};
extern const struct codec rpc_mailbox_trial_codec;

struct rpc_mailbox {
    bool enabled;
    struct rpc_mailbox_settings settings;
    /* All reports so far, by what became of them. */
    uint64_t matched;
    uint64_t not_junk;
    uint64_t set_aside;
    /* Only the leader knows these: when its last complete check began, the reports that this has left waiting for
     * their logs, and why a later check has failed. */
    uint64_t checked_ms;
    uint64_t waiting;
    struct coded failure;
    /* After a refused login, or while the server is busy: no check begins before this time. */
    uint64_t paused_until_ms;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_mailbox_codec;

#endif
