/*
 * Whether an own account sends far beyond its habit. From any thread, of what was flushed last.
 *
 * An account is the name that logged in by SMTP AUTH, or else the envelope sender of outgoing mail. Its habit
 * is its busiest ten minutes in the five weeks before, so a monthly newsletter is within its own. The last
 * twelve hours are left out, or a burst would become its own habit. Nothing is stored: the habit is read from
 * the records, and only for an account that has sent ACCOUNT_BURST_MIN messages in ten minutes. The archive is
 * asked only if the cluster's records do not explain the burst.
 *
 * Four messages to 600 people are no such burst. So an account's recipients are counted in the same way, against a
 * habit of recipients. The two habits are separate: one invitation to 600 people does not excuse a later burst of
 * 100 messages.
 *
 * An account without any earlier mail has no habit, and may be a newsletter's first issue. It is judged only if it
 * logs in from outside, or the archive cannot tell.
 *
 * An alert counts everything that the account sends for a day. An attack that goes on at the same rate after that day
 * is not detected, because its first hours are then part of the habit. If the archive fails, or mail of the five weeks
 * was deleted, the alert says that it had little earlier mail to compare with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ACCOUNT_HABIT_H
#define SERVER_ACCOUNT_HABIT_H

#include "archive/archive_reach.h"
#include "protocol/search_terms.h"
#include "store/store.h"

/* More than a person writes in ten minutes. */
#define ACCOUNT_BURST_MIN 20U
/* The same for recipients. */
#define ACCOUNT_RECIPIENTS_MIN 200U
/* A burst is unusual if it is more than so many times the habit. */
#define ACCOUNT_HABIT_FACTOR 3U

/* Messages of one account. */
struct account_activity {
    struct search_choice account;
    struct slice subject;
    /* When the first and the last began. */
    uint64_t first_ms;
    uint64_t last_ms;
    uint64_t count;
    bool logs_in_from_outside;
    /* Mail of the five weeks was deleted, or is missing from the archive. Set by account_judge(). */
    bool lacks_history;
};

/* What was read of an account that is in a burst, so that the next look reads only its new records. */
struct account_window {
    enum record_key_kind kind;
    struct buffer name;
    /* It has the records of this period, up to this sequence. */
    struct period period;
    uint64_t through;
    struct buffer sent;
    /* The habit of messages, and that of recipients, is at least this. */
    size_t habits[2];
};

/* Further accounts take the places in turn. */
#define ACCOUNT_WINDOWS_MAX 16U

/* Begins as zero. The caller releases it whenever records were deleted, or another node may have led. */
struct account_memory {
    struct account_window windows[ACCOUNT_WINDOWS_MAX];
    size_t next;
};

void account_memory_release(struct account_memory *memory);

/* What an account is judged by: the records up to the sequence `through`. */
struct account_source {
    struct store *store;
    struct archive_reach *reach;
    uint64_t through;
    struct account_memory *memory;
};

/* False if the message is not of an own account. The text lies in `arena`. */
bool account_of(const struct message_record *message, struct arena *arena,
                struct search_choice *out);

/* Append the text of the search for its messages. */
void account_print(struct search_choice account, struct buffer *out);

void account_activity_add(struct account_activity *activity, const struct message_record *message);

/* Judge new messages. If they are part of an unusual burst,
 * the times, the count and the subject of `activity` become those of all its messages. The subject lies in `arena`. */
MUST_USE struct status account_judge(struct account_source source,
                                     struct account_activity *activity, struct arena *arena,
                                     bool *is_unusual);

#endif
