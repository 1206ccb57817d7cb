/*
 * Terms: a sender, domain or URL as a regular expression for one of muster's dictionaries.
 *
 *   email    ann@evil.example        muster_senders   ^ann@evil[.]example$
 *   domain   evil.example            muster_senders   @evil[.]example$
 *   from     ann@evil.example        muster_from      (^|[\s<,:)])ann@evil[.]example($|[\s>,;(])
 *   url      http://a.test/b?c       muster_urls      ://(?<=START[hH][tT][tT][pP]://)LOGIN[aA][.]...(:80)?/b[?]cEND
 *
 * Values come from attackers. So a term is made of a narrow alphabet, is anchored at both ends, and
 * never has a `*`, which the gateway's guide calls a wildcard. That guide also says not to escape the
 * period of an address, and elsewhere that a bare period matches any character: "[.]" is a period
 * for a regular expression, and matches no address for a gateway that reads it literally.
 *
 * A URL has one term, however it was spelt, and the term matches the usual spellings: scheme and host in
 * either case, a login, the default port, and the character references that HTML has in links. It leaves out
 * the login, and a fragment unless that chooses what a page shows; so several values may have one term.
 *
 * A URL's term is tried on all mail. It begins with the literal "://", to which Python's engine skips,
 * and looks behind for the scheme and what precedes that.
 *
 * Unlisting makes the term again. So a form that was released stays here for good: release 0.3.0
 * wrote a URL in its one spelling, as (^|[\s"<>])http://a[.]test/b[?]c($|[\s"<>]). Release 0.4.0
 * wrote what the present form means, but began with (^|[^A-Za-z0-9/]).
 *
 * A URL's term matches after any character except an ASCII letter, a digit or "/". It matches before a space, one of
 * "'<>]#, a character outside ASCII, a reference such as &gt;, or the end of the text. Any of .,;:!?) may stand before
 * that ending, so "(URL)" and "See URL." match. The term takes &amp;, and numeric references for &, +, = and @. It does
 * not match the URL with a period after the host, with other references or percent-encodings, or directly before * or
 * &. A block can be removed by any spelling, except one with a character reference.
 *
 * A fragment is kept if it has one of /!?&:, looks like #id=7, or directly follows the host and has no "@". A URL with
 * about 25 parameters or more is too long for the variants, and gets the form of release 0.3.0. A value is refused if
 * its term would exceed TERM_SIZE_MAX, or would not match the value itself, as with the port :080.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_TERM_H
#define SERVER_TERM_H

#include "base/arena.h"
#include "protocol/record.h"

/* Our choice: the gateway's own limit is not published. */
#define TERM_SIZE_MAX 2048

struct term_dictionary {
    const char *name;
    /* How a filter's condition that uses it begins: in lower case, without spaces. One or two. */
    const char *conditions[2];
    bool is_case_sensitive;
    /* A gateway is well set up without it. */
    bool is_optional;
};

#define TERM_DICTIONARY_COUNT 3
extern const struct term_dictionary term_dictionaries[TERM_DICTIONARY_COUNT];

struct term {
    /* "email", "from", "domain" or "url", and the value in its one form. */
    struct record_observable observable;
    const struct term_dictionary *dictionary;
    /* In the present form, which matches what `previous` does. */
    char text[TERM_SIZE_MAX + 1];
    /* As release 0.4.0 wrote it: in the older form if only that is short enough. */
    char previous[TERM_SIZE_MAX + 1];
    /* As release 0.3.0 wrote it; the same as `text` unless it is a URL. */
    char older[TERM_SIZE_MAX + 1];
};

/* The value is allocated in `arena`. STATUS_INVALID says why there is no term. */
MUST_USE struct status term_make(struct slice type, struct slice value, struct arena *arena,
                                 struct term *out);

/* Of an address: its term as the other kind of sender, without an observable. Of other values,
 * `out->dictionary` is NULL. */
void term_twin(const struct term *term, struct term *out);

/* Does the term match `given`, the value that it was made of? A URL may be spelt too unusually. */
bool term_matches(const struct term *term, struct slice given);

/* The reverse of term_make(). False if that gives this text for no value. Any input is safe. */
bool term_read(struct slice text, struct arena *arena, struct term *out);

/* The domain of an address; otherwise the term's own observable. Borrows. */
struct record_observable term_site(const struct term *term);

#endif
