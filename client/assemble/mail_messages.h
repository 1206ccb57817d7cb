/*
 * Messages of a log, in lists ordered by their last line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MAIL_MESSAGES_H
#define MAIL_MESSAGES_H

#include "mail_facts.h"

struct message_list {
    struct message *first; /* The longest silent. */
    struct message *last;
    size_t count;
    size_t size; /* Bytes of facts. */
};

struct message {
    struct message *before; /* In its list. */
    struct message *after;
    struct message_list *list;
    struct appliance_memory *owner;
    uint64_t key;         /* In its owner's map: the MID, or the ICID plus MAIL_CONNECTION_KEY. */
    uint64_t mid;         /* 0: a connection that was refused. */
    uint64_t sender_hash; /* Of a refused connection: its sender, or 0. */
    uint64_t icid;        /* Of such a connection. */
    size_t appliance;     /* Index. */
    uint64_t position;    /* From where on it must be read to be seen whole. */
    uint64_t start_ms;
    uint64_t last_ms;
    uint64_t heard_ms;     /* The same by mail_clock.line_ms. */
    uint64_t revision_min; /* Above that of its last record. */
    uint64_t started_ms;   /* Of its "Start" line; 0: not seen. */
    /* Of one of several connections without an ICID in one second: only its time tells it apart. */
    uint64_t time_min_ms;
    /* Of a release from the spam quarantine, until its envelope has ended: the original's MID. */
    uint64_t released_from;
    /* Of a split copy: the original's MID. */
    uint64_t split_from;
    /* The MID of its latest copy, until that has inherited its rejected recipients. */
    uint64_t last_copy;
    /* When its latest copy was made; 0 if it has none. */
    uint64_t copied_ms;
    /* Of a scan that is given out by itself: its revision. */
    uint64_t scan_revision;
    /* When an unknown line last named its MID; 0 if none has since it was judged. */
    uint64_t unknown_ms;
    /* Of its last delay, until a record has told that; otherwise 0. */
    uint64_t delayed_ms;
    /* Records that were given out only to tell of a delay. */
    unsigned delay_count;
    /* No line but its finish has followed that one. */
    bool ends_unknown;
    bool has_sender_line;
    bool has_reply_to;
    bool has_news;    /* That no record has told yet. */
    bool is_bound;    /* The facts of its connection are among its own. */
    bool is_waiting;  /* It has named a connection that had not begun. */
    bool is_received; /* The gateway has all of it. */
    bool is_marked;   /* With MAIL_IMPLAUSIBLE_DATE. */
    bool is_copy;     /* It was split or rewritten from another. */
    /* The message began with ICID 0, and not by a release. */
    bool is_unconnected;
    bool is_finished;
    bool is_held; /* By a quarantine: it will go on, perhaps in weeks. */
    bool was_held;
    struct mail_facts facts;
};

void message_list_append(struct message_list *list, struct message *message);
void message_list_remove(struct message *message); /* From the list that it is in. */

#endif
