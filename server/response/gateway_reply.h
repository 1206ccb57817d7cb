/*
 * Reading a gateway's replies. Their shapes are those that published clients expect; they differ
 * on the envelope of a dictionary, so each is taken. Any other reply is STATUS_CORRUPT, never an empty
 * result.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_GATEWAY_REPLY_H
#define SERVER_GATEWAY_REPLY_H

#include "gateway.h"

/* The results are in `arena`. STATUS_CORRUPT, STATUS_NO_MEMORY. */
MUST_USE struct status gateway_reply_dictionary(struct slice body, const char *name,
                                                struct arena *arena, struct dictionary *out);
MUST_USE struct status gateway_reply_rows(struct slice body, size_t offset, struct arena *arena,
                                          struct quarantine_rows *out);
MUST_USE struct status gateway_reply_filters(struct slice body, struct arena *arena,
                                             struct filters *out);

/* As quarantine_read_headers(), quarantine_read_settings() and quarantine_read_filters(). */
MUST_USE struct status gateway_reply_headers(struct slice body, uint64_t mid, bool is_spam,
                                             struct arena *arena, struct held_headers *out);
struct quarantine_settings gateway_reply_settings(struct slice body, struct slice user);
struct codec_list gateway_reply_filter_names(struct slice body, struct arena *arena);

/* Is it a list of dictionaries, without one of this name? */
bool gateway_reply_lacks(struct slice body, const char *name);

/* Is it JSON with `data`, and without `error`? */
bool gateway_reply_has_data(struct slice body);

/* `data.totalCount`; UINT64_MAX if there is none. */
uint64_t gateway_reply_count(struct slice body);

/* Of the first message that tracking lists: printable ASCII, or empty. */
void gateway_reply_serial(struct slice body, char out[STORE_SERIAL_SIZE_MAX + 1]);

#endif
