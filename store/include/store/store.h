/*
 * The store: one LMDB environment that holds everything a node knows, changed only by commands in
 * log order and read by queries.
 *
 * Invariants, each held by a test:
 *   - state, outbox, audit, digest and applied index move in one transaction;
 *   - what apply does depends on the store and the command alone;
 *   - a refusal changes nothing but the applied index, the digest and (for commands an operator
 *       can send) the audit;
 *   - produced = delivered + pending + dead-lettered + discarded + not selected, after every command;
 *   - a record of a known identity (kind, serial, id, revision) changes nothing.
 *
 * Transactions: commands are applied within an open write transaction; store_flush() commits it
 * (LMDB MDB_NOMETASYNC), store_sync() also reaches the disk. A crash loses what was not flushed,
 * and the log replays it: the log, not LMDB, is what makes an answer durable.
 *
 * Queries see everything applied, flushed or not. What acts outside (exports, cloud calls) must call
 * store_flush() first: effects follow committed state only.
 *
 * One thread, but for store_image_write(). Slices that queries give live in the arena passed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_STORE_H
#define STORE_STORE_H

#include "base/units.h"
#include "store/journals.h"
#include "store/leftover.h"
#include "store/registration_method.h"
#include "store/schema/actions.h"
#include "store/schema/cases.h"
#include "store/schema/cluster.h"
#include "store/schema/credentials.h"
#include "store/schema/keys.h"
#include "store/schema/registration.h"
#include "store/seal.h"
#include "store/values.h"

struct key_holder;
struct store;

struct store_options {
    const char *directory; /* Must exist; 0700. */
    size_t map_size_max;   /* Bytes that the state may take. A multiple of 4096. */
    /* The data file may become so much larger, likewise: LMDB cannot use free pages that a reader still sees,
     * nor scattered ones for a large record. */
    size_t map_reserve;
    /* The limit on pending records until the state has one (outbox_limit). The same on all nodes,
     * for it is part of what apply decides. 0: the default of the releases up to level 2. */
    uint64_t outbox_max;
    bool read_only; /* Queries only; nothing is made or written. STATUS_NOT_FOUND if there is no
                              store there yet. */
};

/* Outcome of one command: as struct outcome of consensus.h, which this room does not know. */
struct apply_outcome {
    uint32_t refusal; /* enum refusal */
    uint32_t value;   /* records_put: new records. records_trim: sequences passed;
                         index_convert: left. Otherwise 0. */
};

/* STATUS_IO, STATUS_CORRUPT (with the file), STATUS_FULL, STATUS_INVALID (newer format), NO_MEMORY. */
MUST_USE struct status store_open(const struct store_options *options, struct store **out);
void store_close(struct store *store); /* Flushes nothing: what was not flushed is lost. */

/*
 * Apply the commands of the entry at `index`, all in the open transaction, and write each one's
 * outcome. An index at or below the applied one is skipped (outcomes are then zeroed). `count` 0
 * moves the applied index only. Any failure is fatal to this replica: the transaction is dropped
 * and every later call fails with the same status.
 */
MUST_USE struct status store_apply(struct store *store, uint64_t index,
                                   const struct slice *commands, size_t count,
                                   struct apply_outcome *outcomes);

/* The version of LMDB that is loaded, in words. */
void store_library(char *out, size_t out_size);

uint64_t store_applied_index(const struct store *store); /* Flushed or not. */
uint64_t store_flushed_index(const struct store *store);
MUST_USE struct status store_flush(struct store *store);
MUST_USE struct status store_sync(struct store *store);

/* The rolling digest after the applied index: equal on replicas that applied as much. */
struct store_digest {
    uint64_t index;
    uint8_t bytes[STORE_DIGEST_SIZE];
};

void store_digest(const struct store *store, struct store_digest *out);

#define STORE_DIGEST_EVERY 1024 /* Log indexes between digests that are kept for comparison. */

/* The digest as it stood when the applied index first reached `index`, a multiple of
 * STORE_DIGEST_EVERY among the last 16 kept; or before the checkpoint at `index`, of the last 16.
 * STATUS_NOT_FOUND otherwise. */
MUST_USE struct status store_digest_at(struct store *store, uint64_t index,
                                       struct store_digest *out);

/* A digest over every table's contents, read afresh: slow, for snapshots and tests. It drains the
 * write buffer first; if that fails, so does the next flush. */
