/*
 * Reading the deliveries of a wave.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_mailboxes.h"

#include <stdlib.h>

#include "base/array.h"
#include "catalogue/removal.h"
#include "merge/message_story.h"
#include "node/view_text.h"
#include "protocol/header_address.h"
#include "reports/public_suffix.h"
#include "search/message_copies.h"
#include "search/shared_ids.h"
#include "store/moves.h"
#include "wave_case.h"

/* Copies that are read. A later plan has the rest. */
#define COPIES_MAX 50000
/* Copies that a plan names, over all groups. */
#define EXAMPLES_MAX 200
/* What is left of a command beside a case and its batch, and the bytes of a copy without its texts. */
#define COMMAND_SIZE_MAX (2U << 20)
#define COPY_SIZE 64

struct entry {
    struct move_copy copy;
    const struct wave_member *member;
    bool was_restored;
};

struct lister {
    struct report *report;
    const struct wave_reading *reading;
    /* NULL for a plan, which reads all groups, and judges that of `judged`. */
    const struct rpc_wave_query *query;
    const struct wave_member *judged;
    struct buffer entries;
};

static bool is_chosen(const struct lister *lister, const struct wave_member *member)
{
    const struct rpc_wave_query *query = lister->query;
    if (query == NULL) {
        return lister->judged == NULL || member->is_ticked ||
               slice_equal(member->group, lister->judged->group);
    }
    return slices_have(query->groups.items, query->groups.count, member->group) &&
           !(member->holds.count > 0 &&
             slices_have(query->left.items, query->left.count, member->key));
}

/* ---- Copies ---- */

/* If the log says nothing of the From header, the envelope sender stands in: bounce@mail.evil.example gives evil.example. */
static struct slice expect_from_domain(struct arena *arena, const struct message_record *record)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice domain = record_logged_from_domain(record);
    const struct slice envelope = record_address_domain(record->sender);
    if (domain.size == 0 && envelope.size > 0 &&
        record_key_normalise(RECORD_KEY_DOMAIN, envelope, buffer, &domain)) {
        return arena_copy(arena, public_suffix_site(domain));
    }
    return domain;
}

static struct move_copy describe_message(struct arena *arena, const struct wave_member *member,
                                         const struct message_record *record)
{
    const struct slice domain = expect_from_domain(arena, record);
    struct move_copy copy = {.serial = member->message.serial,
                             .mid = record->mid,
                             .start_ms = record->start_ms,
                             .message_id = arena_copy(arena, record->message_id),
                             .from = arena_copy(arena, header_address(record->from)),
                             .subject = member->whole_subject};
    if (copy.from.size == 0 && domain.size > 0) {
        copy.from = view_text(arena, "@%.*s", SLICE_ARG(domain));
    }
    if (!shared_id_is_whole(copy.message_id)) {
        copy.doubt = coded_make(arena, CODED_MOVE_ID_UNUSABLE());
    }
    return copy;
}

static void add_deliveries(struct lister *lister, const struct wave_member *member,
                           const struct message_record *record, struct arena *scratch)
{
    struct report *report = lister->report;
    struct entry entry = {describe_message(&report->arena, member, record), .member = member};
    union delivery_list list = {0};
    report->status = message_copies_deliveries(report->store, record, scratch, &list);
    for (size_t i = 0; i < list.count && !failed(report->status); i++) {
        const struct delivery *delivery = &list.items[i];
        uint64_t state = MOVE_NONE;
        if (delivery->state != DELIVERY_DELIVERED || delivery->outcome.recipient.size == 0) {
            continue;
        }
        entry.copy.mailbox = arena_copy(&report->arena, delivery->outcome.recipient);
        entry.copy.is_time_rough = delivery->at_ms == 0;
        entry.copy.delivered_ms = delivery->at_ms != 0 ? delivery->at_ms : record->last_ms;
        report->status = store_move_state_flushed(report->store, &entry.copy, &state);
        entry.was_restored = move_state_row(state)->is_back;
        if (!move_state_row(state)->is_open && !move_state_row(state)->is_out) {
            buffer_append(&lister->entries, &entry, sizeof entry);
        }
    }
}

static const struct message_record *find_record(struct codec_list stories,
                                                const struct wave_member *member)
{
    for (size_t i = 0; i < stories.count; i++) {
        const struct message_record *record =
            &((const struct message_story *)stories.items)[i].whole;
        if (record->start_ms == member->message.at_ms) {
            return record;
        }
    }
    return NULL;
}

static void add_member(struct lister *lister, const struct wave_member *member)
{
    struct report *report = lister->report;
    struct arena scratch = {0};
    struct codec_list stories = {0};
    const struct story_query query = {
        .kind = RECORD_MESSAGE,
        .serial = member->message.serial,
        .id = view_text(&scratch, "%llu", (unsigned long long)member->message.mid)};
    report->status = message_stories(report->store, &scratch, &query, &stories);
    if (!failed(report->status) && find_record(stories, member) == NULL) {
        report->status =
            archive_reach_stories(report->reach, report->store, &scratch, &query, &stories);
    }
    const struct message_record *record =
        failed(report->status) ? NULL : find_record(stories, member);
    if (record != NULL) {
        add_deliveries(lister, member, record, &scratch);
    }
    arena_release(&scratch);
}

/* ---- Other mail with the same Message-ID ---- */

