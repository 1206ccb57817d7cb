/*
 * Searching the archive for malicious files, a page at a time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_recall.h"

#include "archive_reach.h"
#include "archiver.h"
#include "base/clock.h"
#include "catalogue/opensearch.h"
#include "merge/file_sweep.h"
#include "merge/message_inherit.h"
#include "node/daemon.h"
#include "protocol/record_outcome.h"
#include "store/command.h"

#define PAGE_COUNT 50U
#define PAGE_MS_MAX 30000U
#define RETRY_MS 2000U
#define LOSS_RETRY_MS 10000U

_Static_assert(1 + MESSAGE_RELATIONS_MAX <= FILE_PARTS_MAX,
               "a message is submitted with its copies");

static json_t *query_of(const struct archive_recall *recall)
{
    json_t *files = json_array();
    for (size_t i = 0; i < recall->question.count; i++) {
        const struct slice digest = {recall->question.digests[i], FILE_DIGEST_SIZE};
        files = archive_query_add(files, archive_query_key(RECORD_KEY_SHA256, digest));
    }
    return json_pack("{s:{s:[o,o,o],s:o}}", "bool", "filter", archive_query_any(files),
                     archive_query_period(0, recall->cut_ms - 1),
                     archive_query_term("event.dataset", slice_of("muster.mail")), "must_not",
                     archive_query_key(RECORD_KEY_VERDICT, slice_of(FILE_FINDING)));
}

static void note_loss(struct archive_recall *recall, const union list_of_archive_month *months)
{
    const struct archive_month *lines = months->items;
    for (size_t i = 0; i < months->count; i++) {
        if (!lines[i].is_web && lines[i].absent_count > 0 &&
            archive_month_start_ms(lines[i].month) < recall->cut_ms) {
            recall->has_loss = true;
        }
    }
}

static bool has_value(const struct message_record *message, struct slice value)
{
    for (size_t i = 0; i < message->observables.count; i++) {
        if (slice_equal(message->observables.items[i].value, value)) {
            return true;
        }
    }
    return false;
}

/* The first of the files that are searched for; empty if it has none. */
static struct slice file_of(const struct archive_recall *recall,
                            const struct message_record *message)
{
    for (size_t i = 0; i < recall->question.count; i++) {
        const struct slice digest = {recall->question.digests[i], FILE_DIGEST_SIZE};
        if (has_value(message, digest)) {
            return digest;
        }
    }
    return (struct slice){0};
}

/* A scanner's log names only the original's MID, so a copy may lack the digest. It gets it here. */
static struct status add_copy(struct archive_recall *recall, const struct message_record *original,
                              uint64_t mid)
{
    char id[RECORD_ID_SIZE];
    struct archive_named named = {
        .serial = original->serial,
        .id = slice_of(message_record_id(&(struct message_record){.mid = mid}, id))};
    struct archive_named *const asked[] = {&named};
    struct codec_list list = {0};
    struct status status = archive_query_complete(recall->link, asked, 1, &recall->chore.arena);
    status = failed(status) ? status
                            : message_stories_group(&named.revisions, &recall->chore.arena, &list);
    struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        struct message_record *copy = &stories[i].whole;
        /* After a reset of the appliance, both MIDs can occur again. */
        if (message_original(copy) != original->mid || copy->last_ms < original->start_ms ||
            copy->start_ms > original->last_ms || file_of(recall, copy).size > 0) {
            continue;
        }
        const size_t count = copy->observables.count;
        struct record_observable *all = arena_alloc(&recall->chore.arena, count + 1, sizeof *all);
        const struct slice digest = arena_copy(&recall->chore.arena, file_of(recall, original));
        all[0] = (struct record_observable){.type = slice_of("sha256"), .value = digest};
        for (size_t at = 0; at < count; at++) {
            all[at + 1] = copy->observables.items[at];
        }
        copy->observables = (union list_of_record_observable){.items = all, .count = count + 1};
        ((struct message_story *)recall->stories.items)[recall->stories.count++] = stories[i];
        break;
    }
    return status;
}

static struct status add_family(struct archive_recall *recall, const struct archive_hit *hit)
{
    struct message_story *story =
        (struct message_story *)recall->stories.items + recall->stories.count;
    struct status status = archive_hit_story(hit, &recall->chore.arena, story);
    if (failed(status)) {
        return status;
    }
    recall->stories.count++;
    const struct message_relation *relations = story->whole.relations.items;
    for (size_t i = 0; i < story->whole.relations.count && !failed(status); i++) {
        if (message_relation_is_to_copy(&relations[i])) {
            status = add_copy(recall, &story->whole, relations[i].mid);
        }
    }
    return status;
}

