/*
 * Merging two records of one message, field by field.
 *
 * Each field has a rule that does not depend on order: the longer text, the larger number, the
 * outcome that holds (record_outcome.c), the list items that no other item includes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_merge.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/number.h"
#include "base/text.h"
#include "protocol/record_outcome.h"
#include "protocol/record_removals.h"
#include "protocol/record_route.h"
#include "protocol/record_tls.h"
#include "protocol/record_verdict.h"
#include "protocol/roster.h"
#include "store/store.h"

static bool was_started(const struct message_record *record)
{
    return record->started || record->complete; /* Records of 0.1.0 say only the latter. */
}

static bool was_finished(const struct message_record *record)
{
    return record->finished || record->complete;
}

enum message_disposition disposition_of_name(struct slice name)
{
    enum message_disposition disposition = MESSAGE_PENDING;
    return message_disposition_parse(name, &disposition) ? disposition : MESSAGE_PENDING;
}

bool message_may_change(const struct message_record *record)
{
    enum message_disposition disposition = disposition_of_name(record->disposition);
    return !record->complete || record->relations.count > 0 ||
           record->quarantine_events.count > 0 || message_may_be_held(record) ||
           disposition == MESSAGE_PENDING;
}

static bool have_same_origin(const struct message_record *one, const struct message_record *other)
{
    return one->icid != 0 && one->icid == other->icid && one->sender_ip.size > 0 &&
           (slice_equal(one->sender_ip, other->sender_ip) ||
            slice_equal(message_peer_ip(one), message_peer_ip(other))) &&
           slice_equal(one->sender, other->sender) && record_form_of(one)->kind == RECORD_MESSAGE;
}

/* A file and syslog have times that are a little apart, and a log may date a held message by its release. */
static bool is_stamped_twice(const struct message_record *earlier,
                             const struct message_record *later)
{
    if (later->start_ms <= earlier->last_ms + MESSAGE_SKEW_MAX_MS) {
        return earlier->supplement || have_same_origin(earlier, later);
    }
    const bool have_ids = earlier->message_id.size > 0 && later->message_id.size > 0;
    return have_same_origin(earlier, later) && message_may_be_held(earlier) &&
           (have_ids ? slice_equal(earlier->message_id, later->message_id)
                     : slice_equal(earlier->subject, later->subject)) &&
           later->start_ms - earlier->last_ms <= MESSAGE_SILENCE_MAX_MS;
}

uint64_t message_scan_reach_ms(const struct message_record *part)
{
    if (!part->supplement) {
        return 0;
    }
    return part->any_zone ? STORE_SCAN_REACH_MS : MESSAGE_SKEW_MAX_MS;
}

bool message_dates_scan(const struct message_record *message, const struct message_record *part)
{
    return part->any_zone && !message->supplement &&
           part->start_ms + STORE_SCAN_REACH_MS >= message->start_ms &&
           part->last_ms <= message->last_ms + STORE_SCAN_REACH_MS;
}

bool message_part_is_of_next(const struct message_record *part,
                             const struct message_record *message, uint64_t next_start_ms)
{
    const uint64_t lead_ms = next_start_ms > part->start_ms ? next_start_ms - part->start_ms : 0;
    return lead_ms <= message_scan_reach_ms(part) &&
           (lead_ms <= MESSAGE_SKEW_MAX_MS || message->last_ms + lead_ms < part->start_ms);
}

static bool has_release(const struct message_record *record)
{
    const struct message_relation *relations = record->relations.items;
    bool found = record->quarantine_events.count > 0 || record->actions.count > 0;
    for (size_t i = 0; !found && i < record->relations.count; i++) {
        found = message_relation_is_to_copy(&relations[i]) &&
                slice_equal(slice_cut(relations[i].reason, strlen(MESSAGE_RELEASE)),
                            slice_of(MESSAGE_RELEASE));
    }
    return found;
}

/* An unknown result may be a quarantine whose line was not read. */
static bool is_final(struct slice name)
{
    const enum message_disposition disposition = disposition_of_name(name);
    return disposition != MESSAGE_PENDING && disposition != MESSAGE_QUARANTINED &&
           disposition != MESSAGE_FINISHED;
}

