/*
 * Reading a wave.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_reading.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/requests.h"
#include "catalogue/search_text.h"
#include "merge/message_inherit.h"
#include "protocol/header_address.h"
#include "protocol/record_action.h"
#include "protocol/record_result.h"
#include "protocol/search_results.h"
#include "reports/affected_people.h"
#include "reports/malware.h"
#include "search/alert_marks.h"
#include "search/message_copies.h"
#include "search/message_finder.h"
#include "triage_plan.h"

/* Rows that each list keeps, however long its texts are. */
#define ROWS_MIN 20

/* For all nearby mail. */
#define NEARBY_MS 2000

#define RELEASE_AGE_MS (30 * DAY_MS)

struct walk {
    struct report *report;
    const struct search_plan *plan;
    /* If the caller says what tells: that, and the other hosts of the messages, which are ignored. */
    bool is_told;
    struct affected_wave told;
    struct message_finder finder;
    /* Of the message that was found last, and so of its copies. */
    bool is_indirect;
    /* Of struct wave_member. One may be there several times. */
    struct buffer members;
    size_t member_max;
    /* While nearby mail is read: the wave, whose messages are skipped. */
    const struct wave_reading *wave;
    union codec_texts malware;
    bool is_complete;
    struct alert_marks alerts;
};

static struct slice keep(struct walk *walk, struct slice text, size_t size_max)
{
    return arena_copy(&walk->report->arena, slice_cut(text, size_max));
}

static union codec_texts keep_addresses(struct walk *walk, union codec_texts texts,
                                        size_t count_max)
{
    const size_t count = texts.count < count_max ? texts.count : count_max;
    struct slice *copies = arena_alloc(&walk->report->arena, count, sizeof *copies);
    for (size_t i = 0; i < count; i++) {
        copies[i] = keep(walk, texts.items[i], WAVE_TEXT_SIZE_MAX);
    }
    return (union codec_texts){.items = copies, .count = count};
}

void wave_set_sort(union codec_texts *texts)
{
    struct slice *items = texts->items;
    size_t count = 1;
    if (texts->count == 0) {
        return;
    }
    qsort(items, texts->count, sizeof *items, slices_order);
    for (size_t i = 1; i < texts->count; i++) {
        if (!slice_equal(items[count - 1], items[i])) {
            items[count++] = items[i];
        }
    }
    texts->count = count;
}

bool wave_set_has(union codec_texts set, struct slice text)
{
    return set.count > 0 && bsearch(&text, set.items, set.count, sizeof text, slices_order) != NULL;
}

/* ---- What tells ---- */

void wave_add_telling(struct report *report, const struct observable *observable, uint64_t since_ms,
                      struct affected_wave *told)
{
    struct affected_link *link = NULL;
    enum record_key_kind kind;
    if (slice_equal(observable->type, slice_of("email"))) {
        (void)affected_links_add(&told->addresses, report, RECORD_KEY_RECIPIENT, observable->value,
                                 UINT64_MAX);
    } else if (record_key_kind_parse(observable->type, &kind) && kind != RECORD_KEY_SHA256) {
        link = affected_links_add(kind == RECORD_KEY_URL ? &told->urls : &told->hosts, report, kind,
                                  observable->value, UINT64_MAX);
    }
    if (link != NULL && link->familiarity != FAMILIARITY_NEW) {
        link->familiarity = affected_familiarity_of_telling(report, observable->value, since_ms);
    }
}

/* Otherwise a link that the analyst has switched off would count again. */
static void ignore_other_hosts(struct walk *walk, const struct message_record *record)
{
    const struct record_observable *all = record->observables.items;
    struct affected_links *hosts = &walk->told.hosts;
    for (size_t i = 0; i < record->observables.count; i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        if (!slice_equal(all[i].type, slice_of("url"))) {
            continue;
        }
        const struct slice host = record_url_host(affected_link_target(all[i].value, buffer));
        struct affected_link *link = NULL;
        if (affected_links_find_host(hosts, hosts->count, host) == NULL) {
            link = affected_links_add(hosts, walk->report, affected_host_choice(host).kind, host,
                                      record->start_ms);
        }
        if (link != NULL && link->familiarity == FAMILIARITY_UNKNOWN) {
            link->familiarity = FAMILIARITY_IGNORED;
        }
    }
}