MUST_USE struct status store_digest_deep(struct store *store, struct store_digest *out);

/* The same of what was flushed last, for comparing members: it leaves out the index of 0.1.0. Any
 * thread, while others apply. */
MUST_USE struct status store_digest_flushed(struct store *store, struct store_digest *out);

/* A checkpoint (command.h) found that this replica and the leader of that time differ. */
struct divergence {
    uint64_t index; /* Of the checkpoint whose digests differ; 0: none. */
    uint8_t ours[STORE_DIGEST_SIZE];
    uint8_t theirs[STORE_DIGEST_SIZE];
};

/* The first that was found since the store was opened or it was forgotten; false if none was. */
bool store_divergence(const struct store *store, struct divergence *out);
void store_divergence_forget(struct store *store);

/* The newest checkpoint; false if there is none. And: was anything applied since it was? The first
 * checkpoint after other commands does not count as nothing, for its own digest is not compared yet. */
bool store_checkpoint_last(const struct store *store, struct store_digest *out);
bool store_checkpoint_due(const struct store *store);

/* ---- Damage ---- */

/* The first STATUS_CORRUPT that any call came to, whoever was answered with it; OK if there is none. */
struct status store_damage(const struct store *store);

struct store_report {
    uint64_t rows;
    uint64_t bytes; /* Of keys and values. */
    uint64_t applied_index;
};

/*
 * Read a store that is not open, whole: that it opens, every row's checksum, the order of the keys,
 * the number of rows that LMDB's own pages and the head say there are, the audit's chain.
 * STATUS_CORRUPT says what was found first. STATUS_NOT_FOUND if there is no data file.
 *
 * LMDB trusts its pages, and a damaged one may crash it: so this reads in a child process, and
 * a child that crashes or runs in circles is STATUS_CORRUPT, too. One that waits for the disk may
 * take any time. One that was killed by somebody else, such as the kernel for want of memory,
 * says nothing: STATUS_NO_MEMORY.
 */
MUST_USE struct status store_verify(const struct store_options *options, struct store_report *out);

/* A verification that goes on while the store is opened and used. */
struct store_verification {
    int child; /* Its process; 0: none is under way. */
    int fd;    /* Readable when the result has come. */
};

/*
 * The same for a store with many records, which is to be used soon: returns when all but the large tables was
 * read, with what was found; if that is OK, the rest is read by the child as it was then. Rows that are read
 * meanwhile are verified one by one, but one that is not found may have been lost. Until it ends LMDB uses no
 * freed page again. To be called while there is one thread.
 */
MUST_USE struct status store_verify_begin(const struct store_options *options,
                                          struct store_verification *out);

/* Wait for the result. Any thread. */
MUST_USE struct status store_verify_end(struct store_verification *verification,
                                        struct store_report *out);

/* Let it go; does nothing when none is under way. */
void store_verify_cancel(struct store_verification *verification);

/* After a verification: a child that was killed would keep freed pages from being used for ever. NULL is ignored. */
void store_forget_dead_readers(struct store *store);

/* Reading an open store bit by bit, for ever round: any thread, while others apply. */
struct store_scrub {
    unsigned table;
    size_t key_size; /* 0: from the table's beginning. */
    uint8_t key[511];
    uint64_t rows; /* Of this round. */
    uint64_t rounds;
};

/* Go on for about `size` bytes. STATUS_CORRUPT as reads have it. `scrub` begins as zero. */
MUST_USE struct status store_scrub(struct store *store, struct store_scrub *scrub, size_t size);

/* ---- Images ---- */

/* Write a compact, consistent image of the last flushed state. Any thread, while others apply. */
MUST_USE struct status store_image_write(struct store *store, int fd);

/*
 * Put the image file in place of the store's and open it: checks that it is an image of this
 * format, of the cluster the store belongs to (or the store is empty) and at or above
 * `index_min`; syncs, renames, reopens. On failure the old store is open as it was.
 */
MUST_USE struct status store_image_install(struct store *store, const char *path,
                                           uint64_t index_min);

/* ---- Queries ---- */

#define STORE_PAGE_MAX 10000 /* Items of one answer; a higher count_max is taken as this. */

/* Also true if the state cannot be read. */
bool store_is_paused(struct store *store);

