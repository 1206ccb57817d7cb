/*
 * Judging features by their rarity at this site, and joining them into the search of a wave.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "triage_features.h"

#include <stdarg.h>
#include <stdio.h>

#include "malware.h"
#include "protocol/header_address.h"
#include "protocol/sender_tag.h"
#include "search_count.h"
#include "triage_identify.h"
#include "triage_others.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* For a count that the index cannot decide, such as that of a subject. */
#define READING_MS 40

/* Of the report's time, so much is left for the wave's people. */
#define PEOPLE_MS 3000

/* Links leave space for the three weak features. */
#define STRONG_MAX (TRIAGE_FEATURES_MAX - 3)

/* Of the search of a wave: what is kept for the classes, and for a pair of criteria. */
#define CLASSES_SIZE 32
#define PAIR_SIZE_MAX 700
#define EXCLUSIONS_SIZE_MAX 600

/* A link or file with more earlier mail is not taken for that of an older wave. */
#define OLDER_WAVE_COUNT_MAX 200

enum feature_kind {
    FEATURE_SENDER,
    FEATURE_SENDER_DOMAIN,
    FEATURE_FROM,
    FEATURE_REPLY_TO,
    FEATURE_FILE,
    FEATURE_HOST,
    FEATURE_LINK,
    FEATURE_SENDER_SUBJECT,
    FEATURE_SUBJECT,
    FEATURE_IP,
};

static const struct kind_row {
    const char *name;
    /* The key of a text that finds it, and the one under which it may have been seen before. */
    const char *key;
    const char *earlier_key;
    /* It stands in the mail's body, and web requests can have it. */
    bool is_content;
    bool is_weak;
} kinds[] = {
    [FEATURE_SENDER] = {"sender", "sender", .earlier_key = SEARCH_KEY_ADDRESS},
    [FEATURE_SENDER_DOMAIN] = {"sender_domain", "sender_domain", .earlier_key = "domain"},
    [FEATURE_FROM] = {"from", "header_from", .earlier_key = SEARCH_KEY_ADDRESS},
    [FEATURE_REPLY_TO] = {"reply_to", "reply_to", .earlier_key = SEARCH_KEY_ADDRESS},
    [FEATURE_FILE] = {"file", "sha256", .is_content = true},
    [FEATURE_HOST] = {"host", "domain", .is_content = true},
    [FEATURE_LINK] = {"link", "url", .is_content = true},
    [FEATURE_SENDER_SUBJECT] = {"sender_subject", .key = "subject"},
    [FEATURE_SUBJECT] = {"subject", "subject", .is_weak = true},
    [FEATURE_IP] = {"ip", "ip", .is_weak = true},
};

static bool says(struct slice text, const char *word)
{
    return slice_equal(text, slice_of(word));
}

static bool is_kind(const struct rpc_triage_feature *feature, enum feature_kind kind)
{
    return says(feature->kind, kinds[kind].name);
}

static bool is_content(const struct rpc_triage_feature *feature)
{
    bool found = false;
    for (size_t kind = 0; kind < COUNT(kinds) && !found; kind++) {
        found = kinds[kind].is_content && is_kind(feature, (enum feature_kind)kind);
    }
    return found;
}

/* ---- Texts of searches ---- */

/* A copy in the report's arena; empty after a failure. */
static struct slice keep(struct report *report, struct slice text)
{
    const struct slice copy = arena_try_copy(&report->arena, text);
    if (copy.data == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "triage a mail");
        return slice_of("");
    }
    return copy;
}

/* Empty if it is too long for a search. */
static PRINTF_LIKE(2, 3) struct slice format_text(struct report *report, const char *format, ...)
{
    char text[RECORD_KEY_SIZE_MAX + 1];
    va_list arguments;
    va_start(arguments, format);
    const int size = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return keep(report, slice_of(size >= 0 && (size_t)size < sizeof text ? text : ""));
}

static struct slice criterion(struct report *report, const char *key, struct slice value)
{
    struct buffer text = {0};
    search_value_print(&text, slice_of(key), value);
    const struct slice kept = keep(report, buffer_slice(&text));
    buffer_release(&text);
    return kept;
}

/* False if the text is no search, as that of a subject without a word. */
static bool plan_text(struct report *report, struct slice text, struct period period,
                      struct search_plan *out)
{
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY), .value = text};
    if (text.size == 0 || failed(report->status)) {
        return false;
    }
    const struct status status = search_plan_of(&search, &report->arena, out);
    out->period = period;
    if (status.code != STATUS_INVALID) {
        report->status = status;
    }
    return !failed(status);
}

static struct search_count count_text(struct report *report, struct slice text,
                                      struct period period)
{
    struct search_plan plan;
    return plan_text(report, text, period, &plan) ? search_count(report, &plan, READING_MS)
                                                  : (struct search_count){0};
}

/* The reports of a mail leave through the gateways with its links, and are no part of its wave. */
static const char *classes_of(const struct triage_features *features)
{
    return says(features->record->direction, "outgoing") ? "class:mail"
                                                         : "class:mail -class:outgoing";
}

