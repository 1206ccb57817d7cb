/*
 * The feature level, and the enumerations that commands share with the rows of the store and with
 * the answers to queries. The messages and their limits are in store/schema.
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
#include "store/schema/audit.h"
#include "store/schema/cases.h"
#include "store/schema/cluster.h"
#include "store/schema/common.h"
#include "store/schema/credentials.h"
#include "store/schema/directory.h"
#include "store/schema/export.h"
#include "store/schema/keys.h"
#include "store/schema/operators.h"
#include "store/schema/records.h"
#include "store/schema/registration.h"
#include "store/schema/types.h"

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

#endif
