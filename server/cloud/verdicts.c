/*
 * Fetching and caching verdicts. All work starts in run(), called from the timer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "verdicts.h"

#include <assert.h>
#include <string.h>

#include "base/units.h"
#include "catalogue/cluster.h"
#include "protocol/json_write.h"

/* How long the answer of a module that did not fail counts. */
static const uint64_t kept_ms[DISPOSITION_END] = {
    [DISPOSITION_MALICIOUS] = 60 * MINUTE_MS, [DISPOSITION_SUSPICIOUS] = 30 * MINUTE_MS,
    [DISPOSITION_UNKNOWN] = 30 * MINUTE_MS,   [DISPOSITION_CLEAN] = 1440 * MINUTE_MS,
    [DISPOSITION_COMMON] = 1440 * MINUTE_MS,
};
#define KEPT_PARTLY_MS (30 * MINUTE_MS) /* At most, when a module was missing. */

void verdicts_init(struct verdicts *verdicts, const struct verdicts_ops *ops, void *context)
{
    *verdicts = (struct verdicts){.ops = ops, .context = context};
}

void verdicts_release(struct verdicts *verdicts)
{
    verdict_cache_release(&verdicts->cache);
}

/* ---- Answers ---- */

static void answer_kept(struct verdict_want *want, const struct kept_verdict *kept)
{
    want->step = VERDICT_ANSWERED;
    want->verdict.disposition = slice_of(disposition_name((enum disposition)kept->disposition));
    want->verdict.say = kept->say;
    want->verdict.sources = kept->sources;
    want->verdict.at_ms = kept->at_ms;
    want->verdict.what = kept->partly ? slice_of("not all sources answered") : (struct slice){0};
}

static void answer_none(const struct verdict_question *question, struct verdict_want *want,
                        const struct verdicts_gate *gate)
{
    want->step = VERDICT_ANSWERED;
    want->verdict.why = slice_of(gate->why);
    want->verdict.until_ms = gate->until_ms;
    want->verdict.what = arena_copy(question->arena, slice_of(gate->what));
}

/* All values of all open questions, one by one. */
struct walk {
    struct verdict_question *question;
    size_t place;
};

static struct verdict_want *next_want(struct walk *walk)
{
    while (walk->question != NULL && walk->place == walk->question->count) {
        *walk = (struct walk){.question = walk->question->next};
    }
    return walk->question != NULL ? &walk->question->wants[walk->place++] : NULL;
}

/* Those that are in this batch. */
static void refuse_batch(struct verdicts *verdicts, unsigned batch,
                         const struct verdicts_gate *gate)
{
    struct walk walk = {.question = verdicts->questions};
    for (struct verdict_want *want = next_want(&walk); want != NULL; want = next_want(&walk)) {
        if (want->step == VERDICT_ASKED && want->batch == batch) {
            answer_none(walk.question, want, gate);
        }
    }
}

/* Those that wait, of questions of this kind. */
static void refuse_waiting(struct verdicts *verdicts, enum verdict_wish wish,
                           const struct verdicts_gate *gate)
{
    struct walk walk = {.question = verdicts->questions};
    for (struct verdict_want *want = next_want(&walk); want != NULL; want = next_want(&walk)) {
        if (want->step == VERDICT_QUEUED && walk.question->wish == wish) {
            answer_none(walk.question, want, gate);
        }
    }
}

/* ---- Batches ---- */

/* VERDICTS_BATCH_MAX if it is not there. */
static size_t find(const struct verdict_batch *batch, const struct verdict_key *key)
{
    for (size_t i = 0; i < batch->count; i++) {
        if (memcmp(&batch->keys[i], key, sizeof *key) == 0) {
            return i;
        }
    }
    return VERDICTS_BATCH_MAX;
}

