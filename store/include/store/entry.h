/*
 * Entries: how muster logs in to an appliance, and what it saw there. From level 3 on.
 *
 * The leader looks and proposes what it saw; the state decides on joins and registrations by that.
 * command.h includes this file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_ENTRY_H
#define STORE_ENTRY_H

#include "base/codec.h"
#include "base/coded_field.h"
#include "store/seal.h"

struct store;

#define STORE_ENTRIES_MAX 64
#define STORE_PROVEN_MAX 16
#define STORE_PUBLIC_KEY_SIZE_MAX 1024
#define STORE_ENTRY_CA_SIZE_MAX 4096

/* How the URL of a REST API ends. */
#define ENTRY_BASE_OF_GATEWAY "/esa/api/v2.0"
#define ENTRY_BASE_OF_MANAGER "/sma/api/v2.0"
/* Below this level, a leader may take a management appliance for a gateway. */
#define ENTRY_MANAGER_LEVEL 4
/* From this level on, accepting an unproven sight overrules it. */
#define ENTRY_OVERRULE_LEVEL 6

/* What the appliance's cloud menu showed. Stored: never renumbered. */
enum sight {
    SIGHT_NONE = 0, /* Nobody has looked yet. */
    SIGHT_REGISTERED = 1,
    SIGHT_NOT_REGISTERED = 2,
    SIGHT_OFF = 3, /* The cloud service is disabled. */
    SIGHT_UNKNOWN = 4,
    SIGHT_UNREACHABLE = 5,
    SIGHT_COUNT,
};

static inline bool sight_is_unregistered(uint64_t sight)
{
    return sight == SIGHT_NOT_REGISTERED || sight == SIGHT_OFF;
}

static inline bool sight_is_clear(uint64_t sight)
{
    return sight == SIGHT_REGISTERED || sight_is_unregistered(sight);
}

/* "not_registered"; "unchecked" for SIGHT_NONE. */
const char *sight_name(uint64_t sight);

/* What an administrator gives. The fields of SSH, or those of REST, may all be empty. */
struct entry_access {
    struct slice name;
    struct slice serial;
    /* Its host name within the appliances' own cluster. */
    struct slice machine;

    struct slice ssh_host;
    uint64_t ssh_port;
    struct slice ssh_user;
    /* "SHA256:" and base64, as ssh-keygen prints it. */
    struct slice host_key;
    bool allows_sha1;

    /* Entries with the same text here share their configuration. Empty: standalone. */
    struct slice cluster;
    /* "https://HOST:PORT", and one of the two bases. */
    struct slice rest_url;
    struct slice rest_user;
    struct slice sealed_password;
    /* One of the two: the certificate's key as "sha256//" and base64, or its issuer as PEM. */
    struct slice rest_pin;
    struct slice rest_ca;
};

/* The result of one look over SSH. */
struct entry_look {
    uint64_t sight;
    /* The menu's verbs, or what went wrong. */
    struct slice detail;
    /* Product and version. Empty if the appliance did not tell; `is_clustered` is void then. */
    struct slice release;
    bool is_clustered;
    bool is_login_refused;
    struct coded detail_coded;
};

/* How the last call of the REST API went. */
struct entry_reply {
    bool is_tried;
    /* Empty if the appliance was reached and took the login. */
    struct slice error;
    /* The login was refused, or another appliance answers. */
    bool is_stopped;
    struct coded error_coded;
};

/* What the REST API has shown of a gateway. From level 4 on. */
struct entry_setup {
    /* It has shown the entry's serial number. */
    bool is_serial_seen;
    /* Why one of muster's dictionaries there has no effect; empty if no reason is known. */
    struct slice filter_fault;
    struct coded filter_fault_coded;
};

