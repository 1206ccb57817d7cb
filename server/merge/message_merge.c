/*
 * Merging two records of one message, field by field.
 *
 * protocol/fact_table.h gives each field a rule that does not depend on order: the longer text, the
 * larger number, the outcome that holds (record_outcome.c), the list items that no other item includes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_merge.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/number.h"
#include "base/text.h"
#include "hand_over_undo.h"
#include "protocol/record_email.h"
#include "protocol/record_fact.h"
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
    bool has_left = was_finished(message) && message->last_ms + MESSAGE_SKEW_MAX_MS < at_ms &&
                    is_final(message->disposition) && !has_release(message);
    if (disposition_of_name(message->disposition) != MESSAGE_PARTIAL) {
        return has_left;
    }
    for (size_t i = 0; has_left && i < message->outcomes.count; i++) {
        has_left = is_final(message->outcomes.items[i].disposition);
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

bool message_replaces_held(const struct message_record *earlier, const struct message_record *later)
{
    if (later->start_ms <= earlier->last_ms + MESSAGE_SKEW_MAX_MS || later->supplement ||
        !message_may_be_held(earlier) || has_release(later)) {
        return false;
    }
    if (earlier->message_id.size > 0 && later->message_id.size > 0) {
        return !slice_equal(earlier->message_id, later->message_id);
    }
    if (later->sender.size > 0) {
        return earlier->sender.size > 0 && !slice_equal_caseless(earlier->sender, later->sender);
    }
    const bool has_left =
        later->deliveries.count > 0 || disposition_of_name(later->disposition) == MESSAGE_BOUNCED;
    return has_left && !has_release(earlier) &&
           later->start_ms > earlier->last_ms + MESSAGE_QUEUED_MAX_MS;
}

/* ---- Scalars ---- */

static struct slice longer(struct slice one, struct slice other)
{
    if (one.size != other.size) {
        return one.size > other.size ? one : other;
    }
    return slice_compare(one, other) >= 0 ? one : other;
}

/* The parts that are asked for a fact. If only one is, it stands here twice. */
struct asked {
    const struct message_record *one;
    const struct message_record *other;
};

/* Only the first for a positive `order`, only the second for a negative one. */
static struct asked narrow(struct asked parts, int order)
{
    return (struct asked){order < 0 ? parts.other : parts.one, order > 0 ? parts.one : parts.other};
}

/* Whether `one` knows the origin better; a part that saw behind a relay does. */
static bool sees_further(const struct message_record *one, const struct message_record *other)
{
    if ((one->relay_ip.size > 0) != (other->relay_ip.size > 0)) {
        return one->relay_ip.size > 0;
    }
    return slice_equal(longer(one->sender_ip, other->sender_ip), one->sender_ip);
}

/* Fill `out` for each enum fact_merge that has no code of its own. */
static void choose_parts(const struct message_record *one, const struct message_record *other,
                         struct asked out[FACT_MERGE_CODE])
{
    const struct asked both = {one, other};
    const struct slice subject = longer(one->subject, other->subject);
    const struct asked outer =
        narrow(both, number_compare(message_count_relations(one, MESSAGE_HANDED_BY),
                                    message_count_relations(other, MESSAGE_HANDED_BY)));
    out[FACT_MERGE_ANY] = both;
    out[FACT_MERGE_IDENTITY] = narrow(both, 1);
    out[FACT_MERGE_TIME] =
        narrow(both, message_dates_scan(one, other) ? 1 : -message_dates_scan(other, one));
    out[FACT_MERGE_SUBJECT] =
        narrow(both, slice_equal(subject, one->subject) - slice_equal(subject, other->subject));
    out[FACT_MERGE_CONNECTION] = outer;
    out[FACT_MERGE_HOST] = outer;
    if (!slice_equal(outer.one->sender_ip, outer.other->sender_ip)) {
        out[FACT_MERGE_HOST] = narrow(outer, sees_further(outer.one, outer.other) ? 1 : -1);
    }
    out[FACT_MERGE_NEWER] = narrow(both, one->revision >= other->revision ? 1 : -1);
}

