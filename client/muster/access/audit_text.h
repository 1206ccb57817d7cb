/*
 * Entries of the audit log in words. What is stored is hash-chained and must be the same on every
 * version, so it is reworded for display. The page has the same sentences in words/audit_sentence.ts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef AUDIT_TEXT_H
#define AUDIT_TEXT_H

#include "base/arena.h"
#include "base/slice.h"

/* "enabled the export" for export_consent and "enable"; "tried to enable the export" if the outcome
 * is a refusal. Lives in the arena. For a command or a target of a later version it is the target. */
struct slice audit_sentence(struct arena *arena, struct slice command, struct slice target,
                            struct slice outcome);

/* "refused [voters]" for the name of a refusal; "done" and "failed" as they are. */
struct slice audit_outcome(struct arena *arena, struct slice outcome);

#endif
