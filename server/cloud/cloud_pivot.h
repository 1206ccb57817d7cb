/*
 * What the pivot menu asks of the cloud, for the handlers of pivot.*. Only the leader may; each is answered once,
 * later, from the loop.
 *
 * Calls of the organisation's quota are spared: answers are kept for a while, what the API client has no scope for is
 * not asked, and verdicts for the rows of a screen stop early, so that what a person clicks still gets through.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CLOUD_PIVOT_H
#define SERVER_CLOUD_PIVOT_H

#include "cloud.h"
#include "verdicts.h"

/* STATUS_BUSY while less than a quarter of the quota is left: the export stops below a twentieth, and a viewer may
 * not bring that about. cloud_ask() and cloud_verdicts() look at it themselves. */
MUST_USE struct status cloud_open_to_viewers(struct cloud *cloud);

/* Verdicts; see verdicts.h for the question. */
void cloud_verdicts(struct cloud *cloud, struct verdict_question *question);

/* One question about one observable, or about a text. */
enum cloud_topic {
    CLOUD_LINKS,   /* struct rpc_pivot_menu: links, faults. */
    CLOUD_ACTIONS, /* struct rpc_pivot_menu: actions, faults. */
    CLOUD_REPORT,  /* struct rpc_pivot_report */
    CLOUD_INSPECT, /* struct rpc_pivot_found: what the cloud finds in the text. */
    CLOUD_TOPIC_COUNT,
};

struct cloud_ask;
/* STATUS_REFUSED (API client), STATUS_NOT_FOUND (none), STATUS_BUSY (quota), STATUS_UNREACHABLE (no leader any
 * more), STATUS_IO (the cloud). */
typedef void (*cloud_ask_done)(struct cloud_ask *ask, struct status status);

/* Allocated by the caller, zeroed, kept until `done`. */
struct cloud_ask {
    enum cloud_topic topic;
    struct record_observable observable; /* Normalised, not internal. */
    struct slice text;                   /* CLOUD_INSPECT, instead. */
    uint64_t age_max_ms;                 /* Of a kept answer; 0: as the topic has it. */
    bool viewer;                         /* Asks: see cloud_open_to_viewers(). */
    struct arena *arena;                 /* For the result's texts. */
    void *result;                        /* Filled in when the status is OK. */
    cloud_ask_done done;
    void *argument;

    /* Private. */
    struct cloud *cloud;
    struct cloud_ask *next;
    bool begun;
    struct visibility_call call;
};

void cloud_ask(struct cloud *cloud, struct cloud_ask *ask);

/*
 * Carry out a response action that the state has as ACTION_ASKED, and that nobody else carries out: once at most.
 * `done` comes when what became of it is in the state; STATUS_UNKNOWN: this node leads no more, and the next leader
 * says there that nobody knows.
 */
struct cloud_trigger;
typedef void (*cloud_trigger_done)(struct cloud_trigger *trigger, struct status status);

/* Allocated by the caller, zeroed, kept until `done`. */
struct cloud_trigger {
    uint64_t number; /* Of the action. */
    cloud_trigger_done done;
    void *argument;

    /* Private. */
    struct cloud *cloud;
    struct cloud_trigger *next;
    uint64_t outcome; /* enum action_state; 0: not known yet, or it is not begun. */
    struct status error;
    struct visibility_call call;
};

void cloud_trigger(struct cloud *cloud, struct cloud_trigger *trigger);

#endif
