/*
 * Which refused periods and gaps in logs bear on a question: those of its kind, period and appliances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_refused.h"

#include <sys/param.h>

#include "base/clock.h"
#include "catalogue/gaps.h"
#include "catalogue/imports.h"
#include "catalogue/search_notes.h"
#include "protocol/note_list.h"
#include "search/search_archive.h"
#include "store/appliance.h"
#include "store/entry.h"
#include "store/gaps.h"

static bool rules_out(const struct search_term *term, struct slice serial)
{
    bool is_named = false;
    bool has_other_key = false;
    for (size_t i = 0; i < term->count; i++) {
        if (term->choices[i].kind != RECORD_KEY_SERIAL) {
            has_other_key = true;
        } else if (entry_serials_equal(term->choices[i].text, serial)) {
            is_named = true;
        }
    }
    return term->excludes ? is_named : !is_named && !has_other_key;
}

static bool bears_on(const struct refused_period *refused, const struct search_plan *plan)
{
    if (refused->newest_ms < plan->period.from_ms ||
        (plan->period.until_ms != 0 && refused->oldest_ms >= plan->period.until_ms)) {
        return false;
    }
    if (refused->serial.size == 0) {
        return true;
    }
    for (size_t i = 0; i < plan->terms.count; i++) {
        if (rules_out(&plan->terms.items[i], refused->serial)) {
            return false;
        }
    }
    return plan->serial.size == 0 || slice_equal(plan->serial, refused->serial);
}

struct status search_refused_sum(struct store *store, const struct search_plan *plan,
                                 const struct archive_reach *reach, enum archive_scope kind,
                                 struct refused_period *out)
{
    /* What would be deleted by now has the note on deletions. */
    const uint64_t kept_from_ms = reach != NULL ? reach->deleted_before_ms[kind] : 0;
    struct arena arena = {0};
    struct codec_list list = {0};
    const struct status status = store_refused_flushed(store, &arena, kind == ARCHIVE_WEB, &list);
    const struct refused_period *periods = list.items;
    *out = (struct refused_period){.oldest_ms = UINT64_MAX};
    for (size_t i = 0; i < list.count; i++) {
        if (periods[i].newest_ms >= kept_from_ms && bears_on(&periods[i], plan)) {
            out->count += periods[i].count;
            out->oldest_ms = MIN(out->oldest_ms, periods[i].oldest_ms);
            out->newest_ms = MAX(out->newest_ms, periods[i].newest_ms);
        }
    }
    arena_release(&arena);
    return status;
}

static void note_kind(struct report *report, const struct search_answer *answer,
                      enum archive_scope kind)
{
    struct refused_period sum;
    report->status = search_refused_sum(report->store, answer->plan, answer->reach, kind, &sum);
    if (sum.count > 0) {
        note_list_add(&answer->freshness->notes, answer->arena,
                      kind == ARCHIVE_WEB
                          ? CODED_WEB_REFUSED(sum.count, sum.oldest_ms, sum.newest_ms)
                          : CODED_MAIL_REFUSED(sum.count, sum.oldest_ms, sum.newest_ms));
    }
}

void search_refused_note(struct report *report, const struct search_answer *answer)
{
    const enum archive_scope scope = search_archive_scope(answer->plan);
    if (scope != ARCHIVE_WEB) {
        note_kind(report, answer, ARCHIVE_MAIL);
    }
    if (scope != ARCHIVE_MAIL && !answer->plan->hides_requests && !failed(report->status)) {
        note_kind(report, answer, ARCHIVE_WEB);
    }
}

struct status search_refused_sum_gaps(struct store *store, struct arena *arena,
                                      const struct search_plan *plan, enum archive_scope scope,
                                      struct refused_period *out)
{
    const uint64_t now_ms = clock_now_ms();
    struct codec_list list = {0};
    const struct status status = store_gaps_flushed(store, arena, &list);
    const struct log_gap *gaps = list.items;
    *out = (struct refused_period){.oldest_ms = UINT64_MAX};
    for (size_t i = 0; i < list.count; i++) {
        const struct refused_period period = {.serial = gaps[i].span.serial,
                                              .oldest_ms = gaps[i].open_from_ms,
                                              .newest_ms = gaps[i].open_until_ms};
        if (!gap_is_told(&gaps[i], now_ms) ||
            scope == (gaps[i].is_web ? ARCHIVE_MAIL : ARCHIVE_WEB) || !bears_on(&period, plan)) {
            continue;
        }
        const bool has_one_serial = out->count == 0 || slice_equal(out->serial, period.serial);
        out->serial = has_one_serial ? period.serial : (struct slice){0};
        out->count++;
        out->oldest_ms = MIN(out->oldest_ms, period.oldest_ms);
        out->newest_ms = MAX(out->newest_ms, period.newest_ms);
    }
    return status;
}

void search_refused_note_gaps(struct report *report, const struct search_answer *answer)
{
    const struct search_plan *plan = answer->plan;
    enum archive_scope scope = search_archive_scope(plan);
    /* A watch is about what is still to come. */
    if (answer->is_watched) {
        return;
    }
    if (scope == ARCHIVE_ALL && plan->hides_requests) {
        scope = ARCHIVE_MAIL;
    }
    /* A link's requests are read even if the plan itself finds only mail. */
    if (scope == ARCHIVE_MAIL && answer->follows_links && !plan->hides_requests) {
        scope = ARCHIVE_ALL;
    }
    struct refused_period sum;
    report->status = search_refused_sum_gaps(report->store, &report->arena, plan, scope, &sum);
    if (sum.count > 0) {
        const struct slice name = sum.serial.size > 0 ? sum.serial : slice_of("any");
        note_list_add(&answer->freshness->notes, answer->arena,
                      CODED_LOG_GAP(name, sum.count, sum.oldest_ms, sum.newest_ms));
    }
}

static bool is_outcome(enum record_key_kind kind)
{
    return key_row_get(kind)->is_outcome || kind == RECORD_KEY_THREAT;
}

void search_refused_note_misread(struct report *report, const struct search_answer *answer)
{
    struct search_plan plan = *answer->plan;
    bool is_asked = answer->ranked != NULL && is_outcome(answer->ranked->kind);
    search_plan_show_requests(&plan);
    for (size_t i = 0; i < plan.terms.count; i++) {
        is_asked |= search_term_asks_for(&plan.terms.items[i], is_outcome);
    }
    if (!is_asked || search_archive_scope(&plan) == ARCHIVE_WEB) {
        return;
    }
    struct codec_list list = {0};
    report->status = store_misread_appliances(report->store, &report->arena, &list);
    for (size_t i = 0; i < list.count; i++) {
        const struct appliance_view *view = (const struct appliance_view *)list.items + i;
        /* When the wording changed is not stored. */
        const struct refused_period period = {.serial = view->serial,
                                              .newest_ms = view->last_arrival_ms};
        if (bears_on(&period, &plan)) {
            note_list_add(&answer->freshness->notes, answer->arena,
                          CODED_LOG_MISREAD(view->host.size > 0 ? view->host : view->serial));
        }
    }
}
