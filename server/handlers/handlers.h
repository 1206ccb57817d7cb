/*
 * The handlers: one function a method, in handle_<noun>.c. Each is called on the node that is to
 * answer (for changes: the leader, whose barrier is applied; for linearizable reads: after the read
 * barrier) and answers the call exactly once, now or later.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_HANDLERS_H
#define SERVER_HANDLERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"
#include "protocol/method_table.h"

struct call;

/* handle_NAME() for each row of protocol/method_table.h. */
#define ROW(method, name, ...) void handle_##name(struct call *call);
RPC_METHODS(ROW)
#undef ROW

/* Before a request to register is passed on: what is not a token leaves no node. False if it was
 * answered. */
bool check_registration_register(struct call *call);
/* STATUS_REFUSED if the selected API client is of another organisation than the case's casebook. */
MUST_USE struct status check_case_removal_in_cloud(struct call *call, uint64_t id);
struct rpc_operator_add;
/* The part of operator.add for one who has a password and no certificate. */
void add_web_operator(struct call *call, const struct rpc_operator_add *params, uint64_t role,
                      bool exists);
/* Operators of any role may set their own password. */
bool is_own_password(struct call *call);
/* Only a question that goes to the cloud needs the leader. */
bool is_found_here(const struct call *call);
/* A stale read may come to any node, one without its workers too. False: answered, for this one is not the leader. */
bool asks_leader(struct call *call);
struct rpc_own_domains;
/* The domains are valid until it returns. */
typedef void (*own_domains_learnt)(struct call *call, const struct rpc_own_domains *own);
/* Calls `next` with those that are set and learnt, or answers. */
void learn_own_domains(struct call *call, own_domains_learnt next);
/* `omitted`: bits of enum sighting_omission, with all that were acknowledged before the call came. */
typedef void (*relay_admitted)(struct call *call, uint64_t omitted);
/* Calls `admitted`, or answers. STATUS_REFUSED: this is not the relay's secret. STATUS_NO_QUORUM: this node is cut
 * off. Uses `call->state`. */
void relay_admit(struct call *call, struct slice authorization, relay_admitted admitted);

#endif
