/*
 * The reads of a check.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "readiness.h"

#include <assert.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/units.h"
#include "catalogue/appliance_calls.h"
#include "catalogue/quarantines.h"
#include "filters.h"
#include "https/reason.h"
#include "listing.h"
#include "protocol/remedy.h"

#define TRIAL_SPAN_MS (30 * DAY_MS)
/* The one that the manual's filters name. */
#define USUAL_QUARANTINE "Policy"
/* So that the names of filters fit a message. */
#define NAMES_SIZE_MAX 110

static struct need *add_need(struct readiness *readiness, const struct coded_draft *name)
{
    assert(readiness->count < READINESS_NEEDS_MAX);
    struct need *need = &readiness->needs[readiness->count++];
    *need = (struct need){.name = reason_of(name)};
    return need;
}

static void settle(struct need *need, enum need_state state, struct status detail)
{
    need->state = state;
    need->detail = detail;
}

/* The last place is kept for the spam quarantine. */
static void add_trial(struct trials *trials, const char *quarantine)
{
    struct trial trial = {0};
    (void)snprintf(trial.quarantine, sizeof trial.quarantine, "%s%s",
                   quarantine_is_called_spam(slice_of(quarantine)) ? QUARANTINE_POLICY_MARK : "",
                   quarantine);
    for (size_t i = 0; i < trials->count; i++) {
        if (strcmp(trials->all[i].quarantine, trial.quarantine) == 0) {
            return;
        }
    }
    if (trials->count + (quarantine[0] != '\0') < READINESS_QUARANTINES_MAX) {
        trials->all[trials->count++] = trial;
    } else {
        trials->is_partial = true;
    }
}

/* ---- Dictionaries and filters ---- */

static bool is_message_filter(const struct filters *filters, struct slice name)
{
    for (size_t i = 0; i < filters->count; i++) {
        if (slice_equal(filters->all[i].name, name)) {
            return true;
        }
    }
    return false;
}

/* The quarantine names its filters, but not their conditions. `*words` stays if it has no others. */
static void name_other_filters(struct visit *visit, const struct filters *filters,
                               const char *dictionary, struct status *words)
{
    const struct codec_list all =
        quarantine_read_filters(visit, slice_of(USUAL_QUARANTINE), &visit->arena);
    const struct slice *names = all.items;
    struct buffer others = {0};
    for (size_t i = 0; i < all.count; i++) {
        if (!is_message_filter(filters, names[i])) {
            buffer_print(&others, "%s%.*s", others.size > 0 ? ", " : "", SLICE_ARG(names[i]));
        }
    }
    if (others.size > NAMES_SIZE_MAX) {
        others.size = slice_cut(buffer_slice(&others), NAMES_SIZE_MAX).size;
        buffer_print(&others, "...");
    }
    if (others.size > 0) {
        *words =
            reason_of(CODED_FILTER_UNSEEN(dictionary, USUAL_QUARANTINE, buffer_slice(&others)));
    }
    buffer_release(&others);
}

static void check_filter(struct visit *visit, struct readiness *out, size_t index,
                         const struct filters *filters)
{
    static const enum need_state states[] = {[FILTER_MISSING] = NEED_UNSURE,
                                             [FILTER_OFF] = NEED_FAILED,
                                             [FILTER_UNCLEAR] = NEED_UNSURE,
                                             [FILTER_PRECEDED] = NEED_UNSURE,
                                             [FILTER_WORKS] = NEED_OK};
    struct filter_verdict verdict = filters_judge(filters, &term_dictionaries[index]);
    if (verdict.state == FILTER_MISSING) {
        name_other_filters(visit, filters, term_dictionaries[index].name, &verdict.words);
    }
    settle(add_need(out, CODED_NEED_FILTER(term_dictionaries[index].name)), states[verdict.state],
           verdict.words);
    if (verdict.quarantine[0] != '\0') {
        add_trial(&out->own, verdict.quarantine);
    }
}

