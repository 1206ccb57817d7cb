/*
 * A connection to the mailbox, by libcurl. The calls block, so they are for a worker thread, unless they say otherwise.
 *
 * The rules of https/http_client.h hold for TLS and the proxy. Each command that changes a folder first passes the write
 * gate. No failure quotes the server, whose words could repeat the password. A refused login is STATUS_UNAUTHORIZED.
 * A refusal that passes is CODE_MAILBOX_BUSY, whichever command met it, and no further command follows it.
 *
 * libcurl connects again when it finds the connection closed. Each command therefore names the folder's UIDVALIDITY, and
 * fails if a UID may have come to mean another message.
 *
 * A server is busy if it refuses a command with [UNAVAILABLE] or [INUSE], or with the words by which Exchange Online,
 * Gmail and Yahoo throttle a client (imap_text.c). A folder gets a prefix such as "INBOX." if the server needs one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_IMAP_LINK_H
#define SERVER_IMAP_LINK_H

#include <stdatomic.h>

#include "base/secret.h"
#include "https/http_client.h"
#include "store/mailbox.h"
#include "store/schema/alerts.h"
#include "store/schema/mailbox.h"

/* Messages in one search. libcurl 7.88 silently cuts a long line of a response. */
#define IMAP_WINDOW_MAX 100

/* The caller zeroes it and fills in the first part, which is borrowed, but for the password. */
struct imap_link {
    struct mailbox_place place;
    struct secret password;
    const struct http_proxy *proxy;
    /* The proxy may inspect the call for the token, so that call also trusts the CAs in this file. May be "". */
    const char *cloud_ca_file;
    struct write_gate *gate;
    /* A call ends within a second of this flag, or of the monotonic `end_at_ms` unless that is 0. */
    const atomic_bool *is_stopping;
    uint64_t end_at_ms;

    /* For the caller to read: the UIDVALIDITY of the open folder, and the wait that a busy server has asked for, or 0. */
    uint64_t validity;
    uint64_t backoff_ms;

    /* Private to imap_link.c. */
    CURL *easy;
    struct http_call call;
    struct buffer responses;
    struct secret token;
    uint64_t token_until_ms;
    struct arena arena;
    const char *server_url;
    const char *folder_url;
    const char *new_folder;
    const char *done_folder;
    const char *aside_folder;
    bool lacks_plain;
    bool has_move;
    bool has_uidplus;
};

struct imap_message {
    uint64_t arrived_ms;
    /* As the server counts it, which need not be the size of the bytes. */
    uint64_t size;
    /* Valid until the link's next call. With a `flaw` they are only a header, or a text that names the message. */
    struct slice bytes;
    /* The message is too large, or the server does not hand it out. */
    struct status flaw;
};

/* Log in and select the folder, which has `*count` messages. */
MUST_USE struct status imap_link_open(struct imap_link *link, uint64_t *count);

/* Make sure that both target folders exist and can be changed. The link must be closed afterwards. */
MUST_USE struct status imap_link_try_targets(struct imap_link *link);

/* The UIDs, in ascending order, of up to IMAP_WINDOW_MAX messages that end with the one at position `last`. */
MUST_USE struct status imap_link_list(struct imap_link *link, uint64_t last,
                                      uint64_t uids[IMAP_WINDOW_MAX], size_t *count);

enum imap_folder { IMAP_FOLDER_DONE, IMAP_FOLDER_ASIDE, IMAP_FOLDER_NEW, IMAP_FOLDER_COUNT };

/* Select a folder of the open link in place of the one before, and list up to IMAP_WINDOW_MAX of its messages that have
 * this `size`, and arrived about then. With a `size` of 0, which is slower, it lists those that arrived in that very
 * second. A folder that does not exist has none. */
MUST_USE struct status imap_link_find(struct imap_link *link, enum imap_folder folder,
                                      const struct imap_message *like,
                                      uint64_t uids[IMAP_WINDOW_MAX], size_t *count);

/* STATUS_NOT_FOUND if somebody has taken the message away. */
MUST_USE struct status imap_link_fetch(struct imap_link *link, uint64_t uid,
                                       struct imap_message *out);

/* A missing folder is created. */
MUST_USE struct status imap_link_move(struct imap_link *link, uint64_t uid, bool is_set_aside);

/* These two do not block. A link that is only closed keeps its token, and can be opened again. */
void imap_link_close(struct imap_link *link);
void imap_link_release(struct imap_link *link);

#endif
