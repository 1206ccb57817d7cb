/*
 * Closing several alerts within one call: those that a person has selected, or those of a campaign that is contained.
 *
 * Each alert has a command of its own, and so a line in the audit log. If the call fails on the way, the rest stay open.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ALERT_CLOSING_H
#define SERVER_ALERT_CLOSING_H

#include "campaign/wave_reading.h"
#include "node/call.h"
#include "protocol/alert_messages.h"

/* Close the alerts that are still open, which declines a request for a release, and then call `closed` with the call's
 * present `state`. `alerts` and `note` must last as long as the call. Returns as a handler does. */
MUST_USE struct status alert_closing_begin(struct call *call, union alert_numbers alerts,
                                           struct slice note, call_step closed);

/* The open alerts of reported mail that a containment settles: their reported email is among `chosen`, the result of
 * wave_case_list_chosen(). A triage finds a whole campaign. A typed search may find a part of one, so without
 * `is_triaged` it must also have as many messages as the alert. On a worker thread; the list lies in the report's
 * arena. An alert that cannot be judged stays open, and does not fail the report. */
union alert_numbers alert_closing_find_contained(struct report *report,
                                                 const struct wave_reading *reading,
                                                 struct codec_list chosen, bool is_triaged);

#endif
