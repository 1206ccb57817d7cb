/*
 * The messages of remedies: muster's dictionaries on the gateways, and their quarantines. A remedy is
 * a response action, and is answered as one (pivot.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_REMEDY_H
#define PROTOCOL_REMEDY_H

#include "protocol/pivot.h"

#define REMEDY_TERMS_MAX 2000    /* In one answer. */
#define REMEDY_MESSAGES_MAX 200  /* In one answer. */
#define REMEDY_RECIPIENTS_MAX 16 /* Of one message. */

/* The name of the spam quarantine. */
#define REMEDY_SPAM "spam"

/* A policy quarantine may be called "Spam", as users call the spam quarantine. This before such a name tells it apart. */
#define QUARANTINE_POLICY_MARK "policy:"

/* ---- dictionary.add, dictionary.remove and dictionary.show ---- */

struct rpc_dictionary_change {
    /* Of the type email (an envelope sender), from (the address of a From header), domain or url. */
    struct record_observable observable;
    /* Both as in struct rpc_pivot_act. */
    struct slice reason;
    struct slice request_id;
    /* `case` on the wire: that keeps a copy of the action for its report. May be empty. */
    struct slice casebook;
    /* Of dictionary.add: when the leader unlists it. 0: never. */
    uint64_t expires_ms;
};
extern const struct codec rpc_dictionary_change_codec;

struct rpc_dictionary_term {
    struct slice dictionary;
    struct slice term;
    /* Both empty if muster does not write such a term. */
    struct slice type;
    struct slice value;
    /* 0: never. */
    uint64_t expires_ms;
    /* These describe the newest block of the term. They are empty if that action is no longer kept. */
    uint64_t at_ms;
    struct slice by;
    struct slice reason;
    uint64_t case_id;
};
extern const struct codec rpc_dictionary_term_codec;

struct rpc_dictionary_terms {
    struct codec_list terms; /* rpc_dictionary_term */
    bool more;
    struct codec_list faults; /* rpc_pivot_fault, with the dictionary as the module. */
};
extern const struct codec rpc_dictionary_terms_codec;

/* ---- quarantine.search, quarantine.release and quarantine.delete ---- */

struct rpc_quarantine_search {
    /* REMEDY_SPAM, or the name of a policy, virus or outbreak quarantine. */
    struct slice quarantine;
    /* Of an entry. Empty: all that have REST access. */
    struct slice appliance;
    /* Parts of addresses. */
    struct slice sender;
    struct slice recipient;
    /* 0: 30 days before the end, and now. */
    uint64_t since_ms;
    uint64_t until_ms;
};
extern const struct codec rpc_quarantine_search_codec;

struct rpc_quarantine_message {
    struct slice appliance;
    /* The quarantine's own number. */
    uint64_t id;
    /* In the gateway's logs; 0 in the spam quarantine. */
    uint64_t mid;
    uint64_t at_ms;
    struct slice sender;
    /* Texts: the first of `recipient_count`. */
    struct codec_list recipients;
    uint64_t recipient_count;
    struct slice subject;
    struct slice size;
    /* All that hold the message, in the gateway's words. */
    struct slice quarantines;
    /* Of the appliance's entry. It changes when the entry is replaced. */
    uint64_t generation;
    /* Of the gateway that received it. With `mid` it names the message's record. Empty if a
     * management appliance names no gateway that muster knows. */
    struct slice serial;
    /* That gateway, as a management appliance names it; otherwise empty. */
    struct slice gateway;
    /* `sender` is the address of the From header: the spam quarantine tells no envelope sender. */
    bool from_header;
    /* When it leaves the quarantine by itself; 0 if that is not told. */
    uint64_t exit_ms;
    /* See record_danger.h. Empty also if no logged message fits. */
    struct coded danger;
    /* Its release needs `false_positive`. */
    bool barred;
};
extern const struct codec rpc_quarantine_message_codec;

/* Take the next name off a message's `quarantines`. That commas separate them is inferred. */
bool remedy_quarantine_next(struct slice *rest, struct slice *out);

/* Whether `asked`, the quarantine of a search, is the one that an appliance calls `name`. */
bool remedy_quarantine_is(struct slice asked, struct slice name);

struct rpc_quarantine_messages {
    struct codec_list messages; /* rpc_quarantine_message, newest first. */
    bool more;
    struct codec_list faults; /* rpc_pivot_fault, with the appliance as the module. */
};
extern const struct codec rpc_quarantine_messages_codec;

struct rpc_quarantine_act {
    /* It names an appliance. It is run again, and must find the message. */
    struct rpc_quarantine_search search;
    /* Both of the message, as a search gave them. */
    uint64_t id;
    uint64_t generation;
    /* Both as in struct rpc_pivot_act. */
    struct slice reason;
    struct slice request_id;
    /* As in struct rpc_dictionary_change. */
    struct slice casebook;
    /* Of a release: a person has checked that the message is harmless, whatever is known against it. */
    bool false_positive;
};
extern const struct codec rpc_quarantine_act_codec;

/* ---- quarantine.headers ---- */

#define REMEDY_HEADERS_SIZE_MAX 32768

/* All as in struct rpc_quarantine_act. */
struct rpc_quarantine_copy {
    struct rpc_quarantine_search search;
    uint64_t id;
    uint64_t generation;
};
extern const struct codec rpc_quarantine_copy_codec;

struct rpc_quarantine_headers {
    /* The sender wrote most of them. Each line ends in a line feed, the only control character. */
    struct slice headers;
    bool cut;
    /* The copy, as quarantine.search shows it. */
    struct rpc_quarantine_message message;
};
extern const struct codec rpc_quarantine_headers_codec;

#endif
