/*
 * Pages of messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_page.h"

#include <string.h>

#include "alert_marks.h"
#include "base/skim.h"
#include "base/text.h"
#include "journal_view.h"
#include "message_copies.h"
#include "node/daemon.h"
#include "protocol/answer_gaps.h"
#include "protocol/answer_words.h"
#include "protocol/record_action.h"
#include "protocol/record_details.h"
#include "protocol/record_email.h"
#include "protocol/record_outcome.h"
#include "protocol/record_result.h"
#include "protocol/record_tls.h"
#include "protocol/record_verdict.h"
#include "protocol/roster.h"
#include "protocol/sighting.h"
#include "protocol/table_rows.h"

/* What stands in an answer beside the rows. */
#define PAGE_SIZE_MAX RPC_FORWARD_SIZE_MAX
#define PAGE_VALUES_MAX (RPC_VALUES_MAX - 100)

/* A row gets the names and values of `case` and `dangerous` after it was measured. */
#define CASE_SIZE 27U
#define CASE_VALUE_COUNT 4U

/* Recipients of a large mailing that a row shows because the search names them. */
#define ASKED_MAX 20U

/* ---- Large mailings ---- */

static bool is_asked_for(const struct search_terms *terms, const struct message_outcome *outcome)
{
    struct slice address = outcome->recipient;
    const struct message_record alone = {.recipients = {.items = &address, .count = 1}};
    bool found = false;
    for (size_t i = 0; terms != NULL && i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        for (size_t k = 0; !found && !term->excludes && k < term->count; k++) {
            const enum record_key_kind kind = term->choices[k].kind;
            found = (kind == RECORD_KEY_RECIPIENT || kind == RECORD_KEY_MAILBOX ||
                     kind == RECORD_KEY_RECIPIENT_DOMAIN) &&
                    record_answers(&alone, kind, term->choices[k].text);
        }
    }
    return found;
}

/* Move the deliveries that the search asks for to the front. Returns how many those are. */
static size_t put_asked_first(const struct search_terms *terms, union delivery_list list)
{
    size_t asked = 0;
    for (size_t i = 0; i < list.count && asked < ASKED_MAX; i++) {
        const struct delivery one = list.items[i];
        if (is_asked_for(terms, &one.outcome)) {
            memmove(&list.items[asked + 1], &list.items[asked], (i - asked) * sizeof one);
            list.items[asked++] = one;
        }
    }
    return asked;
}

/* Together they list no more recipients than a record does, and each at least one. */
static void cut_results(union list_of_record_result *list)
{
    struct record_result *results = list->items;
    list->count = list->count < MESSAGE_OUTCOMES_MAX ? list->count : MESSAGE_OUTCOMES_MAX;
    size_t left = MESSAGE_RECIPIENTS_MAX;
    for (size_t i = 0; i < list->count; i++) {
        const size_t share = left / (list->count - i);
        if (results[i].recipients.count > share) {
            results[i].unlisted = results[i].recipients.count - share;
            results[i].recipients.count = share;
        }
        left -= results[i].recipients.count;
    }
}

/* The recipients who were asked for get results of their own, with a time only if it is theirs. The others' deliveries
 * have none, for most of their times are unknown. */
static union list_of_record_result results_apart(union delivery_list all, size_t asked,
                                                 struct arena *arena)
{
    for (size_t i = 0; i < all.count; i++) {
        struct delivery *one = &all.items[i];
        if (!roster_outcome_is_dated(&one->outcome) || (i >= asked && delivery_has_arrived(one))) {
            one->at_ms = 0;
        }
    }
    const union list_of_record_result own =
        delivery_results((union delivery_list){{all.items, asked}}, arena);
    const union list_of_record_result rest =
        delivery_results((union delivery_list){{all.items + asked, all.count - asked}}, arena);
    struct record_result *both = arena_alloc(arena, own.count + rest.count, sizeof *both);
    for (size_t i = 0; i < own.count + rest.count; i++) {
        both[i] = i < own.count ? own.items[i] : rest.items[i - own.count];
    }
    return (union list_of_record_result){{both, own.count + rest.count}};
}

/* A row has no roster. Its results count all recipients, and its lists begin with those that were
 * asked for. */
