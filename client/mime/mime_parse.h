/*
 * GMime's parser, with limits that apply while it runs. For one thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_PARSE_H
#define MIME_PARSE_H

#include <gmime/gmime.h>

#include "base/slice.h"

#define MIME_PARTS_MAX 1000
#define MIME_HEADERS_MAX 20000

/* Once, before any other use of GMime. */
void mime_parse_init(void);

/* NULL if the bytes are no mail. At a limit the rest is not parsed, and `*is_cut` is set. */
GMimeMessage *mime_parse(struct slice bytes, bool *is_cut);

#endif
