/*
 * The file of losses is one line: the time of the last loss, messages, connections, failed syncs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "syslog_losses.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "parse/text_scan.h"

#define LINE_SIZE 84

static void save(const struct syslog_losses *losses)
{
    char line[LINE_SIZE + 1];
    (void)snprintf(line, sizeof line, "%20" PRIu64 " %20" PRIu64 " %20" PRIu64 " %20" PRIu64 "\n",
                   atomic_load(&losses->last_ms), atomic_load(&losses->messages),
                   atomic_load(&losses->connections), atomic_load(&losses->failed_syncs));
    /* The journal has the losses even if this fails. */
    (void)!pwrite(losses->file, line, LINE_SIZE, 0);
}

static uint64_t next_number(struct slice *rest)
{
    uint64_t number = 0;
    scan_blanks(rest);
    return scan_number(rest, INT64_MAX, &number) ? number : 0;
}

void syslog_losses_open(struct syslog_losses *losses, const char *folder)
{
    char path[PATH_MAX];
    char line[LINE_SIZE];
    bool fits = snprintf(path, sizeof path, "%s/.losses", folder) < (int)sizeof path;
    losses->file = fits ? open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600) : -1;
    bool is_read = losses->file >= 0 && read(losses->file, line, LINE_SIZE) == LINE_SIZE;
    struct slice rest = {.data = line, .size = is_read ? LINE_SIZE : 0};
    losses->last_ms = next_number(&rest);
    losses->messages = next_number(&rest);
    losses->connections = next_number(&rest);
    losses->failed_syncs = next_number(&rest);
    save(losses);
}

void syslog_losses_close(struct syslog_losses *losses)
{
    if (losses->file >= 0) {
        (void)fdatasync(losses->file);
        close(losses->file);
    }
}

struct syslog_loss syslog_losses_latest(const struct syslog_losses *losses, uint64_t now_ms)
{
    return now_ms < losses->last_ms + SYSLOG_LOSSES_LAST_MS
               ? (struct syslog_loss){losses->messages, losses->connections, losses->failed_syncs}
               : (struct syslog_loss){0};
}

void syslog_losses_add(struct syslog_losses *losses, struct syslog_loss loss, uint64_t now_ms)
{
    if (loss.messages == 0 && loss.connections == 0 && loss.failed_syncs == 0) {
        return;
    }
    struct syslog_loss before = syslog_losses_latest(losses, now_ms);
    losses->messages = before.messages + loss.messages;
    losses->connections = before.connections + loss.connections;
    losses->failed_syncs = before.failed_syncs + loss.failed_syncs;
    losses->last_ms = now_ms;
    save(losses);
}
