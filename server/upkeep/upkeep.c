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
#include "store/command.h"
#include "store/retention_view.h"

#define REST_MS 1000
#define CONVERT_STEPS 16 /* 4,096 records: a few ms of apply. */
#define RECORDS_OF_STEP 256
#define PURGE_ENTRIES 200000 /* A few ms of apply. */

/* ---- What is due ---- */

/* As each trimming adds a line, a tenth goes at a time. */
static struct status begin_trim(struct chore *chore, uint64_t now_ms)
{
    struct upkeep *upkeep = chore->owner;
    struct audit_extent extent;
    const uint64_t most = chore->daemon->config.audit_max;
    (void)now_ms;
    store_audit_extent(chore->daemon->store, &extent);
    upkeep->trimming_audit = extent.line_count > most ||
                             (upkeep->trimming_audit && extent.line_count > most - most / 10);
    const struct command command = {.type = COMMAND_AUDIT_TRIM,
                                    .body.audit_trim.sequence =
                                        extent.trimmed + extent.line_count - (most - most / 10)};
    return upkeep->trimming_audit ? chore_propose(chore, &command) : OK;
}

static struct status begin_purge(struct chore *chore, uint64_t now_ms)
{
    const struct command command = {.type = COMMAND_INDEX_PURGE,
                                    .body.index_purge = {PURGE_ENTRIES}};
    (void)now_ms;
    return store_purge_due(chore->daemon->store, clock_now_ms()) ? chore_propose(chore, &command)
                                                                 : OK;
}

/* The highest level that all members know; 0 without any. */
static uint64_t known_to_all(const union list_of_member *members)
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

static struct status begin_level(struct chore *chore, uint64_t now_ms)
{
    struct cluster_view cluster;
    union list_of_member members;
    (void)now_ms;
    if (failed(store_cluster(chore->daemon->store, &chore->arena, &cluster)) ||
        failed(store_members(chore->daemon->store, &chore->arena, &members))) {
        return OK;
    }
    const struct command command = {.type = COMMAND_LEVEL_RAISE,
                                    .body.level_raise.level = known_to_all(&members)};
    return command.body.level_raise.level > cluster.level ? chore_propose(chore, &command) : OK;
}

/* Records that arrive meanwhile have to be converted, too: without steps for them it might never end. */
static struct status begin_convert(struct chore *chore, uint64_t now_ms)
{
    struct upkeep *upkeep = chore->owner;
    struct store *store = chore->daemon->store;
    struct export_view view;
    (void)now_ms;
    if (!store_convert_due(store) || daemon_is_new(chore->daemon) ||
        failed(store_export(store, &chore->arena, &view))) {
        return OK;
    }
    uint64_t arrived = upkeep->converted_at == 0 ? 0 : view.last_sequence - upkeep->converted_at;
    uint64_t steps = CONVERT_STEPS + arrived / RECORDS_OF_STEP;
    upkeep->converted_at = view.last_sequence;
    const struct command command = {
        .type = COMMAND_INDEX_CONVERT,
        .body.index_convert = {.seed = random_u64(),
                               .steps = steps < STORE_CONVERT_MAX ? steps : STORE_CONVERT_MAX}};
    return chore_propose(chore, &command);
}

static struct status begin_rekey(struct chore *chore, uint64_t now_ms)
{
    struct upkeep *upkeep = chore->owner;
    struct command command = {.type = COMMAND_INDEX_REKEY};
    (void)now_ms;
    const struct status status = rekeyer_next(&upkeep->rekeyer, chore->daemon->store, &chore->arena,
                                              &command.body.index_rekey);
    if (status.code == STATUS_NOT_FOUND) {
        return OK;
    }
    return failed(status) ? status : chore_propose(chore, &command);
}

static struct status begin_compress(struct chore *chore, uint64_t now_ms)
{
    struct upkeep *upkeep = chore->owner;
    const struct daemon *daemon = chore->daemon;
    if (now_ms - daemon->started_at_ms < daemon->config.compress_after_s * 1000) {
        return OK;
    }
    const struct status status =
        compressor_choose(&upkeep->compressor, daemon->store, &chore->arena);
    if (status.code == STATUS_NOT_FOUND) {
        return OK;
    }
    if (failed(status)) {
        compressor_rewind(&upkeep->compressor);
        return status;
    }
    return chore_work(chore);
}

