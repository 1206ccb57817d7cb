/*
 * The verifier.
 *
 * Requests name credentials; when those are asked about, every request that names them is answered
 * by the same answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "verifier.h"

#include <assert.h>
#include <string.h>

#include "base/back_off.h"
#include "base/state_machine.h"
#include "catalogue/cloud_calls.h"
#include "catalogue/requests.h"
#include "https/reason.h"
#include "store/command.h"

static const unsigned verifier_moves[VERIFIER_STATE_COUNT] = {
    [VERIFIER_IDLE] = TO(VERIFIER_ASKING) | TO(VERIFIER_PROPOSING),
    [VERIFIER_ASKING] = TO(VERIFIER_IDLE) | TO(VERIFIER_PROPOSING),
    [VERIFIER_PROPOSING] = TO(VERIFIER_IDLE),
};

static void become(struct verifier *verifier, enum verifier_state next)
{
    assert(state_may_move(verifier_moves[verifier->state], next));
    verifier->state = next;
}

/* ---- Requests ---- */

/* Answer every request for these credentials (NULL: every request at all). Each is taken off before
 * it is told, so that it may ask again. */
static void tell(struct verifier *verifier, const char *name, struct status status)
{
    struct verifier_request told[VERIFIER_REQUESTS_MAX];
    size_t count = 0;

    for (size_t i = 0; i < VERIFIER_REQUESTS_MAX; i++) {
        struct verifier_request *request = &verifier->requests[i];
        if (request->taken && (name == NULL || strcmp(request->name, name) == 0)) {
            told[count++] = *request;
            request->taken = false;
        }
    }
    for (size_t i = 0; i < count; i++) {
        told[i].done(told[i].argument, status);
    }
}

static bool is_requested(const struct verifier *verifier, struct slice name)
{
    for (size_t i = 0; i < VERIFIER_REQUESTS_MAX; i++) {
        const struct verifier_request *request = &verifier->requests[i];
        if (request->taken && slice_equal(slice_of(request->name), name)) {
            return true;
        }
    }
    return false;
}

static const struct credential_view *find(const union list_of_credential_view *credentials,
                                          struct slice name)
{
    const struct credential_view *items = credentials->items;

    for (size_t i = 0; i < credentials->count; i++) {
        if (name.size == 0 ? items[i].selected : slice_equal(items[i].name, name)) {
            return &items[i];
        }
    }
    return NULL;
}

/* ---- Asking ---- */

static void back_off(struct verifier *verifier, unsigned retry_after_s)
{
    static const struct back_off range = {VERIFIER_RETRY_MS_MIN, VERIFIER_RETRY_MS_MAX};
    uint64_t random = verifier->ops->random(verifier->context);

    verifier->due_ms = verifier->ops->monotonic_ms(verifier->context) +
                       back_off_ms(&range, ++verifier->failures, random, retry_after_s);
}

/* It may pass: nothing is written down. */
static void fail_for_now(struct verifier *verifier, unsigned retry_after_s, struct status status)
{
    become(verifier, VERIFIER_IDLE);
    back_off(verifier, retry_after_s);
    tell(verifier, verifier->name, status);
}

static void propose(struct verifier *verifier, struct credential_verified verified)
{
    verified.name = slice_of(verifier->name);
    verified.generation = verifier->generation;
    const struct command command = {.type = COMMAND_CREDENTIAL_VERIFIED,
                                    .body.credential_verified = verified};

    become(verifier, VERIFIER_PROPOSING);
    struct status status = verifier->ops->propose(verifier->context, &command);
    if (failed(status)) {
        fail_for_now(verifier, 0, wrap(status, "record the verification"));
    }
}

static void propose_refusal(struct verifier *verifier, struct status reason)
{
    struct arena arena = {0};
    const struct coded shown = reason_show(&arena, &reason);
    propose(verifier, (struct credential_verified){.error = shown.text, .error_coded = shown});
    arena_release(&arena);
}

static void ask(struct verifier *verifier, const struct credential_view *credential)
{
    bool named = slice_to_text(credential->name, verifier->name, sizeof verifier->name);
    assert(named); /* The store holds names to this size. */

    verifier->generation = credential->generation;
    become(verifier, VERIFIER_ASKING);
    struct status status = verifier->ops->ask(verifier->context, credential);
    if (!failed(status)) {
        return;
    }
    if (status.code == STATUS_INVALID || status.code == STATUS_REFUSED ||
        status.code == STATUS_CORRUPT) {
        propose_refusal(verifier, status);
        return;
    }
    fail_for_now(verifier, 0, status);
}

static const struct credential_view *pick(struct verifier *verifier,
                                          const union list_of_credential_view *credentials)
{
    const struct credential_view *items = credentials->items;
    bool due = verifier->ops->monotonic_ms(verifier->context) >= verifier->due_ms;

    for (size_t i = 0; i < credentials->count; i++) {
        if (is_requested(verifier, items[i].name)) {
            return &items[i];
        }
    }
    for (size_t i = 0; i < credentials->count && due; i++) {
        if (items[i].verified_at_ms == 0) {
            return &items[i];
        }
    }
    return NULL;
}

static bool any_unverified(const union list_of_credential_view *credentials)
{

    for (size_t i = 0; i < credentials->count; i++) {
        if (credentials->items[i].verified_at_ms == 0) {
            return true;
        }
    }
    return false;
}