bool message_left_unheld_before(const struct message_record *message, uint64_t at_ms)
{
    const struct message_outcome *outcomes = message->outcomes.items;
    bool has_left = was_finished(message) && message->last_ms + MESSAGE_SKEW_MAX_MS < at_ms &&
                    is_final(message->disposition) && !has_release(message);
    if (disposition_of_name(message->disposition) != MESSAGE_PARTIAL) {
        return has_left;
    }
    for (size_t i = 0; has_left && i < message->outcomes.count; i++) {
        has_left = is_final(outcomes[i].disposition);
    }
    return has_left && message->outcomes.count >= message->recipient_count;
}

/* How long after the message's last line this part can still be its own. */
static uint64_t silence_max_ms(const struct message_record *message,
                               const struct message_record *part)
{
    const bool ends = part->finished || part->deliveries.count > 0;
    if (has_release(part) && message_left_unheld_before(message, part->start_ms)) {
        return 0;
    }
    if (message_may_be_held(message)) {
        return MESSAGE_SILENCE_MAX_MS;
    }
    if (was_finished(message) && (part->supplement || ends)) {
        return part->supplement ? 0 : MESSAGE_ENDING_MAX_MS;
    }
    const bool was_queued = !message->supplement && !has_release(message) && !has_release(part);
    return ends && was_queued ? MESSAGE_QUEUED_MAX_MS : MESSAGE_SILENCE_MAX_MS;
}

bool message_hides_beginning(const struct message_record *stored, const struct message_record *part)
{
    return was_started(stored) && was_started(part) && stored->icid != 0 && part->icid != 0 &&
           stored->start_ms + STORE_SCAN_REACH_MS < part->start_ms &&
           part->start_ms <= stored->last_ms &&
           (stored->icid != part->icid || !slice_equal(stored->sender, part->sender));
}

/* The appliance's clock was set back while it had the message, so the release or delivery is dated before the arrival. */
static bool is_end_before_arrival(const struct message_record *earlier,
                                  const struct message_record *later)
{
    const bool lacks_this_end =
        earlier->quarantine_events.count > 0 ? message_may_be_held(later) : !was_finished(later);
    return !was_started(earlier) && !earlier->supplement && earlier->sender.size == 0 &&
           lacks_this_end && later->start_ms - earlier->last_ms <= MESSAGE_CLOCK_STEP_MAX_MS;
}

bool message_continues(const struct message_record *earlier, const struct message_record *later)
{
    const uint64_t reach_ms = earlier->any_zone || later->any_zone ? STORE_SCAN_REACH_MS : 0;
    if (later->start_ms <= earlier->last_ms + reach_ms || is_stamped_twice(earlier, later) ||
        is_end_before_arrival(earlier, later)) {
        return true;
    }
    return !was_started(later) &&
           later->start_ms - earlier->last_ms <= silence_max_ms(earlier, later);
}

/* ---- Scalars ---- */

static struct slice longer(struct slice one, struct slice other)
{
    if (one.size != other.size) {
        return one.size > other.size ? one : other;
    }
    return slice_compare(one, other) >= 0 ? one : other;
}

/* A decoded text and what it was decoded from belong together. */
static void merge_subject(const struct message_record *one, const struct message_record *other,
                          struct message_record *out)
{
    struct slice subject = longer(one->subject, other->subject);
    const struct message_record *from = slice_equal(subject, one->subject) ? one : other;
    const struct message_record *rest = from == one ? other : one;
    out->subject = subject;
    out->subject_raw = slice_equal(rest->subject, subject)
                           ? longer(from->subject_raw, rest->subject_raw)
                           : from->subject_raw;
}

/* Whether `one` knows the origin better; a part that saw behind a relay does. */
static bool sees_further(const struct message_record *one, const struct message_record *other)
{
    if ((one->relay_ip.size > 0) != (other->relay_ip.size > 0)) {
        return one->relay_ip.size > 0;
    }
    return slice_equal(longer(one->sender_ip, other->sender_ip), one->sender_ip);
}

