/*
 * Recognising the files that hold a mail or its content.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_CONTAINER_H
#define MIME_CONTAINER_H

#include "base/slice.h"

/* The format of Outlook's .msg, and of old Office documents. */
bool mime_container_is_compound(struct slice bytes);

bool mime_container_is_outlook(struct slice bytes);
bool mime_container_is_zip(struct slice bytes);

/* The `format` of struct rpc_unread_part, or NULL for any other part. The content decides, and the media type or the
 * name, which may be NULL, only where a format has no mark of its own. */
const char *mime_container_format(struct slice content, const char *type, const char *name);

#endif
