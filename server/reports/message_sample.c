/*
 * Walking until a message fits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_sample.h"

#include <string.h>

#include "affected_links.h"
#include "base/text.h"

#define HTTP_NOT_MODIFIED 304
#define PLAIN_SCHEME "http://"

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
    (void)(test.fits == NULL ? affected_walk_briefly : affected_walk)(report, &plan,
                                                                      &sampling.finder);
    return sampling.sample;
}

static bool has_content(const struct message_record *record, struct slice content)
{
    return slice_equal(record->request.content, content);
}

bool message_sample_may_lead_to_picture(const struct message_record *record)
{
    const struct proxy_request *request = &record->request;
    return request->status / 100 == 3 && request->content.size == 0 &&
           (request->status == HTTP_NOT_MODIFIED ||
            (slice_begins(request->url, PLAIN_SCHEME) && !slice_is(request->method, "POST")));
}

bool message_sample_leads_to_picture(struct report *report, const struct message_record *record)
{
    struct search_choice link = {RECORD_KEY_URL, record->request.url};
    struct search_choice client = {RECORD_KEY_IP, record->sender_ip};
    struct search_plan plan = search_plan_all((struct period){0}, "");
    struct buffer secure = {0};
    const bool is_repeat = record->request.status == HTTP_NOT_MODIFIED;
    if (!message_sample_may_lead_to_picture(record)) {
        return false;
    }
    if (!is_repeat) {
        buffer_print(&secure, "https://%.*s",
                     SLICE_ARG(slice_after(link.text, strlen(PLAIN_SCHEME))));
        link.text = buffer_slice(&secure);
        search_plan_add(&plan, (struct search_term){.choices = &client, .count = 1});
    }
    search_plan_add(&plan, (struct search_term){.choices = &link, .count = 1});
    const struct message_test test = {has_content, slice_of(REQUEST_CONTENT_PICTURE)};
    const bool found = search_choice_is_key(&link) &&
                       (is_repeat || search_choice_is_key(&client)) &&
                       message_sample_take(report, plan, test).is_found;
    buffer_release(&secure);
    return found;
}