/* ---- Messages ---- */

static bool is_link_kind(enum record_key_kind kind)
{
    return kind == RECORD_KEY_URL || kind == RECORD_KEY_DOMAIN ||
           kind == RECORD_KEY_PARENT_DOMAIN || kind == RECORD_KEY_IP;
}

static bool answers_directly(const struct message_record *record, struct search_choice choice)
{
    if (!is_link_kind(choice.kind)) {
        return record_answers(record, choice.kind, choice.text);
    }
    /* A web request has no keys for carried links: see record_link_targets(). */
    struct message_record as_request = *record;
    as_request.direction = slice_of(RECORD_DIRECTION_WEB);
    /* It has none for the domains of a mail's headers either. */
    struct message_record headers = *record;
    headers.observables.count = 0;
    return record_answers(&as_request, choice.kind, choice.text) ||
           record_answers(&headers, choice.kind, choice.text);
}

bool wave_match_is_indirect(const struct search_terms *terms, const struct message_record *record)
{
    for (size_t i = 0; i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        bool is_met = term->excludes || !search_term_asks_for(term, is_link_kind);
        for (size_t k = 0; k < term->count && !is_met; k++) {
            is_met = answers_directly(record, term->choices[k]);
        }
        if (!is_met) {
            return true;
        }
    }
    return false;
}

static struct codec_list values_of(struct walk *walk, const struct message_record *record,
                                   const char *type)
{
    const struct record_observable *all = record->observables.items;
    struct slice *values =
        arena_alloc(&walk->report->arena, record->observables.count, sizeof *values);
    size_t count = 0;
    for (size_t i = 0; i < record->observables.count; i++) {
        if (slice_equal(all[i].type, slice_of(type))) {
            values[count++] = keep(walk, all[i].value, RECORD_KEY_SIZE_MAX);
        }
    }
    return (struct codec_list){values, count};
}

static union codec_texts targets_of(struct walk *walk, struct codec_list links)
{
    struct slice *targets = arena_alloc(&walk->report->arena, links.count, sizeof *targets);
    for (size_t i = 0; i < links.count; i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        const struct slice link = ((const struct slice *)links.items)[i];
        const struct slice target = affected_link_target(link, buffer);
        targets[i] = slice_equal(target, link) ? link : keep(walk, target, RECORD_KEY_SIZE_MAX);
    }
    union codec_texts set = {.items = targets, .count = links.count};
    wave_set_sort(&set);
    return set;
}

static void read_files(struct walk *walk, const struct message_record *record,
                       struct wave_member *out)
{
    const struct codec_list digests = values_of(walk, record, "sha256");
    struct slice *files =
        arena_alloc(&walk->report->arena, digests.count + record->attachments.count, sizeof *files);
    struct slice *names = arena_alloc(&walk->report->arena, WAVE_EXAMPLES_MAX, sizeof *names);
    out->files.items = files;
    out->file_names.items = names;
    for (size_t i = 0; i < digests.count; i++) {
        files[out->files.count++] = ((const struct slice *)digests.items)[i];
    }
    for (size_t i = 0; i < record->attachments.count; i++) {
        const struct message_attachment *one = &record->attachments.items[i];
        files[out->files.count++] =
            keep(walk, one->sha256.size > 0 ? one->sha256 : one->name, WAVE_TEXT_SIZE_MAX);
        if (i < WAVE_EXAMPLES_MAX) {
            names[out->file_names.count++] =
                keep(walk, one->name.size > 0 ? one->name : one->sha256, WAVE_TEXT_SIZE_MAX);
        }
    }
    wave_set_sort(&out->files);
}

