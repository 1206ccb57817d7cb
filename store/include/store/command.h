/*
 * Commands: everything that can change the store, each declared once, as a struct here, a table of
 * fields and a row of command_table.h. A log entry carries a batch of them.
 *
 * A command holds all that apply needs: the leader stamps time, ids, nonces and keys into it, and
 * seals secrets before it is proposed (seal.h). Apply reads no clock, random, environment or
 * network.
 *
 * On the wire: [format version, type, stamp, body] as codec CODEC_TAGS (strict). Types and tags are
 * never renumbered or reused.
 *
 * Versions: each program knows commands up to a level (STORE_LEVEL). A cluster has a level, too: the
 * highest that every member is known to know. A command above the cluster's level is refused, by the
 * leader before it is proposed and, should it be proposed, by the state; so members of two versions
 * apply the same things. What a row of the store gains with a level is written by commands of that
 * level only, or by fields that command_encode_at() leaves out below it.
 * The cluster's level is raised by the leader and never falls.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_COMMAND_H
#define STORE_COMMAND_H

#include "store/alert_commands.h"
#include "store/command_table.h"
#include "store/gap_commands.h"
#include "store/mailbox_commands.h"
#include "store/move_commands.h"
#include "store/refusal.h"
#include "store/tenant_commands.h"
#include "store/values.h"

struct store;

/* Who asked, from where, when: written to the audit line of the same transaction. */
struct stamp {
    uint64_t at_ms;       /* The leader's clock, ms since 1970 UTC. */
    struct slice actor;   /* "uid 0", operator or node name; "muster" for the leader's workers. */
    struct slice origin;  /* Address, or "local on NODE"; "local": that worker's. */
    struct slice comment; /* The operator's own words; optional. */
};

/* Their numbers and all that belongs to each: command_table.h. */
enum command_type {
#define ROW(type, number, name, level, read, target, field) type = (number),
    COMMANDS(ROW)
#undef ROW
};

/* Above every type. Not every number below is one: see command_exists(). */
#define COMMAND_TYPE_COUNT 256

/* ---- The cluster and its members ---- */

/* The first command of every log: this node as a standalone cluster of one. Refused when the store
 * is not empty. */
struct cluster_init {
    struct slice cluster_id; /* 32 hex digits. */
    struct slice ca_certificate;
    struct slice sealed_ca_key; /* Purpose "ca_key", 0. */
    uint64_t key_epoch;         /* Of the cluster key that seals; from 1. */
    struct member member;
    struct codec_list leftovers; /* What it knew in the cluster that it left (store/leftover.h). */
};

/* `cluster init NAME`: the standalone node becomes the first member of a named cluster. */
struct cluster_form {
    struct slice name;
    uint64_t voters; /* As settings_set; 0: each leader's own configuration says. */
};

/* What all members shall do alike. 0 stays as it is. */
struct settings_set {
    uint64_t voters; /* How many members shall vote: 1, 3, 5 or 7. */
};

/* A standalone node locks itself (JOINING) before it asks a cluster, or unlocks (STANDALONE).
 * Locking is refused while a registration exists or is in doubt, and in a cluster; a FAILED
 * registration, of which nothing exists in the cloud, becomes ENABLED by it. */
struct standing_set {
    uint64_t standing;
};

struct join_token_create {
    struct slice token_id;    /* 16 hex digits, public. */
    struct slice secret_hash; /* SHA-256 of the secret part. */
    uint64_t expires_at_ms;
    struct slice for_name; /* Optional: only a node of this name may use it. */
};

struct join_token_revoke {
    struct slice token_id;
};

/* Consumes the token and adds the member (standing JOINING) in one step. `registration_state` is
 * what the joiner signed about itself: anything but disabled or enabled is refused. */
struct member_admit {
    struct slice token_id;
    struct member member;
    uint64_t registration_state; /* enum registration_state */
    struct slice statement;      /* The signed statement, kept for the audit. */
    uint64_t cloud_check;        /* enum cloud_check: what the cloud said of the serial. */
    bool unchecked;              /* Even if its appliance cannot be read. From level 3 on. */
    struct codec_list leftovers; /* What the joiner knows (store/leftover.h). */
};

#define STORE_JOIN_REFUSALS_MAX 3

/* For the audit: a join was refused because of the look at its appliance. Only the first
 * STORE_JOIN_REFUSALS_MAX of a token get a line, so that its holder cannot flood the audit. */
struct join_refuse {
    struct slice token_id;
    struct slice name; /* Of the node. */
};

/* Change what is known of a member: standing, addresses, version, certificate. Empty fields stay. A
 * level below the cluster's is refused. */
struct member_set {
    uint64_t node_id;
    uint64_t standing; /* 0 stays. */
    struct slice version;
    struct slice peer_address;
    struct slice rpc_address;
    uint64_t level; /* 0 stays. */
    struct slice certificate;
};

