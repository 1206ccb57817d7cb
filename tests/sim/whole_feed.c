/*
 * Feeds: each takes parts of messages from the backlog, in any order, and submits the batch to the
 * leader's ingest again and again until it is acknowledged, as muster-feed does.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "store/command.h"
#include "whole.h"

#define PATIENCE_MS 5000U
#define IN_PARTS_PERCENT 30U
#define VERDICT_PERCENT 4U

/* What handle_records.c keeps in a call. */
struct submission {
    struct feed *feed;
    unsigned asked;
    struct site *site;
    struct arena arena;
    struct ingest ingest;
    struct read_barrier barrier;
    size_t proposed_count;
    struct whole_part parts[WHOLE_BATCH_MAX];
    unsigned part_count;
    /* For SABOTAGE_IN_FLIGHT. */
    struct ingest_list own_list;
};

/* ---- What ingest asks of the node ---- */

static void on_proposed(void *argument, struct status status, struct apply_outcome outcome)
{
    struct submission *submission = argument;
    if (submission->feed->world->options.sabotage == SABOTAGE_DUPLICATE) {
        outcome.value = (uint32_t)submission->proposed_count;
    }
    ingest_on_answer(&submission->ingest, status, outcome);
}

static struct status propose(void *context, struct command *command)
{
    struct submission *submission = context;
    const union list_of_record_put *records = &command->body.records_put.records;
    struct record_put *puts = records->items;
    for (size_t i = 0; i < records->count; i++) {
        char id[RECORD_ID_SIZE];
        if (!slice_to_text(puts[i].id, id, sizeof id)) {
            abort();
        }
        puts[i].kind = mail_kind(submission->feed->world->whole, strtoull(id, NULL, 10));
    }
    submission->proposed_count = records->count;
    return site_propose(submission->site, command, on_proposed, submission);
}

static void on_resumed(struct read_barrier *barrier, struct status status)
{
    struct submission *submission = barrier->context;
    if (failed(status)) {
        ingest_on_failed(&submission->ingest, status);
    } else {
        ingest_on_resumed(&submission->ingest);
    }
}

static struct status yield(void *context)
{
    struct submission *submission = context;
    submission->barrier.context = submission;
    return site_read(submission->site, &submission->barrier, on_resumed);
}

static void count_open_arrivals(struct whole *whole, const struct whole_part *parts, unsigned count,
                                bool opens)
{
    for (unsigned i = 0; i < count; i++) {
        if (part_has_arrival(parts[i])) {
            unsigned *open_count = &whole->messages[parts[i].mid - 1].open_arrival_count;
            *open_count = opens ? *open_count + 1 : *open_count - 1;
        }
    }
}

static void submission_destroy(struct submission *submission)
{
    count_open_arrivals(submission->feed->world->whole, submission->parts, submission->part_count,
                        false);
    arena_release(&submission->arena);
    free(submission);
}

static void on_done(void *context, struct status status, size_t accepted)
{
    struct submission *submission = context;
    struct feed *feed = submission->feed;
    struct whole *whole = feed->world->whole;
    bool is_stale = submission->asked != feed->asked;
    submission_destroy(submission);
    if (is_stale) {
        return;
    }
    feed->under_way = false;
    if (failed(status)) {
        world_say(feed->world, "feed %u: not taken: %s", feed->number, status.message);
        return;
    }
    for (unsigned i = 0; i < feed->count; i++) {
        if (feed->batch[i].kind != PART_FILE_VERDICT) {
            whole->messages[feed->batch[i].mid - 1].acknowledged_count++;
        }
        world_say(feed->world, "feed %u: MID %llu: part %u is taken", feed->number,
                  (unsigned long long)feed->batch[i].mid, (unsigned)feed->batch[i].kind);
    }
    world_say(feed->world, "feed %u: %zu of %u records were new", feed->number, accepted,
              feed->count);
    count_open_arrivals(whole, feed->batch, feed->count, false);
    whole->counts[WHOLE_RECORDS] += feed->count;
    feed->count = 0;
}

/* ---- The feeds ---- */