static void merge_origin(const struct message_record *one, const struct message_record *other,
                         struct message_record *out)
{
    const struct message_record *best = sees_further(one, other) ? one : other;
    const struct message_record *rest = best == one ? other : one;
    out->sender_ip = best->sender_ip;
    out->relay_ip = best->relay_ip;
    out->sender_host = best->sender_host;
    out->sender_host_verified = best->sender_host_verified;
    out->sbrs = best->sbrs;
    if (slice_equal(best->sender_ip, rest->sender_ip)) {
        out->sender_host = longer(best->sender_host, rest->sender_host);
        out->sender_host_verified = best->sender_host_verified || rest->sender_host_verified;
        out->sbrs = longer(best->sbrs, rest->sbrs);
    }
}

/* The connection that counts is the one to the first of the site's gateways. */
static void merge_connection(const struct message_record *one, const struct message_record *other,
                             struct message_record *out)
{
    const int order = number_compare(message_count_relations(one, MESSAGE_HANDED_BY),
                                     message_count_relations(other, MESSAGE_HANDED_BY));
    if (order > 0) {
        other = one;
    } else if (order < 0) {
        one = other;
    }
    out->direction = longer(one->direction, other->direction);
    out->sender_group = longer(one->sender_group, other->sender_group);
    out->sender_action = longer(one->sender_action, other->sender_action);
    out->tls = longer(one->tls, other->tls);
    merge_origin(one, other, out);
    record_tls_set_plain(out, record_tls_is_plain(one) || record_tls_is_plain(other));
}

static void merge_times(const struct message_record *one, const struct message_record *other,
                        struct message_record *out)
{
    if (message_dates_scan(one, other)) {
        other = one;
    } else if (message_dates_scan(other, one)) {
        one = other;
    }
    out->revision = number_max(one->revision, other->revision);
    out->start_ms = number_min(one->start_ms, other->start_ms);
    out->last_ms = number_max(one->last_ms, other->last_ms);
}

static void merge_scalars(const struct message_record *one, const struct message_record *other,
                          struct message_record *out)
{
    out->serial = one->serial;
    out->mid = one->mid;
    merge_times(one, other, out);
    out->started = was_started(one) || was_started(other);
    out->finished = was_finished(one) || was_finished(other);
    out->complete = out->started && out->finished;
    out->supplement = one->supplement && other->supplement;
    out->any_zone = out->supplement && (one->any_zone || other->any_zone);
    out->request = one->revision >= other->revision ? one->request : other->request;
    if (record_form_of(one)->kind == RECORD_MESSAGE) {
        out->request.user = longer(one->request.user, other->request.user);
    }
    out->cut = one->cut || other->cut;
    out->icid = number_max(one->icid, other->icid);
    out->size = number_max(one->size, other->size);
    out->recipient_count = number_max(one->recipient_count, other->recipient_count);
    out->sender = longer(one->sender, other->sender);
    out->message_id = longer(one->message_id, other->message_id);
    out->policy = longer(one->policy, other->policy);
    out->from = longer(one->from, other->from);
    out->reply_to = longer(one->reply_to, other->reply_to);
    out->from_domain = longer(one->from_domain, other->from_domain);
    merge_subject(one, other, out);
    merge_connection(one, other, out);
}

/* ---- Lists ---- */

/* How the items of a list are told apart. */
struct item_rules {
    size_t size;
    size_t count_max;
    int (*compare)(const void *left, const void *right);
    /* Whether the item has all the information that `less` has. */
    bool (*includes)(const void *item, const void *less);
    /* Whether an item of a sorted list that is too long is among the last to go. May be NULL. */
    bool (*matters)(const struct message_record *record, size_t at);
};

/* Findings first: a list that is too long loses its end. */
static int compare_verdicts(const void *left, const void *right)
{
    int by_finding = (record_verdict_class(*(const struct slice *)left) == NULL) -
                     (record_verdict_class(*(const struct slice *)right) == NULL);
    return by_finding != 0 ? by_finding : slices_order(left, right);
}

static bool text_includes(const void *item, const void *less)
{
    return slices_order(item, less) == 0;
}

static bool is_equal_or_unknown(struct slice text, struct slice less)
{
    return less.size == 0 || slice_equal(text, less);
}

static int compare_attachments(const void *left, const void *right)
{
    const struct message_attachment *l = left;
    const struct message_attachment *r = right;
    int by_name = slice_compare(l->name, r->name);
    return by_name != 0 ? by_name : slice_compare(l->sha256, r->sha256);
}

