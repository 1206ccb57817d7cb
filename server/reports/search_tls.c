/*
 * Looking for messages that were delivered with several protocols, and for gateways that use none.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_tls.h"

#include "base/array.h"
#include "base/clock.h"
#include "catalogue/search_tls.h"
#include "message_sample.h"
#include "protocol/note_list.h"
#include "search/search_archive.h"
#include "search_count.h"
#include "search_select.h"

/* The answer waits for this. If the time runs out, it gets the note. */
#define SELECTING_MS_MAX 1000U

/* Fewer deliveries may all have gone to one or two hosts that offer no TLS. */
#define PLAIN_COUNT_MIN 50U

/* For reading messages whose keys do not decide. */
#define READING_MS_MAX 50U

static bool is_tls(enum record_key_kind kind)
{
    return kind == RECORD_KEY_TLS_OUT;
}

static bool keeps_match(void *context, const struct search_plan *plan,
                        const struct message_record *message)
{
    (void)context;
    return search_terms_match(&plan->terms, message);
}

/* With `tallied` the selection reads nothing, so only doubtful messages with several protocols are read. */
static struct status find_in_cluster(struct store *store, struct search_plan plan, bool *found)
{
    struct report report = {.store = store, .end_at_ms = clock_monotonic_ms() + SELECTING_MS_MAX};
    struct search_set set;
    plan.tallied = key_row_get(RECORD_KEY_TLS_OUT);
    search_select(&report, &plan, &set);
    uint64_t *mixed = search_match_mixed(&set.selection, set.messages, RECORD_KEY_TLS_OUT);
    if (set.unread != NULL) {
        search_select_filter(&set.selection, &plan, mixed, set.unread,
                             (struct message_filter){.keeps = keeps_match});
    }
    *found = selection_count(&set.selection, mixed) > 0;
    report_selection_end(&report, &set.selection);
    if (report.status.code == STATUS_BUSY) {
        *found = true;
        return OK;
    }
    return report.status;
}

void search_tls_note(struct report *report, const struct search_answer *answer)
{
    const struct search_plan *plan = answer->plan;
    const struct key_row *ranked = answer->ranked;
    /* An excluded protocol may be another recipient's, too, so such terms are left out. */
    struct search_plan wider = *plan;
    bool asks_for_tls = ranked != NULL && is_tls(ranked->kind);
    wider.terms.count = 0;
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        const bool has_tls = search_term_asks_for(term, is_tls);
        asks_for_tls |= has_tls;
        if (!has_tls || !term->excludes) {
            wider.terms.items[wider.terms.count++] = *term;
        }
    }
    if (!asks_for_tls || !search_results_rules(&plan->terms, ranked).names_recipient) {
        return;
    }
    bool found = false;
    report->status = find_in_cluster(report->store, wider, &found);
    if (!failed(report->status) &&
        (found || search_archive_may_mix(answer->reach, &wider, RECORD_KEY_TLS_OUT))) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_TLS_OF_OTHER_RECIPIENT());
    }
}

/* ---- Gateways that never use TLS ---- */

static struct search_plan with_protocols(struct search_plan plan, const char *const *protocols,
                                         size_t count, struct arena *arena)
{
    struct search_choice *choices = arena_alloc(arena, count, sizeof *choices);
    for (size_t i = 0; i < count; i++) {
        choices[i] = (struct search_choice){RECORD_KEY_TLS_OUT, slice_of(protocols[i])};
    }
    search_plan_add(&plan, (struct search_term){.choices = choices, .count = count});
    return plan;
}

/* Only outgoing mail is known to go to partners. The organisation's own servers often get theirs without TLS. */
static uint64_t count_plain(struct report *report, struct search_plan plan, struct slice serial)
{
    static const char *const none = MESSAGE_WITHOUT_TLS;
    struct search_choice outgoing = {RECORD_KEY_CLASS, slice_of("outgoing")};
    plan.serial = serial;
    search_plan_add(&plan, (struct search_term){.choices = &outgoing, .count = 1});
    plan = with_protocols(plan, &none, 1, &report->arena);
    return search_count(report, &plan, READING_MS_MAX).count;
}

static bool never_uses_tls(struct report *report, const struct search_answer *answer,
                           struct slice serial)
{
    static const char *const protocols[] = {"1.3", "1.2", "1.1", "1.0", "ssl", "other"};
    struct search_plan all = search_plan_all(answer->plan->period, "");
    all.serial = serial;
    const struct search_plan secure =
        with_protocols(all, protocols, COUNT(protocols), &report->arena);
    return !message_sample_take(report, secure, (struct message_test){0}).is_found &&
           report_goes_on(report) && count_plain(report, all, serial) >= PLAIN_COUNT_MIN &&
           !search_archive_may_have(answer->reach, &secure);
}

void search_tls_note_unused(struct report *report, const struct search_answer *answer)
{
    const struct search_plan *plan = answer->plan;
    bool asks_for_tls = answer->ranked != NULL && is_tls(answer->ranked->kind);
    for (size_t i = 0; i < plan->terms.count; i++) {
        asks_for_tls |= search_term_asks_for(&plan->terms.items[i], is_tls);
    }
    if (!asks_for_tls) {
        return;
    }
    struct arena arena = {0};
    struct selection selection = report_selection_begin(report, &arena, plan->period);
    const struct codec_list list = selection_serials(&selection, REPORT_SERIALS_MAX);
    const struct slice *serials = list.items;
    for (size_t i = 0; i < list.count && report_goes_on(report); i++) {
        if ((plan->serial.size == 0 || slice_equal(plan->serial, serials[i])) &&
            never_uses_tls(report, answer, serials[i]) &&
            count_plain(report, *plan, serials[i]) > 0) {
            note_list_add(&answer->freshness->notes, answer->arena,
                          CODED_TLS_NEVER_USED(serials[i]));
            break;
        }
    }
    report_selection_end(report, &selection);
}