/* STATUS_NOT_FOUND before cluster_init was applied. */
MUST_USE struct status store_cluster(struct store *store, struct arena *arena,
                                     struct cluster_view *out);

/* STATUS_NOT_FOUND when none is under way. */
MUST_USE struct status store_key_rotation(struct store *store, struct arena *arena,
                                          struct key_rotation_view *out);

/* Whether the holder of this node id stands in the list, and holds the key. */
bool key_holder_find(const union list_of_key_holder *holders, uint64_t node_id,
                     struct key_holder *out);

/* One sealed secret of the state. All of them are under the cluster's key_epoch. */
struct sealed_view {
    struct seal_purpose purpose;
    struct slice sealed;
};

/* All sealed secrets, in an order of their own: a list of struct sealed_view, at most
 * STORE_SEALED_MAX, and a hash of them, by which key_reseal knows them. */
MUST_USE struct status store_sealed(struct store *store, struct arena *arena,
                                    struct codec_list *out, uint8_t hash[STORE_HASH_SIZE]);

/* The cluster's level. It never falls, so nothing is read once it is this program's. */
MUST_USE struct status store_level(struct store *store, uint64_t *out);

/* All members, removed ones included, by node id: a list of struct member. */
MUST_USE struct status store_members(struct store *store, struct arena *arena,
                                     union list_of_member *out);
MUST_USE struct status store_member(struct store *store, struct arena *arena, uint64_t node_id,
                                    struct member *out);

/* Rises whenever a member or an operator may have changed: whoever was identified before has to be
 * looked up again. Counts from the opening of the store. */
uint64_t store_callers_version(const struct store *store);

MUST_USE struct status store_join_tokens(struct store *store, struct arena *arena,
                                         union list_of_join_token_view *out);
MUST_USE struct status store_join_token(struct store *store, struct arena *arena,
                                        struct slice token_id, struct join_token_view *out);

/* Is this the appliance that has registered itself for the cluster? */
bool registration_is_of_appliance(const struct registration_view *registration,
                                  struct slice serial);

/* The member with this serial number; if there is none, the one that was removed last. NULL: neither. */
const struct member *member_find_serial(const union list_of_member *members, struct slice serial);

MUST_USE struct status store_registration(struct store *store, struct arena *arena,
                                          struct registration_view *out);

bool organisation_is_known(struct slice organisation);

MUST_USE struct status store_credentials(struct store *store, struct arena *arena,
                                         union list_of_credential_view *out);
/* By name; an empty name gives the selected one. STATUS_NOT_FOUND. */
MUST_USE struct status store_credential(struct store *store, struct arena *arena, struct slice name,
                                        struct credential_view *out);

struct export_view {
    uint64_t produced; /* Records accepted since the beginning. */
    uint64_t delivered;
    uint64_t pending;
    uint64_t dead_lettered;
    uint64_t discarded;
    uint64_t duplicates;      /* Records offered again and not counted in `produced`. */
    uint64_t mark;            /* Sequence up to which everything is settled. */
    uint64_t last_sequence;   /* Highest given out. */
    uint64_t retained;        /* Records in the store. */
    uint64_t oldest_sequence; /* Lowest retained. */
    uint64_t trimmed;         /* Up to this sequence only dead letters are retained. */
    bool paused;
    struct slice pause_reason;
    bool is_paused_by_restore; /* And by nothing else. */
    uint64_t delivered_at_ms;  /* Stamp of the last advance. */
    uint64_t cloud_pause_until_ms;
    struct slice cloud_pause_reason;
    /* The limit that is in force, or OUTBOX_UNLIMITED. */
    uint64_t outbox_max;
    /* What outbox_limit set last; 0: nothing. */
    uint64_t outbox_limit;
    /* export_is_enabled() */
    bool enabled;
    uint64_t consent;  /* enum consent, as an operator said. */
    uint64_t omitted;  /* See export_omit. */
    bool only_threats; /* See export_select. */
    uint64_t not_selected;
    struct coded cloud_pause_reason_coded;
};

/* Did an admin allow metadata of mail to be sent? Where nobody said anything, registering by muster's
 * own test protocol allowed it. */
bool export_is_enabled(uint64_t consent, const struct registration_view *registration);

MUST_USE struct status store_export(struct store *store, struct arena *arena,
                                    struct export_view *out);

struct calls_view {
    uint64_t last_hour; /* Calls of the organisation's quota that this cluster's leaders made. */
    uint64_t limit;     /* Calls an hour, as the cloud said last; 0: not yet. */
};

