/*
 * The node: what its files share.
 *
 *     node.c        open, close, the turn of the loop, events, failure
 *     node_io.c     libraft's raft_io below the guard: log, peers, clock
 *     log_io.c      its part of the disk, which the simulation runs too
 *     propose.c     proposals become entries; entries reach the machine
 *     read.c        linearizable reads: read_rounds.h on this node
 *     membership.c  who takes part, and handing over
 *     snapshot.c    when the log is cut
 *     catch_up.c    catching up by a state transfer; catch_up_leader.c: what the leader keeps for that;
 *                   catch_up_backlog.c: what every member keeps to spare one; catch_up_failures.c: transfers that keep failing
 *     lag.c         how far a member is that catches up by entries
 *     inspect.c     what an operator sees
 *
 * Everything but the compressing of large entries runs on the loop's thread. libraft is entered from the loop only (a tick, a message, a
 * finished write) or by a call of the owner; the owner is called from node_turn() only, which runs
 * before and after the loop waits. So no callback comes from within a call, and nothing of the
 * owner's runs inside libraft.
 *
 *     opening -> running -> stopping (a failure) -> stopped -> closing -> gone
 *                   \__________________________________________^
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NODE_H
#define NODE_H

#include <raft.h>
#include <uv.h>

#include "backlog.h"
#include "backlog_entry.h"
#include "batch.h"
#include "batch_compression.h"
#include "consensus/consensus.h"
#include "guard/guard.h"
#include "hearing.h"
#include "lag.h"
#include "log/wal.h"
#include "peers/peer.h"
#include "read_rounds.h"

/* Entries of ours that may be on the way at once. More would make entries smaller, fewer would
 * leave the disk idle while the network works. */
#define NODE_PIPELINE_MAX 4U

/* Election time-outs of silence until a leader or a member counts as away. */
#define NODE_SILENT_TIMEOUTS 3U

#define NODE_PATH_SIZE 512U

/* Bytes of a backlog that are applied in one turn of the loop. */
#define CATCH_UP_STEP_SIZE (512U << 10U)

struct entry;  /* propose.c: one entry of ours on the way. */
struct change; /* membership.c: one change on the way. */
struct snapshot_get;

/* The compressing of one large entry on a worker thread. */
struct compression_job {
    uv_work_t work;
    /* NULL once the entry was appended, or has failed. The thread may still be running then. */
    struct entry *entry;
    bool is_running;
    /* The thread owns these while it runs. `compressed` borrows from `compression`. */
    struct raft_buffer batch;
    struct batch_compression compression;
    struct slice compressed;
};

struct proposals {
    struct proposal *first; /* Not yet an entry. */
    struct proposal **last;
    struct buffer bytes;  /* Their commands. */
    size_t bytes_start;   /* The running offset of bytes.data[0]. */
    size_t pending_size;  /* Bytes of all that is not answered. */
    unsigned entry_count; /* On the way. */
    struct entry *finished;
    struct entry **finished_last;
    struct slice commands[BATCH_COUNT_MAX];   /* Scratch, of one call. */
    struct outcome outcomes[BATCH_COUNT_MAX]; /* Of the entry applied last. */
    struct batch_compression compression;
    struct compression_job job;
};

struct images { /* Catching up by a state transfer. */
    bool held;  /* `message` is. */
    bool fetching;
    bool superseded;               /* What is being fetched is not what `message` offers. */
    bool distrusts_backlog;        /* The last one was damaged: ask for pieces. */
    struct backlog_reader backlog; /* Open while one is applied. */
    bool is_fetched;               /* The state is here, and waits to be installed. */
    bool cleaned;
    struct peer_image request;
    struct raft_wire_message message; /* InstallSnapshot, held until the state is installed. */
    char address[ADDRESS_SIZE];
    char backlog_path[NODE_PATH_SIZE];
    char pieces_path[NODE_PATH_SIZE];
    uint64_t began_at_ms; /* The last attempt. */
    unsigned pause_ms;
    uint64_t retry_at_ms;
    uint64_t used_at_ms; /* The files, last. */
};

/* For members that catch up. */
struct kept_log {
    /* On a leader: a member that answers would be left behind by a cut. It is looked at again at `look_at_ms`. */
    bool is_needed;
    uint64_t look_at_ms;
    /* Transfers are sent without a limit of their rate. */
    bool hurries;

