/*
 * Records as CTIM sightings, the words of the cloud's private intelligence store.
 *
 * The vocabulary (sensor, relations, observable types) is that of threatgrid/ctim; which relation
 * says what about an e-mail is our choice where a comment says INFERRED. The same record gives the
 * same bytes, whichever node writes them and whenever: nothing of the node or of the time of
 * sending is in it (one key never has two bodies, unless an administrator changes the options).
 *
 * A proxy's request for a login has the state "login required", and does not count as blocked. A threat in a scanner's
 * log is High unless it was repaired, because that log does not say what became of the message. Later removals from
 * mailboxes are counted in the description, and change neither severity nor resolution. The description is Markdown,
 * with untrusted text marked as code. A user name without a password stays in a URL.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SIGHTING_H
#define SERVER_SIGHTING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"
#include "protocol/record.h"
#include "protocol/withheld.h"

#define SIGHTING_PREFIX "muster-" /* Of every external id: what the cloud dedupes by. */
#define SIGHTING_CLUSTER_DIGITS 8 /* Of the cluster id, for people who read the id. */
#define SIGHTING_DIGEST_DIGITS 64
#define SIGHTING_ID_SIZE 112 /* "muster-0123abcd-sighting-" and 64 digits, with the zero byte. */

/* What makes a record itself; as struct record_view has it. */
struct sighting_key {
    struct slice cluster_id; /* 32 hex digits. */
    uint64_t kind;           /* enum record_kind */
    struct slice serial;
    struct slice id;
    uint64_t revision;
};

/* "muster-<cluster id, 8 digits>-sighting-<SHA-256 over all of the key>": the idempotency key. */
void sighting_external_id(const struct sighting_key *key, char out[SIGHTING_ID_SIZE]);

/* Zero, or NULL, sends everything, without a link. */
struct sighting_options {
    uint64_t omitted;      /* Bits of enum sighting_omission. */
    struct slice page_url; /* "https://host[:port]" of the web page, for `source_uri`. */
    /* An observable that the cloud asked the relay about, spelt as it was asked. It is listed too, so
     * the caller must see that the sighting names it. */
    struct slice asked_type;
    struct slice asked_value;
    /* Optional: gets each observable that the sighting names by itself. */
    void (*on_named)(void *context, const char *type, struct slice value);
    void *context;
};

/*
 * Append the sighting of a stored record, one JSON object, to `out`, without what is omitted. STATUS_INVALID if the body is
 * not a record of its kind, or the kind has no mapping (a record that can never be sent; the
 * message is the reason for its dead letter); STATUS_NO_MEMORY. Both leave `out` as it was.
 */
MUST_USE struct status sighting_write(const struct sighting_key *key,
                                      const struct sighting_options *options, struct slice body,
                                      struct buffer *out);

/* The same of a message that is decoded already: one that was merged from several revisions, say.
 * Fails with STATUS_NO_MEMORY only. */
MUST_USE struct status sighting_write_message(const struct sighting_key *key,
                                              const struct sighting_options *options,
                                              const struct message_record *record,
                                              struct buffer *out);

#endif
