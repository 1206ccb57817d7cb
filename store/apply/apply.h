/*
 * What each command does to the store.
 *
 * Every function here is a function of the transaction, the stamp and the command alone, so that
 * all replicas come to the same state. Each checks first and writes after: a refusal has
 * written nothing. Each may rely on its precondition (precondition.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_APPLY_H
#define STORE_APPLY_H

#include "db/txn.h"
#include "rows/command_fields.h"
#include "store/command.h"
#include "store/store.h"

/* What apply needs beside the command. */
struct apply {
    struct txn *txn;
    const struct stamp *stamp;
    uint64_t index; /* Of the log entry. */
    uint64_t outbox_max;
    uint32_t value;     /* For the outcome. */
    bool is_repetition; /* The command did nothing new, and gets no line in the audit. */
};

/* Apply one command; a failure is latched in the transaction. */
void apply_command(struct txn *txn, uint64_t index, uint64_t outbox_max,
                   const struct command *command, struct apply_outcome *out);

/* Carry out one command; in apply_*.c and checkpoint.c. */
#define ROW(type, number, name, level, read, target, field)                                        \
    enum refusal apply_##name(struct apply *apply, const struct name *command);
COMMANDS(ROW)
#undef ROW

/* In apply_registration.c. They change the view; the caller stores it. */
void registration_enter(struct apply *apply, struct registration_view *registration,
                        enum registration_state state);
void registration_clear_device(struct apply *apply, struct registration_view *registration);

/* Read the registration. One that is gone from its appliance is ended in the view, so that it prevents nothing. */
void registration_get_standing(struct apply *apply, struct registration_view *out);

/* Store what the latest look at this appliance means for the registration and the leftovers. */
void registration_see(struct apply *apply, const struct appliance_entry *entry);

/* In apply_move.c. */

/* In apply_compress.c. */

/* In apply_import.c: these records of a run's put have just got the last sequences. The array is overwritten. */
void import_note_stored(struct apply *apply, const struct records_put *put,
                        const struct record_put **records, size_t count);

/* In apply_gap.c: take back the gaps and covers that an undone import has reported. */
void gaps_undo(struct apply *apply, const struct records_undo *undo);

/* In apply_lookalike.c: store what a look has learnt of domains. The caller stores the counters. */
void lookalikes_note(struct txn *txn, struct alert_counters *counters,
                     const struct alerts_raise *raise);

/* When the cluster rises to LOOKALIKE_LEVEL: have the partners learnt from the mail that is stored. */
void lookalikes_begin(struct apply *apply);

/* Clear the look-alikes among these own domains, which commas separate, and have the stored mail compared again. */
void lookalikes_follow_own(struct apply *apply, struct slice domains);

/* Before the records are deleted: forget each first appearance that one of them has dated. */
void lookalikes_undo(struct apply *apply, const struct records_undo *undo);

/* In apply_alert.c: raise an alert, or add the finding to the shared one if there is no room. Returns its number. */
uint64_t alert_enter(struct apply *apply, const struct alert_finding *finding);

/* In apply_own_domains.c: what own_domains_set stored. */
struct slice own_domains_get(struct txn *txn);

/* In apply_setup.c: what setup_set stored. */
struct setup_set setup_get(struct txn *txn);

/* In apply_web_access.c. */

/* Whether a token of this creator must not exist. A member that lags behind may pass on the request of a user who
 * is removed already, so the commands that create tokens ask, too. */
bool token_is_orphaned(struct txn *txn, struct slice creator);

/* Revoke all such API tokens and join tokens. Call it after a change of the users, or of the feature level. */
void tokens_revoke_orphaned(struct apply *apply);

/* In apply_key.c. */

/* A secret that is sealed by another key than the present one would open for nobody later. */
bool key_is_present(struct apply *apply, uint64_t key_epoch);

/* Who knew the key and what it seals is no member any more: a rotation is due, and the credentials
 * should be renewed. */
void key_was_exposed(struct apply *apply, const struct member *member);

/* In apply_tenant.c: this former member knew the keys for Microsoft 365. */
void tenant_expose(struct apply *apply, struct slice member);

/* The recovered cluster's members are others than those of the rotation under way: it is over. */
void key_rotation_drop(struct apply *apply);

struct export_row;

/* export_is_enabled(), of this state. */
bool outbox_is_exported(struct txn *txn, const struct export_row *row);

/* `node_limit` is that of struct store_options. */
uint64_t outbox_limit_in_force(struct txn *txn, const struct export_row *row, uint64_t node_limit);

/* May pending records be deleted? Those of an enabled export only for space, and without a limit. */
bool outbox_may_lose(struct txn *txn, const struct export_row *row, bool for_space);

/* Move the mark to `to`, and on to the end if only expired records are left. Returns how many pending records it
 * passed; the caller counts them. */
uint64_t outbox_move_mark(struct txn *txn, uint64_t to);

/* How many more records may become pending. */
uint64_t outbox_space(struct apply *apply);

#endif
