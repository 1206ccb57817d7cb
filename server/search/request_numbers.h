/*
 * The numbers that summaries keep of each web request (store/selection.h), so that searches need not read it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REQUEST_NUMBERS_H
#define SERVER_REQUEST_NUMBERS_H

#include "protocol/link_visit.h"
#include "store/selection.h"

/* The cheapest to read comes first. */
enum request_number {
    REQUEST_NUMBER_SIZE,
    /* What the proxy saw: an enum link_visit, or from LINK_VISIT_PAGE on, request_numbers_page() of the page. The bits
     * from REQUEST_VISIT_END on are those that the Bloom filter of the page's parameters lacks. */
    REQUEST_NUMBER_VISIT,
};

#define REQUEST_VISIT_END (1U << 16U)

/* A hash of the host and the path, at least LINK_VISIT_PAGE and below REQUEST_VISIT_END. */
uint64_t request_numbers_page(const struct link_parts *page);

/* What REQUEST_NUMBER_VISIT says of all requests that open a link. Zero stands for a whole site. */
struct page_print {
    uint64_t page;
    uint64_t parameters;
};

struct page_print request_numbers_print(const struct link_parts *link);

/* False if a request with this number does not open the link. So /form?id=7 is told from /form?id=8. */
static inline bool request_numbers_may_open(struct page_print link, uint64_t visit)
{
    return link.page == 0
               ? visit >= LINK_VISIT_PAGE
               : visit % REQUEST_VISIT_END == link.page && (visit & link.parameters) == 0;
}

/* For `measure` of a selection. */
void request_numbers_measure(const struct record_view *record, size_t count, uint64_t *out);

#endif
