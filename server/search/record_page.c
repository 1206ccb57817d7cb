/*
 * Pages of messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_page.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/skim.h"
#include "node/daemon.h"
#include "protocol/record_result.h"
#include "protocol/sighting.h"

/* What stands in an answer beside the rows. */
#define PAGE_SIZE_MAX RPC_FORWARD_SIZE_MAX
#define PAGE_VALUES_MAX (RPC_VALUES_MAX - 100)

/* ---- Rows ---- */

static const char *fate_name(const struct message_story *story)
{
    switch (story->newest.fate) {
    case RECORD_PENDING: return "pending";
    case RECORD_DELIVERED: return "delivered";
    case RECORD_DEAD: return "dead";
    case RECORD_DISCARDED: return "discarded";
    case RECORD_ARCHIVED: return "archived";
    case RECORD_SCREENED: return record_is_threat(&story->whole) ? "delivered" : "not_selected";
    }
    return "pending";
}

/* False if an answer with this row, too, would be too large for a message. */
static bool has_room(struct record_page *page)
{
    static const struct skim_limits limits = {
        .size_max = PAGE_SIZE_MAX, .depth_max = RPC_DEPTH_MAX, .values_max = PAGE_VALUES_MAX};
    struct skim skim = {0};
    size_t size = 0;
    if (page->view.records.count == page->limit ||
        skim_continue(&skim, buffer_slice(&page->scratch), &limits, &size) != SKIM_COMPLETE ||
        page->size + size > PAGE_SIZE_MAX || page->value_count + skim.steps > PAGE_VALUES_MAX) {
        return false;
    }
    page->size += size;
    page->value_count += skim.steps;
    return true;
}

struct status record_page_add(struct record_page *page, const struct message_story *story)
{
    char external_id[SIGHTING_ID_SIZE];
    struct rpc_records *view = &page->view;
    struct rpc_record *rows = view->records.items;
    const struct record_view *newest = &story->newest;
    const struct sighting_key key = {
        .cluster_id = page->cluster_id,
        .kind = newest->kind,
        .serial = newest->serial,
        .id = newest->id,
        .revision = newest->revision,
    };
    sighting_external_id(&key, external_id);
    struct rpc_record row = {
        .sequence = story->place,
        .fate = slice_of(fate_name(story)),
        .external_id = slice_of(external_id),
        .stored_at_ms = newest->stored_at_ms,
        .record = story->whole,
        .class = slice_of(record_class(&story->whole)),
        .history = page->tells_history ? story->history : (struct codec_list){0},
    };
    if (!record_results(&story->whole, &page->arena, &row.results) ||
        !record_findings(&story->whole, &page->arena, &row.findings) ||
        !record_add_caption(&row.record, &page->arena)) {
        return fail(STATUS_NO_MEMORY, "list records");
    }
    buffer_clear(&page->scratch);
    struct status status = codec_encode(&rpc_record_codec, CODEC_NAMES, &row, &page->scratch);
    if (failed(status)) {
        return status;
    }
    if (!has_room(page)) {
        view->more = true;
        view->next = view->records.count > 0 ? rows[view->records.count - 1].sequence : 0;
        return OK;
    }
    struct slice kept = arena_copy(&page->arena, buffer_slice(&page->scratch));
    if (kept.data == NULL) {
        return fail(STATUS_NO_MEMORY, "list records");
    }
    return codec_decode(&rpc_record_codec, CODEC_NAMES, kept, &page->arena,
                        &rows[view->records.count++]);
}

/* ---- The worker thread, and back ---- */

static void destroy(struct record_page *page)
{
    arena_release(&page->arena);
    buffer_release(&page->scratch);
    free(page);
}

static void run(struct read_job *job)
{
    struct record_page *page = (struct record_page *)job;
    page->view = (struct rpc_records){.records.items = page->view.records.items};
    page->size = page->value_count = 0;
    job->status = page->read(page);
}

static void on_read(struct read_job *job)
{
    struct record_page *page = (struct record_page *)job;
    struct call *call = job->call;
    if (!call->answered && failed(job->status)) {
        call_fail(call, job->status);
    } else if (!call->answered) {
        page->view.freshness = reads_freshness(job);
        call_reply(call, &page->view);
    }
    destroy(page);
}

void *record_page_create(struct call *call, size_t size, size_t limit)
{
    struct record_page *page = alloc_zeroed(1, size);
    if (page == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "search records"));
        return NULL;
    }
    page->job = (struct read_job){.call = call, .run = run, .may_reach = true, .done = on_read};
    page->store = call->daemon->store;
    page->limit = limit;
    return page;
}

static struct status make_room(struct record_page *page)
{
    const struct daemon *daemon = page->job.call->daemon;
    page->cluster_id = arena_copy(&page->arena, slice_of(daemon->identity.cluster_id));
    page->view.records.items = arena_alloc(&page->arena, page->limit, sizeof(struct rpc_record));
    return page->cluster_id.data == NULL || page->view.records.items == NULL
               ? fail(STATUS_NO_MEMORY, "search records")
               : OK;
}

void record_page_begin(struct record_page *page, struct status status, record_page_read read)
{
    struct call *call = page->job.call;
    page->read = read;
    if (!failed(status)) {
        status = make_room(page);
    }
    if (failed(status)) {
        destroy(page);
        call_fail(call, status);
        return;
    }
    reads_begin(&page->job);
}
