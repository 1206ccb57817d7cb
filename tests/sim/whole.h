/*
 * Whole nodes: besides consensus and store, a simulated node runs the workers of server/ (exporter,
 * registrar, verifier, the lookups of admission), the very lines that musterd runs, over a simulated
 * loop and HTTPS client, against a simulated cloud, with operators and feeds that use the cluster.
 *
 *     whole_start.c    beginning, healing, randomness, events
 *     whole_node.c     the loop and the proposals of a node's workers (in place of cloud_loop.c)
 *     whole_reads.c    linearizable reads, by the algorithm of consensus
 *     whole_http.c     HTTPS: late, lost, twice (in place of http_client.c)
 *     whole_vendor.c   the cloud: tokens, imports, quota
 *     whole_module.c   the cloud's module instances, and the portal
 *     whole_operator.c who registers, pauses, adds credentials
 *     whole_feed.c     who submits records through ingest, and again until they are taken
 *     whole_mail.c     what happened to each message, its parts, and what must be stored of it
 *     whole_deletion.c who deletes and undoes messages meanwhile, with --deletes
 *     whole_alert.c    who reports campaigns, contains them and closes their alerts, with --deletes
 *     whole_register.c who reads and swaps one value, and writes down what was answered
 *     whole_lone.c     appliances that stand alone
 *     whole_join.c     ... and ask to be admitted
 *     whole_key.c      the cluster key and its rotation
 *     whole_cases.h    cases and response actions, with --cases
 *     whole_check.c    the rules of the design, as far as they can be seen from outside; those
 *                      of the key in whole_key_check.c
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WHOLE_H
#define WHOLE_H

#include "cloud_state.h"
#include "file_verdicts.h"
#include "history.h"
#include "ingest.h"
#include "key_rotation.h"
#include "read_rounds.h"
#include "sim.h"

struct command;

#define WHOLE_RELAY_URL "https://relay.example"

#define WHOLE_ANSWERS_MAX 1024U
#define WHOLE_MODULES_MAX 256U
#define WHOLE_SIGHTINGS_MAX 16384U /* A power of two; a run has some hundreds. */
#define WHOLE_RECORDS_MAX 8192U
#define WHOLE_FEEDS 3U
#define WHOLE_BATCH_MAX 20U
#define WHOLE_RECIPIENTS_MAX 3U
#define WHOLE_FILES 8U
#define WHOLE_BACKLOG_MAX 64U /* Parts that wait for a feed. */
#define WHOLE_REGISTERS 2U
#define WHOLE_CONTENDERS 4U
#define WHOLE_LONES 2U

/* What has happened, for the balance. */
enum whole_count {
    WHOLE_CALLS,        /* Requests that left a node. */
    WHOLE_UNREACHABLE,  /* ... and did not reach the cloud. */
    WHOLE_REPLIES_LOST, /* Taken by the cloud, and the reply dropped. */
    WHOLE_TWICE,        /* Taken twice. */
    WHOLE_LATE,         /* Replies that came when nobody waited any more. */
    WHOLE_ERRORS,       /* Answered with 5xx, 429 or garbage. */
    WHOLE_PORTAL,       /* What administrators did in the portal. */
    WHOLE_BUNDLES,
    WHOLE_SIGHTINGS,
    WHOLE_REGISTRATIONS,
    WHOLE_ACTIONS,      /* Of operators. */
    WHOLE_ADMISSIONS,   /* Of appliances that stood alone. */
    WHOLE_ORPHANS,      /* ... that had given up waiting by then. */
    WHOLE_ROTATIONS,    /* Of the cluster key, ended. */
    WHOLE_RECORDS,      /* Acknowledged to feeds. */
    WHOLE_MERGED,       /* Messages of several parts that were checked. */
    WHOLE_THREATS,      /* Messages with a file that got a verdict. */
    WHOLE_READS,        /* Linearizable ones, answered. */
    WHOLE_SWAPS,        /* Answered. */
    WHOLE_UNDECIDED,    /* Histories that took too long to check. */
    WHOLE_CASE_CHANGES, /* Acknowledged to analysts. */
    WHOLE_CASEBOOKS,
    WHOLE_CASEBOOK_WRITES,
    WHOLE_COLLEAGUE, /* Changes made in the cloud itself. */
    WHOLE_RESPONSES, /* Carried out by the module. */
    WHOLE_DELETED,   /* Messages. */
    WHOLE_CLOSED,    /* Alerts. */
    WHOLE_OVERTAKEN, /* Commands. */
    WHOLE_COUNT_COUNT,
};

