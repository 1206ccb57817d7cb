/*
 * The stored form of the counts of reports.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report_count_row.h"

#include <stdio.h>

#include "base/number.h"
#include "mailbox_row.h"
#include "rows.h"

/* Midnight in every time zone is the start of a quarter hour. */
#define STEP_MS UINT64_C(900000)
#define STEPS_A_DAY 96
#define COUNT_DAY_MS (STEPS_A_DAY * STEP_MS)
#define SINCE_KEY "reports#since"
#define KEY_SIZE sizeof SINCE_KEY

struct count_step {
    uint64_t reports;
};

struct count_day {
    /* Since 1970. */
    uint64_t day;
    /* A list of STEPS_A_DAY times struct count_step. */
    struct codec_list steps;
};

static const struct codec_field step_fields[] = {
    CODEC_OPTIONAL(struct count_step, 1, reports, CODEC_U64, UINT64_MAX),
};
static const struct codec step_codec = CODEC(struct count_step, "count_step", step_fields);

static const struct codec_field day_fields[] = {
    CODEC_FIELD(struct count_day, 1, day, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct count_day, 2, steps, CODEC_LIST, STEPS_A_DAY, &step_codec),
};
static const struct codec day_codec = CODEC(struct count_day, "count_day", day_fields);

static struct slice day_key(uint64_t day, char room[KEY_SIZE])
{
    (void)snprintf(room, KEY_SIZE, "reports#%03u", (unsigned)(day % REPORT_COUNT_DAYS));
    return slice_of(room);
}

/* The steps of a day, in the transaction's arena. NULL if no report was collected on that day. */
static struct count_step *get_steps(struct txn *txn, uint64_t day)
{
    char room[KEY_SIZE];
    struct count_day row;
    const bool found = row_get(txn, TABLE_META, day_key(day, room), &day_codec, &row) &&
                       row.day == day && row.steps.count == STEPS_A_DAY;
    return found ? row.steps.items : NULL;
}

void report_count_begin(struct txn *txn, uint64_t now_ms)
{
    struct mailbox_view mailbox;
    uint64_t storage;
    mailbox_row_get(txn, &mailbox);
    if (mailbox.seen > 0) {
        txn_put(txn, TABLE_META, slice_of(SINCE_KEY), u64_key(now_ms, &storage));
    }
}

void report_count_add(struct txn *txn, uint64_t now_ms)
{
    struct cluster_view cluster;
    if (!cluster_row_get(txn, &cluster) || cluster.level < REPORT_COUNT_LEVEL) {
        return;
    }
    char room[KEY_SIZE];
    struct count_step empty[STEPS_A_DAY] = {0};
    const uint64_t day = now_ms / COUNT_DAY_MS;
    struct count_step *steps = get_steps(txn, day);
    if (steps == NULL) {
        steps = empty;
    }
    steps[now_ms % COUNT_DAY_MS / STEP_MS].reports++;
    row_put(txn, TABLE_META, day_key(day, room), &day_codec,
            &(struct count_day){day, {steps, STEPS_A_DAY}});
}

static uint64_t count_in_day(struct txn *txn, uint64_t day, uint64_t since_ms, uint64_t until_ms)
{
    const struct count_step *steps = get_steps(txn, day);
    uint64_t reports = 0;
    for (size_t i = 0; steps != NULL && i < STEPS_A_DAY; i++) {
        const uint64_t start_ms = day * COUNT_DAY_MS + i * STEP_MS;
        if (start_ms >= since_ms && start_ms < until_ms) {
            reports += steps[i].reports;
        }
    }
    return reports;
}

struct report_count report_count_get(struct txn *txn, uint64_t since_ms, uint64_t until_ms,
                                     uint64_t now_ms)
{
    const uint64_t today = now_ms / COUNT_DAY_MS;
    const uint64_t oldest_day = number_minus(today, REPORT_COUNT_DAYS - 1);
    struct report_count count = {.since_ms = oldest_day * COUNT_DAY_MS};
    struct slice stored;
    if (txn_get(txn, TABLE_META, slice_of(SINCE_KEY), &stored)) {
        count.since_ms = number_max(count.since_ms, u64_of_key(txn, stored));
    }
    const uint64_t last_day = number_min(today, until_ms / COUNT_DAY_MS);
    for (uint64_t day = number_max(oldest_day, since_ms / COUNT_DAY_MS); day <= last_day; day++) {
        count.reports += count_in_day(txn, day, since_ms, until_ms);
    }
    return count;
}
