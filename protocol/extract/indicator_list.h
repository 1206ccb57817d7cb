/*
 * What the reader of lists (protocol/indicators.h) tells the reader of pasted documents about a table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef INDICATOR_LIST_H
#define INDICATOR_LIST_H

#include "protocol/indicators.h"

/* The cells that `line` has by the list's present separator; 0 outside a table. */
size_t indicator_list_cell_count(const struct indicator_list *list, struct slice line);

#endif
