/*
 * Counting unreadable lines by host.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_unread.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "parse/line_kind.h"
#include "parse/syslog.h"

#define REPORTED_MS DAY_MS

static struct feed_unread_host *find_host(struct feed_unread *unread, struct slice name)
{
    for (size_t i = 0; i < unread->count; i++) {
        if (slice_is(name, unread->hosts[i].name)) {
            return &unread->hosts[i];
        }
    }
    return NULL;
}

static struct feed_unread_host *add_host(struct feed_unread *unread, struct slice name)
{
    struct feed_unread_host *host = &unread->hosts[0];
    if (unread->count < FEED_UNREAD_HOSTS_MAX) {
        host = &unread->hosts[unread->count++];
    }
    for (size_t i = 0; i < unread->count; i++) {
        if (unread->hosts[i].lines < host->lines) {
            host = &unread->hosts[i];
        }
    }
    *host = (struct feed_unread_host){0};
    (void)slice_to_text(name, host->name, sizeof host->name);
    return host;
}

static bool is_of_a_log(struct slice line)
{
    struct mail_frame frame;
    return mail_frame_parse(line, &frame) || line_kind_of(line).kind != LOG_KIND_UNKNOWN;
}

void feed_unread_note(struct feed_unread *unread, struct slice line, bool is_readable)
{
    if (line.size == 0 || (is_readable && unread->count == 0)) {
        return;
    }
    struct slice name = slice_cut(syslog_line_host(line), RPC_NAME_SIZE_MAX);
    if (!slice_is_text(name)) {
        name = slice_of("");
    }
    struct feed_unread_host *host = find_host(unread, name);
    if (is_readable) {
        if (host != NULL) {
            host->lines = 0;
            host->was_read = true;
        }
        return;
    }
    if (host == NULL) {
        host = add_host(unread, name);
    }
    if (host->was_read && is_of_a_log(line)) {
        return;
    }
    host->lines++;
    host->last_ms = clock_now_ms();
    if (host->lines == RPC_FEED_UNREAD_LINES_MIN && !host->is_told) {
        host->is_told = true;
        (void)fprintf(stderr,
                      "muster-feed: warning: the lines of %s cannot be read, and are not stored. "
                      "Check --format, and what a relay puts in front of them\n",
                      host->name[0] != '\0' ? host->name : "a sender");
    }
}

void feed_unread_report(const struct feed_unread *unread, uint64_t now_ms,
                        struct rpc_feed_health *health)
{
    health->lines_unread = 0;
    health->unread_host = (struct slice){0};
    for (size_t i = 0; i < unread->count; i++) {
        const struct feed_unread_host *host = &unread->hosts[i];
        if (host->lines >= RPC_FEED_UNREAD_LINES_MIN && host->lines > health->lines_unread &&
            now_ms < host->last_ms + REPORTED_MS) {
            health->lines_unread = host->lines;
            health->unread_host = slice_of(host->name);
        }
    }
}
