/*
 * The OpenAPI 3.1 description of the calls, made from the table of methods and their tables of fields.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_OPENAPI_H
#define WEB_OPENAPI_H

#include <jansson.h>

#include "base/codec.h"

/* `options` has the fields that every request may hold beside its method's, and `session` those of the answer
 * at WEB_SESSION_PATH. NULL: memory ran out. */
json_t *web_openapi_make(const struct codec *options, const struct codec *session);

#endif
