/*
 * Reading the numbers from a request's body.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "request_numbers.h"

#include "base/crc32c.h"

_Static_assert(REQUEST_NUMBER_VISIT < SELECTION_NUMBER_COUNT, "each number is saved");

uint64_t request_numbers_page(const struct link_parts *page)
{
    const uint32_t hash = crc32c(crc32c(0, page->host), page->path);
    return LINK_VISIT_PAGE + hash % (REQUEST_VISIT_END - LINK_VISIT_PAGE);
}

static uint64_t visit_of(const struct message_record *record, struct arena *arena)
{
    const struct link_request request = link_request_of(record, arena);
    return request.seen == LINK_VISIT_PAGE ? request_numbers_page(&request.page) : request.seen;
}

void request_numbers_measure(const struct record_view *record, size_t count, uint64_t *out)
{
    if (record->kind != RECORD_WEB) {
        return;
    }
    struct arena arena = {0};
    struct message_record body;
    if (!failed(codec_decode(&message_record_codec, CODEC_SHORT, record->body, &arena, &body))) {
        out[REQUEST_NUMBER_SIZE] = body.size;
        if (count > REQUEST_NUMBER_VISIT) {
            out[REQUEST_NUMBER_VISIT] = visit_of(&body, &arena);
        }
    }
    arena_release(&arena);
}
