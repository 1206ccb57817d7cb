/*
 * Matching a mail with the searches of cases, and joining two waves.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_case.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/number.h"
#include "node/view_text.h"
#include "protocol/search_results.h"
#include "reports/affected_links.h"
#include "store/case_flushed.h"
#include "store/entry.h"

/* A triage may have used up the report's time, so the cases have their own. */
#define FINDING_MS 2000

/* ---- Finding ---- */

struct finding {
    struct store *store;
    uint64_t id;
};

/* A case that has not changed since then cannot have a message of `at_ms`. */
static uint64_t earliest_change(uint64_t at_ms)
{
    return at_ms > WAVE_CASE_AGE_MS ? at_ms - WAVE_CASE_AGE_MS : 0;
}

static bool has_mail(struct slice stored, const struct message_record *record, struct arena *arena)
{
    struct rpc_wave wave;
    struct search_plan plan;
    if (failed(codec_decode(&rpc_wave_codec, CODEC_TAGS, stored, arena, &wave)) ||
        record->start_ms < wave.since_ms || record->start_ms > wave.last_ms + WAVE_CASE_AGE_MS) {
        return false;
    }
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY), .value = wave.search};
    return !failed(search_plan_of(&search, arena, &plan)) &&
           search_terms_match(&plan.terms, record);
}

static struct status visit_reported(void *context, const struct message_story *story)
{
    struct finding *finding = context;
    const uint64_t since_ms = earliest_change(story->whole.start_ms);
    struct status status;
    uint64_t id = 0;
    do {
        struct arena arena = {0};
        struct slice stored;
        status = store_case_wave_next(finding->store, &arena, since_ms, &id, &stored);
        if (!failed(status) && id != 0 && has_mail(stored, &story->whole, &arena)) {
            finding->id = id;
        }
        arena_release(&arena);
    } while (!failed(status) && id != 0);
    return status;
}

uint64_t wave_case_find(struct report *report, const struct rpc_triage_member *reported)
{
    char number[sizeof "18446744073709551615"];
    if (reported->mid == 0 || reported->serial.size == 0 || reported->at_ms == 0) {
        return 0;
    }
    (void)snprintf(number, sizeof number, "%llu", (unsigned long long)reported->mid);
    /* JSON may have rounded the time to seconds. */
    const struct rpc_search search = {.key = slice_of("mid"),
                                      .value = slice_of(number),
                                      .serial = reported->serial,
                                      .since_ms = reported->at_ms,
                                      .until_ms = reported->at_ms + 1000};
    struct search_plan plan;
    struct finding finding = {.store = report->store};
    struct message_finder finder = {.end_at_ms = clock_monotonic_ms() + FINDING_MS,
                                    .context = &finding,
                                    .visit = visit_reported};
    if (!failed(search_plan_of(&search, &report->arena, &plan))) {
        (void)affected_walk(report, &plan, &finder);
    }
    return finding.id;
}

/* ---- What cases have left ---- */

struct earlier_case {
    uint64_t id;
    struct arena arena;
    struct rpc_wave wave;
    struct codec_list actions;
    /* Of a large wave, a case keeps only the first messages. These are the slices of name_message() for all that
     * its search finds, sorted. If that search was cut short, every message of its period counts. */
    struct buffer found;
    size_t found_count;
    bool is_search_cut;
};

static struct slice name_message(struct earlier_case *earlier, struct slice serial, uint64_t mid)
{
    return view_text(&earlier->arena, "%llu %.*s", (unsigned long long)mid, SLICE_ARG(serial));
}

static struct status visit_found(void *context, const struct message_story *story)
{
    struct earlier_case *earlier = context;
    const struct slice name = name_message(earlier, story->whole.serial, story->whole.mid);
    buffer_append(&earlier->found, &name, sizeof name);
    return OK;
}

