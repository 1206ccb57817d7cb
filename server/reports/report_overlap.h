/*
 * The overlap (archive/archive_overlap.h) of a count: the messages that both the cluster and the archive
 * might count. Failures become those of the report's reach.
 *
 * A count, case or report is marked incomplete in these cases:
 *   - More than ARCHIVE_OVERLAP_MAX records, or a part of a message that is archived already, have yet to be sent.
 *   - Late imports of the period are still being sent, and are more than that, or too many to look up in time.
 *   - 5,000 of the archived messages end within the period for which the cluster is complete.
 *   - The cluster deletes over an hour of the period's logs during each attempt to count, or deletes at a moment that
 *     leaves no time for another attempt.
 *
 * Each count checks that the archive agrees about the overlap. Of more than 5,000 messages that the archive has
 * received, it checks only a sample of ARCHIVE_OVERLAP_STEP. If the archive differs, the answer uses the cluster's
 * values or is marked incomplete, and a leader sends the messages again.
 *
 * If a message's last lines arrive after the cluster has deleted its first ones, a report that covers only the last
 * lines counts the message in that period.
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