static struct status compress(struct chore *chore)
{
    struct upkeep *upkeep = chore->owner;
    return compressor_work(&upkeep->compressor, &chore->arena);
}

static struct status propose_blocks(struct chore *chore, struct status status)
{
    const struct upkeep *upkeep = chore->owner;
    const struct command command = {.type = COMMAND_RECORDS_COMPRESS,
                                    .body.records_compress = upkeep->compressor.command};
    return failed(status) ? status : chore_propose(chore, &command);
}

/* If the blocks were not proposed, their records are still plain, and the compressor has passed them. */
static void release_blocks(struct chore *chore)
{
    struct upkeep *upkeep = chore->owner;
    if (chore_is_idle(chore)) {
        compressor_rewind(&upkeep->compressor);
    }
}

/* ---- What follows ---- */

/* There may be more to do, so the chore does not rest. */
static struct status on_applied(struct chore *chore, struct status status,
                                struct apply_outcome outcome)
{
    (void)outcome;
    chore->next_at_ms = 0;
    return status;
}

/* The outcome's value is what is left to convert. */
static struct status on_converted(struct chore *chore, struct status status,
                                  struct apply_outcome outcome)
{
    if (!failed(status) && outcome.value == 0) {
        log_event(LOG_LEVEL_INFO, "the search index has its present format",
                  log_u64("level", STORE_LEVEL));
    }
    return on_applied(chore, status, outcome);
}

/* Records that got other keys have left their blocks. */
static struct status on_rekeyed(struct chore *chore, struct status status,
                                struct apply_outcome outcome)
{
    struct upkeep *upkeep = chore->owner;
    if (!failed(status)) {
        compressor_rewind(&upkeep->compressor);
        rekeyer_note(&upkeep->rekeyer, outcome.value == 1);
    }
    return status;
}

/* If no record was compressed, they were deleted meanwhile, and the next ones may be on their way out, too. */
static struct status on_compressed(struct chore *chore, struct status status,
                                   struct apply_outcome outcome)
{
    struct upkeep *upkeep = chore->owner;
    if (failed(status)) {
        compressor_rewind(&upkeep->compressor);
    } else if (outcome.value == 0) {
        chore->next_at_ms = clock_monotonic_ms() + REST_MS;
    }
    return status;
}

/* ---- The rows ---- */

#define ROW(name_, interval_ms_, begin_, on_answer_)                                               \
    {                                                                                              \
        .name = (name_), .needs_leader = true, .interval_ms = (interval_ms_), .retry_ms = REST_MS, \
        .begin = (begin_), .on_answer = (on_answer_)                                               \
    }

static const struct chore_row rows[UPKEEP_COUNT] = {
    [UPKEEP_TRIM] = ROW("trim", REST_MS, begin_trim, on_applied),
    [UPKEEP_PURGE] = ROW("purge", REST_MS, begin_purge, on_applied),
    [UPKEEP_LEVEL] = {.name = "level",
                      .needs_leader = true,
                      .passes_gate = true,
                      .interval_ms = REST_MS,
                      .retry_ms = REST_MS,
                      .begin = begin_level,
                      .on_answer = on_applied},
    [UPKEEP_CONVERT] = ROW("convert", REST_MS, begin_convert, on_converted),
    [UPKEEP_REKEY] = ROW("rekey", 0, begin_rekey, on_rekeyed),
    [UPKEEP_COMPRESS] = {.name = "compress",
                         .needs_leader = true,
                         .retry_ms = REST_MS,
                         .begin = begin_compress,
                         .work = compress,
                         .on_worked = propose_blocks,
                         .release = release_blocks,
                         .on_answer = on_compressed},
};

void upkeep_init(struct upkeep *upkeep, struct chore_runner *runner)
{
    *upkeep = (struct upkeep){0};
    for (size_t i = 0; i < UPKEEP_COUNT; i++) {
        chore_init(&upkeep->chores[i], &rows[i], upkeep, runner);
    }
}

void upkeep_compress(struct upkeep *upkeep, uint64_t now_ms, bool is_urgent)
{
    if (is_urgent || now_ms >= upkeep->compressor.gather_until_ms) {
        chore_step(&upkeep->chores[UPKEEP_COMPRESS], now_ms);
    }
}
