/*
 * Packing facts, and taking them out again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_facts.h"

#include <string.h>

#include "base/text.h"
#include "parse/line_reader.h"
#include "parse/text_scan.h"
#include "protocol/record_making.h"
#include "protocol/record_outcome.h"
#include "protocol/record_removals.h"
#include "protocol/record_verdict.h"

#define TEXTS 4
#define SUPPLEMENT_LEAD_MIN_MS 60000U /* Two logs may stamp one moment a little differently. */
#define SUPPLEMENT_SPREAD_MS 86340000U

/* A fact is dropped if it would take the facts of its message beyond the size for its kind, unless it is the first
 * of its sort. What a sender can repeat at will stops early, which leaves room for what follows. With
 * OBSERVABLES_SIZE_MAX and MAIL_OUTCOMES_SIZE_MAX, the record stays within RECORD_BODY_SIZE_MAX. */
#define REJECTIONS_SIZE_MAX ((size_t)12 << 10)
#define CONTENT_SIZE_MAX ((size_t)20 << 10)
#define FINDINGS_SIZE_MAX ((size_t)23 << 10)
#define OTHERS_SIZE_MAX ((size_t)24 << 10)
#define ENDS_SIZE_MAX ((size_t)28 << 10)

/* Of a large mailing. Its roster has every delivery but no text of a failure, so failures get the rest. */
#define DELIVERY_DETAILS_SIZE_MAX ((size_t)16 << 10)
#define DELIVERIES_SIZE_MAX ((size_t)22 << 10)
#define LATE_DELIVERIES_SIZE_MAX ((size_t)26 << 10)

/* Delays of a recipient that still count: the last reason, and the line with the next attempt. */
#define DELAYS_KEPT 2U

/* The extra facts have room for an address, a delivery and a removal for each recipient that a roster holds. */
#define EXTRA_SIZE_MAX ((size_t)3 << 19)

struct fact_header {
    uint64_t mid_or_id; /* Other MID, ICID or DCID, whichever the kind has. */
    uint64_t number;
    uint64_t at_ms;
    uint16_t sizes[TEXTS];
    uint8_t kind;
    bool flag;
    bool is_inherited;
    bool is_extra;
};

_Static_assert(RECORD_KEY_SIZE_MAX <= UINT16_MAX, "a text's size fits");

static bool ends_a_message(enum mail_event_kind kind)
{
    return kind == MAIL_FINISHED || kind == MAIL_DROPPED || kind == MAIL_ABORTED ||
           kind == MAIL_REFUSED || kind == MAIL_QUARANTINED || kind == MAIL_DELIVERED ||
           kind == MAIL_BOUNCED || kind == MAIL_RELEASED || kind == MAIL_DELETED ||
           kind == MAIL_SPLIT || kind == MAIL_REWRITTEN || kind == MAIL_RELEASED_TO;
}

/* Which text of a fact is a verdict; TEXTS if none is. */
static size_t verdict_index(enum mail_event_kind kind)
{
    if (kind == MAIL_VERDICT || kind == MAIL_SUSPECTED) {
        return 0;
    }
    return kind == MAIL_URL ? 1 : kind == MAIL_FILE ? 2 : TEXTS;
}

static const char *finding_of(enum mail_event_kind kind, const struct slice texts[TEXTS])
{
    size_t at = verdict_index(kind);
    return at < TEXTS ? record_verdict_class(texts[at]) : NULL;
}

const char *mail_fact_finding(const struct mail_fact *fact)
{
    return finding_of(fact->kind,
                      (struct slice[]){fact->text, fact->more, fact->third, fact->fourth});
}

static size_t facts_size_max(const struct mail_facts *facts, enum mail_event_kind kind,
                             bool is_finding)
{
    if (facts->is_large && (kind == MAIL_DELIVERY_START || kind == MAIL_RESPONSE)) {
        return DELIVERY_DETAILS_SIZE_MAX;
    }
    if (facts->is_large && kind == MAIL_DELIVERED) {
        return DELIVERIES_SIZE_MAX;
    }
    if (kind == MAIL_TO_REJECTED) {
        return REJECTIONS_SIZE_MAX;
    }
    if (verdict_index(kind) < TEXTS || kind == MAIL_ATTACHMENT || kind == MAIL_DOMAINS) {
        return is_finding ? FINDINGS_SIZE_MAX : CONTENT_SIZE_MAX;
    }
    return ends_a_message(kind) ? ENDS_SIZE_MAX : OTHERS_SIZE_MAX;
}

