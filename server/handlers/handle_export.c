/*
 * Handlers of export.*: the balance, pausing, discarding, and dead letters.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdbool.h>

#include "base/clock.h"
#include "handlers.h"
#include "health/views.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/sighting.h"
#include "retention/deletion_rules.h"

#define PAGE_LIMIT_DEFAULT 100

void handle_export_status(struct call *call)
{
    struct rpc_export view;
    struct status status = view_export(call->daemon, &call->arena, call->options.stale, &view);
    if (failed(status)) {
        call_fail(call, status);
    } else {
        call_reply(call, &view);
    }
}

static void on_enabled(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "enabled%s; `muster export status` shows the progress",
              call->row == &rpc_methods[RPC_EXPORT_SELECT] ? " for threats only"
                                                           : " for all records");
}

static void on_widened(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "enabled for all records, no longer for threats only; `muster export enable "
                    "--only threats` limits it again");
}

void handle_export_enable(struct call *call)
{
    struct export_view export;
    bool widens =
        !failed(store_export(call->daemon->store, &call->arena, &export)) && export.only_threats;
    struct command command = {
        .type = COMMAND_EXPORT_CONSENT,
        .body.export_consent = {.consent = CONSENT_GIVEN},
    };
    call_propose(call, &command, widens ? on_widened : on_enabled);
}

/* A method of its own: an older node would ignore a new parameter of export.enable, and send all. */
void handle_export_select(struct call *call)
{
    struct rpc_select params;
    struct command command = {.type = COMMAND_EXPORT_SELECT,
                              .body.export_select.only_threats = true};
    if (!call_params(call, &params)) {
        return;
    }
    if (!slice_equal(params.only, slice_of("threats"))) {
        call_fail(call, fail(STATUS_INVALID, "only threats can be selected"));
        return;
    }
    call_propose(call, &command, on_enabled);
}

static void on_disabled(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    struct registration_view registration;
    bool relay = !failed(store_registration(call->daemon->store, &call->arena, &registration)) &&
                 registration.state == REGISTRATION_REGISTERED &&
                 registration_is_through(&registration, REGISTRATION_THROUGH_RELAY);
    struct export_view export;
    struct retention_view retention;
    bool deletes = !failed(store_export(call->daemon->store, &call->arena, &export)) &&
                   !failed(store_retention(call->daemon->store, clock_now_ms(), &retention)) &&
                   export.pending > retention_records_max(&call->daemon->config, &retention) &&
                   export.pending > call->daemon->config.outbox_max;
    call_done(
        call, "disabled; %s. An observable is sent only when somebody looks it up%s",
        deletes ? "more records are pending than records_max allows, so the oldest are deleted, a "
                  "large surplus after `muster retention confirm`. To keep them, enable the export "
                  "again and use `muster export pause`"
                : "records and cases stay in the cluster",
        relay ? ". The relay still answers the cloud, until `muster registration deregister`" : "");
}

void handle_export_disable(struct call *call)
{
    struct command command = {
        .type = COMMAND_EXPORT_CONSENT,
        .body.export_consent = {.consent = CONSENT_REFUSED},
    };
    call_propose(call, &command, on_disabled);
}

static void on_omitted(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "applies from now on; data already sent stays in the cloud");
}

void handle_export_omit(struct call *call)
{
    struct rpc_omit params;
    struct command command = {.type = COMMAND_EXPORT_OMIT};
    if (!call_params(call, &params)) {
        return;
    }
    if (!sighting_omitted_parse(params.omitted, &command.body.export_omit.omitted)) {
        call_fail(call, fail(STATUS_INVALID,
                             "specify what to leave out: a comma-separated list of subjects, "
                             "recipients, internal and web-urls, or the word nothing"));
        return;
    }
    call_propose(call, &command, on_omitted);
}

static void on_paused(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "paused; new records stay pending until you run `muster export resume`");
}

void handle_export_pause(struct call *call)
{
    struct rpc_pause params;
    if (!call_params(call, &params)) {
        return;
    }
    struct command command = {
        .type = COMMAND_EXPORT_PAUSE,
        .body.export_pause = {.paused = true, .reason = params.reason},
    };
    call_propose(call, &command, on_paused);
}

static void on_resumed(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "resumed");
}

void handle_export_resume(struct call *call)
{
    struct command command = {.type = COMMAND_EXPORT_PAUSE};
    call_propose(call, &command, on_resumed);
}

