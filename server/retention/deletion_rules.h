/*
 * The rules for deleting: what the settings, the limits and the export allow at one moment. They are read on the loop,
 * and are plain numbers, so that a worker thread can go by them. deleter.h has the overview.
 *
 * What happens to a record that is still pending depends on the export:
 *
 *   export    outbox_max  too old  more than records_max                store full
 *   disabled  not set     deleted  deleted                              deleted
 *   disabled  set         deleted  deleted once outbox_max are pending  deleted
 *   enabled   not set     kept     kept                                 deleted
 *   enabled   set         kept     kept                                 kept; feeds wait
 *
 * At a limit, expired records go first, and neither the brake nor GRACE_DAYS protects them. A record counts as expired
 * there only if it is past its retention by both the leader's clock and the dates of the 20 newest records
 * (brake_find_agreed_time()). So a clock that is a year ahead does not make current mail go before web requests.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DELETION_RULES_H
#define SERVER_DELETION_RULES_H

#include "deletion_brake.h"
#include "node/config.h"

/* The rest is for LMDB's free pages, and for records that arrive before the next step. */
#define RETENTION_FULL_PERCENT 90

/* Unless an administrator confirms it, no message goes for its age so soon after its storing. A shorter retention
 * shortens this, too. */
#define GRACE_DAYS 7U

/* A date in the future is that of a wrong clock: the appliance's, or the leader's. */
struct future_rules {
    /* Such a record would be gone by now, if it was stored before this time and dated rightly. 0 if none can be. */
    uint64_t stored_before_ms;
    /* `complete_from_ms`, if such records were deleted and have moved it into the future; otherwise 0. */
    uint64_t complete_from_ms;
    /* What an administrator has let go; zero if nothing is left of it. */
    struct deletion_confirm confirmed;
};

struct class_rules {
    /* RETENTION_FOREVER, or days; and the time before which messages are too old, or 0. */
    uint64_t days;
    uint64_t cutoff_ms;
    uint64_t complete_from_ms;
    /* False spares counting. */
    bool may_have_expired;
    /* What an administrator has let go: before this time, and up to this sequence. 0 if nothing. */
    uint64_t confirmed_before_ms;
    uint64_t confirmed_sequence;
    struct future_rules future;
    uint64_t count;
    /* Bytes: an estimate. */
    uint64_t size;
};

/* In records for records_max, in bytes for space. */
struct limit_rules {
    uint64_t amount;
    uint64_t configured;
    /* Above `configured` while the difference waits for a confirmation. */
    uint64_t in_force;
    /* Records of a confirmed deletion have yet to go. */
    bool is_confirmed;
};

/* Which records the export and the archive can do without. */
struct release_rules {
    uint64_t sequence_max;
    /* Of those above the export's mark. */
    uint64_t pending_max;
};

struct deletion_rules {
    uint64_t now_ms;
    /* From this time on, a date counts as in the future. The distance leaves room for a wrong time zone. */
    uint64_t future_from_ms;
    /* False while records of an earlier release are being converted. */
    bool can_plan;
    /* Since a restore. Plans are made, and none is carried out. */
    bool is_paused;
    struct class_rules classes[RETENTION_CLASS_COUNT];
    struct brake brakes[RETENTION_CLASS_COUNT];
    struct limit_rules records;
    struct limit_rules space;
    /* False if something else, such as the audit log, takes most of the store. */
    bool records_fill_store;
    struct release_rules released[DELETION_REASON_COUNT];
    uint64_t last_sequence;
    uint64_t export_mark;
    /* 0 without an archive. */
    uint64_t archive_generation;
    /* The state lacks the limits that should be in force: propose these. */
    bool has_new_limits;
    struct limits_set limits;
};

/* On the loop. `view` is store_retention(), perhaps with a setting that is only tried. */
MUST_USE struct status deletion_rules_read(struct store *store, const struct config *config,
                                           const struct retention_view *view, uint64_t now_ms,
                                           struct deletion_rules *out);

/* False if deletion_plans_make() would surely find none. */
bool deletion_rules_may_plan(const struct deletion_rules *rules);

/* The configured limit on the number of records; UINT64_MAX if there is none. */
uint64_t retention_records_max(const struct config *config);

/* What goes when the store reaches RETENTION_FULL_PERCENT. */
enum retention_outlook {
    /* Records that are exported, or that need not be. */
    RETENTION_DELETES_OLDEST,
    /* Records that wait for an enabled export. */
    RETENTION_DELETES_UNEXPORTED,
    /* Nothing: feeds will wait. */
    RETENTION_DELETES_NOTHING,
};

/* An estimate, from the lot that would go first. */
enum retention_outlook retention_outlook(struct store *store, const struct export_view *view);

#endif
