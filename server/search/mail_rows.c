/*
 * From a message's family to the help desk's rows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_rows.h"

#include "base/array.h"
#include "message_copies.h"
#include "protocol/record_email.h"
#include "protocol/record_result.h"
#include "protocol/search_results.h"

/* Whether the search would find the message if it had only these recipients. */
static bool matches_with(const struct search_terms *terms, const struct message_record *found,
                         union codec_texts recipients)
{
    struct message_record alone = *found;
    alone.recipients = recipients;
    alone.outcomes = (union list_of_message_outcome){0};
    alone.aliases = (union list_of_message_alias){0};
    alone.roster = (struct slice){0};
    return recipients.count > 0 && search_terms_match(terms, &alone);
}

static bool is_asked_for(const struct search_terms *terms, const struct message_record *found,
                         union delivery_list deliveries)
{
    for (size_t i = 0; i < deliveries.count; i++) {
        struct delivery *one = &deliveries.items[i];
        if (matches_with(terms, found, (union codec_texts){{&one->outcome.recipient, 1}}) ||
            matches_with(terms, found, one->aliases) ||
            matches_with(terms, found, one->possible_aliases)) {
            return true;
        }
    }
    return false;
}

/* Whether the search finds this copy without its original. */
static bool is_found_alone(const struct mail_rows *rows, const struct message_story *story)
{
    const uint64_t until_ms = rows->plan->period.until_ms;
    return (until_ms == 0 || message_arrival_ms(&story->whole) < until_ms) &&
           search_terms_match(&rows->plan->terms, &story->whole);
}

static bool is_on_earlier_page(const struct mail_rows *rows, const struct message_story *story)
{
    const uint64_t at_ms = message_arrival_ms(&story->whole);
    const bool is_newer = at_ms > rows->start.time_ms ||
                          (at_ms == rows->start.time_ms && story->place >= rows->start.sequence);
    return rows->start.sequence != 0 && is_newer && is_found_alone(rows, story);
}

static void add_findings(const struct message_record *record, struct arena *arena,
                         union codec_texts *all)
{
    union codec_texts own;
    record_findings(record, arena, &own);
    for (size_t i = 0; i < own.count && all->count < RECORD_FINDINGS_MAX; i++) {
        const struct slice finding = own.items[i];
        if (!slices_have(all->items, all->count, finding)) {
            all->items[all->count++] = finding;
        }
    }
}

/* Not by its place: a search may find the message by a later revision than a look-up by its MID does. */
static bool is_same_message(const struct message_record *one, const struct message_record *other)
{
    return one->mid == other->mid && one->start_ms == other->start_ms &&
           slice_equal(one->serial, other->serial);
}

static struct status put_member(struct mail_rows *rows, struct message_family *family,
                                size_t member)
{
    const struct message_story *story = family->members[member];
    const struct rpc_record *shown = rows->page->view.records.items;
    const size_t count = rows->page->view.records.count;
    struct slice findings[RECORD_FINDINGS_MAX];
    struct row_facts facts = {family->deliveries[member], {.items = findings}};
    size_t length = 1;
    size_t index = 0;
    add_findings(&story->whole, &family->arena, &facts.findings);
    for (; member > 0; member = family->origins[member], length++) {
        add_findings(&family->members[family->origins[member]]->whole, &family->arena,
                     &facts.findings);
    }
    while (index < count && !is_same_message(&shown[index].record, &story->whole)) {
        index++;
    }
    if (index < count && rows->lengths[index] >= length) {
        return OK;
    }
    if (index < RPC_DELIVERIES_MAX) {
        rows->lengths[index] = length;
    }
    return record_page_put(rows->page, index, story, facts);
}

/* A search for two recipients at once matches no single delivery, and so wants all members. */
static void find_wanted(const struct search_terms *terms, const struct message_family *family,
                        bool out[MESSAGE_FAMILY_MAX])
{
    bool has_any = false;
    for (size_t i = 0; i < family->count; i++) {
        out[i] = family->count > 1 &&
                 is_asked_for(terms, &family->members[0]->whole, family->deliveries[i]);
        has_any |= out[i];
    }
    for (size_t i = 0; !has_any && i < family->count; i++) {
        out[i] = true;
    }
}

struct status mail_rows_add(struct mail_rows *rows, const struct message_story *story)
{
    struct record_page *page = rows->page;
    const size_t count_before = page->view.records.count;
    if (search_terms_hide(&rows->plan->terms, &story->whole)) {
        return OK;
    }
    struct message_family family;
    struct status status =
        message_copies_follow(page->job.store, &page->job.reach, story, rows->end_at_ms, &family);
    bool is_wanted[MESSAGE_FAMILY_MAX] = {0};
    find_wanted(&rows->plan->terms, &family, is_wanted);
    bool lacks_row = false;
    for (size_t i = 0; i < family.count && !failed(status); i++) {
        rows->is_cut |= is_wanted[i] && family.lacks_copies[i];
        if (is_wanted[i] && family.deliveries[i].count > 0 &&
            (i == 0 || !is_on_earlier_page(rows, family.members[i]))) {
            status = page->view.more ? OK : put_member(rows, &family, i);
            lacks_row |= page->view.more && !is_found_alone(rows, family.members[i]);
        }
    }
    rows->is_cut |= lacks_row && count_before == 0;
    /* The next page begins with this message again, unless it alone fills a page. */
    page->view.more = page->view.more && count_before > 0;
    if (page->view.more) {
        page->view.records.count = count_before;
    }
    arena_release(&family.arena);
    return status;
}