/* Those who share a quarantine and the gateway's line about it share a hold. `room` is how many may do so. */
static void add_hold(struct walk *walk, struct buffer *holds, struct delivery_hold hold,
                     const struct delivery *delivery, size_t room)
{
    struct record_result one = {.quarantine = slice_cut(hold.quarantine, RPC_NAME_SIZE_MAX),
                                .response = slice_cut(hold.text, RPC_NAME_SIZE_MAX)};
    struct record_result *all = (struct record_result *)(void *)holds->data;
    const size_t count = holds->size / sizeof one;
    size_t at = 0;
    while (at < count && !(slice_equal(all[at].quarantine, one.quarantine) &&
                           slice_equal(all[at].response, one.response))) {
        at++;
    }
    if (at == count) {
        one.quarantine = keep(walk, one.quarantine, SIZE_MAX);
        one.response = keep(walk, one.response, SIZE_MAX);
        one.recipients.items = arena_alloc(&walk->report->arena, room, sizeof(struct slice));
        buffer_append(holds, &one, sizeof one);
        all = (struct record_result *)(void *)holds->data;
    }
    union codec_texts *names = &all[at].recipients;
    if (delivery->outcome.recipient.size > 0 && names->count < room) {
        names->items[names->count++] = keep(walk, delivery->outcome.recipient, WAVE_TEXT_SIZE_MAX);
    }
}

static union list_of_record_result holds_of(struct walk *walk, union delivery_list deliveries,
                                            bool *is_delivered)
{
    struct buffer holds = {0};
    for (size_t i = 0; i < deliveries.count; i++) {
        struct delivery_hold own[DELIVERY_HOLDS_MAX];
        const size_t count = delivery_holds(&deliveries.items[i], own);
        *is_delivered |= delivery_has_arrived(&deliveries.items[i]);
        for (size_t k = 0; k < count; k++) {
            add_hold(walk, &holds, own[k], &deliveries.items[i],
                     number_min(deliveries.count, MESSAGE_RECIPIENTS_MAX));
        }
    }
    union list_of_record_result kept = {.count = holds.size / sizeof(struct record_result)};
    if (kept.count > 0) {
        kept.items = arena_alloc(&walk->report->arena, kept.count, sizeof(struct record_result));
        memcpy(kept.items, holds.data, holds.size);
    }
    buffer_release(&holds);
    return kept;
}

static uint64_t count_quarantines(union list_of_record_result holds)
{
    const struct record_result *all = holds.items;
    uint64_t count = 0;
    for (size_t i = 0; i < holds.count; i++) {
        const struct slice name = all[i].quarantine;
        bool is_new = name.size > 0;
        for (size_t k = 0; k < i && is_new; k++) {
            is_new = all[k].quarantine.size != name.size ||
                     strncasecmp(all[k].quarantine.data, name.data, name.size) != 0;
        }
        count += is_new;
    }
    return count > 0 ? count : holds.count > 0;
}

static struct danger_alert find_alert(struct walk *walk, const struct message_record *record)
{
    struct report *report = walk->report;
    walk->alerts.store = report->store;
    walk->alerts.arena = &report->arena;
    const struct danger_alert alert = alert_marks_find(&walk->alerts, record);
    if (!failed(report->status)) {
        report->status = walk->alerts.status;
    }
    return alert;
}

