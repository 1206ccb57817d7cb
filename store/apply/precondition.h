/*
 * Preconditions: whether what a command was worked out from still holds (docs/developers/adr/0016-preconditions.md).
 *
 * The leader reads the state, works a command out, and proposes it. Other commands may be applied in between:
 *   1. The leader chooses message M for deletion, and proposes records_delete.
 *   2. A feed brings a late line of M. The leader merges it with M, which is still stored, and proposes records_put.
 *   3. records_delete is applied. records_put would now bring M back whole.
 * So a command says what it has read, and its row in command_table.h says how that is checked. Here records_put names
 * M's record, and is refused with REFUSAL_OVERTAKEN. The leader reads again and repeats (server/node/call.h, chore.h).
 *
 * Where a person must decide anew, or a worker only drops its result, a precondition has a refusal of its own, such as
 * REFUSAL_CASE_CHANGED. The refusal goes into the digest, so a precondition also makes those checks that released
 * programs make before it, in their order.
 *
 * A precondition writes nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_PRECONDITION_H
#define STORE_PRECONDITION_H

#include "apply.h"
#include "store/command.h"

/* REFUSAL_NONE if the command may be carried out. */
enum refusal precondition_check(struct apply *apply, const struct command *command);

/* The refusal for the digest and the audit. Below PRECONDITION_LEVEL it is the one that older members give. */
enum refusal precondition_recorded(struct txn *txn, enum command_type type, enum refusal refusal);

/* REFUSAL_OVERTAKEN if the audit has a line of one of these commands after `audit_seen`. The list ends with 0. */
enum refusal precondition_audit(struct apply *apply, uint64_t audit_seen,
                                const enum command_type *types);

/* precondition_NAME() of each row with CHECK; beside its apply_NAME(). */
#define DECLARE_CHECK(name)                                                                        \
    enum refusal precondition_##name(struct apply *apply, const struct name *command);
#define DECLARE_EPOCH(name)
#define DECLARE_KEY(name)
#define DECLARE_ROTATION(name)
#define DECLARE_ENTRY(name)
#define DECLARE_ORDER(name)
#define DECLARE_FACT(name)
#define DECLARE_STEP(name)
#define DECLARE_SKIPS(name)
#define DECLARE_LATER(name)
#define ROW(type, number, name, level, read, target, field) DECLARE_##read(name)
COMMANDS(ROW)
#undef ROW

/* In apply_key.c. */
enum refusal precondition_rotation(struct apply *apply, uint64_t epoch, struct slice check);

#endif
