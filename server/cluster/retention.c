/*
 * Retention: the next command that keeps the records within their limits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "retention.h"

/* Records that one command deletes: a few ms of apply. */
#define TRIM_BATCH 2000U

static uint64_t excess(uint64_t count, uint64_t limit)
{
    uint64_t over = count > limit ? count - limit : 0;
    return over < TRIM_BATCH ? over : TRIM_BATCH;
}

enum retention_outlook retention_outlook(struct store *store, const struct export_view *view)
{
    struct store_size size;
    store_size(store, &size);
    /* If something else fills the store, deleting records would not help. */
    if (size.used_by_records <= size.used / 2 || !store_takes(store, COMMAND_PENDING_TRIM)) {
        return RETENTION_DELETES_NOTHING;
    }
    if (!view->enabled || view->trimmed < view->mark) {
        return RETENTION_DELETES_OLDEST;
    }
    return view->outbox_max == OUTBOX_UNLIMITED ? RETENTION_DELETES_UNEXPORTED
                                                : RETENTION_DELETES_NOTHING;
}

static bool is_full(struct store *store)
{
    struct store_size size;
    store_size(store, &size);
    return size.used > size.max / 100 * RETENTION_FULL_PERCENT;
}

/* Where pending records must be kept, a full store closes the queue as outbox_max does. Otherwise
 * the nodes would be suspended, and could not export even when the cloud is back. */
static uint64_t wanted_limit(struct store *store, const struct config *config,
                             const struct export_view *view)
{
    if (config->outbox_max == 0) {
        return OUTBOX_UNLIMITED;
    }
    bool closes = view->enabled && view->trimmed == view->mark && view->pending > 0 &&
                  view->pending < config->outbox_max && is_full(store);
    return closes ? view->pending : config->outbox_max;
}

/* The newest batch always stays. */
static uint64_t excess_of_size(struct store *store, const struct export_view *view)
{
    bool deletes = is_full(store) && retention_outlook(store, view) != RETENTION_DELETES_NOTHING;
    return deletes ? excess(view->last_sequence - view->trimmed, TRIM_BATCH) : 0;
}

/* How many of the oldest records go although they are pending. */
static uint64_t pending_to_delete(const struct config *config, const struct export_view *view,
                                  uint64_t too_many, uint64_t too_large)
{
    if (view->enabled) {
        return too_large;
    }
    uint64_t beyond_outbox = excess(view->pending, config->outbox_max);
    uint64_t count = too_many < beyond_outbox ? too_many : beyond_outbox;
    return count > too_large ? count : too_large;
}

bool retention_next(struct store *store, const struct config *config, struct arena *arena,
                    struct command *command)
{
    struct export_view view;
    if (failed(store_export(store, arena, &view))) {
        return false;
    }
    uint64_t limit = wanted_limit(store, config, &view);
    if (view.outbox_limit != limit && store_takes(store, COMMAND_OUTBOX_LIMIT)) {
        *command = (struct command){.type = COMMAND_OUTBOX_LIMIT, .body.outbox_limit = {limit}};
        return true;
    }
    uint64_t too_many = excess(view.retained, config->records_max);
    uint64_t too_large = excess_of_size(store, &view);
    if (view.trimmed < view.mark) {
        uint64_t count = too_many > too_large ? too_many : too_large;
        *command = (struct command){.type = COMMAND_RECORDS_TRIM,
                                    .body.records_trim.sequence = view.trimmed + 1 + count};
        return count > 0;
    }
    uint64_t count = pending_to_delete(config, &view, too_many, too_large);
    *command = (struct command){
        .type = COMMAND_PENDING_TRIM,
        .body.pending_trim = {.sequence = view.trimmed + 1 + count, .for_space = too_large > 0},
    };
    return count > 0 && store_takes(store, COMMAND_PENDING_TRIM);
}