static bool attachment_includes(const void *item, const void *less)
{
    const struct message_attachment *l = less;
    const struct message_attachment *i = item;
    return is_equal_or_unknown(i->name, l->name) && is_equal_or_unknown(i->sha256, l->sha256);
}

static int compare_deliveries(const void *left, const void *right)
{
    const struct message_delivery *l = left;
    const struct message_delivery *r = right;
    if (l->dcid != r->dcid) {
        return l->dcid < r->dcid ? -1 : 1;
    }
    int by_address = slice_compare(l->address, r->address);
    return by_address != 0 ? by_address : slice_compare(l->response, r->response);
}

static bool delivery_includes(const void *item, const void *less)
{
    const struct message_delivery *l = less;
    const struct message_delivery *i = item;
    return i->dcid == l->dcid && is_equal_or_unknown(i->address, l->address) &&
           is_equal_or_unknown(i->response, l->response);
}

static int compare_relations(const void *left, const void *right)
{
    const struct message_relation *l = left;
    const struct message_relation *r = right;
    if (l->mid != r->mid) {
        return l->mid < r->mid ? -1 : 1;
    }
    if (!slice_equal(l->serial, r->serial)) {
        return slice_compare(l->serial, r->serial);
    }
    int by_name = slice_compare(l->relation, r->relation);
    return by_name != 0 ? by_name : slice_compare(l->reason, r->reason);
}

static bool relation_includes(const void *item, const void *less)
{
    const struct message_relation *l = less;
    const struct message_relation *i = item;
    return i->mid == l->mid && slice_equal(i->relation, l->relation) &&
           slice_equal(i->serial, l->serial) && is_equal_or_unknown(i->reason, l->reason);
}

static int compare_observables(const void *left, const void *right)
{
    const struct record_observable *l = left;
    const struct record_observable *r = right;
    int by_type = slice_compare(l->type, r->type);
    return by_type != 0 ? by_type : slice_compare(l->value, r->value);
}

static bool observable_includes(const void *item, const void *less)
{
    return compare_observables(item, less) == 0;
}

static int compare_events(const void *left, const void *right)
{
    const struct quarantine_event *l = left;
    const struct quarantine_event *r = right;
    if (l->at_ms != r->at_ms) {
        return l->at_ms < r->at_ms ? -1 : 1;
    }
    int by_action = slice_compare(l->action, r->action);
    return by_action != 0 ? by_action : slice_compare(l->text, r->text);
}

/* "released from all quarantines" only repeats the release from a named one. */
static bool event_includes(const void *item, const void *less)
{
    const struct quarantine_event *l = less;
    const struct quarantine_event *i = item;
    return i->at_ms == l->at_ms && slice_equal(i->action, l->action) &&
           (slice_equal(i->text, l->text) ||
            slice_equal(l->text, slice_of("released from all quarantines")) ||
            slice_equal(l->text, slice_of("deleted from all quarantines")));
}

static int compare_actions(const void *left, const void *right)
{
    const struct message_action *l = left;
    const struct message_action *r = right;
    if (l->at_ms != r->at_ms) {
        return l->at_ms < r->at_ms ? -1 : 1;
    }
    /* Actions that were asked for together differ in their quarantine, or in all their recipients. */
    const int by_quarantine = slice_compare(l->quarantine, r->quarantine);
    if (by_quarantine != 0) {
        return by_quarantine;
    }
    if (l->recipients.count == 0 || r->recipients.count == 0) {
        return (l->recipients.count > 0) - (r->recipients.count > 0);
    }
    return slices_order(l->recipients.items, r->recipients.items);
}

static bool action_includes(const void *item, const void *less)
{
    return compare_actions(item, less) == 0;
}

static int compare_aliases(const void *left, const void *right)
{
    const struct message_alias *l = left;
    const struct message_alias *r = right;
    int order = slice_compare(l->address, r->address);
    for (size_t i = 0; order == 0 && i < l->members.count && i < r->members.count; i++) {
        order = slice_compare(l->members.items[i], r->members.items[i]);
    }
    return order != 0 ? order : number_compare(l->members.count, r->members.count);
}

static bool alias_includes(const void *item, const void *less)
{
    return compare_aliases(item, less) == 0;
}

static bool event_matters(const struct message_record *record, size_t at)
{
    return at + 1 == record->quarantine_events.count;
}

