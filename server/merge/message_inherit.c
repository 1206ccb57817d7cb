/*
 * What a split or rewritten copy inherits from its original.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_inherit.h"

#include "message_merge.h"
#include "protocol/record_alias.h"
#include "protocol/record_fact.h"
#include "protocol/record_making.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "protocol/record_tls.h"
#include "protocol/roster.h"

static bool is_to_rewritten_original(const struct message_relation *relation)
{
    return slice_equal(relation->relation, slice_of(RELATION_KIND_REWRITTEN_FROM));
}

static bool keeps_recipients(const struct message_relation *relation)
{
    return is_to_rewritten_original(relation) && !message_rewrite_redirects(relation->reason);
}

static bool replaces_original(const struct message_relation *relation)
{
    return is_to_rewritten_original(relation) &&
           !slice_equal(relation->reason, slice_of(MESSAGE_SPAM_RELEASE));
}

static bool is_to_original(const struct message_relation *relation)
{
    return slice_equal(relation->relation, slice_of(RELATION_KIND_SPLIT_FROM)) ||
           is_to_rewritten_original(relation);
}

static uint64_t find_related(const struct message_record *record,
                             bool (*fits)(const struct message_relation *relation))
{
    const struct message_relation *relations = record->relations.items;
    for (size_t i = 0; i < record->relations.count; i++) {
        if (fits(&relations[i])) {
            return relations[i].mid;
        }
    }
    return 0;
}

const struct message_relation *message_find_original(const struct message_record *record)
{
    for (size_t i = 0; i < record->relations.count; i++) {
        if (is_to_original(&record->relations.items[i])) {
            return &record->relations.items[i];
        }
    }
    return NULL;
}

uint64_t message_original(const struct message_record *record)
{
    return find_related(record, is_to_original);
}

bool message_is_copy_of(const struct message_record *copy, const struct message_record *original)
{
    return message_original(copy) == original->mid && copy->last_ms >= original->start_ms &&
           copy->start_ms <= original->last_ms;
}

uint64_t message_first_copy(const struct message_record *record)
{
    return find_related(record, message_relation_is_to_copy);
}

static const struct message_relation *
find_last(const struct message_record *record,
          bool (*fits)(const struct message_relation *relation))
{
    const struct message_relation *relations = record->relations.items;
    const struct message_relation *last = NULL;
    for (size_t i = 0; i < record->relations.count; i++) {
        if (fits(&relations[i]) && (last == NULL || relations[i].mid > last->mid)) {
            last = &relations[i];
        }
    }
    return last;
}

const struct message_relation *message_find_last_copy(const struct message_record *record)
{
    return find_last(record, message_relation_is_to_copy);
}

const struct message_relation *message_find_last_successor(const struct message_record *record)
{
    return find_last(record, message_relation_leads_on);
}

/* A record that adds nothing to this one. */
static struct message_record blank_of(const struct message_record *record)
{
    return (struct message_record){.serial = record->serial,
                                   .mid = record->mid,
                                   .start_ms = record->start_ms,
                                   .last_ms = record->start_ms,
                                   .disposition =
                                       slice_of(message_disposition_name(MESSAGE_PENDING))};
}

