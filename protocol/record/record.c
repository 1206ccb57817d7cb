/*
 * What a record from outside must satisfy, and the keys it is found by.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "catalogue/record_checks.h"
#include "protocol/link.h"
#include "protocol/record_fact.h"
#include "protocol/record_removals.h"
#include "protocol/record_route.h"
#include "protocol/roster.h"
#include "protocol/sender_tag.h"
#include "protocol/web_category.h"
#include "record_derived.h"

const char *message_disposition_name(enum message_disposition disposition)
{
    switch (disposition) {
    case MESSAGE_PENDING: return "pending";
    case MESSAGE_DELIVERED: return "delivered";
    case MESSAGE_PARTIAL: return "partial";
    case MESSAGE_DROPPED: return "dropped";
    case MESSAGE_QUARANTINED: return "quarantined";
    case MESSAGE_BOUNCED: return "bounced";
    case MESSAGE_REJECTED: return "rejected";
    case MESSAGE_ABORTED: return "aborted";
    case MESSAGE_SPLIT: return "split";
    case MESSAGE_FINISHED: return "finished";
    case MESSAGE_DISPOSITION_COUNT: break;
    }
    return "unknown";
}

bool message_disposition_parse(struct slice name, enum message_disposition *out)
{
    for (unsigned i = 0; i < MESSAGE_DISPOSITION_COUNT; i++) {
        *out = (enum message_disposition)i;
        if (slice_equal(name, slice_of(message_disposition_name(*out)))) {
            return true;
        }
    }
    return false;
}

const char *message_record_id(const struct message_record *record, char out[RECORD_ID_SIZE])
{
    bool is_connection = record->mid == 0;
    char *digits = stpcpy(out, is_connection ? record_form_of(record)->id_prefix : "");
    (void)decimal_write(is_connection ? record->icid : record->mid, digits);
    return out;
}

static bool is_normalised(enum record_key_kind kind, struct slice text)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    /* A URL gets shorter only by losing its password, which feeders of 0.1.0 leave in. */
    return record_key_as_logged(kind, text, room, &normal) &&
           (slice_equal(normal, text) || (kind == RECORD_KEY_URL && normal.size < text.size));
}

static bool observable_kind(const struct record_observable *observable, enum record_key_kind *out)
{
    return record_key_kind_parse(observable->type, out) && *out <= RECORD_KEY_SHA256;
}

static struct status check_observable(const struct record_observable *observable)
{
    enum record_key_kind kind;
    if (!observable_kind(observable, &kind)) {
        return fail_as(STATUS_INVALID, CODED_RECORD_OBSERVABLE_TYPE(observable->type));
    }
    if (!is_normalised(kind, observable->value)) {
        return fail_as(STATUS_INVALID, CODED_RECORD_OBSERVABLE_FORM(observable->type));
    }
    bool has_colon = memchr(observable->value.data, ':', observable->value.size) != NULL;
    bool is_v6 = slice_equal(observable->type, slice_of("ipv6"));
    if (kind == RECORD_KEY_IP && has_colon != is_v6) {
        return fail_as(STATUS_INVALID, CODED_RECORD_OBSERVABLE_VERSION());
    }
    if (observable->internal && kind != RECORD_KEY_IP) {
        return fail_as(STATUS_INVALID, CODED_RECORD_OBSERVABLE_INTERNAL());
    }
    return OK;
}

static struct status check_outcomes(const struct message_record *record)
{
    enum message_disposition disposition;
    const struct message_outcome *outcomes = record->outcomes.items;
    for (size_t i = 0; i < record->outcomes.count; i++) {
        if (!message_disposition_parse(outcomes[i].disposition, &disposition)) {
            return fail_as(STATUS_INVALID, CODED_RECORD_OUTCOME_INVALID(outcomes[i].disposition));
        }
    }
    struct slice overall = record->overall.disposition;
    if (overall.size > 0 && !message_disposition_parse(overall, &disposition)) {
        return fail_as(STATUS_INVALID, CODED_RECORD_OVERALL_INVALID(overall));
    }
    return OK;
}

/* A codec limits only the number of texts in a list. */
static bool has_long_text(const struct fact_row *row, const struct message_record *record)
{
    const union codec_texts *list = row->field.kind == CODEC_TEXTS ? fact_get(row, record) : NULL;
    for (size_t i = 0; list != NULL && i < list->count; i++) {
        if (list->items[i].size > row->text_size_max) {
            return true;
        }
    }
    return false;
}