static void act(struct verifier *verifier, const union list_of_credential_view *credentials)
{
    const struct credential_view *credential = pick(verifier, credentials);

    verifier->ops->stop_timer(verifier->context);
    if (credential != NULL) {
        ask(verifier, credential);
    }
    uint64_t now_ms = verifier->ops->monotonic_ms(verifier->context);
    if (verifier->state == VERIFIER_IDLE && any_unverified(credentials)) {
        verifier->ops->start_timer(verifier->context,
                                   verifier->due_ms > now_ms ? verifier->due_ms - now_ms : 1);
    }
}

static void run(struct verifier *verifier)
{
    struct arena arena = {0};
    union list_of_credential_view credentials = {0};

    if (!verifier->leading || verifier->state != VERIFIER_IDLE) {
        return;
    }
    struct status status = verifier->ops->credentials(verifier->context, &arena, &credentials);
    if (failed(status)) {
        verifier->ops->start_timer(verifier->context, VERIFIER_RETRY_MS_MIN);
    } else {
        act(verifier, &credentials);
    }
    arena_release(&arena);
}

struct status verifier_request(struct verifier *verifier, struct slice name, verifier_done done,
                               void *argument)
{
    struct arena arena = {0};
    union list_of_credential_view credentials = {0};
    struct verifier_request request = {.taken = true, .done = done, .argument = argument};
    size_t i = 0;

    if (!verifier->leading) {
        return fail_as(STATUS_NOT_LEADER, CODED_VERIFY_NOT_LEADER());
    }
    struct status status = verifier->ops->credentials(verifier->context, &arena, &credentials);
    const struct credential_view *found = failed(status) ? NULL : find(&credentials, name);
    if (!failed(status) && found == NULL) {
        status = name.size == 0 ? fail_as(STATUS_NOT_FOUND, CODED_CLOUD_CLIENT_MISSING())
                                : fail_as(STATUS_NOT_FOUND, CODED_CLOUD_CLIENT_UNKNOWN());
    }
    if (found != NULL && !slice_to_text(found->name, request.name, sizeof request.name)) {
        status = fail_as(STATUS_INVALID, CODED_VERIFY_NAME_LONG());
    }
    arena_release(&arena);
    while (i < VERIFIER_REQUESTS_MAX && verifier->requests[i].taken) {
        i++;
    }
    if (!failed(status) && i == VERIFIER_REQUESTS_MAX) {
        status = fail_as(STATUS_BUSY, CODED_CLOUD_TOO_MANY_VERIFICATIONS());
    }
    if (!failed(status)) {
        verifier->requests[i] = request;
        verifier->ops->start_timer(verifier->context, 1); /* `done` never comes from within. */
    }
    return status;
}

/* ---- Events ---- */

void verifier_init(struct verifier *verifier, const struct verifier_ops *ops, void *context)
{
    *verifier = (struct verifier){.state = VERIFIER_IDLE, .ops = ops, .context = context};
}

void verifier_on_leader(struct verifier *verifier)
{
    if (verifier->leading) {
        return;
    }
    verifier->leading = true;
    verifier->failures = 0;
    verifier->due_ms = 0;
    run(verifier);
}

void verifier_on_follower(struct verifier *verifier)
{
    verifier->leading = false;
    verifier->ops->stop_timer(verifier->context);
    if (verifier->state == VERIFIER_ASKING) {
        verifier->ops->cancel(verifier->context);
        become(verifier, VERIFIER_IDLE);
    }
    tell(verifier, NULL, fail_as(STATUS_UNKNOWN, CODED_VERIFY_LEADER_CHANGED()));
}

void verifier_on_change(struct verifier *verifier)
{
    run(verifier);
}

void verifier_on_timer(struct verifier *verifier)
{
    run(verifier);
}

void verifier_on_answer(struct verifier *verifier, const struct oauth_answer *answer)
{
    unsigned delay_s = answer->retry_after_s > 0 ? answer->retry_after_s : HTTP_LIMITED_S;

    assert(verifier->state == VERIFIER_ASKING);
    switch (answer->result) {
    case OAUTH_GRANTED:
        propose(verifier,
                (struct credential_verified){.valid = true,
                                             .scopes = answer->scopes,
                                             .organisation = slice_of(answer->organisation)});
        break;
    case OAUTH_REFUSED: propose_refusal(verifier, answer->reason); break;
    case OAUTH_LIMITED:
        verifier->ops->cloud_paused(verifier->context, delay_s, answer->reason);
        fail_for_now(verifier, delay_s, reason_as(STATUS_BUSY, answer->reason));
        break;
    case OAUTH_FAILED:
        fail_for_now(verifier, answer->retry_after_s,
                     reason_as(STATUS_UNREACHABLE, answer->reason));
        break;
    }
    run(verifier);
}

void verifier_on_proposed(struct verifier *verifier, bool applied)
{
    become(verifier, VERIFIER_IDLE);
    if (applied) {
        verifier->failures = 0;
        tell(verifier, verifier->name, OK);
    } else {
        back_off(verifier, 0);
        tell(verifier, verifier->name, fail_as(STATUS_UNKNOWN, CODED_VERIFY_UNRECORDED()));
    }
    run(verifier);
}