static struct wave_member read_member(struct walk *walk, const struct message_record *record,
                                      union delivery_list deliveries)
{
    const struct slice serial = keep(walk, record->serial, RECORD_SERIAL_SIZE_MAX);
    const struct slice subject = keep(walk, record->subject, MESSAGE_SUBJECT_SIZE_MAX);
    bool is_delivered = false;
    const union list_of_record_result holds = holds_of(walk, deliveries, &is_delivered);
    struct wave_member member = {
        .message = {.appliance = serial,
                    .serial = serial,
                    .mid = record->mid,
                    .at_ms = record->start_ms,
                    .sender = keep(walk, record->sender, WAVE_TEXT_SIZE_MAX),
                    .from = keep(walk, record->from, WAVE_TEXT_SIZE_MAX),
                    .subject = slice_cut(subject, WAVE_TEXT_SIZE_MAX),
                    .recipients = keep_addresses(walk, record->recipients, WAVE_RECIPIENTS_MAX),
                    .recipient_count = record->recipient_count,
                    .disposition = keep(walk, message_shown_result(record), RECORD_WORD_SIZE_MAX),
                    .quarantine_count = count_quarantines(holds)},
        .last_ms = record->last_ms,
        .original_mid = message_original(record),
        .whole_subject = subject,
        .from = keep(walk, header_address(record->from), WAVE_TEXT_SIZE_MAX),
        .from_domain = keep(walk, record_logged_from_domain(record), WAVE_TEXT_SIZE_MAX),
        .has_sdr_line = record->from_domain.size > 0,
        .reply_to = keep(walk, record->reply_to, WAVE_TEXT_SIZE_MAX),
        .links = values_of(walk, record, "url"),
        .is_threat = record_is_threat(record),
        .is_crowded = record->cut || record->observables.count > TRIAGE_CONTENT_MIN,
        .holds = holds,
        .is_indirect = walk->is_indirect,
        .is_released = message_was_released_by_person(record),
        .danger.verdict = danger_verdict_of(record),
        .is_outgoing = slice_equal(record->direction, slice_of("outgoing")),
        .is_delivered = is_delivered,
    };
    if (holds.count > 0) {
        member.danger.alert = find_alert(walk, record);
    }
    member.targets = targets_of(walk, member.links);
    record_findings(record, &walk->report->arena, &member.findings);
    read_files(walk, record, &member);
    return member;
}

struct wave_member wave_member_make(struct report *report, const struct message_record *record)
{
    return read_member(&(struct walk){.report = report}, record, (union delivery_list){0});
}

static void add_member(struct walk *walk, const struct message_story *story,
                       union delivery_list deliveries)
{
    const struct wave_member member = read_member(walk, &story->whole, deliveries);
    buffer_append(&walk->members, &member, sizeof member);
}

/* A copy need not have the link that found its original. But it must be for a recipient who was asked
 * for, and nothing that the search excludes. */
static bool belongs(const struct search_terms *terms, const struct message_record *copy)
{
    for (size_t i = 0; i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        const bool binds = term->excludes || term->choices[0].kind == RECORD_KEY_RECIPIENT;
        if (binds && !search_term_matches(term, copy)) {
            return false;
        }
    }
    return true;
}

/* Add a member of the family to the wave, unless its copies stand for it. */
static void add_relative(struct walk *walk, const struct message_family *family, size_t index)
{
    const struct message_story *story = family->members[index];
    bool has_copy = false;
    for (size_t i = index + 1; i < family->count; i++) {
        has_copy |= family->origins[i] == index;
    }
    malware_names_add(&walk->malware, walk->report, &story->whole);
    if (walk->is_told) {
        ignore_other_hosts(walk, &story->whole);
    }
    const bool is_read = walk->wave != NULL && wave_member_find(walk->wave, &story->whole) != NULL;
    if (!is_read && (!has_copy || !record_is_replaced(&story->whole))) {
        add_member(walk, story, family->deliveries[index]);
    }
}

static struct status visit_message(void *context, const struct message_story *story)
{
    struct walk *walk = context;
    if (record_form_of(&story->whole)->kind != RECORD_MESSAGE || story->whole.mid == 0 ||
        search_terms_hide(&walk->plan->terms, &story->whole)) {
        return OK;
    }
    if (walk->members.size >= walk->member_max * sizeof(struct wave_member)) {
        walk->finder.is_full = true;
        return OK;
    }
    walk->is_indirect = wave_match_is_indirect(&walk->plan->terms, &story->whole);
    struct message_family family;
    const struct status status =
        message_copies_follow(walk->finder.store, walk->finder.reach, story, &family);
    bool is_taken[MESSAGE_FAMILY_MAX] = {0};
    walk->is_complete &= !family.is_cut;
    for (size_t i = 0; i < family.count && !failed(status); i++) {
        const struct message_record *copy = &family.members[i]->whole;
        is_taken[i] = i == 0 || (is_taken[family.origins[i]] && belongs(&walk->plan->terms, copy));
        if (is_taken[i]) {
            add_relative(walk, &family, i);
        }
    }
    arena_release(&family.arena);
    return status;
}

