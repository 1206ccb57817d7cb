/*
 * Logs that were copied out of a web page, or exported for one: "From: &lt;ann@example.org&gt;".
 *
 * Subjects and links of a plain log have "&amp;" too, and must keep it. So escapes are taken off only where the brackets
 * that an appliance writes are escaped. A message of a mail log has them in its first lines; the following lines count as
 * escaped until one has a bare bracket.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef HTML_ESCAPES_H
#define HTML_ESCAPES_H

#include <string.h>

#include "base/slice.h"

/* Zero-initialised is the beginning of a log. */
struct html_escapes {
    bool is_escaped; /* The last envelope was. */
    struct buffer text;
};

/* False if html_escapes_undo() would do nothing. `line` is not empty. */
static inline bool html_escapes_may_apply(const struct html_escapes *escapes, struct slice line)
{
    return escapes->is_escaped || memchr(line.data, '&', line.size) != NULL;
}

/* Replace `*line` by its text without escapes, valid until the next call, if it has any. False when memory runs out. */
bool html_escapes_undo(struct html_escapes *escapes, struct slice *line);

void html_escapes_release(struct html_escapes *escapes);

#endif
