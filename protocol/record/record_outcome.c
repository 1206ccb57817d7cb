/*
 * What became of a message, recipient by recipient, and what that makes of the whole.
 *
 * An outcome that is final (delivered, bounced ...) never gives way to one that is not; of two
 * others the later one holds. So the order in which accounts are put together does not matter.
 *
 * The message's own disposition is the one that needs attention: a message that one of two
 * recipients has is "partial", one that is held for anybody is "quarantined".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_outcome.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/number.h"
#include "protocol/record_action.h"
#include "protocol/record_route.h"
#include "protocol/roster.h"

/* By enum message_disposition. `weight` decides between two final outcomes of one recipient, or two
 * of the same second; `attention` between recipients. */
static const struct {
    bool is_final;
    unsigned weight;
    unsigned attention;
} ranks[MESSAGE_DISPOSITION_COUNT] = {
    [MESSAGE_PENDING] = {false, 1, 7},     [MESSAGE_FINISHED] = {false, 2, 5},
    [MESSAGE_QUARANTINED] = {false, 3, 9}, [MESSAGE_SPLIT] = {true, 4, 0},
    [MESSAGE_ABORTED] = {true, 5, 3},      [MESSAGE_REJECTED] = {true, 6, 4},
    [MESSAGE_DROPPED] = {true, 7, 6},      [MESSAGE_BOUNCED] = {true, 8, 8},
    [MESSAGE_PARTIAL] = {true, 9, 2},      [MESSAGE_DELIVERED] = {true, 10, 1},
};

bool message_disposition_asked(struct slice word, enum message_disposition *out)
{
    static const struct {
        const char *shown;
        enum message_disposition stored;
    } rows[] = {
        {"allowed", MESSAGE_DELIVERED}, {"partly delivered", MESSAGE_PARTIAL},
        {"blocked", MESSAGE_DROPPED},   {MESSAGE_DELETED, MESSAGE_DROPPED},
        {"denied", MESSAGE_REJECTED},   {MESSAGE_REJECTED_MAIL, MESSAGE_REJECTED},
        {"rewritten", MESSAGE_SPLIT},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (slice_equal(word, slice_of(rows[i].shown))) {
            *out = rows[i].stored;
            return true;
        }
    }
    return message_disposition_parse(word, out);
}

static enum message_disposition disposition_of(const struct message_outcome *outcome)
{
    enum message_disposition disposition = MESSAGE_PENDING;
    return message_disposition_parse(outcome->disposition, &disposition) ? disposition
                                                                         : MESSAGE_PENDING;
}

/* A presumed outcome is not final, and weighs less than the hold that it was made of. */
static enum message_disposition claim_of(const struct message_outcome *outcome)
{
    return message_outcome_is_presumed(outcome) ? MESSAGE_FINISHED : disposition_of(outcome);
}

static bool names_next_attempt(const struct message_outcome *outcome)
{
    const struct slice words = slice_of("pending till");
    return outcome->response.size >= words.size &&
           memcmp(outcome->response.data, words.data, words.size) == 0;
}

bool message_outcome_is_schedule(const struct message_outcome *outcome,
                                 const struct message_outcome *reason)
{
    return names_next_attempt(outcome) && !names_next_attempt(reason) &&
           reason->response.size > 0 && disposition_of(reason) == MESSAGE_PENDING;
}

static int compare_claims(const struct message_outcome *left, const struct message_outcome *right)
{
    enum message_disposition l = claim_of(left);
    enum message_disposition r = claim_of(right);
    int by_weight = number_compare(ranks[l].weight, ranks[r].weight);
    int by_time = number_compare(left->at_ms, right->at_ms);
    if (ranks[l].is_final != ranks[r].is_final) {
        return ranks[l].is_final ? 1 : -1;
    }
    /* A CEF line may end a second later, and say less. */
    const int by_detail = number_compare(left->response.size > 0, right->response.size > 0);
    const int of_final[] = {by_weight, by_detail, by_time};
    const int of_open[] = {by_time, by_weight, 0};
    const int *orders = ranks[l].is_final ? of_final : of_open;
    for (size_t i = 0; i < COUNT(of_final); i++) {
        if (orders[i] != 0) {
            return orders[i];
        }
    }
    if (message_outcome_is_schedule(left, right) || message_outcome_is_schedule(right, left)) {
        return names_next_attempt(left) ? -1 : 1;
    }
    int by_response = slice_compare(left->response, right->response);
    return by_response != 0 ? by_response : slice_compare(left->host, right->host);
}