/* In the hour before `now_ms`, by whole minutes. */
MUST_USE struct status store_calls(struct store *store, struct arena *arena, uint64_t now_ms,
                                   struct calls_view *out);

enum record_fate {
    RECORD_PENDING,
    RECORD_DELIVERED,
    RECORD_DEAD,
    RECORD_DISCARDED, /* An operator gave up its export; stays until it is trimmed. */
    RECORD_SCREENED,  /* Settled while only threats were selected: delivered if it is one. */
    RECORD_ARCHIVED,  /* Never from the store: read from the archive, which does not know. */
};

struct record_view {
    uint64_t sequence;
    uint64_t kind;
    struct slice serial;
    struct slice id;
    uint64_t revision;
    uint64_t observed_at_ms;
    uint64_t stored_at_ms;
    struct slice body;
    enum record_fate fate;
    bool fits; /* store_story(): it fits. store_find(): it has every key, even the loose ones. */
    /* A retry has moved it behind the record that replaced it. */
    bool is_out_of_order;
    /* The byte of its STORE_KEY_KIND_INTERIM; 0 if it is no interim record. */
    uint8_t interim;
};

/* Pending records above `sequence`, oldest first, until `count_max` records or `size_max` bytes of
 * bodies (at least one): a list of struct record_view. */
MUST_USE struct status store_outbox(struct store *store, struct arena *arena, uint64_t sequence,
                                    size_t count_max, size_t size_max, struct codec_list *out);

/* Has index_convert anything to do? */
bool store_convert_due(struct store *store);

/* Whether records may lack the keys of STORE_LEVEL_REKEY, or the index may: true until index_rekey
 * has finished, and then never again. Of what was flushed last, from any thread. */
bool store_keys_outdated(struct store *store);

/* The same, unless there never was a record. */
bool store_records_outdated(struct store *store);

/* The level whose keys all records and the index have; 0 while store_keys_outdated(). From any thread. */
uint64_t store_key_level(struct store *store);

/* The highest sequence that was given out below feature level 8; 0 if none was. From any thread. */
uint64_t store_last_without_details(struct store *store);

/* Whether there are records, and index_rekey has yet to give them the keys of the cluster's level. */
bool store_is_reindexing(struct store *store);

/* A record that index_rekey has not reached. */
struct outdated_record {
    struct record_view view;
    /* Of struct index_key, as they are stored. */
    union list_of_index_key keys;
    /* Of these keys; 0 below STORE_LEVEL_REKEY. */
    uint64_t level;
    /* See STORE_KEY_KIND_BARE_MAX. */
    bool is_bare;
    /* Other records have the same kind, serial and id; and one of those is the current one. */
    bool has_others;
    bool is_replaced;
};

struct rekey_work {
    /* As in struct index_rekey, for a command that has all of `records`. */
    uint64_t after;
    uint64_t through;
    uint64_t level;
    /* Of struct outdated_record, ascending; empty when only the index is left to do. */
    struct codec_list records;
};

/* What the next index_rekey has to do: at most `count_max` records, and none after `size_max` bytes
 * were read. STATUS_NOT_FOUND if it has nothing to do, or must wait for index_convert. */
MUST_USE struct status store_rekey_work(struct store *store, struct arena *arena, size_t count_max,
                                        size_t size_max, struct rekey_work *out);

/* False while there are too few records for an index. */
bool store_needs_filters(const struct store *store);

/* Bring the filters that speed up searches a step nearer to what was flushed; it reads some hundred pages.
 * `*more` is false when they are complete. From any thread, but only one at a time. */
MUST_USE struct status store_filter_step(struct store *store, bool *more);

#define STORE_NARROW_KEY_COUNT 3
#define STORE_NARROW_KEY_LEVEL 4
#define STORE_QUERY_KEYS_MAX 8
#define STORE_LOOKS_MAX 10000 /* Records that one query reads: some milliseconds. */

/* A key with this value says that the record has more keys of that kind than were stored. */
#define STORE_KEY_OVERFLOW "*"

/* A record with no kind of key above this is bare: release 0.1.0 stored it. */
#define STORE_KEY_KIND_BARE_MAX 8

/* The current record of a message is its highest revision, unless lower ones arrived later with this key: then
 * it is the last of those. The key says that the record has the keys of all that arrived before it.
 * Retrying a dead letter does not change which record is current. */
