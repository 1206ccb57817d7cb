/*
 * Plans: what the rules would delete, as figures that an administrator can judge, and whether it waits for one.
 * They are made on a worker thread, of what was flushed last. deleter.h has the overview.
 *
 * The plans also name the appliances whose records arrive expired. `muster status` warns if these are an appliance's
 * latest records, or are more than BRAKE_PAUSE_MS past the retention, because both suggest a wrong clock.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DELETION_PLAN_H
#define SERVER_DELETION_PLAN_H

#include "deletion_rules.h"

#define PLANS_MAX (RETENTION_CLASS_COUNT * DELETION_REASON_COUNT)

/* Appliances that one survey names. */
#define EXPIRED_APPLIANCES_MAX 5U

struct deletion_plan {
    enum deletion_reason reason;
    enum retention_class retention_class;
    /* Records. Those that the export or the archive still need are among them, and stay until then. A plan
     * for dates in the future may have none, and only correct the time from which its class is complete. */
    uint64_t count;
    /* They are dated from the first time on, and before the second. */
    uint64_t from_ms;
    uint64_t before_ms;
    /* Nothing of it goes until an administrator confirms it. */
    bool waits;
    /* It goes at the brake's rate, but is more than BRAKE_BEHIND_MS late, as when all clocks are wrong together. */
    bool is_behind;
    /* What confirms it. Only that of a limit has a count: of all its plans. */
    struct deletion_confirm confirm;
};

/* An appliance with records that were too old already when they were stored, within the last GRACE_DAYS. */
struct expired_appliance {
    char serial[STORE_SERIAL_SIZE_MAX + 1];
    enum retention_class retention_class;
    /* Of the one that was stored last. */
    uint64_t time_ms;
    uint64_t stored_at_ms;
    /* One of them was too old by more than BRAKE_PAUSE_MS. */
    bool has_long_expired;
};

struct deletion_plans {
    /* By age, one for each class; then those of a limit, if it waits; then those for dates in the future. */
    struct deletion_plan items[PLANS_MAX];
    size_t count;
    struct expired_appliance expired[EXPIRED_APPLIANCES_MAX];
    size_t expired_count;
};

MUST_USE struct status deletion_plans_make(struct store *store, const struct deletion_rules *rules,
                                           struct deletion_plans *out);

/* NULL if there is none. */
const struct deletion_plan *deletion_plans_find(const struct deletion_plans *plans,
                                                enum deletion_reason reason,
                                                enum retention_class retention_class);

/* The records that a confirmation of a plan lets go, unless that is for a limit. */
struct due_query deletion_plan_query(const struct deletion_confirm *confirm,
                                     const struct deletion_rules *rules);

/* The records that a limit takes before all others: those past their retention at brake_find_agreed_time(). */
struct due_query deletion_plan_overdue(const struct deletion_rules *rules,
                                       enum retention_class retention_class, uint64_t agreed_ms);

#endif