/* From now on the cluster uses commands of this level. Refused unless it is above the present one
 * and every member knows it. */
struct level_raise {
    uint64_t level;
};

#ifdef MUSTER_NEXT
/* Does nothing but be audited: what a new command of the next version would be. */
struct next_probe {
    struct slice text;
};
#endif

struct member_remove {
    uint64_t node_id;
    bool force;    /* The node is dead: `cluster remove --force`. */
    bool rollback; /* An admission that was not finished: the member leaves no trace. */
};

/* One step of a rebuild: to TOLD from NONE; to ASKED from anywhere, unless it is the last member whose
 * data is good; to OUT from ASKED, by the leader, when raft has let it go; to NONE from OUT, when its
 * empty log is ready, or from TOLD, when nothing is damaged after all. OUT and NONE must name the life
 * that asked. A step taken already is done again as nothing. */
struct member_quarantine {
    uint64_t node_id;
    uint64_t step; /* enum quarantine */
    uint64_t life; /* Random, new with each rebuild. */
    struct slice reason;
};

/* The leader's digest at an earlier checkpoint, for every replica to compare with its own.
 * Keeps the digest of this index in its turn. What the comparison finds changes nothing in the
 * state: store_divergence() tells it. */
struct checkpoint {
    uint64_t index;      /* Of the earlier one; 0: there is none yet. */
    struct slice digest; /* 16 bytes, or empty. */
};

/* The first command of a new lineage of the cluster, on the one node that goes on: it alone is a
 * member afterwards, open join tokens are revoked, and a registration whose machine is gone is its
 * own. It never comes through a log that others share: the node applies it to its copy of the state,
 * before that state begins a log (docs/developers/adr/0008-recovery.md). */
struct cluster_recover {
    uint64_t lineage; /* Present one + 1, or refused. */
    struct member member;
    struct slice source;         /* In words: "the log of a, up to 812" or "the snapshot of ...". */
    uint64_t from_index;         /* What the state was taken from. */
    uint64_t from_taken_ms;      /* A snapshot: when it was taken. Otherwise 0. */
    struct codec_list leftovers; /* What the node knew before a restore (store/leftover.h). */
};

/* An administrator ends the pause with which a restored snapshot begins. */
struct cluster_resume {
    uint64_t reserved; /* Always 0. */
};

/* Somebody was given the key that opens snapshots made under the cluster key of this epoch. */
struct recovery_key_take {
    uint64_t key_epoch;
};

/* ---- The cluster key (docs/developers/adr/0010-cluster-key.md) ---- */

/* The new key as one member is given it. */
struct key_holder {
    uint64_t node_id;
    struct slice wrapped; /* To the member's own key. */
    bool held;            /* It has said that it keeps it, durably. */
};

/* A new cluster key, wrapped to every member. Refused unless it is the next epoch, no other rotation
 * is under way, and the holders are the members there are. */
struct key_rotate {
    uint64_t epoch;
    struct slice check;        /* Derived from the key: what all must agree on. */
    struct slice reason;       /* In words; may be empty. */
    struct codec_list holders; /* struct key_holder */
};

/* To a member that was admitted since. One that was given it already keeps what it has. */
struct key_give {
    uint64_t epoch;
    struct slice check;
    uint64_t node_id;
    struct slice wrapped;
};

/* The member has unwrapped the key, found that it fits, and keeps it, durably. */
struct key_hold {
    uint64_t epoch;
    struct slice check;
    uint64_t node_id;
};

struct resealed {
    struct slice sealed; /* By the new key. */
};

/* The end of a rotation: every sealed secret of the state is replaced at once, and the old key is of
 * no use any more. Refused until every member holds the new one, and unless the secrets are those that
 * were opened: `before` is store_sealed()'s hash, `values` have its order. */
struct key_reseal {
    uint64_t epoch;
    struct slice check;
    struct slice before;
    struct codec_list values; /* struct resealed */
};

/* Sealed secrets of a state. */
#define STORE_SEALED_MAX (STORE_CREDENTIALS_MAX + STORE_ENTRIES_MAX + 10)

/* Somebody is given a sealed snapshot of a node's state: written down, changes nothing else. */
struct snapshot_take {
    struct slice node; /* Its name. */
};

/*
 * Let the oldest lines of the audit go, those up to `sequence` but never the newest, and at most
 * STORE_AUDIT_TRIM_MAX. The hash of the last one stays as the anchor that the chain goes on from, and
 * stands in the line that this command itself gets. The outcome's value is how many went.
 */
struct audit_trim {
    uint64_t sequence;
};

/* ---- Registration ---- */

struct registration_enable {
    struct slice region; /* A row of the server's region table; checked there. */
};

