/*
 * The limits, enumerations and structs that commands share with the rows of the store and with the answers to queries.
 * What only a command has is in command.h, which the readers of the store need not include.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_VALUES_H
#define STORE_VALUES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/address.h"
#include "base/codec.h"
#include "base/coded_field.h"
#include "store/backup.h"
#include "store/compress.h"
#include "store/deletion.h"
#include "store/entry.h"
#include "store/schema/actions.h"
#include "store/schema/appliances.h"
#include "store/schema/archive.h"
#include "store/schema/cases.h"
#include "store/schema/cluster.h"
#include "store/schema/common.h"
#include "store/schema/directory.h"
#include "store/schema/records.h"

/* Limits, in bytes unless a name says otherwise. */
#define STORE_NAME_SIZE_MAX 64   /* Node, operator, credential and cluster names. */
#define STORE_SERIAL_SIZE_MAX 64 /* Appliance serial numbers. */
#define STORE_REGION_SIZE_MAX 16
#define STORE_URL_SIZE_MAX 256
#define STORE_MODE_SIZE_MAX 16
#define STORE_ID_SIZE_MAX 128       /* Cloud ids: device, registration, tenant, API client. */
#define STORE_TEXT_SIZE_MAX 512     /* Comments, error texts. */
#define STORE_SCOPES_SIZE_MAX 4096  /* A granted scope list. */
#define STORE_PEM_SIZE_MAX 16384    /* A certificate chain or a CSR. */
#define STORE_SEALED_SIZE_MAX 16640 /* A sealed secret: PEM_SIZE_MAX and its overhead. */
#define STORE_HASH_SIZE 32          /* SHA-256. */
#define STORE_WRAPPED_SIZE_MAX 256  /* A cluster key wrapped to a member's key. */
#define STORE_DIGEST_SIZE 16        /* Of the state: store_digest(). */
#define STORE_RECORD_ID_SIZE_MAX 128
/* The body of one record; below level 4, 64 KiB. */
#define STORE_RECORD_SIZE_MAX 196608
#define STORE_KEY_SIZE_MAX 2048 /* The value of one search key. */
#define STORE_KEY_KIND_MAX 255  /* Kinds of records and of search keys. */
/* Search keys of one record, and their bytes. Below level 4, and unless they are packed, 256 keys. */
#define STORE_RECORD_KEYS_MAX 20000
#define STORE_SPELLED_KEYS_MAX 256
#define STORE_KEYS_SIZE_MAX ((size_t)STORE_SPELLED_KEYS_MAX * (STORE_KEY_SIZE_MAX + 3))
#define STORE_RECORDS_MAX 1000    /* Records in one command. */
#define STORE_REJECTS_MAX 2000    /* Refused entities in one export_advance. */
#define STORE_AUDIT_TRIM_MAX 2000 /* Lines that one audit_trim lets go. */
#define STORE_TRIM_MAX 10000      /* Sequences that one records_trim passes. */
#define STORE_CONVERT_MAX 64      /* Steps of one index_convert. */
#define STORE_REKEY_MAX 1000      /* Records in one index_rekey. */
#define STORE_MEMBERS_MAX 50
#define STORE_CREDENTIALS_MAX 16
#define STORE_TOKENS_MAX 64 /* Join tokens that exist at once. */
#define STORE_OPERATORS_MAX 64
#define STORE_VOTERS_MAX 7 /* How many members may vote: 1, 3, 5 or 7. */

/* The highest level of commands that this program knows. Raised, by one, in a release that adds a
 * command or a field of one; what it adds is of the new level (command_table.h). */
#ifdef MUSTER_NEXT /* A program that pretends to be the next one: tests/system/cluster/upgrade_test.py. */
#define STORE_LEVEL 10
#else
#define STORE_LEVEL 9
#endif
#define STORE_LEVEL_MAX 65535
/* Below this level a cluster only applies its log and raises the level (server/node/level_gate.h). */
#define STORE_LEVEL_MIN 8

/*
 * From this level on, commands carry `sources`, `is_new` and `audit_seen` for their preconditions, and the digest
 * knows REFUSAL_OVERTAKEN.
 *
 * `audit_seen` is the last line of the audit when the node began to read (store_audit_last()). The command is overtaken
 * if a later line is that of a command which changes what was read. 0 is not checked.
 */
