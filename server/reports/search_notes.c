/*
 * Collecting the notes of a search, and finding out why it may have missed what was meant.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_notes.h"

#include <string.h>

#include "affected_links.h"
#include "base/clock.h"
#include "catalogue/notes.h"
#include "protocol/header_address.h"
#include "protocol/note_list.h"
#include "search_gaps.h"
#include "search_reply_to.h"
#include "search_select.h"
#include "search_tls.h"

/* The answer waits for this. If the time runs out, it gets no note. */
#define LOOKING_MS_MAX 500U

/* Gateways log alike from message to message, so the newest ones tell. */
#define SAMPLE_COUNT_MAX 200U

/* ---- Samples ---- */

struct sample {
    struct message_finder finder;
    bool (*fits)(const struct message_record *message);
    size_t count;
    bool is_found;
};

static struct status visit_sample(void *context, const struct message_story *story)
{
    struct sample *sample = context;
    sample->is_found |= sample->fits == NULL || sample->fits(&story->whole);
    sample->finder.is_full = sample->is_found || ++sample->count >= SAMPLE_COUNT_MAX;
    return OK;
}

/* Whether one of the plan's newest messages fits. With NULL, any does. It makes the plan's branches. */
static bool sample_has(struct report *report, struct search_plan *plan,
                       bool (*fits)(const struct message_record *message))
{
    struct sample sample = {
        .finder = {.end_at_ms = report->end_at_ms, .context = &sample, .visit = visit_sample},
        .fits = fits};
    search_plan_branch(plan, &report->arena);
    (void)affected_walk(report, plan, &sample.finder);
    return sample.is_found;
}

/* ---- Headers of which only the domain is stored ---- */

static bool lacks_from_address(const struct message_record *message)
{
    return record_address_domain(header_address(message->from)).size == 0;
}

/* Whether mail that has only this domain of a header fits all terms but the one at `index`. */
static bool has_domain_only(struct report *report, struct search_plan plan, size_t index,
                            struct search_choice domain)
{
    const struct search_choice lacking = {RECORD_KEY_NOT_STORED,
                                          slice_of(NOT_STORED_REPLY_ADDRESS)};
    plan.terms.items[index] = (struct search_term){.choices = &domain, .count = 1};
    if (domain.kind == RECORD_KEY_FROM_DOMAIN) {
        return sample_has(report, &plan, lacks_from_address);
    }
    return !failed(search_terms_add(&plan.terms, lacking, &report->arena)) &&
           sample_has(report, &plan, NULL);
}

/* Empty unless the choice asks for a whole address under this key. */
static struct slice domain_of(struct search_choice choice, enum record_key_kind kind)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    const struct slice address = header_in_brackets(choice.text);
    const struct slice domain = record_address_domain(address);
    return choice.kind == kind && domain.size + 1 < address.size &&
                   record_key_normalise(RECORD_KEY_DOMAIN, domain, buffer, &normal)
               ? domain
               : (struct slice){0};
}

static bool is_recipient(enum record_key_kind kind)
{
    return kind == RECORD_KEY_RECIPIENT;
}

/* A look for mail that has, under the key `stored`, only the domain of an address that the plan has under `asked`. */
struct domain_look {
    const struct search_plan *plan;
    enum record_key_kind asked;
    enum record_key_kind stored;
    struct slice tried[SEARCH_VALUES_MAX];
    size_t tried_count;
    struct buffer search;
};

static void try_choice(struct report *report, struct domain_look *look, size_t index,
                       struct search_choice choice)
{
    const struct search_choice domain = {look->stored, domain_of(choice, look->asked)};
    bool is_new = domain.text.size > 0 && look->tried_count < SEARCH_VALUES_MAX;
    for (size_t i = 0; is_new && i < look->tried_count; i++) {
        is_new = !slice_equal(look->tried[i], domain.text);
    }
    if (!is_new) {
        return;
    }
    look->tried[look->tried_count++] = domain.text;
    if (has_domain_only(report, *look->plan, index, domain)) {
        buffer_print(&look->search, "%s", look->search.size > 0 ? " or " : "");
        search_value_print(&look->search, slice_of(key_row_get(domain.kind)->text_name),
                           domain.text);
    }
}

/* The search for such mail; empty if there is none. */
static struct slice search_for_domains(struct report *report, const struct search_plan *plan,
                                       enum record_key_kind asked, enum record_key_kind stored)
{
    /* `address` asks for any party, and may mean Reply-To. `from` does not. */
    const bool needs_any_party = asked == RECORD_KEY_FROM && stored == RECORD_KEY_REPLY_TO;
    struct domain_look look = {.plan = plan, .asked = asked, .stored = stored};
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        if (term->excludes || (needs_any_party && !search_term_asks_for(term, is_recipient))) {
            continue;
        }
        for (size_t k = 0; k < term->count; k++) {
            try_choice(report, &look, i, term->choices[k]);
        }
    }
    return report_keep_text(report, &look.search);
}