/* The same, with the way in which the cluster registers. */
struct registration_choose {
    struct slice region;
    struct slice through; /* A name of store/registration_method.h, not the empty one. */
    struct slice url;     /* Of a relay, and of no other way. */
};

/* An administrator says that this appliance was registered in its own interface. Refused unless that is the
 * method that was chosen, and nothing else is registered. */
struct registration_record {
    uint64_t node_id; /* Without `name`: a member, which is taken for the appliance. */
    struct slice serial;
    uint64_t epoch;    /* Present epoch + 1, or refused: someone else registered. */
    struct slice name; /* Of the appliance, for the audit. */
    bool corrects;     /* It replaces a registration that was recorded for a server. */
};

struct registration_disable {
    uint64_t reserved; /* Always 0. */
};

/* Intent: written before the cloud is asked. Refused unless the state is ENABLED or FAILED. */
struct registration_begin {
    struct slice mode;         /* "machine" or refused. */
    uint64_t node_id;          /* The machine; must be a member. */
    struct slice serial;       /* Its serial, as a check. */
    struct slice sealed_token; /* Purpose "registration_token" and the epoch this begin will have:
                                  the present one + 1. */
    struct slice sealed_key;   /* Device key, PEM. Purpose "device_key" and that epoch. */
    struct slice csr;          /* PEM. Both empty when a connector program has keys of its own. */
    uint64_t epoch;            /* Present epoch + 1, or refused: someone else began. */
    uint64_t key_epoch;
};

/* Progress and attempts; changes no state. A code while REGISTERED says that the cloud does not take
 * the device as it is (deleted, suspended, its certificate dead), until a note without one. */
struct registration_note {
    uint64_t epoch;
    struct slice registration_id; /* Given by the cloud when it accepted; empty stays. */
    uint64_t attempt;
    struct slice error;   /* Empty after success. */
    uint64_t next_try_ms; /* Wall clock; 0 if none is due. */
    struct slice code;    /* The cloud's; optional. */
    struct coded error_coded;
};

/* An answer of an older epoch is refused and changes nothing. Once REGISTERED, the same device's
 * answer renews certificate and not_after_ms. */
struct registration_complete {
    uint64_t epoch;
    struct slice device_id;
    struct slice tenant;
    struct slice certificate; /* Device certificate, PEM. */
    uint64_t not_after_ms;
    bool unconfirmed; /* The connector program said that it was registered before. */
};

/* Intent, before the cloud is asked for a new device certificate: whoever leads asks with the same
 * request until it answers. Refused unless REGISTERED, or while one is under way. */
struct registration_renew {
    uint64_t epoch;
    struct slice sealed_key; /* The new device key; as that of registration_begin. */
    struct slice csr;
    uint64_t key_epoch;
};

struct registration_fail {
    uint64_t epoch;
    struct slice code;  /* The cloud's, e.g. "token_expired". */
    struct slice error; /* One sentence and the remedy. */
    struct coded error_coded;
};

/* `cluster leave --hand-over NODE`: another member becomes the machine of a finished registration,
 * so that the present one may leave. The epoch, device and key
 * stay, and the serial that the cloud knows. */
struct registration_hand_over {
    uint64_t epoch;
    uint64_t node_id;    /* The new machine; must be a member. */
    struct slice serial; /* Its serial, as a check. */
};

struct deregistration_begin {
    uint64_t epoch; /* The present one. */
};

struct deregistration_complete {
    uint64_t epoch;
    bool forgotten; /* The cloud no longer knew the device. */
};

/* `registration deregister --forget`: a person says that nothing of it is left in the cloud, which is
 * not asked. From REGISTERING, REGISTERED and DEREGISTERING. Should the device be there after all,
 * its id is kept, and the next registration takes it over instead of making a second one. */
struct registration_forget {
    uint64_t epoch;
};

/* From this level on the state knows leftovers and organisations, and lets the registered appliance rejoin. */
#define REGISTRATION_OWNER_LEVEL 4

/* An administrator has compared with the portal: the cloud has the registration in the state, and no other. */
struct registration_confirm {
    uint64_t epoch; /* The present one. */
};

/* ---- Shared API credentials ---- */

struct credential_put {
    struct slice name;
    struct slice client_id;
    struct slice sealed_password; /* Purpose "credential/NAME" and the generation. */
    struct slice region;
    uint64_t generation; /* Present generation of this name + 1 (1 if new), or refused. */
    uint64_t key_epoch;
};

#define ORGANISATION_UNKNOWN "unknown" /* The cloud accepts an API client, and does not say. */

struct credential_verified {
    struct slice name;
    uint64_t generation; /* Another one than the stored: refused, it was replaced meanwhile. */
    bool valid;
    struct slice scopes; /* Granted, as the token endpoint gave them. */
    struct slice error;  /* Empty if valid. */
    /* Its id, or ORGANISATION_UNKNOWN. Empty unless valid, and below REGISTRATION_OWNER_LEVEL. */
    struct slice organisation;
    struct coded error_coded;
};

