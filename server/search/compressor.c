/*
 * Proposing records_compress. This runs on the loop, for some milliseconds a command.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "compressor.h"

#include "base/clock.h"
#include "base/log.h"
#include "node/daemon.h"

#define REST_MS 1000

/* A block that loses a record to anything but records_delete is stored plain again. */
#define REWIND_MS 600000

static void rest(struct compressor *compressor, const char *error)
{
    compressor->position = (struct compress_position){0};
    compressor->next_at_ms = clock_monotonic_ms() + REST_MS;
    log_event(LOG_LEVEL_NOTICE, "upkeep failed, will be tried again", log_text("chore", "compress"),
              log_text("error", error));
}

static void on_done(void *argument, struct status status, struct apply_outcome outcome)
{
    struct compressor *compressor = argument;
    compressor->is_proposing = false;
    if (failed(status) || outcome.refusal != REFUSAL_NONE) {
        rest(compressor,
             failed(status) ? status.message : refusal_reason((enum refusal)outcome.refusal));
    } else if (outcome.value == 0) {
        /* Its records were deleted meanwhile, and the next ones may be on their way out, too. */
        compressor->next_at_ms = clock_monotonic_ms() + REST_MS;
    }
}

void compressor_step(struct compressor *compressor, struct daemon *daemon)
{
    struct command command = {.type = COMMAND_RECORDS_COMPRESS};
    struct arena arena = {0};
    const uint64_t now_ms = clock_monotonic_ms();
    if (daemon->phase != DAEMON_RUNNING || !daemon_leads(daemon) || compressor->is_proposing ||
        now_ms < compressor->next_at_ms || !store_takes(daemon->store, command.type)) {
        return;
    }
    if (now_ms - daemon->started_at_ms < daemon->config.compress_after_s * 1000) {
        return;
    }
    if (now_ms >= compressor->rewind_at_ms) {
        compressor->position = (struct compress_position){0};
        compressor->rewind_at_ms = now_ms + REWIND_MS;
    }
    struct status status = store_compress_work(daemon->store, &arena, &compressor->position,
                                               &command.body.records_compress);
    if (!failed(status) && command.body.records_compress.blocks.count > 0) {
        status = daemon_propose(daemon, &command, on_done, compressor);
        compressor->is_proposing = !failed(status);
    }
    if (failed(status)) {
        rest(compressor, status.message);
    }
    arena_release(&arena);
}
