/*
 * Handler of records.show: the whole story of a message. That includes the messages it came from
 * (by a split, rewrite or bounce) and those derived from it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "catalogue/gaps.h"
#include "catalogue/imports.h"
#include "catalogue/records.h"
#include "handlers.h"
#include "notes/search_refused.h"
#include "protocol/record_outcome.h"
#include "search/record_page.h"

#define SHOW_MESSAGES_MAX 64

struct show {
    struct record_page page; /* First. */
    struct rpc_message asked;
    uint64_t end_at_ms; /* Monotonic. */
};

static bool is_shown(const struct show *show, const struct message_story *story)
{
    const struct rpc_record *rows = show->page.view.records.items;
    for (size_t i = 0; i < show->page.view.records.count; i++) {
        /* An adopted archive has sequences that this cluster gives out again. */
        if (rows[i].sequence == story->place && rows[i].record.mid == story->whole.mid) {
            return true;
        }
    }
    return false;
}

static bool are_related(const struct message_record *one, const struct message_record *other)
{
    return message_is_made_from(one, other) || message_is_made_from(other, one);
}

/* Each revision is a hit, and each copy names its original. That must not have a message read again. */
static bool was_read(const struct show *show, const struct story_query *query,
                     const struct message_record *near)
{
    bool found = false;
    for (size_t i = 0; !found && i < show->page.view.records.count; i++) {
        const struct message_record *shown = &show->page.view.records.items[i].record;
        char id[RECORD_ID_SIZE];
        found = record_form_of(shown)->kind == query->kind &&
                slice_equal(shown->serial, query->serial) &&
                slice_is(query->id, message_record_id(shown, id)) &&
                (near == NULL || are_related(shown, near));
    }
    return found;
}

/* Among the uses of one MID, the related one that is nearest in time, or NULL. */
static const struct message_story *find_relative(const struct codec_list *uses,
                                                 const struct message_record *near)
{
    const struct message_story *stories = uses->items;
    const struct message_story *found = NULL;
    for (size_t i = 0; i < uses->count; i++) {
        const struct message_record *use = &stories[i].whole;
        if (are_related(use, near) &&
            (found == NULL || number_distance(use->start_ms, near->start_ms) <
                                  number_distance(found->whole.start_ms, near->start_ms))) {
            found = &stories[i];
        }
    }
    return found;
}

/* Messages of this id: all, or only the relative of `near`. */
static struct status add_messages(struct show *show, uint64_t kind, struct slice serial,
                                  struct slice id, const struct message_record *near)
{
    struct arena arena = {0};
    struct codec_list list;
    const struct story_query query = {.kind = kind, .serial = serial, .id = id};
    if (show->page.view.more || was_read(show, &query, near)) {
        return OK;
    }
    if (clock_monotonic_ms() > show->end_at_ms) {
        return fail_as(STATUS_TIMEOUT, CODED_MESSAGE_SEARCH_TIMED_OUT());
    }
    struct status status =
        archive_reach_stories(&show->page.job.reach, show->page.job.store, &arena, &query, &list);
    const struct message_story *stories = list.items;
    const struct message_story *relative = near != NULL ? find_relative(&list, near) : NULL;
    for (size_t i = 0; i < list.count && !failed(status); i++) {
        if ((relative != NULL ? &stories[i] == relative : near == NULL) &&
            !is_shown(show, &stories[i])) {
            status = record_page_add(&show->page, &stories[i]);
        }
    }
    arena_release(&arena);
    return status;
}

