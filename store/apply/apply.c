/*
 * Applying one command: its precondition, the switch over all of them, and the audit line beside what they do.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"

#include <assert.h>

#include "audit.h"
#include "exposure.h"
#include "precondition.h"
#include "rows/record_store.h"
#include "rows/rows.h"

static enum refusal dispatch(struct apply *apply, const struct command *command)
{
    switch (command->type) {
#define ROW(type, number, name, level, read, target, field)                                        \
    case type: return apply_##name(apply, &command->body.name);
        COMMANDS(ROW)
#undef ROW
    }
    return REFUSAL_FIELD; /* Not reached: command_decode() lets no other type through. */
}

/* Nothing can be done to a store that no cluster_init has opened. Records ask for no row: the head
 * of an initialised store has an audit line. */
static bool initialised(const struct txn *txn)
{
    return txn->head->audit_sequence > 0;
}

/* Members of an older version refuse such a command by not knowing it: nobody may carry it out. */
static bool above_level(struct apply *apply, enum command_type type)
{
    struct cluster_view cluster = {0};
    return command_level(type) > 1 &&
           (!cluster_row_get(apply->txn, &cluster) || command_level(type) > cluster.level);
}

static enum refusal carry_out(struct apply *apply, const struct command *command)
{
    if (!initialised(apply->txn) && command->type != COMMAND_CLUSTER_INIT) {
        return REFUSAL_NOT_IN_CLUSTER;
    }
    if (above_level(apply, command->type)) {
        return REFUSAL_LEVEL;
    }
    const enum refusal refusal = precondition_check(apply, command);
    return refusal != REFUSAL_NONE ? refusal : dispatch(apply, command);
}

void apply_command(struct txn *txn, uint64_t index, uint64_t outbox_max,
                   const struct command *command, struct apply_outcome *out)
{
    struct apply apply = {
        .txn = txn, .stamp = &command->stamp, .index = index, .outbox_max = outbox_max};
    bool audited =
        audit_covers(command->type) && (initialised(txn) || command->type == COMMAND_CLUSTER_INIT);
    char target[AUDIT_TARGET_SIZE];
    if (audited) {
        audit_target(txn, command, target);
    }

    struct exposure exposure;
    const bool may_widen = audited && exposure_get(txn, &exposure);
    size_t written_before = txn->written;
    enum refusal refusal = carry_out(&apply, command);
    record_store_settle(txn);
    assert(refusal == REFUSAL_NONE ||
           txn->written == written_before); /* A refusal changes nothing. */
    if (may_widen) {
        exposure_compare(&apply, &exposure);
    }
    /* An overtaken command is proposed again, and gets its line then. */
    const enum refusal recorded = precondition_recorded(txn, command->type, refusal);
    if (audited && !apply.is_repetition && recorded != REFUSAL_OVERTAKEN &&
        (initialised(txn) || refusal == REFUSAL_NONE)) {
        audit_write(txn, index, command, target, recorded);
    }
    mix_u64(&txn->head->mix, (uint64_t)command->type << 32U | (uint64_t)recorded);
    *out = (struct apply_outcome){.refusal = (uint32_t)refusal, .value = apply.value};
}
