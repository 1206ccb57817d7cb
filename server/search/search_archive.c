/*
 * From terms to clauses over the search keys in the archive's documents.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_archive.h"

#include "base/text.h"
#include "catalogue/opensearch.h"
#include "https/json_read.h"
#include "protocol/delivery.h"
#include "protocol/record_outcome.h"
#include "protocol/report_keys.h"
#include "protocol/sender_tag.h"

static enum archive_scope scope_of(const struct search_choice *choice)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice class;
    /* A web request has its class only together with its direction. */
    if (choice->kind == RECORD_KEY_CLASS &&
        record_key_normalise(choice->kind, choice->text, room, &class)) {
        return slice_begins(class, RECORD_DIRECTION_WEB) ? ARCHIVE_WEB : ARCHIVE_MAIL;
    }
    /* No web request is ever held. */
    if (choice->kind == RECORD_KEY_DISPOSITION &&
        (message_disposition_is(choice->text, MESSAGE_QUARANTINED) ||
         message_disposition_is(choice->text, MESSAGE_PENDING))) {
        return ARCHIVE_MAIL;
    }
    return key_row_get(choice->kind)->is_mail ? ARCHIVE_MAIL : ARCHIVE_ALL;
}

enum archive_scope search_archive_scope(const struct search_plan *plan)
{
    const struct search_terms *terms = &plan->terms;
    if (plan->counted.size > 0) {
        return search_plan_is_web(plan) ? ARCHIVE_WEB : ARCHIVE_MAIL;
    }
    enum archive_scope scope = ARCHIVE_ALL;
    for (size_t i = 0; i < terms->count && scope == ARCHIVE_ALL; i++) {
        const struct search_term *term = &terms->items[i];
        scope = term->excludes ? ARCHIVE_ALL : scope_of(&term->choices[0]);
        for (size_t choice = 1; choice < term->count; choice++) {
            scope = scope_of(&term->choices[choice]) == scope ? scope : ARCHIVE_ALL;
        }
    }
    return scope;
}

static json_t *overflow_of(enum record_key_kind kind)
{
    return archive_query_key(kind, slice_of(RECORD_KEY_OVERFLOW));
}

/* All keys of the choice. With `is_loose`, an overflow of its kind serves instead of a key. */
static json_t *keys_of(const struct search_choice *choice, bool is_loose)
{
    struct arena arena = {0};
    struct record_key_list keys = {0};
    record_question(choice->kind, choice->text, &arena, &keys);
    json_t *all = json_array();
    for (size_t i = 0; all != NULL && i < keys.count; i++) {
        const enum record_key_kind kind = keys.items[i].kind;
        json_t *key = archive_query_key(kind, keys.items[i].value);
        if (is_loose && record_key_may_be_missing(kind)) {
            key = archive_query_any(json_pack("[o,o]", key, overflow_of(kind)));
        }
        all = archive_query_add(all, key);
    }
    arena_release(&arena);
    return archive_query_all(all);
}

json_t *search_archive_keys(const struct search_choice *choice)
{
    return keys_of(choice, false);
}

/* Add the key to the values of its field. */
static bool add_key(json_t *fields, const struct record_key *key, bool is_loose)
{
    char field[ARCHIVE_FIELD_SIZE];
    archive_document_key_field(key->kind, field);
    if (json_object_get(fields, field) == NULL) {
        const bool takes_overflow = is_loose && record_key_may_be_missing(key->kind);
        (void)json_object_set_new(fields, field,
                                  json_pack("[s*]", takes_overflow ? RECORD_KEY_OVERFLOW : NULL));
    }
    return json_array_append_new(json_object_get(fields, field),
                                 json_stringn(key->value.data, key->value.size)) == 0;
}

/* The values of a term's choices. Each object has an array for each field. */
struct term_values {
    json_t *plain;
    /* Of the choices that have record_narrow_keys(): their own keys, and those. */
    json_t *wide;
    json_t *narrow;
};

