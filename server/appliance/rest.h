/*
 * Calls of an appliance's REST API. Everything here blocks, and is for the `run` of a visit.
 *
 * The rules of https/http_client.h hold, with two differences: no proxy is used, and an entry may pin
 * the certificate's key instead of naming its CA. Each call has a connection of its own, and is sent
 * at most once. The login is Basic, because the lifetime of tokens varies.
 *
 * To guard against a wrong address, muster compares the serial number in a tracked message of the last day, when a
 * login is first used and at each check. No other published reply has that number. If it differs, nothing more is sent
 * until a check succeeds or the login is replaced. If there is no such message, or the login's serial number is a host
 * name, the call goes ahead.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REST_H
#define SERVER_REST_H

#include "visit.h"

#define HTTP_UNAUTHORIZED 401

#define REST_ANSWER_SIZE_MAX ((size_t)1 << 20U)
/* Of a whole message, or of a dictionary that others have filled. */
#define REST_LARGE_ANSWER_SIZE_MAX ((size_t)16 << 20U)
/* With its terminating zero. */
#define REST_PIN_SIZE (STORE_NAME_SIZE_MAX + 1)

struct rest_request {
    const char *method;
    /* What follows the entry's URL: "/health". */
    struct slice path;
    /* JSON, or empty. */
    struct slice body;
    /* If it is not NULL, the answer may be a large one, and is allocated here. */
    struct arena *large;
};

struct rest_answer {
    /* "GET /config/dictionaries/...": the request without its query, and without names. */
    char route[64];
    unsigned code;
    /* In the visit's arena, or in `large`. */
    struct slice body;
};

/*
 * Sets `visit->reply` if it tried to connect. A missing right may give 401 as a wrong password does, so
 * after a 401 the login is tried once by itself.
 *   OK                   an answer arrived whole; if its code is 401, the login works
 *   STATUS_UNAUTHORIZED  the login is refused, or logins are stopped; nothing was done
 *   STATUS_UNKNOWN       sent at least in part, and no whole answer came, or too large a one
 *   any other            nothing was sent
 */
MUST_USE struct status rest_call(struct visit *visit, struct rest_request request,
                                 struct rest_answer *out);

/* As rest_call(), with a request that needs no right but to log in. */
MUST_USE struct status rest_log_in(struct visit *visit, struct rest_answer *out);

/* The status of reading an answer. STATUS_CORRUPT gains the route and the HTTP status. */
MUST_USE struct status rest_explain(const struct rest_answer *answer, struct status status);

/* Fails as rest_call() would before it sends anything. */
MUST_USE struct status rest_check_allowed(const struct visit *visit);

/* Set `visit->reply`. STATUS_UNAUTHORIZED stops the logins. */
void rest_note(struct visit *visit, struct status status);

/* The pin of the certificate that `url` shows. No request is sent. */
MUST_USE struct status rest_identify(struct visit *visit, struct slice url,
                                     char out[REST_PIN_SIZE]);

#endif
