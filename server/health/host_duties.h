/*
 * The duties of this node's host: its services, settings, backups and notices.
 *
 * musterd is confined, and starts none of the host's programs, so two others tell it:
 *
 *     muster-duties ── node.report ───┐            node.status
 *                                     ├─► musterd ─────────────► every member ─► problems_hosts.c
 *     muster-notify ── notice.report ─┘          (cluster/neighbours.h)
 *
 * muster-duties also sends backup.report, and so do the commands that save to a folder and copy from it.
 *
 * systemd starts muster-duties with musterd, and a host whose reports stay away is a problem itself. Reports are
 * repeated every few seconds and kept in memory only, so they need neither a quorum nor room on the disk.
 *
 * Services stop and start in every upgrade, reboot and setup. So one that does not run is shown as `starting`, and an
 * outdated one as current, until that has lasted for `host_alarm_s`.
 *
 * Silence of muster-duties is a problem only if systemd has started musterd. A file in /etc/muster that the
 * administrator has edited is not compared with the cluster's settings.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_HOST_DUTIES_H
#define SERVER_HOST_DUTIES_H

#include "protocol/protocol.h"

/* Six reports. */
#define HOST_SILENCE_MS 30000U

struct host_service {
    char unit[RPC_NAME_SIZE_MAX + 1];
    char state[RPC_WORD_SIZE_MAX + 1];
    /* 0: it is not. */
    uint64_t down_since_ms;
    uint64_t outdated_since_ms;
};

struct host_channel {
    /* Its texts point to the next two. */
    struct rpc_channel told;
    char name[RPC_WORD_SIZE_MAX + 1];
    char reason[RPC_HOST_TEXT_SIZE_MAX + 1];
    uint64_t until_ms;
};

/* Zero-initialised is empty. It must stay in its place. Its own times are monotonic. */
struct host_duties {
    /* Of the last report, or else of the daemon's first tick: opening a large state takes long. */
    uint64_t heard_at_ms;
    /* Without its lists. `state` is empty before the first report. */
    struct rpc_host told;
    char key_file[RPC_HOST_TEXT_SIZE_MAX + 1];
    struct host_service services[RPC_HOST_SERVICES_MAX];
    size_t service_count;
    struct host_channel channels[RPC_HOST_CHANNELS_MAX];
    /* The list borrows from the arena. */
    struct rpc_kept_backups kept;
    struct arena kept_arena;
};

void host_duties_release(struct host_duties *duties);

void host_duties_on_tick(struct host_duties *duties, uint64_t now_ms);

/* Both take a report that its codec has held to its limits. */
void host_duties_note(struct host_duties *duties, const struct rpc_host *report, uint64_t now_ms);
void host_duties_note_channel(struct host_duties *duties, const struct rpc_channel_report *report,
                              uint64_t now_ms);

/* `host` is this node's name. After a failure no backup is known. */
MUST_USE struct status host_duties_note_backups(struct host_duties *duties,
                                                const struct rpc_kept_backups *report,
                                                const char *host);

/* It borrows from `duties` and the arena. */
struct rpc_host host_duties_view(const struct host_duties *duties, uint64_t alarm_s,
                                 uint64_t now_ms, struct arena *arena);

#endif