    struct backlog backlog;
    struct machine_backlog_limits limits;
    uint64_t trim_at_ms;
    /* As of the last trimming, the disk had room for a backlog. */
    bool has_room;
    /* As of then, the machine missed a member. */
    bool misses_member;
};

struct consensus {
    struct consensus_options options; /* Texts are ours; slices are empty. */
    char *directory;
    char *address;
    uv_timer_t ticker;
    uv_prepare_t before_wait;
    uv_check_t after_wait;
    uv_idle_t no_wait; /* Active while there is work for the next turn. */
    /* A running compression job counts as one, too. */
    unsigned open_handles;

    struct raft raft;
    struct raft_fsm fsm;
    struct raft_io io;
    struct guard *guard;
    struct wal *wal;
    struct peers *peers;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    uint64_t clock_ms;      /* Time listened, as of the last tick ... */
    uint64_t clock_seen_ms; /* ... which was then. */
    raft_io_close_cb io_closed;

    bool opened;       /* consensus_open() has succeeded. */
    bool raft_started; /* raft_init() has succeeded. */
    bool raft_closing;
    bool raft_closed;
    bool wal_open;
    bool peers_open;
    bool closing; /* consensus_close() was called. */
    bool told_fatal;
    struct status failure; /* Why this node can no longer take part; OK if it can. */
    void (*closed)(void *context);
    void *closed_context;

    struct consensus_event event; /* As last told. */
    struct hearing hearing;       /* As a leader. */
    uint64_t leader_heard_ms;
    bool leader_heard;
    struct read_echo echo; /* As a follower. */
    uint64_t opened_ms;
    uint64_t refill_at_ms; /* When the log's reserve is seen to again. */
    raft_index reviewed;   /* The configuration for which the peers were asked again. */

    struct proposals proposals;
    struct reads reads;
    struct change *changes; /* On the way and answered ones. */
    struct images images;
    struct kept_log kept;
    struct lags lags;
    /* As a leader. A row whose count is 0 is free. */
    struct consensus_transfer_failure transfer_failures[PEER_IMAGES_MAX];
    struct snapshot_get *gets;
    struct raft_io_send *lost; /* For want of memory; answered next turn. */
    size_t log_size;           /* Plain bytes applied since the last snapshot. */
    raft_index restore_index;  /* The index of the snapshot that libraft is about to restore. */
    uint64_t snapshot_not_before_ms;
    /* When the next cut by age begins, and the entry whose snapshot the present one waits for, or 0. */
    uint64_t scrub_at_ms;
    raft_index scrub_index;

    uint64_t proposal_count;
    uint64_t entry_count;
    uint64_t snapshots_taken;
    uint64_t snapshots_installed;
    uint64_t snapshot_time_us_max;
    uint64_t install_time_us_max;
};

/* ---- node.c ---- */

/* Remember the first failure; the node stops at the next turn. */
void node_fail(struct consensus *node, struct status reason);

/* One of the `open_handles` has closed. The node is gone after the last. */
void node_drop_handle(struct consensus *node);

/* The only place where libraft's codes become statuses, and the other way round. */
MUST_USE struct status node_status_of(int code, const char *action);
int node_code_of(struct status status);

bool node_is_leader(const struct consensus *node);
bool node_is_ready(const struct consensus *node);

/* Leader: a quorum of voters was heard within an election time-out. */
bool node_has_quorum(const struct consensus *node);

/* The row of a node, made if need be. */
struct node_peer *node_peer_of(struct consensus *node, uint64_t id);
const struct node_peer *node_peer_find(const struct consensus *node, uint64_t id);

/* Leader: this member was heard so lately that it does not count as away. */
bool node_peer_answers(const struct consensus *node, uint64_t id);

uint64_t node_now_ms(const struct consensus *node);

/*
 * The clock by which others are silent, libraft's too: it stands still while this loop does. Who was held up
 * for a second has not read what was said in it. Between two ticks it moves by two heartbeats at most.
 */
uint64_t node_listened_ms(const struct consensus *node);
void node_clock_turn(struct consensus *node); /* With every tick. */

/* A voter that hears nothing stands for election. Who has no vote waits for ever in libraft, in the
 * name of a leader that may be gone, or may have dropped it: this tells. */
bool node_leader_is_silent(const struct consensus *node);

/* ---- node_io.c ---- */

