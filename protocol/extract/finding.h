/*
 * The second step of finding observables: what a word of a plain text (plain_text.h) is, and how sure that is.
 * Pasted texts, lists of indicators and mails all ask here, and differ only in what they do with the answer.
 *
 * The host of a link is never doubtful. `muster case add` takes a doubtful value only from an argument or a line of its
 * own.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FINDING_H
#define FINDING_H

#include "base/slice.h"

enum finding_kind {
    FINDING_NONE,
    FINDING_IP,
    FINDING_NETWORK,
    FINDING_DOMAIN,
    FINDING_URL,
    /* A link without its scheme: "evil.example/a". */
    FINDING_BARE_LINK,
    FINDING_EMAIL,
    FINDING_SHA256,
};

/* Its slices are parts of the word, and not yet in their one form. */
struct finding {
    enum finding_kind kind;
    /* Without a port, a wildcard or "mailto:". */
    struct slice value;
    /* One of PIVOT_DOUBT_*, or NULL. */
    const char *doubt;
    /* The domain that is meant if its first letters are words of a sentence: "abc.jp" of "東京abc.jp". Or empty. */
    struct slice shorter;
};

/* Only a whole word counts: "ev*l.example" is nothing. */
struct finding finding_of(struct slice word);

/* A gateway's action "Defang URL" writes this before and after a link. */
#define FINDING_GATEWAY_MARK "BLOCKED"

/* The word without what stands around a value: the bullet, quotes, brackets and punctuation of a sentence, the emphasis
 * of Markdown and AsciiDoc, and FINDING_GATEWAY_MARK. Lists, pasted texts, mails and searches all trim here. */
struct slice finding_trim(struct slice word);

/* The same for a part of `text`, whose opening marks may stand before it. */
struct slice finding_trim_in(struct slice text, struct slice part);

/* The link that begins at `from`. It ends at a blank, a quote or an angle bracket, at the bracket that closes one just
 * before it, at Markdown's "](", and at a comma or a semicolon before another link. */
struct slice finding_link_at(struct slice text, size_t from);

#endif
