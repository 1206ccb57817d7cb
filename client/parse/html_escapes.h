/*
 * Logs that were copied out of a web page, or exported for one: "From: &lt;ann@example.org&gt;".
 *
 * Subjects and links of a plain log have "&amp;" too, and must keep it. So escapes are taken off only where a bracket or
 * quote that the appliance itself writes is escaped. A line of CEF or of an access log decides for itself. A message of a
 * mail log has such brackets in its first lines; the following lines count as escaped until one has a bare bracket.
 *
 * Any other line with an escaped bracket or quote stays as it is. It is in doubt unless a line of the log is plain.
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
    bool is_plain;   /* A line since then had a bare bracket or ampersand. */
    uint64_t doubtful_count;
    struct buffer text;
};

/* False if html_escapes_undo() would do nothing. `line` is not empty. */
static inline bool html_escapes_may_apply(const struct html_escapes *escapes, struct slice line)
{
    return !escapes->is_plain || memchr(line.data, '&', line.size) != NULL;
}

/* Replace `*line` by its text without escapes, valid until the next call, if it has any. */
void html_escapes_undo(struct html_escapes *escapes, struct slice *line);

void html_escapes_release(struct html_escapes *escapes);

#endif
