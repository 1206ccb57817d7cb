/*
 * Other readings of a search, with their counts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_offers.h"

#include "base/array.h"
#include "base/clock.h"
#include "search_count.h"
#include "search_similar.h"

/* For each offer that the index cannot count. "At least" serves as well as the total here. */
#define OFFER_READING_MS 150

/* Addresses for one name, and near misses of one value. */
#define SIMILAR_OFFERS_MAX ((size_t)5)
#define GUESSING_MS 1000

/* Eight Japanese letters, and how each begins in UTF-8. */
#define NAME_SIZE_MAX 24
#define JAPANESE_FIRST_BYTE_MIN 0xE3

struct offering {
    struct report *report;
    const struct rpc_search *asked;
    struct search_terms terms;
    union list_of_rpc_offer *offers;
    /* The search itself finds nothing. */
    bool is_empty;
};

/* A text that is no search finds nothing. */
static struct search_count count(struct report *report, const struct rpc_search *search)
{
    struct arena arena = {0};
    struct search_plan plan;
    struct search_count found = {.is_exact = true};
    struct status status = search_plan_of(search, &arena, &plan);
    if (!failed(status)) {
        found = search_count(report, &plan, OFFER_READING_MS);
    } else if (status.code != STATUS_INVALID) {
        report->status = status;
    }
    arena_release(&arena);
    return found;
}

static void add_time(struct buffer *text, const char *key, struct slice time)
{
    if (time.size > 0) {
        buffer_print(text, "%s%s:%.*s", text->size > 0 ? " " : "", key, SLICE_ARG(time));
    }
}

static void add_period(const struct offering *offering, struct buffer *text)
{
    add_time(text, "since", offering->terms.since);
    add_time(text, "until", offering->terms.until);
}

/* The text with `key:value` in place of the terms from `first` up to `end`; without a key, nothing. */
static struct slice rewrite(struct offering *offering, size_t first, size_t end,
                            struct rpc_search_key with)
{
    struct buffer text = {0};
    for (size_t i = 0; i < offering->terms.count; i++) {
        const char *blank = text.size > 0 ? " " : "";
        if (i < first || i >= end) {
            buffer_print(&text, "%s%.*s", blank, SLICE_ARG(offering->terms.items[i].typed));
        } else if (i == first && with.key.size > 0) {
            buffer_print(&text, "%s", blank);
            search_value_print(&text, with.key, with.value);
        }
    }
    add_period(offering, &text);
    return report_keep_text(offering->report, &text);
}

static bool is_offered(const union list_of_rpc_offer *offers, struct slice query)
{
    bool found = false;
    for (size_t i = 0; i < offers->count; i++) {
        found = found || slice_equal(offers->items[i].query, query);
    }
    return found;
}

static void try_offer(struct offering *offering, const char *change, struct rpc_search_key about,
                      struct rpc_search search)
{
    if (failed(offering->report->status) || offering->offers->count == RPC_OFFERS_MAX ||
        is_offered(offering->offers, search.value)) {
        return;
    }
    const struct search_count found = count(offering->report, &search);
    /* The words of a web request are those of its URL, which nobody takes for a subject. */
    const bool misleads = slice_equal(about.key, slice_of("subject")) &&
                          found.requests == found.count &&
                          (!offering->is_empty || offering->offers->count > 0);
    if (found.count > 0 && !misleads) {
        offering->offers->items[offering->offers->count++] =
            (struct rpc_offer){.change = slice_of(change),
                               .key = about.key,
                               .value = about.value,
                               .query = search.value,
                               .count = found.count,
                               .at_least = !found.is_exact,
                               .requests = found.requests,
                               .uncounted = found.uncounted};
    }
}

static void try_reading(struct offering *offering, size_t first, size_t end,
                        struct rpc_search_key reading)
{
    struct rpc_search search = *offering->asked;
    search.value = rewrite(offering, first, end, reading);
    try_offer(offering, "reading", reading, search);
}

/* Of a link, also without its scheme; else empty. */
static struct slice host_of(struct slice value)
{
    const struct slice host = record_url_host(value);
    const char *slash = value.size == 0 ? NULL : memchr(value.data, '/', value.size);
    return host.size > 0 || slash == NULL
               ? host
               : slice_cut(value, (size_t)(slash - (const char *)value.data));
}

static void try_readings(struct offering *offering, size_t index)
{
    const struct rpc_search_key *typed = &offering->terms.items[index].values[0];
    const char *keys[SEARCH_READINGS_MAX];
    const size_t key_count = search_readings(typed->value, keys);
    for (size_t i = 0; i < key_count; i++) {
        const struct slice host = host_of(typed->value);
        const bool takes_host = host.size > 0 && strcmp(keys[i], "domain") == 0;
        if (!slice_equal(slice_of(keys[i]), typed->key)) {
            try_reading(
                offering, index, index + 1,
                (struct rpc_search_key){slice_of(keys[i]), takes_host ? host : typed->value});
        }
    }
}