static struct status check_lists(const struct message_record *record)
{
    for (const struct fact_row *row = fact_rows; row < fact_rows + FACT_COUNT; row++) {
        if (has_long_text(row, record)) {
            return fail_as(STATUS_INVALID,
                           CODED_RECORD_FIELD_LONG(row->field.name, row->text_size_max));
        }
    }
    const struct message_attachment *attachments = record->attachments.items;
    for (size_t i = 0; i < record->attachments.count; i++) {
        if (attachments[i].sha256.size > 0 &&
            !is_normalised(RECORD_KEY_SHA256, attachments[i].sha256)) {
            return fail_as(STATUS_INVALID, CODED_RECORD_HASH_INVALID());
        }
    }
    for (size_t i = 0; i < record->observables.count; i++) {
        const struct status status = check_observable(&record->observables.items[i]);
        if (failed(status)) {
            return status;
        }
    }
    return OK;
}

struct status message_record_check(const struct message_record *record)
{
    enum message_disposition disposition;
    if (record->serial.size == 0) {
        return fail_as(STATUS_INVALID, CODED_RECORD_SERIAL_EMPTY());
    }
    if (record->last_ms < record->start_ms) {
        return fail_as(STATUS_INVALID, CODED_RECORD_TIMES_REVERSED());
    }
    if (!message_disposition_parse(record->disposition, &disposition)) {
        return fail_as(STATUS_INVALID, CODED_RECORD_DISPOSITION_INVALID(record->disposition));
    }
    if (record->recipient_count < record->recipients.count) {
        return fail_as(STATUS_INVALID, CODED_RECORD_RECIPIENT_COUNT());
    }
    if (record->sender_ip.size > 0 && !is_normalised(RECORD_KEY_IP, record->sender_ip)) {
        return fail_as(STATUS_INVALID, CODED_RECORD_SENDER_IP_INVALID());
    }
    if (record->relay_ip.size > 0 && !is_normalised(RECORD_KEY_IP, record->relay_ip)) {
        return fail_as(STATUS_INVALID, CODED_RECORD_RELAY_IP_INVALID());
    }
    if (!roster_is_valid(record->roster)) {
        return fail_as(STATUS_INVALID, CODED_RECORD_ROSTER_INVALID());
    }
    if (!removals_are_valid(record->removals)) {
        return fail_as(STATUS_INVALID, CODED_RECORD_REMOVALS_INVALID());
    }
    struct status status = check_outcomes(record);
    return failed(status) ? status : check_lists(record);
}

/* --------------------------------------------------------------------------------------- keys */

static bool has_key(const struct record_key_list *list, enum record_key_kind kind,
                    struct slice value)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].kind == kind && slice_equal(list->items[i].value, value)) {
            return true;
        }
    }
    return false;
}

struct key_adder {
    struct record_key_list *list;
    struct arena *arena;
    /* A key may be added again. */
    bool repeats;
};

/* A text that is not of its kind, such as an address without a domain, is no key. */
static void add_key(const struct key_adder *adder, enum record_key_kind kind, struct slice text)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    if (!record_key_normalise(kind, text, room, &normal) ||
        (!adder->repeats && has_key(adder->list, kind, normal))) {
        return;
    }
    struct slice kept = arena_copy(adder->arena, normal);
    adder->list->items[adder->list->count++] = (struct record_key){.kind = kind, .value = kept};
}

static void add_recipient(const struct key_adder *adder, struct slice address)
{
    add_key(adder, RECORD_KEY_RECIPIENT, address);
    add_key(adder, RECORD_KEY_RECIPIENT_DOMAIN, record_address_domain(address));
}

/* Who was rejected is no recipient of the message, but is asked for. Most outcomes repeat the list. */
static void add_recipients(const struct key_adder *adder, const struct message_record *record)
{
    const struct slice *recipients = record->recipients.items;
    const struct message_outcome *outcomes = record->outcomes.items;
    for (size_t i = 0; i < record->recipients.count; i++) {
        add_recipient(adder, recipients[i]);
    }
    for (size_t i = 0; i < record->outcomes.count; i++) {
        if (i >= record->recipients.count || !slice_equal(outcomes[i].recipient, recipients[i])) {
            add_recipient(adder, outcomes[i].recipient);
        }
    }
}

static int compare_keys(const void *left, const void *right)
{
    const struct record_key *l = left;
    const struct record_key *r = right;
    return l->kind != r->kind ? (int)l->kind - (int)r->kind : slice_compare(l->value, r->value);
}

/* Thousands are too many to compare each with each. */
static void add_roster(struct key_adder adder, const struct message_record *record)
{
    struct record_key_list *list = adder.list;
    const size_t first = list->count;
    size_t count = first;
    adder.repeats = true;
    add_recipients(&adder, record);
    qsort(list->items + first, list->count - first, sizeof *list->items, compare_keys);
    for (size_t i = first; i < list->count; i++) {
        if (count == first || compare_keys(&list->items[count - 1], &list->items[i]) != 0) {
            list->items[count++] = list->items[i];
        }
    }
    list->count = count;
}

