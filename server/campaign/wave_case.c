/*
 * Matching a mail with the searches of cases, and joining two waves.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_case.h"

#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/number.h"
#include "case_campaign.h"
#include "catalogue/groups.h"
#include "node/view_text.h"
#include "protocol/search_results.h"
#include "reports/affected_links.h"
#include "search/case_marks.h"

/* A triage may have used up the report's time, so the cases have their own. */
#define FINDING_MS 2000
/* Bytes of a digest in a key. Two equal keys would only take a tick away. */
#define KEY_SIZE 6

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
    const struct rpc_search search = {.key = slice_of(SEARCH_KEY_QUERY),
                                      .value = case_campaign_widen_search(wave.search, arena)};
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

static struct slice make_key(struct report *report, struct slice name)
{
    uint8_t digest[SHA256_DIGEST_LENGTH] = {0};
    char key[2 * KEY_SIZE + 1] = "";
    if (SHA256(name.data, name.size, digest) == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "name the items of a plan");
    }
    hex_encode((struct slice){digest, KEY_SIZE}, key);
    return arena_copy(&report->arena, slice_of(key));
}

/* Move `*id` to the next case that has changed since then, and read its wave. False after the last. */
static bool read_next(struct report *report, struct arena *arena, uint64_t since_ms, uint64_t *id,
                      struct rpc_wave *out)
{
    struct slice stored = {0};
    if (!failed(report->status)) {
        report->status = store_case_wave_next(report->store, arena, since_ms, id, &stored);
    }
    if (failed(report->status) || *id == 0) {
        return false;
    }
    if (failed(codec_decode(&rpc_wave_codec, CODEC_TAGS, stored, arena, out))) {
        *out = (struct rpc_wave){0};
    }
    wave_set_sort(&out->left);
    return true;
}

static struct coded say_left(struct report *report, uint64_t id, bool is_stored)
{
    const struct slice name = view_text(&report->arena, "%llu", (unsigned long long)id);
    return coded_make(&report->arena,
                      is_stored ? CODED_LEFT_IN_CASE(name) : CODED_MAYBE_LEFT_IN_CASE(name));
}

/* Of a large wave, a case keeps only the first messages. Any message of its period may be among the others. */
static bool may_have(const struct rpc_wave *wave, const struct rpc_wave_message *message)
{
    const union list_of_rpc_wave_message kept = wave->messages;
    if (kept.count < wave->message_count) {
        return message->at_ms >= wave->first_ms && message->at_ms <= wave->last_ms;
    }
    return kept.count > 0 &&
           bsearch(message, kept.items, kept.count, sizeof *message, wave_message_compare) != NULL;
}

static void mark_member(struct report *report, uint64_t id, const struct rpc_wave *wave,
                        struct wave_member *member)
{
    if (member->holds.count == 0 || member->left.code.size > 0) {
        return;
    }
    const bool is_stored = wave_set_has(wave->left, member->key);
    if (is_stored || (!wave->has_left && may_have(wave, &member->message))) {
        member->left = say_left(report, id, is_stored);
    }
}

static struct case_mark case_mark_of_member(const struct wave_member *member)
{
    return (struct case_mark){.serial = member->message.serial,
                              .mid = member->message.mid,
                              .original_mid = member->original_mid,
                              .sender = member->message.sender,
                              .start_ms = member->message.at_ms};
}

static void mark_phishing(struct report *report, struct wave_member *members, size_t count)
{
    struct case_mark *marks = arena_alloc(&report->arena, count, sizeof *marks);
    for (size_t i = 0; i < count; i++) {
        if (members[i].holds.count > 0) {
            marks[i] = case_mark_of_member(&members[i]);
        }
    }
    if (!failed(report->status)) {
        report->status = case_marks_find(report->store, &report->arena, marks, count);
    }
    for (size_t i = 0; i < count; i++) {
        members[i].danger.casebook = marks[i].casebook;
    }
}

void wave_case_mark(struct report *report, struct wave_reading *reading)
{
    const struct wave_member *end =
        reading->members + reading->member_count + reading->nearby_count;
    struct arena arena = {0};
    struct rpc_wave wave;
    uint64_t id = 0;
    for (struct wave_member *one = reading->members; one < end; one++) {
        if (one->holds.count > 0) {
            one->key = make_key(report,
                                view_text(&arena, "%llu %.*s", (unsigned long long)one->message.mid,
                                          SLICE_ARG(one->message.serial)));
        }
    }
    while (read_next(report, &arena, earliest_change(reading->wave.first_ms), &id, &wave)) {
        for (struct wave_member *one = reading->members; one < end; one++) {
            mark_member(report, id, &wave, one);
        }
        arena_release(&arena);
    }
    arena_release(&arena);
    mark_phishing(report, reading->members, reading->member_count + reading->nearby_count);
}

