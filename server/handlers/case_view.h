/*
 * A case in the words of the RPC.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CASE_VIEW_H
#define SERVER_CASE_VIEW_H

#include "protocol/case_left.h"
#include "store/command.h"

struct call;

/* The named case, or the caller's current one. STATUS_NOT_FOUND says what helps. */
MUST_USE struct status case_find(struct call *call, struct slice name, uint64_t *out);

/* The number of a case or a note. */
MUST_USE struct status case_parse_id(struct slice text, uint64_t *out);

/* For the caller, in its arena. STATUS_NOT_FOUND. */
MUST_USE struct status case_view(struct call *call, uint64_t id, struct rpc_case *out);

/* These four are in handle_casebook.c. The first gives the observables in their one form, as a list of
 * struct observable. The next two make a command; `subject` and `wave` may be empty. The last proposes such a command,
 * and answers with struct rpc_case_change. */
MUST_USE struct status case_check(struct call *call, const struct rpc_case_new *params,
                                  union list_of_observable *out);
MUST_USE struct status case_make_opening(struct call *call, struct rpc_case_new params,
                                         struct slice subject, struct slice wave,
                                         struct command *out);
MUST_USE struct status case_make_addition(struct call *call, struct case_add add,
                                          struct command *out);
MUST_USE struct status case_propose(struct call *call, struct command *command);

/* In handle_case_left.c: read what is left in the case on a worker thread, and then call `use`, for which `left` lasts.
 * Both return as a handler does. */
typedef struct status (*case_left_use)(struct call *call, struct rpc_case_left *left);
MUST_USE struct status case_left_begin(struct call *call, uint64_t id, case_left_use use);

const char *case_view_tlp(uint64_t tlp);
bool case_view_tlp_parse(struct slice name, uint64_t *out);

#endif
