/*
 * Finding a user in the directory, and the role that the user's groups give. It blocks; the link is
 * open, and the texts of `place` end with a zero byte.
 *
 * The name must match exactly one entry. A user's password goes to the directory only if the groups give that user a role.
 * In Active Directory, disabled and expired accounts do not match, and the logs show the sAMAccountName whichever name was
 * typed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DIRECTORY_LOOKUP_H
#define SERVER_DIRECTORY_LOOKUP_H

#include "directory_link.h"
#include "protocol/protocol.h"

#define DIRECTORY_DN_SIZE 1024

struct directory_user {
    /* As given; once the user is found, as the directory spells it. */
    char name[RPC_NAME_SIZE_MAX + 1];
    bool is_respelled;
    /* Empty unless exactly one entry has the name, and is not locked. */
    char dn[DIRECTORY_DN_SIZE];
    /* The highest of the groups; RPC_ROLE_ANYONE: none. */
    enum rpc_role role;
    /* Why there is no role, for administrators. */
    const char *reason;
};

/* Fill in `user` from its name. A user who does not exist is no failure. */
MUST_USE struct status directory_look_up(struct directory_link *link,
                                         const struct directory_place *place,
                                         struct directory_user *user);

/* Whether base and groups can be read, and some entry could sign in by attribute and filter. */
MUST_USE struct status directory_check_place(struct directory_link *link,
                                             const struct directory_place *place);

#endif
