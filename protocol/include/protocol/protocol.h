/*
 * The admin RPC: every message, declared once; methods.h has the methods. The server includes this header
 * too, so that both sides are compiled from the same tables; docs/reference/rpc.md is generated from them and
 * `rpc.describe` returns them.
 *
 * Protocol: MessagePack-RPC over a UNIX socket (the caller is who the kernel says) or mutual TLS
 * (the caller is who the certificate says). A request is [0, id, method, [params]] with id a 32-bit
 * number and exactly one params map (an absent or empty array is an empty map), the response
 * [1, id, error, result], error nil or [code, message]. Maps are keyed by field names (codec
 * dialect CODEC_NAMES): unknown fields are ignored, absent optional ones are zero. Times are ms
 * since 1970-01-01 UTC. Requests of one connection may be answered in any order.
 *
 * Every params map may also hold the fields of struct rpc_options.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_PROTOCOL_H
#define PROTOCOL_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/address.h"
#include "base/codec.h"
#include "base/coded.h"
#include "base/coded_field.h"
#include "base/status.h"
#include "protocol/host_messages.h"
#include "protocol/record.h"
#include "protocol/record_danger.h"

#define RPC_PROTOCOL_VERSION 1
#define RPC_FRAME_SIZE_MAX (1U << 20U) /* Bytes of one message; a longer one ends the connection. */
#define RPC_DEPTH_MAX 10               /* Containers within each other. */
#define RPC_VALUES_MAX 131072          /* Values in one message: some 1000 records of 100 each. */
#define RPC_METHOD_SIZE_MAX 48         /* Bytes of a method's name. */
#define RPC_DEADLINE_DEFAULT_MS 10000U
#define RPC_DEADLINE_MAX_MS 120000U
#define RPC_RECORDS_MAX 1000 /* In one records.submit. */
#define RPC_LIST_MAX 1000    /* Rows of one answer; page on with the field the method names. */

/* Sizes of texts and bytes, in bytes, and counts; those of the domain are the state's own. */
#define RPC_LEVEL_MAX 65535          /* Levels of commands. */
#define RPC_NAME_SIZE_MAX 64         /* Nodes, operators, credentials, clusters, feeds, versions. */
#define RPC_WORD_SIZE_MAX 32         /* One of a few words: a role, a state, a region. */
#define RPC_ID_SIZE_MAX 128          /* Cloud ids, and ids of records. */
#define RPC_EXTERNAL_ID_SIZE_MAX 256 /* What a record is called in the cloud. */
#define RPC_ACTOR_SIZE_MAX 128       /* "uid 0 (root)", an operator, a node. */
#define RPC_TEXT_SIZE_MAX 512        /* A sentence: comments, reasons, errors. */
#define RPC_SCOPES_SIZE_MAX 4096     /* Scopes, separated by a space. */
#define RPC_PEM_SIZE_MAX 32768       /* A certificate with those that issued it. */
#define RPC_SIGNATURE_SIZE_MAX 128   /* ECDSA on P-256: at most 72. */
#define RPC_SECRET_SIZE 32           /* A join secret, the cluster key. */
#define RPC_PASSWORD_SIZE_MAX 512    /* Of an API client. */
#define RPC_REGISTRATION_TOKEN_SIZE_MAX                                                            \
    1024                            /* 32 in fact; the node says what is wrong with others. */
#define RPC_TOKEN_ID_SIZE 16        /* Hexadecimal digits. */
#define RPC_FINGERPRINT_SIZE_MAX 64 /* Hexadecimal digits of a SHA-256. */
#define RPC_DIGEST_SIZE_MAX 96      /* An index, a colon, hexadecimal digits. */
#define RPC_FORWARD_SIZE_MAX (RPC_FRAME_SIZE_MAX - 4096U) /* A forwarded call fits one frame. */
#define RPC_MEMBERS_MAX 100                               /* 50, and those that were removed. */
#define RPC_PROBLEMS_MAX 64
#define RPC_FINDINGS_MAX 128
#define RPC_CREDENTIALS_MAX 16
#define RPC_FEATURES_MAX 16         /* Of one credential. */
#define RPC_DISCARDED_MAX 8         /* Kinds of what a reset throws away. */
#define RPC_TOKEN_TTL_MAX_S 604800U /* A week. */
#define RPC_OPERATOR_DAYS_MAX 825U
#define RPC_ERROR_SIZE_MAX                                                                         \
    2048 /* Bytes of an error's message: every reason to refuse a join at once. */

/*
 * Errors on the wire. Numbers are stable; clients branch on them, people read the message, which
 * says why and what helps. RPC_REFUSED + n carries refusal n of the state (its stable name stands
 * in the message in brackets: "[registered] ..."). Where something helps, the message says so after a
 * newline: "[registered] node b is registered on its own\nRun `muster registration deregister` ...".
 */
enum rpc_error {
    RPC_OK = 0,
    RPC_INVALID = 1, /* The request; retrying unchanged cannot help. */
    RPC_UNKNOWN_METHOD = 2,
    RPC_NOT_FOUND = 3,
    RPC_UNAUTHORIZED = 4,
    RPC_NO_QUORUM = 5,       /* Nothing was changed. */
    RPC_UNREACHABLE = 6,     /* The leader, or the cluster to join, cannot be reached, or another
                                answers there; nothing was changed. */
    RPC_OUTCOME_UNKNOWN = 7, /* It may have taken effect: look before you repeat. */
    RPC_BUSY = 8,            /* A limit was reached; the same request may succeed later. */
    RPC_TIMEOUT = 9,         /* The deadline passed; nothing was changed. */
    RPC_FULL = 10,           /* No space left. */
    RPC_INTERNAL = 11,
    RPC_SUSPENDED = 12, /* The node takes no part for now, its disk failed: nothing was changed. The
                           message begins with the kind in brackets: "[disk-full] ...". */
    RPC_REFUSED = 1000,
};

/* The exit code of a program for an error: 0 ok, 1 error, 2 usage, 3 refused or not found, 4 not
 * reachable or no quorum, 5 not authorised, 6 outcome unknown, 78 bad configuration. */
