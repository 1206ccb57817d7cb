/*
 * The numbers that summaries keep of each web request (store/selection.h), so that reports need not read it.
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
    /* What the proxy saw: an enum link_visit, or from LINK_VISIT_PAGE on, request_numbers_page() of the page. */
    REQUEST_NUMBER_VISIT,
};

#define REQUEST_VISIT_END (1U << 16U)

/* A hash of the host and the path, at least LINK_VISIT_PAGE and below REQUEST_VISIT_END. */
uint64_t request_numbers_page(const struct link_parts *page);

/* For `measure` of a selection. */
void request_numbers_measure(const struct record_view *record, size_t count, uint64_t *out);

#endif
