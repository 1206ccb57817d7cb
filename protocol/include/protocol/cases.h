/*
 * Messages of the admin RPC about the casebook: cases of observables that people of this cluster look into
 * (docs/guides/cases.md). The methods stand in the table of protocol.h.
 *
 * Every change may carry a `request_id` of the caller's: the same one again gives the first answer, so that
 * a lost answer can be asked for.
 *
 * After the current case is closed, `muster case show`, `report` and `reopen` still refer to it, but a change needs its
 * number. A withheld observable that is allowed later goes to the cloud with the next change or refresh.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CASES_H
#define PROTOCOL_CASES_H

#include "protocol/protocol.h"

#define RPC_CASE_ID_SIZE_MAX 20 /* Digits. */
#define RPC_CASE_OBSERVABLES_MAX 500
#define RPC_CASE_CHANGE_MAX 100 /* Observables of one call. */
#define RPC_CASE_NOTES_MAX 200
#define RPC_CASE_ACTIVITY_MAX 50
#define RPC_CASE_RELATED_MAX 20
#define CASE_SUMMARY_MAX 16 /* Lines that sum up its actions. */
#define RPC_CASE_DAYS 7
#define RPC_CASE_HOLDERS_MAX 128
#define RPC_TITLE_SIZE_MAX 3072     /* 1,024 UTF-16 units, as the cloud counts. */
#define RPC_MARKDOWN_SIZE_MAX 15000 /* 5,000 of them. */
#define RPC_OBSERVABLE_SIZE_MAX 2048
#define RPC_REQUEST_ID_SIZE_MAX 16
#define RPC_LINK_SIZE_MAX 2083 /* Bytes of an address that every browser takes. */

/* The field `casebook` in a codec's table: "case" is a word of C. */
#define CASE_OPTIONAL(type, tag_)                                                                  \
    {                                                                                              \
        .tag = (tag_), .kind = CODEC_TEXT, .optional = true,                                       \
        .offset = CODEC_OFFSET(type, casebook, CODEC_TEXT), .limit = RPC_CASE_ID_SIZE_MAX,         \
        .name = "case"                                                                             \
    }

/* ---- Questions ---- */

struct rpc_case_query {
    struct slice text;  /* In the title, or the value of an observable. */
    struct slice after; /* Id of the last case of the page before. */
    uint64_t limit;
};
extern const struct codec rpc_case_query_codec;

/* `case` on the wire; empty: the caller's current one. */
struct rpc_case_id {
    struct slice casebook;
    struct slice request_id;
};
extern const struct codec rpc_case_id_codec;

struct rpc_case_report_query {
    /* Both as in struct rpc_case_id. */
    struct slice casebook;
    struct slice request_id;
    /* "en" or "ja"; empty is English. */
    struct slice language;
};
extern const struct codec rpc_case_report_query_codec;

/* ---- Changes ---- */

struct rpc_case_new {
    struct slice title;            /* Empty: "Casebook" and the time. */
    struct codec_list observables; /* struct record_observable */
    bool current;
    struct slice request_id;
};
extern const struct codec rpc_case_new_codec;

/* case.add, case.drop */
struct rpc_case_observables {
    struct slice casebook;
    struct codec_list observables;
    struct slice request_id;
};
extern const struct codec rpc_case_observables_codec;

struct rpc_case_edit {
    struct slice casebook;
    uint64_t revision;  /* Of the case as the caller saw it. */
    struct slice title; /* Empty stays, as does an empty TLP. */
    struct slice description;
    struct slice tlp; /* white, green, amber, red */
    struct slice request_id;
};
extern const struct codec rpc_case_edit_codec;

struct rpc_case_note {
    struct slice casebook;
    struct slice text;
    struct slice remove; /* Id of a note. */
    struct slice request_id;
};
extern const struct codec rpc_case_note_codec;

struct rpc_case_assign {
    struct slice casebook;
    struct slice owner; /* A name; empty: nobody. */
};
extern const struct codec rpc_case_assign_codec;

/* pivot.history: of `value` if it is not empty, else of the case. */
struct rpc_pivot_history {
    struct slice casebook;
    struct slice value;
};
extern const struct codec rpc_pivot_history_codec;