/* The mail of a period that has a feature. */
static bool plan_mail(const struct triage_features *features, struct slice query,
                      struct period period, struct search_plan *out)
{
    struct report *report = features->report;
    return plan_text(report, format_text(report, "%.*s %s", SLICE_ARG(query), classes_of(features)),
                     period, out);
}

/* ---- One feature ---- */

struct candidate {
    enum feature_kind kind;
    struct rpc_triage_feature view;
    /* The search for what makes it familiar. */
    struct slice earlier;
};

static struct candidate candidate_of(struct report *report, enum feature_kind kind,
                                     struct slice value)
{
    const struct kind_row *row = &kinds[kind];
    const bool is_address =
        kind == FEATURE_HOST && affected_host_choice(value).kind == RECORD_KEY_IP;
    const struct slice query = criterion(report, is_address ? "ip" : row->key, value);
    return (struct candidate){
        .kind = kind,
        .view = {.kind = slice_of(row->name), .value = keep(report, value), .query = query},
        .earlier = row->earlier_key != NULL ? criterion(report, row->earlier_key, value) : query};
}

static void count_in_period(const struct triage_features *features, struct candidate *candidate)
{
    struct report *report = features->report;
    struct rpc_triage_feature *view = &candidate->view;
    const struct period period = {.from_ms = features->since_ms};
    const struct search_count mail = count_text(
        report, format_text(report, "%.*s %s", SLICE_ARG(view->query), classes_of(features)),
        period);
    view->messages = mail.count;
    view->at_least = view->at_least || !mail.is_exact;
    if (kinds[candidate->kind].is_content) {
        const struct search_count all = count_text(report, view->query, period);
        view->requests = all.requests;
        view->at_least = view->at_least || !all.is_exact;
    }
}

/* Set `why` and the counts. False if the candidate cannot be searched for. */
static bool judge(struct triage_features *features, struct candidate *candidate)
{
    struct report *report = features->report;
    struct rpc_triage_feature *view = &candidate->view;
    const struct kind_row *row = &kinds[candidate->kind];
    const struct period memory =
        row->is_content ? features->link_memory : affected_memory_before(features->since_ms);
    struct search_plan plan;
    if (view->query.size > RECORD_KEY_SIZE_MAX - CLASSES_SIZE) {
        features->is_cut = true;
        return false;
    }
    if (!plan_text(report, candidate->earlier, memory, &plan)) {
        return false;
    }
    const enum familiarity found = row->is_weak ? FAMILIARITY_KNOWN : affected_probe(report, &plan);
    if (found == FAMILIARITY_KNOWN) {
        const struct search_count earlier = affected_count_earlier(report, &plan, READING_MS);
        view->earlier_messages = earlier.count - earlier.requests;
        view->earlier_requests = earlier.requests;
        view->at_least = !earlier.is_exact;
        view->why = slice_of(row->is_weak ? "weak" : "familiar");
    } else {
        view->why = slice_of(found == FAMILIARITY_NEW ? "new" : "unknown");
        features->is_limited = features->is_limited || found != FAMILIARITY_NEW;
    }
    view->used = found == FAMILIARITY_NEW;
    count_in_period(features, candidate);
    return true;
}

static const struct rpc_triage_feature *find_feature(const struct triage_features *features,
                                                     struct slice query)
{
    for (size_t i = 0; i < features->count; i++) {
        if (slice_equal(features->items[i].query, query)) {
            return &features->items[i];
        }
    }
    return NULL;
}

static bool has_space(struct triage_features *features, enum feature_kind kind)
{
    const bool found =
        features->count < (kind < FEATURE_SENDER_SUBJECT ? STRONG_MAX : TRIAGE_FEATURES_MAX);
    features->is_cut = features->is_cut || !found;
    return found;
}

static void add(struct triage_features *features, const struct candidate *candidate)
{
    struct search_plan plan;
    if (find_feature(features, candidate->view.query) == NULL &&
        has_space(features, candidate->kind) &&
        plan_text(features->report, candidate->view.query, (struct period){0}, &plan)) {
        features->terms[features->count] = plan.terms;
        features->items[features->count++] = candidate->view;
    }
}

/* Whether it is worth listing. */
static bool judge_new(struct triage_features *features, struct candidate *candidate)
{
    return candidate->view.value.size > 0 &&
           find_feature(features, candidate->view.query) == NULL &&
           has_space(features, candidate->kind) && judge(features, candidate);
}

static void judge_and_add(struct triage_features *features, struct candidate candidate)
{
    if (judge_new(features, &candidate)) {
        add(features, &candidate);
    }
}

/* See triage_others_vouch(). */
static bool is_vouched_for(struct triage_features *features,
                           const struct rpc_triage_feature *feature, uint64_t bit)
{
    struct search_plan plan;
    const struct slice host =
        is_kind(feature, FEATURE_HOST) ? feature->value : record_url_host(feature->value);
    return is_content(feature) && (feature->messages > 0 || feature->at_least) &&
           plan_mail(features, feature->query, (struct period){.from_ms = features->since_ms},
                     &plan) &&
           triage_others_vouch(features, &plan, host, bit);
}

/* ---- Domains ---- */

static struct slice after(struct slice text, char mark)
{
    const char *at = text.size == 0 ? NULL : memchr(text.data, mark, text.size);
    return at == NULL
               ? (struct slice){0}
               : (struct slice){at + 1, text.size - (size_t)(at + 1 - (const char *)text.data)};
}

