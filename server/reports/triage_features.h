/*
 * The features of a reported mail, and which of them tell (docs/triage.md).
 *
 * A feature is the text of a search. So each of its counts opens as many messages as it says, and
 * the wave is the features that are used, joined by "or".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_TRIAGE_FEATURES_H
#define SERVER_TRIAGE_FEATURES_H

#include "affected_people.h"
#include "protocol/triage.h"

/* It lies in the report's arena. */
struct triage_features {
    /* The caller sets these, and zeroes the rest. The record is zero if the logs lack the mail. */
    struct report *report;
    const struct rpc_reported_mail *mail;
    const struct message_record *record;
    /* The wave's period begins here. */
    uint64_t since_ms;
    /* What was seen in this time makes a link or a file familiar. */
    struct period link_memory;

    struct rpc_triage_feature items[TRIAGE_FEATURES_MAX];
    size_t count;
    /* Some had no space. */
    bool is_cut;
    /* Some could not be judged, or the search of the wave lacks some. */
    bool is_limited;

    /* Private: the terms of each one's `query`. */
    struct search_terms terms[TRIAGE_FEATURES_MAX];
};

/* List, judge and count them. A failure becomes the report's. */
void triage_features_find(struct triage_features *features);

/* Apply the analyst's choice. STATUS_INVALID names a feature that the mail does not have. */
MUST_USE struct status triage_features_switch(struct triage_features *features,
                                              const struct rpc_triage_query *asked);

/* The search of the wave, which always finds the record. */
struct rpc_search triage_features_search(struct triage_features *features);

/* Put the mail's links and hosts into `wave`, as they were judged or switched. */
void triage_features_links(const struct triage_features *features, struct affected_wave *wave);

/* The kinds of the used features that a message has, each once: texts. False when memory runs out. */
bool triage_features_of(const struct triage_features *features,
                        const struct message_record *message, struct codec_list *out);

/* Whether a feature of this kind is used. */
bool triage_features_use(const struct triage_features *features, const char *kind);

#endif
