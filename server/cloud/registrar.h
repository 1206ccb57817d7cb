/*
 * The registrar: on the leader, brings a registration or a deregistration that the store intends to
 * its end, and watches the registration in between.
 *
 * It remembers nothing that matters: what to do is read from the store each time, so a new leader
 * continues where the last one stopped. What came of a call is proposed.
 *
 * The heartbeat finds out when the cloud refuses the registration, such as a module that somebody
 * has disabled. Its code stands in the store until a heartbeat succeeds again. That does not hold
 * the export, which needs no registration.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REGISTRAR_H
#define SERVER_REGISTRAR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "https/reason.h"
#include "store/store.h"

struct command;

#define REGISTRAR_POLL_MS 500         /* While the connector program is at work. */
#define REGISTRAR_RETRY_MS_MIN 1000   /* Doubled for each failure in a row, */
#define REGISTRAR_RETRY_MS_MAX 60000  /* up to this. */
#define REGISTRAR_HEARTBEAT_MS 300000 /* Unless the configuration says so; */
#define REGISTRAR_HELD_MS 30000       /* and while the cloud refuses the registration. */
#define REGISTRAR_LISTED_AFTER_S 5    /* INFERRED: by then the cloud lists a new module. */

/* What the registrar asks of the cloud, and the answer, whatever the registration method. */
enum exchange_kind {
    EXCHANGE_REGISTER,
    EXCHANGE_HEARTBEAT,
    EXCHANGE_DELETE,
};

#define EXCHANGE_CODE_SIZE 64 /* Bytes of an error code, with the zero byte. */

enum exchange_result {
    EXCHANGE_IN_PROGRESS, /* The connector program is at work: ask again. */
    EXCHANGE_REGISTERED,  /* With `device_id`. */
    EXCHANGE_DONE,        /* The heartbeat found nothing wrong. */
    EXCHANGE_GONE,        /* The deletion is complete. */
    EXCHANGE_REFUSED,     /* Asking again unchanged does not help: `code` and `reason`. */
    EXCHANGE_FAILED,      /* May pass. */
};

struct exchange_answer {
    enum exchange_result result;
    char code[EXCHANGE_CODE_SIZE]; /* Such as "module_disabled". */
    struct status reason;          /* What is wrong and what helps. */
    unsigned retry_after_s;        /* 0: not said. */
    bool unconfirmed;              /* Registered, but perhaps by somebody else. */
    struct slice device_id;        /* Valid during the callback. */
};

/* What is in flight. */
enum registrar_state {
    REGISTRAR_IDLE,      /* Nothing; perhaps a timer. */
    REGISTRAR_CALLING,   /* One call to the cloud or the connector program. */
    REGISTRAR_PROPOSING, /* One proposal. */
    REGISTRAR_STATE_COUNT,
};

/* The world. */
struct registrar_ops {
    uint64_t (*now_ms)(void *context);
    uint64_t (*monotonic_ms)(void *context);
    uint64_t (*random)(void *context);
    struct status (*view)(void *context, struct arena *arena, struct registration_view *out);
    /* store_flush(), then the call, with what the view has. OK: one registrar_on_answer(), later. */
    struct status (*call)(void *context, const struct registration_view *view);
    void (*cancel)(void *context);                                          /* No answer comes. */
    struct status (*propose)(void *context, const struct command *command); /* _on_proposed() */
    void (*start_timer)(void *context, uint64_t delay_ms); /* Replaces the one that runs. */
    void (*stop_timer)(void *context);
};

struct registrar {
    enum registrar_state state;
    bool leading;
    enum exchange_kind calling;
    uint64_t epoch;    /* Of the intent that the fields below are about, */
    uint64_t intent;   /* and its enum registration_state. */
    uint64_t edition;  /* Of the registration: a new one is acted upon at once. */
    uint64_t node_id;  /* Its machine. */
    uint64_t due_ms;   /* Monotonic: nothing is asked earlier. */
    unsigned failures; /* In a row. */
    uint64_t heartbeat_ms;
    const struct registrar_ops *ops;
    void *context;
};

void registrar_init(struct registrar *registrar, const struct registrar_ops *ops, void *context);

/* Events. */
void registrar_on_leader(struct registrar *registrar);
void registrar_on_follower(struct registrar *registrar);
void registrar_on_change(struct registrar *registrar);
void registrar_on_answer(struct registrar *registrar, const struct exchange_answer *answer);
void registrar_on_proposed(struct registrar *registrar, bool applied);
void registrar_retry(
    struct registrar *registrar); /* Another API client: no pause holds any more. */
void registrar_on_timer(struct registrar *registrar);

#endif
