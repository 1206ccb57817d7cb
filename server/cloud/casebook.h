/*
 * The casebook's keeper: on the leader only, writes cases to the cloud and brings back what others wrote there.
 *
 * The state holds what is wanted and what the cloud had at the last look; what is to be done is the difference.
 * So a case is looked at, what was changed there is merged (store/apply/apply_case_cloud.c), the next step of the
 * difference is written, whose answer is the next look, until there is no difference. One case at a time, for
 * the cloud has no check of versions: two writers at once would lose one's work.
 *
 * Each step is taken once: it stands in the state before the cloud is asked. Whoever finds it there without an
 * answer looks (for a new casebook, by the case's external id), and writes again only when the step shows, or when no
 * request can be under way any more.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CASEBOOK_H
#define SERVER_CASEBOOK_H

#include "case_clicks.h"
#include "case_doubts.h"
#include "ctia.h"
#include "store/store.h"

struct command;

#define CASEBOOK_GATHER_MS 1000 /* After the last change. */
#define CASEBOOK_LOOK_MS 3000   /* For the cloud's index, after an answer that was lost. */
#define CASEBOOK_TIMEOUT_MS 15000
/* After which nothing that an earlier leader asked for, or that was not answered, takes effect. */
#define CASEBOOK_QUIET_MS 20000
#define CASEBOOK_RETRY_MS_MIN 1000
#define CASEBOOK_RETRY_MS_MAX 60000
#define CASEBOOK_STEPS_MAX 32 /* Of one case in a row: then the cloud keeps it in another form. */

enum casebook_state {
    CASEBOOK_IDLE,
    CASEBOOK_BEGINNING, /* The intent is proposed. */
    CASEBOOK_LOOKING,   /* By the external id. */
    CASEBOOK_CREATING,
    CASEBOOK_READING,
    CASEBOOK_WRITING, /* One step of the difference. */
    CASEBOOK_DELETING,
    CASEBOOK_TELLING, /* What came of it is proposed. */
    CASEBOOK_STATE_COUNT,
};

/* Why nothing is done now; STATUS_REFUSED if a person must act, STATUS_BUSY if waiting is enough. */
struct casebook_gate {
    struct status reason;
    uint64_t until_ms; /* Wall clock; 0: until something is changed here. */
};

/* The world. Calls that start something are answered by one casebook_on_...(), later, if their status is OK. */
struct casebook_ops {
    uint64_t (*now_ms)(void *context); /* Wall clock: what the state's times are said in. */
    uint64_t (*monotonic_ms)(void *context);
    uint64_t (*random)(void *context);
    struct status (*gate)(void *context, struct casebook_gate *out);
    /* The first case above `after` that waits; STATUS_NOT_FOUND. */
    struct status (*next)(void *context, uint64_t after, uint64_t *id);
    /* store_flush(), then the case; and the cluster's id. */
    struct status (*load)(void *context, uint64_t id, struct arena *arena, struct case_work *out,
                          struct slice *cluster_id);
    struct status (*ask)(void *context, const struct ctia_request *request); /* _on_answer() */
    void (*cancel)(void *context);
    struct status (*propose)(void *context, const struct command *command); /* _on_proposed() */
    void (*start_timer)(void *context, uint64_t delay_ms); /* Replaces the one that runs. */
    void (*stop_timer)(void *context);
};

struct casebook {
    enum casebook_state state;
    bool leading;
    bool waiting;      /* The timer runs: nothing begins before. */
    uint64_t id;       /* Of the case that is worked on; 0: none. */
    uint64_t last;     /* The one before. */
    uint64_t gathered; /* Waited for: more changes do not put it off again. */
    unsigned steps;
    unsigned missing;  /* 404s in a row. */
    unsigned failures; /* In a row. */
    uint64_t revision; /* That is being written. */
    bool removing;
    bool in_doubt; /* When the last look began, a write might still have been under way. */
    struct case_doubts doubts;
    struct status error; /* Why cases wait; OK: nothing stands in the way. */
    struct buffer body;  /* Of the request that was made last. */
    struct case_clicks clicks;
    const struct casebook_ops *ops;
    void *context;
};

void casebook_init(struct casebook *casebook, const struct casebook_ops *ops, void *context);
void casebook_release(struct casebook *casebook);

void casebook_on_leader(struct casebook *casebook);
void casebook_on_follower(struct casebook *casebook); /* Those who wait are answered from within. */
void casebook_on_change(struct casebook *casebook);   /* Something was applied. */
void casebook_retry(struct casebook *casebook); /* Other credentials: no pause holds any more. */
void casebook_on_timer(struct casebook *casebook);
void casebook_on_answer(struct casebook *casebook, const struct ctia_answer *answer);
void casebook_on_proposed(struct casebook *casebook, bool applied);

/* Look at this case in the cloud now. `done` comes once, perhaps from within; a failure is told, too. */
void casebook_click(struct casebook *casebook, uint64_t id, case_clicked done, void *argument);

#endif
