/*
 * The registration methods, and the properties in which they differ. The state stores a method's name.
 * server/registration/registration_ops.h has what the leader does for each.
 *
 * Commands are applied by these properties, so changing a released row needs a feature level.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_REGISTRATION_METHOD_H
#define STORE_REGISTRATION_METHOD_H

#include "base/slice.h"

enum registration_method_id {
    THROUGH_APPLIANCE,
    THROUGH_CONNECTOR,
    THROUGH_RELAY,
    THROUGH_TEST_PROTOCOL,
};
#define REGISTRATION_METHOD_COUNT (THROUGH_TEST_PROTOCOL + 1)

struct registration_method {
    enum registration_method_id id;
    /* The value of `--through`. The test protocol has the empty name. It is found only in stores
     * of earlier releases, and nothing can be registered with it. */
    const char *name;
    /* An appliance registers itself. muster calls nobody, and only records which one it is. */
    bool is_recorded;
    /* Cisco's connector program does the work, and only the registered node can reach it. */
    bool uses_connector;
    /* The registration is no device, but a module of an organisation, which Cisco XDR calls at a URL. */
    bool is_module;
    /* muster itself is the device: the state holds its key and its certificate. */
    bool has_device_key;
    /* muster takes a registration token from the portal. */
    bool needs_token;
    /* Another member can become the registered machine. */
    bool is_movable;
    /* A registration that muster forgets stays in Cisco XDR (store/leftover.h). */
    bool leaves_leftover;
    /* Registering counts as consent to the export. */
    bool enables_export;
};

extern const struct registration_method registration_methods[REGISTRATION_METHOD_COUNT];

/* NULL if no method has this name. */
const struct registration_method *registration_method_find(struct slice through);

/* For a stored name. Only a leftover that a node brought can have an unknown one, and counts as a connector's. */
const struct registration_method *registration_method(struct slice through);

#endif
