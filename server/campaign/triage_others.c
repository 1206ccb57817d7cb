/*
 * Walks through the mail that has a feature.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "triage_others.h"

#include "base/array.h"
#include "base/clock.h"
#include "protocol/sender_tag.h"

/* For one feature; a mail may have 64. */
#define WALK_MS 500

static bool walk(struct report *report, const struct search_plan *plan, void *context,
                 message_finder_visit visit)
{
    const uint64_t end_at_ms = clock_monotonic_ms() + WALK_MS;
    struct message_finder finder = {.end_at_ms = end_at_ms < report->end_at_ms ? end_at_ms : 0,
                                    .context = context,
                                    .visit = visit};
    return affected_walk(report, plan, &finder);
}

/* ---- Comparing ---- */

struct comparing {
    const struct triage_features *features;
    struct triage_others found;
};

static struct status visit_compared(void *context, const struct message_story *story)
{
    struct comparing *comparing = context;
    struct triage_others *found = &comparing->found;
    const struct message_record *message = &story->whole;
    if (found->first_ms == 0 || message->start_ms < found->first_ms) {
        found->first_ms = message->start_ms;
    }
    const bool is_copy = triage_features_same_subject(comparing->features, message);
    const bool is_unmatched = !triage_features_match(comparing->features, message) &&
                              !triage_features_is_reported(comparing->features, message);
    found->has_other_subject |= !is_copy;
    found->unmatched_count += is_unmatched;
    found->unmatched_copy_count += is_unmatched && is_copy;
    return OK;
}

struct triage_others triage_others_compare(const struct triage_features *features,
                                           const struct search_plan *plan)
{
    struct comparing comparing = {.features = features};
    comparing.found.is_complete = walk(features->report, plan, &comparing, visit_compared);
    return comparing.found;
}

/* ---- Senders of unrelated mail ---- */

struct vouching {
    struct triage_features *features;
    /* Envelope senders: of mail that is related to the reported one, and of the rest. */
    struct affected_links related;
    struct affected_links unrelated;
};

static struct status visit_sender(void *context, const struct message_story *story)
{
    struct vouching *vouching = context;
    const struct message_record *message = &story->whole;
    const bool is_related = triage_features_relate(vouching->features, message);
    (void)affected_links_add(is_related ? &vouching->related : &vouching->unrelated,
                             vouching->features->report, RECORD_KEY_SENDER,
                             sender_strip_batv(message->sender), message->start_ms);
    return vouching->features->report->status;
}

static bool is_listed(const struct affected_links *senders, struct slice address)
{
    bool found = false;
    for (size_t i = 0; i < senders->count && !found; i++) {
        found = slice_equal(senders->items[i].value, address);
    }
    return found;
}

static bool is_familiar(const struct triage_features *features, struct slice address)
{
    struct search_choice choices[] = {{RECORD_KEY_SENDER, address},
                                      {RECORD_KEY_RECIPIENT, address}};
    return affected_probe_choices(features->report, choices, COUNT(choices),
                                  affected_memory_before(features->since_ms)) == FAMILIARITY_KNOWN;
}

/* Whether mail of the period went to the sender before its own came. `feature` may be NULL. */
static bool was_written_to(const struct triage_features *features,
                           const struct affected_link *sender, const struct search_term *feature)
{
    struct report *report = features->report;
    struct search_choice recipient = {RECORD_KEY_RECIPIENT, sender->value};
    struct search_plan plan = {
        .terms = {.items = {{.choices = &recipient, .count = 1}}, .count = 1},
        .period = {features->since_ms, sender->first_ms}};
    if (period_is_empty(plan.period) || failed(report->status)) {
        return false;
    }
    if (feature != NULL) {
        plan.terms.items[plan.terms.count++] = *feature;
    }
    const bool found = affected_probe(report, &plan) == FAMILIARITY_KNOWN;
    return found;
}

static void note_outsider(struct triage_features *features, struct slice address, uint64_t bit)
{
    size_t i = 0;
    while (i < features->outsider_count && !slice_equal(features->outsiders[i].address, address)) {
        i++;
    }
    if (i < TRIAGE_OUTSIDERS_MAX) {
        features->outsiders[i].address = address;
        features->outsiders[i].features |= bit;
        features->outsider_count += i == features->outsider_count;
    }
}

bool triage_others_vouch(struct triage_features *features, const struct search_plan *plan,
                         struct slice host, uint64_t bit)
{
    struct vouching vouching = {.features = features};
    bool vouches = false;
    (void)walk(features->report, plan, &vouching, visit_sender);
    for (size_t i = 0; i < vouching.unrelated.count; i++) {
        const struct affected_link *sender = &vouching.unrelated.items[i];
        if (is_listed(&vouching.related, sender->value)) {
            continue;
        }
        /* A reply to a report quotes the phishing mail, which does not make it harmless. */
        if (is_familiar(features, sender->value)) {
            note_outsider(features, sender->value, bit);
            vouches = vouches || !was_written_to(features, sender, &plan->terms.items[0]);
        } else if (was_written_to(features, sender, NULL)) {
            note_outsider(features, sender->value, bit);
        } else {
            vouches = vouches || record_is_in_domain(host, record_address_domain(sender->value));
        }
    }
    return vouches;
}
