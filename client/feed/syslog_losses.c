/*
 * A mark is the line "#mark NUMBER MESSAGES CONNECTIONS FAILED_SYNCS UNCLEAN_ENDS IS_HANDOVER SINCE IS_DROPPING HOST".
 *
 * The file of losses begins with a line of the first five of these numbers. While the receiver runs, the fifth counts that run
 * as unclean. Releases before 0.7.0 wrote the first four, of which the first was the time of the last loss.
 *
 * The second line is blank, or after an orderly end of a run with datagrams "STOP_MS HOST...". No host stands for all.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "syslog_losses.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/units.h"
#include "parse/text_scan.h"

#define MARK "#mark"
#define LINE_SIZE 105 /* Five numbers of 20 digits, each with a blank or line end. */
#define STOP_LINE_SIZE (SYSLOG_UDP_HOSTS_SIZE_MAX + 22)
/* For so long, releases before 0.7.0 kept counts that they had reported. */
#define OLD_COUNTS_MS HOUR_MS

void syslog_loss_add(struct syslog_loss *sum, const struct syslog_loss *loss)
{
    sum->messages += loss->messages;
    sum->connections += loss->connections;
    sum->failed_syncs += loss->failed_syncs;
    sum->unclean_ends += loss->unclean_ends;
}

bool syslog_loss_is_none(const struct syslog_loss *loss)
{
    return (loss->messages | loss->connections | loss->failed_syncs | loss->unclean_ends) == 0;
}

static uint64_t next_number(struct slice *rest)
{
    uint64_t number = 0;
    scan_blanks(rest);
    return scan_number(rest, INT64_MAX, &number) ? number : 0;
}

static struct syslog_loss next_loss(struct slice *rest)
{
    struct syslog_loss loss;
    loss.messages = next_number(rest);
    loss.connections = next_number(rest);
    loss.failed_syncs = next_number(rest);
    loss.unclean_ends = next_number(rest);
    return loss;
}

bool syslog_mark_parse(struct slice line, struct syslog_mark *out)
{
    if (!slice_skip(&line, MARK " ")) {
        return false;
    }
    out->number = next_number(&line);
    out->loss = next_loss(&line);
    out->is_handover = next_number(&line) != 0;
    out->since = next_number(&line);
    out->is_dropping = next_number(&line) != 0;
    out->host = scan_trim(line);
    return true;
}

static void save(const struct syslog_losses *losses, bool is_running)
{
    char line[LINE_SIZE + 1];
    const struct syslog_loss *loss = &losses->unmarked;
    (void)snprintf(line, sizeof line,
                   "%20" PRIu64 " %20" PRIu64 " %20" PRIu64 " %20" PRIu64 " %20" PRIu64 "\n",
                   losses->number, loss->messages, loss->connections, loss->failed_syncs,
                   loss->unclean_ends + is_running);
    /* The journal has the losses even if this fails. */
    (void)!pwrite(losses->file, line, sizeof line - 1, 0);
}

/* The line is blank until a datagram has come. */
static void save_stop(const struct syslog_losses *losses)
{
    char line[STOP_LINE_SIZE];
    memset(line, ' ', sizeof line);
    if (losses->udp_hosts_size > 0) {
        const int size = snprintf(line, sizeof line, "%" PRIu64 " %.*s", clock_now_ms(),
                                  losses->has_more_udp_hosts ? 0 : (int)losses->udp_hosts_size,
                                  losses->udp_hosts);
        line[size] = ' ';
    }
    line[sizeof line - 1] = '\n';
    (void)!pwrite(losses->file, line, sizeof line, LINE_SIZE);
}

