/*
 * A review of the access log: every member is asked for its newest matching entries at once, and
 * these are merged into one page. It needs no leader.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ACCESS_REVIEW_H
#define SERVER_ACCESS_REVIEW_H

#include "access_log.h"

struct call;

/* Answer a call whose params are a struct rpc_access_query: from all members, or from this one. */
void access_review_begin(struct call *call, struct rpc_access_query query, bool asks_others);

/* Give up on members that have not answered by `now_ms`; UINT64_MAX: on all. */
void access_reviews_step(struct access_log *log, uint64_t now_ms);

/*
 * Merge the pages of `count` nodes into one of at most `limit` entries. It ends where the page of any
 * node does, and never between entries of one position, so that `next` skips none.
 */
void access_pages_merge(const struct rpc_accesses *pages, size_t count, size_t limit,
                        struct arena *arena, struct rpc_accesses *out);

#endif
