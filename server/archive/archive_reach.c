/*
 * Deciding whether a read asks the archive, and remembering why it could not.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_reach.h"

#include <uv.h>

#include "archiver.h"
#include "base/clock.h"
#include "node/daemon.h"

/* For one node to say who it is. Then a second one is tried. */
#define IDENTIFY_MS 2000U

/* After neither has answered, reads do not wait for them again for so long. */
#define SILENT_MS 10000U

/* Two rounds of the archiver. */
#define MARK_WAIT_MS 3000U
#define MARK_LOOK_MS 10U

static void read_completeness(struct store *store, uint64_t out[ARCHIVE_SCOPE_COUNT])
{
    uint64_t from_ms[RETENTION_CLASS_COUNT];
    store_complete_from(store, clock_now_ms(), from_ms);
    out[ARCHIVE_MAIL] = from_ms[RETENTION_MAIL];
    out[ARCHIVE_WEB] = from_ms[RETENTION_WEB] > from_ms[RETENTION_BLOCKED]
                           ? from_ms[RETENTION_WEB]
                           : from_ms[RETENTION_BLOCKED];
    out[ARCHIVE_ALL] = out[ARCHIVE_MAIL] > out[ARCHIVE_WEB] ? out[ARCHIVE_MAIL] : out[ARCHIVE_WEB];
}

void archive_reach_begin(struct archive_reach *reach, struct daemon *daemon, uint64_t end_at_ms)
{
    struct arena arena = {0};
    struct archive_view view;
    *reach = (struct archive_reach){0};
    if (!failed(store_archive(daemon->store, &arena, &view))) {
        reach->store = daemon->store;
        reach->shared = &daemon->archiver->shared;
        reach->shared->mark = view.mark;
        reach->end_at_ms = end_at_ms;
        reach->is_stalled = view.error.size > 0;
        read_completeness(daemon->store, reach->complete_from_ms);
    } else {
        read_completeness(daemon->store, reach->deleted_before_ms);
    }
    if (reach->complete_from_ms[ARCHIVE_ALL] > 0) {
        reach->status =
            archive_link_unseal(reach->shared, &view.place, &daemon->identity.keys, &reach->link);
    }
    arena_release(&arena);
}

void archive_reach_end(struct archive_reach *reach)
{
    uint64_t from_ms[ARCHIVE_SCOPE_COUNT];
    archive_link_destroy(reach->link);
    reach->link = NULL;
    if (reach->store == NULL || reach->until_ms == 0) {
        return;
    }
    read_completeness(reach->store, from_ms);
    const uint64_t complete_ms = from_ms[reach->scope];
    if (!failed(reach->status) && complete_ms > archive_reach_cut_ms(reach, reach->scope)) {
        reach->status = fail(STATUS_BUSY, "records were moved to the archive meanwhile; ask again");
    }
    if (failed(reach->status) && reach->since_ms < complete_ms) {
        reach->missing = (struct rpc_missing){
            .since_ms = reach->since_ms,
            .until_ms = reach->until_ms < complete_ms ? reach->until_ms : complete_ms - 1,
            .reason = slice_of(reach->status.message)};
    }
}

uint64_t archive_reach_cut_ms(const struct archive_reach *reach, enum archive_scope scope)
{
    return reach == NULL || failed(reach->status) || reach->complete_from_ms[scope] == 0
               ? 0
               : reach->complete_from_ms[scope] + ARCHIVE_START_SPREAD_MS;
}

void archive_reach_cover(struct archive_reach *reach, enum archive_scope scope, uint64_t since_ms,
                         uint64_t until_ms)
{
    if (reach == NULL) {
        return;
    }
    const uint64_t *before_ms = reach->deleted_before_ms;
    if (scope != ARCHIVE_WEB && since_ms < before_ms[ARCHIVE_MAIL]) {
        reach->deleted.mail_before_ms = before_ms[ARCHIVE_MAIL];
    }
    if (scope != ARCHIVE_MAIL && since_ms < before_ms[ARCHIVE_WEB]) {
        reach->deleted.web_before_ms = before_ms[ARCHIVE_WEB];
    }
    const bool is_first = reach->until_ms == 0;
    until_ms = until_ms == 0 ? UINT64_MAX : until_ms;
    reach->scope = is_first || reach->scope == scope ? scope : ARCHIVE_ALL;
    reach->since_ms = is_first || since_ms < reach->since_ms ? since_ms : reach->since_ms;
    reach->until_ms = until_ms > reach->until_ms ? until_ms : reach->until_ms;
}

