/*
 * The daemon: what workers and handlers may know of this node, and ask of it. One loop, one thread.
 *
 * The workers of the rooms above are only pointed to, so that this file needs none of theirs. What
 * starts, runs and stops them all is musterd/workers.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DAEMON_H
#define SERVER_DAEMON_H

#include <stdbool.h>
#include <sys/types.h>
#include <uv.h>

#include "address_book.h"
#include "cloud/cloud.h"
#include "config.h"
#include "consensus/consensus.h"
#include "disk_watch.h"
#include "identity.h"
#include "protocol/protocol.h"
#include "store/store.h"
#include "suspension.h"

struct command;
struct access_log;
struct affected_pages;
struct alerter;
struct announcer;
struct archiver;
struct deleter;
struct arrivals;
struct call;
struct caller;
struct checkup;
struct collector;
struct comparer;
struct daemon;
struct damage;
struct damaged_files;
struct directory_sessions;
struct doubt;
struct file_verdicts;
struct forwarder;
struct graph;
struct host_duties;
struct joiner;
struct key_worker;
struct leaver;
struct membership;
struct neighbours;
struct ingest_list;
struct inspector;
struct reads;
struct rebuild;
struct recoverer;
struct resetter;
struct restorer;
struct rpc_frame;
struct rpc_server;
struct saved;
struct sessions;
struct snapshotter;
struct succession;
struct tls_context;
struct visits;
struct remedies;
struct write_gate;

enum daemon_phase {
    DAEMON_STARTING,
    DAEMON_SUSPENDED, /* The doors are open, log and state closed: see suspension.h. */
    DAEMON_RUNNING,
    DAEMON_DRAINING,     /* The cloud's calls settle; no new requests. */
    DAEMON_HANDING_OVER, /* Another is asked to lead. */
    DAEMON_HANDED_OVER,  /* Calls under way get their answers. */
    DAEMON_CLOSING,
};

struct rpc_server_counts {
    uint64_t open;             /* Connections, now. */
    uint64_t refused;          /* Turned away since the start. */
    uint64_t cut;              /* Ended because they were idle or stuck. */
    uint64_t requests_refused; /* Told to wait. */
};

/* What lower folders need from the program and from the RPC server, which they may not call. */
struct daemon_ops {
    void (*stop)(struct daemon *daemon, bool restart, const char *reason);
    void (*suspend)(struct daemon *daemon, enum suspension_kind kind, struct status reason);
    void (*fail)(struct daemon *daemon, struct status reason);
    void (*retry)(struct daemon *daemon);
    struct rpc_server_counts (*rpc_counts)(const struct rpc_server *server);
    /* Whether the action with this number is done, and its message is about to be told so. */
    bool (*is_recording)(struct daemon *daemon, uint64_t action);
    /* On any thread: held_dangers_check_release(). */
    struct status (*check_release)(struct daemon *daemon, const struct action_view *copy);
    /* On any thread: called_off_check(). */
    struct status (*check_removal)(struct daemon *daemon, const struct action_view *copy);
    bool (*dispatch)(struct daemon *daemon, const struct rpc_frame *frame,
                     const struct caller *caller, void *connection,
                     void (*answer)(struct call *call, struct slice frame));
};

#define DAEMON_VOUCHED_MAX 8 /* Nodes that the state does not name and a member vouched for. */

struct vouched {
    uint64_t node_id;
    uint64_t until_ms; /* Monotonic; doubt.c asks again before. */
};

