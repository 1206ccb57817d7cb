/*
 * The errors of the device contract. Their sentences are the catalogue's family device_error.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_EXCHANGE_ERROR_H
#define SERVER_EXCHANGE_ERROR_H

#include <stdbool.h>

#include "base/slice.h"

/* Of a registration that failed: the cloud has used the token up, or will never take it. Whatever else went wrong
 * says nothing of it. */
bool exchange_error_ends_token(struct slice code);

#endif