static void shorten(const struct search_terms *terms, struct rpc_record *row,
                    union delivery_list deliveries, struct arena *arena)
{
    struct message_record *record = &row->record;
    struct message_outcome *outcomes = arena_alloc(arena, deliveries.count, sizeof *outcomes);
    struct slice *recipients = arena_alloc(arena, MESSAGE_RECIPIENTS_MAX, sizeof *recipients);
    const size_t asked = put_asked_first(terms, deliveries);
    /* If all was over within minutes, one time is good for everybody. */
    const bool has_one_time =
        record_result_times_agree(message_arrival_ms(record), record->last_ms);
    for (size_t i = 0; i < deliveries.count; i++) {
        outcomes[i] = deliveries.items[i].outcome;
        outcomes[i].at_ms =
            has_one_time || roster_outcome_is_dated(&outcomes[i]) ? outcomes[i].at_ms : 0;
    }
    record->outcomes = (union list_of_message_outcome){{outcomes, deliveries.count}};
    record->roster = (struct slice){0};
    row->results = has_one_time || asked == 0 || asked == ASKED_MAX
                       ? delivery_results(deliveries, arena)
                       : results_apart(deliveries, asked, arena);
    cut_results(&row->results);
    (void)message_outcomes_cut_after(record, asked);
    record->recipients = (union codec_texts){.items = recipients};
    for (size_t i = 0; i < record->outcomes.count; i++) {
        if (outcomes[i].recipient.size > 0 && record->recipients.count < record->recipient_count &&
            (!message_disposition_is(outcomes[i].disposition, MESSAGE_REJECTED) ||
             message_disposition_is(record->disposition, MESSAGE_REJECTED))) {
            recipients[record->recipients.count++] = outcomes[i].recipient;
        }
    }
}

/* ---- Rows ---- */

static const char *fate_name(const struct message_story *story)
{
    switch (story->newest.fate) {
    case RECORD_PENDING: return "pending";
    case RECORD_DELIVERED: return "delivered";
    case RECORD_DEAD: return "dead";
    case RECORD_DISCARDED: return "discarded";
    case RECORD_ARCHIVED: return "archived";
    case RECORD_SCREENED:
        return record_is_or_was_threat(&story->whole) ? "delivered" : "not_selected";
    }
    return "pending";
}

/* False if an answer with this row, too, would be too large for a message. */
static bool has_room(struct record_page *page, size_t index)
{
    static const struct skim_limits limits = {
        .size_max = PAGE_SIZE_MAX, .depth_max = RPC_DEPTH_MAX, .values_max = PAGE_VALUES_MAX};
    struct skim skim = {0};
    size_t size = 0;
    if (index == page->limit ||
        skim_continue(&skim, buffer_slice(&page->scratch), &limits, &size) != SKIM_COMPLETE ||
        page->size + size > PAGE_SIZE_MAX || page->value_count + skim.steps > PAGE_VALUES_MAX) {
        return false;
    }
    page->size += size + CASE_SIZE;
    page->value_count += skim.steps + CASE_VALUE_COUNT;
    return true;
}

static void confirm_actions(struct message_record *record, struct arena *arena)
{
    const struct message_action *stored = record->actions.items;
    struct message_action *shown = arena_alloc(arena, record->actions.count, sizeof *shown);
    for (size_t i = 0; i < record->actions.count; i++) {
        shown[i] = stored[i];
        shown[i].logged_ms = message_action_logged_ms(record, &stored[i]);
    }
    record->actions.items = shown;
}

/* Complete the row, and write it to `page->scratch`. */
static union list_of_rpc_search_key list_details(const struct message_record *record,
                                                 struct arena *arena)
{
    struct rpc_search_key *details = arena_alloc(arena, RPC_DETAILS_MAX, sizeof *details);
    size_t count = 0;
    for (const struct key_row *key = key_rows; key < key_rows + KEY_ROW_COUNT; key++) {
        struct slice values[RECORD_DETAIL_VALUES_MAX];
        const size_t value_count = key->is_detail ? record_detail(record, key->kind, values) : 0;
        for (size_t i = 0; i < value_count && count < RPC_DETAILS_MAX; i++) {
            details[count++] = (struct rpc_search_key){slice_of(key->name), values[i]};
        }
    }
    return (union list_of_rpc_search_key){.items = details, .count = count};
}

static struct status encode_row(struct record_page *page, struct rpc_record *row,
                                union delivery_list deliveries, bool lacks_history)
{
    struct arena arena = {0};
    confirm_actions(&row->record, &arena);
    const struct message_record whole = row->record;
    if (row->record.roster.size > 0) {
        shorten(page->terms, row, deliveries, &arena);
    } else {
        row->results = delivery_results(deliveries, &arena);
    }
    struct status status = page->is_brief ? OK
                                          : journal_view_of_message(page->job.store, &arena,
                                                                    &row->record, &row->moves);
    row->record.removals = (struct slice){0}; /* The results tell them. */
    result_words_add(row, &arena);
    if (page->is_brief) {
        table_row_shorten(row);
    } else {
        row->details = list_details(&row->record, &arena);
    }
    record_add_caption(&row->record, &arena);
    row->record.cut |= lacks_history;
    if (page->tells_history) {
        struct rpc_record with_all = *row;
        with_all.record.outcomes = whole.outcomes;
        with_all.record.roster = whole.roster;
        row->steps = message_steps(&with_all, &arena);
    }
    buffer_clear(&page->scratch);
    if (!failed(status)) {
        status = codec_encode(&rpc_record_codec, CODEC_NAMES, row, &page->scratch);
    }
    arena_release(&arena);
    return status;
}

