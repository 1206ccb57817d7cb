/*
 * Words that mean the same for mail and web requests, although the two are stored with different keys.
 *
 *     class:threat      "threat" or "web threat": a request has its class only together with its direction
 *     result:blocked    whatever was dropped, or mail that was rejected
 *     result:allowed    "delivered", as `denied` is "rejected" and `partly delivered` is "partial"
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_CLASSES_H
#define SERVER_SEARCH_CLASSES_H

#include "protocol/search_terms.h"

/* Replace these words by the keys of requests. The terms get new choices, which lie in
 * `arena`, so the terms that they were copied from stay as they are. */
void search_classes_make_web(struct search_terms *terms, struct arena *arena);

/* The same with the keys of both, or of the only one that the terms can find. */
void search_classes_follow_direction(struct search_terms *terms, struct arena *arena);

#endif