static void check_listing(struct visit *visit, struct readiness *out)
{
    struct arena arena = {0};
    struct filters filters;
    const struct status read = gateway_read_filters(visit, &arena, &filters);
    for (size_t i = 0; i < TERM_DICTIONARY_COUNT; i++) {
        const struct term_dictionary *dictionary = &term_dictionaries[i];
        const struct status status = listing_try(visit, dictionary);
        /* What keeps an optional one from being read is said of the others. */
        if (dictionary->is_optional && failed(status) && status.code != STATUS_INVALID &&
            status.code != STATUS_UNKNOWN &&
            filters_judge(&filters, dictionary).state == FILTER_MISSING) {
            continue;
        }
        const enum need_state failure = status.code == STATUS_UNKNOWN ? NEED_UNSURE : NEED_FAILED;
        settle(add_need(out, CODED_NEED_DICTIONARY(dictionary->name)),
               failed(status) ? failure : NEED_OK, status);
        if (failed(read)) {
            /* The first release that shows its filters is not published. */
            settle(add_need(out, CODED_NEED_FILTER(dictionary->name)), NEED_UNSURE,
                   fail_as(read.code, CODED_FILTERS_UNREAD(&read)));
        } else {
            check_filter(visit, out, i, &filters);
        }
    }
    arena_release(&arena);
}

/* A missing filter is no fault: a content filter may use the dictionary unseen. What cannot be read
 * changes nothing. */
static void note_filter_fault(struct visit *visit)
{
    struct arena arena = {0};
    struct filters filters;
    struct status fault = OK;
    const struct status status = gateway_read_filters(visit, &arena, &filters);
    for (size_t i = 0; !failed(status) && !failed(fault) && i < TERM_DICTIONARY_COUNT; i++) {
        const struct filter_verdict verdict = filters_judge(&filters, &term_dictionaries[i]);
        if (verdict.state == FILTER_OFF) {
            fault = verdict.words;
        }
    }
    if (!failed(status)) {
        visit->filter_fault = fault;
    }
    arena_release(&arena);
}

void readiness_read_filters(struct visit *visit, struct trials *out)
{
    struct arena arena = {0};
    struct filters filters = {0};
    *out = (struct trials){0};
    out->is_partial =
        failed(gateway_identify(visit)) || failed(gateway_read_filters(visit, &arena, &filters));
    for (size_t i = 0; i < TERM_DICTIONARY_COUNT; i++) {
        const struct filter_verdict verdict = filters_judge(&filters, &term_dictionaries[i]);
        if (verdict.quarantine[0] != '\0') {
            add_trial(out, verdict.quarantine);
        }
    }
    arena_release(&arena);
}

/* ---- Quarantines ---- */

void readiness_add_quarantines(struct readiness *readiness, const struct trials *named)
{
    readiness->own.is_partial |= named->is_partial;
    for (size_t i = 0; i < named->count; i++) {
        add_trial(&readiness->own, named->all[i].quarantine);
    }
}

/* After a search that was accepted. No published route has the spam quarantine's settings. */
static void judge_settings(struct visit *visit, struct trial *trial)
{
    if (trial->quarantine[0] == '\0') {
        trial->status = trial->result == TRIAL_EMPTY ? reason_of(CODED_TRIAL_ANSWERS()) : OK;
        return;
    }
    const struct quarantine_settings settings =
        quarantine_read_settings(visit, slice_of(trial->quarantine));
    if (trial->result == TRIAL_EMPTY && !settings.is_granted) {
        trial->result = TRIAL_UNSURE;
        trial->status =
            reason_of(settings.is_read ? CODED_TRIAL_NOT_GRANTED(visit->entry.access.rest_user)
                                       : CODED_TRIAL_EMPTY());
    } else if (settings.exit_action.size > 0 && settings.period > 0 && settings.unit.size > 0) {
        trial->status =
            reason_of(CODED_TRIAL_KEEPS(settings.exit_action, settings.period, settings.unit));
    }
}

static void try_quarantine(struct visit *visit, struct trial *trial)
{
    const uint64_t now_ms = clock_now_ms();
    const struct quarantine_query query = {.quarantine = slice_of(trial->quarantine),
                                           .from_ms = now_ms - TRIAL_SPAN_MS,
                                           .to_ms = now_ms,
                                           .is_trial = true};
    struct arena arena = {0};
    struct quarantine_rows found;
    trial->status = quarantine_search(visit, &query, &arena, &found);
    if (!failed(trial->status)) {
        trial->result = found.count > 0 ? TRIAL_HOLDS : TRIAL_EMPTY;
        judge_settings(visit, trial);
    } else if (trial->status.code == STATUS_REFUSED && !found.is_denied) {
        trial->result = TRIAL_REFUSED;
    } else {
        trial->result = TRIAL_FAILED;
    }
    arena_release(&arena);
}

