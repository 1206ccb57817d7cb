/*
 * The HTML of a mail that Outlook has stored as RTF.
 *
 * Outlook wraps the HTML in RTF (MS-OXRTFEX), and compresses that (MS-OXRTFCP). The tags stand in groups that begin
 * with \*\htmltag, and the text stands between them. What only RTF readers need is marked by \htmlrtf.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_RTF_H
#define MIME_RTF_H

#include "base/slice.h"

/* The HTML in UTF-8. NULL if the RTF was not made from HTML, is damaged, or is too large. The caller frees the result. */
char *mime_rtf_html(struct slice compressed);

#endif
