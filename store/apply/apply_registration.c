/*
 * The registration.
 *
 *            enable            begin                complete
 *   DISABLED ------> ENABLED --------> REGISTERING ----------> REGISTERED
 *      ^  disable    |  ^  ^               | fail                  | deregistration_begin
 *      +-------------+  |  |               v                       v
 *      +----------------|--|----------- FAILED               DEREGISTERING
 *        disable        +--|-- enable ---' | begin: as ENABLED      | deregistration_complete
 *                          +----------------------------------------+
 *
 * forget leads from REGISTERING, REGISTERED and DEREGISTERING to ENABLED. A note changes no state, but
 * its code, while REGISTERED, is reported (tests/unit/store/registration_states.md has all of it as a table).
 *
 * Where the appliance registers itself, `record` leads from ENABLED and FAILED straight to REGISTERED, and
 * deregistration_begin straight back to ENABLED: a person did it, and no cloud is asked. Through a connector
 * program it goes as above, but the machine's keys are the program's own, and nobody can take them over.
 * A relay goes as above, without token and keys.
 *
 * A registration belongs to a machine, which is known by its serial number whether or not it is a member
 * (rows/registered_machine.h); that of a relay belongs to an organisation (organisation.h). What is forgotten
 * stays known as a leftover (store/leftover.h).
 *
 * An appliance needs no node. While it is seen without its registration, that is gone: it counts as ENABLED, and is
 * kept only to be reported, until the appliance shows it again, an administrator overrules the sight, or the next
 * command ends it.
 *
 * The epoch rises by one with each begin and record; an answer that names another epoch is refused.
 * From begin to complete or fail the sealed token, key and request stay, so that whoever leads asks
 * the cloud again with the same ones.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "apply_entry.h"
#include "leftovers.h"
#include "organisation.h"
#include "precondition.h"
#include "rows/entry_row.h"
#include "rows/leftover_row.h"
#include "rows/registered_machine.h"
#include "rows/rows.h"
#include "store/command.h"

void registration_enter(struct apply *apply, struct registration_view *registration,
                        enum registration_state state)
{
    registration->state = state;
    registration->since_ms = apply->stamp->at_ms;
    registration->attempt = 0;
    registration->next_try_ms = 0;
    registration->error_code = (struct slice){0};
    registration->error = (struct slice){0};
    registration->error_coded = (struct coded){0};
}

/* Forget everything about the device but the region, the way, the epoch, which only rises, and what is known of
 * those that a person gave up. */
void registration_clear_device(struct apply *apply, struct registration_view *registration)
{
    leftovers_note_end(apply, registration);
    *registration = (struct registration_view){
        .state = registration->state,
        .region = registration->region,
        .epoch = registration->epoch,
        .former_device_id = registration->former_device_id,
        .through = registration->through,
        .url = registration->url,
        .leftovers = registration->leftovers,
        .confirmed_lineage = registration->confirmed_lineage,
        .organisation = registration->organisation,
        .ended_marks = registration->ended_marks,
    };
}

void registration_get_standing(struct apply *apply, struct registration_view *out)
{
    registration_row_get(apply->txn, out);
    if (registration_is_gone(apply->txn, out) && registration_knows_appliances(apply->txn)) {
        registration_clear_device(apply, out);
        registration_enter(apply, out, REGISTRATION_ENABLED);
    }
}

void registration_see(struct apply *apply, const struct appliance_entry *entry)
{
    struct registration_view registration;
    if (!sight_is_clear(entry->look.sight) || !registration_knows_appliances(apply->txn)) {
        return;
    }
    registration_row_get(apply->txn, &registration);
    const bool is_unregistered = sight_is_unregistered(entry_sight(entry));
    if (registration_is_of_appliance(&registration, entry->access.serial)) {
        registration.is_gone = is_unregistered;
    } else if (is_unregistered && registration.leftovers.count > 0) {
        const struct registration_leftover place = {
            .through = slice_of(registration_methods[THROUGH_APPLIANCE].name),
            .serial = entry->access.serial};
        leftover_remove(&registration.leftovers, &place);
    } else {
        return;
    }
    registration_row_put(apply->txn, &registration);
}

