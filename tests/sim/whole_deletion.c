/*
 * With --deletes: somebody deletes one message after another, as a limit and an undo do, while a feed brings a late
 * line of the same message. What was deleted must not come back.
 *
 * Only a message's arrival tells its sender. A message is chosen when no feed can bring its arrival again, and it is
 * deleted once. So a record that has the sender afterwards was merged with a deleted one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "rekeyer.h"
#include "store/command.h"
#include "whole.h"

#define PAUSE_MS_MAX 1500U
#define DRAWS_MAX 20U

/* Records can be deleted only once the index has its present form. The leader's upkeep does this in musterd. */
static bool prepare_index(struct site *site, struct arena *arena)
{
    struct store *store = site->node->store;
    struct rekeyer rekeyer = {.has_begun = true};
    struct command command = {.type = COMMAND_INDEX_CONVERT,
                              .body.index_convert = {.seed = 1, .steps = STORE_CONVERT_MAX}};
    if (!store_convert_due(store)) {
        command = (struct command){.type = COMMAND_INDEX_REKEY};
        if (failed(rekeyer_next(&rekeyer, store, arena, &command.body.index_rekey))) {
            return true;
        }
    }
    (void)failed(site_propose(site, &command, NULL, NULL));
    return false;
}

/* 0 if none was found. */
static uint64_t choose_message(struct world *world)
{
    const struct whole *whole = world->whole;
    for (unsigned i = 0; i < DRAWS_MAX && whole->message_count > 0; i++) {
        const uint64_t mid = whole_draw(world, 1, (unsigned)whole->message_count);
        const struct whole_message *message = &whole->messages[mid - 1];
        if (message->is_in_parts && message->open_arrival_count == 0 && !message->is_deleted) {
            return mid;
        }
    }
    return 0;
}

static int compare_sequences(const void *one, const void *other)
{
    const uint64_t left = ((const struct deleted_record *)one)->sequence;
    const uint64_t right = ((const struct deleted_record *)other)->sequence;
    return (left > right) - (left < right);
}

static void propose_deletion(struct site *site, uint64_t mid, struct arena *arena)
{
    struct world *world = site->node->world;
    struct whole_message *message = &world->whole->messages[mid - 1];
    struct store *store = site->node->store;
    struct export_view export;
    if (failed(store_flush(store)) || failed(store_export(store, arena, &export))) {
        return;
    }
    const struct codec_list revisions = mail_revisions(world, store, mid, arena);
    struct deleted_record *records = arena_alloc(arena, revisions.count, sizeof *records);
    if (revisions.count == 0) {
        return;
    }
    for (size_t i = 0; i < revisions.count; i++) {
        records[i].sequence = ((const struct record_view *)revisions.items)[i].sequence;
    }
    qsort(records, revisions.count, sizeof *records, compare_sequences);
    message->first_sequence = records[0].sequence;
    const struct records_delete deletion = {.reason = DELETION_RECORDS_MAX,
                                            .records = {.items = records, .count = revisions.count},
                                            .message_count = 1,
                                            .oldest_ms = message->at_ms[PART_ARRIVAL],
                                            .newest_ms = message->at_ms[PART_ARRIVAL],
                                            .seen = export.last_sequence};
    struct command command = {.type = COMMAND_RECORDS_DELETE, .body.records_delete = deletion};
    if (whole_chance(world, 50)) {
        command = (struct command){.type = COMMAND_RECORDS_UNDO,
                                   .body.records_undo = {.deletion = deletion, .is_first = true}};
    }
    (void)failed(site_propose(site, &command, NULL, NULL));
}

static void delete_message(struct site *site, struct arena *arena)
{
    struct world *world = site->node->world;
    const uint64_t mid = choose_message(world);
    if (mid == 0) {
        return;
    }
    const bool is_feed_first = whole_chance(world, 30);
    if (is_feed_first) {
        feed_bring_again(world, mid);
    }
    propose_deletion(site, mid, arena);
    if (!is_feed_first) {
        feed_bring_again(world, mid);
    }
}

static void wake(void *context, uint64_t argument)
{
    struct world *world = context;
    struct site *site = whole_leader(world);
    struct arena arena = {0};
    (void)argument;
    if (world->whole->healed) {
        return;
    }
    if (site != NULL && prepare_index(site, &arena)) {
        delete_message(site, &arena);
    }
    arena_release(&arena);
    whole_later(world, NULL, whole_draw(world, 1, PAUSE_MS_MAX), wake, world, 0);
}

void deletion_start(struct world *world)
{
    wake(world, 0);
}

void deletion_note_applied(struct world *world, const struct command *command)
{
    struct whole *whole = world->whole;
    if (command->type != COMMAND_RECORDS_DELETE && command->type != COMMAND_RECORDS_UNDO) {
        return;
    }
    const struct records_delete *deletion = command->type == COMMAND_RECORDS_UNDO
                                                ? &command->body.records_undo.deletion
                                                : &command->body.records_delete;
    const struct deleted_record *first = deletion->records.items;
    for (uint64_t i = 0; i < whole->message_count; i++) {
        whole->messages[i].is_deleted |= whole->messages[i].first_sequence == first->sequence;
    }
    whole->counts[WHOLE_DELETED]++;
}
