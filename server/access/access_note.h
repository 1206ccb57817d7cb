/*
 * Which calls go into the access log, and in which words.
 *
 * A call that fails leaves no entry, unless it was refused for its password, token, secret or certificate. An unknown name
 * is not recorded, because it could be a password that was typed into the wrong field.
 *
 * The node cannot see what a program does with an answer, so a call is a download only if its caller declares that. Nor can
 * the node tell who typed a search: when a report is empty, `muster` looks for the newest record, and that is recorded as
 * a search for class:mail or class:web.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ACCESS_NOTE_H
#define SERVER_ACCESS_NOTE_H

#include "base/slice.h"

struct call;

/* If the call's method shows mail, record it when a result goes out. For the node that the caller is
 * connected to, whichever node makes the answer. */
void access_note_call(struct call *call);

/* STATUS_REFUSED if the call would be recorded, and its actor has used up the day's share of the log. */
MUST_USE struct status access_note_admit(struct call *call);

/* How the logs name a user whose account is "local", "directory" or "proxy". One who is not local is
 * always marked, because others choose that name. `out` has ACCESS_ACTOR_SIZE bytes. */
#define ACCESS_ACTOR_SIZE 96
void access_print_actor(struct slice name, const char *account, char *out);

/* A token, a certificate or a secret was refused, at the caller's origin. `actor` is empty if nobody is known to
 * have it. The words of `account` and `reason` are listed in docs/reference/access-log.md. */
void access_note_refusal(struct call *call, const char *actor, const char *account,
                         const char *reason);

/* A password was checked, or the proxy named a user. `name` is empty if nobody has the one that was given. */
void access_note_sign_in(struct call *call, struct slice name, const char *account,
                         bool is_accepted);

#endif