void wave_case_mark_blocks(struct report *report, uint64_t id, union list_of_rpc_wave_block blocks)
{
    struct rpc_wave wave = {0};
    uint64_t found = id > 0 ? id - 1 : 0;
    const bool has_case =
        id > 0 && read_next(report, &report->arena, 0, &found, &wave) && found == id;
    for (size_t i = 0; i < blocks.count; i++) {
        struct rpc_wave_block *block = blocks.items + i;
        block->key = make_key(report, block->value);
        const bool is_stored = wave_set_has(wave.left, block->key);
        if (has_case && block->suggested && (is_stored || !wave.has_left)) {
            block->suggested = false;
            block->reason = say_left(report, id, is_stored);
        }
    }
}

/* ---- What a containment is about ---- */

void wave_case_mark_own(struct report *report, const struct rpc_wave *kept,
                        struct wave_reading *reading)
{
    const size_t count = reading->member_count + reading->nearby_count;
    struct case_mark *marks = arena_alloc(&report->arena, count, sizeof *marks);
    for (size_t i = 0; i < count; i++) {
        marks[i] = case_mark_of_member(&reading->members[i]);
    }
    if (!failed(report->status)) {
        report->status = case_marks_find(report->store, &report->arena, marks, count);
    }
    for (size_t i = 0; i < count; i++) {
        /* A later case may have released the message. */
        reading->members[i].is_of_case =
            marks[i].casebook.size > 0 && case_marks_has(kept, &marks[i]);
    }
}

union codec_texts wave_case_list_chosen(struct arena *arena, const struct wave_reading *reading,
                                        const struct rpc_wave_query *query)
{
    const size_t count = reading->member_count + reading->nearby_count;
    struct slice *keys = arena_alloc(arena, count, sizeof *keys);
    union codec_texts set = {.items = keys};
    for (size_t i = 0; i < count && set.count < WAVE_MARKS_MAX; i++) {
        const struct wave_member *one = &reading->members[i];
        const bool is_left =
            one->holds.count > 0 && slices_have(query->left.items, query->left.count, one->key);
        if (!is_left && slices_have(query->groups.items, query->groups.count, one->group)) {
            keys[set.count++] =
                case_marks_key(arena, one->message.serial, one->message.mid, one->message.sender);
        }
    }
    wave_set_sort(&set);
    return set;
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

_Static_assert(offsetof(struct rpc_wave_person, person) + offsetof(struct rpc_wave_list, list) +
                       offsetof(struct rpc_triage_guess, code) ==
                   0,
               "each begins with its name");

static union codec_texts name_people(struct arena *arena, union list_of_rpc_wave_person rows)
{
    struct slice *names = arena_alloc(arena, rows.count, sizeof *names);
    union codec_texts set = {.items = names, .count = rows.count};
    for (size_t i = 0; i < rows.count; i++) {
        names[i] = rows.items[i].person;
    }
    wave_set_sort(&set);
    return set;
}

static void omit_people(struct arena *arena, struct rpc_wave_list *list, union codec_texts names)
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
    list->rows = (union list_of_rpc_wave_person){.items = rows, .count = count};
    list->people =
        number_max(list->people, named_count) - named_count + name_people(arena, list->rows).count;
}

/* The later rows come first, since they have the later counts. */
static void merge_people(struct arena *arena, struct rpc_wave_list *kept,
                         const struct rpc_wave_list *later)
{
    union list_of_rpc_wave_person rows = later->rows;
    const size_t lacking_count =
        unite(arena, &rows.any, kept->rows.any,
              (struct list_kind){sizeof(struct rpc_wave_person), WAVE_PEOPLE_MAX, slices_order});
    kept->rows = rows;
    kept->cut |= later->cut || rows.count < later->rows.count + lacking_count;
    kept->people =
        number_max(number_max(kept->people, later->people), name_people(arena, rows).count);
}