bool message_outcome_yields(const struct message_outcome *known,
                            const struct message_outcome *other)
{
    return compare_claims(known, other) < 0;
}

bool message_outcome_is_followed(const struct message_outcome *known,
                                 const struct message_outcome *next)
{
    enum message_disposition k = disposition_of(known);
    enum message_disposition n = disposition_of(next);
    return !ranks[k].is_final || (ranks[n].is_final && ranks[n].weight >= ranks[k].weight);
}

/* Rejected ones have no number, and stand last. */
static int compare_places(const void *left, const void *right)
{
    const struct message_outcome *l = left;
    const struct message_outcome *r = right;
    const struct slice rejected = slice_of(message_disposition_name(MESSAGE_REJECTED));
    int by_kind = number_compare(slice_equal(l->disposition, rejected),
                                 slice_equal(r->disposition, rejected));
    int by_number = number_compare(l->rid, r->rid);
    if (by_kind != 0 || by_number != 0) {
        return by_kind != 0 ? by_kind : by_number;
    }
    return slice_compare(l->recipient, r->recipient);
}

static bool has_relation(const struct message_record *record, const char *name)
{
    for (size_t i = 0; i < record->relations.count; i++) {
        if (slice_equal(record->relations.items[i].relation, slice_of(name))) {
            return true;
        }
    }
    return false;
}

static bool went_on_as_others(const struct message_record *record)
{
    return has_relation(record, "split_into") || has_relation(record, "rewritten_as");
}

bool message_relation_is_to_copy(const struct message_relation *relation)
{
    return slice_equal(relation->relation, slice_of(RELATION_KIND_SPLIT_INTO)) ||
           slice_equal(relation->relation, slice_of(RELATION_KIND_REWRITTEN_AS));
}

static const struct message_relation *find_relation(const struct message_record *record,
                                                    uint64_t mid, bool is_to_copy)
{
    const struct message_relation *relations = record->relations.items;
    for (size_t i = 0; i < record->relations.count; i++) {
        if (relations[i].mid == mid && relations[i].serial.size == 0 &&
            message_relation_is_to_copy(&relations[i]) == is_to_copy) {
            return &relations[i];
        }
    }
    return NULL;
}

bool message_may_be_held(const struct message_record *record)
{
    return record->actions.count > 0 ||
           message_disposition_is(record->disposition, MESSAGE_QUARANTINED) ||
           message_disposition_is(record->disposition, MESSAGE_PARTIAL);
}

/* Between the lines of a message and those of one that is made from it. */
#define MAKING_DELAY_MAX_MS UINT64_C(600000)

/* The line that tells of a bounce or notice is not in the source's record, which may end long before it. */
static bool may_have_generated(const struct message_record *source,
                               const struct message_record *made)
{
    return made->last_ms + MAKING_DELAY_MAX_MS >= source->start_ms &&
           (made->start_ms <= source->last_ms + MAKING_DELAY_MAX_MS ||
            message_disposition_is(source->disposition, MESSAGE_PENDING) ||
            message_may_be_held(source));
}

bool message_is_made_from(const struct message_record *made, const struct message_record *source)
{
    const struct message_relation *to_source = find_relation(made, source->mid, false);
    const bool is_named = find_relation(source, made->mid, true) != NULL;
    if (to_source != NULL &&
        slice_equal(to_source->relation, slice_of(RELATION_KIND_GENERATED_FROM))) {
        return may_have_generated(source, made);
    }
    if (made->start_ms > source->last_ms + MAKING_DELAY_MAX_MS) {
        return is_named && to_source != NULL && slice_equal(made->sender, source->sender);
    }
    return (is_named || to_source != NULL) && made->last_ms >= source->start_ms;
}

bool message_was_rewritten(const struct message_record *record)
{
    return has_relation(record, "rewritten_as") && !has_relation(record, "split_into");
}