/* Empty above a name that somebody can register, as far as its form tells: "example.co.jp". */
static struct slice parent_of(struct slice domain)
{
    const struct slice parent = after(domain, '.');
    const struct slice top = after(parent, '.');
    const bool is_registry = top.size == 2 && parent.size <= strlen("com.au");
    return top.size == 0 || is_registry ? (struct slice){0} : parent;
}

static uint64_t total_of(const struct candidate *candidate)
{
    return candidate->view.messages + candidate->view.requests;
}

/* Senders vary the front of a name. Move up to the lowest new domain that finds the most, but not
 * to that of a provider, whose other customers are harmless. */
static void widen(struct triage_features *features, struct candidate *candidate)
{
    struct report *report = features->report;
    struct slice domain = parent_of(candidate->view.value);
    for (; candidate->view.used && domain.size > 0; domain = parent_of(domain)) {
        struct candidate wider = candidate_of(report, candidate->kind, domain);
        if (candidate->kind == FEATURE_SENDER_DOMAIN) {
            wider.view.query =
                criterion(report, "sender", format_text(report, "@%.*s", SLICE_ARG(domain)));
        }
        if (!judge(features, &wider) || !wider.view.used ||
            is_vouched_for(features, &wider.view, 0)) {
            return;
        }
        if (total_of(&wider) > total_of(candidate)) {
            *candidate = wider;
        }
    }
}

/* ---- The features of a mail ---- */

/* Empty if the text has no such form. */
static struct slice one_form(struct report *report, enum record_key_kind kind, struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice value;
    return record_key_normalise(kind, text, buffer, &value) ? keep(report, value) : slice_of("");
}

/* What the log says, or else the file. */
static struct slice address_of(struct report *report, struct slice logged, struct slice read)
{
    const struct slice address = one_form(report, RECORD_KEY_SENDER, logged);
    return address.size > 0 ? address : one_form(report, RECORD_KEY_SENDER, read);
}

static void set_aside(struct rpc_triage_feature *feature, const char *why)
{
    feature->why = slice_of(why);
    feature->used = false;
}

/* A new colleague's address would draw honest mail into the wave, and containing would delete it. */
static bool is_of_outgoing_domain(const struct triage_features *features, struct slice address)
{
    struct slice sender = features->record->sender;
    return says(features->record->direction, "outgoing") &&
           triage_is_own(address, &(struct codec_list){.items = &sender, .count = 1});
}

static bool is_listed_as_own(const struct triage_features *features, struct slice domain)
{
    const struct record_observable observable = {.type = slice_of("domain"), .value = domain};
    return own_domain_find(features->own, &observable) != NULL;
}

static void add_sender(struct triage_features *features, struct slice address)
{
    struct candidate sender = candidate_of(features->report, FEATURE_SENDER, address);
    struct candidate domain =
        candidate_of(features->report, FEATURE_SENDER_DOMAIN, after(address, '@'));
    /* No search finds an address that has a tag under its earlier tags. */
    if (sender_is_tagged(address)) {
        sender.earlier = domain.earlier;
    }
    if (!judge_new(features, &sender)) {
        return;
    }
    const bool is_own = is_of_outgoing_domain(features, address);
    if (is_own && sender.view.used) {
        set_aside(&sender.view, "own");
    }
    add(features, &sender);
    if (judge_new(features, &domain)) {
        if (is_own && domain.view.used) {
            set_aside(&domain.view, "own");
        }
        widen(features, &domain);
        if (!domain.view.used || total_of(&domain) > total_of(&sender)) {
            add(features, &domain);
        }
    }
}

static void add_header(struct triage_features *features, enum feature_kind kind,
                       struct slice address)
{
    struct report *report = features->report;
    struct candidate header = candidate_of(report, kind, address);
    if (kind == FEATURE_REPLY_TO) {
        header.earlier = format_text(report, "%.*s or %.*s", SLICE_ARG(header.earlier),
                                     SLICE_ARG(header.view.query));
    }
    if (!judge_new(features, &header)) {
        return;
    }
    /* The sender writes the header To, often with the address of From. */
    const struct codec_list *recipients =
        features->record->mid != 0 ? &features->record->recipients : &features->mail->recipients;
    if (header.view.used &&
        (triage_is_own(address, recipients) || is_listed_as_own(features, after(address, '@')) ||
         is_of_outgoing_domain(features, address))) {
        set_aside(&header.view, "own");
    }
    add(features, &header);
    if (kind == FEATURE_REPLY_TO && header.view.used) {
        /* Whoever gets the replies may write again from there. But the address may be an honest one. */
        struct candidate sender = candidate_of(report, FEATURE_SENDER, address);
        if (judge_new(features, &sender) && sender.view.used && sender.view.messages > 0) {
            set_aside(&sender.view, "weak");
            add(features, &sender);
        }
        /* Mail logs name only the domain of that header. */
        struct candidate domain = candidate_of(report, kind, after(address, '@'));
        domain.earlier = format_text(report, "domain:%.*s or %.*s", SLICE_ARG(domain.view.value),
                                     SLICE_ARG(domain.view.query));
        if (judge_new(features, &domain) && domain.view.used &&
            total_of(&domain) > total_of(&header)) {
            add(features, &domain);
        }
    }
}

