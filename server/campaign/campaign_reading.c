/*
 * Reading a campaign.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "campaign_reading.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/requests.h"
#include "catalogue/search_text.h"
#include "merge/judgement_finder.h"
#include "merge/message_inherit.h"
#include "merge/message_story.h"
#include "node/view_text.h"
#include "protocol/header_address.h"
#include "protocol/link.h"
#include "protocol/record_action.h"
#include "protocol/record_email.h"
#include "protocol/record_result.h"
#include "protocol/search_results.h"
#include "reports/affected_people.h"
#include "reports/malware.h"
#include "search/message_copies.h"
#include "search/message_finder.h"
#include "triage_plan.h"

/* Rows that each list keeps, however long its texts are. */
#define ROWS_MIN 20

_Static_assert(TRAIT_SIZE_MAX == CAMPAIGN_TEXT_SIZE_MAX, "a case keeps the texts of the traits");

/* For all nearby mail. */
#define NEARBY_MS 2000

#define RELEASE_AGE_MS (30 * DAY_MS)

struct walk {
    struct report *report;
    const struct search_plan *plan;
    /* If the caller says what tells: that, and the other hosts of the messages, which are ignored. */
    bool is_told;
    struct affected_campaign told;
    /* So many plans follow `plan` in its array, and were walked before it. */
    size_t earlier_count;
    struct message_finder finder;
    /* Of the message that was found last, and so of its copies. */
    bool is_indirect;
    /* The items are struct campaign_member. One may be there several times. */
    struct buffer members;
    size_t member_max;
    /* While nearby mail is read: the campaign, whose messages are skipped. */
    const struct campaign_reading *campaign;
    union codec_texts malware;
    bool is_complete;
    struct judgement_finder judgements;
    union codec_texts only;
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
        copies[i] = keep(walk, texts.items[i], CAMPAIGN_TEXT_SIZE_MAX);
    }
    return (union codec_texts){.items = copies, .count = count};
}

/* ---- What tells ---- */