#define STORE_KEY_LATE ((struct index_key){.kind = STORE_KEY_KIND_MAX, .value = {"late", 4}})

/* A record whose first key has this kind, and as its value one byte that is not 0, is an *interim record*. It is never
 * current, because it lacks keys that an earlier revision has. At most STORE_INTERIM_MAX of them follow each other. */
#define STORE_KEY_KIND_INTERIM STORE_KEY_KIND_MAX
#define STORE_INTERIM_MAX 32U
#define STORE_INTERIM_LEVEL 9

/* A scanner's record that was stored before its message may have a time so far from the message's. */
#define STORE_SCAN_REACH_MS DAY_MS

/* Which records: those that fit all of it. Zero is every record. */
struct record_query {
    struct index_key keys[STORE_QUERY_KEYS_MAX];
    size_t key_count;
    uint64_t kind;       /* 0: any. */
    struct slice serial; /* Of the appliance; empty: any. */
    uint64_t since_ms;   /* On observed_at_ms; 0 from the beginning. */
    uint64_t until_ms;   /* 0 to the end. */
    uint64_t
        before_sequence; /* Below this; 0 from the newest. Where the answer before said to go on. */
    bool newest_only;    /* Only the current record of each message, see STORE_KEY_LATE. */
    /* For each key: bare records and those with an overflow of its kind fit, too. */
    bool loose[STORE_QUERY_KEYS_MAX];
    /* For each key, if not empty: records that index_rekey has not reached fit, too, if they have
     * this value instead; with STORE_KEY_OVERFLOW all of them do. */
    struct slice older[STORE_QUERY_KEYS_MAX];
    /* For each key: the level of keys from which on `older` does not apply; 0: STORE_LEVEL_REKEY. */
    uint8_t levels[STORE_QUERY_KEYS_MAX];
    /* For each key, NULL or STORE_NARROW_KEY_COUNT keys: a record with keys of STORE_NARROW_KEY_LEVEL
     * must also have one of these, or be bare. Once all records are of that level, a search follows
     * these in place of the key. */
    const struct index_key *narrow[STORE_QUERY_KEYS_MAX];
};

/*
 * The queries below read what was flushed last, from any thread, while others apply: an answer that shall
 * hold all that was applied follows a store_flush(). None takes longer the more is stored.
 */

/* On the thread that applies: store_flush(), unless the records that this query finds, and their stories, would be the
 * same after it. NULL: for any query. */
MUST_USE struct status store_flush_for(struct store *store, const struct record_query *query);

/* The last stored first, at most `count_max`: a list of struct record_view. `*next`: where to go on (as
 * before_sequence) when the page is full or enough was looked at, be it empty; 0 when there are no more. */
MUST_USE struct status store_find(struct store *store, struct arena *arena,
                                  const struct record_query *query, size_t count_max,
                                  struct codec_list *out, uint64_t *next);

/* The record with this sequence, in `arena`. `*out` is NULL if there is none, as after its deletion. */
MUST_USE struct status store_find_record(struct store *store, struct arena *arena,
                                         uint64_t sequence, const struct record_view **out);

/* Where a record stands in the order of time. Of two with one time, the later stored is newer. */
struct record_position {
    uint64_t time_ms;
    uint64_t sequence;
};

static inline bool record_position_is_before(struct record_position one,
                                             struct record_position other)
{
    return one.time_ms != other.time_ms ? one.time_ms < other.time_ms
                                        : one.sequence < other.sequence;
}

/* As store_find(), but the newest by observed_at_ms first, and without `before_sequence`. The
 * records are older than `*position`, unless its sequence is 0. Afterwards it is the position of
 * the stored record after which to continue, or zero if there are no more. */
MUST_USE struct status store_find_newest(struct store *store, struct arena *arena,
                                         const struct record_query *query, size_t count_max,
                                         struct codec_list *out, struct record_position *position);

/* A message, and which of its revisions. */
struct story_query {
    uint64_t kind;
    struct slice serial;
    struct slice id;
    uint64_t from_revision;          /* 0: the first. */
    uint64_t below;                  /* Not 0: the last ones below this revision instead. */
    uint64_t after_sequence;         /* Only revisions that arrived after this one. */
    const struct record_query *fits; /* For record_view.fits; NULL: every record fits. */
    /* Optional: the observed_at_ms of one of its records. It spares a look at the search index if the
     * id is a hash. */
    uint64_t time_ms;
    /* With `below`: interim records are left out from the end, so the last revision is another. */
    bool skips_interim;
};

