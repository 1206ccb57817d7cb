/*
 * Which problems are worth a notice now. It reads no clock and sends nothing.
 *
 *     seen ── lasts for the delay ──► reported ── gone for the delay ──► its end is reported
 *       └── gone for the delay: forgotten └── again when it becomes severe, and once a day
 *
 * An event (about mail, or one of the status) has no end and no reminder. It is reported again when its text
 * has changed.
 *
 * Every node keeps these books, and only the sender reports (notice_sender.h). The others count a problem as reported
 * once one sender has had ample time for it, and says that nothing waits. So the next sender neither repeats it nor
 * misses it or its end. In doubt a notice comes twice.
 *
 * Notices that are due together share one message, which names at most RPC_ALERTS_MAX alerts. After a burst, the pause
 * between messages is ten times the delay. A message that matches the watched search is news for an hour after it is
 * stored. Alerts of reported mail share one notice, and so do those of reports that were set aside. It is about the
 * alert that changed last, and quotes the logged subject, but no text of a report.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NOTICES_H
#define NOTICES_H

#include "notice_sender.h"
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
    bool owed; /* This node tried to report it, and keeps trying until another one takes over. */
    bool ours; /* This node reported it last, and so reports its end. */
};

/* The books of one channel. Zero-initialised is empty. */
struct notices {
    struct codec_list list; /* struct notice */
    struct slice leader;    /* The sender. */
    uint64_t leader_since_ms;
    uint64_t
        spent_until_ms; /* Each message moves it on; when it is too far ahead, messages wait. */
    uint64_t failed_ms; /* Of the last message, if it could not be sent. */
    /* As in struct rpc_channel. */
    uint64_t sent_ms;
    struct slice reason;
    /* What a relay took for some recipients and deferred for others: struct notice, oldest first. */
    struct codec_list deferred;
    struct slice deferred_to; /* A set, as in struct notice_recipients. */
    uint64_t deferred_tried_ms;
};
extern const struct codec notices_codec;

/* One look at the cluster. */
struct notices_look {
    uint64_t now_ms;
    uint64_t delay_ms;
    union list_of_rpc_problem problems;
    /* Without a name, no leader answered, so problems that are not listed may still be there. */
    struct notice_sender sender;
    bool speaks;  /* This node is the one to report. */
    bool is_test; /* The settings are new, and are to be tried at once. */
};

/* Enter what was seen; the books borrow from the look and the arena. `due` gets what is to be sent now, as
 * struct notice. */
void notices_update(struct notices *notices, const struct notices_look *look, struct arena *arena,
                    struct codec_list *due);

/* Whether it is time for a test, or for another attempt after a failure, and this node has no notice to make it with. */
bool notices_is_retry_due(const struct notices *notices, const struct notices_look *look);

/* Whether a notice is due, and is not known to have been sent. */
bool notices_is_waiting(const struct notices *notices);

/* After an attempt to send what was due. */
void notices_settle(struct notices *notices, const struct notices_look *look, bool sent);

/* Keep what was just sent for the deferred recipients. Beyond NOTICES_MAX, the oldest are lost. */
void notices_defer(struct notices *notices, const struct notices_look *look, struct codec_list sent,
                   struct arena *arena);

/* Forget what has been deferred for a day. Whether it is time to try the rest. */
bool notices_update_deferred(struct notices *notices, const struct notices_look *look);

#endif