struct credential_select {
    struct slice name;
    uint64_t audit_seen; /* The node has compared the organisations of two API clients. */
};

struct credential_remove {
    struct slice name; /* The selected one is refused while others exist. */
};

/* ---- Records and export ---- */

#define STORE_LEVEL_PACKED_KEYS 2

/* Append a key to what becomes the `packed_keys` of a put with this serial, id and body. False when memory runs out. */
bool record_put_pack_key(const struct record_put *put, const struct index_key *key,
                         struct buffer *out);

/* Outcome value: how many of them were new; the rest were known already and changed nothing. */
struct records_put {
    struct slice feed;         /* Who produced them: "mail_logs C100V-1". */
    struct codec_list records; /* Of struct record_put; 1 to STORE_RECORDS_MAX. */
    /* From level 5 on, and optional: see store/imports.h. */
    struct slice run;
    bool is_import;
    /* Of struct record_source: the records of other commands, stored or in flight, whose facts went into these bodies
     * and keys. The put is overtaken unless the store has all of them. Left out below PRECONDITION_LEVEL. */
    struct codec_list sources;
};

/* Delivered and discarded records below `sequence` are dropped from the store (retention), with
 * their identity: such a record, offered again, is new. Undelivered ones and dead letters stay,
 * whatever is asked. One command passes at most STORE_TRIM_MAX sequences; the outcome's value is
 * how many it passed: as long as that is STORE_TRIM_MAX, propose the same once more. */
struct records_trim {
    uint64_t sequence;
};

/* As records_trim, but pending records go too, and count as discarded. If the export was enabled
 * since the leader decided, they stay, unless the store needs the space. */
struct pending_trim {
    uint64_t sequence;
    bool for_space;
};

#define RETENTION_DAYS_MAX 36500
#define RETENTION_FOREVER UINT32_MAX

/* How long the records of an enum retention_class are kept. */
struct retention_set {
    uint64_t retention_class;
    /* 1 to RETENTION_DAYS_MAX, or RETENTION_FOREVER. */
    uint64_t days;
};

/* Proposed by leaders of 0.3.0 only. Delete some thousand records that are too old at the stamp's time
 * (apply/expiry.h). Those that were pending count as discarded. The outcome's value is how many were deleted. */
struct records_expire {
    /* Not 0: instead, about so many of the oldest of the class, whatever their age. */
    uint64_t count;
    uint64_t retention_class;
    /* With `count`: pending records go too, as in pending_trim. */
    bool with_pending;
    bool for_space;
};

#define STORE_PURGE_MAX 1000000

/* A step that takes expired records out of the search index; it reads about so many entries. */
struct index_purge {
    uint64_t entries;
};

/* The highest number that is exact in every JSON reader. */
#define OUTBOX_UNLIMITED ((UINT64_C(1) << 53U) - 1)

/* Instead of a limit, from a leader of 0.3.0: the store is full and the archive is behind, so no record is taken. */
#define OUTBOX_CLOSED (OUTBOX_UNLIMITED - 1)

/* How many records may be pending while the export is enabled. Not 0. */
struct outbox_limit {
    uint64_t limit;
};

/* Go through some more of the records that the search index has in the released format, the oldest first, and give
 * them the present one (docs/developers/adr/0011-search-index.md). The outcome's value is how many sequences are left, at
 * most UINT32_MAX: as long as it is not 0, propose the same once more. */
struct index_convert {
    uint64_t seed;  /* Random; that of the first one counts. */
    uint64_t steps; /* Of 256 sequences; 1 to STORE_CONVERT_MAX. */
};

struct record_rekey {
    uint64_t sequence;
    /* All keys that the record has from now on: record_put_pack_key(). In a command with a `level`,
     * none says that it keeps its keys. */
    struct slice packed_keys;
};

/*
 * Give new keys to the records above `after` and up to `through`, which were stored before the
 * cluster had `level`, and rebuild the index behind them (search_index.h). A command of a level that
 * is not due, or whose `after` is not where the previous one ended changes nothing. The outcome's value is 1 from
 * the command that finishes the work.
 */
struct index_rekey {
    uint64_t after;
    uint64_t through;
    /* Of struct record_rekey, ascending. */
    struct codec_list records;
    /* Of 256 sequences that are indexed again; 1 to STORE_CONVERT_MAX. */
    uint64_t steps;
    /* Of the keys; 0: STORE_LEVEL_REKEY. From level 4 on. */
    uint64_t level;
};

struct export_reject {
    uint64_t sequence;
    struct slice reason;
    struct coded reason_coded;
    /* It was not sent, because its message was discarded before. It becomes no dead letter. */
    bool is_discarded;
};