/* Why libraft failed, in the words of the disk or the network if they had any. */
MUST_USE struct status node_io_reason(struct consensus *node, const char *action, int code);

/* Is there room for entries, as a leader or as a follower? */
MUST_USE struct status node_room(const struct consensus *node, bool follower);
void node_io_assemble(struct consensus *node);
MUST_USE struct status node_io_open_peers(struct consensus *node,
                                          const struct consensus_options *options);
void node_io_turn(struct consensus *node);

/* An extra heartbeat of a leader; libraft has no call for one. `committed` is 0, or a committed entry that
 * is still in memory and was the last one sent to this server. */
void node_io_send_heartbeat(struct consensus *node, const struct raft_server *server,
                            uint64_t round, raft_index committed);

void node_io_answer_lost(struct consensus *node);
void node_io_pass(struct consensus *node, struct raft_wire_message *message);

/* ---- propose.c ---- */
/* The size of an entry without compression. */
size_t node_plain_size(const struct raft_entry *entry);

/* Whether the log takes an entry of this size. Its thread may fail before the loop hears of it. That
 * is STATUS_NOT_LEADER: this node is about to stop, and another can take the entry. */
MUST_USE struct status propose_check_log(const struct consensus *node, size_t size);

void propose_open(struct consensus *node);
void propose_turn(struct consensus *node);    /* Collected proposals become entries. */
void propose_deliver(struct consensus *node); /* Answer what is finished. */
void propose_abandon(struct consensus *node); /* Nothing more will become an entry. */
void propose_release(struct consensus *node);
int propose_apply(struct raft_fsm *fsm, const struct raft_buffer *buffer, void **result);
/* Hand the commands of a committed entry to the machine. */
MUST_USE struct status propose_apply_entry(struct consensus *node, uint64_t index,
                                           struct slice bytes);

/* ---- read.c ---- */
void read_open(struct consensus *node);
void read_turn(struct consensus *node);
void read_abandon(struct consensus *node);

/* ---- membership.c ---- */
void membership_turn(struct consensus *node);

/* ---- snapshot.c ---- */

/* STATUS_CORRUPT if the machine is behind the snapshot that is to be restored. */
MUST_USE struct status snapshot_check_store(const struct consensus *node);
int snapshot_take(struct raft_fsm *fsm, struct raft_buffer *buffers[], unsigned *count);
int snapshot_restore(struct raft_fsm *fsm, struct raft_buffer *buffer);
void snapshot_turn(struct consensus *node);
/* How many entries a snapshot taken now would leave behind it. */
unsigned snapshot_trailing_count(const struct consensus *node);

/* ---- catch_up.c ---- */
void catch_up_open(struct consensus *node);
void catch_up_close(struct consensus *node); /* When the peers are gone. */
void catch_up_offered(struct consensus *node, struct raft_wire_message *message);
void catch_up_turn(struct consensus *node);
bool catch_up_is_busy(const struct consensus *node); /* The next turn has work. */
void catch_up_say(void *context, uint64_t node_id, const char *words);

/* ---- catch_up_failures.c ---- */
/* Forget the failures of members that have caught up or are gone. */
void catch_up_failures_turn(struct consensus *node);
void catch_up_failures_list(const struct consensus *node, struct consensus_status *out);
/* For struct peers_options. */
void catch_up_on_failures_told(void *context, uint64_t node_id, unsigned count,
                               struct status reason);
void catch_up_on_backlog_failed(void *context, uint64_t node_id, struct status reason);

/* ---- catch_up_leader.c ---- */
void catch_up_leader_open(struct consensus *node);
/* A follower that is catching up would need another state transfer if the log were cut now, as it is due. */
bool catch_up_holds_log(struct consensus *node, bool is_due);
void catch_up_before_cut(struct consensus *node);

/* ---- catch_up_backlog.c ---- */
void catch_up_backlog_open(struct consensus *node);
void catch_up_backlog_close(struct consensus *node);
void catch_up_backlog_turn(struct consensus *node);
/* Copy the entries that were applied since the last call. */
void catch_up_backlog_copy(struct consensus *node);
/* Remove all entries, and keep none up to this index later. */
void catch_up_backlog_end(struct consensus *node, uint64_t index);
/* For struct peers_options. */
int catch_up_backlog_open_part(void *context, uint64_t node_id, uint64_t applied_index,
                               uint64_t *size);

#endif
