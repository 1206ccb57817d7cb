/*
 * Messages of the admin RPC that say more about a search than its rows. The methods stand in
 * method_table.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_SEARCH_ANSWERS_H
#define PROTOCOL_SEARCH_ANSWERS_H

#include "protocol/protocol.h"

/* A key of a search whose value is a text: see search_terms.h. */
#define SEARCH_KEY_QUERY "query"
/* An address as sender, recipient or From header. */
#define SEARCH_KEY_ADDRESS "address"

#define SEARCH_TERMS_MAX 16
/* Of one term of a text. */
#define SEARCH_VALUES_MAX 16

/* ---- records.explain, of the text of a search ---- */

#define RPC_OFFERS_MAX 24

struct rpc_term {
    /* Of struct rpc_search_key: any one of them must match. */
    struct codec_list values;
    bool excludes;
    /* The text without this term. */
    struct slice without;
};
extern const struct codec rpc_term_codec;

/* A similar search that finds something. */
struct rpc_offer {
    /*
     *     reading       `value` under the other `key`
     *     without       the term `value` is left out
     *     any_time      no period
     *     person        `value` is an address that the typed name may stand for
     *     browsing      the web requests that have the words `value`, which `hide_browsing` left out
     *     counted       only what reports count; from nodes of 0.4.0 alone
     *     near_miss     `value`, an address or a domain, in place of what was typed for `key`
     *     connections   the rejected connections from the domain `value`, which have no sender
     */
    struct slice change;
    struct slice key;
    struct slice value;
    /* The text of that search. */
    struct slice query;
    uint64_t count;
    /* There may be more than `count`. */
    bool at_least;
    /* So many of `count` are web requests. */
    uint64_t requests;
    /* As in struct rpc_count. */
    uint64_t uncounted;
};
extern const struct codec rpc_offer_codec;

struct rpc_explanation {
    struct codec_list terms;  /* struct rpc_term */
    struct codec_list offers; /* struct rpc_offer */
    struct rpc_freshness freshness;
};
extern const struct codec rpc_explanation_codec;

#endif
