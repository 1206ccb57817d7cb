/*
 * Finding a kept report by its question, and dropping it in time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "affected_pages.h"

#include <stdlib.h>
#include <string.h>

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
static bool has_list(const struct kept_report *report, struct slice list)
{
    return slice_equal(report->list, list) ||
           (report->list.size == 0 && affected_tally_has_list(&report->tally, list));
}

/* `kept` may be NULL. */
static bool has_question(const struct kept_report *kept, const struct kept_report *report)
{
    return kept != NULL && kept->codec == report->codec &&
           slice_equal(buffer_slice(&kept->question), buffer_slice(&report->question));
}

/* No page may be older than the first. */
static bool replaces(const struct kept_report *newer, const struct kept_report *older)
{
    return newer->number > older->number &&
           (newer->is_of_first_page || has_list(newer, older->list));
}

struct kept_report *affected_pages_take(struct affected_pages *pages, const struct codec *codec,
                                        const void *question, struct slice list, struct slice after)
{
    struct kept_report *report = alloc_zeroed(1, sizeof *report);
    report->codec = codec;
    report->list = arena_copy(&report->arena, list);
    report->is_of_first_page = after.size == 0;
    if (!failed(codec_encode(codec, CODEC_NAMES, question, &report->question))) {
        report->number = ++pages->last_number;
    }
    drop_expired(&pages->chore, clock_monotonic_ms());
    for (size_t i = 0; i < AFFECTED_PAGES_KEPT_MAX; i++) {
        struct kept_report *kept = pages->kept[i];
        if (!has_question(kept, report)) {
            continue;
        }
        if (report->is_of_first_page) {
            pages->kept[i] = NULL;
            affected_pages_destroy(kept);
        } else if (has_list(kept, list)) {
            pages->kept[i] = NULL;
            affected_pages_destroy(report);
            return kept;
        }
    }
    return report;
}

/* Drop what the report replaces. False if it is replaced itself. */
static bool drop_older(struct affected_pages *pages, const struct kept_report *report)
{
    bool is_newest = true;
    for (size_t i = 0; i < AFFECTED_PAGES_KEPT_MAX; i++) {
        struct kept_report *kept = pages->kept[i];
        if (has_question(kept, report) && replaces(report, kept)) {
            affected_pages_destroy(kept);
            pages->kept[i] = NULL;
        } else if (has_question(kept, report) && replaces(kept, report)) {
            is_newest = false;
        }
    }
    return is_newest;
}

void affected_pages_keep(struct affected_pages *pages, struct kept_report *report,
                         const struct codec *codec, const void *answer,
                         union list_of_rpc_affected_list lists)
{
    bool is_kept = report->answer != NULL;
    for (size_t i = 0; report->answer == NULL && i < lists.count; i++) {
        if (lists.items[i].next.size > 0) {
            size_t size = 0;
            report->answer =
                memcpy(arena_alloc(&report->arena, 1, codec->size), answer, codec->size);
            is_kept = !failed(codec_keep(codec, report->answer, &report->arena, &size));
            report->end_at_ms = clock_monotonic_ms() + AFFECTED_PAGES_KEPT_MS;
        }
    }
    if (!drop_older(pages, report) || !is_kept || report->number == 0) {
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
