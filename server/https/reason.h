/*
 * Reasons: what came of a call to the cloud, an appliance or the archive.
 *
 * A reason is a status with a code of the catalogue; OK is no reason. It is passed on whole, or as the
 * cause of another, and never as its message alone. reason_show() makes the form that is stored and
 * sent (base/coded_field.h), and reason_stored() reads that back.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REASON_H
#define SERVER_REASON_H

#include <curl/curl.h>

#include "base/coded_field.h"
#include "catalogue/link.h"

/* For the hole `detail`: the other side's own words after a colon, if it has said any. */
#define SAID(words) reason_if_said(words, CODED_SAID(words))

static inline const struct coded_draft *reason_if_said(const char *words,
                                                       const struct coded_draft *said)
{
    return words[0] != '\0' ? said : NULL;
}

/* These three make a STATUS_IO, for where nobody branches on the status code. */
MUST_USE struct status reason_of(const struct coded_draft *draft);
/* Of a code that has no holes. */
MUST_USE struct status reason_named(const char *code);
/* libcurl's `words`, with the code that says what they mean, if there is one. */
MUST_USE struct status reason_of_curl(CURLcode code, const char *words);

/* The same reason with another status code. */
MUST_USE struct status reason_as(enum status_code code, struct status reason);

/* Its text is the first line of the message, without what helps. */
struct coded reason_show(struct arena *arena, const struct status *reason);

/* OK if the text is empty. */
MUST_USE struct status reason_stored(struct slice text, struct coded field);

#endif
