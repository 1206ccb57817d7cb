/*
 * Mail that might answer a question, if its log had told more. It has the key not_stored.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_gaps.h"

#include "affected_links.h"
#include "archive/archive_reach.h"
#include "base/array.h"
#include "base/clock.h"
#include "protocol/header_address.h"
#include "protocol/record_tls.h"
#include "search/search_archive.h"
#include "search/search_match.h"
#include "search_count.h"
#include "search_names.h"

/* So many messages whose keys do not decide are read. A limit of time would give a busy machine needless notes. */
#define READS_MAX 5000U

/* Every list waits for the count of lone scans. What that has examined is cached, so the next gets further. */
#define SCANS_MS_MAX 1000U
#define SCANS_READING_MS_MAX 50U

/* A scanner's line often arrives before the mail log's. */
#define SCAN_WAIT_MS UINT64_C(900000)

struct gap_search {
    /* Of the cluster alone. */
    struct report report;
    struct archive_reach *reach;
    const struct search_plan *plan;
};

/* The plan's period and appliance, with one term. */
static struct search_plan plan_lacking(struct gap_search *search, const char *fact)
{
    struct search_plan plan = search_plan_all(search->plan->period, "");
    plan.serial = search->plan->serial;
    plan.counted = search->plan->counted;
    if (!failed(search->report.status)) {
        const struct search_choice choice = {.kind = RECORD_KEY_NOT_STORED, .text = slice_of(fact)};
        search->report.status = search_terms_add(&plan.terms, choice, &search->report.arena);
    }
    return plan;
}

/* Whether any record of the period has the key of the plan's first term. Most periods have none. */
static bool has_candidate(struct report *report, const struct search_plan *plan)
{
    struct record_query query = search_plan_query(plan, NULL);
    struct codec_list found = {0};
    query.keys[query.key_count++] = (struct index_key){
        .kind = RECORD_KEY_NOT_STORED, .value = plan->terms.items[0].choices[0].text};
    do {
        report->status =
            store_find(report->store, &report->arena, &query, 1, &found, &query.before_sequence);
    } while (!failed(report->status) && found.count == 0 && query.before_sequence != 0);
    return found.count > 0;
}

static struct search_count count(struct report *report, struct search_plan *plan,
                                 uint64_t reading_ms)
{
    const bool has_any = !failed(report->status) && has_candidate(report, plan);
    return has_any && !failed(report->status) ? search_count(report, plan, reading_ms)
                                              : (struct search_count){.is_exact = true};
}

/* ---- TLS, From and Reply-To ---- */

/* The keys that mail can lack. It then has the key's name as a value of not_stored. */
static const enum record_key_kind facts[] = {RECORD_KEY_TLS_IN, RECORD_KEY_TLS_OUT,
                                             RECORD_KEY_FROM_DOMAIN, RECORD_KEY_REPLY_TO};
#define FACT_COUNT COUNT(facts)

static struct status stop_walk(void *context, const struct message_story *story)
{
    struct message_finder *finder = context;
    (void)story;
    finder->is_full = true;
    return OK;
}

/* True, too, if more than READS_MAX would have to be read. */
static bool may_exist(struct gap_search *search, struct search_plan *lacking)
{
    const struct search_count found = count(&search->report, lacking, 0);
    struct message_finder finder = {
        .revision_max = READS_MAX, .context = &finder, .visit = stop_walk};
    return found.count > 0 ||
           (!found.is_exact && !affected_walk(&search->report, lacking, &finder)) ||
           search_archive_may_have(search->reach, lacking);
}

static bool has_kind(const struct search_term *term, enum record_key_kind kind)
{
    bool found = false;
    for (size_t i = 0; i < term->count; i++) {
        found = found || (term->choices[i].kind == kind && !search_choice_is_implied(term, i));
    }
    return found;
}

static bool asks_for(const struct search_plan *plan, const struct key_row *ranked,
                     enum record_key_kind kind)
{
    bool found = ranked != NULL && ranked->kind == kind;
    for (size_t i = 0; i < plan->terms.count; i++) {
        found = found || has_kind(&plan->terms.items[i], kind);
    }
    return found;
}

bool search_may_lack_facts(const struct search_plan *plan)
{
    bool found = asks_for(plan, NULL, RECORD_KEY_FROM) || asks_for(plan, NULL, RECORD_KEY_CLASS) ||
                 asks_for(plan, NULL, RECORD_KEY_URL);
    for (const struct key_row *row = key_rows; row < key_rows + KEY_ROW_COUNT; row++) {
        found = found ||
                ((search_names_covers(row) || row->is_detail) && asks_for(plan, NULL, row->kind));
    }
    for (size_t i = 0; i < FACT_COUNT; i++) {
        found = found || asks_for(plan, NULL, facts[i]);
    }
    return found;
}

