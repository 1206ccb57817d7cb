/*
 * A period of an appliance's log, as commands and rows about gaps have it. gaps.h has the overview.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_LOG_SPAN_H
#define STORE_LOG_SPAN_H

#include "base/codec.h"

/* MIDs of one gateway. Both bounds are included, and zero is none. */
struct mid_range {
    uint64_t first;
    uint64_t last;
    /* Of a cover: how many of them the log has, and whether a message just before them or just after them is stored. */
    uint64_t count;
    bool has_previous;
    bool has_next;
};

/* A period of an appliance's log. Both bounds are included. */
struct log_span {
    /* Only a gap may have none: it is then of any appliance. */
    struct slice serial;
    uint64_t from_ms;
    uint64_t until_ms;
    /* These are only of a gap: why, how many lines at least, and at which length they were cut. */
    struct slice reason;
    uint64_t lines;
    uint64_t line_size;
    /* From level 8 on. Of a gap: all that its cut lines have lost, as in struct rpc_log_gap. */
    struct slice cut;
    /* Of a cover: the longest time between two lines. */
    uint64_t pause_ms;
    /* What a cover has, or a gap lacks. Such a cover fills only such a gap. */
    struct mid_range mids;
};
CODEC_LIST_OF(list_of_log_span, struct log_span);
extern const struct codec log_span_codec;

#endif