/* Messages of the archive's documents that fit a query with one key. */
static struct status add_archived(struct show *show, const struct record_query *query,
                                  const struct message_record *near)
{
    struct archive_reach *reach = &show->page.job.reach;
    struct archive_link *link =
        archive_reach_cut_ms(reach, ARCHIVE_MAIL) > 0 ? archive_reach_link(reach) : NULL;
    if (link == NULL) {
        return archive_reach_check(reach);
    }
    struct arena arena = {0};
    struct codec_list found = {0};
    struct status status = OK;
    json_t *all = json_pack(
        "[o]", archive_query_key((enum record_key_kind)query->keys[0].kind, query->keys[0].value));
    if (query->serial.size > 0) {
        all = archive_query_add(all, archive_query_term(ARCHIVE_FIELD_SERIAL, query->serial));
    }
    (void)archive_reach_note(reach, archive_query_find(link, archive_query_all(all),
                                                       (struct record_position){0},
                                                       SHOW_MESSAGES_MAX + 1, &arena, &found));
    const struct archive_hit *hits = found.items;
    for (size_t i = 0; i < found.count && !failed(status) && !show->page.view.more; i++) {
        const struct record_view *record = hits[i].revisions.items;
        status = add_messages(show, record->kind, record->serial, record->id, near);
    }
    arena_release(&arena);
    return status;
}

/* Messages of all records that have this key. */
static struct status add_found(struct show *show, enum record_key_kind kind, uint64_t mid,
                               struct slice serial, const struct message_record *near)
{
    char text[RECORD_ID_SIZE];
    (void)snprintf(text, sizeof text, "%llu", (unsigned long long)mid);
    struct record_query query = {
        .keys = {{.kind = kind, .value = slice_of(text)}}, .key_count = 1, .serial = serial};
    struct status status;
    do {
        struct arena arena = {0};
        struct codec_list found = {0};
        if (clock_monotonic_ms() > show->end_at_ms) {
            return fail_as(STATUS_TIMEOUT, CODED_MESSAGE_SEARCH_TIMED_OUT());
        }
        status = store_find(show->page.job.store, &arena, &query, SHOW_MESSAGES_MAX, &found,
                            &query.before_sequence);
        const struct record_view *records = found.items;
        for (size_t i = 0; i < found.count && !failed(status); i++) {
            status = add_messages(show, records[i].kind, records[i].serial, records[i].id, near);
        }
        arena_release(&arena);
    } while (!failed(status) && query.before_sequence != 0 && !show->page.view.more);
    return failed(status) ? status : add_archived(show, &query, near);
}

static struct status add_asked(struct show *show)
{
    const struct rpc_message *asked = &show->asked;
    if (asked->serial.size == 0) {
        return add_found(show, RECORD_KEY_MID, asked->mid, asked->serial, NULL);
    }
    struct status status = OK;
    for (size_t i = 0; i < RECORD_FORM_COUNT && !failed(status); i++) {
        const struct message_record named = {.mid = asked->mid,
                                             .icid = asked->icid,
                                             .direction = slice_of(record_forms[i].direction)};
        char id[RECORD_ID_SIZE];
        status = add_messages(show, record_forms[i].kind, asked->serial,
                              slice_of(message_record_id(&named, id)), NULL);
    }
    return status;
}

static struct status add_relatives(struct show *show, const struct message_record *record)
{
    const struct message_relation *relations = record->relations.items;
    struct status status = OK;
    for (size_t i = 0; i < record->relations.count && !failed(status); i++) {
        const struct message_record named = {.mid = relations[i].mid};
        char id[RECORD_ID_SIZE];
        if (relations[i].serial.size == 0) {
            status = add_messages(show, RECORD_MESSAGE, record->serial,
                                  slice_of(message_record_id(&named, id)), record);
        }
    }
    return failed(status) || record->mid == 0
               ? status
               : add_found(show, RECORD_KEY_ORIGIN, record->mid, record->serial, record);
}

static int compare(const void *left, const void *right)
{
    const struct message_record *l = &((const struct rpc_record *)left)->record;
    const struct message_record *r = &((const struct rpc_record *)right)->record;
    int by_serial = slice_compare(l->serial, r->serial);
    if (by_serial != 0) {
        return by_serial;
    }
    if (l->start_ms != r->start_ms) {
        return l->start_ms < r->start_ms ? -1 : 1;
    }
    return l->mid < r->mid ? -1 : l->mid > r->mid;
}

