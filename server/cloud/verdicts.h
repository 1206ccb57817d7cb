/*
 * Verdicts of observables: kept as long as they count, asked for in batches otherwise.
 *
 *     question ─► each value:  internal ─────────────► answered: it is never sent
 *                              kept ─────────────────► answered
 *                              withheld ─────────────► answered, unless a person wants it anew
 *                              otherwise QUEUED ─► gate ─ no ─► answered: why there is none
 *                                                    └─ yes ─► ASKED, in a batch with others ─► answered, kept
 *
 * Values of several questions share a batch; what a person clicked goes first. A question is answered when all its
 * values are, or at its deadline with `waiting` for the rest, whose batch goes on.
 *
 * One machine, driven by its events and one timer; `done` comes from the timer or from an event, never from
 * within the call that asked.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_VERDICTS_H
#define SERVER_VERDICTS_H

#include "base/arena.h"
#include "protocol/pivot.h"
#include "verdict_cache.h"
#include "visibility.h"

#define VERDICTS_BATCH_MAX 25 /* What the vendor's own page sends at most (KNOWN). */
#define VERDICTS_AT_ONCE 2    /* Batches under way. */

/* Who wants a verdict: the later ones go first. */
enum verdict_wish {
    WISH_ROW,      /* A screen shows it; nobody clicked. */
    WISH_VIEWER,   /* A person wants it anew: kept verdicts do not count. */
    WISH_OPERATOR, /* The same, of somebody who may use the quota up. */
    WISH_COUNT,
};

enum verdict_step {
    VERDICT_ANSWERED,
    VERDICT_QUEUED,
    VERDICT_ASKED,
};

/* One value of a question. */
struct verdict_want {
    struct record_observable observable; /* Normalised. */
    /* A URL that a screen merely shows. It can hold a token, so it is not sent. */
    bool is_unchosen_link;
    struct verdict_key key;
    enum verdict_step step;
    unsigned batch;             /* ASKED: in which. */
    struct rpc_verdict verdict; /* The answer; type, value and `withheld` are the caller's. */
};

struct verdict_question;
typedef void (*verdicts_done)(struct verdict_question *question, struct status status);

/* Allocated by the caller, kept until `done`. */
struct verdict_question {
    struct verdict_want *wants; /* `observable` and the verdict's type and value are filled in. */
    size_t count;
    enum verdict_wish wish;
    uint64_t answer_by_ms; /* Monotonic. */
    struct arena *arena;   /* For the answers' texts. */
    verdicts_done done;    /* STATUS_UNREACHABLE: this node is no longer the leader. */
    void *argument;
    struct verdict_question *next; /* Private. */
};

/* Why a batch may not go out. */
struct verdicts_gate {
    const char *why; /* off, scope, quota, failed; NULL: it may. */
    uint64_t until_ms;
    char what[STATUS_MESSAGE_SIZE];
};

/* The world. */
struct verdicts_ops {
    uint64_t (*now_ms)(void *context);
    uint64_t (*monotonic_ms)(void *context);
    void (*gate)(void *context, enum verdict_wish wish, struct verdicts_gate *out);
    /* OK: one verdicts_on_answer(), later. */
    struct status (*send)(void *context, unsigned batch, struct slice body);
    void (*cancel)(void *context, unsigned batch);
    void (*start_timer)(void *context, uint64_t delay_ms); /* Replaces the one that runs. */
};

/* Values that are asked about in one call, each once. It outlives the questions that wanted them. */
struct verdict_batch {
    bool under_way;
    size_t count;
    struct record_observable observables[VERDICTS_BATCH_MAX];
    struct verdict_key keys[VERDICTS_BATCH_MAX];
    struct arena arena; /* For their texts. */
};

struct verdicts {
    struct verdict_cache cache;
    struct verdict_question *questions; /* Oldest first. */
    struct verdict_batch batches[VERDICTS_AT_ONCE];
    const struct verdicts_ops *ops;
    void *context;
};

void verdicts_init(struct verdicts *verdicts, const struct verdicts_ops *ops, void *context);
void verdicts_release(struct verdicts *verdicts); /* No question is open. */

void verdicts_ask(struct verdicts *verdicts, struct verdict_question *question);

/* Events. */
void verdicts_on_answer(struct verdicts *verdicts, unsigned batch,
                        const struct visibility_answer *answer);
void verdicts_on_timer(struct verdicts *verdicts);
void verdicts_on_follower(struct verdicts *verdicts); /* Answers all that is open. */

#endif
