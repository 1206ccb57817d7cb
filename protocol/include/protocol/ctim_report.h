/*
 * The report of an hour's mail as a CTIM sighting with a table.
 *
 * The cloud has no entity for reports. That a sighting can carry a table (`data`) is published; using it for a
 * report is our choice. A report holds counts and the appliances' serial numbers, and so nothing that an
 * administrator can omit from the export.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CTIM_REPORT_H
#define PROTOCOL_CTIM_REPORT_H

#include "protocol/json_write.h"
#include "protocol/mail_report.h"

struct ctim_report {
    struct slice cluster_id;
    struct codec_list serials; /* Texts: the observables by which the report is found. */
    uint64_t from_ms;
    uint64_t until_ms;
    uint64_t messages; /* Not 0. */
    struct rpc_flow_step incoming;
    struct rpc_flow_step outgoing;
    struct rpc_flow_step all; /* Includes mail whose direction is not known. */
};

/* One JSON object. Its external id depends only on the cluster and the hour. */
void ctim_report_write(struct json_writer *json, const struct ctim_report *report);

#endif