static void repeat_search(struct report *report, struct earlier_case *earlier, uint64_t end_at_ms)
{
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY),
                                      .value = earlier->wave.search,
                                      .since_ms = earlier->wave.first_ms,
                                      .until_ms = earlier->wave.last_ms + 1};
    struct search_plan plan;
    struct message_finder finder = {
        .end_at_ms = end_at_ms, .context = earlier, .visit = visit_found};
    earlier->is_search_cut = failed(search_plan_of(&search, &earlier->arena, &plan)) ||
                             !affected_walk(report, &plan, &finder);
    struct codec_list names = {earlier->found.data, earlier->found.size / sizeof(struct slice)};
    wave_set_sort(&names);
    earlier->found_count = names.count;
}

static bool has_seen(struct earlier_case *earlier, const struct wave_member *member)
{
    const struct rpc_wave_message *message = &member->message;
    const struct codec_list kept = earlier->wave.messages;
    const struct codec_list names = {earlier->found.data, earlier->found_count};
    if (message->at_ms < earlier->wave.first_ms || message->at_ms > earlier->wave.last_ms) {
        return false;
    }
    if (kept.count > 0 &&
        bsearch(message, kept.items, kept.count, sizeof *message, wave_message_compare) != NULL) {
        return true;
    }
    return earlier->is_search_cut ||
           wave_set_has(names, name_message(earlier, message->serial, message->mid)) ||
           wave_set_has(names, name_message(earlier, message->serial, member->original_mid));
}

/* Whether it releases or deletes a copy at that gateway. An action of release 0.4.0 has no serial number. */
static bool is_choice_at(const struct action_view *action, struct slice serial)
{
    return (action->remedy == REMEDY_RELEASE || action->remedy == REMEDY_DELETE) &&
           (action->serial.size == 0 || entry_serials_equal(action->serial, serial));
}

static bool has_choice(struct codec_list actions, struct slice serial)
{
    const struct action_view *all = actions.items;
    for (size_t i = 0; i < actions.count; i++) {
        if (is_choice_at(&all[i], serial)) {
            return true;
        }
    }
    return false;
}

static const struct action_view *find_last_action(struct codec_list actions,
                                                  const struct rpc_wave_message *message)
{
    const struct action_view *all = actions.items;
    for (size_t i = actions.count; i > 0; i--) {
        if (all[i - 1].gateway_mid == message->mid && is_choice_at(&all[i - 1], message->serial)) {
            return &all[i - 1];
        }
    }
    return NULL;
}

static void mark_members(struct earlier_case *earlier, struct wave_reading *reading)
{
    /* A full plan offers only the newest copies, so nobody has decided on those before its oldest action. */
    bool was_offered =
        earlier->wave.held_count <= WAVE_COPIES_MAX && earlier->actions.count < WAVE_COPIES_MAX;
    for (size_t i = 0; i < reading->member_count; i++) {
        struct wave_member *member = &reading->members[i];
        if (!has_seen(earlier, member)) {
            continue;
        }
        const struct action_view *action = find_last_action(earlier->actions, &member->message);
        was_offered |= action != NULL;
        if (was_offered && has_choice(earlier->actions, member->message.serial)) {
            member->seen_in = earlier->id;
            member->is_left =
                member->holds.count > 0 && (action == NULL || action->remedy != REMEDY_DELETE);
        } else if (!member->is_left) {
            member->seen_in = earlier->id;
        }
    }
}

static void mark_by_case(struct report *report, struct earlier_case *earlier,
                         struct wave_reading *reading, uint64_t end_at_ms)
{
    const struct rpc_wave *wave = &earlier->wave;
    if (wave->last_ms < reading->wave.first_ms || wave->first_ms > reading->wave.last_ms) {
        return;
    }
    report->status =
        store_case_actions_flushed(report->store, &earlier->arena, earlier->id, &earlier->actions);
    if (failed(report->status) || earlier->actions.count == 0) {
        return;
    }
    if (wave->messages.count < wave->message_count) {
        repeat_search(report, earlier, end_at_ms);
    }
    mark_members(earlier, reading);
}

