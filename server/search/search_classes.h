/*
 * Classes in a question about web requests. A request has its class only together with its direction, so
 * `class:threat` alone finds mail. Where only requests are asked for, it is read as `class:"web threat"`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_CLASSES_H
#define SERVER_SEARCH_CLASSES_H

#include "protocol/search_terms.h"

/* Give each class without a direction that of requests. The terms get new choices, which lie in
 * `arena`, so the terms that they were copied from stay as they are. */
void search_classes_make_web(struct search_terms *terms, struct arena *arena);

/* The same, if one of the terms is `class:web`. */
void search_classes_follow_direction(struct search_terms *terms, struct arena *arena);

#endif