static void merge_scalar(const struct fact_row *row, struct asked parts, struct message_record *out)
{
    const void *one = fact_get(row, parts.one);
    const void *other = fact_get(row, parts.other);
    void *place = fact_place(row, out);
    if (row->field.kind == CODEC_TEXT) {
        *(struct slice *)place = longer(*(const struct slice *)one, *(const struct slice *)other);
    } else if (row->field.kind == CODEC_U64) {
        *(uint64_t *)place = number_max(*(const uint64_t *)one, *(const uint64_t *)other);
    } else if (row->field.kind == CODEC_BOOL) {
        *(bool *)place = *(const bool *)one || *(const bool *)other;
    }
}

/* Gateways' clocks differ, so the part that knows more of the earlier gateways is asked first. */
static struct message_email merge_emails(struct asked both, struct asked outer)
{
    const struct asked parts = outer.one->email.mid != 0 ? outer : both;
    struct message_email email = message_email_precedes(parts.other->email, parts.one->email)
                                     ? parts.other->email
                                     : parts.one->email;
    email.has_copies = both.one->email.has_copies || both.other->email.has_copies;
    email.recipient_count =
        number_max(both.one->email.recipient_count, both.other->email.recipient_count);
    return email;
}

static void merge_scalars(const struct asked asked[FACT_MERGE_CODE], struct message_record *out)
{
    const struct message_record *one = asked[FACT_MERGE_ANY].one;
    const struct message_record *other = asked[FACT_MERGE_ANY].other;
    const struct asked dating = asked[FACT_MERGE_TIME];
    const struct asked outer = asked[FACT_MERGE_CONNECTION];
    for (const struct fact_row *row = fact_rows; row < fact_rows + FACT_COUNT; row++) {
        if (row->merge != FACT_MERGE_CODE) {
            merge_scalar(row, asked[row->merge], out);
        }
    }
    out->start_ms = number_min(dating.one->start_ms, dating.other->start_ms);
    out->email = merge_emails(asked[FACT_MERGE_ANY], outer);
    out->started = was_started(one) || was_started(other);
    out->finished = was_finished(one) || was_finished(other);
    out->complete = out->started && out->finished;
    out->supplement = one->supplement && other->supplement;
    out->any_zone = out->supplement && (one->any_zone || other->any_zone);
    out->request.user = record_form_of(one)->kind == RECORD_MESSAGE
                            ? longer(one->request.user, other->request.user)
                            : asked[FACT_MERGE_NEWER].one->request.user;
    out->relay_ip = (sees_further(outer.one, outer.other) ? outer.one : outer.other)->relay_ip;
    record_tls_set_plain(out, record_tls_is_plain(outer.one) || record_tls_is_plain(outer.other));
}

/* ---- Lists ---- */

/* How the items of a list are told apart. */
struct item_rules {
    size_t size;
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
    const int by_hash = by_name != 0 ? by_name : slice_compare(l->sha256, r->sha256);
    return by_hash != 0 ? by_hash : slice_compare(l->threat, r->threat);
}

