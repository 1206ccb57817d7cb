/*
 * The appliances that write to one log: which of them a line is from, and how its time and its
 * numbers are to be read.
 *
 * A log file is one appliance's, and its header says the serial number. A syslog server may write
 * several into one file: then the host in front of each line tells them apart, and the serial comes
 * from a header line of that host or from the options. Hosts are taken for one appliance only if the
 * options give them one serial, or if one name is the other with its domain.
 *
 * The sender that a collector puts before a line counts as its host, but may be a relay, and may be missing from the
 * header lines. So until the next header or file:
 *   - a header without a host holds for the first sender that follows, unless another host has its serial;
 *   - the header of a log's only sender holds for lines without a host;
 *   - a header's offset holds for each sender that has its serial.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MAIL_APPLIANCES_H
#define MAIL_APPLIANCES_H

#include "mail_logs_line.h"
#include "protocol/record.h"
#include "time_zone.h"

#define MAIL_HOST_SIZE_MAX 64        /* Bytes; a longer name is known by its beginning. */
#define MAIL_COLUMNS_MAX 160         /* Of a W3C log; later ones are not read. */
#define MAIL_APPLIANCES_MAX 64       /* In one log. */
#define MAIL_CONTEXT_CHANGES_MAX 256 /* Kept, within what must be read again after a restart. */

/* What header lines say, and what nothing in the log says: the year of syslog's times. */
struct mail_logs_context {
    char serial[RECORD_SERIAL_SIZE_MAX + 1]; /* Empty: not known yet. */
    int64_t utc_offset_s;                    /* Local time minus UTC. */
    uint64_t year;                           /* Of the last time without one. */
    bool has_offset; /* The log says it; else it is what the time zone's rules gave last. */
    char host[MAIL_HOST_SIZE_MAX + 1];  /* In front of the lines; empty if there is none. */
    char columns[MAIL_COLUMNS_MAX + 1]; /* Of a W3C log, see access_w3c.h; else empty. */
    /* Not kept in checkpoints: the rules (NULL: the process's), and the quarter of an hour for which they were asked. */
    const struct time_zone *rules;
    int64_t quarter;
    /* Nor these: whether somebody named the rules, and the time of a header that is yet to be compared with them. */
    bool are_rules_named;
    struct mail_time header_time;
    /* Nor the offset that a syslog receiver has measured for the current line. It replaces the rules. */
    bool is_measured;
    int64_t measured_s;
};

/* Of all appliances, as a checkpoint keeps them. The one without a host is the last while its header holds:
 * 0.3.0 would refuse a new field. */
struct mail_logs_contexts {
    struct mail_logs_context items[MAIL_APPLIANCES_MAX];
    size_t count;
};

/* "esa1=0A1B...", in the words of the command line. */
struct mail_serial {
    struct slice host;
    struct slice serial;
};

struct mail_appliance {
    struct mail_logs_context context;
    size_t number;   /* The same for all that have one serial. */
    uint64_t now_ms; /* Of its last line that had a time. */
    /* What that line said, if its date was implausible; else 0. */
    uint64_t wrong_ms;
    /* Up to here, times are known not to lie in the future. */
    uint64_t plausible_ms;
    bool has_time;
    bool is_current; /* New lines of the host are its. */
    bool is_given;   /* Its serial is from the options, whatever the log says. */
    bool has_own_header;
    bool has_met_header; /* The last header was applied to it, or is another's. */
};

struct mail_context_change {
    uint64_t position; /* Of the line from which on it holds. */
    size_t index;
    struct mail_appliance before;
};

/* The last header lines that had no host, or only a collector's sender. */
struct mail_header {
    size_t index;   /* Of their appliance. */
    uint64_t begin; /* Positions between which they hold. */
    uint64_t end;
    bool has_serial;
};

/* What was assumed of a collector's sender. */
enum mail_guess {
    MAIL_GUESS_HEADER,   /* A header is the lines', though only one of them has the sender. */
    MAIL_GUESS_NO_RELAY, /* It is another appliance than the senders before it. */
};
typedef void (*mail_guess_fn)(enum mail_guess guess, const struct mail_logs_context *sender);

