/*
 * The pause after a restore. A snapshot brings back the settings of its day, which may send what was withheld since, or
 * delete what should now be kept. And the restore may be a drill, beside the cluster that still runs. So until an
 * administrator has looked and resumed (cluster_view.is_paused), https/write_gate.h lets no write out. The workers rest
 * rather than fail there:
 *
 *   the export                  sends nothing: store_export() calls it paused
 *   the archive and gateways    get nothing: their workers are not stepped (node/chore.h, musterd/workers.c)
 *   the deleter                 makes plans, and deletes nothing; the snapshot's confirmations are void
 *   cases and verdicts          wait, as after `export disable`
 *   the relay, and actions      are refused
 *   users and API tokens        are refused: they may have been removed, or their secrets changed, since
 *
 * That leaves the members, and the UNIX accounts at a node's socket, which no snapshot brings back.
 *
 * Logs are stored and searched as ever, and every setting can be changed. The registration is still watched, because
 * the administrator needs to know what became of it.
 *
 * A connector or a relay can be forgotten during the pause, but not registered, deregistered or handed over.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RESTORE_PAUSE_H
#define SERVER_RESTORE_PAUSE_H

#include "protocol/methods.h"
#include "protocol/schema/resume.h"
#include "store/store.h"

/* STATUS_REFUSED if the cluster is paused, and the method would end that for one part. */
MUST_USE struct status restore_pause_check(struct store *store, enum rpc_method method);

/* STATUS_UNAUTHORIZED if the cluster is paused, and the actor is a user. What a feed may call is not refused, because
 * a feed may have the certificate of any user who may submit records. */
MUST_USE struct status restore_pause_admit(struct store *store, const char *actor,
                                           enum rpc_method method);

/* What takes effect when the pause ends: a list of struct rpc_resumed_setting. */
MUST_USE struct status restore_pause_settings(struct store *store, struct arena *arena,
                                              union list_of_rpc_resumed_setting *out);

#endif