struct status record_page_put(struct record_page *page, size_t index,
                              const struct message_story *story, struct row_facts facts)
{
    char external_id[SIGHTING_ID_SIZE];
    struct rpc_records *view = &page->view;
    struct rpc_record *rows = view->records.items;
    const struct record_view *newest = &story->newest;
    const struct sighting_key key = {
        .cluster_id = page->cluster_id,
        .kind = newest->kind,
        .serial = newest->serial,
        .id = newest->id,
        .revision = newest->revision,
    };
    sighting_external_id(&key, external_id);
    struct rpc_record row = {
        .sequence = story->place,
        .fate = slice_of(fate_name(story)),
        .external_id = slice_of(external_id),
        .stored_at_ms = newest->stored_at_ms,
        .record = story->whole,
        .findings = facts.findings,
        .class = slice_of(record_class(&story->whole)),
        .tls_in = slice_of(record_tls_in(&story->whole)),
    };
    if (row.record.mid != 0) {
        row.record.email = message_email_of(&story->whole);
        row.record.email.at_ms = message_arrival_ms(&story->whole);
    }
    if (page->tells_history) {
        row.history = story->history;
    }
    const bool lacks_history =
        page->tells_history && (story->history.count == MESSAGE_OUTCOMES_MAX ||
                                story->revision_count == STORY_REVISIONS_MAX);
    struct status status = encode_row(page, &row, facts.deliveries, lacks_history);
    if (failed(status)) {
        return status;
    }
    if (!has_room(page, index)) {
        view->more = true;
        view->next = view->records.count > 0 ? rows[view->records.count - 1].sequence : 0;
        return OK;
    }
    struct slice kept = arena_copy(page->job.arena, buffer_slice(&page->scratch));
    view->records.count += index == view->records.count;
    rows[index] = (struct rpc_record){0};
    return codec_decode(&rpc_record_codec, CODEC_NAMES, kept, page->job.arena, &rows[index]);
}

struct status record_page_add(struct record_page *page, const struct message_story *story)
{
    struct arena arena = {0};
    struct row_facts facts;
    record_findings(&story->whole, &arena, &facts.findings);
    struct status status =
        message_copies_deliveries(page->job.store, &story->whole, &arena, &facts.deliveries);
    if (!failed(status)) {
        status = record_page_put(page, page->view.records.count, story, facts);
    }
    arena_release(&arena);
    return status;
}

/* ---- The worker thread, and back ---- */

static bool is_held(const struct rpc_record *row)
{
    bool found = false;
    for (size_t i = 0; i < row->results.count && !found; i++) {
        found = slice_is(row->results.items[i].disposition, MESSAGE_DISPOSITION_QUARANTINED);
    }
    return found;
}

static struct status judge_rows(struct read_job *job, struct rpc_record *rows, size_t count)
{
    struct alert_marks marks = {.store = job->store, .arena = job->arena};
    for (size_t i = 0; i < count; i++) {
        struct danger danger = danger_of_record(&rows[i].record, (struct slice){0});
        alert_marks_add(&marks, &rows[i].record, is_held(&rows[i]), &danger);
        rows[i].casebook = danger.casebook;
        rows[i].alert = danger.alert.number;
        rows[i].judged_phishing = danger.alert.is_phishing;
        rows[i].dangerous = rows[i].record.mid != 0 && danger_is_known(danger);
    }
    return marks.status;
}

static struct status run(struct read_job *job)
{
    struct record_page *page = (struct record_page *)job;
    page->view = (struct rpc_records){.records.items = page->view.records.items};
    page->size = page->value_count = 0;
    const struct status status = page->read(page);
    return failed(status) || page->is_brief
               ? status
               : judge_rows(job, page->view.records.items, page->view.records.count);
}

static struct status reply(struct read_job *job)
{
    struct record_page *page = (struct record_page *)job;
    struct export_view export;
    page->view.export_unused = !failed(store_export(job->store, job->arena, &export)) &&
                               !export.enabled && export.delivered == 0;
    rpc_freshness_merge(&page->view.freshness, reads_freshness(job));
    return call_reply(job->call, &page->view);
}

static void release(struct read_job *job)
{
    buffer_release(&((struct record_page *)job)->scratch);
}

void *record_page_create(struct call *call, size_t size, size_t limit, record_page_read read)
{
    static const struct read_kind kind = {
        .run = run, .done = reply, .release = release, .may_reach = true};
    struct record_page *page = reads_create(call, &kind, size);
    page->limit = limit;
    page->read = read;
    page->cluster_id = arena_copy(page->job.arena, slice_of(call->daemon->identity.cluster_id));
    page->view.records.items = arena_alloc(page->job.arena, limit, sizeof(struct rpc_record));
    return page;
}
