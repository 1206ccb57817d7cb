/*
 * Handlers of export.*: the balance, pausing, discarding, and dead letters.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdbool.h>

#include "base/text.h"
#include "catalogue/cloud.h"
#include "cloud/cloud.h"
#include "handlers.h"
#include "health/views.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/methods.h"
#include "protocol/sighting.h"
#include "retention/deletion_rules.h"
#include "store/command.h"

#define PAGE_LIMIT_DEFAULT 100

/* "nothing,subjects" clears the omissions and adds one in a single step, so no subject leaves in between. */
#define CLEARING "nothing,"

struct status handle_export_status(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct rpc_export view;
    struct status status = view_export(call->daemon, &call->arena, call->options.stale, &view);
    if (failed(status)) {
        return status;
    }
    return call_reply(call, &view);
}

static struct status enable_threats(struct call *call)
{
    struct command command = {.type = COMMAND_EXPORT_SELECT,
                              .body.export_select.only_threats = true};
    return call_change(call, &command,
                       "enabled for threats only; `muster export status` shows the progress");
}

struct status handle_export_enable(struct call *call, const struct rpc_export_enable *in)
{
    struct export_view export;
    const struct status status = store_export(call->daemon->store, &call->arena, &export);
    if (failed(status)) {
        return status;
    }
    if (!in->all && !view_export_selects_all(&export)) {
        return enable_threats(call);
    }
    struct command command = {
        .type = COMMAND_EXPORT_CONSENT,
        .body.export_consent = {.consent = CONSENT_GIVEN, .keeps_selection = !in->all},
    };
    return call_change(call, &command,
                       "enabled for all records%s; `muster export status` shows the progress",
                       in->all ? "" : ", as before");
}

struct status handle_export_select(struct call *call, const struct rpc_select *in)
{
    if (!slice_is(in->only, EXPORT_ONLY_THREATS)) {
        return fail_as(STATUS_INVALID, CODED_EXPORT_SELECTION_INVALID());
    }
    return enable_threats(call);
}

static struct status on_disabled(struct call *call)
{
    struct registration_view registration;
    bool relay = !failed(store_registration(call->daemon->store, &call->arena, &registration)) &&
                 registration.state == REGISTRATION_REGISTERED &&
                 registration_method(registration.through)->is_module;
    struct export_view export;
    bool deletes = !failed(store_export(call->daemon->store, &call->arena, &export)) &&
                   export.pending > retention_records_max(&call->daemon->config) &&
                   export.pending > call->daemon->config.outbox_max;
    return call_done(
        call, "disabled; %s. An observable is sent only when somebody looks it up%s",
        deletes ? "more records are pending than records_max allows, so the oldest are deleted, a "
                  "large surplus after `muster retention confirm`. To keep them, enable the export "
                  "again and use `muster export pause`"
                : "records and cases stay in the cluster",
        relay ? ". The relay still answers Cisco XDR, until `muster registration deregister`" : "");
}

struct status handle_export_disable(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct command command = {
        .type = COMMAND_EXPORT_CONSENT,
        .body.export_consent = {.consent = CONSENT_REFUSED},
    };
    return call_propose(call, &command, on_disabled);
}

struct status handle_export_omit(struct call *call, const struct rpc_omit *in)
{
    struct export_view export;
    uint64_t omitted = 0;
    char words[SIGHTING_OMITTED_SIZE];
    const bool sets = slice_begins(in->omitted, CLEARING);
    struct slice list = in->omitted;
    if (sets) {
        (void)slice_take_until(&list, ",");
    }
    if (!sighting_omitted_parse(list, &omitted)) {
        return fail_as(STATUS_INVALID, CODED_EXPORT_OMIT_INVALID());
    }
    const struct status status = store_export(call->daemon->store, &call->arena, &export);
    if (failed(status)) {
        return status;
    }
    const bool adds = !sets && omitted != 0;
    omitted |= adds ? export.omitted : 0;
    struct command command = {
        .type = COMMAND_EXPORT_OMIT,
        .body.export_omit = {.omitted = omitted, .adds = adds},
    };
    return call_change(call, &command,
                       "withholding %s from now on; data already sent stays in Cisco XDR",
                       sighting_omitted_words(omitted, words));
}

struct status handle_export_pause(struct call *call, const struct rpc_pause *in)
{
    struct command command = {
        .type = COMMAND_EXPORT_PAUSE,
        .body.export_pause = {.paused = true, .reason = in->reason},
    };
    return call_change(call, &command,
                       "paused; new records stay pending until you run `muster export resume`");
}

