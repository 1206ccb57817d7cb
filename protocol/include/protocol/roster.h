/*
 * The roster: all recipients of a large mailing, and in one letter what became of each.
 *
 * A record lists at most MESSAGE_OUTCOMES_MAX outcomes, as every release expects. One that has more
 * also carries this text, so a message stays one record for retention, export and archive:
 *
 *     dann@corp.example    number 0, delivered
 *     bbob@                number 1, bounced; the domain is that of the last address
 *     250?                 number 250: no end and no address are known
 *
 * A message is expanded when read: `outcomes` then has every recipient. Before it is encoded, it
 * is folded again. Answers and times are known only of the listed outcomes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ROSTER_H
#define PROTOCOL_ROSTER_H

#include "protocol/record.h"

/* Whether an outcome of a record with a roster has a time of its own. One that only the roster tells of, even if it is
 * listed, stands at the record's last line, or at its first while it is open. That is only a bound. */
static inline bool roster_outcome_is_dated(const struct message_outcome *outcome)
{
    return outcome->response.size + outcome->host.size > 0;
}

/* Whether it is a delivery that is known to have come long after the message. */
bool roster_outcome_is_late(const struct message_record *record,
                            const struct message_outcome *outcome);

/* Whether the text is a roster within its limits. An empty one is. */
bool roster_is_valid(struct slice text);

/* Whether two rosters have the same lines, except that some recipients have got further in `later`. */
bool roster_follows(struct slice later, struct slice earlier);

/* The lines in which `later` has got further than `earlier`, as a roster. It begins with the first line in any case,
 * so it is empty only if `later` does not follow `earlier`. */
struct slice roster_changes(struct slice later, struct slice earlier, struct arena *arena);

/* If `whole` has each recipient of `changes`, `*out` gets `whole` with the furthest state of each. */
bool roster_update(struct slice whole, struct slice changes, struct arena *arena,
                   struct slice *out);

/* Give the record an outcome for each recipient, settled. It does nothing without a roster, and
 * nothing more a second time. New lists lie in `arena`. */
void roster_expand(struct message_record *record, struct arena *arena);

/*
 * Make the record's roster anew, of its old one, of its outcomes, of `other`, which is a roster, and
 * of `more`, a list of struct message_outcome or NULL. The order does not matter. Then settle the
 * record, and cut its outcomes. The highest numbers are left out of a roster that is too large.
 */
void roster_fold(struct message_record *record, struct slice other,
                 const union list_of_message_outcome *more, struct arena *arena);

#endif