static bool joining(struct apply *apply)
{
    struct cluster_view cluster = {0};
    return cluster_row_get(apply->txn, &cluster) && cluster.standing == STANDING_JOINING;
}

static enum refusal enable(struct apply *apply, const struct registration_choose *chosen)
{
    struct registration_view registration;
    registration_get_standing(apply, &registration);
    if (chosen->region.size == 0) {
        return REFUSAL_FIELD;
    }
    if (joining(apply)) {
        return REFUSAL_STANDING_JOINING;
    }
    bool same = slice_equal(chosen->region, registration.region);
    bool same_way = slice_equal(chosen->through, registration.through) &&
                    slice_equal(chosen->url, registration.url);
    if (registration_exists(&registration)) {
        if (!same) {
            return REFUSAL_REGION_FIXED;
        }
        /* What 0.1.0 could ask gets the answer of 0.1.0. */
        return same_way || chosen->through.size == 0 || registration.through.size == 0
                   ? REFUSAL_ALREADY_ENABLED
                   : REFUSAL_REGISTRATION_EXISTS;
    }
    if (registration.state == REGISTRATION_ENABLED && same && same_way) {
        return REFUSAL_ALREADY_ENABLED;
    }
    registration.region = chosen->region;
    registration.through = chosen->through;
    registration.url = chosen->url;
    registration_enter(apply, &registration, REGISTRATION_ENABLED);
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

enum refusal apply_registration_enable(struct apply *apply,
                                       const struct registration_enable *enabled)
{
    return enable(apply, &(struct registration_choose){.region = enabled->region});
}

enum refusal apply_registration_choose(struct apply *apply,
                                       const struct registration_choose *chosen)
{
    const struct registration_method *method = registration_method_find(chosen->through);
    if (method == NULL || method->id == THROUGH_TEST_PROTOCOL) {
        return REFUSAL_FIELD;
    }
    return method->is_module == (chosen->url.size > 0) ? enable(apply, chosen) : REFUSAL_FIELD;
}

enum refusal apply_registration_disable(struct apply *apply,
                                        const struct registration_disable *disable)
{
    (void)disable;
    struct registration_view registration;
    registration_get_standing(apply, &registration);
    if (registration_exists(&registration)) {
        return REFUSAL_REGISTRATION_EXISTS;
    }
    if (registration.state == REGISTRATION_DISABLED) {
        return REFUSAL_DISABLED;
    }
    registration_enter(apply, &registration, REGISTRATION_DISABLED);
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

/* The machine must be a full member and carry that serial. */
static enum refusal check_machine(struct apply *apply, uint64_t node_id, struct slice serial)
{
    struct member member;
    if (!member_row_get(apply->txn, node_id, &member) ||
        (member.standing != STANDING_STANDALONE && member.standing != STANDING_MEMBER)) {
        return REFUSAL_MEMBER_UNKNOWN;
    }
    return slice_equal(member.serial, serial) ? REFUSAL_NONE : REFUSAL_OTHER_MACHINE;
}

/* A relay or a connector program would be a second registration beside that of any appliance. */
static enum refusal check_appliances(struct apply *apply)
{
    struct entries_view view;
    (void)entry_row_get(apply->txn, &view);
    const struct appliance_entry *all = view.entries.items;
    for (size_t i = 0; i < view.entries.count; i++) {
        if (!entry_has_ssh(&all[i]) || entry_is_accepted(&all[i])) {
            continue;
        }
        if (all[i].look.sight == SIGHT_REGISTERED) {
            return REFUSAL_SECOND_REGISTRATION;
        }
        if (!sight_is_clear(all[i].look.sight)) {
            return REFUSAL_APPLIANCE_UNSEEN;
        }
    }
    return REFUSAL_NONE;
}

static enum refusal check_begin(struct apply *apply, const struct registration_view *registration,
                                const struct registration_begin *begin)
{
    if (joining(apply)) {
        return REFUSAL_STANDING_JOINING;
    }
    if (!slice_equal(begin->mode, slice_of(STORED_MODE_MACHINE))) {
        return REFUSAL_NOT_MACHINE_MODE;
    }
    if (registration->state == REGISTRATION_DISABLED) {
        return REFUSAL_DISABLED;
    }
    if (registration_exists(registration)) {
        return REFUSAL_REGISTRATION_EXISTS;
    }
    const struct registration_method *method = registration_method(registration->through);
    if (method->is_recorded) {
        return REFUSAL_FIELD; /* Somebody else carries it out. */
    }
    if (begin->epoch != registration->epoch + 1) {
        return REFUSAL_EPOCH;
    }
    if (method->needs_token != (begin->sealed_token.size > 0) ||
        (method->has_device_key && (begin->sealed_key.size == 0 || begin->csr.size == 0))) {
        return REFUSAL_FIELD;
    }
    if (!key_is_present(apply, begin->key_epoch)) {
        return REFUSAL_KEY_CHANGED;
    }
    const enum refusal refusal = check_machine(apply, begin->node_id, begin->serial);
    if (refusal != REFUSAL_NONE || method->has_device_key ||
        !registration_knows_owner(apply->txn)) {
        return refusal;
    }
    return check_appliances(apply);
}

enum refusal precondition_registration_begin(struct apply *apply,
                                             const struct registration_begin *begin)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    return check_begin(apply, &registration, begin);
}

enum refusal apply_registration_begin(struct apply *apply, const struct registration_begin *begin)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    registration_clear_device(apply, &registration);
    registration_enter(apply, &registration, REGISTRATION_REGISTERING);
    registration.mode = begin->mode;
    registration.node_id = begin->node_id;
    registration.serial = begin->serial;
    registration.epoch = begin->epoch;
    registration.sealed_token = begin->sealed_token;
    registration.sealed_key = begin->sealed_key;
    registration.csr = begin->csr;
    registration.key_epoch = begin->key_epoch;
    if (registration_method(registration.through)->is_module) {
        registration.tenant = organisation_in_use(apply->txn);
    }
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

/* As `serial = auto` makes it. Any other may be that of an appliance. */
static bool is_generated(struct slice serial)
{
    const struct slice prefix = slice_of("server-");
    return slice_equal(slice_cut(serial, prefix.size), prefix);
}

enum refusal precondition_registration_record(struct apply *apply,
                                              const struct registration_record *record)
{
    struct registration_view registration;
    registration_get_standing(apply, &registration);
    if (joining(apply)) {
        return REFUSAL_STANDING_JOINING;
    }
    if (registration.state == REGISTRATION_DISABLED) {
        return REFUSAL_DISABLED;
    }
    if (registration_exists(&registration) && !record->corrects) {
        return REFUSAL_REGISTRATION_EXISTS;
    }
    if (!registration_method(registration.through)->is_recorded) {
        return REFUSAL_FIELD;
    }
    if (record->epoch != registration.epoch + 1) {
        return REFUSAL_EPOCH;
    }
    return REFUSAL_NONE;
}

enum refusal apply_registration_record(struct apply *apply,
                                       const struct registration_record *record)
{
    struct registration_view registration;
    registration_get_standing(apply, &registration);
    enum refusal refusal = record->name.size > 0
                               ? REFUSAL_NONE
                               : check_machine(apply, record->node_id, record->serial);
    if (refusal == REFUSAL_NONE) {
        refusal = entries_confirm_registration(apply, record->serial);
    }
    if (refusal != REFUSAL_NONE) {
        return refusal;
    }
    if (registration_exists(&registration) && !is_generated(registration.serial)) {
        leftovers_add(apply, &registration);
    }
    registration_clear_device(apply, &registration);
    registration_enter(apply, &registration, REGISTRATION_REGISTERED);
    registration.mode = slice_of(STORED_MODE_MACHINE);
    registration.node_id = record->node_id;
    registration.serial = record->serial;
    registration.epoch = record->epoch;
    leftovers_drop(apply, &registration);
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

enum refusal apply_registration_note(struct apply *apply, const struct registration_note *note)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    if (!registration_exists(&registration)) {
        return REFUSAL_NOT_REGISTERED;
    }
    if (note->registration_id.size > 0) {
        registration.registration_id = note->registration_id;
    }
    registration.attempt = note->attempt;
    registration.error = note->error;
    registration.error_coded = note->error_coded;
    registration.error_code = note->code;
    registration.next_try_ms = note->next_try_ms;
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

/* The certificate of a device that is registered already was renewed. */
static enum refusal renew(struct apply *apply, struct registration_view *registration,
                          const struct registration_complete *complete)
{
    if (!slice_equal(registration->device_id, complete->device_id)) {
        return REFUSAL_REGISTRATION_EXISTS;
    }
    registration->certificate = complete->certificate;
    registration->not_after_ms = complete->not_after_ms;
    registration->renewed_ms = apply->stamp->at_ms;
    registration->error_code = (struct slice){0};
    registration->error = (struct slice){0};
    registration->error_coded = (struct coded){0};
    if (registration->renewal_csr.size > 0) {
        registration->sealed_key = registration->sealed_renewal_key;
        registration->csr = registration->renewal_csr;
        registration->renewal_csr = (struct slice){0};
        registration->sealed_renewal_key = (struct slice){0};
    }
    registration_row_put(apply->txn, registration);
    return REFUSAL_NONE;
}

enum refusal apply_registration_renew(struct apply *apply, const struct registration_renew *renewal)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    if (registration.state != REGISTRATION_REGISTERED) {
        return REFUSAL_NOT_REGISTERED;
    }
    if (registration.renewal_csr.size > 0) {
        return REFUSAL_REGISTRATION_IN_DOUBT;
    }
    if (renewal->sealed_key.size == 0 || renewal->csr.size == 0) {
        return REFUSAL_FIELD;
    }
    if (!key_is_present(apply, renewal->key_epoch)) {
        return REFUSAL_KEY_CHANGED;
    }
    registration.renewal_csr = renewal->csr;
    registration.sealed_renewal_key = renewal->sealed_key;
    registration.key_epoch = renewal->key_epoch;
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

enum refusal apply_registration_complete(struct apply *apply,
                                         const struct registration_complete *complete)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    if (complete->device_id.size == 0) {
        return REFUSAL_FIELD;
    }
    if (registration.state == REGISTRATION_REGISTERED) {
        return renew(apply, &registration, complete);
    }
    if (registration.state != REGISTRATION_REGISTERING) {
        return REFUSAL_NOT_REGISTERED;
    }
    registration_enter(apply, &registration, REGISTRATION_REGISTERED);
    registration.device_id = complete->device_id;
    if (complete->tenant.size > 0) {
        registration.tenant = complete->tenant;
    }
    registration.certificate = complete->certificate;
    registration.not_after_ms = complete->not_after_ms;
    registration.unconfirmed = complete->unconfirmed;
    registration.sealed_token = (struct slice){0}; /* Used: wiped. */
    registration.former_device_id = (struct slice){0};
    leftovers_drop(apply, &registration);
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

enum refusal apply_registration_fail(struct apply *apply, const struct registration_fail *failure)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    if (registration.state != REGISTRATION_REGISTERING) {
        return REFUSAL_NOT_REGISTERED;
    }
    registration_clear_device(apply, &registration);
    registration_enter(apply, &registration, REGISTRATION_FAILED);
    registration.error_code = failure->code;
    registration.error = failure->error;
    registration.error_coded = failure->error_coded;
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

enum refusal apply_registration_hand_over(struct apply *apply,
                                          const struct registration_hand_over *hand_over)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    if (registration.state != REGISTRATION_REGISTERED) {
        return REFUSAL_NOT_REGISTERED;
    }
    if (!registration_method(registration.through)->is_movable) {
        return REFUSAL_OWN_REGISTRATION;
    }
    enum refusal refusal = check_machine(apply, hand_over->node_id, hand_over->serial);
    if (refusal != REFUSAL_NONE) {
        return refusal;
    }
    registration_move(&registration, hand_over->node_id, hand_over->serial);
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}
