/*
 * Which values of a key a top list may have: those that `ranked` in its row matches.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RANKED_VALUES_H
#define SERVER_RANKED_VALUES_H

#include "protocol/key_table.h"
#include "store/selection.h"

struct value_filter ranked_values_compile(const struct key_row *key);
void ranked_values_release(struct value_filter filter);

#endif
