/*
 * What the store's rules mean for the backlog.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "machine_backlog.h"

#include "base/clock.h"
#include "base/number.h"
#include "base/units.h"
#include "daemon.h"
#include "store/command.h"
#include "store/retention_view.h"

/* An entry may carry a record that is deleted the next day, as in an import of old logs, or in a block that is compressed
 * anew. Under a long retention, this bounds how long such a copy outlasts its record. */
#define AGE_MAX_DAYS 14U

/* Of a command's bytes, after its format (store/command.h). */
#define TYPE_OFFSET 1U

/* If the store cannot be read, the shortest retention that there can be. */
static uint64_t find_age_max_days(struct store *store)
{
    uint64_t days = 0;
    return failed(store_retention_days_min(store, clock_now_ms(), &days))
               ? 1
               : number_min(days, AGE_MAX_DAYS);
}

struct machine_backlog_limits machine_backlog_limits(void *context)
{
    const struct daemon *daemon = context;
    const struct disk_watch *disk = &daemon->disk;
    const uint64_t alarm_size = number_max(disk->alarm_size, 2 * disk->reserve);
    struct store_size size;
    store_size(daemon->store, &size);
    return (struct machine_backlog_limits){
        .size_max = size.used / 100 * daemon->config.catchup_backlog_percent,
        .age_max_ms = find_age_max_days(daemon->store) * DAY_MS,
        /* An alarm ends a quarter above its threshold. The backlog must neither raise nor prolong one. */
        .free_size_min = alarm_size + alarm_size / 2,
    };
}

bool machine_backlog_misses_member(void *context)
{
    const struct daemon *daemon = context;
    return daemon->misses_member;
}

bool machine_backlog_is_ended_by(struct slice command)
{
    if (command.size <= TYPE_OFFSET) {
        return false;
    }
    const unsigned type = ((const uint8_t *)command.data)[TYPE_OFFSET];
    return type == COMMAND_RECORDS_UNDO || type == COMMAND_KEY_RESEAL ||
           type == COMMAND_RECOVERY_KEY_REPLACE;
}
