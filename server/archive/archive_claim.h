/*
 * The claim: how a cluster learns that another has adopted its archive. On a worker thread.
 *
 * A cluster that has adopted an archive leaves its `version_base` there, as the version of an empty
 * index template PREFIX.owner. Every adoption has a higher one. A cluster that finds a higher claim
 * than its own neither writes nor deletes there. A request that was under way may still arrive.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_CLAIM_H
#define SERVER_ARCHIVE_CLAIM_H

#include "archive_link.h"

/* 0 if the place was never adopted. Fails as archive_link_call() does. */
MUST_USE struct status archive_claim_read(struct archive_link *link, uint64_t *out);

/* `own` is the `version_base` of struct archive_view. STATUS_REFUSED if the place has a higher claim. */
MUST_USE struct status archive_claim_check(struct archive_link *link, uint64_t own);

/* The same before a write. A lower claim is raised. */
MUST_USE struct status archive_claim_renew(struct archive_link *link, uint64_t own);

#endif
