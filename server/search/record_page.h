/*
 * A page of messages, as records.search and records.show answer it: read on a worker thread, and never larger
 * than an answer may be.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RECORD_PAGE_H
#define SERVER_RECORD_PAGE_H

#include "merge/message_story.h"
#include "node/call.h"
#include "protocol/delivery.h"
#include "protocol/search_terms.h"
#include "reads.h"

struct record_page;

/* Adds the messages; on a worker thread. */
typedef struct status (*record_page_read)(struct record_page *page);

/* What is read and found lies in its own arena, for its call may be answered meanwhile, by its deadline. */
struct record_page {
    struct read_job job; /* First. */
    struct rpc_records view;
    size_t limit; /* Messages. */
    bool tells_history;
    bool is_brief; /* As `brief` of rpc_search. */
    /* Of its search; may be NULL. The row of a large mailing shows the recipients that they name. */
    const struct search_terms *terms;

    /* Its own. */
    record_page_read read;
    struct slice cluster_id;
    struct buffer scratch;
    size_t size; /* Of the rows, in bytes and values of MessagePack. */
    size_t value_count;
};

/* A page at the beginning of `size` bytes for its reader; at most `limit` messages. Give its job to reads_begin(). */
void *record_page_create(struct call *call, size_t size, size_t limit, record_page_read read);

/* Add a copy of the message. If there is no room for it, the page says that there are more. */
MUST_USE struct status record_page_add(struct record_page *page, const struct message_story *story);

/* What a row says of a message, beside its record. */
struct row_facts {
    union delivery_list deliveries;
    /* As from record_findings(). */
    union codec_texts findings;
};

/* The same with the caller's facts. The row replaces the one at `index`, unless that is the page's end. */
MUST_USE struct status record_page_put(struct record_page *page, size_t index,
                                       const struct message_story *story, struct row_facts facts);

#endif
