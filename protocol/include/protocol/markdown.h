/*
 * Strangers' text in Markdown. Text that could be read as markup, or be made a link, is put in a code
 * span (CommonMark, section 6.1). Backslashes would not stop renderers that link bare addresses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_MARKDOWN_H
#define PROTOCOL_MARKDOWN_H

#include "base/slice.h"

/* Append text within a line, never at its beginning. Control characters become blanks. */
void markdown_append(struct buffer *out, struct slice text);

/* The same within a cell of a table, where "|" needs a backslash even in a code span. */
void markdown_append_cell(struct buffer *out, struct slice text);

#endif