/* The later lists, without "not delivered" for those whom the case has as held: it has deleted their copies. */
static union list_of_rpc_wave_list omit_deleted(struct arena *arena,
                                                union list_of_rpc_wave_list kept,
                                                union list_of_rpc_wave_list later)
{
    struct rpc_wave_list *lists = arena_alloc(arena, later.count, sizeof *lists);
    union codec_texts held = {0};
    size_t count = 0;
    for (size_t i = 0; i < kept.count; i++) {
        const struct rpc_wave_list *list = kept.items + i;
        if (slice_is(list->list, PEOPLE_LIST_HELD)) {
            held = name_people(arena, list->rows);
        }
    }
    for (size_t i = 0; i < later.count; i++) {
        lists[count] = later.items[i];
        if (slice_is(lists[count].list, PEOPLE_LIST_STOPPED)) {
            omit_people(arena, &lists[count], held);
        }
        count += lists[count].people > 0;
    }
    return (union list_of_rpc_wave_list){.items = lists, .count = count};
}

static void merge_list(struct arena *arena, struct rpc_wave_list *list,
                       union list_of_rpc_wave_list later)
{
    for (size_t i = 0; i < later.count; i++) {
        const struct rpc_wave_list *other = later.items + i;
        if (slice_equal(list->list, other->list)) {
            merge_people(arena, list, other);
        }
    }
}

static void merge_lists(struct arena *arena, union list_of_rpc_wave_list *kept,
                        union list_of_rpc_wave_list later)
{
    for (size_t i = 0; i < kept->count; i++) {
        merge_list(arena, kept->items + i, later);
    }
    (void)unite(arena, &kept->any, later.any,
                (struct list_kind){sizeof(struct rpc_wave_list), WAVE_LISTS_MAX, slices_order});
}

/* Where a wave keeps only some of its messages, the counts are the least that is certain. */
static void merge_messages(struct arena *arena, struct rpc_wave *kept, const struct rpc_wave *later)
{
    const size_t old_count = kept->messages.count;
    const size_t lacking_count = unite(arena, &kept->messages.any, later->messages.any,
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

/* A later decision about a message replaces an earlier one. */
static void merge_marks(struct arena *arena, union codec_texts *kept, union codec_texts added,
                        union codec_texts withdrawn)
{
    struct slice *keys = kept->items;
    size_t count = 0;
    for (size_t i = 0; i < kept->count; i++) {
        if (!wave_set_has(withdrawn, keys[i])) {
            keys[count++] = keys[i];
        }
    }
    kept->count = count;
    (void)unite(arena, &kept->any, added.any,
                (struct list_kind){sizeof(struct slice), WAVE_MARKS_MAX, slices_order});
    wave_set_sort(kept);
}

/* If it was stored below WAVE_WATCH_LEVEL, `later` has no sequence, and nothing is added. */
static void merge_watch(struct arena *arena, struct rpc_wave *kept, const struct rpc_wave *later)
{
    struct slice search = later->search;
    if (later->sequence != 0 && !slice_equal(kept->search, search)) {
        (void)unite(arena, &kept->more_searches.any, (struct codec_list){&search, 1},
                    (struct list_kind){sizeof search, WAVE_SEARCHES_MAX, slices_order});
    }
    (void)unite(arena, &kept->sites.any, later->sites.any,
                (struct list_kind){sizeof search, RPC_AFFECTED_LINKS_MAX, slices_order});
}

void wave_case_merge(struct arena *arena, struct rpc_wave *kept, const struct rpc_wave *later)
{
    merge_messages(arena, kept, later);
    merge_marks(arena, &kept->harmful, later->harmful, later->harmless);
    merge_marks(arena, &kept->harmless, later->harmless, later->harmful);
    merge_lists(arena, &kept->lists, omit_deleted(arena, kept->lists, later->lists));
    (void)unite(arena, &kept->malware.any, later->malware.any,
                (struct list_kind){sizeof(struct slice), TRIAGE_MALWARE_MAX, slices_order});
    (void)unite(
        arena, &kept->guesses.any, later->guesses.any,
        (struct list_kind){sizeof(struct rpc_triage_guess), TRIAGE_GUESSES_MAX, slices_order});
    (void)unite(arena, &kept->left.any, later->left.any,
                (struct list_kind){sizeof(struct slice), WAVE_LEFT_MAX, slices_order});
    merge_watch(arena, kept, later);
    kept->has_left = kept->has_left && later->has_left && kept->left.count < WAVE_LEFT_MAX;
    if (later->first_ms < kept->first_ms) {
        kept->first_ms = later->first_ms;
    }
    kept->last_ms = number_max(kept->last_ms, later->last_ms);
    kept->until_ms = later->until_ms;
    kept->has_web |= later->has_web;
    kept->complete = kept->complete && later->complete;
}
