/*
 * The check of a new password.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/password_rule.h"

#include <strings.h>

#include "catalogue/access.h"

struct status password_judge(struct slice password, struct slice name)
{
    const char *bytes = password.data;
    size_t length = 0;
    for (size_t i = 0; i < password.size; i++) {
        length += ((unsigned char)bytes[i] & 0xC0U) != 0x80U; /* Not within a character. */
    }
    if (length < PASSWORD_LENGTH_MIN || password.size > PASSWORD_SIZE_MAX) {
        return fail_as(STATUS_INVALID,
                       CODED_PASSWORD_LENGTH(PASSWORD_LENGTH_MIN, PASSWORD_SIZE_MAX));
    }
    if (password.size == name.size && strncasecmp(password.data, name.data, name.size) == 0) {
        return fail_as(STATUS_INVALID, CODED_PASSWORD_IS_NAME());
    }
    return OK;
}
