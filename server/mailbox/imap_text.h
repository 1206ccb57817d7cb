/*
 * The texts of IMAP (RFC 3501): names of folders, and what muster reads in a server's responses. Any input is safe.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_IMAP_TEXT_H
#define SERVER_IMAP_TEXT_H

#include "base/arena.h"

/* The text after the first `word` in the responses, up to the end of its line; empty if there is none. */
struct slice imap_text_after(struct slice responses, const char *word);

/* The number that follows `word`; 0 if there is none. */
uint64_t imap_text_number(struct slice responses, const char *word);

/* The N of the last "* N EXISTS". */
uint64_t imap_text_exists(struct slice responses);

/* When the server received a message; 0 if the responses have no INTERNALDATE. */
uint64_t imap_text_arrival_ms(struct slice responses);

bool imap_text_has_capability(struct slice responses, const char *name);

/* The numbers of "* SEARCH", in ascending order. Returns how many `out` has got. */
size_t imap_text_uids(struct slice responses, uint64_t *out, size_t count_max);

/* Whether the server has refused a command, or the session, for a reason that passes. `*backoff_ms` is then the time
 * that it asks the client to wait, or 0. */
bool imap_text_is_busy(struct slice responses, uint64_t *backoff_ms);

/* Whether a text can stand between quotation marks as it is. */
bool imap_text_is_plain(struct slice text);

/* What the server calls a folder whose plain `name` is in UTF-8: modified UTF-7, and the prefix of the personal
 * namespace, which `responses` may give (RFC 2342). */
const char *imap_text_folder(struct arena *arena, struct slice responses, struct slice name);

#endif