static bool verdict_matters(const struct message_record *record, size_t at)
{
    const struct slice *verdicts = record->verdicts.items;
    const char *finding = record_verdict_class(verdicts[at]);
    return finding != NULL && !record_verdicts_have(verdicts, at, finding);
}

static bool attachment_matters(const struct message_record *record, size_t at)
{
    return record->attachments.items[at].sha256.size > 0;
}

/* The sender's address, digests, and what a finding quotes. */
static bool observable_matters(const struct message_record *record, size_t at)
{
    const struct record_observable *items = record->observables.items;
    const struct slice *verdicts = record->verdicts.items;
    struct slice head = slice_cut(items[at].value, RECORD_VERDICT_WORD_SIZE_MAX);
    bool matters =
        slice_equal(head, record->sender_ip) || slice_equal(items[at].type, slice_of("sha256"));
    for (size_t i = 0; !matters && head.size > 0 && i < record->verdicts.count; i++) {
        matters = verdicts[i].size >= head.size &&
                  memmem(verdicts[i].data, verdicts[i].size, head.data, head.size) != NULL &&
                  record_verdict_class(verdicts[i]) != NULL;
    }
    return matters;
}

static const struct item_rules event_rules = {sizeof(struct quarantine_event),
                                              MESSAGE_QUARANTINE_EVENTS_MAX, compare_events,
                                              event_includes, event_matters};
static const struct item_rules action_rules = {sizeof(struct message_action), MESSAGE_ACTIONS_MAX,
                                               compare_actions, action_includes, NULL};
static const struct item_rules alias_rules = {sizeof(struct message_alias), MESSAGE_ALIASES_MAX,
                                              compare_aliases, alias_includes, NULL};
static const struct item_rules recipient_rules = {sizeof(struct slice), MESSAGE_RECIPIENTS_MAX,
                                                  slices_order, text_includes, NULL};
static const struct item_rules name_rules = {sizeof(struct slice), MESSAGE_ATTACHMENTS_MAX,
                                             slices_order, text_includes, NULL};
static const struct item_rules protocol_rules = {sizeof(struct slice), MESSAGE_PROTOCOLS_MAX,
                                                 slices_order, text_includes, NULL};
static const struct item_rules verdict_rules = {sizeof(struct slice), MESSAGE_VERDICTS_MAX,
                                                compare_verdicts, text_includes, verdict_matters};
static const struct item_rules attachment_rules = {sizeof(struct message_attachment),
                                                   MESSAGE_ATTACHMENTS_MAX, compare_attachments,
                                                   attachment_includes, attachment_matters};
static const struct item_rules delivery_rules = {sizeof(struct message_delivery),
                                                 MESSAGE_DELIVERIES_MAX, compare_deliveries,
                                                 delivery_includes, NULL};
static const struct item_rules relation_rules = {sizeof(struct message_relation),
                                                 MESSAGE_RELATIONS_MAX, compare_relations,
                                                 relation_includes, NULL};
static const struct item_rules observable_rules = {sizeof(struct record_observable),
                                                   RECORD_OBSERVABLES_MAX, compare_observables,
                                                   observable_includes, observable_matters};

static const char *item_at(const struct item_rules *rules, const struct codec_list *list, size_t i)
{
    return (const char *)list->items + i * rules->size;
}

static bool list_includes(const struct item_rules *rules, const struct codec_list *list,
                          const void *less)
{
    for (size_t i = 0; i < list->count; i++) {
        if (rules->includes(item_at(rules, list, i), less)) {
            return true;
        }
    }
    return false;
}

static bool list_includes_all(const struct item_rules *rules, const struct codec_list *list,
                              const struct codec_list *less)
{
    for (size_t i = 0; i < less->count; i++) {
        if (!list_includes(rules, list, item_at(rules, less, i))) {
            return false;
        }
    }
    return true;
}

/* Choose between two lists that include each other, whichever is passed first. The greater wins:
 * a sorted list is the smallest of its permutations, so the order of the log is kept. */
static bool is_preferred(const struct item_rules *rules, const struct codec_list *one,
                         const struct codec_list *other)
{
    if (one->count != other->count) {
        return one->count < other->count;
    }
    for (size_t i = 0; i < one->count; i++) {
        int order = rules->compare(item_at(rules, one, i), item_at(rules, other, i));
        if (order != 0) {
            return order > 0;
        }
    }
    return true;
}

