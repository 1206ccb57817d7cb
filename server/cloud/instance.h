/*
 * Module instances of the cloud (iroh-int): the one that is this cluster's relay, its secret, and what answers say.
 *
 * KNOWN, from the service's published description: the calls, and the keys of instances and types. INFERRED: that an
 * external reference can serve as a key (names are not unique), and that the generic type exists in every region.
 *
 * The leader checks the module every `device_heartbeat_s`, and every 30 seconds while there is a problem (cloud_relay.c
 * has the steps). If the cloud has no generic type for relays, muster creates a type of its own, which stays after a
 * deregistration. After `deregister --forget` the module stays, and the next registration takes it over.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_INSTANCE_H
#define SERVER_INSTANCE_H

#include <jansson.h>

#include "https/reason.h"
#include "store/seal.h"
#include "store/store.h"

#define INSTANCE_PATH "/iroh/iroh-int/module-instance"
#define INSTANCE_TYPE_PATH "/iroh/iroh-int/module-type"
#define INSTANCE_GENERIC_TYPE "a14ae422-01b6-5013-9876-695ff1b0ebe0" /* The vendor's, for relays. */
#define INSTANCE_ID_SIZE (STORE_ID_SIZE_MAX + 1)
#define INSTANCE_PATH_SIZE (INSTANCE_ID_SIZE + 64)
#define INSTANCE_PAGES_MAX 50

/*
 * What the cloud sends as Authorization. It is derived from the cluster key and stored nowhere, so each registration
 * has its own, and a member that is removed does not know the next one. `out` must be empty.
 */
MUST_USE struct status instance_secret(const struct keyring *keys,
                                       const struct registration_view *registration,
                                       struct secret *out);

/* Append the body that makes our instance, or without a type the one that brings it up to date. It holds the
 * secret: wipe it. */
MUST_USE struct status instance_write(const struct keyring *keys,
                                      const struct cluster_view *cluster,
                                      const struct registration_view *registration,
                                      const char *type_id, bool omits_tiles, struct buffer *out);

/* The same two bodies for `muster cloud check`: of a disabled instance with `mark` in place of the cluster's id, and
 * without a secret. False if memory ran out. */
bool instance_write_test(struct slice mark, struct slice url, bool is_new, struct buffer *out);

/* The body that makes or updates a type of our own, where there is no generic one; and that type in a list. */
extern const char instance_own_type[];
bool instance_is_own_type(const json_t *type);
bool instance_find_own_type(const json_t *list, char id[INSTANCE_ID_SIZE]);

/* The id of an instance or a type. False, and `out` stays, if it has none that can stand in a path. */
bool instance_read_id(const json_t *object, char out[INSTANCE_ID_SIZE]);
/* The same of a text that ends with a zero byte, and of an instance's type unless that is the generic one. */
bool instance_copy_id(struct slice id, char out[INSTANCE_ID_SIZE]);
bool instance_read_other_type(const json_t *instance, char out[INSTANCE_ID_SIZE]);

/* Do an instance's settings, or a type's properties, list fewer routes than the relay has? */
bool instance_lacks_apis(const json_t *settings);

/* Did the cloud fail to reach the relay, by its answer to a health check? */
bool instance_is_unwell(const json_t *answer, struct status *reason);

/* A walk through the organisation's instances, page by page. Begins as zero. */
struct instance_search {
    size_t offset;
    size_t page_count;
    bool ended;
    char found[INSTANCE_ID_SIZE]; /* The oldest that fits; empty: none. */
    char found_at[40];            /* Its created_at. */
};

struct instance_filter {
    struct slice cluster_id;
    struct slice
        serial; /* Empty: those of that cluster fit. Otherwise those of others with this machine. */
    struct slice except; /* An id that does not fit. */
};

/* Where the next page is. */
void instance_search_path(const struct instance_search *search, char out[INSTANCE_PATH_SIZE]);

/* STATUS_CORRUPT: it is no list, or one without an end. */
MUST_USE struct status instance_search_read(struct instance_search *search,
                                            const struct instance_filter *filter,
                                            const json_t *page);

#endif