static void add_sender(const struct key_adder *adder, struct slice address)
{
    char buffer[MESSAGE_ADDRESS_SIZE_MAX];
    const struct slice untagged = sender_plain(address, buffer);
    add_key(adder, RECORD_KEY_SENDER, address);
    if (untagged.size != address.size) {
        add_key(adder, RECORD_KEY_SENDER, untagged);
    }
}

bool record_key_is_carrier(enum record_key_kind kind, struct slice value)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice carried;
    if (kind == RECORD_KEY_URL) {
        return link_unwrap(value, buffer, &carried);
    }
    if (kind == RECORD_KEY_TLS_FAILURE) {
        return slice_equal(value, slice_of(KEY_ANY_FAILURE));
    }
    if (kind == RECORD_KEY_CATEGORY) {
        return slice_begins(value, WEB_CATEGORY_NAME_MARK);
    }
    carried = sender_plain(value, buffer);
    return kind == RECORD_KEY_SENDER && carried.size < value.size &&
           record_mailbox_of(carried).size > 0;
}

static void add_keys(const struct key_adder *adder, const struct message_record *record,
                     bool has_roster)
{
    const struct record_observable *observables = record->observables.items;
    char mid[RECORD_ID_SIZE]; /* "icid N" is no MID, and gives no key. */
    for (size_t i = 0; i < record->observables.count; i++) {
        enum record_key_kind kind;
        if (observable_kind(&observables[i], &kind)) {
            add_key(adder, kind, observables[i].value);
        }
    }
    add_sender(adder, record->sender);
    if (!has_roster) {
        add_recipients(adder, record);
    }
    add_key(adder, RECORD_KEY_MID, slice_of(message_record_id(record, mid)));
    add_key(adder, RECORD_KEY_MESSAGE_ID, record->message_id);
    /* The observables of a record from 0.3.0 lack the domain that DMARC logged. */
    add_key(adder, RECORD_KEY_DOMAIN, record_logged_from_domain(record));
}

static void add_target_keys(const struct key_adder *adder, const struct codec_list *targets)
{
    const struct slice *urls = targets->items;
    for (size_t i = 0; i < targets->count; i++) {
        const struct slice host = record_url_host(urls[i]);
        add_key(adder, RECORD_KEY_URL, urls[i]);
        add_key(adder, RECORD_KEY_DOMAIN, host);
        add_key(adder, RECORD_KEY_IP, host);
    }
}

/* Keys of one record for the parents of its addresses' domains, see record_narrow_keys(). They are
 * outside the limit on derived keys, so links and subjects cannot displace them. */
#define PARENT_KEYS_MAX 16

static const struct record_key any_parent = {.kind = RECORD_KEY_MAILBOX, .value = {"@", 1}};

/* `domain` is normalised, and so much shorter than the buffer. */
static struct slice parent_value(struct slice domain, char buffer[RECORD_KEY_SIZE_MAX + 1])
{
    buffer[0] = '@';
    memcpy(buffer + 1, domain.data, domain.size);
    return (struct slice){buffer, domain.size + 1};
}

/* Take the first label off. False if fewer than two would be left. */
static bool move_to_parent(struct slice *domain)
{
    const char *dot = memchr(domain->data, '.', domain->size);
    if (dot == NULL) {
        return false;
    }
    *domain =
        (struct slice){dot + 1, domain->size - (size_t)(dot + 1 - (const char *)domain->data)};
    return memchr(domain->data, '.', domain->size) != NULL;
}

static void add_parents(struct record_key_list *parents, struct slice domain, struct arena *arena)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    while (parents->count < PARENT_KEYS_MAX && move_to_parent(&domain)) {
        const struct slice value = parent_value(domain, buffer);
        if (has_key(parents, RECORD_KEY_MAILBOX, value)) {
            break;
        }
        const struct slice kept = arena_copy(arena, value);
        parents->items[parents->count++] =
            (struct record_key){.kind = RECORD_KEY_MAILBOX, .value = kept};
    }
}

/* Whether it is empty or gives a key that reads the same, unlike "postmaster". */
static bool is_keyed_address(struct slice address)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice key;
    (void)record_key_as_logged(RECORD_KEY_RECIPIENT, address, room, &key);
    return key.size == address.size;
}

static bool has_keyed_addresses(const struct message_record *record)
{
    bool has = is_keyed_address(record->sender);
    for (size_t i = 0; has && i < record->recipients.count; i++) {
        has = is_keyed_address(record->recipients.items[i]);
    }
    for (size_t i = 0; has && i < record->outcomes.count; i++) {
        const struct slice address = record->outcomes.items[i].recipient;
        has = (i < record->recipients.count && slice_equal(address, record->recipients.items[i])) ||
              is_keyed_address(address);
    }
    return has;
}