void wave_case_mark(struct report *report, struct wave_reading *reading)
{
    const uint64_t since_ms = earliest_change(reading->wave.first_ms);
    const uint64_t end_at_ms = clock_monotonic_ms() + FINDING_MS;
    uint64_t id = 0;
    for (bool has_more = true; has_more && !failed(report->status); has_more = id != 0) {
        struct earlier_case earlier = {0};
        struct slice stored;
        report->status =
            store_case_wave_next(report->store, &earlier.arena, since_ms, &id, &stored);
        if (!failed(report->status) && id != 0 &&
            !failed(
                codec_decode(&rpc_wave_codec, CODEC_TAGS, stored, &earlier.arena, &earlier.wave))) {
            earlier.id = id;
            mark_by_case(report, &earlier, reading, end_at_ms);
        }
        buffer_release(&earlier.found);
        arena_release(&earlier.arena);
    }
}

/* ---- Merging ---- */

struct list_kind {
    size_t item_size;
    size_t count_max;
    int (*compare)(const void *left, const void *right);
};

/* Append the items of `more` that `list` lacks, as far as there is room. Returns how many it lacked. */
static size_t unite(struct arena *arena, struct codec_list *list, struct codec_list more,
                    struct list_kind kind)
{
    const size_t size = kind.item_size;
    const size_t old_count = list->count;
    char *all = arena_alloc(arena, kind.count_max, size);
    char *sorted = arena_alloc(arena, kind.count_max, size);
    size_t lacking_count = 0;
    if (old_count > 0) {
        memcpy(all, list->items, old_count * size);
        memcpy(sorted, all, old_count * size);
        qsort(sorted, old_count, size, kind.compare);
    }
    list->items = all;
    for (size_t i = 0; i < more.count; i++) {
        const char *item = (const char *)more.items + i * size;
        const bool is_lacking = bsearch(item, sorted, old_count, size, kind.compare) == NULL;
        lacking_count += is_lacking;
        if (is_lacking && list->count < kind.count_max) {
            memcpy(all + list->count++ * size, item, size);
        }
    }
    return lacking_count;
}

/* For texts, and for structs that begin with their name. */
static int compare_names(const void *left, const void *right)
{
    return slice_compare(*(const struct slice *)left, *(const struct slice *)right);
}
_Static_assert(offsetof(struct rpc_wave_person, person) + offsetof(struct rpc_wave_list, list) +
                       offsetof(struct rpc_triage_guess, code) ==
                   0,
               "each begins with its name");

static struct codec_list name_people(struct arena *arena, struct codec_list rows)
{
    struct slice *names = arena_alloc(arena, rows.count, sizeof *names);
    struct codec_list set = {names, rows.count};
    for (size_t i = 0; i < rows.count; i++) {
        names[i] = ((const struct rpc_wave_person *)rows.items)[i].person;
    }
    wave_set_sort(&set);
    return set;
}

static void omit_people(struct arena *arena, struct rpc_wave_list *list, struct codec_list names)
{
    const struct rpc_wave_person *all = list->rows.items;
    struct rpc_wave_person *rows = arena_alloc(arena, list->rows.count, sizeof *rows);
    const size_t named_count = name_people(arena, list->rows).count;
    size_t count = 0;
    for (size_t i = 0; i < list->rows.count; i++) {
        if (!wave_set_has(names, all[i].person)) {
            rows[count++] = all[i];
        }
    }
    list->rows = (struct codec_list){rows, count};
    list->people =
        number_max(list->people, named_count) - named_count + name_people(arena, list->rows).count;
}

