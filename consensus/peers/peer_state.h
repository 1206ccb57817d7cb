/*
 * The inside of the peer network: what peer.c (making, closing, time), peer_out.c (connections we
 * open), peer_in.c (connections we accept) and the files of transfers share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PEER_STATE_H
#define PEER_STATE_H

#include <uv.h>

#include "base/gate.h"
#include "base/stream.h"
#include "peer.h"
#include "peer_frame.h"
#include "transfer_meter.h"

/*
 * A connection we open:
 *
 *    IDLE --send--> CONNECTING --TLS, id--> GREETING --their HELLO--> OPEN
 *      ^                |                      |                       |
 *      +--- closed ---- ENDING <-- failure, refusal, dead, review -----+
 */
enum peer_out_state {
    OUT_IDLE,
    OUT_CONNECTING,
    OUT_GREETING,
    OUT_OPEN,
    OUT_ENDING,
};

/* A peer we send to. */
struct peer_out {
    struct peers *peers;
    struct peer_out *next;
    uint64_t node_id;
    enum peer_out_state state;
    struct stream *stream;
    struct frame_reader reader;
    struct buffer waiting; /* Frames that wait for OPEN. */
    uint64_t retry_at_ms;  /* Loop time: no attempt before. */
    unsigned backoff_ms;
    uint64_t alive_at_ms; /* Loop time of the last sign of life. */
    uint64_t pinged_at_ms;
    size_t queued_size; /* Bytes that were not acknowledged at the last look. */
    bool refused;       /* By them, or by us: until the next attempt. */
    unsigned probes;    /* Attempts left to learn whether its process is gone. */
};

enum link_state {
    LINK_SHAKING, /* TLS; counts against PEER_UNKNOWN_MAX. */
    LINK_GREETED, /* The peer is known; its HELLO is awaited. */
    LINK_MESSAGES,
    LINK_ASKING, /* Wants the state; its request is awaited. */
    LINK_SERVED,
    LINK_ENDING,
};

struct image_source;

/* A connection we accepted. */
struct link {
    struct peers *peers;
    struct link *next;
    enum link_state state;
    struct stream *stream;
    uint64_t node_id; /* 0 while SHAKING. */
    bool unknown;     /* Counts against PEER_UNKNOWN_MAX. */
    uint64_t origin;  /* While unknown: counted there, too. */
    unsigned version; /* Of the protocol, as spoken here; 0 before the greeting. */
    struct frame_reader reader;
    char address[ADDRESS_SIZE]; /* What the peer told. */
    uint64_t alive_at_ms;
    uint64_t ponged_at_ms;
    struct image_source *source; /* LINK_SERVED. */
};

struct image_fetch;

struct peers {
    struct peers_options options; /* Texts and slices in it are not used after peers_open(). */
    char address[ADDRESS_SIZE];
    struct tls_context *tls;
    struct listener *listener;
    uv_timer_t tick;     /* Pings, deadlines. */
    uv_timer_t answer;   /* Set to fire at once when `answers` is not empty. */
    unsigned references; /* Handles, connections, image work: gone at zero. */
    bool closing;
    void (*closed)(void *context);
    void *closed_context;

    struct peer_out *outs;
    struct link *links;
    struct image_fetch *fetches;
    unsigned unknown_count;
    struct gate *gate; /* Of unknown links, by source. */
    unsigned source_count;
    uint64_t image_due_us; /* Loop time at which what was sent of images is within the rate. */

    struct peer_send *answers; /* To be answered, in order. */
    struct peer_send **answers_end;

    struct peers_statistics statistics;
    uint64_t trouble_at_ms; /* Loop time of the last on_trouble. */
    bool troubled;
    struct raft_wire_encoded encoded;          /* Work space of one send. */
    struct slice pieces[PEER_ENTRIES_MAX + 2]; /* The same. */
};

/* ---- peer.c ---- */

void peers_reference(struct peers *peers);
void peers_unreference(struct peers *peers);
/* Answer a send, from the loop. */
void peers_answer(struct peers *peers, struct peer_send *send, struct status status);
void peers_trouble(struct peers *peers, uint64_t node_id, struct status reason);

void peers_tell_receiving(const struct peers *peers, uint64_t node_id);

/* Something about a transfer, for the operator. */
void peers_say(const struct peers *peers, uint64_t node_id, const char *words);

MUST_USE struct status peers_write_frame(struct stream *stream, enum frame_kind kind,
                                         struct slice bytes);

/* All transfers share the rate: count bytes that are sent, and ask how long to wait before sending more. */
void peers_charge(struct peers *peers, size_t size);
uint64_t peers_rate_pause_ms(const struct peers *peers);

/* The id at the other end of an open stream; 0 if there is none. */
uint64_t peers_id_of(const struct stream *stream);

/* Connect to a node, with the address of address_of or else this one. */
MUST_USE struct status peers_connect(struct peers *peers, uint64_t node_id, const char *fallback,
                                     const struct stream_handlers *handlers, void *context,
                                     struct stream **out);

/* ---- peer_out.c ---- */

void peer_out_tick(struct peer_out *out, uint64_t now_ms);
/* The peer was heard on the connection of a transfer, whose bytes may delay its answers to our pings. */
void peer_out_note_life(struct peers *peers, uint64_t node_id);
void peer_out_end(struct peer_out *out, struct status reason);
void peer_out_free_all(struct peers *peers);

/* ---- peer_in.c ---- */

void peer_in_on_connection(struct listener *listener, void *context);
void link_tick(struct link *link, uint64_t now_ms);

/* Answer the opener's HELLO. A failure ends the link. */
void link_welcome(struct link *link, enum frame_purpose purpose);

/* Cut at once. */
void link_end(struct link *link, struct status reason);

/* Say why, then end in order. */
void link_refuse(struct link *link, enum frame_refusal refusal, const char *words);

/* ---- peer_image_serve.c ---- */

/* The link's opener wants the state: serve it a backlog or pieces. */
void image_source_begin(struct link *link, const struct frame_ask *ask);
MUST_USE struct status image_source_on_held(struct link *link, struct slice part);
void image_source_on_drain(struct link *link);
/* The link is closed. */
void image_source_end(struct link *link);
struct peer_transfer image_source_progress(const struct link *link);

/* ---- peer_image_fetch.c ---- */

/* Returns the next one, for this one may go. */
struct image_fetch *image_fetch_tick(struct image_fetch *fetch, uint64_t now_ms);
void image_fetch_cancel_all(struct peers *peers);
struct image_fetch *image_fetch_progress(const struct image_fetch *fetch,
                                         struct peer_transfer *out);

#endif