int rpc_exit_code(enum rpc_error error);
enum rpc_error rpc_error_of_status(enum status_code code);
enum status_code rpc_status_of_error(uint64_t error);

/* Fields that any params map may hold besides the method's own. */
struct rpc_options {
    uint64_t
        deadline_ms; /* From arrival; 0: RPC_DEADLINE_DEFAULT_MS. At most RPC_DEADLINE_MAX_MS. */
    bool stale;      /* Reads: answer from this node's own state, whoever leads. */
    struct slice comment;        /* The operator's words, for the audit. */
    struct slice session;        /* Of session.open: whose call this is. Never traced. */
    bool download;               /* The result goes into a file; for the access log. */
    struct slice client_address; /* Who sent an API token as `session`, or another secret. */
    bool named_errors; /* An error with a name has [name, values...] in place of a nil result. */
};
extern const struct codec rpc_options_codec;

/* No fields. */
struct rpc_empty {
    uint64_t reserved;
};
extern const struct codec rpc_empty_codec;

/* Answer of changes that have nothing else to say. */
struct rpc_done {
    struct slice message; /* One sentence. */
};
extern const struct codec rpc_done_codec;

/* The archive should have answered for this period, and did not. Both times are included; all is zero if nothing is
 * missing. What the cluster still has of the period is in the answer. */
struct rpc_missing {
    uint64_t since_ms;
    uint64_t until_ms;
    struct slice reason;
    struct coded reason_coded;
};
extern const struct codec rpc_missing_codec;

/* Records from before these times have been deleted: no archive is enabled, or they have expired there. A time is 0
 * unless the answer is about that kind of record, and its period begins earlier. */
struct rpc_deleted {
    uint64_t mail_before_ms;
    uint64_t web_before_ms;
    /* Later records of the period were deleted while their dates lay in the future. An archive is not asked for them. */
    bool misdated;
};
extern const struct codec rpc_deleted_codec;

#define RPC_DELETED_TEXT_SIZE 210

/* Add what another answer says. */
void rpc_deleted_add(struct rpc_deleted *all, struct rpc_deleted one);

/* One sentence with times in UTC. False if nothing was deleted. */
bool rpc_deleted_text(struct rpc_deleted deleted, char out[RPC_DELETED_TEXT_SIZE]);

/* Where an answer comes from: stands in the answers of reads. */
struct rpc_freshness {
    uint64_t index;  /* Log index applied. */
    bool stale;      /* Asked for, or given because there is no leader. */
    uint64_t age_ms; /* Stale: since the leader was last heard; 0 otherwise. */
    struct rpc_missing missing;
    struct rpc_deleted deleted;
    /* Of searches and reports: records of an earlier release did not all have their new keys. */
    bool reindexing;
    /* Of a question about recipients: a message that fits the rest of it has more than are stored. */
    bool recipients_cut;
    /* Of a question about this fact: it is not stored of a message that fits the rest. */
    bool lacks_tls_in;
    bool lacks_tls_out;
    bool lacks_from_domain;
    bool lacks_reply_to;
    bool lacks_reply_address;
    /* Scans without their message that bear on the answer, at least. */
    uint64_t lone_scans;
    /* Of struct rpc_note: all that a reader must be told (answer_notes.h). They are never stored. */
    struct codec_list notes;
};
extern const struct codec rpc_freshness_codec;

/* ---- cluster ---- */

struct rpc_member {
    uint64_t node_id;
    struct slice name;
    struct slice serial;
    struct slice standing; /* standalone, joining, member, leaving, removed */
    struct slice role;     /* voter, standby, spare, none */
    bool leader;
    bool self;
    bool connected; /* As the leader sees it. */
    struct slice version;
    struct slice peer_address;
    struct slice rpc_address;
    uint64_t lag;          /* Entries behind the leader's log. */
    uint64_t heard_ms_ago; /* By the leader. UINT64_MAX: never. */
    uint64_t certificate_not_after_ms;
    /* It receives a state transfer, as the sender and the node itself know. */
    bool catching_up;
    uint64_t image_done;     /* Bytes. */
    uint64_t image_size;     /* 0: the transfer is being prepared. */
    uint64_t image_rate;     /* Bytes per second. */
    uint64_t level;          /* Of commands that its program knows. */
    struct slice quarantine; /* none, told, asked, out: see struct rpc_quarantine. */
    struct slice damage;     /* What is damaged of its data; empty when nothing is. */
    /* Its clock, against those of the other members: agrees, ahead or behind. Empty: not compared. */
    struct slice clock;
    /* How far it is ahead or behind. */
    uint64_t clock_skew_s;
    /* When it got its standing. */
    uint64_t since_ms;
    struct rpc_host host;
};
extern const struct codec rpc_member_codec;

struct rpc_problem {
    struct slice what;   /* One sentence. */
    struct slice remedy; /* What to do. */
    struct slice about;  /* node (the one that answers), cluster, members, registration, export,
                            store, mail, host, event; empty where it does not matter. */
    bool severe;         /* Something does not work; otherwise it is going to. */
    struct slice topic;  /* "disk:mx2": stays the same while its words change. May be empty. */
    /* With these a client words it itself: catalogue/problems.txt. Empty before 0.4.0. */
    struct slice code;
    struct codec_list values; /* coded_value */
};
extern const struct codec rpc_problem_codec;

#define RPC_LEFTOVERS_MAX 16
#define RPC_LEFTOVERS_SIZE_MAX 8192 /* Bytes, when they are packed. */

/* A registration that was forgotten, and that the cloud may still have. */
struct rpc_leftover {
    struct slice through;
    struct slice region;
    struct slice machine; /* The serial number, if no node with it is known. */
    struct slice serial;
    struct slice device_id;
    struct slice tenant;
    bool member; /* Its machine is one now. */
    uint64_t forgotten_at_ms;
};
extern const struct codec rpc_leftover_codec;

#define RPC_REGISTRANTS_MAX 384

/* An appliance that a registration can belong to. */
struct rpc_registrant {
    struct slice name;
    struct slice serial;
    struct slice registration; /* As in rpc_entry; empty if muster does not look there. */
    bool suggested;            /* registration.register would take it if none is named. */
};
extern const struct codec rpc_registrant_codec;

#define RPC_REGISTRATION_METHODS_MAX 16

