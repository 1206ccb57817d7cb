/*
 * Messages of gaps.list, gaps.accept and gaps.report.
 *
 * With gaps.report, a feed tells the cluster which periods of a log it lacks, and which it has whole.
 *
 * Times are those of the log's lines, in UTC, as records have them. Both bounds are included.
 *
 * A GAP runs from the last line before the loss to the first line after it.
 *   - Where a bound has no line, the feed takes its own clock. It waits up to a minute for the first line after.
 *   - A feed that cannot tell whose lines were lost reports the gap for each appliance that it has been getting.
 *     Only if it knows none is the serial number empty, which means any appliance.
 *   - A gap may be sent again, also with a later end and a higher count. Gaps of one source, appliance and reason
 *     that overlap are one gap, with the highest count. So `lines` is the gap's total, and a loss that touches the
 *     last gap extends it. A loss that goes on, such as cut lines, is one growing gap.
 *   - A service keeps a gap on its disk until a call with it has succeeded. The call fails below feature level 7, and
 *     at a node before 0.7.0; the feed then tries again every 30 seconds, and never holds up records. Meanwhile, and
 *     only meanwhile, the gap counts in `messages_lost`, `connections_cut` or `failed_syncs` of struct rpc_feed_health.
 *     It does not count there because no leader was reached: after a power cut, the feed starts before its node.
 *   - An orderly restart, and a pause in the log, are no gap.
 *
 * A COVER runs from the first to the last line of a stretch in which the feed has missed no line of the appliance.
 * It closes what it overlaps of other sources' gaps in the same kind of log, whether these come earlier or later.
 *   - A cover is sent only after the cluster has accepted the records that ended in it.
 *   - A stretch ends at each of the feed's own gaps, and when the feed stops. For syslog it also ends with the
 *     connection that brought it. It spans two files only if the second is known to continue the first.
 *   - A service sends its current stretch every 10 seconds if that has grown, with the same `from_ms`, and once more
 *     when the stretch ends. Covers need not be kept on disk.
 *   - A run that ends with its input sends its covers and gaps once, at its end, and ignores a failure. The first
 *     and last line of a file count even if they give no record. A file that was not read whole gives no cover.
 *
 * A MID RANGE has the MIDs that a gateway has given out one after the other, by the lines of mail_logs that begin a
 * message. The cluster finds gaps between the ranges (store/gaps.h).
 *   - A range is sent like a cover, but each MID only once, so a restored cluster does not hear of what it has lost.
 *   - A range ends where more than RPC_MID_SKIPS_MAX are skipped. One that ends so before it has RPC_MID_COUNT_MIN is
 *     not sent.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_GAP_MESSAGES_H
#define PROTOCOL_GAP_MESSAGES_H

#include "protocol/appliances.h"
#include "protocol/schema/gaps.h"

#endif
