/*
 * What an observable means: one row for each type. Cases, watches, lists of indicators, triage and the relay all
 * read this table, so an address that raises an alert is also "seen" in a list and counted in a case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_OBSERVABLE_TABLE_H
#define PROTOCOL_OBSERVABLE_TABLE_H

#include "protocol/search_terms.h"

#define OBSERVABLE_KEYS_MAX ((size_t)3)

/* Each list of keys ends at the first 0. */
struct observable_row {
    /* As the cloud's data model names it. */
    const char *type;
    /* The key that gives a value its one form; 0 if any text is kept as it is. */
    enum record_key_kind form;
    /* A message has the observable if one of these keys finds it. None if the logs cannot tell. */
    enum record_key_kind keys[OBSERVABLE_KEYS_MAX];
    /* Keys that find a part of those messages. A search by one of them also names the observable. */
    enum record_key_kind narrower_keys[OBSERVABLE_KEYS_MAX];
    /* The relay answers only with sightings that name the observable, and these keys find them. */
    enum record_key_kind relay_keys[OBSERVABLE_KEYS_MAX];
    /* The field of the page's search that the relay links to; NULL if it gives no link. */
    const char *relay_field;
    /* No case holds this type. */
    bool is_search_only;
};

/* NULL for an unknown type. */
const struct observable_row *observable_row_find(struct slice type);

/* The type of the observable that a search names by this choice; NULL if it names none, as with "from:ann". */
const char *observable_type_of_choice(struct search_choice choice);

/* The type that a whole value has by its form: url, email, sha256, ip, ipv6 or domain. Otherwise NULL. */
const char *observable_type_of_value(struct slice value);

/* The choices of the search for an observable, in records whose keys have `key_level`. They borrow the value, which
 * may have any form. Returns 0 if no record is found by it. Their term should have `implies_reply_to`. */
size_t observable_choices(struct slice type, struct slice value, uint64_t key_level,
                          struct search_choice out[OBSERVABLE_KEYS_MAX]);

/* Append the text of a search for such choices: "from:eve@evil.example or reply_to:eve@evil.example". */
void observable_search_print(const struct search_choice *choices, size_t count, struct buffer *out);

#endif
