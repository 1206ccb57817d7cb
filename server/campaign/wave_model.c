/*
 * Studying the model of a wave, and comparing messages with it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_model.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "protocol/header_address.h"
#include "protocol/sender_tag.h"
#include "reports/public_suffix.h"
#include "wave_past.h"

static struct slice normalise_sender(struct report *report, struct slice sender, bool ignores_tags)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice key;
    if (!record_key_normalise(RECORD_KEY_SENDER, sender, buffer, &key)) {
        return sender;
    }
    key = arena_copy(&report->arena, key);
    return ignores_tags ? sender_strip_tag(key) : key;
}

static bool is_other_site(struct slice logged, struct slice domain)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice key;
    return record_key_normalise(RECORD_KEY_DOMAIN, logged, buffer, &key) &&
           (domain.size == 0 || !slice_equal(public_suffix_site(key), public_suffix_site(domain)));
}

static bool is_outside_from(const struct wave_member *member, struct slice domain)
{
    const struct slice from =
        member->from_domain.size > 0 ? member->from_domain : record_address_domain(member->from);
    return domain.size > 0 && is_other_site(from, domain);
}

/* ---- What is new ---- */

/* A campaign that begins on Friday is still new on Monday. */
#define RECENT_MS (3 * DAY_MS)
/* A partner who writes once a month has written within this time. */
#define HISTORY_MIN_MS (45 * DAY_MS)

struct study {
    struct report *report;
    const struct wave_reading *reading;
    struct wave_model *model;
    /* Mail before this time makes a value familiar. */
    uint64_t first_ms;
};

/* A search for a bank finds twelve alike statements, and nothing before the first. But mail that has reached people for
 * months without being flagged is no campaign, so the first eleven are the past of the twelfth. A bulletin that warned
 * of a link last week is no such past. */
static uint64_t find_recent(const struct wave_reading *reading)
{
    const uint64_t recent_ms = number_minus(reading->wave.last_ms, RECENT_MS);
    for (size_t i = 0; i < reading->member_count; i++) {
        const struct wave_member *member = &reading->members[i];
        if (member->message.at_ms < recent_ms && member->is_delivered && !member->is_threat &&
            !member->is_indirect) {
            return recent_ms;
        }
    }
    return 0;
}

/* Whether the retention may have deleted all earlier mail of a regular sender. */
static bool lacks_history(const struct study *study)
{
    const struct archive_reach *reach = study->report->reach;
    return reach != NULL && reach->deleted_before_ms[ARCHIVE_MAIL] != 0 &&
           reach->deleted_before_ms[ARCHIVE_MAIL] + HISTORY_MIN_MS > study->first_ms;
}

static void add_familiarity(enum familiarity *sum, enum familiarity found)
{
    if (found != FAMILIARITY_KNOWN && *sum != FAMILIARITY_NEW) {
        *sum = found;
    }
}

/* Mail of the period that has a telling value belongs to the wave. Any earlier mail makes another value familiar. */
static enum familiarity probe(struct study *study, struct search_choice choice, bool tells)
{
    struct wave_model *model = study->model;
    const enum familiarity found =
        wave_past_probe(study->report, choice, tells ? model->since_ms : study->first_ms);
    add_familiarity(&model->familiarity, found);
    return found;
}

static void study_content(struct study *study, struct search_choice choice, bool tells)
{
    /* Web requests make it familiar, too, but not those of the period, which may be clicks. */
    if (search_choice_is_key(&choice) &&
        affected_probe_choices(study->report, &choice, 1,
                               affected_memory_before(study->model->since_ms)) ==
            FAMILIARITY_KNOWN) {
        return;
    }
    const enum familiarity found = probe(study, choice, tells);
    study->model->new_count += found != FAMILIARITY_KNOWN;
    study->model->has_telling_content |= tells && found == FAMILIARITY_NEW;
    if (wave_past_is_named(study->model->observables,
                           choice.kind == RECORD_KEY_URL ? "url" : "sha256", choice.text)) {
        add_familiarity(&study->model->named_familiarity, found);
    }
}

/* An address with a tag is new each time, so its domain stands for it. Mail that reached nobody does
 * not make its sender known. */