bool archive_reach_note(struct archive_reach *reach, struct status status)
{
    if (failed(status) && !failed(reach->status)) {
        reach->status = status;
    }
    return !failed(status);
}

struct status archive_reach_check(const struct archive_reach *reach)
{
    return reach != NULL && reach->is_needed ? fail(STATUS_BUSY, "the archive is needed") : OK;
}

static uint64_t end_after(const struct archive_reach *reach, uint64_t span_ms)
{
    const uint64_t at_ms = clock_monotonic_ms() + span_ms;
    return at_ms < reach->end_at_ms ? at_ms : reach->end_at_ms;
}

static struct status identify(struct archive_reach *reach)
{
    char instance[STORE_ID_SIZE_MAX + 1];
    struct status status = fail(STATUS_TIMEOUT, "no answer in time");
    const uint64_t began_ms = clock_monotonic_ms();
    if (began_ms < reach->shared->silent_until_ms) {
        return status;
    }
    for (int i = 0; i < 2 && status.code == STATUS_TIMEOUT; i++) {
        archive_link_set_deadline(reach->link, end_after(reach, IDENTIFY_MS));
        status = archive_link_identify(reach->link, instance);
    }
    /* A caller who has allowed less time says nothing about the archive. */
    if (status.code == STATUS_TIMEOUT && clock_monotonic_ms() > began_ms + IDENTIFY_MS) {
        reach->shared->silent_until_ms = clock_monotonic_ms() + SILENT_MS;
    }
    archive_link_set_deadline(reach->link, reach->end_at_ms);
    return status;
}

/* The last stored record above the mark that fits; 0 if there is none. */
static struct status find_unarchived(const struct archive_reach *reach, struct record_query query,
                                     uint64_t *out)
{
    struct arena arena = {0};
    struct codec_list found = {0};
    struct status status;
    do {
        status = store_find(reach->store, &arena, &query, 1, &found, &query.before_sequence);
    } while (!failed(status) && found.count == 0 && query.before_sequence > reach->shared->mark);
    *out = failed(status) || found.count == 0 ? 0 : ((struct record_view *)found.items)->sequence;
    arena_release(&arena);
    return status;
}

static struct status await_mark(struct archive_reach *reach, const struct record_query *query)
{
    uint64_t sequence = 0;
    struct status status = find_unarchived(reach, *query, &sequence);
    const uint64_t end_at_ms = end_after(reach, reach->is_stalled ? 0 : MARK_WAIT_MS);
    while (!failed(status) && reach->shared->mark < sequence) {
        if (clock_monotonic_ms() >= end_at_ms || reach->shared->is_stopping) {
            return fail(STATUS_BUSY, "it has not received all records yet");
        }
        reach->shared->is_awaited = true;
        uv_sleep(MARK_LOOK_MS);
    }
    return status;
}

struct archive_link *archive_reach_link(struct archive_reach *reach,
                                        const struct record_query *query)
{
    if (failed(reach->status)) {
        return NULL;
    }
    if (!reach->may_wait) {
        reach->is_needed = true;
        return NULL;
    }
    reach->is_identified = reach->is_identified || archive_reach_note(reach, identify(reach));
    if (reach->is_identified && query != NULL) {
        (void)archive_reach_note(reach, await_mark(reach, query));
    }
    return failed(reach->status) ? NULL : reach->link;
}

struct status archive_reach_stories(struct archive_reach *reach, struct store *store,
                                    struct arena *arena, const struct story_query *query,
                                    struct codec_list *out)
{
    const enum archive_scope scope = query->kind == RECORD_WEB ? ARCHIVE_WEB : ARCHIVE_MAIL;
    const struct story_query newest = {
        .kind = query->kind, .serial = query->serial, .id = query->id, .below = UINT64_MAX};
    struct archive_named named = {.serial = query->serial, .id = query->id};
    struct archive_link *link =
        archive_reach_cut_ms(reach, scope) > 0 ? archive_reach_link(reach, NULL) : NULL;
    struct status status = archive_reach_check(reach);
    *out = (struct codec_list){0};
    if (!failed(status)) {
        status = store_story(store, arena, &newest, STORY_REVISIONS_MAX, &named.revisions);
    }
    if (!failed(status) && link != NULL) {
        struct archive_named *const list[] = {&named};
        (void)archive_reach_note(reach, archive_query_complete(link, list, 1, arena));
    }
    return failed(status) ? status : message_stories_group(&named.revisions, arena, out);
}