struct daemon {
    uv_loop_t *loop;
    const struct daemon_ops *ops;
    enum daemon_phase phase;
    bool stopping;
    struct config config;
    gid_t operator_group;          /* Of config.socket_operator_group; -1: none. */
    uid_t web_user;                /* Of config.web_user; -1: none. */
    struct suspension *suspension; /* The caller's: it outlives this run. */
    struct identity identity;
    struct tls_context *tls_server;
    struct tls_context *tls_client;
    struct store *store;         /* While suspended read only, or NULL. */
    struct consensus *consensus; /* While suspended NULL, and so are the workers below. */
    struct cloud *cloud;
    struct graph *graph;
    struct rpc_server *rpc_server;
    struct rpc_turns *turns; /* Of rpc_server, while that is open. */
    struct forwarder *forwarder;
    /* The memory of the workers below. It is released when the loop has ended. */
    struct arena workers_arena;
    struct membership *membership;
    struct joiner *joiner;
    struct doubt *doubt;
    struct announcer *announcer;
    struct leaver *leaver;
    struct saved *saved;
    struct recoverer *recoverer;
    struct snapshotter *snapshotter;
    struct restorer *restorer;
    struct rebuild *rebuild;   /* While suspended, too. */
    struct resetter *resetter; /* While suspended only, if the identity can be read. */
    struct comparer *comparer;
    const struct damaged_files *damaged_files;
    struct neighbours *neighbours;
    struct file_verdicts *file_verdicts;
    struct checkup *checkup;       /* Under way, or NULL. */
    struct key_worker *key;        /* Never NULL, nor are the next two. */
    struct damage *damage;         /* As its mark says. */
    struct succession *succession; /* Ordered for when everything is closed. */
    struct sessions *sessions;     /* Of the web page. Never NULL. */
    struct reads *reads;           /* That callers wait for. Never NULL. */
    struct affected_pages *pages;  /* Of reports. Never NULL. */
    struct ingest_list *ingests;   /* Of submitted records. Never NULL. */
    struct arrivals *arrivals;     /* Of logs, by appliance. Never NULL. */
    struct host_duties *duties;    /* Never NULL. */
    struct archiver *archiver;     /* Never NULL. */
    struct alerter *alerter;       /* Never NULL. */
    struct collector *collector;   /* Never NULL. */
    struct deleter *deleter;       /* Never NULL. */
    struct write_gate *write_gate; /* Never NULL. */
    struct visits *visits;         /* To appliances. Never NULL. */
    struct remedies *remedies;     /* Never NULL. */
    struct access_log *access_log; /* Never NULL, nor is the next. */
    struct directory_sessions *directory;
    struct status directory_failure; /* Of this node's last question to the directory. */
    struct inspector *inspector;
    uint32_t contacts_written; /* What damage_save_contacts() remembers. */
    struct disk_watch disk;
    struct address_book addresses; /* Newer than the state's. */

    struct call *calls; /* All that are not gone. */
    size_t call_count;
    uint64_t
        founding_since_ms;    /* Monotonic; not 0 while calls wait for a new node's first entry. */
    struct call *early_calls; /* Those that do, the newest first. */
    size_t calls_size;        /* Bytes of their params. */
    unsigned deep_reads;      /* Under way: see deep_read.h. */
    struct buffer scratch;    /* For encoding; empty between uses. */
    uint64_t denied;          /* Calls without the role for them since that was last logged. */
    uint64_t denied_next_ms;  /* Monotonic: when it may be logged again. */

    struct consensus_event event; /* The last one. */
    uint64_t started_at_ms;       /* Monotonic. */
    bool followed;                /* The last leader that this run knew was another node. */
    uint64_t leaderless_since_ms; /* Monotonic; 0 while there is a leader. */
    uv_timer_t flush_timer;  /* The machine's: runs while applied entries wait for their commit. */
    uint64_t searched_at_ms; /* On the clock of the loop. */
    bool applied;            /* Something was, since the last turn. */
    /* Another member does not answer, or is suspended (cluster/neighbours.h). */
    bool misses_member;
    bool removed;    /* The cluster said so: it goes on without this node. */
    bool superseded; /* Of an old side: it must not act, though it may have a quorum. */
    char removed_reason[RPC_TEXT_SIZE_MAX + 1]; /* With `removed`: in the cluster's words. */
    char setback[STATUS_MESSAGE_SIZE];          /* Why the last succession came to nothing. */
    uint64_t unknown_peer; /* Wants to talk to us, and nobody told us of it: to be asked about. */
    struct vouched vouched[DAEMON_VOUCHED_MAX];
};

