/*
 * Choosing the messages of the next records_delete: whole ones, the oldest by their own time first. It runs on a worker
 * thread, on what was flushed last. deleter.h has the overview.
 *
 * Both functions make the command in the arena. It has no records if nothing can go.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DELETION_CHOICE_H
#define SERVER_DELETION_CHOICE_H

#include "deletion_plan.h"

/* Of what an administrator has confirmed, or else of a plan that does not wait, within the brake.
 * `plans` may be older than the rules: nothing goes that they have not counted. */
MUST_USE struct status deletion_choose_by_age(struct store *store,
                                              const struct deletion_rules *rules,
                                              const struct deletion_plans *plans,
                                              struct arena *arena, struct records_delete *out);

/* Of what is beyond the limit in force: first what is past its retention, then `web`, then `blocked`, then `mail`. */
MUST_USE struct status deletion_choose_for_limit(struct store *store,
                                                 const struct deletion_rules *rules,
                                                 enum deletion_reason reason, struct arena *arena,
                                                 struct records_delete *out);

#endif