/* An answer to a proposal that waits for the end of the turn, as propose_deliver() gives it. */
struct whole_answer {
    cloud_proposed done;
    void *argument;
    struct status status;
    struct apply_outcome outcome;
};

/* What a node has besides raft and store. */
struct site {
    struct sim_node *node;
    struct lone *lone;   /* NULL for a node of the cluster. */
    struct cloud *cloud; /* NULL while the node is down. */
    struct http_client *http;
    bool applied; /* Something was, since the last turn. */
    bool look;    /* cloud_look() at the end of this turn. */
    raft_term term;
    bool leads; /* As the workers were told: led, with its barrier applied, in `term`. */
    struct reads reads;
    struct ingest_list ingests;
    struct ingest_list observed; /* For SABOTAGE_WATCH. */
    struct file_verdicts *file_verdicts;
    raft_term file_verdicts_term;          /* Of that worker's last step; 0 as a follower. */
    struct read_echo echo;                 /* As a follower. */
    struct read_echo heard[SIM_NODES_MAX]; /* As a leader: what each echoed, and in which term. */
    struct keyring keys;                   /* In memory. */
    struct keyring kept;                   /* In its file. */
    struct key_worker key;                 /* As long as it lives. */
    char node_key[48];                     /* What keys are wrapped to. */
    uint64_t timer_serials[CLOUD_TIMER_COUNT];
    struct whole_answer answers[WHOLE_ANSWERS_MAX]; /* A ring. */
    size_t answer_first;
    size_t answer_count;
};

/* One HTTPS request on its way. */
struct errand {
    struct site *site;
    struct http_call *call; /* NULL: nobody waits for it any more. */
    struct errand *next;    /* In the site's list, while somebody waits. */
    raft_term term;         /* Of the node, when it began the call. */
    unsigned references;    /* Events that have it. */
    bool lost;              /* Its reply will not come. */
    bool once;              /* The client never sends it again. */
    char *method;
    char *path; /* Without the host. */
    char *authorization;
    char *body;
    unsigned code; /* The reply. */
    char *reply;
    unsigned retry_after_s;
    unsigned held_ms; /* The cloud keeps the reply back so long. */
};

struct http_client {
    struct site *site;
    struct errand *errands;
};

/* ---- The cloud ---- */

struct module {
    char id[32];
    char cluster_id[STORE_ID_SIZE_MAX + 1];
    char serial[STORE_SERIAL_SIZE_MAX + 1];
    bool is_present;
    bool is_disabled;
    const struct site *maker;
    raft_term term; /* In which its maker led. */
};

struct sighting {
    uint64_t key; /* Of the external id; 0: free. */
    uint64_t body;
    unsigned created;
};

struct vendor {
    struct module modules[WHOLE_MODULES_MAX];
    size_t module_count;
    struct sighting sightings[WHOLE_SIGHTINGS_MAX];
    uint64_t bearer_count;
    uint64_t bearers_revoked; /* Those up to this number. */
    uint64_t limited_until_ms;
    uint64_t down_until_ms;
};

struct whole_temper { /* Of the cloud and the way to it. */
    unsigned latency_max_ms;
    unsigned unreachable_percent;
    unsigned reply_lost_percent;
    unsigned twice_percent;
    unsigned error_percent;
    unsigned portal_percent;
};

/* ---- Clients ---- */

/* The parts of a message, in the order of its log. */
enum part_kind {
    PART_ARRIVAL,
    PART_VERDICT,
    /* One for each recipient. */
    PART_RESULT,
    PART_END = PART_RESULT + WHOLE_RECIPIENTS_MAX,
    /* The message from its start to its end, as a feed submits it that has read all lines. */
    PART_WHOLE,
    /* No part of a message: the verdict on the file whose number is in `mid`. */
    PART_FILE_VERDICT,
};

