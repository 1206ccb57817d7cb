/*
 * What the reader of lists (protocol/indicators.h) tells the readers of pasted documents and of JSON about a table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef INDICATOR_LIST_H
#define INDICATOR_LIST_H

#include "protocol/indicators.h"

/* The cell `to_ids` of an expired value. It is as long as "1", so that no row moves between two calls. */
#define INDICATOR_TO_IDS_EXPIRED "e"

/* The cells that `line` has by the list's present separator; 0 outside a table. */
size_t indicator_list_cell_count(const struct indicator_list *list, struct slice line);

#endif