static void note_domains(struct report *report, struct search_answer answer, struct arena *arena)
{
    struct codec_list *notes = &answer.freshness->notes;
    const bool is_asked = answer.freshness->lacks_reply_address;
    if (is_asked || answer.is_empty) {
        const struct slice search = search_for_domains(
            report, answer.plan, is_asked ? RECORD_KEY_REPLY_TO : RECORD_KEY_FROM,
            RECORD_KEY_REPLY_TO);
        if (search.size > 0) {
            note_list_add(notes, arena,
                          is_asked ? CODED_LACKS_REPLY_ADDRESS(search)
                                   : CODED_REPLY_DOMAIN_ONLY(search));
        }
    }
    if (answer.is_empty) {
        const struct slice search =
            search_for_domains(report, answer.plan, RECORD_KEY_FROM, RECORD_KEY_FROM_DOMAIN);
        if (search.size > 0) {
            note_list_add(notes, arena, CODED_FROM_DOMAIN_ONLY(search));
        }
    }
}

/* ---- Attachments ---- */

static bool asks_for(const struct search_terms *terms,
                     bool (*is_meant)(struct search_choice choice))
{
    bool found = false;
    for (size_t i = 0; i < terms->count; i++) {
        for (size_t k = 0; !terms->items[i].excludes && k < terms->items[i].count; k++) {
            found = found || is_meant(terms->items[i].choices[k]);
        }
    }
    return found;
}

/* "invoice", but neither "invoice.pdf" nor "docm". */
static bool is_part_of_name(struct search_choice choice)
{
    if (choice.kind != RECORD_KEY_FILE || memchr(choice.text.data, '.', choice.text.size) != NULL) {
        return false;
    }
    const char *keys[SEARCH_READINGS_MAX];
    const size_t count = search_readings(choice.text, keys);
    bool is_extension = false;
    for (size_t i = 0; i < count; i++) {
        is_extension = is_extension || strcmp(keys[i], "extension") == 0;
    }
    return !is_extension;
}

static bool is_digest(struct search_choice choice)
{
    return choice.kind == RECORD_KEY_SHA256;
}

static bool has_digest(const struct message_record *message)
{
    const struct observable *observables = message->observables.items;
    bool found = false;
    for (size_t i = 0; !found && i < message->observables.count; i++) {
        found = slice_equal(observables[i].type, slice_of("sha256"));
    }
    return found;
}

/* Whether the period has mail, and none of it has a digest. The sample spares most sites the top list. */
static bool lacks_digests(struct report *report, const struct search_plan *plan)
{
    struct search_choice class = {RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)};
    struct search_plan mail = {.terms = {.items = {{.choices = &class, .count = 1}}, .count = 1},
                               .period = plan->period,
                               .serial = plan->serial};
    if (sample_has(report, &mail, has_digest) || !report_goes_on(report)) {
        return false;
    }
    struct search_set set;
    search_select(report, &mail, &set);
    const bool has_mail = selection_count(&set.selection, set.messages) > 0;
    const struct top_values top = selection_top(
        &set.selection,
        (struct top_question){.set = set.messages, .kind = RECORD_KEY_SHA256, .limit = 1});
    report_selection_end(report, &set.selection);
    return !failed(report->status) && has_mail && top.is_exact && top.count == 0;
}

/* ---- All notes ---- */

static struct status note_misses(struct read_job *job, struct search_answer answer)
{
    const struct search_plan *plan = answer.plan;
    struct report report = {.store = job->store,
                            .end_at_ms = clock_monotonic_ms() + LOOKING_MS_MAX};
    if (store_key_level(job->store) >= MESSAGE_ROUTE_LEVEL) {
        note_domains(&report, answer, job->arena);
    }
    if (answer.is_empty && asks_for(&plan->terms, is_part_of_name)) {
        note_list_add(&answer.freshness->notes, job->arena, CODED_FILE_NAME_PARTIAL());
    }
    if (answer.is_empty && asks_for(&plan->terms, is_digest) &&
        archive_reach_cut_ms(&job->reach, ARCHIVE_MAIL) <= plan->period.from_ms &&
        lacks_digests(&report, plan)) {
        note_list_add(&answer.freshness->notes, job->arena, CODED_DIGESTS_NOT_LOGGED());
    }
    arena_release(&report.arena);
    return report.status.code == STATUS_BUSY ? OK : report.status;
}

struct status search_notes_add(struct read_job *job, struct search_answer answer)
{
    struct status status =
        search_note_gaps(&job->reach, answer.plan, answer.ranked, job->store, answer.freshness);
    if (!failed(status)) {
        status = search_reply_to_note(job, answer.plan, &answer.freshness->notes);
    }
    if (!failed(status)) {
        status = search_tls_note(job, answer.plan, answer.ranked, &answer.freshness->notes);
    }
    return failed(status) ? status : note_misses(job, answer);
}
