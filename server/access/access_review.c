/*
 * Asking the members for their parts of the access log, and merging them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "access_review.h"

#include <stdlib.h>

#include "base/clock.h"
#include "catalogue/link.h"
#include "catalogue/requests.h"
#include "node/ask.h"
#include "node/ask_method.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/methods.h"
#include "search/reads.h"

#define LIMIT_DEFAULT 100U
/* Then a node stops reading, so that its page arrives within the default deadline. */
#define READ_MS 2000U
/* Entries that may follow a full page, because they share its last position: one for each member. */
#define TIES_MAX 50U

/* ---- Merging ---- */

static int newest_first(const void *left, const void *right)
{
    const struct rpc_access *a = left;
    const struct rpc_access *b = right;
    return a->position != b->position ? (a->position < b->position ? 1 : -1)
                                      : slice_compare(a->node, b->node);
}

static void append(struct codec_list *list, const struct codec_list *more, size_t size)
{
    if (more->count > 0) {
        memcpy((char *)list->items + list->count * size, more->items, more->count * size);
        list->count += more->count;
    }
}

static void cut_page(struct rpc_accesses *page, size_t limit)
{
    const struct rpc_access *entries = page->entries.items;
    size_t count = 0;
    size_t size = 0;
    for (; count < page->entries.count && entries[count].position >= page->next; count++) {
        const bool is_full =
            count >= limit || count >= RPC_LIST_MAX - TIES_MAX || size > ACCESS_PAGE_SIZE_MAX;
        if (is_full && entries[count].position != entries[count - 1].position) {
            page->next = entries[count - 1].position;
            break;
        }
        size += access_entry_size(&entries[count]);
    }
    page->entries.count = count;
}

void access_pages_merge(const struct rpc_accesses *pages, size_t count, size_t limit,
                        struct arena *arena, struct rpc_accesses *out)
{
    size_t entry_count = 0;
    size_t gap_count = 0;
    for (size_t i = 0; i < count; i++) {
        entry_count += pages[i].entries.count;
        gap_count += pages[i].gaps.count;
    }
    *out = (struct rpc_accesses){
        .entries.items = arena_alloc(arena, entry_count, sizeof(struct rpc_access)),
        .gaps.items = arena_alloc(arena, gap_count, sizeof(struct rpc_access_gap)),
    };
    for (size_t i = 0; i < count; i++) {
        append(&out->entries.any, &pages[i].entries.any, sizeof(struct rpc_access));
        append(&out->gaps.any, &pages[i].gaps.any, sizeof(struct rpc_access_gap));
        out->next = pages[i].next > out->next ? pages[i].next : out->next;
    }
    qsort(out->entries.items, entry_count, sizeof(struct rpc_access), newest_first);
    cut_page(out, limit);
}

/* ---- Asking ---- */

struct part {
    struct access_review *review;
    const struct member *member;
    struct rpc_accesses *page;
    struct rpc_access_gap gap;
    struct ask *ask;
};

/* Lives in its call's arena. */
struct access_review {
    struct access_read read; /* First. */
    struct call *call;
    struct access_review *next;
    uint64_t end_at_ms;
    /* One for each member, and a last page for this node. */
    struct part *parts;
    struct rpc_accesses *pages;
    size_t count;
    size_t waiting;
};

static void finish_one(struct access_review *review)
{
    struct call *call = review->call;
    struct rpc_accesses page;
    if (--review->waiting > 0) {
        return;
    }
    struct access_review **link = &call->daemon->access_log->reviews;
    while (*link != review) {
        link = &(*link)->next;
    }
    *link = review->next;
    access_pages_merge(review->pages, review->count + 1, (size_t)review->read.reading.query.limit,
                       &call->arena, &page);
    call_reply(call, &page);
    arena_release(&review->read.arena);
    call_release(call);
}

static void note_gap(struct part *part, const char *cause, struct status why)
{
    struct arena *arena = &part->review->call->arena;
    part->gap.cause = slice_of(cause);
    part->gap.detail = arena_copy(arena, slice_of(why.message));
    part->gap.detail_coded = coded_of_status(arena, &why);
    *part->page = (struct rpc_accesses){.gaps = {.items = &part->gap, .count = 1}};
}

static void on_read(struct access_read *read)
{
    struct access_review *review = (struct access_review *)read;
    review->pages[review->count] = read->page;
    if (failed(read->status)) {
        note_gap(&review->parts[review->count], "silent", read->status);
    }
    finish_one(review);
}