bool message_has_disposition(const struct message_record *record,
                             enum message_disposition disposition)
{
    bool found = message_disposition_is(record->disposition, disposition);
    for (size_t i = 0; !found && i < record->outcomes.count; i++) {
        found = message_disposition_is(record->outcomes.items[i].disposition, disposition);
    }
    return found;
}

bool message_rewrite_redirects(struct slice reason)
{
    static const char action[] = "alt-rcpt-to";
    if (reason.size == 0) {
        return false;
    }
    const char *name = memchr(reason.data, '\'', reason.size);
    size_t size = name == NULL ? reason.size : (size_t)(name - (const char *)reason.data);
    return memmem(reason.data, size, action, sizeof action - 1) != NULL;
}

/* What the whole message met, each recipient met whose own story had not ended. */
static void share(const struct message_record *record, struct message_outcome *outcome)
{
    const struct message_outcome *overall = &record->overall;
    bool is_open = !ranks[claim_of(outcome)].is_final;
    if (overall->disposition.size > 0 && is_open && message_outcome_yields(outcome, overall)) {
        outcome->disposition = overall->disposition;
        outcome->response = overall->response;
        outcome->at_ms = overall->at_ms;
    }
    if (record->finished && disposition_of(outcome) == MESSAGE_PENDING) {
        /* A copy of released spam takes only the recipients that it names. */
        const bool went_on = went_on_as_others(record) &&
                             !slice_equal(outcome->response, slice_of(MESSAGE_SPAM_RELEASE));
        enum message_disposition end = went_on ? MESSAGE_SPLIT : MESSAGE_FINISHED;
        outcome->disposition = slice_of(message_disposition_name(end));
    }
}

/* `remaining` is the message's last hold that has not ended, or NULL. */
static void apply_actions(const struct message_record *record,
                          const struct quarantine_event *remaining, struct message_outcome *outcome)
{
    if (record->actions.count == 0 || disposition_of(outcome) != MESSAGE_QUARANTINED) {
        return;
    }
    const struct message_action *action = message_action_ending(record, outcome);
    if (action == NULL) {
        return;
    }
    if (remaining != NULL && message_quarantine_name(remaining->text).size > 0) {
        outcome->response = remaining->text;
    } else {
        message_outcome_presume(action, outcome);
    }
}

static enum message_disposition without_recipients(const struct message_record *record,
                                                   enum message_disposition overall)
{
    if (overall != MESSAGE_PENDING || !record->finished) {
        return overall;
    }
    return went_on_as_others(record) ? MESSAGE_SPLIT : MESSAGE_FINISHED;
}

static void settle_outcome(const struct message_record *record,
                           const struct quarantine_event *remaining,
                           struct message_outcome *outcome)
{
    share(record, outcome);
    apply_actions(record, remaining, outcome);
    if (message_outcome_is_handed_on(record, outcome)) {
        outcome->disposition = slice_of(message_disposition_name(MESSAGE_SPLIT));
    }
}

void message_record_settle(struct message_record *record)
{
    struct message_outcome *outcomes = record->outcomes.items;
    const struct quarantine_event *remaining =
        record->actions.count > 0 ? message_last_hold(record) : NULL;
    struct message_outcome overall = record->overall;
    apply_actions(record, remaining, &overall);
    const struct message_outcome *worst = &overall;
    enum message_disposition disposition = without_recipients(record, disposition_of(&overall));
    bool is_delivered = false;
    bool went_on = false;
    if (record->outcomes.count > 1) {
        qsort(outcomes, record->outcomes.count, sizeof(*outcomes), compare_places);
    }
    for (size_t i = 0; i < record->outcomes.count; i++) {
        settle_outcome(record, remaining, &outcomes[i]);
        enum message_disposition own = disposition_of(&outcomes[i]);
        is_delivered = is_delivered || own == MESSAGE_DELIVERED;
        went_on = went_on || own == MESSAGE_SPLIT;
        if (i == 0 || ranks[own].attention >= ranks[disposition].attention) {
            disposition = own;
            worst = &outcomes[i];
        }
    }
    /* Why the whole message was rejected matters more than why one recipient was before that. */
    bool is_rejected = disposition == MESSAGE_REJECTED && record->overall.response.size > 0 &&
                       disposition_of(&record->overall) == MESSAGE_REJECTED;
    record->response = is_rejected ? record->overall.response : worst->response;
    if (is_delivered && disposition != MESSAGE_DELIVERED) {
        disposition = MESSAGE_PARTIAL;
    } else if (went_on && disposition == MESSAGE_REJECTED) {
        disposition = MESSAGE_SPLIT; /* It was accepted for the others. */
    }
    record->disposition = slice_of(message_disposition_name(disposition));
}

