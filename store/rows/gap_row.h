/*
 * Rows of the meta table for gaps in logs (store/gaps.h): "gaps" and "covers".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_GAP_ROW_H
#define STORE_GAP_ROW_H

#include "db/txn.h"
#include "store/gaps.h"
#include "store/schema/gaps.h"

bool log_reader_equal(const struct log_reader *one, const struct log_reader *other);

struct gap_row {
    /* A list of struct log_gap, sorted by id. */
    struct codec_list gaps;
    uint64_t last_id;
};

/* Without the gaps whose records are deleted. */
struct gap_row gap_row_get(struct txn *txn);
void gap_row_put(struct txn *txn, const struct gap_row *row);

/* A list of struct log_cover, by their start. */
struct codec_list cover_row_get(struct txn *txn);
void cover_row_put(struct txn *txn, union list_of_log_cover covers);

#endif
