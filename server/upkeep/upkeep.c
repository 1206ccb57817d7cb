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

#define REST_MS 1000
#define CONVERT_STEPS 16 /* 4,096 records: a few ms of apply. */
#define RECORDS_OF_STEP 256
#define PURGE_ENTRIES 200000 /* A few ms of apply. */

/* What a chore is asked with, and where it puts its next command. */
struct turn {
    struct upkeep *upkeep;
    struct daemon *daemon;
    struct arena arena;
    struct command command;
};

static struct status due_if(bool is_due)
{
    return is_due ? OK : (struct status){.code = STATUS_NOT_FOUND};
}

/* ---- What is due ---- */

/* As each trimming adds a line, a tenth goes at a time. */
static struct status next_trim(struct turn *turn)
{
    struct upkeep *upkeep = turn->upkeep;
    struct audit_extent extent;
    uint64_t most = turn->daemon->config.audit_max;
    store_audit_extent(turn->daemon->store, &extent);
    upkeep->trimming_audit = extent.line_count > most ||
                             (upkeep->trimming_audit && extent.line_count > most - most / 10);
    turn->command.body.audit_trim.sequence =
        extent.trimmed + extent.line_count - (most - most / 10);
    return due_if(upkeep->trimming_audit);
}

static struct status next_purge(struct turn *turn)
{
    turn->command.body.index_purge = (struct index_purge){PURGE_ENTRIES};
    return due_if(store_purge_due(turn->daemon->store, clock_now_ms()));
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

static struct status next_level(struct turn *turn)
{
    struct cluster_view cluster;
    struct codec_list members;
    if (failed(store_cluster(turn->daemon->store, &turn->arena, &cluster)) ||
        failed(store_members(turn->daemon->store, &turn->arena, &members))) {
        return due_if(false);
    }
    turn->command.body.level_raise.level = known_to_all(&members);
    return due_if(turn->command.body.level_raise.level > cluster.level);
}

/* Records that arrive meanwhile have to be converted, too: without steps for them it might never end. */
static struct status next_convert(struct turn *turn)
{
    struct upkeep *upkeep = turn->upkeep;
    struct store *store = turn->daemon->store;
    struct export_view view;
    if (!store_convert_due(store) || failed(store_export(store, &turn->arena, &view))) {
        return due_if(false);
    }
    uint64_t arrived = upkeep->converted_at == 0 ? 0 : view.last_sequence - upkeep->converted_at;
    uint64_t steps = CONVERT_STEPS + arrived / RECORDS_OF_STEP;
    upkeep->converted_at = view.last_sequence;
    turn->command.body.index_convert = (struct index_convert){
        .seed = random_u64(), .steps = steps < STORE_CONVERT_MAX ? steps : STORE_CONVERT_MAX};
    return OK;
}

static struct status next_rekey(struct turn *turn)
{
    return rekeyer_next(&turn->upkeep->rekeyer, turn->daemon->store, &turn->arena,
                        &turn->command.body.index_rekey);
}

static struct status next_compress(struct turn *turn)
{
    const struct daemon *daemon = turn->daemon;
    if (clock_monotonic_ms() - daemon->started_at_ms < daemon->config.compress_after_s * 1000) {
        return due_if(false);
    }
    return compressor_next(&turn->upkeep->compressor, daemon->store, &turn->arena,
                           &turn->command.body.records_compress);
}

/* ---- What follows ---- */

static bool on_converted(struct upkeep *upkeep, uint64_t left_count)
{
    (void)upkeep;
    if (left_count == 0) {
        log_event(LOG_LEVEL_INFO, "the search index has its present format",
                  log_u64("level", STORE_LEVEL));
    }
    return true;
}

/* Records that got other keys have left their blocks. */
static bool on_rekeyed(struct upkeep *upkeep, uint64_t value)
{
    compressor_rewind(&upkeep->compressor);
    rekeyer_note(&upkeep->rekeyer, value == 1);
    return true;
}

/* With none, its records were deleted meanwhile, and the next ones may be on their way out, too. */
static bool on_compressed(struct upkeep *upkeep, uint64_t count)
{
    (void)upkeep;
    return count > 0;
}

/* ---- The runner ---- */

static const struct chore_row {
    const char *name;
    enum command_type type;
    /* Whether it is asked again with the next tick, if it had nothing to do. */
    bool is_eager;
    /* Fills in the command's body. STATUS_NOT_FOUND: nothing is due. */
    struct status (*next)(struct turn *turn);
    /* With the value of the outcome. False: it rests. May be NULL. */
    bool (*on_applied)(struct upkeep *upkeep, uint64_t value);
} rows[CHORE_COUNT] = {
    [CHORE_TRIM] = {"trim", COMMAND_AUDIT_TRIM, false, next_trim, NULL},
    [CHORE_PURGE] = {"purge", COMMAND_INDEX_PURGE, false, next_purge, NULL},
    [CHORE_LEVEL] = {"level", COMMAND_LEVEL_RAISE, false, next_level, NULL},
    [CHORE_CONVERT] = {"convert", COMMAND_INDEX_CONVERT, false, next_convert, on_converted},
    [CHORE_REKEY] = {"rekey", COMMAND_INDEX_REKEY, true, next_rekey, on_rekeyed},
    [CHORE_COMPRESS] = {"compress", COMMAND_RECORDS_COMPRESS, true, next_compress, on_compressed},
};

static const struct chore_row *row_of(const struct chore *chore)
{
    return &rows[chore - chore->upkeep->chores];
}

static void note_failure(struct chore *chore, const char *error)
{
    if (row_of(chore) == &rows[CHORE_COMPRESS]) {
        compressor_rewind(&chore->upkeep->compressor);
    }
    chore->next_at_ms = clock_monotonic_ms() + REST_MS;
    log_event(LOG_LEVEL_NOTICE, "upkeep failed, will be tried again",
              log_text("chore", row_of(chore)->name), log_text("error", error));
}

static void on_done(void *argument, struct status status, struct apply_outcome outcome)
{
    struct chore *chore = argument;
    const struct chore_row *row = row_of(chore);
    chore->is_proposing = false;
    if (failed(status) || outcome.refusal != REFUSAL_NONE) {
        note_failure(chore, failed(status) ? status.message
                                           : refusal_reason((enum refusal)outcome.refusal));
    } else if (row->on_applied != NULL && !row->on_applied(chore->upkeep, outcome.value)) {
        chore->next_at_ms = clock_monotonic_ms() + REST_MS;
    }
}

void upkeep_step_chore(struct upkeep *upkeep, struct daemon *daemon, enum chore_kind kind)
{
    const struct chore_row *row = &rows[kind];
    struct chore *chore = &upkeep->chores[kind];
    const uint64_t now_ms = clock_monotonic_ms();
    if (!daemon_leads(daemon) || chore->is_proposing || now_ms < chore->next_at_ms ||
        !store_takes(daemon->store, row->type)) {
        return;
    }
    struct turn turn = {.upkeep = upkeep, .daemon = daemon, .command.type = row->type};
    chore->upkeep = upkeep;
    struct status status = row->next(&turn);
    if (status.code == STATUS_NOT_FOUND) {
        chore->next_at_ms = row->is_eager ? 0 : now_ms + REST_MS;
    } else {
        status = failed(status) ? status : daemon_propose(daemon, &turn.command, on_done, chore);
        chore->is_proposing = !failed(status);
        if (failed(status)) {
            note_failure(chore, status.message);
        }
    }
    arena_release(&turn.arena);
}

void upkeep_step(struct upkeep *upkeep, struct daemon *daemon)
{
    for (unsigned i = 0; i < CHORE_COUNT; i++) {
        upkeep_step_chore(upkeep, daemon, (enum chore_kind)i);
    }
}

void upkeep_compress(struct upkeep *upkeep, struct daemon *daemon, bool is_urgent)
{
    if (is_urgent || clock_monotonic_ms() >= upkeep->compressor.gather_until_ms) {
        upkeep_step_chore(upkeep, daemon, CHORE_COMPRESS);
    }
}
