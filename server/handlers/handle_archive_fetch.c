/*
 * Handler of archive.fetch: a page of the archive's records, in the form that records.submit takes. After a restore,
 * the archive may have the only copy of what came after the snapshot.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

#include "archive/archive_query.h"
#include "archive/archiver.h"
#include "catalogue/requests.h"
#include "catalogue/site.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/schema/archive.h"
#include "search/reads.h"
#include "store/archive.h"

#define PAGE_COUNT 200U

/* Of the stored bodies. With the names of their fields they still fit into a message. */
#define PAGE_SIZE_MAX ((size_t)96 << 10U)

struct fetch {
    /* First. */
    struct read_job job;
    struct rpc_archive_fetch asked;
    uint64_t complete_from_ms[ARCHIVE_SCOPE_COUNT];
    /* Monotonic. */
    uint64_t end_at_ms;
    struct archive_link *link;
    struct rpc_archive_fetched page;
};

static void release_fetch(struct read_job *job)
{
    archive_link_destroy(((struct fetch *)job)->link);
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
    struct codec_list *records = &fetch->page.records.any;
    struct status status = OK;
    for (size_t i = 0; i < hit->revisions.count && !failed(status); i++) {
        status = records->count == RPC_RECORDS_MAX
                     ? fail(STATUS_IO, "a document has too many revisions")
                     : codec_decode(&message_record_codec, CODEC_SHORT, revisions[i].body,
                                    fetch->job.arena,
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
        arena_alloc(fetch->job.arena, RPC_RECORDS_MAX, sizeof(struct message_record));
    struct status status = OK;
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

static json_t *ended_since(uint64_t since_ms)
{
    return json_pack("{s:{s:{s:I,s:s}}}", "range", "event.end", "gte", (json_int_t)since_ms,
                     "format", "epoch_millis");
}

/* A late verdict changes older messages without moving their end. Its alert must name their recipients, too. */
static struct status add_convicted(struct fetch *fetch, json_t **clauses)
{
    struct codec_list found = {0};
    json_t *verdicts = json_pack("{s:{s:[o,o],s:{s:{s:[s,s]}}}}", "bool", "filter",
                                 ended_since(fetch->asked.since_ms),
                                 archive_query_term("event.category", slice_of("malware")),
                                 "must_not", "terms", "event.category", "email", "web");
    struct status status = archive_query_find(fetch->link, verdicts, (struct record_position){0},
                                              FILE_QUESTION_MAX, fetch->job.arena, &found);
    for (size_t i = 0; i < found.count && !failed(status); i++) {
        struct message_story story;
        status = archive_hit_story((const struct archive_hit *)found.items + i, fetch->job.arena,
                                   &story);
        if (!failed(status) && story.whole.attachments.count > 0) {
            const struct message_attachment *file = story.whole.attachments.items;
            *clauses =
                archive_query_add(*clauses, archive_query_key(RECORD_KEY_SHA256, file->sha256));
        }
    }
    return status;
}

static struct status read_page(struct read_job *job)
{
    struct fetch *fetch = (struct fetch *)job;
    const struct record_position after = {.time_ms = fetch->asked.before_time_ms,
                                          .sequence = fetch->asked.before_sequence};
    struct codec_list found = {0};
    struct status status = archive_link_reach(fetch->link, fetch->end_at_ms);
    if (failed(status)) {
        return status;
    }
    json_t *wanted = json_pack("[o,o]", ended_since(fetch->asked.since_ms),
                               archive_gap_scope(fetch->complete_from_ms));
    json_t *clauses = json_pack("[o]", archive_query_all(wanted));
    status = add_convicted(fetch, &clauses);
    if (failed(status)) {
        json_decref(clauses);
        return status;
    }
    status = archive_query_find(fetch->link, archive_query_any(clauses), after, PAGE_COUNT,
                                job->arena, &found);
    return failed(status) ? status : fill_page(fetch, &found);
}

static struct status on_read(struct read_job *job)
{
    if (failed(job->status)) {
        return fail_as(STATUS_REFUSED, CODED_ARCHIVE_FETCH_FAILED(&job->status));
    }
    return call_reply(job->call, &((struct fetch *)job)->page);
}

struct status handle_archive_fetch(struct call *call, const struct rpc_archive_fetch *in)
{
    static const struct read_kind kind = {.run = read_page,
                                          .done = on_read,
                                          .release = release_fetch,
                                          .asks_archive = true,
                                          .is_always_done = true};
    struct daemon *daemon = call->daemon;
    struct archive_view view;
    struct fetch *fetch = reads_create(call, &kind, sizeof *fetch);
    struct status status = store_archive(daemon->store, fetch->job.arena, &view);
    if (!failed(status)) {
        status = archive_link_unseal(&daemon->archiver->shared, &view.place, &daemon->identity.keys,
                                     &fetch->link);
    }
    if (status.code == STATUS_NOT_FOUND) {
        status = fail_as(STATUS_REFUSED, CODED_ARCHIVE_NOT_ENABLED());
    }
    if (!failed(status) && in->skips_deleted) {
        archive_complete_from(daemon->store, view.adopted_before_ms, fetch->complete_from_ms);
    }
    fetch->asked = *in;
    fetch->end_at_ms = reads_end_at_ms(call);
    return reads_begin(&fetch->job, status);
}