static void study_sender(struct study *study)
{
    const struct slice sender = sender_strip_batv(study->model->member->message.sender);
    struct search_choice choice = {RECORD_KEY_SENDER, sender};
    if (sender_is_tagged(sender)) {
        choice = (struct search_choice){RECORD_KEY_SENDER_DOMAIN, record_address_domain(sender)};
    }
    if (probe(study, choice, false) == FAMILIARITY_KNOWN &&
        wave_past_was_stopped(study->report, choice, study->first_ms)) {
        study->model->familiarity = FAMILIARITY_NEW;
    }
}

/* The log has its address or only its domain. One that has sent mail, or is in the sender's site, is not new. */
static void study_reply_to(struct study *study)
{
    const struct slice logged = header_address(study->model->member->reply_to);
    const struct slice domain = record_address_domain(logged);
    const struct search_choice sender = {
        domain.size > 0 ? RECORD_KEY_SENDER : RECORD_KEY_SENDER_DOMAIN, logged};
    if (is_other_site(domain.size > 0 ? domain : logged,
                      record_address_domain(study->model->sender)) &&
        wave_past_probe(study->report, sender, study->first_ms) == FAMILIARITY_NEW) {
        (void)probe(study, (struct search_choice){RECORD_KEY_REPLY_TO, logged}, false);
    }
}

static struct slice first_recipient(const struct wave_member *member)
{
    const union codec_texts recipients = member->message.recipients;
    return recipients.count > 0 ? *recipients.items : (struct slice){0};
}

struct link_use {
    struct slice link;
    const struct wave_member *member;
};

static int compare_uses(const void *left, const void *right)
{
    return slice_compare(((const struct link_use *)left)->link,
                         ((const struct link_use *)right)->link);
}

/* A bulk mailer may have another address for each recipient. */
static bool may_have_same_sender(const struct study *study, const struct wave_member *member)
{
    const struct slice own = study->model->sender;
    const struct slice sender = normalise_sender(study->report, member->message.sender, true);
    const struct slice domain = record_address_domain(sender);
    return slice_equal(sender, own) ||
           (slice_equal(domain, record_address_domain(own)) && is_outside_from(member, domain));
}

static union codec_texts list_shared_links(const struct study *study)
{
    const struct wave_reading *reading = study->reading;
    struct buffer all = {0};
    for (size_t i = 0; i < reading->member_count + reading->nearby_count; i++) {
        const struct wave_member *member = &reading->members[i];
        const bool counts = may_have_same_sender(study, member);
        for (size_t k = 0; counts && k < member->targets.count; k++) {
            const struct link_use use = {member->targets.items[k], member};
            buffer_append(&all, &use, sizeof use);
        }
    }
    struct link_use *uses = (void *)all.data;
    const size_t count = all.size / sizeof *uses;
    struct slice *links = arena_alloc(&study->report->arena, count, sizeof *links);
    union codec_texts shared = {.items = links};
    if (count > 0) {
        qsort(uses, count, sizeof *uses, compare_uses);
    }
    for (size_t i = 0; i < count; i++) {
        if (uses[i].member->message.recipient_count > 1 ||
            (i > 0 && slice_equal(uses[i - 1].link, uses[i].link) &&
             !slice_equal(first_recipient(uses[i - 1].member), first_recipient(uses[i].member)))) {
            links[shared.count++] = uses[i].link;
        }
    }
    buffer_release(&all);
    wave_set_sort(&shared);
    return shared;
}

/* The size of the front that two links share, in whole parts of path and query. */
static size_t measure_shared(struct slice link, struct slice other)
{
    const char *bytes = link.data;
    size_t shared = 0;
    for (size_t i = 0; i < link.size && i < other.size && bytes[i] == ((const char *)other.data)[i];
         i++) {
        if (strchr("/?#=&", bytes[i]) != NULL) {
            shared = i + 1;
        }
    }
    return slice_equal(link, other) ? link.size : shared;
}