static void add_files(struct triage_features *features, const struct codec_list *files)
{
    const struct message_attachment *items = files->items;
    struct report *report = features->report;
    for (size_t i = 0; i < files->count; i++) {
        struct candidate file = candidate_of(report, FEATURE_FILE,
                                             one_form(report, RECORD_KEY_SHA256, items[i].sha256));
        file.view.label = items[i].name;
        judge_and_add(features, file);
    }
}

/* Whether a host that tells is this one or lies above it. */
static bool is_covered(const struct triage_features *features, struct slice host)
{
    for (; host.size > 0; host = after(host, '.')) {
        const struct rpc_triage_feature *feature =
            find_feature(features, criterion(features->report, kinds[FEATURE_HOST].key, host));
        if (feature != NULL && feature->used) {
            return true;
        }
    }
    return false;
}

static void add_link(struct triage_features *features, enum feature_kind kind, struct slice link)
{
    struct report *report = features->report;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    const struct slice url = one_form(report, RECORD_KEY_URL, affected_link_target(link, buffer));
    const struct slice name = record_url_host(url);
    const struct rpc_triage_feature *address =
        find_feature(features, criterion(report, "ip", name));
    if (name.size == 0 || affected_is_banner(url) || is_covered(features, name) ||
        (address != NULL && address->used)) {
        return;
    }
    struct candidate candidate = candidate_of(report, kind, kind == FEATURE_HOST ? name : url);
    if (!judge_new(features, &candidate)) {
        return;
    }
    if (kind == FEATURE_HOST && affected_host_choice(name).kind != RECORD_KEY_IP) {
        widen(features, &candidate);
    }
    /* The front page of a familiar host says no more than the host. */
    const bool is_front_page =
        kind == FEATURE_LINK && after(after(after(url, '/'), '/'), '/').size == 0;
    if (candidate.view.used || !is_front_page) {
        add(features, &candidate);
    }
}

static void add_links(struct triage_features *features, enum feature_kind kind)
{
    const struct record_observable *observables = features->record->observables.items;
    const struct slice *links = features->mail->links.items;
    for (size_t i = 0; i < features->mail->links.count; i++) {
        add_link(features, kind, links[i]);
    }
    for (size_t i = 0; i < features->record->observables.count; i++) {
        if (says(observables[i].type, "url")) {
            add_link(features, kind, observables[i].value);
        }
    }
}

/* The site's own banners and signatures are quoted in any reply. */
static void set_aside_own_links(struct triage_features *features)
{
    const struct message_record *record = features->record;
    const bool is_outgoing = says(record->direction, "outgoing");
    for (size_t i = 0; i < features->count; i++) {
        struct rpc_triage_feature *feature = &features->items[i];
        const bool is_link = is_kind(feature, FEATURE_LINK);
        const struct slice host = is_link ? record_url_host(feature->value) : feature->value;
        if (feature->used && (is_link || is_kind(feature, FEATURE_HOST)) &&
            (is_listed_as_own(features, host) ||
             (!is_outgoing && triage_is_own_domain(host, &record->recipients)))) {
            set_aside(feature, "footer");
        }
    }
}

/* A mail has a bait. So if all its new links and files seem harmless, they are used nonetheless. */
static void set_aside_shared(struct triage_features *features)
{
    bool is_shared[TRIAGE_FEATURES_MAX] = {0};
    bool has_bait = false;
    for (size_t i = 0; i < features->count; i++) {
        const struct rpc_triage_feature *feature = &features->items[i];
        if (feature->used && is_content(feature)) {
            is_shared[i] = is_vouched_for(features, feature, UINT64_C(1) << i);
            has_bait = has_bait || !is_shared[i];
        }
    }
    for (size_t i = 0; i < features->count && has_bait; i++) {
        if (is_shared[i]) {
            set_aside(&features->items[i], "shared");
        }
    }
}

static void set_aside_footers(struct triage_features *features)
{
    const bool has_new_host = triage_features_use(features, kinds[FEATURE_HOST].name);
    for (size_t i = 0; i < features->count && has_new_host; i++) {
        struct rpc_triage_feature *feature = &features->items[i];
        if (feature->used && is_kind(feature, FEATURE_LINK) &&
            affected_is_senders_page(features->report, feature->value, features->link_memory)) {
            set_aside(feature, "footer");
        }
    }
}

/* A partner's abused account, or a bulk mailer with an address and a link for each recipient: the
 * copies may share only a new subject. It is used if it finds a copy that nothing else does. The
 * search is by words, so it also finds longer subjects, which are no reason to use it. */
