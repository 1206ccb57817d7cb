/*
 * Keys derived from what a record says, for record_keys(), and what questions have in common with them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef RECORD_DERIVED_H
#define RECORD_DERIVED_H

#include "protocol/record.h"

/* Append them, at most RECORD_DERIVED_KEYS_MAX; the list has room for them. `targets` is of
 * record_link_targets(). */
void record_derived_keys(const struct message_record *record, const struct codec_list *targets,
                         uint64_t level, struct arena *arena, struct record_key_list *out);

/* The one key that stands for a text of a derived kind, into `room`; 0 if none does. */
size_t record_derived_normalise(enum record_key_kind kind, struct slice text,
                                char room[RECORD_KEY_SIZE_MAX + 1]);

/* As record_keys(), but without the derived keys if none of their kinds is asked for. */
void record_keys_for(const struct message_record *record, const struct record_key_list *asked,
                     struct arena *arena, struct record_key_list *out);

/* Whether a record has all these keys of record_question(), or would without a limit on derived keys. */
bool record_has_keys(const struct message_record *record, struct arena *arena,
                     struct record_key_list *asked);

/* See record_key.older; `text` is the question that gave the key. It may point into `out`. */
struct slice record_key_older(const struct record_key *key, struct slice text,
                              char out[RECORD_KEY_SIZE_MAX + 1]);

/* The folded name, without the dots and blanks at its end that Windows ignores. It may point into `buffer`. */
struct slice record_file_name_fold(struct slice name, char buffer[RECORD_KEY_SIZE_MAX + 1]);

/* What stands before the "@", or all of it. */
struct slice record_mailbox_of(struct slice address);

/* The address without quotes that change nothing, as in "ann"@example.org. The result may lie in `buffer`, and so may
 * the address. */
struct slice record_address_unquote(struct slice address, char buffer[MESSAGE_ADDRESS_SIZE_MAX]);

/* The kinds that may be asked for by a part of an address. */
bool record_key_is_person(enum record_key_kind kind);

/* The domain of "@example.com", which asks for all who are there; empty for any other text. */
struct slice record_domain_asked(struct slice text, char room[RECORD_KEY_SIZE_MAX + 1]);

#endif
