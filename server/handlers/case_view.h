/*
 * A case in the words of the RPC.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CASE_VIEW_H
#define SERVER_CASE_VIEW_H

#include "protocol/cases.h"
#include "store/command.h"

struct call;

/* Whoever did it: operators by their names, which is how the page knows them. */
struct slice case_view_name(struct slice actor);

/* The named case, or the caller's current one. STATUS_NOT_FOUND says what helps. */
MUST_USE struct status case_find(struct call *call, struct slice name, uint64_t *out);

/* The number of a case or a note. */
MUST_USE struct status case_parse_id(struct slice text, uint64_t *out);

/* For the caller, in its arena. STATUS_NOT_FOUND. */
MUST_USE struct status case_view(struct call *call, uint64_t id, struct rpc_case *out);

/* These three are in handle_casebook.c. The first gives the observables in their one form, as a list of
 * struct observable. The others answer with struct rpc_case_change; `subject` and `wave` may be empty. */
MUST_USE struct status case_check(struct call *call, const struct rpc_case_new *params,
                                  struct codec_list *out);
MUST_USE struct status case_create(struct call *call, struct rpc_case_new params,
                                   struct slice subject, struct slice wave);
MUST_USE struct status case_extend(struct call *call, struct case_add add);

const char *case_view_tlp(uint64_t tlp);
bool case_view_tlp_parse(struct slice name, uint64_t *out);

#endif