static void add_sender_subject(struct triage_features *features, struct slice sender)
{
    struct report *report = features->report;
    struct slice by_sender = criterion(report, "sender", sender);
    const struct rpc_triage_feature *known = find_feature(features, by_sender);
    if (known != NULL && (known->used || sender_is_tagged(sender))) {
        sender = after(sender, '@');
        by_sender = criterion(report, kinds[FEATURE_SENDER_DOMAIN].key, sender);
        known = find_feature(features, by_sender);
    }
    struct candidate pair = candidate_of(report, FEATURE_SENDER_SUBJECT, features->record->subject);
    struct search_plan plan;
    pair.view.label = sender;
    pair.view.query = pair.earlier =
        format_text(report, "%.*s %.*s", SLICE_ARG(by_sender), SLICE_ARG(pair.view.query));
    if (known == NULL || known->used || pair.view.query.size > PAIR_SIZE_MAX ||
        !judge_new(features, &pair) ||
        !plan_mail(features, pair.view.query, (struct period){.from_ms = features->since_ms},
                   &plan)) {
        return;
    }
    if (pair.view.used && triage_features_match(features, features->record)) {
        const struct triage_others others = triage_others_compare(features, &plan);
        if (others.is_complete && others.unmatched_copy_count == 0) {
            set_aside(&pair.view, "weak");
        }
    }
    add(features, &pair);
}

void triage_features_find(struct triage_features *features)
{
    struct report *report = features->report;
    const struct message_record *record = features->record;
    const struct rpc_reported_mail *mail = features->mail;
    /* Until an upgrade has ended, a search finds a sender only with its tag. */
    const struct slice sender = store_key_level(report->store) < RECORD_LINKS_LEVEL
                                    ? address_of(report, record->sender, mail->sender)
                                    : address_of(report, sender_strip_batv(record->sender),
                                                 sender_strip_batv(mail->sender));
    const struct slice from = address_of(report, header_address(record->from), mail->from);
    report->end_at_ms -= PEOPLE_MS;
    features->is_cut |= record->cut;
    add_sender(features, sender);
    if (!slice_equal(sender_strip_tag(from), sender_strip_tag(sender))) {
        add_header(features, FEATURE_FROM, from);
    }
    add_header(features, FEATURE_REPLY_TO,
               address_of(report, header_address(record->reply_to), mail->reply_to));
    add_links(features, FEATURE_HOST);
    add_files(features, &mail->files);
    add_files(features, &record->attachments);
    add_links(features, FEATURE_LINK);
    set_aside_shared(features);
    set_aside_own_links(features);
    set_aside_footers(features);
    add_sender_subject(features, sender);
    judge_and_add(features, candidate_of(report, FEATURE_SUBJECT,
                                         record->mid != 0 ? record->subject : mail->subject));
    judge_and_add(features, candidate_of(report, FEATURE_IP, record->sender_ip));
    report->end_at_ms += PEOPLE_MS;
}

/* ---- When the wave began ---- */

static void lower(uint64_t *first_ms, uint64_t at_ms)
{
    if (at_ms != 0 && (*first_ms == 0 || at_ms < *first_ms)) {
        *first_ms = at_ms;
    }
}

static void find_onset(const struct triage_features *features,
                       const struct rpc_triage_feature *feature, uint64_t limit_ms,
                       struct triage_onset *onset)
{
    struct report *report = features->report;
    struct search_plan plan;
    if (!plan_text(report, feature->query, affected_memory_before(limit_ms), &plan)) {
        return;
    }
    const bool is_recent = affected_probe(report, &plan) == FAMILIARITY_NEW;
    const bool is_rare = is_content(feature) && feature->earlier_messages <= OLDER_WAVE_COUNT_MAX;
    if (!(is_recent || is_rare) ||
        !plan_mail(features, feature->query, affected_memory_before(features->since_ms), &plan)) {
        return;
    }
    const struct triage_others earlier = triage_others_compare(features, &plan);
    if ((is_recent || !earlier.has_other_subject) && earlier.first_ms > onset->any_ms) {
        onset->any_ms = earlier.first_ms;
    }
    if (is_recent && !earlier.has_other_subject) {
        lower(&onset->copy_ms, earlier.first_ms);
    }
}

struct triage_onset triage_features_onset(const struct triage_features *features, uint64_t limit_ms)
{
    struct triage_onset onset = {0};
    features->report->end_at_ms -= PEOPLE_MS;
    for (size_t i = 0; i < features->count && limit_ms < features->since_ms; i++) {
        const struct rpc_triage_feature *feature = &features->items[i];
        /* A familiar sender may have a subject twice. */
        if (says(feature->why, "familiar") && !is_kind(feature, FEATURE_SENDER_SUBJECT)) {
            find_onset(features, feature, limit_ms, &onset);
        }
    }
    features->report->end_at_ms += PEOPLE_MS;
    return onset;
}

/* ---- The analyst's choice ---- */

static bool switch_exactly(struct triage_features *features, struct slice name, bool used)
{
    bool is_known = false;
    for (size_t i = 0; i < features->count; i++) {
        struct rpc_triage_feature *feature = &features->items[i];
        if (slice_equal(name, feature->query) || slice_equal(name, feature->value) ||
            slice_equal(name, feature->kind)) {
            is_known = true;
            features->asked |= (uint64_t)used << i;
            feature->used = used;
            feature->switched = used != says(feature->why, "new");
        }
    }
    return is_known;
}

