/*
 * Which values of a key a top list may have: those that `ranked` in its row matches.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RANKED_VALUES_H
#define SERVER_RANKED_VALUES_H

#include "protocol/key_table.h"
#include "store/selection.h"

/* Fails only for lack of memory. `out` then needs no release. */
MUST_USE struct status ranked_values_compile(const struct key_row *key, struct value_filter *out);

void ranked_values_release(struct value_filter filter);

#endif
