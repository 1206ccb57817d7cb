/*
 * Ending the registration, with the cloud or without it. apply_registration.c has the drawing of all states.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "apply_entry.h"
#include "leftovers.h"
#include "precondition.h"
#include "rows/rows.h"
#include "store/command.h"

enum refusal precondition_deregistration_begin(struct apply *apply,
                                               const struct deregistration_begin *begin)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    if (!registration_exists(&registration)) {
        return REFUSAL_NOT_REGISTERED;
    }
    if (begin->epoch != registration.epoch) {
        return REFUSAL_EPOCH;
    }
    return REFUSAL_NONE;
}

enum refusal apply_deregistration_begin(struct apply *apply,
                                        const struct deregistration_begin *begin)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    (void)begin;
    if (registration.state != REGISTRATION_REGISTERED) {
        return REFUSAL_REGISTRATION_IN_DOUBT;
    }
    if (registration_method(registration.through)->is_recorded) {
        /* Done there: the cloud is not asked. */
        const enum refusal refusal = entries_confirm_deregistration(apply, registration.serial);
        if (refusal != REFUSAL_NONE && !registration.is_gone) {
            return refusal;
        }
        registration_clear_device(apply, &registration);
        registration_enter(apply, &registration, REGISTRATION_ENABLED);
        registration_row_put(apply->txn, &registration);
        return REFUSAL_NONE;
    }
    registration_enter(apply, &registration, REGISTRATION_DEREGISTERING);
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

enum refusal apply_deregistration_complete(struct apply *apply,
                                           const struct deregistration_complete *complete)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    (void)complete;
    if (registration.state != REGISTRATION_DEREGISTERING) {
        return REFUSAL_NOT_REGISTERED;
    }
    leftovers_drop(apply, &registration);
    registration_clear_device(apply, &registration);
    registration_enter(apply, &registration, REGISTRATION_ENABLED);
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}

enum refusal apply_registration_forget(struct apply *apply,
                                       const struct registration_forget *forget)
{
    struct registration_view registration;
    registration_row_get(apply->txn, &registration);
    (void)forget;
    if (!registration_exists(&registration)) {
        return REFUSAL_NOT_REGISTERED;
    }
    if (registration.device_id.size > 0) {
        registration.former_device_id = registration.device_id;
    }
    leftovers_add(apply, &registration);
    registration_clear_device(apply, &registration);
    registration_enter(apply, &registration, REGISTRATION_ENABLED);
    registration_row_put(apply->txn, &registration);
    return REFUSAL_NONE;
}
