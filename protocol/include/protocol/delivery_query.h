/*
 * The text of delivery.search, as the text of a search that the role helpdesk may ask for.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_DELIVERY_QUERY_H
#define PROTOCOL_DELIVERY_QUERY_H

#include "base/slice.h"
#include "base/status.h"

/*
 * Writes into the empty `out` a text for search_terms_parse() that has only quoted values of the keys from, to and
 * message_id, whatever was typed. STATUS_INVALID for a text without values or with more than RPC_DELIVERY_WORDS_MAX,
 * and for one with another key, a wildcard or an exclusion. The caller releases `out` in either case.
 */
struct status delivery_query_print(struct slice typed, struct buffer *out);

#endif