static bool is_first_of_sort(const struct mail_facts *facts, const struct fact_header *header,
                             const char *finding)
{
    struct slice rest = buffer_slice(&facts->bytes);
    struct mail_fact fact;
    while (mail_facts_next(&rest, &fact)) {
        if (fact.kind == header->kind && !fact.is_extra && fact.flag == header->flag &&
            fact.is_inherited == header->is_inherited &&
            (finding == NULL ||
             slice_equal(slice_of(mail_fact_finding(&fact)), slice_of(finding)))) {
            return false;
        }
    }
    return true;
}

/* A copy has more room for what it inherits than the original had, so that it gets all of it. */
static bool has_room(const struct mail_facts *facts, const struct fact_header *header,
                     const struct slice texts[TEXTS], size_t fact_size)
{
    size_t size = facts->bytes.size - facts->extra_size + fact_size;
    if (header->is_extra) {
        return facts->extra_size + fact_size <= EXTRA_SIZE_MAX;
    }
    if (size <= REJECTIONS_SIZE_MAX) { /* No limit is lower. */
        return true;
    }
    enum mail_event_kind kind = (enum mail_event_kind)header->kind;
    const char *finding = finding_of(kind, texts);
    const size_t size_max =
        header->is_inherited ? OTHERS_SIZE_MAX : facts_size_max(facts, kind, finding != NULL);
    return size <= size_max || is_first_of_sort(facts, header, finding);
}

/* The longest text of an event that a record can hold. */
static size_t text_size_max(enum mail_event_kind kind)
{
    if (kind == MAIL_SUBJECT || kind == MAIL_DELIVERED || kind == MAIL_HEADER_FROM) {
        return MESSAGE_SUBJECT_SIZE_MAX;
    }
    if (kind == MAIL_MESSAGE_ID) {
        return MESSAGE_ID_SIZE_MAX;
    }
    if (kind == MAIL_FROM || kind == MAIL_TO || kind == MAIL_READY || kind == MAIL_RELEASED_TO ||
        kind == MAIL_SPLIT_TO) {
        return MESSAGE_ADDRESS_SIZE_MAX;
    }
    return kind == MAIL_URL || kind == MAIL_ALIAS ? RECORD_KEY_SIZE_MAX : MESSAGE_TEXT_SIZE_MAX;
}

static bool has_escapes(enum mail_event_kind kind)
{
    return kind == MAIL_SUBJECT || kind == MAIL_MESSAGE_ID || kind == MAIL_ATTACHMENT ||
           kind == MAIL_RESPONSE || kind == MAIL_DELIVERED;
}

static size_t packed_size(const struct slice texts[TEXTS])
{
    size_t size = sizeof(struct fact_header);
    for (size_t i = 0; i < TEXTS; i++) {
        size += texts[i].size;
    }
    return size;
}

static void append(struct mail_facts *facts, struct fact_header *header,
                   const struct slice texts[TEXTS])
{
    const size_t total = packed_size(texts);
    for (size_t i = 0; i < TEXTS; i++) {
        header->sizes[i] = (uint16_t)texts[i].size;
    }
    buffer_reserve(&facts->bytes, total);
    facts->has_rejections = facts->has_rejections || header->kind == MAIL_TO_REJECTED;
    facts->extra_size += header->is_extra ? total : 0;
    buffer_append(&facts->bytes, header, sizeof(*header));
    for (size_t i = 0; i < TEXTS; i++) {
        buffer_append(&facts->bytes, texts[i].data, texts[i].size);
    }
}

