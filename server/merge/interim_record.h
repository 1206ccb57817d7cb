/*
 * Interim records: a retry or a release for one recipient does not store a large mailing's roster and keys again.
 *
 * If a part changes no search key, verdict or address of the roster, its revision is an *interim record*. That is the
 * merged message, but its roster has only the lines that differ from its *base*, the last revision with a whole one.
 * It has the keys of only those recipients whom it has news of, so that `records follow` finds it. The base stays the
 * current record, for its keys are still right.
 *
 *   revision  what happened         roster                    is
 *   1000      spam to 1,000, held   qann@corp qbob@ qcy@ ...  whole
 *   2000      Cy releases it        qann@corp qbob@ scy@ ...  whole: `result:` has a new key
 *   3000      Bob releases it       qann@corp sbob@           interim, on the base 2000
 *
 * An interim record is a valid part of its message. So the export, the archive and a restore need no rule for it, and
 * merging it with its base in any order gives the whole. Readers save that work with roster_update().
 *
 * Look-ups read the newest 64 revisions, searches 100, and the archive keeps the newest 512 KiB. The base must be among
 * them. So each interim record has a weight, and once those on one base weigh STORE_INTERIM_MAX, the next is whole.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_INTERIM_RECORD_H
#define SERVER_INTERIM_RECORD_H

#include "protocol/record.h"

/* What the next part of a message can build on. Zero is nothing. */
struct interim_basis {
    /* Of the base, which is the current record; empty if there is none. */
    struct slice roster;
    /* Of the interim records on that base. */
    uint8_t weight;
    /* Only during the look-up: the highest revision so far, with its whole roster. */
    const struct message_record *previous;
    bool is_unapplied;
};

struct interim_record {
    struct message_record body;
    struct record_key_list keys;
};

/* False if the merged message must be stored whole. `*out` borrows from it and from `arena`. */
bool interim_record_make(const struct interim_basis *basis, const struct message_record *merged,
                         uint64_t level, struct arena *arena, struct interim_record *out);

/* After a whole record; with NULL, after one that is no base. */
struct interim_basis interim_basis_of(const struct message_record *whole);

/* After an interim record with a body of this size. */
struct interim_basis interim_basis_extend(struct interim_basis basis, size_t size);

#endif