/* Add the choice to the values, if it is a single key. */
static bool add_value(const struct term_values *values, const struct search_choice *choice,
                      bool is_loose)
{
    struct arena arena = {0};
    struct record_key_list keys = {0};
    struct record_key_list narrow = {0};
    record_question(choice->kind, choice->text, &arena, &keys);
    record_narrow_keys(choice->kind, choice->text, &arena, &narrow);
    bool is_added = keys.count == 1 &&
                    add_key(narrow.count > 0 ? values->wide : values->plain, keys.items, is_loose);
    for (size_t i = 0; is_added && i < narrow.count; i++) {
        is_added = add_key(values->narrow, &narrow.items[i], false);
    }
    arena_release(&arena);
    return is_added;
}

/* Add a clause for each field. `fields` is borrowed. */
static json_t *add_fields(json_t *clauses, json_t *fields)
{
    for (void *at = json_object_iter(fields); at != NULL; at = json_object_iter_next(fields, at)) {
        clauses =
            archive_query_add(clauses, json_pack("{s:{s:O}}", "terms", json_object_iter_key(at),
                                                 json_object_iter_value(at)));
    }
    return clauses;
}

/* Mail that 0.3.0 archived has no narrow keys. */
static json_t *narrow_clause_of(const struct term_values *values)
{
    json_t *older = json_pack("[{s:{s:[o,{s:{s:s}}]}}]", "bool", "must_not",
                              archive_query_key(RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)),
                              "exists", "field", ARCHIVE_FIELD_KEY_LEVEL);
    json_t *all = json_pack("[o]", archive_query_any(add_fields(older, values->narrow)));
    return archive_query_all(add_fields(all, values->wide));
}

/* Rule 6 of protocol/search_results.h. */
static json_t *of_appliance(struct slice serial, struct result_rules rules)
{
    return rules.names_mid ? archive_query_term(ARCHIVE_FIELD_SERIAL, serial)
                           : archive_query_key(RECORD_KEY_SERIAL, serial);
}

/* A choice that its keys do not decide cannot exclude anything here. OpenSearch takes 1,024 clauses
 * in a query, fewer than a full case has choices, so the values of one field share a clause. */
static json_t *clause_of(const struct search_term *term, struct result_rules rules)
{
    json_t *choices = json_array();
    const struct term_values values = {json_object(), json_object(), json_object()};
    for (size_t i = 0; i < term->count; i++) {
        const struct search_choice *choice = &term->choices[i];
        if (choice->kind == RECORD_KEY_SERIAL && !term->excludes) {
            choices = archive_query_add(choices, of_appliance(choice->text, rules));
        } else if ((!term->excludes || search_choice_is_decided(choice)) &&
                   !add_value(&values, choice, !term->excludes)) {
            choices = archive_query_add(choices, keys_of(choice, !term->excludes));
        }
    }
    choices = add_fields(choices, values.plain);
    if (json_object_size(values.wide) > 0) {
        choices = archive_query_add(choices, narrow_clause_of(&values));
    }
    json_decref(values.plain);
    json_decref(values.wide);
    json_decref(values.narrow);
    return term->excludes ? json_pack("{s:{s:o}}", "bool", "must_not", choices)
                          : archive_query_any(choices);
}

/* ---- Recipients and originals: the clauses for the sets of reports/search_select.c ---- */

static json_t *disposition_of(enum message_disposition disposition)
{
    return archive_query_key(RECORD_KEY_DISPOSITION,
                             slice_of(message_disposition_name(disposition)));
}

static json_t *several_values_of(enum record_key_kind kind)
{
    struct slice values[SEARCH_RESULT_VALUES_MAX];
    const size_t count = search_results_values(kind, values);
    json_t *keys = json_pack("[o]", overflow_of(kind));
    for (size_t i = 0; i < count; i++) {
        keys = archive_query_add(keys, archive_query_key(kind, values[i]));
    }
    return json_pack("{s:{s:o,s:i}}", "bool", "should", keys, "minimum_should_match", 2);
}

/* Add the mixed messages to an array of alternatives, if the search needs to read them. */
static json_t *add_mixed(json_t *any, struct result_rules rules)
{
    if (!rules.names_recipient || !rules.names_result) {
        return any;
    }
    if (rules.names_reason) {
        any = archive_query_add(any, several_values_of(RECORD_KEY_REASON));
    }
    if (rules.names_tls) {
        any = archive_query_add(any, several_values_of(RECORD_KEY_TLS_OUT));
        any = archive_query_add(
            any, archive_query_key(RECORD_KEY_TLS_FAILURE, slice_of(KEY_ANY_FAILURE)));
    }
    return archive_query_add(any, several_values_of(RECORD_KEY_DISPOSITION));
}