/* Add the items of a list that neither `out` nor a better item of `other` includes. */
static void add_missing(const struct item_rules *rules, const struct codec_list *list,
                        const struct codec_list *other, struct codec_list *out)
{
    for (size_t i = 0; i < list->count; i++) {
        const char *item = item_at(rules, list, i);
        bool is_new = !list_includes(rules, out, item);
        bool is_superseded = false;
        for (size_t j = 0; is_new && j < other->count; j++) {
            const char *rival = item_at(rules, other, j);
            is_superseded =
                is_superseded || (rules->includes(rival, item) && !rules->includes(item, rival));
        }
        if (is_new && !is_superseded) {
            memcpy((char *)out->items + out->count * rules->size, item, rules->size);
            out->count++;
        }
    }
}

/* Cut a list of the record from its end, sparing what matters for as long as others can go. */
static void cut_list(const struct item_rules *rules, struct message_record *record,
                     struct codec_list *list)
{
    for (size_t i = list->count; rules->matters != NULL && i > 0 && list->count > rules->count_max;
         i--) {
        if (!rules->matters(record, i - 1)) {
            char *item = (char *)list->items + (i - 1) * rules->size;
            memmove(item, item + rules->size, (list->count - i) * rules->size);
            list->count--;
        }
    }
    list->count = rules->count_max;
    record->cut = true;
}

/* A list that includes the other stays as it is, in the order of the log. */
static void unite(const struct item_rules *rules, const struct codec_list *one,
                  const struct codec_list *other, struct arena *arena,
                  struct message_record *record, struct codec_list *out)
{
    bool one_includes_all = list_includes_all(rules, one, other);
    bool other_includes_all = list_includes_all(rules, other, one);
    if (one_includes_all && (!other_includes_all || is_preferred(rules, one, other))) {
        *out = *one;
        return;
    }
    if (other_includes_all) {
        *out = *other;
        return;
    }
    *out = (struct codec_list){.items = arena_alloc(arena, one->count + other->count, rules->size)};
    add_missing(rules, one, other, out);
    add_missing(rules, other, one, out);
    qsort(out->items, out->count, rules->size, rules->compare);
    if (out->count > rules->count_max) {
        cut_list(rules, record, out);
        *out = list_includes_all(rules, one, out)     ? *one
               : list_includes_all(rules, other, out) ? *other
                                                      : *out;
    }
}

/* A part lists quarantine events only once the message has left a quarantine. Until then, its
 * overall outcome says where it is held and why. The release in `other` will replace that. */
static void events_of(const struct message_record *part, const struct message_record *other,
                      struct arena *arena, struct codec_list *out)
{
    const struct message_outcome *held = &part->overall;
    *out = part->quarantine_events.any;
    if (out->count > 0 || other->quarantine_events.count + other->actions.count == 0 ||
        held->response.size == 0 || disposition_of_name(held->disposition) != MESSAGE_QUARANTINED) {
        return;
    }
    struct quarantine_event *event = arena_alloc(arena, 1, sizeof *event);
    *event = (struct quarantine_event){
        .at_ms = held->at_ms, .action = held->disposition, .text = held->response};
    *out = (struct codec_list){.items = event, .count = 1};
}

/* Set the outcomes that only repeat that the message was rejected or aborted back to pending. */
static void reopen_outcomes(struct message_record *part, struct arena *arena)
{
    const struct message_outcome *overall = &part->overall;
    enum message_disposition disposition = disposition_of_name(overall->disposition);
    if (disposition != MESSAGE_REJECTED && disposition != MESSAGE_ABORTED) {
        return;
    }
    struct message_outcome *outcomes = arena_alloc(arena, part->outcomes.count, sizeof *outcomes);
    for (size_t i = 0; i < part->outcomes.count; i++) {
        outcomes[i] = ((const struct message_outcome *)part->outcomes.items)[i];
        if (slice_equal(outcomes[i].disposition, overall->disposition) &&
            slice_equal(outcomes[i].response, overall->response)) {
            outcomes[i].disposition = slice_of(message_disposition_name(MESSAGE_PENDING));
            outcomes[i].response = (struct slice){0};
        }
    }
    part->outcomes.items = outcomes;
}