/* Append the fact if it has room. */
static void pack(struct mail_facts *facts, struct fact_header *header,
                 const struct slice texts[TEXTS])
{
    if (has_room(facts, header, texts, packed_size(texts))) {
        append(facts, header, texts);
        return;
    }
    facts->cut = true;
    if (facts->lacks_remediations || header->kind != MAIL_VERDICT ||
        !slice_equal(texts[1], slice_of(MAIL_REMEDIATION))) {
        return;
    }
    facts->lacks_remediations = true;
    append(facts, header, (struct slice[TEXTS]){slice_of(MESSAGE_REMEDIATIONS_CUT)});
}

static bool has_rids(enum mail_event_kind kind)
{
    return kind == MAIL_DELIVERED || kind == MAIL_RESPONSE || kind == MAIL_BOUNCED ||
           kind == MAIL_DELAYED || kind == MAIL_DROPPED || kind == MAIL_POSSIBLE;
}

/* "0, 1, 2": a number that was cut would be another one. */
static struct slice cut_rids(struct slice rids)
{
    if (rids.size <= RECORD_KEY_SIZE_MAX) {
        return rids;
    }
    const char *comma = memrchr(rids.data, ',', RECORD_KEY_SIZE_MAX);
    rids.size = comma == NULL ? 0 : (size_t)(comma - (const char *)rids.data);
    return rids;
}

static struct slice cut_text(enum mail_event_kind kind, size_t i, struct slice text)
{
    if (i == 0) {
        return slice_cut(text, text_size_max(kind));
    }
    if (i == 1 && has_rids(kind)) {
        return cut_rids(text);
    }
    if (i == 2 && kind == MAIL_URL) {
        return slice_cut(text, RECORD_KEY_SIZE_MAX);
    }
    return slice_cut(text, i == 3 ? MESSAGE_ADDRESS_SIZE_MAX : MESSAGE_TEXT_SIZE_MAX);
}

/* Cuts the texts to what a record holds. A verdict may move to `room`. */
static void cut_texts(enum mail_event_kind kind, struct slice texts[TEXTS],
                      char room[MESSAGE_TEXT_SIZE_MAX], bool *cut)
{
    for (size_t i = 0; i < TEXTS; i++) {
        if (texts[i].size <= MESSAGE_TEXT_SIZE_MAX) { /* No limit is lower. */
            continue;
        }
        struct slice text = i == verdict_index(kind) ? record_verdict_shorten(texts[i], room)
                                                     : cut_text(kind, i, texts[i]);
        *cut = *cut || text.size < texts[i].size;
        texts[i] = text;
    }
}

/* Whether the event names a recipient whose number has three digits. */
static bool is_of_large_mailing(const struct mail_event *event)
{
    _Static_assert(MESSAGE_RECIPIENTS_MAX == 100, "the first number with three digits");
    const char *bytes = event->more.data;
    size_t digits = 0;
    for (size_t i = 0; has_rids(event->kind) && digits < 3 && i < event->more.size; i++) {
        digits = bytes[i] >= '0' && bytes[i] <= '9' ? digits + 1 : 0;
    }
    return digits == 3 || (event->kind == MAIL_TO && event->number >= MESSAGE_RECIPIENTS_MAX);
}

/* Keep what the event says of recipients as an extra fact, if that is anything. Its other fact may
 * be cut or have no room, and saying it twice does no harm. */
static void add_extra(struct mail_facts *facts, const struct mail_event *event, uint64_t at_ms)
{
    const enum mail_event_kind kind = event->kind;
    const bool is_result =
        (kind == MAIL_DELIVERED || kind == MAIL_BOUNCED || kind == MAIL_DROPPED) &&
        event->more.size > 0 && event->more.size <= UINT16_MAX;
    struct fact_header header = {.mid_or_id = event->dcid,
                                 .number = event->number,
                                 .at_ms = at_ms,
                                 .kind = (uint8_t)kind,
                                 .flag = event->flag,
                                 .is_extra = true};
    struct slice texts[TEXTS] = {{0}, event->more};
    const bool has_address = kind == MAIL_TO || kind == MAIL_RELEASED_TO;
    if (has_address) {
        texts[0] = slice_cut(event->text, MESSAGE_ADDRESS_SIZE_MAX);
    }
    const bool matters = is_result || has_address || (kind == MAIL_DELIVERY_START && event->flag);
    if (matters) {
        pack(facts, &header, texts);
    }
}