static json_t *without_originals(struct result_rules rules)
{
    json_t *kept = json_pack("[o,o]", archive_query_not(disposition_of(MESSAGE_SPLIT)),
                             archive_query_key(RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)));
    if (!rules.excludes_finding) {
        kept = archive_query_add(kept, disposition_of(MESSAGE_REJECTED));
    }
    return archive_query_any(kept);
}

static json_t *add_doubtful_originals(json_t *any, struct result_rules rules)
{
    if (rules.follows_person) {
        json_t *counted =
            json_pack("[o,o]", disposition_of(MESSAGE_SPLIT),
                      archive_query_key(RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)));
        any = archive_query_add(any, archive_query_all(counted));
    }
    if (!rules.may_repeat_rejection) {
        return any;
    }
    json_t *all = json_pack("[o]", disposition_of(MESSAGE_SPLIT));
    if (!rules.excludes_result) {
        all = archive_query_add(all, disposition_of(MESSAGE_REJECTED));
    }
    return archive_query_add(any, archive_query_all(all));
}

/* ---- The whole plan ---- */

/* As find_counted() in search_match.c. */
static json_t *counted_of(const struct search_plan *plan)
{
    json_t *counted = archive_query_key(RECORD_KEY_CLASS, plan->counted);
    if (plan->counts_generated) {
        json_t *split = archive_query_key(RECORD_KEY_DISPOSITION,
                                          slice_of(message_disposition_name(MESSAGE_SPLIT)));
        json_t *generated = json_pack(
            "[o,o]", archive_query_key(RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_GENERATED)),
            archive_query_not(split));
        return archive_query_any(json_pack("[o,o]", counted, archive_query_all(generated)));
    }
    if (plan->hides_logins) {
        json_t *logins = archive_query_key(RECORD_KEY_CLASS, slice_of(SEARCH_CLASS_LOGINS));
        return archive_query_all(json_pack("[o,o]", counted, archive_query_not(logins)));
    }
    return counted;
}

json_t *search_archive_query(const struct search_plan *plan)
{
    json_t *all =
        json_pack("[o]", archive_query_period(plan->period.from_ms, period_last_ms(plan->period)));
    const struct result_rules rules = search_plan_rules(plan);
    if (plan->serial.size > 0) {
        all = archive_query_add(all, of_appliance(plan->serial, rules));
    }
    if (plan->counted.size > 0) {
        all = archive_query_add(all, counted_of(plan));
    }
    json_t *exclusions = json_array();
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        json_t **clauses = search_term_excludes_result(term) ? &exclusions : &all;
        *clauses = archive_query_add(*clauses, clause_of(term, rules));
    }
    if (exclusions != NULL && json_array_size(exclusions) == 0) {
        json_decref(exclusions);
    } else {
        json_t *any = json_pack("[o]", archive_query_all(exclusions));
        all = archive_query_add(all, archive_query_any(add_mixed(any, rules)));
    }
    if (rules.excludes_result || rules.excludes_finding) {
        all = archive_query_add(all, without_originals(rules));
    }
    if (rules.hides_generated) {
        json_t *generated =
            archive_query_key(RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_GENERATED));
        all = archive_query_add(all, archive_query_not(generated));
    }
    return archive_query_all(all);
}

/* Add the messages of which the keys do not tell whether they match the choice. `*kinds` has a bit
 * for each kind whose overflow is among them already. */
static json_t *add_doubts(json_t *any, const struct search_choice *choice, uint64_t *kinds)
{
    struct arena arena = {0};
    struct record_key_list keys = {0};
    if (!search_choice_is_decided(choice)) {
        return archive_query_add(any, keys_of(choice, true));
    }
    record_question(choice->kind, choice->text, &arena, &keys);
    const enum record_key_kind kind = keys.count > 0 ? keys.items[0].kind : choice->kind;
    arena_release(&arena);
    if (!record_key_may_be_missing(kind) || (*kinds >> (unsigned)kind & 1U) != 0) {
        return any;
    }
    *kinds |= UINT64_C(1) << (unsigned)kind;
    return archive_query_add(any, overflow_of(kind));
}

