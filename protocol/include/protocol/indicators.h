/*
 * Lists of indicators, as people save them (docs/guides/indicators.md).
 *
 * A list may be longer than a call may be, and take longer. So the caller sends it in parts, cut anywhere,
 * and begins each with the `rest` of the answer before.
 *
 * JSON cannot be cut. The terminal converts it to a table, and sends that in parts. Other callers send it whole as
 * `document`, and again with each answer's `layout`, until that is 0.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_INDICATORS_H
#define PROTOCOL_INDICATORS_H

#include "protocol/protocol.h"
#include "protocol/schema/indicators.h"

/* Different ones in a list; the terminal and the page refuse more. A link may be looked up in two forms. */
#define INDICATORS_MAX 20000

#define INDICATOR_UNREAD_SIZE_MAX 120

/* Layouts that are no table's. The first says that the list has begun, so its format is not checked again. The
 * second has the number of bytes of a document's table that were read, times INDICATOR_LAYOUT_STEP, added to it. */
#define INDICATOR_LAYOUT_LINES 6U
#define INDICATOR_LAYOUT_DOCUMENT 7U
#define INDICATOR_LAYOUT_STEP 8U

/* ---- Reading a list ---- */

/* STATUS_INVALID, with the format's name, if a file begins as a workbook, a PDF or the like. Any bytes are safe. */
MUST_USE struct status indicator_format_check(struct slice bytes);

/* Call this with the beginning of a list, in UTF-8. For STIX 2 and MISP it fills the empty `table`, which is then the
 * list to read; for text and CSV it leaves that empty. STATUS_INVALID for other formats, for damaged JSON, and for
 * JSON of which there is `more`. STATUS_NO_MEMORY. The caller releases `table`, also after a failure. */
MUST_USE struct status indicator_format_convert(struct slice text, bool more, uint64_t now_ms,
                                                struct buffer *table);

/* The caller sets all members, the first three as in struct rpc_indicator_query. */
struct indicator_list {
    /* What is still to be read. */
    struct slice text;
    bool more;
    uint64_t layout;
    /* Without this, a marked value is unread. */
    bool takes_marked;
};

/* A line, a row of a table, or a piece of a long line. */
struct indicator_entry {
    union list_of_record_observable indicators;
    /* What looks like an indicator but is none, such as an MD5 or a mistyped address. Or empty. */
    struct slice unread;
    /* As in struct rpc_indicator_row. */
    struct slice mark;
};

/* Take the next entry off the list; it lies in `arena`. STATUS_NOT_FOUND at the end, and if the entry may go
 * on in the next part, or may begin a table that does. Any text is safe. */
MUST_USE struct status indicator_list_next(struct indicator_list *list, struct arena *arena,
                                           struct indicator_entry *out);

/* Keep INDICATOR_UNREAD_MAX examples. Those with a defanged value come first, because an indicator was lost there. */
void indicator_unread_add(union codec_texts *unread, struct slice text);

#endif
