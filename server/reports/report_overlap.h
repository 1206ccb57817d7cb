/*
 * The overlap (archive/archive_overlap.h) of a count: the messages that both the cluster and the archive
 * might count. Failures become those of the report's reach.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_OVERLAP_H
#define SERVER_REPORT_OVERLAP_H

#include "report.h"

/* Before either side counts the plan. The reach has given its link. */
void report_overlap_find(struct report *report, const struct search_plan *plan);

/* After both have counted it. If such messages came or went meanwhile, the read is run again. */
void report_overlap_check(struct report *report, const struct search_plan *plan);

#endif