/* The records `from` + 1 to `to` were delivered, but for the rejects, which become dead letters.
 * Refused unless `from` is the mark: an answer that comes twice, or late, changes nothing. */
struct export_advance {
    uint64_t from;
    uint64_t to;
    struct codec_list rejects; /* Of struct export_reject, ascending. */
    /* Level 3: only threats were sent, and so many records were none. */
    bool only_threats;
    uint64_t not_selected;
};

struct export_pause {
    bool paused;
    struct slice reason;
};

/* From this level on, the export's commands have `is_discarded`, `keeps_selection` and `adds`. */
#define EXPORT_KEEPING_LEVEL 9

struct export_consent {
    uint64_t consent;     /* enum consent, not UNSAID. */
    bool keeps_selection; /* A limit to threats that was set meanwhile stays. */
};

/* What of each record is kept back from the cloud: bits of enum sighting_omission (protocol/sighting.h). */
#define EXPORT_OMITTED_MAX 15

struct export_omit {
    uint64_t omitted;
    bool adds; /* What was omitted meanwhile stays omitted. */
};

/* As export_consent with CONSENT_GIVEN, but for some records only. That command selects all again. */
struct export_select {
    bool only_threats;
};

/* Somebody asks for `muster cloud check` or `cloud clean`: written down, changes nothing else. */
struct cloud_probe {
    struct slice mode; /* check, leave or clean */
};

/* Give up the pending records up to this sequence, the oldest first: the mark passes them and they count as
 * discarded. One command stops at either limit below. The outcome's value is how many it discarded. */
struct pending_discard {
    uint64_t up_to;
};

/* Each record is written again, so these keep the work near that of a full log entry of new ones. */
#define STORE_DISCARD_MAX 4000
#define STORE_DISCARD_SIZE_MAX ((size_t)4 << 20U)

/* The record goes out again: it is appended to the outbox under a new sequence and keeps its
 * identity. */
struct dead_letter_retry {
    uint64_t sequence;
};

struct dead_letter_discard {
    uint64_t sequence;
};

/* The whole organisation must not call before this time (429); a new leader inherits it. */
struct cloud_pause {
    uint64_t until_ms;
    struct slice reason;
    struct coded reason_coded;
};

/* The leader made these calls of the organisation's quota since it said so last; counted at the minute
 * of the stamp. */
struct cloud_calls {
    uint64_t count; /* Not 0. */
    uint64_t limit; /* Calls an hour, as the cloud said last; 0: it did not. */
};

/* ---- Response actions of the pivot menu ---- */

#define STORE_REQUEST_SIZE 16 /* Of a request's id. */
#define STORE_ACTION_SIZE_MAX 512
#define STORE_ACTIONS_MAX 1000 /* Kept; then the oldest goes. */

/* Somebody wants a module to act on an observable. The outcome's value is the action's number, or 0 if this
 * request is known already: then nothing changes. */
struct action_ask {
    struct slice request_id; /* STORE_REQUEST_SIZE bytes. */
    struct slice type;       /* Of the observable. */
    struct slice value;
    struct slice module;
    struct slice action; /* As the cloud names it. */
    struct slice title;
    struct slice reason;
};

/* What became of it. Refused unless it was asked and not settled yet. */
struct action_settle {
    uint64_t number;
    uint64_t state; /* enum action_state, not ASKED. */
    struct slice error;
    struct coded error_coded;
};

#define STORE_OUTCOME_SIZE_MAX 256 /* Of the error at one gateway. */

#define STORE_HELD_FOR_MAX 16

/* As action_ask. For a message, refused while another action on it is not settled, and if its entry
 * was replaced. */
struct remedy_ask {
    struct action_ask ask;
    uint64_t remedy;              /* enum remedy_kind */
    struct codec_list appliances; /* Texts: names of entries, in order. One for a message. */
    struct slice quarantine;      /* Of a message; empty for the spam quarantine. */
    uint64_t mid;                 /* The quarantine's number for the message. */
    uint64_t generation;          /* Of the entry at which the message was found. */
    uint64_t casebook;            /* That keeps a copy of the action; 0: none. */
    uint64_t gateway_mid;         /* The gateway's MID of the message; 0 in the spam quarantine. */
    struct slice gateway_host; /* Of that gateway, if a management appliance holds the message. */
    /* Of that gateway; empty if it is not known. */
    struct slice serial;
    /* Of a single message, as the quarantine shows them: its first recipient, and when it came, or 0. */
    struct slice recipient;
    uint64_t received_ms;
    /* Texts, of spam: all recipients that the quarantine showed under `mid`; empty if they are not known.
     * A message in a batch gets them with its `may_be_sent`. */
    struct codec_list held_for;
    /* Of a message in a batch. */
    struct remedy_search search;
    /* Of a listing or unlisting: STORE_HASH_SIZE bytes, the same for all values that have one term. */
    struct slice term_id;
    /* See block_expiry.h. An unlisting that has it changes nothing unless this expiry stands and is due. */
    uint64_t expires_ms;
};

