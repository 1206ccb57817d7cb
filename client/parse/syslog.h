/*
 * Syslog as it comes from appliances over a network: messages cut out of a stream, and written as lines
 * that the readers of logs take.
 *
 * Both ways to send messages over TCP are known (RFC 6587), also mixed: each may have its size in front
 * of it, or end with a line end. Both forms of messages are known: RFC 3164, with all that appliances
 * leave out of it, and RFC 5424.
 *
 * A NUL byte ends messages only on a connection whose first message without a size ended with one.
 * Elsewhere it is text, so that a NUL in a subject cannot begin a forged line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SYSLOG_H
#define SYSLOG_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

#define SYSLOG_MESSAGE_SIZE_MAX                                                                    \
    65000U /* Bytes; a longer one is cut. With its header it is still a line. */

enum syslog_ending { SYSLOG_ENDING_UNKNOWN, SYSLOG_ENDING_LINE_FEED, SYSLOG_ENDING_NUL };

/* Zero-initialised is the beginning of a connection. */
struct syslog_reader {
    struct buffer bytes; /* Of a message that is not there whole: one message at most. */
    uint64_t skips;      /* Bytes of a message that was too long. */
    bool skips_line;     /* The same, to its line end. */
    uint64_t cuts;       /* Messages that were too long. */
    enum syslog_ending ending;
};

/* A message is there, valid during the call. */
typedef void (*syslog_fn)(void *context, struct slice message);

void syslog_read(struct syslog_reader *reader, struct slice chunk, void *context,
                 syslog_fn on_message);

/* The connection ended: what is left is a message. Releases the reader. */
void syslog_finish(struct syslog_reader *reader, void *context, syslog_fn on_message);

void syslog_release(struct syslog_reader *reader);

/* What a header says; empty if it does not. */
struct syslog_header {
    struct slice time;
    struct slice host;
};

/* Whether a word is a host's name or address: neither a log's name, nor a number, nor the text itself. */
bool syslog_is_host(struct slice word);

/* Whether the word is a facility with a severity, such as "mail.info", which BusyBox writes behind the host. */
bool syslog_is_priority(struct slice word);

/*
 * The sender that a collector has put among the words in front of a line: Wazuh's "manager->192.0.2.1", or the word
 * behind Kiwi's "Mail.Info". `host` is what those words name by the rules of syslog, and stands unless it is empty or
 * such a priority.
 */
struct slice syslog_collected_host(struct slice front, struct slice host);

/* Take a header of either form off a message, as far as it has one. */
struct syslog_header syslog_scan_header(struct slice *message);

/* What Logstash writes for a host that it does not know. */
#define SYSLOG_NO_HOST "%{host}"

bool syslog_scan_known_mark(struct slice *rest, struct syslog_header *out);

/*
 * Take one of the marks off that senders and relays put among the words in front of a line. `*out` gets what the mark
 * says. False, with `*rest` unchanged, if there is none.
 *
 *     <22>                          a priority, or a whole header of RFC 5424. Logstash and Fluentd keep the inner one
 *     U+FEFF                        RFC 5424's byte order mark, which rsyslog keeps
 *     Original Address=192.0.2.1    Kiwi's note of the sender
 *     %{host}                       see SYSLOG_NO_HOST
 *     host:esa1, message:           fields of Fluentd's output to syslog, which is LTSV by default
 */
static inline bool syslog_scan_mark(struct slice *rest, struct syslog_header *out)
{
    /* Each word in front of each line comes here. */
    const char *bytes = rest->data;
    return rest->size > 2 &&
           (bytes[0] == '<' || bytes[0] == '\xEF' || bytes[0] == '%' || bytes[1] == 'r' ||
            bytes[2] == 's') &&
           syslog_scan_known_mark(rest, out);
}

/*
 * Append a message as "TIME HOST -STAMP: TEXT", with a line end. A message without a time or a host gets `now_ms`, or
 * `peer`, the sender's address. The stamp always has both, as in "/192.0.2.1/1583143200000". It stands where readers
 * expect a log's name, so the colons of an IPv6 address are written as underscores.
 */
void syslog_write_line(struct slice message, const char *peer, uint64_t now_ms, struct buffer *out);

/* The host of such a line; empty for any other line. */
struct slice syslog_line_host(struct slice line);

struct syslog_stamp {
    char address[INET6_ADDRSTRLEN];
    uint64_t arrival_ms;
    size_t size; /* Bytes that it takes in the line. */
};

/* All zero if the line has none. Releases before 0.9.0 wrote none. */
struct syslog_stamp syslog_line_stamp(struct slice line);

#endif