/* ----------------------------------------------------------------------------------- quarantines */

struct slice message_quarantine_name(struct slice text)
{
    const char *open = text.size == 0 ? NULL : memchr(text.data, '"', text.size);
    const char *end = open == NULL ? NULL : (const char *)text.data + text.size;
    const char *close = open == NULL ? NULL : memchr(open + 1, '"', (size_t)(end - open - 1));
    return close == NULL ? (struct slice){0} : (struct slice){open + 1, (size_t)(close - open - 1)};
}

bool message_event_holds(const struct message_record *record, size_t index)
{
    const struct quarantine_event *events = record->quarantine_events.items;
    bool holds = message_disposition_is(events[index].action, MESSAGE_QUARANTINED);
    for (size_t later = index + 1; holds && later < record->quarantine_events.count; later++) {
        holds = !slice_equal(message_quarantine_name(events[later].text),
                             message_quarantine_name(events[index].text));
    }
    const struct message_outcome hold = {.response = events[index].text,
                                         .at_ms = events[index].at_ms};
    return holds && message_action_ending(record, &hold) == NULL;
}

const struct quarantine_event *message_last_hold(const struct message_record *record)
{
    for (size_t i = record->quarantine_events.count; i > 0; i--) {
        if (message_event_holds(record, i - 1)) {
            return &record->quarantine_events.items[i - 1];
        }
    }
    return NULL;
}

/* --------------------------------------------------------------------------------------- cutting */

uint64_t message_listed_count(const struct message_record *record)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    uint64_t count = 0;
    for (size_t i = 0; record->roster.size > 0 && i < record->outcomes.count; i++) {
        count += outcomes[i].recipient.size > 0 && disposition_of(&outcomes[i]) != MESSAGE_REJECTED;
    }
    count = count > record->recipients.count ? count : record->recipients.count;
    return count < record->recipient_count ? count : record->recipient_count;
}

static uint64_t highest_rid(const struct message_record *record)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    uint64_t highest = 0;
    for (size_t i = 0; i < record->outcomes.count; i++) {
        highest = outcomes[i].rid > highest ? outcomes[i].rid : highest;
    }
    return highest;
}

/* The index of the delivery that ended last, or SIZE_MAX. One that only a roster tells of has no time of its own. */
static size_t find_last_delivery(const struct message_record *record)
{
    const struct message_outcome *all = record->outcomes.items;
    size_t last = SIZE_MAX;
    for (size_t i = 0; i < record->outcomes.count; i++) {
        const bool is_dated = record->roster.size == 0 || roster_outcome_is_dated(&all[i]);
        if (is_dated && disposition_of(&all[i]) == MESSAGE_DELIVERED &&
            (last == SIZE_MAX || all[i].at_ms > all[last].at_ms)) {
            last = i;
        }
    }
    return last;
}

/* `dispositions` has a bit for each that may go. The last delivery stays, because it tells the message's delay. */
static void remove_surplus(struct message_record *record, size_t kept, unsigned dispositions,
                           size_t counts[MESSAGE_DISPOSITION_COUNT])
{
    union list_of_message_outcome *list = &record->outcomes;
    struct message_outcome *outcomes = list->items;
    uint64_t highest = highest_rid(record);
    const size_t last = find_last_delivery(record);
    bool has_highest = false;
    /* Those that stay gather at the list's end, from `tail` on. */
    size_t tail = list->count;
    size_t at = list->count;
    for (; at > kept && list->count > MESSAGE_OUTCOMES_MAX; at--) {
        enum message_disposition own = disposition_of(&outcomes[at - 1]);
        if (!has_highest && own != MESSAGE_REJECTED && outcomes[at - 1].rid == highest) {
            has_highest = true;
        } else if (at - 1 != last && (dispositions >> own & 1U) != 0 && counts[own] > 1) {
            counts[own]--;
            list->count--;
            record->cut = true;
            continue;
        }
        outcomes[--tail] = outcomes[at - 1];
    }
    memmove(&outcomes[at], &outcomes[tail], (list->count - at) * sizeof *outcomes);
}

