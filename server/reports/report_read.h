/*
 * A report that a read job works out (search/reads.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_READ_H
#define SERVER_REPORT_READ_H

#include "report.h"
#include "search/reads.h"

/* The report reads what the job does, and its arena becomes the job's. Call it right after reads_create(). */
static inline void report_read_init(struct report *report, struct read_job *job)
{
    *report = (struct report){.store = job->store, .reach = &job->reach};
    job->arena = &report->arena;
}

#endif
