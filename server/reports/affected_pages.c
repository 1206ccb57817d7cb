/*
 * Finding a kept report by its question, and dropping it in time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "affected_pages.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"

void affected_pages_destroy(struct kept_report *report)
{
    if (report != NULL) {
        affected_tally_release(&report->tally);
        buffer_release(&report->question);
        arena_release(&report->arena);
        free(report);
    }
}

static void drop_expired(struct chore *chore, uint64_t now_ms)
{
    struct affected_pages *pages = chore->owner;
    for (size_t i = 0; i < AFFECTED_PAGES_KEPT_MAX; i++) {
        if (pages->kept[i] != NULL && pages->kept[i]->end_at_ms <= now_ms) {
            affected_pages_destroy(pages->kept[i]);
            pages->kept[i] = NULL;
        }
    }
}

void affected_pages_init(struct affected_pages *pages, struct chore_runner *runner)
{
    static const struct chore_row row = {.name = "pages of reports", .refresh = drop_expired};
    *pages = (struct affected_pages){0};
    chore_init(&pages->chore, &row, pages, runner);
}

void affected_pages_release(struct affected_pages *pages)
{
    for (size_t i = 0; i < AFFECTED_PAGES_KEPT_MAX; i++) {
        affected_pages_destroy(pages->kept[i]);
        pages->kept[i] = NULL;
    }
}

/* An answer with all lists has only some of them: never the copies, for example. */
static bool has_list(const struct kept_report *report, const struct rpc_affected_query *asked)
{
    if (report->list.size > 0 || asked->list.size == 0) {
        return slice_equal(report->list, asked->list);
    }
    bool found = false;
    for (size_t i = 0; i < report->answer.lists.count; i++) {
        found |= slice_equal(report->answer.lists.items[i].list, asked->list);
    }
    return found;
}

struct kept_report *affected_pages_take(struct affected_pages *pages,
                                        const struct rpc_affected_query *asked)
{
    struct kept_report *report = alloc_zeroed(1, sizeof *report);
    struct rpc_affected_query question = *asked;
    question.list = question.after = (struct slice){0};
    report->list = arena_copy(&report->arena, asked->list);
    /* Without a question, the report is not kept. */
    if (!failed(
            codec_encode(&rpc_affected_query_codec, CODEC_NAMES, &question, &report->question))) {
        report->end_at_ms = clock_monotonic_ms() + AFFECTED_PAGES_KEPT_MS;
    }
    drop_expired(&pages->chore, clock_monotonic_ms());
    for (size_t i = 0; i < AFFECTED_PAGES_KEPT_MAX; i++) {
        struct kept_report *kept = pages->kept[i];
        if (kept == NULL ||
            !slice_equal(buffer_slice(&kept->question), buffer_slice(&report->question))) {
            continue;
        }
        if (asked->after.size == 0) {
            /* No page may be older than the first. */
            pages->kept[i] = NULL;
            affected_pages_destroy(kept);
        } else if (has_list(kept, asked)) {
            pages->kept[i] = NULL;
            affected_pages_destroy(report);
            return kept;
        }
    }
    return report;
}

/* False if no list goes on, or memory runs out. */
static bool keep_answer(struct kept_report *report, const struct rpc_affected *page)
{
    struct rpc_affected_list *lists = arena_alloc(&report->arena, page->lists.count, sizeof *lists);
    bool goes_on = false;
    size_t size = 0;
    for (size_t i = 0; i < page->lists.count; i++) {
        lists[i].list = page->lists.items[i].list;
        goes_on |= page->lists.items[i].next.size > 0;
    }
    report->answer = *page;
    report->answer.lists.items = lists;
    report->has_answer =
        goes_on && !failed(codec_keep(&rpc_affected_codec, &report->answer, &report->arena, &size));
    return report->has_answer;
}

void affected_pages_keep(struct affected_pages *pages, struct kept_report *report,
                         const struct rpc_affected *page)
{
    if (!report->has_answer && !keep_answer(report, page)) {
        affected_pages_destroy(report);
        return;
    }
    struct kept_report **place = &pages->kept[0];
    for (size_t i = 1; *place != NULL && i < AFFECTED_PAGES_KEPT_MAX; i++) {
        if (pages->kept[i] == NULL || pages->kept[i]->end_at_ms < (*place)->end_at_ms) {
            place = &pages->kept[i];
        }
    }
    affected_pages_destroy(*place);
    *place = report;
}
