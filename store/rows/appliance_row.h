/*
 * Rows of appliances, in the meta table under "appliance/" and the serial number. The habits of an
 * appliance's sources are a second row, under "sources/", which changes at most once a minute for each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_APPLIANCE_ROW_H
#define STORE_APPLIANCE_ROW_H

#include "db/txn.h"
#include "store/habit.h"
#include "store/schema/appliances.h"

#define APPLIANCE_HOURS 24
#define APPLIANCE_STEP_MS UINT64_C(300000)
/* An hour, and the step that has begun. */
#define APPLIANCE_STEPS 13

/* The fields of struct habit. */
struct habit_row {
    uint64_t minute;
    uint64_t periods;
    struct slice longest;
    struct slice latest;
};

/* How far an appliance's logs reach, by the times of their lines (log_end.h). From level 8 on. */
struct log_end {
    /* The first line that a service has brought; 0 if there were only imports. */
    uint64_t followed_from_ms;
    uint64_t last_ms;
    /* The longest time between two lines. */
    uint64_t pause_ms;
    bool is_web;
};

struct appliance_row {
    struct slice serial;
    struct slice host;
    uint64_t logs;
    uint64_t first_arrival_ms;
    uint64_t last_arrival_ms;
    /* Of struct appliance_count, oldest first: records by steps, the others by hours. */
    union list_of_appliance_count records;
    union list_of_appliance_count lines;
    union list_of_appliance_count lines_not_understood;
    union list_of_appliance_count misread;
    struct habit_row habit;
    struct log_end end;
};

/* See struct appliance_source. */
struct source_row {
    uint64_t log;
    struct slice feed;
    struct habit_row habit;
};

bool appliance_row_get(struct txn *txn, struct slice serial, struct appliance_row *out);
void appliance_row_put(struct txn *txn, const struct appliance_row *row);
/* With its sources. */
void appliance_row_delete(struct txn *txn, struct slice serial);

/* Decode the rows into `out`, by serial number, and count them. `out` is NULL, or has room for
 * STORE_APPLIANCES_MAX. */
size_t appliance_rows(struct txn *txn, struct appliance_row *out);

/* At most STORE_APPLIANCE_SOURCES_MAX of struct source_row. */
struct codec_list source_rows_get(struct txn *txn, struct slice serial);
void source_rows_put(struct txn *txn, struct slice serial, struct codec_list rows);

void habit_of_row(const struct habit_row *row, struct habit *out);

/* The row borrows from `habit`. */
struct habit_row habit_row_of(const struct habit *habit);

#endif
