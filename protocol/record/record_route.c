/*
 * Reading the relations between the messages of two gateways.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_route.h"

#include "base/number.h"
#include "base/text.h"
#include "protocol/delivery.h"
#include "protocol/record_making.h"
#include "protocol/record_outcome.h"

bool message_relation_leads_on(const struct message_relation *relation)
{
    return message_relation_is_to_copy(relation) || slice_is(relation->relation, MESSAGE_HANDED_TO);
}

size_t message_count_relations(const struct message_record *record, const char *name)
{
    size_t count = 0;
    for (size_t i = 0; i < record->relations.count; i++) {
        count += slice_is(record->relations.items[i].relation, name);
    }
    return count;
}

const struct message_relation *message_find_route(const struct message_record *record,
                                                  const char *name,
                                                  const struct message_record *other)
{
    for (size_t i = 0; i < record->relations.count; i++) {
        const struct message_relation *relation = &record->relations.items[i];
        if (relation->mid == other->mid && slice_is(relation->relation, name) &&
            slice_equal(relation->serial, other->serial)) {
            return relation;
        }
    }
    return NULL;
}

bool message_ids_agree(const struct message_record *first, const struct message_record *next)
{
    return first->message_id.size > 0
               ? slice_equal(first->message_id, next->message_id)
               : record_is_generated(first) && slice_equal_caseless(first->sender, next->sender);
}

bool message_is_handed_to(const struct message_record *first, const struct message_record *next)
{
    /* A full list may have had no room for the relation. */
    return (first->relations.count == MESSAGE_RELATIONS_MAX ||
            message_find_route(first, MESSAGE_HANDED_TO, next) != NULL) &&
           message_find_route(next, MESSAGE_HANDED_BY, first) != NULL &&
           message_ids_agree(first, next);
}

bool message_leads_to(const struct message_record *record, const struct message_relation *relation,
                      const struct message_record *next)
{
    if (next->mid != relation->mid) {
        return false;
    }
    if (message_relation_is_to_copy(relation)) {
        return slice_equal(next->serial, record->serial) && message_is_made_from(next, record);
    }
    return message_relation_leads_on(relation) && message_is_handed_to(record, next);
}

bool message_has_successor(const struct message_record *record)
{
    for (size_t i = 0; i < record->relations.count; i++) {
        if (message_relation_leads_on(&record->relations.items[i])) {
            return true;
        }
    }
    return false;
}

bool message_has_passed(const struct message_record *record, struct slice serial)
{
    bool has = slice_equal(record->serial, serial);
    for (size_t i = 0; !has && i < record->relations.count; i++) {
        const struct message_relation *relation = &record->relations.items[i];
        has = slice_is(relation->relation, MESSAGE_HANDED_BY) &&
              slice_equal(relation->serial, serial);
    }
    return has;
}

static bool is_host_of_link(const struct message_record *record, struct slice address)
{
    for (size_t i = 0; i < record->observables.count; i++) {
        const struct slice host = record_url_host(record->observables.items[i].value);
        if (slice_equal(slice_strip(host, "[", "]"), address)) {
            return true;
        }
    }
    return false;
}

union list_of_record_observable message_outside_observables(const struct message_record *record,
                                                            struct arena *arena)
{
    const size_t gateway_count = message_count_relations(record, MESSAGE_HANDED_BY);
    if (gateway_count == 0) {
        return record->observables;
    }
    union list_of_record_observable kept = {
        .items = arena_alloc(arena, record->observables.count, sizeof *kept.items)};
    for (size_t i = 0; i < record->observables.count; i++) {
        const struct record_observable *one = &record->observables.items[i];
        /* Only the last of several earlier gateways has its address in `relay_ip`. */
        const bool may_be_own = gateway_count > 1 ? slice_begins(one->type, "ip")
                                                  : slice_equal(one->value, record->relay_ip);
        if (!may_be_own || slice_equal(one->value, record->sender_ip) ||
            is_host_of_link(record, one->value)) {
            kept.items[kept.count++] = *one;
        }
    }
    return kept;
}