/* What became of it at one gateway. Refused unless that was asked and not settled yet. */
struct remedy_settle {
    uint64_t number;
    struct remedy_outcome outcome;
    /* With ACTION_ASKED in a batch: see struct remedy_ask. */
    struct codec_list held_for;
};

#define STORE_BATCH_ITEMS_MAX 600

/* A batch: all its remedies become actions with consecutive numbers, or none does. They have the same request id
 * and case. The outcome's value is the first number, or 0 if the request is known. A message that is taken, or
 * whose entry was replaced, refuses no batch: the leader looks before it acts, and fails that item alone. */
struct remedies_ask {
    struct codec_list items; /* struct remedy_ask */
};

/* Several outcomes; those that are settled already are skipped. ACTION_ASKED sets the action's `may_be_sent`. */
struct remedies_settle {
    struct codec_list items; /* struct remedy_settle */
};

/* ---- Operators ---- */

#define ROLE_FEED_LEVEL 3
#define ROLE_HELPDESK_LEVEL 4

/* As not_after_ms: has none, only a password; the fingerprint is random. */
#define OPERATOR_NO_CERTIFICATE UINT64_MAX

struct operator_put {
    struct slice name;
    uint64_t role;            /* enum role, not NONE. */
    struct slice fingerprint; /* SHA-256 of the client certificate. */
    uint64_t not_after_ms;
    bool is_new; /* Nobody had the name when the node looked. */
};

struct operator_remove {
    struct slice name;
};

/* The user keeps password and certificate. Refused from or to ROLE_FEED, and at level 6 for the last administrator. */
struct operator_role {
    struct slice name;
    uint64_t role; /* enum role */
};

#define STORE_PASSWORD_HASH_SIZE_MAX 128 /* yescrypt: 73. */

/* With what the operator signs in to the web page, beside the certificate. */
struct operator_password {
    struct slice name;
    struct slice hash; /* As crypt(5) writes it. */
};

/* Refused if the name is taken, or if there are STORE_API_TOKENS_MAX. */
struct api_token_create {
    struct slice name;
    uint64_t role;     /* enum role, neither NONE nor FEED. */
    struct slice hash; /* SHA-256 of its secret. */
    uint64_t expires_at_ms;
};

struct api_token_revoke {
    struct slice name;
};

struct api_token_use {
    struct slice name;
};

#define STORE_PROXY_DELETE_LEVEL 6

/* The reverse proxy that may name users, and the group that gives each role. A group may be empty. */
struct proxy_enable {
    struct slice hash; /* SHA-256 of the secret by which the proxy proves itself. */
    struct slice operators;
    struct slice viewers;
    struct slice helpdesk;
    struct slice sign_out; /* Where its users sign out. From level 5 on. */
    bool allow_delete;     /* Its operators may delete held mail. */
    uint64_t audit_seen;   /* The node has read the present `hash`. Not stored. */
};

struct proxy_disable {
    uint64_t reserved;
};

/* When the certificates of a node's muster-web expire; 0: it has no such certificate. */
struct web_note {
    uint64_t node_id;
    uint64_t page_not_after_ms;
    uint64_t relay_not_after_ms;
};

/* ---- The casebook (docs/guides/cases.md) ---- */

#define STORE_CASES_MAX 1000           /* Including those still to be removed in the cloud. */
#define STORE_CASE_OBSERVABLES_MAX 500 /* The cloud publishes no limit of its own. */
#define STORE_CASE_CHANGE_MAX 100      /* Observables of one change. */
#define STORE_CASE_NOTES_MAX 200
#define STORE_CASE_SIZE_MAX (128U << 10) /* Bytes of all texts of a case. */
#define STORE_TITLE_SIZE_MAX 3072        /* The cloud's 1,024 UTF-16 units. */
#define STORE_MARKDOWN_SIZE_MAX 15000    /* Its 5,000: a description, a note. */
#define STORE_OBSERVABLE_SIZE_MAX 2048
#define STORE_REQUEST_SIZE_MAX 16
#define STORE_REQUESTS_MAX 1024 /* The latest ones, whose outcomes are kept. */

/* `request` is the caller's: the same command with the same one changes nothing and has the first one's
 * outcome. Empty: none. */

/* Outcome value: the new case's id. */
struct case_new {
    struct slice request;
    struct slice key; /* Random: the case's name in the cloud is made of it. */
    struct slice title;
    struct slice description;
    uint64_t tlp;                  /* enum tlp */
    struct codec_list observables; /* struct observable */
    bool current;                  /* It becomes the caller's current case. */
    struct slice subject;          /* See struct case_view. */
};

