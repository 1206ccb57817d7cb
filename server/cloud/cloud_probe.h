/*
 * `muster cloud check` on the leader. A run goes on by itself, so it removes its test data even if the caller has
 * gone. It ends with the leadership; what it left is removed by the next run, on any leader.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CLOUD_PROBE_H
#define SERVER_CLOUD_PROBE_H

#include "cloud.h"
#include "probe.h"

/* `portal_url` is that of the configuration, and must outlive the cloud. STATUS_BUSY: a run is under way, or the
 * quota is used up. STATUS_NOT_FOUND, STATUS_REFUSED: there is no API client that works. */
MUST_USE struct status cloud_begin_probe(struct cloud *cloud, enum probe_mode mode,
                                         const char *portal_url);

/* The latest run; all zero if there is none. Valid until the loop turns. */
void cloud_view_probe(const struct cloud *cloud, struct arena *arena, struct rpc_probe *out);

/* For cloud.c. */
void cloud_continue_probe(struct cloud *cloud);
void cloud_end_probe(struct cloud *cloud);

#endif
