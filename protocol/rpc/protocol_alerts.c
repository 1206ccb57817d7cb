/*
 * Helpers for showing alerts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/alert_messages.h"

bool rpc_problem_is_alert(const struct rpc_problem *problem)
{
    return slice_equal(problem->code, slice_of("malware")) ||
           slice_equal(problem->code, slice_of("more_malware"));
}

struct slice alert_user_name(struct slice user)
{
    const char *backslash = user.size == 0 ? NULL : memchr(user.data, '\\', user.size);
    if (backslash == NULL) {
        return user;
    }
    const char *name = backslash + 1;
    const size_t size = user.size - (size_t)(name - (const char *)user.data);
    const char *at = memchr(name, '@', size);
    return size == 0 || at == name ? user
                                   : (struct slice){name, at != NULL ? (size_t)(at - name) : size};
}
