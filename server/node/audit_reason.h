/*
 * Reasons that people give for the audit log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_AUDIT_REASON_H
#define SERVER_AUDIT_REASON_H

#include "base/slice.h"

/* Blanks and control characters are no reason. */
static inline bool audit_reason_is_given(struct slice reason)
{
    const unsigned char *bytes = reason.data;
    for (size_t i = 0; i < reason.size; i++) {
        if (bytes[i] > ' ') {
            return true;
        }
    }
    return false;
}

#endif
