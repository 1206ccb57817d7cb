/*
 * The text that a reader of an HTML mail sees, with each link's destination in angle brackets.
 *
 * Images, namespaces, styles and the text of comments are left out, since nobody clicks them. So is the text of a
 * link that itself looks like one: it only claims to be the destination. Frames count as links, and scripts as text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_HTML_H
#define MIME_HTML_H

#include "base/slice.h"

/* Append it. `html` is UTF-8, and so is the text. False when memory runs out. */
bool mime_html_text(const char *html, struct buffer *out, bool *has_script);

#endif