/* As much of the link as a copy for somebody else has. The whole link if none has its host. */
static struct slice find_stem(const struct study *study, struct slice link)
{
    const struct wave_member *own = study->model->member;
    const struct slice host = record_url_host(link);
    size_t size = 0;
    for (size_t i = 0;
         i < study->reading->member_count && size < link.size && report_goes_on(study->report);
         i++) {
        const struct wave_member *other = &study->reading->members[i];
        const bool is_copy = slice_equal(other->whole_subject, own->whole_subject) &&
                             !slice_equal(first_recipient(other), first_recipient(own));
        for (size_t k = 0; is_copy && k < other->targets.count; k++) {
            const size_t shared = measure_shared(link, other->targets.items[k]);
            size = shared > size ? shared : size;
        }
    }
    const struct slice stem = {link.data, size};
    return size > 0 && slice_equal(record_url_host(stem), host) ? stem : link;
}

/* Whether the link is on a new host. After a triage, the analyst must have used that host. An advisory may have quoted it
 * a few hours before the first copy came, which is no reason to take each personal link for another campaign. */
static bool study_host(struct study *study, struct slice link)
{
    struct wave_model *model = study->model;
    const struct search_choice host = affected_host_choice(record_url_host(link));
    const bool is_named = wave_past_is_named(
        model->observables, host.kind == RECORD_KEY_IP ? "ip" : "domain", host.text);
    if (!(is_named || model->is_of_search) || affected_link_is_carrier(link)) {
        return false;
    }
    if (is_named && wave_past_probe(study->report, host, model->since_ms) == FAMILIARITY_NEW) {
        model->named_familiarity = FAMILIARITY_NEW;
        return true;
    }
    return model->is_of_search &&
           wave_past_probe(study->report, host, number_minus(model->since_ms, AFFECTED_LEAD_MS)) ==
               FAMILIARITY_NEW;
}

static void study_links(struct study *study)
{
    struct wave_model *model = study->model;
    const union codec_texts links = model->member->targets;
    struct slice *fixed = arena_alloc(&study->report->arena, links.count, sizeof *fixed);
    struct slice *stems = arena_alloc(&study->report->arena, links.count, sizeof *stems);
    model->fixed_links.items = fixed;
    model->stems.items = stems;
    model->shared_links = list_shared_links(study);
    for (size_t i = 0; i < links.count; i++) {
        const struct slice link = links.items[i];
        if (!affected_is_banner(link)) {
            study_content(study, (struct search_choice){RECORD_KEY_URL, link},
                          wave_past_is_link_named(model->observables, link));
        }
        const bool may_vary = study_host(study, link) && !wave_set_has(model->shared_links, link);
        const struct slice stem = may_vary ? find_stem(study, link) : link;
        if (stem.size < link.size) {
            stems[model->stems.count++] = stem;
        } else {
            fixed[model->fixed_links.count++] = link;
        }
    }
    wave_set_sort(&model->stems);
}

void wave_model_take_guesses(struct wave_model *model, union list_of_rpc_triage_guess guesses)
{
    for (size_t i = 0; i < guesses.count; i++) {
        const struct slice code = guesses.items[i].code;
        model->is_partly_logged |= slice_is(code, "unlogged") || slice_is(code, "cut");
        model->is_unconfirmed |= slice_is(code, TRIAGE_GUESS_UNCONFIRMED);
    }
}

void wave_model_study(struct report *report, const struct wave_reading *reading,
                      struct wave_model *model)
{
    model->recent_ms = model->is_of_search ? find_recent(reading) : 0;
    model->since_ms = number_max(model->since_ms, model->recent_ms);
    struct study study = {report, reading, model,
                          number_max(reading->wave.first_ms, model->recent_ms)};
    const struct wave_member *member = model->member;
    model->familiarity = FAMILIARITY_KNOWN;
    model->is_partly_logged |= member->is_crowded;
    model->sender = normalise_sender(report, member->message.sender, true);
    study_sender(&study);
    study_reply_to(&study);
    model->named_familiarity = model->familiarity == FAMILIARITY_NEW && lacks_history(&study)
                                   ? FAMILIARITY_UNKNOWN
                                   : model->familiarity;
    study_links(&study);
    for (size_t i = 0; i < member->files.count; i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        struct slice digest;
        if (record_key_normalise(RECORD_KEY_SHA256, member->files.items[i], buffer, &digest)) {
            study_content(&study, (struct search_choice){RECORD_KEY_SHA256, digest},
                          wave_past_is_named(model->observables, "sha256", digest));
        }
    }
}

