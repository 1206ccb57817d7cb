/*
 * Walking until a message fits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_sample.h"

#include "affected_links.h"

struct sampling {
    struct arena *arena;
    struct message_finder finder;
    struct message_test test;
    struct message_sample sample;
};

static struct status visit(void *context, const struct message_story *story)
{
    struct sampling *sampling = context;
    struct message_sample *sample = &sampling->sample;
    if (sampling->test.fits == NULL || sampling->test.fits(&story->whole, sampling->test.value)) {
        sample->is_found = true;
        sample->start_ms = story->whole.start_ms;
        sample->subject = arena_copy(sampling->arena, story->whole.subject);
    }
    sample->count++;
    sampling->finder.is_full = sample->is_found || sample->count >= MESSAGE_SAMPLE_COUNT_MAX;
    return OK;
}

struct message_sample message_sample_take(struct report *report, struct search_plan plan,
                                          struct message_test test)
{
    struct sampling sampling = {
        .arena = &report->arena, .finder = {.context = &sampling, .visit = visit}, .test = test};
    (void)affected_walk(report, &plan, &sampling.finder);
    return sampling.sample;
}