/* A link on a new host is no feature of its own, so it names that host. */
static struct status switch_named(struct triage_features *features, struct slice name, bool used)
{
    bool is_known = switch_exactly(features, name, used);
    for (struct slice host = record_url_host(one_form(features->report, RECORD_KEY_URL, name));
         !is_known && after(host, '.').size > 0; host = after(host, '.')) {
        const struct slice query = criterion(features->report, kinds[FEATURE_HOST].key, host);
        const struct rpc_triage_feature *feature = find_feature(features, query);
        is_known = feature != NULL && !says(feature->why, "familiar") &&
                   switch_exactly(features, query, used);
    }
    return is_known ? OK
                    : fail(STATUS_INVALID,
                           "this mail has no feature %.*s\nName a value or a kind of its list.",
                           SLICE_ARG(slice_cut(name, 120)));
}

struct status triage_features_switch(struct triage_features *features,
                                     const struct rpc_triage_query *asked)
{
    const struct slice *on = asked->use.items;
    const struct slice *off = asked->ignore.items;
    struct status status = OK;
    for (size_t i = 0; i < asked->use.count && !failed(status); i++) {
        status = switch_named(features, on[i], true);
    }
    for (size_t i = 0; i < asked->ignore.count && !failed(status); i++) {
        status = switch_named(features, off[i], false);
    }
    return status;
}

/* ---- The wave ---- */

/* Two criteria that must both match. */
struct pair {
    struct slice first;
    struct slice second;
};

/* The subject of a familiar sender, if that is used. Otherwise the record alone. */
static struct pair pair_of(const struct triage_features *features)
{
    struct report *report = features->report;
    const struct message_record *record = features->record;
    for (size_t i = 0; i < features->count; i++) {
        const struct rpc_triage_feature *feature = &features->items[i];
        if (feature->used && is_kind(feature, FEATURE_SENDER_SUBJECT)) {
            const bool is_address = after(feature->label, '@').size > 0;
            const char *key = kinds[is_address ? FEATURE_SENDER : FEATURE_SENDER_DOMAIN].key;
            return (struct pair){criterion(report, key, feature->label),
                                 criterion(report, "subject", feature->value)};
        }
    }
    return (struct pair){format_text(report, "mid:%llu", (unsigned long long)record->mid),
                         criterion(report, "serial", record->serial)};
}

/* Whether a feature finds a message that none of the joined ones finds. */
static bool finds_more(const struct triage_features *features, size_t index, const bool *is_joined)
{
    struct search_choice choices[SEARCH_VALUES_MAX];
    struct report *report = features->report;
    struct search_plan plan;
    if (!plan_mail(features, features->items[index].query,
                   (struct period){.from_ms = features->since_ms}, &plan)) {
        return true;
    }
    struct search_term *joined = &plan.terms.items[plan.terms.count++];
    *joined = (struct search_term){.excludes = true, .choices = choices};
    for (size_t i = 0; i < features->count; i++) {
        if (is_joined[i]) {
            choices[joined->count++] = features->terms[i].items[0].choices[0];
        }
    }
    const struct search_count found = search_count(report, &plan, READING_MS);
    return found.count > 0 || !found.is_exact;
}

static bool is_joinable(const struct rpc_triage_feature *feature)
{
    return feature->used && !is_kind(feature, FEATURE_SENDER_SUBJECT) &&
           (feature->messages > 0 || feature->at_least);
}

/* How many features before it are of its kind and find as many messages, as a signature's links do. */
static size_t count_similar(const struct triage_features *features, size_t index)
{
    const struct rpc_triage_feature *feature = &features->items[index];
    size_t count = 0;
    for (size_t i = 0; i < index; i++) {
        const struct rpc_triage_feature *other = &features->items[i];
        count += is_joinable(other) && other->messages == feature->messages &&
                 slice_equal(other->kind, feature->kind);
    }
    return count;
}

/* Those that can be joined, and their count. Each round takes one of those that are similar, so
 * that a long signature does not crowd out the bait. */
static size_t list_in_rounds(const struct triage_features *features,
                             size_t order[TRIAGE_FEATURES_MAX])
{
    size_t count = 0;
    for (size_t round = 0; round < features->count; round++) {
        for (size_t i = 0; i < features->count && count < features->count; i++) {
            order[count] = i;
            count += is_joinable(&features->items[i]) && count_similar(features, i) == round;
        }
    }
    return count;
}

/* The used features that find mail, each with an "or" after it, as many as a search takes. */
static struct slice join(struct triage_features *features, size_t size_max)
{
    static const char word[] = " or ";
    bool is_joined[TRIAGE_FEATURES_MAX] = {0};
    struct slice text = slice_of("");
    size_t count = 0;
    size_t order[TRIAGE_FEATURES_MAX] = {0};
    const size_t listed = list_in_rounds(features, order);
    for (size_t place = 0; place < listed; place++) {
        const size_t i = order[place];
        const struct rpc_triage_feature *feature = &features->items[i];
        is_joined[i] = count + 1 < SEARCH_VALUES_MAX &&
                       text.size + feature->query.size + strlen(word) <= size_max;
        features->is_cut |= !is_joined[i] && is_content(feature);
        if (is_joined[i]) {
            text = format_text(features->report, "%.*s%.*s%s", SLICE_ARG(text),
                               SLICE_ARG(feature->query), word);
            count++;
        } else if (finds_more(features, i, is_joined)) {
            features->is_limited = true;
        }
    }
    return text;
}

