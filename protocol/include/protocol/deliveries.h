/*
 * Messages of delivery.search, the one method by which the role helpdesk learns anything of mail.
 *
 * These structs are the list of what that role is shown. They embed no message of another method, so a
 * field that records gain stays hidden until it is added here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_DELIVERIES_H
#define PROTOCOL_DELIVERIES_H

#include "protocol/protocol.h"

#define RPC_DELIVERIES_MAX 50 /* Of one answer. */
#define RPC_DELIVERY_WORDS_MAX 4

struct rpc_delivery_search {
    /* Up to RPC_DELIVERY_WORDS_MAX words that must all match: from:VALUE, to:VALUE, message_id:VALUE,
     * or a value that may be any of them. Of values on lines of their own, or around "or", one must. */
    struct slice text;
    uint64_t since_ms;
    uint64_t until_ms;
    /* `next` and `next_time_ms` of the last answer; both or neither. */
    uint64_t before_sequence;
    uint64_t before_time_ms;
};
extern const struct codec rpc_delivery_search_codec;

/* Of struct record_result, without the texts that may quote the message. */
struct rpc_delivery_result {
    struct slice disposition;
    struct codec_list recipients; /* Texts. */
    uint64_t at_ms;
    struct slice quarantine;
    struct slice cause;
    struct slice name; /* Of a filter or a sender group. */
    struct slice code; /* That the logged answer begins with: "550", "5.1.1" or "550 5.1.1". */
    uint64_t unlisted; /* Of a large mailing: further recipients who share it. */
    /* Only its time, action, quarantine, user and case are sent. */
    struct message_action action;
    bool central;
};

struct rpc_delivery {
    uint64_t at_ms;
    struct slice sender;
    struct slice from;
    struct codec_list recipients; /* Texts. */
    struct slice message_id;
    struct slice serial;
    uint64_t mid;
    struct codec_list results;  /* rpc_delivery_result */
    struct codec_list findings; /* Texts: record_findings(). */
};

struct rpc_deliveries {
    struct codec_list messages; /* rpc_delivery, the newest first. */
    bool more;                  /* Older ones may match: ask again from `next`. */
    bool incomplete; /* The archive failed, the index is being rebuilt, or the read is stale. */
    uint64_t deleted_before_ms; /* Mail from before this time is no longer kept. */
    /* With `more`: the position of the last message. A page may be short. */
    uint64_t next;
    uint64_t next_time_ms;
    bool recipients_cut; /* A message has more recipients than are stored. */
    bool misdated;       /* As in struct rpc_deleted. */
    /* Of struct rpc_note. */
    struct codec_list notes;
};
extern const struct codec rpc_deliveries_codec;

#endif
