/*
 * The commands on the mailbox for reported mail, from level 6 on. The overview is in server/mailbox/collector.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_MAILBOX_COMMANDS_H
#define STORE_MAILBOX_COMMANDS_H

#include "base/coded.h"
#include "store/alert_commands.h"

#define STORE_MAILBOX_TEXT_SIZE_MAX 512
/* What muster-mime has found in one report. The usual size is a few KB. */
#define STORE_MAILS_SIZE_MAX (256U << 10U)
/* The state recognises so many of the newest reports and reporters, counted together. */
#define STORE_MAILBOX_SEEN_MAX 50000
/* An alert names so many senders of unconfirmed reports. */
#define STORE_ALERT_UNCONFIRMED_MAX 5
/* An alert keeps so many different comments of its reporters. */
#define STORE_ALERT_COMMENTS_MAX 10
#define STORE_ALERT_COMMENT_SIZE_MAX 512

struct mailbox_place {
    /* imaps://HOST[:PORT] */
    struct slice url;
    struct slice ca_pem;
    bool no_proxy;
    struct slice user;
    /* The user's password, or with `token_url` the secret of the OAuth client. */
    struct slice sealed_password;
    struct slice token_url;
    struct slice client_id;
    struct slice scope;
    /* The names are in UTF-8. */
    struct slice folder;
    struct slice done_folder;
    struct slice aside_folder;
};

struct mailbox_enable {
    struct mailbox_place place;
    uint64_t key_epoch;
};

struct mailbox_disable {
    uint64_t generation;
};

/* What the leader has found out about a report, beside the alert's finding. */
struct report_facts {
    /* The people of the campaign. With `is_partial` there may be more. */
    uint64_t delivered;
    uint64_t clicked;
    bool is_partial;
    /* Why the report was set aside. */
    struct coded cause;
    /* From level 7 on. These two describe the email of the first report. */
    bool is_graymail;
    bool is_known_sender;
    /* From level 8 on. The name in that email's From header, which its sender chose. */
    struct slice sender_name;
    /* People who opened a link, but are no recipients. Earlier releases counted them in `clicked`. */
    uint64_t visitors;
};

/* Counts a report, unless it has been counted. One that was set aside counts again once it has a campaign.
 * The outcome's value is 1 if the report is set aside. Overtaken if `alert` is gone. */
struct mailbox_take {
    /* The SHA-256 of the report. Without it, the command only updates `alert`. */
    struct slice digest;
    /* Empty if the report does not say. */
    struct slice reporter;
    /* The alert that the report joins; 0 raises one. */
    uint64_t alert;
    /* The kind is 0 for a report that says "not junk". An existing alert takes the count, the times and the case. */
    struct alert_finding finding;
    struct report_facts facts;
    /* What triage needs; opaque here. It replaces the alert's, together with the search. */
    struct slice mails;
    /* Otherwise a new alert is done at once, and one that is done stays so. */
    bool opens;

    /* The rest is from level 7 on. The reporter is no recipient of the email, and is not counted. */
    bool is_unconfirmed;
    /* What replaces the alert's `mails` at alert_accept. New `mails` discard the earlier claim. */
    struct slice claimed_mails;
    /* Only leaders before 0.9.0 set it: an open alert of reported mail that is deleted to make room. */
    uint64_t displaces;

    /* The leader has read the cases and the alert's mails (PRECONDITION_LEVEL). */
    uint64_t audit_seen;

    /* From level 8 on: what was written above the email, and by whom. */
    struct slice comment;
    struct slice comment_by;
};

/* Counts the unconfirmed reports of an alert as if recipients had sent them. */
struct alert_accept {
    uint64_t alert;
};

#endif