json_t *search_archive_doubts(const struct search_plan *plan)
{
    json_t *any = json_pack("[{s:{}}]", "match_none");
    uint64_t kinds = 0;
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        for (size_t choice = 0; choice < term->count; choice++) {
            any = add_doubts(any, &term->choices[choice], &kinds);
        }
    }
    const struct result_rules rules = search_plan_rules(plan);
    return archive_query_any(add_doubtful_originals(add_mixed(any, rules), rules));
}

void search_archive_note_unkeyed(struct archive_reach *reach, const struct search_plan *plan,
                                 const struct key_row *ranked)
{
    const uint64_t asked = search_plan_key_level(plan);
    const uint64_t level = ranked != NULL && ranked->level > asked ? ranked->level : asked;
    const uint64_t cut_ms = archive_reach_cut_ms(reach, search_archive_scope(plan));
    if (level <= RECORD_KEYS_LEVEL || cut_ms == 0 || reach->unkeyed.until_ms != 0) {
        return;
    }
    const struct period period = period_before(plan->period, cut_ms);
    uint64_t newest_ms = 0;
    (void)archive_reach_note(reach, archive_query_unkeyed(reach->link, period, level, &newest_ms));
    if (newest_ms != 0) {
        reach->unkeyed = archive_missing_of(period.from_ms, newest_ms, CODE_OPENSEARCH_UNKEYED);
    }
}

/* ---- What is not stored ---- */

static json_t *full_recipient_list(void)
{
    char field[ARCHIVE_FIELD_SIZE];
    archive_document_key_field(RECORD_KEY_RECIPIENT, field);
    return json_pack("{s:{s:{s:s,s:{s:s,s:i}}}}", "script", "script", "source",
                     "doc[params.field].size() >= params.count", "params", "field", field, "count",
                     (int)MESSAGE_RECIPIENTS_MAX);
}

static uint64_t cut_of(const struct archive_reach *reach, const struct search_plan *plan)
{
    const bool is_web = search_archive_scope(plan) == ARCHIVE_WEB;
    return archive_reach_cut_ms(reach, is_web ? ARCHIVE_WEB : ARCHIVE_MAIL);
}

static bool was_read(const struct archive_reach *reach, const struct search_plan *plan)
{
    return plan->period.from_ms < cut_of(reach, plan) && reach->is_counted &&
           !failed(reach->status);
}

/* Whether a document of the plan fits `filter`, which is taken over. True after a failure. */
static struct status find_any(struct archive_reach *reach, struct search_plan plan, json_t *filter,
                              bool *out)
{
    json_t *answer = NULL;
    plan.period = period_before(plan.period, cut_of(reach, &plan));
    json_t *query = archive_query_all(json_pack("[o,o]", search_archive_query(&plan), filter));
    const struct status status = archive_query_send(
        reach->link, json_pack("{s:i,s:i,s:o}", "size", 0, "terminate_after", 1, "query", query),
        &answer);
    *out = failed(status) ||
           json_number(json_object_get(json_object_get(answer, "hits"), "total"), "value", 0) > 0;
    json_decref(answer);
    return status;
}

bool search_archive_may_have(struct archive_reach *reach, const struct search_plan *plan)
{
    bool found = false;
    if (was_read(reach, plan)) {
        (void)failed(find_any(reach, *plan, json_pack("{s:{}}", "match_all"), &found));
    }
    return found;
}

bool search_archive_may_lack(struct archive_reach *reach, const struct search_plan *plan,
                             const char *field)
{
    bool found = false;
    if (was_read(reach, plan)) {
        json_t *filled = json_pack("{s:{s:s}}", "exists", "field", field);
        (void)failed(find_any(reach, *plan, archive_query_not(filled), &found));
    }
    return found;
}

