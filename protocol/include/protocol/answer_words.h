/*
 * The codes of the catalogue that an answer carries, so that clients only word them: of audit lines, of results, and of
 * what the scanners found.
 *
 * The node calls these functions for the rows that it builds. Everything that is added lies in `arena`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ANSWER_WORDS_H
#define PROTOCOL_ANSWER_WORDS_H

#include "protocol/methods.h"
#include "protocol/schema/deliveries.h"

/* Set `deed` and `comment_coded`, by the stored forms in catalogue/audit.txt. Either stays empty if no form fits. */
void audit_line_word(struct rpc_audit_line *line, struct arena *arena);

/* What a join's comment says after the names of its refusals: "[seen_registered] the appliance ...". */
struct coded audit_join_comment(struct slice text, struct arena *arena);

/* The kinds of action by which the audit log can be filtered. */
#define AUDIT_ACTIONS "response, case, alert, access, records, backup, xdr, appliance or cluster"

/* The kind of action that a command is: "response" for remedy_ask. */
const char *audit_action_of(struct slice command);
bool audit_action_exists(struct slice action);

/* Whether the outcome is the name of a refusal. */
bool audit_line_is_refused(const struct rpc_audit_line *line);

/* Set `scan`, `lookalikes`, `main_finding` and `outcome`, and the codes and the hold of each result. The recipients must be final. */
void result_words_add(struct rpc_record *row, struct arena *arena);

/* The same for a result of the help desk, from nothing but the fields that this role is shown. */
void result_words_add_for_helpdesk(struct rpc_delivery_result *result, uint64_t arrival_ms,
                                   struct arena *arena);

/* The row's `outcome`. If it has none yet, or comes from a node of 0.8.0, the codes of its results tell. */
struct slice result_outcome(const struct rpc_record *row);

/* The word for one disposition of a record: "blocked" for a dropped web request, "rewritten" for some split mail. */
struct slice result_outcome_of(const struct message_record *record, struct slice disposition);

/* The `steps` of a row that has its `history`, `moves` and `tls_in`. They borrow from it. */
union list_of_rpc_step message_steps(const struct rpc_record *row, struct arena *arena);

/* "the filter Bad_Links matched", for a result_cause and what it is about. Empty without a cause. */
struct coded result_words_cause(struct slice cause, struct slice name, struct arena *arena);

/* `how` is a lookalike_kind. The result borrows the three texts. */
struct rpc_lookalike lookalike_words(struct slice domain, struct slice imitated, struct slice how,
                                     struct arena *arena);

/* The same for each mark of a message that is not withdrawn. */
union list_of_rpc_lookalike lookalike_words_of_record(const struct message_record *record,
                                                      struct arena *arena);

#endif
