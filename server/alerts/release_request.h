/*
 * Requests for a release: alerts that the help desk raises, and that end when their message leaves the quarantine.
 *
 *     release.ask ──► waiting ──────────────────────────┬──► released, deleted or expired
 *                        ├── alert.done ──► declined ───┘
 *                        └── the message is no longer stored ──► unknown
 *
 * A request releases nothing. An operator does that as for any held message, in muster or at the gateway. Either way
 * the message gets a new revision, and the leader's chore here reads the outcome from it. So no client has to report
 * back, and a new leader only looks at the unsettled requests again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RELEASE_REQUEST_H
#define SERVER_RELEASE_REQUEST_H

#include "archive/archive_reach.h"
#include "node/chore.h"
#include "protocol/delivery.h"
#include "protocol/schema/deliveries.h"
#include "store/alert_commands.h"
#include "store/alerts.h"

/* The delivery to this final address, a hold before any other. NULL if there is none. */
const struct delivery *release_request_find(const struct message_record *record,
                                            struct slice recipient, struct arena *arena);

/* Of an ALERT_RELEASE, whose texts are borrowed. */
struct rpc_release release_request_describe(const struct alert_view *alert);

struct release_settler {
    struct chore chore;
    /* When the last turn began that found nothing to settle. */
    struct alert_counters seen;

    /* Of the last turn. */
    struct alert_counters counters;
    struct archive_reach reach;
    size_t unsettled_count;
    struct release_settle settle;
};

void release_settler_init(struct release_settler *settler, struct chore_runner *runner);

#endif
