/*
 * Messages of the admin RPC about reports: how much mail there was, and whose. Each number is that of the
 * search that it opens. The methods stand in the table of protocol.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_MAIL_REPORT_H
#define PROTOCOL_MAIL_REPORT_H

#include "protocol/protocol.h"

#define RPC_FLOW_STEPS_MAX 400
#define RPC_TOP_DEFAULT 10
#define RPC_TOP_MAX 100

/* report.count, to a question of records.search: how many messages it finds in all. */
struct rpc_count {
    uint64_t
        count; /* UINT64_MAX: more than can be counted while somebody waits, or not by the index alone. */
    struct rpc_freshness freshness;
    /* So many of `count` are web requests, and the rest is mail. 0 if `count` is unknown. */
    uint64_t requests;
    /* So many of the mail are no messages in reports, such as the originals of copies. */
    uint64_t uncounted;
};
extern const struct codec rpc_count_codec;

/* The messages that people are told of: those of reports, or else whatever mail was found. */
static inline uint64_t rpc_count_messages(uint64_t count, uint64_t requests, uint64_t uncounted)
{
    const uint64_t mail = count - requests;
    return uncounted < mail ? mail - uncounted : mail;
}

struct rpc_flow_query {
    uint64_t from_ms;
    uint64_t until_ms; /* Before it. */
    struct slice step; /* hour, day; empty: hour */
    struct slice serial;
    struct slice direction; /* incoming, outgoing, web; empty: all mail */
    /* Only its messages. A node before 0.4.0 ignores it: see `searched` of the answer. */
    struct rpc_search search;
};
extern const struct codec rpc_flow_query_codec;

/* Messages by record_class(). */
struct rpc_flow_step {
    uint64_t at_ms;
    uint64_t clean;
    uint64_t graymail;
    uint64_t spam;
    uint64_t threat;
    uint64_t refused;
    /* Of the threats: delivery_is_threat(), and those that were delivered after record_disarmed(). */
    uint64_t threat_delivered;
    uint64_t threat_disarmed;
    uint64_t unclear;
    /* These are among `refused`, so that the sum of the classes of release 0.7.0 is still all mail. */
    uint64_t stopped;
    /* 0 unless the search asks for such mail. */
    uint64_t generated;
};
extern const struct codec rpc_flow_step_codec;

static inline uint64_t rpc_flow_step_total(const struct rpc_flow_step *step)
{
    return step->clean + step->graymail + step->spam + step->threat + step->refused +
           step->unclear + step->generated;
}

struct rpc_flow_appliance {
    struct slice serial;
    struct slice name; /* Of the member; empty if the appliance is none. */
    uint64_t messages;
};
extern const struct codec rpc_flow_appliance_codec;

struct rpc_flow {
    struct codec_list steps; /* rpc_flow_step */
    /* rpc_flow_appliance: the members, then others that have messages; none if one was asked for. */
    struct codec_list appliances;
    uint64_t begins_ms; /* Of the clean message that was stored first; 0: there is none. */
    struct rpc_freshness freshness;
    /* Messages of appliances that did not fit into the list. */
    uint64_t other_appliances;
    /* Mail that is neither incoming nor outgoing. The steps have it unless a direction was asked for. */
    uint64_t unknown_direction;
    /* Of the oldest message, or web request if they are asked for, in any period; 0: there is none. */
    uint64_t oldest_ms;
    /* The question had a search, and it was applied. */
    bool searched;
    /* The period that was counted: what the question and its search have in common. 0 from a node before 0.5.0. */
    uint64_t from_ms;
    uint64_t until_ms;
};
extern const struct codec rpc_flow_codec;

struct rpc_top_query {
    /* See key_row_find_ranked(). */
    struct slice kind;
    struct slice by; /* threats, blocked; messages, also if empty */
    uint64_t from_ms;
    uint64_t until_ms; /* Before it. */
    uint64_t limit;    /* 0: RPC_TOP_DEFAULT */
    struct slice serial;
    struct slice direction;   /* As above. */
    struct rpc_search search; /* As above. */
};
extern const struct codec rpc_top_query_codec;

struct rpc_top_value {
    struct slice value;
    struct slice label; /* Of a digest: a name that the file had. Of a name: as it was logged. */
    uint64_t messages;
    uint64_t threats;
    uint64_t delivered; /* Of the threats. */
    uint64_t last_seen_ms;
    uint64_t blocked; /* Of web requests. */
    uint64_t bytes;   /* That the clients got. Only in a list that is ordered by them. */
    /* With a search: the messages with this value that could have matched it. 0: the row has no share. */
    uint64_t total;
    /* `messages` of `total`, rounded for people: "30", "0.04". Empty without a share. */
    struct slice percent;
};
extern const struct codec rpc_top_value_codec;

struct rpc_top {
    struct codec_list values; /* rpc_top_value, the most first; ties in the order of their bytes. */
    struct rpc_freshness freshness;
    /* It is proven that no other value belongs in the list. */
    bool exact;
    /* These three as above. */
    bool searched;
    uint64_t from_ms;
    uint64_t until_ms;
    /* The rows should have shares, but those could not be counted. */
    bool shares_unknown;
};
extern const struct codec rpc_top_codec;

/* Whether the search of a flow or top list asks for anything. */
bool rpc_search_narrows(const struct rpc_search *search);

#endif
