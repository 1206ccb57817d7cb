/*
 * Rows of appliances, in the meta table under "appliance/" and the serial number.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_APPLIANCE_ROW_H
#define STORE_APPLIANCE_ROW_H

#include "db/txn.h"
#include "store/habit.h"

#define APPLIANCE_HOUR_MS UINT64_C(3600000)
#define APPLIANCE_HOURS 24
#define APPLIANCE_STEP_MS UINT64_C(300000)
/* An hour, and the step that has begun. */
#define APPLIANCE_STEPS 13

/* How many there were in the period that begins at `at_ms`. */
struct appliance_count {
    uint64_t at_ms;
    uint64_t count;
};

struct appliance_row {
    struct slice serial;
    struct slice host;
    uint64_t logs;
    uint64_t first_arrival_ms;
    uint64_t last_arrival_ms;
    /* Of struct appliance_count, oldest first: records by steps, lines by hours. */
    struct codec_list records;
    struct codec_list lines;
    struct codec_list lines_not_understood;
    /* The fields of struct habit. */
    uint64_t habit_minute;
    uint64_t habit_periods;
    struct slice habit_longest;
    struct slice habit_latest;
};

bool appliance_row_get(struct txn *txn, struct slice serial, struct appliance_row *out);
void appliance_row_put(struct txn *txn, const struct appliance_row *row);
void appliance_row_delete(struct txn *txn, struct slice serial);

/* Decode the rows into `out`, by serial number, and count them. `out` is NULL, or has room for
 * STORE_APPLIANCES_MAX. */
size_t appliance_rows(struct txn *txn, struct appliance_row *out);

void appliance_row_get_habit(const struct appliance_row *row, struct habit *out);

/* The row borrows from `habit`. */
void appliance_row_set_habit(struct appliance_row *row, const struct habit *habit);

#endif
