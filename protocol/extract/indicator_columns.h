/*
 * Where a table of indicators begins, and what its columns hold.
 *
 * The first rows decide. The column whose cells are words such as "url" and "sha256" has the types, and the columns
 * whose cells are indicators have the values. A title only decides what content cannot: a recipient looks like a
 * sender, and an article's link like a malicious one.
 *
 * A table ends at a break, which is a blank line or a heading, if other titles follow. More rows may follow instead,
 * because a spreadsheet has empty rows and a feed has comments.
 *
 * The sample has 32 rows. With a column of types, a link counts even if its type is "domain", and a SHA-256 even if it
 * is "attachment", but rows of a type such as "filename" or "subject" are skipped. Without one, a column of notes and a
 * further column of links to one site are doubtful, in a table of up to INDICATOR_DOUBTFUL_MAX columns. So are the
 * columns "source" and "link" beside other indicators. If several columns have indicators, one with a title such as
 * "indicator", "ioc" or "value" alone counts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef INDICATOR_COLUMNS_H
#define INDICATOR_COLUMNS_H

#include "base/slice.h"

/* These limits let a layout travel as one number (indicator_list.c). */
#define INDICATOR_COLUMNS_MAX 40U
#define INDICATOR_DOUBTFUL_MAX 20U
#define INDICATOR_PLACE_MAX 30U

struct indicator_columns {
    /* 0 outside a table. */
    char separator;
    /* The places of these columns, from 1; 0 if there is none. */
    unsigned type;
    unsigned to_ids;
    /* A bit for each column that counts. */
    uint64_t counted;
    /* Those of them that seem to be notes or references. A table with a type has none. */
    uint64_t doubtful;
};

enum indicator_start { INDICATOR_START_NONE, INDICATOR_START_TITLES, INDICATOR_START_ROW };

/* Whether a word may stand above indicators, as "IOC" and "Domain" do. */
bool indicator_columns_is_title(struct slice word);

/* Whether a new table begins with `line`, judged by the text `below` it. If so, `columns` is replaced. */
enum indicator_start indicator_columns_find(struct slice line, struct slice below,
                                            struct indicator_columns *columns);

/* Whether `line` is a break that ends the present table, judged by the text `below` it. */
bool indicator_columns_end_at(struct slice line, struct slice below,
                              const struct indicator_columns *present);

/* Whether the line could begin or end a table, so that the two functions above need the text below it. */
bool indicator_columns_may_start(struct slice line, const struct indicator_columns *present);

#endif
