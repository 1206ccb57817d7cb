/*
 * A wave as the logs have it now: the mail that a search finds, with its split and rewritten copies, and
 * the people of report.affected. On a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_READING_H
#define SERVER_WAVE_READING_H

#include "protocol/wave.h"
#include "reports/report.h"

/* Messages that are read. A larger wave is not complete. */
#define WAVE_MEMBERS_MAX 20000
/* Messages outside the wave that are read for each search of nearby mail. */
#define WAVE_NEARBY_MAX 500

struct wave_member {
    /* Its `appliance` is the serial number. */
    struct rpc_wave_message message;
    uint64_t last_ms;
    /* The MID that it was split or rewritten from, or 0. */
    uint64_t original_mid;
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
    /* Sets (wave_set_sort()): its links without wrappers, and the SHA-256 or else the name of each file. */
    union codec_texts targets;
    union codec_texts files;
    /* Texts: the first WAVE_EXAMPLES_MAX. */
    union codec_texts file_names;
    /* Of struct record_result: those that are quarantined, with the response as it was logged. */
    union list_of_record_result holds;
    bool is_outgoing;
    /* To at least one recipient. */
    bool is_delivered;
    /* See message_was_released_by_person() and record_findings(). */
    bool is_released;
    union codec_texts findings;
    /* The message has the class "threat", by a gateway's verdict or an analyst's. */
    bool is_threat;
    /* Set by wave_case_mark_own(). */
    bool is_of_case;
    /* wave_case_mark() adds the case, if the message is held. */
    struct danger danger;
    /* The search finds it only through a carried link, as in a bulletin that warns of that link. */
    bool is_indirect;
    /* It may have more links and files than its record or a triage holds. */
    bool is_crowded;
    /* Set by wave_author_mark() if its headers name another author: as in struct rpc_held_copy, and a text
     * that is the same for all mail of that author. */
    struct slice other_header;
    struct slice other_author;
    /* Set by wave_case_mark() if it is held: its name in a case's `left`, and the phrase of a case that left it. */
    struct slice key;
    struct coded left;
    /* Set by wave_groups_make(). A message outside the wave is nearby, unless it looks like the reported mail. */
    bool is_nearby;
    struct slice group;
    bool is_ticked;
};

struct wave_reading {
    /* Without its search. */
    struct rpc_wave wave;
    /* The oldest first. */
    struct wave_member *members;
    size_t member_count;
    /* So many messages outside the wave follow them in `members`; and there are older ones. */
    size_t nearby_count;
    bool has_more_nearby;
};

/* All lies in the report's arena. It takes up to REPORT_MS_MAX for the messages, and as long for each list,
 * but ends at the report's `end_at_ms`. Lack of time is no failure, but an incomplete wave.
 * With `telling`, a list of struct observable, the people are those of a triage, and only its links and hosts
 * count as clicks. With NULL, they are those of the search. */
void wave_read(struct report *report, const struct search_plan *plan,
               const union list_of_observable *telling, struct wave_reading *out);

struct affected_wave;

/* Enter a link or a host whose requests are clicks, or an address that gets replies. Other types are passed over. */
void wave_add_telling(struct report *report, const struct observable *observable, uint64_t since_ms,
                      struct affected_wave *told);

/* Add the mail that `searches`, which are texts, find in the period and outside the wave. */
void wave_read_nearby(struct report *report, union codec_texts searches, struct period period,
                      struct wave_reading *reading);

/* Read the released mail that has the sender's domain and the subject's words of `like`, from a month before it.
 * False if there may be more. */
bool wave_read_released(struct report *report, const struct wave_member *like,
                        struct wave_reading *out);

/* A message by itself, without what became of it. */
struct wave_member wave_member_make(struct report *report, const struct message_record *record);

/* NULL if the message is not in the wave. */
const struct wave_member *wave_member_find(const struct wave_reading *reading,
                                           const struct message_record *record);

/* The order of a wave's messages, for qsort() of struct rpc_wave_message. */
int wave_message_compare(const void *left, const void *right);

/* A set is a sorted list of texts, each once. */
void wave_set_sort(union codec_texts *texts);
bool wave_set_has(union codec_texts set, struct slice text);

/* Whether a record that the search has found matches only through a carried link (protocol/link.h).
 * The target of a wrapper counts as the record's own link. */
bool wave_match_is_indirect(const struct search_terms *terms, const struct message_record *record);

/* Encode it for a case. Rows are left out at the end of its lists until it has at most `size_max` bytes. */
MUST_USE struct status wave_encode(struct rpc_wave *wave, size_t size_max, struct buffer *out);

#endif