/* What clients must know of a registration method. store/registration_method.h explains the properties. */
struct rpc_registration_method {
    struct slice name;
    bool is_recorded;
    bool is_module;
    bool needs_token;
    bool is_movable;
    bool enables_export;
};
CODEC_LIST_OF(rpc_registration_methods, struct rpc_registration_method);

struct rpc_registration {
    struct slice state; /* disabled, enabled, registering, registered, deregistering, failed */
    struct slice region;
    struct slice mode;
    struct slice machine; /* Name of the registered node, or of an appliance without one. */
    struct slice serial;
    struct slice device_id;
    struct slice tenant;
    uint64_t epoch;
    uint64_t since_ms;
    uint64_t attempt;
    uint64_t next_try_ms;
    struct slice error_code; /* While registered: the cloud does not take the device. */
    struct slice error;
    uint64_t not_after_ms;          /* Of the device certificate. */
    struct rpc_freshness freshness; /* In the answer of registration.status only. */
    struct slice through;           /* "appliance": it registered itself. "connector": its
                                       connector program does. "relay". Empty: by `sse_url`. */
    bool unconfirmed;               /* The connector program said that it was registered before. */
    struct slice url;               /* Where the cloud reaches the relay. */
    /* Registered through the appliance: proven, unproven (both: muster saw it), recorded (not
     * verified), or gone (it was deregistered there, and the state is "enabled"). */
    struct slice verified;
    bool lost;                   /* The registered machine is not a member. */
    bool outdated;               /* Perhaps: nobody has confirmed it since a recovery or restore. */
    struct codec_list leftovers; /* rpc_leftover */
    struct coded error_coded;
    struct slice appliance; /* Its name, with the method "appliance". */
    bool misplaced;         /* It was recorded for a server; registration.register corrects that. */
    struct codec_list appliances; /* rpc_registrant; not in cluster.status. */
    union rpc_registration_methods methods;
};
extern const struct codec rpc_registration_codec;

struct rpc_export {
    uint64_t produced; /* = delivered + pending + dead_lettered + discarded + not_selected. */
    uint64_t delivered;
    uint64_t pending;
    uint64_t dead_lettered;
    uint64_t discarded;
    uint64_t duplicates;
    bool paused;
    struct slice pause_reason;
    uint64_t delivered_at_ms;
    uint64_t cloud_pause_until_ms;
    struct slice cloud_pause_reason;
    uint64_t outbox_max;
    struct slice exporter; /* Name of the leader, who alone exports. */
    struct slice state;    /* idle, sending, waiting, paused, not enabled, no credentials ... */
    struct slice last_error;
    uint64_t bundles_sent; /* By this leader in this term. */
    uint64_t
        quota_remaining; /* Calls left in the window as the cloud said last; UINT64_MAX: unknown. */
    struct rpc_freshness freshness;
    uint64_t quota_limit;     /* The organisation's calls an hour, as the cloud said; 0: not yet. */
    uint64_t calls_last_hour; /* By this cluster: bundles, and tokens asked for. */
    struct slice enabled;     /* yes, no, or by registration: what allows it to send. */
    struct slice omitted;     /* subjects, recipients, internal, web-urls, with commas; nothing */
    struct slice only;        /* "threats"; empty: all. While disabled: what enabling selects. */
    uint64_t not_selected;
    struct coded cloud_pause_reason_coded;
    struct coded last_error_coded;
    /* All that goes to Cisco XDR, with commas: threats or records, reports, cases, verdicts, lookups, relay.
     * Or "nothing". */
    struct slice sends;
};
extern const struct codec rpc_export_codec;

struct rpc_backup {
    /* recent, overdue or none. Empty below level 4, where snapshots are not recorded. */
    struct slice state;
    /* Of the last snapshot. `node` is empty if that host is no longer a member. */
    uint64_t saved_at_ms;
    struct slice node;
    /* The saved recovery key: lasting, temporary (until the next rotation), outdated or none. */
    struct slice key;
    /* When the newest backup that has left its host was taken, and where it went; 0: none is known. */
    uint64_t copied_at_ms;
    struct slice copied_to;
};
extern const struct codec rpc_backup_codec;

struct rpc_cluster_status {
    struct slice cluster_id;
    struct slice name;
    struct slice standing;  /* Of the node that answers. */
    struct slice node_name; /* The node that answers. */
    uint64_t node_id;
    struct slice leader; /* Name; empty when there is none. */
    uint64_t term;
    bool quorum;
    uint64_t can_lose; /* Voters that may still fail, and leave a quorum that can write. */
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t last_index;
    struct slice library; /* "raft library 0.15.0, guarded" */
    struct slice version;
    struct slice digest;       /* "INDEX:hex" of this node. */
    struct codec_list members; /* rpc_member */
    struct rpc_registration registration;
    struct rpc_export export;
    struct codec_list problems; /* rpc_problem: what is wrong, and what to do. */
    uint64_t store_used;
    uint64_t store_max;
    uint64_t log_size;
    struct rpc_freshness freshness;
    uint64_t voters;  /* How many shall vote, of enough members: the cluster's setting. */
    uint64_t lineage; /* Of the cluster: 1 at first; every recovery adds one. */
    uint64_t recovered_at_ms;
    uint64_t level; /* Of commands that the cluster uses: what all members know. */
    /* Why new mail is not being stored: quorum, outbox, disk, or silence (of all appliances). Empty
     * if nothing is known to stop it. */
    struct slice not_storing;
    struct rpc_backup backup;
    /* The end of the certificate for Microsoft 365; 0 unless a tenant is connected. */
    uint64_t m365_not_after_ms;
    uint64_t open_cases;
    uint64_t open_alerts;
    /* Changes whenever an alert does. */
    uint64_t alert_changes;
    /* rpc_problem: what has happened within a day and deserves one notice, though nothing is wrong. */
    struct codec_list events;
};
extern const struct codec rpc_cluster_status_codec;

