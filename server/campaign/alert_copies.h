/*
 * Which messages an analyst's verdict on an alert of reported mail holds for. On a worker thread.
 *
 * The alert's search finds more than its campaign. "New bank details" also finds "Details of the new river bank
 * project", and a link also finds the advisory that quotes it. So each message is compared with the reported email, as
 * in a plan (wave_model_has_copy()).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ALERT_COPIES_H
#define SERVER_ALERT_COPIES_H

#include "store/alerts.h"
#include "wave_reading.h"

/* For each of `count` messages that the alert's search has found, whether it is a copy of the reported email. The answer
 * lies in the report's arena. NULL if the logs no longer have that email, or if the report has failed. */
const bool *alert_copies_find(struct report *report, const struct alert_view *alert,
                              const struct wave_member *found, size_t count);

#endif
