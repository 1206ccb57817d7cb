/*
 * Finding a mail's source in a text, however copying has changed its lines.
 *
 * People paste a source, or only its headers, below their own words. Copying may put a ">" before each line, add an
 * empty line after each, or drop the indentation of a folded header:
 *
 *     Is this real?                                Received: from mx.example.net
 *     > Received: from mx.example.net               by mx.example.com; 3 Jun 2025 10:00 +0000
 *     >                                     ──►    From: eve@example.net
 *     > by mx.example.com; 3 Jun 2025 10:00 +0000
 *     >
 *     > From: eve@example.net
 *
 * The source is mended so that the MIME parser can read it. The body of a file without such changes keeps every byte.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_SOURCE_H
#define MIME_SOURCE_H

#include <glib.h>

#include "base/slice.h"

/* Whether the bytes begin with the headers of a mail: From, and Date or Message-ID. */
bool mime_source_begins(struct slice bytes);

/* The first mail of an mbox (RFC 4155), or all of any other file. */
struct slice mime_source_first_of_mbox(struct slice file);

/* The source that a saved file holds, or NULL. A mail that quotes headers, as a bounce does, stays whole. The caller
 * frees the result. */
GString *mime_source_of_file(struct slice file);

/* The first source that stands in the text of a mail, or NULL. `*start` is where it begins. The caller frees the result. */
GString *mime_source_in_text(struct slice text, size_t *start);

#endif