bool message_outcomes_cut_after(struct message_record *record, size_t kept)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    if (record->outcomes.count <= MESSAGE_OUTCOMES_MAX) {
        return false;
    }
    size_t counts[MESSAGE_DISPOSITION_COUNT] = {0};
    for (size_t i = 0; i < record->outcomes.count; i++) {
        counts[disposition_of(&outcomes[i])]++;
    }
    remove_surplus(record, kept, 1U << MESSAGE_REJECTED, counts);
    remove_surplus(record, kept, 1U << MESSAGE_DELIVERED, counts);
    remove_surplus(record, kept, ~0U, counts);
    return true;
}

/* --------------------------------------------------------------------------------------- folding */

/* The best match comes first: an address may have two numbers, and CEF logs have numbers of their own. */
enum match { MATCH_BOTH, MATCH_ADDRESS, MATCH_NUMBER, MATCH_COUNT };

/* The envelope of a released copy may spell its recipient in other letter case. */
static bool have_same_address(const struct message_outcome *one,
                              const struct message_outcome *other)
{
    return one->recipient.size == other->recipient.size &&
           slice_compare_caseless(one->recipient, other->recipient) == 0 &&
           (slice_equal(one->recipient, other->recipient) || disposition_of(one) == MESSAGE_SPLIT ||
            disposition_of(other) == MESSAGE_SPLIT);
}

static bool matches(const struct message_outcome *one, const struct message_outcome *other,
                    enum match match)
{
    if (match != MATCH_ADDRESS && one->rid != other->rid) {
        return false;
    }
    bool is_named = one->recipient.size > 0 && other->recipient.size > 0;
    if (match == MATCH_NUMBER ? is_named : !is_named || !have_same_address(one, other)) {
        return false;
    }
    return (disposition_of(one) == MESSAGE_REJECTED) == (disposition_of(other) == MESSAGE_REJECTED);
}

/* A CEF line says "delivered" of all recipients alike. The mail log knows whom a host has refused. */
static bool is_disproved(const struct message_outcome *claim, const struct message_outcome *other)
{
    return disposition_of(claim) == MESSAGE_DELIVERED && claim->response.size == 0 &&
           claim->host.size == 0 && disposition_of(other) == MESSAGE_BOUNCED &&
           other->response.size > 0;
}

/* The account of a connection that names its host is a mail log's. A lost line about TLS reads as "none". */
static struct slice choose_tls(const struct message_outcome *one,
                               const struct message_outcome *other)
{
    if (one->tls.size == 0 || other->tls.size == 0) {
        return one->tls.size > 0 ? one->tls : other->tls;
    }
    int order = number_compare(one->host.size > 0, other->host.size > 0);
    order = order != 0 ? order : number_compare(one->tls.size, other->tls.size);
    order = order != 0 ? order : slice_compare(one->tls, other->tls);
    return order > 0 ? one->tls : other->tls;
}

static void join(struct message_outcome *known, const struct message_outcome *other)
{
    bool yields = is_disproved(known, other) ||
                  (!is_disproved(other, known) && message_outcome_yields(known, other));
    struct message_outcome both = yields ? *other : *known;
    const struct message_outcome *rest = yields ? known : other;
    if (both.response.size == 0 && rest->at_ms == 0) { /* An answer, and nothing it was said to. */
        both.response = rest->response;
    }
    /* A copy that has lost the line of the connection lacks the host. */
    if (both.host.size == 0 && ranks[disposition_of(&both)].is_final &&
        slice_equal(both.disposition, rest->disposition)) {
        both.host = rest->host;
    }
    both.tls = choose_tls(known, other);
    if (slice_compare(both.tls_failure, rest->tls_failure) < 0) {
        both.tls_failure = rest->tls_failure;
    }
    both.recipient = both.recipient.size > 0 ? both.recipient : rest->recipient;
    both.rid = both.rid < rest->rid ? both.rid : rest->rid;
    *known = both;
}