/* The verdict with the whole line may have no room. */
static void add_removal(struct mail_facts *facts, const struct mail_event *event, uint64_t at_ms)
{
    if (event->kind != MAIL_VERDICT || !slice_is(event->more, MAIL_REMEDIATION)) {
        return;
    }
    char buffer[REMOVAL_SIZE + 1];
    const struct slice recipient = removal_recipient(event->text);
    if (recipient.size > 0) {
        pack(facts, &(struct fact_header){.at_ms = at_ms, .kind = MAIL_VERDICT, .is_extra = true},
             (struct slice[TEXTS]){removal_of(recipient, buffer)});
    }
}

static void mark_unclear(struct mail_facts *facts, const struct mail_event *event, uint64_t at_ms)
{
    if (event->is_unclear && verdict_index(event->kind) < TEXTS) {
        pack(facts, &(struct fact_header){.at_ms = at_ms, .kind = MAIL_VERDICT},
             (struct slice[TEXTS]){slice_of(RECORD_VERDICT_UNCLEAR)});
    }
}

static void mark_cut(struct mail_facts *facts, const struct mail_event *event, uint64_t at_ms)
{
    if (event->is_cut) {
        facts->cut = true;
        pack(facts, &(struct fact_header){.at_ms = at_ms, .kind = MAIL_VERDICT},
             (struct slice[TEXTS]){slice_of(RECORD_VERDICT_LINE_CUT)});
    }
}

/* The members of an alias if a record cannot list them all; otherwise 0. */
static uint64_t count_cut_alias(const struct mail_event *event)
{
    uint64_t count = 0;
    for (size_t i = 0; event->kind == MAIL_ALIAS && i < event->text.size; i++) {
        count += ((const char *)event->text.data)[i] == '@';
    }
    return count >= MESSAGE_RECIPIENTS_MAX || event->text.size > text_size_max(MAIL_ALIAS) ? count
                                                                                           : 0;
}

static bool is_delay_of(const struct mail_fact *fact, struct slice rids)
{
    return fact->kind == MAIL_DELAYED && slice_equal(fact->more, rids);
}

/* Drop the delays of these recipients that later ones have replaced. Returns whether they have any. */
static bool drop_old_delays(struct mail_facts *facts, struct slice rids)
{
    struct mail_fact fact;
    size_t count = 0;
    for (struct slice rest = buffer_slice(&facts->bytes); mail_facts_next(&rest, &fact);) {
        count += is_delay_of(&fact, rids);
    }
    if (count <= DELAYS_KEPT) {
        return count > 0;
    }
    struct slice rest = buffer_slice(&facts->bytes);
    facts->bytes.size = 0;
    for (struct slice own = rest; mail_facts_next(&rest, &fact); own = rest) {
        if (count > DELAYS_KEPT && is_delay_of(&fact, rids)) {
            count--;
        } else {
            memmove(facts->bytes.data + facts->bytes.size, own.data, own.size - rest.size);
            facts->bytes.size += own.size - rest.size;
        }
    }
    return true;
}

/* The prompt deliveries of a large mailing fill its room. A full mailbox must still have each retry, and its end. */
static bool pack_retry(struct mail_facts *facts, struct fact_header *header,
                       const struct slice texts[TEXTS])
{
    const size_t size = packed_size(texts);
    const bool is_end = header->kind == MAIL_DELIVERED || header->kind == MAIL_RESPONSE;
    if (!facts->is_large || !(is_end || header->kind == MAIL_DELAYED) || !facts->has_delays ||
        has_room(facts, header, texts, size) || !drop_old_delays(facts, texts[1]) || !is_end ||
        facts->bytes.size - facts->extra_size + size > LATE_DELIVERIES_SIZE_MAX) {
        return false;
    }
    append(facts, header, texts);
    return true;
}

