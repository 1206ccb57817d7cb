/*
 * Why the state said no; the same on every replica. Stands in the outcome's code; 0 is done.
 * Never renumbered: replicas of two versions must agree, and clients branch on them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_REFUSAL_H
#define STORE_REFUSAL_H

enum refusal {
    REFUSAL_NONE = 0,
    REFUSAL_ALREADY_INITIALISED = 1,
    REFUSAL_ALREADY_MEMBER = 2, /* The node is in a cluster already. */
    REFUSAL_NOT_STANDALONE = 3,
    REFUSAL_NOT_IN_CLUSTER = 4,        /* Still standalone: `cluster init` first. */
    REFUSAL_REGISTERED = 5,            /* Registered on its own. */
    REFUSAL_REGISTRATION_IN_DOUBT = 6, /* Registering or deregistering. */
    REFUSAL_CLOUD_LISTS_SERIAL = 7,    /* The cloud still lists the appliance. */
    REFUSAL_TOKEN_UNKNOWN = 8,
    REFUSAL_TOKEN_EXPIRED = 9,
    REFUSAL_TOKEN_USED = 10,
    REFUSAL_TOKEN_REVOKED = 11,
    REFUSAL_TOKEN_FOR_OTHER = 12, /* Bound to another node name. */
    REFUSAL_TOKENS_FULL = 13,
    REFUSAL_NODE_EXISTS = 14,
    REFUSAL_NAME_EXISTS = 15,
    REFUSAL_SERIAL_EXISTS = 16,
    REFUSAL_MEMBERS_FULL = 17,
    REFUSAL_MEMBER_UNKNOWN = 18,
    REFUSAL_LAST_MEMBER_REGISTERED = 19, /* Deregister before the last node leaves. */
    REFUSAL_REGISTERED_MACHINE = 20,     /* Hand the registration over, or deregister, first. */
    REFUSAL_NOT_MACHINE_MODE = 21,       /* Not a single machine. */
    REFUSAL_OTHER_MACHINE = 22,          /* Serial and node do not match. */
    REFUSAL_DISABLED = 23,               /* Enable the service first. */
    REFUSAL_ALREADY_ENABLED = 24,
    REFUSAL_REGION_FIXED = 25, /* The region cannot change while registered. */
    REFUSAL_REGISTRATION_EXISTS = 26,
    REFUSAL_NOT_REGISTERED = 27,
    REFUSAL_EPOCH = 28,            /* An older or newer registration than the present one. */
    REFUSAL_STANDING_JOINING = 29, /* Locked: a join is under way. */
    REFUSAL_CREDENTIAL_UNKNOWN = 30,
    REFUSAL_CREDENTIAL_SELECTED = 31,
    REFUSAL_CREDENTIAL_CHANGED = 32, /* Replaced meanwhile. */
    REFUSAL_CREDENTIALS_FULL = 33,
    REFUSAL_OUTBOX_FULL = 34,
    REFUSAL_MARK_MOVED = 35,
    REFUSAL_DEAD_LETTER_UNKNOWN = 36,
    REFUSAL_OPERATOR_UNKNOWN = 37,
    REFUSAL_OPERATORS_FULL = 38,
    REFUSAL_FIELD = 39,         /* A number names no value of its enumeration. */
    REFUSAL_LAST_REPLICA = 40,  /* No other member has the data. */
    REFUSAL_OTHER_REBUILD = 41, /* The step is of an earlier rebuild, or out of its turn. */
    REFUSAL_VOTERS = 42,
    REFUSAL_QUORUM_AT_RISK = 43, /* Too few of the other voters answer for this one to go. */
    REFUSAL_LEVEL = 44,          /* Not all members know this yet. */
    REFUSAL_OLD_VERSION = 45,    /* The node's program is older than what the cluster uses. */
    REFUSAL_STILL_MEMBER = 46,   /* For all that is known the cluster counts on this node. */
    REFUSAL_ROTATION_UNDER_WAY = 47,
    REFUSAL_KEY_CHANGED = 48,      /* The cluster key, its holders or what it seals, meanwhile. */
    REFUSAL_KEY_NOT_HELD = 49,     /* Not by every member. */
    REFUSAL_SAVED_FULL = 50,       /* Too many earlier lives of the node hold records. */
    REFUSAL_OWN_REGISTRATION = 51, /* Only its own machine can use it. */
    REFUSAL_CASE_UNKNOWN = 52,
    REFUSAL_CASE_CHANGED = 53, /* Edited meanwhile. */
    REFUSAL_CASE_FULL = 54,
    REFUSAL_CASES_FULL = 55,
    REFUSAL_REINDEXING = 56,
    REFUSAL_SEEN_REGISTERED = 57,
    REFUSAL_SEEN_UNREGISTERED = 58,
    REFUSAL_SECOND_REGISTRATION = 59,
    REFUSAL_APPLIANCE_UNSEEN = 60,
    REFUSAL_APPLIANCE_CHANGED = 61,
    REFUSAL_APPLIANCES_FULL = 62,
    REFUSAL_MESSAGE_TAKEN = 63,
    REFUSAL_OTHER_ORGANISATION = 64,
    REFUSAL_ACTIONS_WAITING = 65,
    REFUSAL_EXPIRIES_FULL = 66,
    REFUSAL_LAST_ADMIN = 67,
    REFUSAL_JOINER_STORE_LIMIT = 68,
    REFUSAL_JOINER_DISK = 69,
    REFUSAL_LEADER_DISK = 70,
    /* What the command was worked out from has changed since. The node reads again, and proposes again. */
    REFUSAL_OVERTAKEN = 71,
    REFUSAL_COUNT,
};

/* "registered": stable, for clients to branch on. Never NULL. */
const char *refusal_name(enum refusal refusal);

/* One sentence that says why, and one that says what helps. Never NULL. */
const char *refusal_reason(enum refusal refusal);
const char *refusal_remedy(enum refusal refusal);

#endif
