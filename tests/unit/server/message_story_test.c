/*
 * Reading a large mailing that has many revisions: what became of each recipient, its history, and the work.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_story.h"

#include <stdio.h>

#include "base/array.h"
#include "base/text.h"
#include "message_merge.h"
#include "protocol/roster.h"
#include "scratch.h"

enum { RECIPIENTS = 400, SLOW = 20, REVISIONS = 60, SEEDS = 12 };
#define START_MS UINT64_C(1700000000000)

static struct arena arena;
static size_t fold_count;

/* NOLINTBEGIN(*-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */
__typeof__(roster_fold) __real_roster_fold, __wrap_roster_fold;

void __wrap_roster_fold(struct message_record *record, struct slice other,
                        const union list_of_message_outcome *more, struct arena *memory)
{
    fold_count++;
    __real_roster_fold(record, other, more, memory);
}
/* NOLINTEND(*-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */

/* What has happened, and the records that a leader has stored of it. */
struct model {
    struct message_outcome now[RECIPIENTS];
    struct message_outcome replaced[REVISIONS];
    size_t replaced_count;
    struct message_record whole;
    struct record_view views[REVISIONS];
};

static size_t pick(uint64_t *seed, size_t count)
{
    *seed = *seed * UINT64_C(6364136223846793005) + 1;
    return (size_t)(*seed >> 33U) % count;
}

static void store(struct model *model, size_t index)
{
    struct buffer body = {0};
    CHECK_OK(codec_encode(&message_record_codec, CODEC_SHORT, &model->whole, &body));
    model->views[index] = (struct record_view){.sequence = 10 * (index + 1),
                                               .revision = model->whole.revision,
                                               .body = arena_copy(&arena, buffer_slice(&body))};
    buffer_release(&body);
}

static struct message_record part_at(uint64_t at_ms)
{
    return (struct message_record){.serial = slice_of("MX"),
                                   .mid = 1,
                                   .revision = at_ms,
                                   .start_ms = at_ms,
                                   .last_ms = at_ms,
                                   .disposition = slice_of("pending")};
}

/* All get it at once, except each twentieth. */
static void begin(struct model *model)
{
    *model = (struct model){.whole = part_at(START_MS)};
    model->whole.started = true;
    for (size_t i = 0; i < RECIPIENTS; i++) {
        char address[32];
        (void)snprintf(address, sizeof address, "u%zu@corp.example", i);
        model->now[i] = (struct message_outcome){
            .rid = i,
            .recipient = arena_copy(&arena, slice_of(address)),
            .disposition = slice_of(i % (RECIPIENTS / SLOW) == 0 ? "pending" : "delivered"),
            .at_ms = START_MS};
    }
    roster_fold(&model->whole, (struct slice){0},
                &(union list_of_message_outcome){{model->now, RECIPIENTS}}, &arena);
    store(model, 0);
}

static void retry(struct model *model, size_t index, uint64_t *seed)
{
    static const char *const ends[] = {"pending", "pending", "pending", "bounced", "delivered"};
    const struct message_record before = model->whole;
    struct message_record part = part_at(START_MS + index * HOUR_MS);
    struct message_outcome *outcome = &model->now[pick(seed, SLOW) * (RECIPIENTS / SLOW)];
    struct slice verdict = slice_of("Custom Log Entry: retried");
    if (slice_is(outcome->disposition, "pending")) {
        if (outcome->response.size > 0) {
            model->replaced[model->replaced_count++] = *outcome;
        }
        outcome->disposition = slice_of(ends[pick(seed, COUNT(ends))]);
        outcome->response = slice_of(slice_is(outcome->disposition, "delivered") ? "" : "full");
        outcome->at_ms = part.last_ms;
        part.outcomes = (union list_of_message_outcome){{outcome, 1}};
    }
    message_merge(&before, &part, &arena, &model->whole);
    /* Only one revision has it, as when a merged body was too large. */
    model->whole.verdicts = (union codec_texts){{&verdict, index == REVISIONS / 2}};
    store(model, index);
    model->whole.verdicts = (union codec_texts){0};
}

/* Returns how often a roster was worked out. */
static size_t check_story(struct model *model)
{
    struct codec_list stories;
    fold_count = 0;
    CHECK_OK(
        message_stories_group(&(struct codec_list){model->views, REVISIONS}, &arena, &stories));
    CHECK_U64(stories.count, 1);
    const struct message_story *story = stories.items;
    CHECK(story->whole.started && !story->whole.supplement);
    CHECK_U64(story->whole.start_ms, START_MS);
    CHECK_U64(story->whole.verdicts.count, 1);
    CHECK_U64(story->whole.outcomes.count, RECIPIENTS);
    for (size_t i = 0; i < RECIPIENTS; i++) {
        const struct message_outcome *outcome = &story->whole.outcomes.items[i];
        CHECK_SLICE(outcome->recipient, model->now[i].recipient);
        CHECK_SLICE(outcome->disposition, model->now[i].disposition);
        CHECK_SLICE(outcome->response, model->now[i].response);
    }
    size_t count = 0;
    for (size_t i = 0; i < story->history.count; i++) {
        const struct message_outcome *outcome = &story->history.items[i];
        if (slice_is(outcome->disposition, "pending")) {
            CHECK(count < model->replaced_count);
            CHECK_U64(outcome->rid, model->replaced[count].rid);
            CHECK_U64(outcome->at_ms, model->replaced[count++].at_ms);
        }
    }
    CHECK_U64(count, model->replaced_count);
    return fold_count;
}

static void test_retries(void **state)
{
    static struct model model;
    (void)state;
    for (uint64_t first = 1; first <= SEEDS; first++) {
        uint64_t seed = first;
        begin(&model);
        for (size_t i = 1; i < REVISIONS; i++) {
            retry(&model, i, &seed);
        }
        CHECK_U64(check_story(&model), 0);
        /* One revision has come after the next two. That costs only those beside it. */
        model.views[1 + pick(&seed, REVISIONS - 4)].sequence += 25;
        const size_t count = check_story(&model);
        CHECK(count > 0 && count <= 6);
        arena_release(&arena);
    }
}

static void test_which_roster_follows(void **state)
{
    const struct slice earlier = slice_of("?ad@a.test\n7q1d@\n");
    (void)state;
    CHECK(roster_follows(earlier, earlier));
    CHECK(roster_follows(slice_of("dad@a.test\n7s1d@\n"), earlier));
    CHECK(!roster_follows(slice_of("dad@a.test\n7?1d@\n"), earlier));
    CHECK(!roster_follows(slice_of("?ab@a.test\n7q1d@\n"), earlier));
    CHECK(!roster_follows(slice_of("?ad@a.test\n7q1b@\n"), earlier));
    CHECK(!roster_follows(slice_of("?ad@a.test\n8q1d@\n"), earlier));
    CHECK(!roster_follows(slice_of("?ad@a.test\n"), earlier));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_retries),
                                       cmocka_unit_test(test_which_roster_follows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
