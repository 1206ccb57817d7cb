/*
 * The check of a new password.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/password_rule.h"

#include <strings.h>

struct status password_judge(struct slice password, struct slice name)
{
    const char *bytes = password.data;
    size_t length = 0;
    for (size_t i = 0; i < password.size; i++) {
        length += ((unsigned char)bytes[i] & 0xC0U) != 0x80U; /* Not within a character. */
    }
    if (length < PASSWORD_LENGTH_MIN || password.size > PASSWORD_SIZE_MAX) {
        return fail_as("password_length", STATUS_INVALID,
                       "a password must have at least %d characters, and at most %d bytes",
                       PASSWORD_LENGTH_MIN, PASSWORD_SIZE_MAX);
    }
    if (password.size == name.size && strncasecmp(password.data, name.data, name.size) == 0) {
        return fail_as("password_is_name", STATUS_INVALID,
                       "the password must differ from the name");
    }
    return OK;
}
