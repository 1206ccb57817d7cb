/*
 * The cloud's side of a relay: a call to the URL of a module instance, with the header that it was given.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIM_RELAY_H
#define SIM_RELAY_H

#include <jansson.h>

#include "base/slice.h"

/* The relay's answer, or "errors" that say why there is none; json_decref() it. Blocks for up to 5 s. Calls
 * 127.0.0.1 only, and takes any certificate there. */
json_t *sim_relay_call(const json_t *instance, const char *route, struct slice body);

#endif
