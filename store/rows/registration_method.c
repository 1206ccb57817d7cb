/*
 * The table of registration methods.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/registration_method.h"

#include "base/text.h"

const struct registration_method registration_methods[] = {
    {THROUGH_APPLIANCE, "appliance", .is_recorded = true, .leaves_leftover = true},
    {THROUGH_CONNECTOR, "connector", .uses_connector = true, .needs_token = true,
     .leaves_leftover = true},
    {THROUGH_RELAY, "relay", .is_module = true, .is_movable = true, .leaves_leftover = true},
    {THROUGH_TEST_PROTOCOL, "", .has_device_key = true, .needs_token = true, .is_movable = true,
     .enables_export = true},
};

const struct registration_method *registration_method_find(struct slice through)
{
    for (size_t i = 0; i < REGISTRATION_METHOD_COUNT; i++) {
        if (slice_is(through, registration_methods[i].name)) {
            return &registration_methods[i];
        }
    }
    return NULL;
}

const struct registration_method *registration_method(struct slice through)
{
    const struct registration_method *method = registration_method_find(through);
    return method != NULL ? method : &registration_methods[THROUGH_CONNECTOR];
}
