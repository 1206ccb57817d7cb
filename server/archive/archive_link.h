/*
 * A link to the archive: HTTPS calls to the nodes of one OpenSearch cluster.
 *
 * A call blocks, so a link is for worker threads, one thread at a time. It runs server/https on a
 * loop of its own. Every request of muster may be repeated, so one that a node does not answer goes
 * to the next.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_LINK_H
#define SERVER_ARCHIVE_LINK_H

#include <jansson.h>
#include <stdatomic.h>

#include "store/archive.h"

#define ARCHIVE_URLS_MAX 8

struct write_gate;

/* What the links of one daemon share, across threads. All but the gate begins as zero. */
struct archive_shared {
    /* For the requests that change something. */
    struct write_gate *write_gate;
    /* Ends every call within a tenth of a second. */
    atomic_bool is_stopping;
    /* Of the URL that answered last. */
    atomic_size_t url_index;
    /* The mark, as this node has applied it. */
    atomic_uint_least64_t mark;
    /* A reader waits for the mark to move. */
    atomic_bool is_awaited;
    /* A reader has found that the archive lacks records of the cluster before this time; or 0. */
    atomic_uint_least64_t doubted_before_ms;
    /* Monotonic. A reader has waited in vain; until then others do not try. */
    atomic_uint_least64_t silent_until_ms;
    /* Monotonic. A reader has met a deletion; until then others expect one (archive_reach.h). */
    atomic_uint_least64_t deleting_until_ms;
};

struct archive_request {
    const char *method;
    /* Begins with a slash. */
    const char *path;
    /* JSON, or lines of JSON. */
    struct slice body;
    bool is_bulk;
};

struct archive_link;

/* STATUS_INVALID says what is wrong with the URLs, the prefix or the user. */
MUST_USE struct status archive_place_check(const struct archive_place *place);

/* Copies its arguments and sends nothing. From any thread. STATUS_NO_MEMORY. */
MUST_USE struct status archive_link_create(struct archive_shared *shared,
                                           const struct archive_place *place, struct slice password,
                                           struct archive_link **out);

/* The same with the password that the place has sealed. */
MUST_USE struct status archive_link_unseal(struct archive_shared *shared,
                                           const struct archive_place *place,
                                           const struct keyring *keys, struct archive_link **out);

/* Takes NULL. */
void archive_link_destroy(struct archive_link *link);

const char *archive_link_prefix(const struct archive_link *link);

/* All calls from now on end at this monotonic time. */
void archive_link_set_deadline(struct archive_link *link, uint64_t end_at_ms);

/* What the last answer said in Retry-After; 0: nothing. */
unsigned archive_link_retry_after_s(const struct archive_link *link);

/*
 * `*out` is the JSON object of a good answer, for json_decref(); NULL after a failure:
 *   STATUS_UNREACHABLE   no node answered
 *   STATUS_TIMEOUT       the deadline passed, or the daemon stops
 *   STATUS_UNAUTHORIZED  401, 403
 *   STATUS_NOT_FOUND     404
 *   STATUS_BUSY          413, 429: send less, and later
 *   STATUS_REFUSED       any other code
 *   STATUS_IO            the answer is no JSON object, or too large a one
 */
MUST_USE struct status archive_link_call(struct archive_link *link,
                                         const struct archive_request *request, json_t **out);

/* The same, and again for a moment after a 503: every search gets that while a new month's index starts. */
MUST_USE struct status archive_link_search(struct archive_link *link,
                                           const struct archive_request *request, json_t **out);

/* Ask for the UUID of the OpenSearch cluster. STATUS_REFUSED if the place names another. */
MUST_USE struct status archive_link_identify(struct archive_link *link,
                                             char out[STORE_ID_SIZE_MAX + 1]);

/* For one node to say who it is. Then a second one is tried. */
#define ARCHIVE_IDENTIFY_MS 2000U

/* archive_link_identify() with little patience, and then archive_link_set_deadline(). */
MUST_USE struct status archive_link_reach(struct archive_link *link, uint64_t end_at_ms);

/* Whether the JSON text has so few values that it may be parsed. */
bool archive_answer_is_bounded(struct slice body);

/* The failure that an HTTP code and OpenSearch's `error` (may be NULL) stand for, as above. */
MUST_USE struct status archive_failure(uint64_t code, const json_t *error);

#endif