/* The recipients that the original still had, under their numbers. */
static void inherit_recipients(struct message_record expanded, struct arena *arena,
                               struct message_record *out)
{
    const struct message_record *original = &expanded;
    roster_expand(&expanded, arena);
    const struct message_outcome *before = original->outcomes.items;
    struct message_outcome *outcomes =
        arena_alloc(arena, original->outcomes.count, sizeof *outcomes);
    struct slice *recipients = arena_alloc(arena, original->outcomes.count, sizeof *recipients);
    size_t count = 0;
    for (size_t i = 0; i < original->outcomes.count; i++) {
        enum message_disposition disposition = disposition_of_name(before[i].disposition);
        bool is_open = disposition == MESSAGE_PENDING || disposition == MESSAGE_QUARANTINED ||
                       disposition == MESSAGE_FINISHED;
        if (is_open && before[i].recipient.size > 0) {
            recipients[count] = before[i].recipient;
            outcomes[count++] = (struct message_outcome){.rid = before[i].rid,
                                                         .recipient = before[i].recipient,
                                                         .disposition = out->disposition,
                                                         .at_ms = out->start_ms};
        }
    }
    out->recipients = (union codec_texts){
        .items = recipients,
        .count = count < MESSAGE_RECIPIENTS_MAX ? count : MESSAGE_RECIPIENTS_MAX};
    out->outcomes = (union list_of_message_outcome){.items = outcomes, .count = count};
    /* Those that the original does not list were not seen to leave it. */
    out->recipient_count = count + original->recipient_count - message_listed_count(original);
    if (original->roster.size != 0) {
        roster_fold(out, (struct slice){0}, NULL, arena);
    }
}

void message_inherit_rejections(struct message_record original, bool is_last_copy,
                                struct arena *arena, struct message_record *copy)
{
    /* A roster has no rejected recipients. */
    bool has_rejected = false;
    for (size_t i = 0; !has_rejected && i < original.outcomes.count; i++) {
        has_rejected =
            message_disposition_is(original.outcomes.items[i].disposition, MESSAGE_REJECTED);
    }
    if (!has_rejected) {
        return;
    }
    roster_expand(&original, arena);
    struct message_outcome *rejected =
        arena_alloc(arena, original.outcomes.count, sizeof *rejected);
    const struct message_outcome *outcomes = original.outcomes.items;
    const struct message_record own = *copy;
    struct message_record note = blank_of(copy);
    size_t remaining = 0;
    note.outcomes.items = rejected;
    for (size_t i = 0; i < original.outcomes.count; i++) {
        if (message_disposition_is(outcomes[i].disposition, MESSAGE_REJECTED)) {
            rejected[note.outcomes.count++] = outcomes[i];
        } else if (!message_disposition_is(outcomes[i].disposition, MESSAGE_SPLIT)) {
            remaining++;
        }
    }
    /* A full list of relations does not show that the copy's recipients have left already. */
    const bool is_earlier =
        original.relations.count < MESSAGE_RELATIONS_MAX || original.last_ms < own.start_ms;
    const bool takes_all =
        remaining > 0 && (find_related(copy, replaces_original) == original.mid ||
                          (is_earlier && own.recipient_count >= remaining + own.aliases.count));
    /* Alone, they would say that the copy was rejected. */
    if (note.outcomes.count == 0 || own.outcomes.count == 0 || !(is_last_copy || takes_all)) {
        return;
    }
    message_merge(&note, &own, arena, copy);
}

void message_inherit(const struct message_record *copy, const struct message_record *original,
                     struct arena *arena, struct message_record *out)
{
    struct message_record content = blank_of(copy);
    facts_inherit(FACT_HEIR_COPY, original, copy, &content);
    record_tls_set_plain(&content, record_tls_is_plain(original));
    content.verdicts = record_verdicts_to_inherit(original, arena);
    if (copy->recipient_count == 0 && find_related(copy, keeps_recipients) != 0) {
        inherit_recipients(*original, arena, &content);
    }
    message_merge(&content, copy, arena, out);
    message_inherit_rejections(*original, false, arena, out);
    message_aliases_inherit(out, original->aliases, arena);
}

void message_pass_on(const struct message_record *original, const struct message_record *earlier,
                     struct arena *arena, struct message_record *out)
{
    struct slice *findings = arena_alloc(arena, earlier->verdicts.count, sizeof *findings);
    struct message_record note = blank_of(original);
    note.passed_on.items = findings;
    for (size_t i = 0; i < earlier->verdicts.count; i++) {
        struct slice finding = slice_of(record_verdict_class(earlier->verdicts.items[i]));
        if (finding.size > 0 && !record_has_passed_on(&note, finding)) {
            findings[note.passed_on.count++] = finding;
        }
    }
    message_merge(&note, original, arena, out);
}