int wave_message_compare(const void *left, const void *right)
{
    const struct rpc_wave_message *one = left;
    const struct rpc_wave_message *other = right;
    if (one->at_ms != other->at_ms) {
        return one->at_ms < other->at_ms ? -1 : 1;
    }
    if (one->mid != other->mid) {
        return one->mid < other->mid ? -1 : 1;
    }
    return slice_compare(one->serial, other->serial);
}

static int compare_members(const void *left, const void *right)
{
    return wave_message_compare(&((const struct wave_member *)left)->message,
                                &((const struct wave_member *)right)->message);
}

const struct wave_member *wave_member_find(const struct wave_reading *reading,
                                           const struct message_record *record)
{
    const struct wave_member key = {
        .message = {.serial = record->serial, .mid = record->mid, .at_ms = record->start_ms}};
    return bsearch(&key, reading->members, reading->member_count, sizeof key, compare_members);
}

static void list_members(struct walk *walk, struct wave_reading *out)
{
    const size_t count = walk->members.size / sizeof(struct wave_member);
    struct wave_member *members = arena_alloc(&walk->report->arena, count, sizeof *members);
    struct rpc_wave_message *messages =
        arena_alloc(&walk->report->arena, WAVE_MESSAGES_MAX, sizeof *messages);
    struct rpc_wave *wave = &out->wave;
    if (count == 0) {
        return;
    }
    memcpy(members, walk->members.data, walk->members.size);
    qsort(members, count, sizeof *members, compare_members);
    out->members = members;
    wave->messages.items = messages;
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && compare_members(&members[out->member_count - 1], &members[i]) == 0) {
            members[out->member_count - 1].is_indirect &= members[i].is_indirect;
            continue;
        }
        members[out->member_count++] = members[i];
        wave->held_count += members[i].holds.count > 0;
        if (wave->messages.count < WAVE_MESSAGES_MAX) {
            messages[wave->messages.count++] = members[i].message;
        }
    }
    wave->message_count = out->member_count;
    wave->first_ms = members[0].message.at_ms;
    wave->last_ms = members[out->member_count - 1].message.at_ms;
}

static uint64_t end_of_step(uint64_t end_at_ms)
{
    const uint64_t at_ms = clock_monotonic_ms() + REPORT_MS_MAX;
    return at_ms < end_at_ms ? at_ms : end_at_ms;
}

/* ---- People ---- */

static bool has_requests(struct report *report, uint64_t since_ms)
{
    struct search_choice web = {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)};
    return affected_probe_choices(report, &web, 1, (struct period){.from_ms = since_ms}) ==
           FAMILIARITY_KNOWN;
}

/* With `list` empty, the first rows of all lists. */
static struct rpc_affected find_people(struct walk *walk, struct slice list)
{
    struct report *report = walk->report;
    const uint64_t end_at_ms = report->end_at_ms;
    struct rpc_affected affected = {0};
    report->end_at_ms = end_of_step(end_at_ms);
    const struct rpc_affected_query asked = {.list = list};
    if (walk->is_told) {
        affected_people_of_wave(report, walk->plan, &asked, &walk->told, &affected);
    } else {
        affected_people(report, walk->plan, &asked, &affected);
    }
    report->end_at_ms = end_at_ms;
    walk->is_complete = walk->is_complete && affected.complete;
    return affected;
}