/* Of case_new's `subject` and case_add's `wave`. */
#define STORE_CASE_CAMPAIGN_LEVEL 5

/* Outcome value: how many of the observables were new. */
struct case_add {
    struct slice request;
    uint64_t casebook; /* Its id. */
    struct codec_list observables;
    /* If given, it replaces that of case_contain, and the case becomes open and the caller's current one. */
    struct slice wave;
    uint64_t audit_seen; /* The node has merged `wave` with the stored one. */
};

/* Outcome value: how many of them were there. */
struct case_drop {
    struct slice request;
    uint64_t casebook;
    struct codec_list observables;
};

struct case_edit {
    struct slice request;
    uint64_t casebook;
    uint64_t revision;  /* As the caller saw it: refused if these were edited since. */
    struct slice title; /* Empty stays, as does a TLP of 0. */
    struct slice description;
    uint64_t tlp;
};

struct case_note {
    struct slice request;
    uint64_t casebook;
    struct slice text; /* A new note; may be empty. */
    uint64_t remove;   /* Id of an old one; 0: none. */
};

struct case_current {
    struct slice request;
    uint64_t casebook;
};

/* State and owner stay in the cluster, so these three make no new revision. Each has no effect if it
 * comes again. */
struct case_close {
    uint64_t casebook;
};

struct case_reopen {
    uint64_t casebook;
};

struct case_assign {
    uint64_t casebook;
    struct slice owner; /* A name; empty: nobody. */
};

/* Of one case, and so of one command. */
#define STORE_CASE_TICKS_MAX 20000

/* Somebody has dealt with items that are left in a case. Refused if the case would have too many ticks. */
struct case_tick {
    uint64_t casebook;
    /* Eight bytes for each item, the most significant first: see server/campaign/case_remains.h. */
    struct slice keys;
    bool undo;
};

#define STORE_WAVE_SIZE_MAX (256U << 10)
#define STORE_CASE_ACTIONS_MAX 600 /* Remedies that are filed with one case. */
#define STORE_CASE_ACTIONS_LEVEL 4

/* As case_new, for a case that keeps a wave of mail. The wave stays in the cluster. */
struct case_contain {
    struct case_new opening;
    struct slice wave; /* Opaque, like the body of a record. */
    /* From level 8 on. If set, the command is overtaken by a case_contain after this line of the audit. */
    uint64_t audit_seen;
};

/* A case and its batch: both are stored, or neither, each with its own lines in the audit. The case is new unless
 * `addition` names one. The batch's items get that case, whatever they say. The outcome's value is the case's id. */
struct containment {
    struct case_contain opening;
    struct case_add addition;
    /* One of these two may be empty. The moves get the case, too. */
    struct remedies_ask batch;
    struct moves_ask moves;
};

#define STORE_OWN_DOMAINS_SIZE_MAX 4096

struct own_domains_set {
    struct slice domains; /* With commas between them. */
};

#define STORE_SETUP_TEXT_SIZE_MAX 4096

/* What `muster setup` does alike on all hosts. Only that tool reads the texts. */
struct setup_set {
    struct slice syslog;
    struct slice gateways;
    struct slice timezone;
    struct slice page;
    struct slice notify;
    /* From level 5 on. */
    struct slice smtp;
    struct slice copy_to;
    /* From level 8 on. */
    struct slice page_name;
    /* The node has read the present `smtp`, `copy_to` and `page_name`. Not stored. */
    uint64_t audit_seen;
};

struct case_remove {
    struct slice request;
    uint64_t casebook;
    bool in_cloud; /* There, too: the leader's to do. */
};

/* A casebook of the organisation becomes one of the cluster's cases. Outcome value: its id; one that is
 * mirrored already keeps what it has, and one that is being removed in the cloud is refused. */
struct case_mirror {
    struct slice request;
    struct slice key;
    struct case_content content;
};

/* Intent, before each write to the cloud: the case's next step is fixed in the state (struct case_step). */
struct case_begin {
    uint64_t casebook;
    struct codec_list
        withheld; /* Level 3. Of struct observable: those that are not to be written. */
};

/* The leader has seen what the cloud has now. What was changed there since the last time is taken over;
 * what was changed here stays to be written, until both are the same. */
struct case_merge {
    uint64_t casebook;
    struct case_content content;
    bool in_doubt; /* The step was not answered: if it does not show yet, it still may. */
    struct codec_list withheld; /* As in case_begin. */
};

/* With CASE_FAULT_NONE: a case that was to be removed in the cloud is gone there. */
struct case_settle {
    uint64_t casebook;
    uint64_t revision; /* That was tried: a newer one is not concerned. */
    uint64_t fault;    /* enum case_fault */
    struct slice error;
    struct coded error_coded;
};

/* ---- Appliances ---- */

/* A part of an appliance's arrivals that has a habit of its own: one kind of log, or what one feed
 * brings of it. Beyond STORE_APPLIANCE_SOURCES_MAX, the one that has been silent longest goes. */