struct rpc_members {
    struct codec_list members;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_members_codec;

struct rpc_cluster_init {
    struct slice name;
};
extern const struct codec rpc_cluster_init_codec;

/* What all members do alike. */
struct rpc_settings {
    uint64_t voters;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_settings_codec;

/* What is 0 stays as it is. */
struct rpc_settings_set {
    uint64_t voters; /* 1, 3, 5 or 7. */
};
extern const struct codec rpc_settings_set_codec;

struct rpc_token_create {
    uint64_t ttl_s;        /* 60 to 604800; 0: 3600. */
    struct slice for_name; /* Optional. */
};
extern const struct codec rpc_token_create_codec;

struct rpc_token_created {
    struct slice token; /* Shown once; the secret part is not stored. */
    struct slice token_id;
    uint64_t expires_at_ms;
};
extern const struct codec rpc_token_created_codec;

struct rpc_token_id {
    struct slice token_id;
};
extern const struct codec rpc_token_id_codec;

struct rpc_token {
    struct slice token_id;
    struct slice state; /* usable, used, expired, revoked */
    uint64_t created_at_ms;
    uint64_t expires_at_ms;
    uint64_t used_at_ms;
    uint64_t used_by;
    struct slice for_name;
    struct slice created_by;
};
extern const struct codec rpc_token_codec;

struct rpc_tokens {
    struct codec_list tokens; /* rpc_token */
    struct rpc_freshness freshness;
};
extern const struct codec rpc_tokens_codec;

/* cluster.join, to the daemon of the node that wants to join. With `check` nothing is changed:
 * `problems` lists every reason that would refuse, `cluster` whom it would join. Otherwise the
 * answer comes when the node is a member (it restarts its consensus on the way; a client that loses
 * the connection asks cluster.status). */
#define RPC_UNCHECKED_SIZE_MAX 256

struct rpc_join {
    struct slice token;
    bool check;
    bool
        keep_records; /* Submit the node's own undelivered records to the cluster. Otherwise they are
                          only kept aside: node.saved. */
    /* Why to join even if its appliance cannot be read; for the audit. */
    struct slice unchecked;
};
extern const struct codec rpc_join_codec;

struct rpc_joined {
    bool check;
    struct slice cluster;
    struct codec_list problems; /* rpc_problem */
    struct slice message;
    struct slice cloud_check; /* unregistered, unreachable, or unused by this cluster */
    struct slice saved;       /* Folder in which the node's present life is kept aside. */
    uint64_t undelivered;     /* Records in it. */
    /* What muster saw at its appliance, as a sentence; empty if it does not log in there. */
    struct slice appliance_check;
};
extern const struct codec rpc_joined_codec;

/* cluster.admit, from a joining node to the cluster, over TLS with the token's CA fingerprint
 * verified and no client certificate: `proof` says that it has the token, or, of a token that names no
 * members, its `secret`. */
struct rpc_admit {
    struct slice token_id;
    struct slice secret; /* 32 bytes, or empty. */
    bool check;          /* Only say what would be refused. */
    struct slice name;
    struct slice serial;
    struct slice model;
    struct slice version;
    struct slice peer_address;
    struct slice rpc_address;
    struct slice request;      /* Certificate request (PEM) of the node key. */
    struct slice registration; /* The joiner's own registration state, by name. */
    uint64_t stated_at_ms;
    struct slice signature; /* Of the statement (see rpc_admit_statement), by the node key. */
    uint64_t level;         /* Of commands that its program knows (store/command.h). */
    struct slice proof;     /* join_proof_make(), or empty. */
    struct slice unchecked; /* As in rpc_join. */
    /* Only return the leader's `peer_address`. A leader before 0.4.0 ignores this, and goes on. */
    bool route;
    struct slice leftovers; /* The registrations that the joiner knows of, packed by its store. */
    /* The joiner's settings, and the free bytes of its data folder's disk. All are 0 from a node before 0.7.0. They
     * are not signed, because an older leader would build the statement without them. */
    uint64_t store_size_max_mib;
    uint64_t disk_reserve_mib;
    uint64_t disk_free;
};
extern const struct codec rpc_admit_codec;

struct rpc_admitted {
    struct codec_list problems; /* rpc_problem; empty when admitted. */
    struct slice cluster_id;
    struct slice cluster_name;
    struct slice ca_certificate;
    struct slice certificate;
    struct slice cluster_key; /* 32 bytes; a secret. */
    uint64_t key_epoch;
    struct slice cloud_check;     /* As in rpc_joined. */
    struct codec_list members;    /* rpc_member: whom to reach. */
    struct slice appliance_check; /* As in rpc_joined. */
    struct slice peer_address;    /* This and `level` are the whole answer to `route`. */
    uint64_t level;               /* Of the cluster; 0 from a leader before 0.5.0. */
};
extern const struct codec rpc_admitted_codec;

/* Is this node a member? Asked by a node that was admitted and hears nothing: a node id is a hash
 * of a key, and tells nothing to anyone who does not know it already. */
struct rpc_node_id {
    uint64_t node_id;
};
extern const struct codec rpc_node_id_codec;

struct rpc_standing {
    struct slice standing; /* joining, member, leaving, removed; none */
    uint64_t lineage;      /* Of the cluster: 1 at first; every recovery adds one. */
    struct slice reason;   /* Removed by a recovery: when, by whom, and what to do; or empty. */
};
extern const struct codec rpc_standing_codec;

/* cluster.rebuild, to a node whose data is damaged. With `check` nothing is changed. */
struct rpc_rebuild {
    bool check;
};
extern const struct codec rpc_rebuild_codec;

/* cluster.reset, to a node that its cluster has removed or left behind. With `check` nothing is
 * changed. */
struct rpc_reset {
    bool check;
    struct slice token; /* A join token of the cluster, or empty: whom it names is asked, too. */
};
extern const struct codec rpc_reset_codec;

struct rpc_discarded {
    struct slice cluster;    /* Whose data it is. */
    struct slice reason;     /* Why this node is no member. */
    struct codec_list items; /* What is thrown away: texts. */
    struct slice message;
};
extern const struct codec rpc_discarded_codec;

/* What a member whose data is damaged asks of the leader, of itself: to know of it (told), to take it
 * out of raft's configuration (asked), to let it in again with an empty log (none). */
struct rpc_quarantine {
    struct slice step;
    uint64_t life; /* Of the rebuild: random. */
    struct slice reason;
};
extern const struct codec rpc_quarantine_codec;

struct rpc_quarantined {
    struct slice step; /* Where it stands; "out": the configuration without it is committed. */
    struct slice why;  /* Why it is not out yet; may be empty. */
};
extern const struct codec rpc_quarantined_codec;

/* The bytes that a joiner signs: what it says of itself, bound to the token. */
MUST_USE struct status rpc_admit_statement(const struct rpc_admit *admit, struct buffer *out);

/*
 * A join token as text, "muster2." and base64url of: token id (8 bytes), secret (32), CA fingerprint (32),
 * cluster id (16), then up to 5 members, each the size of its RPC address (a byte), the address, and the
 * SHA-256 of its key (32), and a CRC-32C of all before it. The joiner talks to these members alone, and
 * proves that it has the secret without telling it.
 *
 * "muster1." is the same without the keys: any node with a certificate of the cluster is believed, and is
 * told the secret. Such a token is made as long as a member's program is of version 0.1.0.
 */
#define RPC_JOIN_TOKEN_ADDRESSES_MAX 5
#define RPC_CLUSTER_ID_SIZE 16 /* As bytes; twice as many hexadecimal digits. */
#define RPC_JOIN_TOKEN_SIZE_MAX 1024
struct join_token {
    uint8_t id[8];
    uint8_t secret[32];
    uint8_t ca_fingerprint[32];
    uint8_t cluster_id[RPC_CLUSTER_ID_SIZE];
    size_t address_count; /* 1 to RPC_JOIN_TOKEN_ADDRESSES_MAX */
    char addresses[RPC_JOIN_TOKEN_ADDRESSES_MAX][128];
    bool named; /* It has `keys`, as many as addresses. */
    uint8_t keys[RPC_JOIN_TOKEN_ADDRESSES_MAX][32];
};
/* STATUS_FULL: longer than RPC_JOIN_TOKEN_SIZE_MAX; with an address less it may fit. */
MUST_USE struct status join_token_format(const struct join_token *token, struct buffer *out);
/* STATUS_INVALID says what is wrong with it (cut, mistyped, another version), never its content. */
MUST_USE struct status join_token_parse(struct slice text, struct join_token *out);

/* Is this the SHA-256 of the key of a member that the token names? Of a token that names none, yes. */
bool join_token_names(const struct join_token *token, const uint8_t key_hash[32]);

#define RPC_BINDING_SIZE 32 /* What both ends of one TLS connection know: stream_binding(). */
#define RPC_PROOF_SIZE 64

/* The public half of the key that is derived from a token's secret: what the state keeps of it. */
MUST_USE struct status join_proof_key(const struct join_token *token, uint8_t out[RPC_SECRET_SIZE]);

/* By the secret half, over the connection and the joiner's statement, which has its key. */
MUST_USE struct status join_proof_make(const struct join_token *token, struct slice binding,
                                       struct slice statement, uint8_t out[RPC_PROOF_SIZE]);
bool join_proof_check(struct slice public_key, struct slice binding, struct slice statement,
                      struct slice proof);

struct rpc_remove {
    struct slice name;
    bool force;
};
extern const struct codec rpc_remove_codec;

struct rpc_name {
    struct slice name;
};
extern const struct codec rpc_name_codec;

/* ---- registration ---- */

/* In all requests that change the registration: `mode` is empty or "machine", and `machine` is
 * empty or the name of the node that the caller is connected to; anything else is refused. */
struct rpc_enable {
    struct slice region;
    struct slice mode;
    struct slice machine;
    struct slice through; /* "appliance", "connector", "relay"; empty: the configuration decides. */
    struct slice url;     /* Where the cloud reaches the relay. */
};
extern const struct codec rpc_enable_codec;

struct rpc_disable {
    struct slice mode;
    struct slice machine;
};
extern const struct codec rpc_disable_codec;

struct rpc_register {
    struct slice token; /* 32 lower-case hexadecimal digits; a secret. */
    struct slice mode;
    struct slice machine;
    struct slice appliance; /* Its name or serial number, with the method "appliance". */
};
extern const struct codec rpc_register_codec;

struct rpc_deregister {
    struct slice mode;
    struct slice machine; /* If given, it must be the one that is registered, too. */
    bool forget;          /* Do not ask the cloud: a person says that the device is gone there. */
};
extern const struct codec rpc_deregister_codec;

/* ---- credentials ---- */

struct rpc_confirm {
    uint64_t epoch; /* As registration.status showed it. */
};
extern const struct codec rpc_confirm_codec;

struct rpc_credential_select {
    struct slice name;
    bool other_organisation; /* Otherwise a change of organisation is refused. */
};
extern const struct codec rpc_credential_select_codec;

struct rpc_credential_add {
    struct slice name;
    struct slice client_id; /* Empty, like the region: that of the one to be replaced. */
    struct slice password;  /* A secret. */
    struct slice region;    /* Empty: the registration's region. */
    bool replace;           /* Otherwise a name that exists is refused. */
    bool force;             /* Replace one that works without asking the cloud about the new one. */
    /* As in rpc_credential_select, for replacing the selected one. */
    bool other_organisation;
};
extern const struct codec rpc_credential_add_codec;

struct rpc_feature {
    struct slice feature; /* casebook, pivot_menu, export */
    bool available;
    struct slice missing; /* The scopes that are missing, separated by a space. */
};
extern const struct codec rpc_feature_codec;

struct rpc_credential {
    struct slice name;
    struct slice client_id;
    struct slice region;
    bool selected;
    bool verified;
    uint64_t verified_at_ms;
    struct slice scopes;
    struct slice error;
    uint64_t put_at_ms;
    struct codec_list features; /* rpc_feature */
    struct slice organisation;  /* Its id; empty if the cloud has not told it. */
    struct coded error_coded;
};
extern const struct codec rpc_credential_codec;

struct rpc_credentials {
    struct codec_list credentials; /* rpc_credential */
    struct rpc_freshness freshness;
    struct slice portal_url; /* If the configuration replaces the region's. */
};
extern const struct codec rpc_credentials_codec;

/* ---- records ---- */

struct rpc_submit {
    struct slice feed;
    struct codec_list records; /* message_record (record.h); 1 to RPC_RECORDS_MAX. */
    bool inexact_times;        /* Another feed may have them with times a few seconds apart. */
    /* Optional: a random name for this run of the feed, and whether records.undo is to know it. */
    struct slice run;
    bool is_import;
    /* Records that are too old for a limit may be left out and counted, instead of failing the call. `records` may
     * then be empty, to ask for `mail_from_ms`. */
    bool skips_too_old;
};
extern const struct codec rpc_submit_codec;

struct rpc_submitted {
    uint64_t accepted;
    uint64_t duplicates;
    /* The cluster is at records_max or store_size_max_mib: its oldest records make room for these. */
    bool at_limit;
    /* Of both kinds, those that are older than their retention; the shortest such retention; and for how many days
     * after their storing they are kept all the same. */
    uint64_t expired;
    uint64_t retention_days;
    uint64_t grace_days;
    /* Records that got the times of their message, which is stored in another time zone. */
    uint64_t shifted;
    /* Records whose message is also stored in another year, and so counts twice. */
    uint64_t in_other_year;
    /* Records whose later lines were read first, and had joined an older message with the same MID. */
    uint64_t mixed;
    /* Records that were left out, the period in which they began, and why. */
    uint64_t too_old;
    uint64_t too_old_first_ms;
    uint64_t too_old_last_ms;
    struct slice too_old_reason;
    /* Only for a call without records: mail before this time has been deleted, and a limit is about to delete more. */
    uint64_t mail_from_ms;
    bool is_deleting;
};
extern const struct codec rpc_submitted_codec;

struct rpc_search_key {
    struct slice key; /* As below. */
    struct slice value;
};
extern const struct codec rpc_search_key_codec;

#define RPC_SEARCH_KEYS_MAX 8 /* Of one search. */

struct rpc_search {
    struct slice key;   /* Empty (any), or: record_key_kind_name() */
    struct slice value; /* Normalised by the server. */
    uint64_t since_ms;
    uint64_t until_ms;
    uint64_t before_sequence; /* Page on with the last row's, or with `next` of the answer. */
    uint64_t limit;           /* 0: 100; at most RPC_LIST_MAX. */
    struct codec_list also;   /* Of struct rpc_search_key: what the records have beside `key`. */
    struct slice serial;      /* Of the appliance; empty: any. */
    bool newest;              /* No effect: each message comes once. */
    /* A message comes again, whole, for each of its records; and the order is that of storing. */
    bool each_revision;
    /* `next_time_ms` of the answer. Without it, the record `before_sequence` must still be stored. */
    uint64_t before_time_ms;
    /* A text of words alone finds no web requests. For people, who type a caller's name. */
    bool hide_browsing;
};
extern const struct codec rpc_search_codec;

struct rpc_message {
    uint64_t mid;
    struct slice serial; /* Of the appliance; empty: any. Needed with an ICID. */
    uint64_t icid; /* Without a MID: of a connection that was refused before there was a message. */
};
extern const struct codec rpc_message_codec;

/* A message: all that its stored revisions say. Fate, external id and time are those of the newest. */
struct rpc_record {
    uint64_t sequence; /* Its place among others. */
    struct slice fate; /* pending, delivered, dead, discarded, not_selected */
    struct slice external_id;
    uint64_t stored_at_ms;
    struct message_record record;
    struct codec_list
        history;         /* Of struct message_outcome: what was true earlier. records.show only. */
    struct slice class;  /* record_class() */
    struct slice tls_in; /* record_tls_in() */
    /* Of record_results() and record_findings(). */
    struct codec_list results;
    struct codec_list findings;
    /* result_words_add() sets these: the worst of `findings`, and the scanners' verdicts in sentences (struct coded). */
    struct slice main_finding;
    struct codec_list scan;
    /* `case` on the wire: the case that has contained the message's campaign, or empty. */
    struct slice casebook;
    /* The message's verdicts or its case speak against a release: see record_danger.h. */
    bool dangerous;
    /* Only of held mail, as in struct danger. */
    uint64_t alert;
    bool judged_phishing;
    /* Of struct rpc_search_key: each value of record_detail(), with the name of its key. */
    struct codec_list details;
};
#define RPC_DETAILS_MAX 32
extern const struct codec rpc_record_codec;

struct rpc_records {
    struct codec_list records; /* rpc_record */
    bool more;
    uint64_t
        next; /* With `more`: where to go on, as before_sequence. The page may be short, even empty. */
    struct rpc_freshness freshness;
    /* The time of the record `next`, as before_time_ms. */
    uint64_t next_time_ms;
    /* The export is off and has never sent a record, so the `fate` of the records tells nothing. */
    bool export_unused;
};
extern const struct codec rpc_records_codec;

/* ---- export ---- */

struct rpc_export_enable {
    bool all; /* Also clean mail and ordinary web requests. */
};
extern const struct codec rpc_export_enable_codec;

struct rpc_select {
    struct slice only; /* As in rpc_export. */
};
extern const struct codec rpc_select_codec;

struct rpc_omit {
    struct slice omitted; /* As in rpc_export. It adds, unless its first word is "nothing". */
};
extern const struct codec rpc_omit_codec;

struct rpc_pause {
    struct slice reason;
};
extern const struct codec rpc_pause_codec;

struct rpc_page {
    uint64_t after; /* The last row's sequence; 0 from the beginning. */
    uint64_t limit; /* 0: 100; at most RPC_LIST_MAX. */
};
extern const struct codec rpc_page_codec;

struct rpc_dead_letter {
    uint64_t sequence;
    struct slice serial;
    struct slice id;
    struct slice reason;
    uint64_t at_ms;
    struct coded reason_coded;
};
extern const struct codec rpc_dead_letter_codec;

struct rpc_dead_letters {
    struct codec_list dead_letters; /* rpc_dead_letter */
    struct rpc_freshness freshness;
};
extern const struct codec rpc_dead_letters_codec;

struct rpc_sequence {
    uint64_t sequence; /* 0: all of them. */
};
extern const struct codec rpc_sequence_codec;

/* ---- saved lives: what a node was before it joined, kept aside in its data folder ---- */

struct rpc_saved_life {
    struct slice lineage;
    struct slice folder;
    struct slice state; /* looking, unread, empty, kept, submitting, submitted */
    uint64_t saved_at_ms;
    uint64_t undelivered; /* Records pending, and dead letters. */
    uint64_t given;       /* Of them, to the cluster. */
    struct slice error;
};
extern const struct codec rpc_saved_life_codec;

struct rpc_saved {
    struct codec_list lives; /* rpc_saved_life, oldest first */
};
extern const struct codec rpc_saved_codec;

struct rpc_lineage {
    struct slice lineage; /* Empty, to submit: all. */
};
extern const struct codec rpc_lineage_codec;

/* ---- operators and audit ---- */

struct rpc_operator_add {
    struct slice name;
    struct slice role; /* viewer, operator, admin, feed */
    uint64_t days;     /* 1 to 825; 0: 365. */
    bool replace;      /* Though there is one of this name with another role. */
    struct slice web;  /* A password for the web page in place of a certificate. A secret. */
};
extern const struct codec rpc_operator_add_codec;

/* Begins the lines after an operator's certificates that name the nodes: "muster-node ADDRESS KEY", the
 * key as the SHA-256 of SubjectPublicKeyInfo (DER) in hexadecimal digits. To readers of PEM they are nothing. */
#define RPC_NODE_LINE "muster-node "

struct rpc_operator_added {
    struct slice certificate; /* PEM, then the CA's, then RPC_NODE_LINEs. */
    struct slice key;         /* PEM; given once, not stored. A secret. */
    uint64_t not_after_ms;
    bool replaced; /* The certificate that this operator had is worth nothing now. */
};
extern const struct codec rpc_operator_added_codec;

struct rpc_operator {
    struct slice name;
    struct slice role;
    struct slice fingerprint; /* Hex. */
    uint64_t not_after_ms;
    bool web; /* Has a password for the web page. */
};
extern const struct codec rpc_operator_codec;

struct rpc_operators {
    struct codec_list operators; /* rpc_operator */
    struct rpc_freshness freshness;
};
extern const struct codec rpc_operators_codec;

struct rpc_operator_password {
    struct slice name;
    struct slice password; /* A secret: 12 characters or more. */
};
extern const struct codec rpc_operator_password_codec;

struct rpc_operator_role {
    struct slice name;
    struct slice role; /* helpdesk, viewer, operator or admin */
};
extern const struct codec rpc_operator_role_codec;

/* ---- Sessions: operators who came by the web page, and whose calls the gateway passes on ---- */

#define RPC_SESSIONS_MAX 256
#define RPC_ORIGIN_SIZE_MAX 63 /* An address without its port. */

struct rpc_session_open {
    struct slice name;
    struct slice password; /* A secret. */
    struct slice origin;   /* The browser's address. */
};
extern const struct codec rpc_session_open_codec;

struct rpc_invitation {
    struct slice code; /* A secret: it stands for the password in one session.open. */
};
extern const struct codec rpc_invitation_codec;

struct rpc_session {
    struct slice session; /* 32 random bytes, a secret: from session.open alone, once. */
    struct slice name;
    struct slice role;
    struct slice origin;
    uint64_t since_ms;
    uint64_t ends_ms; /* At the latest. */
    struct slice node;
    bool directory; /* The user is one of the directory. */
    bool proxy;     /* The user was named by the reverse proxy. */
    /* Where such a user signs out; empty if the proxy has no address for that. */
    struct slice sign_out;
};
extern const struct codec rpc_session_codec;

struct rpc_sessions {
    struct codec_list sessions; /* rpc_session */
};
extern const struct codec rpc_sessions_codec;

struct rpc_password {
    struct slice password; /* A secret. */
};
extern const struct codec rpc_password_codec;

struct rpc_certificate {
    struct slice kind; /* ca, node, operator, page, relay, m365 */
    struct slice name;
    struct slice state;     /* good; ending: in 30 days; ended; removed: refused at any time */
    uint64_t not_before_ms; /* 0: not known. */
    uint64_t not_after_ms;
    uint64_t days_left;
    struct slice fingerprint; /* Hex. */
};
extern const struct codec rpc_certificate_codec;

struct rpc_certificates {
    struct codec_list certificates; /* rpc_certificate */
    struct rpc_freshness freshness;
};
extern const struct codec rpc_certificates_codec;

/* Which lines of the audit; what is 0 or empty leaves all. */
struct rpc_audit_query {
    uint64_t after; /* The last row's sequence, or `next` of the page before. */
    uint64_t limit; /* 0: 100; at most RPC_LIST_MAX. */
    uint64_t since_ms;
    uint64_t until_ms;   /* Before it. */
    struct slice actor;  /* A part of it: "anna", "uid 0". */
    struct slice method; /* The command's whole name: "member_admit". */
    bool newest_first;   /* Then `next` is for `before`. */
    uint64_t before;     /* With newest_first: lines before this one; 0: from the newest. */
    struct slice action; /* One of AUDIT_ACTIONS (answer_words.h). */
};
extern const struct codec rpc_audit_query_codec;

struct rpc_audit_line {
    uint64_t sequence;
    uint64_t at_ms;
    struct slice actor;
    struct slice origin;
    struct slice command;
    struct slice target;
    struct slice outcome;
    struct slice comment;
    struct slice hash; /* Hex. */
    /* audit_line_word() sets these: what was done or tried, and the comment if muster wrote it. */
    struct coded deed;
    struct coded comment_coded;
};
extern const struct codec rpc_audit_line_codec;

struct rpc_audit {
    struct codec_list lines; /* rpc_audit_line */
    uint64_t next;           /* Go on after this sequence; 0: there is no more. */
    struct rpc_freshness freshness;
};
extern const struct codec rpc_audit_codec;

struct rpc_audit_verified {
    uint64_t lines;
    bool good;
    struct slice error;
    struct rpc_freshness freshness;
    uint64_t trimmed;    /* Lines before the first one that were let go, by audit_trim. */
    struct slice anchor; /* Hex: the hash of the last of them, from which the chain goes on. */
};
extern const struct codec rpc_audit_verified_codec;

/* ---- inspection ---- */

struct rpc_method_view {
    struct slice method;
    struct slice role;
    struct slice routing;
    struct slice summary;
    struct codec_list params;  /* texts: "name: type (limit)" */
    struct codec_list results; /* texts */
};
extern const struct codec rpc_method_view_codec;

struct rpc_description {
    uint64_t protocol;
    struct slice version;
    struct codec_list methods; /* rpc_method_view */
};
extern const struct codec rpc_description_codec;

struct rpc_version {
    struct slice version;
    struct slice library;
    uint64_t protocol;
    uint64_t pid;
    uint64_t uptime_ms;
};
extern const struct codec rpc_version_codec;

/* How this node itself is, whatever the cluster does: answered while it is suspended, too. */
struct rpc_node_status {
    struct slice name;
    bool suspended;
    struct slice kind; /* disk-full, no-inodes, quota, read-only, store-full, disk-error, damaged */
    struct slice reason;
    struct slice remedy;
    uint64_t since_ms;
    uint64_t next_try_in_ms; /* UINT64_MAX: not by itself. */
    uint64_t attempts;       /* That came to nothing. */
    struct slice last_try;   /* What the last one said. */
    bool readable;           /* Stale reads are answered. */
    uint64_t disk_free;      /* Bytes of the data folder's disk. */
    uint64_t disk_size;
    struct slice disk;            /* ok; low: it should be seen to; full: it takes no new entries */
    uint64_t aside;               /* Undelivered records in saved lives: node.saved.list. */
    uint64_t connections;         /* Of the admin RPC, open now. */
    uint64_t connections_refused; /* Since its start: too many, or too fast. */
    uint64_t connections_cut;     /* Idle or stuck for too long. */
    uint64_t requests_refused;    /* Told to wait: too many a second. */
    struct slice standing;        /* standalone, joining, member, removed; empty: it cannot say. */
    /* Its wall clock as it answers, and its setting. Both are 0 from a node of release 0.3.0. */
    uint64_t clock_ms;
    uint64_t store_size_max_mib;
    struct rpc_host host;
    /* The folder of damaged files that a finished rebuild has left, and its bytes on disk. Empty if there is none. */
    struct slice damaged_folder;
    uint64_t damaged_size;
};
extern const struct codec rpc_node_status_codec;

/* A digest for comparison between nodes. index 0 asks for the present one. `deep` reads all. */
struct rpc_digest {
    uint64_t index;
    bool deep;
    struct slice digest; /* The asker's own, if it is a member: hex. */
};
extern const struct codec rpc_digest_codec;

/* What the node that is asked sees of itself and of its way to the cloud. */
struct rpc_check {
    struct slice region; /* Whose hosts; empty: the registration's, else that of the credentials. */
};
extern const struct codec rpc_check_codec;

struct rpc_finding {
    struct slice group;   /* cloud, disk, files, node */
    struct slice subject; /* "visibility.amp.cisco.com:443", "fsync" */
    struct slice verdict; /* ok, unknown (not tried), warning, failure */
    struct slice code;    /* For programs: "ok", "name", "certificate-issuer", "full" ... */
    struct slice what;    /* One sentence. */
    struct slice remedy;  /* What to do; empty if nothing. */
};
extern const struct codec rpc_finding_codec;

struct rpc_findings {
    struct slice name;          /* Of the node. */
    struct codec_list findings; /* rpc_finding */
    uint64_t took_ms;
};
extern const struct codec rpc_findings_codec;

struct rpc_digest_view {
    uint64_t index;
    struct slice digest; /* Hex. */
};
extern const struct codec rpc_digest_view_codec;

/* Where a member is now. */
struct rpc_address_news {
    uint64_t node_id;
    struct slice peer_address;
    struct slice rpc_address;
    uint64_t said_at_ms; /* By itself, of its own clock; 0: as the state has it. */
};
extern const struct codec rpc_address_news_codec;

/* From member to member, as question and as answer: where I am, and where I believe the others. */
struct rpc_announce {
    struct slice version;   /* Of musterd. */
    uint64_t index;         /* Applied: how new the state's addresses are. */
    struct codec_list news; /* rpc_address_news; of the sender first. */
    uint64_t level;         /* Of commands that its program knows (store/command.h). */
    uint64_t key_epoch;     /* It holds the new cluster key of this epoch; 0: nothing to say. */
    struct slice key_check; /* By which that key is known. */
};
extern const struct codec rpc_announce_codec;

/* From the leader to the machine that is registered through its connector program: where is it with this
 * registration, which is in this state? */
struct rpc_connector_question {
    uint64_t epoch;
    struct slice state;
};
extern const struct codec rpc_connector_question_codec;

struct rpc_connector_answer {
    struct slice result; /* working, done, already, refused, failed */
    struct slice code;
    struct slice reason;
    struct slice guid; /* What the machine is registered as. */
    struct coded reason_coded;
};
extern const struct codec rpc_connector_answer_codec;

/* A call that a follower passes on, with who really asked. Only members may. */
struct rpc_forward {
    struct slice method;
    struct slice params; /* The one params map, as it came; may be empty. */
    struct slice actor;
    struct slice origin;
    uint64_t role;    /* enum rpc_role of the caller. */
    uint64_t node_id; /* The node that the caller is connected to. */
    uint64_t deadline_ms;
    struct slice binding; /* Of the caller's TLS connection, for a proof; or empty. */
};
extern const struct codec rpc_forward_codec;

/* ---- Roles ---- */

enum rpc_role {
    RPC_ROLE_ANYONE = 0, /* No certificate: cluster.admit alone, which proves itself. */
    RPC_ROLE_VIEWER = 1,
    RPC_ROLE_OPERATOR = 2,
    RPC_ROLE_ADMIN = 3,
    RPC_ROLE_PEER = 4, /* Another member's node certificate: may forward and announce. */
    RPC_ROLE_GATEWAY =
        5,             /* muster-web: may open sessions and see how the node is; below a viewer. */
    RPC_ROLE_FEED = 6, /* muster-feed: may only submit records. */
    RPC_ROLE_HELPDESK = 7, /* May only look up deliveries. */
    RPC_ROLE_MONITOR = 8,  /* An API token that may only read the gateway's metrics. */
};

const char *rpc_role_name(enum rpc_role role);

#endif