/* False when it is full. */
static bool add(struct verdict_batch *batch, const struct verdict_want *want)
{
    if (batch->count == VERDICTS_BATCH_MAX) {
        return false;
    }
    struct record_observable copy = {
        .type = arena_copy(&batch->arena, want->observable.type),
        .value = arena_copy(&batch->arena, want->observable.value),
    };
    batch->observables[batch->count] = copy;
    batch->keys[batch->count++] = want->key;
    return true;
}

static void join(struct verdict_want *want, unsigned number)
{
    want->step = VERDICT_ASKED;
    want->batch = number;
}

/* Into the batch that has the value already, else into this one, if there is room. */
static void place(struct verdicts *verdicts, unsigned number, struct verdict_want *want)
{
    for (unsigned i = 0; i < VERDICTS_AT_ONCE; i++) {
        if (find(&verdicts->batches[i], &want->key) < VERDICTS_BATCH_MAX) {
            join(want, i);
            return;
        }
    }
    if (add(&verdicts->batches[number], want)) {
        join(want, number);
    }
}

static void collect(struct verdicts *verdicts, unsigned number, enum verdict_wish wish)
{
    struct walk walk = {.question = verdicts->questions};
    for (struct verdict_want *want = next_want(&walk); want != NULL; want = next_want(&walk)) {
        if (want->step == VERDICT_QUEUED && walk.question->wish == wish) {
            place(verdicts, number, want);
        }
    }
}

static void empty(struct verdict_batch *batch)
{
    arena_release(&batch->arena);
    batch->count = 0;
    batch->under_way = false;
}

/* [{"type":"domain","value":"sender.example"}]: a bare list, nothing else is taken (KNOWN). */
static struct status write_batch(const struct verdict_batch *batch, struct buffer *out)
{
    struct json_writer json = {.out = out};

    json_open(&json, '[');
    for (size_t i = 0; i < batch->count; i++) {
        json_open(&json, '{');
        json_member(&json, "type", batch->observables[i].type);
        json_member(&json, "value", batch->observables[i].value);
        json_close(&json, '}');
    }
    json_close(&json, ']');
    return json.failed ? fail(STATUS_NO_MEMORY, "ask for verdicts") : OK;
}

static void send_batch(struct verdicts *verdicts, unsigned number, struct verdicts_gate *gate)
{
    struct buffer body = {0};
    struct status status = write_batch(&verdicts->batches[number], &body);

    if (!failed(status)) {
        status = verdicts->ops->send(verdicts->context, number, buffer_slice(&body));
    }
    buffer_release(&body);
    verdicts->batches[number].under_way = !failed(status);
    if (failed(status)) {
        gate->why = "failed";
        memcpy(gate->what, status.message, sizeof gate->what);
    }
}

/* Clicks first; each kind with its own gate. */
static void send_waiting(struct verdicts *verdicts)
{
    for (unsigned i = 0; i < WISH_COUNT * VERDICTS_AT_ONCE; i++) {
        enum verdict_wish wish = (enum verdict_wish)(WISH_OPERATOR - i / VERDICTS_AT_ONCE);
        unsigned number = i % VERDICTS_AT_ONCE;
        struct verdicts_gate gate = {0};
        if (verdicts->batches[number].under_way) {
            continue;
        }
        collect(verdicts, number, wish);
        if (verdicts->batches[number].count == 0) {
            continue;
        }
        verdicts->ops->gate(verdicts->context, wish, &gate);
        if (gate.why == NULL) {
            send_batch(verdicts, number, &gate);
        }
        if (gate.why != NULL) {
            empty(&verdicts->batches[number]);
            refuse_batch(verdicts, number, &gate);
            refuse_waiting(verdicts, wish, &gate);
        }
    }
}

/* ---- Questions ---- */

static bool is_answered(const struct verdict_question *question)
{
    for (size_t i = 0; i < question->count; i++) {
        if (question->wants[i].step != VERDICT_ANSWERED) {
            return false;
        }
    }
    return true;
}

