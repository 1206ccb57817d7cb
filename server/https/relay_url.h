/*
 * The URL at which the cloud reaches the relay. muster itself never calls it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RELAY_URL_H
#define SERVER_RELAY_URL_H

#include "base/slice.h"

/* STATUS_INVALID unless it is https://host[:port][/path]. Slashes at its end are taken off. */
MUST_USE struct status relay_url_check(struct slice *url);

#endif