/* Adds the domain of each of the term's Reply-To addresses. `out` has space for them. */
static void add_reply_domains(const struct search_term *term, struct search_term *out)
{
    for (size_t i = 0; i < term->count; i++) {
        const struct search_choice *choice = &term->choices[i];
        const struct slice address = header_in_brackets(choice->text);
        const struct slice domain = record_address_domain(address);
        if (choice->kind == RECORD_KEY_REPLY_TO && domain.size > 0 &&
            domain.size + 1 < address.size) {
            out->choices[out->count++] =
                (struct search_choice){.kind = RECORD_KEY_REPLY_TO, .text = domain};
        }
    }
}

/* Adds the term so that it also finds mail which lacks a fact that the term asks for. */
static void add_term_or_lacking(struct gap_search *search, struct search_plan *plan,
                                const struct search_term *term)
{
    if (term->excludes) {
        search_plan_add(plan, *term);
        return;
    }
    struct search_term wider = *term;
    wider.choices =
        arena_alloc(&search->report.arena, 2 * term->count + FACT_COUNT, sizeof *wider.choices);
    memcpy(wider.choices, term->choices, term->count * sizeof *wider.choices);
    add_reply_domains(term, &wider);
    for (size_t i = 0; i < FACT_COUNT; i++) {
        if (has_kind(term, facts[i])) {
            wider.choices[wider.count++] = (struct search_choice){
                .kind = RECORD_KEY_NOT_STORED, .text = slice_of(record_key_kind_name(facts[i]))};
        }
    }
    search_plan_add(plan, wider);
}

/* Whether the question is about this key, and a message without it may fit the other terms. */
static bool may_lack(struct gap_search *search, const struct key_row *ranked,
                     enum record_key_kind kind)
{
    if (!asks_for(search->plan, ranked, kind)) {
        return false;
    }
    const struct search_terms *terms = &search->plan->terms;
    struct search_plan lacking = plan_lacking(search, record_key_kind_name(kind));
    for (size_t i = 0; i < terms->count; i++) {
        if (!has_kind(&terms->items[i], kind)) {
            add_term_or_lacking(search, &lacking, &terms->items[i]);
        }
    }
    return may_exist(search, &lacking);
}

static bool is_choice(struct search_choice choice, enum record_key_kind kind, const char *text)
{
    return choice.kind == kind && slice_equal(choice.text, slice_of(text));
}

static bool has_choice(const struct search_term *term, enum record_key_kind kind, const char *text)
{
    bool found = false;
    for (size_t i = 0; i < term->count; i++) {
        found = found || is_choice(term->choices[i], kind, text);
    }
    return found;
}

/* A top list has a row for TLS that was not logged, and a search that names this value has allowed for it. */
static bool may_lack_tls(struct gap_search *search, enum record_key_kind kind)
{
    const struct search_terms *terms = &search->plan->terms;
    for (size_t i = 0; i < terms->count; i++) {
        if (has_choice(&terms->items[i], kind, RECORD_TLS_NOT_LOGGED)) {
            return false;
        }
    }
    return may_lack(search, NULL, kind);
}

/* Whether mail whose log has only the domain of Reply-To may have an address of `asked`, and fits the plan's terms other
 * than `term`. Mail with a choice of `found` does not count. */
static bool may_have_address(struct gap_search *search, const struct search_term *term,
                             struct search_term asked, struct search_term found)
{
    struct search_term domains = {
        .choices = arena_alloc(&search->report.arena, asked.count, sizeof *asked.choices)};
    add_reply_domains(&asked, &domains);
    if (domains.count == 0) {
        return false;
    }
    struct search_plan lacking = plan_lacking(search, NOT_STORED_REPLY_ADDRESS);
    search_plan_add(&lacking, domains);
    for (size_t i = 0; i < search->plan->terms.count; i++) {
        if (&search->plan->terms.items[i] != term) {
            add_term_or_lacking(search, &lacking, &search->plan->terms.items[i]);
        }
    }
    if (found.count > 0) {
        found.excludes = true;
        search_plan_add(&lacking, found);
    }
    return may_exist(search, &lacking);
}

/* What the term finds in another way is in the answer, or is surely excluded. But if each value has a number of its
 * own, mail that one value finds is still missing from the number of another. */
static bool may_lack_address(struct gap_search *search, const struct search_term *term)
{
    if (!search->plan->counts_each_value) {
        return may_have_address(search, term, *term, *term);
    }
    /* One look spares most cases a look for each address. */
    if (!may_have_address(search, term, *term, (struct search_term){0})) {
        return false;
    }
    bool found = false;
    for (size_t i = 0; !found && i < term->count;) {
        struct search_term value = {.choices = &term->choices[i]};
        for (; i < term->count && slice_equal(term->choices[i].text, value.choices->text); i++) {
            value.count++;
        }
        found = !report_goes_on(&search->report) || may_have_address(search, term, value, value);
    }
    return found;
}

/* ---- Scans without their message ---- */

static bool is_key_of_scan(enum record_key_kind kind)
{
    return kind == RECORD_KEY_FILE || kind == RECORD_KEY_EXTENSION || kind == RECORD_KEY_SHA256 ||
           kind == RECORD_KEY_THREAT || kind == RECORD_KEY_VERDICT;
}