/* The later rows come first, since they have the later counts. */
static void merge_people(struct arena *arena, struct rpc_wave_list *kept,
                         const struct rpc_wave_list *later)
{
    struct codec_list rows = later->rows;
    const size_t lacking_count =
        unite(arena, &rows, kept->rows,
              (struct list_kind){sizeof(struct rpc_wave_person), WAVE_PEOPLE_MAX, compare_names});
    kept->rows = rows;
    kept->cut |= later->cut || rows.count < later->rows.count + lacking_count;
    kept->people =
        number_max(number_max(kept->people, later->people), name_people(arena, rows).count);
}

/* The later lists, without "not delivered" for those whom the case has as held: it has deleted their copies. */
static struct codec_list omit_deleted(struct arena *arena, struct codec_list kept,
                                      struct codec_list later)
{
    struct rpc_wave_list *lists = arena_alloc(arena, later.count, sizeof *lists);
    struct codec_list held = {0};
    size_t count = 0;
    for (size_t i = 0; i < kept.count; i++) {
        const struct rpc_wave_list *list = (const struct rpc_wave_list *)kept.items + i;
        if (slice_equal(list->list, slice_of("held"))) {
            held = name_people(arena, list->rows);
        }
    }
    for (size_t i = 0; i < later.count; i++) {
        lists[count] = ((const struct rpc_wave_list *)later.items)[i];
        if (slice_equal(lists[count].list, slice_of("stopped"))) {
            omit_people(arena, &lists[count], held);
        }
        count += lists[count].people > 0;
    }
    return (struct codec_list){lists, count};
}

static void merge_list(struct arena *arena, struct rpc_wave_list *list, struct codec_list later)
{
    for (size_t i = 0; i < later.count; i++) {
        const struct rpc_wave_list *other = (const struct rpc_wave_list *)later.items + i;
        if (slice_equal(list->list, other->list)) {
            merge_people(arena, list, other);
        }
    }
}

static void merge_lists(struct arena *arena, struct codec_list *kept, struct codec_list later)
{
    for (size_t i = 0; i < kept->count; i++) {
        merge_list(arena, (struct rpc_wave_list *)kept->items + i, later);
    }
    (void)unite(arena, kept, later,
                (struct list_kind){sizeof(struct rpc_wave_list), WAVE_LISTS_MAX, compare_names});
}

/* Where a wave keeps only some of its messages, the counts are the least that is certain. */
static void merge_messages(struct arena *arena, struct rpc_wave *kept, const struct rpc_wave *later)
{
    const size_t old_count = kept->messages.count;
    const size_t lacking_count = unite(arena, &kept->messages, later->messages,
                                       (struct list_kind){sizeof(struct rpc_wave_message),
                                                          WAVE_MESSAGES_MAX, wave_message_compare});
    struct rpc_wave_message *messages = kept->messages.items;
    uint64_t held_count = 0;
    qsort(messages, kept->messages.count, sizeof *messages, wave_message_compare);
    for (size_t i = 0; i < kept->messages.count; i++) {
        held_count += messages[i].quarantine_count > 0;
    }
    kept->message_count = number_max(number_max(kept->message_count, later->message_count),
                                     old_count + lacking_count);
    kept->held_count = number_max(number_max(kept->held_count, later->held_count), held_count);
}

void wave_case_merge(struct arena *arena, struct rpc_wave *kept, const struct rpc_wave *later)
{
    merge_messages(arena, kept, later);
    merge_lists(arena, &kept->lists, omit_deleted(arena, kept->lists, later->lists));
    (void)unite(arena, &kept->malware, later->malware,
                (struct list_kind){sizeof(struct slice), TRIAGE_MALWARE_MAX, compare_names});
    (void)unite(
        arena, &kept->guesses, later->guesses,
        (struct list_kind){sizeof(struct rpc_triage_guess), TRIAGE_GUESSES_MAX, compare_names});
    if (later->first_ms < kept->first_ms) {
        kept->first_ms = later->first_ms;
    }
    kept->last_ms = number_max(kept->last_ms, later->last_ms);
    kept->until_ms = later->until_ms;
    kept->has_web |= later->has_web;
    kept->complete = kept->complete && later->complete;
}