/* Whoever waits no longer is told so; the batch goes on. */
static void end_waiting(struct verdict_question *question)
{
    static const struct verdicts_gate waiting = {.why = "waiting"};

    for (size_t i = 0; i < question->count; i++) {
        if (question->wants[i].step != VERDICT_ANSWERED) {
            answer_none(question, &question->wants[i], &waiting);
        }
    }
}

/* Take the first one that is answered, or whose time is over, off the list. */
static struct verdict_question *take_finished(struct verdicts *verdicts, uint64_t now_ms)
{
    struct verdict_question **at = &verdicts->questions;

    while (*at != NULL && !is_answered(*at) && now_ms < (*at)->answer_by_ms) {
        at = &(*at)->next;
    }
    struct verdict_question *question = *at;
    if (question != NULL) {
        end_waiting(question);
        *at = question->next;
    }
    return question;
}

static void wake_later(struct verdicts *verdicts, uint64_t now_ms)
{
    uint64_t next_ms = UINT64_MAX;

    for (const struct verdict_question *at = verdicts->questions; at != NULL; at = at->next) {
        next_ms = at->answer_by_ms < next_ms ? at->answer_by_ms : next_ms;
    }
    if (next_ms != UINT64_MAX) {
        verdicts->ops->start_timer(verdicts->context, next_ms > now_ms ? next_ms - now_ms : 1);
    }
}

static void run(struct verdicts *verdicts)
{
    uint64_t now_ms = verdicts->ops->monotonic_ms(verdicts->context);

    send_waiting(verdicts);
    for (struct verdict_question *question = take_finished(verdicts, now_ms); question != NULL;
         question = take_finished(verdicts, now_ms)) {
        question->done(question, OK); /* May ask anew. */
    }
    wake_later(verdicts, now_ms);
}

void verdicts_ask(struct verdicts *verdicts, struct verdict_question *question)
{
    static const struct verdicts_gate internal = {.why = "internal"};
    static const struct verdicts_gate withheld = {
        .why = "withheld",
        .what = "`export omit` withholds it; it is sent only on request (--again)"};
    static const struct verdicts_gate unchosen = {.why = "off",
                                                  .what = "a link is sent only on request"};
    struct verdict_question **end = &verdicts->questions;
    uint64_t now_ms = verdicts->ops->now_ms(verdicts->context);

    for (size_t i = 0; i < question->count; i++) {
        struct verdict_want *want = &question->wants[i];
        want->key = verdict_key_of(&want->observable);
        want->step = VERDICT_QUEUED;
        const struct kept_verdict *kept =
            question->wish == WISH_ROW ? verdict_cache_find(&verdicts->cache, &want->key, now_ms)
                                       : NULL;
        if (want->observable.internal) {
            answer_none(question, want, &internal);
        } else if (kept != NULL) {
            answer_kept(want, kept);
        } else if (question->wish == WISH_ROW && want->verdict.withheld.size > 0) {
            answer_none(question, want, &withheld);
        } else if (question->wish == WISH_ROW && want->is_unchosen_link) {
            answer_none(question, want, &unchosen);
        }
    }
    while (*end != NULL) {
        end = &(*end)->next;
    }
    question->next = NULL;
    *end = question;
    verdicts->ops->start_timer(verdicts->context, 1); /* `done` never comes from within. */
}

/* ---- Events ---- */

static uint64_t keep_until(const struct pivot_verdict *said, bool partly, uint64_t now_ms)
{
    uint64_t span_ms = kept_ms[said->disposition];
    span_ms = partly && span_ms > KEPT_PARTLY_MS ? KEPT_PARTLY_MS : span_ms;
    return said->valid_until_ms < now_ms + span_ms ? said->valid_until_ms : now_ms + span_ms;
}