/* Join each outcome from `second` on to at most one before `second`. */
static void pair_up(const union list_of_message_outcome *list, size_t second, enum match match,
                    bool *paired)
{
    struct message_outcome *outcomes = list->items;
    for (size_t i = second; i < list->count; i++) {
        size_t j = paired[i] ? second : 0;
        while (j < second && (paired[j] || !matches(&outcomes[j], &outcomes[i], match))) {
            j++;
        }
        if (j < second) {
            join(&outcomes[j], &outcomes[i]);
            paired[i] = true;
            paired[j] = true;
        }
    }
}

/* Whether the record has replaced this recipient by the members of an alias. */
static bool is_alias_in(const struct message_record *record, struct slice address)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    bool is_alias = false;
    for (size_t i = 0; !record->cut && !is_alias && i < record->recipients.count; i++) {
        is_alias = slice_equal(record->recipients.items[i], address);
    }
    for (size_t i = 0; is_alias && i < record->outcomes.count; i++) {
        is_alias = !slice_equal(outcomes[i].recipient, address);
    }
    /* The members are listed, and have the outcomes. */
    return is_alias && record->outcomes.count > 0 && record->recipients.count > 1 &&
           outcomes[0].recipient.size > 0;
}

/* `part` lists a recipient as waiting, and `whole` does not list them. True if `whole` replaced them, or only left them
 * out for lack of room: the fold must not restore their outdated outcome. */
static bool is_outdated(const struct message_outcome *outcome, const struct message_record *part,
                        const struct message_record *whole)
{
    const struct message_outcome *first = whole->outcomes.items;
    enum message_disposition disposition = claim_of(outcome);
    if (!ranks[disposition].is_final && is_alias_in(whole, outcome->recipient)) {
        return true;
    }
    if (!whole->cut || whole->outcomes.count < MESSAGE_OUTCOMES_MAX ||
        ranks[disposition].is_final || outcome->rid >= highest_rid(whole)) {
        return false;
    }
    bool is_only_answer = outcome->at_ms == 0;
    bool has_ended = disposition == MESSAGE_PENDING && whole->finished &&
                     whole->last_ms >= part->last_ms && outcome->rid > first->rid;
    bool covers = whole->start_ms <= part->start_ms && whole->last_ms >= part->last_ms &&
                  (whole->started || !part->started) && (whole->finished || !part->finished);
    return covers || has_ended || is_only_answer;
}

/* A record of 0.1.0 says in one word what became of all. */
static struct message_outcome overall_of(const struct message_record *record)
{
    bool is_told = record->outcomes.count > 0 || record->overall.disposition.size > 0 ||
                   message_disposition_is(record->disposition, MESSAGE_PENDING) ||
                   message_disposition_is(record->disposition, MESSAGE_FINISHED);
    return is_told ? record->overall
                   : (struct message_outcome){.disposition = record->disposition,
                                              .response = record->response,
                                              .at_ms = record->last_ms};
}

void message_outcomes_merge(const struct message_record *one, const struct message_record *other,
                            struct arena *arena, struct message_record *out)
{
    size_t second = one->outcomes.count;
    size_t count = second + other->outcomes.count;
    const struct message_outcome *lists[] = {one->outcomes.items, other->outcomes.items};
    const struct message_outcome overall[] = {overall_of(one), overall_of(other)};
    struct message_outcome *outcomes = arena_alloc(arena, count, sizeof(*outcomes));
    bool *paired = arena_alloc(arena, count, sizeof(*paired));
    for (size_t i = 0; i < count; i++) {
        outcomes[i] = i < second ? lists[0][i] : lists[1][i - second];
        paired[i] = false;
    }
    out->overall = overall[message_outcome_yields(&overall[0], &overall[1])];
    /* Without outcomes there is no list, as in a decoded record: readers then take the recipients. */
    out->outcomes =
        (union list_of_message_outcome){.items = count > 0 ? outcomes : NULL, .count = count};
    for (enum match match = MATCH_BOTH; match < MATCH_COUNT; match++) {
        pair_up(&out->outcomes, second, match, paired);
    }
    out->outcomes.count = 0;
    for (size_t i = 0; i < count; i++) {
        bool stays = i < second ? paired[i] || !is_outdated(&outcomes[i], one, other)
                                : !paired[i] && !is_outdated(&outcomes[i], other, one);
        if (stays) {
            outcomes[out->outcomes.count++] = outcomes[i];
        }
    }
}
