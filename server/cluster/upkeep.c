/*
 * The leader's chores: what each proposes, and when.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "upkeep.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/random.h"
#include "node/daemon.h"
#include "store/retention_view.h"

#define REST_MS 1000     /* After a chore found nothing to do, or failed. */
#define CONVERT_STEPS 16 /* 4,096 records: a few ms of apply. */
#define RECORDS_OF_STEP 256
#define PURGE_ENTRIES 200000 /* A few ms of apply. */

/* ---- What is due ---- */

/* False if no line of the audit has to go; otherwise `command` is the next step. As each trimming
 * adds a line, a tenth goes at a time. */
static bool surplus_of_audit(struct upkeep *upkeep, struct daemon *daemon, struct command *command)
{
    struct audit_extent extent;
    uint64_t most = daemon->config.audit_max;
    store_audit_extent(daemon->store, &extent);
    upkeep->trimming_audit = extent.line_count > most ||
                             (upkeep->trimming_audit && extent.line_count > most - most / 10);
    if (!upkeep->trimming_audit) {
        return false;
    }
    *command = (struct command){
        .type = COMMAND_AUDIT_TRIM,
        .body.audit_trim.sequence = extent.trimmed + extent.line_count - (most - most / 10),
    };
    return true;
}

/* The highest level that all members know; 0 without any. */
static uint64_t known_to_all(const struct codec_list *members)
{
    const struct member *member = members->items;
    uint64_t lowest = 0;
    bool any = false;
    for (size_t i = 0; i < members->count; i++) {
        if (member[i].standing != STANDING_REMOVED) {
            lowest = !any || member[i].level < lowest ? member[i].level : lowest;
            any = true;
        }
    }
    return lowest;
}

static bool higher_level(struct daemon *daemon, struct arena *arena, struct command *command)
{
    struct cluster_view cluster;
    struct codec_list members;
    if (failed(store_cluster(daemon->store, arena, &cluster)) ||
        failed(store_members(daemon->store, arena, &members))) {
        return false;
    }
    *command = (struct command){
        .type = COMMAND_LEVEL_RAISE,
        .body.level_raise.level = known_to_all(&members),
    };
    return command->body.level_raise.level > cluster.level;
}

/* Records that arrive meanwhile have to be converted, too: without steps for them it might never end. */
static bool old_index(struct upkeep *upkeep, struct daemon *daemon, struct arena *arena,
                      struct command *command)
{
    struct export_view view;
    if (!store_convert_due(daemon->store) || failed(store_export(daemon->store, arena, &view))) {
        return false;
    }
    uint64_t arrived = upkeep->converted_at == 0 ? 0 : view.last_sequence - upkeep->converted_at;
    uint64_t steps = CONVERT_STEPS + arrived / RECORDS_OF_STEP;
    upkeep->converted_at = view.last_sequence;
    *command = (struct command){
        .type = COMMAND_INDEX_CONVERT,
        .body.index_convert = {.seed = random_u64(),
                               .steps = steps < STORE_CONVERT_MAX ? steps : STORE_CONVERT_MAX},
    };
    return true;
}

/* ---- Doing it ---- */

/* True if it is this chore's turn. It then rests, unless a command of it succeeds. */
static bool take_turn(struct chore *chore, const char *name)
{
    uint64_t now_ms = clock_monotonic_ms();
    if (chore->proposing || now_ms < chore->next_at_ms) {
        return false;
    }
    *chore = (struct chore){.name = name, .next_at_ms = now_ms + REST_MS};
    return true;
}

static void on_done(void *argument, struct status status, struct apply_outcome outcome)
{
    struct chore *chore = argument;
    chore->proposing = false;
    if (!failed(status) && outcome.refusal == REFUSAL_NONE) {
        chore->next_at_ms = 0; /* There may be more to do. */
        return;
    }
    log_event(LOG_LEVEL_NOTICE, "upkeep failed, will be tried again",
              log_text("chore", chore->name),
              log_text("error", failed(status) ? status.message
                                               : refusal_reason((enum refusal)outcome.refusal)));
}

static void on_converted(void *argument, struct status status, struct apply_outcome outcome)
{
    on_done(argument, status, outcome);
    if (!failed(status) && outcome.refusal == REFUSAL_NONE && outcome.value == 0) {
        log_event(LOG_LEVEL_INFO, "the search index has its present format",
                  log_u64("level", STORE_LEVEL));
    }
}

void upkeep_step(struct upkeep *upkeep, struct daemon *daemon)
{
    struct arena arena = {0};
    struct command command;
    if (!daemon_leads(daemon)) {
        return;
    }
    if (take_turn(&upkeep->trim, "trim") && surplus_of_audit(upkeep, daemon, &command)) {
        upkeep->trim.proposing = !failed(daemon_propose(daemon, &command, on_done, &upkeep->trim));
    }
    if (take_turn(&upkeep->purge, "purge") && store_purge_due(daemon->store, clock_now_ms())) {
        command =
            (struct command){.type = COMMAND_INDEX_PURGE, .body.index_purge = {PURGE_ENTRIES}};
        upkeep->purge.proposing =
            !failed(daemon_propose(daemon, &command, on_done, &upkeep->purge));
    }
    if (take_turn(&upkeep->level, "level") && higher_level(daemon, &arena, &command)) {
        upkeep->level.proposing =
            !failed(daemon_propose(daemon, &command, on_done, &upkeep->level));
    }
    if (store_takes(daemon->store, COMMAND_INDEX_CONVERT) &&
        take_turn(&upkeep->convert, "convert") && old_index(upkeep, daemon, &arena, &command)) {
        upkeep->convert.proposing =
            !failed(daemon_propose(daemon, &command, on_converted, &upkeep->convert));
    }
    arena_release(&arena);
}
