/*
 * Reading the numbers from a request's body.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "request_numbers.h"

#include "base/crc32c.h"
#include "protocol/link_parameter.h"

/* The size of the Bloom filter, and the bits that one parameter sets in it. */
#define FILTER_BITS 32U
#define PARAMETER_BITS 4U

_Static_assert(REQUEST_NUMBER_VISIT < SELECTION_NUMBER_COUNT, "each number is saved");

uint64_t request_numbers_page(const struct link_parts *page)
{
    const uint32_t hash = crc32c(crc32c(0, page->host), page->path);
    return LINK_VISIT_PAGE + hash % (REQUEST_VISIT_END - LINK_VISIT_PAGE);
}

/* Each parameter has as many bits as any other: one with fewer would fit many. */
static uint64_t bits_of(struct slice parameter)
{
    uint64_t bits = 0;
    uint32_t hash = crc32c(0, parameter);
    for (unsigned i = 0; i < PARAMETER_BITS; i++, hash /= FILTER_BITS) {
        uint32_t place = hash % FILTER_BITS;
        while ((bits >> place & 1U) != 0) {
            place = (place + 1) % FILTER_BITS;
        }
        bits |= UINT64_C(1) << place;
    }
    return bits;
}

static uint64_t filter_of(struct slice query)
{
    uint64_t filter = 0;
    while (query.size > 0) {
        const struct slice parameter = link_take_parameter(&query);
        filter |= parameter.size > 0 ? bits_of(parameter) : 0;
    }
    return filter;
}

struct page_print request_numbers_print(const struct link_parts *link)
{
    return (struct page_print){link->is_site ? 0 : request_numbers_page(link),
                               filter_of(link->query) * REQUEST_VISIT_END};
}

static uint64_t visit_of(const struct message_record *record, struct arena *arena)
{
    const struct link_request request = link_request_of(record, arena);
    if (request.seen != LINK_VISIT_PAGE) {
        return request.seen;
    }
    const uint64_t lacking = filter_of(request.page.query) ^ UINT32_MAX;
    return request_numbers_page(&request.page) + lacking * REQUEST_VISIT_END;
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
