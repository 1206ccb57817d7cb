/*
 * The registrar's states:
 *
 *               due                          worth writing down
 *     IDLE ───────────► CALLING ──────────────────────────────► PROPOSING
 *     ▲ ▲                  │                                        │
 *     │ └── nothing new ───┘                                        │
 *     └──────────────────────────── applied, or not ────────────────┘
 *
 * What the next call is depends on the store alone:
 *
 *     REGISTERING                   register
 *     REGISTERED                    heartbeat
 *     DEREGISTERING                 delete until the cloud says that it is gone
 *     anything else                 none
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "registrar.h"

#include <assert.h>
#include <string.h>

#include "base/back_off.h"
#include "base/fault.h"
#include "base/state_machine.h"
#include "catalogue/cloud_calls.h"
#include "https/reason.h"
#include "store/command.h"

#define PROPOSE_DELAY_MS 1000 /* After a proposal that was not applied. */

static const unsigned registrar_moves[REGISTRAR_STATE_COUNT] = {
    [REGISTRAR_IDLE] = TO(REGISTRAR_CALLING) | TO(REGISTRAR_PROPOSING),
    [REGISTRAR_CALLING] = TO(REGISTRAR_IDLE) | TO(REGISTRAR_PROPOSING),
    [REGISTRAR_PROPOSING] = TO(REGISTRAR_IDLE),
};

static void become(struct registrar *registrar, enum registrar_state next)
{
    assert(state_may_move(registrar_moves[registrar->state], next));
    registrar->state = next;
}

/* ---- Waiting ---- */

static void wait_for(struct registrar *registrar, uint64_t delay_ms)
{
    registrar->due_ms = registrar->ops->monotonic_ms(registrar->context) + delay_ms;
}

static uint64_t back_off(struct registrar *registrar, unsigned retry_after_s)
{
    static const struct back_off range = {REGISTRAR_RETRY_MS_MIN, REGISTRAR_RETRY_MS_MAX};
    uint64_t random = registrar->ops->random(registrar->context);
    uint64_t delay_ms = back_off_ms(&range, ++registrar->failures, random, retry_after_s);

    wait_for(registrar, delay_ms);
    return delay_ms;
}

/* ---- Proposals ---- */

static void propose(struct registrar *registrar, const struct command *command)
{
    become(registrar, REGISTRAR_PROPOSING);
    struct status status = registrar->ops->propose(registrar->context, command);

    if (failed(status)) {
        /* No quorum, or no longer the leader: the store still has the intent, so nothing is lost
         * by asking the cloud the same again. */
        become(registrar, REGISTRAR_IDLE);
        wait_for(registrar, PROPOSE_DELAY_MS);
    }
}

/* A note that says what the store knows already is not worth an entry of the log; but whoever waits
 * for a registration to begin or to end is told of each attempt (`again`), which become rare soon. */
static void note(struct registrar *registrar, const struct registration_view *view,
                 const struct exchange_answer *said, uint64_t delay_ms, bool again)
{
    struct slice error = {said->reason.message, strcspn(said->reason.message, "\n")};
    struct slice code = slice_of(said->code);

    if (!again && slice_equal(view->error, error) && slice_equal(view->error_code, code)) {
        become(registrar, REGISTRAR_IDLE);
        return;
    }
    uint64_t next_try_ms =
        error.size > 0 ? registrar->ops->now_ms(registrar->context) + delay_ms : 0;
    struct arena arena = {0};
    const struct coded shown = reason_show(&arena, &said->reason);
    struct command command = {
        .type = COMMAND_REGISTRATION_NOTE,
        .body.registration_note = {.epoch = view->epoch,
                                   .attempt = view->attempt + 1,
                                   .error = shown.text,
                                   .error_coded = shown,
                                   .next_try_ms = next_try_ms,
                                   .code = code},
    };
    propose(registrar, &command);
    arena_release(&arena);
}

static void complete(struct registrar *registrar, const struct registration_view *view,
                     const struct exchange_answer *answer)
{
    struct command command = {
        .type = COMMAND_REGISTRATION_COMPLETE,
        .body.registration_complete = {.epoch = view->epoch,
                                       .device_id = answer->device_id,
                                       .unconfirmed = answer->unconfirmed},
    };
    wait_for(registrar, 0);
    propose(registrar, &command);
}

