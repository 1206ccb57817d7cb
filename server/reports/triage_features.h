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
#include "protocol/own_domains.h"
#include "protocol/triage.h"

/* Each takes a term of the wave's search. The mail of further ones stays in the wave. */
#define TRIAGE_OUTSIDERS_MAX 10

/* So many hosts, links and files always fit, beside six features of addresses and three weak ones. */
#define TRIAGE_CONTENT_MIN (TRIAGE_FEATURES_MAX - 9)

/* A known sender whose mail shares only links or files with the reported one. */
struct triage_outsider {
    struct slice address;
    /* A bit for each of those features, by its index. */
    uint64_t features;
};
_Static_assert(TRIAGE_FEATURES_MAX <= 64, "each feature has a bit");

/* It lies in the report's arena. */
struct triage_features {
    /* The caller sets these, and zeroes the rest. The record is zero if the logs lack the mail. */
    struct report *report;
    const struct rpc_own_domains *own;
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

    struct triage_outsider outsiders[TRIAGE_OUTSIDERS_MAX];
    size_t outsider_count;
    /* So many of them the search of the wave excludes. */
    size_t left_out_count;

    /* Private: a bit for each one that the analyst asked for, and the terms of each one's `query`. */
    uint64_t asked;
    struct search_terms terms[TRIAGE_FEATURES_MAX];
};

/* List, judge and count them. A failure becomes the report's. */
void triage_features_find(struct triage_features *features);

/* When familiar features first came; 0 for none. */
struct triage_onset {
    /* The latest of those known only since `limit_ms`, and of links and files seen only with the reported subject. */
    uint64_t any_ms;
    /* The earliest of those known only since `limit_ms`, and only with that subject. */
    uint64_t copy_ms;
};
struct triage_onset triage_features_onset(const struct triage_features *features,
                                          uint64_t limit_ms);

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

/* Whether a message has a feature that is used. */
bool triage_features_match(const struct triage_features *features,
                           const struct message_record *message);

bool triage_features_same_subject(const struct triage_features *features,
                                  const struct message_record *message);

bool triage_features_is_reported(const struct triage_features *features,
                                 const struct message_record *message);

/* Whether the mail's own record lacks a link or file that is used. */
bool triage_features_are_unlogged(const struct triage_features *features);

/* An abused account's copies may differ in subject and link, or the log may lack the link. Nothing
 * then tells them from honest mail: count the sender's messages outside the wave. */
uint64_t triage_features_count_doubtful(const struct triage_features *features);

/* Whether mail outside the wave shares an unused file with the reported one, and either is infected.
 * The file is not simply used: it may be the logo beside the malware, or its verdict may have been withdrawn. */
bool triage_features_miss_malware(const struct triage_features *features);

/* Copies may differ in sender, link and file: count the messages outside the wave that have its
 * subject, if that is new. */
uint64_t triage_features_count_same_subject(const struct triage_features *features);

/* Whether it has all links and files that are used. */
bool triage_features_have_bait(const struct triage_features *features,
                               const struct message_record *message);

/* Whether it shares more than links and files: the sender, the subject, or an address that is used. */
bool triage_features_relate(const struct triage_features *features,
                            const struct message_record *message);

/* New links and files that are not used, and that other mail or a web request has. */
size_t triage_features_count_aside(const struct triage_features *features);

/* Whether a case is to get a feature. A case takes each domain and IP address for the host of a link,
 * so it does not get that of a sender if that would add clicks. */
bool triage_features_is_observable(const struct triage_features *features,
                                   const struct rpc_triage_feature *feature);

/* Whether a feature of this kind is used. */
bool triage_features_use(const struct triage_features *features, const char *kind);

#endif
