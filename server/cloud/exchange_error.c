/*
 * The errors of the device contract.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "exchange_error.h"

#include <stddef.h>

#include "base/array.h"

bool exchange_error_ends_token(struct slice code)
{
    static const char *const codes[] = {
        "token_invalid",    "token_expired",   "token_used",
        "wrong_region",     "tenant_disabled", "device_registered",
        "enrolment_failed", "connector_token", "connector_earlier",
    };
    return texts_have(codes, sizeof codes / sizeof codes[0], code);
}
