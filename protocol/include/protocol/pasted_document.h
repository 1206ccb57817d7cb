/*
 * A pasted text that is a document of indicators. Read as words, it would give its publisher's links, too.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_PASTED_DOCUMENT_H
#define PROTOCOL_PASTED_DOCUMENT_H

#include "protocol/pivot.h"

struct pasted_document {
    /* It is STIX 2, MISP, or CSV with titles. Any other text is for pivot_find(). */
    bool is_known;
    /* A mail address has the type "email", and a link does not bring its host. */
    struct rpc_pivot_found found;
    /* Indicators that are no observables, such as an MD5 or a network. */
    size_t unread_count;
    struct slice first_unread;
};

/* `*out` lies in `arena`. STATUS_INVALID for a damaged document, and for a format of indicators that cannot be read,
 * such as OpenIOC. STATUS_NO_MEMORY. */
MUST_USE struct status pasted_document_read(struct slice text, struct arena *arena,
                                            struct pasted_document *out);

#endif
