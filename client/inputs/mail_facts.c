/*
 * Packing facts, and taking them out again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_facts.h"

#include <string.h>

#include "line_reader.h"
#include "text_scan.h"

#define TEXTS 4
#define SUPPLEMENT_LEAD_MIN_MS 60000U /* Two logs may stamp one moment a little differently. */
#define SUPPLEMENT_SPREAD_MS 86340000U

struct fact_header {
    uint64_t mid_or_id; /* Other MID, ICID or DCID, whichever the kind has. */
    uint64_t number;
    uint64_t at_ms;
    uint16_t sizes[TEXTS];
    uint8_t kind;
    bool flag;
    bool is_inherited;
};

_Static_assert(RECORD_KEY_SIZE_MAX <= UINT16_MAX, "a text's size fits");

static bool ends_a_message(enum mail_event_kind kind)
{
    return kind == MAIL_FINISHED || kind == MAIL_DROPPED || kind == MAIL_ABORTED ||
           kind == MAIL_QUARANTINED || kind == MAIL_DELIVERED || kind == MAIL_BOUNCED ||
           kind == MAIL_RELEASED || kind == MAIL_DELETED;
}

/* Findings have room of their own, which a sender cannot fill with links or files. */
static bool has_room(size_t size, size_t size_max, enum mail_event_kind kind,
                     const struct slice texts[TEXTS])
{
    bool is_verdict = kind == MAIL_VERDICT || kind == MAIL_SUSPECTED || kind == MAIL_FILE;
    return size <= size_max || (is_verdict && size <= size_max + MAIL_FACTS_END_SIZE_MAX / 2 &&
                                record_verdict_class(texts[kind == MAIL_FILE ? 2 : 0]) != NULL);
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
    if (kind == MAIL_FROM || kind == MAIL_TO || kind == MAIL_READY) {
        return MESSAGE_ADDRESS_SIZE_MAX;
    }
    return kind == MAIL_URL ? RECORD_KEY_SIZE_MAX : MESSAGE_TEXT_SIZE_MAX;
}

static bool has_escapes(enum mail_event_kind kind)
{
    return kind == MAIL_SUBJECT || kind == MAIL_MESSAGE_ID || kind == MAIL_ATTACHMENT ||
           kind == MAIL_RESPONSE || kind == MAIL_DELIVERED;
}

static bool pack(struct buffer *facts, struct fact_header *header, const struct slice texts[TEXTS])
{
    size_t total = sizeof(*header);
    for (size_t i = 0; i < TEXTS; i++) {
        header->sizes[i] = (uint16_t)texts[i].size;
        total += texts[i].size;
    }
    if (!buffer_reserve(facts, total)) {
        return false;
    }
    bool packed = buffer_append(facts, header, sizeof(*header));
    for (size_t i = 0; packed && i < TEXTS; i++) {
        packed = texts[i].size == 0 || buffer_append(facts, texts[i].data, texts[i].size);
    }
    return packed;
}

static bool has_rids(enum mail_event_kind kind)
{
    return kind == MAIL_DELIVERED || kind == MAIL_RESPONSE || kind == MAIL_BOUNCED ||
           kind == MAIL_DELAYED || kind == MAIL_DROPPED;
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
    return slice_cut(text, i == 3 ? MESSAGE_ADDRESS_SIZE_MAX : MESSAGE_TEXT_SIZE_MAX);
}

/* Cuts the texts to what a record holds; their sizes together. */
static size_t cut_texts(enum mail_event_kind kind, struct slice texts[TEXTS], bool *cut)
{
    size_t total = 0;
    for (size_t i = 0; i < TEXTS; i++) {
        if (texts[i].size <= MESSAGE_TEXT_SIZE_MAX) { /* No limit is lower. */
            total += texts[i].size;
            continue;
        }
        struct slice text = cut_text(kind, i, texts[i]);
        *cut = *cut || text.size < texts[i].size;
        texts[i] = text;
        total += text.size;
    }
    return total;
}

bool mail_facts_add(struct mail_facts *facts, const struct mail_event *event, uint64_t at_ms)
{
    if (event->kind == MAIL_NOTE || event->kind == MAIL_UNKNOWN) {
        return true; /* That it was alive then is all there is to it. */
    }
    facts->has_scan = facts->has_scan || event->by_scanner;
    facts->has_other = facts->has_other || !event->by_scanner;
    if (event->kind == MAIL_TO && ++facts->recipient_count > MESSAGE_RECIPIENTS_MAX) {
        facts->cut = true;
        return true;
    }
    struct buffer plain = {0};
    struct slice texts[TEXTS] = {event->text, event->more, event->third, event->fourth};
    if (has_escapes(event->kind) && scan_contains(event->text, "\\")) {
        if (!mail_unescape(event->text, &plain)) {
            buffer_release(&plain);
            return false;
        }
        texts[0] = buffer_slice(&plain);
    }
    size_t total = sizeof(struct fact_header) + cut_texts(event->kind, texts, &facts->cut);
    bool added = true;
    size_t size_max = MAIL_FACTS_SIZE_MAX;
    if (ends_a_message(event->kind)) {
        size_max += MAIL_FACTS_END_SIZE_MAX;
    }
    if (!has_room(facts->bytes.size + total, size_max, event->kind, texts)) {
        facts->cut = true;
    } else {
        struct fact_header header = {
            .mid_or_id = event->other_mid | event->icid | event->dcid, /* At most one is set. */
            .number = event->number,
            .at_ms = at_ms,
            .kind = (uint8_t)event->kind,
            .flag = event->flag,
        };
        added = pack(&facts->bytes, &header, texts);
    }
    buffer_release(&plain);
    return added;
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
        [MAIL_RELAYED] = true,
    };
    return rows[kind];
}

bool mail_facts_inherit(struct mail_facts *facts, const struct mail_facts *origin)
{
    struct slice rest = buffer_slice(&origin->bytes);
    struct mail_fact fact;
    bool added = true;
    while (added && mail_facts_next(&rest, &fact)) {
        const struct slice texts[TEXTS] = {fact.text, fact.more, fact.third, fact.fourth};
        size_t total = sizeof(struct fact_header) + fact.text.size + fact.more.size +
                       fact.third.size + fact.fourth.size;
        if (!is_of_content(fact.kind)) {
            continue;
        }
        /* Half of the room stays for what the message itself meets. */
        if (!has_room(facts->bytes.size + total, MAIL_FACTS_SIZE_MAX / 2, fact.kind, texts)) {
            facts->cut = true;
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
        added = pack(&facts->bytes, &header, texts);
    }
    return added;
}

void mail_fact_fill(struct slice *field, const struct mail_fact *fact, struct slice text)
{
    if (text.size > 0 && (!fact->is_inherited || field->size == 0)) {
        *field = text;
    }
}
