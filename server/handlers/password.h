/*
 * Passwords, hashed with yescrypt (crypt(5)) on worker threads: each takes some 16 MiB and a good part of
 * a tenth of a second, which no loop could spare. Two at a time; PASSWORD_WAITING_MAX may wait.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PASSWORD_H
#define SERVER_PASSWORD_H

#include "base/slice.h"
#include "base/status.h"
#include "protocol/password_rule.h"

#define PASSWORD_RUNNING_MAX 2
#define PASSWORD_WAITING_MAX 32

struct call;
struct password_job;

/* The jobs of one daemon. Begins as zero. */
struct passwords {
    unsigned running;
    unsigned waiting;
    struct password_job *first; /* That waits. */
    struct password_job *last;
};

/* Called once, with a failure if the password was not hashed; perhaps from within password_hash(), and also if the
 * call was answered meanwhile, by its deadline. `hash` lives only meanwhile. It returns as a handler does. */
typedef struct status (*password_done)(struct call *call, struct status status, struct slice hash);

/* Hash a password, which is copied, by the setting in `like`, a hash; empty: by a new one. */
MUST_USE struct status password_hash(struct passwords *passwords, struct call *call,
                                     struct slice password, struct slice like, password_done done);

#endif