static void give_up(struct registrar *registrar, const struct registration_view *view,
                    const char *code, struct status reason)
{
    struct arena arena = {0};
    const struct coded shown = reason_show(&arena, &reason);
    struct command command = {
        .type = COMMAND_REGISTRATION_FAIL,
        .body.registration_fail = {.epoch = view->epoch,
                                   .code = slice_of(code),
                                   .error = shown.text,
                                   .error_coded = shown},
    };
    wait_for(registrar, 0);
    propose(registrar, &command);
    arena_release(&arena);
}

static void complete_deregistration(struct registrar *registrar,
                                    const struct registration_view *view)
{
    struct command command = {
        .type = COMMAND_DEREGISTRATION_COMPLETE,
        .body.deregistration_complete = {.epoch = view->epoch, .forgotten = true},
    };
    wait_for(registrar, 0);
    propose(registrar, &command);
}

/* ---- Answers ---- */

/* The cloud refuses the registration. Only a heartbeat that succeeds ends that. */
static bool is_held(const struct registration_view *view)
{
    return view->state == REGISTRATION_REGISTERED && view->error_code.size > 0;
}

/* What may pass is said in words only. */
static void on_failed(struct registrar *registrar, const struct registration_view *view,
                      const struct exchange_answer *answer)
{
    uint64_t delay_ms = back_off(registrar, answer->retry_after_s);
    struct exchange_answer said = *answer;

    if (is_held(view)) {
        become(registrar, REGISTRAR_IDLE);
        return;
    }
    said.code[0] = '\0';
    note(registrar, view, &said, delay_ms, view->state != REGISTRATION_REGISTERED);
}

static void on_registration(struct registrar *registrar, const struct registration_view *view,
                            const struct exchange_answer *answer)
{
    if (answer->result == EXCHANGE_REGISTERED) {
        complete(registrar, view, answer);
    } else if (answer->result == EXCHANGE_REFUSED) {
        give_up(registrar, view, answer->code, answer->reason);
    } else {
        on_failed(registrar, view, answer);
    }
}

static void on_heartbeat(struct registrar *registrar, const struct registration_view *view,
                         const struct exchange_answer *answer)
{
    struct exchange_answer said = *answer;
    uint64_t delay_ms = registrar->heartbeat_ms;

    if (answer->result == EXCHANGE_FAILED) {
        on_failed(registrar, view, answer);
        return;
    }
    if (answer->result == EXCHANGE_DONE) {
        said = (struct exchange_answer){0};
    } else if (delay_ms > REGISTRAR_HELD_MS) {
        delay_ms = REGISTRAR_HELD_MS;
    }
    registrar->failures = 0;
    wait_for(registrar, delay_ms);
    note(registrar, view, &said, delay_ms, false);
}

static void on_deletion(struct registrar *registrar, const struct registration_view *view,
                        const struct exchange_answer *answer)
{
    if (answer->result == EXCHANGE_GONE) {
        complete_deregistration(registrar, view);
        return;
    }
    struct exchange_answer said = *answer;
    said.reason = reason_of(CODED_REGISTRATION_END_PENDING(&answer->reason));
    on_failed(registrar, view, &said);
}

static void on_answer(struct registrar *registrar, const struct registration_view *view,
                      const struct exchange_answer *answer)
{
    if (answer->result == EXCHANGE_IN_PROGRESS) {
        /* The connector program is at it: no news, and no end of a trouble that is shown. */
        wait_for(registrar, REGISTRAR_POLL_MS);
        become(registrar, REGISTRAR_IDLE);
        return;
    }
    switch (registrar->calling) {
    case EXCHANGE_REGISTER: on_registration(registrar, view, answer); break;
    case EXCHANGE_HEARTBEAT: on_heartbeat(registrar, view, answer); break;
    case EXCHANGE_DELETE: on_deletion(registrar, view, answer); break;
    }
}

/* ---- What to do next ---- */

static bool next_call(const struct registration_view *view, enum exchange_kind *out)
{
    switch (view->state) {
    case REGISTRATION_REGISTERING: *out = EXCHANGE_REGISTER; return true;
    case REGISTRATION_REGISTERED: *out = EXCHANGE_HEARTBEAT; return true;
    case REGISTRATION_DEREGISTERING: *out = EXCHANGE_DELETE; return true;
    default: return false;
    }
}

