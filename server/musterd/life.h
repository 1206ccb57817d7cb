/*
 * One life of the daemon: this node, the workers that nobody else holds, and what its start and its end
 * need. Everything below the program knows only node/daemon.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_LIFE_H
#define SERVER_LIFE_H

#include "access/access_log.h"
#include "alerts/alerter.h"
#include "alerts/lookalike_recorder.h"
#include "alerts/release_request.h"
#include "appliance/survey.h"
#include "archive/archiver.h"
#include "cases/judgement_recorder.h"
#include "cases/order_runner.h"
#include "cases/victim_recorder.h"
#include "cluster/audit_journal.h"
#include "cluster/key_rotation.h"
#include "cluster/renewal.h"
#include "handlers/directory_sessions.h"
#include "handlers/directory_tokens.h"
#include "handlers/session.h"
#include "health/arrivals.h"
#include "health/host_duties.h"
#include "m365/mover.h"
#include "mailbox/collector.h"
#include "merge/file_verdicts.h"
#include "merge/ingest.h"
#include "node/chore.h"
#include "node/daemon.h"
#include "node/filter_maker.h"
#include "node/inspector.h"
#include "node/pace.h"
#include "repair/damage.h"
#include "repair/damaged_files.h"
#include "repair/scrubber.h"
#include "repair/succession.h"
#include "reports/affected_pages.h"
#include "reports/reporter.h"
#include "reports/summary_maker.h"
#include "response/remedies.h"
#include "retention/deleter.h"
#include "search/reads.h"
#include "upkeep/action_recorder.h"
#include "upkeep/upkeep.h"

struct ask;
struct probe;

/* What a daemon does at present. A row of workers.c names the modes in which its worker runs. */
enum worker_mode {
    WORKER_RUNNING = 1,
    WORKER_SUSPENDED = 2,
    WORKER_STOPPING = 4,
    /* Running, while the gate is closed (node/level_gate.h). */
    WORKER_GATED = 8,
};

struct life {
    struct daemon daemon; /* First: see life_of(). */
    /* The mode whose workers were started, or 0. */
    unsigned started_mode;

    struct host_duties duties;
    struct chore_runner chores;
    struct upkeep upkeep;
    struct action_recorder action_recorder;
    struct mover mover;
    struct judgement_recorder judgement_recorder;
    struct victim_recorder victim_recorder;
    struct order_runner order_runner;
    struct alerter alerter;
    struct lookalike_recorder lookalike_recorder;
    struct collector collector;
    struct release_settler release_settler;
    struct audit_journal audit_journal;
    struct renewal renewal;
    struct reporter reporter;
    struct scrubber scrubber;
    struct damaged_files damaged_files;
    struct pace pace;
    struct survey_rounds rounds;
    struct remedies remedies;
    struct filter_maker filter_maker;
    struct summary_maker summary_maker;
    struct affected_pages affected_pages;
    struct inspector inspector;
    struct access_log access_log;
    struct directory_sessions directory;
    struct directory_tokens directory_tokens;
    struct key_worker key;        /* The daemon points to this one, */
    struct damage damage;         /* this one */
    struct succession succession; /* this one, carried out if `restart` when all is closed, */
    struct sessions sessions;     /* this one, */
    struct ingest_list ingests;   /* this one, */
    struct arrivals arrivals;     /* this one, */
    struct visits visits;         /* this one, */
    struct archiver archiver;     /* this one, */
    struct deleter deleter;       /* this one, */
    struct reads reads;           /* and this one. */
    struct reads archive_reads;   /* `reads` points to it. */

    uv_timer_t tick_timer;    /* Every DAEMON_TICK_MS. */
    uv_check_t applied_check; /* Tells the workers once per turn of the loop. */
    int signal_fd;
    uv_poll_t signal_poll;
    struct probe *probe;       /* Of the data folder, under way; or NULL. */
    struct ask *connector_ask; /* To the registered machine, or NULL. */
    uint64_t connector_node_id;
    struct membership_change hand_over;
    struct membership_change yield; /* Of a leader without room. */
    bool yielding;
    bool initialise;          /* The first entry is still to be written. */
    uint64_t callers_version; /* Of the state, when the open connections were looked at. */

    bool stop_early; /* Asked to stop before it ran. */
    bool drained;    /* Asked to stop, and the cloud's calls are answered. */
    bool fatal;      /* Consensus or store failed: nothing to hand over. */
    bool unusable;   /* Starting failed at the data folder. */
    bool restart;    /* Start again, in the lineage that CURRENT names. */
    int exit_code;
    unsigned parts_open;    /* Being closed. */
    unsigned workers_open;  /* The same; they are first. */
    uint64_t stopped_at_ms; /* Monotonic: when it was asked to. */
};

/* The life that this daemon is the first member of. */
static inline struct life *life_of(struct daemon *daemon)
{
    return (struct life *)daemon;
}

/* From one life to the next in the same process. Begins as zero. */
struct life_next {
    bool restart;                      /* Begin anew. */
    struct suspension suspension;      /* If it is active the run is a suspended one. */
    char setback[STATUS_MESSAGE_SIZE]; /* For the operator, who asked for what did not come. */
};

/* Block SIGTERM, SIGINT and SIGHUP, which life_run() then reads. Call before any thread is made. */
void life_hold_signals(void);

/* Run until stopped. Returns the exit code. */
int life_run(const struct config *config, struct life_next *next);

/* ---- Among the files of this folder ---- */

extern const struct cloud_ops life_cloud_ops;
extern const struct key_ops life_key_ops;

/* Open identity, store, workers, consensus and doors, in this order. What was opened before a
 * failure stays open; the caller undoes it. */
MUST_USE struct status life_open(struct life *life);

/* The same for a suspended run: what can be opened of identity and store, then the doors. Fails if
 * not even the socket can be listened on. */
MUST_USE struct status life_open_suspended(struct life *life);

/* The background workers. workers.c has their table, and says when each of these is called. */
void workers_init(struct life *life);
void workers_start(struct life *life, enum worker_mode mode);
void workers_step(struct life *life, uint64_t now_ms);
void workers_stop(struct life *life);
void workers_free(struct life *life);

/* The regular work of a suspended run. */
void life_suspended_tick(struct life *life, uint64_t now_ms);

/* See how much room the data folder's disk has; and, of a node that takes part, do what follows. */
void life_look_at_disk(struct life *life);
void life_disk_step(struct daemon *daemon, uint64_t now_ms);

/* Write the first entry of a standalone node's log, if it is not there. */
void life_initialise(struct life *life);

/* Two of life_cloud_ops. */
MUST_USE struct status life_ask_connector(void *context, const struct registration_view *intent);
void life_cancel_connector(void *context);

/* Callbacks of consensus; the context is the life. */
void life_on_event(void *context, const struct consensus_event *event);
void life_on_fatal(void *context, struct status reason);
void life_on_notice(void *context, uint64_t node_id, const char *words);

/* Three of the daemon's four acts; the fourth, to stop, is life.c's own. */
void life_suspend(struct daemon *daemon, enum suspension_kind kind, struct status reason);
void life_fail(struct daemon *daemon, struct status reason);
void life_retry(struct daemon *daemon);

#endif