#define DAEMON_TICK_MS 100

/* ---- What the program does when asked ---- */

/* Stop in order: hand over, drain, close; with `restart` begin anew, in the lineage that CURRENT names.
 * Idempotent. */
void daemon_stop(struct daemon *daemon, bool restart, const char *reason);

/*
 * Take no part any more, until what failed works again: everything is closed, and the daemon begins
 * anew suspended, as `kind`. Nothing is handed over; a leader's silence says it. Idempotent.
 * A suspended daemon takes this too: its reason becomes another.
 */
void daemon_suspend(struct daemon *daemon, enum suspension_kind kind, struct status reason);

/* A failure of log or state: suspend if that helps, else stop with an error. */
void daemon_fail(struct daemon *daemon, struct status reason);

/* Of a suspended daemon: look at the disk now, and take part if it can be used; what is damaged is
 * opened as it is. */
void daemon_retry(struct daemon *daemon);

/* ---- What this node is, knows and proposes ---- */

/* Nothing is open but the doors, and maybe the state to read. */
static inline bool daemon_is_suspended(const struct daemon *daemon)
{
    return daemon->consensus == NULL;
}

/* This node leads and its barrier is applied: it may answer for the cluster. */
static inline bool daemon_leads(const struct daemon *daemon)
{
    return daemon->event.role == CONSENSUS_LEADER && daemon->event.ready && !daemon->superseded;
}

/* This node begins a cluster of its own, and its state does not say so yet. */
bool daemon_is_new(struct daemon *daemon);

/* Propose a command of the node's own workers: actor "muster", and the command's own comment. OK:
 * `done` is called exactly once, later. A failure: never. */
MUST_USE struct status daemon_propose(struct daemon *daemon, const struct command *command,
                                      cloud_proposed done, void *argument);

/* The cluster was recovered elsewhere and goes on in a newer lineage: this node acts no more. */
void daemon_supersede(struct daemon *daemon, struct slice reason);

/* Is this the id of a node that may speak as a member? The state says, and until a new member
 * has caught up, those who admitted this node. Of one that a lagging state does not name yet, another
 * member is asked; the answer is no until it has come. */
bool daemon_knows(struct daemon *daemon, uint64_t node_id);

/* The same without those whom only another member vouched for. */
bool daemon_names(struct daemon *daemon, uint64_t node_id);

/* Of a `struct daemon`: false when the state has another key for the id that this key's hash gives. An id is
 * 63 bits of the hash, and who can sign certificates may look for a key that shares them. */
bool daemon_key_fits(void *daemon, const uint8_t key_hash[32]);

/* Why there is no leader to ask, in words: "no quorum: 1 of 3 voters reachable (b, c down)". After a
 * newline, what helps, if there is more to say than of every lost quorum. */
MUST_USE struct status daemon_no_leader(struct daemon *daemon);

/* Name of a member, or its id in hex, in the arena. */
struct slice daemon_name_of(struct daemon *daemon, struct arena *arena, uint64_t node_id);

/* How many members shall vote: the cluster's setting, or until one was made this node's own. */
uint64_t daemon_voters(const struct daemon *daemon, const struct cluster_view *cluster);

/* Where that member's admin RPC is believed to be. STATUS_UNREACHABLE if nobody knows. */
MUST_USE struct status daemon_rpc_address(struct daemon *daemon, uint64_t node_id,
                                          char out[ADDRESS_SIZE]);

/* How fresh what this node tells is. */
struct rpc_freshness daemon_freshness(struct daemon *daemon, bool stale);

/* ---- TLS, by this node's identity ---- */

/* Make both contexts of the admin RPC. */
MUST_USE struct status daemon_open_tls(struct daemon *daemon);

/* Use this certificate for this node's key: for new connections at every door, and on disk. On failure it
 * may be in use already and is not on disk; to be tried again. */
MUST_USE struct status daemon_renew_tls(struct daemon *daemon, struct slice certificate);

#endif
