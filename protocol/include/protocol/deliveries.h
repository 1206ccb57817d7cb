/*
 * Messages of delivery.* and release.*, the only methods by which the role helpdesk learns anything of mail.
 *
 * These structs are the list of what that role is shown. They embed no message of another method, so a
 * field that records gain stays hidden until it is added here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_DELIVERIES_H
#define PROTOCOL_DELIVERIES_H

#include "protocol/protocol.h"
#include "protocol/record_result.h"

#define RPC_DELIVERIES_MAX 50 /* Of one answer. */
#define RPC_DELIVERY_WORDS_MAX 4
/* Of one name. */
#define RPC_PERSON_ADDRESSES_MAX 32
/* Of one answer: all requests that wait, and the newest of the others. */
#define RPC_RELEASES_MAX 300
#define RPC_RELEASE_NOTE_SIZE_MAX 256

struct rpc_delivery_search {
    /* Up to RPC_DELIVERY_WORDS_MAX words that must all match: from:VALUE, to:VALUE, message_id:VALUE,
     * or a value that may be any of them. Of values on lines of their own, or around "or", one must. */
    struct slice text;
    uint64_t since_ms;
    uint64_t until_ms;
    /* `next` and `next_time_ms` of the last answer; both or neither. */
    uint64_t before_sequence;
    uint64_t before_time_ms;
    /* Each is a person's name, or else addresses and domains as in `text`. At least one of the three is needed. */
    struct slice from;
    struct slice to;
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
    struct slice reason; /* One of muster's own words. */
    /* Never "continued" or "handed_on": the result is that of the last MID. */
    struct slice state;
    union codec_texts aliases;
    struct slice disarmed;
    bool stripped;
    struct coded what;
    struct coded why;
    union coded_list remarks;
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
    /* As in struct rpc_record. The title of the case stays hidden, because it may quote the subject. */
    struct slice casebook;
    /* See record_danger.h. */
    struct coded danger;
    /* release.ask would refuse the message for its danger. */
    bool barred;
};

/* A name in the question. */
struct rpc_delivery_name {
    struct slice field;          /* "from", "to", or empty for either. */
    struct codec_list addresses; /* Texts: those that it may stand for. */
    bool sure;                   /* The one address was searched for in its place. */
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
    struct codec_list names; /* rpc_delivery_name */
};
extern const struct codec rpc_deliveries_codec;

struct rpc_person {
    struct slice name;
    /* Only addresses to which mail was sent. */
    bool recipients;
    /* Look first among those who wrote to this recipient. The name may then be a company's, and give its domain. */
    struct slice to;
};
extern const struct codec rpc_person_codec;

struct rpc_person_addresses {
    struct codec_list addresses; /* Texts, the most used first. */
    /* There is one address, and it spells out the name. "s.novak@" may be Stefan's, and "noreply@" anybody's. */
    bool sure;
    struct rpc_freshness freshness; /* Only `stale` and `age_ms` are sent. */
};
extern const struct codec rpc_person_addresses_codec;

struct rpc_release_ask {
    /* These three as in struct rpc_delivery. Without the time, the newest held message of that MID is meant. */
    struct slice serial;
    uint64_t mid;
    uint64_t at_ms;
    struct slice recipient;
    /* For the operators, such as the number of a ticket. */
    struct slice note;
};
extern const struct codec rpc_release_ask_codec;

/* A request for a release. Its own note is left out, because whoever wrote that may know the message. */
struct rpc_release {
    uint64_t alert;
    /* "waiting", "declined", "released", "deleted", "expired", or "unknown" if the message is no longer stored. */
    struct slice state;
    struct slice serial;
    uint64_t mid;
    uint64_t at_ms;
    struct slice sender;
    struct slice recipient;
    struct slice quarantine;
    uint64_t asked_ms;
    struct slice asked_by;
    uint64_t done_ms;
    /* Empty if only a log has told of it. */
    struct slice done_by;
    /* What the operator who declined it wrote for the help desk. */
    struct slice reason;
    /* As it is judged now, while the message may still be released: see record_danger.h. */
    struct coded danger;
};
extern const struct codec rpc_release_codec;

struct rpc_releases {
    struct codec_list requests;     /* rpc_release, the newest first. */
    struct rpc_freshness freshness; /* Only `stale` and `age_ms` are sent. */
};
extern const struct codec rpc_releases_codec;

#endif