struct status handle_export_resume(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct command command = {.type = COMMAND_EXPORT_PAUSE};
    if (call->daemon->cloud != NULL) {
        cloud_export_end_wait(call->daemon->cloud);
    }
    return call_change(call, &command, "resumed");
}

struct status handle_dead_letters(struct call *call, const struct rpc_page *in)
{
    struct codec_list letters = {0};
    struct status status =
        store_dead_letters(call->daemon->store, &call->arena, in->after,
                           in->limit == 0 ? PAGE_LIMIT_DEFAULT : in->limit, &letters);
    if (failed(status)) {
        return status;
    }
    struct rpc_dead_letter *rows = arena_alloc(&call->arena, letters.count, sizeof *rows);
    const struct dead_letter_view *all = letters.items;
    for (size_t i = 0; i < letters.count; i++) {
        rows[i] = (struct rpc_dead_letter){
            .sequence = all[i].record.sequence,
            .serial = all[i].record.serial,
            .id = all[i].record.id,
            .reason = all[i].reason,
            .reason_coded = all[i].reason_coded,
            .at_ms = all[i].at_ms,
        };
    }
    const struct rpc_dead_letters view = {
        .dead_letters = {.items = rows, .count = letters.count},
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    return call_reply(call, &view);
}

/* ---- Discarding pending records: one bounded command after the other ---- */

struct discard_state {
    uint64_t up_to; /* The newest record when the call began: busy feeds cannot keep it going. */
    uint64_t count;
};

static struct status discard_next(struct call *call)
{
    struct discard_state *state = call->state;
    struct export_view export;
    struct status status = store_export(call->daemon->store, &call->arena, &export);
    state->count += call->applied_value;
    if (failed(status)) {
        return status;
    }
    if (export.mark < state->up_to && !call->answered) {
        struct command command = {
            .type = COMMAND_PENDING_DISCARD,
            .body.pending_discard = {.up_to = state->up_to},
        };
        return call_propose(call, &command, discard_next);
    }
    if (state->count == 0) {
        return call_done(call, "no records are pending");
    }
    return call_done(call, "%llu discarded; they stay searchable until retention deletes them",
                     (unsigned long long)state->count);
}

struct status handle_pending_discard(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct export_view export;
    struct discard_state *state = arena_alloc(&call->arena, 1, sizeof *state);
    struct status status = store_export(call->daemon->store, &call->arena, &export);
    if (failed(status)) {
        return status;
    }
    state->up_to = export.last_sequence;
    call->state = state;
    return discard_next(call);
}

/* ---- Settling dead letters: one, or one after the other until none is left ---- */

struct settle_state {
    bool all;
    uint64_t after; /* The last one settled. */
    uint64_t count;
};

static struct status settle_next(struct call *call, uint64_t sequence);

static struct status on_settled(struct call *call)
{
    struct settle_state *state = call->state;
    struct codec_list letters = {0};
    struct arena arena = {0}; /* Not the call's: it would grow with the number of letters. */
    state->count++;
    struct status status =
        state->all ? store_dead_letters(call->daemon->store, &arena, state->after, 1, &letters)
                   : OK;
    const bool has_next = !failed(status) && letters.count > 0;
    const uint64_t next =
        has_next ? ((const struct dead_letter_view *)letters.items)->record.sequence : 0;
    arena_release(&arena);
    if (failed(status)) {
        return status;
    }
    if (has_next && !call->answered) {
        return settle_next(call, next);
    }
    return call_done(call, "%llu %s", (unsigned long long)state->count,
                     call->row == &rpc_methods[RPC_EXPORT_RETRY] ? "queued for export again"
                                                                 : "discarded");
}

static struct status settle_next(struct call *call, uint64_t sequence)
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
    return call_propose(call, &command, on_settled);
}

static struct status settle(struct call *call, const struct rpc_sequence *in)
{
    struct codec_list letters = {0};
    struct settle_state *state = arena_alloc(&call->arena, 1, sizeof *state);
    struct status status = OK;
    if (in->sequence == 0) {
        status = store_dead_letters(call->daemon->store, &call->arena, 0, 1, &letters);
    }
    if (failed(status)) {
        return status;
    }
    call->state = state;
    state->all = in->sequence == 0;
    const struct dead_letter_view *first = letters.items;
    if (state->all && letters.count == 0) {
        return call_done(call, "there are no dead letters");
    }
    return settle_next(call, state->all ? first->record.sequence : in->sequence);
}

struct status handle_dead_letter_retry(struct call *call, const struct rpc_sequence *in)
{
    return settle(call, in);
}

struct status handle_dead_letter_discard(struct call *call, const struct rpc_sequence *in)
{
    return settle(call, in);
}
