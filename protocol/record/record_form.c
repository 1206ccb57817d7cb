/*
 * The kinds of records, one row each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "protocol/record.h"

/* Views are shown and never encoded, so their fields need neither tags nor limits. */
#define SHOWN(name_, member, kind_, of_)                                                           \
    {                                                                                              \
        .name = (name_), .offset = CODEC_OFFSET(struct message_record, member, kind_),             \
        .kind = (kind_), .of = (of_)                                                               \
    }

static const struct codec_field web_fields[] = {
    SHOWN("serial", serial, CODEC_TEXT, NULL),
    SHOWN("number", icid, CODEC_U64, NULL),
    SHOWN("start_ms", start_ms, CODEC_U64, NULL),
    SHOWN("direction", direction, CODEC_TEXT, NULL),
    SHOWN("client", sender_ip, CODEC_TEXT, NULL),
    SHOWN("user", request.user, CODEC_TEXT, NULL),
    SHOWN("method", request.method, CODEC_TEXT, NULL),
    SHOWN("url", request.url, CODEC_TEXT, NULL),
    SHOWN("result", request.result, CODEC_TEXT, NULL),
    SHOWN("status", request.status, CODEC_U64, NULL),
    SHOWN("content", request.content, CODEC_TEXT, NULL),
    SHOWN("user_agent", request.user_agent, CODEC_TEXT, NULL),
    SHOWN("size", size, CODEC_U64, NULL),
    SHOWN("disposition", disposition, CODEC_TEXT, NULL),
    SHOWN("action", request.action, CODEC_TEXT, NULL),
    SHOWN("policy", policy, CODEC_TEXT, NULL),
    SHOWN("identity", request.identity, CODEC_TEXT, NULL),
    SHOWN("category", request.category, CODEC_TEXT, NULL),
    SHOWN("reputation", request.reputation, CODEC_TEXT, NULL),
    SHOWN("threat", request.threat, CODEC_TEXT, NULL),
    SHOWN("files", attachments, CODEC_LIST, &message_attachment_codec),
    SHOWN("observables", observables, CODEC_LIST, &record_observable_codec),
    SHOWN("cut", cut, CODEC_BOOL, NULL),
};
static const struct codec web_view_codec = CODEC(struct message_record, "web request", web_fields);

const struct record_form record_forms[RECORD_FORM_COUNT] = {
    {RECORD_WEB, RECORD_DIRECTION_WEB, "request ", &web_view_codec},
    {RECORD_MESSAGE, RECORD_DIRECTION_FILE, "verdict ", &message_view_codec},
    {RECORD_MESSAGE, NULL, "icid ", &message_view_codec},
};

const struct record_form *record_form_of(const struct message_record *record)
{
    const struct record_form *form = record_forms;
    while (form->direction != NULL && !slice_equal(record->direction, slice_of(form->direction))) {
        form++;
    }
    return form;
}

bool record_is_file_verdict(const struct message_record *record)
{
    return record->mid == 0 && slice_equal(record->direction, slice_of(RECORD_DIRECTION_FILE));
}

bool record_is_failed_connection(const struct message_record *record)
{
    return record->mid == 0 && record->icid >= RECORD_DCID_BASE &&
           slice_equal(record->direction, slice_of("outgoing"));
}

void record_add_caption(struct message_record *record, struct arena *arena)
{
    const struct proxy_request *request = &record->request;
    char text[MESSAGE_TEXT_SIZE_MAX + RECORD_KEY_SIZE_MAX + 2];
    if (record_is_file_verdict(record) && record->verdicts.count > 0) {
        record->subject = *record->verdicts.items;
    }
    if (record_is_failed_connection(record) && record->deliveries.count > 0) {
        (void)snprintf(text, sizeof(text), "TLS to %.*s failed (DCID %llu)",
                       SLICE_ARG(record->deliveries.items[0].address),
                       (unsigned long long)record->deliveries.items[0].dcid);
        record->subject = arena_copy(arena, slice_of(text));
    }
    if (request->url.size == 0) {
        return;
    }
    (void)snprintf(text, sizeof(text), "%.*s %.*s", SLICE_ARG(request->method),
                   SLICE_ARG(request->url));
    record->subject = arena_copy(arena, slice_cut(slice_of(text), MESSAGE_SUBJECT_SIZE_MAX));
    (void)snprintf(text, sizeof(text), "%.*s/%03u", SLICE_ARG(request->result),
                   (unsigned)request->status);
    record->response = arena_copy(arena, slice_cut(slice_of(text), MESSAGE_TEXT_SIZE_MAX));
    record->from = request->user;
    record->sbrs = request->reputation;
    record->sender_group = request->identity;
}