static void try_quarantines(struct visit *visit, struct trials *trials)
{
    if (trials->count == 0) {
        add_trial(trials, USUAL_QUARANTINE);
    }
    add_trial(trials, "");
    for (size_t i = 0; i < trials->count; i++) {
        try_quarantine(visit, &trials->all[i]);
    }
}

void readiness_try_central(struct visit *visit, struct trials *trials)
{
    for (size_t i = 0; i < trials->count; i++) {
        if (trials->all[i].result != TRIAL_HOLDS) {
            try_quarantine(visit, &trials->all[i]);
        }
    }
}

void readiness_add_central(struct readiness *readiness, const struct trials *tried)
{
    for (size_t i = 0; i < tried->count; i++) {
        if (tried->all[i].result > readiness->central[i].result) {
            readiness->central[i] = tried->all[i];
        }
    }
}

/* What an appliance answers for a quarantine that is off, central or not granted is not published.
 * `may_be_elsewhere`: a refusal need not mean that mail is held out of reach. */
static void settle_quarantine(struct need *need, const struct trial *trial, bool is_central,
                              bool may_be_elsewhere)
{
    if (trial->result >= TRIAL_EMPTY) {
        settle(need, NEED_OK, trial->status);
    } else if (trial->result == TRIAL_UNSURE) {
        settle(need, NEED_UNSURE, trial->status);
    } else if (trial->result == TRIAL_REFUSED && may_be_elsewhere) {
        settle(need, NEED_UNSURE, fail_as(STATUS_REFUSED, CODED_TRIAL_REFUSED(&trial->status)));
    } else {
        settle(need, NEED_FAILED, trial->status);
    }
    if (is_central) {
        need->detail =
            reason_of(CODED_TRIAL_CENTRAL(failed(need->detail) ? CODED_SAID(&need->detail) : NULL));
    }
}

void readiness_finish(struct readiness *readiness)
{
    for (size_t i = 0; i < readiness->own.count; i++) {
        const struct trial *own = &readiness->own.all[i];
        const struct trial *central = &readiness->central[i];
        const bool is_spam = own->quarantine[0] == '\0';
        if (own->result == TRIAL_NONE) {
            return;
        }
        struct need *need =
            add_need(readiness, CODED_NEED_QUARANTINE(is_spam ? REMEDY_SPAM : own->quarantine));
        /* The mail in a central quarantine may be that of other gateways, so it excuses no failure. */
        if (own->result != TRIAL_HOLDS && own->result != TRIAL_FAILED &&
            central->result > TRIAL_REFUSED) {
            settle_quarantine(need, central, true, false);
        } else {
            settle_quarantine(need, own, false, is_spam || readiness->may_be_local);
        }
    }
    if (readiness->own.is_partial) {
        settle(add_need(readiness, CODED_NEED_OTHER_QUARANTINES()), NEED_UNSURE,
               reason_of(CODED_TRIAL_SKIPPED()));
    }
}

/* ---- All ---- */

static void check_serial(const struct visit *visit, struct readiness *out)
{
    const struct status why = gateway_explain_unidentified(visit);
    if (failed(why)) {
        settle(add_need(out, CODED_NEED_SERIAL()), NEED_UNSURE,
               fail_as(STATUS_UNKNOWN, CODED_SERIAL_NOT_COMPARED(&why)));
    }
}

static void run(struct visit *visit, struct readiness *out)
{
    const uint64_t deadline_ms = visit_shorten(visit, entry_has_ssh(&visit->entry) ? 2 : 1);
    const bool is_in = !failed(gateway_check(visit));
    const bool is_gateway = !entry_is_manager(&visit->entry.access);
    if (is_in && is_gateway) {
        note_filter_fault(visit);
    }
    if (is_in && out != NULL) {
        out->may_be_local = !is_gateway;
        if (is_gateway) {
            check_serial(visit, out);
            check_listing(visit, out);
        }
        try_quarantines(visit, &out->own);
    }
    /* A read that failed is no fault of the login. */
    if (is_in && !visit->reply.is_stopped) {
        visit->reply = (struct entry_reply){.is_tried = true};
    }
    visit->deadline_ms = deadline_ms;
}

void readiness_check(struct visit *visit, struct readiness *out)
{
    run(visit, out);
}

void readiness_watch(struct visit *visit)
{
    run(visit, NULL);
}
