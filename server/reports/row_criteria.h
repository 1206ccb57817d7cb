/*
 * A criterion on the ranked field also limits the rows of a top list. The recipients of `to:@old.example` are at that
 * domain: whoever was only on the same mail has no row.
 *
 * A term limits the rows if a row alone can answer each of its choices. `address:ann` does not, since the sender may be
 * Ann. A row must answer one of those terms, so `to:ann to:bob` lists both.
 *
 * Related fields limit each other's lists: to and recipient_domain, file and extension, domain and exact_domain, ip
 * and network. The beginning of an address does not limit domains, and subject does not limit a list of words.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ROW_CRITERIA_H
#define SERVER_ROW_CRITERIA_H

#include "protocol/key_table.h"
#include "protocol/search_terms.h"

/* Without a criterion, all rows are admitted. */
struct row_criteria {
    struct row_criterion *items;
    size_t count;
};

/* They lie in `arena`, and borrow from the terms. */
struct row_criteria row_criteria_of(const struct search_terms *terms, enum record_key_kind ranked,
                                    struct arena *arena);

bool row_criteria_admit(struct row_criteria criteria, struct slice value);

#endif