static struct rpc_wave_list keep_list(struct walk *walk, const struct rpc_affected_list *list,
                                      bool is_web)
{
    const struct rpc_affected_row *rows = list->rows.items;
    const size_t count = list->rows.count < WAVE_PEOPLE_MAX ? list->rows.count : WAVE_PEOPLE_MAX;
    struct rpc_wave_person *people = arena_alloc(&walk->report->arena, count, sizeof *people);
    for (size_t i = 0; i < count; i++) {
        people[i] = (struct rpc_wave_person){
            .person = slice_cut(rows[i].person, WAVE_TEXT_SIZE_MAX),
            .count = rows[i].count,
            .last_ms = rows[i].last_ms,
            .detail = slice_cut(rows[i].detail, is_web ? WAVE_TEXT_SIZE_MAX : 0),
            .recipient = rows[i].recipient,
            .wrapped = rows[i].wrapped,
            .address = rows[i].address,
            .removed = rows[i].removed,
        };
    }
    return (struct rpc_wave_list){.list = list->list,
                                  .people = list->people,
                                  .rows = {.items = people, .count = count},
                                  .cut = list->next.size > 0 || count < list->rows.count};
}

/* The list with more rows, if it has them and they can be read in time. */
static const struct rpc_affected_list *read_on(struct walk *walk,
                                               const struct rpc_affected_list *list, size_t index)
{
    if (list->next.size == 0) {
        return list;
    }
    const struct rpc_affected whole = find_people(walk, list->list);
    return index < whole.lists.count && !whole.limited ? whole.lists.items + index : list;
}

static void list_people(struct walk *walk, struct rpc_wave *wave)
{
    const struct rpc_affected first = find_people(walk, (struct slice){0});
    struct rpc_wave_list *lists = arena_alloc(&walk->report->arena, WAVE_LISTS_MAX, sizeof *lists);
    _Static_assert(AFFECTED_LIST_COUNT <= WAVE_LISTS_MAX, "a wave has every list");
    wave->lists.items = lists;
    for (size_t i = 0; i < first.lists.count; i++) {
        const struct rpc_affected_list *list = first.lists.items + i;
        if (list->people > 0 && i != AFFECTED_FAMILIAR) {
            const bool is_web = affected_list_is_web((enum affected_list)i);
            lists[wave->lists.count++] = keep_list(walk, read_on(walk, list, i), is_web);
            wave->has_web |= is_web;
        }
    }
}

void wave_read(struct report *report, const struct search_plan *plan,
               const union list_of_observable *telling, struct wave_reading *out)
{
    struct walk walk = {.report = report,
                        .plan = plan,
                        .member_max = WAVE_MEMBERS_MAX,
                        .is_told = telling != NULL,
                        .is_complete = true};
    for (size_t i = 0; telling != NULL && i < telling->count; i++) {
        wave_add_telling(report, telling->items + i, plan->period.from_ms, &walk.told);
    }
    *out = (struct wave_reading){.wave.at_ms = clock_now_ms()};
    walk.finder = (struct message_finder){
        .end_at_ms = end_of_step(report->end_at_ms), .context = &walk, .visit = visit_message};
    if (!affected_walk(report, plan, &walk.finder)) {
        walk.is_complete = false;
    }
    list_members(&walk, out);
    buffer_release(&walk.members);
    if (out->member_count > 0 && !failed(report->status)) {
        list_people(&walk, &out->wave);
        out->wave.has_web = out->wave.has_web || has_requests(report, out->wave.first_ms);
    }
    out->wave.malware = walk.malware;
    out->wave.complete = walk.is_complete;
}

/* ---- Nearby mail ---- */

static void walk_nearby(struct walk *walk, struct slice text, struct period period,
                        uint64_t end_at_ms)
{
    struct report *report = walk->report;
    struct search_plan *plan = arena_alloc(&report->arena, 1, sizeof *plan);
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY),
                                      .value = text,
                                      .since_ms = period.from_ms,
                                      .until_ms = period_last_ms(period)};
    report->status = search_plan_of(&search, &report->arena, plan);
    walk->plan = plan;
    walk->member_max = walk->members.size / sizeof(struct wave_member) + WAVE_NEARBY_MAX;
    walk->finder =
        (struct message_finder){.end_at_ms = end_at_ms, .context = walk, .visit = visit_message};
    if (!affected_walk(report, plan, &walk->finder)) {
        walk->is_complete = false;
    }
}