/* The outsiders that the search would find, each after a blank. A chosen feature stands for
 * all mail that has it. */
static struct slice exclude_outsiders(struct triage_features *features)
{
    struct report *report = features->report;
    struct slice text = slice_of("");
    uint64_t used = 0;
    for (size_t i = 0; i < features->count; i++) {
        used |= (uint64_t)features->items[i].used << i;
    }
    for (size_t i = 0; i < features->outsider_count; i++) {
        const struct triage_outsider *outsider = &features->outsiders[i];
        const struct slice term = criterion(report, "sender", outsider->address);
        if ((outsider->features & used) != 0 &&
            (outsider->features & used & features->asked) == 0 &&
            text.size + strlen(" -") + term.size <= EXCLUSIONS_SIZE_MAX) {
            text = format_text(report, "%.*s -%.*s", SLICE_ARG(text), SLICE_ARG(term));
            features->left_out_count++;
        }
    }
    return text;
}

/* A search has no brackets, so "A or (x and y)" is written as "A or x  A or y". */
struct rpc_search triage_features_search(struct triage_features *features)
{
    struct report *report = features->report;
    const struct pair pair = pair_of(features);
    const struct slice exclusions = exclude_outsiders(features);
    const size_t size_max = RECORD_KEY_SIZE_MAX - CLASSES_SIZE - exclusions.size;
    struct slice any = {0};
    struct slice text;
    if (triage_features_match(features, features->record) &&
        !triage_features_use(features, kinds[FEATURE_SENDER_SUBJECT].name)) {
        any = join(features, size_max);
    }
    if (any.size > 0) {
        any.size -= strlen("or ");
        text = format_text(report, "%.*s%s", SLICE_ARG(any), classes_of(features));
    } else {
        any = join(features, (size_max - pair.first.size - pair.second.size) / 2);
        text = format_text(report, "%.*s%.*s %.*s%.*s %s", SLICE_ARG(any), SLICE_ARG(pair.first),
                           SLICE_ARG(any), SLICE_ARG(pair.second), classes_of(features));
    }
    text = format_text(report, "%.*s%.*s", SLICE_ARG(text), SLICE_ARG(exclusions));
    return (struct rpc_search){
        .key = slice_of(SEARCH_KEY_QUERY), .value = text, .since_ms = features->since_ms};
}

static bool is_aside(const struct rpc_triage_feature *feature)
{
    return !feature->used && (says(feature->why, "shared") || says(feature->why, "footer"));
}

size_t triage_features_count_aside(const struct triage_features *features)
{
    size_t count = 0;
    for (size_t i = 0; i < features->count; i++) {
        const struct rpc_triage_feature *feature = &features->items[i];
        count += is_aside(feature) &&
                 (feature->messages > 1 || feature->requests > 0 || says(feature->why, "shared"));
    }
    return count;
}

static enum familiarity familiarity_of(const struct triage_features *features,
                                       const struct rpc_triage_feature *feature)
{
    if (feature->used) {
        const bool is_asked = (features->asked >> (size_t)(feature - features->items) & 1U) != 0;
        return is_asked ? FAMILIARITY_NEW
                        : affected_familiarity_of_telling(features->report, feature->value,
                                                          features->since_ms);
    }
    if (feature->switched || is_aside(feature)) {
        return FAMILIARITY_IGNORED;
    }
    return says(feature->why, "familiar") ? FAMILIARITY_KNOWN : FAMILIARITY_UNKNOWN;
}

void triage_features_links(const struct triage_features *features, struct affected_wave *wave)
{
    for (size_t i = 0; i < features->count; i++) {
        const struct rpc_triage_feature *feature = &features->items[i];
        const bool is_host = is_kind(feature, FEATURE_HOST);
        if (!is_host && !is_kind(feature, FEATURE_LINK)) {
            continue;
        }
        struct affected_link *link =
            affected_links_add(is_host ? &wave->hosts : &wave->urls, features->report,
                               is_host ? affected_host_choice(feature->value).kind : RECORD_KEY_URL,
                               feature->value, features->since_ms);
        if (link != NULL) {
            link->familiarity = familiarity_of(features, feature);
            wave->has_hidden_link |= feature->used && link->familiarity == FAMILIARITY_KNOWN;
        }
    }
}

bool triage_features_of(const struct triage_features *features,
                        const struct message_record *message, struct codec_list *out)
{
    struct slice *names = arena_try_alloc(&features->report->arena, COUNT(kinds), sizeof *names);
    *out = (struct codec_list){.items = names};
    for (size_t kind = 0; kind < COUNT(kinds) && names != NULL; kind++) {
        bool found = false;
        for (size_t i = 0; i < features->count && !found; i++) {
            found = features->items[i].used && says(features->items[i].kind, kinds[kind].name) &&
                    search_terms_match(&features->terms[i], message);
        }
        if (found) {
            names[out->count++] = slice_of(kinds[kind].name);
        }
    }
    return names != NULL;
}

bool triage_features_match(const struct triage_features *features,
                           const struct message_record *message)
{
    bool found = false;
    for (size_t i = 0; i < features->count && !found; i++) {
        found = features->items[i].used && search_terms_match(&features->terms[i], message);
    }
    return found;
}

