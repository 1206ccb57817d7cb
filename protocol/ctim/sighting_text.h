/*
 * The texts of a sighting: its state in a word, its description, and the link back to the page.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIGHTING_TEXT_H
#define SIGHTING_TEXT_H

#include "protocol/withheld.h"

/* The proxy asked for a login. It decides when the request is repeated with the answer. */
bool sighting_is_challenge(const struct message_record *record);

struct slice sighting_state(const struct message_record *record);

/* Both write into the empty `out`, about `withheld->record`. */

/* One line of Markdown, within the cloud's limit. It says what was cut, here or in the record. */
void sighting_describe(const struct withheld *withheld, struct buffer *out);

/* The search of the web page that finds the record. */
void sighting_link(const struct withheld *withheld, struct slice page_url, struct buffer *out);

#endif