static void follow_intent(struct registrar *registrar, const struct registration_view *view)
{
    if (registrar->epoch == view->epoch && registrar->intent == view->state &&
        registrar->edition == view->edition && registrar->node_id == view->node_id) {
        return;
    }
    /* The last leader may just have made a relay's module. Before it is listed, this one would make a second. */
    const bool may_be_unlisted = registrar->intent == 0 &&
                                 view->state == REGISTRATION_REGISTERING &&
                                 registration_method(view->through)->is_module;
    registrar->epoch = view->epoch;
    registrar->intent = view->state;
    registrar->edition = view->edition;
    registrar->node_id = view->node_id;
    registrar->due_ms = 0;
    registrar->failures = 0;
    if (may_be_unlisted) {
        wait_for(registrar, REGISTRAR_LISTED_AFTER_S * UINT64_C(1000));
    }
}

static void call(struct registrar *registrar, enum exchange_kind kind,
                 const struct registration_view *view)
{
    registrar->calling = kind;
    become(registrar, REGISTRAR_CALLING);
    struct status status = registrar->ops->call(registrar->context, view);

    if (!failed(status)) {
        return;
    }
    struct exchange_answer said = {0};
    said.reason = status;
    on_failed(registrar, view, &said);
}

static void act(struct registrar *registrar, const struct registration_view *view)
{
    uint64_t now_ms = registrar->ops->monotonic_ms(registrar->context);
    enum exchange_kind kind;

    follow_intent(registrar, view);
    registrar->ops->stop_timer(registrar->context);
    if (!next_call(view, &kind)) {
        return;
    }
    if (now_ms >= registrar->due_ms) {
        call(registrar, kind, view);
    }
    if (registrar->state == REGISTRAR_IDLE && registrar->due_ms > now_ms) {
        registrar->ops->start_timer(registrar->context, registrar->due_ms - now_ms);
    }
}

static void run(struct registrar *registrar)
{
    struct arena arena = {0};
    struct registration_view view;

    if (!registrar->leading || registrar->state != REGISTRAR_IDLE) {
        return;
    }
    struct status status = registrar->ops->view(registrar->context, &arena, &view);
    if (failed(status)) {
        registrar->ops->start_timer(registrar->context, REGISTRAR_RETRY_MS_MIN);
    } else {
        act(registrar, &view);
    }
    arena_release(&arena);
}

/* ---- Events ---- */

void registrar_init(struct registrar *registrar, const struct registrar_ops *ops, void *context)
{
    *registrar = (struct registrar){
        .state = REGISTRAR_IDLE,
        .heartbeat_ms = REGISTRAR_HEARTBEAT_MS,
        .ops = ops,
        .context = context,
    };
}

void registrar_on_leader(struct registrar *registrar)
{
    if (registrar->leading) {
        return;
    }
    registrar->leading = true;
    registrar->intent = 0; /* Nothing is known of what another leader saw. */
    run(registrar);
}

void registrar_on_follower(struct registrar *registrar)
{
    registrar->leading = false;
    registrar->ops->stop_timer(registrar->context);
    if (registrar->state == REGISTRAR_CALLING) {
        registrar->ops->cancel(registrar->context);
        become(registrar, REGISTRAR_IDLE);
    }
}

void registrar_on_change(struct registrar *registrar)
{
    run(registrar);
}

void registrar_retry(struct registrar *registrar)
{
    registrar->due_ms = 0;
    registrar->failures = 0;
}

void registrar_on_timer(struct registrar *registrar)
{
    run(registrar);
}

void registrar_on_answer(struct registrar *registrar, const struct exchange_answer *answer)
{
    struct arena arena = {0};
    struct registration_view view;

    assert(registrar->state == REGISTRAR_CALLING);
    fault_step(FAULT_REGISTRAR_ANSWERED);
    struct status status = registrar->ops->view(registrar->context, &arena, &view);
    if (failed(status) || view.epoch != registrar->epoch || view.state != registrar->intent) {
        /* The intent is another one by now: what was asked for the old one counts no more. */
        become(registrar, REGISTRAR_IDLE);
    } else {
        on_answer(registrar, &view, answer);
    }
    arena_release(&arena);
    run(registrar);
}

void registrar_on_proposed(struct registrar *registrar, bool applied)
{
    become(registrar, REGISTRAR_IDLE);
    if (!applied) {
        wait_for(registrar, PROPOSE_DELAY_MS);
    }
    run(registrar);
}
