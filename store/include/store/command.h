/*
 * Commands: everything that can change the store, each declared once, as a message in store/schema
 * and a row of command_table.h. A log entry carries a batch of them.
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
#include "store/schema/actions.h"
#include "store/schema/appliances.h"
#include "store/schema/archive.h"
#include "store/schema/audit.h"
#include "store/schema/cases.h"
#include "store/schema/cluster.h"
#include "store/schema/common.h"
#include "store/schema/credentials.h"
#include "store/schema/directory.h"
#include "store/schema/export.h"
#include "store/schema/keys.h"
#include "store/schema/own_domains.h"
#include "store/schema/records.h"
#include "store/schema/registration.h"
#include "store/schema/retention.h"
#include "store/schema/setup.h"
#include "store/schema/web_access.h"
#include "store/tenant_commands.h"
#include "store/values.h"

struct store;

/* Their numbers and all that belongs to each: command_table.h. */
enum command_type {
#define ROW(type, number, name, level, read, target, field) type = (number),
    COMMANDS(ROW)
#undef ROW
};

/* Above every type. Not every number below is one: see command_exists(). */
#define COMMAND_TYPE_COUNT 256

/* ---- The cluster and its members ---- */

#define STORE_JOIN_REFUSALS_MAX 3

/* ---- The cluster key (docs/developers/adr/0010-cluster-key.md) ---- */

/* Sealed secrets of a state. */
#define STORE_SEALED_MAX (STORE_CREDENTIALS_MAX + STORE_ENTRIES_MAX + 10)

/* ---- Registration ---- */

/* From this level on the state knows leftovers and organisations, and lets the registered appliance rejoin. */
#define REGISTRATION_OWNER_LEVEL 4

/* ---- Shared API credentials ---- */

#define ORGANISATION_UNKNOWN "unknown" /* The cloud accepts an API client, and does not say. */

/* ---- Records and export ---- */

#define STORE_LEVEL_PACKED_KEYS 2

/* Append a key to what becomes the `packed_keys` of a put with this serial, id and body. False when memory runs out. */
bool record_put_pack_key(const struct record_put *put, const struct index_key *key,
                         struct buffer *out);

#define RETENTION_DAYS_MAX 36500
#define RETENTION_FOREVER UINT32_MAX

#define STORE_PURGE_MAX 1000000

/* The highest number that is exact in every JSON reader. */
#define OUTBOX_UNLIMITED ((UINT64_C(1) << 53U) - 1)

/* Instead of a limit, from a leader of 0.3.0: the store is full and the archive is behind, so no record is taken. */
#define OUTBOX_CLOSED (OUTBOX_UNLIMITED - 1)

/* From this level on, the export's commands have `is_discarded`, `keeps_selection` and `adds`. */
#define EXPORT_KEEPING_LEVEL 9

/* What of each record is kept back from the cloud: bits of enum sighting_omission (protocol/sighting.h). */
#define EXPORT_OMITTED_MAX 15

/* Each record is written again, so these keep the work near that of a full log entry of new ones. */
#define STORE_DISCARD_MAX 4000
#define STORE_DISCARD_SIZE_MAX ((size_t)4 << 20U)

/* ---- Response actions of the pivot menu ---- */

#define STORE_REQUEST_SIZE 16 /* Of a request's id. */
#define STORE_ACTION_SIZE_MAX 512
#define STORE_ACTIONS_MAX 1000 /* Kept; then the oldest goes. */

#define STORE_OUTCOME_SIZE_MAX 256 /* Of the error at one gateway. */

#define STORE_HELD_FOR_MAX 16

#define STORE_BATCH_ITEMS_MAX 600

/* ---- Operators ---- */

#define ROLE_FEED_LEVEL 3
#define ROLE_HELPDESK_LEVEL 4

/* As not_after_ms: has none, only a password; the fingerprint is random. */
#define OPERATOR_NO_CERTIFICATE UINT64_MAX

#define STORE_PASSWORD_HASH_SIZE_MAX 128 /* yescrypt: 73. */

#define STORE_PROXY_DELETE_LEVEL 6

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

/* Of case_new's `subject` and case_add's `wave`. */
#define STORE_CASE_CAMPAIGN_LEVEL 5

/* Of one case, and so of one command. */
#define STORE_CASE_TICKS_MAX 20000

#define STORE_WAVE_SIZE_MAX (256U << 10)
#define STORE_CASE_ACTIONS_MAX 600 /* Remedies that are filed with one case. */
#define STORE_CASE_ACTIONS_LEVEL 4

#define STORE_OWN_DOMAINS_SIZE_MAX 4096

#define STORE_SETUP_TEXT_SIZE_MAX 4096

/* ---- The archive ---- */

#define STORE_ARCHIVE_URLS_SIZE_MAX 512

/* Mail and web requests of the years 2000 to 2099. */
#define STORE_ARCHIVE_MONTHS_MAX 2400
#define ARCHIVE_MONTH_LAST (2099 * 12 + 11)

/* ---- The directory ---- */

#define STORE_DIRECTORY_SIZE_MAX 512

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
