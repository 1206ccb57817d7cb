/*
 * The one filter for what leaves the cluster: what `muster export omit` withholds from the cloud.
 *
 * Sightings, relay answers, tiles, automatic lookups and cases ask here about each value and each
 * text that came from a log. Hourly reports hold only counts and serial numbers.
 *
 * With the record that a value came from, the filter is exact: it knows the recipients, the subject,
 * and whether a URL is a web request. Without one it withholds whatever could be such a value: every
 * address under `recipients`, and every URL under `web-urls`. So it does with the addresses in links
 * and texts of a record that does not list all its recipients.
 *
 * Some texts are withheld whole, because they could quote a value in any form:
 *   - Each of `subjects`, `recipients` and `internal` withholds a filter's Custom Log Entry.
 *   - `recipients` and `internal` withhold the receiving host's answer.
 *   - `subjects` withholds all file names of a record without a subject, such as a scan.
 *
 * A split or rewritten copy may not list all recipients of its content. So under `recipients` it also loses file names
 * with "=", and a sender or Message-ID that seems to embed an address. Links within links are decoded and searched.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_WITHHELD_H
#define PROTOCOL_WITHHELD_H

#include "protocol/record.h"

/* What an administrator withholds: bits. Stored, so never renumbered. */
enum sighting_omission {
    SIGHTING_OMIT_SUBJECTS = 1,
    SIGHTING_OMIT_RECIPIENTS = 2,
    SIGHTING_OMIT_INTERNAL = 4, /* Private addresses and local names, in links too. */
    SIGHTING_OMIT_WEB_URLS = 8, /* Of a web request, only the host is sent. */
};

#define SIGHTING_OMITTED_SIZE 40 /* Of the words, with the zero byte. */

/* "subjects,recipients", "nothing"; the reverse is false for any other word. */
const char *sighting_omitted_words(uint64_t omitted, char out[SIGHTING_OMITTED_SIZE]);
bool sighting_omitted_parse(struct slice words, uint64_t *out);

struct withheld {
    uint64_t omitted;                    /* Bits of enum sighting_omission. */
    const struct message_record *record; /* That the values come from. NULL: not known. */
};

/* The omissions that forbid sending an observable; 0 if it may leave. `type` is a word of the cloud's
 * data model, such as "email" or "url". */
uint64_t withheld_by(const struct withheld *withheld, struct slice type, struct slice value);

/* Append a text with "..." in place of each withheld value, and without the passwords of its links. */
void withheld_append(const struct withheld *withheld, struct slice text, struct buffer *out);

/* Whether a verdict is withheld whole, because it may quote values in a form that nobody can
 * recognise. */
bool withheld_verdict(const struct withheld *withheld, struct slice verdict);

#endif
