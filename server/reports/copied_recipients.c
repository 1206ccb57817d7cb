/*
 * Reading the originals that count although some of their recipients went on in a copy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "copied_recipients.h"

#include "affected_links.h"
#include "base/clock.h"
#include "protocol/record_outcome.h"

#define READING_MS_MAX 2000U
#define ENTRY_COUNT_MAX 100000U

struct entry {
    /* In its one form, in the report's arena. */
    struct slice address;
    bool is_threat;
};

struct reading {
    struct message_finder finder;
    struct report *report;
    /* Of the list. Beside `result:split` in one plan, `to:bob` would ask for Bob's result. */
    const struct search_terms *terms;
    struct buffer entries;
};

/* Whether only the copy would count, had the message no other recipient. */
static bool is_replaced_for(struct message_record message, struct message_outcome outcome)
{
    message.outcomes = (union message_outcome_list){{&outcome, 1}};
    message.recipient_count = 1;
    return message_disposition_is(outcome.disposition, MESSAGE_SPLIT) &&
           record_is_replaced(&message);
}

static struct status visit(void *context, const struct message_story *story)
{
    struct reading *reading = context;
    const struct message_outcome *outcomes = story->whole.outcomes.items;
    if (!search_terms_match(reading->terms, &story->whole)) {
        return OK;
    }
    for (size_t i = 0; i < story->whole.outcomes.count; i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        struct slice address;
        if (is_replaced_for(story->whole, outcomes[i]) &&
            record_key_normalise(RECORD_KEY_RECIPIENT, outcomes[i].recipient, buffer, &address)) {
            const struct entry entry = {arena_copy(&reading->report->arena, address),
                                        record_is_threat(&story->whole)};
            buffer_append(&reading->entries, &entry, sizeof entry);
        }
    }
    reading->finder.is_full = reading->entries.size / sizeof(struct entry) >= ENTRY_COUNT_MAX;
    return OK;
}

struct copied_recipients copied_recipients_find(struct report *report,
                                                const struct search_plan *plan,
                                                const struct key_row *key)
{
    /* With a result in the search, row_tally.h counts each recipient by her own. */
    if (key->kind != RECORD_KEY_RECIPIENT || search_plan_is_web(plan) ||
        search_plan_rules(plan).names_result || failed(report->status)) {
        return (struct copied_recipients){0};
    }
    struct search_choice split = {RECORD_KEY_DISPOSITION,
                                  slice_of(message_disposition_name(MESSAGE_SPLIT))};
    struct search_choice counted = {RECORD_KEY_CLASS, plan->counted};
    struct search_plan originals = search_plan_all(plan->period, "");
    originals.serial = plan->serial;
    search_plan_add(&originals, (struct search_term){.choices = &split, .count = 1});
    search_plan_add(&originals, (struct search_term){.choices = &counted, .count = 1});

    const uint64_t began_ms = clock_monotonic_ms();
    struct report reader = {.store = report->store};
    if (search_archive_may_have(report->reach, &originals)) {
        reader.reach = report->reach;
    }
    reader.end_at_ms = clock_monotonic_ms() + READING_MS_MAX;
    struct reading reading = {
        .finder = {.context = &reading, .visit = visit}, .report = report, .terms = &plan->terms};
    const bool is_complete = affected_walk(&reader, &originals, &reading.finder);
    report->status = reader.status;
    report->end_at_ms += clock_monotonic_ms() - began_ms;
    return (struct copied_recipients){.is_partial = !is_complete, .entries = reading.entries};
}

static struct rpc_top_value *find_row(const struct rpc_top *top, struct slice address)
{
    struct rpc_top_value *rows = top->values.items;
    for (size_t i = 0; i < top->values.count; i++) {
        if (slice_equal(rows[i].value, address)) {
            return &rows[i];
        }
    }
    return NULL;
}

bool copied_recipients_are_in(const struct copied_recipients *copied, const struct rpc_top *top)
{
    const struct entry *entries = (const void *)copied->entries.data;
    bool found = false;
    for (size_t i = 0; !found && i < copied->entries.size / sizeof *entries; i++) {
        found = find_row(top, entries[i].address) != NULL;
    }
    return found;
}

void copied_recipients_subtract(const struct copied_recipients *copied, struct rpc_top *top)
{
    const struct entry *entries = (const void *)copied->entries.data;
    for (size_t i = 0; i < copied->entries.size / sizeof *entries; i++) {
        struct rpc_top_value *row = find_row(top, entries[i].address);
        /* An original may have been stored after the row was counted. */
        if (row != NULL && row->messages > 0) {
            row->messages--;
            row->threats -= entries[i].is_threat && row->threats > 0;
        }
    }
}