/* A rejected recipient is never paired with an accepted one. If only one part knows that the whole
 * message was rejected, its recipients would be listed twice. So they are paired as pending, and get
 * the overall outcome again when the result is settled. */
static void merge_outcomes(const struct message_record *one, const struct message_record *other,
                           struct arena *arena, struct message_record *out)
{
    if ((disposition_of_name(one->overall.disposition) == MESSAGE_REJECTED) ==
        (disposition_of_name(other->overall.disposition) == MESSAGE_REJECTED)) {
        message_outcomes_merge(one, other, arena, out);
        return;
    }
    struct message_record parts[] = {*one, *other};
    reopen_outcomes(&parts[0], arena);
    reopen_outcomes(&parts[1], arena);
    message_outcomes_merge(&parts[0], &parts[1], arena, out);
}

/* A part that saw the message leave one quarantine cannot know that another still holds it. */
static void keep_held(struct message_record *record)
{
    const struct quarantine_event *events = record->quarantine_events.items;
    const size_t count = record->quarantine_events.count;
    if (count < 2 || message_quarantine_name(record->overall.response).size == 0 ||
        !slice_equal(events[count - 1].text, record->overall.response) ||
        disposition_of_name(record->overall.disposition) == MESSAGE_QUARANTINED) {
        return;
    }
    const struct quarantine_event *hold = message_last_hold(record);
    if (hold != NULL && message_quarantine_name(hold->text).size > 0) {
        record->overall.disposition = hold->action;
        record->overall.response = hold->text;
    }
}

/* It says nothing of recipients, so a roster need not be worked out again for each of a message's files. */
static bool is_bare_scan(const struct message_record *part)
{
    return part->supplement && part->roster.size == 0 && part->outcomes.count == 0 &&
           part->overall.disposition.size == 0;
}

/* ---- Parts that lack a line, or the end of one ---- */

static bool has_text(const union codec_texts *list, const char *text)
{
    const struct slice wanted = slice_of(text);
    return list_includes(&recipient_rules, &list->any, &wanted);
}

/* Whether `whole` tells of the same time as `part`, from lines that are not cut, and has all that `part` has. */
static bool replaces_cut_lines(const struct message_record *whole,
                               const struct message_record *part)
{
    return !whole->supplement && !has_text(&whole->verdicts, RECORD_VERDICT_LINE_CUT) &&
           (was_started(whole) || !was_started(part)) &&
           (was_finished(whole) || !was_finished(part)) &&
           whole->start_ms <= part->start_ms + MESSAGE_SKEW_MAX_MS &&
           whole->last_ms + MESSAGE_SKEW_MAX_MS >= part->last_ms &&
           list_includes_all(&recipient_rules, &whole->recipients.any, &part->recipients.any) &&
           list_includes_all(&attachment_rules, &whole->attachments.any, &part->attachments.any) &&
           list_includes_all(&observable_rules, &whole->observables.any, &part->observables.any);
}

/* Take off the mark of a cut line, the recipient that was counted for its missing end, and half a subject. */
static void unmark_cut(struct message_record *part, const struct message_record *whole,
                       struct arena *arena)
{
    struct slice *verdicts = arena_alloc(arena, part->verdicts.count, sizeof *verdicts);
    size_t count = 0;
    for (size_t i = 0; i < part->verdicts.count; i++) {
        if (!slice_is(part->verdicts.items[i], RECORD_VERDICT_LINE_CUT)) {
            verdicts[count++] = part->verdicts.items[i];
        }
    }
    part->verdicts = (union codec_texts){{verdicts, count}};
    part->cut = false;
    part->recipient_count = part->recipients.count;
    if (whole->subject.size > 0) {
        part->subject = part->subject_raw = (struct slice){0};
    }
}

/* A connection whose line about TLS was lost looks unencrypted. Whether `other` has seen TLS on each of them. */
static bool disproves_plain_delivery(const struct message_record *other,
                                     const struct message_record *part)
{
    bool covers = part->deliveries.count > 0 && other->tls_out.count > 0 &&
                  has_text(&part->tls_out, MESSAGE_WITHOUT_TLS) &&
                  !has_text(&other->tls_out, MESSAGE_WITHOUT_TLS);
    for (size_t i = 0; covers && i < part->deliveries.count; i++) {
        const struct message_delivery connection = {.dcid = part->deliveries.items[i].dcid};
        covers = list_includes(&delivery_rules, &other->deliveries.any, &connection);
    }
    return covers;
}