static void submit(struct feed *feed)
{
    static const struct ingest_ops ops = {.propose = propose, .yield = yield, .done = on_done};
    struct world *world = feed->world;
    struct site *site = whole_leader(world);
    feed->asked++;
    if (site == NULL) {
        return;
    }
    struct submission *submission = calloc(1, sizeof *submission);
    struct message_record *records =
        submission != NULL ? arena_alloc(&submission->arena, feed->count, sizeof *records) : NULL;
    if (records == NULL) {
        abort();
    }
    for (unsigned i = 0; i < feed->count; i++) {
        records[i] = mail_record(world->whole, feed->batch[i], &submission->arena);
        submission->parts[submission->part_count++] = feed->batch[i];
    }
    count_open_arrivals(world->whole, feed->batch, feed->count, true);
    submission->feed = feed;
    submission->asked = feed->asked;
    submission->site = site;
    bool is_alone = world->options.sabotage == SABOTAGE_IN_FLIGHT;
    /* The worker for verdicts still hears of the batch: to keep that from it is SABOTAGE_WATCH. */
    submission->own_list = site->ingests;
    submission->own_list.in_flight = NULL;
    const struct ingest_request request = {
        .store = site->node->store,
        .list = is_alone ? &submission->own_list : &site->ingests,
        .feed = slice_of("feed"),
        .records = {.items = records, .count = feed->count},
        .ops = &ops,
        .context = submission,
    };
    feed->under_way = !failed(ingest_start(&submission->ingest, &request));
    if (!feed->under_way) {
        submission_destroy(submission);
    }
}

/* A submission that nobody answers was to a node that is gone: ask another. */
static void on_patience(void *context, uint64_t asked)
{
    struct feed *feed = context;
    if (feed->under_way && feed->asked == asked) {
        feed->under_way = false;
        feed->asked++;
        world_say(feed->world, "feed %u: no answer", feed->number);
    }
}

/* Parts are drawn at random, so those of one message overtake each other and meet in flight. */
static void fill_batch(struct feed *feed, unsigned count)
{
    struct whole *whole = feed->world->whole;
    while (feed->count < count && whole->backlog_count > 0) {
        unsigned drawn = whole_draw(feed->world, 0, whole->backlog_count - 1);
        feed->batch[feed->count++] = whole->backlog[drawn];
        whole->backlog[drawn] = whole->backlog[--whole->backlog_count];
    }
}

static void fill_backlog(struct world *world, unsigned count)
{
    /* After healing, a message only shows that the cluster is alive; nobody waits for its further parts. */
    bool merges = !world->whole->healed;
    unsigned percent = merges ? IN_PARTS_PERCENT : 0;
    if (merges && whole_chance(world, VERDICT_PERCENT)) {
        mail_add_verdict(world);
    }
    bool has_space = true;
    while (has_space && world->whole->backlog_count < count) {
        has_space = mail_add(world, whole_chance(world, percent));
    }
}

static void look(struct feed *feed)
{
    struct world *world = feed->world;
    if (feed->under_way) {
        return;
    }
    if (feed->count == 0 && world->whole->healed) {
        fill_batch(feed, WHOLE_BATCH_MAX);
    } else if (feed->count == 0) {
        unsigned count = whole_draw(world, 1, WHOLE_BATCH_MAX);
        fill_backlog(world, 2 * count);
        fill_batch(feed, count);
    }
    if (feed->count > 0) {
        submit(feed);
        whole_later(world, NULL, PATIENCE_MS, on_patience, feed, feed->asked);
    }
}

static void wake(void *context, uint64_t argument)
{
    struct feed *feed = context;
    (void)argument;
    look(feed);
    unsigned pause_max_ms =
        feed->world->options.cases && !feed->world->whole->healed ? 60000 : 1500;
    whole_later(feed->world, NULL, whole_draw(feed->world, 50, pause_max_ms), wake, feed, 0);
}

void feed_start(struct world *world)
{
    for (unsigned i = 0; i < WHOLE_FEEDS; i++) {
        struct feed *feed = &world->whole->feeds[i];
        feed->world = world;
        feed->number = i;
        wake(feed, 0);
    }
}

void feed_poke(struct world *world)
{
    struct feed *feed = &world->whole->feeds[0];
    if (feed->count == 0) {
        fill_backlog(world, 1);
        fill_batch(feed, 1);
    }
    look(feed);
}

void feed_bring_again(struct world *world, uint64_t mid)
{
    struct whole *whole = world->whole;
    for (unsigned i = 0; i < WHOLE_FEEDS && whole->part_count < WHOLE_RECORDS_MAX; i++) {
        struct feed *feed = &whole->feeds[i];
        if (feed->count == 0) {
            const enum part_kind kind = whole_chance(world, 50) ? PART_END : PART_RESULT;
            feed->batch[feed->count++] = (struct whole_part){mid, kind};
            whole->messages[mid - 1].part_count++;
            whole->part_count++;
            fill_batch(feed, whole_draw(world, 1, WHOLE_BATCH_MAX));
            look(feed);
            return;
        }
    }
}

bool feed_idle(const struct world *world)
{
    for (unsigned i = 0; i < WHOLE_FEEDS; i++) {
        if (world->whole->feeds[i].count > 0) {
            return false;
        }
    }
    return world->whole->backlog_count == 0;
}