/* For the domains that the list has so far. Those of a roster come later. */
static void add_parent_keys(const struct key_adder *adder, bool is_complete)
{
    struct record_key_list *list = adder->list;
    struct record_key_list parents = {.items = list->items + list->count};
    for (size_t i = 0; is_complete && i < list->count; i++) {
        const struct record_key *key = &list->items[i];
        if (key->kind != RECORD_KEY_SENDER_DOMAIN && key->kind != RECORD_KEY_RECIPIENT_DOMAIN) {
            continue;
        }
        add_parents(&parents, key->value, adder->arena);
        is_complete = parents.count < PARENT_KEYS_MAX &&
                      !slice_equal(key->value, slice_of(RECORD_KEY_OVERFLOW));
    }
    if (is_complete) {
        list->count += parents.count;
    } else {
        list->items[list->count++] = any_parent;
    }
}

void record_narrow_keys(enum record_key_kind kind, struct slice text, struct arena *arena,
                        struct record_key_list *out)
{
    char normal[RECORD_KEY_SIZE_MAX + 1];
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    const struct slice domain =
        record_key_is_person(kind) ? record_domain_asked(text, normal) : (struct slice){0};
    *out = (struct record_key_list){0};
    if (domain.size == 0) {
        return;
    }
    const struct slice parent = arena_copy(arena, parent_value(domain, buffer));
    struct record_key *keys = arena_alloc(arena, RECORD_NARROW_KEY_COUNT, sizeof *keys);
    keys[0] = (struct record_key){.kind = kind == RECORD_KEY_SENDER ? RECORD_KEY_SENDER_DOMAIN
                                                                    : RECORD_KEY_RECIPIENT_DOMAIN,
                                  .value = record_address_domain(parent)};
    keys[1] = (struct record_key){.kind = RECORD_KEY_MAILBOX, .value = parent};
    keys[2] = any_parent;
    *out = (struct record_key_list){.items = keys, .count = RECORD_NARROW_KEY_COUNT};
}

static void list_addresses(const struct message_record *record, struct buffer *out)
{
    const size_t count = record->recipients.count;
    for (size_t i = 0; i < count + record->outcomes.count; i++) {
        const struct slice address =
            i < count ? record->recipients.items[i] : record->outcomes.items[i - count].recipient;
        buffer_append(out, address.data, address.size);
        buffer_append(out, "\n", 1);
    }
}

static void list_keys(const struct message_record *record, uint64_t level, bool derives,
                      struct arena *arena, struct record_key_list *out, struct buffer *addresses)
{
    /* The sender with and without a tag, MID, Message-ID and the From domain. */
    const size_t single = 5;
    const struct key_adder adder = {.list = out, .arena = arena};
    const bool has_roster = record->roster.size > 0;
    struct message_record whole = *record;
    struct codec_list targets = {0};
    if (has_roster) {
        roster_expand(&whole, arena);
    }
    whole.observables = message_outside_observables(record, arena);
    record_link_targets(record, arena, &targets);
    const size_t count_max = whole.observables.count + single + RECORD_DERIVED_KEYS_MAX +
                             PARENT_KEYS_MAX +
                             2 * (targets.count + whole.recipients.count + whole.outcomes.count);
    *out = (struct record_key_list){.items = arena_reserve(arena, count_max, sizeof(*out->items))};
    add_keys(&adder, &whole, has_roster);
    if (derives) {
        record_derived_keys(&whole, &targets, level, arena, out);
        add_parent_keys(&adder, !has_roster && has_keyed_addresses(&whole));
    }
    add_target_keys(&adder, &targets);
    if (has_roster && addresses != NULL) {
        list_addresses(&whole, addresses);
    } else if (has_roster) {
        add_roster(adder, &whole);
    }
}

void record_keys_at_level(const struct message_record *record, uint64_t level, struct arena *arena,
                          struct record_key_list *out)
{
    list_keys(record, level, true, arena, out, NULL);
}

void record_keys_beside_roster(const struct message_record *record, uint64_t level,
                               struct arena *arena, struct record_key_list *out,
                               struct buffer *addresses)
{
    list_keys(record, level, true, arena, out, addresses);
}

void record_keys_for(const struct message_record *record, const struct record_key_list *asked,
                     struct arena *arena, struct record_key_list *out)
{
    bool derives = false;
    for (size_t i = 0; i < asked->count; i++) {
        derives |= key_row_get(asked->items[i].kind)->level > 1;
    }
    list_keys(record, RECORD_KEYS_LEVEL_MAX, derives, arena, out, NULL);
}

void record_keys(const struct message_record *record, struct arena *arena,
                 struct record_key_list *out)
{
    record_keys_at_level(record, RECORD_KEYS_LEVEL_MAX, arena, out);
}