/* ---- Comparing ---- */

static bool are_sets_equal(union codec_texts one, union codec_texts other)
{
    bool is_equal = one.count == other.count;
    for (size_t i = 0; i < one.count && is_equal; i++) {
        is_equal = slice_equal(one.items[i], other.items[i]);
    }
    return is_equal;
}

/* The longest of the stems that the link begins with; empty if there is none. */
static struct slice match_stem(union codec_texts stems, struct slice link)
{
    struct slice found = slice_of("");
    for (size_t i = 0; i < stems.count; i++) {
        const struct slice stem = stems.items[i];
        if (stem.size > found.size && stem.size < link.size &&
            memcmp(stem.data, link.data, stem.size) == 0) {
            found = stem;
        }
    }
    return found;
}

static bool has_same_links(const struct wave_model *model, union codec_texts links)
{
    struct slice stems[RECORD_OBSERVABLES_MAX];
    union codec_texts varying = {.items = stems};
    if (links.count != model->member->targets.count || links.count > RECORD_OBSERVABLES_MAX) {
        return false;
    }
    for (size_t i = 0; i < links.count; i++) {
        const struct slice link = links.items[i];
        if (wave_set_has(model->fixed_links, link)) {
            continue;
        }
        if (wave_set_has(model->shared_links, link)) {
            return false;
        }
        stems[varying.count++] = match_stem(model->stems, link);
    }
    const bool has_all_fixed = links.count - varying.count == model->fixed_links.count;
    wave_set_sort(&varying);
    return has_all_fixed && are_sets_equal(varying, model->stems);
}

static bool has_same_sender(struct report *report, const struct wave_model *model,
                            const struct wave_member *member, struct search_choice *out)
{
    const struct slice logged = normalise_sender(report, member->message.sender, false);
    const struct slice domain = record_address_domain(logged);
    *out = (struct search_choice){RECORD_KEY_SENDER, sender_strip_batv(logged)};
    if (is_outside_from(member, domain)) {
        *out = (struct search_choice){RECORD_KEY_SENDER_DOMAIN, domain};
        if (model->has_telling_content && !model->is_partly_logged &&
            slice_equal(domain, record_address_domain(model->sender))) {
            return true;
        }
    }
    /* Mail without a tag may forge a sender whose real mail has one. */
    const bool ignores_tags = sender_is_tagged(model->member->message.sender);
    return slice_equal(ignores_tags ? sender_strip_tag(logged) : logged, model->sender);
}

unsigned wave_model_compare(struct report *report, const struct wave_model *model,
                            const struct wave_member *member, struct search_choice *sender)
{
    const struct wave_member *own = model->member;
    const struct {
        enum wave_difference difference;
        bool is_same;
    } rows[] = {
        {WAVE_OTHER_DIRECTION, member->is_outgoing == own->is_outgoing},
        {WAVE_OTHER_SENDER, has_same_sender(report, model, member, sender)},
        {WAVE_OTHER_HEADER, member->other_header.size == 0},
        {WAVE_OTHER_SUBJECT, slice_equal(member->whole_subject, own->whole_subject)},
        {WAVE_OTHER_LINKS, has_same_links(model, member->targets)},
        {WAVE_OTHER_FILES, are_sets_equal(member->files, own->files)},
    };
    unsigned differences = 0;
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (!rows[i].is_same && member != own) {
            differences |= rows[i].difference;
        }
    }
    return differences;
}

bool wave_model_has_copy(struct report *report, const struct wave_model *model,
                         const struct wave_member *member)
{
    struct search_choice sender;
    /* The customers of a bulk mailer share the fronts of their links. */
    const bool ignores_author = model->has_telling_content && model->stems.count == 0;
    const unsigned ignored = ignores_author ? WAVE_OTHER_SENDER | WAVE_OTHER_HEADER : 0;
    return (wave_model_compare(report, model, member, &sender) & ~ignored) == 0;
}
