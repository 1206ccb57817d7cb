/*
 * Taking hourly reports to the cloud, under the same conditions as the export of records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CLOUD_REPORTS_H
#define SERVER_CLOUD_REPORTS_H

#include "cloud.h"
#include "ctia.h"
#include "protocol/ctim_report.h"

/* The one call that may be under way. Private to cloud_reports.c. */
struct cloud_reports {
    struct ctia_call import;
    struct buffer request;
    size_t count;
    cloud_verify_done done; /* NULL: there is none. */
    void *argument;
};

/* This node leads, and nothing holds the export back. */
bool cloud_takes_reports(struct cloud *cloud);

/* Send the reports as one bundle; they are not needed after the call. `done` comes once, later, with OK if the
 * cloud now has every one of them. After a failure it never comes. */
MUST_USE struct status cloud_send_reports(struct cloud *cloud, const struct ctim_report *reports,
                                          size_t count, cloud_verify_done done, void *argument);

/* This node no longer leads: `done` comes from within. */
void cloud_end_reports(struct cloud *cloud);

#endif