struct appliance_entry {
    struct entry_access access;
    /* Of the entry_put that made it. */
    uint64_t generation;
    struct entry_look look;
    /* Since when `look.sight` has been the same. */
    uint64_t since_ms;
    /* The latest look whose sight was clear. */
    struct entry_look clear_look;
    /* A registration came or went between two looks on the release of `clear_look`. */
    bool has_changed;
    bool joined_while_registered;
    /* Why the administrator accepts `accepted_sight`; empty if none does. */
    struct slice accepted;
    uint64_t accepted_sight;
    /* That sight was unproven, so what the administrator records counts in its place. */
    bool is_overruled;
    struct entry_reply reply;
    /* A former member that knew the password. */
    struct slice exposed_to;
    /* The fields of struct entry_setup. */
    bool is_serial_seen;
    struct slice filter_fault;
    struct coded filter_fault_coded;
};

/* One key for all appliances: those of one cluster share their users. */
struct entry_key {
    /* A line for `sshconfig`. */
    struct slice public_key;
    struct slice sealed;
};

struct entries_view {
    /* Of struct appliance_entry, by name. */
    struct codec_list entries;
    uint64_t generation;
    struct entry_key key;
    /* A former member that knew the key. */
    struct slice key_exposed_to;
    /* Texts: the releases on which the probe is proven, the latest last. */
    struct codec_list proven;
};

/* ---- Commands ---- */

/* Add an entry, or replace that of this name. A key replaces the present one. */
struct entry_put {
    struct entry_access access;
    struct entry_key key;
    uint64_t key_epoch;
    /* Of entries_view, as the proposer saw it. */
    uint64_t generation;
};

/* The key goes with the last entry. */
struct entry_remove {
    struct slice name;
};

struct entry_see {
    struct slice name;
    uint64_t generation;
    struct entry_look look;
};

struct entry_note {
    struct slice name;
    uint64_t generation;
    struct entry_reply reply;
};

struct entry_review {
    struct slice name;
    uint64_t generation;
    struct entry_setup setup;
};

/* Holds until another clear sight is seen. */
struct entry_accept {
    struct slice name;
    struct slice reason;
    /* The node has read what the last check of the appliance showed (PRECONDITION_LEVEL). */
    uint64_t audit_seen;
};

/* ---- Queries ---- */

/* Without entries the view is empty. */
MUST_USE struct status store_entries(struct store *store, struct arena *arena,
                                     struct entries_view *out);

/* Whatever their case: people type them, into an entry and into a node's settings. */
bool entry_serials_equal(struct slice left, struct slice right);

/* NULL if there is none. */
struct appliance_entry *entry_find(const struct entries_view *view, struct slice name);
struct appliance_entry *entry_find_serial(const struct entries_view *view, struct slice serial);

bool entry_is_proven(const struct entries_view *view, const struct appliance_entry *entry);

static inline bool entry_has_ssh(const struct appliance_entry *entry)
{
    return entry->access.ssh_host.size > 0;
}

static inline bool entry_has_rest(const struct appliance_entry *entry)
{
    return entry->access.rest_url.size > 0;
}

/* Is it a management appliance? That has the quarantines of several gateways, and no dictionaries. */
bool entry_is_manager(const struct entry_access *access);

static inline bool entry_is_accepted(const struct appliance_entry *entry)
{
    return entry->accepted.size > 0 && entry->accepted_sight == entry->look.sight;
}

/* The sight that decisions go by. An overruled SIGHT_REGISTERED stays, because it must still bar a join. */
static inline uint64_t entry_sight(const struct appliance_entry *entry)
{
    const bool is_void = entry_is_accepted(entry) && entry->is_overruled;
    return is_void && sight_is_unregistered(entry->look.sight) ? SIGHT_UNKNOWN : entry->look.sight;
}

/* An enum refusal: why a node with this serial number may not join. */
unsigned entry_refuses_join(const struct entries_view *view, struct slice serial, bool unchecked);

struct seal_purpose entry_key_purpose(void);
struct seal_purpose entry_password_purpose(struct slice name);

#endif