/* The revisions in their order, at most `count_max`: a list of struct record_view. */
MUST_USE struct status store_story(struct store *store, struct arena *arena,
                                   const struct story_query *query, size_t count_max,
                                   struct codec_list *out);

/* The last revision below query->below, of all that was applied: for the thread that applies. STATUS_NOT_FOUND. */
MUST_USE struct status store_earlier(struct store *store, struct arena *arena,
                                     const struct story_query *query, struct record_view *out);

struct dead_letter_view {
    struct record_view record;
    struct slice reason;
    uint64_t at_ms;
    struct coded reason_coded;
};

MUST_USE struct status store_dead_letters(struct store *store, struct arena *arena,
                                          uint64_t after_sequence, size_t count_max,
                                          struct codec_list *out);

/* Newest first, those below `before` (0: all), at most `count_max`. */
MUST_USE struct status store_actions(struct store *store, struct arena *arena, uint64_t before,
                                     size_t count_max, union list_of_action_view *out);
MUST_USE struct status store_action(struct store *store, struct arena *arena, uint64_t number,
                                    struct action_view *out);
MUST_USE struct status store_action_of_request(struct store *store, struct arena *arena,
                                               struct slice request_id, struct action_view *out);

MUST_USE struct status store_operators(struct store *store, struct arena *arena,
                                       union list_of_operator_view *out);
MUST_USE struct status store_operator(struct store *store, struct arena *arena, struct slice name,
                                      struct operator_view *out);
MUST_USE struct status store_operator_by_fingerprint(struct store *store, struct arena *arena,
                                                     struct slice fingerprint,
                                                     struct operator_view *out);

/* ---- Cases ---- */

#define STORE_CLOUD_ACTOR "cloud" /* As `by`: somebody changed it there. */

static inline struct slice case_shown_title(const struct case_view *view)
{
    return view->subject.size > 0 ? view->subject : view->title;
}

struct case_filter {
    struct slice text; /* A part of the title, or the value of an observable. Empty: all. */
    /* Other values that count as `text`, where not empty. */
    struct slice values[3];
    uint64_t after; /* The id of the last case of the page before. 0: from the newest. */
    size_t count_max;
};

/* Cases by their last change, the newest first. A list of struct case_brief. */
MUST_USE struct status store_cases(struct store *store, struct arena *arena,
                                   const struct case_filter *filter, union list_of_case_brief *out,
                                   bool *more);

MUST_USE struct status store_open_cases(struct store *store, uint64_t *count);

/* STATUS_NOT_FOUND. */
MUST_USE struct status store_case(struct store *store, struct arena *arena, uint64_t id,
                                  struct case_view *out);

/* The campaign of case_contain; empty for another case. */
MUST_USE struct status store_case_campaign(struct store *store, struct arena *arena, uint64_t id,
                                           struct slice *out);

/* The campaign of the next case after `*id` that has one and was changed since the time. `*id` becomes that
 * case, or 0 at the end. Of what was flushed last, from any thread. */
MUST_USE struct status store_case_campaign_next(struct store *store, struct arena *arena,
                                                uint64_t since_ms, uint64_t *id, struct slice *out);

/* A list of struct case_tick_view, in the order of their keys. From any thread. */
MUST_USE struct status store_case_ticks(struct store *store, struct arena *arena, uint64_t id,
                                        union list_of_case_tick_view *out);

/* The remedies that were filed with a case, the oldest first. A list of struct action_view. */
MUST_USE struct status store_case_actions(struct store *store, struct arena *arena, uint64_t id,
                                          union list_of_action_view *out);

/* The current case of somebody. STATUS_NOT_FOUND if there is none, or no more. */
MUST_USE struct status store_case_current(struct store *store, struct arena *arena,
                                          struct slice actor, uint64_t *out);

/* Everybody's current case: a list of struct case_holder. */
struct case_holder {
    struct slice actor;
    uint64_t casebook;
};
MUST_USE struct status store_case_holders(struct store *store, struct arena *arena,
                                          struct codec_list *out);

