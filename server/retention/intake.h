/*
 * Intake: whether the leader may propose submitted records, given its limits. deleter.h has the overview.
 *
 * An import that fills the store partway through can push out its own oldest records. The feed then warns, and --remove
 * keeps those files (client/tail/log_folder.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_INTAKE_H
#define SERVER_INTAKE_H

#include "deleter.h"

struct records_put;

struct intake {
    struct store *store;
    const struct config *config;
    struct deleter *deleter;
    /* Bytes of the records that are proposed and not applied yet, and of these. */
    uint64_t in_flight_size;
    uint64_t size;
    /* Set by intake_admit(): these records push out older ones. */
    bool is_at_limit;
    /* With STATUS_INVALID: which of them are too old. */
    bool is_too_old[STORE_RECORDS_MAX];
};

/*
 * On the loop.
 *   STATUS_BUSY     room is being made; submit the records again
 *   STATUS_FULL     the same, but nothing can be deleted at present
 *   STATUS_INVALID  some of them are too old to displace a stored record
 */
MUST_USE struct status intake_admit(struct intake *intake, const struct records_put *put);

/* Whether the store is beyond a limit, so that its oldest records are about to be deleted. */
MUST_USE struct status intake_is_beyond_limit(const struct intake *intake, bool *out);

/* Is this the plan for mail that is dated in the future, and is that nearly all of the store? At a limit, rightly
 * dated mail then gets STATUS_FULL. `plan` may be NULL. */
bool intake_is_filled_by(const struct deletion_plan *plan, struct store *store);

#endif