struct rpc_case_remove {
    struct slice casebook;
    bool in_cloud;
    struct slice request_id;
};
extern const struct codec rpc_case_remove_codec;

/* ---- Answers ---- */

struct rpc_case_brief {
    struct slice id;
    struct slice title;
    uint64_t count; /* Of observables. */
    uint64_t changed_ms;
    uint64_t saved_ms;            /* In the cloud; 0: never. */
    struct codec_list current_of; /* Texts: names. */
    uint64_t closed_ms;           /* 0: it is open. */
    struct slice owner;
};
extern const struct codec rpc_case_brief_codec;

struct rpc_cases {
    struct codec_list cases; /* struct rpc_case_brief, the last changed first. */
    bool more;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_cases_codec;

struct rpc_case_day {
    uint64_t messages;
    uint64_t requests;  /* So many of `messages` are web requests. */
    uint64_t uncounted; /* As in struct rpc_count. */
};

struct rpc_case_observable {
    struct slice type;
    struct slice value;
    bool internal;
    struct slice by; /* A name, or "cloud". */
    uint64_t at_ms;
    uint64_t messages; /* In which it was seen; UINT64_MAX: not counted. */
    uint64_t last_seen_ms;
    struct codec_list
        days; /* struct rpc_case_day, the last seven, today's last; empty: not counted. */
    struct slice withheld; /* The omissions that keep it from being saved in the cloud. */
    uint64_t requests;     /* So many of `messages` are web requests. */
    uint64_t uncounted;    /* As in struct rpc_count. */
};

struct rpc_case_remark {
    struct slice id;
    struct slice by;
    uint64_t at_ms;
    struct slice text;
};

struct rpc_case_activity {
    uint64_t at_ms;
    struct slice by;
    struct slice what; /* opened, added, dropped, edited, noted, cloud_added, ... */
    uint64_t count;
    struct slice detail;
};

struct rpc_case_relative {
    struct slice id;
    struct slice title;
    struct slice value; /* That both have. */
};

struct rpc_case {
    struct slice id;
    struct slice title;
    struct slice description;
    struct slice tlp;
    uint64_t revision;
    uint64_t created_ms;
    struct slice created_by;
    uint64_t changed_ms;
    uint64_t saved_ms;
    uint64_t saved_revision;
    struct slice
        cloud; /* waiting, saved, deleted, foreign, failed; empty: there is no API client. */
    struct slice error;
    bool current;                  /* The caller's. */
    struct codec_list observables; /* struct rpc_case_observable */
    struct codec_list notes;       /* struct rpc_case_remark */
    struct codec_list activity;    /* struct rpc_case_activity, the newest first. */
    struct codec_list related;     /* struct rpc_case_relative */
    struct slice
        investigate_url; /* Empty: it cannot be said in an address, and is not saved yet. */
    struct rpc_freshness freshness;
    uint64_t closed_ms; /* 0: it is open. */
    struct slice owner;
    struct coded error_coded;
};
extern const struct codec rpc_case_codec;

/* case.find: casebooks of the organisation, which the cloud has. */
struct rpc_case_find {
    struct slice text;
};
extern const struct codec rpc_case_find_codec;

#define RPC_CLOUD_CASES_MAX 20

struct rpc_cloud_case {
    struct slice cloud_id;
    struct slice title;
    uint64_t count; /* Of observables. */
    struct slice by;
    bool too_large; /* To be mirrored. */
};
extern const struct codec rpc_cloud_case_codec;

struct rpc_cloud_cases {
    struct codec_list cases; /* struct rpc_cloud_case */
    bool more;               /* Further casebooks fit the text. */
};
extern const struct codec rpc_cloud_cases_codec;

/* case.mirror: such a casebook becomes one of the cluster's cases. */
struct rpc_case_mirror {
    struct slice cloud_id;
    struct slice request_id;
};
extern const struct codec rpc_case_mirror_codec;

/* `case` on the wire, too. */
struct rpc_case_change {
    struct rpc_case casebook;
    uint64_t changed; /* Observables that were added or dropped. */
    uint64_t known;   /* That were there already, or not there. */
};
extern const struct codec rpc_case_change_codec;

#endif