void mail_facts_add(struct mail_facts *facts, const struct mail_event *event, uint64_t at_ms)
{
    if (event->kind == MAIL_NOTE || event->kind == MAIL_UNKNOWN) {
        return; /* That it was alive then is all there is to it. */
    }
    mark_unclear(facts, event, at_ms);
    mark_cut(facts, event, at_ms);
    add_removal(facts, event, at_ms);
    facts->has_scan |= event->by_scanner;
    facts->has_other |= !event->by_scanner;
    facts->release_count += event->kind == MAIL_RELEASED_TO;
    facts->is_large = facts->is_large || is_of_large_mailing(event) ||
                      facts->release_count > MESSAGE_RECIPIENTS_MAX;
    if (event->kind == MAIL_TO && event->number >= facts->rid_end) {
        facts->rid_end = event->number + 1;
    }
    if (facts->is_large) {
        add_extra(facts, event, at_ms);
    }
    if (event->kind == MAIL_TO && ++facts->recipient_count > MESSAGE_RECIPIENTS_MAX) {
        facts->cut = true;
        return;
    }
    facts->cut_alias_count += count_cut_alias(event);
    struct buffer plain = {0};
    struct slice texts[TEXTS] = {event->text, event->more, event->third, event->fourth};
    if (has_escapes(event->kind) && slice_has(event->text, "\\")) {
        mail_unescape(event->text, &plain);
        texts[0] = buffer_slice(&plain);
    }
    char room[MESSAGE_TEXT_SIZE_MAX];
    cut_texts(event->kind, texts, room, &facts->cut);
    struct fact_header header = {
        .mid_or_id = event->other_mid | event->icid | event->dcid, /* At most one is set. */
        .number = event->number,
        .at_ms = at_ms,
        .kind = (uint8_t)event->kind,
        .flag = event->flag,
    };
    if (!pack_retry(facts, &header, texts)) {
        pack(facts, &header, texts);
    }
    facts->has_delays |= event->kind == MAIL_DELAYED;
    buffer_release(&plain);
}

uint64_t mail_supplement_revision(struct slice text, uint64_t at_ms)
{
    uint64_t lead_ms = SUPPLEMENT_LEAD_MIN_MS + scan_hash(text) % SUPPLEMENT_SPREAD_MS;
    return at_ms > lead_ms ? at_ms - lead_ms : 0;
}

static struct slice take(struct slice *rest, size_t size)
{
    struct slice taken = {.data = rest->data, .size = size};
    rest->data = (const char *)rest->data + size;
    rest->size -= size;
    return taken;
}

bool mail_facts_next(struct slice *rest, struct mail_fact *out)
{
    struct fact_header header;
    if (rest->size == 0) {
        return false;
    }
    memcpy(&header, take(rest, sizeof(header)).data, sizeof(header));
    *out = (struct mail_fact){
        .kind = (enum mail_event_kind)header.kind,
        .id = header.mid_or_id,
        .number = header.number,
        .at_ms = header.at_ms,
        .flag = header.flag,
        .is_inherited = header.is_inherited,
        .is_extra = header.is_extra,
    };
    out->text = take(rest, header.sizes[0]);
    out->more = take(rest, header.sizes[1]);
    out->third = take(rest, header.sizes[2]);
    out->fourth = take(rest, header.sizes[3]);
    return true;
}

/* What is true of any message with the same content from the same sender. */
static bool is_of_content(enum mail_event_kind kind)
{
    static const bool rows[MAIL_EVENT_KIND_COUNT] = {
        [MAIL_ICID_NEW] = true, [MAIL_ICID_GROUP] = true, [MAIL_ICID_TLS] = true,
        [MAIL_START] = true,    [MAIL_FROM] = true,       [MAIL_MESSAGE_ID] = true,
        [MAIL_SUBJECT] = true,  [MAIL_READY] = true,      [MAIL_POLICY] = true,
        [MAIL_VERDICT] = true,  [MAIL_ATTACHMENT] = true, [MAIL_FILE] = true,
        [MAIL_URL] = true,      [MAIL_DOMAINS] = true,    [MAIL_SUSPECTED] = true,
        [MAIL_RELAYED] = true,  [MAIL_ICID_USER] = true,  [MAIL_ALIAS] = true,
    };
    return rows[kind];
}

