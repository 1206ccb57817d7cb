/*
 * Handler of archive.fetch: a page of the archive's records, in the form that records.submit takes. After a restore,
 * the archive may have the only copy of what came after the snapshot.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "archive/archive_query.h"
#include "archive/archiver.h"
#include "base/alloc.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/archiving.h"
#include "search/reads.h"
#include "store/archive.h"

#define PAGE_COUNT 200U

/* Of the stored bodies. With the names of their fields they still fit into a message. */
#define PAGE_SIZE_MAX ((size_t)96 << 10U)

struct fetch {
    /* First. */
    struct read_job job;
    struct rpc_archive_fetch asked;
    /* Monotonic. */
    uint64_t end_at_ms;
    struct archive_link *link;
    struct arena arena;
    struct rpc_archive_fetched page;
};

static void destroy_fetch(struct fetch *fetch)
{
    if (fetch != NULL) {
        archive_link_destroy(fetch->link);
        arena_release(&fetch->arena);
        free(fetch);
    }
}

static size_t size_of(const struct archive_hit *hit)
{
    size_t size = 0;
    for (size_t i = 0; i < hit->revisions.count; i++) {
        size += ((const struct record_view *)hit->revisions.items)[i].body.size;
    }
    return size;
}

static struct status add_revisions(struct fetch *fetch, const struct archive_hit *hit)
{
    const struct record_view *revisions = hit->revisions.items;
    struct codec_list *records = &fetch->page.records;
    struct status status = OK;
    for (size_t i = 0; i < hit->revisions.count && !failed(status); i++) {
        status =
            records->count == RPC_RECORDS_MAX
                ? fail(STATUS_IO, "a document has too many revisions")
                : codec_decode(&message_record_codec, CODEC_SHORT, revisions[i].body, &fetch->arena,
                               (struct message_record *)records->items + records->count++);
    }
    /* Damage in the archive is none of this node. */
    return status.code == STATUS_CORRUPT ? fail(STATUS_IO, "a document does not parse") : status;
}

/* Whole messages, and at least one. */
static struct status fill_page(struct fetch *fetch, const struct codec_list *found)
{
    const struct archive_hit *hits = found->items;
    struct rpc_archive_fetched *page = &fetch->page;
    size_t size = 0;
    page->records.items =
        arena_try_alloc(&fetch->arena, RPC_RECORDS_MAX, sizeof(struct message_record));
    struct status status =
        page->records.items == NULL ? fail(STATUS_NO_MEMORY, "read the archive") : OK;
    for (size_t i = 0; i < found->count && !failed(status); i++) {
        size += size_of(&hits[i]);
        if (i > 0 && (size > PAGE_SIZE_MAX ||
                      page->records.count + hits[i].revisions.count > RPC_RECORDS_MAX)) {
            break;
        }
        status = add_revisions(fetch, &hits[i]);
        page->next_time_ms = hits[i].position.time_ms;
        page->next_sequence = hits[i].position.sequence;
    }
    return status;
}

static void read_page(struct read_job *job)
{
    struct fetch *fetch = (struct fetch *)job;
    const struct record_position after = {.time_ms = fetch->asked.before_time_ms,
                                          .sequence = fetch->asked.before_sequence};
    struct codec_list found = {0};
    job->status = archive_link_reach(fetch->link, fetch->end_at_ms);
    if (!failed(job->status)) {
        json_t *query = json_pack("{s:{s:{s:I,s:s}}}", "range", "event.end", "gte",
                                  (json_int_t)fetch->asked.since_ms, "format", "epoch_millis");
        job->status =
            archive_query_find(fetch->link, query, after, PAGE_COUNT, &fetch->arena, &found);
    }
    if (!failed(job->status)) {
        job->status = fill_page(fetch, &found);
    }
}

static void on_read(struct read_job *job)
{
    struct fetch *fetch = (struct fetch *)job;
    if (job->call->answered) {
        /* Its deadline passed meanwhile. */
    } else if (failed(job->status)) {
        call_fail(job->call, fail(STATUS_REFUSED, "the archive: %.200s", job->status.message));
    } else {
        call_reply(job->call, &fetch->page);
    }
    destroy_fetch(fetch);
}

void handle_archive_fetch(struct call *call)
{
    struct daemon *daemon = call->daemon;
    struct rpc_archive_fetch params;
    struct archive_view view;
    if (!call_params(call, &params)) {
        return;
    }
    struct fetch *fetch = alloc_try_zeroed(1, sizeof *fetch);
    struct status status = fetch == NULL ? fail(STATUS_NO_MEMORY, "read the archive")
                                         : store_archive(daemon->store, &fetch->arena, &view);
    if (!failed(status)) {
        status = archive_link_unseal(&daemon->archiver->shared, &view.place, &daemon->identity.keys,
                                     &fetch->link);
    }
    if (failed(status)) {
        destroy_fetch(fetch);
        call_fail(call, status.code == STATUS_NOT_FOUND
                            ? fail(STATUS_REFUSED, "no archive is enabled")
                            : status);
        return;
    }
    fetch->asked = params;
    fetch->end_at_ms = reads_end_at_ms(call);
    fetch->job =
        (struct read_job){.call = call, .run = read_page, .done = on_read, .reach.may_wait = true};
    reads_begin(&fetch->job);
}