void handle_dead_letters(struct call *call)
{
    struct rpc_page params;
    struct codec_list letters = {0};
    if (!call_params(call, &params)) {
        return;
    }
    struct status status =
        store_dead_letters(call->daemon->store, &call->arena, params.after,
                           params.limit == 0 ? PAGE_LIMIT_DEFAULT : params.limit, &letters);
    struct rpc_dead_letter *rows =
        failed(status) ? NULL : arena_try_alloc(&call->arena, letters.count, sizeof *rows);
    if (failed(status) || rows == NULL) {
        call_fail(call, failed(status) ? status : fail(STATUS_NO_MEMORY, "list dead letters"));
        return;
    }
    const struct dead_letter_view *all = letters.items;
    for (size_t i = 0; i < letters.count; i++) {
        rows[i] = (struct rpc_dead_letter){
            .sequence = all[i].record.sequence,
            .serial = all[i].record.serial,
            .id = all[i].record.id,
            .reason = all[i].reason,
            .at_ms = all[i].at_ms,
        };
    }
    const struct rpc_dead_letters view = {
        .dead_letters = {.items = rows, .count = letters.count},
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    call_reply(call, &view);
}

/* ---- Discarding pending records: one bounded command after the other ---- */

struct discard_state {
    uint64_t up_to; /* The newest record when the call began: busy feeds cannot keep it going. */
    uint64_t count;
};

static void discard_next(struct call *call, struct apply_outcome outcome)
{
    struct discard_state *state = call->state;
    struct export_view export;
    struct status status = store_export(call->daemon->store, &call->arena, &export);
    state->count += outcome.value;
    if (failed(status)) {
        call_fail(call, status);
    } else if (export.mark < state->up_to && !call->answered) {
        struct command command = {
            .type = COMMAND_PENDING_DISCARD,
            .body.pending_discard = {.up_to = state->up_to},
        };
        call_propose(call, &command, discard_next);
    } else if (state->count == 0) {
        call_done(call, "no records are pending");
    } else {
        call_done(call, "%llu discarded; they stay searchable until retention deletes them",
                  (unsigned long long)state->count);
    }
}

void handle_pending_discard(struct call *call)
{
    struct export_view export;
    struct discard_state *state = arena_try_alloc(&call->arena, 1, sizeof *state);
    if (state == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "discard pending records"));
        return;
    }
    struct status status = store_export(call->daemon->store, &call->arena, &export);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    state->up_to = export.last_sequence;
    call->state = state;
    discard_next(call, (struct apply_outcome){0});
}

/* ---- Settling dead letters: one, or one after the other until none is left ---- */

struct settle_state {
    bool all;
    uint64_t after; /* The last one settled. */
    uint64_t count;
};

static void settle_next(struct call *call, uint64_t sequence);

static void on_settled(struct call *call, struct apply_outcome outcome)
{
    struct settle_state *state = call->state;
    struct codec_list letters = {0};
    struct arena arena = {0}; /* Not the call's: it would grow with the number of letters. */
    (void)outcome;
    state->count++;
    struct status status =
        state->all ? store_dead_letters(call->daemon->store, &arena, state->after, 1, &letters)
                   : OK;
    if (failed(status)) {
        call_fail(call, status);
    } else if (letters.count > 0 && !call->answered) {
        const struct dead_letter_view *next = letters.items;
        settle_next(call, next->record.sequence);
    } else {
        call_done(call, "%llu %s", (unsigned long long)state->count,
                  call->row == &rpc_methods[RPC_EXPORT_RETRY] ? "queued for export again"
                                                              : "discarded");
    }
    arena_release(&arena);
}

static void settle_next(struct call *call, uint64_t sequence)
{
    struct settle_state *state = call->state;
    struct command command = {0};
    state->after = sequence;
    if (call->row == &rpc_methods[RPC_EXPORT_RETRY]) {
        command.type = COMMAND_DEAD_LETTER_RETRY;
        command.body.dead_letter_retry.sequence = sequence;
    } else {
        command.type = COMMAND_DEAD_LETTER_DISCARD;
        command.body.dead_letter_discard.sequence = sequence;
    }
    call_propose(call, &command, on_settled);
}

static void settle(struct call *call)
{
    struct rpc_sequence params;
    struct codec_list letters = {0};
    struct settle_state *state = arena_try_alloc(&call->arena, 1, sizeof *state);
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = state == NULL ? fail(STATUS_NO_MEMORY, "settle dead letters") : OK;
    if (!failed(status) && params.sequence == 0) {
        status = store_dead_letters(call->daemon->store, &call->arena, 0, 1, &letters);
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    call->state = state;
    state->all = params.sequence == 0;
    const struct dead_letter_view *first = letters.items;
    if (state->all && letters.count == 0) {
        call_done(call, "there are no dead letters");
        return;
    }
    settle_next(call, state->all ? first->record.sequence : params.sequence);
}

void handle_dead_letter_retry(struct call *call)
{
    settle(call);
}

void handle_dead_letter_discard(struct call *call)
{
    settle(call);
}
