/*
 * Finding the messages that do not count for all of their addresses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "ranked_people.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "protocol/report_keys.h"
#include "search_select.h"

/* For all rows of a list together. */
#define READING_MS_MAX 2000U

static bool asks_for_rejected_class(const struct search_terms *terms)
{
    bool found = false;
    for (size_t i = 0; i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        for (size_t k = 0; !term->excludes && k < term->count; k++) {
            const struct search_choice choice = term->choices[k];
            found |= choice.kind == RECORD_KEY_CLASS &&
                     (slice_ends(choice.text, "refused") || slice_ends(choice.text, "rejected"));
        }
    }
    return found;
}

struct ranked_people ranked_people_of(const struct search_plan *plan, const struct key_row *key)
{
    if (key->kind != RECORD_KEY_RECIPIENT || search_plan_is_web(plan) ||
        search_plan_rules(plan).names_result) {
        return (struct ranked_people){0};
    }
    return (struct ranked_people){.omits_copied = true,
                                  .omits_rejected = !asks_for_rejected_class(&plan->terms)};
}

bool ranked_people_count(const struct ranked_people *people, const struct message_record *message,
                         struct slice address)
{
    struct search_choice choice = {RECORD_KEY_RECIPIENT, address};
    const struct search_terms terms = {.items = {{.choices = &choice, .count = 1}}, .count = 1};
    struct arena arena = {0};
    const union codec_texts rejected = record_rejected_addresses(message, &arena);
    const bool is_rejected = slices_have(rejected.items, rejected.count, address);
    arena_release(&arena);
    return !(people->omits_rejected && is_rejected) && search_results_count(&terms, message);
}

/* ---- Sets ---- */

/* Returns the messages with a rejected address that stay. */
static uint64_t *select_rejected(struct selection *selection, uint64_t *messages)
{
    uint64_t *rejected =
        report_narrow(selection, report_disposition(selection, messages, MESSAGE_REJECTED),
                      RECORD_KEY_REASON, slice_of(REPORT_REASON_OF_ADDRESS));
    uint64_t *wholly = report_class(selection, rejected, "refused");
    if (selection_count(selection, wholly) > 0) {
        selection_subtract(selection, wholly,
                           search_match_mixed(selection, wholly, RECORD_KEY_REASON));
        selection_subtract(selection, messages, wholly);
        selection_subtract(selection, rejected, wholly);
    }
    return rejected;
}

static const uint64_t *unless_empty(const struct selection *selection, const uint64_t *set)
{
    return selection_count(selection, set) > 0 ? set : NULL;
}

void ranked_people_select(struct ranked_people *people, const struct search_plan *plan,
                          struct selection *selection, uint64_t *messages)
{
    if (!people->omits_copied) {
        return;
    }
    uint64_t *unread = report_disposition(selection, messages, MESSAGE_SPLIT);
    if (people->omits_rejected) {
        uint64_t *rejected = select_rejected(selection, messages);
        const uint64_t *keyed = report_narrow(selection, rejected, REPORT_KEY_KIND,
                                              slice_of(REPORT_KEY_REJECTED_KNOWN));
        selection_subtract(selection, rejected, keyed);
        selection_unite(selection, unread, rejected);
        people->keyed = unless_empty(selection, keyed);
    }
    people->unread = unless_empty(selection, unread);
    people->selection = selection;
    people->plan = plan;
    people->scratch = selection_new_set(selection);
}

/* ---- One row ---- */

struct reading {
    struct ranked_people *people;
    struct slice address;
    uint64_t *members;
    uint64_t began_ms;
};

static bool read_member(void *context, size_t word, uint64_t bit, uint64_t sequence)
{
    const struct reading *reading = context;
    struct ranked_people *people = reading->people;
    struct selection *selection = people->selection;
    if (people->reading_ms + (clock_monotonic_ms() - reading->began_ms) > READING_MS_MAX) {
        return false;
    }
    struct arena arena = {0};
    const struct message_story *story =
        search_select_read(selection, people->plan, sequence, &arena);
    if (story == NULL || !ranked_people_count(people, &story->whole, reading->address)) {
        reading->members[word] &= ~bit;
    }
    arena_release(&arena);
    return true;
}

void ranked_people_narrow(struct ranked_people *people, struct slice address, uint64_t *members)
{
    struct selection *selection = people->selection;
    if (people->keyed != NULL && selection_count_both(selection, members, people->keyed) > 0) {
        const struct index_key key = {REPORT_KEY_KIND,
                                      report_key_of_rejected(address, selection->arena)};
        (void)selection_narrow(selection, members, &key, people->scratch);
        selection_subtract(selection, members, people->scratch);
    }
    if (people->unread != NULL) {
        struct reading reading = {people, address, members, clock_monotonic_ms()};
        selection_copy(selection, people->scratch, members);
        selection_intersect(selection, people->scratch, people->unread);
        people->is_partial |= !selection_each(selection, people->scratch, &reading, read_member);
        people->reading_ms += clock_monotonic_ms() - reading.began_ms;
    }
}
