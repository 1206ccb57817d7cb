/*
 * Messages of the admin RPC about the appliances whose logs the cluster gets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_APPLIANCES_H
#define PROTOCOL_APPLIANCES_H

#include "protocol/protocol.h"

#define RPC_APPLIANCES_MAX 256
#define RPC_APPLIANCE_LOGS_MAX 32
#define RPC_FEED_SOURCE_SIZE_MAX 112
#define RPC_FEED_UNREAD_LINES_MIN 20

/* One kind of log, or one feed's copy of it, has stopped while more of the appliance arrived. */
struct rpc_silent_log {
    struct slice log;
    /* As rpc_feed_health.source. Empty: the log arrives by no feed. */
    struct slice feed;
    /* To the minute. */
    uint64_t last_arrival_ms;
};
extern const struct codec rpc_silent_log_codec;

struct rpc_appliance {
    struct slice serial;
    /* Of the member with this serial number, else the host name in its log, else the serial. */
    struct slice name;
    bool member;
    /* Texts: mail_logs, cef, access, scanner; other for records of another program. */
    struct codec_list logs;
    /* active; silent, also if only one kind of log is; learning while it has no habit. */
    struct slice state;
    uint64_t first_arrival_ms;
    uint64_t last_arrival_ms;
    /* From when on it is silent unless something arrives; 0 while learning. */
    uint64_t silent_at_ms;
    /* Without duplicates. */
    uint64_t records_last_hour;
    /* Read by all feeds in the 24 hours up to the last arrival; 0 if no feed reports them. */
    uint64_t lines;
    uint64_t lines_not_understood;
    /* rpc_silent_log */
    struct codec_list silent_logs;
    /* The name that `muster appliance login add` gave it; empty if it has none. */
    struct slice entry;
    /* rpc_silent_log, although these are not silent: the running feeds that brought its logs in the last day. */
    struct codec_list feeds;
    /* As in rpc_appliance_lines, in the same hours as `lines`. */
    uint64_t misread;
};
extern const struct codec rpc_appliance_codec;

/* The name to show: that of its entry, as in actions, or else `name`. */
struct slice rpc_appliance_name(const struct rpc_appliance *appliance);

struct rpc_appliances {
    /* rpc_appliance, by serial number. */
    struct codec_list appliances;
    struct rpc_freshness freshness;
};
extern const struct codec rpc_appliances_codec;

struct rpc_appliance_serial {
    struct slice serial;
};
extern const struct codec rpc_appliance_serial_codec;

/* What a feed has read of one appliance since its last report. */
struct rpc_appliance_lines {
    struct slice serial;
    /* May be empty. */
    struct slice host;
    uint64_t lines;
    uint64_t lines_not_understood;
    /* The time of the newest of these lines; 0 if none had one. */
    uint64_t newest_ms;
    /* How often an unknown wording cost a message its sender, a recipient, an outcome or a verdict. */
    uint64_t misread;
};
extern const struct codec rpc_appliance_lines_codec;

#define RPC_ACCEPTANCE_SIZE_MAX 600

/* What goes wrong at a feed that runs as a service. */
struct rpc_feed_health {
    /* Which feed: "HOST:PATH". */
    struct slice source;
    /* Logs in its folder that it cannot open, or whose appliance it cannot tell. */
    uint64_t files_unread;
    /* Its syslog spool, or the spool's disk. */
    bool is_full;
    /* Syslog losses that the cluster has not taken as gaps (gap_messages.h). Before 0.7.0: the last hour's losses. */
    uint64_t messages_lost;
    uint64_t connections_cut;
    /* Since its start, it has kept back or skipped lines of a host without a serial number. */
    bool lacks_serial;
    /* Failed syncs of the syslog spool, counted like `messages_lost`. */
    uint64_t failed_syncs;
    /* The size of its subfolder "kept", if that is worth a warning. */
    uint64_t kept_mib;
    /* With `lacks_serial`: one such host, if its lines name it. */
    struct slice unnamed_host;
    /* An appliance whose live lines are steadily ahead of the receiver's clock, or behind it. */
    struct slice shifted_serial;
    uint64_t shift_minutes;
    bool is_ahead;
    /*
     * Lines of no known log, such as those behind an unknown prefix, with or without a serial number. A feed counts
     * them for each host, from the last line of that host that it could read. It reports the highest count once that
     * is RPC_FEED_UNREAD_LINES_MIN, and 0 before. Lines of other logs of an appliance, and a log's lines of unknown
     * wording, do not count.
     */
    uint64_t lines_unread;
    /* With `lines_unread`: the name or address of that host, if it is known. */
    struct slice unread_host;
    /* An address whose lines wait, because they name an appliance that has other addresses. */
    struct slice stranger;
    /* With `stranger`: the "HOST=SERIAL@ADDRESS@ADDRESS" that would accept it. */
    struct slice acceptance;
    /* An appliance without a stated time zone, whose lines wait until its offset is measured. */
    struct slice zoneless_serial;
};
extern const struct codec rpc_feed_health_codec;

static inline bool rpc_feed_is_well(const struct rpc_feed_health *health)
{
    return health->files_unread == 0 && !health->is_full && health->messages_lost == 0 &&
           health->connections_cut == 0 && !health->lacks_serial && health->failed_syncs == 0 &&
           health->kept_mib == 0 && health->shift_minutes == 0 && health->lines_unread == 0 &&
           health->stranger.size == 0 && health->zoneless_serial.size == 0;
}

struct rpc_appliance_report {
    /* The kind of log, as in records.submit. */
    struct slice feed;
    /* rpc_appliance_lines. */
    struct codec_list appliances;
    /* Its source is empty if the feed has nothing to say of itself. */
    struct rpc_feed_health health;
};
extern const struct codec rpc_appliance_report_codec;

#endif
