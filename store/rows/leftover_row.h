/*
 * How leftovers are made and compared. store/leftover.h has the overview.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_LEFTOVER_ROW_H
#define STORE_LEFTOVER_ROW_H

#include "db/txn.h"
#include "store/store.h"

/* The row for the `leftovers` of a command. */
#define LEFTOVERS_FIELD(type, tag_)                                                                \
    {                                                                                              \
        .tag = (tag_), .level = REGISTRATION_APPLIANCE_LEVEL, .kind = CODEC_LIST,                  \
        .optional = true, .offset = CODEC_OFFSET(type, leftovers, CODEC_LIST),                     \
        .limit = STORE_LEFTOVERS_MAX, .of = &registration_leftover_codec, .name = "leftovers"      \
    }

struct registration_leftover
leftover_of(struct txn *txn, const struct registration_view *registration, uint64_t now_ms);
/* Of the registration that was seen there. The menu does not show the region. */
struct registration_leftover leftover_of_entry(struct txn *txn, const struct appliance_entry *entry,
                                               uint64_t now_ms);
uint64_t leftover_mark(const struct registration_leftover *leftover);
bool leftover_is_same_place(const struct registration_leftover *left,
                            const struct registration_leftover *right);

/* Remove the one in the place of `place`. */
void leftover_remove(union list_of_registration_leftover *leftovers,
                     const struct registration_leftover *place);

/* A full list loses its oldest. */
void leftover_append(struct txn *txn, union list_of_registration_leftover *leftovers,
                     const struct registration_leftover *leftover);

/* Those of `brought` that the state does not know, in the form in which it stores them. */
union list_of_registration_leftover
leftover_select_unknown(struct txn *txn, union list_of_registration_leftover brought);

#endif