static bool is_rejection(enum mail_event_kind kind)
{
    return kind == MAIL_TO_REJECTED;
}

static void inherit(struct mail_facts *facts, const struct mail_facts *origin,
                    bool (*is_wanted)(enum mail_event_kind kind))
{
    struct slice rest = buffer_slice(&origin->bytes);
    struct mail_fact fact;
    facts->cut = facts->cut || origin->cut;
    while (mail_facts_next(&rest, &fact)) {
        const struct slice texts[TEXTS] = {fact.text, fact.more, fact.third, fact.fourth};
        if (!is_wanted(fact.kind) || fact.is_extra) {
            continue;
        }
        struct fact_header header = {
            .mid_or_id = fact.id,
            .number = fact.number,
            .at_ms = fact.at_ms,
            .kind = (uint8_t)fact.kind,
            .flag = fact.flag,
            .is_inherited = true,
        };
        pack(facts, &header, texts);
    }
}

/* The verdict by which copies know how their original was made, or NULL. */
static const char *verdict_of_making(const struct mail_fact *fact)
{
    if (fact->kind == MAIL_GENERATED) {
        return making_is_own_mail(fact->text) ? RECORD_VERDICT_GENERATED : NULL;
    }
    const bool may_strip = fact->kind == MAIL_REWRITTEN_FROM || fact->kind == MAIL_RELEASED;
    return may_strip && making_strips(fact->text) ? RECORD_VERDICT_STRIPPED : NULL;
}

void mail_facts_inherit(struct mail_facts *facts, const struct mail_facts *origin)
{
    struct slice rest = buffer_slice(&origin->bytes);
    struct mail_fact fact;
    while (mail_facts_next(&rest, &fact)) {
        if (verdict_of_making(&fact) != NULL) {
            struct fact_header header = {
                .at_ms = fact.at_ms, .kind = MAIL_VERDICT, .is_inherited = true};
            pack(facts, &header, (struct slice[TEXTS]){slice_of(verdict_of_making(&fact))});
        }
    }
    inherit(facts, origin, is_of_content);
}

void mail_facts_inherit_rejections(struct mail_facts *facts, const struct mail_facts *origin)
{
    inherit(facts, origin, is_rejection);
}

void mail_facts_inherit_recipients(struct mail_facts *facts, const struct message_record *original,
                                   uint64_t at_ms)
{
    const struct message_outcome *outcomes = original->outcomes.items;
    /* Those that the original had no room for cannot have been seen to leave it. */
    facts->inherited_count = original->recipient_count - message_listed_count(original);
    for (size_t i = 0; i < original->outcomes.count; i++) {
        struct slice state = outcomes[i].disposition;
        if (outcomes[i].recipient.size > 0 && (message_disposition_is(state, MESSAGE_PENDING) ||
                                               message_disposition_is(state, MESSAGE_QUARANTINED) ||
                                               message_disposition_is(state, MESSAGE_FINISHED))) {
            struct fact_header header = {.number = outcomes[i].rid,
                                         .at_ms = at_ms,
                                         .kind = MAIL_TO,
                                         .is_inherited = true,
                                         .is_extra = i >= MESSAGE_RECIPIENTS_MAX};
            facts->is_large = facts->is_large || outcomes[i].rid >= MESSAGE_RECIPIENTS_MAX;
            pack(facts, &header, (struct slice[TEXTS]){outcomes[i].recipient});
            facts->inherited_count++;
        }
    }
}

void mail_facts_prepend(struct mail_facts *facts, const struct mail_facts *earlier)
{
    struct buffer *bytes = &facts->bytes;
    size_t size = earlier->bytes.size;
    if (size == 0) {
        return;
    }
    buffer_reserve(bytes, size);
    memmove(bytes->data + size, bytes->data, bytes->size);
    memcpy(bytes->data, earlier->bytes.data, size);
    bytes->size += size;
}

void mail_fact_fill(struct slice *field, const struct mail_fact *fact, struct slice text)
{
    if (text.size > 0 && (!fact->is_inherited || field->size == 0)) {
        *field = text;
    }
}
