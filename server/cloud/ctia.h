/*
 * A request to the cloud's private intelligence store (CTIA), and what its answer means. muster
 * imports bundles there and keeps casebooks.
 *
 * Sending again a bundle that was taken is harmless: the cloud dedupes by external ids with our prefix and
 * answers `exists`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CTIA_H
#define SERVER_CTIA_H

#include "https/authorised_call.h"

#define CTIA_PATH_SIZE 768 /* Bytes, with the zero byte. */

enum ctia_result {
    CTIA_TAKEN,        /* 200, 201, 204: `body` says what became of it. */
    CTIA_REFUSED,      /* 400, 413, 422: this request, as a whole; the same one never succeeds. */
    CTIA_UNAUTHORIZED, /* 401, with a fresh token too. */
    CTIA_CREDENTIALS,  /* The token endpoint refuses the credentials for good. */
    CTIA_FORBIDDEN,    /* 403: a scope is missing, a casebook is foreign, or a proxy objects. */
    CTIA_MISROUTED,    /* 404: no such service at this URL; or no such casebook. */
    CTIA_LIMITED,      /* 429: the organisation's quota is used up. */
    CTIA_FAILED,       /* May pass: 5xx, not reached, no whole answer. */
};

struct ctia_answer {
    enum ctia_result result;
    struct slice body;        /* As it came; valid during the callback. */
    bool lacks_scope;         /* The answer itself says so. */
    unsigned retry_after_s;   /* 0: not said. */
    uint64_t quota_remaining; /* UINT64_MAX: not said. */
    uint64_t quota_limit;     /* 0: not said. */
    struct status reason;     /* For an operator, unless taken. */
};

struct ctia_call;
typedef void (*ctia_done)(struct ctia_call *call, const struct ctia_answer *answer);

/* Allocated by the caller, zeroed, kept until `done` or ctia_cancel(). */
struct ctia_call {
    void *context; /* The caller's own. */

    /* Private. */
    struct authorised_call authorised;
    ctia_done done;
    char url[REGION_URL_SIZE + CTIA_PATH_SIZE];
};

struct ctia_request {
    const char *method;  /* A literal. */
    const char *path;    /* With its query; copied. */
    struct slice body;   /* Borrowed until `done`. */
    unsigned timeout_ms; /* 0: as for a bundle. */
    bool once;           /* What it does must not be done twice: see struct http_call. */
};

/* A failure to start is a status; `done` then never comes. */
MUST_USE struct status ctia_ask(struct ctia_call *call, const struct authorised_target *target,
                                const struct ctia_request *request, ctia_done done);

/* Import the bundle in `body`. */
MUST_USE struct status ctia_import(struct ctia_call *call, const struct authorised_target *target,
                                   struct slice body, ctia_done done);

/* `done` will not come. Nothing if none is under way. */
void ctia_cancel(struct ctia_call *call);

/* What a response means; for this file and its test. CTIA_UNAUTHORIZED for any 401. */
void ctia_answer_read(const struct http_response *response, const char *url,
                      struct ctia_answer *out);

#endif