/* `part` without what `other` shows to be the effect of a lost or cut line. */
static const struct message_record *corrected(const struct message_record *part,
                                              const struct message_record *other,
                                              struct arena *arena)
{
    const bool is_replaced = part->cut && has_text(&part->verdicts, RECORD_VERDICT_LINE_CUT) &&
                             replaces_cut_lines(other, part);
    const bool had_tls = disproves_plain_delivery(other, part);
    if (!is_replaced && !had_tls) {
        return part;
    }
    struct message_record *copy = arena_alloc(arena, 1, sizeof *copy);
    *copy = *part;
    if (is_replaced) {
        unmark_cut(copy, other, arena);
    }
    if (had_tls) {
        copy->tls_out = other->tls_out;
    }
    return copy;
}

/* ---- Records ---- */

static void keep_order(const struct item_rules *rules, const struct codec_list *part,
                       struct codec_list *merged)
{
    if (merged->count == part->count && list_includes_all(rules, part, merged)) {
        *merged = *part;
    }
}

void message_keep_order(const struct message_record *part, struct message_record *merged)
{
    keep_order(&recipient_rules, &part->recipients.any, &merged->recipients.any);
    keep_order(&verdict_rules, &part->verdicts.any, &merged->verdicts.any);
    keep_order(&attachment_rules, &part->attachments.any, &merged->attachments.any);
    keep_order(&observable_rules, &part->observables.any, &merged->observables.any);
    keep_order(&name_rules, &part->passed_on.any, &merged->passed_on.any);
}

void message_merge(const struct message_record *one, const struct message_record *other,
                   struct arena *arena, struct message_record *out)
{
    const struct message_record *first = one;
    one = corrected(one, other, arena);
    other = corrected(other, first, arena);
    struct codec_list events[2];
    events_of(one, other, arena, &events[0]);
    events_of(other, one, arena, &events[1]);
    const struct {
        const struct item_rules *rules;
        const struct codec_list *one;
        const struct codec_list *other;
        struct codec_list *out;
    } lists[] = {
        {&recipient_rules, &one->recipients.any, &other->recipients.any, &out->recipients.any},
        {&alias_rules, &one->aliases.any, &other->aliases.any, &out->aliases.any},
        {&verdict_rules, &one->verdicts.any, &other->verdicts.any, &out->verdicts.any},
        {&name_rules, &one->names_raw.any, &other->names_raw.any, &out->names_raw.any},
        {&name_rules, &one->passed_on.any, &other->passed_on.any, &out->passed_on.any},
        {&protocol_rules, &one->tls_out.any, &other->tls_out.any, &out->tls_out.any},
        {&event_rules, &events[0], &events[1], &out->quarantine_events.any},
        {&action_rules, &one->actions.any, &other->actions.any, &out->actions.any},
        {&attachment_rules, &one->attachments.any, &other->attachments.any, &out->attachments.any},
        {&delivery_rules, &one->deliveries.any, &other->deliveries.any, &out->deliveries.any},
        {&relation_rules, &one->relations.any, &other->relations.any, &out->relations.any},
        {&observable_rules, &one->observables.any, &other->observables.any, &out->observables.any},
    };
    *out = (struct message_record){0};
    merge_scalars(one, other, out);
    merge_outcomes(one, other, arena, out);
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        unite(lists[i].rules, lists[i].one, lists[i].other, arena, out, lists[i].out);
    }
    out->recipient_count = number_max(out->recipient_count, out->recipients.count);
    out->removals = removals_unite(one->removals, other->removals, arena);
    keep_held(out);
    if (is_bare_scan(one) || is_bare_scan(other)) {
        out->roster = is_bare_scan(one) ? other->roster : one->roster;
    } else if (one->roster.size > 0 || other->roster.size > 0) {
        out->roster = one->roster;
        roster_fold(out, other->roster, NULL, arena);
        return;
    }
    message_record_settle(out);
    if (message_outcomes_cut(out)) {
        message_record_settle(out); /* Its response is that of an outcome that is still listed. */
    }
}
