/*
 * One connection to a server of the directory: always TLS, with certificate and name verified,
 * whatever ldap.conf and the environment say. Referrals are not followed.
 *
 * It blocks, so it is for a worker thread. libldap's own time limits do not cover the TLS handshake
 * or a server that trickles. So the link makes the socket itself, and the loop shuts that down with
 * directory_link_watch() when the time is over.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DIRECTORY_LINK_H
#define SERVER_DIRECTORY_LINK_H

#include <pthread.h>

#include "ldap_library.h"
#include "store/directory.h"

#define DIRECTORY_SERVERS_MAX 4

struct directory_link {
    const struct ldap_library *ldap;
    LDAP *handle;
    /* Index of the server to try first; afterwards of the one that answered. */
    size_t server;

    /* Guards the rest. */
    pthread_mutex_t mutex;
    /* A second descriptor of the socket, or -1. */
    int fd;
    /* Monotonic. */
    uint64_t end_at_ms;
    bool is_late;
    bool is_stopped;
};

void directory_link_init(struct directory_link *link, size_t server);
void directory_link_release(struct directory_link *link);

/* From any thread: interrupt the link if its time is over. UINT64_MAX: now, and for good. */
void directory_link_watch(struct directory_link *link, uint64_t now_ms);

/*
 * Connect to the first server that accepts muster's own bind. The servers share the time until
 * `end_at_ms`, which then limits all that follows. The texts of `place` end with a zero byte.
 */
MUST_USE struct status directory_link_open(struct directory_link *link,
                                           const struct directory_place *place,
                                           struct slice password, uint64_t end_at_ms);
void directory_link_close(struct directory_link *link);

/* STATUS_INVALID says which of the URLs is wrong. */
MUST_USE struct status directory_urls_check(const char *urls);

/* STATUS_UNAUTHORIZED: the password is wrong or empty, or the account may not sign in. */
MUST_USE struct status directory_link_bind(struct directory_link *link, const char *dn,
                                           struct slice password);

/* What a result code of libldap means. OK for LDAP_SUCCESS, otherwise STATUS_UNREACHABLE. */
MUST_USE struct status directory_link_status(struct directory_link *link, int code);

#endif
