/*
 * A wave as the logs have it now: the mail that a search finds, with its split and rewritten copies, and
 * the people of report.affected. On a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_READING_H
#define SERVER_WAVE_READING_H

#include "protocol/wave.h"
#include "report.h"

/* Messages that are read. A larger wave is not complete. */
#define WAVE_MEMBERS_MAX 20000

struct wave_member {
    /* Its `appliance` is the serial number. */
    struct rpc_wave_message message;
    uint64_t last_ms;
    struct slice whole_subject;
    /* The address of its From header. */
    struct slice from;
    /* See record_logged_from_domain(). */
    struct slice from_domain;
    /* That line tells whether there is a Reply-To. */
    bool has_sdr_line;
    /* As in struct message_record. */
    struct slice reply_to;
    /* Texts. */
    struct codec_list links;
    /* Texts: the SHA-256 of its files. */
    struct codec_list files;
    /* Of struct record_result: those that are quarantined, with the response as it was logged. */
    struct codec_list holds;
    bool is_outgoing;
    /* The search finds it only through a carried link, as in a bulletin that warns of that link. */
    bool is_indirect;
    /* It may have more links and files than its record or a triage holds. */
    bool is_crowded;
    /* As in struct rpc_held_copy. Set by wave_author_mark(). */
    struct slice other_header;
    /* Set by wave_likeness_mark(). */
    bool is_unlike;
    /* It has the reported mail's new envelope sender, and no other author. */
    bool is_of_sender;
};

struct wave_reading {
    /* Without its search. */
    struct rpc_wave wave;
    /* The oldest first. */
    struct wave_member *members;
    size_t member_count;
};

/* All lies in the report's arena. It takes up to REPORT_MS_MAX for the messages, and as long for each list,
 * but ends at the report's `end_at_ms`. Lack of time is no failure, but an incomplete wave.
 * With `telling`, a list of struct observable, the people are those of a triage, and only its links and hosts
 * count as clicks. With NULL, they are those of the search. */
void wave_read(struct report *report, const struct search_plan *plan,
               const struct codec_list *telling, struct wave_reading *out);

/* Whether a record that the search has found matches only through a carried link (protocol/link.h).
 * The target of a wrapper counts as the record's own link. */
bool wave_match_is_indirect(const struct search_terms *terms, const struct message_record *record);

/* Whether a search by this key can find a link. */
bool wave_is_link_kind(enum record_key_kind kind);

/* Encode it for a case. Rows are left out at the end of its lists until it has at most `size_max` bytes. */
MUST_USE struct status wave_encode(struct rpc_wave *wave, size_t size_max, struct buffer *out);

#endif
