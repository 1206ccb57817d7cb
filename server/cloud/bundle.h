/*
 * A bundle: a run of outbox records on its way to the cloud, and what became of each of them.
 *
 * All of it goes out as one request. When the cloud refuses a request whole (400, 413), the bundle
 * is halved until the entities it cannot stand are alone: those are rejected, the others delivered,
 * and one poisoned record cannot stop the export. Should entity after entity be refused, wherever in
 * the bundle it stands, and none taken, then it is not the records: the bundle says so
 * (BUNDLE_SYSTEMATIC) and rejects none.
 *
 *     struct bundle bundle = {0};
 *     bundle_fill()  ->  while (!bundle_settled()) { bundle_request(); send it;
 *                            bundle_on_taken() or bundle_on_refused() }
 *                    ->  bundle_rejects()  ->  bundle_release()
 *
 * Answers are matched by external id, never by position.
 *
 * Only what the cloud says of the record itself ends it: that it is not valid. An answer that names no
 * record, which the cloud gives while its search engine refuses to write, and an error that may pass are
 * asked again, without a limit. A record that is left out is at fault only if the same answer names
 * another: so a request for left-over records carries a witness, one that was delivered already.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_BUNDLE_H
#define SERVER_BUNDLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"
#include "https/reason.h"
#include "protocol/sighting.h"
#include "store/store.h"

#define BUNDLE_ENTITIES_MAX 2000          /* The cloud's limit. */
#define BUNDLE_SIZE_MAX ((size_t)4 << 20) /* Bytes of one request; one entity may be larger. */
#define BUNDLE_RANGES_MAX 256             /* 16 descents of at most 12 halvings, and one more. */
#define BUNDLE_REJECTS_ALONE_MAX 16       /* Refused, with none taken: not the records' fault. */
#define BUNDLE_REQUESTS_MAX 400 /* At a stretch: a twentieth of the organisation's quota. */
#define BUNDLE_LEFT_OUT_MAX 8   /* Answers that name others but not this record: it is rejected. */

struct bundle_entity {
    uint64_t sequence;
    size_t offset; /* Of its JSON text in the bundle's; with `size`. */
    size_t size;
    char digest[SIGHTING_DIGEST_DIGITS]; /* The part of the external id that is its own. */
    bool settled;                        /* Delivered or rejected. */
    bool rejected;
    bool passed_over;  /* Not selected: settled from the start, and never sent. */
    bool is_discarded; /* Its message was discarded: rejected from the start, and never sent. */
    bool put_off;      /* By an error that may pass, in the last answer. */
    unsigned left_out; /* Answers that named others and not this one, or only an unknown error. */
    struct status *reason; /* Of the rejection. */
};

/* Entities `first` to `end` - 1, as far as they are not settled. */
struct bundle_range {
    size_t first;
    size_t end;
    bool asked; /* A request was taken and did not settle all of them: the next has a witness. */
};

/* Zero-initialised is empty. */
struct bundle {
    /* These two are set before it is filled. */
    struct sighting_options options;
    bool only_threats;

    uint64_t from; /* The records above this, */
    uint64_t to;   /* up to this one. */
    struct bundle_entity *entities;
    size_t entity_count;
    size_t *by_digest; /* Indexes of entities, in order of their digests. */
    size_t settled_count;
    size_t delivered_count;
    size_t passed_over_count;
    size_t refused_count; /* Rejected by the cloud, not by ourselves. */
    unsigned requests;    /* Since the bundle began, or BUNDLE_EXHAUSTED. */
    struct buffer text;   /* Entities, one after the other. */
    struct bundle_range ranges[BUNDLE_RANGES_MAX];
    size_t range_count; /* The last one goes out next. */
    /* The first error of a record in the answer that bundle_on_taken() has read last; may be OK. */
    struct status first_error;
};

/*
 * Take records from the front of the list (struct record_view), in order, until a limit; at least
 * one. `from` is the sequence before the first. A record that has no form in the cloud is rejected
 * at once. The bundle must be empty. STATUS_NO_MEMORY leaves it so.
 */
MUST_USE struct status bundle_fill(struct bundle *bundle, struct slice cluster_id, uint64_t from,
                                   const struct codec_list *records);

bool bundle_settled(const struct bundle *bundle);

/* Write the next request's body into `out`, which is cleared first. The bundle is not settled. */
MUST_USE struct status bundle_request(struct bundle *bundle, struct buffer *out);

enum bundle_progress {
    BUNDLE_GOES_ON,    /* Settled, or the next request can go out at once. */
    BUNDLE_UNANSWERED, /* Taken, but not all entities were settled: ask again later. */
    BUNDLE_UNNAMED,    /* Taken, but none was named: ask again later, best among newer records. */
    BUNDLE_UNREADABLE, /* The answer is not what the contract says: ask again later. */
    BUNDLE_EXHAUSTED,  /* It took BUNDLE_REQUESTS_MAX requests so far: go on much later. */
    BUNDLE_SYSTEMATIC, /* Everything is refused: nothing is rejected. Begin again much later. */
};

/* The request was answered with 200 and this body. */
enum bundle_progress bundle_on_taken(struct bundle *bundle, struct slice body);

/* The request was refused whole, for this reason. */
enum bundle_progress bundle_on_refused(struct bundle *bundle, struct status reason);

/* The rejected ones, ascending; the list is from `arena`. */
void bundle_rejects(const struct bundle *bundle, struct arena *arena,
                    union list_of_export_reject *out);

void bundle_release(struct bundle *bundle);

#endif