/* The page ends early if its messages have many copies. */
static struct status read_page(struct archive_recall *recall)
{
    struct codec_list found = {0};
    recall->next = (struct record_position){0};
    recall->stories = (struct codec_list){
        .items = arena_alloc(&recall->chore.arena, FILE_PARTS_MAX, sizeof(struct message_story))};
    struct status status = archive_query_find(recall->link, query_of(recall), recall->position,
                                              PAGE_COUNT, &recall->chore.arena, &found);
    const struct archive_hit *hits = found.items;
    for (size_t i = 0; i < found.count && !failed(status) && recall->next.sequence == 0; i++) {
        status = add_family(recall, &hits[i]);
        if (i + 1 == PAGE_COUNT ||
            recall->stories.count + 1 + MESSAGE_RELATIONS_MAX > FILE_PARTS_MAX) {
            recall->next = hits[i].position;
        }
    }
    return status;
}

static struct status search_page(struct chore *chore)
{
    struct archive_recall *recall = chore->owner;
    struct status status = archive_link_reach(recall->link, clock_monotonic_ms() + PAGE_MS_MAX);
    if (!failed(status)) {
        status = read_page(recall);
    }
    union list_of_archive_month months = {0};
    if (!failed(status)) {
        status = archive_ledger_count(recall->link, &recall->ledger, &chore->arena, &months);
    }
    note_loss(recall, &recall->ledger);
    note_loss(recall, &months);
    return status;
}

/* A failure is not logged: it is a problem in `muster status`. */
static struct status on_searched(struct chore *chore, struct status status)
{
    struct archive_recall *recall = chore->owner;
    struct file_verdicts *verdicts = chore->daemon->file_verdicts;
    recall->status = status;
    if (failed(status)) {
        chore->next_at_ms = clock_monotonic_ms() + RETRY_MS;
    } else if (file_verdicts_can_recall(verdicts)) {
        const struct record_position next = recall->next;
        if (recall->stories.count > 0) {
            file_verdicts_recall(verdicts, &chore->arena, &recall->stories);
        }
        recall->position = next;
        if (recall->has_loss) {
            recall->status = fail_as(STATUS_IO, CODED_OPENSEARCH_LOST_SOME());
            chore->next_at_ms = next.sequence == 0 ? clock_monotonic_ms() + LOSS_RETRY_MS : 0;
        } else if (next.sequence == 0) {
            file_verdicts_answer(verdicts, &recall->question);
        }
    }
    return OK;
}

static void release_link(struct chore *chore)
{
    struct archive_recall *recall = chore->owner;
    archive_link_destroy(recall->link);
    recall->link = NULL;
}

static struct status begin_search(struct archive_recall *recall)
{
    struct daemon *daemon = recall->chore.daemon;
    struct archive_view view;
    uint64_t from_ms[ARCHIVE_SCOPE_COUNT] = {0};
    if (!failed(store_archive(daemon->store, &recall->chore.arena, &view))) {
        recall->ledger = view.months;
        archive_complete_from(daemon->store, view.adopted_before_ms, from_ms);
    }
    recall->cut_ms = from_ms[ARCHIVE_MAIL] + ARCHIVE_START_SPREAD_MS;
    if (from_ms[ARCHIVE_MAIL] == 0) {
        recall->status = OK;
        recall->position = (struct record_position){0};
        file_verdicts_answer(daemon->file_verdicts, &recall->question);
        return OK;
    }
    /* The archiver reports a password that cannot be decrypted. */
    const struct status status = archive_link_unseal(&daemon->archiver->shared, &view.place,
                                                     &daemon->identity.keys, &recall->link);
    return failed(status) ? OK : chore_work(&recall->chore);
}

static struct status begin_page(struct chore *chore, uint64_t now_ms)
{
    struct archive_recall *recall = chore->owner;
    struct file_verdicts *verdicts = chore->daemon->file_verdicts;
    (void)now_ms;
    if (!file_verdicts_can_recall(verdicts)) {
        return OK;
    }
    if (recall->position.sequence == 0) {
        file_verdicts_ask(verdicts, &recall->question);
        recall->has_loss = false;
    }
    return recall->question.count > 0 ? begin_search(recall) : OK;
}

static void refresh(struct chore *chore, uint64_t now_ms)
{
    struct archive_recall *recall = chore->owner;
    (void)now_ms;
    if (!daemon_leads(chore->daemon)) {
        *recall = (struct archive_recall){.chore = *chore};
        chore->next_at_ms = 0;
    }
}

static const struct chore_row row = {
    .name = "recall",
    .needs_leader = true,
    .needs_resume = true,
    .refresh = refresh,
    .begin = begin_page,
    .work = search_page,
    .on_worked = on_searched,
    .release = release_link,
};

void archive_recall_init(struct archive_recall *recall, struct chore_runner *runner)
{
    *recall = (struct archive_recall){0};
    chore_init(&recall->chore, &row, recall, runner);
}