static void mark_missed_datagrams(struct syslog_losses *losses, struct buffer *lines)
{
    char line[STOP_LINE_SIZE];
    const ssize_t size = pread(losses->file, line, sizeof line, LINE_SIZE);
    struct slice all = {.data = line, .size = size > 0 ? (size_t)size : 0};
    struct slice rest = {0};
    const uint64_t stop_ms = scan_until(&all, "\n", &rest) ? next_number(&rest) : 0;
    if (stop_ms == 0 || clock_now_ms() <= stop_ms + SYSLOG_RESTART_MAX_MS) {
        return;
    }
    struct syslog_mark mark = {.loss.connections = 1, .host = slice_of("")};
    scan_blanks(&rest);
    if (rest.size == 0) {
        syslog_losses_mark(losses, &mark, lines);
    }
    while (scan_word(&rest, &mark.host)) {
        syslog_losses_mark(losses, &mark, lines);
    }
}

void syslog_losses_note_udp_host(struct syslog_losses *losses, struct slice host)
{
    struct slice rest = {losses->udp_hosts, losses->udp_hosts_size};
    struct slice known;
    if (host.size == 0 || losses->has_more_udp_hosts) {
        return;
    }
    while (scan_until(&rest, " ", &known)) {
        if (slice_equal(known, host)) {
            return;
        }
    }
    losses->has_more_udp_hosts = losses->udp_hosts_size + host.size >= sizeof losses->udp_hosts;
    if (!losses->has_more_udp_hosts) {
        memcpy(losses->udp_hosts + losses->udp_hosts_size, host.data, host.size);
        losses->udp_hosts_size += host.size;
        losses->udp_hosts[losses->udp_hosts_size++] = ' ';
    }
}

bool syslog_losses_open(struct syslog_losses *losses, const char *folder, struct buffer *lines)
{
    char path[PATH_MAX];
    char line[LINE_SIZE];
    const bool fits = snprintf(path, sizeof path, "%s/.losses", folder) < (int)sizeof path;
    *losses = (struct syslog_losses){
        .file = fits ? open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600) : -1};
    /* A second receiver on this spool is about to be refused, and must not speak for the first. */
    if (losses->file >= 0 && flock(losses->file, LOCK_EX | LOCK_NB) != 0) {
        close(losses->file);
        losses->file = -1;
    }
    if (losses->file < 0) {
        return false;
    }
    const ssize_t size = read(losses->file, line, sizeof line);
    struct slice rest = {.data = line, .size = size > 0 ? (size_t)size : 0};
    losses->number = next_number(&rest);
    if (size == LINE_SIZE || clock_now_ms() < losses->number + OLD_COUNTS_MS) {
        losses->unmarked = next_loss(&rest);
    }
    mark_missed_datagrams(losses, lines);
    save(losses, true);
    save_stop(losses);
    (void)fdatasync(losses->file);
    (void)failed(file_sync_folder(folder)); /* Not every file system can. */
    return size > 0;
}

void syslog_losses_close(struct syslog_losses *losses)
{
    if (losses->file >= 0) {
        save_stop(losses);
        save(losses, false);
        (void)fdatasync(losses->file);
        close(losses->file);
    }
}

void syslog_losses_add(struct syslog_losses *losses, const struct syslog_loss *loss)
{
    if (!syslog_loss_is_none(loss)) {
        syslog_loss_add(&losses->unmarked, loss);
        save(losses, true);
    }
}

struct syslog_loss syslog_losses_take(struct syslog_losses *losses)
{
    const struct syslog_loss loss = losses->unmarked;
    losses->unmarked = (struct syslog_loss){0};
    return loss;
}

void syslog_losses_mark(struct syslog_losses *losses, const struct syslog_mark *mark,
                        struct buffer *lines)
{
    /* With the clock, numbers also rise if a power cut has undone the last saves. */
    const uint64_t now_ms = clock_now_ms();
    const struct syslog_loss *loss = &mark->loss;
    losses->number = now_ms > losses->number ? now_ms : losses->number + 1;
    buffer_print(lines,
                 MARK " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %d %" PRIu64
                      " %d %.*s\n",
                 losses->number, loss->messages, loss->connections, loss->failed_syncs,
                 loss->unclean_ends, mark->is_handover, mark->since, mark->is_dropping,
                 SLICE_ARG(mark->host));
    if (!syslog_loss_is_none(loss)) {
        save(losses, true);
    }
}
