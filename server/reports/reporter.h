/*
 * The reporter: on the leader, exports one report for each hour that had mail.
 *
 * Every `export_reports_s` it counts the finished hours of the last week, on a worker thread. The cloud never
 * updates what it has, so an hour is sent only when two rounds in a row found the same number of messages: a
 * feed that is catching up delays the report. An hour of which records may have been deleted is skipped.
 *
 * Nothing is written to the state. A new leader sends the whole week again, in one call, and the cloud
 * recognises the reports that it has by their external ids.
 *
 * Hours are those of UTC. Reports do not count in the export's totals.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORTER_H
#define SERVER_REPORTER_H

#include "node/chore.h"
#include "protocol/ctim_report.h"

#define REPORTER_HOURS 168U

struct reporter_hour {
    uint64_t from_ms;
    uint64_t messages; /* In the last round. */
    bool settled;      /* Exported, or skipped for good. */
};

struct reporter {
    struct chore chore;
    struct reporter_hour hours[REPORTER_HOURS]; /* A ring, by the hour's number since 1970. */
    /* Of the present round: what all its reports have in common, and those to be sent. */
    struct ctim_report blank;
    struct ctim_report due[REPORTER_HOURS];
    size_t due_count;
};

void reporter_init(struct reporter *reporter, struct chore_runner *runner);

#endif
