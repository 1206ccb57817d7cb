/*
 * Terms: a sender, domain or URL as a regular expression for one of muster's two dictionaries.
 *
 *   ann@evil.example          muster_senders   ^ann@evil[.]example$
 *   evil.example              muster_senders   @evil[.]example$
 *   http://evil.example/a?b   muster_urls      (^|[\s"<>])http://evil[.]example/a[?]b($|[\s"<>])
 *
 * Values come from attackers. So a term is made of a narrow alphabet, is anchored at both ends, and
 * never has a `*`, which the gateway's guide calls a wildcard. That guide also says not to escape the
 * period of an address, and elsewhere that a bare period matches any character: "[.]" is a period
 * for a regular expression, and matches no address for a gateway that reads it literally.
 *
 * In a URL, "&" and "+" also match "&amp;" and "&#43;": the same link, as a mail's HTML has it.
 *
 * Unlisting makes the term again, so its form can never change.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_TERM_H
#define SERVER_TERM_H

#include "base/arena.h"
#include "protocol/record.h"

#define TERM_SENDERS "muster_senders"
#define TERM_URLS "muster_urls"

/* Our choice: the gateway's own limit is not published. */
#define TERM_SIZE_MAX 1024

struct term {
    /* "email", "domain" or "url", and the value in its one form. */
    struct record_observable observable;
    /* TERM_SENDERS or TERM_URLS. */
    const char *dictionary;
    char text[TERM_SIZE_MAX + 1];
};

/* The value is allocated in `arena`. STATUS_INVALID says why there is no term. STATUS_NO_MEMORY. */
MUST_USE struct status term_make(struct slice type, struct slice value, struct arena *arena,
                                 struct term *out);

/* The reverse. False if term_make() gives this text for no value. Any input is safe. */
bool term_read(struct slice text, struct arena *arena, struct term *out);

/* The domain of a sender; otherwise the term's own observable. Borrows. */
struct record_observable term_site(const struct term *term);

#endif
