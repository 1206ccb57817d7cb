/*
 * Messages of the admin RPC about a host's duties. server/health/host_duties.h has the overview.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_HOST_MESSAGES_H
#define PROTOCOL_HOST_MESSAGES_H

#include "base/codec.h"

#define RPC_HOST_SERVICES_MAX 48
#define RPC_HOST_CHANNELS_MAX 4
#define RPC_HOST_BACKUPS_MAX 40 /* A month of nights, and a week of copies. */
#define RPC_HOST_TEXT_SIZE_MAX 255
#define RPC_CHANNEL_LASTS_MS_MAX 3900000U /* For a notifier that cron runs every hour. */

struct rpc_service {
    /* As systemctl takes it, such as muster-web. */
    struct slice unit;
    /* running, starting, stopped, failed, idle (it need not run), or missing (setup would enable it). */
    struct slice state;
    /* Its configuration is not what the cluster's settings give. */
    bool outdated;
};
extern const struct codec rpc_service_codec;

/* How a host's notifier fares with one channel. */
struct rpc_channel {
    /* syslog, mail, command or webhook. */
    struct slice name;
    /* Of its last notice; 0: none. */
    uint64_t sent_at_ms;
    /* Of its last look; 0 if that left a notice waiting. */
    uint64_t settled_at_ms;
    bool failing;
    /* Why it fails. Without `failing`: why the last notice missed some of its recipients. */
    struct slice reason;
};
extern const struct codec rpc_channel_codec;

struct rpc_channel_report {
    struct rpc_channel channel;
    /* Without another report in this time, the channel is forgotten. */
    uint64_t lasts_ms;
};
extern const struct codec rpc_channel_report_codec;

/* A backup in a host's folder, or its copy at an SFTP destination. */
struct rpc_kept_backup {
    /* The member that keeps it. The node fills this in. */
    struct slice host;
    /* Either the folder on that host, or the destination as USER@HOST:FOLDER. */
    struct slice folder;
    struct slice copied_to;
    /* The file's name. */
    struct slice name;
    /* The next two are from the header, and are absent if that cannot be read. */
    struct slice node;
    uint64_t taken_at_ms;
    /* When the backup was last read back with all its pieces; 0: never. */
    uint64_t read_back_at_ms;
    /* What that reading found: good or damaged. Without one: unread. */
    struct slice state;
};
extern const struct codec rpc_kept_backup_codec;

/* backup.report */
struct rpc_kept_backups {
    struct codec_list backups; /* rpc_kept_backup, the newest first. */
    /* The number of older ones that are not listed. */
    uint64_t left_out;
};
extern const struct codec rpc_kept_backups_codec;

/* node.report takes all but `state`, `channels` and `kept`. */
struct rpc_host {
    /* awaited, reported or silent; unwatched if its node expects no report. Empty: the member has not told. */
    struct slice state;
    /* `muster setup` made it. */
    bool set_up;
    struct codec_list services; /* rpc_service */
    /* Of the newest backup in its folder; 0: none. */
    uint64_t backup_at_ms;
    bool backup_failed;
    bool copy_failed;
    /* Its folder of backups is mounted from another machine. */
    bool backup_remote;
    /* The path of a recovery key that lies on it. */
    struct slice key_file;
    struct codec_list channels; /* rpc_channel */
    struct rpc_kept_backups kept;
};
extern const struct codec rpc_host_codec;

#endif
