/*
 * Which problems are worth a notice now. It reads no clock and sends nothing.
 *
 *     seen ── lasts for the delay ──► reported ── gone for the delay ──► its end is reported
 *       └── gone for the delay: forgotten └── again when it becomes severe, and once a day
 *
 * An event (a problem about mail) has no end and no reminder. It is reported again when its text
 * has changed.
 *
 * Every node keeps these books, and only the leader reports. The others count a problem as reported once one
 * leader has had ample time for it, so a new leader neither repeats it nor misses its end. In doubt a notice
 * comes twice.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NOTICES_H
#define NOTICES_H

#include "protocol/protocol.h"

/* Present problems, and those that have just gone. Further ones wait for a place. */
#define NOTICES_MAX ((size_t)4 * RPC_PROBLEMS_MAX)

struct notice {
    struct rpc_problem problem; /* As it was last seen. */
    uint64_t since_ms;
    uint64_t gone_ms;     /* 0: it is there. */
    uint64_t due_ms;      /* Since when there is something to say; 0: there is nothing. */
    uint64_t reported_ms; /* 0: not yet. */
    bool reported_severe;
    bool owed; /* This node tried to report it, and keeps trying even if another one leads. */
    bool ours; /* This node reported it last, and so reports its end. */
};

/* The books of one channel. Zero-initialised is empty. */
struct notices {
    struct codec_list list; /* struct notice */
    struct slice leader;
    uint64_t leader_since_ms;
    uint64_t
        spent_until_ms; /* Each message moves it on; when it is too far ahead, messages wait. */
    uint64_t failed_ms; /* Of the last message, if it could not be sent. */
};
extern const struct codec notices_codec;

/* One look at the cluster. */
struct notices_look {
    uint64_t now_ms;
    uint64_t delay_ms;
    struct codec_list problems; /* struct rpc_problem */
    struct slice
        leader;  /* Empty: none answered, so problems that are not listed may still be there. */
    bool speaks; /* This node is the one to report. */
};

/* Enter what was seen; the books borrow from the look and the arena. `due` gets what is to be sent now, as
 * struct notice. STATUS_NO_MEMORY. */
MUST_USE struct status notices_update(struct notices *notices, const struct notices_look *look,
                                      struct arena *arena, struct codec_list *due);

/* After an attempt to send what was due. */
void notices_settle(struct notices *notices, const struct notices_look *look, bool sent);

#endif
