/*
 * Which periods of its log a feed lacks, and which it has whole. protocol/schema/gaps.schema has the rules.
 *
 * The feed learns of a loss at its place in the stream: from a hole in a followed log, from a mark in the spool, or from a
 * cut line. Only the lines around that place tell the appliance's time. So each appliance has the time of its last line,
 * at which a gap begins, and the gap is open until the appliance's next line. Between losses, its lines are a stretch.
 *
 *     lines    a a a a a a a   <loss>   a a a a a a
 *              |-- cover --|--- gap ----|- cover -...
 *
 * Gaps that the cluster does not have yet are kept in a file beside the checkpoint (feed_gaps_file.h), which is saved
 * before the checkpoint moves. Lines that are read again after a restart give the same gaps again, which does no harm.
 *
 * Where the feed cannot tell whose lines it has lost, each appliance that it has heard in the last week gets the gap.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_GAPS_H
#define FEED_GAPS_H

#include "assemble/mail_logs.h"
#include "feed_link.h"
#include "protocol/protocol.h"
#include "protocol/schema/gaps.h"
#include "syslog_losses.h"

#define FEED_GAPS_MAX RPC_GAPS_REPORTED_MAX
#define FEED_GAP_WAIT_MS 60000
#define FEED_HANDOVERS_MAX 8

/* Stored: add new ones at the end. */
enum feed_gap_reason {
    FEED_GAP_UNCLEAN_END,
    FEED_GAP_DROPPED,
    FEED_GAP_ROTATION,
    FEED_GAP_CUT_LINES,
    FEED_GAP_CUT_LINKS,
    FEED_GAP_CUT_SUBJECTS,
    FEED_GAP_REASON_COUNT,
};

struct feed_gap {
    char serial[RECORD_SERIAL_SIZE_MAX + 1]; /* Empty: any appliance. */
    enum feed_gap_reason reason;
    uint64_t from_ms;
    uint64_t until_ms;
    uint64_t lines;
    uint64_t line_size;
    bool is_open;    /* The first line behind it has not come. */
    bool is_resumed; /* An earlier run made the gap, so older lines may come first. */
    bool is_changed; /* The cluster does not have it as it is. */
    bool is_known;   /* The cluster has it, perhaps with an earlier end. */
    /* Monotonic: when an open gap takes the clock for its end; 0 if it does not wait. */
    uint64_t wait_until_ms;
};

/* A mark of the spool at which a loss may later turn out to begin (syslog_losses.h). */
struct feed_handover {
    uint64_t number;  /* 0: none. */
    uint64_t last_ms; /* The appliance's, at that mark. */
};

struct feed_appliance {
    char serial[RECORD_SERIAL_SIZE_MAX + 1];
    char host[SYSLOG_MARK_HOST_SIZE_MAX + 1]; /* In its last line of the spool. */
    uint64_t last_ms;                         /* The time of its last line. */
    uint64_t seen_ms;                         /* When that was read. */
    uint64_t stored_ms;                       /* The time of a line before the checkpoint. */
    uint64_t sample_ms;                       /* `last_ms` at feed_gaps.sample_position. */
    /* The stretch that was read whole; `from_ms` is 0 if there is none. */
    uint64_t from_ms;
    uint64_t until_ms;
    uint64_t told_ms;   /* The end that the cluster has. */
    uint64_t file;      /* feed_gaps.file at its last line. */
    uint64_t pause_ms;  /* The longest time between two lines of a stretch. */
    uint64_t urgent_ms; /* A line of this time is reported without the usual delay. */
    /* The MIDs that are not in `feed_gaps.mids` yet. `last` stays when they go there. */
    struct rpc_mid_range mids;
    uint64_t mid_streak; /* How many MIDs there were since the last jump. */
    bool has_open_gap;
    struct feed_handover handovers[FEED_HANDOVERS_MAX]; /* The newest first. */
};

/* Zero-initialised is empty. Further appliances are not watched. */
struct feed_gaps {
    struct feed_appliance appliances[RPC_APPLIANCES_MAX];
    size_t appliance_count;
    size_t last; /* The appliance of the last line. */
    struct feed_gap items[FEED_GAPS_MAX];
    size_t count;
    /* Stretches that have ended, and that the cluster does not have. The shortest make room. */
    struct rpc_log_cover covers[RPC_GAPS_REPORTED_MAX];
    size_t cover_count;
    /* Further ranges are not reported, and the cluster looks for their messages itself. */
    struct rpc_mid_range mids[RPC_GAPS_REPORTED_MAX];
    size_t mid_count;
    bool is_urgent; /* The covers may begin or end a gap. */

    struct slice
        spool_line;       /* For the caller to set: the line being read, if the log is a spool. */
    uint64_t since_ms;    /* Where a gap begins while no appliance is known. */
    uint64_t file;        /* Counts the files that need not continue each other. */
    uint64_t mark_number; /* The last mark that made a gap. */
    bool is_dropping;
    uint64_t sample_position;

    struct syslog_loss untaken; /* The losses since the cluster last took a report. */
    bool is_refused;            /* The cluster has refused the last report that reached it. */
    bool must_save;             /* Before the checkpoint moves. */
    bool should_save;           /* Sooner or later. */
    /* Monotonic. */
    uint64_t retry_at_ms;
    uint64_t next_at_ms;
};

/* A line was read. The lines of a header must be left out, because their time zone is not known yet. */
void feed_gaps_note_line(struct feed_gaps *gaps, const struct mail_line *line);

/* The next line is the first of a file that need not continue the one before it. */
void feed_gaps_note_file(struct feed_gaps *gaps);

/* The next line comes behind a hole in a followed log, or behind this mark of the spool. */
void feed_gaps_note_hole(struct feed_gaps *gaps);
void feed_gaps_note_mark(struct feed_gaps *gaps, const struct syslog_mark *mark);

/* Not all that was read is stored: what the cluster has not been told yet is no cover. */
void feed_gaps_drop_covers(struct feed_gaps *gaps);

/* The checkpoint moves to `position` in the stream, which is read up to `end`. */
void feed_gaps_note_checkpoint(struct feed_gaps *gaps, uint64_t position, uint64_t end);

/* The input has ended for good, so open gaps take the clock for their end. */
void feed_gaps_finish(struct feed_gaps *gaps);

struct feed_gaps_sending {
    struct slice source; /* Empty unless the feed is a service. */
    bool has_covers;     /* The cluster has all records that were given out. */
    bool is_final;       /* Nothing waits for a later call. */
};

/* Send what is due, in one try. All that has arrived must have been read. */
void feed_gaps_send(struct feed_gaps *gaps, struct feed_link *link,
                    const struct feed_gaps_sending *sending);

/* Put the losses of a receiver into `health` while the cluster takes no gaps. */
void feed_gaps_report(const struct feed_gaps *gaps, struct rpc_feed_health *health);

#endif