static bool attachment_includes(const void *item, const void *less)
{
    const struct message_attachment *l = less;
    const struct message_attachment *i = item;
    return is_equal_or_unknown(i->name, l->name) && is_equal_or_unknown(i->sha256, l->sha256) &&
           slice_compare(i->threat, l->threat) >= 0;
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

/* The newest comes first. Each judgement of a message has a later time than the one that it replaces. */
static int compare_judgements(const void *left, const void *right)
{
    const struct message_judgement *l = left;
    const struct message_judgement *r = right;
    return number_compare(r->at_ms, l->at_ms);
}

static bool judgement_includes(const void *item, const void *less)
{
    return compare_judgements(item, less) <= 0;
}

static int compare_lookalikes(const void *left, const void *right)
{
    const struct message_lookalike *l = left;
    const struct message_lookalike *r = right;
    const int order = slice_compare(l->domain, r->domain);
    return order != 0 ? order : number_compare(r->version, l->version);
}

static bool lookalike_includes(const void *item, const void *less)
{
    const struct message_lookalike *i = item;
    const struct message_lookalike *l = less;
    return slice_equal(i->domain, l->domain) && i->version >= l->version;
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

static const struct item_rules text_rules = {sizeof(struct slice), slices_order, text_includes,
                                             NULL};
static const struct item_rules verdict_rules = {sizeof(struct slice), compare_verdicts,
                                                text_includes, verdict_matters};
static const struct item_rules quarantine_event_rules = {
    sizeof(struct quarantine_event), compare_events, event_includes, event_matters};
static const struct item_rules message_action_rules = {sizeof(struct message_action),
                                                       compare_actions, action_includes, NULL};
static const struct item_rules message_judgement_rules = {
    sizeof(struct message_judgement), compare_judgements, judgement_includes, NULL};
static const struct item_rules message_lookalike_rules = {
    sizeof(struct message_lookalike), compare_lookalikes, lookalike_includes, NULL};
static const struct item_rules message_alias_rules = {sizeof(struct message_alias), compare_aliases,
                                                      alias_includes, NULL};
static const struct item_rules message_attachment_rules = {sizeof(struct message_attachment),
                                                           compare_attachments, attachment_includes,
                                                           attachment_matters};
static const struct item_rules message_delivery_rules = {
    sizeof(struct message_delivery), compare_deliveries, delivery_includes, NULL};
static const struct item_rules message_relation_rules = {
    sizeof(struct message_relation), compare_relations, relation_includes, NULL};
static const struct item_rules record_observable_rules = {
    sizeof(struct record_observable), compare_observables, observable_includes, observable_matters};
/* Outcomes are paired up instead: see merge_outcomes(). */
static const struct item_rules message_outcome_rules = {0};

/* The rules of each row of fact_rows that is a list. A list of a new struct does not compile without them. */
#define RULES_FLAG NULL
#define RULES_NUMBER(largest) NULL
#define RULES_TEXT(size) NULL
#define RULES_TEXTS(count, size) &text_rules
#define RULES_LIST(item, count) &item##_rules
#define RULES_STRUCT(item) NULL
#define RULES(tag, member, shape, ...) RULES_##shape,
static const struct item_rules *const list_rules[FACT_COUNT] = {MESSAGE_FACTS(RULES)
                                                                    REQUEST_FACTS(RULES)};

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
        /* Two revisions mostly have an item at the same place. */
        const char *item = item_at(rules, less, i);
        if (!(i < list->count && rules->includes(item_at(rules, list, i), item)) &&
            !list_includes(rules, list, item)) {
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
static void cut_list(const struct item_rules *rules, size_t count_max,
                     struct message_record *record, struct codec_list *list)
{
    for (size_t i = list->count; rules->matters != NULL && i > 0 && list->count > count_max; i--) {
        if (!rules->matters(record, i - 1)) {
            char *item = (char *)list->items + (i - 1) * rules->size;
            memmove(item, item + rules->size, (list->count - i) * rules->size);
            list->count--;
        }
    }
    list->count = count_max;
    record->cut = true;
}

/* A list that includes the other stays as it is, in the order of the log. */
static void unite(const struct item_rules *rules, size_t count_max,
                  const struct codec_list lists[2], struct arena *arena,
                  struct message_record *record, struct codec_list *out)
{
    const struct codec_list *one = &lists[0];
    const struct codec_list *other = &lists[1];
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
    if (out->count > count_max) {
        cut_list(rules, count_max, record, out);
        *out = list_includes_all(rules, one, out)     ? *one
               : list_includes_all(rules, other, out) ? *other
                                                      : *out;
    }
}

/* A part lists quarantine events only once the message has left a quarantine. Until then, its
 * overall outcome says where it is held and why. The release in `other` will replace that. */
static void events_of(const struct message_record *part, const struct message_record *other,
                      struct arena *arena, union list_of_quarantine_event *out)
{
    const struct message_outcome *held = &part->overall;
    *out = part->quarantine_events;
    if (out->count > 0 || other->quarantine_events.count + other->actions.count == 0 ||
        held->response.size == 0 || disposition_of_name(held->disposition) != MESSAGE_QUARANTINED) {
        return;
    }
    struct quarantine_event *event = arena_alloc(arena, 1, sizeof *event);
    *event = (struct quarantine_event){
        .at_ms = held->at_ms, .action = held->disposition, .text = held->response};
    *out = (union list_of_quarantine_event){.items = event, .count = 1};
}

/* The verdicts come first, because they decide which observables matter. */
static void merge_lists(const struct asked asked[FACT_MERGE_CODE], struct arena *arena,
                        struct message_record *out)
{
    const struct message_record *one = asked[FACT_MERGE_ANY].one;
    const struct message_record *other = asked[FACT_MERGE_ANY].other;
    struct codec_list lists[2] = {one->verdicts.any, other->verdicts.any};
    unite(&verdict_rules, MESSAGE_VERDICTS_MAX, lists, arena, out, &out->verdicts.any);
    union list_of_quarantine_event events[2];
    events_of(one, other, arena, &events[0]);
    events_of(other, one, arena, &events[1]);
    lists[0] = events[0].any;
    lists[1] = events[1].any;
    unite(&quarantine_event_rules, MESSAGE_QUARANTINE_EVENTS_MAX, lists, arena, out,
          &out->quarantine_events.any);
    for (size_t i = 0; i < FACT_COUNT; i++) {
        const struct fact_row *row = &fact_rows[i];
        if (list_rules[i] != NULL && row->merge != FACT_MERGE_CODE) {
            lists[0] = *(const struct codec_list *)fact_get(row, asked[row->merge].one);
            lists[1] = *(const struct codec_list *)fact_get(row, asked[row->merge].other);
            unite(list_rules[i], row->field.limit, lists, arena, out, fact_place(row, out));
        }
    }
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
        outcomes[i] = part->outcomes.items[i];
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
    return list_includes(&text_rules, &list->any, &wanted);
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
           list_includes_all(&text_rules, &whole->recipients.any, &part->recipients.any) &&
           list_includes_all(&message_attachment_rules, &whole->attachments.any,
                             &part->attachments.any) &&
           list_includes_all(&record_observable_rules, &whole->observables.any,
                             &part->observables.any);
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
        covers = list_includes(&message_delivery_rules, &other->deliveries.any, &connection);
    }
    return covers;
}

/* The part's one protocol is about to stand beside another, so each of its deliveries gets it. */
static void spread_protocol(struct message_record *part, struct arena *arena)
{
    struct message_outcome *outcomes = arena_alloc(arena, part->outcomes.count, sizeof *outcomes);
    for (size_t i = 0; i < part->outcomes.count; i++) {
        size_t count = 0;
        const struct slice *own = record_tls_protocols(part, &part->outcomes.items[i], &count);
        outcomes[i] = part->outcomes.items[i];
        if (count == 1 && (outcomes[i].host.size > 0 ||
                           message_disposition_is(outcomes[i].disposition, MESSAGE_DELIVERED))) {
            outcomes[i].tls = *own;
        }
    }
    part->outcomes.items = outcomes;
}

/* `part` without what `other` shows to be the effect of a lost or cut line, and with the TLS of each outcome if the
 * two differ in that. */
static const struct message_record *corrected(const struct message_record *part,
                                              const struct message_record *other,
                                              struct arena *arena)
{
    const bool is_replaced = part->cut && has_text(&part->verdicts, RECORD_VERDICT_LINE_CUT) &&
                             replaces_cut_lines(other, part);
    const bool had_tls = disproves_plain_delivery(other, part);
    const bool has_other_tls =
        !had_tls && part->tls_out.count == 1 && part->outcomes.count > 0 &&
        !list_includes_all(&text_rules, &part->tls_out.any, &other->tls_out.any) &&
        !disproves_plain_delivery(part, other);
    if (!is_replaced && !had_tls && !has_other_tls) {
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
    if (has_other_tls) {
        spread_protocol(copy, arena);
    }
    return copy;
}

/* ---- Records ---- */

static void keep_order(const struct item_rules *rules, const union codec_texts *part,
                       union codec_texts *merged)
{
    if (merged->count == part->count && list_includes_all(rules, &part->any, &merged->any)) {
        *merged = *part;
    }
}

void message_keep_order(const struct message_record *part, struct message_record *merged)
{
    keep_order(&verdict_rules, &part->verdicts, &merged->verdicts);
    for (size_t i = 0; i < FACT_COUNT; i++) {
        const struct fact_row *row = &fact_rows[i];
        if (list_rules[i] != NULL && row->merge != FACT_MERGE_CODE) {
            keep_order(list_rules[i], fact_get(row, part), fact_place(row, merged));
        }
    }
}

void message_merge(const struct message_record *one, const struct message_record *other,
                   struct arena *arena, struct message_record *out)
{
    one = hand_over_undo_apply(one, other, arena);
    other = hand_over_undo_apply(other, one, arena);
    const struct message_record *first = one;
    one = corrected(one, other, arena);
    other = corrected(other, first, arena);
    struct asked asked[FACT_MERGE_CODE];
    choose_parts(one, other, asked);
    *out = (struct message_record){0};
    merge_scalars(asked, out);
    merge_outcomes(one, other, arena, out);
    merge_lists(asked, arena, out);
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