static void on_asked(void *context, struct status status, uint64_t error, struct slice result)
{
    struct part *part = context;
    struct arena *arena = &part->review->call->arena;
    part->ask = NULL;
    if (!failed(status)) {
        const struct slice kept = arena_try_copy(arena, result);
        status = kept.data == NULL
                     ? fail(STATUS_NO_MEMORY, "keep its answer")
                     : codec_decode(&rpc_accesses_codec, CODEC_NAMES, kept, arena, part->page);
    }
    (void)error;
    if (failed(status)) {
        note_gap(part, "silent", status);
    }
    finish_one(part->review);
}

static bool is_the_member(void *context, uint64_t node_id)
{
    const struct part *part = context;
    return node_id == part->member->node_id;
}

static void ask_member(struct part *part)
{
    struct access_review *review = part->review;
    struct daemon *daemon = review->call->daemon;
    const struct rpc_access_query *query = &review->read.reading.query;
    struct ask_question question = {
        .addresses = {.count = 1}, .believe = is_the_member, .done = on_asked, .context = part};
    if (part->member->node_id == daemon->identity.node_id) {
        return;
    }
    if (part->member->standing == STANDING_REMOVED) {
        part->gap.at_ms = part->member->since_ms;
        if (part->member->since_ms >= query->since_ms) {
            note_gap(part, "removed", OK);
        }
        return;
    }
    struct status status =
        daemon_rpc_address(daemon, part->member->node_id, question.addresses.texts[0]);
    status =
        failed(status) ? status : ask_method(daemon, RPC_PEER_ACCESS, query, &question, &part->ask);
    if (failed(status)) {
        note_gap(part, "silent", status);
    } else {
        review->waiting++;
    }
}

static bool is_action(struct slice action)
{
    for (const char *word = RPC_ACCESS_ACTIONS; *word != '\0'; word += strspn(word, " ")) {
        const size_t size = strcspn(word, " ");
        if (slice_equal(action, (struct slice){word, size})) {
            return true;
        }
        word += size;
    }
    return false;
}

static struct status make_parts(struct access_review *review, bool asks_others)
{
    struct call *call = review->call;
    union list_of_member list = {0};
    const struct status status =
        asks_others ? store_members(call->daemon->store, &call->arena, &list) : OK;
    if (failed(status)) {
        return status;
    }
    const struct member *members = list.items;
    review->count = list.count;
    review->parts = arena_alloc(&call->arena, list.count + 1, sizeof *review->parts);
    review->pages = arena_alloc(&call->arena, list.count + 1, sizeof *review->pages);
    for (size_t i = 0; i <= list.count; i++) {
        review->parts[i] = (struct part){
            .review = review,
            .member = i < list.count ? &members[i] : NULL,
            .page = &review->pages[i],
            .gap.node = i < list.count ? members[i].name : review->read.reading.node,
        };
    }
    return OK;
}

void access_review_begin(struct call *call, struct rpc_access_query query, bool asks_others)
{
    struct access_log *log = call->daemon->access_log;
    struct access_review *review = arena_alloc(&call->arena, 1, sizeof *review);
    query.limit = query.limit == 0 ? LIMIT_DEFAULT : query.limit;
    *review = (struct access_review){
        .read = {.reading = {.query = query,
                             .node = slice_of(call->daemon->config.name),
                             .end_at_ms = clock_monotonic_ms() + READ_MS},
                 .done = on_read},
        .call = call,
        .next = log->reviews,
        .end_at_ms = reads_end_at_ms(call),
        .waiting = 1,
    };
    struct status status =
        query.action.size > 0 && !is_action(query.action)
            ? fail_as(STATUS_INVALID, CODED_ACCESS_ACTION_INVALID(RPC_ACCESS_ACTIONS))
            : make_parts(review, asks_others);
    status = failed(status) ? status : access_log_read(log, &review->read);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    log->reviews = review;
    call_hold(call);
    for (size_t i = 0; i < review->count; i++) {
        ask_member(&review->parts[i]);
    }
}

static void give_up(struct access_review *review)
{
    review->waiting++; /* So that the review outlives this loop. */
    for (size_t i = 0; i < review->count; i++) {
        struct part *part = &review->parts[i];
        if (part->ask != NULL) {
            ask_cancel(part->ask);
            part->ask = NULL;
            note_gap(part, "silent", fail_as(STATUS_TIMEOUT, CODED_LINK_SILENT()));
            review->waiting--;
        }
    }
    finish_one(review);
}

void access_reviews_step(struct access_log *log, uint64_t now_ms)
{
    struct access_review *next = NULL;
    for (struct access_review *review = log->reviews; review != NULL; review = next) {
        next = review->next;
        if (now_ms >= review->end_at_ms) {
            give_up(review);
        }
    }
}