static void try_less(struct offering *offering, const struct rpc_term *terms)
{
    struct rpc_search search = *offering->asked;
    if (search.since_ms != 0 || search.until_ms != 0) {
        search.since_ms = search.until_ms = 0;
        try_offer(offering, "any_time", (struct rpc_search_key){0}, search);
    }
    search = *offering->asked;
    for (size_t i = 0; offering->terms.count > 1 && i < offering->terms.count; i++) {
        search.value = terms[i].without;
        try_offer(offering, "without",
                  (struct rpc_search_key){.value = offering->terms.items[i].typed}, search);
    }
}

/* ---- Why did it not arrive? ---- */

static bool is_one_of(struct slice key, const char *const *keys)
{
    while (*keys != NULL && !slice_equal(key, slice_of(*keys))) {
        keys++;
    }
    return *keys != NULL;
}

/* The search as asked, with this text. */
static struct rpc_search with_text(struct offering *offering, struct buffer *text)
{
    struct rpc_search search = *offering->asked;
    add_period(offering, text);
    search.value = report_keep_text(offering->report, text);
    return search;
}

/* Offer each value under the key, in place of a term. */
static void try_similar(struct offering *offering, size_t index, const char *change,
                        struct slice key, const struct similar_values *similar)
{
    const size_t end = offering->offers->count + SIMILAR_OFFERS_MAX;
    for (size_t i = 0;
         i < similar->count && i < 2 * SIMILAR_OFFERS_MAX && offering->offers->count < end; i++) {
        const struct rpc_search_key about = {key, similar->items[i].value};
        struct rpc_search search = *offering->asked;
        search.value = rewrite(offering, index, index + 1, about);
        try_offer(offering, change, about, search);
    }
}

static void try_person(struct offering *offering, size_t index, struct slice key)
{
    struct similar_values similar = {0};
    search_similar_to_name(offering->report, offering->asked,
                           offering->terms.items[index].values[0].value, &similar);
    try_similar(offering, index, "person", key, &similar);
}

static void try_browsing(struct offering *offering)
{
    struct rpc_search_key words = {0};
    struct buffer text = {0};
    for (size_t i = 0; i < offering->terms.count; i++) {
        const struct search_term *term = &offering->terms.items[i];
        buffer_print(&text, "%.*s ", SLICE_ARG(term->typed));
        if (!term->excludes && words.value.size == 0) {
            words.value = term->values[0].value;
        }
    }
    buffer_print(&text, "class:" RECORD_DIRECTION_WEB);
    try_offer(offering, "browsing", words, with_text(offering, &text));
}

/* What follows the "@", or all of it. */
static struct slice domain_of(struct slice value)
{
    const char *at = value.size == 0 ? NULL : memrchr(value.data, '@', value.size);
    const size_t skipped = at == NULL ? 0 : (size_t)(at + 1 - (const char *)value.data);
    return (struct slice){(const char *)value.data + skipped, value.size - skipped};
}

/* A connection that ends before MAIL FROM is known only by the name of its host. */
static void try_connections(struct offering *offering, struct slice sender)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct buffer text = {0};
    struct slice domain;
    if (!record_key_normalise(RECORD_KEY_DOMAIN, domain_of(sender), buffer, &domain)) {
        return;
    }
    buffer_print(&text, "domain:%.*s -to:%.*s reason:sender_group or tls or login or limit",
                 SLICE_ARG(domain), SLICE_ARG(domain));
    try_offer(offering, "connections",
              (struct rpc_search_key){slice_of("domain"), domain_of(sender)},
              with_text(offering, &text));
}

/* The messages that are compared are those of the other terms. An address narrows them by each half. */
static void try_near_misses(struct offering *offering, size_t index)
{
    const struct rpc_search_key *typed = &offering->terms.items[index].values[0];
    const struct slice domain = domain_of(typed->value);
    const struct slice mailbox = {typed->value.data, typed->value.size - domain.size};
    const struct rpc_search_key wider[] = {{slice_of("class"), slice_of(RECORD_CLASS_MAIL)},
                                           {slice_of("mailbox"), mailbox},
                                           {slice_of("domain"), domain}};
    const bool is_address = mailbox.size > 1;
    struct similar_values similar = {0};
    struct rpc_search search = *offering->asked;
    for (size_t i = is_address ? 1 : 0; i < (is_address ? 3 : 1); i++) {
        search.value = rewrite(offering, index, index + 1, wider[i]);
        search_similar_to_value(offering->report, &search, typed->value, &similar);
    }
    try_similar(offering, index, "near_miss", typed->key, &similar);
}

/* A Japanese name is typed without the blank that a header has after the family name. */
static void try_blanks(struct offering *offering, size_t index)
{
    const struct rpc_search_key *typed = &offering->terms.items[index].values[0];
    const uint8_t *bytes = typed->value.data;
    for (size_t at = 1; typed->value.size <= NAME_SIZE_MAX && at < typed->value.size; at++) {
        struct buffer text = {0};
        if (bytes[at] < JAPANESE_FIRST_BYTE_MIN) {
            continue;
        }
        buffer_append(&text, bytes, at);
        buffer_append(&text, " ", 1);
        buffer_append(&text, bytes + at, typed->value.size - at);
        const struct rpc_search_key about = {typed->key, report_keep_text(offering->report, &text)};
        struct rpc_search search = *offering->asked;
        search.value = rewrite(offering, index, index + 1, about);
        try_offer(offering, "near_miss", about, search);
    }
}