static struct status explain_absence(const struct show *show)
{
    const struct archive_reach *reach = &show->page.job.reach;
    const struct search_plan plan = {.serial = show->asked.serial};
    struct refused_period refused;
    struct status status =
        search_refused_sum(show->page.job.store, &plan, reach, ARCHIVE_MAIL, &refused);
    if (!failed(status) && refused.count == 0 && show->asked.mid == 0) {
        status = search_refused_sum(show->page.job.store, &plan, reach, ARCHIVE_WEB, &refused);
    }
    if (failed(status)) {
        return status;
    }
    if (refused.count > 0) {
        return fail_as(STATUS_NOT_FOUND,
                       CODED_MESSAGE_MAYBE_REFUSED(refused.oldest_ms, refused.newest_ms));
    }
    struct refused_period gaps;
    status = search_refused_sum_gaps(show->page.job.store, show->page.job.arena, &plan,
                                     show->asked.mid != 0 ? ARCHIVE_MAIL : ARCHIVE_ALL, &gaps);
    if (failed(status)) {
        return status;
    }
    if (gaps.count > 0) {
        return fail_as(STATUS_NOT_FOUND,
                       CODED_MESSAGE_MAYBE_IN_GAP(gaps.oldest_ms, gaps.newest_ms));
    }
    char deleted[RPC_DELETED_TEXT_SIZE];
    return rpc_deleted_text(reach->deleted, deleted)
               ? fail_as(STATUS_NOT_FOUND, CODED_MESSAGE_MAYBE_DELETED(deleted))
               : fail_as(STATUS_NOT_FOUND, CODED_MESSAGE_NOT_STORED());
}

static struct status read_messages(struct record_page *page)
{
    struct show *show = (struct show *)page;
    union list_of_rpc_record *list = &page->view.records;
    const struct rpc_record *rows = list->items;
    struct archive_reach *reach = &page->job.reach;
    archive_reach_cover(reach, show->asked.mid != 0 ? ARCHIVE_MAIL : ARCHIVE_ALL, 0, 0);
    struct status status = add_asked(show);
    if (!failed(status) && list->count == 0 && failed(reach->status)) {
        /* Shortened, so that the remedy fits. */
        struct status cause = reach->status;
        cause.message[slice_cut(slice_of(cause.message), STATUS_MESSAGE_SIZE / 2).size] = '\0';
        return fail_as(STATUS_UNREACHABLE, CODED_MESSAGE_ARCHIVE_FAILS(&cause));
    }
    const struct archive_sum lost = archive_reach_absent(reach, reach->scope, 0, UINT64_MAX);
    if (!failed(status) && list->count == 0 && lost.count > 0) {
        char text[ARCHIVE_SUM_TEXT_SIZE];
        return fail_as(STATUS_UNREACHABLE,
                       CODED_MESSAGE_ARCHIVE_LOST(archive_sum_format(lost, text)));
    }
    if (!failed(status) && list->count == 0) {
        return explain_absence(show);
    }
    for (size_t i = 0; i < list->count && !failed(status) && !page->view.more; i++) {
        status = add_relatives(show, &rows[i].record);
    }
    qsort(list->items, list->count, sizeof *rows, compare);
    page->view.next = 0; /* There is no other page. */
    return status;
}

struct status handle_records_show(struct call *call, const struct rpc_message *in)
{
    if (in->mid == 0 && (in->icid == 0 || in->serial.size == 0)) {
        return fail_as(STATUS_INVALID, CODED_MESSAGE_MID_NEEDED());
    }
    struct show *show = record_page_create(call, sizeof *show, SHOW_MESSAGES_MAX, read_messages);
    show->page.tells_history = true;
    show->end_at_ms = call->deadline_at_ms;
    show->asked = *in;
    return reads_begin(&show->page.job, OK);
}