void campaign_add_telling(struct report *report, const struct observable *observable,
                          uint64_t since_ms, struct affected_campaign *told)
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
        const struct slice host = record_url_host(link_target(all[i].value, buffer));
        struct affected_link *link = NULL;
        if (affected_links_find_host(hosts, hosts->count, host) == NULL) {
            link = affected_links_add(hosts, walk->report, affected_host_choice(host).kind, host,
                                      message_arrival_ms(record));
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

bool campaign_match_is_indirect(const struct search_terms *terms,
                                const struct message_record *record)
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

static union codec_texts name_files(struct walk *walk, const struct message_record *record)
{
    const size_t count = number_min(record->attachments.count, CAMPAIGN_EXAMPLES_MAX);
    struct slice *names = arena_alloc(&walk->report->arena, count, sizeof *names);
    for (size_t i = 0; i < count; i++) {
        const struct message_attachment *one = &record->attachments.items[i];
        names[i] = keep(walk, one->name.size > 0 ? one->name : one->sha256, CAMPAIGN_TEXT_SIZE_MAX);
    }
    return (union codec_texts){.items = names, .count = count};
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
        names->items[names->count++] =
            keep(walk, delivery->outcome.recipient, CAMPAIGN_TEXT_SIZE_MAX);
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
    if (holds.size > 0) {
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

static struct campaign_member read_member(struct walk *walk, const struct message_record *record,
                                          union delivery_list deliveries)
{
    const struct slice serial = keep(walk, record->serial, RECORD_SERIAL_SIZE_MAX);
    const struct slice subject = keep(walk, record->subject, MESSAGE_SUBJECT_SIZE_MAX);
    const struct mail_traits traits = mail_traits_of(record, &walk->report->arena);
    walk->judgements.reader.store = walk->report->store;
    const struct found_judgement judged = judgement_find(&walk->judgements, record);
    bool is_delivered = false;
    const union list_of_record_result holds = holds_of(walk, deliveries, &is_delivered);
    struct campaign_member member = {
        .message = {.appliance = serial,
                    .serial = serial,
                    .mid = record->mid,
                    .at_ms = record->start_ms,
                    .sender = traits.sender,
                    .from = traits.from_header,
                    .subject = slice_cut(subject, CAMPAIGN_TEXT_SIZE_MAX),
                    .recipients = keep_addresses(walk, record->recipients, CAMPAIGN_RECIPIENTS_MAX),
                    .recipient_count = record->recipient_count,
                    .disposition = keep(walk, message_shown_result(record), RECORD_WORD_SIZE_MAX),
                    .quarantine_count = count_quarantines(holds)},
        .arrival_ms = message_arrival_ms(record),
        .last_ms = record->last_ms,
        .original_mid = message_original(record),
        .whole_subject = subject,
        .traits = traits,
        .file_names = name_files(walk, record),
        .links = values_of(walk, record, "url"),
        .is_threat = judged.is_phishing || record_is_threat(record),
        .is_of_case = judged.is_of_case,
        .alert = judged.judgement.alert,
        .is_crowded = record->cut || record->observables.count > TRIAGE_CONTENT_MIN,
        .holds = holds,
        .is_indirect = walk->is_indirect,
        .is_released = message_was_released_by_person(record),
        .is_delivered = is_delivered,
    };
    if (!failed(walk->report->status)) {
        walk->report->status = walk->judgements.status;
    }
    record_findings(record, &walk->report->arena, &member.findings);
    return member;
}

struct campaign_member campaign_member_make(struct report *report,
                                            const struct message_record *record)
{
    return read_member(&(struct walk){.report = report}, record, (union delivery_list){0});
}

void campaign_read_again(struct report *report, uint64_t casebook, struct campaign_member *member)
{
    struct walk walk = {.report = report, .judgements.casebook = casebook};
    struct arena scratch = {0};
    struct codec_list stories = {0};
    const struct story_query query = {
        .kind = RECORD_MESSAGE,
        .serial = member->message.serial,
        .id = view_text(&scratch, "%llu", (unsigned long long)member->message.mid)};
    bool found = false;
    if (!failed(report->status)) {
        report->status = message_stories(report->store, &scratch, &query, &stories);
    }
    for (size_t i = 0; i < stories.count && !found && !failed(report->status); i++) {
        const struct message_record *record =
            &((const struct message_story *)stories.items)[i].whole;
        union delivery_list deliveries = {0};
        found = record->start_ms == member->message.at_ms;
        if (found) {
            report->status =
                message_copies_deliveries(report->store, record, &scratch, &deliveries);
            *member = read_member(&walk, record, deliveries);
        }
    }
    arena_release(&scratch);
}

struct slice campaign_member_key(const struct campaign_member *member, struct arena *arena)
{
    return judgement_key_of(arena, member->message.serial, member->message.mid,
                            member->message.sender);
}

static void add_member(struct walk *walk, const struct message_story *story,
                       union delivery_list deliveries)
{
    const struct campaign_member member = read_member(walk, &story->whole, deliveries);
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

static bool is_unwanted(void *context, const struct message_record *record)
{
    const struct walk *walk = context;
    return walk->only.count > 0 && !judgement_keys_have(walk->only, record);
}

/* Add a member of the family to the campaign, unless its copies stand for it. */
static void add_relative(struct walk *walk, const struct message_family *family, size_t index)
{
    const struct message_story *story = family->members[index];
    bool has_copy = false;
    for (size_t i = index + 1; i < family->count; i++) {
        has_copy |= family->origins[i] == index;
    }
    if (is_unwanted(walk, &story->whole)) {
        return;
    }
    malware_names_add(&walk->malware, walk->report, &story->whole);
    if (walk->is_told) {
        ignore_other_hosts(walk, &story->whole);
    }
    const bool is_read =
        walk->campaign != NULL && campaign_member_find(walk->campaign, &story->whole) != NULL;
    if (!is_read && (!has_copy || !record_is_replaced(&story->whole))) {
        add_member(walk, story, family->deliveries[index]);
    }
}

static bool was_found(const struct walk *walk, const struct message_record *record)
{
    bool found = false;
    for (size_t i = 1; i <= walk->earlier_count && !found; i++) {
        found = search_plan_has(&walk->plan[i], record);
    }
    return found;
}

static struct status visit_message(void *context, const struct message_story *story)
{
    struct walk *walk = context;
    if (record_form_of(&story->whole)->kind != RECORD_MESSAGE || story->whole.mid == 0 ||
        search_terms_hide(&walk->plan->terms, &story->whole) || was_found(walk, &story->whole)) {
        return OK;
    }
    if (walk->members.size >= walk->member_max * sizeof(struct campaign_member)) {
        walk->finder.is_full = true;
        return OK;
    }
    walk->is_indirect = campaign_match_is_indirect(&walk->plan->terms, &story->whole);
    struct message_family family;
    const struct status status = message_copies_follow(walk->finder.store, walk->finder.reach,
                                                       story, walk->finder.end_at_ms, &family);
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

int campaign_message_compare(const void *left, const void *right)
{
    const struct rpc_campaign_message *one = left;
    const struct rpc_campaign_message *other = right;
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
    return campaign_message_compare(&((const struct campaign_member *)left)->message,
                                    &((const struct campaign_member *)right)->message);
}

const struct campaign_member *campaign_member_find(const struct campaign_reading *reading,
                                                   const struct message_record *record)
{
    const struct campaign_member key = {
        .message = {.serial = record->serial, .mid = record->mid, .at_ms = record->start_ms}};
    return bsearch(&key, reading->members, reading->member_count, sizeof key, compare_members);
}

static void list_members(struct walk *walk, struct campaign_reading *out)
{
    const size_t count = walk->members.size / sizeof(struct campaign_member);
    struct campaign_member *members = arena_alloc(&walk->report->arena, count, sizeof *members);
    struct rpc_campaign_message *messages =
        arena_alloc(&walk->report->arena, CAMPAIGN_MESSAGES_MAX, sizeof *messages);
    struct rpc_campaign *campaign = &out->campaign;
    if (count == 0) {
        return;
    }
    memcpy(members, walk->members.data, walk->members.size);
    qsort(members, count, sizeof *members, compare_members);
    out->members = members;
    campaign->messages.items = messages;
    campaign->first_ms = UINT64_MAX;
    for (size_t i = 0; i < count; i++) {
        campaign->first_ms = number_min(campaign->first_ms, members[i].arrival_ms);
        if (i > 0 && compare_members(&members[out->member_count - 1], &members[i]) == 0) {
            members[out->member_count - 1].is_indirect &= members[i].is_indirect;
            continue;
        }
        members[out->member_count++] = members[i];
        campaign->held_count += members[i].holds.count > 0;
        if (campaign->messages.count < CAMPAIGN_MESSAGES_MAX) {
            messages[campaign->messages.count++] = members[i].message;
        }
    }
    campaign->message_count = out->member_count;
    campaign->last_ms = members[out->member_count - 1].message.at_ms;
}

/* The end of one of `parts` equal parts of the time that is left. A step gets at least REPORT_MS_MAX, if there is as
 * much. */
static uint64_t end_of_step(uint64_t end_at_ms, unsigned parts)
{
    const uint64_t now_ms = clock_monotonic_ms();
    const uint64_t share_ms = number_minus(end_at_ms, now_ms) / parts;
    return number_min(now_ms + number_max(share_ms, REPORT_MS_MAX), end_at_ms);
}

/* ---- People ---- */

static bool has_requests(struct report *report, uint64_t since_ms)
{
    struct search_choice web = {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)};
    return affected_probe_choices(report, &web, 1, (struct period){.from_ms = since_ms}) ==
           FAMILIARITY_KNOWN;
}

static struct rpc_affected find_people(struct walk *walk, struct affected_tally *tally)
{
    struct report *report = walk->report;
    const uint64_t end_at_ms = report->end_at_ms;
    struct rpc_affected affected = {0};
    report->end_at_ms = end_of_step(end_at_ms, 4);
    const struct rpc_affected_query asked = {0};
    walk->told.kept = tally;
    if (walk->is_told || walk->only.count > 0) {
        affected_people_of_campaign(report, walk->plan, &asked, &walk->told, &affected);
    } else {
        affected_people(report, walk->plan, &asked, tally, &affected);
    }
    walk->told.kept = NULL;
    report->end_at_ms = end_at_ms;
    walk->is_complete = walk->is_complete && affected.complete;
    return affected;
}

static struct rpc_campaign_list keep_list(struct walk *walk, const struct rpc_affected_list *list,
                                          bool is_web)
{
    const struct rpc_affected_row *rows = list->rows.items;
    const size_t count =
        list->rows.count < CAMPAIGN_PEOPLE_MAX ? list->rows.count : CAMPAIGN_PEOPLE_MAX;
    struct rpc_campaign_person *people = arena_alloc(&walk->report->arena, count, sizeof *people);
    /* A case stores these rows, and a member of an earlier release could not read the field. */
    const bool keeps_stripped = store_key_level(walk->report->store) >= RECORD_PARTS_LEVEL;
    for (size_t i = 0; i < count; i++) {
        people[i] = (struct rpc_campaign_person){
            .person = slice_cut(rows[i].person, CAMPAIGN_TEXT_SIZE_MAX),
            .count = rows[i].count,
            .last_ms = rows[i].last_ms,
            .detail = slice_cut(rows[i].detail, is_web ? CAMPAIGN_TEXT_SIZE_MAX : 0),
            .recipient = rows[i].recipient,
            .wrapped = rows[i].wrapped,
            .address = rows[i].address,
            .removed = rows[i].removed,
            .posts = rows[i].posts,
            .stripped = keeps_stripped ? rows[i].stripped : 0,
        };
    }
    return (struct rpc_campaign_list){.list = list->list,
                                      .people = list->people,
                                      .rows = {.items = people, .count = count},
                                      .cut = list->next.size > 0 || count < list->rows.count};
}

static void list_people(struct walk *walk, struct rpc_campaign *campaign)
{
    struct affected_tally tally = {0};
    const struct rpc_affected first = find_people(walk, &tally);
    struct rpc_campaign_list *lists =
        arena_alloc(&walk->report->arena, CAMPAIGN_LISTS_MAX, sizeof *lists);
    _Static_assert(AFFECTED_LIST_COUNT <= CAMPAIGN_LISTS_MAX, "a campaign has every list");
    campaign->lists.items = lists;
    for (size_t i = 0; i < first.lists.count; i++) {
        const struct rpc_affected_list *list = first.lists.items + i;
        if (list->people > 0 && i != AFFECTED_FAMILIAR) {
            const bool is_web = affected_list_is_web((enum affected_list)i);
            const struct rpc_affected_query longer = {.list = list->list};
            list = affected_tally_lists(&tally, &longer, &walk->report->arena).items + i;
            lists[campaign->lists.count++] = keep_list(walk, list, is_web);
            campaign->has_web |= is_web;
        }
    }
    affected_tally_release(&tally);
}

void campaign_read(struct report *report, const struct campaign_question *question,
                   struct campaign_reading *out)
{
    const union list_of_observable *telling = question->telling;
    const uint64_t end_at_ms = end_of_step(report->end_at_ms, 2);
    struct walk walk = {.report = report,
                        .member_max = CAMPAIGN_MEMBERS_MAX,
                        .is_told = telling != NULL,
                        .is_complete = true,
                        .judgements.casebook = question->casebook,
                        .only = question->only};
    if (walk.only.count > 0) {
        walk.told =
            (struct affected_campaign){.more_plans = question->plans + 1,
                                       .more_plan_count = question->plan_count - 1,
                                       .is_search = telling == NULL && question->casebook == 0,
                                       .context = &walk,
                                       .skips = is_unwanted};
    }
    for (size_t i = 0; telling != NULL && i < telling->count; i++) {
        campaign_add_telling(report, telling->items + i, question->plans->period.from_ms,
                             &walk.told);
    }
    *out = (struct campaign_reading){.campaign.at_ms = clock_now_ms()};
    /* The walk ends with the first plan, which the people are read with. */
    for (size_t i = question->plan_count; i-- > 0;) {
        walk.plan = &question->plans[i];
        walk.earlier_count = question->plan_count - 1 - i;
        walk.finder = (struct message_finder){
            .end_at_ms = end_at_ms, .context = &walk, .visit = visit_message};
        const bool is_read = affected_walk(report, walk.plan, &walk.finder);
        walk.is_complete &= is_read;
    }
    list_members(&walk, out);
    buffer_release(&walk.members);
    if (out->member_count > 0 && !question->skips_people && !failed(report->status)) {
        list_people(&walk, &out->campaign);
        out->campaign.has_web =
            out->campaign.has_web || has_requests(report, out->campaign.first_ms);
    }
    out->campaign.malware = walk.malware;
    out->campaign.complete = walk.is_complete;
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
    walk->member_max = walk->members.size / sizeof(struct campaign_member) + CAMPAIGN_NEARBY_MAX;
    walk->finder =
        (struct message_finder){.end_at_ms = end_at_ms, .context = walk, .visit = visit_message};
    if (!affected_walk(report, plan, &walk->finder)) {
        walk->is_complete = false;
    }
}

void campaign_read_nearby(struct report *report, union codec_texts searches, struct period period,
                          struct campaign_reading *reading)
{
    struct walk walk = {.report = report, .campaign = reading, .is_complete = true};
    struct campaign_reading nearby = {0};
    const uint64_t end_at_ms = clock_monotonic_ms() + NEARBY_MS;
    for (size_t i = 0; i < searches.count && report_goes_on(report); i++) {
        walk_nearby(&walk, searches.items[i], period, end_at_ms);
    }
    list_members(&walk, &nearby);
    buffer_release(&walk.members);
    if (nearby.member_count == 0) {
        return;
    }
    struct campaign_member *all =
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
    walk->finder.is_full |=
        walk->members.size >= CAMPAIGN_MEMBERS_MAX * sizeof(struct campaign_member);
    return OK;
}

bool campaign_read_released(struct report *report, const struct campaign_member *like,
                            struct campaign_reading *out)
{
    const struct search_choice choices[] = {
        {RECORD_KEY_SENDER_DOMAIN, record_address_domain(like->message.sender)},
        {RECORD_KEY_WORD, like->whole_subject},
        {RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)}};
    struct search_plan plan = {.period.from_ms = number_minus(like->arrival_ms, RELEASE_AGE_MS)};
    struct walk walk = {.report = report,
                        .finder = {.end_at_ms = end_of_step(report->end_at_ms, 2),
                                   .context = &walk,
                                   .visit = visit_released}};
    for (size_t i = 0; i < COUNT(choices); i++) {
        if (triage_plan_can_search(choices[i])) {
            triage_plan_require(report, &plan, &choices[i], 1);
        }
    }
    const bool is_complete = !failed(report->status) && affected_walk(report, &plan, &walk.finder);
    *out = (struct campaign_reading){0};
    list_members(&walk, out);
    buffer_release(&walk.members);
    return is_complete;
}

/* ---- Keeping it ---- */

/* Take a quarter off the longest list. A message counts as two people. False if little is left. */
static bool shorten(struct rpc_campaign *campaign)
{
    struct rpc_campaign_list *lists = campaign->lists.items;
    struct rpc_campaign_list *longest = NULL;
    size_t count = campaign->messages.count * (CAMPAIGN_PEOPLE_MAX / CAMPAIGN_MESSAGES_MAX);
    for (size_t i = 0; i < campaign->lists.count; i++) {
        if (lists[i].rows.count > count) {
            longest = &lists[i];
            count = longest->rows.count;
        }
    }
    struct codec_list *rows = longest != NULL ? &longest->rows.any : &campaign->messages.any;
    rows->count -= rows->count / 4;
    if (longest != NULL) {
        longest->cut = true;
    }
    return count > ROWS_MIN;
}

struct status campaign_encode(struct rpc_campaign *campaign, size_t size_max, struct buffer *out)
{
    /* The further searches are stored in a list, whose texts have a lower limit than the first. */
    for (size_t i = 0; i < campaign->more_searches.count; i++) {
        if (campaign->more_searches.items[i].size > CODEC_TEXTS_SIZE_MAX) {
            return fail_as(STATUS_INVALID, CODED_SEARCH_SIZE_IN_CASE(CODEC_TEXTS_SIZE_MAX));
        }
    }
    do {
        buffer_clear(out);
        const struct status status = codec_encode(&rpc_campaign_codec, CODEC_TAGS, campaign, out);
        if (failed(status) || out->size <= size_max) {
            return status;
        }
    } while (shorten(campaign));
    return fail_as(STATUS_INVALID, CODED_WAVE_EXCEEDS_CASE());
}