/* What happened to one message; its MID is its index + 1. */
struct whole_message {
    bool is_in_parts;
    bool is_spam;
    /* The number of its attachment, up to WHOLE_FILES; 0: none. */
    unsigned file;
    unsigned recipient_count;
    bool bounces[WHOLE_RECIPIENTS_MAX];
    uint64_t at_ms[PART_WHOLE];
    /* Its parts with their repetitions, and how many of those were acknowledged. */
    unsigned part_count;
    unsigned acknowledged_count;
    /* Its parts with the arrival that are not acknowledged, and the submissions under way that have one. */
    unsigned open_arrival_count;
    /* Of its records, as the last deletion that was proposed has it. */
    uint64_t first_sequence;
    bool is_deleted;
};

struct whole_part {
    uint64_t mid;
    enum part_kind kind;
};

static inline bool part_has_arrival(struct whole_part part)
{
    return part.kind == PART_ARRIVAL || part.kind == PART_WHOLE;
}

struct feed {
    struct world *world;
    unsigned number;
    struct whole_part batch[WHOLE_BATCH_MAX];
    unsigned count;
    bool under_way;
    unsigned asked; /* Counts questions: an answer to another one is stale. */
};

/* One who reads and swaps. */
struct contender {
    struct world *world;
    unsigned number;
    unsigned asked;
    bool under_way;
    unsigned at;                    /* Which register, */
    size_t operation;               /* and which of its operations. */
    struct site *site;              /* That was asked, */
    unsigned life;                  /* in which life. */
    uint64_t seen[WHOLE_REGISTERS]; /* The versions that were read last. */
};

enum lone_state { LONE_ALONE, LONE_LOCKING, LONE_ASKING, LONE_UNLOCKING, LONE_JOINED };

/* An appliance that stands alone: a store and workers, no raft. */
struct lone {
    struct sim_node node; /* Its world, id and store; nothing else of it is used. */
    struct site site;
    uint64_t index;
    enum lone_state state;
    unsigned asked;
    char name[16];
    char serial[32];
    char token[17]; /* That it asks with. */
};

struct whole_cases;

struct whole {
    struct whole_cases *cases; /* NULL without --cases. */
    struct lone lones[WHOLE_LONES];
    uint64_t join_token_count;
    raft_term term_leaders[SIM_INDEX_MAX]; /* By term: id of the node that led in it. */
    struct site sites[SIM_NODES_MAX];
    struct vendor vendor;
    struct whole_temper temper;
    struct keyring keys; /* Of appliances that stand alone. */
    uint64_t random;     /* Of its own. */
    bool healed;
    struct feed feeds[WHOLE_FEEDS];
    struct whole_message messages[WHOLE_RECORDS_MAX];
    uint64_t message_count;
    uint64_t part_count;
    bool is_malicious[WHOLE_FILES + 1];
    struct whole_part backlog[WHOLE_BACKLOG_MAX];
    unsigned backlog_count;
    struct contender contenders[WHOLE_CONTENDERS];
    struct history registers[WHOLE_REGISTERS];
    uint64_t moment;
    unsigned term_exporters[SIM_INDEX_MAX]; /* By term: number + 1 of the node that exports. */
    size_t counts[WHOLE_COUNT_COUNT];
};

/* What an event of ours is about. */
struct whole_event {
    struct lone *lone; /* Whose turn ends after it, or NULL. */
    void (*run)(void *context, uint64_t argument);
    void *context;
    uint64_t argument;
};

/* whole_node.c */
void whole_start(struct world *world);
void whole_heal(struct world *world);
void site_open(struct sim_node *node);
void site_crash(struct sim_node *node);
void site_applied(struct sim_node *node);
void site_turn(struct sim_node *node);
MUST_USE struct status site_propose(struct site *site, const struct command *command,
                                    cloud_proposed done, void *argument);
struct site *whole_leader(struct world *world);    /* Who thinks so, at random; NULL. */
struct store *whole_furthest(struct world *world); /* Of the node that has applied most. */
uint64_t whole_level(const struct world *world);   /* That its members say they know. */
uint64_t site_now_ms(const struct site *site);     /* Wall clock. */
/* As consensus_read(). */
MUST_USE struct status site_read(struct site *site, struct read_barrier *barrier,
                                 read_barrier_done done);