struct mail_appliances {
    struct mail_appliance items[MAIL_APPLIANCES_MAX];
    size_t count;
    size_t last;                                                  /* The one of the last line. */
    struct mail_context_change changes[MAIL_CONTEXT_CHANGES_MAX]; /* Oldest first. */
    size_t change_count;

    const char *serial; /* For every line; NULL if it was not given. */
    const struct mail_serial *serials;
    size_t serial_count;
    bool names_unknown; /* Without a serial, the host's name serves as one. */
    bool is_open;       /* Anybody may send lines: the hosts of `serials` have the first places. */
    uint64_t year;
    /* Until the first line: a checkpoint gave one appliance, whose log this is. */
    bool continues_one;
    struct mail_header header;
    mail_guess_fn on_guess; /* May be NULL. */
    bool has_guessed_no_relay;
};

/* "esa1", "ESA1" and "esa1.example.com" are one machine. */
bool mail_host_is_same(struct slice one, struct slice other);

/* The one that a host's next line is from; NULL if the host is new. */
struct mail_appliance *mail_appliances_known(struct mail_appliances *all, struct slice host);

/* Whether a new host gets a place only by a header line, because it would have no serial. */
bool mail_appliances_need_header(const struct mail_appliances *all);

/* The one that a host's next line is from. STATUS_INVALID, with both names, if there are two
 * appliances and one serial; STATUS_FULL beyond MAIL_APPLIANCES_MAX. */
MUST_USE struct status mail_appliances_find(struct mail_appliances *all, struct slice host,
                                            uint64_t position, struct mail_appliance **out);

/* A header line says a serial: from now on the lines of `*appliance`'s host are of that one, which
 * replaces it. STATUS_FULL as above. */
MUST_USE struct status mail_appliances_name(struct mail_appliances *all, struct slice serial,
                                            uint64_t position, struct mail_appliance **appliance);

/* The same for a host whose serial is from the options: it had or has another one. */
MUST_USE struct status mail_appliances_replace(struct mail_appliances *all, struct slice serial,
                                               uint64_t position,
                                               struct mail_appliance **appliance);

/* What the options give as the serial of a host; empty if nothing. */
struct slice mail_appliances_given(const struct mail_appliances *all, struct slice host);

/* A header line (MAIL_OFFSET) says the appliance's offset from UTC. */
void mail_appliances_set_offset(struct mail_appliances *all, struct mail_appliance *appliance,
                                const struct mail_event *event, uint64_t position);

/* `appliance` is about to be changed by the line at `position`. */
void mail_appliances_note(struct mail_appliances *all, const struct mail_appliance *appliance,
                          uint64_t position);

/* All as they were at `position`, for a reader that begins there. Forgets what was before. */
void mail_appliances_at(struct mail_appliances *all, uint64_t position,
                        struct mail_logs_contexts *out);

/* Begin as a checkpoint says. */
void mail_appliances_resume(struct mail_appliances *all, const struct mail_logs_contexts *contexts);

/*
 * Call before a line's appliance is looked up. Checkpoints of 0.3.0 lack the sender that a collector puts before a
 * line, so the sender of the first line takes the serial, zone and year of a checkpoint's only appliance.
 * Checkpoints have no version to tell by: 0.3.0 would refuse a new field after a downgrade.
 * Where the options name only what 0.3.0 took for the host, that stays the frame's host.
 * A frame without a host gets its `last_word` as one, if the options name that.
 */
void mail_appliances_continue(struct mail_appliances *all, struct mail_frame *frame);

/* Call after the header line at `position` was applied to `appliance`. */
void mail_appliances_begin_header(struct mail_appliances *all, struct mail_appliance *appliance,
                                  const struct mail_frame *frame, enum mail_event_kind kind,
                                  uint64_t position);

/* Another file begins at `position`. */
void mail_appliances_end_header(struct mail_appliances *all, uint64_t position);

/* Call for a line of traffic without a host of its own. May replace `*sender`, and fails, as
 * mail_appliances_name() does. */
MUST_USE struct status mail_appliances_apply_header(struct mail_appliances *all, uint64_t position,
                                                    struct mail_appliance **sender);

static inline bool mail_frame_has_own_host(const struct mail_frame *frame)
{
    return frame->host.size > 0 && frame->host.data == frame->older_host.data;
}

#endif