void wave_read_nearby(struct report *report, union codec_texts searches, struct period period,
                      struct wave_reading *reading)
{
    struct walk walk = {.report = report, .wave = reading, .is_complete = true};
    struct wave_reading nearby = {0};
    const uint64_t end_at_ms = clock_monotonic_ms() + NEARBY_MS;
    for (size_t i = 0; i < searches.count && report_goes_on(report); i++) {
        walk_nearby(&walk, searches.items[i], period, end_at_ms);
    }
    list_members(&walk, &nearby);
    buffer_release(&walk.members);
    if (nearby.member_count == 0) {
        return;
    }
    struct wave_member *all =
        arena_alloc(&report->arena, reading->member_count + nearby.member_count, sizeof *all);
    memcpy(all, reading->members, reading->member_count * sizeof *all);
    memcpy(all + reading->member_count, nearby.members, nearby.member_count * sizeof *all);
    reading->members = all;
    reading->nearby_count = nearby.member_count;
    reading->has_more_nearby = !walk.is_complete;
}

/* ---- Released mail ---- */

static struct status visit_released(void *context, const struct message_story *story)
{
    struct walk *walk = context;
    if (message_was_released_by_person(&story->whole)) {
        add_member(walk, story, (union delivery_list){0});
    }
    walk->finder.is_full |= walk->members.size >= WAVE_MEMBERS_MAX * sizeof(struct wave_member);
    return OK;
}

bool wave_read_released(struct report *report, const struct wave_member *like,
                        struct wave_reading *out)
{
    const struct search_choice choices[] = {
        {RECORD_KEY_SENDER_DOMAIN, record_address_domain(like->message.sender)},
        {RECORD_KEY_WORD, like->whole_subject},
        {RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)}};
    struct search_plan plan = {.period.from_ms = number_max(like->message.at_ms, RELEASE_AGE_MS) -
                                                 RELEASE_AGE_MS};
    struct walk walk = {.report = report,
                        .finder = {.end_at_ms = end_of_step(report->end_at_ms),
                                   .context = &walk,
                                   .visit = visit_released}};
    for (size_t i = 0; i < COUNT(choices); i++) {
        if (triage_plan_can_search(choices[i])) {
            triage_plan_require(report, &plan, &choices[i], 1);
        }
    }
    const bool is_complete = !failed(report->status) && affected_walk(report, &plan, &walk.finder);
    *out = (struct wave_reading){0};
    list_members(&walk, out);
    buffer_release(&walk.members);
    return is_complete;
}

/* ---- Keeping it ---- */

/* Take a quarter off the longest list. A message counts as two people. False if little is left. */
static bool shorten(struct rpc_wave *wave)
{
    struct rpc_wave_list *lists = wave->lists.items;
    struct rpc_wave_list *longest = NULL;
    size_t count = wave->messages.count * (WAVE_PEOPLE_MAX / WAVE_MESSAGES_MAX);
    for (size_t i = 0; i < wave->lists.count; i++) {
        if (lists[i].rows.count > count) {
            longest = &lists[i];
            count = longest->rows.count;
        }
    }
    struct codec_list *rows = longest != NULL ? &longest->rows.any : &wave->messages.any;
    rows->count -= rows->count / 4;
    if (longest != NULL) {
        longest->cut = true;
    }
    return count > ROWS_MIN;
}

struct status wave_encode(struct rpc_wave *wave, size_t size_max, struct buffer *out)
{
    /* The further searches are stored in a list, whose texts have a lower limit than the first. */
    for (size_t i = 0; i < wave->more_searches.count; i++) {
        if (wave->more_searches.items[i].size > CODEC_TEXTS_SIZE_MAX) {
            return fail_as(STATUS_INVALID, CODED_SEARCH_SIZE_IN_CASE(CODEC_TEXTS_SIZE_MAX));
        }
    }
    do {
        buffer_clear(out);
        const struct status status = codec_encode(&rpc_wave_codec, CODEC_TAGS, wave, out);
        if (failed(status) || out->size <= size_max) {
            return status;
        }
    } while (shorten(wave));
    return fail_as(STATUS_INVALID, CODED_WAVE_EXCEEDS_CASE());
}