struct appliance_source {
    struct slice serial;
    /* One bit, as in appliance_arrival.logs. */
    uint64_t log;
    /* Empty: whichever feed. */
    struct slice feed;
};

/* They arrived at the time of the stamp. New appliances beyond STORE_APPLIANCES_MAX are left out. */
struct appliances_note {
    /* struct appliance_arrival */
    struct codec_list arrivals;
    /* struct appliance_source: those that brought something current. */
    struct codec_list sources;
};

/* Its records stay. Forgetting one that is not known changes nothing. */
struct appliance_forget {
    struct slice serial;
};

/* ---- The archive ---- */

#define STORE_ARCHIVE_URLS_SIZE_MAX 512

/* The mark stays if instance and prefix do. Otherwise all records are sent again. */
struct archive_enable {
    struct archive_place place;
    uint64_t key_epoch;
    /* From level 4 on, if the place has documents of another cluster: see struct archive_view. */
    uint64_t version_base;
    uint64_t adopted_before_ms;
};

/* Forgets the address, the password and the mark; below level 4 also prefix and instance. */
struct archive_disable {
    uint64_t generation;
};

/* The archive has the records above `from` and up to `to`; or `error` says why it has no more. */
struct archive_advance {
    uint64_t generation;
    uint64_t from;
    uint64_t to;
    struct slice error;
    struct coded error_coded;
};

/* Mail and web requests of the years 2000 to 2099. */
#define STORE_ARCHIVE_MONTHS_MAX 2400
#define ARCHIVE_MONTH_LAST (2099 * 12 + 11)

/* A line of the ledger: what one index is known to have held (server/archive/archive_ledger.h). */
struct archive_month {
    /* The year times 12, and 0 for January. */
    uint64_t month;
    bool is_web;
    /* It had so many documents with a sequence up to this one. */
    uint64_t count;
    uint64_t sequence;
    /* So many of those were absent at the last census. */
    uint64_t absent_count;
    /* The index is to be deleted. */
    bool is_expired;
    /* None of the counted documents was first stored later. */
    uint64_t stored_ms;
    /* From level 5 on: a restore or a recovery brought this line back at that time, and no census has confirmed it yet. */
    uint64_t restored_ms;
};

/* Replace the ledger. Overtaken if it has changed since `ledger_version`. */
struct archive_count {
    uint64_t generation;
    uint64_t ledger_version;
    /* Of struct archive_month. */
    struct codec_list months;
    /* The archive's mark when the census began. */
    uint64_t mark;
};

/* Account for messages that were sent again, and are in the archive now. */
struct archive_repair {
    uint64_t generation;
    struct archive_difference difference;
};

/* Months are kept for so many days after their end; 0: for ever. It deletes nothing. */
struct archive_retain {
    uint64_t days;
};

/* Let the indices before these months be deleted. Overtaken unless the ledger has `count` documents there. */
struct archive_expire {
    uint64_t mail_before_month;
    uint64_t web_before_month;
    uint64_t count;
};

/* Give up the absent documents. Overtaken unless they are `count`. */
struct archive_forget {
    uint64_t count;
};

/* ---- The directory ---- */

#define STORE_DIRECTORY_SIZE_MAX 512

struct directory_enable {
    struct directory_place place;
    uint64_t key_epoch;
};

struct directory_disable {
    uint64_t generation;
};

/* ---- Any of them ---- */

struct command {
    enum command_type type;
    struct stamp stamp;
    union {
#define ROW(type, number, name, level, read, target, field) struct name name;
        COMMANDS(ROW)
#undef ROW
    } body;
};

/* Is there a command of this type? */
bool command_exists(enum command_type type);

/* The command's stable name, "member_admit". Never NULL. */
const char *command_name(enum command_type type);

/* The level of clusters from which on it may be used. */
uint64_t command_level(enum command_type type);

/* Append the encoding. STATUS_INVALID names the field out of its limits; STATUS_NO_MEMORY. */
MUST_USE struct status command_encode(const struct command *command, struct buffer *out);

/* The same for a cluster of this level, whose members would refuse the fields of later levels (CODEC_SINCE). */
MUST_USE struct status command_encode_at(const struct command *command, uint64_t level,
                                         struct buffer *out);

/* Decode strictly. Everything in `*out` borrows from `entry` and `arena`. STATUS_INVALID,
 * STATUS_NO_MEMORY. */
MUST_USE struct status command_decode(struct slice entry, struct arena *arena, struct command *out);

/* Whether the cluster's level lets the command be used yet. */
bool store_takes(struct store *store, enum command_type type);

/* command_encode_at() for the level of this store. */
MUST_USE struct status store_encode_command(struct store *store, const struct command *command,
                                            struct buffer *out);

#endif