uint64_t message_accepted_mid(struct slice response)
{
    uint64_t mid = 0;
    if (!slice_skip(&response, "ok: ")) {
        return 0;
    }
    response = slice_strip(response, " ", "");
    const bool is_read = slice_skip(&response, "Message ") && slice_ends(response, " accepted") &&
                         number_parse(slice_before_any(response, " "), RECORD_NUMBER_MAX, &mid);
    return is_read ? mid : 0;
}

static bool names_next_message(const struct message_record *record, struct slice response)
{
    for (size_t i = 0; i < record->relations.count; i++) {
        const struct message_relation *relation = &record->relations.items[i];
        if (slice_is(relation->relation, MESSAGE_HANDED_TO) && relation->reason.size == 0 &&
            relation->mid == message_accepted_mid(response)) {
            return true;
        }
    }
    return false;
}

/* A bounce is among the deliveries, too. Its text begins with a status code of failure. */
static bool is_all_handed_on(const struct message_record *record)
{
    const union list_of_message_delivery deliveries = record->deliveries;
    bool has_any = false;
    for (size_t i = 0; i < deliveries.count; i++) {
        if (names_next_message(record, deliveries.items[i].response)) {
            has_any = true;
        } else if (!slice_begins(deliveries.items[i].response, "5.")) {
            return false;
        }
    }
    return has_any && deliveries.count < MESSAGE_DELIVERIES_MAX;
}

static bool reason_names(struct slice reason, uint64_t rid)
{
    char wanted[RECORD_ID_SIZE];
    if (!slice_skip(&reason, MESSAGE_PASSED_FOR_RID)) {
        return slice_is(reason, MESSAGE_PASSED_FOR_ALL);
    }
    (void)decimal_write(rid, wanted);
    while (slice_skip(&reason, " ")) {
        const struct slice word = slice_before_any(reason, " ");
        if (slice_is(word, wanted)) {
            return true;
        }
        reason = slice_after(reason, word.size);
    }
    return false;
}

bool message_outcome_is_handed_on(const struct message_record *record,
                                  const struct message_outcome *outcome)
{
    if (record->relations.count == 0 ||
        !(message_disposition_is(outcome->disposition, MESSAGE_DELIVERED) ||
          message_disposition_is(outcome->disposition, MESSAGE_SPLIT))) {
        return false;
    }
    for (size_t i = 0; i < record->relations.count; i++) {
        const struct message_relation *relation = &record->relations.items[i];
        if (slice_is(relation->relation, MESSAGE_HANDED_TO) &&
            reason_names(relation->reason, outcome->rid)) {
            return true;
        }
    }
    return record->roster.size > 0 ? is_all_handed_on(record)
                                   : names_next_message(record, outcome->response);
}

struct slice message_route_key(uint64_t mid, char buffer[MESSAGE_ROUTE_KEY_SIZE])
{
    buffer[0] = '>';
    buffer[1] = '\0';
    if (mid != 0) {
        (void)decimal_write(mid, buffer + 1);
    }
    return slice_of(buffer);
}

static void add_once(uint64_t mid, uint64_t out[MESSAGE_NEXT_MIDS_MAX], size_t *count)
{
    size_t at = 0;
    while (at < *count && out[at] != mid) {
        at++;
    }
    if (at == *count && at < MESSAGE_NEXT_MIDS_MAX) {
        out[(*count)++] = mid;
    }
}

size_t message_awaited_mids(const struct message_record *record, struct arena *arena,
                            uint64_t out[MESSAGE_NEXT_MIDS_MAX])
{
    size_t count = 0;
    if (record->message_id.size == 0 && !record_is_generated(record)) {
        return 0;
    }
    for (size_t i = 0; i < record->deliveries.count; i++) {
        const struct slice response = record->deliveries.items[i].response;
        if (message_accepted_mid(response) != 0 && !names_next_message(record, response) &&
            message_has_disposition(record, MESSAGE_DELIVERED)) {
            add_once(message_accepted_mid(response), out, &count);
        }
    }
    if (record->message_id.size == 0 || !message_has_disposition(record, MESSAGE_QUARANTINED)) {
        return count;
    }
    const union delivery_list list = record_deliveries(record, 0, arena);
    for (size_t i = 0; i < list.count; i++) {
        if (list.items[i].is_central) {
            add_once(0, out, &count);
        }
    }
    return count;
}