bool triage_features_same_subject(const struct triage_features *features,
                                  const struct message_record *message)
{
    return message->subject.size > 0 && slice_equal(message->subject, features->record->subject);
}

bool triage_features_is_reported(const struct triage_features *features,
                                 const struct message_record *message)
{
    const struct message_record *record = features->record;
    return message->mid == record->mid && slice_equal(message->serial, record->serial);
}

bool triage_features_are_unlogged(const struct triage_features *features)
{
    bool found = false;
    for (size_t i = 0; i < features->count && !found; i++) {
        found = features->items[i].used && is_content(&features->items[i]) &&
                !search_terms_match(&features->terms[i], features->record);
    }
    return found;
}

/* The messages of the period that the query finds, and none of the used features. */
static uint64_t count_outside(const struct triage_features *features, struct slice query)
{
    struct search_plan plan;
    return plan_mail(features, query, (struct period){.from_ms = features->since_ms}, &plan)
               ? triage_others_compare(features, &plan).unmatched_count
               : 0;
}

uint64_t triage_features_count_doubtful(const struct triage_features *features)
{
    uint64_t count = 0;
    for (size_t i = 0; i < features->count; i++) {
        const struct rpc_triage_feature *feature = &features->items[i];
        /* A bulk mailer's address is new in each copy, so its domain and subject stand for it. */
        if ((is_kind(feature, FEATURE_SENDER) ||
             (is_kind(feature, FEATURE_SENDER_SUBJECT) && count == 0)) &&
            !feature->used && !feature->switched) {
            count += count_outside(features, feature->query);
        }
    }
    return count;
}

bool triage_features_miss_malware(const struct triage_features *features)
{
    const char *infected =
        malware_finding_of(features->record) != NULL ? "" : " verdict:malware or verdict:virus";
    bool found = false;
    for (size_t i = 0; i < features->count && !found; i++) {
        const struct rpc_triage_feature *file = &features->items[i];
        found = is_kind(file, FEATURE_FILE) && !file->used &&
                count_outside(features, format_text(features->report, "%.*s%s",
                                                    SLICE_ARG(file->query), infected)) > 0;
    }
    return found;
}

uint64_t triage_features_count_same_subject(const struct triage_features *features)
{
    for (size_t i = 0; i < features->count; i++) {
        const struct rpc_triage_feature *feature = &features->items[i];
        struct search_plan plan;
        if (is_kind(feature, FEATURE_SUBJECT) && !feature->used && feature->earlier_messages == 0 &&
            plan_mail(features, feature->query, (struct period){.from_ms = features->since_ms},
                      &plan)) {
            return triage_others_compare(features, &plan).unmatched_copy_count;
        }
    }
    return 0;
}

bool triage_features_have_bait(const struct triage_features *features,
                               const struct message_record *message)
{
    bool has_all = true;
    for (size_t i = 0; i < features->count && has_all; i++) {
        const struct rpc_triage_feature *feature = &features->items[i];
        has_all = !feature->used || !is_content(feature) ||
                  search_terms_match(&features->terms[i], message);
    }
    return has_all;
}

bool triage_features_relate(const struct triage_features *features,
                            const struct message_record *message)
{
    bool found = triage_features_same_subject(features, message) ||
                 triage_features_is_reported(features, message);
    for (size_t i = 0; i < features->count && !found; i++) {
        const struct rpc_triage_feature *feature = &features->items[i];
        found = (is_kind(feature, FEATURE_SENDER) || (feature->used && !is_content(feature))) &&
                search_terms_match(&features->terms[i], message);
    }
    return found;
}

/* Whether somebody requested this domain or address, other than at the hosts that are used. */
static bool has_other_requests(const struct triage_features *features, struct slice name)
{
    struct report *report = features->report;
    struct slice text = format_text(report, "%.*s class:web",
                                    SLICE_ARG(candidate_of(report, FEATURE_HOST, name).view.query));
    struct search_plan plan;
    size_t term_count = 2;
    for (size_t i = 0; i < features->count && term_count < SEARCH_TERMS_MAX; i++) {
        const struct rpc_triage_feature *host = &features->items[i];
        if (host->used && is_kind(host, FEATURE_HOST)) {
            text = format_text(report, "%.*s -%.*s", SLICE_ARG(text), SLICE_ARG(host->query));
            term_count++;
        }
    }
    return !plan_text(report, text, (struct period){.from_ms = features->since_ms}, &plan) ||
           affected_probe(report, &plan) != FAMILIARITY_NEW;
}

bool triage_features_is_observable(const struct triage_features *features,
                                   const struct rpc_triage_feature *feature)
{
    if (!feature->used || is_kind(feature, FEATURE_SUBJECT) ||
        is_kind(feature, FEATURE_SENDER_SUBJECT)) {
        return false;
    }
    return is_content(feature) || after(feature->value, '@').size > 0 ||
           !has_other_requests(features, feature->value);
}

bool triage_features_use(const struct triage_features *features, const char *kind)
{
    bool found = false;
    for (size_t i = 0; i < features->count && !found; i++) {
        found = features->items[i].used && says(features->items[i].kind, kind);
    }
    return found;
}