void site_turn_reads(struct site *site);
/* The round that a message carries, and what one that arrived brought. */
uint64_t site_round(struct sim_node *from, const struct raft_message *message);
void site_heard(struct sim_node *to, const struct flight *flight);
unsigned whole_draw(struct world *world, unsigned low, unsigned high);
bool whole_chance(struct world *world, unsigned percent);
/* Run later: on a node, if it lives the same life then; or with `site` NULL in any case. */
void whole_later(struct world *world, struct site *site, uint64_t delay_ms,
                 void (*run)(void *context, uint64_t argument), void *context, uint64_t argument);
void whole_run_event(void *payload);

/* whole_http.c */
void errand_release(struct errand *errand);   /* One reference. */
void http_forget(struct http_client *client); /* The node crashed. */

/* whole_vendor.c */
void vendor_serve(struct world *world, struct errand *errand);
void vendor_reply(struct errand *errand, unsigned code, json_t *body);
bool vendor_bearer(struct world *world, struct errand *errand, unsigned *client);
/* To casebooks, modules and response actions; false with a 401, 403 or 404 as the reply. */
bool vendor_lets_in(struct world *world, struct errand *errand);
const struct sighting *vendor_sighting(const struct world *world, const char *external_id);

/* whole_module.c */
bool module_serve(struct world *world, struct errand *errand);
void module_portal(struct world *world);

/* whole_key.c */
extern const char whole_cluster_id[];
void key_open(struct site *site); /* The node starts. */
void key_crash(struct site *site);
void key_turn(struct site *site);
void key_open_lone(struct lone *lone);
/* The key that an admitted node is given; false: the leader does not have it yet. */
bool key_admit(struct site *leader, struct keyring *out);
void key_admitted(struct lone *lone, const struct keyring *ring);
/* Another certificate for the node's key. */
struct slice whole_certificate(struct world *world, struct arena *arena, uint64_t node_id);
/* As the handlers seal, by the keyring of the node. */
struct slice whole_seal(const struct site *site, struct arena *arena,
                        const struct seal_purpose *purpose, const char *plain);

/* whole_key_check.c */
void key_check_applied(struct sim_node *node, const struct command *command);
bool key_is_settled(struct world *world, struct store *store);
void key_check_end(struct world *world);

/* whole_lone.c, whole_join.c */
MUST_USE struct status lone_propose(struct lone *lone, const struct command *command,
                                    cloud_proposed done); /* With the lone. */
void lone_join(struct lone *lone);
void lone_unlock(struct lone *lone, const char *reason);
void lone_start(struct world *world);
void lone_turn(struct lone *lone);
struct lone *lone_of(struct world *world, uint64_t node_id); /* NULL: not one of them. */

/* whole_operator.c, whole_feed.c */
void operator_start(struct world *world);
void feed_start(struct world *world);
bool feed_idle(const struct world *world);
void feed_poke(struct world *world);
/* A feed that is idle submits a late part of this message once more, at once. */
void feed_bring_again(struct world *world, uint64_t mid);

/* whole_deletion.c, whole_alert.c */
void deletion_start(struct world *world);
void deletion_note_applied(struct world *world, const struct command *command);
void alert_start(struct world *world);
void alert_check_applied(struct sim_node *node, const struct command *command);

/* whole_mail.c */
/* Decide what happens to one more message, and add its parts to the backlog. False: no space. */
bool mail_add(struct world *world, bool is_in_parts);
/* One of the files turns out to be malware. */
void mail_add_verdict(struct world *world);
struct message_record mail_record(const struct whole *whole, struct whole_part part,
                                  struct arena *arena);
/* Some messages have no form in the cloud. */
uint64_t mail_kind(const struct whole *whole, uint64_t mid);
/* A list of struct record_view: those of the message that were flushed. */
struct codec_list mail_revisions(const struct world *world, struct store *store, uint64_t mid,
                                 struct arena *arena);
void mail_check_end(struct world *world, struct store *store);

/* whole_register.c */
void register_start(struct world *world);
void register_check(struct world *world);

/* whole_check.c */
const char *whole_count_name(enum whole_count count);
void whole_check_departure(struct site *site, const struct errand *errand);
void whole_check_new_module(struct world *world, const struct module *made);
void whole_check_leader(const struct sim_node *node);
/* A command was applied, here first of all nodes. */
void whole_check_applied(struct sim_node *node, struct slice entry, uint32_t refusal);
bool whole_is_settled(struct world *world);
void whole_check_end(struct world *world);

#endif