/* Of the From and Reply-To headers, a mail log often has only the domain. */
static void try_header_domain(struct offering *offering, size_t index)
{
    /* Each header, and the other keys under which people look for it. */
    static const char *const headers[][5] = {
        {"header_from", "from", SEARCH_KEY_ADDRESS, "domain", NULL},
        {"reply_to", SEARCH_KEY_ADDRESS, NULL},
    };
    const struct rpc_search_key *typed = &offering->terms.items[index].values[0];
    const struct slice domain = domain_of(typed->value);
    for (size_t i = 0; i < COUNT(headers); i++) {
        if (is_one_of(typed->key, headers[i])) {
            try_reading(offering, index, index + 1,
                        (struct rpc_search_key){slice_of(headers[i][0]), domain});
        }
    }
}

static void try_for_term(struct offering *offering, size_t index)
{
    static const char *const senders[] = {"from",        "sender",           "sender_domain",
                                          "header_from", SEARCH_KEY_ADDRESS, NULL};
    static const char *const people[] = {"to", "from", "sender", SEARCH_KEY_ADDRESS, NULL};
    static const char *const others[] = {"to", "from_domain", "recipient_domain", "domain", NULL};
    const struct search_term *term = &offering->terms.items[index];
    const struct slice key = term->values[0].key;
    const struct slice value = term->values[0].value;
    if (term->is_guess && slice_equal(key, slice_of("subject"))) {
        try_person(offering, index, slice_of(SEARCH_KEY_ADDRESS));
    } else if (offering->is_empty && is_one_of(key, people) && value.size > 0 &&
               memchr(value.data, ' ', value.size) != NULL) {
        try_person(offering, index, key);
    }
    if (is_one_of(key, senders)) {
        try_connections(offering, value);
    }
    if (offering->is_empty && (is_one_of(key, senders) || is_one_of(key, others))) {
        try_near_misses(offering, index);
    }
    if (offering->is_empty) {
        try_blanks(offering, index);
        try_header_domain(offering, index);
    }
}

/* ---- All offers ---- */

static bool hides_requests(const struct rpc_search *search)
{
    struct arena arena = {0};
    struct search_plan plan;
    const bool hides = !failed(search_plan_of(search, &arena, &plan)) && plan.hides_requests;
    arena_release(&arena);
    return hides;
}

static void make_offers(struct offering *offering, const struct rpc_term *terms)
{
    const size_t term_count = offering->terms.count;
    const bool is_empty = count(offering->report, offering->asked).count == 0;
    offering->is_empty = is_empty;
    /* A pasted subject may have what looks like a key, a domain or an exclusion. */
    if (is_empty && term_count > 1) {
        try_reading(offering, 0, term_count,
                    (struct rpc_search_key){slice_of("subject"), offering->terms.plain});
    }
    /* Guessing is given up before it costs the offers that are sure. */
    const uint64_t end_at_ms = clock_monotonic_ms() + GUESSING_MS;
    for (size_t i = 0; i < term_count && clock_monotonic_ms() < end_at_ms; i++) {
        const struct search_term *term = &offering->terms.items[i];
        if (!term->excludes && term->value_count == 1) {
            try_for_term(offering, i);
        }
    }
    for (size_t i = 0; i < term_count; i++) {
        const struct search_term *term = &offering->terms.items[i];
        if (!term->excludes && term->value_count == 1 && (term->is_guess || is_empty)) {
            try_readings(offering, i);
        }
    }
    if (hides_requests(offering->asked)) {
        try_browsing(offering);
    }
    if (is_empty) {
        try_less(offering, terms);
    }
}

void search_explain(struct report *report, const struct rpc_search *asked,
                    struct rpc_explanation *out)
{
    struct offering offering = {.report = report, .asked = asked, .offers = &out->offers};
    struct rpc_term *terms = arena_alloc(&report->arena, SEARCH_TERMS_MAX, sizeof *terms);
    out->offers.items = arena_alloc(&report->arena, RPC_OFFERS_MAX, sizeof(struct rpc_offer));
    report->status = search_terms_parse(asked->value, &report->arena, &offering.terms);
    for (size_t i = 0; i < offering.terms.count; i++) {
        const struct search_term *term = &offering.terms.items[i];
        const struct slice without = rewrite(&offering, i, i + 1, (struct rpc_search_key){0});
        terms[i] = (struct rpc_term){.values = {.items = term->values, .count = term->value_count},
                                     .excludes = term->excludes,
                                     .without = slice_cut(without, SEARCH_TEXT_SIZE_MAX)};
    }
    out->terms = (union list_of_rpc_term){.items = terms, .count = offering.terms.count};
    if (!failed(report->status)) {
        make_offers(&offering, terms);
    }
}
