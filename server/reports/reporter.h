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
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORTER_H
#define SERVER_REPORTER_H

#include <stdbool.h>
#include <stdint.h>

struct daemon;

#define REPORTER_HOURS 168U

struct reporter_hour {
    uint64_t from_ms;
    uint64_t messages; /* In the last round. */
    bool settled;      /* Exported, or skipped for good. */
};

/* Zero-initialised is ready. */
struct reporter {
    bool busy;           /* A round is counting or sending, and `hours` belongs to it. */
    uint64_t next_at_ms; /* Monotonic. */
    struct reporter_hour hours[REPORTER_HOURS]; /* A ring, by the hour's number since 1970. */
};

/* `now_ms` is monotonic. */
void reporter_step(struct reporter *reporter, struct daemon *daemon, uint64_t now_ms);

#endif
