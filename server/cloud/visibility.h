/*
 * One question to the cloud's visibility service (inspect, enrich, respond, modules), and what its
 * answer means.
 *
 * A question may be sent twice by the HTTPS client when a kept connection turns out to be dead. A request
 * that must happen once at most says so (`once`); then an answer that is lost is VISIBILITY_UNKNOWN.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_VISIBILITY_H
#define SERVER_VISIBILITY_H

#include <jansson.h>

#include "https/authorised_call.h"

#define VISIBILITY_URL_SIZE 8192 /* Bytes; the values of response actions stand in it. */

enum visibility_result {
    VISIBILITY_ANSWERED, /* 200 or 201 with JSON. Its own errors[] are the reader's. */
    VISIBILITY_REFUSED,  /* 400, 404, ...: it did not do it, and will not do the same one later. */
    VISIBILITY_CREDENTIALS, /* The API client is refused: for good, or its fresh token. */
    VISIBILITY_FORBIDDEN,   /* 403: a scope is missing; the reason names it. */
    VISIBILITY_LIMITED,     /* 429: the organisation's quota is used up. */
    VISIBILITY_FAILED,      /* It was not done, and may pass. */
    VISIBILITY_UNKNOWN,     /* Sent, and no answer that tells: it may have been done. */
};

struct visibility_answer {
    enum visibility_result result;
    const json_t *body;       /* VISIBILITY_ANSWERED only; valid during the callback. */
    unsigned code;            /* Of HTTP; 0: none came. A DELETE is answered without a body. */
    bool is_absent;           /* The service itself says that the thing does not exist. */
    unsigned calls;           /* Of the organisation's quota. */
    unsigned retry_after_s;   /* 0: not said. */
    uint64_t quota_remaining; /* UINT64_MAX: not said. */
    uint64_t quota_limit;     /* 0: not said. */
    struct status reason;     /* For an operator, unless answered. */
};

struct visibility_call;
typedef void (*visibility_done)(struct visibility_call *call,
                                const struct visibility_answer *answer);

/* Allocated by the caller, zeroed, kept until `done` or visibility_cancel(). */
struct visibility_call {
    void *context; /* The caller's own. */

    /* Private. */
    struct authorised_call authorised;
    bool once;
    bool deletes;
    struct buffer body;
    visibility_done done;
    char url[VISIBILITY_URL_SIZE];
};

struct visibility_request {
    const char *path;  /* With its query. */
    struct slice body; /* Copied. JSON, or empty. */
    unsigned timeout_ms;
    bool once;
    bool changes_nothing; /* As in struct http_call. */
    const char *method;   /* A literal; NULL: "POST". */
};

/* A failure to start is a status; `done` then never comes. */
MUST_USE struct status visibility_start(struct visibility_call *call,
                                        const struct authorised_target *target,
                                        const struct visibility_request *request,
                                        visibility_done done);

/* `done` will not come. Nothing if none is under way. */
void visibility_cancel(struct visibility_call *call);

#endif