/* Whether the term asks for a file or a finding. It gets new choices: a scan is a threat without a direction. */
static bool adapt_to_scan(struct report *report, struct search_term *term)
{
    if (term->excludes) {
        return false;
    }
    struct search_choice *choices = arena_alloc(&report->arena, term->count, sizeof *choices);
    bool found = false;
    for (size_t i = 0; i < term->count; i++) {
        choices[i] = term->choices[i];
        if (is_choice(choices[i], RECORD_KEY_CLASS, "incoming threat") ||
            is_choice(choices[i], RECORD_KEY_CLASS, "outgoing threat")) {
            choices[i].text = slice_of("threat");
        }
        found = found || is_key_of_scan(choices[i].kind) ||
                is_choice(choices[i], RECORD_KEY_CLASS, "threat");
    }
    term->choices = choices;
    return found;
}

/* Of the plan's messages, those that are not dated about now. */
static uint64_t count_overdue(struct report *report, struct search_plan plan)
{
    const uint64_t now_ms = clock_now_ms();
    const uint64_t all = count(report, &plan, SCANS_READING_MS_MAX).count;
    plan.period = period_before(plan.period, now_ms + SCAN_WAIT_MS);
    if (plan.period.from_ms + SCAN_WAIT_MS < now_ms) {
        plan.period.from_ms = now_ms - SCAN_WAIT_MS;
    }
    if (all == 0 || plan.period.from_ms >= plan.period.until_ms) {
        return all;
    }
    const struct search_count recent = count(report, &plan, SCANS_READING_MS_MAX);
    return recent.is_exact && all > recent.count ? all - recent.count : 0;
}

/* Those in the answer. If it asks for a file or a finding: all that have it, for their messages may fit the rest. */
static uint64_t count_lone_scans(struct gap_search *search, const struct key_row *ranked)
{
    struct search_terms terms = search->plan->terms;
    struct search_plan lone = plan_lacking(search, NOT_STORED_MESSAGE);
    bool is_about_scan[SEARCH_TERMS_MAX] = {false};
    bool asks_for_scan = ranked != NULL && is_key_of_scan(ranked->kind);
    for (size_t i = 0; i < terms.count; i++) {
        if (has_choice(&terms.items[i], RECORD_KEY_NOT_STORED, NOT_STORED_MESSAGE)) {
            return 0;
        }
        is_about_scan[i] = adapt_to_scan(&search->report, &terms.items[i]);
        asks_for_scan = asks_for_scan || is_about_scan[i];
    }
    for (size_t i = 0; i < terms.count; i++) {
        const struct search_term *term = &terms.items[i];
        if (!asks_for_scan || is_about_scan[i] || has_kind(term, RECORD_KEY_SERIAL) ||
            has_kind(term, RECORD_KEY_MID)) {
            search_plan_add(&lone, *term);
        }
    }
    /* The message of an older scan may be in the archive. */
    const uint64_t cut_ms = archive_reach_cut_ms(search->reach, ARCHIVE_MAIL);
    if (cut_ms != 0 && lone.period.from_ms < cut_ms + STORE_SCAN_REACH_MS) {
        lone.period.from_ms = cut_ms + STORE_SCAN_REACH_MS;
    }
    search->report.end_at_ms = clock_monotonic_ms() + SCANS_MS_MAX;
    const bool is_empty = lone.period.until_ms != 0 && lone.period.from_ms >= lone.period.until_ms;
    return is_empty ? 0 : count_overdue(&search->report, lone);
}

struct status search_note_gaps(struct archive_reach *reach, const struct search_plan *plan,
                               const struct key_row *ranked, struct store *store,
                               struct rpc_freshness *freshness)
{
    const struct status status = search_match_note_gaps(plan, ranked, store, freshness);
    if (failed(status) || search_plan_is_web(plan)) {
        return status;
    }
    struct gap_search search = {
        {.store = store, .end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX}, reach, plan};
    freshness->recipients_cut =
        freshness->recipients_cut || (search_plan_needs_recipients(plan, ranked) &&
                                      search_archive_may_cut_recipients(reach, plan));
    /* A case stores this flag, which members of a lower level cannot read. */
    freshness->lacks_tls_in |=
        may_lack_tls(&search, RECORD_KEY_TLS_IN) && store_key_level(store) >= RECORD_ANSWERS_LEVEL;
    freshness->lacks_tls_out |= may_lack_tls(&search, RECORD_KEY_TLS_OUT);
    freshness->lacks_from_domain |= may_lack(&search, ranked, RECORD_KEY_FROM_DOMAIN);
    freshness->lacks_reply_to |= may_lack(&search, ranked, RECORD_KEY_REPLY_TO);
    for (size_t i = 0; i < plan->terms.count && !freshness->lacks_reply_address; i++) {
        freshness->lacks_reply_address = may_lack_address(&search, &plan->terms.items[i]);
    }
    const uint64_t lone_count = count_lone_scans(&search, ranked);
    freshness->lone_scans = lone_count > freshness->lone_scans ? lone_count : freshness->lone_scans;
    arena_release(&search.report.arena);
    return search.report.status.code == STATUS_BUSY ? OK : search.report.status;
}