bool search_archive_may_have_up_to(struct archive_reach *reach, const struct search_plan *plan,
                                   uint64_t sequence)
{
    bool found = false;
    if (was_read(reach, plan)) {
        json_t *early = json_pack("{s:{s:{s:I}}}", "range", ARCHIVE_FIELD_SEQUENCE, "lte",
                                  (json_int_t)sequence);
        (void)failed(find_any(reach, *plan, early, &found));
    }
    return found;
}

json_t *search_archive_before_parts(void)
{
    return archive_query_not(
        json_pack("{s:{s:{s:i}}}", "range", ARCHIVE_FIELD_KEY_LEVEL_8, "gte", RECORD_PARTS_LEVEL));
}

bool search_archive_may_have_mark(struct archive_reach *reach, const struct search_plan *plan,
                                  const char *mark)
{
    bool found = false;
    if (!was_read(reach, plan)) {
        return false;
    }
    json_t *any = json_pack("[o]", archive_query_key(REPORT_KEY_KIND, slice_of(mark)));
    if (strcmp(mark, PART_MARK_UNKNOWN_TLS) == 0) {
        json_t *older = json_pack("[o,o]", search_archive_before_parts(),
                                  several_values_of(RECORD_KEY_TLS_OUT));
        any = archive_query_add(any, archive_query_all(older));
    }
    (void)failed(find_any(reach, *plan, archive_query_any(any), &found));
    return found;
}

/* Mail that fits `filter`, which is taken over, and was written before documents had `level_field`. */
static json_t *older_mail(const char *level_field, json_t *filter)
{
    return json_pack("{s:{s:[o,o],s:{s:{s:s}}}}", "bool", "filter",
                     archive_query_key(RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)), filter,
                     "must_not", "exists", "field", level_field);
}

bool search_archive_may_lack_targets(struct archive_reach *reach, const struct search_plan *plan)
{
    char field[ARCHIVE_FIELD_SIZE];
    bool found = false;
    if (was_read(reach, plan)) {
        archive_document_key_field(RECORD_KEY_URL, field);
        json_t *linking = json_pack("{s:{s:s}}", "exists", "field", field);
        (void)failed(
            find_any(reach, *plan, older_mail(ARCHIVE_FIELD_KEY_LEVEL_5, linking), &found));
    }
    return found;
}

static json_t *tagged_senders(void)
{
    char field[ARCHIVE_FIELD_SIZE];
    json_t *any = json_array();
    archive_document_key_field(RECORD_KEY_SENDER, field);
    for (size_t i = 0; i < SENDER_BATV_FORM_COUNT; i++) {
        const struct slice prefix = sender_batv_prefix(i);
        any = archive_query_add(any,
                                json_pack("{s:{s:s%}}", "prefix", field, prefix.data, prefix.size));
    }
    return archive_query_any(any);
}

bool search_archive_may_lack_senders(struct archive_reach *reach, const struct search_plan *plan)
{
    bool found = false;
    /* An archive may forbid prefixes. */
    if (was_read(reach, plan) &&
        failed(find_any(reach, *plan, older_mail(ARCHIVE_FIELD_KEY_LEVEL, tagged_senders()),
                        &found))) {
        json_t *any = older_mail(ARCHIVE_FIELD_KEY_LEVEL, json_pack("{s:{}}", "match_all"));
        (void)failed(find_any(reach, *plan, any, &found));
    }
    return found;
}

/* Documents of 0.3.0 have no overflow of recipients. Those that fit `suspects` count as cut. */
static json_t *cut_recipients(json_t *suspects)
{
    return archive_query_any(json_pack("[o,o]", overflow_of(RECORD_KEY_RECIPIENT),
                                       older_mail(ARCHIVE_FIELD_KEY_LEVEL, suspects)));
}

bool search_archive_may_cut_recipients(struct archive_reach *reach, const struct search_plan *plan)
{
    const struct search_plan wider = search_plan_any_recipient(plan);
    bool found = false;
    /* An archive may forbid scripts. */
    if (was_read(reach, plan) &&
        failed(find_any(reach, wider, cut_recipients(full_recipient_list()), &found))) {
        (void)failed(
            find_any(reach, wider, cut_recipients(json_pack("{s:{}}", "match_all")), &found));
    }
    return found;
}