/* Other cases that have an observable of this one, at most `count_max`, each once. */
struct case_relative {
    uint64_t id;
    struct slice title;
    struct slice value; /* The first that both have. */
};
MUST_USE struct status store_case_related(struct store *store, struct arena *arena,
                                          const struct case_view *of, size_t count_max,
                                          struct codec_list *out);

/* The case that mirrors this casebook of the cloud. STATUS_NOT_FOUND. */
MUST_USE struct status store_case_of_cloud(struct store *store, struct arena *arena,
                                           struct slice cloud_id, uint64_t *out);

enum case_step_kind {
    CASE_STEP_NONE = 0,
    CASE_STEP_CREATE = 1,
    CASE_STEP_EDIT = 2,   /* An empty title and a TLP of 0 are not written. */
    CASE_STEP_ADD = 3,    /* Observables or texts, not both. */
    CASE_STEP_REMOVE = 4, /* The same. */
};

/* A case, and what is to be done in the cloud. */
struct case_work {
    struct case_view view;
    struct case_step step;
    uint64_t omitted; /* See export_omit. */
    uint64_t level;   /* Of the cluster. */
};

/* The first case above the id `after` that waits for the cloud, or the case `id` itself. STATUS_NOT_FOUND. */
MUST_USE struct status store_case_due(struct store *store, struct arena *arena, uint64_t after,
                                      uint64_t *id);
MUST_USE struct status store_case_work(struct store *store, struct arena *arena, uint64_t id,
                                       struct case_work *out);

struct audit_view {
    uint64_t sequence;
    uint64_t index; /* Of the log entry. */
    uint64_t at_ms;
    struct slice actor;
    struct slice origin;
    struct slice command; /* command_name() */
    struct slice target;  /* What it was done to: a name, an id; never a secret. */
    struct slice outcome; /* "done" or refusal_name(). */
    struct slice comment;
    struct slice evidence;         /* member_admit: the joiner's signed statement. */
    uint8_t hash[STORE_HASH_SIZE]; /* SHA-256 over the line before's hash and this line. */
    /* The role of a new user or API token, or the node of a join token. */
    struct slice detail;
};

MUST_USE struct status store_audit(struct store *store, struct arena *arena,
                                   uint64_t after_sequence, size_t count_max,
                                   struct codec_list *out);

#define STORE_AUDIT_LOOK_MAX 10000 /* Lines that one query looks at: a few ms. */

/* Which lines; zero is all of them. */
struct audit_filter {
    uint64_t after_sequence;
    bool newest_first;        /* By falling sequence, */
    uint64_t before_sequence; /* from below this one; 0: from the newest. */
    uint64_t since_ms;        /* Not before. */
    uint64_t until_ms;        /* Before; 0: no end. */
    struct slice actor;       /* A part of it, as stored or shown, in any case. */
    struct slice command;     /* All of its name. */
};

/* Lines by rising sequence, at most `count_max`. `*next`: where to go on (as after_sequence, or as
 * before_sequence) when the page is full or enough was looked at; 0 when there are no more. */
MUST_USE struct status store_audit_find(struct store *store, struct arena *arena,
                                        const struct audit_filter *filter, size_t count_max,
                                        struct codec_list *out, uint64_t *next);

/* What there is of the audit. */
struct audit_extent {
    uint64_t line_count;
    uint64_t trimmed; /* Lines before them that were let go. */
    uint8_t
        anchor[STORE_HASH_SIZE]; /* The hash of the last of those, which the chain goes on from. */
};

/* The sequence of the last line that was applied, for a command's `audit_seen`. */
uint64_t store_audit_last(const struct store *store);

void store_audit_extent(const struct store *store, struct audit_extent *out);

/* Walk the chain as it was flushed last. STATUS_CORRUPT names the first line that is changed,
 * missing or out of order. Any thread, while others apply. */
MUST_USE struct status store_audit_verify_flushed(struct store *store, struct audit_extent *out);

struct store_size {
    uint64_t used;    /* Bytes of buffered records and of pages in use. */
    uint64_t max;     /* map_size_max */
    uint64_t map;     /* The largest that the data file may become. */
    bool full;        /* A change failed for want of more. */
    uint64_t on_disk; /* Bytes of the data file. */
    /* The part of `used` that holds records, their identities and the search index. */
    uint64_t used_by_records;
    uint64_t record_count;
};

void store_size(struct store *store, struct store_size *out);

#endif