#define PRECONDITION_LEVEL 8

enum standing {
    STANDING_STANDALONE = 1, /* A cluster of one that others cannot join. */
    STANDING_JOINING = 2,    /* Standalone and locked: asked another cluster to admit it; or, in a
                                cluster, admitted and not yet caught up. */
    STANDING_MEMBER = 3,
    STANDING_LEAVING = 4,
    STANDING_REMOVED = 5, /* Kept so that the node can be told. */
};

/* Where a member whose data is damaged stands on its way back (docs/developers/adr/0006-damage.md). */
enum quarantine {
    QUARANTINE_NONE = 0,
    QUARANTINE_ASKED = 1, /* It takes no part: raft's configuration must let it go. */
    QUARANTINE_OUT = 2,  /* The configuration without it is committed: it may begin an empty log. */
    QUARANTINE_TOLD = 3, /* It has said what is damaged, and waits for its operator. */
};

enum cloud_check {
    CLOUD_CHECK_UNREGISTERED = 1,
    CLOUD_CHECK_REGISTERED = 2,  /* The cloud still lists the serial: refused. */
    CLOUD_CHECK_UNREACHABLE = 3, /* Could not ask; said so in the answer and the audit. */
};

enum registration_state {
    REGISTRATION_DISABLED = 1,
    REGISTRATION_ENABLED = 2,
    REGISTRATION_REGISTERING = 3,
    REGISTRATION_REGISTERED = 4,
    REGISTRATION_DEREGISTERING = 5,
    REGISTRATION_FAILED = 6, /* The cloud's answer is final, nothing exists there. */
};

/* From this level on a registration through an appliance needs no node, and leftovers travel with nodes. */
#define REGISTRATION_APPLIANCE_LEVEL 5

#define STORE_SOURCES_MAX 8192

#define STORE_LEVEL_REKEY 3

/* The highest level at which records got other keys. */
#define STORE_KEY_LEVEL_MAX 8

/* Whether records of mail may be sent to the cloud at all. */
enum consent {
    CONSENT_UNSAID = 0, /* Then a registration by muster's own contract counts as the yes. */
    CONSENT_GIVEN = 1,
    CONSENT_REFUSED = 2,
};

enum action_state {
    ACTION_ASKED = 1, /* Intended, and perhaps under way: by the leader that applied this, once. */
    ACTION_DONE = 2,
    ACTION_FAILED = 3,  /* It had no effect. */
    ACTION_UNKNOWN = 4, /* It may have had one: only the module knows. */
};

/* A remedy is a response action at gateways. Stored: never renumbered. See remedy_kind.h. */
enum remedy_kind {
    REMEDY_NONE = 0, /* An action of the cloud. */
    REMEDY_LIST = 1,
    REMEDY_UNLIST = 2,
    REMEDY_RELEASE = 3,
    REMEDY_DELETE = 4,
    REMEDY_KIND_COUNT,
};

enum role {
    ROLE_NONE = 0,
    ROLE_VIEWER = 1,
    ROLE_OPERATOR = 2,
    ROLE_ADMIN = 3,
    ROLE_FEED = 6,     /* The numbers are those of enum rpc_role. From ROLE_FEED_LEVEL on. */
    ROLE_HELPDESK = 7, /* From ROLE_HELPDESK_LEVEL on. */
    ROLE_MONITOR = 8,  /* Of API tokens only. */
};

/* Who may see it, as the cloud understands it. */
enum tlp {
    TLP_WHITE = 1,
    TLP_GREEN = 2,
    TLP_AMBER = 3,
    TLP_RED = 4,
};

/* Why a case is not saved, until a person decides, or changes it. */
enum case_fault {
    CASE_FAULT_NONE = 0,
    CASE_FAULT_REFUSED = 1, /* As it is now; another change is tried again. */
    CASE_FAULT_DELETED = 2, /* In the cloud, by somebody. */
    CASE_FAULT_FOREIGN = 3, /* It belongs to somebody who lets nobody else write. */
};

#define STORE_APPLIANCES_MAX 256

#define STORE_APPLIANCE_SOURCES_MAX 16
#define STORE_NOTED_SOURCES_MAX 1024
#define STORE_FEED_SIZE_MAX 112

#endif
