/*
 * The web links in the text of a mail. Where one ends in a sentence is decided as for pasted texts and lists
 * (plain_text.h, finding.h). A link in angle brackets is taken as it stands, since the brackets say where it ends.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_TEXT_LINKS_H
#define PROTOCOL_TEXT_LINKS_H

#include "base/slice.h"

/* `link` has its scheme and is not defanged, but may be invalid. It is borrowed for the call. */
typedef void (*text_links_take)(void *context, struct slice link);

/* Any bytes are safe. Time is linear in the text, and memory is bounded. */
void text_links_find(struct slice text, void *context, text_links_take take);

#endif