/* False: no source answered, and a failure is not a verdict. */
static bool read_verdict(const json_t *body, const struct record_observable *observable,
                         uint64_t now_ms, struct kept_verdict *out)
{
    bool partly = json_array_size(json_object_get(body, "errors")) > 0;
    struct pivot_verdict said;

    pivot_read_verdict(body, observable, &said);
    *out = (struct kept_verdict){
        .at_ms = now_ms,
        .until_ms = keep_until(&said, partly, now_ms),
        .say = (uint16_t)said.say,
        .sources = (uint16_t)said.sources,
        .disposition = (uint8_t)said.disposition,
        .partly = partly,
    };
    return said.sources > 0 || !partly;
}

/* What a batch brought, by its places. */
struct verdicts_said {
    struct kept_verdict verdicts[VERDICTS_BATCH_MAX];
    bool known[VERDICTS_BATCH_MAX];
};

static void take_said(struct verdicts *verdicts, unsigned number, const struct verdicts_said *said)
{
    static const struct verdicts_gate silent = {.why = "failed", .what = "no source answered"};
    struct walk walk = {.question = verdicts->questions};

    for (struct verdict_want *want = next_want(&walk); want != NULL; want = next_want(&walk)) {
        if (want->step != VERDICT_ASKED || want->batch != number) {
            continue;
        }
        size_t place = find(&verdicts->batches[number], &want->key);
        assert(place < VERDICTS_BATCH_MAX);
        if (said->known[place]) {
            answer_kept(want, &said->verdicts[place]);
        } else {
            answer_none(walk.question, want, &silent);
        }
    }
}

static void take_verdicts(struct verdicts *verdicts, unsigned number, const json_t *body)
{
    const struct verdict_batch *batch = &verdicts->batches[number];
    uint64_t now_ms = verdicts->ops->now_ms(verdicts->context);
    struct verdicts_said said;

    for (size_t i = 0; i < batch->count; i++) {
        struct kept_verdict *verdict = &said.verdicts[i];
        said.known[i] = read_verdict(body, &batch->observables[i], now_ms, verdict);
        verdict->key = batch->keys[i];
        if (said.known[i]) {
            verdict_cache_keep(&verdicts->cache, verdict);
        }
    }
    take_said(verdicts, number, &said);
}

static void gate_of(const struct visibility_answer *answer, uint64_t now_ms,
                    struct verdicts_gate *out)
{
    unsigned delay_s = answer->retry_after_s > 0 ? answer->retry_after_s : HTTP_LIMITED_S;

    *out = (struct verdicts_gate){.why = "failed"};
    if (answer->result == VISIBILITY_FORBIDDEN) {
        out->why = "scope";
    } else if (answer->result == VISIBILITY_LIMITED) {
        out->why = "quota";
        out->until_ms = now_ms + (uint64_t)delay_s * 1000;
    }
    memcpy(out->what, answer->reason.message, sizeof out->what);
}

void verdicts_on_answer(struct verdicts *verdicts, unsigned batch,
                        const struct visibility_answer *answer)
{
    struct verdicts_gate gate;

    if (answer->result == VISIBILITY_ANSWERED) {
        take_verdicts(verdicts, batch, answer->body);
    } else {
        gate_of(answer, verdicts->ops->now_ms(verdicts->context), &gate);
        refuse_batch(verdicts, batch, &gate);
    }
    empty(&verdicts->batches[batch]);
    run(verdicts);
}

void verdicts_on_timer(struct verdicts *verdicts)
{
    run(verdicts);
}

void verdicts_on_follower(struct verdicts *verdicts)
{
    for (unsigned i = 0; i < VERDICTS_AT_ONCE; i++) {
        if (verdicts->batches[i].under_way) {
            verdicts->ops->cancel(verdicts->context, i);
        }
        empty(&verdicts->batches[i]);
    }
    while (verdicts->questions != NULL) {
        struct verdict_question *question = verdicts->questions;
        verdicts->questions = question->next;
        question->done(question, fail_as(STATUS_UNREACHABLE, CODED_LEADER_STEPPED_DOWN()));
    }
}
