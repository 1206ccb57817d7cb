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

/* A message with so many recipients is read once, and not for each of their rows. */
#define MAILING_COUNT_MIN 32U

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

union codec_texts ranked_people_omitted(const struct ranked_people *people,
                                        const struct message_record *message, struct arena *arena)
{
    const union codec_texts none = {0};
    const union codec_texts gone =
        people->omits_copied ? search_results_gone_on(message, arena) : none;
    const union codec_texts rejected =
        people->omits_rejected ? record_rejected_addresses(message, arena) : none;
    union codec_texts all = {.count = gone.count + rejected.count};
    all.items = arena_alloc(arena, all.count, sizeof *all.items);
    for (size_t i = 0; i < all.count; i++) {
        all.items[i] = i < gone.count ? gone.items[i] : rejected.items[i - gone.count];
    }
    return all;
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
    people->omitted =
        arena_alloc(selection->arena, selection->word_count, sizeof(union codec_texts *));
}

/* ---- One row ---- */

struct reading {
    struct ranked_people *people;
    struct slice address;
    uint64_t *members;
    uint64_t began_ms;
};

static void keep_omitted(struct ranked_people *people, size_t word, size_t place,
                         union codec_texts omitted)
{
    struct arena *arena = people->selection->arena;
    union codec_texts kept = {.count = omitted.count};
    kept.items = arena_alloc(arena, omitted.count, sizeof *kept.items);
    for (size_t i = 0; i < omitted.count; i++) {
        kept.items[i] = arena_copy(arena, omitted.items[i]);
    }
    if (people->omitted[word] == NULL) {
        people->omitted[word] = arena_alloc(arena, 64, sizeof kept);
    }
    people->omitted[word][place] = kept;
}

static bool read_member(void *context, size_t word, uint64_t bit, uint64_t sequence)
{
    const struct reading *reading = context;
    struct ranked_people *people = reading->people;
    const size_t place = (size_t)__builtin_ctzll(bit);
    struct arena arena = {0};
    union codec_texts omitted = {0};
    bool is_found = true;
    if (people->omitted[word] != NULL && people->omitted[word][place].items != NULL) {
        omitted = people->omitted[word][place];
    } else if (people->reading_ms + (clock_monotonic_ms() - reading->began_ms) > READING_MS_MAX) {
        return false;
    } else {
        const struct message_story *story =
            search_select_read(people->selection, people->plan, sequence, &arena);
        is_found = story != NULL;
        omitted = is_found ? ranked_people_omitted(people, &story->whole, &arena) : omitted;
        if (is_found && story->whole.outcomes.count >= MAILING_COUNT_MIN) {
            keep_omitted(people, word, place, omitted);
        }
    }
    if (!is_found || slices_have(omitted.items, omitted.count, reading->address)) {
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