static bool is_own(const void *context, const struct record_view *view)
{
    const struct lister *lister = context;
    const struct wave_reading *wave = lister->reading;
    const struct wave_reading nearby = {.members = wave->members + wave->member_count,
                                        .member_count = wave->nearby_count};
    struct message_record record = {.serial = view->serial, .start_ms = view->observed_at_ms};
    if (!number_parse(view->id, RECORD_NUMBER_MAX, &record.mid)) {
        return false;
    }
    const struct wave_member *member = wave_member_find(wave, &record);
    if (member == NULL) {
        member = wave_member_find(&nearby, &record);
    }
    return member != NULL && is_chosen(lister, member);
}

static int compare_sets(const struct entry *one, const struct entry *other)
{
    const int order = slice_compare(one->member->group, other->member->group);
    return order != 0 ? order : slice_compare(one->copy.message_id, other->copy.message_id);
}

static int compare_entries(const void *left, const void *right)
{
    const struct entry *one = left;
    const struct entry *other = right;
    const int order = compare_sets(one, other);
    return order != 0 ? order : slice_compare(one->copy.mailbox, other->copy.mailbox);
}

/* Returns the entries by group and Message-ID. */
static struct entry *list_entries(struct lister *lister, size_t *count)
{
    struct report *report = lister->report;
    const struct wave_reading *reading = lister->reading;
    for (size_t i = 0;
         i < reading->member_count + reading->nearby_count &&
         lister->entries.size < COPIES_MAX * sizeof(struct entry) && report_goes_on(report);
         i++) {
        const struct wave_member *member = &reading->members[i];
        if (member->is_delivered && !member->is_outgoing && is_chosen(lister, member)) {
            add_member(lister, member);
        }
    }
    struct entry *entries = (struct entry *)(void *)lister->entries.data;
    struct shared_id shared = {0};
    const struct coded doubt = coded_make(&report->arena, CODED_MOVE_ID_SHARED());
    *count = lister->entries.size / sizeof *entries;
    if (*count > 0) {
        qsort(entries, *count, sizeof *entries, compare_entries);
    }
    for (size_t i = 0; i < *count && report_goes_on(report); i++) {
        if (i == 0 || compare_sets(&entries[i - 1], &entries[i]) != 0) {
            lister->judged = entries[i].member;
            report->status = shared_id_find(report->store, entries[i].copy.message_id, is_own,
                                            lister, &report->arena, &shared);
        }
        if (entries[i].copy.doubt.code.size == 0 &&
            shared_id_has(&shared, entries[i].copy.mailbox)) {
            entries[i].copy.doubt = doubt;
        }
    }
    return entries;
}

/* ---- The plan, and the choice ---- */

struct rpc_mailbox_copy wave_mailboxes_show(const struct move_copy *copy, const char *state,
                                            struct coded detail)
{
    return (struct rpc_mailbox_copy){.mailbox = copy->mailbox,
                                     .serial = copy->serial,
                                     .mid = copy->mid,
                                     .at_ms = copy->delivered_ms,
                                     .subject = slice_cut(copy->subject, REMOVAL_TEXT_SIZE_MAX),
                                     .state = slice_of(state),
                                     .detail = detail};
}

static void count_entry(struct rpc_group_mailboxes *group, struct slice id,
                        const struct entry *entry, size_t example_max)
{
    const bool has_doubt = entry->copy.doubt.code.size > 0;
    if (!slice_equal(entry->member->group, id)) {
        return;
    }
    group->count++;
    group->doubt_count += has_doubt;
    group->restored_count += entry->was_restored;
    if (group->copies.count < example_max) {
        group->copies.items[group->copies.count++] = wave_mailboxes_show(
            &entry->copy, has_doubt ? "in_doubt" : "planned", entry->copy.doubt);
    }
}

struct rpc_plan_mailboxes wave_mailboxes_offer(struct report *report,
                                               const struct wave_reading *reading,
                                               union list_of_rpc_wave_group groups)
{
    const struct rpc_wave_group *rows = groups.items;
    struct lister lister = {.report = report, .reading = reading};
    struct rpc_plan_mailboxes offer = {
        .offered = true,
        .groups = {
            {arena_alloc(&report->arena, groups.count, sizeof *offer.groups.items), groups.count}}};
    size_t count = 0;
    const struct entry *entries = list_entries(&lister, &count);
    for (size_t i = 0; i < groups.count; i++) {
        const size_t example_max = EXAMPLES_MAX / groups.count;
        offer.groups.items[i].copies.items =
            arena_alloc(&report->arena, example_max, sizeof(struct rpc_mailbox_copy));
        for (size_t k = 0; k < count; k++) {
            count_entry(&offer.groups.items[i], rows[i].id, &entries[k], example_max);
        }
    }
    buffer_release(&lister.entries);
    return offer;
}

void wave_mailboxes_choose(struct report *report, const struct wave_reading *reading,
                           const struct rpc_wave_query *query, struct wave_removal *out)
{
    struct lister lister = {.report = report, .reading = reading, .query = query};
    size_t count = 0;
    size_t size = 0;
    const struct entry *entries = list_entries(&lister, &count);
    out->found_count = count;
    out->copies = (union list_of_move_copy){
        .items = arena_alloc(&report->arena, count, sizeof *out->copies.items)};
    for (size_t i = 0; i < count && i < STORE_MOVES_STEP_MAX && size < COMMAND_SIZE_MAX; i++) {
        const struct move_copy *copy = &entries[i].copy;
        size += COPY_SIZE + copy->mailbox.size + copy->serial.size + copy->message_id.size +
                copy->from.size + copy->subject.size + 2 * copy->doubt.text.size;
        out->copies.items[out->copies.count++] = *copy;
    }
    buffer_release(&lister.entries);
}
