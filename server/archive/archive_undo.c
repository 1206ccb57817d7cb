/*
 * Which documents belong to an undone import alone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_undo.h"

#include <sys/param.h>

#include "archive_claim.h"
#include "archive_template.h"

/* Messages that are looked up at a time. */
#define STEP_COUNT 250U

/* The time of storing tells a record from an earlier copy of it. Its sequence changes when a dead letter is retried. */
static bool is_undone(const struct codec_list *message, const struct record_view *archived)
{
    const struct record_view *revisions = message->items;
    for (size_t i = 0; i < message->count; i++) {
        if (revisions[i].revision == archived->revision &&
            revisions[i].stored_at_ms == archived->stored_at_ms) {
            return true;
        }
    }
    return false;
}

/* Whether the place at this time is, or was, that of a document that stays. */
static bool is_shared(const struct codec_list *message, const struct archive_named *archived,
                      uint64_t time_ms)
{
    const struct archive_hit *hits = archived->hits.items;
    bool was_shared = false;
    for (size_t i = 0; i < archived->hits.count; i++) {
        const struct record_view *revisions = hits[i].revisions.items;
        bool stays = false;
        bool has_time = false;
        for (size_t at = 0; at < hits[i].revisions.count; at++) {
            stays = stays || !is_undone(message, &revisions[at]);
            has_time = has_time || revisions[at].observed_at_ms == time_ms;
        }
        if (hits[i].position.time_ms == time_ms) {
            return stays;
        }
        was_shared = was_shared || (stays && has_time);
    }
    return was_shared;
}

static bool is_first_at_its_time(const struct codec_list *message, const struct record_view *record)
{
    const struct record_view *revisions = message->items;
    for (size_t i = 0; i < message->count; i++) {
        if (revisions[i].observed_at_ms == record->observed_at_ms &&
            revisions[i].sequence < record->sequence) {
            return false;
        }
    }
    return true;
}

/* Each start of a part has a document. All but the earliest are empty, but the ledger counts them. */
static void add_message(struct archive_bulk *bulk, uint64_t version,
                        const struct codec_list *message, const struct archive_named *archived)
{
    const struct record_view *revisions = message->items;
    for (size_t i = 0; i < message->count; i++) {
        if (is_first_at_its_time(message, &revisions[i]) &&
            !is_shared(message, archived, revisions[i].observed_at_ms)) {
            archive_bulk_withdraw(bulk, (struct archive_action){1, version}, &revisions[i]);
        }
    }
}

static struct status add_messages(struct archive_bulk *bulk, const struct archive_proof *proof,
                                  const struct codec_list *messages, size_t count)
{
    /* Not below that of any document, and below that of the next import. */
    const uint64_t version = proof->version_base << ARCHIVE_SEQUENCE_BITS | proof->last_sequence;
    struct arena arena = {0};
    struct archive_named archived[STEP_COUNT];
    struct archive_named *asked[STEP_COUNT] = {0};
    for (size_t i = 0; i < count; i++) {
        const struct record_view *first = messages[i].items;
        archived[i] = (struct archive_named){.serial = first->serial, .id = first->id};
        asked[i] = &archived[i];
    }
    const struct status status = archive_query_complete(proof->link, asked, count, &arena);
    for (size_t i = 0; i < count && !failed(status); i++) {
        add_message(bulk, version, &messages[i], &archived[i]);
    }
    arena_release(&arena);
    return status;
}

struct status archive_undo(const struct archive_proof *proof, struct codec_list messages,
                           uint64_t end_at_ms)
{
    struct archive_bulk bulk = {.prefix = archive_link_prefix(proof->link), .overwrites = true};
    uint64_t through = UINT64_MAX;
    struct status status = archive_link_reach(proof->link, end_at_ms);
    status = failed(status) ? status : archive_claim_renew(proof->link, proof->claim);
    status = failed(status) ? status : archive_template_install(proof->link);
    for (size_t i = 0; i < messages.count && !failed(status); i += STEP_COUNT) {
        status = add_messages(&bulk, proof, (const struct codec_list *)messages.items + i,
                              MIN(messages.count - i, STEP_COUNT));
    }
    status = failed(status) ? status : archive_bulk_send(&bulk, proof->link, &through);
    archive_bulk_release(&bulk);
    return status;
}
