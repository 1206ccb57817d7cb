/*
 * The probe of `muster cloud check`: each call that muster relies on, made once with test data, and its answer
 * compared with what muster assumes. It knows no network and no clock: cloud_probe.c makes its calls.
 *
 *     remove what an earlier run left ─► the calls of probe_steps.c, in order ─► remove the test data
 *
 * The test data is one sighting, one casebook and one disabled module. Each carries the mark, which is the same in
 * every run of a cluster. So any later leader can find and remove what a run left, and nothing is removed that the
 * probe neither made nor found with the mark. What cannot be looked up by the mark is not made.
 *
 * A note is for the report that people send us. It holds our words and numbers, and no text of the cloud.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PROBE_H
#define SERVER_PROBE_H

#include "https/region.h"
#include "instance.h"
#include "protocol/schema/cloud_check.h"

#define PROBE_PATH_SIZE (INSTANCE_PATH_SIZE + 128)
#define PROBE_TEXT_SIZE 240
#define PROBE_MARK_SIZE 64
#define PROBE_PAUSE_MS 1000

enum probe_mode { PROBE_CHECK, PROBE_LEAVE, PROBE_CLEAN };
enum probe_outcome { PROBE_OK, PROBE_DIFFERS, PROBE_FAILED, PROBE_SKIPPED };

enum probe_kind {
    PROBE_NOTHING,
    PROBE_SIGHTING,
    PROBE_CASEBOOK,
    PROBE_MODULE,
    PROBE_KIND_COUNT,
};

/* Texts are borrowed for as long as the probe lives. */
struct probe_facts {
    enum probe_mode mode;
    uint64_t now_ms;
    struct slice cluster_id;
    struct slice scopes;   /* Of the API client. */
    struct slice relay_id; /* Of the cluster's module; empty: it is no relay. */
    const char *portal;
};

struct probe_request {
    enum host_family family;
    const char *method;
    char path[PROBE_PATH_SIZE];
    struct buffer body; /* The caller releases it. */
    bool once;
};

struct probe_answer {
    unsigned code; /* Of HTTP; 0: none came, and `reason` says why. */
    struct slice body;
    const char *reason;
    bool has_remaining; /* It had X-Ratelimit-Org-Remaining. */
    uint64_t took_ms;
};

struct probe_row {
    const char *name;
    enum probe_outcome outcome;
    char note[PROBE_TEXT_SIZE];
    char detail[PROBE_TEXT_SIZE];
    unsigned status;
    uint64_t took_ms;
};

/* One piece of test data. */
struct probe_item {
    char id[INSTANCE_ID_SIZE];      /* Empty: none is known. */
    char removed[INSTANCE_ID_SIZE]; /* The one that was deleted last. */
    bool findable;                  /* A look-up by the mark has been answered. */
    bool unsure;                    /* One may have been made whose id we lack. */
    bool left;                      /* One may be in the cloud. */
};

enum probe_phase { PROBE_BEFORE, PROBE_CALLS, PROBE_AFTER, PROBE_DONE };

struct probe {
    struct probe_facts facts;
    char mark[PROBE_MARK_SIZE];
    enum probe_phase phase;
    size_t at;        /* The step; or, while test data is removed, its kind. */
    unsigned tries;   /* That came to nothing, at `at`. */
    unsigned deleted; /* At `at`. */
    struct probe_item items[PROBE_KIND_COUNT];
    struct instance_search search;
    struct probe_row rows[RPC_PROBE_ROWS_MAX];
    size_t row_count; /* The one after them is being written. */

    /* For the open questions. */
    unsigned successes[FAMILY_COUNT];
    unsigned with_remaining[FAMILY_COUNT];
    bool has_generic_type;
    const char *tiles; /* NULL: nothing was learned. */
    uint64_t oldest_days;
};

void probe_init(struct probe *probe, const struct probe_facts *facts);

/* The next call; false when the run is done. Each is followed by one probe_on_answer(). */
bool probe_next(struct probe *probe, struct probe_request *out);

/* True: wait PROBE_PAUSE_MS before the next call. */
bool probe_on_answer(struct probe *probe, const struct probe_answer *answer);

/* Fills in `done`, `calls`, `questions` and `data_left`, which borrow from the probe. */
void probe_view(const struct probe *probe, struct arena *arena, struct rpc_probe *out);

#endif
