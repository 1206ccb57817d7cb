/*
 * Handing a notice to a mail relay.
 *
 *     HOST[:25], smtp://HOST[:25]   STARTTLS, with a trusted certificate for HOST
 *     starttls://HOST[:587]         the same
 *     smtps://HOST[:465], HOST:465  TLS from the start, with such a certificate
 *
 * The first form has one exception. If HOST is this host and no password is sent, STARTTLS is used if it works, with
 * any certificate.
 *
 * The login uses PLAIN or LOGIN. If the relay rejects one recipient, the others still get the notice. A deferred
 * recipient is tried again for a day, with a warning after an hour.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NOTICE_SMTP_H
#define NOTICE_SMTP_H

#include "base/slice.h"

#define NOTICE_ADDRESSES_SIZE_MAX 900 /* A line of a mail has at most 998 bytes (RFC 5322). */

/* Sets of addresses, each written as "<ann@example.com><bob@example.com>". */
#define NOTICE_SET_SIZE ((size_t)2 * NOTICE_ADDRESSES_SIZE_MAX)
struct notice_recipients {
    /* Unless it is empty, the other recipients are left out. */
    struct slice only;
    /* Those for whom the relay asks to try later are added, if it takes the mail for others. */
    char deferred[NOTICE_SET_SIZE];
};

struct notice_smtp {
    struct slice relay;
    /* A file with the user and the password on a line each; empty for no login. */
    const char *login_path;
    /* Empty: muster, at the domain of the first recipient. */
    struct slice from;
    struct slice to;
    /* NULL: nobody will try again, so a deferred recipient counts as refused. */
    struct notice_recipients *recipients;
    /* Lines that end in LF. From, Date, Message-ID and Content-Transfer-Encoding are added to the headers. */
    struct slice headers;
    struct slice body;
    uint64_t patience_ms;
};

bool notice_smtp_is_relay(struct slice text);

/* Of a list with commas, such as "ann@example.com, Bob <bob@example.com>"; 0 if one of them is no address. */
size_t notice_smtp_count_addresses(struct slice list);

/* A failure has the relay's reply.
 * STATUS_REFUSED: it was delivered, but not to all recipients. */
MUST_USE struct status notice_smtp_send(const struct notice_smtp *mail);

/* Greet a relay on another host, and send no mail. Fails only if TLS cannot be set up and verified, which no later
 * attempt would mend. A relay that does not answer is left to the next notice. */
MUST_USE struct status notice_smtp_check_tls(struct slice relay, uint64_t patience_ms);

#endif
