/*
 * The local interface of the vendor's connector program, which registers the machine that it runs on.
 *
 * KNOWN, from published code of others who use it: the five calls, that 2xx is a success (that code follows
 * redirects first), and that 409 says "so it was already".
 * INFERRED: what bodies say. So none is read; of a refusal the beginning is
 * shown as text, unless it repeats the token.
 *
 * Muster neither brings nor starts the program. It speaks plain HTTP, on this machine only.
 *
 * A call without an answer, or with 3xx, 404, 405, 408, 425, 429 or 5xx, is tried again with the same token, at least
 * once a minute. After a 409 the registration is "not confirmed", because it could be somebody else's. Any other 4xx
 * fails it.
 *
 * The program keeps the region in a *context*. muster creates one, and deletes it again if the token is refused. If a
 * context exists already, or the answer to its creation is lost, muster cannot know the region, and the registration is
 * "not confirmed", too.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CONNECTOR_H
#define SERVER_CONNECTOR_H

#include "base/secret.h"
#include "https/http_client.h"
#include "https/reason.h"

#define CONNECTOR_URL_SIZE 320
#define CONNECTOR_CODE_SIZE 32

enum connector_step {
    CONNECTOR_LOOK,     /* Does it run? */
    CONNECTOR_CREATE,   /* Make the context, */
    CONNECTOR_ACTIVATE, /* and register it with a token. */
    CONNECTOR_DELETE,   /* Deregister, */
    CONNECTOR_RESET,    /* and begin anew. */
};

enum connector_result {
    CONNECTOR_WORKING, /* Not answered yet: ask again. */
    CONNECTOR_DONE,
    CONNECTOR_ALREADY, /* So it was before: perhaps by us, and the answer was lost. */
    CONNECTOR_REFUSED, /* Asking again unchanged does not help: `code`, `reason`. */
    CONNECTOR_FAILED,  /* May pass: `reason`. */
    CONNECTOR_RESULT_COUNT,
};

/* "working", "done", "already", "refused", "failed"; anything else is read as the last. */
const char *connector_result_name(enum connector_result result);
enum connector_result connector_result_parse(struct slice name);

struct connector_answer {
    enum connector_result result;
    char code[CONNECTOR_CODE_SIZE]; /* "connector_" and token, context or earlier. */
    struct status reason;
};

struct connector_call;
typedef void (*connector_done)(struct connector_call *call, const struct connector_answer *answer);

/* Allocated by the caller, zeroed, kept until `done` or connector_cancel(). */
struct connector_call {
    void *context; /* The caller's own. */

    /* Private. */
    enum connector_step step;
    struct http_call http;
    struct secret body;
    struct secret token; /* To find it in an answer. */
    char url[CONNECTOR_URL_SIZE];
    connector_done done;
};

/* Who is registered, as the cloud will show it. */
struct connector_client {
    const char *guid;
    struct slice name;
    struct slice ip;           /* Optional. */
    const char *exchange_host; /* Of the region. */
    struct slice token;        /* _ACTIVATE needs only this, _CREATE all else. */
};

/* `client` is needed for _CREATE and _ACTIVATE, and not after the call. A failure: `done` never
 * comes. */
MUST_USE struct status connector_start(struct connector_call *call, struct http_client *http,
                                       const char *url, enum connector_step step,
                                       const struct connector_client *client, connector_done done);

/* `done` will not come. Nothing if none is under way. */
void connector_cancel(struct connector_call *call);

/* What an answer means. For this file and its test. */
void connector_answer_read(enum connector_step step, const struct http_response *response,
                           struct slice token, struct connector_answer *out);

#endif
